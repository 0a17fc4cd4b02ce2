/* CREATE TYPE ... AS (...), and ALTER TYPE ... ATTRIBUTE. */
#include <string.h>

#include "sql/parse/parse_int.h"

struct type_stmt *attribute_add(struct parser *p, struct type_stmt *s, const struct alter_action *x)
{
    if (s == NULL)
        s = arena_zalloc(p->mem, sizeof *s);
    s->attributes = vec_grow(p, s->attributes, s->n_attributes, sizeof *s->attributes);
    s->attributes[s->n_attributes++] = *x;
    return s;
}

struct stmt *attributes_stmt(struct parser *p, enum stmt_kind kind, struct qual_name name,
                             struct type_stmt *s)
{
    s->name = name;
    s->change = TYPE_ATTRIBUTES;
    return stmt_new(p, kind, s);
}

void attribute_word(struct parser *p, struct token word)
{
    if (strcmp(word.str, "attribute") != 0)
        parser_fail(p, SQLSTATE_SYNTAX_ERROR, word.pos, "syntax error at or near \"%s\"", word.str);
}
