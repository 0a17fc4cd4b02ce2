#include "sql/types/hstore.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/arena_array.h"
#include "base/text.h"
#include "sql/limits.h"
#include "sql/types/array.h"
#include "sql/types/charset.h"
#include "sql/types/json.h"

enum { LENGTH_BYTES = 4 };
#define NULL_LENGTH UINT32_MAX

static size_t count_pairs(struct bytes code)
{
    struct rd r = rd_of(code);

    return (size_t)get_be(rd_raw(&r, LENGTH_BYTES));
}

struct rd hstore_open(struct bytes code)
{
    struct rd r = rd_of(code);

    (void)rd_raw(&r, LENGTH_BYTES);
    return r;
}

bool hstore_next(struct rd *r, struct hstore_pair *out)
{
    uint64_t len;

    if (r->bad || rd_left(r) == 0)
        return false;
    out->key = rd_raw(r, get_be(rd_raw(r, LENGTH_BYTES)));
    len = get_be(rd_raw(r, LENGTH_BYTES));
    out->is_null = len == NULL_LENGTH;
    out->value = out->is_null ? bytes_str("") : rd_raw(r, len);
    return !r->bad;
}

static bool is_well_formed(struct bytes code)
{
    struct rd r = hstore_open(code);
    struct hstore_pair pair;
    size_t n = 0;

    while (hstore_next(&r, &pair))
        n++;
    return !r.bad && n == count_pairs(code);
}

struct hstore hstore_of(struct bytes code, size_t n_more, struct arena *mem)
{
    struct hstore h = {arena_alloc(mem, (count_pairs(code) + n_more + 1) * sizeof *h.pairs), 0};
    struct rd r = hstore_open(code);

    while (hstore_next(&r, &h.pairs[h.n]))
        h.n++;
    return h;
}

static int by_key(const void *left, const void *right)
{
    const struct hstore_pair *a = left, *b = right;

    return a->key.len != b->key.len ? (a->key.len > b->key.len ? 1 : -1)
                                    : bytes_cmp(a->key, b->key);
}

static int by_key_and_rank(const void *left, const void *right)
{
    const struct hstore_pair *a = left, *b = right;
    int c = by_key(a, b);

    return c != 0 ? c : (a->rank > b->rank) - (a->rank < b->rank);
}

struct hstore_pair *hstore_find(struct hstore h, struct bytes key)
{
    return bsearch(&(struct hstore_pair){.key = key}, h.pairs, h.n, sizeof *h.pairs, by_key);
}

static void put_string(struct buf *out, struct bytes s, bool is_null)
{
    put_be(out, is_null ? NULL_LENGTH : s.len, LENGTH_BYTES);
    if (!is_null)
        buf_put(out, s.ptr, s.len);
}

enum status hstore_make(struct hstore h, const struct func_env *env, struct arena *mem,
                        struct datum *out, struct err *err)
{
    static const struct func_env nothing;
    struct buf code = {0};
    size_t n = 0, len = LENGTH_BYTES;

    for (size_t i = 0; i < h.n; i++)
        h.pairs[i].rank = (uint32_t)i;
    if (h.n > 1)
        qsort(h.pairs, h.n, sizeof *h.pairs, by_key_and_rank);
    for (size_t i = 0; i < h.n; i++) {
        if (n > 0 && by_key(&h.pairs[n - 1], &h.pairs[i]) == 0)
            continue;
        len += 2 * LENGTH_BYTES + h.pairs[i].key.len + h.pairs[i].value.len;
        h.pairs[n++] = h.pairs[i];
    }
    if (limit_value(env == NULL ? &nothing : env, mem, len, err) != ST_OK)
        return ST_REJECT;
    put_be(&code, n, LENGTH_BYTES);
    for (size_t i = 0; i < n; i++) {
        put_string(&code, h.pairs[i].key, false);
        put_string(&code, h.pairs[i].value, h.pairs[i].is_null);
    }
    *out = (struct datum){.type = TYPE_HSTORE, .s = buf_finish_bytes(&code, mem)};
    return ST_OK;
}

/* The text form: key => value, ... */

struct scanner {
    struct rd in;
    uint8_t *room; /* for the strings, which together are no longer than the input */
};

/* Returns the next byte that is no space, without consuming it; -1 at the end. */
static int peek(struct scanner *s)
{
    while (rd_left(&s->in) > 0 && isspace(*s->in.ptr))
        (void)rd_u8(&s->in);
    return rd_left(&s->in) > 0 ? *s->in.ptr : -1;
}

/* Reads a string in quotes, or one that ends before a space or `end`. A backslash escapes. */
static bool scan_string(struct scanner *s, uint8_t end, struct bytes *out, bool *out_quoted)
{
    int first = peek(s);
    size_t n = 0;

    if (first < 0 || (first == '=' && end == '='))
        return false;
    *out_quoted = first == '"' && rd_u8(&s->in) == '"';
    for (;;) {
        uint8_t c;

        if (!*out_quoted &&
            (rd_left(&s->in) == 0 || (n > 0 && (*s->in.ptr == end || isspace(*s->in.ptr)))))
            break;
        c = rd_u8(&s->in);
        if (*out_quoted && c == '"')
            break;
        if (c == '\\')
            c = rd_u8(&s->in);
        if (s->in.bad)
            return false;
        s->room[n++] = c;
    }
    *out = bytes_of(s->room, n);
    s->room += n;
    return true;
}

static bool scan_pair(struct scanner *s, struct hstore_pair *out)
{
    bool quoted;

    if (!scan_string(s, '=', &out->key, &quoted) || peek(s) != '=' ||
        !bytes_eq(rd_raw(&s->in, 2), bytes_str("=>")) || !scan_string(s, ',', &out->value, &quoted))
        return false;
    out->is_null = !quoted && out->value.len == strlen("null") &&
                   strncasecmp((const char *)out->value.ptr, "null", out->value.len) == 0;
    return peek(s) < 0 || rd_u8(&s->in) == ',';
}

static enum status hstore_in(const struct type_input *in, struct datum *out, struct err *err)
{
    struct scanner s = {rd_of(in->text), arena_alloc(in->mem, in->text.len + 1)};
    struct hstore h = {NULL, 0};
    size_t cap = 0;

    while (peek(&s) >= 0) {
        size_t at = in->text.len - rd_left(&s.in);

        ARENA_RESERVE(in->mem, h.pairs, h.n, cap, 8);
        if (!scan_pair(&s, &h.pairs[h.n++])) {
            (void)err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                          "syntax error in hstore, in the pair at position %zu", at);
            return err_hint(err, "Write pairs as key => value, and separate them by commas.");
        }
    }
    return hstore_make(h, in->env, in->mem, out, err);
}

static void put_quoted(struct buf *out, struct bytes s)
{
    buf_put_u8(out, '"');
    for (size_t i = 0; i < s.len; i++) {
        if (s.ptr[i] == '"' || s.ptr[i] == '\\')
            buf_put_u8(out, '\\');
        buf_put_u8(out, s.ptr[i]);
    }
    buf_put_u8(out, '"');
}

static struct bytes hstore_out(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    struct rd r = hstore_open(d->s);
    struct hstore_pair pair;
    struct buf out = {0};

    (void)env;
    while (hstore_next(&r, &pair)) {
        buf_put_str(&out, out.len > 0 ? ", " : "");
        put_quoted(&out, pair.key);
        buf_put_str(&out, pair.is_null ? "=>NULL" : "=>");
        if (!pair.is_null)
            put_quoted(&out, pair.value);
    }
    return buf_finish_bytes(&out, mem);
}

/* Casts */

static bool is_json_number(struct bytes s)
{
    return s.len > 0 && (s.ptr[0] == '-' || isdigit(s.ptr[0])) && isdigit(s.ptr[s.len - 1]) &&
           json_check(s, NULL) == ST_OK;
}

void hstore_put_json(struct bytes code, bool loose, struct buf *out)
{
    struct rd r = hstore_open(code);
    struct hstore_pair pair;

    buf_put_u8(out, '{');
    for (bool first = true; hstore_next(&r, &pair); first = false) {
        buf_put_str(out, first ? "" : ", ");
        json_put_string(out, pair.key);
        buf_put_str(out, ": ");
        if (pair.is_null)
            buf_put_str(out, "null");
        else if (loose && pair.value.len == 1 && strchr("tf", pair.value.ptr[0]) != NULL)
            buf_put_str(out, pair.value.ptr[0] == 't' ? "true" : "false");
        else if (loose && is_json_number(pair.value))
            buf_put(out, pair.value.ptr, pair.value.len);
        else
            json_put_string(out, pair.value);
    }
    buf_put_u8(out, '}');
}

enum status cast_hstore_to_json(const struct func_env *env, const struct datum *in,
                                struct arena *mem, struct datum *out, struct err *err)
{
    struct buf json = {0};

    hstore_put_json(in->s, false, &json);
    out->s = buf_finish_bytes(&json, mem);
    return out->type == TYPE_JSONB ? json_normalize(out->s, env, mem, &out->s, err)
                                   : limit_value(env, mem, out->s.len, err);
}

/* The array has keys and values in turn, or a row for each pair. */
enum status cast_to_hstore(const struct func_env *env, const struct datum *in, struct arena *mem,
                           struct datum *out, struct err *err)
{
    struct array_iter it;
    struct datum key, value;
    struct hstore h = {NULL, 0};
    const char *problem;

    array_open(in, &it);
    problem = it.shape.n_dims > 2                            ? "wrong number of array subscripts"
              : it.shape.n_dims == 2 && it.shape.len[1] != 2 ? "array must have two columns"
              : it.n % 2 != 0 ? "array must have even number of elements"
                              : NULL;
    if (problem != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_ARRAY_SUBSCRIPT_ERROR, "%s", problem);
    h.pairs = arena_alloc(mem, (it.n / 2 + 1) * sizeof *h.pairs);
    while (array_next(&it, mem, &key) && array_next(&it, mem, &value)) {
        if (key.null)
            return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                           "null value not allowed for hstore key");
        h.pairs[h.n++] = hstore_pair_of(key.s, &value);
    }
    return hstore_make(h, env, mem, out, err);
}

/* Binary and stored forms */

static enum status bad_wire(struct bytes wire, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_BINARY_REPRESENTATION,
                   "incorrect binary data format: %zu bytes for type hstore", wire.len);
}

static enum status hstore_receive(struct bytes wire, struct arena *mem, struct datum *out,
                                  struct err *err)
{
    struct datum text;
    struct hstore h;
    enum status st = ST_OK;

    if (!is_well_formed(wire))
        return bad_wire(wire, err);
    h = hstore_of(wire, 0, mem);
    for (size_t i = 0; i < h.n; i++) {
        TRY(datum_from_binary(TYPE_TEXT, h.pairs[i].key, mem, &text, err));
        TRY(datum_from_binary(TYPE_TEXT, h.pairs[i].value, mem, &text, err));
    }
    st = hstore_make(h, NULL, mem, out, err);
out:
    return st;
}

enum status hstore_wire_decode(const struct charset *c, struct bytes wire, struct buf *out,
                               struct err *err)
{
    struct rd r = hstore_open(wire);
    struct hstore_pair pair;
    struct buf text = {0};
    enum status st = ST_OK;

    if (!is_well_formed(wire))
        return bad_wire(wire, err);
    put_be(out, count_pairs(wire), LENGTH_BYTES);
    while (hstore_next(&r, &pair)) {
        for (int is_value = 0; is_value < 2; is_value++) {
            buf_reset(&text);
            TRY(charset_decode(c, is_value ? pair.value : pair.key, &text, err));
            put_string(out, buf_bytes(&text), is_value && pair.is_null);
        }
    }
out:
    buf_fini(&text);
    return st;
}

void hstore_wire_encode(const struct charset *c, struct bytes code, struct buf *out)
{
    struct rd r = hstore_open(code);
    struct hstore_pair pair;
    struct buf text = {0};

    put_be(out, count_pairs(code), LENGTH_BYTES);
    while (hstore_next(&r, &pair)) {
        for (int is_value = 0; is_value < 2; is_value++) {
            struct bytes s = is_value ? pair.value : pair.key;

            buf_reset(&text);
            buf_put(&text, s.ptr, s.len);
            charset_encode_tail(c, &text, 0);
            put_string(out, buf_bytes(&text), is_value && pair.is_null);
        }
    }
    buf_fini(&text);
}

static enum status hstore_unpack(struct bytes in, struct arena *mem, struct datum *out,
                                 struct err *err)
{
    (void)mem;
    if (!is_well_formed(in))
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED, "an hstore is damaged");
    out->s = in;
    return ST_OK;
}

/* PostgreSQL orders by all strings joined, then by the number of pairs, then by each length. */
static void put_order(struct bytes code, struct buf *out)
{
    struct rd r = hstore_open(code);
    struct hstore_pair pair;

    while (hstore_next(&r, &pair)) {
        buf_put(out, pair.key.ptr, pair.key.len);
        buf_put(out, pair.value.ptr, pair.value.len);
    }
    buf_put_u8(out, 0); /* no text has this byte */
    put_be(out, count_pairs(code), LENGTH_BYTES);
    for (r = hstore_open(code); hstore_next(&r, &pair);) {
        put_be(out, pair.key.len, LENGTH_BYTES);
        put_be(out, 2 * pair.value.len + pair.is_null, LENGTH_BYTES);
    }
}

static int hstore_cmp(const struct datum *a, const struct datum *b)
{
    struct buf x = {0}, y = {0};
    int c;

    if (bytes_eq(a->s, b->s))
        return 0;
    put_order(a->s, &x);
    put_order(b->s, &y);
    c = bytes_cmp(buf_bytes(&x), buf_bytes(&y));
    buf_fini(&x);
    buf_fini(&y);
    return (c > 0) - (c < 0);
}

static void hstore_put_key(struct buf *out, const struct datum *d, enum key_dir dir)
{
    struct buf order = {0};

    put_order(d->s, &order);
    key_put_bytes(out, buf_bytes(&order), dir);
    buf_fini(&order);
}

/* PostgreSQL has no fixed OID for it: drivers find it by its name in pg_type. */
const struct type_ops type_hstore = {
    .info = {TYPE_HSTORE, "hstore", 12964, -1, 'U'},
    .form = FORM_BYTES,
    .input = hstore_in,
    .output = hstore_out,
    .send = bytes_send,
    .receive = hstore_receive,
    .cmp = hstore_cmp,
    .hash = bytes_datum_hash,
    .key_class = TYPE_HSTORE,
    .key_inexact = true,
    .put_key = hstore_put_key,
    .get_key = key_skip_bytes,
    .unpack = hstore_unpack,
};
