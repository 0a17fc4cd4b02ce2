#include "sql/session/session_matview.h"

#include "sql/bind/kept.h"
#include "sql/bind/routine.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/rights.h"
#include "sql/exec/exec_residency.h"
#include "txn/tables/table_locks.h"

enum status session_check_matview(struct session *s, const struct stmt *stmt, struct arena *mem,
                                  const struct view_def **out, struct err *err)
{
    const struct create_as_stmt *t = stmt->create_as;
    struct bind_options opts = {.catalog = s->catalog,
                                .env = &s->env,
                                .mem = mem,
                                .loading = !routine_bodies_are_checked(&s->env)};
    struct view_def *query = arena_zalloc(mem, sizeof *query);
    enum status st = ST_OK;

    if (stmt->max_param > 0)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "materialized views may not be defined using bound parameters");
    TRY(kept_query(&opts, t->query->select, &t->columns, query, err));
    for (size_t i = 0; i < query->n_needs; i++) {
        if (catalog_is_temp(query->needs[i].object))
            TRY(err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "materialized views must not use temporary tables or views"));
    }
    *out = query;
out:
    return st;
}

static bool has_plain_unique_index(const struct table *t)
{
    for (const struct index *ix = t->indexes + 1; ix < t->indexes + t->n_indexes; ix++) {
        bool plain = ix->unique && !ix->partial && ix->state == INDEX_PUBLIC;

        for (size_t i = 0; i < ix->n_parts; i++)
            plain &= !t->columns[ix->parts[i].column].hidden;
        if (plain)
            return true;
    }
    return false;
}

/* Every refresh lets readers go on. These are PostgreSQL's conditions, kept for portability. */
static enum status check_concurrently(const struct create_as_stmt *refresh, const struct table *t,
                                      struct err *err)
{
    if (t->unpopulated)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "CONCURRENTLY cannot be used when the materialized view is not populated");
    if (refresh->no_data)
        return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                       "CONCURRENTLY and WITH NO DATA options cannot be used together");
    if (has_plain_unique_index(t))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "cannot refresh materialized view \"%s.%s\" concurrently", t->schema_name,
                  t->name);
    return err_hint(err, "Create a unique index with no WHERE clause on one or more columns of "
                         "the materialized view.");
}

enum status session_check_refresh(struct session *s, const struct create_as_stmt *refresh,
                                  const struct table **out, struct err *err)
{
    const struct object *o = names_find(s->catalog, s->env.path, &refresh->name);
    enum status st = ST_OK;

    TRY(ddl_check_schema(s->catalog, &refresh->name, err));
    TRY(names_check_usage(s->catalog, s->env.path, refresh->name.schema, err));
    if (o == NULL)
        return names_missing(&refresh->name, err);
    if (o->table == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                       "\"%s\" is not a table or materialized view", o->name);
    if (!s->env.user->superuser && !rights_owns(s->catalog, s->env.user->role, o))
        return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE, "must be owner of %s %s",
                       object_noun(o), o->name);
    if (!object_is_matview(o))
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "\"%s\" is not a materialized view", o->name);
    if (refresh->concurrently)
        TRY(check_concurrently(refresh, o->table, err));
    *out = o->table;
out:
    return st;
}

/* A REFRESH that is part of a transaction cannot run again if another one overtakes it. So they
 * take turns, and each runs its query after the wait. */
enum status session_find_refreshed(struct session *s, const struct create_as_stmt *refresh,
                                   const struct table **out, struct err *err)
{
    enum status st;

    TRY(session_check_refresh(s, refresh, out, err));
    while (s->txn != NULL && s->mode == TXN_READ_WRITE && !catalog_is_temp((*out)->id)) {
        const struct table_lock lock = {(*out)->id, TABLE_EXCLUSIVE};

        if (txn_has_table_lock(s->txn, lock))
            break;
        s->touched = true; /* a silent restart would lose the lock */
        session_limit_waits(s);
        TRY(txn_exclude_tables(s->txn, &lock, 1, TABLE_QUEUES, NULL, err));
        TRY(session_catalog(s, err));
        TRY(session_check_refresh(s, refresh, out, err));
    }
out:
    return session_check_timeout(s, st, err);
}

bool session_is_dump_refresh(struct session *s, const struct stmt *stmt)
{
    const struct table *view;
    bool is_alone = s->state == SESSION_IDLE && s->txn == NULL && !s->batch.several;

    return stmt->kind == STMT_CREATE_TABLE_AS && stmt->create_as->kind == CREATE_AS_REFRESH &&
           !routine_bodies_are_checked(&s->env) && dump_is_reading(&s->env) &&
           (is_alone || (s->state == SESSION_IN_TXN && s->txn != NULL)) &&
           session_catalog(s, NULL) == ST_OK &&
           session_check_refresh(s, stmt->create_as, &view, NULL) == ST_OK && view->unpopulated;
}

static bool may_work_after_load(const char *sqlstate)
{
    return (strncmp(sqlstate, "42", 2) == 0 &&
            strcmp(sqlstate, SQLSTATE_INSUFFICIENT_PRIVILEGE) != 0) ||
           strcmp(sqlstate, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE) == 0;
}

/* The view is new, and the schema change that fills it cannot wait for its tablets to move. */
static enum status await_residency(struct session *s, const struct create_as_stmt *refresh,
                                   struct err *err)
{
    const struct table *view = NULL;
    enum status st;

    TRY(session_check_refresh(s, refresh, &view, err));
    if (!refresh->no_data)
        st = residency_await_tablets(s->db->opts.space, s->catalog, &s->env, view, err);
out:
    return st;
}

enum status session_dump_refresh(struct session *s, const struct stmt *stmt, char *tag, size_t size,
                                 struct err *err)
{
    const bool in_block = s->state == SESSION_IN_TXN;
    enum status st = await_residency(s, stmt->create_as, err);

    if (st == ST_OK && in_block)
        st = session_begin_subtxn(s, err);
    if (st != ST_OK)
        return st;
    st = session_ddl(s, stmt, tag, size, err);
    if (st != ST_REJECT || err == NULL || !may_work_after_load(err->sqlstate)) {
        if (in_block)
            session_release_subtxn(s);
        return st;
    }
    session_notice(s, SQLSTATE_WARNING, "WARNING",
                   "materialized view \"%s\" stays unpopulated; refresh it after the load: %s",
                   stmt->create_as->name.name, err->msg);
    err_clear(err);
    if (in_block)
        return session_rollback_subtxn(s, err);
    if (s->txn != NULL)
        session_rollback_own(s);
    return ST_OK;
}
