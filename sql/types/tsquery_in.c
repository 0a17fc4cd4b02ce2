/* Parses the text form of a tsquery. */
#include <ctype.h>

#include "sql/limits.h"
#include "sql/types/tsquery.h"
#include "sql/types/tsvector.h"

struct parser {
    struct bytes text;
    size_t at;
    const struct tsquery_operands *operands;
    struct arena *mem;
    struct err *err;
};

/* The binary operators, the loosest first. */
static const struct {
    char sign;
    enum tsquery_kind kind;
} levels[] = {{'|', TSQUERY_OR}, {'&', TSQUERY_AND}, {'<', TSQUERY_PHRASE}};
enum { N_LEVELS = sizeof levels / sizeof levels[0] };

static enum status syntax_error(const struct parser *p)
{
    return err_set(p->err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "syntax error in tsquery: \"%.*s\"",
                   (int)p->text.len, (const char *)p->text.ptr);
}

static int peek(const struct parser *p)
{
    return p->at < p->text.len ? p->text.ptr[p->at] : 0;
}

static bool accept(struct parser *p, char c)
{
    if (peek(p) != c)
        return false;
    p->at++;
    return true;
}

static void skip_space(struct parser *p)
{
    while (isspace(peek(p)))
        p->at++;
}

static enum status parse_word(struct parser *p, struct tsquery_part *out)
{
    struct tsquery word = {.kind = TSQUERY_WORD};

    if (peek(p) == 0 || peek(p) == ':' ||
        !ts_word_read(p->text, &p->at, ":!&|()<", p->mem, &word.word))
        return syntax_error(p);
    for (bool more = accept(p, ':'); more; p->at += more) {
        int weight = ts_weight_of(peek(p));

        more = weight >= 0 || peek(p) == '*';
        word.prefix |= peek(p) == '*';
        word.weights |= (uint8_t)(weight >= 0 ? 1 << weight : 0);
    }
    if (p->operands != NULL)
        return p->operands->convert(p->operands->arg, &word, out, p->err);
    *out = (struct tsquery_part){.query = tsquery_node(word, p->mem)};
    return ST_OK;
}

/* After the "<". tsquery_make() rejects a distance that is too large. */
static enum status parse_distance(struct parser *p, int64_t *out)
{
    *out = accept(p, '-');
    if (*out == 0 && !isdigit(peek(p)))
        return syntax_error(p);
    for (bool number = *out == 0; number && isdigit(peek(p)); p->at++)
        *out = *out > TSQUERY_DISTANCE_MAX ? *out : 10 * *out + (peek(p) - '0');
    return accept(p, '>') ? ST_OK : syntax_error(p);
}

static enum status parse_level(struct parser *p, size_t level, struct tsquery_part *out);

static enum status parse_operand(struct parser *p, struct tsquery_part *out)
{
    enum status st;

    TRY(limit_stack(p->err));
    skip_space(p);
    if (accept(p, '!')) {
        TRY(parse_operand(p, out));
        if (out->query != NULL)
            out->query =
                tsquery_node((struct tsquery){.kind = TSQUERY_NOT, .right = out->query}, p->mem);
    } else if (accept(p, '(')) {
        TRY(parse_level(p, 0, out));
        TRY(accept(p, ')') ? ST_OK : syntax_error(p));
    } else {
        TRY(parse_word(p, out));
    }
    skip_space(p);
out:
    return st;
}

/* Parses operands that are joined by operators of this level or a tighter one. */
static enum status parse_level(struct parser *p, size_t level, struct tsquery_part *out)
{
    enum status st;

    TRY(parse_operand(p, out));
    for (size_t i = N_LEVELS; i-- > level;) {
        while (accept(p, levels[i].sign)) {
            struct tsquery_part right;
            int64_t distance = 0;

            if (levels[i].kind == TSQUERY_PHRASE)
                TRY(parse_distance(p, &distance));
            TRY(parse_level(p, i + 1, &right));
            *out = tsquery_join(levels[i].kind, distance, *out, right, p->mem);
        }
    }
out:
    return st;
}

enum status tsquery_parse(struct bytes text, const struct tsquery_operands *operands,
                          struct arena *mem, struct datum *out, struct err *err)
{
    struct parser p = {.text = text, .operands = operands, .mem = mem, .err = err};
    struct tsquery_part all = {0};
    enum status st = ST_OK;

    skip_space(&p);
    if (p.at < text.len)
        TRY(parse_level(&p, 0, &all));
    st = p.at < text.len ? syntax_error(&p) : tsquery_make(all.query, mem, out, err);
out:
    return st;
}
