/*
 * tablet_unstored.h - the group state that a tablet has applied and not yet stored (A1).
 *
 * The applied slot, outcomes and participants change with every slot, but the engine's copy of them
 * is read only after a restart and by a few rare operations. So they are collected here, and stored
 * when there is enough of them or the engine asks (storage/engine/write_behind.h).
 *
 * For storage/ only. Everything in `struct unstored` is guarded by write_behind_enter().
 */
#ifndef MRD_STORAGE_TABLET_UNSTORED_H
#define MRD_STORAGE_TABLET_UNSTORED_H

#include "base/array.h"
#include "base/ids.h"
#include "storage/engine/write_behind.h"

struct apply;
struct tablet;
struct xact;

/* What applying changes, besides rows; copied before a batch and published after its commit. */
struct tablet_state {
    slot_no applied;
    tstamp s_max;
    tstamp schema_from;
    tstamp schema_cap;
};

/* The last slot that a row of outcomes covers. */
struct kept_slot {
    slot_no slot;
    tstamp ts; /* s_max after the slot */
};

/* Changes of the rows of outcomes and participants, in the order of the log. */
struct state_changes {
    struct buf outcomes;   /* as in a row, without its head */
    struct kept_slot last; /* of these outcomes */
    struct buf xacts;      /* key and value of each change; an empty value deletes the row */
};

struct unstored {
    struct behind_owner owner;
    struct tablet_state state; /* valid while the owner holds anything back */
    struct state_changes changes;
    /* The rows of outcomes that the engine has: kept[kept_first..kept_end), by slot. Owned. */
    struct kept_slot *kept;
    size_t kept_first, kept_end, kept_cap;
};

void state_changes_put_xact(struct state_changes *c, group_id group, const struct xact *x);
void state_changes_delete_xact(struct state_changes *c, group_id group, const struct xact *x);
void state_changes_reset(struct state_changes *c);
void state_changes_fini(struct state_changes *c);

void unstored_init(struct tablet *t);
void unstored_fini(struct unstored *u);
void unstored_keep_row(struct unstored *u, struct kept_slot row); /* the engine has it */

/* Commits x, in which applies[i] has staged a batch of its tablet. Each batch's state goes into x
 * or is held back. After an error nothing has changed. Ends x. The workers' threads. */
enum status unstored_commit(struct engine_txn *x, struct apply *applies, size_t n,
                            struct err *err) MRD_CHECKED;

/* Brings `loaded`, which has read t's rows from the engine, up to what t has applied. t takes over
 * its list of rows. The caller has been inside write_behind_enter() since before it read them. */
void unstored_complete(struct tablet *t, struct tablet *loaded);

/* Stores what is held back. It must precede reading or removing the tablet's group state in the
 * engine. Any thread. */
enum status tablet_store_state(struct tablet *t, struct err *err) MRD_CHECKED;

#endif
