/* CHECK constraints. */
#include "base/check.h"
#include "sql/bind/kept.h"
#include "sql/bind/routine.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/placement.h"
#include "sql/ddl/ddl_int.h"
#include "sql/parse/ast_walk.h"
#include "sql/parse/deparse.h"
#include "sql/reject.h"

enum status ddl_constraint_name_free(const struct table *t, const char *name, struct err *err)
{
    const struct index *ix = table_index(t, name);

    if (table_constraint(t, name) == NULL && (ix == NULL || !ix->constraint))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_OBJECT,
                   "constraint \"%s\" for relation \"%s\" already exists", name, t->name);
}

enum status ddl_check_options(const char *kind, const struct constraint_options *o, struct err *err)
{
    bool check = strcmp(kind, "CHECK") == 0;
    const char *what = check && o->deferrable ? "DEFERRABLE" : NULL;

    if (!check && o->not_valid)
        what = "NOT VALID";
    if (what == NULL)
        return ST_OK;
    return reject_at(err, o->pos, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "%s constraints cannot be marked %s", kind, what);
}

static void use_bare_name(void *arg, struct expr_column *c)
{
    (void)arg;
    c->names[0] = c->names[c->n_names - 1];
    c->n_names = 1;
}

const char *ddl_bare_sql(struct expr *e, struct arena *mem)
{
    expr_each_column(e, use_bare_name, NULL);
    return deparse_expr(e, mem);
}

/* The one column that a condition looks at; NULL: none, or several. */
static const char *only_column(const struct table *t, const bool *used)
{
    const char *name = NULL;

    for (size_t i = 0; i < t->n_columns; i++) {
        if (!used[i])
            continue;
        if (name != NULL)
            return NULL;
        name = t->columns[i].name;
    }
    return name;
}

enum status ddl_append_constraint(struct table *t, const struct constraint *k, struct err *err)
{
    struct constraint *own = (struct constraint *)(uintptr_t)t->constraints; /* not shared yet */

    if (t->n_constraints == CATALOG_CONSTRAINTS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "a table may have at most %d constraints", CATALOG_CONSTRAINTS_MAX);
    own[t->n_constraints] = *k;
    own[t->n_constraints++].id = t->next_index_id++;
    return ST_OK;
}

struct query_search {
    const struct routine *seen[ROUTINES_MAX]; /* in the order in which they were found */
    size_t n_seen;
};

static void note_routine(void *arg, const struct bx *e, unsigned level)
{
    const struct routine *r = e->kind == BX_FUNC ? e->func.func->routine : NULL;
    struct query_search *search = arg;

    (void)level;
    for (size_t i = 0; r != NULL && i < search->n_seen; i++)
        if (search->seen[i] == r)
            return;
    if (r != NULL && search->n_seen < ROUTINES_MAX)
        search->seen[search->n_seen++] = r;
}

/* Returns whether the expression calls a function that runs a query, directly or through others. */
static bool calls_query(const struct bx *e)
{
    struct query_search search = {.n_seen = 0};

    bx_walk(e, note_routine, &search);
    for (size_t i = 0; i < search.n_seen; i++) {
        if (search.seen[i]->value == NULL)
            return true;
        bx_walk(search.seen[i]->value, note_routine, &search);
    }
    return false;
}

static enum status tree_has_rows(struct change *c, const struct table *t, bool *out,
                                 struct err *err)
{
    enum status st = ST_OK;

    if (t->partitioning == NULL)
        return place_has_rows(c->txn, t, TXN_LOCK_SHARED, out, err);
    *out = false;
    for (size_t i = 0; st == ST_OK && !*out && i < t->partitioning->n; i++) {
        const struct table *member =
            catalog_table_by_id(c->catalog, t->partitioning->items[i].table);

        if (member != NULL)
            st = tree_has_rows(c, ddl_latest(c, member), out, err);
    }
    return st;
}

/* Old rows may no longer pass a function that runs queries, and one that needs a search path fails
 * in a dump. The restore keeps such a check as NOT VALID instead of losing it. */
static enum status skip_validation_in_restore(struct change *c, const struct table *t,
                                              const struct expr *check, struct constraint *k,
                                              struct err *err)
{
    const struct table *old = catalog_table_by_id(c->catalog, t->id);
    const struct bind_options to_run = {.catalog = c->catalog, .env = c->env->env, .mem = c->mem};
    struct bx *bound;
    bool has_rows = false;
    enum status st = ST_OK;

    if (k->not_valid || old == NULL || ddl_checks_bodies(c))
        return ST_OK;
    TRY(tree_has_rows(c, ddl_latest(c, old), &has_rows, err));
    if (!has_rows)
        return ST_OK;
    TRY(bind_check(&to_run, t, check, NULL, &bound, err));
    k->not_valid = calls_query(bound);
    if (k->not_valid)
        ddl_notice(
            c->env, SQLSTATE_WARNING, "WARNING",
            "check constraint \"%s\" is restored as NOT VALID, because its function runs a query",
            k->name);
out:
    return st;
}

enum status ddl_add_check(struct change *c, struct table *t, const char *name, struct expr *e,
                          bool not_valid, struct err *err)
{
    struct bind_uses uses = {0};
    struct bind_options opts = ddl_storing_options(c, c->catalog);
    bool *used = arena_zalloc(c->mem, t->n_columns + 1);
    struct constraint k = {.name = name, .kind = CONSTRAINT_CHECK, .not_valid = not_valid};
    struct expr *copy;
    struct bx *bound;
    enum status st = ST_OK;

    TRY(bind_check(&opts, t, e, used, &bound, err));
    if (name != NULL && t->version == 0 && table_constraint(t, name) != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_OBJECT,
                       "check constraint \"%s\" already exists", name);
    if (name != NULL)
        TRY(ddl_constraint_name_free(t, name, err));
    else
        k.name = free_constraint_name(c, t, only_column(t, used), "check");
    TRY(skip_validation_in_restore(c, t, e, &k, err));
    TRY(kept_copy(e, c->mem, &copy, err));
    opts.uses = &uses;
    TRY(bind_check(&opts, t, copy, NULL, &bound, err));
    kept_settle(&uses, c->mem);
    k.check_sql = ddl_bare_sql(copy, c->mem);
    TRY(ddl_append_constraint(t, &k, err));
out:
    return st;
}
