/* The column list of INSERT, whose items may have subscripts or fields. */
#include "sql/parse/parse_int.h"

struct insert_stmt *insert_add_column(struct parser *p, struct insert_stmt *s, struct ident name,
                                      const struct expr *part)
{
    size_t n;

    if (s == NULL)
        s = arena_zalloc(p->mem, sizeof *s);
    n = s->columns.n;
    s->columns = ident_add(p, s->columns, name);
    if (s->columns.n == n || (part == NULL && s->parts == NULL))
        return s;
    for (size_t i = s->parts == NULL ? 0 : n; i <= n; i++) {
        s->parts = vec_grow(p, s->parts, i, sizeof *s->parts);
        s->parts[i] = i == n ? part : NULL;
    }
    return s;
}
