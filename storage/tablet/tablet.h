/*
 * tablet.h - the state machine of a group: rows, and what the group knows besides, as of a slot.
 *
 * Hides how entries become versions. A checkpoint holds the rows, the outcomes and the applied slot
 * of some exact slot (M2, A2). Group state stands in ENGINE_DATA under keys
 * 0x00, group id, kind. In memory: applied slot, s_max, schema state, outcomes within the retention.
 *
 * Thread: tablet_apply on the group's worker. Reads (tablet_applied_ts, tablet_outcome ...) from any
 * thread: they are atomics or take the tablet's own mutex (lock 4 in storage/README.md).
 */
#ifndef MRD_STORAGE_TABLET_H
#define MRD_STORAGE_TABLET_H

#include <stdbool.h>

#include "base/arena.h"
#include "base/ids.h"
#include "storage/engine/engine.h"
#include "storage/mvcc/horizons.h"
#include "storage/paxos/paxos.h"
#include "storage/tablet/range.h"
#include "storage/tablet/record.h"
#include "storage/tablet/xacts.h"

enum { TABLET_OUTCOME_RETENTION_S = 60, TABLET_OUTCOME_SLACK_S = 10 };

struct tablet;

/* Loads what the engine's DATA table holds for the group, or begins empty at slot 0. */
enum status tablet_open(struct engine *e, group_id group, struct tablet **out,
                        struct err *err) MRD_CHECKED;
void tablet_close(struct tablet *t); /* before its engine is closed */
/* Gives back the memory that only applying needs. The worker's. */
void tablet_trim(struct tablet *t);

/* A witness's tablet notes how far it is and up to which timestamp, and keeps neither rows nor outcomes: its horizon is
 * TSTAMP_MAX, so that every read is refused. The worker says so before anything is applied; it is durable with the first
 * slot, and stands for as long as the store lives. */
void tablet_set_witness(struct tablet *t, bool witness);
bool tablet_is_witness(struct tablet *t);

/* What a group has that its tablet does not know, for one that is born of it: as tablet_base has them, of the slot. Before anything is applied. */
struct tablet_host {
    void *arg;
    struct ballot (*ballot_of)(void *arg, slot_no slot);
    bool (*is_member)(void *arg, struct bytes config); /* this node */
    struct tablet *(*tablet_of)(void *arg,
                                group_id group); /* another group's, here; NULL: it has none */
};
void tablet_set_host(struct tablet *t, const struct tablet_host *host);
/* The group that was born of it with the last slot that was applied; 0: none. Whoever asks makes it. The worker's. */
group_id tablet_take_child(struct tablet *t);
/* The group that it has taken in with that slot, likewise: its replica here is over. */
group_id tablet_take_joined(struct tablet *t);
/* Another one has its keys here from now on: the heir's snapshot comes in its place. What it has stays until the heir's install begins. The
 * worker's, as the heir waits for its install. */
void tablet_give_way(struct tablet *t, struct tablet *heir);
/* Does the engine say that the group's replica here is over, its keys being another one's? Its number is never used again. */
enum status tablet_is_over(struct engine *e, group_id group, bool *out,
                           struct err *err) MRD_CHECKED;
/* Does the engine hold the state of such a tablet? */
enum status tablet_exists(struct engine *e, group_id group, bool *out, struct err *err) MRD_CHECKED;
/* Its state anew, from the engine: a split has made it. The worker's. */
enum status tablet_reload(struct tablet *t, struct err *err) MRD_CHECKED;

/* Applies chosen slots first..first+n-1 (payloads in order, first = applied + 1) in one engine transaction.
 * A COMMIT or ABORT of an id that has an outcome changes nothing. It ends before a slot that splits the tablet, or with it: tablet_applied says how
 * far it came. ST_NOTFOUND: the slot needs what this node never had, as it was no member then: the tablet has become unusable, and wants a snapshot.
 * ST_FATAL: the replica must stop. */
enum status tablet_apply(struct tablet *t, slot_no first, const struct bytes *payloads, size_t n,
                         struct err *err) MRD_CHECKED;

/* The next chosen slots of a tablet. None of them changes its range (record_is_alone). */
struct tablet_batch {
    struct tablet *tablet;
    const struct bytes *payloads;
    size_t n;
};

/* Applies batches of different tablets in one engine transaction: all of them, or none. Calls for
 * other tablets may run on other threads meanwhile. ST_FATAL: the node must stop. */
enum status tablet_apply_together(const struct tablet_batch *batches, size_t n,
                                  struct err *err) MRD_CHECKED;

/* This node has no part in it any more: its keys may be others' here. Its rows go when somebody takes their place; should it come back it wants a snapshot. Where tablet_apply
 * runs. */
enum status tablet_leave(struct tablet *t, struct err *err) MRD_CHECKED;

/* Marks its rows as invalid. It keeps its keys, and needs a snapshot. Where tablet_apply runs. */
enum status tablet_discard(struct tablet *t, struct err *err) MRD_CHECKED;

/* Its keys until its log says otherwise, if it has applied nothing yet; durable with the first slot. */
void tablet_begin_with(struct tablet *t, const struct tablet_range *range);

/* Its keys, as of the last slot that was applied. Any thread; good until the tablet is closed, but another one may hold them by then. */
const struct tablet_range *tablet_range(struct tablet *t);

slot_no tablet_applied(struct tablet *t);
tstamp tablet_applied_ts(struct tablet *t); /* of the last command */
/* Every commit at or below it is visible here: the same, or below what is prepared and not decided. */
tstamp tablet_safe_ts(struct tablet *t);
/* Returns the lowest timestamp of an undecided participant, or TSTAMP_MAX. */
tstamp tablet_first_prepared(struct tablet *t);

/* ST_OK: *out_ts is the commit timestamp, 0 if the id was aborted. ST_NOTFOUND: no outcome within the retention. */
enum status tablet_outcome(struct tablet *t, struct txn_id id, tstamp *out_ts) MRD_CHECKED;
/* What the log says of a part of a transaction over several groups; ST_NOTFOUND: nothing. *out's bytes are copied into mem, or left out if it is
 * NULL. */
enum status tablet_xact(struct tablet *t, struct txn_id id, uint32_t part, struct arena *mem,
                        struct xact *out) MRD_CHECKED;
/* Each part that is prepared, by timestamp. On the group's worker, as upcalls are. */
void tablet_each_prepared(struct tablet *t, void (*fn)(void *arg, const struct xact *a), void *arg);
bool tablet_has_xacts(struct tablet *t);
/* Committed long enough ago that nobody should be asking, and not known to be logged by all: up to n_max of the first parts, into mem. */
size_t tablet_unfinished(struct tablet *t, tstamp before, size_t n_max, struct arena *mem,
                         struct xact *out);
/* Ids that started before this are refused: their outcome may be forgotten. (Outcomes are kept for
 * TABLET_OUTCOME_SLACK_S longer, so that an id may start that much after the timestamp it got.) */
tstamp tablet_outcome_floor(struct tablet *t);

/*
 * Writes that went ahead of their commit (intents.h). Once that is applied, whoever reads at or above its timestamp exposes them first, and then finds
 * them among the versions. Costs one load if there are none.
 */
/* Of [*io_start, *io_end): may cut it, so that a slice ends before what is not exposed yet; then the new bound is in mem. */
enum status tablet_expose(struct tablet *t, tstamp ts, bool reverse, struct bytes *io_start,
                          struct bytes *io_end, struct arena *mem, struct err *err) MRD_CHECKED;
enum status tablet_expose_key(struct tablet *t, tstamp ts, struct bytes key,
                              struct err *err) MRD_CHECKED;
/* Returns false if a reader at ts has nothing to expose in [first, last]. Never waits for a move. */
bool tablet_may_hide(struct tablet *t, tstamp ts, struct bytes first, struct bytes last);
/* Exposes up to n parts that nobody has asked for; also removes what was dropped. *out_more: something is left to do. */
enum status tablet_move(struct tablet *t, size_t n, bool *out_more, struct err *err) MRD_CHECKED;
bool tablet_has_intents(struct tablet *t);  /* of any state: its borders must stay */
tstamp tablet_unmoved_ts(struct tablet *t); /* the horizon stays below it */
/* What went ahead for a transaction; ST_NOTFOUND: nothing. */
enum status tablet_intents(struct tablet *t, struct txn_id id, struct record_ahead *out,
                           bool *out_open) MRD_CHECKED;
/* Appends the last key of its part `number`; false: that is not here. */
bool tablet_intents_end(struct tablet *t, struct txn_id id, uint32_t number, struct buf *out);
/* First and last key of each part, in order. Runs under the tablet's mutex. */
void tablet_intents_spans(struct tablet *t, struct txn_id id,
                          void (*fn)(void *arg, struct bytes first, struct bytes last), void *arg);
/* Those that nothing has decided: up to n_max. */
size_t tablet_open_intents(struct tablet *t, size_t n_max, struct txn_id *out);
/* The leader's word: whatever is committed here at or below ts, now or later, is at or below `last`. So once that is applied the
 * replica can be read at ts, though nobody writes. Any thread. */
void tablet_close_at(struct tablet *t, tstamp ts, tstamp last);

/* The history horizon: versions below it may be gone. Raised before they go, durably with them. Ranges of keys may have lower ones than
 * the tablet, whose is the highest. */
tstamp tablet_horizon(struct tablet *t);
struct horizons *tablet_horizons(struct tablet *t); /* the caller's, for free() */
/* Is everything there that a read of [start, end) at ts needs? An empty end is above all keys. Asked after the read. */
bool tablet_keeps(struct tablet *t, tstamp ts, struct bytes start, struct bytes end);
enum status tablet_raise_horizons(struct tablet *t, const struct horizons *h,
                                  struct err *err) MRD_CHECKED;

/* mvcc_remove of the tablet's rows, cut to the keys that it holds at that moment, and to their horizon. ST_NOTFOUND: a snapshot is being
 * installed, there is nothing to collect. */
struct tablet_collect {
    struct bytes start, end;
    bool dead;      /* the range is: all its versions go */
    tstamp horizon; /* ... which this has passed */
    size_t max_versions;
    struct bytes resume; /* *out_resume of the last slice; empty for the first */
};
enum status tablet_collect(struct tablet *t, const struct tablet_collect *how, struct arena *mem,
                           bool *out_done, struct bytes *out_resume, uint64_t *out_removed,
                           struct err *err) MRD_CHECKED;

/* False while a snapshot is being installed (snapshot.h), also after a crash in the midst: it has applied
 * nothing, holds nothing, applies nothing, and its horizon is TSTAMP_MAX. */
bool tablet_usable(struct tablet *t);
/* Detects that a snapshot install has replaced rows under a read (N4). The reader takes the epoch
 * before it reads, and keeps its result only if tablet_same_epoch holds afterwards. Any thread. */
uint64_t tablet_epoch(struct tablet *t);
bool tablet_same_epoch(struct tablet *t, uint64_t epoch);

/* What the last snapshot brought: the log may begin after its slot. Slot 0: there was none. The worker's;
 * good until the next snapshot. */
struct tablet_base {
    slot_no slot;
    struct ballot ballot; /* of the entry in that slot */
    struct bytes config;  /* what Paxos must know of the log up to there */
};
struct tablet_base tablet_base(struct tablet *t);

/* How much it holds, about: sizing.h. */
struct tablet_size {
    bool known;          /* false: nobody has looked since its keys were replaced */
    uint64_t bytes;      /* of all versions that are kept */
    uint64_t past_bytes; /* the part of them that is in past records, which no split reduces */
    uint64_t rows;       /* that are not deleted; entries of an index are rows, too */
    struct bytes
        middle; /* a row at or above `least`, with about half of the bytes below it; empty: there is none */
};
/* Any thread. The middle is copied into mem, or left out if it is NULL. */
void tablet_size(struct tablet *t, struct bytes least, struct arena *mem, struct tablet_size *out);
/* Looks at up to *io_versions versions of it, if that is wanted, and takes them off. *out_more: there are more to look at. One thread at a time. */
enum status tablet_walk(struct tablet *t, size_t *io_versions, bool *out_more,
                        struct err *err) MRD_CHECKED;
bool tablet_needs_walk(struct tablet *t); /* on the same thread */
/* Keeps the stored copy of its size close to the truth, or removes it. On the same thread. */
enum status tablet_save_size(struct tablet *t, struct err *err) MRD_CHECKED;

struct tablet_stats {
    uint64_t commands;   /* applied since open */
    uint64_t writes;     /* versions written */
    uint64_t duplicates; /* commands whose id had an outcome */
};
void tablet_stats(struct tablet *t, struct tablet_stats *out);

tstamp tablet_schema_from(struct tablet *t); /* ts of the last commit with RECORD_SCHEMA; 0 none */
tstamp tablet_schema_cap(struct tablet *t);  /* highest logged RECORD_CAP */

#endif
