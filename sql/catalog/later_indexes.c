#include "sql/catalog/later_indexes.h"

#include "base/text.h"
#include "sql/catalog/declared_options.h"
#include "sql/parse/deparse.h"
#include "sql/parse/lex.h"

const char *later_indexes_add(const char *list, const struct index *of_parent, struct arena *mem)
{
    struct buf out = {0};

    if (list != NULL)
        buf_printf(&out, "%s, ", list);
    deparse_ident(&out, of_parent->name);
    return buf_finish(&out, mem);
}

const char *later_indexes_of(const struct table *t)
{
    for (size_t i = 0; t->declared != NULL && i < t->declared->n; i++) {
        if (strcmp(t->declared->items[i].name, OPTION_LATER_INDEXES) == 0)
            return t->declared->items[i].value;
    }
    return NULL;
}

bool later_indexes_have(const char *list, const struct index *of_parent, struct arena *mem)
{
    struct lexer lx;
    struct token t;

    if (list == NULL)
        return false;
    lex_init(&lx, bytes_str(list), mem);
    while (lex_next(&lx, &t, NULL) == ST_OK && t.kind != 0) {
        if (same_text(t.str, of_parent->name))
            return true;
    }
    return false;
}
