/*
 * A row is in the sample if the hash of its key is below a rate. When the sample is full the rate halves, and those above it leave. So what
 * is left is a fair choice at any time, the same for the same rows, and nothing has to be known of the table beforehand.
 */
#include "sql/services/stats/stats_gather.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "sql/catalog/row.h"
#include "sql/limits.h"
#include "sql/types/width.h"
#include "txn/gateway/row_count.h"

enum { SAMPLE_ROWS = 300 * STATS_TARGET }; /* as many as PostgreSQL takes */

struct sampled {
    uint64_t hash;       /* of its key */
    struct datum *value; /* one for each column; a wide one is NULL */
    uint32_t *width;     /* 0: it is NULL */
};

struct gatherer {
    const struct stats_gather_options *o;
    const struct table *t;
    const uint16_t *columns;
    size_t n_columns;
    uint64_t rate; /* rows up to this hash are in */
    uint64_t n_rows;
    int64_t expression_ns; /* used so far */
    struct arena *scan_mem;
    struct bytes packed; /* in scan_mem: the row counter for packed_rate */
    uint64_t packed_rate;
    struct arena mem[2]; /* the sample lies in mem[at] */
    int at;
    struct sampled *rows;
    size_t n, n_max; /* of the sample */
};

/* The tablets count the rows outside the sample themselves. */
static struct bytes pack_counter(void *arg)
{
    struct gatherer *g = arg;

    if (g->packed.len == 0 || g->packed_rate != g->rate)
        g->packed = row_counter_pack(&(struct row_counter){true, g->rate, UINT64_MAX}, g->scan_mem);
    g->packed_rate = g->rate;
    return g->packed;
}

/* Asked of every row that is in no summary, before it is copied. */
static bool is_sampled(void *arg, struct bytes key, struct bytes value)
{
    struct gatherer *g = arg;

    (void)value;
    if (row_is_mixed(g->t, &g->t->indexes[0]) && !row_is_of(g->t, key))
        return false;
    g->n_rows++;
    return row_count_hash(key) <= g->rate;
}

static bool skip_other_tables(void *arg, struct bytes key, struct buf *out_start,
                              struct buf *out_end)
{
    const struct gatherer *g = arg;

    return row_foreign_span(g->t, g->t->indexes, key, out_start, out_end);
}

static void copy_row(struct gatherer *g, const struct sampled *from)
{
    struct arena *mem = &g->mem[g->at];
    struct sampled *to = &g->rows[g->n++];

    to->hash = from->hash;
    to->value = arena_alloc(mem, g->n_columns * sizeof *to->value);
    to->width = arena_alloc(mem, g->n_columns * sizeof *to->width);
    memcpy(to->width, from->width, g->n_columns * sizeof *to->width);
    for (size_t i = 0; i < g->n_columns; i++)
        to->value[i] = from->value[i].null ? from->value[i] : datum_copy(&from->value[i], mem);
}

static void halve(struct gatherer *g)
{
    size_t n = g->n;

    g->rate /= 2;
    g->at = !g->at;
    g->n = 0;
    for (size_t i = 0; i < n; i++) {
        struct sampled row = g->rows[i];

        if (row.hash <= g->rate)
            copy_row(g, &row);
    }
    arena_reset(&g->mem[!g->at]);
}

static void add_row(struct gatherer *g, uint64_t hash, const struct datum *slots,
                    struct arena *row_mem)
{
    struct sampled row = {.hash = hash};

    row.value = arena_alloc(row_mem, g->n_columns * sizeof *row.value);
    row.width = arena_zalloc(row_mem, g->n_columns * sizeof *row.width);
    for (size_t i = 0; i < g->n_columns; i++) {
        row.value[i] = slots[g->columns[i]];
        if (row.value[i].null)
            continue;
        row.width[i] = datum_width(&row.value[i]);
        row.value[i].null = row.width[i] > STATS_VALUE_MAX;
    }
    copy_row(g, &row);
    while (g->n > 1 && (g->n == g->n_max || g->mem[g->at].used > g->o->memory))
        halve(g);
}

static const struct bx *expression_of(const struct stats_gather_options *o, uint16_t column)
{
    return o->expressions != NULL ? o->expressions[column] : NULL;
}

/* An expression that fails counts as NULL. */
static enum status evaluate(struct gatherer *g, struct datum *slots, struct arena *mem,
                            struct err *err)
{
    const int64_t start = mono_now(), allowed = g->o->expression_ns;
    struct frame frame = {.slots = slots};
    struct func_env env = *g->o->env;
    struct eval ev = {.frame = &frame, .env = &env, .mem = mem};

    if (allowed != 0)
        env.deadline_mono_ns = start + allowed - g->expression_ns;
    for (size_t i = 0; i < g->n_columns; i++) {
        const struct bx *e = expression_of(g->o, g->columns[i]);

        if (e != NULL && bx_eval_typed(e, &ev, &slots[g->columns[i]], NULL) != ST_OK)
            slots[g->columns[i]] = datum_null(e->type);
    }
    g->expression_ns += mono_now() - start;
    if (allowed != 0 && g->expression_ns >= allowed)
        return err_set(err, ST_RETRY, SQLSTATE_QUERY_CANCELED, "the expressions take too long");
    return limit_time(g->o->env, err);
}

static enum status read_rows(struct gatherer *g, struct err *err)
{
    const struct table *t = g->t;
    bool is_mixed = row_is_mixed(t, t->indexes);
    struct txn_scan_options o = {.lock = TXN_LOCK_NONE,
                                 .filter = is_sampled,
                                 .filter_arg = g,
                                 .skip = is_mixed ? skip_other_tables : NULL,
                                 .read_ahead = true,
                                 .reducer_packed = is_mixed ? NULL : pack_counter};
    struct row_count unsampled = {0};
    struct buf start = {0}, end = {0};
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    struct arena mem, scan_mem;
    struct datum *slots = xcalloc(t->n_columns, sizeof *slots);
    bool *want = xcalloc(t->n_columns, sizeof *want);
    enum status st = ST_OK;

    arena_init(&mem, 0);
    arena_init(&scan_mem, 0);
    g->scan_mem = &scan_mem;
    for (size_t i = 0; i < g->n_columns; i++)
        want[g->columns[i]] = expression_of(g->o, g->columns[i]) == NULL;
    row_put_range(&start, &end, t, &t->indexes[0]);
    o.start = buf_bytes(&start);
    o.end = buf_bytes(&end);
    TRY(txn_scan_open(g->o->txn, &o, &scan, err));
    while ((st = txn_scan_next(scan, &key, &value, err)) == ST_OK) {
        uint64_t hash = row_count_hash(key);

        if (key.len == 0)
            TRY(row_count_add(value, &unsampled, err));
        if (key.len == 0 || hash > g->rate) /* it came in before the rate fell */
            continue;
        arena_reset(&mem);
        TRY(row_decode(t, &t->indexes[0], key, value, want, slots, &mem, err));
        if (g->o->expressions != NULL)
            TRY(evaluate(g, slots, &mem, err));
        add_row(g, hash, slots, &mem);
    }
    g->n_rows += unsampled.rows;
    st = st == ST_NOTFOUND ? ST_OK : st;
out:
    txn_scan_close(scan);
    g->scan_mem = NULL;
    arena_fini(&scan_mem);
    arena_fini(&mem);
    buf_fini(&start);
    buf_fini(&end);
    free(slots);
    free(want);
    return st;
}

/* One column of the sample */

/* Equal values of the sample. */
struct run {
    const struct stats_value *first;
    size_t at, n; /* among all values in order */
};

struct column_sample {
    struct stats_value *values; /* in order */
    size_t n;
    struct run *runs;
    size_t n_runs, n_single;
    size_t n_null, n_wide;
    double width; /* of all together */
};

static int by_key(const void *a, const void *b)
{
    const struct stats_value *x = a, *y = b;

    return bytes_cmp(x->key, y->key);
}

static void take_column(struct gatherer *g, size_t column, struct arena *mem,
                        struct column_sample *out)
{
    enum sql_type type = g->t->columns[g->columns[column]].type;
    /* Composite values cannot be read back from their binary form without the catalog. */
    bool ordered = type_ops(type)->key_class != TYPE_UNKNOWN && !type_is_record(type);
    struct buf key = {0};

    *out = (struct column_sample){0};
    out->values = arena_zalloc(mem, (g->n + 1) * sizeof *out->values);
    out->runs = arena_alloc(mem, (g->n + 1) * sizeof *out->runs);
    for (size_t i = 0; i < g->n; i++) {
        const struct datum *v = &g->rows[i].value[column];

        out->width += g->rows[i].width[column];
        out->n_null += g->rows[i].width[column] == 0;
        out->n_wide += g->rows[i].width[column] > STATS_VALUE_MAX;
        if (v->null || !ordered)
            continue;
        buf_reset(&key);
        row_put_part(&key, v, KEY_ASC);
        out->values[out->n++] =
            (struct stats_value){.value = *v, .key = arena_copy(mem, buf_bytes(&key))};
    }
    buf_fini(&key);
    qsort(out->values, out->n, sizeof *out->values, by_key);
    for (size_t i = 0; i < out->n; i++) {
        if (i == 0 || !bytes_eq(out->values[i].key, out->values[i - 1].key))
            out->runs[out->n_runs++] = (struct run){.first = &out->values[i], .at = i};
        out->runs[out->n_runs - 1].n++;
    }
    for (size_t i = 0; i < out->n_runs; i++)
        out->n_single += out->runs[i].n == 1;
}

/* Of all rows, from those of the sample: Haas and Stokes (1998), their estimator Duj1, as in PostgreSQL. */
static double guess_distinct(const struct column_sample *s, size_t n_sample, double rows)
{
    double n = (double)(s->n + s->n_wide), single = (double)(s->n_single + s->n_wide);
    double found = (double)(s->n_runs + s->n_wide), all, distinct;

    if (n == 0)
        return 0;
    all = rows * n / (double)n_sample; /* that are not NULL */
    if (single == n)
        return -all / rows;
    distinct = single == 0 ? found : n * found / (n - single + single * n / all);
    if (distinct < found)
        distinct = found;
    if (distinct > all)
        distinct = all;
    distinct = (double)(uint64_t)(distinct + 0.5);
    return distinct > 0.1 * rows ? -distinct / rows : distinct;
}

static int by_count(const void *a, const void *b)
{
    const struct run *x = a, *y = b;

    if (x->n != y->n)
        return x->n > y->n ? -1 : 1;
    return x->at < y->at ? -1 : 1;
}

/* Values that are clearly above the average; all of them if they are few and none seems to be missing. The runs are left in order
 * of count, and their common ones are gone from `values`: their keys are empty. */
static void choose_common(struct column_sample *s, size_t n_sample, const struct column_stats *c,
                          struct arena *mem, struct column_stats *out)
{
    struct stats_value *common = arena_alloc(mem, STATS_TARGET * sizeof *common);
    double least = 1.25 * (double)s->n / (double)(s->n_runs + 1);
    bool all = s->n_runs <= STATS_TARGET && s->n_wide == 0 && c->distinct > 0 &&
               c->distinct <= (double)s->n_runs;

    qsort(s->runs, s->n_runs, sizeof *s->runs, by_count);
    for (size_t i = 0; i < s->n_runs && i < STATS_TARGET; i++) {
        const struct run *r = &s->runs[i];

        if (!all && (r->n < 2 || (double)r->n < least))
            break;
        common[out->n_common] = *r->first;
        common[out->n_common++].share = (double)r->n / (double)n_sample;
        for (size_t k = 0; k < r->n; k++)
            s->values[r->at + k].key.len = 0;
    }
    out->common = common;
}

/* Of the values that are left. */
static void choose_bounds(struct column_sample *s, struct arena *mem, struct column_stats *out)
{
    struct stats_value *bounds = arena_alloc(mem, (STATS_TARGET + 1) * sizeof *bounds);
    size_t n = 0, steps;

    for (size_t i = 0; i < s->n; i++) {
        if (s->values[i].key.len > 0)
            s->values[n++] = s->values[i];
    }
    out->bounds = bounds;
    if (n < 2 || bytes_eq(s->values[0].key, s->values[n - 1].key))
        return;
    steps = n - 1 < STATS_TARGET ? n - 1 : STATS_TARGET;
    for (size_t i = 0; i <= steps; i++)
        bounds[out->n_bounds++] = s->values[i * (n - 1) / steps];
}

/* The sample's memory ends before they do. Columns behind what fits into a transaction have none. */
static void keep_values(const struct stats_value **io, size_t *io_n, size_t *io_bytes,
                        struct arena *mem)
{
    struct stats_value *kept = arena_alloc(mem, (*io_n + 1) * sizeof *kept);

    for (size_t i = 0; i < *io_n; i++) {
        kept[i] = (*io)[i];
        kept[i].value = datum_copy(&kept[i].value, mem);
        kept[i].key = arena_copy(mem, kept[i].key);
        *io_bytes += kept[i].key.len + 2 * sizeof kept[i].share;
    }
    *io = kept;
    if (*io_bytes > STATS_TABLE_BYTES_MAX)
        *io_n = 0;
}

static void describe_column(struct gatherer *g, size_t column, struct arena *mem, size_t *io_bytes,
                            struct column_stats *out)
{
    struct arena *work = &g->mem[!g->at];
    double n = (double)g->n;
    struct column_sample s;

    arena_reset(work);
    *out = (struct column_stats){.column = g->t->columns[g->columns[column]].id,
                                 .index = g->t->indexes[0].id};
    if (g->n == 0)
        return;
    take_column(g, column, work, &s);
    out->null_share = (double)s.n_null / n;
    out->width = s.n_null == g->n ? 0 : s.width / (n - (double)s.n_null);
    out->distinct = guess_distinct(&s, g->n, (double)g->n_rows);
    choose_common(&s, g->n, out, work, out);
    choose_bounds(&s, work, out);
    keep_values(&out->common, &out->n_common, io_bytes, mem);
    keep_values(&out->bounds, &out->n_bounds, io_bytes, mem);
}

static int by_id(const void *a, const void *b)
{
    const struct column_stats *x = a, *y = b;

    return x->column < y->column ? -1 : x->column > y->column;
}

enum status stats_gather(const struct stats_gather_options *o, const struct table *t,
                         struct arena *mem, struct table_stats *out, struct err *err)
{
    struct gatherer g = {.o = o, .t = t, .rate = UINT64_MAX, .n_max = SAMPLE_ROWS};
    uint16_t *columns = arena_alloc(mem, (t->n_columns + 1) * sizeof *columns);
    size_t bytes = 0;
    enum status st = ST_OK;

    for (uint16_t i = 0; o->n_columns == 0 && i < t->n_columns; i++) {
        if (!t->columns[i].hidden || expression_of(o, i) != NULL)
            columns[g.n_columns++] = i;
    }
    g.columns = o->n_columns == 0 ? columns : o->columns;
    g.n_columns = o->n_columns == 0 ? g.n_columns : o->n_columns;
    arena_init(&g.mem[0], 0);
    arena_init(&g.mem[1], 0);
    g.rows = xcalloc(SAMPLE_ROWS, sizeof *g.rows);
    TRY(read_rows(&g, err));
    out->table = t->id;
    out->rows = (double)g.n_rows;
    out->made = txn_read_ts(o->txn);
    out->n_columns = g.n_columns;
    out->columns = arena_alloc(mem, (g.n_columns + 1) * sizeof *out->columns);
    for (size_t i = 0; i < g.n_columns; i++)
        describe_column(&g, i, mem, &bytes, &out->columns[i]);
    qsort(out->columns, out->n_columns, sizeof *out->columns, by_id);
out:
    free(g.rows);
    arena_fini(&g.mem[0]);
    arena_fini(&g.mem[1]);
    return st;
}
