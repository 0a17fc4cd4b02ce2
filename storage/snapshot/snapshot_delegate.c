/*
 * N8, delegated snapshots. The leader alone decides that a replica needs a snapshot, and holds its
 * log for it. It may leave the reading to a follower, which reports until the transfer has ended.
 * No message is repeated: a leader that receives no reports chooses another sender.
 */
#include "base/check.h"
#include "storage/group/group_int.h"
#include "storage/snapshot/snapshot_shell_int.h"

enum {
    REPORT_MS = 500,
    APPLY_WAIT_MS = 1000, /* for the follower to apply the leader's slot */
    APPLY_POLL_MS = 10,
    FIRST_REPORT_MS = 2000,
    SILENCE_MS = 10000, /* the delegate's thread may be in a checkpoint */
    PAUSE_BUSY_MS = 1000,
    PAUSE_FAILED_MS = 10000
};

static int64_t after(int64_t mono, int ms)
{
    return mono + ms * (int64_t)NS_PER_MS;
}

/* The leader's side. */

static void end_delegation(struct snapshots *sh, struct snapshot_send *s, enum snapshot_end how)
{
    const struct snapshot_claim *c = &s->claim;
    int64_t mono = store_mono(sh->store);
    group_id group = c->group->number;

    log_event(sh->store->o.log, how == SNAPSHOT_BUSY ? LOG_DEBUG : LOG_INFO, "snapshot.delegated",
              "group=%llu to=%u sender=%u result=%s", (unsigned long long)group, c->to, c->sender,
              snapshot_end_name(how));
    if (how == SNAPSHOT_DONE || how == SNAPSHOT_REFUSED)
        claims_pause(sh, (struct snapshot_pause){c->to, group, false, after(mono, PAUSE_BUSY_MS)});
    else if (how == SNAPSHOT_BUSY)
        claims_pause(sh, (struct snapshot_pause){c->sender, 0, true, after(mono, PAUSE_BUSY_MS)});
    else
        claims_pause(sh, (struct snapshot_pause){c->sender, 0, true, after(mono, PAUSE_FAILED_MS)});
    claims_release(sh, (size_t)(s - sh->sends), how);
}

int64_t delegate_watch(struct snapshots *sh, struct snapshot_send *s, int64_t mono)
{
    struct snapshot_claim *c = &s->claim;
    int64_t limit;

    if (c->state == CLAIM_READY) {
        c->state = CLAIM_STARTED;
        c->id = ++sh->n_streams;
        s->heard_mono = mono;
        snapshot_send_msg(sh, c->sender,
                          &(struct snapshot_msg){.kind = SNAPSHOT_DELEGATE,
                                                 .group = c->group->number,
                                                 .stream = c->id,
                                                 .to = c->to,
                                                 .decided = c->slot});
    }
    limit = after(s->heard_mono, s->is_answered ? SILENCE_MS : FIRST_REPORT_MS);
    if (mono < limit)
        return limit;
    end_delegation(sh, s, SNAPSHOT_FAILED);
    return INT64_MAX;
}

static void on_report(struct snapshots *sh, node_id from, const struct snapshot_msg *m)
{
    for (size_t i = 0; i < SNAPSHOT_CLAIMS; i++) {
        struct snapshot_send *s = &sh->sends[i];

        if (s->claim.state != CLAIM_STARTED || s->claim.sender != from || s->claim.leader != 0 ||
            s->claim.id != m->stream || from == sh->store->o.node)
            continue;
        s->is_answered = true;
        s->heard_mono = store_mono(sh->store);
        if (m->kind == SNAPSHOT_RESULT)
            end_delegation(sh, s, m->why);
    }
}

/* The follower's side. */

void delegate_report(struct snapshots *sh, const struct snapshot_claim *c, enum snapshot_end how)
{
    snapshot_send_msg(
        sh, c->leader,
        &(struct snapshot_msg){
            .kind = SNAPSHOT_RESULT, .group = c->group->number, .stream = c->id, .why = how});
}

/* Wakes the worker until it has applied the leader's slot and taken the claim. */
static int64_t await_worker(struct snapshots *sh, struct snapshot_send *s, int64_t mono)
{
    const struct snapshot_claim claim = s->claim;

    if (mono >= after(s->heard_mono, APPLY_WAIT_MS) &&
        claims_withdraw(sh, (size_t)(s - sh->sends))) {
        delegate_report(sh, &claim, SNAPSHOT_BUSY);
        return INT64_MAX;
    }
    if (mono >= after(s->offered_mono, APPLY_POLL_MS)) {
        s->offered_mono = mono;
        atomic_store(&claim.group->snapshot_delegated, true);
        worker_call(sh->store->worker, claim.group);
    }
    return after(s->offered_mono, APPLY_POLL_MS);
}

int64_t delegate_serve(struct snapshots *sh, struct snapshot_send *s, int64_t mono)
{
    const struct snapshot_claim *c = &s->claim;

    ASSERT(c->leader != 0);
    if (c->state == CLAIM_REQUESTED)
        return await_worker(sh, s, mono);
    if (mono >= after(s->reported_mono, REPORT_MS)) {
        s->reported_mono = mono;
        snapshot_send_msg(sh, c->leader,
                          &(struct snapshot_msg){.kind = SNAPSHOT_PROGRESS,
                                                 .group = c->group->number,
                                                 .stream = c->id});
    }
    return after(s->reported_mono, REPORT_MS);
}

static void on_request(struct snapshots *sh, node_id from, const struct snapshot_msg *m)
{
    const struct snapshot_claim request = {.state = CLAIM_REQUESTED,
                                           .group = store_group(sh->store, m->group),
                                           .to = m->to,
                                           .sender = sh->store->o.node,
                                           .slot = m->decided,
                                           .leader = from,
                                           .id = m->stream};
    size_t i;

    if (request.group == NULL || request.to == request.sender)
        return;
    for (i = 0; i < SNAPSHOT_CLAIMS; i++)
        if (sh->sends[i].claim.leader == from && sh->sends[i].claim.id == request.id)
            return; /* a duplicate */
    i = claims_request(sh, &request);
    if (i == SNAPSHOT_CLAIMS)
        delegate_report(sh, &request, SNAPSHOT_BUSY);
    else
        sh->sends[i] =
            (struct snapshot_send){.claim = request, .heard_mono = store_mono(sh->store)};
}

void delegate_on_msg(struct snapshots *sh, node_id from, const struct snapshot_msg *m)
{
    if (m->kind == SNAPSHOT_DELEGATE)
        on_request(sh, from, m);
    else
        on_report(sh, from, m);
}
