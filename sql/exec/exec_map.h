/*
 * exec_map.h - rows by their keys, for those who must be able to ask for any key at any time: a hash table that moves to disk where memory is short.
 *
 * There a look-up costs a read or two; who can take keys part by part is faster with turns (exec_spill.h). Thread: the run's.
 */
#ifndef MRD_SQL_EXEC_MAP_H
#define MRD_SQL_EXEC_MAP_H

#include "base/arena.h"
#include "sql/types/datum.h"

struct run;
struct hash_entry;

struct row_map {
    struct run *run;
    struct arena *mem; /* borrowed; the map resets it */
    size_t key_width, payload_width;
    size_t n;
    struct hash_table *table; /* NULL: it is empty, or on disk */
    struct disk_map *disk;    /* NULL: it is in memory */
};

void row_map_init(struct row_map *m, struct run *r, struct arena *mem, size_t key_width,
                  size_t payload_width);
/* It is empty again, and holds neither memory nor disk. Zeroed memory is fine. */
void row_map_clear(struct row_map *m);

/* Would one row more send it to disk? */
bool row_map_is_full(const struct row_map *m);
/* Copies both; a key may come more than once. hash: its row_hash(). 53100, 53200, 58030 */
enum status row_map_add(struct row_map *m, const struct datum *key, uint64_t hash,
                        const struct datum *payload, struct err *err) MRD_CHECKED;
/* For a set: adds the key unless it is there. */
enum status row_map_add_new(struct row_map *m, const struct datum *key, bool *out_new,
                            struct err *err) MRD_CHECKED;

/* An entry is good until the next call on the map. Those of one key come as they were added; *io_pos is 0 for the first. ST_NOTFOUND: no more. */
enum status row_map_find(struct row_map *m, const struct datum *key, uint64_t hash, size_t *io_pos,
                         struct hash_entry **out, struct err *err) MRD_CHECKED;
/* Entry i < m->n, in order of arrival. */
enum status row_map_at(struct row_map *m, size_t i, struct hash_entry **out,
                       struct err *err) MRD_CHECKED;
/* Sets the flag of the entry at hand, which stays good. */
enum status row_map_flag(struct row_map *m, struct hash_entry *e, struct err *err) MRD_CHECKED;

#endif
