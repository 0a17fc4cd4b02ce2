/* Functions of text, in characters. */
#include <string.h>

#include "sql/func/func_int.h"
#include "sql/types/cast.h"
#include "sql/types/utf8.h"

static enum status text_length(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_int(TYPE_INT4, (int64_t)utf8_count(args[0].s), out);
}

static enum status octets(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_int(TYPE_INT4, (int64_t)args[0].s.len, out);
}

static enum status bits(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_int(TYPE_INT4, (int64_t)args[0].s.len * 8, out);
}

static struct bytes in_case(const struct func_env *env, struct bytes text, enum text_case to,
                            struct arena *mem)
{
    return utf8_in_case(text, to, env != NULL ? env->collation : 0, mem);
}

static enum status text_lower(FUNC_ARGS)
{
    enum status st = limit_value(env, mem, args[0].s.len, err);

    FUNC_UNUSED;
    return st == ST_OK ? func_put_text(in_case(env, args[0].s, TEXT_LOWER, mem), out) : st;
}

static enum status text_upper(FUNC_ARGS)
{
    enum status st = limit_value(env, mem, args[0].s.len, err);

    FUNC_UNUSED;
    return st == ST_OK ? func_put_text(in_case(env, args[0].s, TEXT_UPPER, mem), out) : st;
}

/* Characters from..to of s, 1-based, both included; what lies outside is not there. */
static struct bytes slice(struct bytes s, int64_t from, int64_t to)
{
    size_t begin;
    size_t end;

    if (from < 1)
        from = 1;
    if (to < from)
        return bytes_of(s.ptr, 0);
    begin = utf8_offset(s, (size_t)from - 1);
    s = bytes_of(s.ptr + begin, s.len - begin);
    end = utf8_offset(s, (size_t)(to - from) + 1);
    return bytes_of(s.ptr, end);
}

static enum status text_substr(FUNC_ARGS)
{
    int64_t from = args[1].i;
    int64_t to = INT32_MAX;

    FUNC_UNUSED;
    if (n > 2) {
        if (args[2].i < 0)
            return err_set(err, ST_REJECT, SQLSTATE_SUBSTRING_ERROR,
                           "negative substring length not allowed");
        to = from + args[2].i - 1;
    }
    return func_put_text(slice(args[0].s, from, to), out);
}

/* overlay(text, new, from [, count]): count characters give way, as many as come if it is not said. */
static enum status text_overlay(FUNC_ARGS)
{
    int64_t from = args[2].i, count = n > 3 ? args[3].i : (int64_t)utf8_count(args[1].s);
    struct bytes before, after;
    struct buf all = {0};
    enum status st = limit_value(env, mem, (uint64_t)args[0].s.len + args[1].s.len, err);

    if (st != ST_OK)
        return st;
    if (from <= 0)
        return err_set(err, ST_REJECT, SQLSTATE_SUBSTRING_ERROR,
                       "negative substring length not allowed");
    before = slice(args[0].s, 1, from - 1);
    after = slice(args[0].s, from + count, INT32_MAX);
    buf_put(&all, before.ptr, before.len);
    buf_put(&all, args[1].s.ptr, args[1].s.len);
    buf_put(&all, after.ptr, after.len);
    st = func_put_text(arena_copy(mem, buf_bytes(&all)), out);
    buf_fini(&all);
    return st;
}

static enum status text_left(FUNC_ARGS)
{
    int64_t chars = args[1].i;

    FUNC_UNUSED;
    if (chars < 0)
        chars += (int64_t)utf8_count(args[0].s);
    return func_put_text(slice(args[0].s, 1, chars), out);
}

static enum status text_right(FUNC_ARGS)
{
    int64_t count = (int64_t)utf8_count(args[0].s);
    int64_t chars = args[1].i;

    FUNC_UNUSED;
    if (chars == INT32_MIN) /* which has no positive counterpart: PostgreSQL leaves nothing out */
        chars = count;
    return func_put_text(slice(args[0].s, chars < 0 ? 1 - chars : count - chars + 1, count), out);
}

/* Where needle begins in s at or after byte `from`; SIZE_MAX if nowhere. */
static size_t find(struct bytes s, struct bytes needle, size_t from)
{
    const uint8_t *p;

    if (needle.len == 0)
        return from;
    if (s.len - from < needle.len)
        return SIZE_MAX;
    p = memmem(s.ptr + from, s.len - from, needle.ptr, needle.len);
    return p == NULL ? SIZE_MAX : (size_t)(p - s.ptr);
}

static enum status text_position(struct bytes s, struct bytes needle, struct datum *out)
{
    size_t at = find(s, needle, 0);

    return func_put_int(TYPE_INT4,
                        at == SIZE_MAX ? 0 : (int64_t)utf8_count(bytes_of(s.ptr, at)) + 1, out);
}

static enum status text_strpos(FUNC_ARGS) /* position(text, needle): the grammar swaps x IN y */
{
    FUNC_UNUSED;
    return text_position(args[0].s, args[1].s, out);
}

static uint8_t *put(uint8_t *to, const uint8_t *from, size_t n)
{
    if (n > 0)
        memcpy(to, from, n);
    return to + n;
}

static enum status text_textcat(FUNC_ARGS)
{
    struct bytes a = args[0].s, b = args[1].s;
    enum status st = limit_value(env, mem, a.len + b.len, err);
    uint8_t *p;

    FUNC_UNUSED;
    if (st != ST_OK)
        return st;
    p = arena_alloc(mem, a.len + b.len);
    (void)put(put(p, a.ptr, a.len), b.ptr, b.len);
    return func_put_text(bytes_of(p, a.len + b.len), out);
}

/* `len` bytes of fill, over and over: what is there is copied behind itself. */
static void put_fill(uint8_t *p, struct bytes fill, uint64_t len)
{
    uint64_t done = fill.len < len ? fill.len : len;

    (void)put(p, fill.ptr, done);
    for (uint64_t more; done < len; done += more) {
        more = done < len - done ? done : len - done;
        (void)put(p + done, p, more);
    }
}

static enum status text_replace(FUNC_ARGS)
{
    struct bytes s = args[0].s;
    struct bytes old = args[1].s;
    struct bytes new = args[2].s;
    uint64_t hits = 0;
    uint64_t len;
    size_t at = 0;
    uint8_t *p, *begin;
    enum status st;

    FUNC_UNUSED;
    for (size_t hit; old.len > 0 && (hit = find(s, old, at)) != SIZE_MAX; at = hit + old.len)
        hits++;
    if (hits == 0)
        return func_put_text(s, out);
    len = s.len - hits * old.len + hits * new.len;
    st = limit_value(env, mem, len, err);
    if (st != ST_OK)
        return st;
    begin = p = arena_alloc(mem, len);
    at = 0;
    for (size_t hit; (hit = find(s, old, at)) != SIZE_MAX; at = hit + old.len) {
        p = put(p, s.ptr + at, hit - at);
        p = put(p, new.ptr, new.len);
    }
    (void)put(p, s.ptr + at, s.len - at);
    return func_put_text(bytes_of(begin, len), out);
}

/* Is the character at `at` of s in set? */
static bool in_set(struct bytes s, size_t at, struct bytes set)
{
    size_t step = utf8_step(s, at);

    if (step == 1)
        return set.len > 0 && memchr(set.ptr, s.ptr[at], set.len) != NULL;
    return find(set, bytes_of(s.ptr + at, step), 0) != SIZE_MAX;
}

static size_t last_char(struct bytes s)
{
    size_t at = s.len - 1;

    while (at > 0 && (s.ptr[at] & 0xc0) == 0x80)
        at--;
    return at;
}

enum side { LEFT = 1, RIGHT = 2, BOTH = 3 };

static enum status trim(enum side side, FUNC_ARGS)
{
    struct bytes s = args[0].s;
    struct bytes set = n > 1 ? args[1].s : bytes_str(" ");
    uint64_t work = 0;
    enum status st = ST_OK;

    (void)mem;
    while ((side & LEFT) != 0 && s.len > 0 && in_set(s, 0, set)) {
        size_t step = utf8_step(s, 0);

        s = bytes_of(s.ptr + step, s.len - step);
        TRY(limit_work(env, &work, set.len, err));
    }
    while ((side & RIGHT) != 0 && s.len > 0 && in_set(s, last_char(s), set)) {
        s.len = last_char(s);
        TRY(limit_work(env, &work, set.len, err));
    }
    return func_put_text(s, out);
out:
    return st;
}

static enum status text_btrim(FUNC_ARGS)
{
    return trim(BOTH, env, args, n, mem, out, err);
}

static enum status text_ltrim(FUNC_ARGS)
{
    return trim(LEFT, env, args, n, mem, out, err);
}

static enum status text_rtrim(FUNC_ARGS)
{
    return trim(RIGHT, env, args, n, mem, out, err);
}

/* Bytes of the first `chars` characters of fill, written over and over. */
static uint64_t fill_len(struct bytes fill, uint64_t chars)
{
    uint64_t whole = utf8_count(fill);

    return chars / whole * fill.len + utf8_offset(fill, (size_t)(chars % whole));
}

static enum status pad(enum side side, FUNC_ARGS)
{
    struct bytes s = args[0].s;
    struct bytes fill = n > 2 ? args[2].s : bytes_str(" ");
    size_t want = args[1].i < 0 ? 0 : (size_t)args[1].i;
    size_t have = utf8_count(s);
    uint64_t more;
    uint8_t *p;
    enum status st;

    if (have >= want || fill.len == 0)
        return func_put_text(slice(s, 1, (int64_t)want), out);
    more = fill_len(fill, want - have);
    st = limit_value(env, mem, s.len + more, err);
    if (st != ST_OK)
        return st;
    p = arena_alloc(mem, s.len + more);
    put_fill(side == LEFT ? p : p + s.len, fill, more);
    (void)put(side == LEFT ? p + more : p, s.ptr, s.len);
    return func_put_text(bytes_of(p, s.len + more), out);
}

static enum status text_lpad(FUNC_ARGS)
{
    return pad(LEFT, env, args, n, mem, out, err);
}

static enum status text_rpad(FUNC_ARGS)
{
    return pad(RIGHT, env, args, n, mem, out, err);
}

static enum status text_repeat(FUNC_ARGS)
{
    size_t times = args[1].i < 0 ? 0 : (size_t)args[1].i;
    enum status st = limit_value(env, mem, (uint64_t)args[0].s.len * times, err);
    uint8_t *p;

    FUNC_UNUSED;
    if (st != ST_OK)
        return st;
    p = arena_alloc(mem, args[0].s.len * times);
    put_fill(p, args[0].s, (uint64_t)args[0].s.len * times);
    return func_put_text(bytes_of(p, args[0].s.len * times), out);
}

static enum status text_reverse(FUNC_ARGS)
{
    struct bytes s = args[0].s;
    enum status st = limit_value(env, mem, s.len, err);
    size_t to = s.len;
    uint8_t *p;

    FUNC_UNUSED;
    if (st != ST_OK)
        return st;
    p = arena_alloc(mem, s.len);
    for (size_t at = 0; at < s.len;) {
        size_t step = utf8_step(s, at);

        to -= step;
        memcpy(p + to, s.ptr + at, step);
        at += step;
    }
    return func_put_text(bytes_of(p, s.len), out);
}

static enum status split_part(FUNC_ARGS)
{
    struct bytes s = args[0].s;
    struct bytes sep = args[1].s;
    int64_t field = args[2].i;
    int64_t fields = 1;
    size_t at = 0;

    FUNC_UNUSED;
    if (field == 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "field position must not be zero");
    if (sep.len == 0 || s.len == 0)
        return func_put_text(field == 1 || field == -1 ? s : bytes_of(s.ptr, 0), out);
    for (size_t hit, from = 0; (hit = find(s, sep, from)) != SIZE_MAX; from = hit + sep.len)
        fields++;
    if (field < 0)
        field += fields + 1;
    for (int64_t i = 1; i <= fields; i++) {
        size_t hit = find(s, sep, at);
        size_t end = hit == SIZE_MAX ? s.len : hit;

        if (i == field)
            return func_put_text(bytes_of(s.ptr + at, end - at), out);
        at = end + sep.len;
    }
    return func_put_text(bytes_of(s.ptr, 0), out);
}

static enum status starts_with(FUNC_ARGS)
{
    FUNC_UNUSED;
    *out = datum_bool(bytes_starts(args[0].s, args[1].s));
    return ST_OK;
}

/* ICU takes long to find words and cannot be interrupted, so a long text is converted in pieces.
 * No rule of case looks beyond a space. */
static enum status initcap(FUNC_ARGS)
{
    const size_t piece_min = 64 * 1024;
    const struct bytes text = args[0].s;
    struct buf result = {0};
    enum status st;

    FUNC_UNUSED;
    TRY(limit_value(env, mem, 2 * (uint64_t)text.len, err));
    if (text.len <= piece_min)
        return func_put_text(in_case(env, text, TEXT_INITCAP, mem), out);
    for (size_t from = 0, to; from < text.len; from = to) {
        const size_t least = text.len - from > piece_min ? from + piece_min : text.len;
        const uint8_t *space = memchr(text.ptr + least, ' ', text.len - least);
        struct bytes piece;

        to = space != NULL ? (size_t)(space - text.ptr) : text.len;
        piece = in_case(env, bytes_of(text.ptr + from, to - from), TEXT_INITCAP, mem);
        buf_put(&result, piece.ptr, piece.len);
        TRY(limit_progress(env, err));
    }
    st = func_put_text(arena_copy(mem, buf_bytes(&result)), out);
out:
    buf_fini(&result);
    return st;
}

/* NULLs are left out; anything else is taken in its text form. */
static enum status concat_from(struct bytes sep, size_t first, FUNC_ARGS)
{
    struct bytes *parts = arena_alloc(mem, (n + 1) * sizeof *parts);
    size_t n_parts = 0;
    uint64_t len = 0;
    uint8_t *p, *begin;
    enum status st = ST_OK;

    for (size_t i = first; i < n; i++) {
        if (args[i].null)
            continue;
        parts[n_parts] = datum_output(&args[i], env, mem);
        len += parts[n_parts].len + (n_parts > 0 ? sep.len : 0);
        n_parts++;
        TRY(limit_value(env, mem, len, err));
    }
    begin = p = arena_alloc(mem, len);
    for (size_t i = 0; i < n_parts; i++) {
        if (i > 0)
            p = put(p, sep.ptr, sep.len);
        p = put(p, parts[i].ptr, parts[i].len);
    }
    return func_put_text(bytes_of(begin, len), out);
out:
    return st;
}

static enum status concat(FUNC_ARGS)
{
    return concat_from(bytes_of(NULL, 0), 0, env, args, n, mem, out, err);
}

static enum status concat_ws(FUNC_ARGS)
{
    if (args[0].null) {
        *out = datum_null(TYPE_TEXT);
        return ST_OK;
    }
    return concat_from(args[0].s, 1, env, args, n, mem, out, err);
}

#define T TYPE_TEXT
#define I TYPE_INT4
#define F1(fname, a, r, fn)                                              \
    {                                                                    \
        .name = fname, .n_args = 1, .args = {a}, .result = r, .call = fn \
    }
#define F2(fname, a, b, r, fn)                                              \
    {                                                                       \
        .name = fname, .n_args = 2, .args = {a, b}, .result = r, .call = fn \
    }
#define F3(fname, a, b, c, r, fn)                                              \
    {                                                                          \
        .name = fname, .n_args = 3, .args = {a, b, c}, .result = r, .call = fn \
    }

static const struct func table[] = {
    F1("length", T, I, text_length),
    F1("char_length", T, I, text_length),
    F1("character_length", T, I, text_length),
    F1("octet_length", T, I, octets),
    F1("octet_length", TYPE_BPCHAR, I, octets),
    F1("bit_length", T, I, bits),
    F1("bit_length", TYPE_BYTEA, I, bits),
    F1("lower", T, T, text_lower),
    F1("upper", T, T, text_upper),
    F1("initcap", T, T, initcap),
    F2("substr", T, I, T, text_substr),
    F3("substr", T, I, I, T, text_substr),
    F2("substring", T, I, T, text_substr),
    F3("substring", T, I, I, T, text_substr),
    F3("overlay", T, T, I, T, text_overlay),
    {.name = "overlay", .n_args = 4, .args = {T, T, I, I}, .result = T, .call = text_overlay},
    F2("left", T, I, T, text_left),
    F2("right", T, I, T, text_right),
    F2("position", T, T, I, text_strpos),
    F2("strpos", T, T, I, text_strpos),
    F2("textcat", T, T, T, text_textcat),
    F3("replace", T, T, T, T, text_replace),
    F1("btrim", T, T, text_btrim),
    F2("btrim", T, T, T, text_btrim),
    F1("ltrim", T, T, text_ltrim),
    F2("ltrim", T, T, T, text_ltrim),
    F1("rtrim", T, T, text_rtrim),
    F2("rtrim", T, T, T, text_rtrim),
    F2("lpad", T, I, T, text_lpad),
    F3("lpad", T, I, T, T, text_lpad),
    F2("rpad", T, I, T, text_rpad),
    F3("rpad", T, I, T, T, text_rpad),
    F2("repeat", T, I, T, text_repeat),
    F1("reverse", T, T, text_reverse),
    F3("split_part", T, T, I, T, split_part),
    F2("starts_with", T, T, TYPE_BOOL, starts_with),
    {.name = "concat",
     .n_args = 2, /* at least one */
     .args = {FUNC_ANY, FUNC_ANY},
     .result = T,
     .lax = true,
     .variadic = true,
     .volatility = FUNC_STABLE,
     .call = concat},
    {.name = "concat_ws",
     .n_args = 3, /* at least two */
     .args = {T, FUNC_ANY, FUNC_ANY},
     .result = T,
     .lax = true,
     .variadic = true,
     .volatility = FUNC_STABLE,
     .call = concat_ws},
};

const struct func_table func_text_table = {table, sizeof table / sizeof table[0]};

static const struct func opers[] = {F2("^@", T, T, TYPE_BOOL, starts_with)};

const struct func_table oper_text_table = {opers, sizeof opers / sizeof opers[0]};
