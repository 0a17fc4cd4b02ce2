/* Prepared statements: text, tree, plan. */
#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"
#include "base/reason.h"
#include "sql/bind/portable.h"
#include "sql/bind/routine.h"
#include "sql/catalog/names.h"
#include "sql/expr/author.h"
#include "sql/limits.h"
#include "sql/parse/ast_explain.h"
#include "sql/session/current_of.h"
#include "sql/session/literal_pin.h"
#include "sql/session/route_key.h"
#include "sql/session/session_cache.h"
#include "sql/session/session_hooks.h"
#include "sql/session/session_int.h"
#include "sql/session/session_mode.h"
#include "sql/session/session_past.h"
#include "sql/session/session_route.h"
#include "sql/sysviews/virtual_pg.h"
#include "txn/tables/table_locks.h"

/* One kind may have forms with rows and forms without. */
static bool feature_has_columns(const struct session *s, const struct stmt *stmt)
{
    struct column_desc *columns;
    struct arena mem;
    size_t n = 0;

    arena_init(&mem, 0);
    s->db->hooks->columns(stmt, &mem, &columns, &n);
    arena_fini(&mem);
    return n > 0;
}

bool prepared_returns_rows(const struct session *s, const struct prepared *p)
{
    if (!stmt_has(p->stmt, STMT_RETURNS_ROWS)) /* RETURNING, or the output of a procedure */
        return p->n_cols > 0 && (stmt_is_planned(p->stmt) || p->stmt->kind == STMT_CALL);
    if (stmt_has(p->stmt, STMT_IS_DELEGATED))
        return feature_has_columns(s, p->stmt);
    return p->stmt->kind != STMT_FETCH || !p->stmt->fetch->move;
}

void prepared_init(struct session *s, struct prepared *p, const struct stmt *stmt, size_t *held)
{
    *p = (struct prepared){.stmt = stmt, .refs = 1};
    arena_init_shared(&p->ast_mem, s->pool.budget, held);
    arena_init_shared(&p->plan_mem, s->pool.budget, held);
}

void prepared_init_inner(struct session *s, struct prepared *p, const struct stmt *stmt)
{
    prepared_init(s, p, stmt, &s->pool.held);
    p->types = s->given.types;
    p->declared = s->given.declared;
    p->n_params = s->given.n;
    p->variables = s->given.variables;
}

void prepared_fini(struct prepared *p)
{
    past_query_free(p->past);
    route_key_free(p->route_key);
    literal_pin_free(p->literal_pin);
    catalog_unref(p->catalog);
    arena_fini(&p->plan_mem);
    arena_fini(&p->ast_mem);
    free(p->shown_types);
}

void prepared_unref(struct prepared *p)
{
    if (p == NULL || --p->refs > 0)
        return;
    prepared_fini(p);
    free(p);
}

/* The unnamed statement is not charged for its blocks, so that a session whose budget is used up
 * can still send DEALLOCATE. */
static enum status keep_text(struct prepared *p, const char *name, const char *text,
                             struct err *err)
{
    size_t name_len = strlen(name), text_len = strlen(text);
    enum status st = ST_OK;

    if (name_len > 0)
        arena_count(&p->ast_mem, SESSION_OBJECT_BYTES);
    TRY(limit_room(&p->ast_mem, name_len + text_len, err));
    p->name = arena_strndup(&p->ast_mem, name, name_len);
    p->text = arena_strndup(&p->ast_mem, text, text_len);
out:
    return st;
}

static enum status parse_one(struct prepared *p, struct err *err)
{
    struct stmt_list list;
    enum status st = sql_parse(bytes_str(p->text), &p->ast_mem, &list, err);

    if (st != ST_OK)
        return st;
    if (list.n > 1)
        return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                       "cannot insert multiple commands into a prepared statement");
    p->stmt = list.n == 1 ? list.items[0] : NULL;
    return ST_OK;
}

enum status prepared_parse(struct session *s, const char *text, struct prepared **out,
                           struct err *err)
{
    struct prepared *p = xcalloc(1, sizeof *p);
    enum status st;

    prepared_init(s, p, NULL, &s->kept);
    arena_count(&p->ast_mem, SESSION_OBJECT_BYTES);
    st = keep_text(p, "", text, err);
    if (st == ST_OK)
        st = parse_one(p, err);
    if (st == ST_OK)
        *out = p;
    else
        prepared_unref(p);
    return st;
}

static void alloc_params(struct prepared *p, const enum sql_type *types, size_t n_types)
{
    size_t n = p->stmt != NULL && p->stmt->max_param > 0 ? (size_t)p->stmt->max_param : 0;

    p->n_params = n > n_types ? n : n_types;
    if (p->n_params == 0)
        return;
    p->declared = arena_zalloc(&p->ast_mem, p->n_params * sizeof *p->declared);
    p->types = arena_zalloc(&p->ast_mem, p->n_params * sizeof *p->types);
    if (n_types > 0)
        memcpy(p->declared, types, n_types * sizeof *types);
    memcpy(p->types, p->declared, p->n_params * sizeof *p->types);
}

/* Types that the client has named by their numbers: they must be there, and a domain's values are of the type below it. */
static enum status settle_user_types(const struct catalog *c, struct prepared *p, struct err *err)
{
    for (size_t i = 0; i < p->n_params; i++) {
        enum sql_type *t = &p->types[i];
        const struct object *o = catalog_object_by_id(c, type_user_id(*t));

        if (type_user_id(*t) == 0)
            continue;
        if (o == NULL || object_type(o) != (type_is_array(*t) ? type_item_of(*t) : *t))
            return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                           "type with OID %u does not exist", type_oid(*t));
        if (o->domain != NULL)
            *t = type_is_array(*t) ? type_array_of(o->domain->base) : o->domain->base;
    }
    return ST_OK;
}

/* The query in a DECLARE, or in an EXPLAIN or CREATE TABLE AS with parameters. */
static bool inner_query(const struct stmt *stmt, struct stmt *out)
{
    const struct stmt *inner = NULL;

    if (stmt != NULL && stmt->kind == STMT_DECLARE) {
        *out = (struct stmt){.kind = STMT_SELECT, .select = stmt->declare->select};
        return true;
    }
    if (stmt == NULL || stmt->max_param == 0)
        return false;
    if (stmt->kind == STMT_EXPLAIN)
        inner = stmt = stmt->explain->stmt;
    if (stmt->kind == STMT_CREATE_TABLE_AS)
        inner = stmt->create_as->query;
    if (!stmt_is_planned(inner))
        return false;
    *out = *inner;
    return true;
}

/* Binds the inner query, so that the parameters get their types. */
static enum status infer_params(struct session *s, struct prepared *p, const struct stmt *inner,
                                struct err *err)
{
    struct bind_params params = {.types = p->types, .n = p->n_params};
    struct bind_options opts = {
        .catalog = s->catalog, .env = &s->env, .mem = &p->plan_mem, .params = &params};
    struct bound bound;
    enum status st = bind_stmt(&opts, inner, &bound, err);

    arena_reset(&p->plan_mem);
    return st;
}

static bool has_user_types(const struct prepared *p)
{
    for (size_t i = 0; i < p->n_params; i++)
        if (type_user_id(p->types[i]) != 0)
            return true;
    return false;
}

/* A query AS OF SYSTEM TIME is described by the catalog of its time, where tables that were dropped
 * since exist. If that fails the current one is tried: '-5s' means another time when it runs. */
static enum status plan_first(struct session *s, struct prepared *p, struct err *err)
{
    const struct expr *as_of = p->stmt->kind == STMT_SELECT ? p->stmt->select->as_of : NULL;
    struct err ignored;
    tstamp at;

    if (as_of != NULL && !as_of_is_bound(as_of) && s->as_of == 0 &&
        session_plan_in_past(s, p, &at, &ignored) == ST_OK)
        return ST_OK;
    return prepared_plan(s, p, s->catalog, err);
}

/* What a statement is prepared from. */
struct source {
    const char *name, *text;
    const enum sql_type *types;
    size_t n_types;
    const struct prepared *original; /* of a private copy; or NULL */
};

static enum status try_new(struct session *s, const struct source *from, struct prepared **out,
                           struct err *err)
{
    struct prepared *p = xcalloc(1, sizeof *p);
    struct stmt inner;
    enum status st = ST_OK;

    prepared_init(s, p, NULL, &s->kept);
    p->made = ++s->n_made;
    p->pins_literals = true;
    if (from->original != NULL)
        literal_pin_share(from->original, p);
    TRY(keep_text(p, from->name, from->text, err));
    session_route_named(s, p);
    TRY(parse_one(p, err));
    alloc_params(p, from->types, from->n_types);
    TRY(limit_memory(&p->ast_mem, err));
    TRY(session_check_state(s, p->stmt, err));
    if (stmt_is_planned(p->stmt) || inner_query(p->stmt, &inner)) {
        if (s->uncovered || !stmt_is_planned(p->stmt) || has_user_types(p))
            TRY(session_catalog(s, err));
        else
            TRY(s->txn == NULL ? session_take_catalog(s, err) : session_renew(s, err));
        TRY(settle_user_types(s->catalog, p, err));
        TRY(stmt_is_planned(p->stmt) ? plan_first(s, p, err) : infer_params(s, p, &inner, err));
    } else if (p->stmt != NULL && p->stmt->kind == STMT_CALL && p->stmt->call->query != NULL) {
        TRY(session_catalog(s, err));
        TRY(settle_user_types(s->catalog, p, err));
        TRY(session_describe_call(s, p, err));
    }
    for (size_t i = 0; i < p->n_params; i++) {
        if (p->declared[i] == TYPE_UNKNOWN)
            p->declared[i] = p->types[i];
    }
    *out = p;
    return ST_OK;
out:
    prepared_unref(p);
    return st;
}

/* It waits for a schema change only if it turns out to be concerned. */
static enum status prepare(struct session *s, const struct source *from, struct prepared **out,
                           struct err *err)
{
    enum status st;

    s->uncovered = false;
    st = try_new(s, from, out, err);
    return st != ST_OK && s->uncovered ? try_new(s, from, out, err) : st;
}

static bool may_await_tables(struct session *s, const struct prepared *p)
{
    return p->tables.n_locks > 0 && txn_space_has_barriers(s->db->opts.space) &&
           s->routines.frame == NULL && session_cluster_is_writable(s) &&
           (s->txn == NULL || s->mode == TXN_READ_WRITE) && !MUTATED(prepared_before_table_lock);
}

/* Waits until p could have its table locks, but keeps none. */
static enum status await_tables(struct session *s, const struct prepared *p, bool *out_stale,
                                struct err *err)
{
    bool is_own = s->txn == NULL;
    size_t mark;
    enum status st = is_own ? session_begin(s, TXN_READ_WRITE, 0, 0, err) : ST_OK;

    if (st != ST_OK)
        return st;
    session_limit_waits(s);
    mark = txn_table_mark(s->txn);
    st = txn_lock_tables(s->txn, p->tables.locks, p->tables.n_locks, out_stale, err);
    txn_unlock_tables(s->txn, mark);
    if (is_own)
        session_rollback_own(s);
    return st;
}

/* A writer keeps the types that its parameters and results get here. As in PostgreSQL, it waits for
 * a change of its tables first, or it would convert values to the types of the old columns. */
enum status prepared_new(struct session *s, const char *name, const char *text,
                         const enum sql_type *types, size_t n_types, struct prepared **out,
                         struct err *err)
{
    const struct source from = {name, text, types, n_types, NULL};
    struct prepared *p = NULL;
    bool stale = true;
    enum status st;

    TRY(prepare(s, &from, &p, err));
    for (int i = 0; stale && i < TABLE_REPEATS_MAX && may_await_tables(s, p); i++) {
        TRY(await_tables(s, p, &stale, err));
        prepared_unref(p);
        p = NULL;
        TRY(prepare(s, &from, &p, err));
    }
    *out = p;
    p = NULL;
out:
    prepared_unref(p);
    return st;
}

static enum status refuse_other_columns(struct err *err)
{
    return err_set_for(err, REASON_RESULT_TYPE_CHANGED, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "cached plan must not change result type");
}

/* A client that was told of the columns must not get others. */
static enum status check_columns(const struct prepared *p, struct err *err)
{
    bool same = p->shown_types == NULL || p->n_shown == p->n_cols;

    for (size_t i = 0; same && p->shown_types != NULL && i < p->n_cols; i++)
        same = p->shown_types[i] == p->cols[i].type;
    return same ? ST_OK : refuse_other_columns(err);
}

static bool is_being_read(const struct session *s, const struct prepared *p)
{
    for (const struct portal *o = s->portals; o != NULL; o = o->next) {
        if (o->prepared == p && o->run != NULL)
            return true;
    }
    return false;
}

enum status prepared_unshare(struct session *s, struct prepared **io, struct err *err)
{
    struct prepared *p = *io, *copy;
    enum status st = ST_OK;

    if (!is_being_read(s, p))
        return ST_OK;
    TRY(prepare(s, &(struct source){p->name, p->text, p->declared, p->n_params, p}, &copy, err));
    if (p->shown_types != NULL) {
        copy->shown_types = xcalloc(p->n_shown + 1, sizeof *copy->shown_types);
        memcpy(copy->shown_types, p->shown_types, p->n_shown * sizeof *copy->shown_types);
        copy->n_shown = p->n_shown;
    }
    prepared_unref(p);
    *io = copy;
    st = check_columns(copy, err);
out:
    return st;
}

static struct prepared **recent_place(struct session *s, const char *name)
{
    size_t hash = 0;

    for (; *name != '\0'; name++) /* most names are too short for key_hash() to pay */
        hash = hash * 31 + (unsigned char)*name;
    return &s->recent_statements[hash % SESSION_RECENT_STATEMENTS];
}

struct prepared *prepared_find(struct session *s, const char *name)
{
    struct prepared **recent = recent_place(s, name);

    if (*recent != NULL && strcmp((*recent)->name, name) == 0)
        return *recent;
    for (struct prepared *p = s->statements; p != NULL; p = p->next) {
        if (strcmp(p->name, name) == 0)
            return *recent = p;
    }
    return NULL;
}

enum status session_drop_prepared(struct session *s, const char *name, struct err *err)
{
    for (struct prepared **at = &s->statements; *at != NULL; at = &(*at)->next) {
        struct prepared *p = *at;

        if (strcmp(p->name, name) != 0)
            continue;
        *at = p->next;
        *recent_place(s, name) = NULL;
        s->n_sql_prepared -= p->written != NULL;
        s->batch.kept |=
            (name[0] == 0 ? s->batch.unnamed : s->batch.used) && p->made < s->batch.first_made;
        prepared_unref(p);
        return ST_OK;
    }
    return err_set(err, ST_NOTFOUND, SQLSTATE_INVALID_SQL_STATEMENT_NAME,
                   "prepared statement \"%s\" does not exist", name);
}

enum status session_add_prepared(struct session *s, struct prepared *p, struct err *err)
{
    if (prepared_find(s, p->name) != NULL) {
        enum status st = err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_PREPARED_STATEMENT,
                                 "prepared statement \"%s\" already exists", p->name);

        prepared_unref(p);
        return st;
    }
    p->made_us = s->env.stmt_us;
    p->next = s->statements;
    s->statements = p;
    s->n_sql_prepared += p->written != NULL;
    return ST_OK;
}

void session_each_prepared(void *session, void (*fn)(void *fn_arg, const struct func_prepared *p),
                           void *fn_arg)
{
    const struct session *s = session;

    for (const struct prepared *p = s->statements; p != NULL; p = p->next) {
        struct func_prepared shown = {.name = p->name,
                                      .statement = p->written != NULL ? p->written : p->text,
                                      .types = p->types,
                                      .n_types = p->n_params,
                                      .from_sql = p->written != NULL,
                                      .made_us = p->made_us};

        if (p->name[0] != 0 && s->routines.restriction == NULL) /* which prepares none */
            fn(fn_arg, &shown);
    }
}

/* Result columns */

static void describe_origin(const struct query *q, const struct bx *e, struct column_desc *out)
{
    if (q->kind != QUERY_SELECT || e->kind != BX_VAR || e->var.level != 0)
        return;
    for (size_t i = 0; i < q->n_rtes; i++) {
        const struct rte *r = q->rtes[i];
        size_t column = e->var.slot - r->slot;

        if (e->var.slot < r->slot || column >= r->n_columns)
            continue;
        if (r->table != NULL) {
            out->table_oid = pg_oid(r->table->id);
            out->column_number = (int16_t)pg_position(r->table, (uint16_t)column);
        } else if (r->object != NULL && r->object->view != NULL) {
            out->table_oid = pg_oid(r->object->id);
            out->column_number = (int16_t)(column + 1);
        } else if (r->kind == RTE_QUERY && column < r->query->n_visible) {
            describe_origin(r->query, r->query->targets[column], out);
        }
    }
}

static enum status make_columns(struct prepared *p, struct err *err)
{
    const struct query *q = p->bound.query;

    if (p->bound.dml != NULL)
        q = p->bound.dml->returning ? p->bound.dml->query : NULL;
    p->cols = NULL;
    p->n_cols = 0;
    if (q == NULL)
        return ST_OK;
    if (q->n_visible > RESULT_COLUMNS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_TOO_MANY_COLUMNS,
                       "target lists can have at most %d entries", RESULT_COLUMNS_MAX);
    p->n_cols = q->n_visible - p->n_hidden;
    p->cols = arena_zalloc(&p->plan_mem, (p->n_cols + 1) * sizeof *p->cols);
    for (size_t i = 0; i < p->n_cols; i++) {
        p->cols[i].name = q->names[i];
        p->cols[i].type = q->out_vars[i]->type;
        p->cols[i].typmod = type_is_record(p->cols[i].type) ? -1 : q->out_vars[i]->typmod;
        p->cols[i].decl = q->out_vars[i]->decl;
        describe_origin(q, q->targets[i], &p->cols[i]);
    }
    return ST_OK;
}

static struct column_desc *copy_columns(const struct column_desc *from, size_t n, struct arena *mem)
{
    struct column_desc *copy = arena_zalloc(mem, (n + 1) * sizeof *copy);

    for (size_t i = 0; i < n; i++) {
        copy[i] = from[i];
        copy[i].name = arena_strdup(mem, from[i].name);
    }
    return copy;
}

/* Other statistics ask for another plan, but not while a portal reads on with this one. */
static bool is_outdated(const struct session *s, const struct prepared *p)
{
    return p->plan.by_stats && p->stats_version != stats_cache_version(s->db->stats) &&
           !is_being_read(s, p);
}

/* The binder guards a plan by why its role runs it (expr/author.h, bind/stored_names.h). */
static uint8_t guards_of(const struct func_env *env)
{
    const struct func_user *user = env->user;
    const bool borrows = user->on_behalf != NULL && acting_lender(env) != 0;

    return (uint8_t)(user->is_job | (user->stored_author != 0) << 1 |
                     (user->on_behalf != NULL) << 2 | borrows << 3);
}

bool prepared_is_current(const struct session *s, const struct prepared *p,
                         const struct catalog *catalog)
{
    return p->planned && p->past == NULL && stmt_cursor(p->stmt) == NULL &&
           p->catalog->from == catalog->from && p->guards == guards_of(&s->env) &&
           p->settings_version == settings_plan_version(s->settings) && !is_outdated(s, p) &&
           p->rights_from == s->who.by->from && p->dropped_since == s->who.dropped.since;
}

static struct bind_rights rights_of(struct session *s, const struct catalog *bound)
{
    return (struct bind_rights){.catalog = s->who.by,
                                .bound = bound,
                                .role = s->who.shown.role,
                                .all = s->who.shown.superuser,
                                .before_drop = dropped_access_catalog,
                                .arg = s};
}

/* A routine's plan outlives the statement, and so does the reading of its literals. */
static bool is_unportable(const struct session *s, const struct prepared *p, unsigned count_before)
{
    return n_unportable != count_before || (p->literal_pin != NULL && s->routines.frame != NULL);
}

/* A query that is planned only for its columns needs no privileges, and in a dump or a restore
 * nothing of its views but their columns. */
static void choose_checks(const struct session *s, const struct prepared *p,
                          const struct bind_rights *rights, struct bind_options *io)
{
    io->rights = p->needs_no_rights ? NULL : rights;
    io->loading = p->needs_no_rights && !routine_bodies_are_checked(&s->env);
}

static enum status replace_plan(struct session *s, struct prepared *p, struct catalog *catalog,
                                const struct datum *values, struct err *err)
{
    struct bind_params params = {
        .types = p->types, .n = p->n_params, .declared = p->declared, .variables = p->variables};
    struct bind_inputs inputs = {0};
    struct bind_options bind = {.catalog = catalog,
                                .inputs = s->cache != NULL ? &inputs : NULL,
                                .env = &s->env,
                                .mem = &p->plan_mem,
                                .params = &params,
                                .statistics = s->db->stats,
                                .inserted_into = p->inserted_into};
    struct plan_options opts = {.catalog = catalog,
                                .env = &s->env,
                                .statistics = s->db->stats,
                                .mem = &p->plan_mem,
                                .params = values};
    uint64_t stats_version = stats_cache_version(s->db->stats);
    struct time_span planning = time_span_begin();
    const struct bind_rights rights = rights_of(s, catalog);
    const struct stmt *stmt = p->stmt;
    const unsigned unportable_before = n_unportable;
    struct uses *watching;
    struct at_cursor found;
    struct func_env pinned;
    enum status st = ST_OK;

    choose_checks(s, p, &rights, &bind);
    if (p->literal_pin != NULL && literal_pin_use(s, p, catalog, &pinned))
        params.literal_env = &pinned;
    bind.past_source = past_source_of_insert(s, p);
    p->planned = false;
    catalog_unref(p->catalog);
    p->catalog = catalog_ref(catalog);
    arena_reset(&p->plan_mem);
    uses_clear(&p->uses);
    watching = watch_into(&s->watch, &p->uses);
    if (stmt_cursor(p->stmt) != NULL) {
        TRY(session_at_cursor(s, p->stmt, catalog, &p->plan_mem, &found, err));
        stmt = &found.stmt;
    }
    TRY(bind_stmt(&bind, stmt, &p->bound, err));
    if (stmt != p->stmt)
        p->bound.dml->query->rtes[0]->current_of = found.row;
    if (params.has_such_literal && p->pins_literals && p->literal_pin == NULL)
        p->literal_pin = literal_pin_new(s);
    TRY(make_columns(p, err)); /* before views are inlined */
    TRY(plan_stmt(&opts, &p->bound, &p->plan, err));
    plan_choice_planned(&p->choice, &p->plan, values != NULL);
    prepared_note_reach(p);
    prepared_list_tables(p);
    TRY(check_columns(p, err));
    p->settings_version = settings_plan_version(s->settings);
    p->guards = guards_of(&s->env);
    p->rights_from = s->who.by->from;
    p->dropped_since = s->who.dropped.since;
    p->audited = NULL;
    if (s->db->opts.audit != NULL)
        session_note_audit(s, p);
    if (s->cache != NULL)
        session_cache_planned(s, p, &inputs);
    p->stats_version = stats_version;
    p->is_unportable = is_unportable(s, p, unportable_before);
    p->planned = true;
    if (s->db->plans != NULL)
        metric_add(s->db->plans, 1);
out:
    watch_into(&s->watch, watching);
    time_span_end(planning, TIME_PLANNING);
    /* An error may say anything, and a PL/pgSQL function may use anything. */
    p->uses.all |= st != ST_OK || p->bound.calls_interpreted;
    return st;
}

/* A column may get a new name, but not one by which the client knows another. */
static bool has_moved_name(const struct column_desc *was, const struct column_desc *is, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < n && strcmp(was[i].name, is[i].name) != 0; k++) {
            if (strcmp(was[k].name, is[i].name) == 0)
                return true;
        }
    }
    return false;
}

/* values NULL: a generic plan. If this fails, the columns stay as they were, because a client may
 * ask for them again. */
static enum status make_plan(struct session *s, struct prepared *p, struct catalog *catalog,
                             const struct datum *values, struct err *err)
{
    const struct column_desc *described = NULL;
    const size_t n_described = p->n_cols;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    if (p->name != NULL && p->cols != NULL)
        described = copy_columns(p->cols, n_described, &mem);
    p->cols = NULL;
    p->tables = (struct plan_tables){0};
    st = replace_plan(s, p, catalog, values, err);
    if (st == ST_OK && described != NULL && p->shown_types != NULL && n_described == p->n_cols &&
        has_moved_name(described, p->cols, n_described)) {
        p->planned = false;
        st = refuse_other_columns(err);
    }
    if (st != ST_OK && described != NULL) {
        p->cols = copy_columns(described, n_described, &p->plan_mem);
        p->n_cols = n_described;
    }
    arena_fini(&mem);
    return st;
}

static bool wants_custom(const struct session *s, const struct prepared *p)
{
    return p->values != NULL && p->past == NULL &&
           plan_choice_wants_custom(&p->choice, s->settings);
}

/* A custom plan serves one execution. The generic plan tells whether one is worth making. */
static enum status plan(struct session *s, struct prepared *p, struct catalog *catalog,
                        struct err *err)
{
    enum status st = ST_OK;

    session_follow_roles(s);
    if (!prepared_is_current(s, p, catalog) || (p->choice.is_custom && !wants_custom(s, p))) {
        st = make_plan(s, p, catalog, NULL, err);
        if (st == ST_OK && p->wants_hints)
            session_route_planned(p);
    }
    return st == ST_OK && wants_custom(s, p) ? make_plan(s, p, catalog, p->values, err) : st;
}

/* Records what a plan uses. Planning it has ended with st. */
static enum status note_plan(struct session *s, struct prepared *p, enum status st, struct err *err)
{
    s->uncovered = !session_covers(s, &p->uses);
    if (s->uncovered)
        return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                       "could not serialize access: the statement uses an object that a concurrent "
                       "schema change is modifying");
    if (st == ST_OK && s->txn != NULL)
        uses_join(&s->uses, &p->uses);
    return st;
}

enum status prepared_plan(struct session *s, struct prepared *p, struct catalog *catalog,
                          struct err *err)
{
    return note_plan(s, p, plan(s, p, catalog, err), err);
}

enum status prepared_reuse(struct session *s, struct prepared *p, struct err *err)
{
    return note_plan(s, p, ST_OK, err);
}
