/* boolean, smallint, integer, bigint. */
#include <ctype.h>
#include <string.h>
#include <strings.h>
#include <xxhash.h>

#include "sql/types/type_ops.h"

int int_cmp(const struct datum *a, const struct datum *b)
{
    return (a->i > b->i) - (a->i < b->i);
}

uint64_t int_hash(const struct datum *d)
{
    return XXH3_64bits(&d->i, sizeof d->i);
}

void int_put_key(struct buf *out, const struct datum *d, enum key_dir dir)
{
    key_put_int(out, d->i, dir);
}

void int_get_key(struct rd *r, enum key_dir dir, struct datum *out, struct arena *mem)
{
    (void)mem;
    out->i = key_get_int(r, dir);
}

static struct bytes int_out(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    char *end = (char *)arena_alloc(mem, 24) + 24;
    char *p = end;
    uint64_t u = d->i < 0 ? -(uint64_t)d->i : (uint64_t)d->i;

    (void)env;
    do {
        *--p = (char)('0' + u % 10);
        u /= 10;
    } while (u > 0);
    if (d->i < 0)
        *--p = '-';
    return bytes_of(p, (size_t)(end - p));
}

static enum status out_of_range(enum sql_type t, struct bytes text, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                   "value \"%.*s\" is out of range for type %s", (int)text.len,
                   (const char *)text.ptr, type_info(t)->name);
}

static enum status int_in(const struct type_input *in, struct datum *out, struct err *err)
{
    enum sql_type type = out->type;
    struct bytes t = text_trim(in->text);
    int bits = 8 * type_info(type)->wire_len;
    bool neg = t.len > 0 && t.ptr[0] == '-';
    uint64_t limit = ((uint64_t)1 << (bits - 1)) - (neg ? 0 : 1);
    uint64_t v = 0;
    size_t i = t.len > 0 && (t.ptr[0] == '-' || t.ptr[0] == '+');
    bool large = false;

    if (i == t.len)
        return type_bad_text(type, in->text, err);
    for (; i < t.len; i++) {
        unsigned digit = (unsigned)(t.ptr[i] - '0');

        if (digit > 9)
            return type_bad_text(type, in->text, err);
        if (v > (UINT64_MAX - digit) / 10)
            large = true;
        v = v * 10 + digit;
        large |= v > limit;
    }
    if (large)
        return out_of_range(type, in->text, err);
    out->i = (int64_t)(neg ? -v : v);
    return ST_OK;
}

static void int_send(const struct datum *d, struct buf *out)
{
    put_be(out, (uint64_t)d->i, type_info(d->type)->wire_len);
}

static enum status int_receive(struct bytes wire, struct arena *mem, struct datum *out,
                               struct err *err)
{
    int unused = 64 - 8 * (int)wire.len;

    (void)mem;
    (void)err;
    out->i = (int64_t)(get_be(wire) << unused) >> unused; /* with its sign */
    return ST_OK;
}

#define INT_OPS                                                                       \
    .form = FORM_INT, .input = int_in, .output = int_out, .send = int_send,           \
    .receive = int_receive, .cmp = int_cmp, .hash = int_hash, .key_class = TYPE_INT8, \
    .put_key = int_put_key, .get_key = int_get_key

const struct type_ops type_int2 = {
    .info = {TYPE_INT2, "smallint", 21, 2, 'N'}, .spellings = {"int2"}, INT_OPS};
const struct type_ops type_int4 = {
    .info = {TYPE_INT4, "integer", 23, 4, 'N'}, .spellings = {"int4", "int"}, INT_OPS};
const struct type_ops type_int8 = {
    .info = {TYPE_INT8, "bigint", 20, 8, 'N'}, .spellings = {"int8", "xid8"}, INT_OPS};

/* PostgreSQL takes any beginning of a word that is not ambiguous. */
static enum status bool_in(const struct type_input *in, struct datum *out, struct err *err)
{
    static const struct {
        const char *word;
        size_t least;
        bool value;
    } words[] = {{"true", 1, true}, {"false", 1, false}, {"yes", 1, true}, {"no", 1, false},
                 {"on", 2, true},   {"off", 2, false},   {"1", 1, true},   {"0", 1, false}};
    struct bytes t = text_trim(in->text);

    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (t.len >= words[i].least && t.len <= strlen(words[i].word) &&
            strncasecmp((const char *)t.ptr, words[i].word, t.len) == 0) {
            out->b = words[i].value;
            return ST_OK;
        }
    }
    return type_bad_text(TYPE_BOOL, in->text, err);
}

static struct bytes bool_out(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    (void)env;
    (void)mem;
    return bytes_str(d->b ? "t" : "f");
}

static void bool_send(const struct datum *d, struct buf *out)
{
    buf_put_u8(out, d->b);
}

static enum status bool_receive(struct bytes wire, struct arena *mem, struct datum *out,
                                struct err *err)
{
    (void)mem;
    (void)err;
    out->b = wire.ptr[0] != 0;
    return ST_OK;
}

static int bool_cmp(const struct datum *a, const struct datum *b)
{
    return a->b - b->b;
}

static uint64_t bool_hash(const struct datum *d)
{
    return XXH3_64bits(&d->b, sizeof d->b);
}

static void bool_put_key(struct buf *out, const struct datum *d, enum key_dir dir)
{
    key_put_bool(out, d->b, dir);
}

static void bool_get_key(struct rd *r, enum key_dir dir, struct datum *out, struct arena *mem)
{
    (void)mem;
    out->b = key_get_bool(r, dir);
}

const struct type_ops type_bool = {
    .info = {TYPE_BOOL, "boolean", 16, 1, 'B'},
    .spellings = {"bool"},
    .preferred = true,
    .form = FORM_BOOL,
    .input = bool_in,
    .output = bool_out,
    .send = bool_send,
    .receive = bool_receive,
    .cmp = bool_cmp,
    .hash = bool_hash,
    .key_class = TYPE_BOOL,
    .put_key = bool_put_key,
    .get_key = bool_get_key,
};
