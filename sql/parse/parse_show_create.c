/* SHOW CREATE kind name, as a show_stmt: `arg` is the kind in lower case, and `of` is the name. */
#include <string.h>

#include "sql/parse/parse_int.h"

struct stmt *show_create_new(struct parser *p, struct token kind, struct ident_list name)
{
    static const char *const kinds[] = {"table",  "view",     "sequence", "type",
                                        "domain", "function", "schema",   "database"};
    struct stmt *s = show_new(p, "create", kind.str);
    bool known = false;

    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++)
        known |= strcmp(kind.str, kinds[i]) == 0;
    if (!known)
        parser_syntax_error(p, &kind);
    if (name.n > 1 && (strcmp(kind.str, "schema") == 0 || strcmp(kind.str, "database") == 0))
        parser_fail(p, SQLSTATE_SYNTAX_ERROR, name.items[0].pos,
                    "the name of a %s cannot be qualified", kind.str);
    s->kind = STMT_SHOW_CREATE;
    s->show->of = qual_of(p, name);
    return s;
}
