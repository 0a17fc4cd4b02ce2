/* Steps of a plan, carried out bit by bit by asking the leaders of their tablets. */
#include "base/clock.h"
#include "base/mutant.h"
#include "placement/driver_int.h"

enum { PATIENCE_MS = 20 };

static enum status move_members(struct group *g, const struct move *m,
                                const struct members_wait *wait, struct err *err)
{
    struct members_place to[PAXOS_MEMBERS_MAX];

    _Static_assert((int)MOVE_PLACES_MAX <= (int)PAXOS_MEMBERS_MAX, "it has room");
    for (size_t i = 0; i < m->n_to; i++) {
        enum replica_kind kind = m->to[i].kind;

        to[i] = (struct members_place){.node = m->to[i].node,
                                       .part = kind == REPLICA_READ ? PAXOS_PART_LEARNER
                                                                    : PAXOS_PART_VOTER,
                                       .witness = kind == REPLICA_WITNESS};
    }
    return members_move(g, to, m->n_to, wait, err);
}

static enum status push_group(struct group *g, const struct move *m,
                              const struct members_wait *wait, struct err *err)
{
    if (m->drops)
        return members_dismiss(g, m->in, wait, err);
    switch (m->kind) {
    case STEP_REPLACE:
        return members_replace(g, m->out, m->in, wait, err);
    case STEP_MEMBERS:
        return move_members(g, m, wait, err);
    case STEP_LEAD:
        return members_lead(g, m->in, wait, err);
    case STEP_PREFER:
        return members_prefer(g, m->in, wait, err);
    }
    return ST_OK;
}

enum status driver_push(struct driver *d, struct move *m, struct members_guard guard,
                        struct err *err)
{
    struct members_wait wait = {.deadline_mono_ns = mono_now() + PATIENCE_MS * (int64_t)NS_PER_MS,
                                .cancel = &d->stop,
                                .guard = guard,
                                .mark = MUTATED(begun_without_mark) ? MEMBERS_UNMARKED
                                                                    : MEMBERS_BY_DRIVER};
    struct group *own = store_group(d->o.store, m->group), *far;
    enum status st;

    if (own != NULL && group_is_over(own))
        return ST_OK;
    if (own != NULL && group_is_member(own))
        return push_group(own, m, &wait, err);
    far = members_elsewhere(d->o.store, m->group, m->leader);
    st = push_group(far, m, &wait, err);
    m->leader = group_leader(far);
    members_forget(far);
    return st;
}
