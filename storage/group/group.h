/*
 * group.h - one Paxos group on this node: its log, its tablet, its place in the world.
 *
 * Hides how agreement is reached. A caller proposes a command and is told when it is chosen and its
 * time has passed, and when it is applied. Thread: calls are made from any thread unless said
 * otherwise; upcalls and completions run on the group's worker and must not block.
 */
#ifndef MRD_STORAGE_GROUP_H
#define MRD_STORAGE_GROUP_H

#include <stdbool.h>

#include "base/ids.h"
#include "base/status.h"
#include "storage/paxos/paxos.h"
#include "storage/tablet/record.h"
#include "storage/tablet/tablet.h"

struct group;

/* A command on its way. The proposer fills body, ts, term and the callbacks, and owns the memory again
 * after the last callback: `done` and `applied` each run at most once, `done` always and first. */
struct command {
    struct bytes body; /* an encoded record; must stay good until `done` has run */
    tstamp ts;         /* its timestamp; increasing in the order of group_propose */
    uint64_t
        term; /* the leadership under which ts was assigned and locks are held; never another */
    bool
        alone; /* a split: in a slot of its own, while nobody changes the members, whom the worker appends to the body */
    bool
        upkeep; /* small, and the group needs it, or it gives room back: taken also while disks are low */
    bool lazy; /* it may wait a while for others that need a slot: group_hurry */
    bool
        quiet; /* others follow at once, for other groups; then whoever proposes them calls store_rouse, and they share a sync */
    /* ST_OK: chosen, and a majority of clocks agrees that ts has passed. ST_RETRY: surely not chosen.
     * ST_UNKNOWN: leadership went first; ask by id. */
    void (*done)(struct command *c, enum status st);
    /* Applied on this node; only after done(ST_OK). NULL: not wanted, `done` is the last callback. */
    void (*applied)(struct command *c);
    struct command *next; /* the group's */
    slot_no slot;         /* the group's */
    /* The group's, from done(ST_OK) on: a majority of clocks says that this has passed. */
    tstamp passed;
    int64_t commit_wait_ns; /* likewise: how long it was chosen before that */
};

/* Queues a command. Proposers serialise themselves: ts rises with each call. Never blocks. On anything but
 * ST_OK no callback runs. If one is not chosen, none that was queued later in its term is. ST_RETRY: this node
 * does not lead in c->term (57P03), or GROUP_QUEUE_MAX commands wait already (53400). ST_REJECT 53100: the disk
 * is full. */
enum { GROUP_QUEUE_MAX = 65536 };

/* Why a leader ends its term. */
enum yield_need {
    YIELD_REQUIRED, /* the node stops, is slow, or its disk is full */
    YIELD_OPTIONAL, /* balancing, a preference, a replica move or an operator's request */
    YIELD_INQUIRY /* it does not: the answer only tells whether YIELD_OPTIONAL would be deferred */
};
enum yield_answer {
    YIELD_DONE,
    YIELD_SOON,    /* ask again in a moment */
    YIELD_DEFERRED /* never if required: it would abort a transaction, so the term continues */
};
enum status group_propose(struct group *g, struct command *c, struct err *err) MRD_CHECKED;
/* Somebody waits for what a lazy command does. Any thread; costs next to nothing if none waits. */
void group_hurry(struct group *g);
/* Somebody waits for this follower to apply slots, so it stops deferring that (M20). Any thread. */
void group_await_apply(struct group *g);

/* Upcalls to the floor above, on the worker. */
struct group_upcalls {
    void *arg;
    /* This node leads: everything recovered is applied. Timestamps must be above lease_start and floor_ts
     * (the largest in the recovered log). `term` names this leadership. */
    void (*leading)(void *arg, uint64_t term, tstamp lease_start, tstamp floor_ts);
    /* It is about to hand over, or to stop: from this on the floor above proposes nothing in the term. What it has proposed, its last
     * words (RECORD_LOCKS) among them, still goes into the log, if that does not take long. NULL: what waits is
     * surely not chosen. */
    enum yield_answer (*yield)(void *arg, uint64_t term, enum yield_need need);
    void (*lost)(void *arg, uint64_t term); /* all commands of the term have had their `done` */
    /* Asked after `lost` of a clean stop: the highest timestamp that was used or promised (reads!) in the
     * term. The lease is given back only once it has surely passed. NULL: it is left to lapse. */
    tstamp (*promised)(void *arg, uint64_t term);
    void (*acknowledged)(void *arg); /* after the done(ST_OK) of one round; may be NULL */
    /* After each apply, any replica, and after the `applied` of its commands; once more when all checkpoints hold that the tablet is frozen. */
    void (*applied)(void *arg, slot_no slot, tstamp ts);
};
void group_set_upcalls(struct group *g, const struct group_upcalls *up); /* before store_start */
/* In `leading`: the last words of whoever led before, if nobody and nothing came in between; empty: there are none. Good until it returns. */
struct bytes group_last_words(struct group *g);
/* Whatever the floor above keeps for the group; before anybody else knows it. */
void group_set_owner(struct group *g, void *owner);
void *group_owner(const struct group *g);
/* Before store_start. While it leads, it has its lease at any moment. Other groups rest when nothing happens in them:
 * then the lease is let go, and whoever asks for its end or proposes wakes the group, which has it again a
 * round trip later. */
void group_stay_awake(struct group *g);

/* The lease as this instant sees it: its end, 0 if this node does not lead in `term`. A timestamp may be
 * assigned, or an answer given, only at or below it, and must be re-checked after the work. Lock-free. */
tstamp group_lease_end(struct group *g, uint64_t term);
/* Somebody waits at another replica for what is chosen: all are told soon. Of a leader; any thread. */
void group_urge(struct group *g);
uint64_t group_term(struct group *g); /* of the current leadership, 0 if not leading */
/* Best guess, 0 unknown. On a node that has no part in the group, too, if the group stays awake: its leaders say so to all. */
node_id group_leader(struct group *g);
/* The replica here has applied something of it, the last members that its log names include this node, and it has known a leader in the last
 * 20 seconds: otherwise others know more. Any thread. */
bool group_is_member(struct group *g);
struct tablet *group_tablet(struct group *g);
/* It leads, and a replica that lives is more than 64 MiB of log behind: writes that may wait should. Known only while writes are ahead of their commit. */
bool group_outruns(struct group *g);
/* Versions below it may be gone: a read at t < horizon is refused (72000), unless its own keys keep more. Lock-free. */
tstamp group_horizon(struct group *g);
/* As tablet_keeps: ask after every slice. Lock-free at or above the group's horizon. */
bool group_keeps(struct group *g, tstamp t, struct bytes start, struct bytes end);
tstamp group_horizon_in(struct group *g, struct bytes start, struct bytes end);
/* The time that the log must reach before more old versions can be collected; 0 if none are
 * waiting. Known on the leader only. Lock-free. */
tstamp group_gc_due(struct group *g);
group_id group_number(const struct group *g);
bool group_is_over(
    const struct group
        *g); /* another group has its keys, and always will: nobody asks it anything */

/* Another group's snapshot has keys that this one holds here, and members_leave has not been tried since. */
bool group_in_the_way(struct group *g);

/* What members a group has, a change of them, or of who leads. Leaders alone know how far each is. */
enum group_wish {
    GROUP_LOOK,
    GROUP_CHANGE,
    GROUP_TRANSFER,
    GROUP_CONFIRM, /* how far is what is chosen? A quorum is asked, so that any replica can be sure, without a leader */
    GROUP_LEAVE, /* this node has no part in it any more, its leader says: its keys may be others' here */
    GROUP_DISCARD /* the replica's rows are wrong, and a snapshot must replace them */
};
/* What a replica keeps, also of a group that it has left: rows, or as a witness only the log. It stays so as long as the store lives. */
enum group_holds { GROUP_HOLDS_NOTHING, GROUP_HOLDS_ROWS, GROUP_HOLDS_LOG };

struct group_ask {
    enum group_wish wish;
    struct paxos_config want; /* CHANGE: the members that there are to be, all of them ... */
    slot_no
        made_of; /* ... made of those that stood in this slot. BUSY: somebody has changed them since */
    /* CHANGE: BUSY once the leader's clock may have reached this time; 0: none. */
    tstamp deadline;
    node_id to; /* TRANSFER: who is to lead; 0: whoever has the longest log */
    /* The answer. */
    enum paxos_verdict
        verdict;    /* TAKEN is a beginning: the end is seen in `config`, and in who leads */
    node_id leader; /* best guess, 0 unknown */
    struct paxos_config config; /* in force */
    slot_no config_slot;
    bool settled; /* it is chosen */
    bool leads;
    enum group_holds holds; /* whoever answers */
    slot_no last,
        chosen; /* CONFIRM, if TAKEN: that much was chosen, and nothing above `last`, when it was asked.
                             BEHIND: no quorum answered within a second */
    struct paxos_peer_view peers[PAXOS_MEMBERS_MAX]; /* the other members */
    size_t n_peers;
    void (*done)(struct group_ask *a); /* runs once, on the worker, or when it ends */
    struct group_ask *next;            /* the group's */
};
void group_ask(struct group *g, struct group_ask *a); /* any thread; a stays until `done` */

/* For people: role, ballot, first and last slot, chosen, applied, lease left. */
struct group_report {
    group_id group;
    enum paxos_role role;
    struct ballot ballot;
    node_id leader;
    slot_no first, last, chosen, applied;
    tstamp applied_ts, lease_end;
    bool witness;       /* it keeps the log, and no rows: reads are refused here */
    slot_no everywhere; /* a leader's: up to here the log of every voter is durable */
    slot_no kept;       /* ... and every voter with data has checkpointed it */
    bool plain;         /* all members vote and have data, and nobody changes them */
    node_id members[PAXOS_MEMBERS_MAX];
    size_t n_members;
    uint32_t voters, old_voters; /* bit i: members[i] votes; old_voters only while joint */
    bool is_listed;              /* this node is among the members */
    int64_t led_mono;            /* while there is no leader: when the last one was lost */
};
_Static_assert(PAXOS_MEMBERS_MAX <= 32, "the voters of a report are the bits of a word");
void group_describe(struct group *g, struct group_report *out);

/* The members after the group's last step. Unlike a question, reading them wakes no group. */
struct group_peers {
    struct paxos_config config;
    /* Only a leader sets these. Bit i stands for config.members[i]. */
    uint32_t silent, wants_snapshot;
};
void group_describe_peers(struct group *g, struct group_peers *out);

#endif
