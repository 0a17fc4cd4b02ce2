#include "sql/services/monitoring.h"

#include "sql/catalog/cluster_mode.h"
#include "sql/services/activity/activity.h"
#include "sql/session/session_int.h"
#include "sql/sysviews/virtual.h"
#include "sql/sysviews/virtual_imports.h"

enum status sql_confirm_catalog(struct sql_database *db, const struct txn_patience *how,
                                bool *out_restoring, struct err *err)
{
    struct txn_schema_lease lease;
    struct catalog *c;
    enum status st = catalog_cache_current(db->cache, how, &lease, &c, err);

    if (st != ST_OK)
        return st;
    *out_restoring = catalog_mode(c).kind == CLUSTER_MODE_RESTORING;
    catalog_unref(c);
    return ST_OK;
}

void sql_update_import_gauges(struct sql_database *db, const struct txn_patience *how)
{
    struct txn_schema_lease lease;
    struct catalog *c;
    struct err err;

    if (catalog_cache_current(db->cache, how, &lease, &c, &err) != ST_OK)
        return;
    if (catalog_mode(c).kind != CLUSTER_MODE_RESTORING)
        imports_update_gauges(db->opts.space, c, how, db->opts.metrics);
    catalog_unref(c);
}

struct objectives *sql_objectives(struct sql_database *db)
{
    return db->objectives;
}

const char *sql_table_of_key(struct sql_database *db, struct bytes key,
                             const struct txn_patience *how, struct arena *mem)
{
    const struct table *table;
    const char *name;
    struct catalog *c;
    struct err err;

    if (key.len == 0 || login_take_catalog(db, how, &c, &err) != ST_OK)
        return NULL;
    table = virtual_key_of(c, key).table;
    name = table != NULL ? arena_strdup(mem, table->name) : NULL;
    catalog_unref(c);
    return name;
}

uint32_t sql_session_of_txn(struct sql_database *db, struct txn_id txn)
{
    const struct activity_question question = {.what = ACTIVITY_SESSIONS, .txn = txn};
    const struct activity_session *session;
    struct activity_view view;
    struct arena mem;
    uint32_t id;

    arena_init(&mem, 0);
    activities_ask(db->activities, txn.gateway, &question, &mem, &view);
    session = activity_of_txn(&view, txn);
    id = session != NULL ? session->id : 0;
    arena_fini(&mem);
    return id;
}

struct activities *sql_activities(struct sql_database *db)
{
    return db->activities;
}

struct statement_stats *sql_statement_stats(struct sql_database *db)
{
    return db->statement_stats;
}

struct catalog *sql_last_catalog(struct sql_database *db)
{
    struct catalog *last = catalog_cache_last(db->cache);
    struct catalog *all = last != NULL ? catalog_of_database(last, 0) : NULL;

    catalog_unref(last);
    return all;
}
