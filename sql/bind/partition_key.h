/*
 * partition_key.h - partition keys, bound over the rows of a table.
 *
 * Results live in the arena of the options, and refer to their catalog. Pure functions.
 */
#ifndef MRD_SQL_BIND_PARTITION_KEY_H
#define MRD_SQL_BIND_PARTITION_KEY_H

#include "sql/bind/bind.h"
#include "sql/catalog/partition.h"

struct partition_key {
    const struct table *table; /* the partitioned one */
    struct bx **values;        /* one for each key column; slot i is column i of the row */
};

/* A partition constraint: at each level above the table, the key must lead to `member`. */
struct partition_rule {
    struct partition_key key;
    uint32_t member;
    const struct partition_rule *above;
};

/* `rows` is any table that has the columns of `partitioned`. */
enum status bind_partition_key(const struct bind_options *opts, const struct table *partitioned,
                               const struct table *rows, struct partition_key *out,
                               struct err *err) MRD_CHECKED;
/* Binds the constraint of `partition`. *out is NULL if it is no partition. */
enum status bind_partition_rule(const struct bind_options *opts, const struct table *partition,
                                const struct table *rows, const struct partition_rule **out,
                                struct err *err) MRD_CHECKED;

#endif
