/* Statistics as rows: one for a table, one for each of its columns. */
#include "sql/services/stats/stats.h"

#include "base/arena_array.h"
#include "base/check.h"
#include "base/text.h"
#include "sql/catalog/row.h"
#include "sql/expr/expr_wire.h"

enum { STATS_FORMAT = 1, INDEX_TABLES = 1, INDEX_COLUMNS = 2 };

const struct column_stats *stats_column(const struct table_stats *t, uint32_t column)
{
    size_t lo = 0, hi = t == NULL ? 0 : t->n_columns;

    while (lo < hi) {
        size_t mid = (lo + hi) / 2;

        if (t->columns[mid].column == column)
            return &t->columns[mid];
        if (t->columns[mid].column < column)
            lo = mid + 1;
        else
            hi = mid;
    }
    return NULL;
}

double stats_distinct(const struct column_stats *c, double rows)
{
    double n = c == NULL ? 0 : c->distinct < 0 ? -c->distinct * rows : c->distinct;

    return n > 0 && n < 1 ? 1 : n;
}

/* Keys */

static void put_prefix(struct buf *key, unsigned index)
{
    key_put_id(key, CATALOG_DATABASE);
    key_put_id(key, CATALOG_TABLE_STATISTICS);
    key_put_id(key, index);
}

static void table_key(struct buf *key, unsigned index, uint32_t table)
{
    put_prefix(key, index);
    key_put_int(key, table, KEY_ASC);
}

struct key_span stats_columns_span(uint32_t table, struct arena *mem)
{
    struct buf start = {0}, end = {0};
    bool has_end;

    table_key(&start, INDEX_COLUMNS, table);
    table_key(&end, INDEX_COLUMNS, table);
    has_end = key_prefix_end(&end);
    ASSERT(has_end);
    return (struct key_span){buf_finish_bytes(&start, mem), buf_finish_bytes(&end, mem)};
}

/* Values */

static void put_double(struct buf *out, double v)
{
    uint64_t bits;

    memcpy(&bits, &v, sizeof bits);
    buf_put_u64(out, bits);
}

static double get_double(struct rd *in)
{
    uint64_t bits = rd_u64(in);
    double v;

    memcpy(&v, &bits, sizeof v);
    if (!(v >= -1e18 && v <= 1e18)) /* NaN, too */
        in->bad = true;
    return in->bad ? 0 : v;
}

static void put_column(struct buf *out, const struct column_stats *c)
{
    buf_put_u8(out, STATS_FORMAT);
    put_double(out, c->null_share);
    put_double(out, c->width);
    put_double(out, c->distinct);
    buf_put_varint(out, c->n_common);
    for (size_t i = 0; i < c->n_common; i++) {
        put_double(out, c->common[i].share);
        expr_put_value(out, &c->common[i].value);
    }
    buf_put_varint(out, c->n_bounds);
    for (size_t i = 0; i < c->n_bounds; i++)
        expr_put_value(out, &c->bounds[i].value);
    buf_put_varint(out, c->index); /* earlier releases stop reading before it */
}

static const struct stats_value *get_values(struct rd *in, bool shares, struct arena *mem,
                                            size_t *out_n)
{
    uint64_t n = rd_varint(in);
    struct stats_value *values;

    if (n > STATS_TARGET + 1)
        in->bad = true;
    if (in->bad)
        return NULL;
    values = arena_zalloc(mem, (n + 1) * sizeof *values);
    for (size_t i = 0; i < n; i++) {
        struct buf key = {0};

        values[i].share = shares ? get_double(in) : 0;
        if (in->bad || !expr_get_value(in, mem, &values[i].value) || values[i].value.null) {
            in->bad = true;
            return NULL;
        }
        row_put_part(&key, &values[i].value, KEY_ASC);
        values[i].key = arena_copy(mem, buf_bytes(&key));
        buf_fini(&key);
    }
    *out_n = n;
    return values;
}

static enum status damaged(struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                   "a table's statistics are damaged or have an unknown format");
}

static enum status get_column(struct bytes value, struct arena *mem, struct column_stats *out,
                              struct err *err)
{
    struct rd in = rd_of(value);

    if (rd_u8(&in) != STATS_FORMAT)
        return damaged(err);
    out->null_share = get_double(&in);
    out->width = get_double(&in);
    out->distinct = get_double(&in);
    out->common = get_values(&in, true, mem, &out->n_common);
    out->bounds = in.bad ? NULL : get_values(&in, false, mem, &out->n_bounds);
    /* Release 0.2.0 records no index. Assuming the first hides the values after any rewrite. */
    out->index = !in.bad && rd_left(&in) > 0 ? (uint32_t)rd_varint(&in) : 1;
    return in.bad ? damaged(err) : ST_OK;
}

enum status stats_put(struct txn *t, const struct table_stats *s, struct err *err)
{
    struct buf key = {0}, value = {0};
    enum status st = ST_OK;

    table_key(&key, INDEX_TABLES, s->table);
    buf_put_u8(&value, STATS_FORMAT);
    put_double(&value, s->rows);
    buf_put_u64(&value, (uint64_t)s->made);
    TRY(txn_put(t, buf_bytes(&key), buf_bytes(&value), err));
    for (size_t i = 0; i < s->n_columns; i++) {
        buf_reset(&key);
        buf_reset(&value);
        table_key(&key, INDEX_COLUMNS, s->table);
        key_put_int(&key, s->columns[i].column, KEY_ASC);
        put_column(&value, &s->columns[i]);
        TRY(txn_put(t, buf_bytes(&key), buf_bytes(&value), err));
    }
out:
    buf_fini(&key);
    buf_fini(&value);
    return st;
}

enum status stats_copy_columns(const struct table_stats *s, struct arena *mem,
                               struct table_stats *out, struct err *err)
{
    struct buf value = {0};
    enum status st = ST_OK;

    out->n_columns = s->n_columns;
    out->columns = arena_zalloc(mem, (s->n_columns + 1) * sizeof *out->columns);
    for (size_t i = 0; i < s->n_columns && st == ST_OK; i++) {
        buf_reset(&value);
        put_column(&value, &s->columns[i]);
        out->columns[i].column = s->columns[i].column;
        st = get_column(buf_bytes(&value), mem, &out->columns[i], err);
    }
    buf_fini(&value);
    return st;
}

/* Reads */

/* Calls fn for all keys that begin with the prefix, which becomes their end. */
static enum status visit(struct txn *t, enum txn_lock lock, struct buf *prefix,
                         enum status (*fn)(void *arg, struct bytes key, struct bytes value,
                                           struct err *err),
                         void *arg, struct err *err)
{
    struct txn_scan_options o = {.lock = lock};
    struct arena mem;
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    o.start = arena_copy(&mem, buf_bytes(prefix));
    ASSERT(key_prefix_end(prefix));
    o.end = buf_bytes(prefix);
    TRY(txn_scan_open(t, &o, &scan, err));
    while ((st = txn_scan_next(scan, &key, &value, err)) == ST_OK) {
        struct bytes rest = {key.ptr + o.start.len, key.len - o.start.len};

        TRY(fn(arg, rest, value, err));
    }
    st = st == ST_NOTFOUND ? ST_OK : st;
out:
    txn_scan_close(scan);
    arena_fini(&mem);
    return st;
}

struct each {
    void (*fn)(void *arg, const struct table_stats *s);
    void *arg;
};

static enum status each_table(void *arg, struct bytes key, struct bytes value, struct err *err)
{
    struct each *e = arg;
    struct table_stats s = {0};
    struct rd id = rd_of(key), in = rd_of(value);

    s.table = (uint32_t)key_get_int(&id, KEY_ASC);
    if (rd_u8(&in) != STATS_FORMAT)
        return damaged(err);
    s.rows = get_double(&in);
    s.made = (tstamp)rd_u64(&in);
    if (in.bad || id.bad)
        return damaged(err);
    e->fn(e->arg, &s);
    return ST_OK;
}

enum status stats_each(struct txn *t, void (*fn)(void *arg, const struct table_stats *s), void *arg,
                       struct err *err)
{
    struct each e = {fn, arg};
    struct buf prefix = {0};
    enum status st;

    put_prefix(&prefix, INDEX_TABLES);
    st = visit(t, TXN_LOCK_NONE, &prefix, each_table, &e, err);
    buf_fini(&prefix);
    return st;
}

struct loading {
    struct table_stats *out;
    struct arena *mem;
    size_t cap;
};

static enum status load_column(void *arg, struct bytes key, struct bytes value, struct err *err)
{
    struct loading *l = arg;
    struct table_stats *s = l->out;
    struct rd id = rd_of(key);

    ARENA_RESERVE(l->mem, s->columns, s->n_columns, l->cap, 8);
    s->columns[s->n_columns] = (struct column_stats){.column = (uint32_t)key_get_int(&id, KEY_ASC)};
    if (id.bad)
        return damaged(err);
    return get_column(value, l->mem, &s->columns[s->n_columns++], err);
}

enum status stats_get_columns(struct txn *t, struct arena *mem, struct table_stats *out,
                              struct err *err)
{
    struct loading l = {.out = out, .mem = mem};
    struct buf prefix = {0};
    enum status st;

    out->n_columns = 0;
    table_key(&prefix, INDEX_COLUMNS, out->table);
    st = visit(t, TXN_LOCK_NONE, &prefix, load_column, &l, err);
    buf_fini(&prefix);
    return st;
}

struct dropping {
    struct txn *t;
    struct buf prefix;
};

static enum status drop_column(void *arg, struct bytes key, struct bytes value, struct err *err)
{
    struct dropping *d = arg;
    size_t len = d->prefix.len;
    enum status st;

    (void)value;
    buf_put(&d->prefix, key.ptr, key.len);
    st = txn_delete(d->t, buf_bytes(&d->prefix), err);
    d->prefix.len = len;
    return st;
}

enum status stats_delete(struct txn *t, uint32_t table, struct err *err)
{
    struct dropping d = {.t = t};
    struct buf range = {0};
    enum status st = ST_OK;

    table_key(&d.prefix, INDEX_TABLES, table);
    TRY(txn_delete(t, buf_bytes(&d.prefix), err));
    buf_reset(&d.prefix);
    table_key(&d.prefix, INDEX_COLUMNS, table);
    table_key(&range, INDEX_COLUMNS, table);
    TRY(visit(t, TXN_LOCK_EXCLUSIVE, &range, drop_column, &d, err));
out:
    buf_fini(&d.prefix);
    buf_fini(&range);
    return st;
}
