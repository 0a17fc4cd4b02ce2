#include "sql/catalog/row.h"

#include "base/check.h"
#include "sql/catalog/terms.h"
#include "sql/types/type_ops.h"

/* How a field's content is laid out; stands in the low bits of its tag. */
enum field_kind { FIELD_INT = 0, FIELD_DOUBLE = 1, FIELD_BYTES = 2 };
enum { FIELD_KIND_BITS = 2 };

static enum field_kind kind_of(enum sql_type type)
{
    static const uint8_t kinds[] = {
        [FORM_INT] = FIELD_INT,     [FORM_BOOL] = FIELD_INT,      [FORM_DOUBLE] = FIELD_DOUBLE,
        [FORM_BYTES] = FIELD_BYTES, [FORM_NUMERIC] = FIELD_BYTES, [FORM_INLINE] = FIELD_BYTES};

    return (enum field_kind)kinds[type_ops(type)->form];
}

static bool has_order(enum sql_type type)
{
    return type_ops(type)->key_class != TYPE_UNKNOWN;
}

enum status row_check_key_type(const struct column *c, struct err *err)
{
    if (has_order(c->type))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                   "data type %s has no default operator class for access method \"btree\"",
                   type_info(c->type)->name);
}

bool row_key_exact(enum sql_type type)
{
    return !type_ops(type)->key_inexact;
}

void row_put_table(struct buf *out, uint32_t table_id)
{
    key_put_id(out, catalog_is_temp(table_id) ? CATALOG_LOCAL_DATABASE : CATALOG_USER_DATABASE);
    key_put_id(out, table_id);
}

void row_put_prefix(struct buf *out, uint32_t table_id, uint32_t index_id)
{
    row_put_table(out, table_id);
    key_put_id(out, index_id);
}

void row_put_part(struct buf *out, const struct datum *v, enum key_dir dir)
{
    ASSERT(v->null || has_order(v->type));
    if (v->null)
        key_put_null(out, dir);
    else
        type_ops(v->type)->put_key(out, v, dir);
}

void row_get_part(struct rd *r, enum sql_type type, enum key_dir dir, struct datum *out,
                  struct arena *mem)
{
    datum_set_null(out, type);
    if (key_get_null(r, dir))
        return;
    out->null = false;
    type_ops(type)->get_key(r, dir, out, mem);
}

bool row_key_has_pk(const struct index *ix, const struct datum *row)
{
    if (ix->primary)
        return false;
    if (!ix->unique)
        return true;
    if (ix->nulls_same)
        return false;
    for (size_t i = 0; i < ix->n_parts; i++) {
        if (row[ix->parts[i].column].null)
            return true;
    }
    return false;
}

/* Interleaved tables: behind the last part of a parent's key stands whose row it is. */

static struct key_level level_at(const struct table *t, size_t i)
{
    return i < t->n_levels ? t->levels[i]
                           : (struct key_level){.table = t->id, .index = t->indexes[0].id};
}

static void put_levels(struct buf *out, const struct table *t, size_t n_parts)
{
    for (size_t i = 0; i < t->n_levels; i++) {
        if (t->levels[i].n_parts != n_parts)
            continue;
        key_put_id(out, level_at(t, i + 1).table);
        key_put_id(out, level_at(t, i + 1).index);
    }
}

static bool get_levels(struct rd *r, const struct table *t, size_t n_parts)
{
    for (size_t i = 0; i < t->n_levels; i++) {
        struct key_level next = level_at(t, i + 1);

        if (t->levels[i].n_parts == n_parts &&
            (key_get_id(r) != next.table || key_get_id(r) != next.index))
            return false;
    }
    return !r->bad;
}

void row_put_start(struct buf *out, const struct table *t, const struct index *ix)
{
    struct key_level first = level_at(t, 0);

    if (ix->primary)
        row_put_prefix(out, first.table, first.index);
    else
        row_put_prefix(out, t->id, ix->id);
}

void row_put_next(struct buf *out, const struct table *t, const struct index *ix, size_t i,
                  const struct datum *v)
{
    if (index_is_hash(ix))
        key_put_int(out, term_of_hashed_value(v).code, KEY_ASC);
    else
        row_put_part(out, v, ix->parts[i].dir);
    if (ix->primary && t->n_levels > 0)
        put_levels(out, t, i + 1);
}

void row_put_next_code(struct buf *out, const struct table *t, const struct index *ix, size_t i,
                       struct bytes code)
{
    buf_put(out, code.ptr, code.len);
    if (ix->primary && t->n_levels > 0)
        put_levels(out, t, i + 1);
}

void row_put_range(struct buf *start, struct buf *end, const struct table *t,
                   const struct index *ix)
{
    row_put_start(start, t, ix);
    row_put_start(end, t, ix);
    ASSERT(key_prefix_end(end));
}

bool row_is_mixed(const struct table *t, const struct index *ix)
{
    return ix->primary && (t->n_levels > 0 || t->has_inner);
}

/* Reads a row's whole key; what is left belongs to others. want NULL: no column is wanted. */
static bool get_own(struct rd *r, const struct table *t, const bool *want, struct datum *slots,
                    struct arena *mem)
{
    const struct index *pk = &t->indexes[0];
    struct key_level first = level_at(t, 0);
    struct datum v;
    bool own;

    (void)key_get_id(r);
    own = key_get_id(r) == first.table && key_get_id(r) == first.index;
    for (size_t i = 0; own && i < pk->n_parts; i++) {
        uint16_t c = pk->parts[i].column;

        row_get_part(r, t->columns[c].type, pk->parts[i].dir, &v, mem);
        if (want != NULL && want[c])
            slots[c] = v;
        own = get_levels(r, t, i + 1);
    }
    return own && !r->bad;
}

bool row_is_of(const struct table *t, struct bytes key)
{
    struct rd r = rd_of(key);
    struct arena mem;
    bool own;

    arena_init(&mem, 0);
    own = get_own(&r, t, NULL, NULL, &mem) && rd_left(&r) == 0;
    arena_fini(&mem);
    return own;
}

/* Below `row`, the key of an ancestor's row, the table's rows all begin with the key in io_start.
 * Makes the span of the keys of `row` that lie on the same side of them as `key`. */
static bool span_beside(struct bytes row, struct bytes key, struct buf *io_start,
                        struct buf *out_end)
{
    if (bytes_cmp(key, buf_bytes(io_start)) < 0) {
        buf_assign(out_end, buf_bytes(io_start));
        buf_assign(io_start, row);
        return out_end->len <= TXN_KEY_MAX;
    }
    buf_assign(out_end, row);
    return key_prefix_end(io_start) && key_prefix_end(out_end);
}

/* Reads the parts of a key for as long as it may be a row of `t`. Returns how many it has read, and
 * stops behind the last of them. 0: the key is malformed, or outside the table's range. */
static size_t get_shared_parts(struct rd *r, const struct table *t, bool *out_all,
                               struct arena *mem)
{
    const struct index *pk = &t->indexes[0];
    struct key_level first = level_at(t, 0);
    struct datum v;

    (void)key_get_id(r);
    *out_all = false;
    if (key_get_id(r) != first.table || key_get_id(r) != first.index)
        return 0;
    for (size_t i = 0; i < pk->n_parts; i++) {
        struct rd levels;

        row_get_part(r, t->columns[pk->parts[i].column].type, pk->parts[i].dir, &v, mem);
        if (r->bad)
            return 0;
        levels = *r;
        if (!get_levels(&levels, t, i + 1))
            return i + 1;
        *r = levels;
    }
    *out_all = true;
    return pk->n_parts;
}

bool row_foreign_span(const struct table *t, struct bytes key, struct buf *out_start,
                      struct buf *out_end)
{
    struct rd r = rd_of(key);
    struct arena mem;
    struct bytes row;
    size_t n_parts;
    bool is_own_prefix;

    arena_init(&mem, 0);
    n_parts = get_shared_parts(&r, t, &is_own_prefix, &mem);
    arena_fini(&mem);
    if (n_parts == 0 || (is_own_prefix && rd_left(&r) == 0))
        return false;
    row = bytes_of(key.ptr, key.len - rd_left(&r));
    buf_assign(out_start, row);
    if (!is_own_prefix) {
        put_levels(out_start, t, n_parts);
        return span_beside(row, key, out_start, out_end);
    }
    buf_put_u8(out_start, 0x01); /* above the row and its versions, below its descendants */
    buf_assign(out_end, row);
    return key_prefix_end(out_end);
}

bool row_inner(const struct table *t, struct bytes key, struct key_level *out)
{
    struct rd r = rd_of(key);
    struct arena mem;
    bool own;

    arena_init(&mem, 0);
    own = get_own(&r, t, NULL, NULL, &mem) && rd_left(&r) > 0;
    arena_fini(&mem);
    if (!own)
        return false;
    out->table = (uint32_t)key_get_id(&r);
    out->index = (uint32_t)key_get_id(&r);
    return !r.bad;
}

void row_skip_levels(struct rd *r, const struct table *t, const struct index *ix, size_t i)
{
    if (!r->bad && ix->primary && !get_levels(r, t, i + 1))
        *r = (struct rd){.ptr = r->end, .end = r->end};
}

static bool is_own_row(void *table, struct bytes key, struct bytes value)
{
    (void)value;
    return row_is_of(table, key);
}

static bool skip_others(void *table, struct bytes key, struct buf *out_start, struct buf *out_end)
{
    return row_foreign_span(table, key, out_start, out_end);
}

void row_leave_out_others(struct txn_scan_options *o, const struct table *t, const struct index *ix)
{
    if (!row_is_mixed(t, ix))
        return;
    o->filter = is_own_row;
    o->skip = skip_others;
    o->filter_arg = (void *)(uintptr_t)t; /* only looked at */
}

static void put_parts(struct buf *out, const struct index *ix, const struct datum *row)
{
    for (size_t i = 0; i < ix->n_parts; i++)
        row_put_part(out, &row[ix->parts[i].column], ix->parts[i].dir);
}

void row_put_term(struct buf *out, const struct table *t, const struct index *ix,
                  const struct term *term)
{
    row_put_start(out, t, ix);
    key_put_int(out, term->code, KEY_ASC);
    if (term->code < TERM_HASH_MIN)
        key_put_bytes(out, term->word, KEY_ASC);
}

struct term row_get_term(struct rd *r, struct arena *mem)
{
    struct term term = {.code = key_get_int(r, KEY_ASC)};

    if (term.code < TERM_HASH_MIN)
        term.word = key_get_bytes(r, KEY_ASC, mem);
    return term;
}

/* Appends the primary key where the entry has it, and checks the length. */
static enum status finish_key(struct buf *out, const struct table *t, const struct index *ix,
                              const struct datum *row, struct err *err)
{
    if (row_key_has_pk(ix, row))
        put_parts(out, &t->indexes[0], row);
    if (out->len > TXN_KEY_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "index row size %zu exceeds maximum %d for index \"%s\"", out->len,
                       TXN_KEY_MAX, ix->name);
    return ST_OK;
}

enum status row_term_key(struct buf *out, const struct table *t, const struct index *ix,
                         const struct term *term, const struct datum *row, struct err *err)
{
    row_put_term(out, t, ix, term);
    return finish_key(out, t, ix, row, err);
}

enum status row_key(struct buf *out, const struct table *t, const struct index *ix,
                    const struct datum *row, struct err *err)
{
    if (index_is_inverted(ix)) {
        uint8_t longest[TERM_WORD_MAX];

        memset(longest, 'a', sizeof longest);
        return row_term_key(out, t, ix, &(struct term){.word = bytes_of(longest, sizeof longest)},
                            row, err);
    }
    row_put_start(out, t, ix);
    for (size_t i = 0; i < ix->n_parts; i++)
        row_put_next(out, t, ix, i, &row[ix->parts[i].column]);
    return finish_key(out, t, ix, row, err);
}

bool row_index_covers(const struct table *t, const struct index *ix, uint16_t column)
{
    if (ix->primary)
        return t->columns[column].computed_sql == NULL;
    return index_has_part(ix, column) || table_column_in_pk(t, column) ||
           index_includes(ix, column);
}

/* Is the column a field of the entry's value? The key holds the rest. */
static bool value_has_column(const struct table *t, const struct index *ix, uint16_t column)
{
    bool exact = row_key_exact(t->columns[column].type);

    if (ix->primary)
        return t->columns[column].computed_sql == NULL && (!exact || !index_has_part(ix, column));
    if (index_has_part(ix, column) && !index_is_inverted(ix))
        return !exact;
    if (table_column_in_pk(t, column))
        return ix->unique || !exact;
    return index_includes(ix, column);
}

static void put_packed(struct buf *out, const struct datum *v)
{
    struct buf wire = {0};

    type_ops(v->type)->pack(v, &wire);
    buf_put_bytes(out, buf_bytes(&wire));
    buf_fini(&wire);
}

static void put_field(struct buf *out, uint32_t column_id, const struct datum *v)
{
    enum field_kind kind = kind_of(v->type);
    uint64_t bits;

    buf_put_varint(out, ((uint64_t)column_id << FIELD_KIND_BITS) | (unsigned)kind);
    switch (kind) {
    case FIELD_INT:
        bits = v->type == TYPE_BOOL ? (uint64_t)v->b : (uint64_t)v->i;
        /* zigzag: small negative numbers stay short */
        buf_put_varint(out, (bits << 1) ^ (uint64_t)((int64_t)bits >> 63));
        return;
    case FIELD_DOUBLE:
        memcpy(&bits, &v->d, sizeof bits);
        buf_put_u64(out, bits);
        return;
    case FIELD_BYTES:
        if (type_ops(v->type)->form == FORM_BYTES)
            buf_put_bytes(out, v->s);
        else
            put_packed(out, v);
        return;
    }
}

static void put_image_fields(struct buf *out, const struct table *t, const struct index *ix,
                             const struct datum *row)
{
    for (const uint16_t *c = t->places; c < t->places + t->original->n_columns; c++) {
        if (!row[*c].null && value_has_column(t, ix, *c))
            put_field(out, t->columns[*c].id, &row[*c]);
    }
}

void row_value(struct buf *out, const struct table *t, const struct index *ix,
               const struct datum *row)
{
    buf_put_u8(out, ROW_FORMAT);
    buf_put_varint(out, t->version);
    if (t->original != NULL) {
        put_image_fields(out, t, ix, row);
        return;
    }
    for (uint16_t c = 0; c < t->n_columns; c++) {
        if (!row[c].null && value_has_column(t, ix, c))
            put_field(out, t->columns[c].id, &row[c]);
    }
}

static enum status damaged(struct err *err, const struct table *t, const char *what)
{
    return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED, "table \"%s\": %s", t->name, what);
}

/* A reader whose address goes to no other file can stay in registers: so this and take_raw() work on copies or in place. */
static inline uint64_t long_varint(struct rd *r)
{
    struct rd copy = *r;
    uint64_t v = rd_varint(&copy);

    r->ptr = copy.ptr;
    r->bad = copy.bad;
    return v;
}

static inline struct bytes take_raw(struct rd *r, size_t len)
{
    r->bad |= rd_left(r) < len;
    if (r->bad)
        return bytes_of(NULL, 0);
    r->ptr += len;
    return bytes_of(r->ptr - len, len);
}

/* Most varints of a row are one byte, and nearly all others two or three. */
static inline uint64_t varint(struct rd *r)
{
    const uint8_t *p = r->ptr;
    uint64_t v;

    if (p < r->end && p[0] < 0x80)
        return *r->ptr++;
    if (rd_left(r) < 3 || (p[1] >= 0x80 && p[2] >= 0x80))
        return long_varint(r);
    v = (p[0] & 0x7fu) | (p[1] & 0x7fu) << 7;
    r->ptr += p[1] < 0x80 ? 2 : 3;
    return p[1] < 0x80 ? v : v | (uint64_t)p[2] << 14;
}

static inline struct bytes content(struct rd *r)
{
    return take_raw(r, (size_t)varint(r));
}

/* Reads one field's content; the column's type says what it must be. */
static inline __attribute__((always_inline)) enum status
get_field(struct rd *r, unsigned kind, const struct table *t, const struct column *c,
          struct datum *out, struct arena *mem, struct err *err)
{
    uint64_t bits;
    struct bytes s;

    if (kind != (unsigned)kind_of(c->type))
        return damaged(err, t, "a stored field does not match the type of its column");
    datum_set_null(out, c->type);
    out->null = false;
    if (kind == FIELD_INT) {
        bits = varint(r);
        bits = (bits >> 1) ^ (~(bits & 1) + 1);
        if (c->type == TYPE_BOOL)
            out->b = bits != 0;
        else
            out->i = (int64_t)bits;
    } else if (kind == FIELD_DOUBLE) {
        s = take_raw(r, sizeof bits);
        bits = r->bad ? 0 : rd_u64(&(struct rd){s.ptr, s.ptr + s.len, false});
        memcpy(&out->d, &bits, sizeof bits);
    } else {
        s = content(r);
        if (r->bad)
            return damaged(err, t, "a stored row is truncated");
        if (type_ops(c->type)->unpack != NULL)
            return type_ops(c->type)->unpack(s, mem, out, err);
        out->s = s;
    }
    return r->bad ? damaged(err, t, "a stored row is truncated") : ST_OK;
}

static bool skip_field(struct rd *r, unsigned kind)
{
    if (kind == FIELD_INT)
        (void)varint(r);
    else if (kind == FIELD_DOUBLE)
        (void)take_raw(r, sizeof(double));
    else if (kind == FIELD_BYTES)
        (void)content(r);
    else
        return false;
    return !r->bad;
}

/* Columns that the table has got since the row was written. */
static void put_missing(const struct table *t, uint64_t version, const bool *want, size_t n_columns,
                        struct datum *slots)
{
    for (size_t c = 0; c < n_columns; c++) {
        if (want[c] && t->columns[c].missing != NULL && version < t->columns[c].since)
            slots[c] = *t->columns[c].missing;
    }
}

/* Fields come in order of column position; ids grow with it, so one walk serves both. It ends behind the last column
 * that is wanted. */
static inline __attribute__((always_inline)) enum status
decode_value(const struct table *t, struct bytes value, const bool *want, size_t n_columns,
             struct datum *slots, struct arena *mem, struct err *err)
{
    struct rd r = rd_of(value);
    uint64_t format = varint(&r); /* one byte */
    uint64_t version = varint(&r);
    size_t c = 0;

    if (r.bad || format != ROW_FORMAT)
        return damaged(err, t, "a row has an unknown format");
    if (version < t->missing_until)
        put_missing(t, version, want, n_columns, slots);
    while (rd_left(&r) > 0) {
        uint64_t tag = varint(&r);
        uint64_t id = tag >> FIELD_KIND_BITS;
        unsigned kind = (unsigned)(tag & ((1u << FIELD_KIND_BITS) - 1));

        while (c < n_columns && t->columns[c].id < id)
            c++;
        if (c == n_columns)
            return r.bad ? damaged(err, t, "a stored row is truncated") : ST_OK;
        if (t->columns[c].id == id && want[c]) {
            enum status st = get_field(&r, kind, t, &t->columns[c], &slots[c], mem, err);

            if (st != ST_OK)
                return st;
        } else if (!skip_field(&r, kind)) {
            return damaged(err, t, "a stored row is truncated or has a field of an unknown kind");
        }
    }
    return ST_OK;
}

/* The same for an image whose columns are in another order than the fields. */
static enum status decode_reordered(const struct table *t, struct bytes value, const bool *want,
                                    struct datum *slots, struct arena *mem, struct err *err)
{
    const struct table *original = t->original;
    bool *wanted = arena_alloc(mem, original->n_columns);
    struct datum *row = arena_alloc(mem, original->n_columns * sizeof *row);
    size_t last = t->n_columns - 1;
    enum status st;

    for (size_t i = 0; i < original->n_columns; i++) {
        wanted[i] = want[t->places[i]];
        row[i] = wanted[i] ? slots[t->places[i]] : datum_null(TYPE_UNKNOWN);
    }
    st = decode_value(original, value, wanted, original->n_columns, row, mem, err);
    for (size_t i = 0; i < original->n_columns; i++) {
        if (wanted[i])
            slots[t->places[i]] = row[i];
    }
    if (want[last])
        slots[last] = *t->columns[last].missing;
    return st;
}

struct bytes row_value_fields(struct bytes value)
{
    struct rd r = rd_of(value);

    (void)rd_u8(&r);
    (void)varint(&r);
    return bytes_of(r.ptr, rd_left(&r));
}

/* How many leading parts of the index lead to all of them that are wanted. */
static size_t parts_wanted(const struct index *ix, const bool *want)
{
    size_t n = ix->n_parts;

    while (n > 0 && !want[ix->parts[n - 1].column])
        n--;
    return n;
}

static enum status decode_parts(struct rd *r, const struct table *t, const struct index *ix,
                                size_t n_parts, const bool *want, struct datum *slots,
                                struct arena *mem, struct err *err)
{
    struct datum v;

    for (size_t i = 0; i < n_parts; i++) {
        uint16_t c = ix->parts[i].column;

        row_get_part(r, t->columns[c].type, ix->parts[i].dir, want[c] ? &slots[c] : &v, mem);
    }
    return r->bad ? damaged(err, t, "a key is malformed") : ST_OK;
}

static enum status decode_key(const struct table *t, const struct index *ix, struct bytes key,
                              const bool *want, struct datum *slots, struct arena *mem,
                              struct err *err)
{
    const struct index *primary = &t->indexes[0];
    struct rd r = rd_of(key);
    size_t n_own = parts_wanted(ix, want);
    size_t n_primary = ix->primary ? 0 : parts_wanted(primary, want);
    bool whole = n_own == ix->n_parts;
    enum status st = ST_OK;

    if (n_primary > 0)
        n_own = ix->n_parts;
    if (n_own == 0)
        return ST_OK;
    if (ix->primary && t->n_levels > 0)
        return get_own(&r, t, want, slots, mem) && rd_left(&r) == 0
                   ? ST_OK
                   : damaged(err, t, "a key does not belong to the interleaved table");
    (void)key_get_id(&r);
    if (key_get_id(&r) != t->id || key_get_id(&r) != ix->id || r.bad)
        return damaged(err, t, "a key does not belong to the index");
    if (index_is_inverted(ix))
        (void)row_get_term(&r, mem);
    else
        TRY(decode_parts(&r, t, ix, n_own, want, slots, mem, err));
    if (n_primary > 0 && (!ix->unique || rd_left(&r) > 0)) {
        TRY(decode_parts(&r, t, primary, n_primary, want, slots, mem, err));
        whole = n_primary == primary->n_parts;
    } else {
        whole = whole && ix->primary;
    }
    if (whole && rd_left(&r) > 0)
        return damaged(err, t, "a key has trailing bytes after its last column");
out:
    return st;
}

enum status row_decode(const struct table *t, const struct index *ix, struct bytes key,
                       struct bytes value, const bool *want, struct datum *slots, struct arena *mem,
                       struct err *err)
{
    size_t n_columns = 0; /* up to the last that is wanted */
    enum status st = ST_OK;

    for (size_t c = 0; c < t->n_columns; c++) {
        if (!want[c])
            continue;
        datum_set_null(&slots[c], t->columns[c].type);
        n_columns = c + 1;
    }
    TRY(decode_key(t, ix, key, want, slots, mem, err));
    if (t->reordered)
        return decode_reordered(t, value, want, slots, mem, err);
    TRY(decode_value(t, value, want, n_columns, slots, mem, err));
out:
    return st;
}

enum status row_entry_pk(const struct table *t, const struct index *ix, struct bytes entry,
                         struct arena *mem, struct buf *out, struct err *err)
{
    struct rd r = rd_of(entry);
    struct datum v;

    if (t->n_levels > 0) /* the parts stand there, but a row's key has more between them */
        return ST_NOTFOUND;
    for (int i = 0; i < 3; i++)
        (void)key_get_id(&r);
    if (index_is_inverted(ix))
        (void)row_get_term(&r, mem);
    for (size_t i = 0; !index_is_inverted(ix) && i < ix->n_parts; i++)
        row_get_part(&r, t->columns[ix->parts[i].column].type, ix->parts[i].dir, &v, mem);
    if (r.bad)
        return damaged(err, t, "a key is malformed");
    if (rd_left(&r) == 0)
        return ST_NOTFOUND;
    buf_reset(out);
    row_put_prefix(out, t->id, t->indexes[0].id);
    buf_put(out, r.ptr, rd_left(&r));
    return ST_OK;
}
