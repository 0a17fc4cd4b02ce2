/*
 * May the statement look at, and change, what it names? Asked when all is bound, as only then it is known whether a target is read as well. What a
 * view looks at, it looks at for its owner.
 */
#include "base/array.h"
#include "base/text.h"
#include "sql/bind/bind_access.h"
#include "sql/bind/bind_int.h"
#include "sql/bind/load_usage.h"
#include "sql/bind/past_reach.h"
#include "sql/bind/routine.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/lost_rows.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/roles.h"
#include "sql/expr/user_agg.h"
#include "sql/limits.h"

struct bind_access {
    const struct object *object;
    const struct rte *rte;
    const struct bind_rights *whose;
    unsigned rights;
    bool target;
    struct bind_access *next;
    const struct shown_row *row;  /* the object is a view, and rte the table below it; or NULL */
    const struct qual_name *seen; /* see struct bind_change */
};

const struct object *bind_find_user_table(const struct bind_access *accesses)
{
    for (const struct bind_access *a = accesses; a != NULL; a = a->next) {
        const struct object *o = a->object;

        if (o->table != NULL && o->id >= CATALOG_FIRST_ID && !catalog_is_temp(o->id))
            return o;
    }
    return NULL;
}

/* As it is today: rights that were given or taken since a past that is read count. NULL: it is gone. */
static const struct object *today(const struct bind_rights *whose, const struct object *o)
{
    return catalog_is_temp(o->id) || whose->catalog == whose->bound
               ? o
               : catalog_object_by_id(whose->catalog, o->id);
}

/* The schemas of a restore are closed until it ends, but not to its own functions. Their names
 * differ only after the last underscore. */
static bool is_restored_along(const struct binder *b, const struct object *o)
{
    const char *own = b->opts->staging;

    return own != NULL && strncmp(catalog_schema_name(b->opts->catalog, o->schema), own,
                                  (size_t)(strrchr(own, '_') - own) + 1) == 0;
}

enum status bind_check_usage(const struct binder *b, const struct object *o, bool kept,
                             struct err *err)
{
    const struct bind_rights *whose = b->opts->rights;
    const struct func_user *writer = b->opts->uses != NULL ? b->opts->env->user : NULL;
    const struct catalog *c = whose != NULL ? whose->catalog : b->opts->catalog;
    struct object schema;

    if (catalog_is_temp(o->id) || is_restored_along(b, o) ||
        (whose != NULL ? whose->all || kept : writer == NULL || writer->superuser) ||
        (whose != NULL && load_lends_object(c, b->opts->env, o)))
        return ST_OK;
    schema = rights_schema(c, o->schema);
    return rights_check(c, whose != NULL ? whose->role : writer->role, &schema, RIGHT_USAGE, err);
}

/* A relation of the past may have moved to another schema since. If the former one is gone, its
 * privileges of that time count. */
static enum status check_schemas(const struct bind_rights *whose, const struct object *o,
                                 struct err *err)
{
    const struct object *now = today(whose, o);
    const struct catalog *c = catalog_object_by_id(whose->catalog, o->schema) != NULL ||
                                      now == NULL || rights_owns(whose->catalog, whose->role, o)
                                  ? whose->catalog
                                  : whose->bound;
    struct object schema = rights_schema(c, o->schema);
    enum status st = rights_check(c, whose->role, &schema, RIGHT_USAGE, err);

    if (st != ST_OK || now == NULL || now->schema == o->schema)
        return st;
    schema = rights_schema(whose->catalog, now->schema);
    return rights_check(whose->catalog, whose->role, &schema, RIGHT_USAGE, err);
}

/* The owner of a security_invoker view has named its relations, so that role's USAGE will do. */
static bool is_named_by_view(const struct bind_rights *whose, const struct object *o)
{
    const struct object *view = whose->invoker_view;

    for (size_t i = 0; view != NULL && i < view->view->n_needs; i++) {
        if (view->view->needs[i].object == o->id)
            return check_schemas(
                       &(struct bind_rights){whose->catalog, whose->bound, .role = view->owner}, o,
                       NULL) == ST_OK;
    }
    return false;
}

static const struct bind_rights *
rights_before_drop(struct binder *b, const struct bind_rights *whose, const struct object *o)
{
    const struct bind_rights then = {whose->before_drop(whose->arg, o->id), whose->bound,
                                     .role = whose->role};

    return then.catalog == NULL ? whose
                                : memcpy(arena_alloc(b->mem, sizeof then), &then, sizeof then);
}

static enum status note_access(struct binder *b, struct bind_access a, int pos, struct err *err)
{
    a.whose = b->opts->rights;
    a.next = b->accesses;
    if (a.whose == NULL)
        return ST_OK;
    if (!a.whose->all && a.whose->before_drop != NULL && today(a.whose, a.object) == NULL)
        a.whose = rights_before_drop(b, a.whose, a.object);
    if (!a.whose->all && !b->in_policy && !catalog_is_temp(a.object->id) &&
        !is_restored_along(b, a.object) && !is_named_by_view(a.whose, a.object) &&
        check_schemas(a.whose, a.object, err) != ST_OK)
        return err_position(err, pos);
    b->accesses = memcpy(arena_alloc(b->mem, sizeof a), &a, sizeof a);
    return ST_OK;
}

enum status bind_note_read(struct binder *b, const struct object *o, const struct rte *r, int pos,
                           struct err *err)
{
    return note_access(b, (struct bind_access){.object = o, .rte = r, .rights = RIGHT_SELECT}, pos,
                       err);
}

enum status bind_note_change(struct binder *b, const struct bind_change *c, int pos,
                             struct err *err)
{
    return note_access(b,
                       (struct bind_access){.object = c->object,
                                            .rte = c->rte,
                                            .rights = c->rights,
                                            .target = true,
                                            .row = c->object->view != NULL ? c->row : NULL,
                                            .seen = c->seen},
                       pos, err);
}

static bool is_replaced(const struct object *view, const struct object *now)
{
    return view != now && strcmp(view->view->sql, now->view->sql) != 0;
}

const struct bind_rights *bind_rights_of_view(struct binder *b, const struct object *view)
{
    const struct bind_rights *asks = b->opts->rights;
    const struct object *now = asks == NULL ? NULL : today(asks, view);
    struct bind_rights *own;

    if (now == NULL)
        return asks;
    if (is_replaced(view, now)) /* its present owner does not stand for what it said then */
        now = view;
    if (asks->invoker != NULL)
        asks = asks->invoker;
    own = arena_alloc(b->mem, sizeof *own);
    if (now->view->invoker) {
        *own = *asks;
        own->invoker_view = now;
        return own;
    }
    *own = (struct bind_rights){asks->catalog, asks->bound, now->owner,
                                roles_is_superuser(asks->catalog, now->owner), .invoker = asks};
    return own;
}

/* Whether a target is read as well shows when all is bound. */
static unsigned rights_of(const struct bind_access *a)
{
    if (a->target)
        return a->rights | (a->rte->asked ? RIGHT_SELECT : 0);
    return a->rights | (a->rte->lock != TXN_LOCK_NONE || a->rte->locks_below ? RIGHT_UPDATE : 0);
}

static struct column_use named_use_of(const struct bind_access *a, size_t i)
{
    const struct shown_column *c = a->row != NULL ? &a->row->columns[i] : NULL;

    if (c == NULL)
        return (struct column_use){rte_column_id(a->rte, i), a->rte->uses[i]};
    return (struct column_use){(uint32_t)i + 1, c->expr == NULL ? a->rte->uses[c->column]
                                                : *c->read      ? RIGHT_SELECT
                                                                : 0};
}

/* A statement that reads its target reads, below a view, all that this view looks at: its conditions and expressions tell of it. */
static struct column_use use_of(const struct bind_access *a, size_t i)
{
    struct column_use use = named_use_of(a, i);

    if (a->seen != NULL && (rights_of(a) & RIGHT_SELECT) != 0 &&
        names_shows_column(a->seen, use.id))
        use.rights |= RIGHT_SELECT;
    return use;
}

static size_t n_uses(const struct bind_access *a)
{
    return a->row != NULL ? a->row->n : a->rte->n_columns;
}

static bool has_column(const struct table *t, uint32_t id)
{
    for (size_t i = 0; i < t->n_columns; i++)
        if (t->columns[i].id == id)
            return true;
    return false;
}

static bool filters_reads(const struct catalog *c, const struct row_policy *p, uint32_t role)
{
    return (p->command == POLICY_FOR_ALL || p->command == POLICY_FOR_SELECT) && p->using != NULL &&
           row_policy_is_for(c, p, role);
}

static bool is_filtered_by_clock(const struct bind_rights *whose, const struct object *table)
{
    const struct row_policies all = row_policies_of(whose->catalog, table->id);

    for (size_t i = 0; i < all.n; i++) {
        const struct row_policy *p = all.items[i]->policy;

        if (filters_reads(whose->catalog, p, whose->role) && sql_may_read_clock(p->using->sql))
            return row_security_applies(whose->catalog, whose->role, table);
    }
    return false;
}

static bool view_read_otherwise(const struct bind_access *a, const struct object *now)
{
    return view_showed_more(a->object->view, now->view) ||
           !sql_shows_same_names(a->whose->bound, a->whose->catalog, a->object->view->sql);
}

/* Rights of today may have been given because it has ceased to show something: a view was replaced, rows were written anew, a column was dropped. */
static bool showed_more(const struct bind_access *a, const struct object *now)
{
    const struct object *then = a->object;

    if (then->table == NULL)
        return then->view != NULL &&
               (view_read_otherwise(a, now) || sql_may_read_clock(then->view->sql));
    if (is_filtered_by_clock(a->whose, now))
        return true;
    for (size_t i = 0; i < n_uses(a); i++) {
        struct column_use use = use_of(a, i);

        if (use.rights != 0 && !has_column(now->table, use.id))
            return true;
    }
    return table_has_lost_rows(a->whose->bound, then->table, a->whose->catalog);
}

/* A view shows what the functions that it calls, directly or not, let through. */
static struct past_changes changes_below_calls(const struct binder *b)
{
    const struct bind_rights *whose = b->opts->rights;
    const struct bind_shared *shared = b->shared != NULL ? b->shared : b->opts->shared;
    struct past_changes found = {0};
    struct {
        ARRAY_OF(struct past_call)
    } calls = {0};

    if (whose == NULL || whose->catalog == whose->bound || shared == NULL ||
        whose->catalog->version == whose->bound->version)
        return found;
    for (const struct routine *r = shared->routines; r != NULL; r = r->next)
        *ARRAY_PUSH(&calls) = (struct past_call){r->object->id, r->named};
    for (const struct user_agg *u = shared->aggregates; u != NULL; u = u->next)
        *ARRAY_PUSH(&calls) = (struct past_call){.function = u->agg.id};
    if (calls.n > 0)
        found = past_reach_changes(&(struct past_reach){whose->bound, whose->catalog,
                                                        b->opts->env->path, calls.items, calls.n},
                                   b->mem);
    ARRAY_FINI(&calls);
    return found;
}

/* Of any relation, as those above it show what it shows. */
static bool past_showed_more(const struct binder *b)
{
    const struct bind_shared *shared = b->shared != NULL ? b->shared : b->opts->shared;
    struct past_changes below;

    for (const struct bind_access *a = b->accesses; a != NULL; a = a->next) {
        const struct object *now = today(a->whose, a->object);

        if (now != a->object && (now == NULL || showed_more(a, now)))
            return true;
        if (a->whose->invoker != NULL && !rte_reads_as_today(a->whose, a->rte))
            return true; /* a view may filter by labels or names as text */
        /* A function may be given a whole row, and pick a field by its name. */
        if (now != a->object && now->table != NULL && shared != NULL && shared->routines != NULL &&
            table_has_reused_name(a->object->table, now->table))
            return true;
    }
    below = changes_below_calls(b);
    return below.code || below.rows;
}

/* Does each policy of this kind that filters the role's reads in `a` do the same in `b`? */
static bool are_policies_among(const struct catalog *a, const struct catalog *b, uint32_t table,
                               uint32_t role, bool restrictive)
{
    const struct row_policies all = row_policies_of(a, table);

    for (size_t i = 0; i < all.n; i++) {
        const struct row_policy *p = all.items[i]->policy;
        const struct object *other = catalog_object_by_id(b, all.items[i]->id);

        if (p->restrictive == restrictive && filters_reads(a, p, role) &&
            (other == NULL || !filters_reads(b, other->policy, role) ||
             strcmp(p->using->sql, other->policy->using->sql) != 0))
            return false;
    }
    return true;
}

static bool has_wider_policies(const struct bind_rights *whose, uint32_t table)
{
    return !are_policies_among(whose->catalog, whose->bound, table, whose->role, false) ||
           !are_policies_among(whose->bound, whose->catalog, table, whose->role, true);
}

/* then_too: also by the catalog of the past that is read, unless the role owns the relation and
 * has the privileges of its owner of that time. */
static enum status check_one(const struct binder *b, const struct bind_access *a, bool then_too,
                             struct err *err)
{
    const struct bind_rights *whose = a->whose;
    const struct object *now = today(whose, a->object);
    const struct catalog *c = catalog_is_temp(a->object->id) ? whose->bound : whose->catalog;
    size_t n = n_uses(a);
    struct column_use *uses = arena_alloc(b->mem, (n + 1) * sizeof *uses);
    enum status st;

    if (now == NULL)
        return rights_deny(a->object, err);
    for (size_t i = 0; i < n; i++)
        uses[i] = use_of(a, i);
    if (a->rte->reads_tableoid && (rights_of(a) & RIGHT_SELECT) != 0)
        TRY(rights_check(c, whose->role, now, RIGHT_SELECT, err));
    TRY(rights_check_columns(c, whose->role, now, rights_of(a), uses, n, err));
    if (!then_too || (rights_owns(whose->catalog, whose->role, now) &&
                      rights_owns(whose->catalog, whose->role, a->object)))
        return ST_OK;
    TRY(rights_check_columns(whose->bound, whose->role, a->object, rights_of(a), uses, n, err));
    if (!row_security_applies(c, whose->role, now) || has_wider_policies(whose, now->id))
        TRY(row_security_refuse(whose->bound, whose->role, a->object, "a historical read", err));
out:
    return st;
}

/* A SECURITY DEFINER function shows what its owner may read, to whoever may execute it. */
static enum status check_definers_then(const struct binder *b, struct err *err)
{
    const struct bind_rights *whose = b->opts->rights;
    const struct bind_shared *shared = b->shared != NULL ? b->shared : b->opts->shared;
    enum status st = ST_OK;

    if (whose == NULL || shared == NULL)
        return ST_OK;
    for (const struct routine *r = shared->routines; r != NULL; r = r->next) {
        if (r->object->function->options.definer == 't' && r->caller != 0 &&
            !rights_owns(whose->catalog, r->caller, r->object))
            TRY(rights_check(whose->bound, r->caller, r->object, RIGHT_EXECUTE, err));
    }
out:
    return st;
}

enum status bind_check_rights(const struct binder *b, struct err *err)
{
    bool then_too = past_showed_more(b);
    enum status st = ST_OK;

    b->out->accesses = b->accesses;
    for (const struct bind_access *a = b->accesses; a != NULL; a = a->next) {
        if (!a->whose->all)
            TRY(check_one(b, a, then_too, err));
    }
    if (then_too)
        TRY(check_definers_then(b, err));
out:
    return st;
}

/* Row-level security */

/* The tables whose policies have led to a subquery, the innermost first. */
struct policy_chain {
    uint32_t table;
    const struct policy_chain *outer;
};

static bool is_secured(const struct bind_access *a)
{
    const struct object *now =
        a->whose->all || a->object->table == NULL ? NULL : today(a->whose, a->object);

    return now != NULL && row_security_applies(a->whose->catalog, a->whose->role, now);
}

static enum status check_chain(const struct policy_chain *chain, const struct object *table,
                               struct err *err)
{
    for (; chain != NULL; chain = chain->outer) {
        if (chain->table == table->id)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_OBJECT_DEFINITION,
                           "infinite recursion detected in policy for relation \"%s\"",
                           table->name);
    }
    return limit_stack(err);
}

/* RS2: a function's old body must not decide what is visible. */
static enum status check_past_functions(const struct binder *b, const struct object *table,
                                        struct err *err)
{
    if (!changes_below_calls(b).code)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                   "cannot apply the policies of table \"%s\" to a time before a function changed",
                   table->name);
}

/* RS2: nor must a view's old query. */
static enum status check_past_view(const struct bind_access *a, const struct object *table,
                                   struct err *err)
{
    const struct object *now = today(a->whose, a->object);

    if (a->object->view == NULL || now == a->object ||
        (now != NULL && !view_read_otherwise(a, now)))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                   "cannot apply the policies of table \"%s\" to a time before view \"%s\" changed",
                   table->name, a->object->name);
}

/* For the accesses that were noted after `end`. */
static enum status secure_accesses(struct binder *b, const struct bind_access *end,
                                   const struct policy_chain *chain, struct err *err)
{
    enum status st = ST_OK;

    for (const struct bind_access *a = b->accesses; a != end; a = a->next) {
        const struct bind_access *before = b->accesses;

        if (!is_secured(a))
            continue;
        const struct policy_use use = {a->object, today(a->whose, a->object), a->whose,
                                       (struct rte *)(uintptr_t)a->rte, /* the binder's */
                                       rights_of(a)};

        TRY(bind_policies(b, &use, err));
        for (const struct bind_access *sub = b->accesses; sub != before; sub = sub->next) {
            TRY(bind_policy_check_read(&use, sub->rte, err));
            TRY(check_past_view(sub, a->object, err));
        }
        TRY(check_past_functions(b, a->object, err));
        if (b->accesses == before)
            continue;
        TRY(check_chain(chain, a->object, err));
        TRY(secure_accesses(b, before, &(struct policy_chain){a->object->id, chain}, err));
    }
out:
    return st;
}

enum status bind_row_security(struct binder *b, const struct stmt *stmt, struct err *err)
{
    enum status st;

    if (b->opts->uses != NULL) /* the statement is stored, not run */
        return ST_OK;
    st = secure_accesses(b, NULL, NULL, err);
    if (st != ST_OK || stmt->kind != STMT_INSERT || stmt->insert->copy == NULL ||
        b->out->dml->policies == NULL)
        return st;
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "COPY FROM not supported with row-level security");
    return err_hint(err, "Use INSERT statements instead.");
}

/* Of what the access needs, what the role has on the relation, or on a column that it is needed for. */
static unsigned rights_met(const struct bind_access *a, const struct catalog *c, uint32_t role)
{
    const struct object *now = catalog_object_by_id(c, a->object->id);
    unsigned held = rights_held(c, role, now != NULL ? now : a->object, false);

    for (size_t i = 0; i < n_uses(a); i++) {
        struct column_use use = use_of(a, i);

        held |= use.rights & rights_on_column(c, role, a->object, use.id);
    }
    return held & rights_of(a);
}

void bind_each_right(const struct bound *b, const struct catalog *c, uint32_t role,
                     void (*fn)(void *arg, const struct object *o, unsigned rights), void *arg)
{
    for (const struct bind_access *a = b->accesses; a != NULL; a = a->next) {
        if (!catalog_is_temp(a->object->id))
            fn(arg, a->object, c == NULL ? rights_of(a) : rights_met(a, c, role));
    }
    for (const struct routine *r = b->routines; r != NULL; r = r->next) {
        for (size_t i = 0; i < r->n_steps; i++)
            bind_each_right(&r->steps[i].bound, c, role, fn, arg);
    }
}

void bind_each_access(const struct bound *b,
                      void (*fn)(void *arg, const struct object *o, unsigned rights), void *arg)
{
    bind_each_right(b, NULL, 0, fn, arg);
}

void bind_each_temp_table(const struct bound *b, void (*fn)(void *arg, const struct object *o),
                          void *arg)
{
    for (const struct bind_access *a = b->accesses; a != NULL; a = a->next) {
        if (catalog_is_temp(a->object->id) && a->object->table != NULL)
            fn(arg, a->object);
    }
    for (const struct routine *r = b->routines; r != NULL; r = r->next) {
        for (size_t i = 0; i < r->n_steps; i++)
            bind_each_temp_table(&r->steps[i].bound, fn, arg);
    }
}

void bind_each_relation(const struct bound *b,
                        void (*fn)(void *arg, const struct relation_access *a), void *arg)
{
    for (const struct bind_access *a = b->accesses; a != NULL; a = a->next) {
        unsigned changes = rights_of(a) & ~(unsigned)RIGHT_SELECT;
        bool is_table = a->target && a->object->table != NULL && a->rte->table == a->object->table;

        if (!catalog_is_temp(a->object->id))
            fn(arg,
               &(struct relation_access){.object = a->object,
                                         .changes = a->target ? changes : 0,
                                         .locks_rows = !a->target && changes != 0,
                                         .locks_exclusively = a->rte->lock == TXN_LOCK_EXCLUSIVE ||
                                                              a->rte->lock == TXN_LOCK_ROW_AND_KEY,
                                         .columns = is_table ? a->rte->uses : NULL});
    }
    for (const struct routine *r = b->routines; r != NULL; r = r->next) {
        for (size_t i = 0; i < r->n_steps; i++)
            bind_each_relation(&r->steps[i].bound, fn, arg);
    }
}
