/* CREATE VIEW: what the grammar makes of its forms. */
#include <string.h>
#include <strings.h>

#include "sql/parse/parse_int.h"

struct stmt *view_new(struct parser *p, struct qual_name name, struct ident_list columns,
                      struct select_stmt *select)
{
    struct view_stmt *v = arena_zalloc(p->mem, sizeof *v);

    *v = (struct view_stmt){.name = name, .columns = columns, .select = select};
    return stmt_new(p, STMT_CREATE_VIEW, v);
}

struct select_stmt *view_recursion(struct parser *p, struct qual_name name,
                                   struct ident_list columns, struct select_stmt *select)
{
    struct cte cte = {.name = {name.name, name.pos},
                      .columns = columns,
                      .stmt = stmt_new(p, STMT_SELECT, select)};
    struct with_clause *with = with_add(p, NULL, cte);
    struct select_stmt *s = select_new(p, SELECT_PLAIN, name.pos);
    struct from_item *from = from_new(p, FROM_TABLE, name.pos);

    with->recursive = true;
    with->pos = name.pos;
    from->table.name = (struct qual_name){.name = name.name, .pos = name.pos};
    s->from = from_add(p, s->from, from);
    for (size_t i = 0; i < columns.n; i++) {
        struct expr *column = expr_column(p, (struct ident_list){&columns.items[i], 1});

        s->targets = target_add(p, s->targets, (struct target){column, NULL, column->pos});
    }
    return select_add_tail(p, select_done(p, s), NULL, with);
}

enum view_check view_check_of(struct parser *p, const struct token *how, struct token option)
{
    bool local = how != NULL && strcmp(how->str, "local") == 0;

    if (how != NULL && !local && strcmp(how->str, "cascaded") != 0)
        parser_syntax_error(p, how);
    else if (strcmp(option.str, "option") != 0)
        parser_syntax_error(p, &option);
    return local ? VIEW_CHECK_LOCAL : VIEW_CHECK_CASCADED;
}

/* A word, a string or a constant as text; none at all is true. */
static const char *option_text(struct parser *p, const struct expr *value)
{
    struct bytes text;

    if (value == NULL)
        return "true";
    if (value->kind == EXPR_COLUMN && value->column.n_names == 1)
        return value->column.names[0];
    if (value->kind != EXPR_CONST || value->konst.value.null)
        return "";
    text = datum_text(&value->konst.value, p->mem);
    return arena_strndup(p->mem, (const char *)text.ptr, text.len);
}

static void take_flag(struct parser *p, const struct table_option *o, bool *out)
{
    const char *text = option_text(p, o->value);
    struct datum v;

    if (datum_from_text(TYPE_BOOL, bytes_str(text), p->mem, &v, NULL) == ST_OK)
        *out = v.b;
    else
        parser_fail(p, SQLSTATE_INVALID_PARAMETER_VALUE, 0,
                    "invalid value for boolean option \"%s\": %s", o->name.name, text);
}

static void take_check(struct parser *p, const struct table_option *o, enum view_check *io)
{
    const char *text = option_text(p, o->value);

    if (*io != VIEW_CHECK_NONE)
        parser_fail(p, SQLSTATE_INVALID_PARAMETER_VALUE, 0,
                    "parameter \"check_option\" specified more than once");
    else if (strcasecmp(text, "local") == 0 || strcasecmp(text, "cascaded") == 0)
        *io = strcasecmp(text, "local") == 0 ? VIEW_CHECK_LOCAL : VIEW_CHECK_CASCADED;
    else
        parser_fail(p, SQLSTATE_INVALID_PARAMETER_VALUE, 0,
                    "invalid value for enum option \"check_option\": %s", text);
}

void view_take_options(struct parser *p, struct view_stmt *v, struct table_options options)
{
    for (const struct table_option *o = options.items; o != NULL && o < options.items + options.n;
         o++) {
        if (strcmp(o->name.name, "check_option") == 0)
            take_check(p, o, &v->check);
        else if (strcmp(o->name.name, "security_barrier") == 0)
            take_flag(p, o, &v->barrier);
        else if (strcmp(o->name.name, "security_invoker") == 0)
            take_flag(p, o, &v->invoker);
        else
            parser_fail(p, SQLSTATE_INVALID_PARAMETER_VALUE, 0, "unrecognized parameter \"%s\"",
                        o->name.name);
    }
}
