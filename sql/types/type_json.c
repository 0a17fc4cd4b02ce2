/* json, jsonb and jsonpath as types; see json.h and jsonpath.h for their text. */
#include <xxhash.h>

#include "sql/limits_work.h"
#include "sql/types/charset.h"
#include "sql/types/env.h"
#include "sql/types/json.h"
#include "sql/types/jsonpath.h"
#include "sql/types/type_ops.h"
#include "sql/types/utf8.h"

enum { JSONB_VERSION = 1 }; /* of the binary form: this byte, then text */

static enum status take_json(struct bytes text, struct arena *mem, struct datum *out,
                             struct err *err)
{
    enum status st = json_check(text, err);

    if (st == ST_OK)
        out->s = arena_copy(mem, text);
    return st;
}

static enum status json_in(const struct type_input *in, struct datum *out, struct err *err)
{
    return take_json(in->text, in->mem, out, err);
}

static enum status json_receive(struct bytes wire, struct arena *mem, struct datum *out,
                                struct err *err)
{
    enum status st = utf8_check(wire, err);

    return st == ST_OK ? take_json(wire, mem, out, err) : st;
}

static struct bytes json_out(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    (void)env;
    (void)mem;
    return d->s;
}

static enum status jsonpath_in(const struct type_input *in, struct datum *out, struct err *err)
{
    struct buf text = {0};
    struct jsonpath *path;
    bool strict;
    enum status st = jsonpath_parse(in->text, in->mem, &strict, &path, err);

    if (st != ST_OK)
        return st;
    if (in->env != NULL && in->env->style != NULL &&
        charset_lacks_escaped(in->env->style->charset, in->text))
        return charset_refuse_unicode(err);
    st = jsonpath_print(strict, path, &text, err);
    if (st == ST_OK)
        out->s = arena_copy(in->mem, buf_bytes(&text));
    buf_fini(&text);
    /* Every use and every dump reads this text, which may have more brackets than the given one. */
    return st == ST_OK ? jsonpath_parse(out->s, in->mem, &strict, &path, err) : st;
}

/* It has no order for users; what compares bytes inside (a row with itself) may. */
const struct type_ops type_json = {
    .info = {TYPE_JSON, "json", 114, -1, 'U'},
    .form = FORM_BYTES,
    .input = json_in,
    .output = json_out,
    .send = bytes_send,
    .receive = json_receive,
    .cmp = bytes_datum_cmp,
    .hash = bytes_datum_hash,
    .put_key = bytes_put_key,
    .get_key = bytes_get_key,
};

static enum status jsonb_in(const struct type_input *in, struct datum *out, struct err *err)
{
    return json_normalize(in->text, in->env, in->mem, &out->s, err);
}

static void jsonb_send(const struct datum *d, struct buf *out)
{
    buf_put_u8(out, JSONB_VERSION);
    buf_put(out, d->s.ptr, d->s.len);
}

static enum status jsonb_receive(struct bytes wire, struct arena *mem, struct datum *out,
                                 struct err *err)
{
    enum status st;

    if (wire.len == 0 || wire.ptr[0] != JSONB_VERSION)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_BINARY_REPRESENTATION,
                       "unsupported jsonb version number");
    wire = bytes_of(wire.ptr + 1, wire.len - 1);
    st = utf8_check(wire, err);
    return st == ST_OK ? json_normalize(wire, NULL, mem, &out->s, err) : st;
}

static int jsonb_cmp(const struct datum *a, const struct datum *b)
{
    struct buf x = {0}, y = {0};
    int c = 0;

    if (bytes_eq(a->s, b->s))
        return 0;
    limit_note_work(a->s.len + b->s.len);
    json_order(a->s, &x);
    json_order(b->s, &y);
    c = bytes_cmp(buf_bytes(&x), buf_bytes(&y));
    buf_fini(&x);
    buf_fini(&y);
    return c;
}

static uint64_t jsonb_hash(const struct datum *d)
{
    struct buf order = {0};
    uint64_t h;

    limit_note_work(d->s.len);
    json_order(d->s, &order);
    h = XXH3_64bits(order.ptr, order.len);
    buf_fini(&order);
    return h;
}

static void jsonb_put_key(struct buf *out, const struct datum *d, enum key_dir dir)
{
    struct buf order = {0};

    json_order(d->s, &order);
    key_put_bytes(out, buf_bytes(&order), dir);
    buf_fini(&order);
}

const struct type_ops type_jsonb = {
    .info = {TYPE_JSONB, "jsonb", 3802, -1, 'U'},
    .form = FORM_BYTES,
    .input = jsonb_in,
    .output = json_out,
    .send = jsonb_send,
    .receive = jsonb_receive,
    .cmp = jsonb_cmp,
    .hash = jsonb_hash,
    .key_class = TYPE_JSONB,
    .key_inexact = true,
    .put_key = jsonb_put_key,
    .get_key = key_skip_bytes,
};

static enum status jsonpath_receive(struct bytes wire, struct arena *mem, struct datum *out,
                                    struct err *err)
{
    struct type_input in = {.mem = mem};

    if (wire.len == 0 || wire.ptr[0] != JSONB_VERSION)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_BINARY_REPRESENTATION,
                       "unsupported jsonpath version number");
    in.text = bytes_of(wire.ptr + 1, wire.len - 1);
    if (utf8_check(in.text, err) != ST_OK)
        return ST_REJECT;
    return jsonpath_in(&in, out, err);
}

const struct type_ops type_jsonpath = {
    .info = {TYPE_JSONPATH, "jsonpath", 4072, -1, 'U'},
    .form = FORM_BYTES,
    .input = jsonpath_in,
    .output = json_out,
    .send = jsonb_send,
    .receive = jsonpath_receive,
    .cmp = bytes_datum_cmp,
    .hash = bytes_datum_hash,
    .put_key = bytes_put_key,
    .get_key = bytes_get_key,
};
