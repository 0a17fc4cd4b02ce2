#include "sql/types/multirange.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/arena_array.h"
#include "base/check.h"
#include "base/text.h"
#include "sql/limits.h"
#include "sql/types/cast.h"

/* Reads the next range of a multirange of this type. Returns false after the last. */
static bool next_range(struct rd *r, enum sql_type type, struct datum *out)
{
    if (r->bad || rd_left(r) == 0)
        return false;
    *out = (struct datum){.type = multirange_range_type(type), .s = rd_bytes(r)};
    return !r->bad;
}

static size_t count_ranges(const struct datum *d)
{
    struct rd r = rd_of(d->s);
    struct datum range;
    size_t n = 0;

    while (next_range(&r, d->type, &range))
        n++;
    return n;
}

struct multirange multirange_of(const struct datum *d, struct arena *mem)
{
    size_t n = type_is_range(d->type) ? 1 : count_ranges(d);
    struct multirange m = {arena_alloc(mem, (n + 1) * sizeof *m.items), 0};
    struct rd r = rd_of(d->s);
    struct datum range;

    if (type_is_range(d->type)) {
        m.items[0] = range_of(d, mem);
        m.n = !m.items[0].empty;
        return m;
    }
    while (next_range(&r, d->type, &range))
        m.items[m.n++] = range_of(&range, mem);
    return m;
}

static int by_bounds(const void *left, const void *right)
{
    const struct range *a = left, *b = right;
    int c = range_bound_cmp(&a->lower, &b->lower);

    return c != 0 ? c : range_bound_cmp(&a->upper, &b->upper);
}

static void normalize(struct multirange *m)
{
    size_t n = 0;

    for (size_t i = 0; i < m->n; i++) {
        if (!m->items[i].empty)
            m->items[n++] = m->items[i];
    }
    m->n = n;
    if (n < 2)
        return;
    qsort(m->items, n, sizeof *m->items, by_bounds);
    m->n = 1;
    for (const struct range *next = m->items + 1; next < m->items + n; next++) {
        struct range *last = &m->items[m->n - 1];

        if (range_precedes(last, next) && !range_touches(last, next))
            m->items[m->n++] = *next;
        else if (range_bound_cmp(&next->upper, &last->upper) >= 0)
            last->upper = next->upper;
    }
}

enum status multirange_make(enum sql_type type, struct multirange ranges, struct arena *mem,
                            struct datum *out, struct err *err)
{
    struct buf code = {0};
    struct datum range;
    enum status st = ST_OK;

    normalize(&ranges);
    for (size_t i = 0; i < ranges.n; i++) {
        TRY(range_make(multirange_range_type(type), ranges.items[i], mem, &range, err));
        if (!range_of(&range, mem).empty)
            buf_put_bytes(&code, range.s);
    }
    *out = (struct datum){.type = type, .s = buf_finish_bytes(&code, mem)};
out:
    buf_fini(&code);
    return st;
}

struct multirange multirange_intersect(struct multirange a, struct multirange b, struct arena *mem)
{
    struct multirange both = {arena_alloc(mem, (a.n + b.n + 1) * sizeof *both.items), 0};

    for (size_t i = 0, k = 0; i < a.n && k < b.n;) {
        const struct range *x = &a.items[i], *y = &b.items[k];
        int ends = range_bound_cmp(&x->upper, &y->upper);

        if (range_overlaps(x, y))
            both.items[both.n++] = (struct range){
                .lower = range_bound_cmp(&x->lower, &y->lower) >= 0 ? x->lower : y->lower,
                .upper = ends <= 0 ? x->upper : y->upper};
        i += ends <= 0;
        k += ends >= 0;
    }
    return both;
}

enum status cast_to_multirange(const struct func_env *env, const struct datum *in,
                               struct arena *mem, struct datum *out, struct err *err)
{
    (void)env;
    return multirange_make(out->type, multirange_of(in, mem), mem, out, err);
}

/* The text form: ranges between braces, separated by commas. */

static void skip_spaces(struct rd *r)
{
    while (rd_left(r) > 0 && isspace(*r->ptr))
        (void)rd_u8(r);
}

static bool accept(struct rd *r, uint8_t c)
{
    skip_spaces(r);
    return rd_left(r) > 0 && *r->ptr == c && rd_u8(r) == c;
}

/* Finds the text of the next range. Returns what is wrong, or NULL. */
static const char *scan_range(struct rd *r, struct bytes *out)
{
    static const char empty[] = "empty";
    const uint8_t *start;
    bool quoted = false;

    skip_spaces(r);
    start = r->ptr;
    if (rd_left(r) >= strlen(empty) &&
        strncasecmp((const char *)start, empty, strlen(empty)) == 0) {
        *out = rd_raw(r, strlen(empty));
        return NULL;
    }
    if (!accept(r, '[') && !accept(r, '('))
        return rd_left(r) == 0 ? "Unexpected end of input." : "Expected range start.";
    while (!r->bad && rd_left(r) > 0) {
        uint8_t c = rd_u8(r);

        if (c == '\\')
            (void)rd_u8(r);
        quoted ^= c == '"';
        if (!quoted && (c == ']' || c == ')')) {
            *out = bytes_of(start, (size_t)(r->ptr - start));
            return NULL;
        }
    }
    return "Unexpected end of input.";
}

static enum status malformed(struct bytes text, const char *why, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                  "malformed multirange literal: \"%.*s\"", (int)text.len, (const char *)text.ptr);
    return err_detail(err, "%s", why);
}

static enum status multirange_in(const struct type_input *in, struct datum *out, struct err *err)
{
    struct multirange m = {NULL, 0};
    struct rd r = rd_of(in->text);
    size_t cap = 0;
    enum status st = ST_OK;

    if (!accept(&r, '{'))
        return malformed(in->text, "Missing left brace.", err);
    while (!accept(&r, '}')) {
        struct bytes text = {0};
        struct datum range;
        const char *problem = m.n > 0 && !accept(&r, ',') ? "Expected comma or end of multirange."
                                                          : scan_range(&r, &text);

        if (problem != NULL)
            return malformed(in->text, problem, err);
        TRY(datum_input(multirange_range_type(out->type), text, in->env, in->mem, &range, err));
        if (in->env != NULL)
            TRY(limit_count(in->env, text.len, err));
        ARENA_RESERVE(in->mem, m.items, m.n, cap, 4);
        m.items[m.n++] = range_of(&range, in->mem);
    }
    skip_spaces(&r);
    if (rd_left(&r) > 0)
        return malformed(in->text, "Junk after closing right brace.", err);
    st = multirange_make(out->type, m, in->mem, out, err);
out:
    return st;
}

static struct bytes multirange_out(const struct datum *d, const struct func_env *env,
                                   struct arena *mem)
{
    struct rd r = rd_of(d->s);
    struct buf out = {0};
    struct datum range;

    buf_put_u8(&out, '{');
    while (next_range(&r, d->type, &range)) {
        struct bytes text = range_out(&range, env, mem);

        buf_put(&out, ",", out.len > 1);
        buf_put(&out, text.ptr, text.len);
    }
    buf_put_u8(&out, '}');
    return buf_finish_bytes(&out, mem);
}

/* Binary and stored forms */

static void multirange_send(const struct datum *d, struct buf *out)
{
    struct rd r = rd_of(d->s);
    struct buf wire = {0};
    struct datum range;

    put_be(out, count_ranges(d), 4);
    while (next_range(&r, d->type, &range)) {
        buf_reset(&wire);
        datum_to_binary(&range, &wire);
        put_be(out, wire.len, 4);
        buf_put(out, wire.ptr, wire.len);
    }
    buf_fini(&wire);
}

static enum status multirange_receive(struct bytes wire, struct arena *mem, struct datum *out,
                                      struct err *err)
{
    struct rd r = rd_of(wire);
    uint64_t n = get_be(rd_raw(&r, 4));
    struct multirange m = {NULL, 0};
    size_t cap = 0;
    enum status st = ST_OK;

    while (m.n < n) {
        struct bytes one = rd_raw(&r, get_be(rd_raw(&r, 4)));
        struct datum range;

        if (r.bad)
            break;
        TRY(datum_from_binary(multirange_range_type(out->type), one, mem, &range, err));
        ARENA_RESERVE(mem, m.items, m.n, cap, 4);
        m.items[m.n++] = range_of(&range, mem);
    }
    if (r.bad || rd_left(&r) > 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_BINARY_REPRESENTATION,
                       "incorrect binary data format: %zu bytes for type %s", wire.len,
                       type_info(out->type)->name);
    st = multirange_make(out->type, m, mem, out, err);
out:
    return st;
}

static enum status multirange_unpack(struct bytes in, struct arena *mem, struct datum *out,
                                     struct err *err)
{
    struct rd r = rd_of(in);
    struct datum range;
    enum status st = ST_OK;

    while (next_range(&r, out->type, &range))
        TRY(type_ops(range.type)->unpack(range.s, mem, &range, err));
    if (r.bad)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED, "a multirange is damaged");
    out->s = in;
out:
    return st;
}

/* Order: by the first ranges that differ, and otherwise the shorter one first. */

static int multirange_cmp(const struct datum *a, const struct datum *b)
{
    struct rd left = rd_of(a->s), right = rd_of(b->s);

    for (;;) {
        struct datum x, y;
        bool has_x = next_range(&left, a->type, &x), has_y = next_range(&right, b->type, &y);
        int c = has_x && has_y ? datum_cmp(&x, &y) : has_x - has_y;

        if (c != 0 || !has_x)
            return c;
    }
}

static uint64_t multirange_hash(const struct datum *d)
{
    struct rd r = rd_of(d->s);
    struct datum range;
    uint64_t h = 1;

    while (next_range(&r, d->type, &range))
        h = h * UINT64_C(0x9e3779b97f4a7c15) + datum_hash(&range);
    return h;
}

static void multirange_put_key(struct buf *out, const struct datum *d, enum key_dir dir)
{
    struct rd r = rd_of(d->s);
    struct buf order = {0};
    struct datum range;

    while (next_range(&r, d->type, &range))
        type_ops(range.type)->put_key(&order, &range, KEY_ASC);
    key_put_bytes(out, buf_bytes(&order), dir);
    buf_fini(&order);
}

#define MULTIRANGE(type, name, oid)                                                               \
    {                                                                                             \
        .info = {type, name, oid, -1, 'R'}, .form = FORM_BYTES, .input = multirange_in,           \
        .output = multirange_out, .send = multirange_send, .receive = multirange_receive,         \
        .cmp = multirange_cmp, .hash = multirange_hash, .key_class = (type), .key_inexact = true, \
        .put_key = multirange_put_key, .get_key = key_skip_bytes, .unpack = multirange_unpack     \
    }

const struct type_ops type_multiranges[] = {
    MULTIRANGE(TYPE_INT4MULTIRANGE, "int4multirange", 4451),
    MULTIRANGE(TYPE_INT8MULTIRANGE, "int8multirange", 4536),
    MULTIRANGE(TYPE_NUMMULTIRANGE, "nummultirange", 4532),
    MULTIRANGE(TYPE_TSMULTIRANGE, "tsmultirange", 4533),
    MULTIRANGE(TYPE_TSTZMULTIRANGE, "tstzmultirange", 4534),
    MULTIRANGE(TYPE_DATEMULTIRANGE, "datemultirange", 4535)};
