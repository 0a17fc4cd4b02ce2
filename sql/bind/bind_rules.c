/* What a table asks of each of its rows: expressions over that row alone. */
#include <stdlib.h>
#include <string.h>

#include "base/arena_array.h"
#include "base/check.h"
#include "base/hash.h"
#include "sql/bind/bind_int.h"
#include "sql/bind/field_domains.h"
#include "sql/bind/index_env.h"
#include "sql/bind/load_usage.h"
#include "sql/bind/named.h"
#include "sql/bind/partition_key.h"
#include "sql/bind/routine.h"
#include "sql/bind/stored_names.h"
#include "sql/bind/stored_settings.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/row_type.h"
#include "sql/expr/author.h"
#include "sql/func/func_record.h"
#include "sql/parse/parse.h"
#include "sql/types/type_name.h"
#include "sql/types/zone_image.h"

/* A binder whose only relation is one row of the table, in slots from 0. */
struct row_binder {
    struct binder b;
    struct bound scratch;
    struct block k;
    struct rte *row;
};

static void row_binder_at(struct row_binder *r, const struct bind_options *opts,
                          const struct table *t, unsigned slot, enum clause clause)
{
    bool of_bytes = !bind_stores_bytes(opts) && catalog_stores_bytes(opts->catalog, t->schema);

    *r = (struct row_binder){.b = {.opts = opts, .mem = opts->mem}, .k = {.clause = clause}};
    if (of_bytes || clause_is_stored(clause)) {
        struct bind_options *own = ARENA_COPY(opts->mem, opts, 1, 0);

        own->of_bytes |= of_bytes;
        /* The checks of domains and the defaults of parameters run as the table's owner too. */
        own->stored |= clause_is_stored(clause);
        r->b.opts = own;
    }
    r->b.out = &r->scratch;
    r->k.query = query_new(&r->b);
    r->k.query->n_slots = slot;
    r->row = rte_of_table(&r->b, &r->k, t, t->name);
    r->k.query->rtes[r->k.query->n_rtes++] = r->row;
    scope_add_rte(&r->b, &r->k, r->row);
    ASSERT(r->row->slot == slot);
}

static void row_binder_init(struct row_binder *r, const struct bind_options *opts,
                            const struct table *t, enum clause clause)
{
    row_binder_at(r, opts, t, 0, clause);
}

enum status bind_check(const struct bind_options *opts, const struct table *t, const struct expr *e,
                       bool *out_used, struct bx **out, struct err *err)
{
    struct row_binder r;
    enum status st;

    row_binder_init(&r, opts, t, CLAUSE_CHECK);
    st = bind_condition(&r.b, &r.k, e, "CHECK", out, err);
    if (st == ST_OK && out_used != NULL)
        memcpy(out_used, r.row->want, t->n_columns * sizeof *out_used);
    return st;
}

bool bind_is_immutable(const struct bx *e)
{
    return !bx_contains(e, BX_MUTABLE | BX_WHOLE_ROW);
}

bool routine_bodies_are_checked(const struct func_env *env)
{
    const struct func_catalog *session = env->catalog;

    return session == NULL ||
           strcmp(session->setting(session->arg, "check_function_bodies"), "on") == 0;
}

static enum walk_step stop_at_column(void *arg, const struct bx *e, unsigned level)
{
    (void)arg, (void)level;
    return e->kind == BX_VAR ? WALK_STOP : WALK_ON;
}

/* Release 0.2.0 overlooked the operator of ANY, and conversions to text in constant calls. */
static enum walk_step stop_at_always_refused(void *arg, const struct bx *e, unsigned level)
{
    unsigned traits = BX_MUTABLE | BX_WHOLE_ROW;

    (void)arg, (void)level;
    if (e->kind == BX_FUNC && !bx_visit(e, stop_at_column, NULL))
        traits &= ~(unsigned)BX_CONVERTS;
    return e->kind != BX_ANY && bx_has(e, traits) ? WALK_STOP : WALK_ON;
}

/* A dump or a backup may hold whatever a release has accepted, and must be restorable. */
static bool may_be_stored(const struct bind_options *opts, const struct bx *e)
{
    return bind_is_immutable(e) ||
           (!routine_bodies_are_checked(opts->env) && !bx_visit(e, stop_at_always_refused, NULL));
}

/* now() and its like: the same in every session. */
static bool is_clock(const struct bx *e)
{
    return e->kind == BX_FUNC && e->func.n == 0 && e->type == TYPE_TIMESTAMPTZ &&
           e->func.func->routine == NULL;
}

static enum walk_step stop_at_session(void *arg, const struct bx *e, unsigned level)
{
    (void)arg, (void)level;
    if (is_clock(e))
        return WALK_PRUNE;
    return bx_has(e, BX_MUTABLE | BX_WHOLE_ROW) ? WALK_STOP : WALK_ON;
}

bool bind_needs_session(const struct bx *e)
{
    return bx_visit(e, stop_at_session, NULL);
}

enum status bind_generated(const struct bind_options *opts, const struct table *t,
                           const struct column *c, const struct expr *e, struct bx **out,
                           struct err *err)
{
    struct row_binder r;
    struct bx *value;
    enum status st = ST_OK;

    row_binder_init(&r, opts, t, CLAUSE_GENERATED);
    TRY(bind_expr(&r.b, &r.k, e, &value, err));
    for (size_t i = 0; i < t->n_columns; i++) {
        if (!r.row->want[i] || (t->columns[i].generated_sql == NULL && &t->columns[i] != c))
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_OBJECT_DEFINITION,
                      "cannot use generated column \"%s\" in column generation expression",
                      t->columns[i].name);
        return err_detail(err, "A generated column cannot reference another generated column.");
    }
    if (!may_be_stored(opts, value))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_OBJECT_DEFINITION,
                       "generation expression is not immutable");
    TRY(coerce_column(&r.b, value, c, out, err));
out:
    return st;
}

enum status bind_index_expr(const struct bind_options *opts, const struct table *t,
                            const struct expr *e, bool where, struct bx **out, struct err *err)
{
    struct row_binder r;
    enum status st = ST_OK;

    row_binder_init(&r, opts, t, where ? CLAUSE_INDEX_WHERE : CLAUSE_INDEX);
    if (where) {
        TRY(bind_condition(&r.b, &r.k, e, "WHERE", out, err));
    } else {
        TRY(bind_expr(&r.b, &r.k, e, out, err));
        TRY(settle_unknown(&r.b, *out, out, err));
    }
    if (type_is_record((*out)->type) && type_user_id((*out)->type) == 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLE_DEFINITION,
                       "an index column cannot have pseudo-type record");
    if (!may_be_stored(opts, *out))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_OBJECT_DEFINITION,
                       "functions in index %s must be marked IMMUTABLE",
                       where ? "predicate" : "expression");
out:
    return st;
}

/* Returns row_value.guards for a computed column. */
static uint64_t guards_of(const struct table *t, uint16_t column)
{
    uint64_t guards = 0;

    for (size_t i = 0; i < t->n_indexes; i++) {
        const struct index *ix = &t->indexes[i];

        if (ix->partial ? ix->where == column : index_has_part(ix, column))
            return 0;
        if (index_has_part(ix, column))
            guards |= UINT64_C(1) << i;
    }
    return guards;
}

/* Stored values are bound and computed with the privileges of the table's owner. Returns the owner,
 * and makes it the user of `env` and of the session until *out_acting ends. */
static const struct func_user *enter_owner(const struct bind_options *opts, const struct table *t,
                                           struct func_env *env, struct acting *out_acting)
{
    struct func_user *owner = arena_alloc(opts->mem, sizeof *owner);

    *owner = roles_owner_of(opts->catalog, t, opts->env->user);
    owner->current = arena_strdup(opts->mem, owner->current != NULL ? owner->current : "");
    if (env->user != NULL && env->user->role != owner->role) {
        env->user = owner;
        owner->stored_author = owner->superuser ? ROLES_NO_AUTHOR : 0;
        *out_acting = acting_begin(env, owner);
    } else {
        *out_acting = (struct acting){0};
        stored_guard_superuser(env, opts->mem);
    }
    return owner;
}

/* Predicates come before the expressions that they guard. */
static int unguarded_first(const void *a, const void *b)
{
    const struct row_value *x = a, *y = b;

    if ((x->guards != 0) != (y->guards != 0))
        return x->guards != 0 ? 1 : -1;
    return x->column - y->column;
}

/* The tables whose index expressions are being bound, from the innermost. */
struct computed_table {
    uint32_t id;
    const struct computed_table *outer;
};

/* Reading a table binds its indexes' functions, which may read it again. Unlike the end of the
 * stack, this error is kept with the function, so it stops only a statement that calls it. */
static enum status check_not_computing(const struct computed_table *all, const struct table *t,
                                       struct err *err)
{
    while (all != NULL && all->id != t->id)
        all = all->outer;
    if (all == NULL)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_OBJECT_DEFINITION,
                   "an index of table \"%s\" calls a function that reads that table", t->name);
}

enum status bind_computed(const struct bind_options *opts, const struct table *t, unsigned slot,
                          struct row_value **out, size_t *out_n, struct err *err)
{
    struct func_env env = *opts->env;
    struct bind_options own = {.catalog = opts->catalog, .env = &env, .mem = opts->mem};
    struct row_value *values = arena_alloc(opts->mem, (t->n_columns + 1) * sizeof *values);
    struct acting acting;
    const struct func_user *owner = enter_owner(opts, t, &env, &acting);
    const struct zone *zone;
    const struct text_style *style;
    struct index_env of_index;
    struct row_binder r;
    struct expr *e;
    size_t n = 0;
    enum status st = ST_OK;

    TRY(check_not_computing(opts->computing, t, err));
    own.computing = ARENA_COPY(opts->mem, (&(struct computed_table){t->id, opts->computing}), 1, 0);
    env.style = NULL; /* constants are computed as rules_value() does it */
    row_binder_at(&r, &own, t, slot, CLAUSE_INDEX);
    for (uint16_t i = 0; i < t->n_columns; i++) {
        if (t->columns[i].computed_sql == NULL)
            continue;
        zone = t->columns[i].zone != NULL ? t->columns[i].zone : opts->env->zone;
        style = index_style_of(t, &t->columns[i]);
        if (style != env.style || !zone_same(zone, env.zone)) { /* a binder keeps its bodies */
            env.zone = zone;
            env.style = style;
            row_binder_at(&r, &own, t, slot, CLAUSE_INDEX);
        }
        index_env_enter(&env, &of_index);
        TRY(sql_parse_kept_expr(t->columns[i].computed_sql, own.mem, &e, err));
        TRY(bind_expr(&r.b, &r.k, e, &values[n].value, err));
        if (t->columns[i].id == t->rewrite.converted)
            TRY(coerce_typmod(&r.b, values[n].value, t->columns[i].type, t->columns[i].typmod,
                              CAST_ASSIGNMENT, &values[n].value, err));
        TRY(settle_unknown(&r.b, values[n].value, &values[n].value, err));
        values[n].guards = guards_of(t, i);
        values[n].differs_in_query =
            stored_differs_in_query(&t->columns[i], values[n].value, opts->env);
        values[n].owner = owner;
        values[n++].column = i;
    }
    qsort(values, n, sizeof *values, unguarded_first);
    *out = values;
    *out_n = n;
out:
    acting_end(acting);
    return st;
}

/* Binds the column's expression to find its routines. False: it has none, or that fails. */
static bool bind_routines(const struct bind_options *opts, const struct table *t,
                          const struct column *c, struct bind_shared *io)
{
    const char *sql = c->computed_sql != NULL ? c->computed_sql : c->generated_sql;
    struct func_env env = *opts->env;
    struct bind_options own = *opts;
    struct row_binder r;
    struct expr *e;
    struct bx *value;

    if (sql == NULL || sql_parse_kept_expr(sql, own.mem, &e, NULL) != ST_OK)
        return false;
    env.defers_calls = true;
    own.env = &env;
    own.shared = io;
    row_binder_init(&r, &own, t, CLAUSE_INDEX);
    return bind_expr(&r.b, &r.k, e, &value, NULL) == ST_OK;
}

const struct routine *bind_index_routines(const struct bind_options *opts, const struct table *t,
                                          const struct index *ix)
{
    struct func_env env = *opts->env;
    struct bind_options own = *opts;
    struct bind_shared shared = {0};

    own.env = &env;
    stored_guard_superuser(&env, opts->mem); /* a restore's tables are a superuser's at first */
    for (uint16_t i = 0; i < t->n_columns; i++) {
        if (t->columns[i].hidden && (index_has_part(ix, i) || (ix->partial && ix->where == i)))
            (void)bind_routines(&own, t, &t->columns[i], &shared); /* those so far count */
    }
    return shared.routines;
}

const struct routine *bind_column_routines(const struct bind_options *opts, const struct table *t,
                                           const struct column *c)
{
    struct bind_shared shared = {0};

    (void)bind_routines(opts, t, c, &shared); /* those so far count */
    return shared.routines;
}

enum bind_reach bind_column_reaches(const struct bind_options *opts, const struct table *t,
                                    const struct column *c, const struct object *f)
{
    struct bind_shared shared = {.created = f->function != NULL ? f : NULL, .watched = f->id};
    enum bind_reach reach = REACH_NONE;

    if (!bind_routines(opts, t, c, &shared))
        return REACH_NONE;
    for (const struct routine *called = shared.routines; called != NULL; called = called->next) {
        if (called->object->id == f->id && reach != REACH_BY_NAME)
            reach = called->named ? REACH_BY_NAME : REACH_BY_ID;
    }
    return shared.n_labels > 0 ? REACH_BY_NAME : reach;
}

void bind_note_named(struct binder *b, uint32_t id)
{
    const struct catalog *c = b->opts->catalog;
    const struct extension *e;
    struct bind_named named;

    if (id == 0 || !b->opts->by_names || !binder_shared(b)->lists_named)
        return;
    e = extension_by_id(id);
    named = (struct bind_named){e != NULL ? extension_installed(c, e) : catalog_object_by_id(c, id),
                                b->shared->named_objects};
    if (named.object != NULL)
        b->shared->named_objects = ARENA_COPY(b->mem, &named, 1, 0);
}

const struct bind_named *bind_column_names(const struct bind_options *opts, const struct table *t,
                                           const struct column *c)
{
    struct bind_shared shared = {.lists_named = true};

    (void)bind_routines(opts, t, c, &shared); /* those so far count */
    return shared.named_objects;
}

enum status bind_body_routines(const struct bind_options *opts, const struct object *o,
                               const struct routine **out, struct err *err)
{
    struct bind_shared shared = {0};
    struct bind_options own = *opts;
    enum status st;

    own.shared = &shared;
    TRY(routine_check(&own, o, err));
    *out = shared.routines;
out:
    return st;
}

/* The number of a field is a constant, and a comparison has its collation. */
static void add_meaning(void *arg, const struct bx *e, unsigned level)
{
    uint64_t *sum = arg;

    (void)level;
    *sum = hash_add(hash_add(hash_add(*sum, e->type), (uint32_t)e->typmod), e->decl.collation);
    if (e->kind == BX_CONST && e->type == TYPE_INT4 && !e->konst.null)
        *sum = hash_add(*sum, (uint64_t)e->konst.i);
}

uint64_t bind_column_meaning(const struct bind_options *opts, const struct table *t,
                             const struct column *c)
{
    struct bind_shared shared = {0};
    uint64_t sum = 0;

    if (!bind_routines(opts, t, c, &shared))
        return 0;
    for (const struct routine *called = shared.routines; called != NULL; called = called->next) {
        if (called->failure != NULL)
            return 0;
        sum = hash_add(sum, called->object->id);
        if (called->value != NULL)
            bx_walk(called->value, add_meaning, &sum);
    }
    return hash_add(sum, shared.named) | 1;
}

enum status rte_compute(struct binder *b, struct rte *r, struct err *err)
{
    if (r->table == NULL || !table_has_computed(r->table) || b->opts->as_written)
        return ST_OK;
    return bind_computed(b->opts, r->table, r->slot, &r->computed, &r->n_computed, err);
}

const struct bx *rte_computed(const struct rte *r, uint16_t column)
{
    size_t i = 0;

    while (i < r->n_computed && r->computed[i].column != column)
        i++;
    ASSERT(i < r->n_computed);
    return r->computed[i].value;
}

enum status bind_conversion(const struct bind_options *opts, const struct table *t,
                            const struct column *from, const struct column *to,
                            const struct expr *using, struct bx **out, struct err *err)
{
    const char *type = type_name_format(to->type, -1, opts->mem);
    struct expr column = {.kind = EXPR_COLUMN, .column = {1, {from->name}, true}};
    struct row_binder r;
    struct bx *value;
    enum status st = ST_OK;

    row_binder_init(&r, opts, t, CLAUSE_TRANSFORM);
    TRY(bind_expr(&r.b, &r.k, using != NULL ? using : &column, &value, err));
    if (value->type != TYPE_UNKNOWN && value->type != to->type &&
        cast_find(value->type, to->type, CAST_ASSIGNMENT) == NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                      using != NULL ? "result of USING clause for column \"%s\" cannot be cast "
                                      "automatically to type %s"
                                    : "column \"%s\" cannot be cast automatically to type %s",
                      to->name, type);
        if (using != NULL)
            return err_hint(err, "You might need to add an explicit cast.");
        return err_hint(err, "You might need to specify \"USING %s::%s\".", to->name,
                        type_name_format(to->type, to->typmod, opts->mem));
    }
    TRY(coerce_typmod(&r.b, value, to->type, to->typmod, CAST_ASSIGNMENT, out, err));
out:
    return st;
}

enum status bind_over_row(const struct bind_options *opts, const struct table *t,
                          const struct expr *e, enum sql_type want, int32_t typmod, struct bx **out,
                          struct err *err)
{
    struct row_binder r;
    struct bx *value;
    enum status st = ST_OK;

    row_binder_init(&r, opts, t, CLAUSE_GENERATED);
    TRY(bind_expr(&r.b, &r.k, e, &value, err));
    TRY(coerce_typmod(&r.b, value, want == TYPE_UNKNOWN ? value->type : want, typmod,
                      CAST_ASSIGNMENT, out, err));
out:
    return st;
}

/* An identity column takes its values whoever writes the row: its nextval(), below any cast, asks for no right. */
static void free_identity(struct bx *e)
{
    while (e->kind == BX_CAST)
        e = e->cast.arg;
    if (e->kind == BX_FUNC)
        e->func.func = &func_next_identity;
}

static enum walk_step stop_at_privileged(void *arg, const struct bx *e, unsigned level)
{
    const struct func *f = e->kind == BX_FUNC ? e->func.func : NULL;

    (void)arg, (void)level;
    if (f == NULL)
        return WALK_ON;
    if (f->routine != NULL)
        return f->routine->author.role != 0 ? WALK_ON : WALK_STOP;
    return f->volatility == FUNC_IMMUTABLE || is_clock(e) || strcmp(f->name, "gen_random_uuid") == 0
               ? WALK_ON
               : WALK_STOP;
}

/* Where a superuser would compute it unasked (author.h), the default of an ordinary role's domain
 * may call only what runs as its author, or needs no privileges. */
static enum status check_domain_default(const struct bind_options *opts, const struct column *c,
                                        const struct bx *value, struct err *err)
{
    const struct object *domain = catalog_object_by_id(opts->catalog, c->domain);
    const struct func_user *user = opts->env != NULL ? opts->env->user : NULL;

    if (author_of(opts->catalog, domain, user, opts->mem).role == 0 ||
        !bx_visit(value, stop_at_privileged, NULL))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                  "the default of another role's domain %s cannot run as a superuser",
                  domain->name);
    return err_hint(err, "Give column \"%s\" a default of its own.", c->name);
}

enum status bind_column_default(const struct bind_options *opts, const struct column *c,
                                struct bx **out, struct err *err)
{
    const char *sql = column_default_sql(opts->catalog, c);
    struct binder b = {.opts = opts, .mem = opts->mem};
    struct expr *e;
    enum status st = ST_OK;

    if (sql == NULL || c->generated_sql != NULL) {
        *out = bx_new(&b, BX_CONST, c->type, 0);
        (*out)->konst = datum_null(c->type);
        return ST_OK;
    }
    TRY(sql_parse_kept_expr(sql, opts->mem, &e, err));
    TRY(bind_value(opts, e, c->type, c->typmod, out, err));
    if (c->default_sql == NULL)
        TRY(check_domain_default(opts, c, *out, err));
    if (c->identity != IDENTITY_NONE)
        free_identity(*out);
out:
    return st;
}

static int by_name(const void *a, const void *b)
{
    return strcmp(((const struct row_check *)a)->constraint->name,
                  ((const struct row_check *)b)->constraint->name);
}

static enum status bind_checks(const struct bind_options *opts, const struct table *t,
                               struct table_rules *out, struct err *err)
{
    struct expr *e;
    enum status st = ST_OK;

    if (t->n_constraints == 0)
        return ST_OK;
    out->checks = arena_alloc(opts->mem, t->n_constraints * sizeof *out->checks);
    for (size_t i = 0; i < t->n_constraints; i++) {
        struct row_check *c = &out->checks[out->n_checks];

        if (t->constraints[i].kind != CONSTRAINT_CHECK)
            continue;
        out->n_checks++;
        c->constraint = &t->constraints[i];
        TRY(sql_parse_kept_expr(t->constraints[i].check_sql, opts->mem, &e, err));
        TRY(bind_check(opts, t, e, NULL, &c->cond, err));
    }
    qsort(out->checks, out->n_checks, sizeof *out->checks, by_name);
out:
    return st;
}

enum status bind_rules_of_fields(const struct bind_options *opts, enum sql_type type,
                                 const struct domain_rules **out, struct err *err)
{
    struct bind_options own = *opts;
    struct row_binder r;
    struct bx *value;
    enum status st;

    own.as_written = false;
    row_binder_init(&r, &own, &(struct table){.name = ""}, CLAUSE_CHECK);
    value = bx_var(&r.b, 0, 0, type, -1, NULL, NULL);
    st = bind_inner_domains(&r.b, &value, err);
    if (st == ST_OK) {
        ASSERT(value->kind == BX_TYPMOD);
        *out = value->typmodded.domain;
    }
    return st;
}

enum status bind_column_domains(const struct bind_options *opts, const struct table *t,
                                struct table_rules *out, struct err *err)
{
    for (uint16_t i = 0; i < t->n_columns; i++) {
        struct row_domain *d;
        enum status st;

        out->has_user_types |= type_user_id(t->columns[i].type) != 0;
        if (t->columns[i].domain == 0 && !row_type_has_domain(opts->catalog, t->columns[i].type))
            continue;
        if (out->domains == NULL)
            out->domains = arena_alloc(opts->mem, t->n_columns * sizeof *out->domains);
        d = &out->domains[out->n_domains++];
        d->column = i;
        st = t->columns[i].domain == 0
                 ? bind_rules_of_fields(opts, t->columns[i].type, &d->domain, err)
                 : bind_domain(opts, t->columns[i].domain, t->columns[i].domain_items, &d->domain,
                               err);
        if (st != ST_OK)
            return st;
    }
    return ST_OK;
}

static enum status bind_generated_value(const struct bind_options *opts, const struct table *t,
                                        uint16_t column, struct row_value *out, struct err *err)
{
    const struct column *c = &t->columns[column];
    uint16_t *inputs = arena_alloc(opts->mem, t->n_columns * sizeof *inputs);
    struct func_env env = *opts->env;
    struct bind_options own = *opts;
    struct row_binder r;
    struct expr *e;
    struct acting acting;
    enum status st;

    *out = (struct row_value){.column = column, .owner = enter_owner(opts, t, &env, &acting)};
    own.env = &env;
    if (env.user == out->owner) { /* the caller's functions are bound with other privileges */
        own.rights = NULL;
        own.shared = NULL;
    }
    TRY(sql_parse_kept_expr(c->generated_sql, opts->mem, &e, err));
    /* Not bind_generated(): the column stays writable if an earlier release was more lenient. */
    row_binder_init(&r, &own, t, CLAUSE_GENERATED);
    TRY(bind_expr(&r.b, &r.k, e, &out->value, err));
    TRY(coerce_column(&r.b, out->value, c, &out->value, err));
    out->inputs = inputs;
    for (uint16_t i = 0; i < t->n_columns; i++)
        if (r.row->want[i])
            inputs[out->n_inputs++] = i;
out:
    acting_end(acting);
    return st;
}

/* The operator who loads a dump has not chosen to run the code in it, unlike other writers. */
static bool is_superusers_load(const struct func_env *env)
{
    return env != NULL && env->user != NULL && env->user->superuser && !env->user->is_job &&
           dump_is_reading(env) && !routine_bodies_are_checked(env);
}

static enum status bind_conditions(const struct bind_options *opts, const struct table *t,
                                   struct table_rules *io, struct err *err)
{
    struct bind_options own = *opts;
    struct acting acting = {0};
    enum status st;

    if (is_superusers_load(opts->env)) {
        struct func_env *env = ARENA_COPY(opts->mem, opts->env, 1, 0);
        struct func_user *owner;

        io->checker = arena_zalloc(opts->mem, sizeof *io->checker);
        owner = &io->checker->owner;
        *owner = roles_owner_of(opts->catalog, t, env->user);
        owner->current = arena_strdup(opts->mem, owner->current != NULL ? owner->current : "");
        owner->is_job = true; /* a superuser's table runs other roles' code as they do */
        env->user = owner;
        own.env = env;
        acting = acting_begin(env, owner);
    }
    TRY(bind_column_domains(&own, t, io, err));
    TRY(bind_checks(&own, t, io, err));
out:
    acting_end(acting);
    return st;
}

enum status bind_rules(const struct bind_options *opts, const struct table *t,
                       struct table_rules *out, struct err *err)
{
    struct table_rules rules = {0};
    enum status st = ST_OK;

    TRY(bind_conditions(opts, t, &rules, err));
    for (uint16_t i = 0; i < t->n_columns; i++) {
        const struct column *c = &t->columns[i];

        if (c->generated_sql == NULL)
            continue;
        if (rules.generated == NULL)
            rules.generated = arena_zalloc(opts->mem, t->n_columns * sizeof *rules.generated);
        TRY(bind_generated_value(opts, t, i, &rules.generated[rules.n_generated++], err));
    }
    if (table_has_computed(t))
        TRY(bind_computed(opts, t, 0, &rules.computed, &rules.n_computed, err));
    if (t->partition_of != 0)
        TRY(bind_partition_rule(opts, t, t, &rules.partition, err));
    *out = rules;
out:
    return st;
}
