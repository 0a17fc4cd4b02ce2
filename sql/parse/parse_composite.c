/* CREATE TYPE ... AS (...), ALTER TYPE ... ATTRIBUTE, and assignments to fields. */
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

struct expr *part_check(struct parser *p, struct expr *part)
{
    const struct expr *inner = part;

    while (inner->kind == part->kind)
        inner = inner->kind == EXPR_FIELD ? inner->field.arg : inner->subscript.arg;
    if (inner->kind == EXPR_COLUMN || p->st != ST_OK)
        return part;
    parser_fail(p, SQLSTATE_FEATURE_NOT_SUPPORTED, part->pos,
                "an assignment through both subscripts and fields is not supported");
    if (p->err != NULL)
        (void)err_hint(p->err, "Assign the whole element or field.");
    return part;
}
