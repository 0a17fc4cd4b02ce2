/*
 * relation_size.h - stored bytes of relations, as txn/admin/span_size.h measures them.
 *
 * Interleaved rows and entries count as part of their outermost parent. Each call adds to
 * m->bytes. Thread: any; the calls may block.
 */
#ifndef MRD_SQL_RELATION_SIZE_H
#define MRD_SQL_RELATION_SIZE_H

#include "sql/catalog/catalog.h"
#include "txn/admin/span_size.h"

struct size_meter {
    struct txn_space *space;
    struct txn_patience how;
    const struct txn_local *local; /* the session's temporary rows; may be NULL */
    uint64_t bytes;
    struct size_limit *limit; /* may be NULL */
};

/* Measures t->indexes[first] up to, but not including, t->indexes[end]. */
enum status size_of_indexes(struct size_meter *m, const struct table *t, size_t first, size_t end,
                            struct err *err) MRD_CHECKED;
/* Measures the tables in the database, or owned by the role, with this id. `all` is the catalog of
 * all databases. */
enum status size_of_tenant(struct size_meter *m, const struct catalog *all, uint32_t id,
                           struct err *err) MRD_CHECKED;
/* The same, with the statistics of those tables. */
enum status size_against_quota(struct size_meter *m, const struct catalog *all, uint32_t id,
                               struct err *err) MRD_CHECKED;
/* Measures the descriptors of the database and of all objects in it. */
void size_of_descriptors(struct size_meter *m, const struct catalog *all,
                         const struct object *database);

#endif
