/* CREATE VIEW: what the grammar makes of its forms. */
#include <string.h>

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
