/* The text form of ranges: "empty", or two bounds in brackets or parentheses. */
#include <string.h>
#include <strings.h>

#include "base/text.h"
#include "sql/types/cast.h"
#include "sql/types/range.h"

static bool is_one_of(uint8_t c, const char *set)
{
    return c != 0 && strchr(set, c) != NULL;
}

/* Reads up to the next delimiter outside quotes; out->ptr is NULL if there is no bound. Returns
 * false if the text ends before. */
static bool read_bound(struct rd *r, struct arena *mem, struct bytes *out)
{
    const uint8_t *start = r->ptr;
    uint8_t *text = arena_alloc(mem, rd_left(r) + 1);
    bool quoted = false;
    size_t n = 0;

    while (rd_left(r) > 0 && (quoted || !is_one_of(*r->ptr, ",)]"))) {
        uint8_t c = rd_u8(r);

        if (c == '\\' || (c == '"' && quoted && rd_left(r) > 0 && *r->ptr == '"'))
            text[n++] = rd_u8(r);
        else if (c == '"')
            quoted = !quoted;
        else
            text[n++] = c;
    }
    *out = bytes_of(r->ptr == start ? NULL : text, n);
    return !r->bad && rd_left(r) > 0;
}

/* Fills in all of *io but the values. Returns what is wrong with the text, or NULL. */
static const char *split(struct bytes text, struct arena *mem, struct range *io,
                         struct bytes out_bounds[2])
{
    static const char empty[] = "empty";
    struct rd r = rd_of(text);

    io->empty =
        text.len >= strlen(empty) && strncasecmp((const char *)text.ptr, empty, strlen(empty)) == 0;
    if (io->empty)
        return text.len == strlen(empty) ? NULL : "Junk after \"empty\" key word.";
    if (text.len == 0 || !is_one_of(*r.ptr, "[("))
        return "Missing left parenthesis or bracket.";
    io->lower.inclusive = rd_u8(&r) == '[';
    if (!read_bound(&r, mem, &out_bounds[0]))
        return "Unexpected end of input.";
    if (rd_u8(&r) != ',')
        return "Missing comma after lower bound.";
    if (!read_bound(&r, mem, &out_bounds[1]))
        return "Unexpected end of input.";
    if (*r.ptr == ',')
        return "Too many commas.";
    io->upper.inclusive = rd_u8(&r) == ']';
    return rd_left(&r) == 0 ? NULL : "Junk after right parenthesis or bracket.";
}

enum status range_in(const struct type_input *in, struct datum *out, struct err *err)
{
    enum sql_type subtype = range_subtype(out->type);
    struct range r = range_unbounded(out->type);
    struct bytes bounds[2] = {{0}};
    const char *problem = split(text_trim(in->text), in->mem, &r, bounds);
    enum status st;

    if (problem != NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                      "malformed range literal: \"%.*s\"", (int)in->text.len,
                      (const char *)in->text.ptr);
        return err_detail(err, "%s", problem);
    }
    if (bounds[0].ptr != NULL)
        TRY(datum_input(subtype, bounds[0], in->env, in->mem, &r.lower.value, err));
    if (bounds[1].ptr != NULL)
        TRY(datum_input(subtype, bounds[1], in->env, in->mem, &r.upper.value, err));
    st = range_make(out->type, r, in->mem, out, err);
out:
    return st;
}

/* Of the characters that need quotes, numbers and times contain only the space. */
static void put_bound(struct buf *out, const struct datum *value, const struct func_env *env,
                      struct arena *mem)
{
    struct bytes text;
    bool quoted;

    if (value->null)
        return;
    text = datum_output(value, env, mem);
    quoted = memchr(text.ptr, ' ', text.len) != NULL;
    buf_put(out, "\"", quoted);
    buf_put(out, text.ptr, text.len);
    buf_put(out, "\"", quoted);
}

struct bytes range_out(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    struct range r = range_of(d, mem);
    struct buf out = {0};

    if (r.empty)
        return bytes_str("empty");
    buf_put_u8(&out, r.lower.inclusive ? '[' : '(');
    put_bound(&out, &r.lower.value, env, mem);
    buf_put_u8(&out, ',');
    put_bound(&out, &r.upper.value, env, mem);
    buf_put_u8(&out, r.upper.inclusive ? ']' : ')');
    return buf_finish_bytes(&out, mem);
}
