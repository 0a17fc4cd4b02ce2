#include "sql/ddl/ddl_domain_casts.h"

#include "base/arena_array.h"
#include "sql/bind/refs.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/function.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/row.h"
#include "sql/ddl/ddl_ask.h"
#include "sql/ddl/ddl_computed.h"
#include "sql/ddl/dry_run_hooks.h"
#include "sql/limits.h"
#include "sql/parse/find_word.h"

struct validation {
    struct change *c;
    const struct object *domain;
    bool not_valid;
    struct uses users;     /* the types, functions and views whose use may check the domain */
    struct uses checkers;  /* of those, the types whose values have a check that uses one */
    struct catalog *after; /* NULL until a table needs it; a reference */
};

/* Which tables are affected */

static bool evaluates(const struct ref *r)
{
    return r->strength == REF_NORMAL && r->form != REF_OID && r->form != REF_TYPE_OID &&
           r->form != REF_INDEX_NAME && r->part != PART_DEFAULT;
}

static bool contains(const struct ref_link *l)
{
    return l->ref->part == PART_COLUMN || (l->from->domain != NULL && l->ref->part == PART_OBJECT);
}

/* A body that is a string has no references, so its words must do. */
static void add_mentioning_functions(struct validation *v, const struct object *o)
{
    const struct catalog *all = v->c->catalog;

    for (const struct object *f = all->objects; f < all->objects + all->n_objects; f++) {
        if (f->function != NULL && f->function->form == BODY_STRING &&
            f->function->body.sql != NULL && !uses_has(&v->users, f->id) &&
            sql_text_has_word(f->function->body.sql, o->name, NULL))
            uses_add(&v->users, f->id);
    }
}

static enum status find_users(struct validation *v, struct err *err)
{
    const struct catalog *all = v->c->catalog;
    enum status st = ST_OK;

    uses_add(&v->users, v->domain->id);
    for (size_t at = 0; at < v->users.n; at++) {
        const struct object *o = catalog_object_by_id(all, (uint32_t)v->users.rows[at]);

        TRY(limit_time(v->c->env->env, err));
        add_mentioning_functions(v, o);
        for (const struct ref_link *l = refs_to(all, o->id); l != NULL; l = l->next) {
            if (!evaluates(l->ref) || object_has(l->from, OBJECT_IS_TABLE_RULE) ||
                (l->from->table != NULL && !contains(l)))
                continue;
            uses_add(&v->users, l->from->id);
            if (l->from->domain != NULL && l->ref->part == PART_CONSTRAINT && !v->not_valid)
                uses_add(&v->checkers, l->from->id);
        }
    }
    for (size_t at = 0; at < v->checkers.n; at++) {
        const struct ref_link *l = refs_to(all, (uint32_t)v->checkers.rows[at]);

        for (; l != NULL; l = l->next) {
            if (contains(l))
                uses_add(&v->checkers, l->from->id);
        }
    }
out:
    return st;
}

static bool may_check_domain(const struct validation *v, struct refs some)
{
    for (const struct ref *r = some.items; some.n > 0 && r < some.items + some.n; r++) {
        if (r->part == PART_COLUMN ? uses_has(&v->checkers, r->id)
                                   : r->part != PART_QUERY && r->form != REF_OBJECT &&
                                         evaluates(r) && uses_has(&v->users, r->id))
            return true;
    }
    return false;
}

static struct refs refs_of_table(const struct validation *v, uint32_t id)
{
    return refs_of(v->c->catalog, catalog_object_by_id(v->c->catalog, id));
}

static bool has_affected_bounds(const struct validation *v, const struct table *t)
{
    for (; t->partition_of != 0; t = catalog_table_by_id(v->c->catalog, t->partition_of)) {
        if (may_check_domain(v, refs_of_part(refs_of_table(v, t->partition_of), PART_KEY, 0)))
            return true;
    }
    return false;
}

/* Returns the table without the rules that cannot have changed. */
static struct table affected_rules(const struct validation *v, const struct table *t)
{
    const struct refs all = refs_of_table(v, t->id);
    struct column *columns = ARENA_COPY(v->c->mem, t->columns, t->n_columns, 0);
    struct constraint *checks = arena_alloc(v->c->mem, (t->n_constraints + 1) * sizeof *checks);
    struct table asked = *t;

    for (size_t i = 0; i < t->n_columns; i++) {
        if (!may_check_domain(v, refs_of_part(all, PART_COLUMN, i)))
            columns[i].domain = 0;
        if (!may_check_domain(v, refs_of_part(all, PART_GENERATED, i)))
            columns[i].generated_sql = NULL;
    }
    asked.columns = columns;
    asked.constraints = checks;
    asked.n_constraints = 0;
    for (size_t i = 0; i < t->n_constraints; i++) {
        if (may_check_domain(v, refs_of_part(all, PART_CONSTRAINT, i)))
            checks[asked.n_constraints++] = t->constraints[i];
    }
    return asked;
}

/* Validation */

static enum status refuse_row(void *arg, const struct constraint *k, struct bytes row_key,
                              struct err *err)
{
    (void)arg, (void)k, (void)row_key;
    return err_set(err, ST_REJECT, SQLSTATE_CHECK_VIOLATION, "a row violates a constraint");
}

static enum status validate_rows(struct ask *ask, struct txn_scan *scan, struct arena *row_mem,
                                 struct err *err)
{
    const struct table *t = &ask->table;
    const struct rules_env rules = {t, &ask->rules, &ask->as_owner.env, row_mem};
    struct datum *row = arena_alloc(&ask->mem, t->n_columns * sizeof *row);
    bool *all = memset(arena_alloc(&ask->mem, t->n_columns), true, t->n_columns);
    struct bytes key, value;
    enum status st;

    while ((st = txn_scan_next(scan, &key, &value, err)) == ST_OK) {
        arena_reset(row_mem);
        TRY(row_decode(t, &t->indexes[0], key, value, all, row, row_mem, err));
        const struct acting acting = owner_env_enter(&ask->as_owner);
        st = rules_apply_alone(rules_complete, &rules, ask_source(ask), row, err);
        acting_end(acting);
        TRY(st);
        TRY(ask_row(ask, row, err));
    }
out:
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* The expressions are the code of the table's owner, and the new check is that of the statement's
 * role. Neither may get the other's privileges. For a superuser's table, author.h sees to that. */
static struct func_user validating_user(const struct change *c, const struct table *t)
{
    const struct func_user *user = c->env->env->user;
    struct func_user owner = roles_owner_of(c->catalog, t, user);

    if (user == NULL || owner.superuser || roles_has_rights_of(c->catalog, user->role, owner.role))
        return owner;
    owner.role = ROLES_UNOWNED_ID;
    owner.current = ROLES_UNOWNED;
    return owner;
}

static enum status validate_table(struct validation *v, const struct table *t, bool bounds_too,
                                  struct err *err)
{
    struct change *c = v->c;
    const struct table asked = affected_rules(v, t);
    struct owner_env as_owner = {.env = *c->env->env};
    struct txn_scan *scan = NULL;
    struct arena row_mem;
    struct ask ask;
    enum status st = ddl_open_rows(c, t, TABLE_SHARE_ROW_EXCLUSIVE, &scan, err);

    if (st != ST_OK)
        return st;
    as_owner.env.enums = &v->after->enums;
    as_owner.owner = validating_user(c, t);
    if (c->env->env->user != NULL)
        as_owner.env.user = &as_owner.owner;
    arena_init(&row_mem, c->env->memory);
    const struct acting acting = owner_env_enter(&as_owner);
    st = ask_init(&ask,
                  &(struct ask_options){.catalog = v->after,
                                        .env = &as_owner.env,
                                        .guests = &c->env->guests,
                                        .txn = c->txn,
                                        .lock = TXN_LOCK_SHARED,
                                        .memory = c->env->memory,
                                        .table = &asked,
                                        .partition_too = bounds_too,
                                        .broken = refuse_row},
                  err);
    if (st == ST_OK && c->env->dry_run != NULL)
        st = dry_run_pass(
            c, &(struct row_pass){t, ROWS_VALIDATED, .rules = ask.o, .completes = true}, err);
    else if (st == ST_OK)
        st = validate_rows(&ask, scan, &row_mem, err);
    ask_fini(&ask);
    acting_end(acting);
    arena_fini(&row_mem);
    txn_scan_close(scan);
    return st;
}

/* The original error may show values that the domain's owner cannot read. A function that does not
 * run outside its callers' search path is no reason to refuse the constraint. */
static enum status judge_failure(const struct validation *v, const struct table *t, struct err *err)
{
    bool is_null;

    if (err != NULL && strncmp(err->sqlstate, "42", 2) == 0) {
        ddl_notice(v->c->env, SQLSTATE_WARNING, "WARNING",
                   "the expressions of table \"%s\" could not be validated (SQLSTATE %s)", t->name,
                   err->sqlstate);
        err_clear(err);
        return ST_OK;
    }
    if (err == NULL || (err->sqlstate[0] != '2' && err->sqlstate[0] != 'P'))
        return ST_REJECT;
    is_null = strcmp(err->sqlstate, SQLSTATE_NOT_NULL_VIOLATION) == 0;
    err_clear(err);
    (void)err_set(err, ST_REJECT, is_null ? SQLSTATE_NOT_NULL_VIOLATION : SQLSTATE_CHECK_VIOLATION,
                  "table \"%s\" contains values that violate the new constraint of domain \"%s\"",
                  t->name, v->domain->name);
    (void)err_table(err, t->schema_name, t->name, NULL, NULL);
    return err_detail(err, "A generated column, an index, a check or a partition key casts them "
                           "to the domain.");
}

bool ddl_binds_in_job(const struct change *c, const struct catalog *catalog, const struct table *t,
                      struct err *why)
{
    struct func_env env = *c->env->env;
    const struct bind_options opts = {.catalog = catalog, .env = &env, .mem = c->mem};
    struct row_value *values;
    size_t n;

    env.catalog = NULL;
    env.enums = &catalog->enums;
    return bind_computed(&opts, t, 0, &values, &n, why) == ST_OK;
}

/* CREATE INDEX would refuse such a check, so the index could never be built again. */
static enum status check_rebuildable(const struct validation *v, const struct table *t,
                                     struct err *err)
{
    struct err why;

    if (ddl_binds_in_job(v->c, v->after, t, &why) ||
        strcmp(why.sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED) != 0 ||
        !ddl_binds_in_job(v->c, v->c->catalog, t, NULL))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "an index of table \"%s\" cannot compute the new constraint of domain \"%s\"",
                  t->name, v->domain->name);
    return err_detail(err, "Its expression casts to the domain: %s.", why.msg);
}

enum status ddl_validate_domain_casts(struct change *c, const struct object *domain,
                                      const struct alter_action *action, struct err *err)
{
    struct validation v = {.c = c,
                           .domain = domain,
                           .not_valid = action->kind == ALTER_ADD_CONSTRAINT &&
                                        action->constraint.options.not_valid,
                           .users.lists = true,
                           .checkers.lists = true};
    struct uses *watching;
    enum status st;

    /* A restore completes its domains before it loads any rows. */
    if (catalog_is_temp(domain->id) || schema_is_staged(c->catalog, domain->schema))
        return ST_OK;
    watching = ddl_begin_search(c);
    st = find_users(&v, err);
    ddl_end_search(c, watching);
    for (size_t i = 0; st == ST_OK && i < c->catalog->n_tables; i++) {
        const struct table *t = c->catalog->tables[i];
        bool bounds_too, is_affected;

        if (catalog_is_temp(t->id) || (t->partitioning != NULL && t->partitioning->n > 0))
            continue;
        watching = ddl_begin_search(c);
        bounds_too = has_affected_bounds(&v, t);
        is_affected = bounds_too || may_check_domain(&v, refs_of_table(&v, t->id));
        ddl_end_search(c, watching);
        if (!is_affected)
            continue;
        if (v.after == NULL)
            TRY(ddl_catalog_so_far(c, &v.after, err));
        TRY(check_rebuildable(&v, t, err));
        if (t->partitioning != NULL) /* It has no rows to validate. */
            continue;
        st = validate_table(&v, t, bounds_too, err);
        if (st == ST_REJECT)
            st = judge_failure(&v, t, err);
    }
out:
    catalog_unref(v.after);
    uses_fini(&v.users);
    uses_fini(&v.checkers);
    return st;
}
