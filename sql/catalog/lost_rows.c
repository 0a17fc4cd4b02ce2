#include "sql/catalog/lost_rows.h"

#include "sql/catalog/partition.h"

bool table_has_lost_rows(const struct catalog *then, const struct table *was,
                         const struct catalog *now)
{
    const struct table *is = catalog_table_by_id(now, was->id);

    if (is == NULL || was->indexes[0].id != is->indexes[0].id)
        return true;
    for (size_t i = 0; was->partitioning != NULL && i < was->partitioning->n; i++) {
        uint32_t id = was->partitioning->items[i].table;

        if (table_has_lost_rows(then, catalog_table_by_id(then, id), now) ||
            catalog_table_by_id(now, id)->partition_of != was->id)
            return true;
    }
    return false;
}

bool table_showed_more(const struct table *then, const struct table *now)
{
    if (then->version == now->version)
        return false;
    for (size_t i = 0; i < then->n_columns; i++) {
        bool is_gone = !then->columns[i].hidden;

        /* Most columns have kept their places, so the search starts there. */
        for (size_t k = 0; is_gone && k < now->n_columns; k++)
            is_gone = now->columns[(i + k) % now->n_columns].id != then->columns[i].id;
        if (is_gone)
            return true;
    }
    return then->indexes[0].id != now->indexes[0].id;
}

bool table_has_reused_name(const struct table *then, const struct table *now)
{
    for (size_t i = 0; then->version != now->version && i < then->n_columns; i++) {
        const struct column *c = &then->columns[i];
        int at = c->hidden ? -1 : table_column(now, c->name);

        if (at >= 0 && now->columns[at].id != c->id)
            return true;
    }
    return false;
}
