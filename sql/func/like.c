#include "sql/func/like.h"

#include "sql/limits.h"
#include "sql/types/utf8.h"

enum match { MATCH_NO, MATCH_YES, MATCH_BAD_PATTERN, MATCH_STOPPED };

static bool is_literal(uint8_t c, int escape)
{
    return c != '%' && c != '_' && c != escape;
}

/* The first place from t on at which what follows a %, from p on, can begin. No character begins with a byte that goes on another. */
static size_t next_start(struct bytes text, size_t t, struct bytes pat, size_t p, int escape)
{
    if (p == pat.len)
        return text.len;
    if (!is_literal(pat.ptr[p], escape))
        return t;
    while (t < text.len && text.ptr[t] != pat.ptr[p])
        t++;
    return t;
}

/* Greedy with one point to go back to: a later % makes an earlier one settle. */
static enum match match(const struct func_env *env, struct bytes text, struct bytes pat, int escape,
                        struct err *err)
{
    uint64_t work = 0;
    size_t t = 0;
    size_t p = 0;
    size_t back_p = SIZE_MAX;
    size_t back_t = 0;

    for (;;) {
        if (p < pat.len && pat.ptr[p] == '%' && (int)pat.ptr[p] != escape) {
            back_p = ++p;
            back_t = t = next_start(text, t, pat, p, escape);
            continue;
        }
        if (p == pat.len && t == text.len)
            return MATCH_YES;
        if (p < pat.len && (int)pat.ptr[p] == escape) {
            if (t == text.len)
                return MATCH_NO; /* without a look at what is escaped, as PostgreSQL */
            if (p + 1 == pat.len)
                return MATCH_BAD_PATTERN;
            if (pat.ptr[p + 1] == text.ptr[t]) {
                p += 2;
                t++;
                continue;
            }
        } else if (p < pat.len && t < text.len && pat.ptr[p] == '_') {
            p++;
            t += utf8_step(text, t);
            continue;
        } else if (p < pat.len && t < text.len && pat.ptr[p] == text.ptr[t]) {
            p++;
            t++;
            continue;
        }
        if (back_p == SIZE_MAX || back_t >= text.len)
            return MATCH_NO;
        if (limit_work(env, &work, p - back_p + 1, err) != ST_OK)
            return MATCH_STOPPED;
        back_t = t = next_start(text, back_t + utf8_step(text, back_t), pat, back_p, escape);
        p = back_p;
    }
}

/* Most texts that do not match differ from a pattern's literal end in their last byte. */
static bool end_differs(struct bytes text, struct bytes pat, int escape)
{
    return pat.len > 0 && text.len > 0 && is_literal(pat.ptr[pat.len - 1], escape) &&
           pat.ptr[pat.len - 1] != text.ptr[text.len - 1];
}

enum status like_match(const struct func_env *env, struct bytes text, struct bytes pattern,
                       int escape, bool *out, struct err *err)
{
    enum match m =
        end_differs(text, pattern, escape) ? MATCH_NO : match(env, text, pattern, escape, err);

    if (m == MATCH_STOPPED)
        return ST_REJECT;
    if (m == MATCH_BAD_PATTERN)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_ESCAPE_SEQUENCE,
                       "LIKE pattern must not end with escape character");
    *out = m == MATCH_YES;
    return ST_OK;
}

enum status ilike_match(const struct func_env *env, struct bytes text, struct bytes pattern,
                        int escape, struct arena *mem, bool *out, struct err *err)
{
    uint32_t collation = env != NULL ? env->collation : 0;

    return like_match(env, utf8_in_case(text, TEXT_LOWER, collation, mem),
                      utf8_in_case(pattern, TEXT_LOWER, collation, mem), escape, out, err);
}

enum status like_escape(struct bytes pattern, struct bytes escape, struct arena *mem,
                        struct bytes *out, struct err *err)
{
    uint8_t *p = arena_alloc(mem, 2 * pattern.len + 1);
    size_t n = 0;

    if (escape.len > 0 && utf8_step(escape, 0) != escape.len)
        goto bad_escape;
    for (size_t i = 0; i < pattern.len;) {
        if (escape.len > 0 && bytes_starts(bytes_of(pattern.ptr + i, pattern.len - i), escape)) {
            size_t step;

            i += escape.len;
            p[n++] = '\\';
            if (i == pattern.len)
                break; /* refused by the match */
            step = utf8_step(pattern, i);
            memcpy(p + n, pattern.ptr + i, step);
            n += step;
            i += step;
        } else {
            if (pattern.ptr[i] == '\\')
                p[n++] = '\\';
            p[n++] = pattern.ptr[i++];
        }
    }
    *out = bytes_of(p, n);
    return ST_OK;
bad_escape:
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_ESCAPE_SEQUENCE, "invalid escape string");
    return err_hint(err, "Escape string must be empty or one character.");
}

struct bytes like_prefix(struct bytes pattern, int escape, struct arena *mem, bool *out_exact)
{
    uint8_t *p = arena_alloc(mem, pattern.len + 1);
    size_t n = 0;
    size_t i = 0;

    while (i < pattern.len) {
        if ((int)pattern.ptr[i] == escape) {
            if (++i == pattern.len)
                break;
        } else if (pattern.ptr[i] == '%' || pattern.ptr[i] == '_') {
            break;
        }
        p[n++] = pattern.ptr[i++];
    }
    *out_exact = i == pattern.len;
    return bytes_of(p, n);
}
