#include "sql/bind/citext_limits.h"

#include <ctype.h>

#include "sql/parse/deparse.h"
#include "sql/parse/parse.h"

enum { REPEATED_NODES_MAX = 20000, NESTING_MARGIN = 16 };

struct repetition {
    size_t n_nodes, n_copies;
};

/* A CASE inside the operand may have repeated its own, so the copies multiply. */
static enum walk_step stop_at_limit(void *arg, const struct bx *e, unsigned level)
{
    struct repetition *r = arg;

    (void)level;
    if (e->kind == BX_CASE && e->kase.arg != NULL && e->kase.arg->type == TYPE_CITEXT)
        r->n_copies *= e->kase.n;
    return ++r->n_nodes * r->n_copies > REPEATED_NODES_MAX ? WALK_STOP : WALK_ON;
}

bool citext_may_repeat(const struct bx *operand, size_t n)
{
    return !bx_visit(operand, stop_at_limit, &(struct repetition){.n_copies = n});
}

static bool is_shallow(const char *query, struct arena *mem)
{
    struct stmt_list list;
    struct err why;

    if (strlen(query) < SQL_NESTING_MAX)
        return true;
    if (sql_parse_kept(query, mem, &list, &why) != ST_OK)
        return strcmp(why.sqlstate, SQLSTATE_STATEMENT_TOO_COMPLEX) != 0;
    return list.items[0]->select->depth <= SQL_NESTING_MAX - NESTING_MARGIN;
}

bool citext_fits_nesting(const struct select_stmt *query, struct arena *mem)
{
    const struct arena_mark mark = arena_mark(mem);
    const bool fits = is_shallow(deparse_select(query, mem), mem);

    arena_cut(mem, &mark);
    return fits;
}

bool citext_expr_fits_nesting(const char *sql, struct arena *mem)
{
    return is_shallow(arena_printf(mem, "SELECT %s", sql), mem);
}

bool citext_folds_ahead(const struct bx *e, struct arena *mem, struct datum *out)
{
    char *text;

    if (e->kind != BX_CONST || e->konst.null || (e->type != TYPE_UNKNOWN && e->type != TYPE_CITEXT))
        return false;
    text = arena_strndup(mem, (const char *)e->konst.s.ptr, e->konst.s.len);
    for (char *c = text; *c != '\0'; c++) {
        if (!isascii(*c))
            return false;
        *c = (char)tolower(*c);
    }
    *out = (struct datum){.type = TYPE_UNKNOWN, .s = bytes_str(text)};
    return true;
}
