/*
 * object_kinds.h - what object_kinds.def says about each kind of catalog object. Thread: any.
 */
#ifndef MRD_SQL_CATALOG_OBJECT_KINDS_H
#define MRD_SQL_CATALOG_OBJECT_KINDS_H

#include "sql/catalog/catalog.h"

enum object_property {
    OBJECT_IS_RELATION = 1 << 0,
    OBJECT_IS_TYPE = 1 << 1,
    OBJECT_IN_SCHEMA = 1 << 2,     /* the one that `schema` names, and dropped with it by CASCADE */
    OBJECT_IS_SHARED = 1 << 3,     /* by all databases */
    OBJECT_IS_PART = 1 << 4,       /* of the object that `schema` names, and dropped with it */
    OBJECT_IS_TABLE_RULE = 1 << 5, /* a part that is named "ON table", and governs its use */
    OBJECT_IS_PLACEMENT = 1 << 6,
    OBJECT_HAS_OWNER = 1 << 7, /* REASSIGN OWNED, DROP OWNED and DROP ROLE consider it */
    /* Whoever relies on it has looked it up, so a change affects only them (uses.h). Otherwise a
     * change revokes the whole schema lease. */
    OBJECT_LOOKED_UP = 1 << 8,
    OBJECT_LOOKED_UP_IF_NEW = 1 << 9,
    OBJECT_IS_DUMPED = 1 << 10 /* follows from the column `dump`: it is not DUMP_APART */
};

struct object_kind_info {
    const char *name, *keyword;
    uint32_t pg_class;
    unsigned privileges, public_privileges;
    unsigned properties;
};

/* Indexed by enum object_kind. */
extern const struct object_kind_info object_kinds[];

/* Returns whether the object has any of the properties. */
static inline bool object_has(const struct object *o, unsigned properties)
{
    return (object_kinds[o->kind].properties & properties) != 0;
}

static inline bool object_is_type(const struct object *o)
{
    return object_has(o, OBJECT_IS_TYPE);
}

static inline const char *object_kind_name(enum object_kind kind)
{
    return object_kinds[kind].name;
}

static inline unsigned rights_of_kind(enum object_kind kind)
{
    return object_kinds[kind].privileges;
}

#endif
