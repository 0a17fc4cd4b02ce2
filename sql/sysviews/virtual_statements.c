#include "sql/sysviews/virtual_statements.h"

#include <inttypes.h>

#include "base/clock.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/shared_names.h"
#include "sql/services/activity/statement_cluster.h"
#include "sql/sysviews/pg_int.h"
#include "sql/types/numeric.h"

static const char hidden[] = "<insufficient privilege>";

uint32_t pg_database_oid_of(uint32_t id)
{
    return id == CATALOG_THE_DATABASE ? PG_DATABASE : pg_oid(id);
}

uint32_t pg_database_id_of(int64_t oid)
{
    return oid == PG_DATABASE ? CATALOG_THE_DATABASE : pg_id(oid);
}

typedef void put_row_fn(const struct virtual_source *from, const struct statement_row *s,
                        bool is_visible, struct virtual_rows *out);

static void fill(const struct virtual_source *from, put_row_fn *put_row, struct virtual_rows *out)
{
    const struct func_catalog *session = from->env->catalog;
    struct statement_report report;

    if (from->env->statements == NULL)
        return;
    statement_cluster_report(from->env->statements, out->mem, &report);
    for (size_t i = 0; i < report.n_silent; i++)
        session->warn(session->arg,
                      arena_printf(out->mem,
                                   "node %u does not answer: its statements are missing from the "
                                   "result",
                                   report.silent[i]));
    for (size_t i = 0; i < report.rows.n; i++) {
        const struct statement_row *s = &report.rows.items[i];

        put_row(from, s, s->key.database == 0 || virtual_shows_session(from, s->key.role), out);
    }
    ARRAY_FINI(&report.rows);
}

static struct datum ms(double ns)
{
    return (struct datum){.type = TYPE_FLOAT8, .d = (double)(int64_t)(ns / NS_PER_US + 0.5) / 1000};
}

/* meridian.statements */

static const struct virtual_column columns[] = {
    {"fingerprint", TYPE_TEXT},
    {"database_name", TYPE_TEXT},
    {"user_name", TYPE_TEXT},
    {"statement", TYPE_TEXT},
    {"calls", TYPE_INT8},
    {"rows", TYPE_INT8},
    {"errors", TYPE_INT8},
    {"retries", TYPE_INT8},
    {"total_ms", TYPE_FLOAT8},
    {"mean_ms", TYPE_FLOAT8},
    {"p50_ms", TYPE_FLOAT8},
    {"p99_ms", TYPE_FLOAT8},
    {"max_ms", TYPE_FLOAT8},
    {"planning_ms", TYPE_FLOAT8},
    {"execution_ms", TYPE_FLOAT8},
    {"admission_ms", TYPE_FLOAT8},
    {"lock_ms", TYPE_FLOAT8},
    {"remote_ms", TYPE_FLOAT8},
    {"replication_ms", TYPE_FLOAT8},
    {"commit_wait_ms", TYPE_FLOAT8},
};

const char *pg_database_name_of(const struct catalog *c, uint32_t id)
{
    const struct object *o = catalog_object_by_id(c, id);

    return id == CATALOG_THE_DATABASE ? CATALOG_DATABASE_NAME : o == NULL ? NULL : o->name;
}

static void put_statement(const struct virtual_source *from, const struct statement_row *s,
                          bool is_visible, struct virtual_rows *out)
{
    const struct statement_counts *c = &s->counts;
    struct datum *row = virtual_row(out);

    *row++ =
        virtual_text(is_visible ? arena_printf(out->mem, "%016" PRIx64, s->key.fingerprint) : NULL);
    *row++ = virtual_text(shared_name_shown(
        from->catalog, pg_database_name_of(from->catalog, s->key.database), out->mem));
    *row++ = virtual_text(shared_role_shown(from->catalog, from->env->user, s->key.role, out->mem));
    *row++ = virtual_text(
        is_visible ? shared_text_shown(from->catalog, s->key.database, s->text, out->mem) : hidden);
    *row++ = virtual_number(c->calls);
    *row++ = virtual_number(c->rows);
    *row++ = virtual_number(c->errors > 0 ? c->errors : 0); /* a reset may precede a retry */
    *row++ = virtual_number(c->retries);
    *row++ = ms((double)c->total_ns);
    *row++ = ms((double)c->total_ns / (double)c->calls);
    *row++ = ms(statement_counts_quantile(c, 0.5));
    *row++ = ms(statement_counts_quantile(c, 0.99));
    *row++ = ms((double)c->max_ns);
    *row++ = ms((double)c->split_ns[TIME_PLANNING]);
    *row++ = ms((double)statement_counts_execution_ns(c));
    for (int kind = TIME_ADMISSION; kind < TIME_KINDS; kind++)
        *row++ = ms((double)c->split_ns[kind]);
}

static enum status fill_statements(const struct virtual_source *from, struct virtual_rows *out,
                                   struct err *err)
{
    (void)err;
    fill(from, put_statement, out);
    return ST_OK;
}

const struct virtual_table virtual_statements_view = {
    "meridian", "statements", columns, sizeof columns / sizeof columns[0], fill_statements, 0};

/* pg_stat_statements: the columns of PostgreSQL 15. Those for blocks, WAL and JIT are zero. */

/* clang-format off */
#define PG_STAT_STATEMENTS(C)                                                                     \
    C(s, userid, OID) C(s, dbid, OID) C(s, toplevel, BOOL) C(s, queryid, INT8) C(s, query, TEXT)  \
    C(s, plans, INT8) C(s, total_plan_time, FLOAT8) C(s, min_plan_time, FLOAT8)                   \
    C(s, max_plan_time, FLOAT8) C(s, mean_plan_time, FLOAT8) C(s, stddev_plan_time, FLOAT8)       \
    C(s, calls, INT8) C(s, total_exec_time, FLOAT8) C(s, min_exec_time, FLOAT8)                   \
    C(s, max_exec_time, FLOAT8) C(s, mean_exec_time, FLOAT8) C(s, stddev_exec_time, FLOAT8)       \
    C(s, rows, INT8) C(s, shared_blks_hit, INT8) C(s, shared_blks_read, INT8)                     \
    C(s, shared_blks_dirtied, INT8) C(s, shared_blks_written, INT8) C(s, local_blks_hit, INT8)    \
    C(s, local_blks_read, INT8) C(s, local_blks_dirtied, INT8) C(s, local_blks_written, INT8)     \
    C(s, temp_blks_read, INT8) C(s, temp_blks_written, INT8) C(s, blk_read_time, FLOAT8)          \
    C(s, blk_write_time, FLOAT8) C(s, temp_blk_read_time, FLOAT8)                                 \
    C(s, temp_blk_write_time, FLOAT8) C(s, wal_records, INT8) C(s, wal_fpi, INT8)                 \
    C(s, wal_bytes, NUMERIC) C(s, jit_functions, INT8) C(s, jit_generation_time, FLOAT8)          \
    C(s, jit_inlining_count, INT8) C(s, jit_inlining_time, FLOAT8)                                \
    C(s, jit_optimization_count, INT8) C(s, jit_optimization_time, FLOAT8)                        \
    C(s, jit_emission_count, INT8) C(s, jit_emission_time, FLOAT8)
/* clang-format on */
PG_TABLE(stat_statements, PG_STAT_STATEMENTS);

/* The execution times include planning, so PostgreSQL's planning columns stay zero, as they do
 * there by default. */
static void put_pg_statement(const struct virtual_source *from, const struct statement_row *s,
                             bool is_visible, struct virtual_rows *out)
{
    const struct statement_counts *c = &s->counts;
    struct datum *row = PG_ROW(out, stat_statements);

    row[pg_s_userid].i = s->key.role == 0 ? 0 : pg_role_oid(s->key.role);
    row[pg_s_dbid].i = s->key.database == 0 ? 0 : pg_database_oid_of(s->key.database);
    row[pg_s_toplevel].b = true;
    row[pg_s_queryid].null = !is_visible;
    row[pg_s_queryid].i = (int64_t)s->key.fingerprint;
    pg_put_text(&row[pg_s_query],
                is_visible ? shared_text_shown(from->catalog, s->key.database, s->text, out->mem)
                           : hidden);
    row[pg_s_calls].i = c->calls;
    row[pg_s_total_exec_time] = ms((double)c->total_ns);
    row[pg_s_min_exec_time] = ms((double)c->min_ns);
    row[pg_s_max_exec_time] = ms((double)c->max_ns);
    row[pg_s_mean_exec_time] = ms((double)c->total_ns / (double)c->calls);
    row[pg_s_stddev_exec_time] = ms(statement_counts_stddev(c));
    row[pg_s_rows].i = c->rows;
    row[pg_s_wal_bytes].n = numeric_from_int(0, out->mem);
}

static enum status fill_pg_statements(const struct virtual_source *from, struct virtual_rows *out,
                                      struct err *err)
{
    (void)err;
    fill(from, put_pg_statement, out);
    return ST_OK;
}

static const struct pg_table tables[] = {PG_ENTRY(12900, 'v', stat_statements, fill_pg_statements)};
const struct pg_tables pg_statements = {tables, sizeof tables / sizeof tables[0]};
