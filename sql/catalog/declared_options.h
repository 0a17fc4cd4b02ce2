/*
 * declared_options.h - what a table or an index was declared with, and Meridian has no use for.
 *
 * PostgreSQL's storage options, the operator classes that order as the default does, and the
 * methods gist and brin change nothing that is stored. The catalog and dumps give them back.
 * The options "protected" (protection.h) and "interleave" are kept here too.
 * Pure functions.
 */
#ifndef MRD_SQL_CATALOG_DECLARED_OPTIONS_H
#define MRD_SQL_CATALOG_DECLARED_OPTIONS_H

#include "sql/catalog/names.h"

enum { DECLARED_OPTIONS_MAX = 32 };

struct declared_option {
    const char *name, *value;
};

struct declared_options {
    const char *method; /* of an index, if its structure does not tell it; or NULL */
    const char *classes[CATALOG_KEY_PARTS_MAX]; /* of each part; NULL: the default */
    struct declared_option *items;              /* WITH (...), in the order of setting */
    size_t n;
};

/* Returns NULL for the default class. */
static inline const char *index_declared_class(const struct index *ix, size_t part)
{
    return ix->declared != NULL ? ix->declared->classes[part] : NULL;
}

/* Returns what follows USING in the definition of an index. */
const char *index_method_name(const struct index *ix);
/* Returns the extension that has a declared class, or NULL. */
const struct extension *declared_class_extension(const char *name);
/* Returns btree_gist if a part of this type in an index USING gist needs it, else NULL. */
const struct extension *declared_method_extension(const struct index *ix, size_t part,
                                                  enum sql_type type);
/* Returns what follows a part in CREATE INDEX: nothing for a default class. A NULL path has no
 * schemas. */
const char *index_class_text(const struct catalog *c, const struct search_path *path,
                             const struct index *ix, size_t part, struct arena *mem);
/* Returns "fillfactor='70', fastupdate=off", or NULL if there are no options. `d` may be NULL. */
const char *declared_options_text(const struct declared_options *d, struct arena *mem);

/* The content of a section of a table's descriptor. The index id 0 stands for the table. */
void declared_options_encode(struct buf *out, uint32_t index, const struct declared_options *d);
void declared_options_decode(struct rd *r, struct arena *mem, struct table *io);

#endif
