/* The text of arrays: {1,2,"a b",NULL}, {{1,2},{3,4}}, [2:3]={1,2}. */
#include <ctype.h>
#include <strings.h>

#include "sql/limits.h"
#include "sql/types/array_text.h"
#include "sql/types/cast.h"

/* The text is read twice: first its shape, so that a malformed array is that whatever its items are. */
struct reader {
    const struct type_input *in;
    enum sql_type array;
    const uint8_t *at, *end;
    struct array_shape shape;
    int depth;        /* of the items; 0: not known yet */
    bool want_values; /* the second time */
    struct buf items; /* as array_put() has them */
    struct buf word;
    struct arena_mark mark; /* before the first value */
    struct err *err;
};

static enum status malformed(struct reader *r, const char *why)
{
    (void)err_set(r->err, ST_REJECT, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                  "malformed array literal: \"%.*s\"", (int)r->in->text.len,
                  (const char *)r->in->text.ptr);
    return r->err != NULL ? err_detail(r->err, "%s", why) : ST_REJECT;
}

static void skip_blanks(struct reader *r)
{
    while (r->at < r->end && isspace(*r->at))
        r->at++;
}

static bool take(struct reader *r, char c)
{
    if (r->at == r->end || *r->at != (uint8_t)c)
        return false;
    r->at++;
    return true;
}

static enum status read_quoted(struct reader *r)
{
    r->at++;
    while (r->at < r->end && *r->at != '"') {
        if (*r->at == '\\' && ++r->at == r->end)
            break;
        buf_put_u8(&r->word, *r->at++);
    }
    if (r->at == r->end)
        return malformed(r, "Unexpected end of input.");
    r->at++;
    skip_blanks(r);
    return ST_OK;
}

/* Up to a comma or a brace, without the blanks around. *out_plain: nothing in it was escaped. */
static enum status read_bare(struct reader *r, bool *out_plain)
{
    size_t len = 0;

    *out_plain = true;
    while (r->at < r->end && strchr(",{}\"", *r->at) == NULL) {
        bool escaped = *r->at == '\\';

        if (escaped && ++r->at == r->end)
            break;
        *out_plain &= !escaped;
        buf_put_u8(&r->word, *r->at);
        if (escaped || !isspace(*r->at))
            len = r->word.len;
        r->at++;
    }
    if (r->at == r->end)
        return malformed(r, "Unexpected end of input.");
    if (r->word.len == 0)
        return malformed(r, "Unexpected \",\" or \"}\" character.");
    r->word.len = len;
    return ST_OK;
}

static enum status read_item(struct reader *r)
{
    struct datum item = datum_null(type_item_of(r->array));
    const size_t before = r->items.len;
    bool plain = false;
    enum status st = ST_OK;

    buf_reset(&r->word);
    if (*r->at == '"')
        TRY(read_quoted(r));
    else
        TRY(read_bare(r, &plain));
    if (!r->want_values)
        return ST_OK;
    if (r->in->env != NULL && r->in->env->style != NULL && r->in->env->style->no_array_nulls)
        plain = false;
    if (!plain || r->word.len != 4 || strncasecmp((const char *)r->word.ptr, "null", 4) != 0)
        TRY(datum_input_typmod(item.type, r->in->typmod,
                               arena_copy(r->in->mem, buf_bytes(&r->word)), r->in->env, r->in->mem,
                               &item, r->err));
    array_put(&r->items, &item);
    if (r->in->env != NULL)
        TRY(limit_count(r->in->env, r->items.len - before, r->err));
    array_release_items(r->in->mem, &r->mark);
out:
    return st;
}

static enum status read_level(struct reader *r, int depth);

static enum status read_member(struct reader *r, int depth)
{
    skip_blanks(r);
    if (r->at == r->end)
        return malformed(r, "Unexpected end of input.");
    if (*r->at == '{')
        return r->depth == depth ? malformed(r, "Unexpected \"{\" character.")
                                 : read_level(r, depth + 1);
    if (r->depth != 0 && r->depth != depth)
        return malformed(r, "Unexpected array element.");
    r->depth = depth;
    return read_item(r);
}

/* Dimension `depth`, counted from 1, with its braces. */
static enum status read_level(struct reader *r, int depth)
{
    int32_t n = 0;
    enum status st = ST_OK;

    if (depth > ARRAY_DIMS_MAX)
        return err_set(r->err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "number of array dimensions (%d) exceeds the maximum allowed (%d)", depth,
                       ARRAY_DIMS_MAX);
    r->at++;
    skip_blanks(r);
    if (depth == 1 && take(r, '}'))
        return ST_OK;
    do {
        TRY(read_member(r, depth));
        n++;
        skip_blanks(r);
    } while (take(r, ','));
    if (!take(r, '}'))
        return malformed(r, "Unexpected array element.");
    if (r->shape.len[depth - 1] != 0 && r->shape.len[depth - 1] != n)
        return malformed(r,
                         "Multidimensional arrays must have sub-arrays with matching dimensions.");
    r->shape.len[depth - 1] = n;
    r->shape.lower[depth - 1] = 1;
    if (r->shape.n_dims < depth)
        r->shape.n_dims = depth;
out:
    return st;
}

static enum status read_bound(struct reader *r, int32_t *out)
{
    bool neg = r->at < r->end && *r->at == '-', any = false;
    int64_t v = 0;

    r->at += r->at < r->end && (*r->at == '-' || *r->at == '+');
    for (; r->at < r->end && isdigit(*r->at); r->at++, any = true)
        v = v > INT32_MAX ? v : v * 10 + (*r->at - '0');
    if (!any)
        return malformed(r, "\"[\" must introduce explicitly-specified array dimensions.");
    v = neg ? -v : v;
    if (v > INT32_MAX || v < INT32_MIN)
        return err_set(r->err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "array bound is out of integer range");
    *out = (int32_t)v;
    return ST_OK;
}

/* [2:3][1:2]= */
static enum status read_dims(struct reader *r, struct array_shape *out)
{
    enum status st = ST_OK;

    while (take(r, '[')) {
        int32_t lower = 1, upper;

        if (out->n_dims == ARRAY_DIMS_MAX)
            return err_set(r->err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                           "number of array dimensions (%d) exceeds the maximum allowed (%d)",
                           out->n_dims + 1, ARRAY_DIMS_MAX);
        TRY(read_bound(r, &upper));
        if (take(r, ':')) {
            lower = upper;
            TRY(read_bound(r, &upper));
        }
        if (!take(r, ']'))
            return malformed(r, "Missing \"]\" after array dimensions.");
        if (upper < lower)
            return err_set(r->err, ST_REJECT, SQLSTATE_ARRAY_SUBSCRIPT_ERROR,
                           "upper bound cannot be less than lower bound");
        if ((int64_t)upper - lower + 1 > INT32_MAX)
            return err_set(r->err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                           "array size exceeds the maximum allowed (%d)", ARRAY_ITEMS_MAX);
        out->lower[out->n_dims] = lower;
        out->len[out->n_dims++] = upper - lower + 1;
        skip_blanks(r);
    }
    if (out->n_dims > 0 && !take(r, '='))
        return malformed(r, "Missing \"=\" after array dimensions.");
    skip_blanks(r);
out:
    return st;
}

static enum status read_braces(struct reader *r)
{
    enum status st = ST_OK;

    if (r->at == r->end || *r->at != '{')
        return malformed(r, "Array value must start with \"{\" or dimension information.");
    TRY(read_level(r, 1));
    skip_blanks(r);
    if (r->at < r->end)
        return malformed(r, "Junk after closing right brace.");
out:
    return st;
}

enum status array_in(const struct type_input *in, struct datum *out, struct err *err)
{
    struct reader r = {.in = in,
                       .array = out->type,
                       .at = in->text.ptr,
                       .end = in->text.ptr + in->text.len,
                       .err = err};
    struct array_shape given = {0};
    const uint8_t *braces;
    enum status st = ST_OK;

    skip_blanks(&r);
    TRY(read_dims(&r, &given));
    braces = r.at;
    TRY(read_braces(&r));
    if (given.n_dims > 0 &&
        (given.n_dims != r.shape.n_dims || memcmp(given.len, r.shape.len, sizeof given.len) != 0)) {
        st = malformed(&r, "Specified array dimensions do not match array contents.");
        goto out;
    }
    r.at = braces;
    r.want_values = true;
    r.mark = arena_mark(in->mem);
    TRY(read_braces(&r));
    TRY(array_make(out->type, given.n_dims > 0 ? &given : &r.shape, &r.items, in->env, in->mem, out,
                   err));
out:
    buf_fini(&r.items);
    buf_fini(&r.word);
    return st;
}
