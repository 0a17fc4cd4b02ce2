#include "sql/types/record.h"

#include <ctype.h>
#include <string.h>

#include "base/check.h"
#include "base/text.h"
#include "sql/limits.h"
#include "sql/types/array.h"
#include "sql/types/cast.h"
#include "sql/types/composite.h"
#include "sql/types/record_origin.h"
#include "sql/types/type_ops.h"

enum {
    RECORD_FORMAT = 1,
    DEPTH_AT = 1,
    REORDERED = 1 << 30,       /* is added to the number of fields: see record_origin.h */
    SMALL_RECORD_BYTES = 1024, /* such a record is encoded on the stack */
    /* Exceeds the four varints of a field, a fixed-size value and what buf_reserve() asks for. */
    FIELD_OVERHEAD_MAX = 58
};

/* How many records and arrays lie inside each other in this value. */
static unsigned depth_of(const struct datum *d, struct arena *mem)
{
    struct array_iter it;
    struct datum item;
    unsigned depth = 0;

    if (d->null || !type_is_record(d->type))
        return !d->null && type_is_array(d->type);
    if (type_is_row(d->type))
        return d->s.ptr[DEPTH_AT];
    array_open(d, &it);
    while (array_next(&it, mem, &item)) {
        if (depth_of(&item, mem) > depth)
            depth = depth_of(&item, mem);
    }
    return depth + 1;
}

/* Returns an upper bound of a field's encoded size, or SMALL_RECORD_BYTES if none is known. */
static size_t field_size_max(const struct record_field *f)
{
    size_t size = FIELD_OVERHEAD_MAX + f->name.len;

    if (f->value.null)
        return size;
    switch (type_ops(f->value.type)->form) {
    case FORM_INT:
    case FORM_BOOL:
    case FORM_DOUBLE:
        return size;
    case FORM_BYTES:
        return size + f->value.s.len;
    case FORM_NUMERIC:
    case FORM_INLINE:
        break;
    }
    return SMALL_RECORD_BYTES;
}

/* Checks that a record of this size, whose fields are nested `depth` levels deep, may be made. */
static enum status check_size(size_t len, unsigned depth, const struct func_env *env,
                              const struct arena *mem, struct err *err)
{
    enum status st = env != NULL ? limit_room(mem, len, err) : ST_OK;

    /* Each level doubles the quotes of those inside it, and output functions cannot fail. */
    return st == ST_OK && env != NULL ? limit_length(env, (uint64_t)len << depth, err) : st;
}

/* The declaration is in the upper halves of the two numbers, which are 0 in a stored value. */
static inline void put_type(struct buf *out, const struct record_field *f)
{
    uint64_t flags = (uint64_t)f->decl.collation << 1 | f->decl.domain_items;

    buf_put_varint(out, (uint64_t)f->decl.domain << 32 | type_oid(f->value.type));
    buf_put_varint(out, flags << 32 | ((uint32_t)f->typmod + 1));
}

static inline void take_type(uint64_t type, uint64_t typmod, struct record_field *out)
{
    out->value = (struct datum){.type = type_by_oid((uint32_t)type)};
    out->typmod = (int32_t)((uint32_t)typmod - 1);
    out->decl = (struct type_decl){.domain = (uint32_t)(type >> 32),
                                   .collation = (uint32_t)(typmod >> 33),
                                   .domain_items = (typmod >> 32 & 1) != 0};
}

enum status record_make(const struct record_field *fields, size_t n, const struct func_env *env,
                        struct arena *mem, struct datum *out, struct err *err)
{
    uint8_t small[SMALL_RECORD_BYTES];
    struct buf made = {0};
    size_t size_max = FIELD_OVERHEAD_MAX;
    unsigned depth = 0;
    enum status st = ST_OK;

    for (size_t i = 0; i < n; i++) {
        unsigned inner = depth_of(&fields[i].value, mem);

        depth = inner > depth ? inner : depth;
        size_max += field_size_max(&fields[i]);
    }
    if (depth >= RECORD_DEPTH_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "row values are nested more than %d levels deep", RECORD_DEPTH_MAX);
    if (size_max <= sizeof small) /* so it never grows */
        made = (struct buf){.ptr = small, .cap = sizeof small};
    buf_put_u8(&made, RECORD_FORMAT);
    buf_put_u8(&made, (uint8_t)(depth + 1));
    buf_put_varint(&made, n);
    for (size_t i = 0; i < n; i++) {
        buf_put_bytes(&made, fields[i].name);
        put_type(&made, &fields[i]);
        array_put(&made, &fields[i].value);
        if (env != NULL && made.ptr != small)
            TRY(limit_value(env, mem, made.len, err));
    }
    TRY(check_size(made.len, depth, env, mem, err));
    *out = (struct datum){.type = TYPE_RECORD, .s = arena_copy(mem, buf_bytes(&made))};
out:
    if (made.ptr != small)
        buf_fini(&made);
    return st;
}

void record_open(const struct datum *record, struct record_iter *out)
{
    ASSERT(type_is_row(record->type) && !record->null);
    *out = (struct record_iter){.rest = rd_of(record->s)};
    (void)rd_raw(&out->rest, DEPTH_AT + 1);
    out->n = (size_t)(rd_varint(&out->rest) & ~(uint64_t)REORDERED);
}

bool record_is_reordered(const struct datum *record)
{
    struct rd r = rd_of(record->s);

    (void)rd_raw(&r, DEPTH_AT + 1);
    return (rd_varint(&r) & REORDERED) != 0;
}

void record_mark_reordered(struct datum *io, struct arena *mem)
{
    struct record_iter it;
    struct buf made = {0};

    if (io->null || record_is_reordered(io))
        return;
    record_open(io, &it);
    buf_put(&made, io->s.ptr, DEPTH_AT + 1);
    buf_put_varint(&made, it.n | REORDERED);
    buf_put(&made, it.rest.ptr, rd_left(&it.rest));
    io->s = buf_finish_bytes(&made, mem);
}

bool record_next(struct record_iter *it, struct arena *mem, struct record_field *out)
{
    uint64_t type;
    bool good;

    if (it->at == it->n)
        return false;
    it->at++;
    out->name = rd_bytes(&it->rest);
    type = rd_varint(&it->rest);
    take_type(type, rd_varint(&it->rest), out);
    good = array_take(&it->rest, mem, &out->value);
    ASSERT(good);
    return true;
}

/* Returns the encoded name, type and typmod of the next field. */
static inline struct bytes read_heading(struct record_iter *it)
{
    const uint8_t *start = it->rest.ptr;

    (void)rd_bytes(&it->rest);  /* name */
    (void)rd_varint(&it->rest); /* type */
    (void)rd_varint(&it->rest); /* typmod */
    return bytes_of(start, (size_t)(it->rest.ptr - start));
}

static inline void skip_value(struct record_iter *it)
{
    uint64_t len = rd_varint(&it->rest); /* as array_put() writes it */

    (void)rd_raw(&it->rest, len > 0 ? (size_t)(len - 1) : 0);
}

void record_skip(struct record_iter *it, size_t n)
{
    for (; n > 0 && it->at < it->n; n--, it->at++) {
        (void)read_heading(it);
        skip_value(it);
    }
}

bool record_find_field(const struct datum *record, struct bytes name, struct record_place *out)
{
    struct record_iter it;

    for (record_open(record, &it); it.at < it.n; it.at++) {
        struct bytes own = rd_bytes(&it.rest);
        uint64_t type = rd_varint(&it.rest), typmod = rd_varint(&it.rest);
        const uint8_t *value = it.rest.ptr;

        skip_value(&it);
        if (!bytes_eq(own, name))
            continue;
        *out = (struct record_place){.field.name = own,
                                     .number = it.at,
                                     .before =
                                         bytes_of(record->s.ptr, (size_t)(value - record->s.ptr)),
                                     .after = bytes_of(it.rest.ptr, rd_left(&it.rest))};
        take_type(type, typmod, &out->field);
        out->field.value.null = true;
        return true;
    }
    return false;
}

enum status record_replace_field(const struct datum *record, const struct record_place *place,
                                 const struct func_env *env, struct arena *mem, struct datum *out,
                                 struct err *err)
{
    const struct record_field *field = &place->field;
    uint8_t small[SMALL_RECORD_BYTES];
    struct buf made = {.ptr = small, .cap = sizeof small};
    enum status st;

    /* A nested value may change the record's depth. */
    if (type_is_record(field->value.type) || type_is_array(field->value.type) ||
        record->s.len + field_size_max(field) > sizeof small) {
        size_t n;
        struct record_field *fields = record_fields(record, mem, &n);
        const bool is_reordered = record_is_reordered(record);

        fields[place->number] = *field;
        st = record_make(fields, n, env, mem, out, err);
        if (st == ST_OK && is_reordered)
            record_mark_reordered(out, mem);
        return st;
    }
    buf_put(&made, place->before.ptr, place->before.len);
    array_put(&made, &field->value);
    buf_put(&made, place->after.ptr, place->after.len);
    st = check_size(made.len, small[DEPTH_AT] - 1u, env, mem, err);
    if (st == ST_OK)
        *out = (struct datum){.type = TYPE_RECORD, .s = arena_copy(mem, buf_bytes(&made))};
    return st;
}

bool record_same_shape(const struct datum *a, const struct datum *b)
{
    struct record_iter x, y;

    record_open(a, &x);
    record_open(b, &y);
    for (; x.n == y.n && x.at < x.n; x.at++) {
        if (!bytes_eq(read_heading(&x), read_heading(&y)))
            return false;
        skip_value(&x);
        skip_value(&y);
    }
    return x.n == y.n;
}

struct record_field *record_fields(const struct datum *record, struct arena *mem, size_t *out_n)
{
    struct record_field *fields;
    struct record_iter it;

    record_open(record, &it);
    fields = arena_alloc(mem, (it.n + 1) * sizeof *fields);
    while (record_next(&it, mem, &fields[it.at]))
        ;
    *out_n = it.n;
    return fields;
}

static bool is_sound(struct bytes in, unsigned depth_max, struct arena *mem);

static bool field_is_sound(const struct datum *d, unsigned depth_max, struct arena *mem)
{
    if (!d->null && type_is_row(d->type))
        return is_sound(d->s, depth_max, mem);
    return d->null || !type_is_array(d->type) || array_check(d->type, d->s, mem, NULL) == ST_OK;
}

static bool is_sound(struct bytes in, unsigned depth_max, struct arena *mem)
{
    struct rd r = rd_of(in);
    uint8_t format = rd_u8(&r), depth = rd_u8(&r);
    uint64_t n = rd_varint(&r) & ~(uint64_t)REORDERED;
    bool good = format == RECORD_FORMAT && depth > 0 && depth <= depth_max;

    for (; good && n > 0; n--) {
        struct datum value = {0};

        (void)rd_bytes(&r);
        value.type = type_by_oid((uint32_t)rd_varint(&r));
        (void)rd_varint(&r);
        good = array_take(&r, mem, &value) && field_is_sound(&value, depth - 1u, mem);
    }
    return good && !r.bad && rd_left(&r) == 0;
}

bool record_is_sound(struct bytes in, struct arena *mem)
{
    return is_sound(in, RECORD_DEPTH_MAX, mem);
}

static enum status record_unpack(struct bytes in, struct arena *mem, struct datum *out,
                                 struct err *err)
{
    out->s = in;
    return record_is_sound(in, mem)
               ? ST_OK
               : err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED, "a composite value is damaged");
}

static enum status record_in(const struct type_input *in, struct datum *out, struct err *err)
{
    if (type_is_composite(out->type))
        return composite_input(in, out, err);
    return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                   "input of anonymous composite types is not implemented");
}

static void put_field(struct bytes text, struct buf *out)
{
    bool quoted = text.len == 0;

    for (size_t i = 0; i < text.len && !quoted; i++)
        quoted = isspace(text.ptr[i]) || memchr("(),\"\\", text.ptr[i], 5) != NULL;
    buf_put(out, "\"", quoted);
    for (size_t i = 0; i < text.len; i++) {
        if (text.ptr[i] == '"' || text.ptr[i] == '\\')
            buf_put_u8(out, text.ptr[i]);
        buf_put_u8(out, text.ptr[i]);
    }
    buf_put(out, "\"", quoted);
}

static struct bytes record_out(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    struct record_iter it;
    struct record_field f;
    struct buf out = {0};

    record_open(d, &it);
    buf_put_u8(&out, '(');
    while (record_next(&it, mem, &f)) {
        buf_put(&out, ",", it.at > 1);
        if (!f.value.null)
            put_field(datum_output(&f.value, env, mem), &out);
    }
    buf_put_u8(&out, ')');
    return buf_finish_bytes(&out, mem);
}

/* The number of fields; of each its type, its length (-1 is NULL) and its bytes. */
void record_send(const struct datum *d, const struct func_env *env, struct buf *out)
{
    struct record_iter it;
    struct record_field f;
    struct buf value = {0};
    struct arena mem;

    arena_init(&mem, 0);
    record_open(d, &it);
    put_be(out, it.n, 4);
    while (record_next(&it, &mem, &f)) {
        value.len = 0;
        if (!f.value.null)
            datum_send(&f.value, env, &value);
        put_be(out, type_oid(f.value.type), 4);
        put_be(out, f.value.null ? UINT32_MAX : value.len, 4);
        buf_put(out, value.ptr, value.len);
    }
    buf_fini(&value);
    arena_fini(&mem);
}

/* Has the type an order of its own? json has none. */
static bool is_ordered(enum sql_type t)
{
    return type_ops(t)->key_class != TYPE_UNKNOWN;
}

/* NULLs last. The binder refuses fields of different types, or without an order, where it can see them; here any order will do. */
static int field_cmp(const struct datum *a, const struct datum *b)
{
    if (a->null || b->null)
        return a->null - b->null;
    if (a->type != b->type && !(type_is_row(a->type) && type_is_row(b->type)))
        return a->type < b->type ? -1 : 1;
    return is_ordered(a->type) ? datum_cmp(a, b) : bytes_cmp(a->s, b->s);
}

static int record_cmp(const struct datum *a, const struct datum *b)
{
    struct record_iter x, y;
    struct record_field p, q;
    struct arena mem;
    int c = 0;

    arena_init(&mem, 0);
    record_open(a, &x);
    record_open(b, &y);
    while (c == 0 && record_next(&x, &mem, &p) && record_next(&y, &mem, &q))
        c = field_cmp(&p.value, &q.value);
    arena_fini(&mem);
    return c != 0 ? c : (x.n > y.n) - (x.n < y.n);
}

static uint64_t record_hash(const struct datum *d)
{
    struct record_iter it;
    struct record_field f;
    struct arena mem;
    uint64_t h = 1;

    arena_init(&mem, 0);
    record_open(d, &it);
    while (record_next(&it, &mem, &f)) {
        if (is_ordered(f.value.type))
            h = (h ^ datum_hash(&f.value)) * UINT64_C(0x9e3779b97f4a7c15) + 1;
    }
    arena_fini(&mem);
    return h ^ h >> 32;
}

/* In the order of record_cmp(), for records with the same types of fields. */
static void record_put_key(struct buf *out, const struct datum *d, enum key_dir dir)
{
    struct record_iter it;
    struct record_field f;
    struct buf order = {0};
    struct arena mem;

    arena_init(&mem, 0);
    record_open(d, &it);
    while (record_next(&it, &mem, &f)) {
        if (f.value.null)
            key_put_null(&order, KEY_ASC);
        else if (is_ordered(f.value.type))
            type_ops(f.value.type)->put_key(&order, &f.value, KEY_ASC);
        else
            key_put_bytes(&order, f.value.s, KEY_ASC);
    }
    key_put_bytes(out, buf_bytes(&order), dir);
    buf_fini(&order);
    arena_fini(&mem);
}

const struct type_ops type_record = {
    .info = {TYPE_RECORD, "record", 2249, -1, 'P'},
    .form = FORM_BYTES,
    .input = record_in,
    .output = record_out,
    .cmp = record_cmp,
    .hash = record_hash,
    .key_class = TYPE_RECORD,
    .key_inexact = true,
    .put_key = record_put_key,
    .get_key = key_skip_bytes,
    .unpack = record_unpack,
};
