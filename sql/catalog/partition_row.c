#include "sql/catalog/partition_row.h"

#include "sql/catalog/partition.h"
#include "sql/catalog/row_type.h"

bool partition_is_below(const struct catalog *c, uint32_t partition, uint32_t table)
{
    const struct table *t = catalog_table_by_id(c, partition);

    while (t != NULL && t->partition_of != table)
        t = partition_parent(c, t);
    return t != NULL && table != 0;
}

bool partition_is_reordered(const struct catalog *c, uint32_t id)
{
    const struct object *own = catalog_object_by_id(c, id);

    for (const struct table *t = own != NULL ? own->table : NULL;
         t != NULL && (t = partition_parent(c, t)) != NULL;) {
        if (row_type_common_fields(own, catalog_object_by_id(c, t->id)) <
            row_type_count_fields(own))
            return true;
    }
    return false;
}
