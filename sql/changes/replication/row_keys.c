#include "sql/changes/replication/row_keys.h"

#include "sql/parse/ast_walk.h"
#include "sql/parse/parse.h"
#include "sql/types/datum_same.h"

struct marking {
    const struct table *table;
    bool *marked;
};

static void mark_named(void *arg, struct expr_column *c)
{
    const struct marking *m = arg;
    int i = table_column(m->table, c->names[c->n_names - 1]);

    if (i >= 0)
        m->marked[i] = true;
}

static enum status mark(struct marking *m, uint16_t column, struct arena *mem, struct err *err)
{
    const char *sql = m->table->columns[column].computed_sql;
    struct expr *e;
    enum status st = ST_OK;

    if (sql == NULL) {
        m->marked[column] = true;
        return ST_OK;
    }
    TRY(sql_parse_kept_expr(sql, mem, &e, err));
    expr_each_column(e, mark_named, m);
out:
    return st;
}

enum status row_keys_unique_columns(const struct table *t, struct arena *mem, const bool **out,
                                    struct err *err)
{
    struct marking m = {t, NULL};
    enum status st = ST_OK;

    for (const struct index *ix = t->indexes + 1; ix < t->indexes + t->n_indexes; ix++) {
        if (!index_is_unique(ix))
            continue;
        if (m.marked == NULL)
            m.marked = arena_zalloc(mem, t->n_columns);
        for (size_t i = 0; i < ix->n_parts; i++)
            TRY(mark(&m, ix->parts[i].column, mem, err));
        if (ix->partial)
            TRY(mark(&m, ix->where, mem, err));
    }
    *out = m.marked;
out:
    return st;
}

bool row_keys_differ(const struct table *t, const bool *marked, const struct datum *a,
                     const struct datum *b)
{
    for (size_t i = 0; i < t->n_columns; i++)
        if (marked[i] && !datum_is_same(&a[i], &b[i]))
            return true;
    return false;
}
