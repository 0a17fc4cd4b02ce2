/*
 * table_lock.h - the modes of table locks, and which of them conflict (T38).
 *
 * They are PostgreSQL's, without those that conflict with no writer. Snapshot readers take no lock,
 * so ACCESS EXCLUSIVE is the same as EXCLUSIVE. Pure values.
 */
#ifndef MRD_TXN_CORE_TABLE_LOCK_H
#define MRD_TXN_CORE_TABLE_LOCK_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

/* These numbers are sent to other nodes. The first two modes are weak, and the others strong. */
enum table_mode {
    TABLE_ROW_SHARE,     /* locks rows, or checks a foreign key against them */
    TABLE_ROW_EXCLUSIVE, /* writes rows */
    TABLE_SHARE,
    TABLE_SHARE_ROW_EXCLUSIVE,
    TABLE_EXCLUSIVE,
    TABLE_PART_EXCLUSIVE, /* one of its partitions leaves; others may do so at the same time */
    TABLE_MODE_END
};

struct table_lock {
    uint32_t table;
    enum table_mode mode;
};

bool table_locks_conflict(struct table_lock a, struct table_lock b);
/* Returns whether `held` excludes everything that `wanted` does. */
bool table_lock_covers(struct table_lock held, struct table_lock wanted);

/* Lists of locks and errors name a table lock by a key that no row can have. */
enum { TABLE_LOCK_KEY_BYTES = 7 };
struct bytes table_lock_key(struct table_lock lock, uint8_t room[TABLE_LOCK_KEY_BYTES]);
/* Returns false for any other key. */
bool table_lock_of_key(struct bytes key, struct table_lock *out);

#endif
