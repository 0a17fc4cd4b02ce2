/*
 * tablet_int.h - the inside of a tablet, shared by tablet.c (loads, applies, answers) and by the files of
 * snapshots (snapshot.h), which read and replace its rows; for storage/ only.
 *
 * Keys of group state: 0x00, group, kind, and for outcomes the slot, for parts of transactions since, id and part, for intents id and number; all big-endian.
 */
#ifndef MRD_STORAGE_TABLET_INT_H
#define MRD_STORAGE_TABLET_INT_H

#include <pthread.h>
#include <stdatomic.h>

#include "storage/mvcc/mvcc_pack.h"
#include "storage/paxos/paxos.h"
#include "storage/tablet/changed_keys.h"
#include "storage/tablet/intents.h"
#include "storage/tablet/sizing.h"
#include "storage/tablet/tablet.h"
#include "storage/tablet/tablet_outcomes.h"
#include "storage/tablet/tablet_unstored.h"
#include "storage/tablet/xacts.h"

enum state_kind {
    STATE_MARK =
        0, /* a snapshot is being installed: nothing else of the group can be believed. Met first */
    STATE_ROW,
    STATE_HORIZON,
    STATE_OUTCOMES,
    STATE_BASE,    /* the snapshot that was installed last: the log may begin after its slot */
    STATE_WITNESS, /* there are no rows and no outcomes, and never will be */
    STATE_RANGE,   /* the keys that the tablet holds; without it, range_initial() */
    STATE_XACT,    /* a part of a transaction over several groups: xacts.h */
    STATE_OVER,    /* alone: the group's replica here is over, another tablet has its keys */
    STATE_INTENTS, /* writes that went ahead of their commit: intents.h */
    STATE_SIZE     /* what this replica has measured: tablet_saved_size.c */
};

enum { TABLET_MARK_FORMAT = 2 }; /* 1 said nothing of keys */
enum { STATE_KEY_GROUP = 10, STATE_KEY_SLOT = 18, STATE_KEY_INTENTS = 30, STATE_KEY_XACT = 38 };

struct state_key {
    uint8_t b[STATE_KEY_XACT];
    size_t len;
};

/* Whoever looked may still look at an older one: they stay until the tablet is closed. */
struct held_range {
    struct tablet_range range; /* its bytes follow the struct */
    struct held_range *before;
};

struct tablet {
    struct engine *engine; /* borrowed */
    group_id group;

    /* Published after each commit; written by the worker. */
    _Atomic uint64_t applied;
    _Atomic int64_t applied_ts, safe_ts, schema_from, schema_cap;
    _Atomic int64_t horizon; /* the highest of `horizons` */
    _Atomic uint64_t n_commands, n_writes, n_duplicates;

    _Atomic uint32_t holds; /* while not 0, outcomes that are too old stay in the engine */
    struct held_range *_Atomic range;
    struct tablet *_Atomic
        heir; /* has its keys now; NULL: it has them itself. Both stay until the store is closed */
    _Atomic bool usable;    /* false: STATE_MARK stands */
    _Atomic uint64_t epoch; /* number of times that the state was loaded from the engine */
    _Atomic bool witness;   /* STATE_WITNESS stands, or will with the first slot */

    pthread_mutex_t mu;       /* lock 4: outcomes; the worker alone writes, and reads without it */
    struct outcomes outcomes; /* committed */
    struct xacts xacts;
    struct intents_table intents;
    _Atomic uint32_t n_unmoved; /* parts of intents that are committed, and no versions yet */
    _Atomic int64_t
        unmoved_ts; /* the earliest timestamp of what still has rows of intents; TSTAMP_MAX: nothing has */
    struct horizons *horizons; /* owned; guarded by mu, and changed under sweep_mu */
    struct {                   /* guarded by mu */
        tstamp ts, last;       /* what is committed at or below ts is at or below `last` */
        tstamp prepared;       /* as published: the earliest part that is prepared, or TSTAMP_MAX */
    } closed;

    struct unstored unstored;
    struct sizing sizing;
    struct changed_keys changed_keys;
    pthread_mutex_t sweep_mu; /* lock 7: who removes or replaces rows otherwise than by applying */
    /* Held while versions are committed, if the worker and a resolver of intents may both do so
     * (PK3). It is taken after sweep_mu, and for several tablets in the order of their groups. */
    pthread_mutex_t write_mu;

    /* The worker's; of whoever installs a snapshot, while the worker keeps its hands off. */
    struct tablet_state state;
    struct tablet_host host;
    group_id child, joined; /* born, or taken in, and not yet asked for */
    struct tablet *ceded,
        *next_ceded; /* have given way to it, and are buried when its install begins */
    struct {
        slot_no slot; /* 0: no snapshot was ever installed */
        struct ballot ballot;
        struct buf config;
    } base;
    struct outcomes fresh;       /* of the batch being applied */
    struct state_changes staged; /* by that batch */
    struct arena mem;
    struct buf row;
};

static inline struct bytes state_key_bytes(const struct state_key *k)
{
    return bytes_of(k->b, k->len);
}

void tablet_set_horizons(struct tablet *t, struct horizons *h_take);

enum { OUTCOMES_FORMAT = 1 };

/* Outcomes below it count as forgotten, on every replica alike: it follows from the log alone. */
tstamp tablet_keep_from(tstamp s_max);
const struct outcome *tablet_find_outcome(const struct outcomes *o, struct txn_id id, tstamp s_max);
enum status tablet_malformed(struct tablet *t, const char *what, slot_no slot, struct err *err);
void tablet_publish(struct tablet *t); /* t->state, for other threads */

/* How far a tablet's unstored changes went before a batch. */
struct unstored_mark {
    size_t outcomes_len, xacts_len;
    struct kept_slot last;
};

/* One call of tablet_apply. */
struct apply {
    struct tablet *tablet;
    bool touched; /* in memory, before the engine has committed */
    struct engine_txn *x;
    struct tablet_state state;
    slot_no slot;
    uint64_t n_outcomes; /* of the slot */
    size_t n_dropped;    /* rows of outcomes that x deletes */
    bool stores;         /* x takes the tablet's unstored state along */
    bool holds_write_mu;
    struct unstored_mark before;
    uint64_t n_commands, n_writes, n_duplicates, n_bytes;
    bool
        moves; /* the slot, which is the whole batch, changes the tablet's range. Holds sweep_mu from then on, also right's */
    struct tablet_range range; /* then: from now on */
    group_id child;            /* a split: 0 there was none */
    struct buf at;             /* its end */
    bool stranger;             /* this node has no part in the child */
    struct tablet *right;      /* a merge: whom it takes in; NULL: there was none */
    struct horizons *horizons; /* then: of both together; owned */
};

enum status tablet_put_version(struct mvcc_packer *p, const struct record_write *w, tstamp ts,
                               struct err *err) MRD_CHECKED;
/* tablet_split.c, tablet_merge.c */
enum status tablet_apply_split(struct tablet *t, struct apply *a, const struct record *rec,
                               struct err *err) MRD_CHECKED;
enum status tablet_apply_merge(struct tablet *t, struct apply *a, const struct record *rec,
                               struct err *err) MRD_CHECKED; /* FREEZE, THAW and VOID, too */
void tablet_take_right(struct tablet *t, struct apply *a);   /* the engine has committed */
/* In x, instead of all that it has of the group: it is over. */
enum status tablet_bury(struct tablet *t, struct engine_txn *x, struct err *err) MRD_CHECKED;
/* Adds to the slot's outcomes. now: the log's time. joins: it comes from a neighbour. False: the id has one already, nothing may change. */
bool tablet_settle(struct tablet *t, struct apply *a, const struct outcome *o, bool joins,
                   tstamp now);
void tablet_add_xact(struct tablet *t, struct apply *a, const struct xact *add);
void tablet_mark_known(struct tablet *t, struct apply *a, struct xact *x); /* to all parts */
/* tablet_saved_size.c. Restoring follows the first tablet_load(); forgetting requires sweep_mu. */
enum status tablet_restore_size(struct tablet *t, struct err *err) MRD_CHECKED;
enum status tablet_forget_size_locked(struct tablet *t, struct err *err) MRD_CHECKED;
/* tablet_intents.c */
enum status tablet_apply_intents(struct tablet *t, struct apply *a, const struct record *rec,
                                 struct bytes body, struct err *err) MRD_CHECKED;
/* They are decided, or a part counts on them. Of count 0: nothing. */
enum status tablet_end_intents(struct tablet *t, struct apply *a, const struct record_ahead *ahead,
                               enum intents_state state, tstamp ts, struct err *err) MRD_CHECKED;
enum status tablet_drop_intents(struct tablet *t, struct apply *a, struct txn_id id,
                                struct err *err) MRD_CHECKED;
void tablet_show_intents(
    struct tablet *t); /* the engine has committed: readers see what has ended */
enum status tablet_load_intents(struct tablet *t, struct bytes key, struct bytes row,
                                struct err *err) MRD_CHECKED;
/* Rows of the right part belong to nobody here. */
enum status tablet_drop_right(struct tablet *t, const struct apply *a, struct err *err) MRD_CHECKED;

/* Is there a row at or behind `from` that has its first n_same bytes? */
enum status tablet_has_row(struct engine *e, const struct state_key *from, size_t n_same, bool *out,
                           struct err *err) MRD_CHECKED;
struct state_key tablet_state_key(group_id group, enum state_kind kind);
/* One row of the group's state, in an engine transaction of its own. */
enum status tablet_put_state(struct tablet *t, enum state_kind kind, struct bytes value,
                             struct err *err) MRD_CHECKED;
/* STATE_WITNESS, in somebody's transaction. */
enum status tablet_put_witness(const struct tablet *t, struct engine_txn *x,
                               struct err *err) MRD_CHECKED;
/* STATE_RANGE, likewise. */
enum status tablet_put_range(const struct tablet *t, struct engine_txn *x,
                             const struct tablet_range *range, struct err *err) MRD_CHECKED;
struct state_key tablet_outcomes_key(group_id group, slot_no slot);
struct state_key tablet_xact_key(group_id group, const struct xact *a);
struct state_key tablet_intents_key(group_id group, struct txn_id id,
                                    uint32_t number); /* 0: the transaction's own row */
bool tablet_intents_of_key(struct bytes key, struct txn_id *out_id, uint32_t *out_number);
/* The part whose row has that key; the worker's. */
struct xact *tablet_xact_of_key(const struct tablet *t, const struct state_key *key);
/* Values of rows. False: malformed. */
void tablet_encode_state(struct buf *out, const struct tablet_state *state);
bool tablet_parse_state(struct bytes row, struct tablet_state *out);
/* In memory; it is durable with the same transaction as whatever changed it. */
void tablet_set_range(struct tablet *t, const struct tablet_range *range);
void tablet_encode_base(struct buf *out, const struct tablet_base *base);
/* *out_ts: s_max after the slot. into NULL: only looks at the row. */
bool tablet_parse_outcomes(struct bytes row, tstamp *out_ts, struct outcomes *into);
/* The next one of a row whose head was read; false: malformed. */
bool tablet_next_outcome(struct rd *r, struct outcome *out);
/* Nobody may ask for these outcomes any more once s_max is reached. */
bool tablet_outcomes_expired(struct bytes row, tstamp s_max);
/* Everything in memory anew from the engine; nothing is changed unless it returns ST_OK. */
enum status tablet_load(struct tablet *t, struct err *err) MRD_CHECKED;

#endif
