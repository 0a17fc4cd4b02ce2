/*
 * snapshot_shell_int.h - the state of snapshot transfers, for the files of the shell.
 */
#ifndef MRD_STORAGE_SNAPSHOT_SHELL_INT_H
#define MRD_STORAGE_SNAPSHOT_SHELL_INT_H

#include <pthread.h>
#include <stdatomic.h>

#include "base/array.h"
#include "base/clock.h"
#include "storage/group_scan.h"
#include "storage/inbox.h"
#include "storage/snapshot/snapshot_claims.h"
#include "storage/snapshot/snapshot_msg.h"
#include "storage/store_int.h"

enum {
    SNAPSHOT_CLAIMS = 64, /* most of them wait for a receiver's checkpoint, or for a delegate */
    SNAPSHOT_PAUSES = 256,
    SNAPSHOT_WAITERS = 64, /* further groups try again at their next heartbeat */
    SNAPSHOT_FETCHES = 2,
    SNAPSHOT_INSTALLED_MAX = 64 /* that share a checkpoint */
};

enum claim_state {
    CLAIM_FREE,
    CLAIM_REQUESTED, /* a leader has delegated it to this node, whose worker has yet to take it */
    CLAIM_TAKING,    /* the worker is taking the snapshot */
    CLAIM_READY,     /* the thread has yet to start it */
    CLAIM_STARTED
};

struct snapshot_claim {
    enum claim_state state;
    struct group *group;
    node_id to, sender;
    slot_no slot;   /* the leader's applied slot when it decided on the snapshot */
    node_id leader; /* the node that has delegated it to this one; 0: none */
    uint64_t id;    /* of the delegation, chosen by the leader */
    size_t lane;
    bool holds_lane;
    struct snapshot_reader *reader; /* owned until the thread starts the claim */
    uint64_t epoch, n_clears;       /* N10: the tablet's and the store's, when it was taken */
};

/* Keeps new claims away from a node for a while. */
struct snapshot_pause {
    node_id node;
    group_id group; /* 0: all groups */
    bool as_sender; /* otherwise as the receiver */
    int64_t until_mono;
};

/* The log of a finished transfer is kept a little longer, for the receiver to catch up. */
struct snapshot_hold {
    struct group *group;
    int64_t until_mono;
};

/* What the worker and the thread share. */
struct snapshot_claims {
    pthread_mutex_t mu; /* lock 8: guards the rest */
    struct snapshot_claim at[SNAPSHOT_CLAIMS];
    struct snapshot_pause pauses[SNAPSHOT_PAUSES];
    struct group *waiters[SNAPSHOT_WAITERS];
    size_t n_waiters;
    struct {
        ARRAY_OF(struct snapshot_hold)
    } holds; /* by their ends */
};

/* The thread's side of the claim with the same index. */
struct snapshot_send {
    struct snapshot_claim claim; /* a copy; CLAIM_FREE: there is none. It owns the reader */
    uint64_t stream;
    bool is_answered;      /* the receiver has taken the offer, or the delegate has reported */
    int64_t heard_mono;    /* the time of their last message, or of the start */
    int64_t offered_mono;  /* the time of the last OFFER */
    int64_t reported_mono; /* the time of the last REPORT to the leader */
    /* The encoded chunks from `first` on, which the receiver has not acknowledged. */
    struct {
        ARRAY_OF(struct buf)
    } window;
    uint64_t first, next; /* `next` is sent next; 0 before the first FETCH */
    bool has_last;        /* the last chunk was read */
};

enum fetch_state {
    FETCH_NONE,
    FETCH_QUEUED, /* another fetch is in FETCH_ASKED */
    FETCH_ASKED,  /* the worker is asked for the tablet */
    FETCH_GOING,  /* chunks come */
    FETCH_PUTTING /* a chunk could not be written yet */
};

/* The identity of an incoming stream. */
struct snapshot_source {
    struct group *group;
    node_id from;
    uint64_t stream;
};

struct snapshot_fetch {
    enum fetch_state state;
    struct snapshot_source source;
    slot_no decided;                  /* N8: the slot by which the offer is judged */
    struct buf head;                  /* encoded */
    struct snapshot_install *install; /* owned */
    struct buf chunk;                 /* of FETCH_PUTTING, encoded */
    int64_t heard_mono;               /* last chunk, or the begin */
    int64_t sent_mono;                /* last FETCH */
    int64_t retry_mono;               /* try again then; 0 at once */
};

/* Snapshots that are installed, but not durable yet. */
struct snapshot_installed {
    struct snapshot_source at[SNAPSHOT_INSTALLED_MAX];
    size_t n;
    int64_t first_mono, last_mono; /* when the first and the last of them ended */
    int64_t retry_mono;            /* after a checkpoint has failed */
    int64_t checkpoint_ns;         /* the duration of the last checkpoint */
};

struct snapshots {
    struct store *store; /* borrowed */
    struct waker waker;
    pthread_t thread;
    bool started;
    atomic_bool stop;

    struct inbox inbox;
    struct snapshot_claims claims;
    _Atomic uint64_t n_clears; /* snapshots_note_clear() */

    /* The thread's. */
    struct buf out;
    struct snapshot_send sends[SNAPSHOT_CLAIMS];
    int64_t lane_mono[SNAPSHOT_LANES]; /* the pace allows no chunk before */
    uint64_t n_streams;
    struct snapshot_fetch fetches[SNAPSHOT_FETCHES];
    struct snapshot_installed installed;
    /* Senders that were answered SNAPSHOT_BUSY, in that order. */
    struct {
        ARRAY_OF(node_id)
    } refused;
    int64_t invite_mono; /* the next of them is invited then, if there is room */
    struct group_scan ask_scan;
    int64_t asked_mono;
    bool frozen; /* fault point "snapshot.step": nothing happens here any more */
};

static inline int64_t snapshot_earlier(int64_t a_mono, int64_t b_mono)
{
    return a_mono < b_mono ? a_mono : b_mono;
}

/* The functions below are the thread's. Each round returns when it must be called again. */

/* snapshot_shell.c */
void snapshot_send_msg(struct snapshots *sh, node_id to, const struct snapshot_msg *m);
void snapshot_send_encoded(struct snapshots *sh, node_id to, struct bytes message);
void snapshot_send_end(struct snapshots *sh, node_id to, group_id group, uint64_t stream,
                       enum snapshot_end why);

/* snapshot_claims.c */
void snapshot_claims_init(struct snapshot_claims *c);
void snapshot_claims_fini(struct snapshot_claims *c);
/* Claims a lane for a delegated snapshot. Returns the claim's index, or SNAPSHOT_CLAIMS. */
size_t claims_request(struct snapshots *sh, const struct snapshot_claim *request);
/* Frees a claim that is still CLAIM_REQUESTED, and returns whether it was. */
bool claims_withdraw(struct snapshots *sh, size_t i);
/* Copies the claims that are CLAIM_READY into sh->sends, as CLAIM_READY. */
void claims_take_ready(struct snapshots *sh);
void claims_release_lane(struct snapshots *sh, size_t i);
/* Frees the claim. If the snapshot was installed, the log is held a little longer. */
void claims_release(struct snapshots *sh, size_t i, enum snapshot_end how);
void claims_pause(struct snapshots *sh, struct snapshot_pause pause);
/* Ends the pause of a receiver that was busy. */
void claims_resume(struct snapshots *sh, node_id receiver);
void claims_round(struct snapshots *sh, int64_t mono);

/* snapshot_send.c */
void send_on_msg(struct snapshots *sh, node_id from, const struct snapshot_msg *m);
int64_t send_round(struct snapshots *sh, int64_t mono);
void send_stop(struct snapshots *sh);

/* snapshot_delegate.c */
void delegate_on_msg(struct snapshots *sh, node_id from, const struct snapshot_msg *m);
/* For a claim that this node has delegated, and for one that was delegated to it. */
int64_t delegate_watch(struct snapshots *sh, struct snapshot_send *s, int64_t mono);
int64_t delegate_serve(struct snapshots *sh, struct snapshot_send *s, int64_t mono);
/* Reports to the leader how a delegated transfer has ended. */
void delegate_report(struct snapshots *sh, const struct snapshot_claim *c, enum snapshot_end how);

/* snapshot_fetch.c */
void fetch_on_msg(struct snapshots *sh, node_id from, const struct snapshot_msg *m);
int64_t fetch_round(struct snapshots *sh, int64_t mono);
void fetch_stop(struct snapshots *sh);

#endif
