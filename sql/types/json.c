/* Valid JSON text, walked. */
#include "sql/types/json.h"

#include <ctype.h>
#include <endian.h>
#include <string.h>

#include "base/keycodec.h"
#include "sql/limits.h"
#include "sql/types/item_offsets.h"
#include "sql/types/numeric.h"
#include "sql/types/type_ops.h"
#include "sql/types/utf8.h"

static bool is_blank(uint8_t c)
{
    return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}

struct bytes json_trim(struct bytes v)
{
    while (v.len > 0 && is_blank(v.ptr[0]))
        v = bytes_of(v.ptr + 1, v.len - 1);
    while (v.len > 0 && is_blank(v.ptr[v.len - 1]))
        v.len--;
    return v;
}

enum json_kind json_kind(struct bytes v)
{
    switch (json_trim(v).ptr[0]) {
    case '{':
        return JSON_OBJECT;
    case '[':
        return JSON_ARRAY;
    case '"':
        return JSON_STRING;
    case 'n':
        return JSON_NULL;
    case 't':
    case 'f':
        return JSON_BOOL;
    default:
        return JSON_NUMBER;
    }
}

const char *json_kind_name(enum json_kind kind)
{
    static const char *const names[] = {
        [JSON_NULL] = "null",    [JSON_STRING] = "string", [JSON_NUMBER] = "number",
        [JSON_BOOL] = "boolean", [JSON_ARRAY] = "array",   [JSON_OBJECT] = "object"};

    return names[kind];
}

/* Length of the value at the start, which no blank precedes. */
static size_t value_len(struct bytes v)
{
    int depth = 0;
    bool quoted = false;
    size_t i = 0;

    for (; i < v.len; i++) {
        uint8_t c = v.ptr[i];

        if (quoted) {
            i += c == '\\';
            quoted = c != '"';
        } else if (c == '"') {
            quoted = true;
        } else if (c == '{' || c == '[') {
            depth++;
            continue;
        } else if (c == '}' || c == ']') {
            if (depth == 0)
                return i; /* of what is around */
            depth--;
        } else {
            if (depth == 0 && (c == ',' || c == ':' || is_blank(c)))
                return i;
            continue;
        }
        if (depth == 0 && !quoted)
            return i + 1;
    }
    return i;
}

struct json_iter json_items(struct bytes v)
{
    enum json_kind kind = json_kind(v);

    v = json_trim(v);
    if (kind != JSON_ARRAY && kind != JSON_OBJECT)
        return (struct json_iter){.rest = {0}};
    return (struct json_iter){.rest = bytes_of(v.ptr + 1, v.len - 2),
                              .object = kind == JSON_OBJECT};
}

static struct bytes skip_separators(struct bytes rest)
{
    while (rest.len > 0 && (is_blank(rest.ptr[0]) || rest.ptr[0] == ',' || rest.ptr[0] == ':'))
        rest = bytes_of(rest.ptr + 1, rest.len - 1);
    return rest;
}

static struct bytes next_value(struct bytes *io_rest)
{
    struct bytes rest = skip_separators(*io_rest), v = bytes_of(rest.ptr, value_len(rest));

    *io_rest = bytes_of(rest.ptr + v.len, rest.len - v.len);
    return v;
}

bool json_next(struct json_iter *it)
{
    if (it->object)
        it->key = next_value(&it->rest);
    it->value = next_value(&it->rest);
    return it->value.len > 0;
}

size_t json_count(struct bytes v)
{
    struct json_iter it = json_items(v);
    size_t n = 0;

    while (json_next(&it))
        n++;
    return n;
}

static bool is_bracket(uint8_t c)
{
    return c == '[' || c == ']' || c == '{' || c == '}';
}

static struct bytes next_token(struct bytes *io_rest)
{
    struct bytes rest = skip_separators(*io_rest);
    size_t len = rest.len > 0 && is_bracket(rest.ptr[0]) ? 1 : value_len(rest);

    *io_rest = bytes_of(rest.ptr + len, rest.len - len);
    return bytes_of(rest.ptr, len);
}

bool json_step(struct json_walk *w)
{
    size_t at = 0;

    w->key = bytes_of(NULL, 0);
    w->token = next_token(&w->rest);
    while (at < w->rest.len && is_blank(w->rest.ptr[at]))
        at++;
    if (at < w->rest.len && w->rest.ptr[at] == ':') {
        w->key = w->token;
        w->token = next_token(&w->rest);
    }
    return w->token.len > 0;
}

bool json_closes(const struct json_walk *w)
{
    return w->token.ptr[0] == ']' || w->token.ptr[0] == '}';
}

void json_put_lead(struct buf *out, const struct json_walk *w)
{
    uint8_t before = out->len > 0 ? out->ptr[out->len - 1] : '[';

    if (before != '[' && before != '{' && !json_closes(w))
        buf_put_u8(out, ',');
    if (w->key.len > 0) {
        buf_put(out, w->key.ptr, w->key.len);
        buf_put_u8(out, ':');
    }
}

void json_put_stripped(struct buf *out, struct bytes v)
{
    for (struct json_walk w = {.rest = v}; json_step(&w);) {
        if (w.key.len > 0 && json_kind(w.token) == JSON_NULL)
            continue;
        json_put_lead(out, &w);
        buf_put(out, w.token.ptr, w.token.len);
    }
}

/* Strings. */

static unsigned code_at(const uint8_t *p)
{
    unsigned v = 0;

    for (int i = 0; i < 4; i++)
        v = v * 16 + (unsigned)(isdigit(p[i]) ? p[i] - '0' : (p[i] | 0x20) - 'a' + 10);
    return v;
}

/* The second half of a character beyond four digits, "\ude00"; 0 if there is none. */
static unsigned low_half(struct bytes s, size_t at)
{
    unsigned c = 0;

    if (at + 6 <= s.len && s.ptr[at] == '\\' && s.ptr[at + 1] == 'u')
        c = code_at(s.ptr + at + 2);
    return c >= 0xdc00 && c < 0xe000 ? c : 0;
}

enum status json_unquote(struct bytes quoted, struct arena *mem, struct bytes *out, struct err *err)
{
    static const char escapes[] = "bfnrt", plain[] = "\b\f\n\r\t";
    struct bytes s = bytes_of(quoted.ptr + 1, quoted.len - 2);
    uint8_t *text;
    size_t n = 0;

    if (memchr(s.ptr, '\\', s.len) == NULL) {
        *out = s;
        return ST_OK;
    }
    text = arena_alloc(mem, s.len);
    for (size_t i = 0; i < s.len; i++) {
        const char *at;
        unsigned c;

        if (s.ptr[i] != '\\') {
            text[n++] = s.ptr[i];
            continue;
        }
        if (s.ptr[++i] != 'u') {
            at = strchr(escapes, s.ptr[i]);
            text[n++] = at == NULL ? s.ptr[i] : (uint8_t)plain[at - escapes];
            continue;
        }
        c = code_at(s.ptr + i + 1);
        i += 4;
        if (c == 0)
            return err_set(err, ST_REJECT, SQLSTATE_UNTRANSLATABLE_CHARACTER,
                           "unsupported Unicode escape sequence");
        if (c >= 0xd800 && c < 0xe000) {
            unsigned low = c < 0xdc00 ? low_half(s, i + 1) : 0;

            if (low == 0)
                return err_set(err, ST_REJECT, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                               "invalid input syntax for type json");
            c = 0x10000 + ((c - 0xd800) << 10) + (low - 0xdc00);
            i += 6;
        }
        n += utf8_put(c, text + n);
    }
    *out = bytes_of(text, n);
    return ST_OK;
}

void json_put_string(struct buf *out, struct bytes s)
{
    static const char escapes[] = "bfnrt\"\\", plain[] = "\b\f\n\r\t\"\\",
                      hex[] = "0123456789abcdef";
    size_t n_done = 0;

    buf_put_u8(out, '"');
    for (size_t i = 0; i < s.len; i++) {
        uint8_t c = s.ptr[i];
        const char *at;

        if (c >= 0x20 && c != '"' && c != '\\')
            continue;
        buf_put(out, s.ptr + n_done, i - n_done);
        n_done = i + 1;
        at = c == 0 ? NULL : strchr(plain, c);
        if (at != NULL) {
            buf_put_u8(out, '\\');
            buf_put_u8(out, (uint8_t)escapes[at - plain]);
        } else {
            buf_put(out, "\\u00", 4);
            buf_put_u8(out, (uint8_t)hex[c >> 4]);
            buf_put_u8(out, (uint8_t)hex[c & 15]);
        }
    }
    if (n_done < s.len)
        buf_put(out, s.ptr + n_done, s.len - n_done);
    buf_put_u8(out, '"');
}

/* Parts. */

bool json_member(struct bytes v, struct bytes key, struct arena *mem, struct bytes *out)
{
    struct json_iter it = json_items(v);
    struct bytes name;
    bool found = false;

    while (it.object && json_next(&it)) {
        if (json_unquote(it.key, mem, &name, NULL) != ST_OK || !bytes_eq(name, key))
            continue;
        *out = it.value; /* the last of equal ones */
        found = true;
    }
    return found;
}

static bool skip_item(struct bytes *io_items)
{
    return next_value(io_items).len > 0;
}

bool json_item(struct bytes v, int64_t i, struct item_offsets *offsets, struct bytes *out)
{
    struct json_iter it = json_items(v);

    if (it.object)
        return false;
    if (i < 0)
        i += (int64_t)json_count(v);
    if (i < 0)
        return false;
    it.rest = item_offsets_skip(offsets, it.rest, (size_t)i, skip_item);
    if (!json_next(&it))
        return false;
    *out = it.value;
    return true;
}

static bool is_scalar(struct bytes v)
{
    return json_kind(v) < JSON_ARRAY;
}

static int number_cmp(struct bytes a, struct bytes b)
{
    const struct numeric *x, *y;
    struct arena mem;
    int c = -1;

    arena_init(&mem, 0);
    if (numeric_from_text(a, &mem, &x, NULL) == ST_OK &&
        numeric_from_text(b, &mem, &y, NULL) == ST_OK)
        c = numeric_cmp(x, y);
    arena_fini(&mem);
    return c;
}

static bool scalar_equal(struct bytes a, struct bytes b)
{
    if (bytes_eq(a, b))
        return true;
    return json_kind(a) == JSON_NUMBER && json_kind(b) == JSON_NUMBER && number_cmp(a, b) == 0;
}

static bool find_quoted(struct bytes v, struct bytes quoted, struct bytes *out)
{
    struct json_iter it = json_items(v);

    while (json_next(&it)) {
        if (bytes_eq(it.key, quoted)) {
            *out = it.value;
            return true;
        }
    }
    return false;
}

/* What a search may cost: two long arrays are compared item by item. */
struct search {
    const struct func_env *env;
    uint64_t work;
    enum status st; /* other than ST_OK: it ends */
    struct err *err;
};

static bool go_on(struct search *s, size_t bytes)
{
    if (s->st == ST_OK)
        s->st = limit_work(s->env, &s->work, bytes, s->err);
    return s->st == ST_OK;
}

static bool contains(struct search *s, struct bytes a, struct bytes b);

static bool has_item_like(struct search *s, struct bytes array, struct bytes v)
{
    struct json_iter it = json_items(array);

    while (json_next(&it) && go_on(s, it.value.len + v.len))
        if (is_scalar(v) ? is_scalar(it.value) && scalar_equal(it.value, v)
                         : json_kind(it.value) == json_kind(v) && contains(s, it.value, v))
            return true;
    return false;
}

static bool has_member_like(struct search *s, struct bytes object, const struct json_iter *m)
{
    struct bytes mine;

    if (!go_on(s, object.len) || !find_quoted(object, m->key, &mine) ||
        is_scalar(mine) != is_scalar(m->value))
        return false;
    return is_scalar(mine) ? scalar_equal(mine, m->value) : contains(s, mine, m->value);
}

/* Calls itself for each level, of which there are JSON_DEPTH_MAX at most. */
static bool contains(struct search *s, struct bytes a, struct bytes b)
{
    struct json_iter it = json_items(b);

    if (is_scalar(b)) /* an array contains a scalar, too */
        return is_scalar(a) ? scalar_equal(a, b)
                            : json_kind(a) == JSON_ARRAY && has_item_like(s, a, b);
    if (json_kind(a) != json_kind(b))
        return false;
    while (json_next(&it))
        if (it.object ? !has_member_like(s, a, &it) : !has_item_like(s, a, it.value))
            return false;
    return true;
}

enum status json_contains(const struct func_env *env, struct bytes a, struct bytes b, bool *out,
                          struct err *err)
{
    struct search s = {.env = env, .err = err};
    bool yes = contains(&s, a, b);

    if (s.st == ST_OK)
        *out = yes;
    return s.st;
}

/* Order: null, strings, numbers, booleans, arrays, objects; containers by the number of their parts first. */

static void put_order(struct json_walk *w, struct buf *out);

static void put_text_order(struct bytes quoted, struct buf *out)
{
    struct arena mem;
    struct bytes s;

    arena_init(&mem, 0);
    if (json_unquote(quoted, &mem, &s, NULL) == ST_OK)
        buf_put(out, s.ptr, s.len);
    buf_put_u8(out, 0); /* which no string has */
    arena_fini(&mem);
}

static void put_number_order(struct bytes v, struct buf *out)
{
    struct datum d = {.type = TYPE_NUMERIC};
    struct arena mem;

    arena_init(&mem, 0);
    if (numeric_from_text(v, &mem, &d.n, NULL) == ST_OK)
        type_numeric.put_key(out, &d, KEY_ASC);
    arena_fini(&mem);
}

static void put_parts_order(struct json_walk *w, struct buf *out)
{
    size_t count_at = out->len;
    uint32_t count = 0;

    put_be(out, 0, sizeof count);
    buf_put_u8(out, 1);
    for (; json_step(w) && !json_closes(w); count++) {
        if (w->key.len > 0)
            put_text_order(w->key, out);
        put_order(w, out);
    }
    count = htobe32(count);
    memcpy(out->ptr + count_at, &count, sizeof count);
}

/* Of the value that begins with the current token. */
static void put_order(struct json_walk *w, struct buf *out)
{
    struct bytes v = w->token;
    enum json_kind kind = json_kind(v);

    buf_put_u8(out, (uint8_t)(kind + 1));
    if (kind == JSON_BOOL) {
        buf_put_u8(out, v.ptr[0] == 't');
    } else if (kind == JSON_STRING) {
        put_text_order(v, out);
    } else if (kind == JSON_NUMBER) {
        put_number_order(v, out);
    } else if (kind != JSON_NULL) {
        put_parts_order(w, out);
    }
}

/* A scalar by itself stands as an array of one, before all other such. */
void json_order(struct bytes v, struct buf *out)
{
    struct json_walk w = {.rest = v};

    if (is_scalar(v)) {
        buf_put_u8(out, JSON_ARRAY + 1);
        put_be(out, 1, 4);
        buf_put_u8(out, 0);
    }
    if (json_step(&w))
        put_order(&w, out);
}
