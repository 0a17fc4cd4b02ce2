/* The clauses of partitioned tables. */
#include <stdlib.h>
#include <string.h>

#include "sql/parse/parse_int.h"

const struct partition_by *partition_by_new(struct parser *p, struct ident strategy,
                                            const struct create_index_stmt *key)
{
    struct partition_by *by = arena_alloc(p->mem, sizeof *by);

    *by = (struct partition_by){PARTITION_RANGE, key->columns, key->n_columns};
    if (strcmp(strategy.name, "hash") == 0)
        by->strategy = PARTITION_HASH;
    else if (strcmp(strategy.name, "list") == 0)
        by->strategy = PARTITION_LIST;
    else if (strcmp(strategy.name, "range") != 0)
        parser_fail(p, SQLSTATE_INVALID_PARAMETER_VALUE, strategy.pos,
                    "unrecognized partitioning strategy \"%s\"", strategy.name);
    for (size_t i = 0; i < key->n_columns; i++) {
        if (key->columns[i].desc || key->columns[i].nulls != NULLS_DEFAULT)
            parser_fail(p, SQLSTATE_SYNTAX_ERROR, key->columns[i].pos,
                        "a partition key cannot have a sort order");
    }
    return by;
}

struct partition_for *partition_for_new(struct parser *p, enum partition_strategy strategy, int pos)
{
    struct partition_for *f = arena_alloc(p->mem, sizeof *f);

    *f = (struct partition_for){.strategy = strategy, .modulus = -1, .remainder = -1, .pos = pos};
    return f;
}

void partition_hash_option(struct parser *p, struct partition_for *f, struct token name,
                           struct token value)
{
    bool is_modulus = strcmp(name.str, "modulus") == 0;
    int64_t *field = is_modulus ? &f->modulus : &f->remainder;

    if (!is_modulus && strcmp(name.str, "remainder") != 0)
        parser_fail(p, SQLSTATE_SYNTAX_ERROR, name.pos,
                    "unrecognized hash partition bound specification \"%s\"", name.str);
    else if (*field >= 0)
        parser_fail(p, SQLSTATE_DUPLICATE_OBJECT, name.pos,
                    "%s for hash partition provided more than once", name.str);
    *field = strtoll(value.str, NULL, 10);
    if (*field > INT32_MAX)
        parser_syntax_error(p, &value);
}

struct stmt *alter_partition_new(struct parser *p, enum alter_kind kind, struct token verb,
                                 struct qual_name parent, struct qual_name partition)
{
    struct alter_action x = {.kind = kind, .partition = partition, .pos = verb.pos};
    struct alter_table_stmt *s = alter_add(p, NULL, &x);

    if (strcmp(verb.str, kind == ALTER_DETACH_PARTITION ? "detach" : "attach") != 0)
        parser_syntax_error(p, &verb);
    s->table = parent;
    s->index = kind == ALTER_ATTACH_INDEX;
    return stmt_new(p, STMT_ALTER_TABLE, s);
}
