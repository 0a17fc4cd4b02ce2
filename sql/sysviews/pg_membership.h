/*
 * pg_membership.h - the rows of pg_publication_rel and pg_publication_namespace. Thread: any.
 */
#ifndef MRD_SQL_SYSVIEWS_PG_MEMBERSHIP_H
#define MRD_SQL_SYSVIEWS_PG_MEMBERSHIP_H

#include "sql/catalog/catalog.h"

enum { PG_OID_PUBLICATION_REL = 6106, PG_OID_PUBLICATION_NAMESPACE = 6237 };

struct pg_membership {
    enum object_kind kind;             /* OBJECT_TABLE or OBJECT_SCHEMA */
    uint32_t oid, publication, member; /* OIDs */
};

/* Reports the members of one kind. A membership has no id, so they are numbered. */
void pg_each_membership(const struct catalog *c, enum object_kind kind,
                        void (*fn)(void *arg, const struct pg_membership *m), void *arg);

#endif
