#include "recovery/format/salvaged.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { NAME_MAX_BYTES = 32 };

static const char *property_name(uint32_t root, char out[static NAME_MAX_BYTES])
{
    (void)snprintf(out, NAME_MAX_BYTES, "table.%" PRIu32, root);
    return out;
}

struct backup_property salvaged_property(uint32_t root, const struct salvaged_table *t,
                                         struct arena *mem)
{
    char name[NAME_MAX_BYTES];

    return (struct backup_property){
        arena_strdup(mem, property_name(root, name)),
        arena_printf(mem, "%" PRId64 " %" PRId64 " %" PRId64, t->time, t->read_at, t->newest)};
}

struct salvaged_table salvaged_find(const struct backup_reader *r, uint32_t root)
{
    size_t n;
    const struct backup_manifest *m = backup_reader_manifests(r, &n);
    char name[NAME_MAX_BYTES], *rest;
    const char *value = backup_manifest_property(&m[n - 1], property_name(root, name));
    const tstamp end = backup_reader_time(r);
    struct salvaged_table t = {end, end, end};

    if (value == NULL)
        return t;
    t.time = strtoll(value, &rest, 10);
    t.read_at = strtoll(rest, &rest, 10);
    t.newest = strtoll(rest, &rest, 10);
    return t;
}
