/*
 * Row-level security: which policies apply to one use of a table, and their conditions.
 *
 * They are bound after the statement, because only then is it known whether a target is also read
 * and whether rows are locked. Today's policies apply, whatever time is read (RS2).
 */
#include "sql/bind/bind_int.h"
#include "sql/bind/kept.h"
#include "sql/bind/policies.h"
#include "sql/bind/refs.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/names.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/rights.h"
#include "sql/parse/parse.h"

struct securing {
    struct binder *b;
    const struct policy_use *use;
    struct row_policies all;
    struct policy_checks *checks;
    struct err *err;
};

enum policy_clause { CLAUSE_USING, CLAUSE_WITH_CHECK };

/* Gives the columns the names that the stored query uses. Returns false if one is missing. */
static bool name_columns(struct rte *r, const struct from_item *item)
{
    size_t n = 0;

    for (size_t i = 0; i < r->n_columns; i++) {
        r->hidden[i] |= n == item->alias.columns.n ||
                        !names_shows_column(&item->table.name, rte_column_id(r, i));
        if (!r->hidden[i])
            r->names[i] = item->alias.columns.items[n++].name;
    }
    return n == item->alias.columns.n;
}

static bool has_other_collation(const struct table *then, const struct table *now, uint32_t column)
{
    for (const struct column *a = then->columns; a < then->columns + then->n_columns; a++) {
        for (size_t i = 0; a->id == column && i < now->n_columns; i++) {
            if (now->columns[i].id == column)
                return now->columns[i].collation != a->collation;
        }
    }
    return false;
}

/* Under a former collation, today's condition could let other rows through. */
static enum status check_collations(const struct securing *s, const struct view_def *stored)
{
    const struct catalog *past = s->b->opts->catalog, *today = s->use->whose->catalog;

    for (size_t i = 0; past != today && i < stored->n_needs; i++) {
        const struct view_need *need = &stored->needs[i];
        const struct table *then = catalog_table_by_id(past, need->object);
        const struct table *now = catalog_table_by_id(today, need->object);

        for (size_t k = 0; then != NULL && now != NULL && k < need->n_columns; k++) {
            if (has_other_collation(then, now, need->columns[k]))
                return err_set(s->err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                               "a policy of table \"%s\" uses a column that had another "
                               "collation at that time",
                               s->use->table->name);
        }
    }
    return ST_OK;
}

static bool reads_earlier_catalog(const struct bind_rights *whose)
{
    return whose->bound->version < whose->catalog->version;
}

bool rte_reads_as_today(const struct bind_rights *whose, const struct rte *r)
{
    if (!reads_earlier_catalog(whose))
        return true;
    for (size_t i = 0; i < r->n_columns; i++) {
        if (r->uses[i] != 0 && !values_read_alike(whose->bound, whose->catalog, r->types[i], 0))
            return false;
    }
    return !r->as_whole_row ||
           values_read_alike(whose->bound, whose->catalog, names_row_type_number(r->object), 0);
}

/* A condition may compare labels and the names of fields as text, and so let other rows through
 * under those of the past. */
static enum status refuse_changed_type(const struct policy_use *use, struct err *err)
{
    return err_set(
        err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
        "a policy of table \"%s\" uses a type or a whole row that has changed since that "
        "time",
        use->table->name);
}

enum status bind_policy_check_read(const struct policy_use *use, const struct rte *r,
                                   struct err *err)
{
    return rte_reads_as_today(use->whose, r) ? ST_OK : refuse_changed_type(use, err);
}

static enum status check_casts(const struct securing *s, const struct object *policy)
{
    const struct bind_rights *whose = s->use->whose;
    struct refs all = {0};

    if (reads_earlier_catalog(whose) && !catalog_is_temp(policy->id))
        all = refs_of(whose->catalog, policy);
    for (size_t i = 0; i < all.n; i++) {
        const struct ref *r = &all.items[i];
        const struct object *type =
            r->form == REF_CAST ? ref_target(whose->catalog, policy, r) : NULL;

        if (type != NULL && !values_read_alike(whose->bound, whose->catalog, object_type(type), 0))
            return refuse_changed_type(s->use, s->err);
    }
    return ST_OK;
}

static enum status check_names(const struct securing *s, const struct view_def *stored)
{
    const struct bind_rights *whose = s->use->whose;

    if (!reads_earlier_catalog(whose) ||
        sql_shows_same_names(whose->bound, whose->catalog, stored->sql))
        return ST_OK;
    return err_set(s->err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                   "a policy of table \"%s\" uses the names of objects, and one has been renamed "
                   "since that time",
                   s->use->table->name);
}

/* Stored SQL names objects by their ids, so the binder's own message would mean nothing. */
static enum status explain_missing(const struct securing *s, enum status st)
{
    static const char *const states[] = {SQLSTATE_UNDEFINED_TABLE, SQLSTATE_UNDEFINED_FUNCTION,
                                         SQLSTATE_UNDEFINED_OBJECT, SQLSTATE_INVALID_SCHEMA_NAME,
                                         SQLSTATE_INVALID_COLUMN_REFERENCE};

    if (st != ST_REJECT || s->err == NULL || !reads_earlier_catalog(s->use->whose))
        return st;
    for (size_t i = 0; i < sizeof states / sizeof states[0]; i++) {
        if (strcmp(s->err->sqlstate, states[i]) == 0)
            return err_set(s->err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                           "a policy of table \"%s\" uses an object or a column that did not exist "
                           "at that time",
                           s->use->table->name);
    }
    return st;
}

/* The row stands from `slot` on. A relation of its own takes the notes of the columns that are
 * used, since a policy needs no privilege on them. */
static enum status bind_stored(const struct securing *s, const struct view_def *stored,
                               unsigned slot, struct bx **out)
{
    struct binder *b = s->b;
    struct block k = {.query = query_new(b), .clause = CLAUSE_POLICY};
    const struct select_stmt *select;
    struct rte *r;
    enum status st;

    TRY(check_collations(s, stored));
    TRY(check_names(s, stored));
    TRY(kept_query_parse(stored, b->mem, &select, s->err));
    if (select->from.n != 1 || select->from.items[0]->kind != FROM_TABLE || select->where == NULL)
        return err_set(s->err, ST_REJECT, SQLSTATE_DATA_CORRUPTED, "a policy is damaged");
    k.query->n_slots = slot;
    r = rte_of_table(b, &k, bind_layout(b, s->use->table->table),
                     select->from.items[0]->alias.name);
    r->object = s->use->table;
    r->want = s->use->rte->want;
    if (!name_columns(r, select->from.items[0]))
        return err_set(s->err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                       "a policy of table \"%s\" uses a column that it did not have at that time",
                       r->table->name);
    TRY(rte_add(&k, r, 0, s->err));
    scope_add_rte(b, &k, r);
    TRY(explain_missing(s, bind_condition(b, &k, select->where, "POLICY", out, s->err)));
    TRY(bind_policy_check_read(s->use, r, s->err));
out:
    return st;
}

/* Returns the policy's condition for the command, or NULL if it has none for this role. */
static const struct view_def *condition_of(const struct securing *s, const struct row_policy *p,
                                           enum policy_command command, enum policy_clause clause)
{
    if ((p->command != POLICY_FOR_ALL && p->command != command) ||
        !row_policy_is_for(s->use->whose->catalog, p, s->use->whose->role))
        return NULL;
    return clause == CLAUSE_WITH_CHECK && p->check != NULL ? p->check : p->using;
}

static struct policy_check *check_new(struct binder *b, const char *name)
{
    struct policy_check *c = arena_alloc(b->mem, sizeof *c);

    *c = (struct policy_check){.name = name, .cond = bx_const(b, datum_bool(false), 0)};
    return c;
}

/* One of the permissive policies must hold, and then each restrictive one. */
static enum status bind_command(const struct securing *s, enum policy_command command,
                                enum policy_clause clause, unsigned slot, struct policy_check **out)
{
    struct policy_check *first = check_new(s->b, NULL), *last = first;
    struct bx **permissive = NULL, *cond = NULL;
    size_t n_permissive = 0;
    enum status st = ST_OK;

    for (size_t i = 0; i < s->all.n; i++) {
        const struct object *o = s->all.items[i];
        const struct view_def *stored = condition_of(s, o->policy, command, clause);

        if (stored == NULL)
            continue;
        TRY(bind_stored(s, stored, slot, &cond));
        TRY(check_casts(s, o));
        if (!o->policy->restrictive) {
            bx_append(s->b, &permissive, &n_permissive, cond);
            continue;
        }
        last = last->next = check_new(s->b, row_policy_name(o));
        last->cond = cond;
    }
    if (n_permissive > 0)
        first->cond =
            n_permissive == 1 ? permissive[0] : bx_list(s->b, BX_OR, permissive, n_permissive, 0);
    *out = first;
out:
    return st;
}

/* A policy FOR ALL comes twice if a row is both read and changed. */
static void add_once(struct binder *b, struct rte *r, struct bx *cond)
{
    for (size_t i = 0; i < r->n_policies; i++) {
        if (bx_equal(r->policies[i], cond))
            return;
    }
    bx_append(b, &r->policies, &r->n_policies, cond);
}

static enum status add_filter(const struct securing *s, enum policy_command command)
{
    struct policy_check *all = NULL;
    enum status st = bind_command(s, command, CLAUSE_USING, s->use->rte->slot, &all);

    for (; all != NULL; all = all->next)
        add_once(s->b, s->use->rte, all->cond);
    return st;
}

static enum status add_check(const struct securing *s, enum policy_point point,
                             enum policy_command command, enum policy_clause clause)
{
    struct policy_check **end = &s->checks->at[point];

    while (*end != NULL)
        end = &(*end)->next;
    return bind_command(s, command, clause, 0, end);
}

/* A statement that reads its target must be able to see the rows that it writes. */
static enum status add_write_checks(const struct securing *s, enum policy_point point,
                                    enum policy_command command, bool reads)
{
    enum status st = add_check(s, point, command, CLAUSE_WITH_CHECK);

    return st == ST_OK && reads ? add_check(s, point, POLICY_FOR_SELECT, CLAUSE_USING) : st;
}

static enum status secure_target(struct securing *s, struct dml *d)
{
    unsigned rights = s->use->rights;
    bool reads = (rights & RIGHT_SELECT) != 0;
    enum status st = ST_OK;

    d->policies = s->checks = arena_zalloc(s->b->mem, sizeof *s->checks);
    if (reads && d->kind != DML_INSERT)
        TRY(add_filter(s, POLICY_FOR_SELECT));
    if (d->kind == DML_UPDATE || d->kind == DML_DELETE)
        TRY(add_filter(s, d->kind == DML_UPDATE ? POLICY_FOR_UPDATE : POLICY_FOR_DELETE));
    if ((rights & RIGHT_INSERT) != 0)
        TRY(add_write_checks(s, CHECK_INSERTED, POLICY_FOR_INSERT, reads && d->kind != DML_MERGE));
    if ((rights & RIGHT_UPDATE) != 0)
        TRY(add_write_checks(s, CHECK_UPDATED, POLICY_FOR_UPDATE, reads));
    if (d->conflict == CONFLICT_UPDATE) {
        TRY(add_check(s, CHECK_CONFLICT, POLICY_FOR_UPDATE, CLAUSE_USING));
        TRY(add_check(s, CHECK_CONFLICT, POLICY_FOR_SELECT, CLAUSE_USING));
    }
    if (d->kind == DML_MERGE && (rights & RIGHT_UPDATE) != 0)
        TRY(add_check(s, CHECK_MERGE_UPDATE, POLICY_FOR_UPDATE, CLAUSE_USING));
    if (d->kind == DML_MERGE && (rights & RIGHT_DELETE) != 0)
        TRY(add_check(s, CHECK_MERGE_DELETE, POLICY_FOR_DELETE, CLAUSE_USING));
out:
    return st;
}

static enum status secure_read(const struct securing *s)
{
    enum status st = add_filter(s, POLICY_FOR_SELECT);

    return st == ST_OK && (s->use->rights & RIGHT_UPDATE) != 0 ? add_filter(s, POLICY_FOR_UPDATE)
                                                               : st;
}

/* Returns the statement, or the query of WITH, that changes the relation; NULL if none does. */
static struct dml *writer_of(const struct bound *b, const struct rte *r)
{
    for (unsigned i = 0; i <= b->n_withs; i++) {
        struct dml *d = i < b->n_withs ? b->withs[i]->dml : b->dml;

        if (d != NULL && d->query->rtes[0] == r)
            return d;
    }
    return NULL;
}

static enum status check_setting(const struct binder *b, const struct policy_use *use,
                                 struct err *err)
{
    const struct func_catalog *session = b->opts->env->catalog;
    const char *value = session != NULL ? session->setting(session->arg, "row_security") : NULL;

    if (value == NULL || strcmp(value, "off") != 0)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                  "query would be affected by row-level security policy for table \"%s\"",
                  use->today->name);
    if (!rights_owns(use->whose->catalog, use->whose->role, use->today))
        return ST_REJECT;
    return err_hint(err, "To disable the policy for the table's owner, use ALTER TABLE NO FORCE "
                         "ROW LEVEL SECURITY.");
}

enum status bind_policies(struct binder *b, const struct policy_use *use, struct err *err)
{
    const struct bind_rights *whose = use->whose;
    const struct bind_options *opts = b->opts;
    struct bind_options own = *opts;
    struct securing s = {.b = b, .use = use, .err = err};
    struct dml *writer = writer_of(b->out, use->rte);
    enum status st;

    TRY(check_setting(b, use, err));
    s.all = row_policies_of(catalog_is_temp(use->table->id) ? whose->bound : whose->catalog,
                            use->table->id);
    own.rights = whose;
    own.params = NULL;
    own.by_names = false;
    b->opts = &own;
    b->field_names = NULL;
    b->in_policy = true;
    st = writer != NULL ? secure_target(&s, writer) : secure_read(&s);
    b->in_policy = false;
    b->opts = opts;
    if (st != ST_OK)
        (void)err_position(err, 0); /* it would be one in the stored text */
out:
    return st;
}

/* Schema changes */

/* Raises the errors that name a policy rather than WHERE. */
static enum status check_condition(const struct bind_options *opts, const struct table *t,
                                   const struct expr *condition, struct err *err)
{
    struct bound scratch = {0};
    struct binder b = {.opts = opts, .mem = opts->mem, .out = &scratch};
    struct block k = {.query = query_new(&b), .clause = CLAUSE_POLICY};
    struct rte *r = rte_of_table(&b, &k, t, t->name);
    struct bx *bound;
    enum status st;

    TRY(rte_add(&k, r, 0, err));
    scope_add_rte(&b, &k, r);
    TRY(bind_condition(&b, &k, condition, "POLICY", &bound, err));
out:
    return st;
}

enum status bind_new_policy_condition(const struct bind_options *opts, const struct object *table,
                                      struct expr *condition, const struct view_def **out,
                                      struct err *err)
{
    struct view_def *stored = arena_zalloc(opts->mem, sizeof *stored);
    const char *name = names_show_full(opts->catalog, table, opts->mem);
    struct stmt_list query;
    enum status st;

    TRY(check_condition(opts, table->table, condition, err));
    TRY(sql_parse(bytes_str(arena_printf(opts->mem, "SELECT 1 FROM %s", name)), opts->mem, &query,
                  err));
    query.items[0]->select->where = condition;
    TRY(kept_select(opts, query.items[0]->select, stored, err));
    *out = stored;
out:
    return st;
}
