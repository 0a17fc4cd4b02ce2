/*
 * pg_stat_* and pg_statio_* of tables, indexes and databases, summed over all nodes. What Meridian
 * does not count, such as blocks and rows that tablets have filtered out, is NULL.
 */
#include "base/clock.h"
#include "sql/catalog/shared_names.h"
#include "sql/services/activity/usage_cluster.h"
#include "sql/services/stats/stats_cache.h"
#include "sql/sysviews/pg_int.h"
#include "sql/sysviews/virtual_statements.h"

PG_TABLE(stat_all_tables, PG_STAT_ALL_TABLES);
PG_TABLE(statio_all_tables, PG_STATIO_ALL_TABLES);
PG_TABLE(stat_all_indexes, PG_STAT_ALL_INDEXES);
PG_TABLE(statio_all_indexes, PG_STATIO_ALL_INDEXES);
PG_TABLE(stat_database, PG_STAT_DATABASE);
PG_TABLE(stat_database_conflicts, PG_STAT_DATABASE_CONFLICTS);

struct filling {
    const struct virtual_source *from;
    struct virtual_rows *out;
    uint32_t database; /* the session's */
    struct usage_report report;
};

static void gather(struct filling *f)
{
    const struct func_env *env = f->from->env;

    if (env->usage == NULL || env->usage->node == NULL)
        return;
    f->database = env->usage->database;
    usage_flush(env->usage);
    usage_cluster_report(env->usage->node, &f->report);
    for (size_t i = 0; i < f->report.n_silent; i++)
        env->catalog->warn(
            env->catalog->arg,
            arena_printf(f->out->mem,
                         "node %u does not answer: its counts are missing from the result",
                         f->report.silent[i]));
}

/* Adds a row whose columns from `first_number` on are NULL. */
static struct datum *new_row(struct virtual_rows *out, size_t first_number)
{
    struct datum *row = pg_row(out, out->table->columns);

    for (size_t i = first_number; i < out->n_columns; i++)
        row[i].null = true;
    return row;
}

static int64_t count(const struct filling *f, const struct table *t, uint32_t index,
                     enum usage_counter counter)
{
    return usage_report_count(&f->report, (struct usage_key){f->database, t->id, index}, counter);
}

/* Tables */

static struct datum *table_row(struct virtual_rows *out, const struct table *t)
{
    struct datum *row = new_row(out, pg_stat_all_tables_relname + 1);

    row[pg_stat_all_tables_relid].i = pg_oid(t->id);
    row[pg_stat_all_tables_schemaname].s = bytes_str(t->schema_name);
    row[pg_stat_all_tables_relname].s = bytes_str(t->name);
    return row;
}

static void put_table_counts(const struct filling *f, const struct table *t, struct datum *row)
{
    const struct table_stats *analyzed = stats_cache_get(f->from->stats, t->id);
    int64_t inserted = count(f, t, 0, USAGE_INSERTED), deleted = count(f, t, 0, USAGE_DELETED);
    int64_t index_scans = 0;

    for (size_t i = pg_first_index(t); i < t->n_indexes; i++)
        index_scans += count(f, t, t->indexes[i].id, USAGE_INDEX_SCANS);
    if (t->n_indexes > pg_first_index(t))
        pg_put_number(&row[pg_stat_all_tables_idx_scan], index_scans);
    pg_put_number(&row[pg_stat_all_tables_seq_scan], count(f, t, 0, USAGE_SEQ_SCANS));
    pg_put_number(&row[pg_stat_all_tables_n_tup_ins], inserted);
    pg_put_number(&row[pg_stat_all_tables_n_tup_upd], count(f, t, 0, USAGE_UPDATED));
    pg_put_number(&row[pg_stat_all_tables_n_tup_del], deleted);
    pg_put_number(&row[pg_stat_all_tables_vacuum_count], 0);
    pg_put_number(&row[pg_stat_all_tables_autovacuum_count], 0);
    pg_put_number(&row[pg_stat_all_tables_n_live_tup], inserted > deleted ? inserted - deleted : 0);
    if (analyzed != NULL) {
        pg_put_number(&row[pg_stat_all_tables_n_live_tup], (int64_t)analyzed->rows);
        pg_put_number(&row[pg_stat_all_tables_last_analyze], analyzed->made / NS_PER_US);
    }
    stats_unref(analyzed);
}

static enum status fill_tables(const struct virtual_source *from, struct virtual_rows *out,
                               struct err *err)
{
    struct filling f = {.from = from, .out = out};

    (void)err;
    gather(&f);
    for (size_t i = 0; i < scope_n_tables(from); i++) {
        const struct table *t = scope_table(from, i);
        struct datum *row = table_row(out, t);

        if (!catalog_is_temp(t->id))
            put_table_counts(&f, t, row);
    }
    ARRAY_FINI(&f.report.rows);
    return ST_OK;
}

static enum status fill_table_io(const struct virtual_source *from, struct virtual_rows *out,
                                 struct err *err)
{
    (void)err;
    for (size_t i = 0; i < scope_n_tables(from); i++)
        table_row(out, scope_table(from, i));
    return ST_OK;
}

/* Indexes */

/* Has counts only if f has gathered them. */
static void put_indexes(const struct filling *f, const struct table *t)
{
    for (const struct index *ix = t->indexes + pg_first_index(t); ix < t->indexes + t->n_indexes;
         ix++) {
        struct datum *row = new_row(f->out, pg_stat_all_indexes_indexrelname + 1);

        row[pg_stat_all_indexes_relid].i = pg_oid(t->id);
        row[pg_stat_all_indexes_indexrelid].i = pg_part_oid(f->from->catalog, t, ix->id);
        row[pg_stat_all_indexes_schemaname].s = bytes_str(t->schema_name);
        row[pg_stat_all_indexes_relname].s = bytes_str(t->name);
        row[pg_stat_all_indexes_indexrelname].s = bytes_str(ix->name);
        if (f->database != 0 && !catalog_is_temp(t->id))
            pg_put_number(&row[pg_stat_all_indexes_idx_scan],
                          count(f, t, ix->id, USAGE_INDEX_SCANS));
    }
}

static enum status fill_indexes(const struct virtual_source *from, struct virtual_rows *out,
                                struct err *err)
{
    struct filling f = {.from = from, .out = out};

    (void)err;
    gather(&f);
    for (size_t i = 0; i < scope_n_tables(from); i++)
        put_indexes(&f, scope_table(from, i));
    ARRAY_FINI(&f.report.rows);
    return ST_OK;
}

static enum status fill_index_io(const struct virtual_source *from, struct virtual_rows *out,
                                 struct err *err)
{
    const struct filling f = {.from = from, .out = out};

    (void)err;
    for (size_t i = 0; i < scope_n_tables(from); i++)
        put_indexes(&f, scope_table(from, i));
    return ST_OK;
}

/* Databases */

static void put_database(const struct filling *f, uint32_t id, const char *name)
{
    static const struct {
        size_t column;
        enum usage_counter counter;
    } shown[] = {{pg_db_numbackends, USAGE_BACKENDS},    {pg_db_xact_commit, USAGE_COMMITS},
                 {pg_db_xact_rollback, USAGE_ROLLBACKS}, {pg_db_tup_inserted, USAGE_INSERTED},
                 {pg_db_tup_updated, USAGE_UPDATED},     {pg_db_tup_deleted, USAGE_DELETED},
                 {pg_db_deadlocks, USAGE_DEADLOCKS},     {pg_db_sessions, USAGE_SESSIONS}};
    struct datum *row = new_row(f->out, pg_db_datname + 1);

    row[pg_db_datid].i = pg_database_oid_of(id);
    row[pg_db_datname].s = bytes_str(shared_name_shown(f->from->catalog, name, f->out->mem));
    for (size_t i = 0; f->database != 0 && i < sizeof shown / sizeof shown[0]; i++)
        pg_put_number(
            &row[shown[i].column],
            usage_report_count(&f->report, (struct usage_key){.database = id}, shown[i].counter));
}

/* Has counts only if f has gathered them. */
static void put_databases(const struct filling *f)
{
    const struct catalog *c = f->from->catalog;

    put_database(f, CATALOG_THE_DATABASE, CATALOG_DATABASE_NAME);
    for (size_t i = 0; i < c->n_objects; i++) {
        if (c->objects[i].kind == OBJECT_DATABASE && c->objects[i].id != CATALOG_THE_DATABASE)
            put_database(f, c->objects[i].id, c->objects[i].name);
    }
}

static enum status fill_databases(const struct virtual_source *from, struct virtual_rows *out,
                                  struct err *err)
{
    struct filling f = {.from = from, .out = out};

    (void)err;
    gather(&f);
    put_databases(&f);
    ARRAY_FINI(&f.report.rows);
    return ST_OK;
}

static enum status fill_conflicts(const struct virtual_source *from, struct virtual_rows *out,
                                  struct err *err)
{
    (void)err;
    put_databases(&(struct filling){.from = from, .out = out});
    return ST_OK;
}

/* There are no system tables to count, so the "all" and "user" views are the same. */
#define USER_VIEW(oid, name, columns, fill) \
    PG_ENTRY_IN(oid, 'v', "pg_catalog", name, columns, fill, 0)

static const struct pg_table tables[] = {
    PG_ENTRY(12142, 'v', stat_all_tables, fill_tables),
    USER_VIEW(12161, "pg_stat_user_tables", stat_all_tables_columns, fill_tables),
    PG_ENTRY(12170, 'v', statio_all_tables, fill_table_io),
    USER_VIEW(12179, "pg_statio_user_tables", statio_all_tables_columns, fill_table_io),
    PG_ENTRY(12183, 'v', stat_all_indexes, fill_indexes),
    USER_VIEW(12192, "pg_stat_user_indexes", stat_all_indexes_columns, fill_indexes),
    PG_ENTRY(12196, 'v', statio_all_indexes, fill_index_io),
    USER_VIEW(12205, "pg_statio_user_indexes", statio_all_indexes_columns, fill_index_io),
    PG_ENTRY(12901, 'v', stat_database, fill_databases),
    USER_VIEW(12950, "pg_stat_sys_tables", stat_all_tables_columns, pg_fill_nothing),
    USER_VIEW(12951, "pg_statio_sys_tables", statio_all_tables_columns, pg_fill_nothing),
    USER_VIEW(12952, "pg_stat_sys_indexes", stat_all_indexes_columns, pg_fill_nothing),
    USER_VIEW(12953, "pg_statio_sys_indexes", statio_all_indexes_columns, pg_fill_nothing),
    PG_ENTRY(12902, 'v', stat_database_conflicts, fill_conflicts),
};
const struct pg_tables pg_usage = {tables, sizeof tables / sizeof tables[0]};
