/* text, character varying, character, and literals without a type. */
#include <string.h>
#include <xxhash.h>

#include "sql/types/collator.h"
#include "sql/types/type_ops.h"
#include "sql/types/utf8.h"

enum { LENGTH_MAX = 10485760 };

int bytes_datum_cmp(const struct datum *a, const struct datum *b)
{
    return type_user_id(a->type) != 0 ? collated_cmp(a, b) : bytes_cmp(a->s, b->s);
}

uint64_t bytes_datum_hash(const struct datum *d)
{
    return type_user_id(d->type) != 0 ? collated_hash(d) : XXH3_64bits(d->s.ptr, d->s.len);
}

void bytes_send(const struct datum *d, struct buf *out)
{
    buf_put(out, d->s.ptr, d->s.len);
}

void bytes_put_key(struct buf *out, const struct datum *d, enum key_dir dir)
{
    if (type_user_id(d->type) != 0)
        collated_put_key(out, d, dir);
    else
        key_put_bytes(out, d->s, dir);
}

void bytes_get_key(struct rd *r, enum key_dir dir, struct datum *out, struct arena *mem)
{
    out->s = key_get_bytes(r, dir, mem);
}

void key_skip_bytes(struct rd *r, enum key_dir dir, struct datum *out, struct arena *mem)
{
    (void)key_get_bytes(r, dir, mem); /* the row's value holds it */
    out->null = true;
}

static enum status text_in(const struct type_input *in, struct datum *out, struct err *err)
{
    (void)err;
    out->s = arena_copy(in->mem, in->text);
    return ST_OK;
}

static struct bytes text_out(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    (void)env;
    (void)mem;
    return d->s;
}

static enum status text_receive(struct bytes wire, struct arena *mem, struct datum *out,
                                struct err *err)
{
    enum status st = utf8_check(wire, err);

    if (st == ST_OK)
        out->s = arena_copy(mem, wire);
    return st;
}

static enum status length_in(const char *type, const int64_t *mods, size_t n, int32_t *out,
                             struct err *err)
{
    if (n != 1)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "invalid type modifier");
    if (mods[0] < 1 || mods[0] > LENGTH_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       mods[0] < 1 ? "length for type %s must be at least 1"
                                   : "length for type %s cannot exceed 10485760",
                       type);
    *out = (int32_t)mods[0] + TYPMOD_HEADER;
    return ST_OK;
}

static bool only_blanks(struct bytes s, size_t from)
{
    for (size_t i = from; i < s.len; i++)
        if (s.ptr[i] != ' ')
            return false;
    return true;
}

/* *io_chars: how many there are, then how many are left. */
static enum status cut(size_t max_chars, enum cast_context context, struct datum *value,
                       size_t *io_chars, struct err *err)
{
    size_t keep;

    if (*io_chars <= max_chars)
        return ST_OK;
    keep = utf8_offset(value->s, max_chars);
    if (context != CAST_EXPLICIT && !only_blanks(value->s, keep))
        return err_set(err, ST_REJECT, SQLSTATE_STRING_DATA_RIGHT_TRUNCATION,
                       "value too long for type %s(%zu)", type_info(value->type)->name, max_chars);
    value->s.len = keep;
    *io_chars = max_chars;
    return ST_OK;
}

static enum status varchar_typmod_in(const int64_t *mods, size_t n, int32_t *out, struct err *err)
{
    return length_in("varchar", mods, n, out, err);
}

static const char *varchar_name(int32_t typmod, struct arena *mem)
{
    return arena_printf(mem, "character varying(%d)", typmod - TYPMOD_HEADER);
}

static enum status varchar_fit(int32_t typmod, enum cast_context context, struct arena *mem,
                               struct datum *value, struct err *err)
{
    size_t max_chars = (size_t)(typmod - TYPMOD_HEADER);
    size_t chars;

    (void)mem;
    /* No more bytes than characters are allowed: it fits without counting. */
    if (value->s.len <= max_chars)
        return ST_OK;
    chars = utf8_count(value->s);
    return cut(max_chars, context, value, &chars, err);
}

static enum status bpchar_typmod_in(const int64_t *mods, size_t n, int32_t *out, struct err *err)
{
    return length_in("char", mods, n, out, err);
}

static const char *bpchar_name(int32_t typmod, struct arena *mem)
{
    return arena_printf(mem, "character(%d)", typmod - TYPMOD_HEADER);
}

static enum status bpchar_fit(int32_t typmod, enum cast_context context, struct arena *mem,
                              struct datum *value, struct err *err)
{
    size_t max_chars = (size_t)(typmod - TYPMOD_HEADER);
    size_t chars = utf8_count(value->s);
    enum status st = cut(max_chars, context, value, &chars, err);
    uint8_t *padded;

    if (st != ST_OK || chars == max_chars)
        return st;
    padded = arena_alloc(mem, value->s.len + max_chars - chars);
    if (value->s.len > 0)
        memcpy(padded, value->s.ptr, value->s.len);
    memset(padded + value->s.len, ' ', max_chars - chars);
    value->s = bytes_of(padded, value->s.len + max_chars - chars);
    return ST_OK;
}

/* char(n) compares without its padding. */
static struct bytes unpadded(struct bytes s)
{
    while (s.len > 0 && s.ptr[s.len - 1] == ' ')
        s.len--;
    return s;
}

static int bpchar_cmp(const struct datum *a, const struct datum *b)
{
    return type_user_id(a->type) != 0 ? collated_cmp(a, b)
                                      : bytes_cmp(unpadded(a->s), unpadded(b->s));
}

static uint64_t bpchar_hash(const struct datum *d)
{
    struct bytes s = unpadded(d->s);

    return type_user_id(d->type) != 0 ? collated_hash(d) : XXH3_64bits(s.ptr, s.len);
}

static void bpchar_put_key(struct buf *out, const struct datum *d, enum key_dir dir)
{
    if (type_user_id(d->type) != 0)
        collated_put_key(out, d, dir);
    else
        key_put_bytes(out, unpadded(d->s), dir);
}

#define TEXT_IO                                                                   \
    .form = FORM_BYTES, .input = text_in, .output = text_out, .send = bytes_send, \
    .receive = text_receive, .get_key = bytes_get_key
#define TEXT_ORDER .cmp = bytes_datum_cmp, .hash = bytes_datum_hash, .put_key = bytes_put_key

const struct type_ops type_unknown = {
    .info = {TYPE_UNKNOWN, "unknown", 705, -2, 'X'}, TEXT_IO, TEXT_ORDER};
const struct type_ops type_text = {.info = {TYPE_TEXT, "text", 25, -1, 'S'},
                                   .preferred = true,
                                   .key_class = TYPE_TEXT,
                                   TEXT_IO,
                                   TEXT_ORDER};
const struct type_ops type_refcursor = {.info = {TYPE_REFCURSOR, "refcursor", 1790, -1, 'U'},
                                        .key_class = TYPE_REFCURSOR,
                                        TEXT_IO,
                                        TEXT_ORDER};
const struct type_ops type_varchar = {.info = {TYPE_VARCHAR, "character varying", 1043, -1, 'S'},
                                      .spellings = {"varchar"},
                                      .key_class = TYPE_TEXT,
                                      TEXT_IO,
                                      TEXT_ORDER,
                                      .typmod_in = varchar_typmod_in,
                                      .typmod_name = varchar_name,
                                      .typmod_apply = varchar_fit};
const struct type_ops type_bpchar = {.info = {TYPE_BPCHAR, "character", 1042, -1, 'S'},
                                     .spellings = {"bpchar"},
                                     .key_class = TYPE_BPCHAR,
                                     .key_inexact = true,
                                     TEXT_IO,
                                     .cmp = bpchar_cmp,
                                     .hash = bpchar_hash,
                                     .put_key = bpchar_put_key,
                                     .typmod_in = bpchar_typmod_in,
                                     .typmod_name = bpchar_name,
                                     .typmod_apply = bpchar_fit};
