#include "sql/catalog/definition_size.h"

#include "sql/catalog/snapshot.h"

/* An object that belongs to no database counts for what it stands in. So the settings of a role
 * share one limit, and so do all roles. */
static uint32_t account_of(const struct catalog *all, const struct object *o)
{
    uint32_t home = catalog_home(all, o);

    return home != 0 ? home : o->schema;
}

size_t definitions_size(const struct catalog *all, uint32_t database)
{
    size_t bytes = 0;

    for (const struct object *o = all->objects; o < all->objects + all->n_objects; o++)
        bytes += account_of(all, o) == database ? o->row_size : 0;
    return bytes;
}

static enum status refuse(size_t bytes, size_t max, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED,
                  "the definitions of a database or role cannot take more than %zu bytes", max);
    (void)err_detail(err, "They would take %zu bytes.", bytes);
    return err_hint(err, "Drop objects, or raise --max-definitions. A superuser may exceed this "
                         "limit.");
}

enum status definitions_check_room(const struct catalog *all, uint32_t database, size_t more,
                                   size_t max, struct err *err)
{
    size_t bytes = definitions_size(all, database) + more;

    return max != 0 && bytes > max ? refuse(bytes, max, err) : ST_OK;
}

/* This spares most clusters a snapshot for each change. */
static bool all_fit_together(const struct catalog *all, const struct catalog_writes *w, size_t max)
{
    size_t bytes = 0;

    for (size_t i = 0; i < all->n_objects; i++)
        bytes += all->objects[i].row_size;
    for (size_t i = 0; i < w->n; i++)
        bytes += w->items[i].row.len;
    return bytes <= max;
}

enum status definitions_check_writes(struct catalog *all, const struct catalog_writes *w,
                                     size_t max, struct err *err)
{
    struct uses accounts = {.lists = true};
    struct catalog *after = NULL;
    enum status st;

    if (max == 0 || all_fit_together(all, w, max))
        return ST_OK;
    TRY(catalog_with_writes(all, w, &after, err));
    for (size_t i = 0; i < w->n; i++) {
        if (!w->items[i].gone)
            uses_add(&accounts, account_of(after, catalog_object_by_id(after, w->items[i].id)));
    }
    for (size_t i = 0; i < accounts.n; i++) {
        size_t bytes = definitions_size(after, (uint32_t)accounts.rows[i]);

        if (bytes > max && bytes > definitions_size(all, (uint32_t)accounts.rows[i]))
            TRY(refuse(bytes, max, err));
    }
out:
    catalog_unref(after);
    uses_fini(&accounts);
    return st;
}
