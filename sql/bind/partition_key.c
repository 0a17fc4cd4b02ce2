#include "sql/bind/partition_key.h"

#include "sql/bind/stored_names.h"
#include "sql/parse/parse.h"

static enum status bind_part(const struct bind_options *opts, const struct column *part,
                             const struct table *rows, struct bx **out, struct err *err)
{
    struct expr column = {.kind = EXPR_COLUMN, .column = {1, {part->name}, true}}, *e = &column;
    enum status st = ST_OK;

    if (part->computed_sql != NULL)
        TRY(sql_parse_kept_expr(part->computed_sql, opts->mem, &e, err));
    TRY(bind_over_row(opts, rows, e, part->type, -1, out, err));
out:
    return st;
}

enum status bind_partition_key(const struct bind_options *opts, const struct table *partitioned,
                               const struct table *rows, struct partition_key *out, struct err *err)
{
    const struct partitioning *p = partitioned->partitioning;
    struct func_env env = *opts->env;
    const struct bind_options own = {.catalog = opts->catalog, .env = &env, .mem = opts->mem};
    struct bx **values = arena_alloc(opts->mem, p->n_columns * sizeof(struct bx *));
    enum status st = ST_OK;

    env.style = NULL; /* all sessions must compute the same key */
    stored_guard_superuser(&env, opts->mem);
    for (size_t i = 0; i < p->n_columns; i++) {
        uint16_t column = table_column_of_id(partitioned, p->columns[i]);

        TRY(bind_part(&own, &partitioned->columns[column], rows, &values[i], err));
    }
    *out = (struct partition_key){partitioned, values};
out:
    return st;
}

enum status bind_partition_rule(const struct bind_options *opts, const struct table *partition,
                                const struct table *rows, const struct partition_rule **out,
                                struct err *err)
{
    const struct table *parent;
    enum status st = ST_OK;

    *out = NULL;
    for (; (parent = partition_parent(opts->catalog, partition)) != NULL; partition = parent) {
        struct partition_rule *rule = arena_zalloc(opts->mem, sizeof *rule);

        TRY(bind_partition_key(opts, parent, rows, &rule->key, err));
        rule->member = partition->id;
        *out = rule;
        out = &rule->above;
    }
out:
    return st;
}
