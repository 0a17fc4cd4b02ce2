#include "sql/quota/relation_size.h"

#include "sql/catalog/row.h"
#include "txn/admin/span_size.h"

static void add_value(void *meter, struct bytes value)
{
    ((struct size_meter *)meter)->bytes += value.len;
}

enum status size_of_indexes(struct size_meter *m, const struct table *t, size_t first, size_t end,
                            struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = first == 0 && t->n_levels > 0 ? 1 : first; st == ST_OK && i < end; i++) {
        struct buf low = {0}, high = {0};

        row_put_range(&low, &high, t, &t->indexes[i]);
        if (!catalog_is_temp(t->id))
            st =
                txn_span_size(m->space, buf_bytes(&low), buf_bytes(&high), &m->how, &m->bytes, err);
        else if (m->local != NULL)
            txn_local_each(m->local, buf_bytes(&low), buf_bytes(&high), add_value, m);
        buf_fini(&low);
        buf_fini(&high);
    }
    return st;
}

enum status size_of_tenant(struct size_meter *m, const struct catalog *all, uint32_t id,
                           struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < all->n_objects; i++) {
        const struct object *o = &all->objects[i];

        if (o->table != NULL && (o->owner == id || catalog_home(all, o) == id))
            st = size_of_indexes(m, o->table, 0, o->table->n_indexes, err);
    }
    return st;
}
