/*
 * members.h - who holds a group, and who leads it: members are added, promoted, removed, replaced, moved.
 *
 * For people and for the driver of placement: each call goes through the steps, waits for each until it is chosen, and
 * leaves the group as it is where a step would lower what it survives more than the caller asked for. It asks the leader,
 * on whatever node that is, and follows when that changes. A change is over when somebody leads who has a vote in it.
 * Changes that are asked for at once undo nothing of each other.
 *
 * Threads: any that may block, not the worker. ST_RETRY 57014: time is up, or *cancel became true: what was begun stands as
 * far as it got, and the same call goes on from there. ST_REJECT 55000: the group cannot have, or be led by, these nodes.
 */
#ifndef MRD_STORAGE_MEMBERS_H
#define MRD_STORAGE_MEMBERS_H

#include "storage/group/group.h"

struct store;

/*
 * Whoever begins to learn in order to take a place is marked as one that comes (paxos_member_comes), until it has that place. So everybody can tell it from a read
 * replica that people want, and members_dismiss it. The mark is its `preference`, and says who has begun it.
 */
enum members_mark { MEMBERS_UNMARKED, MEMBERS_BY_DRIVER, MEMBERS_BY_HAND };

/* Called before each request that adds a member. An error ends the change. The leader refuses the
 * request from *out_deadline on, unless that is left at 0. */
struct members_guard {
    enum status (*permit)(void *arg, tstamp *out_deadline, struct err *err); /* may be NULL */
    void *arg;
};

struct members_wait {
    int64_t deadline_mono_ns;
    const bool *cancel; /* may be NULL */
    /* Only the first of two steps: who is new begins to learn. So many groups can be given to a node at once, and the same call without this
     * goes on from there. */
    bool begin;
    enum members_mark mark;
    struct members_guard guard;
    /* Told what it waits for, often; may be NULL. */
    void (*waits)(void *arg, group_id group, const char *what);
    void *waits_arg;
};

/* A group that this node has no part in, or no more: for the calls that ask its leader, and for no others. It remembers who that is; `leader` is asked first, 0: not
 * known. */
struct group *members_elsewhere(struct store *s, group_id group, node_id leader);
void members_forget(struct group *g); /* one of these */

/* As this node knows it. */
void members_look(struct group *g, struct group_ask *out);
/* How far what is chosen is, as a quorum says, whoever leads: a->chosen and a->last. ST_RETRY 57P03: none answers. */
enum status members_confirm(struct group *g, struct group_ask *out, struct err *err) MRD_CHECKED;
/* As the leader knows it. */
enum status members_ask(struct group *g, const struct members_wait *wait, struct group_ask *out,
                        struct err *err) MRD_CHECKED;

/* A learner: it gets the log, or a snapshot and the log. A member already: nothing; but a witness is
 * refused, whose store never takes data. */
enum status members_add(struct group *g, node_id node, const struct members_wait *wait,
                        struct err *err) MRD_CHECKED;
/* The same, but it is to be a witness: it votes, once promoted, and keeps the log, no data. For as long as its store lives.
 * Who has data is refused. */
enum status members_add_witness(struct group *g, node_id node, const struct members_wait *wait,
                                struct err *err) MRD_CHECKED;
/* Either, and then a vote for it. Where there is no room for its vote it does not become a learner either. */
enum members_kind { MEMBERS_DATA, MEMBERS_WITNESS };
enum status members_add_voter(struct group *g, node_id node, enum members_kind kind,
                              const struct members_wait *wait, struct err *err) MRD_CHECKED;
/* Waits until the learner has caught up, and gives it a vote. */
enum status members_promote(struct group *g, node_id node, const struct members_wait *wait,
                            struct err *err) MRD_CHECKED;
/* Who leads hands over first. */
enum status members_remove(struct group *g, node_id node, const struct members_wait *wait,
                           struct err *err) MRD_CHECKED;
/* Who comes, and has no place yet: it does not come. Others stay, whatever they are. */
enum status members_dismiss(struct group *g, node_id node, const struct members_wait *wait,
                            struct err *err) MRD_CHECKED;
/* Add, catch up, and then both at once: the new one gets the old one's part, and the old one has none. A new one that votes
 * already is refused: there would be a vote less. */
enum status members_replace(struct group *g, node_id old, node_id new_node,
                            const struct members_wait *wait, struct err *err) MRD_CHECKED;
/* What a node is to be. Without `witness`: who is a witness already stays one. */
struct members_place {
    node_id node;
    enum paxos_part part;
    bool witness;
};
/* These are to be the members, and nobody else: the new ones learn, then all votes change hands at once. */
enum status members_move(struct group *g, const struct members_place *to, size_t n,
                         const struct members_wait *wait, struct err *err) MRD_CHECKED;
/* This one should lead whenever it can, from now on; 0: nobody is preferred any more. */
enum status members_prefer(struct group *g, node_id node, const struct members_wait *wait,
                           struct err *err) MRD_CHECKED;
/* Lets this one lead, now; 0: anybody but who leads now. Where another one is preferred it has the lead back soon. */
enum status members_lead(struct group *g, node_id node, const struct members_wait *wait,
                         struct err *err) MRD_CHECKED;
/* Transfers every leadership of this node that another member could take. The transfers run
 * concurrently, so the time does not grow with the number of groups. */
enum status members_transfer_all(struct store *s, const struct members_wait *wait,
                                 struct err *err) MRD_CHECKED;
/* Returns whether this node leads the group, and another member answers. */
bool members_can_transfer(struct group *g);
/* This node's replica gives up its keys, as another group wants them here (group_in_the_way). ST_RETRY: the leader says that this node has a part in the
 * group, or there is none to ask: then it will come to where it has not got these keys any more. */
enum status members_leave(struct group *g, const struct members_wait *wait,
                          struct err *err) MRD_CHECKED;
/* Discards the rows of this node's replica, which then fetches a snapshot. It keeps its log and its
 * vote. ST_RETRY 55006: it leads, or is being merged or replaced. */
enum status members_discard(struct group *g, struct err *err) MRD_CHECKED;

#endif
