#include "sql/textsearch/queries.h"

#include <ctype.h>

#include "sql/types/tsquery.h"
#include "sql/types/utf8.h"

/* Joins the lexemes of model->word. Each has the model's weights and prefix. */
static enum status join_words(const struct ts_context *c, enum tsquery_kind kind,
                              const struct tsquery *model, struct tsquery_part *out)
{
    struct tsquery node = *model;
    struct ts_words words;
    enum status st;

    *out = (struct tsquery_part){0};
    TRY(ts_words_of(c, model->word, &words));
    for (const struct ts_word *w = words.items; w < words.items + words.n; w++) {
        uint32_t distance =
            kind == TSQUERY_PHRASE && w > words.items ? w->position - w[-1].position : 0;

        node.word = w->lexeme;
        *out = tsquery_join(kind, distance, *out,
                            (struct tsquery_part){.query = tsquery_node(node, c->mem)}, c->mem);
    }
out:
    return st;
}

static enum status convert_operand(void *context, const struct tsquery *word,
                                   struct tsquery_part *out, struct err *err)
{
    (void)err; /* the context's */
    return join_words(context, TSQUERY_PHRASE, word, out);
}

/* Web syntax, in which nothing is an error */

#define WEB_IGNORED "!&|()<"

static void drop(struct bytes *io, size_t n)
{
    *io = bytes_of(io->ptr + n, io->len - n);
}

static bool starts_ignored(struct bytes s)
{
    return s.len > 0 && (isspace(s.ptr[0]) || strchr(WEB_IGNORED, s.ptr[0]) != NULL);
}

/* "or" is an operator only if something follows it. */
static bool starts_or(struct bytes s)
{
    if (s.len < 3 || (s.ptr[0] | 0x20) != 'o' || (s.ptr[1] | 0x20) != 'r' || s.ptr[2] == '-' ||
        s.ptr[2] == '_' || ts_is_alphanumeric(utf8_get(s, 2)))
        return false;
    for (size_t at = 2 + utf8_step(s, 2); at < s.len; at++)
        if (!isspace(s.ptr[at]))
            return true;
    return false;
}

/* Takes a word, or what is in quotes. */
static struct bytes take_text(struct bytes *io)
{
    bool quoted = io->len > 0 && io->ptr[0] == '"';
    struct bytes text;
    size_t len;

    drop(io, quoted);
    for (len = 0; len < io->len && io->ptr[len] != '"'; len++) {
        if (!quoted && len > 0 &&
            (io->ptr[len] == ':' || starts_ignored(bytes_of(io->ptr + len, 1))))
            break;
    }
    text = bytes_of(io->ptr, len);
    drop(io, len + (quoted && len < io->len));
    return text;
}

static enum status take_operand(const struct ts_context *c, struct bytes *io,
                                struct tsquery_part *out)
{
    size_t n_signs = 0;
    enum status st;

    for (; starts_ignored(*io) || (io->len > 0 && io->ptr[0] == '-'); drop(io, 1))
        n_signs += io->ptr[0] == '-';
    TRY(join_words(c, TSQUERY_PHRASE, &(struct tsquery){.word = take_text(io)}, out));
    for (; n_signs > 0 && out->query != NULL; n_signs--)
        out->query =
            tsquery_node((struct tsquery){.kind = TSQUERY_NOT, .right = out->query}, c->mem);
    while (starts_ignored(*io))
        drop(io, 1);
out:
    return st;
}

static enum status parse_web(const struct ts_context *c, struct bytes text,
                             struct tsquery_part *out)
{
    struct tsquery_part all = {0}, operand;
    enum status st = ST_OK;

    *out = all;
    while (text.len > 0) {
        TRY(take_operand(c, &text, &operand));
        all = tsquery_join(TSQUERY_AND, 0, all, operand, c->mem);
        if (text.len > 0 && !starts_or(text))
            continue;
        *out = tsquery_join(TSQUERY_OR, 0, *out, all, c->mem);
        all = (struct tsquery_part){0};
        drop(&text, text.len > 0 ? strlen("or") : 0);
    }
out:
    return st;
}

enum status ts_query_of(const struct ts_context *c, enum ts_syntax syntax, struct bytes text,
                        struct datum *out)
{
    struct ts_context context = *c;
    struct tsquery_part all;
    enum status st;

    if (syntax == TS_SYNTAX_TSQUERY)
        return tsquery_parse(text, &(struct tsquery_operands){convert_operand, &context}, c->mem,
                             out, c->err);
    if (syntax == TS_SYNTAX_WEB)
        TRY(parse_web(c, text, &all));
    else
        TRY(join_words(c, syntax == TS_SYNTAX_PLAIN ? TSQUERY_AND : TSQUERY_PHRASE,
                       &(struct tsquery){.word = text}, &all));
    st = tsquery_make(all.query, c->mem, out, c->err);
out:
    return st;
}
