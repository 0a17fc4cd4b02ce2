/* pg_stats: what ANALYZE has found. */
#include "sql/catalog/rights.h"
#include "sql/services/stats/stats_cache.h"
#include "sql/sysviews/pg_int.h"
#include "sql/types/array.h"
#include "sql/types/type_ops.h"

PG_TABLE(stats, PG_STATS);

static double single(double v)
{
    return (double)(float)v;
}

/* "{a,b}", whatever their type: PostgreSQL's column is of any array. NULL if there are none. */
static enum status put_values(const struct virtual_source *from, const struct stats_value *values,
                              size_t n, struct arena *mem, struct datum *cell, struct err *err)
{
    struct array_shape shape = array_shape_of(n);
    struct buf items = {0};
    struct datum all;
    enum status st;

    cell->null = n == 0;
    if (n == 0)
        return ST_OK;
    for (size_t i = 0; i < n; i++) {
        const struct datum *v = &values[i].value;

        array_put(&items, &(struct datum){.type = TYPE_TEXT,
                                          .s = type_ops(v->type)->output(v, from->env, mem)});
    }
    st = array_make(type_array_of(TYPE_TEXT), &shape, &items, from->env, mem, &all, err);
    if (st == ST_OK)
        cell->s = type_ops(all.type)->output(&all, from->env, mem);
    return st;
}

static enum status put_shares(const struct virtual_source *from, const struct column_stats *c,
                              struct arena *mem, struct datum *cell, struct err *err)
{
    struct array_shape shape = array_shape_of(c->n_common);
    struct buf items = {0};

    if (c->n_common == 0)
        return ST_OK;
    for (size_t i = 0; i < c->n_common; i++)
        array_put(&items, &(struct datum){.type = TYPE_FLOAT4, .d = single(c->common[i].share)});
    return array_make(type_array_of(TYPE_FLOAT4), &shape, &items, from->env, mem, cell, err);
}

static enum status put_column(const struct virtual_source *from, const struct table *t,
                              const struct column *column, const struct column_stats *c,
                              struct virtual_rows *out, struct err *err)
{
    struct datum *row = PG_ROW(out, stats);
    enum status st;

    if (from->env->catalog != NULL)
        from->env->catalog->audit_statistics(from->env->catalog->arg, t->id, column->id);
    row[pg_stats_schemaname].s = bytes_str(t->schema_name);
    row[pg_stats_tablename].s = bytes_str(t->name);
    row[pg_stats_attname].s = bytes_str(column->name);
    row[pg_stats_null_frac].d = single(c->null_share);
    row[pg_stats_avg_width].i = (int64_t)(c->width + 0.5);
    row[pg_stats_n_distinct].d = single(c->distinct);
    row[pg_stats_correlation].null = true;
    row[pg_stats_most_common_elems].null = true;
    st = put_values(from, c->common, c->n_common, out->mem, &row[pg_stats_most_common_vals], err);
    if (st == ST_OK)
        st = put_shares(from, c, out->mem, &row[pg_stats_most_common_freqs], err);
    if (st == ST_OK)
        st = put_values(from, c->bounds, c->n_bounds, out->mem, &row[pg_stats_histogram_bounds],
                        err);
    return st;
}

static enum status fill_stats(const struct virtual_source *from, struct virtual_rows *out,
                              struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < scope_n_tables(from); i++) {
        const struct table *t = scope_table(from, i);
        const struct table_stats *s = stats_cache_get(from->stats, t->id);

        for (uint16_t c = 0; st == ST_OK && c < t->n_columns; c++) {
            const struct column_stats *known = stats_column(s, t->columns[c].id);

            /* A rewrite or TRUNCATE may have removed values before a role got its privileges. */
            if (known != NULL && known->index == t->indexes[0].id && !t->columns[c].hidden &&
                rights_user_may(from->env, from->env->user, t->id, t->columns[c].name, "SELECT") &&
                !rights_policies_apply(from->env, from->env->user, t->id))
                st = put_column(from, t, &t->columns[c], known, out, err);
        }
        stats_unref(s); /* the texts are in out's memory */
    }
    return st;
}

static const struct pg_table tables[] = {PG_ENTRY(12053, 'v', stats, fill_stats)};
const struct pg_tables pg_stats = {tables, sizeof tables / sizeof tables[0]};
