/*
 * collations.h - collations by name and by id.
 *
 * An id is the OID in pg_collation. There are the basic collations (sql/types/type_decl.h), one
 * built-in collation for each locale of ICU, such as "de-x-icu", and those of CREATE COLLATION,
 * which are objects of the catalog. Thread: any.
 */
#ifndef MRD_SQL_CATALOG_COLLATIONS_H
#define MRD_SQL_CATALOG_COLLATIONS_H

#include "sql/catalog/catalog.h"
#include "sql/types/collator.h"
#include "sql/types/type_decl.h"

struct search_path;

struct collation {
    bool by_icu; /* otherwise it is like "C" */
    bool deterministic;
    const char *locale;
    const char *version; /* of its collator when it was created or refreshed; "" if none is known */
};

struct named_collation {
    uint32_t id;
    const char *name;
    const struct object *object; /* NULL if it is built in */
    struct collation def;
};

/* Returns false if there is none. `c` may be NULL. */
bool collation_by_id(const struct catalog *c, uint32_t id, struct named_collation *out);
/* 42704, 3F000 and 42501. 0A000 if the cluster can have only the basic ones yet. */
enum status collation_find(const struct catalog *c, const struct search_path *path,
                           const struct qual_name *name, uint32_t *out,
                           struct err *err) MRD_CHECKED;
/* Returns the id that the name means, or COLLATION_NONE. It checks no privilege. */
uint32_t collation_lookup(const struct catalog *c, const struct search_path *path,
                          const struct qual_name *name);
/* Calls fn for the built-in ones, and then for those of the catalog. */
void collation_each(const struct catalog *c, void (*fn)(void *arg, const struct named_collation *k),
                    void *arg);

const char *collation_schema_name(const struct catalog *c, const struct named_collation *k);
/* Returns the id of its object, or 0 if it is built in. */
uint32_t collation_object_id(uint32_t id);
/* Returns whether a descriptor may hold the id. */
bool collation_id_is_valid(uint32_t id);
/* Returns the role that is charged for the ICU locale of a collation with this owner and schema. */
uint32_t collation_payer(const struct catalog *c, uint32_t owner, uint32_t schema);
/* Sets *out to 0 if it orders by bytes. 42704 if it is gone, or this node's ICU lacks it. */
enum status collation_collator(const struct catalog *c, uint32_t id, unsigned *out,
                               struct err *err) MRD_CHECKED;

/* Appends the name as stored SQL has it, for names_show_types(). */
void collation_put_name(struct buf *out, uint32_t id);
/* Returns the name as it must be written under the path. */
const char *collation_show(const struct catalog *c, const struct search_path *path, uint32_t id,
                           struct arena *mem);

void collation_encode(struct buf *out, const struct collation *k);
bool collation_decode(struct rd *r, struct arena *mem, struct object *io);

#endif
