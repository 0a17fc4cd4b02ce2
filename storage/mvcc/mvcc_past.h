/*
 * mvcc_past.h - past records and chores, which are ordered by table, era and key.
 *
 * The key of either is: its region, the table prefix (0x00 if the user key has none), the era of
 * `end`, the rest of the user key, 0x00, `end`. A past record is a replaced head, and its end is
 * the timestamp of its successor. A chore is empty, and its end is the timestamp at which its key
 * gets something to remove. For storage/mvcc. Thread: that of the cursor.
 */
#ifndef MRD_STORAGE_MVCC_PAST_H
#define MRD_STORAGE_MVCC_PAST_H

#include "storage/mvcc/mvcc_int.h"

enum { PAST_ERA_SHIFT = 33, PAST_ERA_LEN = 4 }; /* an era is 8.6 s */

static inline uint32_t past_era(tstamp ts)
{
    return (uint32_t)(((uint64_t)ts ^ (uint64_t)INT64_MIN) >> PAST_ERA_SHIFT);
}

struct past_key {
    size_t era_at, len;
    uint8_t b[MVCC_REGION_LEN + 1 + PAST_ERA_LEN + ENGINE_KEY_MAX];
};

/* Builds the key of a past record or chore in `k`, and returns it. */
struct bytes past_key_of(struct past_key *k, enum mvcc_region region, struct bytes key, tstamp end);

/* Decodes the value of a past record, and keeps out->key. */
enum status past_decode(struct bytes value, tstamp end, struct mvcc_version *out,
                        struct err *err) MRD_CHECKED;

/* Replaces *io with the past record that ends at its timestamp, and keeps io->key, which must not
 * point into the row of c. ST_NOTFOUND: it has been collected. */
enum status past_predecessor(struct engine_cursor *c, struct mvcc_version *io,
                             struct err *err) MRD_CHECKED;

struct past_search {
    struct engine_cursor *c;
    tstamp t;
    /* The timestamp of the oldest version above t. It is the end of the record that is found. */
    tstamp above;
    bool above_is_start; /* that version is the one at which the search began */
    tstamp above_end;    /* otherwise, the end of its record */
    uint64_t n_seeks;
};

/* Replaces *io, a head or past record above s->t, with the past record of its key at s->t. io->key
 * is as in past_predecessor(). ST_NOTFOUND: the chain ends above s->t, and *io is unchanged. */
enum status past_search(struct past_search *s, struct mvcc_version *io,
                        struct err *err) MRD_CHECKED;

/* A walk over the rows of a region that belong to a span, in the eras up to that of `through`. It
 * pays two seeks for an era in which only other keys of its tables have rows, and none for an empty
 * era. The caller moves on from a row of the span with engine_next(). */
struct past_walk {
    struct engine_cursor *c;
    enum mvcc_region region;
    struct key_span span; /* its start is not empty */
    tstamp through;
    /* The row under the cursor. */
    struct buf key;
    tstamp end;
    size_t table_len;
    struct buf target;
};

/* Decodes the row under the cursor. If the walk does not want it, seeks past it and sets
 * *out_wanted to false. ST_NOTFOUND: the walk is over. */
enum status past_walk_look(struct past_walk *w, bool *out_wanted, struct err *err) MRD_CHECKED;
/* Returns an engine key above the span's rows in the table and era of the current row, and not
 * above any later row. It is valid until the next call on w. */
struct bytes past_walk_era_end(struct past_walk *w);
/* Decodes the past record of the current row. */
enum status past_walk_version(struct past_walk *w, struct mvcc_version *out,
                              struct err *err) MRD_CHECKED;
void past_walk_fini(struct past_walk *w);

#endif
