/*
 * changes.h - the net effect of a run of row changes, and writing it to the destination.
 *
 * Only the last state of each row is kept. It is written by deleting all changed keys and then
 * copying the rows, so rows that exchange a unique value never collide. Thread: the owner's.
 */
#ifndef MRD_TOOLS_IMPORT_FOLLOW_CHANGES_H
#define MRD_TOOLS_IMPORT_FOLLOW_CHANGES_H

#include "tools/import/follow/shard.h"

enum { CHANGES_MAX = 5000, CHANGES_SLOTS = 16384 };
/* The longest that changes are collected, and the interval of the status of an idle source. */
enum { CHANGES_BATCH_MS = 200, CHANGES_IDLE_MS = 1000 };

struct change {
    const struct followed_table *table;
    const char **record;
    bool is_deleted;
    bool may_exist; /* the destination can have a row with its key */
    bool is_late;   /* a batch that has not committed may have changed the row too */
    uint64_t hash;  /* of its table and key; set by changes_add() */
};

enum changes_part { CHANGES_EARLY = 1, CHANGES_LATE = 2, CHANGES_ALL = 3 };

/* Zeroed memory with an initialized arena is empty. */
struct changes {
    struct arena mem; /* the records */
    struct {
        ARRAY_OF(struct change)
    } list;
    uint16_t slots[CHANGES_SLOTS]; /* a hash table of positions in `list`, from 1 */
};

/* Receives up to CHUNK_ROWS_MAX records of one table. */
typedef enum status (*changes_visitor)(void *arg, const struct followed_table *t,
                                       const char ***records, size_t n, struct err *err);

void changes_fini(struct changes *c);
void changes_clear(struct changes *c);
/* Returns whether they must be written before the next row. Until then, two more always fit. */
bool changes_are_full(const struct changes *c);
/* Returns whether to commit them at the end of a transaction. `is_dirty`: the position has moved
 * since the commit at `committed_ns`. */
bool changes_are_due(const struct changes *c, int64_t committed_ns, bool is_dirty);
void changes_add(struct changes *c, struct change change);
/* Returns the last change of the row with this record's key, or NULL. */
const struct change *changes_find(const struct changes *c, const struct followed_table *t,
                                  const char **key);
/* Writes the changes in the shard's transaction, and empties them. */
enum status changes_write(struct changes *c, struct shard *s, struct err *err);
/* Writes some of them in the open transaction of another connection, on any thread. Nothing can be
 * found or added afterwards. */
enum status changes_write_on(struct changes *c, enum changes_part part, const struct shard *s,
                             struct mrd_conn *conn, struct err *err);
/* Passes the changed keys to a function instead, and empties them. */
enum status changes_visit(struct changes *c, changes_visitor visit, void *arg, struct err *err);

/* Returns whether the source has also changed other rows when it replaced `old` by `new`, which is
 * NULL for a delete. InnoDB does not log the actions of foreign keys. */
bool cascade_is_needed(const struct shard *s, const struct followed_table *t, const char **old,
                       const char **new);
/* Returns whether a table that cascades to `t` is not copied yet. A cascade can only be repeated
 * from a table that is complete. */
bool cascade_awaits_parent(const struct table_set *set, const struct followed_table *t,
                           bool counts_itself);
/* Returns whether a cascade reaches the table through a text key. The source matches those by its
 * collation, which can also ignore accents and trailing blanks. */
bool cascade_may_miss_rows(const struct table_set *set, const struct followed_table *t);
/* Repeats the actions in the shard's transaction. All earlier changes must be written. */
enum status cascade_apply(struct shard *s, const struct followed_table *t, const char **old,
                          const char **new, struct err *err);

#endif
