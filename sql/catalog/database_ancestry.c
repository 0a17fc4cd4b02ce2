#include "sql/catalog/database_ancestry.h"

#include <stdlib.h>

static struct ancestry_ids recorded(const struct catalog *c, uint32_t database)
{
    const struct object *o = catalog_object_of_kind(c, OBJECT_COMMENT, database, ANCESTRY_OBJECT);
    struct ancestry_ids all = {{database}, 1};
    char *end;

    if (o == NULL)
        return all;
    for (const char *at = o->comment; *at != '\0' && all.n <= ANCESTRY_MAX; at = end)
        all.ids[all.n++] = (uint32_t)strtoul(at, &end, 10);
    return all;
}

struct ancestry_ids database_ancestry(const struct catalog *c, uint32_t database)
{
    const struct ancestry_ids all = recorded(c, database);
    struct ancestry_ids gone = {{database}, 1};

    for (size_t i = 1; i < all.n; i++) {
        if (all.ids[i] != CATALOG_THE_DATABASE && catalog_object_by_id(c, all.ids[i]) == NULL)
            gone.ids[gone.n++] = all.ids[i];
    }
    return gone;
}

const char *database_ancestry_text(const struct catalog *source, uint32_t database,
                                   struct arena *mem)
{
    const struct ancestry_ids all = recorded(source, database);
    const char *text = "";

    for (size_t i = 0; i < all.n && i < ANCESTRY_MAX; i++)
        text = arena_printf(mem, "%s %u", text, all.ids[i]);
    return text;
}
