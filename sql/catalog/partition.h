/*
 * partition.h - partitioned tables in the catalog. See docs/internals/partitions.md.
 *
 * A partitioned table has no rows. Its descriptor lists its partitions with their bounds. Each
 * partition is a table of its own, and may be partitioned again. Pure functions.
 */
#ifndef MRD_SQL_CATALOG_PARTITION_H
#define MRD_SQL_CATALOG_PARTITION_H

#include "sql/catalog/catalog.h"
#include "sql/parse/ast_partition.h"

enum {
    PARTITIONS_MAX = 2048,       /* of one table */
    PARTITION_VALUES_MAX = 1000, /* in one list */
    PARTITION_LEVELS_MAX = 8     /* partitioned tables above a partition */
};

/* Descriptors store these numbers, and codes begin with them. */
enum bound_kind { BOUND_MINVALUE, BOUND_VALUE, BOUND_MAXVALUE };

struct bound_value {
    enum bound_kind kind;
    struct datum value; /* has the type of its key column; NULL unless kind is BOUND_VALUE */
};

struct partition {
    uint32_t table; /* id */
    bool is_default;
    /* The values of a list; or those of FROM, followed by those of TO. */
    const struct bound_value *values;
    size_t n_values;
    uint32_t modulus, remainder;
};

/* The keys whose code is in [low, high) belong to one partition. */
struct partition_slice {
    struct bytes low, high;
    size_t partition; /* position in partitioning.items */
};

struct partitioning {
    enum partition_strategy strategy;
    const uint32_t *columns; /* ids; an expression is a computed column */
    size_t n_columns;
    const struct partition *items; /* in the order of their bounds; the default is last */
    size_t n;
    const struct partition_slice *slices; /* of ranges and lists, in order */
    size_t n_slices;
};

/* Returns a copy of `p` with these partitions, sorted and with their slices. Bounds are shared. */
const struct partitioning *partitioning_with(const struct partitioning *p,
                                             const struct partition *items, size_t n,
                                             struct arena *mem);
/* These return NULL if there is none. */
const struct partition *partitioning_default(const struct partitioning *p);
const struct partition *partitioning_member(const struct partitioning *p, uint32_t table);
/* `key` has a value for each key column. `scratch` is overwritten. */
const struct partition *partitioning_route(const struct partitioning *p, const struct datum *key,
                                           struct buf *scratch);
/* Returns whether the column with this id is a part of the table's partition key. */
bool partition_key_has(const struct table *t, uint32_t column);

/* Appends one value of a key. Codes compare as the keys do. */
void partition_put_code(struct buf *out, const struct datum *value);
void partition_put_bound(struct buf *out, const struct bound_value *values, size_t n);
/* Returns the position of the first slice that ends above the code. */
size_t partitioning_seek(const struct partitioning *p, struct bytes code);

/* Calls fn for all partitions below the table, each before its own partitions. */
void partition_each(const struct catalog *c, const struct table *t,
                    void (*fn)(void *arg, const struct object *partition), void *arg);
/* Returns the partitioned table that `t` is a partition of, or NULL. */
const struct table *partition_parent(const struct catalog *c, const struct table *t);

/* Raises 0A000 for a partitioned table. `what` is the subject of "is not supported". */
enum status partitioned_refuse(const struct table *t, const char *what,
                               struct err *err) MRD_CHECKED;
/* Returns the ids that these columns of `from` have in `to`, another table of its tree. */
const uint32_t *partition_column_ids(const struct table *from, const uint32_t *ids, size_t n,
                                     const struct table *to, struct arena *mem);

/* Returns the partition's copy of this constraint of its parent, or NULL. */
const struct constraint *partition_constraint(const struct table *partition,
                                              const struct constraint *of_parent);
/* Returns the index of the partition that is attached to this index of its parent, or NULL. */
const struct index *partition_index(const struct table *partition, const struct index *of_parent);
/* The other way round. */
const struct index *partition_parent_index(const struct table *parent, const struct index *ix);
/* Returns whether the index can be read, and all partitions have such an index attached to it. */
bool partition_index_is_valid(const struct catalog *c, const struct table *t,
                              const struct index *ix);

/* partition_hash.c: PostgreSQL's hash of a key, so that its dumps fit our partitions. */
bool partition_can_hash(enum sql_type type);
uint64_t partition_hash(const struct datum *key, size_t n);

#endif
