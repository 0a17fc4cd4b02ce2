/*
 * group_scan.h - periodic passes over a store's groups whose cost does not grow with idle ones.
 *
 * Looking at thousands of quiescent groups takes several cache misses each. So a pass visits only
 * the groups that were awake or marked since the previous pass began, and the next `n_idle` others
 * in turn. Whoever leaves work for a later pass marks the group. Work that only time brings about
 * waits for the group's turn, which in a store of at most `n_idle` groups is every pass.
 *
 * Thread: any; a scan belongs to one.
 */
#ifndef MRD_STORAGE_GROUP_SCAN_H
#define MRD_STORAGE_GROUP_SCAN_H

#include <stddef.h>
#include <stdint.h>

struct awake_set_chunk;
struct group;
struct store;

enum { GROUP_SCAN_IDLE = 32 }; /* a suitable `n_idle` for one pass a second */

/* Zeroed memory is ready for use. Its first pass visits all groups. */
struct group_scan {
    uint64_t since, began; /* epochs: when the previous pass and this one began */
    const struct awake_set_chunk *chunk;
    size_t at, n;
    size_t turn, n_idle; /* the positions that are visited in any case */
};

void group_scan_begin(struct group_scan *scan, struct store *s, size_t n_idle);
/* Returns the next group, in the order of store_next_group(), or NULL at the end. */
struct group *group_scan_next(struct group_scan *scan);
/* Makes the next pass visit this one's groups too, if it was cut short or its work has failed. */
void group_scan_repeat(struct group_scan *scan);

/* Makes the next pass of every scan visit the group. It does not wake the group. */
void group_mark(struct group *g);

#endif
