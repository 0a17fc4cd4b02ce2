/*
 * stats_cache.h - the statistics of all tables, as a node has read them last; and which tables have changed much since.
 *
 * A statement that is planned takes what is there, and never waits for a read. ANALYZE puts its
 * results here, and stats_cache_refresh() is called now and then for those of other nodes.
 * Thread: any.
 */
#ifndef MRD_SQL_STATS_CACHE_H
#define MRD_SQL_STATS_CACHE_H

#include "sql/services/stats/stats.h"

struct stats_cache;

struct stats_cache *stats_cache_new(struct txn_space *space);
void stats_cache_free(struct stats_cache *c); /* NULL is fine */

/* Reads what has changed since the last time. */
enum status stats_cache_refresh(struct stats_cache *c, const struct txn_patience *how,
                                struct err *err) MRD_CHECKED;
/* Takes a copy of statistics of all of a table's columns, which the caller has just stored. */
enum status stats_cache_put(struct stats_cache *c, const struct table_stats *s,
                            struct err *err) MRD_CHECKED;
/* Another number whenever any statistics are others: plans that rest on them are made anew. */
uint64_t stats_cache_version(const struct stats_cache *c);
/* A reference, for stats_unref(); NULL: there are none. */
const struct table_stats *stats_cache_get(struct stats_cache *c, uint32_t table);
/* The table with the next higher id of those that have statistics. False: there is none. */
bool stats_cache_next(struct stats_cache *c, uint32_t *io_table);
void stats_unref(const struct table_stats *s); /* NULL is fine */

/* A session of this node has written so many rows of the table. Costs next to nothing. */
void stats_cache_wrote(struct stats_cache *c, uint32_t table, uint64_t rows);
/* So many since its statistics were made, or since the node started. Tables that share a number may be counted together. */
uint64_t stats_cache_written(const struct stats_cache *c, uint32_t table);

/* So many of the rows written were inserted. */
void stats_cache_inserted(struct stats_cache *c, uint32_t table, uint64_t rows);
/* Rows inserted through this node since the statistics were made. */
double stats_cache_growth(const struct stats_cache *c, uint32_t table);
/* True if the statistics describe too few of the table's rows to be of use. */
bool stats_cache_outgrown(const struct stats_cache *c, const struct table_stats *s);

#endif
