/*
 * stats.h - what is known of a table's data: rows, and for each column width, NULLs, distinct values, common values, histogram.
 *
 * Gathered by ANALYZE from a sample, kept in the system tables beside the catalog but no part of its versions: a change of them disturbs
 * no transaction. Estimates only: whoever reads them must be right without them. Values stand as themselves, for people, and as codes
 * of keys, which compare across the types of one class. Pure data; no threads.
 */
#ifndef MRD_SQL_STATS_H
#define MRD_SQL_STATS_H

#include "base/key_span.h"
#include "sql/catalog/catalog.h"

enum {
    STATS_TARGET = 100,     /* common values at most, and steps of a histogram */
    STATS_VALUE_MAX = 1024, /* bytes of a key's code; wider values are counted, but not kept */
    /* Of one column: the whole table's fit into a transaction, or those behind are kept without values. */
    STATS_TABLE_BYTES_MAX = 4 * 1024 * 1024
};

struct stats_value {
    struct datum value;
    struct bytes key; /* ascending, as in an index */
    double share;     /* of all rows; of common values alone */
};

struct column_stats {
    uint32_t column; /* id */
    uint32_t index;  /* the id of the primary index that was read */
    double null_share;
    double width;    /* bytes on average, of values that are not NULL */
    double distinct; /* as PostgreSQL has it: below 0, a share of the rows; 0 is not known */
    const struct stats_value *common;
    size_t n_common;
    const struct stats_value *bounds; /* of equal shares of all other values; none, or at least 2 */
    size_t n_bounds;
};

struct table_stats {
    int refs; /* stats_cache.c */
    struct arena *mem;
    uint32_t table; /* id */
    double rows;
    tstamp made;
    struct column_stats *columns; /* in order of id */
    size_t n_columns;
};

/* NULL: nobody has looked at it. `t` may be NULL. */
const struct column_stats *stats_column(const struct table_stats *t, uint32_t column);
/* Distinct values of the column among so many rows; 0: not known. */
double stats_distinct(const struct column_stats *c, double rows);

/* stats_share.c: shares of all rows whose value is equal to, or below, a value of which the key's code is given. */
double stats_share_equal(const struct column_stats *c, double rows, struct bytes key);
double stats_share_below(const struct column_stats *c, struct bytes key);

/* In the system tables. Columns that `s` does not have stay as they were. */
enum status stats_put(struct txn *t, const struct table_stats *s, struct err *err) MRD_CHECKED;
enum status stats_delete(struct txn *t, uint32_t table, struct err *err) MRD_CHECKED;
/* Returns the keys that hold the statistics of the table's columns, in mem. */
struct key_span stats_columns_span(uint32_t table, struct arena *mem);
/* Calls fn for each table that has statistics: its rows, and when they were counted. */
enum status stats_each(struct txn *t, void (*fn)(void *arg, const struct table_stats *s), void *arg,
                       struct err *err) MRD_CHECKED;
/* The columns of out->table. XX001 */
enum status stats_get_columns(struct txn *t, struct arena *mem, struct table_stats *out,
                              struct err *err) MRD_CHECKED;
/* Gives `out` the columns of `s` in the form in which a read would return them. */
enum status stats_copy_columns(const struct table_stats *s, struct arena *mem,
                               struct table_stats *out, struct err *err) MRD_CHECKED;

#endif
