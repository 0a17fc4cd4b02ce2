/*
 * reserve.h - space on the disk that is kept for this store, so that a disk which others fill does not end it.
 *
 * A file `reserve` beside the data is made as large as a last checkpoint and a restart may need. Whoever finds the disk full takes
 * from it and tries again: the engine, whose own threads would end the process otherwise, never sees a full disk before it is used
 * up. Long before, when little is free, the store is told to take no more writes. It is filled again as soon as there is room.
 *
 * Thread: any.
 */
#ifndef MRD_STORAGE_RESERVE_H
#define MRD_STORAGE_RESERVE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"

struct reserve;

enum disk_room {
    DISK_ROOM,
    DISK_LOW,  /* less is free than RESERVE_LOW_PART of the reserve: no more writes of clients */
    DISK_SPENT /* the reserve is not whole: nothing more but what must be */
};

/* Free space below this part of the reserve is low; above half as much again there is room again. */
enum { RESERVE_LOW_PART = 4 };

/* As much of it as there is room for. 0 bytes, or a file system that cannot keep space: there is none, and always DISK_ROOM;
 * a file that is there stays as it is. */
enum status reserve_open(const char *dir, uint64_t bytes, struct reserve **out,
                         struct err *err) MRD_CHECKED;
void reserve_close(struct reserve *r); /* NULL is fine; the file stays */

/* A write met a full disk. True: try it again. Once the reserve is used up it waits for room, if told to (reserve_wait). */
bool reserve_take(struct reserve *r, uint64_t bytes);
void reserve_wait(struct reserve *r, bool waits);

/* Looks at the disk, and fills the reserve if there is room. within: what can be used again inside the store's own files counts as
 * free, for they do not shrink. */
enum disk_room reserve_look(struct reserve *r, uint64_t within);
bool reserve_is_spent(const struct reserve *r); /* one load */
/* Returns what the last look found free above the low mark, outside the store's files. UINT64_MAX
 * if there is no reserve. */
uint64_t reserve_spare(const struct reserve *r);

#endif
