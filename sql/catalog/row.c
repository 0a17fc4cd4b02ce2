#include "sql/catalog/row.h"

#include "base/check.h"
#include "base/mutant.h"
#include "base/reason.h"
#include "sql/catalog/index_collations.h"
#include "sql/catalog/row_copy.h"
#include "sql/catalog/row_levels.h"
#include "sql/catalog/terms.h"
#include "sql/types/type_ops.h"

/* How a field's content is laid out; stands in the low bits of its tag. */
enum field_kind { FIELD_INT = 0, FIELD_DOUBLE = 1, FIELD_BYTES = 2 };
enum { FIELD_KIND_BITS = 2 };
/* The tag of an integer in column 0. No table has that column, so row_decode() passes it. */
enum { ROW_FORMAT_STAMP = 0 };
_Static_assert((int)ROW_COPY_TAG == (int)FIELD_BYTES, "a copy is a field of bytes in column 0");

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
    return !type_key_is_inexact(type);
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

void row_put_start(struct buf *out, const struct table *t, const struct index *ix)
{
    const struct key_level first = row_level_at(t, ix, 0);

    row_put_prefix(out, first.table, first.index);
}

static __attribute__((noinline)) void put_collated(struct buf *out, const struct index *ix,
                                                   size_t i, const struct datum *v)
{
    struct datum collated = datum_collated(*v, index_collator(ix, i));

    row_put_part(out, &collated, ix->parts[i].dir);
}

void row_put_next(struct buf *out, const struct table *t, const struct index *ix, size_t i,
                  const struct datum *v)
{
    if (index_is_hash(ix))
        key_put_int(out, term_of_hashed_value(v).code, KEY_ASC);
    else if (ix->collations != NULL)
        put_collated(out, ix, i, v);
    else
        row_put_part(out, v, ix->parts[i].dir);
    if (index_n_levels(t, ix) > 0)
        row_put_levels(out, t, ix, i + 1);
}

void row_put_next_code(struct buf *out, const struct table *t, const struct index *ix, size_t i,
                       struct bytes code)
{
    buf_put(out, code.ptr, code.len);
    if (index_n_levels(t, ix) > 0)
        row_put_levels(out, t, ix, i + 1);
}

void row_put_range(struct buf *start, struct buf *end, const struct table *t,
                   const struct index *ix)
{
    row_put_start(start, t, ix);
    row_put_start(end, t, ix);
    ASSERT(key_prefix_end(end));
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

/* The bytes that the ids in a key take beyond one each: see txn/key_slack.h. The levels of a
 * secondary index do not count at all, so that it accepts the same rows in either layout. */
static size_t id_excess(const struct table *t, const struct index *ix)
{
    size_t n_levels = index_n_levels(t, ix), n;
    struct buf ids = {0};

    for (size_t i = 0; i < n_levels; i++) {
        key_put_id(&ids, t->levels[i].table);
        key_put_id(&ids, t->levels[i].index);
    }
    key_put_id(&ids, t->id);
    key_put_id(&ids, ix->id);
    n = ids.len - 2 * (ix->primary ? n_levels + 1 : 1);
    buf_fini(&ids);
    return n;
}

/* Appends the primary key where the entry has it, and checks the length. */
static enum status finish_key(struct buf *out, const struct table *t, const struct index *ix,
                              const struct datum *row, struct err *err)
{
    if (index_is_stale(ix) && !MUTATED(stale_index_is_written)) /* L3 */
        return index_refuse_stale(t, ix, err);
    if (row_key_has_pk(ix, row))
        put_parts(out, &t->indexes[0], row);
    if (out->len > TXN_KEY_MAX && out->len - id_excess(t, ix) > TXN_KEY_MAX)
        return err_set_for(err, REASON_INDEX_ROW_TOO_LARGE, ST_REJECT,
                           SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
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
        return !exact || (ix->collations != NULL && index_has_sort_key_of(ix, column));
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

/* The readers of a value take a position and return the next one, or NULL if it is malformed.
 * Unlike a struct rd, a position stays in a register. */

static __attribute__((noinline)) const uint8_t *long_varint(const uint8_t *at, const uint8_t *end,
                                                            uint64_t *out)
{
    struct rd r = {at, end, false};

    *out = rd_varint(&r);
    return r.bad ? NULL : r.ptr;
}

/* A varint of 2 to 8 bytes is decoded from one word, without a branch on its length. */
static inline const uint8_t *get_varint(const uint8_t *at, const uint8_t *end, uint64_t *out)
{
    uint64_t word = 0, stops = 0, v;

    if (at < end && *at < 0x80) {
        *out = *at;
        return at + 1;
    }
    if ((size_t)(end - at) >= sizeof word) {
        memcpy(&word, at, sizeof word);
        word = le64toh(word);
        stops = ~word & 0x8080808080808080u;
    }
    if (stops == 0) {
        at = long_varint(at, end, &v);
        *out = v;
        return at;
    }
    word &= stops ^ (stops - 1);
    word = (word & 0x007f007f007f007fu) | (word & 0x7f007f007f007f00u) >> 1;
    word = (word & 0x00003fff00003fffu) | (word & 0x3fff00003fff0000u) >> 2;
    *out = (word & 0x000000000fffffffu) | (word & 0x0fffffff00000000u) >> 4;
    return at + __builtin_ctzll(stops) / 8 + 1;
}

/* Passes a field's content. *out is the number of a FIELD_INT; for the other kinds it is the length
 * of the content, which ends at the returned position. */
static inline const uint8_t *get_content(const uint8_t *at, const uint8_t *end, unsigned kind,
                                         uint64_t *out)
{
    if (kind == FIELD_INT)
        return get_varint(at, end, out);
    if (kind == FIELD_BYTES)
        at = get_varint(at, end, out);
    else if (kind == FIELD_DOUBLE)
        *out = sizeof(double);
    else
        return NULL;
    return at == NULL || *out > (size_t)(end - at) ? NULL : at + *out;
}

/* Makes a datum of what get_content() returned. *io_slot is a datum of the column's type. */
static inline enum status set_field(const struct table *t, unsigned kind, uint64_t content,
                                    const uint8_t *behind, struct datum *io_slot, struct arena *mem,
                                    struct err *err)
{
    enum sql_type type = io_slot->type;

    if (kind != (unsigned)kind_of(type))
        return damaged(err, t, "a stored field does not match the type of its column");
    io_slot->null = false;
    if (kind == FIELD_INT && type == TYPE_BOOL) {
        io_slot->b = content != 0;
    } else if (kind == FIELD_INT) {
        io_slot->i = (int64_t)((content >> 1) ^ (~(content & 1) + 1));
    } else if (kind == FIELD_DOUBLE) {
        uint64_t bits = rd_u64(&(struct rd){behind - content, behind, false});

        memcpy(&io_slot->d, &bits, sizeof bits);
    } else if (type_ops(type)->unpack != NULL) {
        return type_ops(type)->unpack(bytes_of(behind - content, content), mem, io_slot, err);
    } else {
        io_slot->s = bytes_of(behind - content, content);
    }
    return ST_OK;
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
static enum status decode_value(const struct table *t, struct bytes value, const bool *want,
                                size_t n_columns, struct datum *slots, struct arena *mem,
                                struct err *err)
{
    const uint8_t *at = value.ptr, *end = at + value.len;
    const struct column *column = t->columns;
    uint64_t version, tag, content;
    size_t c = 0;

    if (value.len == 0 || *at != ROW_FORMAT || (at = get_varint(at + 1, end, &version)) == NULL)
        return damaged(err, t, "a row has an unknown format");
    if (version < t->missing_until)
        put_missing(t, version, want, n_columns, slots);
    while (c < n_columns && at < end) {
        unsigned kind;

        at = get_varint(at, end, &tag);
        if (at == NULL)
            return damaged(err, t, "a stored row is truncated");
        for (; column->id < tag >> FIELD_KIND_BITS; column++)
            if (++c == n_columns)
                return ST_OK;
        kind = (unsigned)(tag & ((1u << FIELD_KIND_BITS) - 1));
        at = get_content(at, end, kind, &content);
        if (at == NULL)
            return damaged(err, t, "a stored row is truncated or has a field of an unknown kind");
        if (column->id != tag >> FIELD_KIND_BITS)
            continue;
        if (want[c]) {
            enum status st;

            datum_set_null(&slots[c], column->type);
            st = set_field(t, kind, content, at, &slots[c], mem, err);
            if (st != ST_OK)
                return st;
        }
        column++;
        c++;
    }
    return ST_OK;
}

/* The same for an image whose columns are in another order than the fields. */
static __attribute__((noinline)) enum status decode_reordered(const struct table *t,
                                                              struct bytes value, const bool *want,
                                                              struct datum *slots,
                                                              struct arena *mem, struct err *err)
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

/* Reads the format, the table's version and a stamp or a copy, and returns the stamp or 0. */
static uint32_t read_head(struct rd *r)
{
    (void)rd_u8(r);
    (void)rd_varint(r);
    if (rd_left(r) == 0 || (*r->ptr != ROW_FORMAT_STAMP && *r->ptr != ROW_COPY_TAG))
        return 0;
    if (rd_u8(r) == ROW_FORMAT_STAMP)
        return (uint32_t)rd_varint(r);
    (void)rd_bytes(r);
    return 0;
}

struct bytes row_value_fields(struct bytes value)
{
    struct rd r = rd_of(value);

    (void)read_head(&r);
    return bytes_of(r.ptr, rd_left(&r));
}

uint32_t row_value_stamp(struct bytes value)
{
    struct rd r = rd_of(value);

    return read_head(&r);
}

void row_put_stamped(struct buf *out, struct bytes value, uint32_t stamp)
{
    const struct bytes fields = row_value_fields(value);
    struct rd r = rd_of(value);

    buf_put_u8(out, rd_u8(&r));
    buf_put_varint(out, rd_varint(&r));
    buf_put_u8(out, ROW_FORMAT_STAMP);
    buf_put_varint(out, stamp);
    buf_put(out, fields.ptr, fields.len);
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

static __attribute__((noinline)) enum status decode_key(const struct table *t,
                                                        const struct index *ix, struct bytes key,
                                                        const bool *want, struct datum *slots,
                                                        struct arena *mem, struct err *err)
{
    const struct index *primary = &t->indexes[0];
    struct rd r = rd_of(key);
    size_t n_own = parts_wanted(ix, want);
    /* The value of a unique entry has the primary key, and is quicker to read. */
    size_t n_primary = ix->primary || ix->unique ? 0 : parts_wanted(primary, want);
    bool whole = n_own == ix->n_parts;
    enum status st = ST_OK;

    if (n_primary > 0)
        n_own = ix->n_parts;
    if (n_own == 0)
        return ST_OK;
    if (index_n_levels(t, ix) > 0) {
        whole = true;
        if (!row_get_leveled(&r, t, ix, ix->n_parts, want, slots, mem))
            return damaged(err, t, "a key does not belong to the interleaved table");
    } else {
        (void)key_get_id(&r);
        if (key_get_id(&r) != t->id || key_get_id(&r) != ix->id || r.bad)
            return damaged(err, t, "a key does not belong to the index");
        if (index_is_inverted(ix))
            (void)row_get_term(&r, mem);
        else
            TRY(decode_parts(&r, t, ix, n_own, want, slots, mem, err));
    }
    if (n_primary > 0) {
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
    size_t n_columns = t->n_columns; /* up to the last that is wanted */
    enum status st = ST_OK;

    while (n_columns > 0 && !want[n_columns - 1])
        n_columns--;
    for (size_t c = 0; c < n_columns; c++)
        if (want[c])
            datum_set_null(&slots[c], t->columns[c].type);
    if (!ix->primary || parts_wanted(ix, want) > 0)
        TRY(decode_key(t, ix, key, want, slots, mem, err));
    if (t->reordered)
        return decode_reordered(t, value, want, slots, mem, err);
    return decode_value(t, value, want, n_columns, slots, mem, err);
out:
    return st;
}

enum status row_entry_pk(const struct table *t, const struct index *ix, struct bytes entry,
                         struct arena *mem, struct buf *out, struct err *err)
{
    struct rd r = rd_of(entry);
    struct datum v;
    size_t table_len; /* of the database and table ids, with which the row's key begins too */

    /* The key of an interleaved row has more between the parts than the entry has. */
    if (ix->unique || t->n_levels > 0)
        return ST_NOTFOUND;
    (void)key_get_id(&r);
    (void)key_get_id(&r);
    table_len = entry.len - rd_left(&r);
    (void)key_get_id(&r);
    if (index_is_inverted(ix))
        (void)row_get_term(&r, mem);
    for (size_t i = 0; !index_is_inverted(ix) && i < ix->n_parts; i++)
        row_get_part(&r, t->columns[ix->parts[i].column].type, ix->parts[i].dir, &v, mem);
    if (r.bad)
        return damaged(err, t, "a key is malformed");
    if (rd_left(&r) == 0)
        return ST_NOTFOUND;
    buf_assign(out, bytes_of(entry.ptr, table_len));
    key_put_id(out, t->indexes[0].id);
    buf_put(out, r.ptr, rd_left(&r));
    return ST_OK;
}
