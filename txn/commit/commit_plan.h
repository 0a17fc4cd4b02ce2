/*
 * commit_plan.h - the state of a distributed commit, and the choice of its participants. For
 * commit_many.c only. Thread: the one that runs the commit's current phase.
 */
#ifndef MRD_TXN_COMMIT_COMMIT_PLAN_H
#define MRD_TXN_COMMIT_COMMIT_PLAN_H

#include "txn/space_int.h"

enum phase { WHERE, REVOKE, VOTE, COMMIT, PREPARE, FATE, DECIDE, KNOWN, KNOWN_AT_HOME };

/* One group in it. */
struct leg {
    struct op op; /* first */
    struct many *m;
    group_id group;
    uint64_t term; /* where the transaction held locks before; 0: it held none */
    uint64_t hold;
    tstamp rests;
    node_id at;
    const struct record_write *writes;
    size_t n_writes;
    struct record_ahead ahead; /* in place of these: they have gone before */
    struct bytes anchor;       /* a key that it writes; none: it was only read */
    struct bytes neighbor;     /* the anchor of a writer without locks in the next tablet, if any */
    struct buf short_anchors;  /* for its requests (T51); empty: they carry the whole list */
    bool ended;                /* COMMIT, PREPARE: what it locked ends by the part's own name */
    bool runs;                 /* in this phase */
    enum status st;            /* of this phase */
    struct leader_fate fate;
    struct part_proof proof;
    struct err err;
};

struct many {
    struct many *next; /* in space.recoveries, and later in space.decided */
    bool is_listed;    /* in space.recoveries */
    struct txn_space *s;
    struct txn *t; /* NULL: it has been told, or there is none */
    struct txn_done done;
    struct trace_ref trace; /* of the statement that waits for `t` */
    enum phase phase;
    bool revoked;          /* the catalog's leader grants no leases until this commit ends */
    _Atomic size_t n_left; /* legs that run */
    struct txn_id id;      /* of this attempt */
    tstamp earlier; /* another attempt of the same transaction was committed then; 0: none was */
    struct err why; /* st ST_OK: no part has said why it cannot be prepared */
    tstamp since; /* at or above all that was read, and the clock's latest when the commit began */
    tstamp until; /* of the schema that it was planned under */
    tstamp firm_until;     /* of the votes; 0: there are none */
    enum part_haste haste; /* t NULL */
    tstamp s_end;          /* its timestamp; 0: it is not committed */
    struct buf anchors;
    /* Not 0: a recovery of only this participant, which has short anchors (T51). Its two legs are
     * the first participant and this one. */
    uint32_t sole_part;
    size_t n_writers;
    size_t home;       /* the writer that stores the id that the client knows (T46) */
    size_t n_asked;    /* ... of which so many have been asked to prepare */
    struct leg **legs; /* owned; those that write first, by key */
    size_t n_legs, cap_legs;
};

struct leg *many_add_leg(struct many *m, group_id group);
void many_drop_legs(struct many *m);
/* Makes the legs for the recovery of a participant. */
void many_plan_recovery(struct many *m, const struct leader_part *p);
/* Replaces the participants by those that the transaction's writes, locks and routes now give. */
void many_plan(struct many *m);

#endif
