/*
 * stepped_store.h - a store of one node on a memory disk, without threads and in virtual time.
 * It has the groups 1 to n_groups and leads them all.
 */
#ifndef MRD_TESTS_STEPPED_STORE_H
#define MRD_TESTS_STEPPED_STORE_H

#include "storage/engine/engine_mem.h"
#include "storage/store_int.h"

enum { STEPPED_GROUPS = 8, STEPPED_GROUPS_MAX = 100 };

struct stepped_store {
    struct store_options options; /* a test may set limits before stepped_open() */
    group_id n_groups;            /* also set before that; 0: STEPPED_GROUPS */
    struct store_hand env;
    struct memdisk *disk;
    struct store *store;
    int64_t mono, maintenance_mono;
    tstamp last_ts;
    uint32_t n_proposed, n_done;
};

/* Opens the store, on a new disk unless it has one, and waits until it leads. */
void stepped_open(struct stepped_store *s);
void stepped_crash(struct stepped_store *s);
void stepped_free(struct stepped_store *s);

/* Queues a command that writes a new row of `len` bytes, all of them `fill`. */
void stepped_propose(struct stepped_store *s, group_id group, size_t len, uint8_t fill);
/* Queues two commands, which write a new row as an intent and commit it. */
void stepped_propose_intent(struct stepped_store *s, group_id group);
/* Advances the time by a millisecond and runs one round of the worker. */
void stepped_round(struct stepped_store *s);
void stepped_sync(struct stepped_store *s);
/* Runs rounds and syncs until all commands are done and applied. */
void stepped_finish(struct stepped_store *s);
/* Runs the worker, the log writer and maintenance for so many seconds. */
void stepped_idle(struct stepped_store *s, int seconds);
bool stepped_has_row(struct stepped_store *s, group_id group, uint32_t number);

#endif
