#include "sql/session/route_key.h"

#include <ctype.h>
#include <stdlib.h>

#include "base/check.h"
#include "sql/catalog/row.h"
#include "sql/types/type_ops.h"

/* Returns the route_kind of a type, or 0 if clients cannot encode it. */
static int kind_of(enum sql_type type)
{
    enum sql_type key_class = type_ops(type)->key_class;

    return key_class == TYPE_INT8                              ? ROUTE_INTEGER
           : key_class == TYPE_TIMESTAMPTZ                     ? ROUTE_TIMESTAMP
           : key_class == TYPE_TEXT || key_class == TYPE_BYTEA ? ROUTE_STRING
           : key_class == TYPE_UUID                            ? ROUTE_UUID
                                                               : 0;
}

/* Skips the conversions that keep a value's key code. */
static const struct bx *unwrap(const struct bx *e)
{
    for (;;) {
        const struct bx *arg = e->kind == BX_CAST     ? e->cast.arg
                               : e->kind == BX_TYPMOD ? e->typmodded.arg
                                                      : NULL;

        if (arg == NULL || type_ops(arg->type)->key_class != type_ops(e->type)->key_class)
            return e;
        e = arg;
    }
}

/* Adds column i of the index. Returns false if a client cannot know its value. */
static bool add_part(struct route_key *k, const struct table *t, const struct index *ix, size_t i,
                     const struct bx *value)
{
    if (value == NULL)
        return false;
    value = unwrap(value);
    if (value->kind == BX_CONST) {
        row_put_next(&k->fixed, t, ix, i, &value->konst);
        return true;
    }
    if (value->kind != BX_PARAM || kind_of(value->type) == 0 || k->n_parts == ROUTE_PARTS_MAX)
        return false;
    k->parts[k->n_parts++] =
        (struct route_part){k->fixed.len, value->param, value->type, ix->parts[i].dir};
    row_put_next_code(&k->fixed, t, ix, i, bytes_str(""));
    return true;
}

static void start_key(struct route_key *k, const struct table *t, const struct index *ix)
{
    k->table = t->id;
    k->n_parts = 0;
    buf_reset(&k->fixed);
    row_put_start(&k->fixed, t, ix);
}

/* Returns what the first row of an INSERT's source gives the column, or its default. */
static const struct bx *inserted_value(const struct dml *d, uint16_t column)
{
    const struct query *source = d->source;
    const struct bx *e = d->values[column];
    size_t i;

    if (e == NULL)
        return NULL;
    e = unwrap(e);
    if (e->kind != BX_VAR)
        return e;
    i = e->var.slot - d->source_slot;
    if (source == NULL || source->kind == QUERY_SETOP || e->var.level != 0 ||
        i >= source->n_visible)
        return NULL;
    return source->kind == QUERY_VALUES ? source->rows[0][i] : source->targets[i];
}

/* The key of a row in a partitioned table also depends on its partition. */
static bool is_routable(const struct table *t)
{
    return !catalog_is_temp(t->id) && t->partitioning == NULL && t->original == NULL;
}

static bool take_insert(struct route_key *k, const struct dml *d)
{
    const struct index *ix;
    size_t i = 0;

    if (d == NULL || d->kind != DML_INSERT || d->instead || !is_routable(d->table))
        return false;
    ix = &d->table->indexes[0];
    start_key(k, d->table, ix);
    while (i < ix->n_parts && add_part(k, d->table, ix, i, inserted_value(d, ix->parts[i].column)))
        i++;
    return i > 0;
}

/* Returns the first value of the index's column i that the scan reads; NULL if it is not known. */
static const struct bx *scanned_value(const struct plan *scan, size_t i)
{
    const struct scan_bound *b = scan->scan.sets[0].bounds;

    if (i < b->n_parts) {
        const struct scan_part *part = &b->parts[i];

        return part->n == 0 || part->in_array || part->in_rows ? NULL : part->values[0];
    }
    if (i > b->n_parts)
        return NULL;
    return scan->scan.reverse != key_is_desc(scan->scan.index->parts[i].dir) ? b->high : b->low;
}

/* Returns false, which ends the walk, once it has found a key. */
static bool pass_scan(void *arg, const struct plan *scan)
{
    const struct table *t = scan->scan.rte->table;
    const struct index *ix = scan->scan.index;
    size_t i = 0;

    if (scan->scan.sets[0].n == 0 || !is_routable(t) || index_is_inverted(ix))
        return true;
    start_key(arg, t, ix);
    while (i < ix->n_parts && add_part(arg, t, ix, i, scanned_value(scan, i)))
        i++;
    return i == 0;
}

static bool take_writing_with(struct route_key *k, const struct bound *b)
{
    for (unsigned i = 0; i < b->n_withs; i++)
        if (take_insert(k, b->withs[i]->dml))
            return true;
    return false;
}

struct route_key *route_key_new(const struct statement_plan *plan, const struct bound *b)
{
    struct route_key *k = xcalloc(1, sizeof *k);

    if (take_insert(k, b->dml) || !plan_each_scan(plan, b, pass_scan, k) || take_writing_with(k, b))
        return k;
    route_key_free(k);
    return NULL;
}

void route_key_free(struct route_key *k)
{
    if (k != NULL)
        buf_fini(&k->fixed);
    free(k);
}

/* Returns the fixed bytes before parameter i; for n_parts, those after the last one. */
static struct bytes fixed_before(const struct route_key *k, size_t i)
{
    size_t from = i == 0 ? 0 : k->parts[i - 1].offset;

    return bytes_of(k->fixed.ptr + from,
                    (i < k->n_parts ? k->parts[i].offset : k->fixed.len) - from);
}

void route_key_put(const struct route_key *k, const struct datum *params, struct buf *out)
{
    for (size_t i = 0; i <= k->n_parts; i++) {
        struct bytes fixed = fixed_before(k, i);

        buf_put(out, fixed.ptr, fixed.len);
        if (i < k->n_parts)
            row_put_part(out, &params[k->parts[i].param], k->parts[i].dir);
    }
}

void route_key_put_shape(const struct route_key *k, struct buf *out)
{
    for (size_t i = 0; i < k->n_parts; i++) {
        int kind = kind_of(k->parts[i].type);

        buf_printf(out, "%c%u", key_is_desc(k->parts[i].dir) ? toupper(kind) : kind,
                   k->parts[i].param + 1);
    }
}

/* Returns the length of the part's code at the start of `key`, which may end within it. */
static size_t code_length(const struct route_part *part, struct bytes key, struct arena *mem)
{
    struct rd r = rd_of(key);
    struct datum ignored;

    row_get_part(&r, part->type, part->dir, &ignored, mem);
    return r.bad ? key.len : key.len - rd_left(&r);
}

/* Follows the boundary as long as it has the form of the statement's keys. Where it departs from
 * that form, it lies below or above all keys that begin with the parameters seen so far. */
void route_key_put_boundary(const struct route_key *k, struct bytes boundary, struct arena *mem,
                            struct buf *out)
{
    struct bytes rest = boundary;

    for (size_t i = 0; rest.len > 0; i++) {
        struct bytes fixed = fixed_before(k, i);
        size_t len;

        if (bytes_cmp(rest, fixed) <= 0)
            return;
        if (i == k->n_parts || !bytes_starts(rest, fixed)) {
            if (out->len > 0 && !key_prefix_end(out))
                buf_reset(out);
            return;
        }
        rest = bytes_of(rest.ptr + fixed.len, rest.len - fixed.len);
        len = code_length(&k->parts[i], rest, mem);
        buf_put(out, rest.ptr, len);
        rest = bytes_of(rest.ptr + len, rest.len - len);
    }
}
