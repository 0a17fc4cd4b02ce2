#include "sql/catalog/partition.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/text.h"
#include "sql/catalog/catalog_int.h"
#include "sql/catalog/row.h"

/* Codes and slices */

void partition_put_code(struct buf *out, const struct datum *value)
{
    buf_put_u8(out, BOUND_VALUE);
    row_put_part(out, value, KEY_ASC);
}

void partition_put_bound(struct buf *out, const struct bound_value *values, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (values[i].kind != BOUND_VALUE) {
            buf_put_u8(out, (uint8_t)values[i].kind);
            return;
        }
        partition_put_code(out, &values[i].value);
    }
}

static struct bytes code_of(const struct bound_value *values, size_t n, bool past,
                            struct arena *mem)
{
    struct buf code = {0};

    partition_put_bound(&code, values, n);
    if (past)
        ASSERT(key_prefix_end(&code));
    return buf_finish_bytes(&code, mem);
}

static size_t count_slices(const struct partitioning *p, const struct partition *x)
{
    return p->strategy == PARTITION_LIST ? x->n_values : x->n_values > 0;
}

static struct partition_slice slice_of(const struct partitioning *p, const struct partition *x,
                                       size_t i, struct arena *mem)
{
    bool is_list = p->strategy == PARTITION_LIST;
    const struct bound_value *high = x->values + (is_list ? i : p->n_columns);

    return (struct partition_slice){.low = code_of(x->values + i, p->n_columns, false, mem),
                                    .high = code_of(high, p->n_columns, is_list, mem)};
}

static int by_low(const void *a, const void *b)
{
    return bytes_cmp(((const struct partition_slice *)a)->low,
                     ((const struct partition_slice *)b)->low);
}

static uint64_t hash_rank(uint32_t modulus, uint64_t remainder)
{
    return (uint64_t)modulus << 32 | remainder;
}

static int by_modulus(const void *a, const void *b)
{
    const struct partition *x = a, *y = b;
    uint64_t first = hash_rank(x->modulus, x->remainder);
    uint64_t second = hash_rank(y->modulus, y->remainder);

    return (first > second) - (first < second);
}

/* Puts the partitions in the order of their first slices, and renumbers the slices. */
static void order_by_slices(const struct partition *items, size_t n, struct partition_slice *slices,
                            size_t n_slices, struct partition *out)
{
    size_t *place = xcalloc(n + 1, sizeof *place), n_placed = 0; /* counts from 1 */

    qsort(slices, n_slices, sizeof *slices, by_low);
    for (size_t i = 0; i < n_slices; i++) {
        size_t old = slices[i].partition;

        if (place[old] == 0) {
            out[n_placed++] = items[old];
            place[old] = n_placed;
        }
        slices[i].partition = place[old] - 1;
    }
    for (size_t i = 0; i < n; i++) {
        if (place[i] == 0)
            out[n_placed++] = items[i];
    }
    free(place);
}

const struct partitioning *partitioning_with(const struct partitioning *p,
                                             const struct partition *items, size_t n,
                                             struct arena *mem)
{
    struct partitioning *copy = arena_alloc(mem, sizeof *copy);
    struct partition *sorted = arena_alloc(mem, (n + 1) * sizeof *sorted);
    struct partition_slice *slices;
    size_t n_slices = 0;

    for (size_t i = 0; i < n; i++)
        n_slices += count_slices(p, &items[i]);
    slices = arena_alloc(mem, (n_slices + 1) * sizeof *slices);
    *copy = (struct partitioning){p->strategy, p->columns, p->n_columns, sorted, n, slices, 0};
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < count_slices(p, &items[i]); k++) {
            slices[copy->n_slices] = slice_of(p, &items[i], k, mem);
            slices[copy->n_slices++].partition = i;
        }
    }
    order_by_slices(items, n, slices, n_slices, sorted);
    if (p->strategy == PARTITION_HASH)
        qsort(sorted, n, sizeof *sorted, by_modulus);
    return copy;
}

/* Lookups */

const struct partition *partitioning_default(const struct partitioning *p)
{
    return p->n > 0 && p->items[p->n - 1].is_default ? &p->items[p->n - 1] : NULL;
}

const struct partition *partitioning_member(const struct partitioning *p, uint32_t table)
{
    for (size_t i = 0; i < p->n; i++) {
        if (p->items[i].table == table)
            return &p->items[i];
    }
    return NULL;
}

size_t partitioning_seek(const struct partitioning *p, struct bytes code)
{
    size_t low = 0, high = p->n_slices;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if (bytes_cmp(p->slices[middle].high, code) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* Returns the position of the first hash partition that has at least this rank. */
static size_t seek_rank(const struct partitioning *p, uint64_t rank)
{
    size_t low = 0, high = p->n;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if (hash_rank(p->items[middle].modulus, p->items[middle].remainder) < rank)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static const struct partition *route_hash(const struct partitioning *p, uint64_t hash)
{
    for (size_t i = 0; i < p->n; i = seek_rank(p, hash_rank(p->items[i].modulus + 1, 0))) {
        uint32_t modulus = p->items[i].modulus;
        size_t at = seek_rank(p, hash_rank(modulus, hash % modulus));

        if (at < p->n && p->items[at].modulus == modulus &&
            p->items[at].remainder == hash % modulus)
            return &p->items[at];
    }
    return NULL;
}

const struct partition *partitioning_route(const struct partitioning *p, const struct datum *key,
                                           struct buf *scratch)
{
    size_t at;

    if (p->strategy == PARTITION_HASH)
        return route_hash(p, partition_hash(key, p->n_columns));
    buf_reset(scratch);
    for (size_t i = 0; i < p->n_columns; i++) {
        if (key[i].null && p->strategy == PARTITION_RANGE)
            return partitioning_default(p);
        partition_put_code(scratch, &key[i]);
    }
    at = partitioning_seek(p, buf_bytes(scratch));
    if (at < p->n_slices && bytes_cmp(p->slices[at].low, buf_bytes(scratch)) <= 0)
        return &p->items[p->slices[at].partition];
    return partitioning_default(p);
}

bool partition_key_has(const struct table *t, uint32_t column)
{
    for (size_t i = 0; t->partitioning != NULL && i < t->partitioning->n_columns; i++) {
        if (t->partitioning->columns[i] == column)
            return true;
    }
    return false;
}

/* The tree */

void partition_each(const struct catalog *c, const struct table *t,
                    void (*fn)(void *arg, const struct object *partition), void *arg)
{
    for (size_t i = 0; t != NULL && t->partitioning != NULL && i < t->partitioning->n; i++) {
        const struct object *o = catalog_object_by_id(c, t->partitioning->items[i].table);

        if (o == NULL) /* the running schema change has created it */
            continue;
        fn(arg, o);
        partition_each(c, o->table, fn, arg);
    }
}

const struct table *partition_parent(const struct catalog *c, const struct table *t)
{
    return t->partition_of != 0 ? catalog_table_by_id(c, t->partition_of) : NULL;
}

enum status partitioned_refuse(const struct table *t, const char *what, struct err *err)
{
    if (t == NULL || t->partitioning == NULL)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "%s is not supported for partitioned table \"%s\"", what, t->name);
    return err_hint(err, "Name its partitions instead.");
}

const uint32_t *partition_column_ids(const struct table *from, const uint32_t *ids, size_t n,
                                     const struct table *to, struct arena *mem)
{
    uint32_t *out = arena_alloc(mem, (n + 1) * sizeof *out);

    for (size_t i = 0; i < n; i++) {
        int column = table_column(to, from->columns[table_column_of_id(from, ids[i])].name);

        ASSERT(column >= 0); /* PT1 */
        out[i] = to->columns[column].id;
    }
    return out;
}

const struct constraint *partition_constraint(const struct table *partition,
                                              const struct constraint *of_parent)
{
    for (size_t i = 0; i < partition->n_constraints; i++) {
        if (partition->constraints[i].parent_id == of_parent->id)
            return &partition->constraints[i];
    }
    return NULL;
}

const struct index *partition_index(const struct table *partition, const struct index *of_parent)
{
    for (size_t i = 0; of_parent->link != 0 && i < partition->n_indexes; i++) {
        if (partition->indexes[i].parent_link == of_parent->link)
            return &partition->indexes[i];
    }
    return NULL;
}

const struct index *partition_parent_index(const struct table *parent, const struct index *ix)
{
    for (size_t i = 0; ix->parent_link != 0 && i < parent->n_indexes; i++) {
        if (parent->indexes[i].link == ix->parent_link)
            return &parent->indexes[i];
    }
    return NULL;
}

bool partition_index_is_valid(const struct catalog *c, const struct table *t,
                              const struct index *ix)
{
    for (size_t i = 0; t->partitioning != NULL && i < t->partitioning->n; i++) {
        const struct table *member = catalog_table_by_id(c, t->partitioning->items[i].table);
        const struct index *own = partition_index(member, ix);

        if (own == NULL || !partition_index_is_valid(c, member, own))
            return false;
    }
    return ix->state == INDEX_PUBLIC;
}

/* Encoding */

static void encode_partition(struct buf *out, const struct partition *x)
{
    struct buf wire = {0};

    buf_put_varint(out, x->table);
    buf_put_varint(out, x->modulus);
    buf_put_varint(out, x->remainder);
    buf_put_varint(out, x->n_values);
    for (const struct bound_value *v = x->values; v != x->values + x->n_values; v++) {
        struct datum value = v->value;

        buf_put_u8(out, (uint8_t)v->kind);
        buf_put_u8(out, value.null);
        if (value.null)
            continue;
        value.type = stored_value_type(value.type);
        buf_reset(&wire);
        datum_to_binary(&value, &wire);
        buf_put_bytes(out, buf_bytes(&wire));
    }
    buf_fini(&wire);
}

void partitioning_encode(struct buf *out, const struct partitioning *p)
{
    buf_put_u8(out, (uint8_t)p->strategy);
    buf_put_varint(out, p->n_columns);
    for (size_t i = 0; i < p->n_columns; i++)
        buf_put_varint(out, p->columns[i]);
    buf_put_varint(out, p->n);
    for (size_t i = 0; i < p->n; i++)
        encode_partition(out, &p->items[i]);
}

static struct bound_value decode_value(struct rd *r, enum sql_type type, struct arena *mem)
{
    struct bound_value v = {.kind = (enum bound_kind)rd_u8(r), .value = datum_null(type)};

    r->bad |= v.kind > BOUND_MAXVALUE;
    if (rd_u8(r) == 0) {
        struct bytes wire = arena_copy(mem, rd_bytes(r));

        r->bad = r->bad ||
                 datum_from_binary(stored_value_type(type), wire, mem, &v.value, NULL) != ST_OK;
        v.value.type = type;
    }
    return v;
}

static void decode_partition(struct rd *r, const struct partitioning *p, const enum sql_type *types,
                             struct arena *mem, struct partition *out)
{
    struct bound_value *values;

    out->table = (uint32_t)rd_varint(r);
    out->modulus = (uint32_t)get_count(r, INT32_MAX);
    out->remainder = (uint32_t)get_count(r, INT32_MAX);
    out->n_values = get_count(r, PARTITION_VALUES_MAX);
    out->is_default = out->modulus == 0 && out->n_values == 0;
    out->values = values = arena_alloc(mem, (out->n_values + 1) * sizeof *values);
    for (size_t i = 0; i < out->n_values && !r->bad; i++)
        values[i] = decode_value(r, types[i % p->n_columns], mem);
    if (p->strategy == PARTITION_HASH)
        r->bad |= out->remainder >= out->modulus || out->n_values > 0;
    else if (p->strategy == PARTITION_RANGE)
        r->bad |= !out->is_default && out->n_values != 2 * p->n_columns;
}

/* Returns TYPE_UNKNOWN unless the table has such a column, and it can be a key. */
static enum sql_type key_type(const struct table *t, enum partition_strategy strategy, uint32_t id)
{
    for (const struct column *c = t->columns; c < t->columns + t->n_columns; c++) {
        if (c->id == id && row_check_key_type(c, NULL) == ST_OK &&
            (strategy != PARTITION_HASH || partition_can_hash(c->type)))
            return c->type;
    }
    return TYPE_UNKNOWN;
}

void partitioning_decode(struct rd *r, struct arena *mem, struct table *io)
{
    struct partitioning p = {.strategy = (enum partition_strategy)rd_u8(r)};
    enum sql_type types[CATALOG_KEY_PARTS_MAX];
    struct partition *items;
    uint32_t *columns;
    size_t n;

    p.n_columns = get_count(r, p.strategy == PARTITION_LIST ? 1 : CATALOG_KEY_PARTS_MAX);
    p.columns = columns = arena_alloc(mem, (p.n_columns + 1) * sizeof *columns);
    r->bad |= p.n_columns == 0 || (p.strategy != PARTITION_HASH && p.strategy != PARTITION_LIST &&
                                   p.strategy != PARTITION_RANGE);
    for (size_t i = 0; i < p.n_columns; i++) {
        columns[i] = (uint32_t)rd_varint(r);
        types[i] = key_type(io, p.strategy, columns[i]);
        r->bad |= types[i] == TYPE_UNKNOWN;
    }
    n = get_count(r, PARTITIONS_MAX);
    items = xcalloc(n + 1, sizeof *items);
    for (size_t i = 0; i < n && !r->bad; i++)
        decode_partition(r, &p, types, mem, &items[i]);
    if (!r->bad)
        io->partitioning = partitioning_with(&p, items, n, mem);
    free(items);
}

bool table_links_encode(struct buf *out, const struct table *t)
{
    if (t->partition_of == 0 && t->partitioning == NULL)
        return false;
    buf_put_varint(out, t->partition_of);
    buf_put_varint(out, t->n_bound_changes);
    for (size_t i = 0; i < t->n_indexes; i++) {
        buf_put_varint(out, t->indexes[i].link);
        buf_put_varint(out, t->indexes[i].parent_link);
    }
    for (size_t i = 0; i < t->n_constraints; i++)
        buf_put_varint(out, t->constraints[i].parent_id);
    return true;
}

void table_links_decode(struct rd *r, struct table *io)
{
    struct index *indexes = (struct index *)(uintptr_t)io->indexes; /* still ours */
    struct constraint *constraints = (struct constraint *)(uintptr_t)io->constraints;

    io->partition_of = (uint32_t)rd_varint(r);
    io->n_bound_changes = (uint32_t)rd_varint(r);
    for (size_t i = 0; i < io->n_indexes; i++) {
        indexes[i].link = (uint32_t)rd_varint(r);
        indexes[i].parent_link = (uint32_t)rd_varint(r);
    }
    for (size_t i = 0; i < io->n_constraints; i++)
        constraints[i].parent_id = (uint32_t)rd_varint(r);
}
