/* Conditions that fix the start of a text, and so bound an index: LIKE, starts_with, ~ '^abc'. */
#include <ctype.h>

#include "base/keycodec.h"
#include "sql/func/like.h"
#include "sql/plan/plan_int.h"

enum { PREFIX_MAX = 1024 }; /* bytes; more would hardly narrow a range */

static bool is_text_constant(const struct bx *e)
{
    return e->kind == BX_CONST && !e->konst.null && e->type == TYPE_TEXT;
}

static bool is_builtin(const struct bx *e, const char *name, size_t n_args)
{
    return e->kind == BX_FUNC && e->func.n == n_args && e->func.func->routine == NULL &&
           strcmp(e->func.func->name, name) == 0;
}

static struct bytes prefix_of_like(const struct bx *e, struct arena *mem)
{
    struct bytes pattern = e->func.args[1]->konst.s, none = {0};
    struct err ignored; /* the execution reports it */
    bool exact;

    if (e->func.n == 3 &&
        (!is_text_constant(e->func.args[2]) ||
         like_escape(pattern, e->func.args[2]->konst.s, mem, &pattern, &ignored) != ST_OK))
        return none;
    return like_prefix(pattern, '\\', mem, &exact);
}

/* The literal characters after a leading ^. SIMILAR TO makes ^(?:...)$ of its pattern, and psql
 * makes ^(...)$. */
static struct bytes prefix_of_regex(struct bytes re, struct arena *mem)
{
    uint8_t *prefix = arena_alloc(mem, re.len + 1);
    size_t n = 0, last = 0, i = 1;

    if (!bytes_starts(re, bytes_str("^")) || memchr(re.ptr, '|', re.len) != NULL)
        return bytes_of(prefix, 0);
    if (bytes_starts(re, bytes_str("^(")) && re.ptr[re.len - 1] == '$' &&
        memchr(re.ptr, ')', re.len) == re.ptr + re.len - 2)
        i = bytes_starts(re, bytes_str("^(?:")) ? 4 : 2;
    for (; i < re.len; i++) {
        uint8_t c = re.ptr[i];

        if (c == '*' || c == '?' || c == '{') /* the last character may be absent */
            return bytes_of(prefix, last);
        if (c == '\\' && i + 1 < re.len && re.ptr[i + 1] < 0x80 && ispunct(re.ptr[i + 1]))
            c = re.ptr[++i];
        else if (strchr("\\.[]()+^$}", c) != NULL)
            break;
        if ((c & 0xc0) != 0x80) /* a new UTF-8 character */
            last = n;
        prefix[n++] = c;
    }
    /* A quantifier after an ignored group, as in a(?#comment)*, still applies to the character. */
    return bytes_of(prefix, i < re.len && re.ptr[i] == '(' ? last : n);
}

/* Returns the text whose start is fixed, or NULL. */
static struct bx *find_prefix(const struct bx *e, struct arena *mem, struct bytes *out)
{
    struct bx *text;

    if (e->kind != BX_FUNC || e->func.n < 2 || !is_text_constant(e->func.args[1]))
        return NULL;
    text = e->func.args[0];
    *out = e->func.args[1]->konst.s;
    if (e->func.func == func_like(false, e->func.n == 3))
        *out = prefix_of_like(e, mem);
    else if (is_builtin(e, "~", 2))
        *out = prefix_of_regex(*out, mem);
    else if (e->func.func->cmp == CMP_EQ && is_builtin(text, "left", 2))
        text = text->func.args[0];
    else if (!is_builtin(e, "starts_with", 2) && !is_builtin(e, "^@", 2))
        return NULL;
    return out->len > 0 ? text : NULL;
}

static struct bx *text_constant(struct arena *mem, struct bytes value)
{
    struct bx *k = arena_zalloc(mem, sizeof *k);

    k->kind = BX_CONST;
    k->type = TYPE_TEXT;
    k->konst = (struct datum){.type = TYPE_TEXT, .s = value};
    return k;
}

static size_t usable_length(struct bytes prefix)
{
    size_t len = prefix.len < PREFIX_MAX ? prefix.len : PREFIX_MAX;

    while (len < prefix.len && (prefix.ptr[len] & 0xc0) == 0x80) /* whole UTF-8 characters */
        len--;
    return len;
}

bool plan_prefix_range(struct planner *p, const struct bx *e, struct prefix_range *out)
{
    struct arena_mark mark = arena_mark(p->mem);
    struct bytes prefix;
    struct buf end = {0};
    struct bx *text = find_prefix(e, p->mem, &prefix);
    bool bounded;

    if (text != NULL)
        buf_put(&end, prefix.ptr, usable_length(prefix));
    arena_cut(p->mem, &mark); /* it may hold several copies of a long pattern */
    if (text == NULL)
        return false;
    prefix = arena_copy(p->mem, buf_bytes(&end));
    bounded = key_prefix_end(&end);
    if (bounded)
        *out = (struct prefix_range){text, text_constant(p->mem, prefix),
                                     text_constant(p->mem, arena_copy(p->mem, buf_bytes(&end)))};
    buf_fini(&end);
    return bounded;
}
