#include "sql/catalog/database_ancestry.h"

#include <inttypes.h>
#include <stdlib.h>

static struct ancestry recorded(const struct catalog *c, uint32_t database, tstamp until)
{
    const struct object *o = catalog_object_of_kind(c, OBJECT_COMMENT, database, ANCESTRY_OBJECT);
    struct ancestry all = {{database}, {until}, 1};
    char *end;

    for (const char *at = o != NULL ? o->comment : ""; *at != '\0' && all.n <= ANCESTRY_MAX;
         at = end) {
        all.ids[all.n] = (uint32_t)strtoul(at, &end, 10);
        all.until[all.n++] = strtoll(end, &end, 10);
    }
    return all;
}

struct ancestry database_ancestry(const struct catalog *c, uint32_t database)
{
    const struct ancestry all = recorded(c, database, TSTAMP_MAX);
    struct ancestry line = {{database}, {TSTAMP_MAX}, 1};

    for (size_t i = 1; i < all.n; i++) {
        if (all.ids[i] == CATALOG_THE_DATABASE)
            continue;
        line.ids[line.n] = all.ids[i];
        line.until[line.n++] = all.until[i];
    }
    return line;
}

uint32_t database_ancestry_root(const struct catalog *c, uint32_t database)
{
    const struct ancestry all = recorded(c, database, TSTAMP_MAX);

    return all.ids[all.n - 1];
}

const char *database_ancestry_text(const struct catalog *source, uint32_t database, tstamp ts,
                                   struct arena *mem)
{
    const struct ancestry all = recorded(source, database, ts);
    const char *text = "";

    for (size_t i = 0; i < all.n && i < ANCESTRY_MAX; i++)
        text = arena_printf(mem, "%s %u %" PRId64, text, all.ids[i], all.until[i]);
    return text;
}
