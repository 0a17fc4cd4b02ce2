/*
 * worker_int.h - a worker as its files see it: worker.c, the rounds of the thread, worker_mail.c, what it says and hears, and
 * worker_greet.c, whom it hears.
 */
#ifndef MRD_STORAGE_WORKER_INT_H
#define MRD_STORAGE_WORKER_INT_H

#include "storage/inbox.h"
#include "storage/pacer.h"
#include "storage/shard_set.h"
#include "storage/worker.h"

enum { UNKNOWN_MAX = 64 };

struct outbox {
    node_id node;
    /* Support between us as groups that rest know it. Epoch 0: there is none now. */
    uint64_t given_epoch, got_epoch;
    bool knows_us; /* this start of our store: it need not be greeted */
    bool asked;    /* ... and whether we know its own, which it does not know yet */
    int64_t greet_mono, greet_pause_ns; /* when it is greeted next */
    bool is_needed;                     /* worker_needs() has named it in this phase */
    struct buf bundle[RPC_CHANNELS];
};

struct worker {
    struct store *store;       /* borrowed */
    struct support *support;   /* owned */
    struct clocks *clocks;     /* owned */
    struct cpu_load *cpu_load; /* owned; NULL in the simulator */
    struct pacer pacer;
    struct waker waker;
    pthread_t thread;
    bool started;
    atomic_int stop;
    struct inbox inbox;
    struct inbox early; /* from starts that are known, but not yet durably */

    /* The thread's. */
    struct shard_set shards;
    pthread_mutex_t mail_mu; /* in a parallel phase, guards `peers` and `has_new_leader` */
    bool has_new_leader;     /* worker_herald() was called in this phase */
    struct outbox peers[SUPPORT_PEERS_MAX];
    size_t n_peers;
    node_id parted[SUPPORT_PEERS_MAX]; /* whom support cannot forget yet */
    size_t n_parted;
    struct log_batch batch;
    uint64_t n_syncs_seen;
    int64_t support_wake_mono, greet_wake_mono;
    bool support_moved;      /* groups must look at it */
    int64_t lapse_wake_mono; /* what a group that rests is bound by may lapse then */
    bool sync_asked;
    bool support_wanted; /* as support knows it */
    int64_t needs_mono;  /* then it is found anew whose support is needed */
    uint64_t n_marks;
    struct unknown { /* groups that others take this node for a member of */
        group_id group;
        int64_t since_mono;
        struct paxos_msg last; /* the latest ASK or ACCEPT, without its entries */
    } unknown[UNKNOWN_MAX];
    size_t n_unknown;
    size_t n_resting_told;
    int64_t cpu_told_mono, stop_mono;
    struct paxos_entry entries[PAXOS_MSG_ENTRIES_MAX];
};

/* Kinds of item in a bundle. */
enum item {
    ITEM_PAXOS = 1,
    ITEM_SUPPORT,
    ITEM_CLOCK,
    ITEM_STRANGER, /* the receiver's store is refused: worker_greet.c */
    ITEM_NODES,
    ITEM_LEADS, /* u64 group, u64 round: the sender leads it under that ballot */
    ITEM_START  /* what a new start of the sender's store descends from: worker_greet.c */
};

/* worker_mail.c, within a round. */
void worker_take_inbox(struct worker *w); /* posts the groups' messages to their shards */
/* Posts to new groups what their leader or candidate had sent before they existed. */
void worker_hear_again(struct worker *w);
bool worker_step_support(struct worker *w, struct support_in *in); /* true: it sent something */
void worker_tell(struct worker *w);  /* what is due to other nodes besides the groups' messages */
void worker_flush(struct worker *w); /* bundles and writes leave */
bool worker_on_bundle(struct worker *w, const struct arrival *a); /* false: malformed */
/* Where an item of about `room` bytes for `to` goes; NULL if it is no peer. worker_end_item: `at` is where its body began. */
struct buf *worker_begin_item(struct worker *w, node_id to, enum rpc_channel ch, enum item kind,
                              size_t room);
void worker_end_item(struct buf *b, size_t at);

/* worker_greet.c */
enum greet { GREET_HEAR, GREET_IGNORE, GREET_MALFORMED };
void greet_begin_bundle(struct worker *w, const struct outbox *to, struct buf *out);
enum greet greet_judge(struct worker *w, const struct arrival *a, struct rd *bundle);
bool greet_on_refusal(struct worker *w, const struct arrival *a, struct rd *item);
void greet_synced(struct worker *w);              /* what waited for that is heard now */
void greet_again(struct worker *w, node_id node); /* it greets, though we know it */
void greet_tell(struct worker *w); /* greets who does not know this start yet, and answers */

#endif
