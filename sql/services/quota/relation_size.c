#include "sql/services/quota/relation_size.h"

#include <stdlib.h>

#include "base/array.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/row.h"
#include "sql/services/stats/stats.h"

static void add_value(void *meter, struct bytes value)
{
    ((struct size_meter *)meter)->bytes += value.len;
}

/* The stored spans are measured together, which saves round trips. */
struct spans {
    ARRAY_OF(struct key_span)
    struct arena mem;
    enum status st; /* of reading temporary tables */
};

/* Temporary tables are counted at once. */
static void collect(struct size_meter *m, const struct table *t, size_t first, size_t end,
                    struct spans *io, struct err *err)
{
    for (size_t i = first; i < end; i++) {
        struct buf low = {0}, high = {0};

        if (index_n_levels(t, &t->indexes[i]) > 0)
            continue;
        row_put_range(&low, &high, t, &t->indexes[i]);
        if (!catalog_is_temp(t->id))
            *ARRAY_PUSH(io) =
                key_span_copy(&io->mem, (struct key_span){buf_bytes(&low), buf_bytes(&high)});
        else if (m->local != NULL && io->st == ST_OK)
            io->st = txn_local_each(m->local, buf_bytes(&low), buf_bytes(&high), add_value, m, err);
        buf_fini(&low);
        buf_fini(&high);
    }
}

static enum status measure_and_free(struct size_meter *m, struct spans *spans, struct err *err)
{
    enum status st = spans->st;

    if (st == ST_OK && spans->n > 0) {
        qsort(spans->items, spans->n, sizeof *spans->items, key_span_order);
        st = txn_span_size(m->space, spans->items, spans->n, m->limit, &m->how, &m->bytes, err);
    }
    ARRAY_FINI(spans);
    arena_fini(&spans->mem);
    return st;
}

enum status size_of_indexes(struct size_meter *m, const struct table *t, size_t first, size_t end,
                            struct err *err)
{
    struct spans spans = {0};

    arena_init(&spans.mem, 0);
    collect(m, t, first, end, &spans, err);
    return measure_and_free(m, &spans, err);
}

/* A role can neither use nor drop its tables in an operator's copy of its database. */
static bool is_in_closed_database(const struct catalog *all, const struct object *o)
{
    const struct object *database = catalog_object_by_id(all, catalog_home(all, o));

    if (database == NULL || database->kind != OBJECT_DATABASE)
        return false;
    if (database_is_staged(database))
        return true;
    if (database->owner != CATALOG_SUPERUSER || database->acl == NULL)
        return false;
    for (size_t i = 0; i < database->acl->n; i++) {
        if (database->acl->items[i].grantee != CATALOG_SUPERUSER)
            return false;
    }
    return true;
}

static bool is_of_tenant(const struct catalog *all, const struct object *o, uint32_t id)
{
    return o->table != NULL &&
           ((o->owner == id && !is_in_closed_database(all, o)) || catalog_home(all, o) == id);
}

static void collect_tables(struct size_meter *m, const struct catalog *all, uint32_t id,
                           struct spans *io, struct err *err)
{
    for (const struct object *o = all->objects; o < all->objects + all->n_objects; o++) {
        if (is_of_tenant(all, o, id))
            collect(m, o->table, 0, o->table->n_indexes, io, err);
    }
}

enum status size_of_tenant(struct size_meter *m, const struct catalog *all, uint32_t id,
                           struct err *err)
{
    struct spans spans = {0};

    arena_init(&spans.mem, 0);
    collect_tables(m, all, id, &spans, err);
    return measure_and_free(m, &spans, err);
}

/* Statistics hold values of rows, and outlive them. */
enum status size_against_quota(struct size_meter *m, const struct catalog *all, uint32_t id,
                               struct err *err)
{
    struct spans spans = {0};

    arena_init(&spans.mem, 0);
    collect_tables(m, all, id, &spans, err);
    for (const struct object *o = all->objects; o < all->objects + all->n_objects; o++) {
        if (is_of_tenant(all, o, id))
            *ARRAY_PUSH(&spans) = stats_columns_span(o->id, &spans.mem);
    }
    return measure_and_free(m, &spans, err);
}

void size_of_descriptors(struct size_meter *m, const struct catalog *all,
                         const struct object *database)
{
    struct buf row = {0};

    object_encode(&row, database);
    m->bytes += row.len;
    for (const struct object *o = all->objects; o < all->objects + all->n_objects; o++) {
        if (catalog_home(all, o) != database->id)
            continue;
        buf_reset(&row);
        object_encode(&row, o);
        m->bytes += row.len;
    }
    buf_fini(&row);
}
