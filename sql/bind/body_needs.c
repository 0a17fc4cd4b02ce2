#include "sql/bind/body_needs.h"

#include "sql/bind/named.h"
#include "sql/bind/routine.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"

void body_needs_of_column(const struct catalog *c, const struct func_env *env,
                          const struct table *t, const struct column *k, struct uses *io)
{
    const char *sql = k->computed_sql != NULL ? k->computed_sql : k->generated_sql;
    struct func_env own = *env;
    struct arena mem;
    const struct bind_options opts = {.catalog = c, .env = &own, .mem = &mem};

    if (sql == NULL || strstr(sql, NAMES_FUNCTION) == NULL)
        return;
    own.user = NULL; /* the caller's privileges must not change the answer */
    arena_init(&mem, memory_statement_limit());
    for (const struct routine *r = bind_column_routines(&opts, t, k); r != NULL; r = r->next)
        uses_add(io, r->object->id);
    arena_reset(&mem);
    for (const struct bind_named *n = bind_column_names(&opts, t, k); n != NULL; n = n->next) {
        if (n->object->id != t->id)
            uses_add(io, n->object->id);
    }
    arena_fini(&mem);
}

void body_needs_of_index(const struct catalog *c, const struct func_env *env, const struct table *t,
                         const struct index *ix, struct uses *io)
{
    for (size_t i = 0; i < t->n_columns; i++) {
        if (t->columns[i].hidden &&
            (index_has_part(ix, (uint16_t)i) || (ix->partial && ix->where == i)))
            body_needs_of_column(c, env, t, &t->columns[i], io);
    }
}

void body_needs_of_table(const struct catalog *c, const struct func_env *env, const struct table *t,
                         struct uses *io)
{
    for (const struct column *k = t->columns; k < t->columns + t->n_columns; k++) {
        if (k->generated_sql != NULL || partition_key_has(t, k->id))
            body_needs_of_column(c, env, t, k, io);
    }
}
