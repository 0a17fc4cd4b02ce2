/*
 * group_erase.h - erasing, on request, rows that a tablet has no more.
 *
 * A replica removes dead ranges by itself only where the catalog's tablet is there to tell it of them, and keeps the end of its log for ever. So each is asked
 * before the note of a range goes; and for its log as well, where no replica must hand the rows on any more.
 */
#ifndef MRD_STORAGE_GROUP_ERASE_H
#define MRD_STORAGE_GROUP_ERASE_H

#include "storage/group/group.h"

/* Nothing has referred to [start, end) since `died`, and no read may ask for it any more. */
struct group_erasure {
    struct bytes start, end;
    tstamp died;
};
/* Removes a slice of its rows from this replica; upkeep goes on from there. ST_OK: it has none; ST_RETRY: not yet. Blocks; any thread but the worker. */
enum status group_sweep(struct group *g, const struct group_erasure *what,
                        struct err *err) MRD_CHECKED;
/* For upkeep: the next slice. True: there is more. */
bool group_sweep_on(struct group *g);
struct sweep;
void sweep_free(struct sweep *s); /* NULL is fine */
/* As group_sweep, and then has the log cut. ST_OK: neither has any. */
enum status group_erase(struct group *g, const struct group_erasure *what,
                        struct err *err) MRD_CHECKED;
/* Has the log cut up to where the tablet's borders last changed. Any thread. */
void group_erase_old_log(struct group *g);

#endif
