/*
 * What nodes say to each other: bundles of items, one for each peer and channel in a round.
 *
 * A bundle: its head (worker_greet.c), then items: u8 kind, u32 length, body.
 */
#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "base/neighbours.h"
#include "base/rpc_batch.h"
#include "base/rpc_types.h"
#include "storage/cluster/clocks.h"
#include "storage/cluster/nodes.h"
#include "storage/cluster/store_version.h"
#include "storage/group/group_int.h"
#include "storage/store_int.h"
#include "storage/worker_int.h"

enum {
    UNKNOWN_NS = 1 * NS_PER_S,   /* before a group that others speak of is made here */
    BUNDLE_MAX = 8 * 1024 * 1024 /* sent before it grows beyond; a larger message goes alone */
};

/* Out. */

static void flush_outbox(struct worker *w, struct outbox *o, enum rpc_channel ch)
{
    struct buf *b = &o->bundle[ch];

    if (b->len == 0)
        return;
    if (w->store->o.hand != NULL)
        w->store->o.hand->send(w->store->o.hand->arg, o->node, ch, RPC_BUNDLE, buf_bytes(b));
    else if (w->store->rpc != NULL)
        rpc_send(w->store->rpc, o->node, ch, RPC_BUNDLE, buf_bytes(b));
    buf_reset(b);
}

struct buf *worker_begin_item(struct worker *w, node_id to, enum rpc_channel ch, enum item kind,
                              size_t room)
{
    struct outbox *o = w->peers, *end = w->peers + w->n_peers;

    while (o < end && o->node != to)
        o++;
    if (o == end)
        return NULL;
    if (o->bundle[ch].len + room > BUNDLE_MAX)
        flush_outbox(w, o, ch);
    if (o->bundle[ch].len == 0)
        greet_begin_bundle(w, o, &o->bundle[ch]);
    buf_put_u8(&o->bundle[ch], (uint8_t)kind);
    buf_put_u32(&o->bundle[ch], 0);
    return &o->bundle[ch];
}

void worker_end_item(struct buf *b, size_t at)
{
    buf_set_u32(b, at - 4, (uint32_t)(b->len - at));
}

void worker_send(struct worker *w, const struct paxos_msg *m)
{
    /* What a laggard catches up with must not delay a vote. */
    enum rpc_channel ch = m->kind == PAXOS_LOG ? RPC_BULK : RPC_CONSENSUS;
    struct buf *b;
    size_t room = 0, at;

    for (size_t i = 0; i < m->n_entries; i++)
        room += m->entries[i].payload.len + 32;
    pthread_mutex_lock(&w->mail_mu);
    b = worker_begin_item(w, m->to, ch, ITEM_PAXOS, room);
    if (b != NULL) {
        at = b->len;
        paxos_msg_encode(b, m);
        worker_end_item(b, at);
        metric_add(w->store->m.messages_out, 1);
    }
    pthread_mutex_unlock(&w->mail_mu);
}

void worker_needs(struct worker *w, node_id node)
{
    if (!cluster_is_large(w->n_peers + w->n_parted))
        return; /* all peers are asked anyway */
    pthread_mutex_lock(&w->mail_mu);
    for (size_t i = 0; i < w->n_peers; i++)
        w->peers[i].is_needed |= w->peers[i].node == node;
    pthread_mutex_unlock(&w->mail_mu);
}

static void send_support(struct worker *w, const struct support_send *send)
{
    struct buf *b = worker_begin_item(w, send->to, RPC_CONSENSUS, ITEM_SUPPORT, 64);
    size_t at;

    if (b == NULL)
        return;
    at = b->len;
    support_msg_encode(b, &send->msg);
    worker_end_item(b, at);
    metric_add(w->store->m.messages_out, 1);
}

/* Nodes without a part in a group find its leader by this. Groups that rest are not spoken of. */
static void send_leads(struct worker *w, node_id to)
{
    for (const struct group *g = NULL;
         (g = registry_next(w->store->groups, g)) != NULL && g->awake;) {
        struct buf *b;

        if (g->up_term == 0 ||
            (b = worker_begin_item(w, to, RPC_CONSENSUS, ITEM_LEADS, 16)) == NULL)
            continue;
        buf_put_u64(b, g->number);
        buf_put_u64(b, g->view.ballot.round);
        worker_end_item(b, b->len - 16);
        metric_add(w->store->m.messages_out, 1);
    }
}

void worker_herald(struct worker *w)
{
    pthread_mutex_lock(&w->mail_mu);
    w->has_new_leader = true;
    pthread_mutex_unlock(&w->mail_mu);
}

static void send_new_leader(struct worker *w)
{
    for (size_t i = 0; w->has_new_leader && i < w->n_peers; i++)
        send_leads(w, w->peers[i].node);
    w->has_new_leader = false;
}

static void send_clocks(struct worker *w)
{
    node_id to;

    while ((to = clocks_next_due(w->clocks)) != 0) {
        struct buf *b = worker_begin_item(w, to, RPC_CONSENSUS, ITEM_CLOCK, 4096);
        size_t at;

        if (b == NULL)
            continue;
        at = b->len;
        clocks_put_report(w->clocks, to, b);
        worker_end_item(b, at);
        metric_add(w->store->m.messages_out, 1);
        send_leads(w, to);
    }
}

static void send_nodes(struct worker *w)
{
    node_id to;

    while ((to = nodes_next_due(w->store->nodes)) != 0) {
        struct buf item = {0};
        struct buf *b;

        nodes_put_item(w->store->nodes, to, &item);
        b = worker_begin_item(w, to, RPC_CONSENSUS, ITEM_NODES, item.len);
        if (b != NULL) {
            size_t at = b->len;

            buf_put(b, item.ptr, item.len);
            worker_end_item(b, at);
            metric_add(w->store->m.messages_out, 1);
            send_leads(w, to); /* it may be new */
        }
        buf_fini(&item);
    }
}

void worker_tell(struct worker *w)
{
    send_new_leader(w);
    greet_tell(w);
    send_clocks(w);
    send_nodes(w);
}

/* Messages first: their way is longer than that of our own write. */
void worker_flush(struct worker *w)
{
    for (size_t i = 0; i < w->n_peers; i++)
        for (int ch = 0; ch < RPC_CHANNELS; ch++)
            flush_outbox(w, &w->peers[i], (enum rpc_channel)ch);
    rpc_batch_flush();
    shard_set_take_writes(&w->shards, &w->batch);
    if (w->batch.n_marks > 0 || w->batch.rows.len > 0)
        logwriter_put(w->store->logwriter, &w->batch);
}

/* In. */

void worker_deliver(void *arg, const struct rpc_msg *msg)
{
    struct worker *w = arg;
    struct arrival a = {.from = msg->from,
                        .mono_ns = msg->received_mono_ns,
                        .theirs = TT_VOID,
                        .payload = msg->payload};
    int64_t mono;

    if (msg->type != RPC_BUNDLE || msg->wants_reply)
        return;
    a.at = store_now_unjudged(w->store, &mono);
    if (msg->has_time)
        a.theirs = (struct tt_interval){msg->earliest, msg->latest};
    if (!inbox_put(&w->inbox, &a))
        metric_add(w->store->m.worker_drops, 1);
}

bool worker_step_support(struct worker *w, struct support_in *in)
{
    struct support_out out;

    in->now = store_now(w->store, &in->mono_ns);
    support_step(w->support, in, &out);
    for (size_t i = 0; i < out.n_send; i++)
        send_support(w, &out.send[i]);
    w->support_wake_mono = out.wake_mono_ns;
    if (out.want_sync && !w->sync_asked) {
        plog_add_mark(&w->batch.rows, ++w->n_marks);
        w->sync_asked = true;
    }
    return out.n_send > 0;
}

/*
 * A leader thinks that this node has a replica, or somebody who wants to lead. Nearly always the split that makes it is about to be applied here; where
 * it was missed, or the node has become a member since, an empty replica asks for a snapshot, and may vote before: LOG has never known the group, so
 * nothing was promised. It never gets the log from its first slot on: no group that comes so has one.
 */
static void on_unknown_group(struct worker *w, const struct paxos_msg *m)
{
    group_id group = m->group;
    const struct group_first first = {0};
    int64_t mono = store_mono(w->store);
    struct err err;
    enum status st;
    size_t i = 0;
    bool over = false;

    while (i < w->n_unknown && w->unknown[i].group != group)
        i++;
    if (i == UNKNOWN_MAX)
        return;
    if (i == w->n_unknown)
        w->unknown[w->n_unknown++] = (struct unknown){.group = group, .since_mono = mono};
    w->unknown[i].last = *m;
    w->unknown[i].last.entries = NULL;
    w->unknown[i].last.n_entries = 0;
    if (mono - w->unknown[i].since_mono < UNKNOWN_NS)
        return;
    w->unknown[i] = w->unknown[--w->n_unknown];
    st = tablet_is_over(w->store->engine, group, &over, &err);
    if (st == ST_OK && !over)
        st = store_make_group(w->store, group, &first, &err);
    if (st != ST_OK && !store_is_disk_full(st, &err)) /* then later, when there is room */
        store_fatal(w->store, &err);
}

static void hear(struct group *g, const struct paxos_msg *m)
{
    if (atomic_load(&g->over))
        return;               /* others will hear of it by the log that took it in */
    group_note_vouched(g, m); /* K10: at once, because the next bundle may be of a new start */
    shard_post(g, m);
}

/* Answers the candidate or leader of a tablet as soon as its split is applied here. Otherwise a
 * node that missed a chain of splits would wait for one retry per split. */
void worker_hear_again(struct worker *w)
{
    size_t kept = 0, n = w->n_unknown;

    for (size_t i = 0; i < n; i++) {
        struct group *g = store_group(w->store, w->unknown[i].group);

        if (g == NULL)
            w->unknown[kept++] = w->unknown[i];
        else
            hear(g, &w->unknown[i].last);
    }
    w->n_unknown = kept;
}

static bool on_paxos_item(struct worker *w, const struct arrival *a, struct rd *r)
{
    struct paxos_msg m;
    struct group *g;

    if (!paxos_msg_decode(r, &m, w->entries, PAXOS_MSG_ENTRIES_MAX) || rd_left(r) != 0)
        return false;
    if (m.from != a->from || m.to != w->store->o.node)
        return false;
    m.mono_ns = a->mono_ns;
    g = store_group(w->store, m.group);
    if (g != NULL)
        hear(g, &m);
    else if (m.kind == PAXOS_ACCEPT || m.kind == PAXOS_ASK)
        on_unknown_group(w, &m);
    return true;
}

static bool on_support_item(struct worker *w, const struct arrival *a, struct rd *r)
{
    struct support_in in = {.kind = SUPPORT_IN_MESSAGE};

    if (!support_msg_decode(r, &in.msg) || rd_left(r) != 0 || in.msg.from != a->from)
        return false;
    worker_step_support(w, &in);
    w->support_moved = true;
    return true;
}

static bool on_leads_item(struct worker *w, const struct arrival *a, struct rd *r)
{
    struct group *g = store_group(w->store, rd_u64(r));
    struct ballot ballot = {.round = rd_u64(r), .node = a->from};

    if (r->bad || rd_left(r) != 0)
        return false;
    if (g != NULL)
        group_hear_leader(g, ballot);
    return true;
}

/* U5: nothing that a peer sends is stored before the store has recorded that peer's version. */
static bool has_peers_version(struct store *s)
{
    struct err err;
    enum status st = store_version_catch_up(s->version, &err);

    if (st == ST_FATAL)
        store_fatal(s, &err);
    return st == ST_OK && store_version_admits_replicas(s->version);
}

bool worker_on_bundle(struct worker *w, const struct arrival *a)
{
    struct rd r = rd_of(a->payload);

    if (!MUTATED(entries_before_version) && !has_peers_version(w->store))
        return true;
    switch (greet_judge(w, a, &r)) {
    case GREET_HEAR:
        break;
    case GREET_IGNORE:
        return true;
    case GREET_MALFORMED:
        return false;
    }
    while (rd_left(&r) > 0) {
        uint8_t kind = rd_u8(&r);
        struct bytes body = rd_raw(&r, rd_u32(&r));
        struct rd item = rd_of(body);
        bool good = false;

        if (r.bad)
            return false;
        metric_add(w->store->m.messages_in, 1);
        if (kind == ITEM_PAXOS)
            good = on_paxos_item(w, a, &item);
        else if (kind == ITEM_SUPPORT)
            good = on_support_item(w, a, &item);
        else if (kind == ITEM_CLOCK)
            good = clocks_on_report(w->clocks, a->from, a->at, a->mono_ns, &item);
        else if (kind == ITEM_STRANGER)
            good = greet_on_refusal(w, a, &item);
        else if (kind == ITEM_START) {
            greet_again(w, a->from);
            good = true;
        } else if (kind == ITEM_LEADS)
            good = on_leads_item(w, a, &item);
        else if (kind == ITEM_NODES)
            good = nodes_on_item(w->store->nodes, a->from, &item);
        if (!good)
            return false;
    }
    return true;
}

void worker_take_inbox(struct worker *w)
{
    struct arrival a;

    inbox_take(&w->inbox);
    while (inbox_next(&w->inbox, &a)) {
        clocks_heard(w->clocks, a.from, a.theirs, a.at, a.mono_ns);
        if (!worker_on_bundle(w, &a))
            log_event(w->store->o.log, LOG_WARN, "store.malformed", "from=%u bytes=%zu", a.from,
                      a.payload.len);
    }
}
