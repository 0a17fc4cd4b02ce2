#include "storage/group/members.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "base/reason.h"
#include "storage/group/ask.h"
#include "storage/group/group_int.h"
#include "storage/group/members_int.h"
#include "storage/store_int.h"

enum { AGAIN_MIN_NS = 1 * NS_PER_MS, AGAIN_MAX_NS = 20 * NS_PER_MS };

/* It has a number and a store, and nothing else: ask_leader wants no more. */
struct group *members_elsewhere(struct store *s, group_id group, node_id leader)
{
    struct group *g = xcalloc(1, sizeof *g);

    g->number = group;
    g->store = s;
    atomic_store(&g->leader, leader);
    return g;
}

void members_forget(struct group *g)
{
    free(g);
}

/* Asking and waiting. */

void members_look(struct group *g, struct group_ask *out)
{
    *out = (struct group_ask){.wish = GROUP_LOOK};
    ask_here(g, out);
}

enum status members_confirm(struct group *g, struct group_ask *out, struct err *err)
{
    *out = (struct group_ask){.wish = GROUP_CONFIRM};
    ask_here(g, out);
    if (out->verdict == PAXOS_TAKEN)
        return ST_OK;
    return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                   "a quorum of tablet %llu is not responding to node %u",
                   (unsigned long long)g->number, g->store->o.node);
}

enum status members_pause(struct group *g, const struct members_wait *wait, int64_t *io_pause_ns,
                          const char *what, struct err *err)
{
    bool canceled = wait->cancel != NULL && __atomic_load_n(wait->cancel, __ATOMIC_RELAXED);

    if (group_is_over(g))
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT, "tablet %llu was merged",
                       (unsigned long long)g->number);
    if (canceled || mono_now() >= wait->deadline_mono_ns) {
        (void)err_set_for(
            err, REASON_MEMBERS_PENDING, ST_RETRY, SQLSTATE_QUERY_CANCELED,
            "%s for tablet %llu: %s; it goes on from there when the command is repeated",
            canceled ? "canceled" : "timed out", (unsigned long long)g->number, what);
        (void)err_detail(err, "%s", what);
        return ST_RETRY;
    }
    if (wait->waits != NULL)
        wait->waits(wait->waits_arg, g->number, what);
    *io_pause_ns = *io_pause_ns == 0 ? AGAIN_MIN_NS : 2 * *io_pause_ns;
    if (*io_pause_ns > AGAIN_MAX_NS)
        *io_pause_ns = AGAIN_MAX_NS;
    mono_sleep_until(mono_now() + *io_pause_ns);
    return ST_OK;
}

static enum status no_such(struct group *g, const char *what, node_id node, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                   "node %u %s tablet %llu", node, what, (unsigned long long)g->number);
}

enum status members_ask(struct group *g, const struct members_wait *wait, struct group_ask *out,
                        struct err *err)
{
    int64_t pause = 0;
    enum status st = ST_OK;

    for (;;) {
        *out = (struct group_ask){.wish = GROUP_LOOK};
        ask_leader(g, out);
        if (out->leads)
            return ST_OK;
        TRY(members_pause(g, wait, &pause, "no node reports being its leader", err));
    }
out:
    return st;
}

/* The members as they are once no change is under way. */
static enum status settled(struct group *g, const struct members_wait *wait, struct group_ask *a,
                           struct err *err)
{
    int64_t pause = 0;
    enum status st = ST_OK;

    for (;;) {
        TRY(members_ask(g, wait, a, err));
        if (a->settled && !a->config.joint)
            return ST_OK;
        TRY(members_pause(g, wait, &pause, "a membership change is in progress", err));
    }
out:
    return st;
}

/* Configurations. */

static struct paxos_member *find(struct paxos_config *c, node_id node)
{
    for (size_t i = 0; i < c->n; i++)
        if (c->members[i].node == node)
            return &c->members[i];
    return NULL;
}

static void take_out(struct paxos_config *c, node_id node)
{
    struct paxos_member *m = find(c, node);

    if (m != NULL)
        *m = c->members[--c->n];
}

/* What somebody wants of the members. It is made of those that there are, and made anew whenever others have changed them:
 * so people who change a group at once undo nothing of each other, and what is so already is done. */
struct wish {
    enum status (*make)(struct group *g, const struct wish *w, struct paxos_config *io,
                        struct err *err);
    const struct members_place *come; /* those who are to be members */
    size_t n_come;
    node_id goes; /* 0: nobody */
    enum members_mark mark;
    bool or_stays; /* who is a witness already may stay one */
};

/* Learners, where they are no members yet. */
static enum status make_learners(struct group *g, const struct wish *w, struct paxos_config *io,
                                 struct err *err)
{
    for (size_t i = 0; i < w->n_come; i++) {
        const struct members_place *to = &w->come[i];
        struct paxos_member *m = find(io, to->node);

        if (m != NULL && m->witness != to->witness && (to->witness || !w->or_stays))
            return no_such(g, m->witness ? "is a witness of" : "has a full replica of", m->node,
                           err);
        if (m != NULL && paxos_member_comes(m) && w->mark != MEMBERS_BY_DRIVER)
            m->preference = (uint8_t)w->mark; /* now people want it */
        if (m != NULL)
            continue;
        if (io->n == PAXOS_MEMBERS_MAX)
            return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                           "tablet %llu would have more than %d members",
                           (unsigned long long)g->number, PAXOS_MEMBERS_MAX);
        io->members[io->n++] = (struct paxos_member){.node = to->node,
                                                     .part = PAXOS_PART_LEARNER,
                                                     .witness = to->witness,
                                                     .preference = (uint8_t)w->mark};
    }
    return ST_OK;
}

/* Who comes has the part that is wished, and who goes is no member. */
static enum status make_place(struct group *g, const struct wish *w, struct paxos_config *io,
                              struct err *err)
{
    for (size_t i = 0; i < w->n_come; i++) {
        struct paxos_member *m = find(io, w->come[i].node);

        if (m == NULL)
            return no_such(g, "is not a member of", w->come[i].node, err);
        if (paxos_member_comes(m))
            m->preference = 0;
        m->part = (uint8_t)w->come[i].part;
        if (find(io, w->goes) != NULL)
            m->preference = find(io, w->goes)->preference;
        if (m->part != PAXOS_PART_VOTER) /* nor does it come: it is there */
            m->preference = 0;
    }
    take_out(io, w->goes);
    if (paxos_config_voters(io) == 0)
        return no_such(g, "is the last voter of", w->goes, err);
    return ST_OK;
}

/* Another change may have come between the two steps: one voter must not stand in for two, nor two for one. */
static enum status make_replaced(struct group *g, const struct wish *w, struct paxos_config *io,
                                 struct err *err)
{
    const struct paxos_member *old = find(io, w->goes), *heir = find(io, w->come[0].node);

    if (old != NULL && heir != NULL && heir->part == PAXOS_PART_VOTER)
        return no_such(g, "is already a voter of", heir->node, err);
    if (old == NULL && heir != NULL && heir->part != w->come[0].part)
        return no_such(g, "is not a member of", w->goes, err);
    return make_place(g, w, io, err);
}

static enum status make_dismissed(struct group *g, const struct wish *w, struct paxos_config *io,
                                  struct err *err)
{
    const struct paxos_member *m = find(io, w->goes);

    (void)g;
    (void)err;
    if (m != NULL && paxos_member_comes(m))
        take_out(io, w->goes);
    return ST_OK;
}

static bool is_among(node_id node, const struct members_place *places, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (places[i].node == node)
            return true;
    return false;
}

/* Those who come, and nobody else. */
static enum status make_these(struct group *g, const struct wish *w, struct paxos_config *io,
                              struct err *err)
{
    for (size_t i = io->n; i-- > 0;)
        if (!is_among(io->members[i].node, w->come, w->n_come))
            io->members[i] = io->members[--io->n];
    return make_place(g, w, io, err);
}

/* The one who is named should lead, and nobody else. */
static enum status make_preferred(struct group *g, const struct wish *w, struct paxos_config *io,
                                  struct err *err)
{
    for (size_t i = 0; i < io->n; i++)
        if (!paxos_member_comes(&io->members[i]))
            io->members[i].preference = 0;
    for (size_t i = 0; i < w->n_come; i++) {
        struct paxos_member *m = find(io, w->come[i].node);

        if (m == NULL || m->part != PAXOS_PART_VOTER || m->witness)
            return no_such(g, "is not a voter with a full replica of", w->come[i].node, err);
        m->preference = 1;
    }
    return ST_OK;
}

/* Changing. */

static enum status check_come(struct group *g, const struct wish *w, struct err *err)
{
    for (size_t i = 0; i < w->n_come; i++)
        if (store_knows(g->store, w->come[i].node) == STORE_KNOWS_LEFT)
            return no_such(g, "was decommissioned and cannot be a member of", w->come[i].node, err);
    return ST_OK;
}

static const char *why_not_yet(const struct group_ask *a)
{
    if (!a->leads)
        return "no node reports being its leader";
    if (a->verdict == PAXOS_BEHIND)
        return "too many of the new voters have not caught up";
    return "it waits for a quorum, a leadership transfer or the end of a large transaction";
}

static enum status cannot_be(struct group *g, const char *flaw, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                   "tablet %llu cannot have these members: %s", (unsigned long long)g->number,
                   flaw);
}

static bool adds_member(struct paxos_config *now, const struct paxos_config *want)
{
    for (size_t i = 0; i < want->n; i++)
        if (find(now, want->members[i].node) == NULL)
            return true;
    return false;
}

/* `io` is the present members, then the leader's answer. */
static enum status propose(struct group *g, const struct paxos_config *want,
                           struct members_guard guard, struct group_ask *io, struct err *err)
{
    const char *flaw = paxos_config_flaw(want);
    tstamp deadline = 0;
    enum status st = ST_OK;

    if (flaw != NULL)
        return cannot_be(g, flaw, err);
    if (guard.permit != NULL && adds_member(&io->config, want))
        TRY(guard.permit(guard.arg, &deadline, err));
    *io = (struct group_ask){
        .wish = GROUP_CHANGE, .want = *want, .made_of = io->config_slot, .deadline = deadline};
    ask_leader(g, io);
    if (io->leads && io->verdict == PAXOS_FLAWED)
        st = cannot_be(g, "its leader rejected them", err);
out:
    return st;
}

/* Nobody learns for the sake of members that cannot be. */
static enum status foresee(struct group *g, const struct wish *first, const struct wish *then,
                           const struct members_wait *wait, struct err *err)
{
    struct group_ask a;
    enum status st;

    TRY(settled(g, wait, &a, err));
    TRY(first->make(g, first, &a.config, err));
    TRY(then->make(g, then, &a.config, err));
    if (paxos_config_flaw(&a.config) != NULL)
        st = cannot_be(g, paxos_config_flaw(&a.config), err);
out:
    return st;
}

/* Until the members are as wished, chosen, and led by one of the voters. */
static enum status change(struct group *g, const struct wish *w, const struct members_wait *wait,
                          struct err *err)
{
    struct paxos_config want;
    struct group_ask a;
    int64_t pause = 0;
    enum status st;

    for (;;) {
        TRY(settled(g, wait, &a, err));
        TRY(check_come(g, w, err));
        want = a.config;
        TRY(w->make(g, w, &want, err));
        if (!paxos_config_equal(&want, &a.config))
            TRY(propose(g, &want, wait->guard, &a, err));
        else if (paxos_config_votes(&want, a.leader))
            return ST_OK;
        TRY(members_pause(g, wait, &pause, why_not_yet(&a), err));
    }
out:
    return st;
}

/* Who was a member once can only be again what it was: otherwise its store would end. */
static enum status check_part(struct group *g, const struct wish *w,
                              const struct members_wait *wait, struct err *err)
{
    struct group_ask now, a;
    enum status st;

    TRY(settled(g, wait, &now, err));
    for (size_t i = 0; i < w->n_come; i++) {
        const struct members_place *to = &w->come[i];

        if (find(&now.config, to->node) != NULL)
            continue;
        a = (struct group_ask){.wish = GROUP_LOOK};
        ask_node(g, to->node, &a);
        if (a.holds == GROUP_HOLDS_ROWS && to->witness)
            return no_such(g, "still has rows and cannot be a witness of", to->node, err);
        if (a.holds == GROUP_HOLDS_LOG && !to->witness)
            return no_such(g, "was a witness and cannot have a full replica of", to->node, err);
    }
out:
    return st;
}

/* Steps. */

static enum status add_learner(struct group *g, node_id node, bool witness,
                               const struct members_wait *wait, struct err *err)
{
    const struct members_place to = {node, PAXOS_PART_LEARNER, witness};
    struct wish w = {.make = make_learners, .come = &to, .n_come = 1};
    enum status st;

    TRY(check_part(g, &w, wait, err));
    st = change(g, &w, wait, err);
out:
    return st;
}

enum status members_add(struct group *g, node_id node, const struct members_wait *wait,
                        struct err *err)
{
    return add_learner(g, node, false, wait, err);
}

enum status members_add_witness(struct group *g, node_id node, const struct members_wait *wait,
                                struct err *err)
{
    return add_learner(g, node, true, wait, err);
}

enum status members_promote(struct group *g, node_id node, const struct members_wait *wait,
                            struct err *err)
{
    const struct members_place to = {node, PAXOS_PART_VOTER, false};
    struct wish w = {.make = make_place, .come = &to, .n_come = 1};

    return change(g, &w, wait, err);
}

/* First they learn, then all else happens at once. */
static enum status in_two_steps(struct group *g, const struct wish *then,
                                const struct members_wait *wait, struct err *err)
{
    struct wish first = *then;
    enum status st;

    TRY(check_part(g, then, wait, err));
    first.make = make_learners;
    first.mark = wait->mark;
    TRY(foresee(g, &first, then, wait, err));
    TRY(change(g, &first, wait, err));
    if (!wait->begin)
        st = change(g, then, wait, err);
out:
    return st;
}

enum status members_add_voter(struct group *g, node_id node, enum members_kind kind,
                              const struct members_wait *wait, struct err *err)
{
    const struct members_place to = {node, PAXOS_PART_VOTER, kind == MEMBERS_WITNESS};
    struct wish w = {.make = make_place, .come = &to, .n_come = 1};

    return in_two_steps(g, &w, wait, err);
}

enum status members_remove(struct group *g, node_id node, const struct members_wait *wait,
                           struct err *err)
{
    struct wish w = {.make = make_place, .goes = node};

    return change(g, &w, wait, err);
}

enum status members_dismiss(struct group *g, node_id node, const struct members_wait *wait,
                            struct err *err)
{
    struct wish w = {.make = make_dismissed, .goes = node};

    return change(g, &w, wait, err);
}

enum status members_replace(struct group *g, node_id old, node_id new_node,
                            const struct members_wait *wait, struct err *err)
{
    struct members_place to = {.node = new_node};
    struct wish w = {.make = make_replaced, .come = &to, .n_come = 1, .goes = old};
    const struct paxos_member *was, *is;
    struct group_ask a;
    enum status st;

    TRY(settled(g, wait, &a, err));
    was = find(&a.config, old);
    is = find(&a.config, new_node);
    if (was == NULL)
        return is != NULL ? ST_OK : no_such(g, "is not a member of", old, err);
    /* An unfinished replica has no role to pass on. Its successor would stay as a read replica. */
    if (paxos_member_comes(was) && !MUTATED(unfinished_is_replaced))
        return members_dismiss(g, old, wait, err);
    if (is != NULL && is->part == PAXOS_PART_VOTER)
        return no_such(g, "is already a voter of", new_node, err);
    to.part = (enum paxos_part)was->part;
    to.witness = was->witness;
    st = in_two_steps(g, &w, wait, err);
out:
    return st;
}

enum status members_move(struct group *g, const struct members_place *to, size_t n,
                         const struct members_wait *wait, struct err *err)
{
    struct wish w = {.make = make_these, .come = to, .n_come = n, .or_stays = true};

    for (size_t i = 0; i < n; i++)
        if (is_among(to[i].node, to, i))
            return no_such(g, "is specified twice for", to[i].node, err);
    return in_two_steps(g, &w, wait, err);
}

enum status members_prefer(struct group *g, node_id node, const struct members_wait *wait,
                           struct err *err)
{
    const struct members_place to = {.node = node};
    struct wish w = {.make = make_preferred, .come = &to, .n_come = node != 0};

    return change(g, &w, wait, err);
}

enum status members_lead(struct group *g, node_id node, const struct members_wait *wait,
                         struct err *err)
{
    struct group_ask a;
    int64_t pause = 0;
    node_id was;
    enum status st;

    TRY(members_ask(g, wait, &a, err));
    was = a.leader;
    while (node != 0 ? a.leader != node : a.leader == was) {
        a = (struct group_ask){.wish = GROUP_TRANSFER, .to = node};
        ask_leader(g, &a);
        if (a.leads && a.verdict == PAXOS_FLAWED)
            return no_such(g, "is not a voter with a full replica of", node, err);
        TRY(members_pause(g, wait, &pause,
                          a.verdict == PAXOS_BEHIND
                              ? "it has not caught up"
                              : "it is in progress, or waits for a large transaction",
                          err));
        TRY(members_ask(g, wait, &a, err));
    }
out:
    return st;
}

enum status members_leave(struct group *g, const struct members_wait *wait, struct err *err)
{
    struct group_ask a;
    enum status st;

    /* Mostly it only lags behind a split. If it stays in the way, the next offer that is refused says so again. */
    atomic_store(&g->in_the_way, false);
    TRY(members_ask(g, wait, &a, err));
    if (!a.settled || a.config.joint || find(&a.config, g->store->o.node) != NULL)
        return err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE,
                       "node %u is still a member of tablet %llu", g->store->o.node,
                       (unsigned long long)g->number);
    a = (struct group_ask){.wish = GROUP_LEAVE};
    ask_here(g, &a);
    if (a.verdict != PAXOS_TAKEN)
        st = err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE, "tablet %llu is busy on this node",
                     (unsigned long long)g->number);
out:
    return st;
}

enum status members_discard(struct group *g, struct err *err)
{
    struct group_ask a = {.wish = GROUP_DISCARD};

    ask_here(g, &a);
    if (a.verdict == PAXOS_TAKEN)
        return ST_OK;
    return err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE, "tablet %llu is busy on node %u",
                   (unsigned long long)g->number, g->store->o.node);
}
