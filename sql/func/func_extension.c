#include "sql/func/func_extension.h"

#include "sql/func/func_int.h"
#include "sql/func/func_rows.h"

const struct extension *extension_at(size_t i)
{
    static const struct extension all[] = {
        {12950, "pg_stat_statements", "1.10", "statistics of the statements of all nodes"},
        {12951, "plpgsql", "1.0", "PL/pgSQL procedural language"},
    };

    return i < sizeof all / sizeof all[0] ? &all[i] : NULL;
}

static const struct func_columns columns = {
    3, {"name", "default_version", "comment"}, {TYPE_NAME, TYPE_TEXT, TYPE_TEXT}};

static enum status next_available(ROWS_ARGS)
{
    const struct extension *e = extension_at((size_t)s->n_rows);

    if (e == NULL)
        return ST_NOTFOUND;
    return func_put_row(&columns,
                        (struct datum[]){{.type = TYPE_NAME, .s = bytes_str(e->name)},
                                         {.type = TYPE_TEXT, .s = bytes_str(e->version)},
                                         {.type = TYPE_TEXT, .s = bytes_str(e->comment)}},
                        s->env, mem, out, err);
}

static const struct func table[] = {{.name = "pg_available_extensions",
                                     .result = TYPE_RECORD,
                                     .columns = &columns,
                                     .gives_rows = true,
                                     .volatility = FUNC_STABLE,
                                     .next = next_available}};

const struct func_table func_extension_table = {table, sizeof table / sizeof table[0]};
