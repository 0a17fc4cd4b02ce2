/* TABLESAMPLE. */
#include "sql/parse/parse_int.h"

struct from_item *from_sample(struct parser *p, struct from_item *table, struct table_sample sample)
{
    table->table.sample = ARENA_COPY(p->mem, &sample, 1, 0);
    for (size_t i = 0; i <= sample.args.n; i++) {
        const struct expr *e = i < sample.args.n ? sample.args.items[i] : sample.seed;

        if (e != NULL && e->depth >= table->depth)
            table->depth = e->depth + 1;
    }
    return table;
}
