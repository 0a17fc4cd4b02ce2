/* bytea: strings of bytes. */
#include <ctype.h>

#include "base/text.h"
#include "sql/types/charset.h"
#include "sql/types/env.h"
#include "sql/types/type_ops.h"
#include "sql/types/utf8.h"

static struct bytes bytea_text(struct bytes s, struct arena *mem)
{
    static const char hex[] = "0123456789abcdef";
    char *out = arena_alloc(mem, 2 + 2 * s.len);

    out[0] = '\\';
    out[1] = 'x';
    for (size_t i = 0; i < s.len; i++) {
        out[2 + 2 * i] = hex[s.ptr[i] >> 4];
        out[3 + 2 * i] = hex[s.ptr[i] & 15];
    }
    return bytes_of(out, 2 + 2 * s.len);
}

/* bytea_output = escape: printable bytes as they are, others as \\ooo. */
static struct bytes bytea_escaped(struct bytes s, struct arena *mem)
{
    char *out = arena_alloc(mem, 4 * s.len + 1);
    size_t n = 0;

    for (size_t i = 0; i < s.len; i++) {
        uint8_t c = s.ptr[i];

        if (c == '\\') {
            out[n++] = '\\';
            out[n++] = '\\';
        } else if (c < 0x20 || c > 0x7e) {
            out[n++] = '\\';
            out[n++] = (char)('0' + (c >> 6));
            out[n++] = (char)('0' + (c >> 3 & 7));
            out[n++] = (char)('0' + (c & 7));
        } else {
            out[n++] = (char)c;
        }
    }
    return bytes_of(out, n);
}

static struct bytes bytea_out(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    return env != NULL && env->style != NULL && env->style->bytea_escape ? bytea_escaped(d->s, mem)
                                                                         : bytea_text(d->s, mem);
}

static enum status bytea_hex_in(struct bytes t, struct arena *mem, struct bytes *out,
                                struct err *err)
{
    uint8_t *p = arena_alloc(mem, t.len / 2 + 1);
    size_t n = 0;

    for (size_t i = 0; i < t.len; i++) {
        int hi;
        int lo;

        if (isspace(t.ptr[i]))
            continue;
        hi = hex_value(t.ptr[i]);
        if (hi < 0)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                           "invalid hexadecimal digit: \"%.*s\"", (int)utf8_step(t, i),
                           (const char *)t.ptr + i);
        if (++i == t.len)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                           "invalid hexadecimal data: odd number of digits");
        lo = hex_value(t.ptr[i]);
        if (lo < 0)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                           "invalid hexadecimal digit: \"%.*s\"", (int)utf8_step(t, i),
                           (const char *)t.ptr + i);
        p[n++] = (uint8_t)(hi << 4 | lo);
    }
    *out = bytes_of(p, n);
    return ST_OK;
}

static bool is_octal(struct bytes t, size_t at)
{
    return at + 3 < t.len && t.ptr[at + 1] >= '0' && t.ptr[at + 1] <= '3' && t.ptr[at + 2] >= '0' &&
           t.ptr[at + 2] <= '7' && t.ptr[at + 3] >= '0' && t.ptr[at + 3] <= '7';
}

static enum status bad_escape(struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                   "invalid input syntax for type bytea");
}

static enum status bytea_in(const struct type_input *in, struct datum *out, struct err *err)
{
    struct bytes t = in->text;
    uint8_t *p;
    size_t n = 0;

    if (t.len >= 2 && t.ptr[0] == '\\' && t.ptr[1] == 'x')
        return bytea_hex_in(bytes_of(t.ptr + 2, t.len - 2), in->mem, &out->s, err);
    if (in->env != NULL && in->env->style != NULL && charset_passes_bytes(in->env->style->charset))
        t = charset_bytes_of_text(t, in->mem);
    p = arena_alloc(in->mem, t.len + 1);
    for (size_t i = 0; i < t.len; i++) {
        if (t.ptr[i] != '\\') {
            p[n++] = t.ptr[i];
        } else if (i + 1 < t.len && t.ptr[i + 1] == '\\') {
            p[n++] = '\\';
            i++;
        } else if (is_octal(t, i)) {
            p[n++] = (uint8_t)((t.ptr[i + 1] - '0') << 6 | (t.ptr[i + 2] - '0') << 3 |
                               (t.ptr[i + 3] - '0'));
            i += 3;
        } else {
            return bad_escape(err);
        }
    }
    out->s = bytes_of(p, n);
    return ST_OK;
}

static enum status bytea_receive(struct bytes wire, struct arena *mem, struct datum *out,
                                 struct err *err)
{
    (void)err;
    out->s = arena_copy(mem, wire);
    return ST_OK;
}

const struct type_ops type_bytea = {
    .info = {TYPE_BYTEA, "bytea", 17, -1, 'U'},
    .form = FORM_BYTES,
    .input = bytea_in,
    .output = bytea_out,
    .send = bytes_send,
    .receive = bytea_receive,
    .cmp = bytes_datum_cmp,
    .hash = bytes_datum_hash,
    .key_class = TYPE_BYTEA,
    .put_key = bytes_put_key,
    .get_key = bytes_get_key,
};
