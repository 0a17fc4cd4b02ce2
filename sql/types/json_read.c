/* JSON from text (RFC 8259): one pass that checks, and writes the normal form where one is wanted. */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/arena_array.h"
#include "sql/limits.h"
#include "sql/types/charset.h"
#include "sql/types/json.h"
#include "sql/types/numeric.h"

struct member {
    struct bytes key; /* decoded */
    size_t at, len;   /* "key": value, in reader.out */
    size_t order;
};

struct reader {
    const uint8_t *p, *end;
    struct buf *out;            /* NULL: only check */
    const struct arena *budget; /* of the statement: 1e100000 is short only as it is written */
    const struct func_env *env;
    struct arena *mem; /* for keys and numbers */
    struct err *err;
    int depth;
};

static enum status malformed(const struct reader *r)
{
    int n = r->end - r->p > 40 ? 40 : (int)(r->end - r->p);

    (void)err_set(r->err, ST_REJECT, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                  "invalid input syntax for type json");
    return r->err == NULL ? ST_REJECT
           : n == 0       ? err_detail(r->err, "The input string ended unexpectedly.")
                          : err_detail(r->err, "Token \"%.*s\" is invalid.", n, (const char *)r->p);
}

static void skip_blanks(struct reader *r)
{
    while (r->p < r->end && (*r->p == ' ' || *r->p == '\t' || *r->p == '\n' || *r->p == '\r'))
        r->p++;
}

static bool take(struct reader *r, char c)
{
    if (r->p == r->end || *r->p != (uint8_t)c)
        return false;
    r->p++;
    return true;
}

static void put(const struct reader *r, const void *s, size_t len)
{
    if (r->out != NULL)
        buf_put(r->out, s, len);
}

/* Behind \u: four digits. What they name is looked at where the string is read. */
static enum status check_code(struct reader *r)
{
    for (int i = 0; i < 4; i++, r->p++)
        if (r->p == r->end || !isxdigit(*r->p))
            return malformed(r);
    return ST_OK;
}

/* *out: with its quotes. */
static enum status check_string(struct reader *r, struct bytes *out)
{
    const uint8_t *start = r->p;
    enum status st = ST_OK;

    if (!take(r, '"'))
        return malformed(r);
    while (!take(r, '"')) {
        if (r->p == r->end || *r->p < 0x20)
            return malformed(r);
        if (*r->p++ != '\\')
            continue;
        if (take(r, 'u'))
            TRY(check_code(r));
        else if (r->p == r->end || strchr("\"\\/bfnrt", *r->p) == NULL || *r->p == '\0')
            return malformed(r);
        else
            r->p++;
    }
    *out = bytes_of(start, (size_t)(r->p - start));
out:
    return st;
}

static enum status read_string(struct reader *r, struct bytes *out_text)
{
    struct bytes quoted;
    enum status st = ST_OK;

    TRY(check_string(r, &quoted));
    if (r->out != NULL) {
        TRY(json_unquote(quoted, r->mem, out_text, r->err));
        json_put_string(r->out, *out_text);
    }
out:
    return st;
}

static bool take_digits(struct reader *r)
{
    const uint8_t *start = r->p;

    while (r->p < r->end && isdigit(*r->p))
        r->p++;
    return r->p > start;
}

/* As numeric shows it. */
static enum status put_numeric(struct reader *r, struct bytes text)
{
    const struct numeric *n;
    struct arena scratch;
    struct bytes s;
    enum status st = ST_OK;

    arena_init(&scratch, 0);
    TRY(numeric_from_text(text, &scratch, &n, r->err));
    s = numeric_text(n, &scratch);
    put(r, s.ptr, s.len);
    TRY(limit_time(r->env, r->err));
    st = limit_value(r->env, r->budget, r->out->len, r->err);
out:
    arena_fini(&scratch);
    return st;
}

static enum status read_number(struct reader *r)
{
    enum { PLAIN_MAX = 1000 }; /* what is longer may be out of range */
    const uint8_t *start = r->p;
    bool plain = !take(r, '-');

    if (!take(r, '0') && !take_digits(r))
        return malformed(r);
    if (take(r, '.') && !take_digits(r))
        return malformed(r);
    if (take(r, 'e') || take(r, 'E')) {
        plain = false;
        if (!take(r, '-'))
            (void)take(r, '+');
        if (!take_digits(r))
            return malformed(r);
    }
    if (r->p < r->end && (isalnum(*r->p) || *r->p == '_'))
        return malformed(r);
    if (r->out != NULL && (!plain || r->p - start > PLAIN_MAX))
        return put_numeric(r, bytes_of(start, (size_t)(r->p - start)));
    put(r, start, (size_t)(r->p - start));
    return ST_OK;
}

static enum status read_word(struct reader *r)
{
    static const char *const words[] = {"true", "false", "null"};

    for (int i = 0; i < 3; i++) {
        size_t len = strlen(words[i]);

        if ((size_t)(r->end - r->p) >= len && memcmp(r->p, words[i], len) == 0 &&
            ((size_t)(r->end - r->p) == len || !(isalnum(r->p[len]) || r->p[len] == '_'))) {
            put(r, words[i], len);
            r->p += len;
            return ST_OK;
        }
    }
    return malformed(r);
}

static enum status read_value(struct reader *r);

static enum status read_array(struct reader *r)
{
    enum status st = ST_OK;

    put(r, "[", 1);
    skip_blanks(r);
    if (take(r, ']')) {
        put(r, "]", 1);
        return ST_OK;
    }
    for (;;) {
        TRY(read_value(r));
        if (take(r, ']'))
            break;
        if (!take(r, ','))
            return malformed(r);
        put(r, ", ", 2);
    }
    put(r, "]", 1);
out:
    return st;
}

static int by_key(const void *a, const void *b)
{
    const struct member *x = a, *y = b;
    int c;

    if (x->key.len != y->key.len)
        return x->key.len > y->key.len ? 1 : -1;
    c = bytes_cmp(x->key, y->key);
    return c != 0 ? c : (x->order > y->order) - (x->order < y->order);
}

/* The members from `start` on in their order, each once. */
static void sort_members(struct reader *r, size_t start, struct member *m, size_t n)
{
    struct buf *out = r->out;
    struct buf sorted = {0};
    bool ordered = true;

    for (size_t i = 1; i < n && ordered; i++)
        ordered = by_key(&m[i - 1], &m[i]) < 0 && !bytes_eq(m[i - 1].key, m[i].key);
    if (ordered)
        return;
    qsort(m, n, sizeof *m, by_key);
    for (size_t i = 0; i < n; i++) {
        if (i + 1 < n && bytes_eq(m[i].key, m[i + 1].key))
            continue;
        if (sorted.len > 0)
            buf_put(&sorted, ", ", 2);
        buf_put(&sorted, out->ptr + m[i].at, m[i].len);
    }
    out->len = start;
    buf_put(out, sorted.ptr, sorted.len);
    buf_fini(&sorted);
}

static void add_member(struct reader *r, struct member **io_m, size_t n, struct bytes key,
                       size_t at)
{
    ARENA_EXTEND(r->mem, *io_m, n);
    (*io_m)[n] = (struct member){key, at, r->out->len - at, n};
}

static enum status read_object(struct reader *r)
{
    struct member *members = NULL;
    struct bytes key = {0};
    size_t n = 0, start, at;
    enum status st = ST_OK;

    put(r, "{", 1);
    start = r->out == NULL ? 0 : r->out->len;
    skip_blanks(r);
    while (n > 0 || !take(r, '}')) {
        if (n > 0)
            put(r, ", ", 2);
        at = r->out == NULL ? 0 : r->out->len;
        skip_blanks(r);
        TRY(read_string(r, &key));
        skip_blanks(r);
        if (!take(r, ':'))
            return malformed(r);
        put(r, ": ", 2);
        TRY(read_value(r));
        if (r->out != NULL)
            add_member(r, &members, n, key, at);
        n++;
        if (take(r, '}'))
            break;
        if (!take(r, ','))
            return malformed(r);
    }
    if (r->out != NULL)
        sort_members(r, start, members, n);
    put(r, "}", 1);
out:
    return st;
}

/* And the blanks around it. Calls itself for each level. */
static enum status read_value(struct reader *r)
{
    struct bytes unused;
    enum status st;

    if (r->depth == JSON_DEPTH_MAX)
        return err_set(r->err, ST_REJECT, SQLSTATE_STATEMENT_TOO_COMPLEX,
                       "json is nested more than %d levels deep", JSON_DEPTH_MAX);
    skip_blanks(r);
    r->depth++;
    if (take(r, '{'))
        st = read_object(r);
    else if (take(r, '['))
        st = read_array(r);
    else if (r->p < r->end && *r->p == '"')
        st = read_string(r, &unused);
    else if (r->p < r->end && (*r->p == '-' || isdigit(*r->p)))
        st = read_number(r);
    else
        st = read_word(r);
    r->depth--;
    skip_blanks(r);
    return st;
}

static enum status read_all(struct reader *r)
{
    enum status st = read_value(r);

    return st == ST_OK && r->p < r->end ? malformed(r) : st;
}

enum status json_check(struct bytes text, struct err *err)
{
    struct reader r = {.p = text.ptr, .end = text.ptr + text.len, .err = err};

    return read_all(&r);
}

enum status json_check_depth(struct bytes text, struct err *err)
{
    return text.len > 2 * (size_t)JSON_DEPTH_MAX ? json_check(text, err) : ST_OK;
}

enum status json_normalize(struct bytes text, const struct func_env *env, struct arena *mem,
                           struct bytes *out, struct err *err)
{
    static const struct func_env plain = {0};
    struct buf normal = {0};
    struct arena keys;
    struct reader r = {.p = text.ptr,
                       .end = text.ptr + text.len,
                       .out = &normal,
                       .budget = mem,
                       .env = env == NULL ? &plain : env,
                       .mem = &keys,
                       .err = err};
    enum status st;

    if (r.env->style != NULL && charset_lacks_escaped(r.env->style->charset, text))
        return charset_refuse_unicode(err);
    arena_init(&keys, 0);
    st = read_all(&r);
    if (st == ST_OK)
        *out = arena_copy(mem, buf_bytes(&normal));
    arena_fini(&keys);
    buf_fini(&normal);
    return st;
}
