/*
 * Schema changes: by themselves each is a transaction, in a block a part of the block's. There the session reads its own
 * catalog from the transaction, and nobody else sees anything of it before COMMIT.
 */
#include <stdio.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/check.h"
#include "base/mutant.h"
#include "sql/bind/kept.h"
#include "sql/catalog/lost_temp.h"
#include "sql/catalog/names.h"
#include "sql/catalog/pending_changes.h"
#include "sql/ddl/ddl_busy.h"
#include "sql/ddl/dry_run.h"
#include "sql/exec/exec_spill.h"
#include "sql/limits.h"
#include "sql/reject.h"
#include "sql/session/altered_tables.h"
#include "sql/session/audit_stream.h"
#include "sql/session/copied_placement.h"
#include "sql/session/eviction.h"
#include "sql/session/explain_change.h"
#include "sql/session/guest_session.h"
#include "sql/session/redo_changes.h"
#include "sql/session/restriction.h"
#include "sql/session/session_hooks.h"
#include "sql/session/session_int.h"
#include "sql/session/session_matview.h"
#include "sql/session/session_mode.h"
#include "sql/session/session_past.h"
#include "sql/session/session_quota.h"
#include "txn/tables/table_locks.h"

/* The rows of CREATE TABLE AS, read before the schema changes. One part in so many of the statement's memory is for them, the rest go to a file. */
enum { GATHERED_PART = 4 };
struct gathered {
    struct arena mem;
    struct ddl_rows rows;
    size_t cap;
    bool skip;                 /* IF NOT EXISTS, and it does: the query has not run */
    bool writes;               /* the query has changed data, in the session's transaction */
    struct spill_space *spill; /* NULL: all have to fit in memory */
    enum status st;            /* of the file, and why */
    struct err why;
};

static void gathered_fini(struct gathered *g)
{
    catalog_unref(g->rows.catalog);
    spill_free(g->rows.more);
    free(g->rows.rows);
    arena_fini(&g->mem);
}

static size_t count_gathered(const struct gathered *g)
{
    return g->rows.n + (g->rows.more == NULL ? 0 : (size_t)spill_count(g->rows.more));
}

static bool spill_row(struct gathered *g, const struct datum *values, size_t n)
{
    if (g->rows.more == NULL)
        g->st = spill_new_apart(g->spill, n, &g->rows.more, &g->why);
    if (g->st == ST_OK)
        g->st = spill_put(g->rows.more, values, &g->why);
    return g->st == ST_OK;
}

static bool gather_row(void *arg, const struct datum *values, size_t n)
{
    struct gathered *g = arg;
    struct datum *row;

    if (g->spill != NULL && g->mem.budget != 0 &&
        (g->rows.more != NULL || g->mem.used > arena_spill_budget(&g->mem) / GATHERED_PART))
        return spill_row(g, values, n);
    row = arena_alloc(&g->mem, (n + 1) * sizeof *row);
    for (size_t i = 0; i < n; i++)
        row[i] = values[i].null ? values[i] : datum_copy(&values[i], &g->mem);
    g->rows.rows = array_reserve(g->rows.rows, &g->cap, g->rows.n + 1, sizeof *g->rows.rows);
    g->rows.rows[g->rows.n++] = row;
    return !arena_over_budget(&g->mem);
}

static bool name_is_taken(const struct session *s, const struct create_as_stmt *t)
{
    uint32_t schema = t->name.schema != NULL ? catalog_schema(s->catalog, t->name.schema)
                      : t->temporary         ? CATALOG_TEMP
                                             : names_creation_schema(s->catalog, s->env.path);
    const struct object *o = schema == 0 ? NULL : catalog_object(s->catalog, schema, t->name.name);

    return o != NULL && !object_is_type(o);
}

/* What the query writes stands or falls with the table: it must not be committed by itself. */
static enum status keep_writes(struct session *s, struct err *err)
{
    if (s->state != SESSION_IDLE || (s->txn != NULL && s->mode == TXN_READ_WRITE))
        return ST_OK;
    if (s->txn != NULL)
        session_rollback_own(s); /* a snapshot */
    return session_begin(s, TXN_READ_WRITE, 0, s->age, err);
}

/* Sets g->skip, or fails, if the table's name is taken. */
static enum status check_name(struct session *s, const struct create_as_stmt *t, struct gathered *g,
                              struct err *err)
{
    g->skip = t->kind != CREATE_AS_REFRESH && name_is_taken(s, t);
    if (g->skip && !t->if_not_exists)
        return reject_relation_exists(t->name.name, 0, err);
    if (g->skip)
        session_notice(s, SQLSTATE_DUPLICATE_TABLE, "NOTICE",
                       "relation \"%s\" already exists, skipping", t->name.name);
    return ST_OK;
}

/* Old values may violate a domain that has been altered since. */
static bool domain_has_changed(const struct catalog *then, const struct catalog *now, uint32_t id)
{
    for (; id != 0; id = domain_of(now, id)->over) {
        if (domain_of(then, id) == NULL || domain_of(now, id) == NULL ||
            catalog_object_by_id(then, id)->version != catalog_object_by_id(now, id)->version)
            return true;
    }
    return false;
}

/* The query p has ended with st: takes its columns, or reports why its rows were not all taken. */
static enum status end_gathering(const struct prepared *p, struct catalog *now, enum status st,
                                 struct gathered *g, struct err *err)
{
    struct column_desc *columns;

    if (arena_over_budget(&g->mem))
        st = limit_memory(&g->mem, err);
    if (g->st != ST_OK && err != NULL)
        *err = g->why;
    TRY(g->st != ST_OK ? g->st : st);
    columns = arena_alloc(&g->mem, (p->n_cols + 1) * sizeof *columns);
    for (size_t i = 0; i < p->n_cols; i++) {
        columns[i] = p->cols[i];
        columns[i].name = arena_strdup(&g->mem, p->cols[i].name);
        if (domain_has_changed(p->catalog, now, columns[i].decl.domain))
            columns[i].decl = (struct type_decl){.collation = columns[i].decl.collation};
    }
    g->rows.columns = columns;
    g->rows.n_columns = p->n_cols;
    g->rows.catalog = catalog_ref(now);
out:
    return st;
}

static enum status gather_from_past(struct session *s, const struct create_as_stmt *t,
                                    struct prepared *p, const struct datum *params,
                                    struct gathered *g, struct err *err)
{
    struct past_query *q = past_query_new(s, p, p->stmt->select);
    const struct prepared *plan = past_query_prepared(q);
    const struct datum *row;
    enum status st;

    TRY(session_catalog(s, err));
    TRY(past_query_plan(q, NULL, err));
    TRY(check_name(s, t, g, err));
    if (!t->no_data && !g->skip) {
        TRY(past_query_open(q, params, err));
        do
            st = past_query_next(q, &row, err);
        while (st == ST_OK && gather_row(g, row, plan->n_cols));
    }
    st = end_gathering(plan, s->catalog, st == ST_NOTFOUND ? ST_OK : st, g, err);
out:
    past_query_free(q);
    return session_check_timeout(s, st, err);
}

static enum status gather_from(struct session *s, const struct create_as_stmt *t,
                               struct prepared *p, const struct datum *params, struct gathered *g,
                               struct err *err)
{
    struct row_out out = {gather_row, g};
    uint64_t count;
    enum status st = ST_OK;

    if (p->stmt->kind == STMT_SELECT && p->stmt->select->as_of != NULL)
        return gather_from_past(s, t, p, params, g, err);
    if (s->has_altered && s->txn != NULL && !t->no_data) {
        session_limit_waits(s);
        TRY(altered_lock_all(s, err));
    }
    TRY(session_catalog(s, err));
    TRY(prepared_plan(s, p, s->catalog, err));
    TRY(check_name(s, t, g, err));
    g->writes = !t->no_data && !g->skip &&
                (p->bound.with_writes || p->bound.calls_write || p->bound.consumes);
    if (g->writes)
        TRY(keep_writes(s, err));
    s->is_gathering = true;
    if (!t->no_data && !g->skip)
        st = session_run_planned(s, p, params, &out, NULL, &count, err);
    s->is_gathering = false;
    TRY(end_gathering(p, p->catalog, st, g, err));
out:
    return st;
}

static enum status gather_executed(struct session *s, const struct create_as_stmt *t,
                                   struct gathered *g, struct err *err)
{
    struct prepared *p;
    struct datum *params;
    enum status st = session_executed(s, t->query->execute, &g->mem, &p, &params, err);

    if (st != ST_OK)
        return st;
    if (p->stmt != NULL && p->stmt->kind == STMT_SELECT)
        st = gather_from(s, t, p, params, g, err);
    else
        st = err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                     "prepared statement is not a SELECT");
    prepared_unref(p);
    return st;
}

/* The query runs as the view's owner, whose functions must not get the privileges of a superuser. */
static enum status gather_refreshed(struct session *s, const struct create_as_stmt *t,
                                    struct gathered *g, struct err *err)
{
    struct stmt query = {.kind = STMT_SELECT};
    struct restriction as_owner;
    const struct select_stmt *select;
    const struct table *view = NULL;
    struct prepared p;
    enum status st;

    TRY(session_find_refreshed(s, t, &view, err));
    g->rows.view_id = view->id;
    g->rows.index_id = view->indexes[0].id;
    if (t->no_data)
        return ST_OK;
    TRY(kept_query_parse(view->query, &g->mem, &select, err));
    query.select = (struct select_stmt *)(uintptr_t)select; /* parsed just now, so it is ours */
    restriction_begin(s, &as_owner, view->owner != 0 ? view->owner : CATALOG_SUPERUSER);
    prepared_init_inner(s, &p, &query);
    st = gather_from(s, t, &p, s->given.values, g, err);
    prepared_fini(&p);
    st = restriction_end(s, st, err);
out:
    return st;
}

static enum status gather(struct session *s, const struct stmt *stmt, struct gathered *g,
                          struct err *err)
{
    const struct create_as_stmt *t = stmt->create_as;
    struct prepared p;
    enum status st;

    if (t->kind == CREATE_AS_REFRESH)
        return gather_refreshed(s, t, g, err);
    if (t->kind == CREATE_AS_MATVIEW &&
        (st = session_check_matview(s, stmt, &g->mem, &g->rows.query, err)) != ST_OK)
        return st;
    if (t->query->kind == STMT_EXECUTE)
        return gather_executed(s, t, g, err);
    prepared_init_inner(s, &p, t->query);
    /* A dump grants privileges last, so the owner of a view that it reads may lack them so far. */
    p.needs_no_rights = t->kind == CREATE_AS_MATVIEW && t->no_data && s->env.user->superuser;
    st = gather_from(s, t, &p, s->given.values, g, err);
    prepared_fini(&p);
    return st;
}

void session_keep_catalog(struct session *s, struct catalog *take)
{
    s->replaced = xrealloc(s->replaced, (s->n_replaced + 1) * sizeof *s->replaced);
    s->replaced[s->n_replaced++] = (struct replaced){take, take->from == s->run_from};
}

static void drop_replaced(struct session *s, bool all)
{
    size_t n = 0;

    for (size_t i = 0; i < s->n_replaced; i++) {
        if (all || !s->replaced[i].has_run)
            catalog_unref(s->replaced[i].catalog);
        else
            s->replaced[n++] = s->replaced[i];
    }
    s->n_replaced = n;
    if (n == 0) {
        free(s->replaced);
        s->replaced = NULL;
    }
}

void session_thin_catalogs(struct session *s)
{
    bool needed = s->deferred.foreign != NULL;

    /* A statement that is still running may yet defer checks under its catalog. */
    if (s->n_replaced == 0 || session_routine_caller(s) != NULL)
        return;
    for (const struct portal *p = s->portals; p != NULL; p = p->next)
        needed |= p->run != NULL;
    drop_replaced(s, !needed);
}

void session_replace_catalog(struct session *s, struct catalog *own)
{
    if (s->committed == NULL)
        s->committed = s->catalog;
    else
        session_keep_catalog(s, s->catalog);
    session_use_catalog(s, own);
}

static enum status with_own_writes(struct session *s, struct catalog **out, struct err *err)
{
    struct catalog *all = catalog_of_database(s->committed != NULL ? s->committed : s->catalog, 0);
    struct catalog_writes written;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(catalog_written(s->txn, &mem, &written, err));
    TRY(catalog_with_writes(all, &written, out, err));
    session_see_database(s, out);
    (*out)->from = -++s->n_own_catalogs;
out:
    catalog_unref(all);
    arena_fini(&mem);
    return st;
}

/* The catalog as the block has it. Plans are good for catalogs of the same `from`: no other of this session has this one. */
enum status session_own_catalog(struct session *s, struct err *err)
{
    struct catalog *shared, *own;
    enum status st = ST_OK;

    if (s->shared_change)
        TRY(with_own_writes(s, &shared, err));
    else
        shared = catalog_ref(s->catalog);
    if (s->local != NULL) {
        st = catalog_with_checked_temp(shared, s->local,
                                       (struct temp_check){.known = s->temp_fields},
                                       -++s->n_own_catalogs, &own, err);
        catalog_unref(shared);
        TRY(st);
        shared = own;
    }
    session_replace_catalog(s, shared);
out:
    return st;
}

enum status session_schema_back(struct session *s, bool changed, struct err *err)
{
    if (changed)
        return session_own_catalog(s, err);
    if (s->committed != NULL) {
        session_keep_catalog(s, s->catalog);
        session_use_catalog(s, s->committed);
        s->committed = NULL;
    }
    s->shared_change = false;
    /* A catalog that has followed another session's change shows the temporary objects of then. */
    return s->temp_changed && s->as_of == 0 ? session_own_catalog(s, err) : ST_OK;
}

void session_forget_own_catalog(struct session *s)
{
    s->shared_change = s->has_altered = s->tenancy.has_limited_change = false;
    if (s->committed != NULL) {
        catalog_unref(s->catalog);
        session_use_catalog(s, s->committed);
        s->committed = NULL;
        buf_fini(&s->redo_changes);
    }
    if (s->replaced != NULL)
        drop_replaced(s, true);
}

static enum status catch_up_with_schema(void *session, struct err *err)
{
    struct session *s = session;
    enum status st;

    TRY(session_renew(s, err));
    if (s->routines.frame == NULL) /* a routine's statement has done what it can */
        TRY(session_catch_up(s, err));
    session_limit_waits(s);
out:
    return st;
}

static enum status try_in_block(struct session *s, struct ddl_env *env, const struct stmt *stmt,
                                struct err *err)
{
    tstamp ts;
    enum status st = ST_OK;

    s->uses.all = true;
    TRY(catch_up_with_schema(s, err));
    env->catch_up = catch_up_with_schema;
    env->txn = s->txn;
    *env->changed = false;
    TRY(ddl_run(env, stmt, &ts, err));
    if (*env->changed) {
        TRY(session_renew(s, err)); /* it has run by the catalog of now */
        s->shared_change = true;
        s->tenancy.has_limited_change |= env->definitions_max != 0;
        TRY(session_own_catalog(s, err));
        TRY(session_check_unused(s, stmt, err));
        TRY(pending_check_types(s->txn, s->committed, s->catalog, err));
    }
    altered_note(s, stmt);
    /* With one snapshot, a later lock would not show the block what was written before it. */
    if (txn_isolation_of(s->txn) == TXN_REPEATABLE_READ && !MUTATED(altered_snapshot_unlocked))
        TRY(altered_lock_all(s, err));
out:
    return st;
}

static enum status attempt_in_block(struct session *s, struct ddl_env *env, const struct stmt *stmt,
                                    int attempt, struct err *err)
{
    bool can_repeat = redo_is_first(s) && attempt < TABLE_REPEATS_MAX;
    enum status st;

    /* Under SERIALIZABLE its age is what protects a block that the client repeats. */
    if (can_repeat && txn_isolation_of(s->txn) == TXN_READ_COMMITTED &&
        !MUTATED(first_change_keeps_age))
        txn_forget_age(s->txn);
    txn_set_repeatable(s->txn, can_repeat);
    st = try_in_block(s, env, stmt, err);
    txn_set_repeatable(s->txn, false);
    return st;
}

static enum status change_in_block(struct session *s, struct ddl_env *env, const struct stmt *stmt,
                                   struct err *err)
{
    enum status st = attempt_in_block(s, env, stmt, 0, err);

    for (int i = 1, n_waits = 0; redo_is_first(s) && i < AUTOCOMMIT_TRIES; i++) {
        bool is_busy = st == ST_REJECT && ddl_is_busy(env);

        if (st != ST_ABORT && !is_busy)
            break;
        TRY(session_begin_again(s, err));
        if (is_busy)
            TRY(ddl_await_job(env, n_waits++, err));
        else
            session_back_off(s, i);
        st = attempt_in_block(s, env, stmt, i, err);
    }
    s->touched = true;
out:
    return session_check_timeout(s, st, err);
}

static enum status change_alone(struct session *s, const struct ddl_env *env,
                                const struct stmt *stmt, struct err *err)
{
    tstamp ts;
    enum status st = eviction_run(s, env, stmt, &ts, err);

    if (st == ST_OK && ts != 0)
        s->last_commit = ts;
    return st;
}

/* Of several statements the first opens the transaction that all share. */
enum status session_join_batch(struct session *s, struct err *err)
{
    if (s->txn != NULL && s->mode == TXN_READ_ONLY) {
        session_rollback_own(s); /* a snapshot, which nothing can be written to */
        s->batch.stream = s->batch.reads = false;
    }
    s->batch.shared = true;
    return s->txn != NULL ? ST_OK : session_begin(s, TXN_READ_WRITE, 0, s->age, err);
}

static enum status check_writable(const struct session *s, const struct stmt *stmt, struct err *err)
{
    if (!session_is_read_only(s))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_READ_ONLY_SQL_TRANSACTION,
                  "cannot execute %s in a read-only transaction", stmt_tag(stmt));
    return cluster_mode_explain(session_mode(s), err);
}

/* The table of a query that has written is made in that query's transaction. alone: which ends with the statement. */
static enum status create_with_writes(struct session *s, struct ddl_env *env,
                                      const struct stmt *stmt, bool temp, bool alone,
                                      struct err *err)
{
    enum status st = ST_OK;

    env->deferred = &s->deferred;
    env->row_seq = &s->row_seq;
    TRY(temp ? session_change_temp(s, env, stmt, err) : change_in_block(s, env, stmt, err));
    /* Another session has taken the name since the query began. It is too late to skip the query,
     * and PostgreSQL fails too. */
    if (!*env->changed)
        return reject_relation_exists(stmt->create_as->name.name, 0, err);
    if (alone)
        TRY(session_commit(s, err));
out:
    return st;
}

static void show_txn(void *arg, const struct txn *txn)
{
    struct session *s = arg;

    if (txn != NULL)
        activity_begin_txn(s->activity, txn_id_of(txn), false, s->env.stmt_us);
    else
        activity_end_txn(s->activity);
}

static struct ddl_env statement_env(struct session *s, bool in_block, bool *changed)
{
    return (struct ddl_env){.space = s->db->opts.space,
                            .history_ns = s->db->opts.history_ns,
                            .cache = s->db->cache,
                            .database = s->database,
                            .sequences = s->db->sequences,
                            .own_sequences = &s->own_sequences,
                            .pending_builds = &s->pending_builds,
                            .jobs = s->db->opts.jobs,
                            .env = &s->env,
                            .guests = guests_of_session(s),
                            .memory = s->pool.budget,
                            .cancel = &s->cancel,
                            .leave = &s->left,
                            .deadline_mono_ns = session_deadline(s),
                            .lock_timeout_ns = session_lock_timeout(s),
                            .tablets = s->db->opts.tablets,
                            .tablets_max = session_tablets_for_owners(s),
                            .definitions_max = session_definitions_max(s),
                            .notice = session_pass_notice,
                            .notice_arg = s,
                            .show_txn = s->txn == NULL ? show_txn : NULL,
                            .session = s,
                            .guard = s->routines.ddl_guard,
                            .changed = changed,
                            .watch = &s->watch,
                            .deferred = in_block ? &s->deferred : NULL,
                            .row_seq = in_block ? &s->row_seq : NULL};
}

static bool is_refresh(const struct stmt *stmt)
{
    return stmt->kind == STMT_CREATE_TABLE_AS && stmt->create_as->kind == CREATE_AS_REFRESH;
}

/* Such a failure has read rows, so it is audited as a change is. */
static bool may_show_values(const struct err *err)
{
    return err != NULL && (strncmp(err->sqlstate, "22", 2) == 0 ||
                           strncmp(err->sqlstate, "23", 2) == 0 || err->context[0] != '\0');
}

/* A session that has lost its role owns nothing. */
static enum status check_has_role(const struct session *s, struct err *err)
{
    if (s->who.shown.role != 0)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                   "permission denied: role \"%s\" no longer exists or is no longer granted to you",
                   session_chosen_role(s));
}

static enum status check_allowed_in_block(const struct stmt *stmt, struct err *err)
{
    if (stmt->kind != STMT_DATABASE || stmt->database->act > DATABASE_DROP)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                   "%s cannot run inside a transaction block", stmt_tag(stmt));
}

/* Plans the query for its columns, and does not run it. The arguments of EXECUTE are evaluated,
 * but must not advance a sequence. */
static enum status gather_columns(struct session *s, const struct stmt *stmt, struct gathered *g,
                                  struct err *err)
{
    struct create_as_stmt without_rows = *stmt->create_as;
    struct stmt own = *stmt;
    const bool no_writes = s->no_writes;
    const struct table *view = NULL;
    enum status st;

    if (is_refresh(stmt)) {
        TRY(session_check_refresh(s, stmt->create_as, &view, err));
        g->rows.view_id = view->id;
        g->rows.index_id = view->indexes[0].id;
        return ST_OK;
    }
    without_rows.no_data = true;
    own.create_as = &without_rows;
    s->no_writes = true;
    st = gather(s, &own, g, err);
    s->no_writes = no_writes;
out:
    return st;
}

/* Checks the session's cursors and running statements against the catalog after a dry run. */
static enum status check_would_be_unused(struct session *s, const struct stmt *stmt,
                                         struct dry_run *dry, struct err *err)
{
    struct catalog *own = s->catalog, *shared = NULL, *with_temp = NULL;
    enum status st;

    TRY(dry_run_catalog(dry, &shared, err));
    if (s->local != NULL)
        TRY(catalog_with_temp(shared, s->local, shared->from, &with_temp, err));
    s->catalog = with_temp != NULL ? with_temp : shared;
    st = session_check_unused(s, stmt, err);
    s->catalog = own;
out:
    catalog_unref(with_temp);
    catalog_unref(shared);
    return st;
}

/* A transaction that reads the past has no part in a change. */
static struct dry_run_host dry_run_host_of(const struct session *s, bool in_block)
{
    return (struct dry_run_host){.txn = s->as_of == 0 ? s->txn : NULL,
                                 .local = s->txn == NULL ? s->local : NULL,
                                 .in_block = in_block};
}

static enum status run_dry(struct session *s, const struct stmt *stmt, struct ddl_env env,
                           bool in_block, bool temp, struct dry_run *dry, struct err *err)
{
    struct gathered rows = {0};
    enum status st = ST_OK;

    arena_init(&rows.mem, s->pool.budget);
    if (stmt->kind == STMT_CREATE_TABLE_AS) {
        TRY(gather_columns(s, stmt, &rows, err));
        env.rows = &rows.rows;
    }
    if (temp || s->local != NULL)
        env.temp_catalog = catalog_ref(s->catalog);
    if (temp)
        env.temp_id = &s->next_temp_id;
    else if (session_asks_temp(s, stmt))
        env.local = s->local;
    if (!rows.skip)
        st = dry_run_statement(dry, &env, dry_run_host_of(s, in_block), stmt, err);
    catalog_unref(env.temp_catalog);
    if (st == ST_OK && dry->changes && in_block && !temp)
        st = check_would_be_unused(s, stmt, dry, err);
out:
    gathered_fini(&rows);
    return st;
}

/* With `dry`, the change is only tried. */
static enum status try_ddl(struct session *s, const struct stmt *stmt, struct dry_run *dry,
                           char *tag, size_t size, struct err *err)
{
    struct gathered rows = {.spill = spill_space_usable(&s->spill)};
    bool several = s->state == SESSION_IDLE && s->batch.several && !s->batch.apart;
    bool in_block = s->state != SESSION_IDLE || several, changed = false;
    struct ddl_env env = statement_env(s, in_block, &changed);
    struct catalog *with_temp = NULL;
    uint32_t busy_table = 0;
    int64_t audited = 0;
    bool temp, nothing;
    enum status st = ST_OK;

    env.busy_table = &busy_table;
    arena_init(&rows.mem, s->pool.budget);
    session_thin_catalogs(s);
    TRY(session_catalog(s, err)); /* says who runs it */
    TRY(dry == NULL ? check_writable(s, stmt, err) : ST_OK);
    TRY(session_check_building(s, stmt, err));
    TRY(check_has_role(s, err));
    TRY(in_block ? check_allowed_in_block(stmt, err) : ST_OK);
    if (stmt->kind == STMT_PLACEMENT)
        TRY(s->db->hooks->check_placement(s, stmt->placement->policy, err));
    TRY(copied_placement_check_like(s, stmt, err));
    TRY(session_is_temp(s, stmt, &temp, err));
    TRY(temp ? restriction_check_temp(s, err) : ST_OK);
    if (dry != NULL)
        return run_dry(s, stmt, env, in_block, temp, dry, err);
    audited = temp ? 0 : audit_begin_statement(s, stmt);
    s->last = false;
    s->batch.kept |= !in_block;
    if (several)
        TRY(session_join_batch(s, err));
    TRY(session_drops_nothing(s, stmt, &nothing, err)); /* by the catalog of the transaction */
    if (stmt->kind == STMT_CREATE_TABLE_AS) {
        TRY(gather(s, stmt, &rows, err));
        env.rows = &rows.rows;
        if (!in_block && !rows.writes && s->txn != NULL)
            TRY(session_commit(s, err));
    }
    if (nothing) { /* the catalog at hand says so: nobody need be kept from changing it */
        env.temp_id = &s->next_temp_id;
        env.temp_catalog = s->catalog;
        env.txn = s->txn;
    }
    if (!temp && !nothing && s->local != NULL) {
        env.temp_catalog = with_temp = catalog_ref(s->catalog);
        env.local = session_asks_temp(s, stmt) ? s->local : NULL;
    }
    TRY(rows.skip              ? ST_OK
        : rows.writes          ? create_with_writes(s, &env, stmt, temp, !in_block, err)
        : temp                 ? session_change_temp(s, &env, stmt, err)
        : in_block && !nothing ? change_in_block(s, &env, stmt, err)
                               : change_alone(s, &env, stmt, err));
    if (changed) {
        session_audit_change(s, stmt);
        hidden_writes_note_change(s, stmt);
    }
    if (stmt->kind == STMT_PLACEMENT)
        s->db->hooks->placement_set(s, stmt->placement->policy);
    (void)snprintf(tag, size, "%s", stmt_tag(stmt));
    if (env.rows != NULL && changed && !stmt->create_as->no_data && !is_refresh(stmt))
        (void)snprintf(tag, size, "SELECT %zu", count_gathered(&rows));
out:
    if (st == ST_REJECT && dry == NULL && may_show_values(err))
        session_audit_change(s, stmt);
    audit_end_change(s, audited, changed, st, err);
    catalog_unref(with_temp);
    gathered_fini(&rows);
    return st;
}

/* These have run no query, or one that they can repeat. */
static bool may_run_again(const struct stmt *stmt)
{
    return is_refresh(stmt) || (stmt->kind == STMT_CREATE_TABLE_AS && stmt->create_as->no_data &&
                                stmt->create_as->kind == CREATE_AS_MATVIEW);
}

/* If another change has overtaken it, it runs again, unless it is part of a transaction. */
enum status session_ddl(struct session *s, const struct stmt *stmt, char *tag, size_t size,
                        struct err *err)
{
    enum status st = try_ddl(s, stmt, NULL, tag, size, err);

    for (int i = 1; st == ST_REJECT && may_run_again(stmt) && s->state == SESSION_IDLE &&
                    s->txn == NULL && i < AUTOCOMMIT_TRIES && err != NULL &&
                    strcmp(err->sqlstate, SQLSTATE_SERIALIZATION_FAILURE) == 0;
         i++) {
        session_back_off(s, i);
        err_clear(err);
        st = try_ddl(s, stmt, NULL, tag, size, err);
    }
    return st;
}

enum status session_dry_run(struct session *s, const struct stmt *stmt, struct dry_run *dry,
                            struct err *err)
{
    return try_ddl(s, stmt, dry, NULL, 0, err);
}
