/* Options of sequences, and of the identity columns that have one. */
#include <string.h>

#include "lemon/parse.h"
#include "sql/parse/parse_int.h"
#include "sql/parse/sequence_label.h"

struct sequence_option sequence_number(enum sequence_option_kind kind, const struct expr *value,
                                       int pos)
{
    return (struct sequence_option){.kind = kind, .value = value, .pos = pos};
}

struct sequence_option sequence_word(enum sequence_option_kind kind, bool on, int pos)
{
    return (struct sequence_option){.kind = kind, .on = on, .pos = pos};
}

struct sequence_option sequence_own_word(struct parser *p, struct token t)
{
    if (strcmp(t.str, "bit_reversed_positive") != 0)
        parser_syntax_error(p, &t);
    return sequence_word(SEQUENCE_REVERSED, true, t.pos);
}

struct sequence_option sequence_name(struct parser *p, struct token t, struct token word,
                                     struct qual_name name)
{
    if (strcmp(word.str, "name") != 0)
        parser_syntax_error(p, &word);
    return (struct sequence_option){.kind = SEQUENCE_NAME, .name = name, .pos = t.pos};
}

struct sequence_option identity_option(struct parser *p, struct sequence_option o)
{
    const char *word = o.kind == SEQUENCE_AS        ? "as"
                       : o.kind == SEQUENCE_OWNED   ? "owned_by"
                       : o.kind == SEQUENCE_RESTART ? "restart"
                                                    : NULL;

    if (word != NULL)
        parser_fail(p, SQLSTATE_SYNTAX_ERROR, o.pos, "sequence option \"%s\" not supported here",
                    word);
    return o;
}

struct sequence_options sequence_add(struct parser *p, struct sequence_options l,
                                     struct sequence_option o)
{
    for (size_t i = 0; i < l.n; i++) {
        if (l.items[i].kind == o.kind)
            parser_fail(p, SQLSTATE_SYNTAX_ERROR, o.pos, "conflicting or redundant options");
    }
    l.items = vec_grow(p, l.items, l.n, sizeof *l.items);
    l.items[l.n++] = o;
    return l;
}

static void check_provider(struct parser *p, struct token word, struct token provider)
{
    if (strcmp(word.str, "label") != 0)
        parser_syntax_error(p, &word);
    if (strcmp(provider.str, SEQUENCE_LABEL_PROVIDER) != 0)
        parser_syntax_error(p, &provider);
}

struct stmt *block_label_new(struct parser *p, struct token word, struct token provider,
                             struct token_list words)
{
    struct call_stmt *call = arena_zalloc(p->mem, sizeof *call);
    const struct token *label = &words.items[words.n - 1];

    check_provider(p, word, provider);
    if (words.n < 3 || label[-1].kind != TK_IS || label->kind != TK_SCONST)
        parser_syntax_error(p, label);
    call->body = label->str;
    return stmt_new(p, STMT_CALL, call);
}

struct stmt *sequence_label_new(struct parser *p, struct token word, struct token provider,
                                struct qual_name name, struct token label)
{
    struct sequence_stmt *s = arena_zalloc(p->mem, sizeof *s);

    check_provider(p, word, provider);
    if (strcmp(label.str, SEQUENCE_LABEL_REVERSED) != 0)
        parser_fail(p, SQLSTATE_INVALID_PARAMETER_VALUE, label.pos,
                    "the label of a sequence must be '" SEQUENCE_LABEL_REVERSED "'");
    s->name = name;
    s->options = sequence_add(p, s->options, sequence_word(SEQUENCE_REVERSED, true, label.pos));
    return stmt_new(p, STMT_ALTER_SEQUENCE, s);
}
