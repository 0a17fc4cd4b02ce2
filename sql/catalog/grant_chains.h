/*
 * grant_chains.h - which grants on an object are backed by a chain of grant options that begins at
 * its owner. Grants that only back each other, in a cycle, are not. Thread: any.
 */
#ifndef MRD_SQL_CATALOG_GRANT_CHAINS_H
#define MRD_SQL_CATALOG_GRANT_CHAINS_H

#include "sql/catalog/catalog.h"

struct grant_chains {
    uint32_t owner;
    struct acl own;
    struct acl inherited; /* for a column: the grants on its table */
    uint32_t without;     /* a role whose grant options do not count; ACL_PUBLIC: none */
};

/* Returns, for each item of `own`, the privileges that its grantor may pass on. */
const unsigned *grant_chains_backed(const struct grant_chains *g, struct arena *mem);
/* Returns the privileges that a role other than the owner may pass on. */
unsigned grant_chains_options(const struct grant_chains *g, uint32_t role, struct arena *mem);

#endif
