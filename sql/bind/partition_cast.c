#include "sql/bind/partition_cast.h"

#include "base/arena_array.h"
#include "sql/catalog/partition_row.h"

bool partition_casts_to(const struct binder *b, enum sql_type from, enum sql_type to)
{
    return type_is_composite(from) && type_is_composite(to) && b->opts->uses == NULL &&
           !b->opts->as_written &&
           partition_is_below(b->opts->catalog, type_user_id(from), type_user_id(to));
}

/* On its way through the type record, the value is marked if its columns are in another order. */
enum status partition_cast(struct binder *b, struct bx *e, enum sql_type to,
                           enum cast_context context, struct bx **out, struct err *err)
{
    enum status st = coerce_row(b, e, TYPE_RECORD, CAST_EXPLICIT, &e, err);

    return st == ST_OK ? coerce_row(b, e, to, context, out, err) : st;
}

/* Replaces the row types of partitions with those of their tables. Returns whether it found one. */
static bool ascend(const struct binder *b, enum sql_type *io_types, size_t n)
{
    bool found = false;

    for (size_t i = 0; i < n; i++) {
        const struct table *t = catalog_table_by_id(b->opts->catalog, type_user_id(io_types[i]));

        if (t != NULL && t->partition_of != 0 &&
            partition_casts_to(b, io_types[i], type_user(TYPE_RECORD, t->partition_of))) {
            io_types[i] = type_user(TYPE_RECORD, t->partition_of);
            found = true;
        }
    }
    return found;
}

bool partition_choose_function(struct binder *b, const struct func_choice *among,
                               enum sql_type *io_types, size_t n, const struct func **out)
{
    enum sql_type *types = ARENA_COPY(b->mem, io_types, n, 1);
    struct err ignored;

    while (ascend(b, types, n)) {
        if (func_choose(among, types, n, out, &ignored) == ST_OK) {
            memcpy(io_types, types, n * sizeof *types);
            return true;
        }
    }
    return false;
}
