/*
 * func_extension.h - the extensions that are built in, and so installed in every database.
 */
#ifndef MRD_SQL_FUNC_FUNC_EXTENSION_H
#define MRD_SQL_FUNC_FUNC_EXTENSION_H

#include <stddef.h>
#include <stdint.h>

struct extension {
    uint32_t oid; /* below those of users' objects, so pg_dump leaves it out */
    const char *name, *version, *comment;
};

/* Returns NULL after the last. */
const struct extension *extension_at(size_t i);

#endif
