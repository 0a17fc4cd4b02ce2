/*
 * The sender of a snapshot. A FETCH acknowledges the chunks before the one that it names. The sender
 * keeps a window of later chunks in flight, so that a distant receiver gets more than one for each
 * round trip. A repeated FETCH means that some were lost, and the window is sent again (go-back-N).
 */
#include "base/check.h"
#include "storage/group/group_int.h"
#include "storage/snapshot/snapshot_shell_int.h"

enum {
    OFFER_AGAIN_NS = 500 * NS_PER_MS,
    QUIET_NS = 2 * NS_PER_S, /* a receiver that is silent so long has perhaps begun a new life */
    PAUSE_NS = 1 * NS_PER_S, /* after a stream failed, before the next one to that node */
    WINDOWS_PER_S = 16,      /* the full rate is reached up to a round trip of 62 ms */
    WINDOW_BYTES_MAX = 4 * 1024 * 1024
};

/* How long the receiver may be silent: it comes back after a broken connection. */
static const int64_t offer_max_ns = 5LL * NS_PER_S, silence_max_ns = 30LL * NS_PER_S;

static void say(struct snapshots *sh, const struct snapshot_send *s, const char *event,
                const char *why)
{
    log_event(sh->store->o.log, LOG_INFO, event, "group=%llu to=%u slot=%llu%s%s",
              (unsigned long long)s->claim.group->number, s->claim.to,
              (unsigned long long)snapshot_reader_head(s->claim.reader)->slot,
              why != NULL ? " why=" : "", why != NULL ? why : "");
}

static void free_stream(struct snapshot_send *s)
{
    for (size_t i = 0; i < s->window.n; i++)
        buf_fini(&s->window.items[i]);
    ARRAY_FINI(&s->window);
    snapshot_reader_free(s->claim.reader);
    s->claim.reader = NULL;
}

void send_stop(struct snapshots *sh)
{
    for (size_t i = 0; i < SNAPSHOT_CLAIMS; i++)
        free_stream(&sh->sends[i]);
}

static void end(struct snapshots *sh, struct snapshot_send *s, const char *why,
                enum snapshot_end how)
{
    const struct snapshot_claim *c = &s->claim;
    bool done = how == SNAPSHOT_DONE;

    say(sh, s, "snapshot.sent", why);
    metric_add(sh->store->m.snapshots_sent, done);
    /* It failed, or Paxos has yet to hear that it did not. A node that refuses one group's may need another's first: that of a
     * tablet which has not applied its split there, and still holds these keys. */
    claims_pause(sh, (struct snapshot_pause){c->to,
                                             done || how == SNAPSHOT_REFUSED ? c->group->number : 0,
                                             false, store_mono(sh->store) + PAUSE_NS});
    if (c->leader != 0)
        delegate_report(sh, c, how);
    free_stream(s);
    claims_release(sh, (size_t)(s - sh->sends), how);
}

static void offer(struct snapshots *sh, struct snapshot_send *s, int64_t mono)
{
    const struct snapshot_claim *c = &s->claim;
    struct snapshot_msg m = {.kind = c->leader != 0 ? SNAPSHOT_DELEGATED_OFFER : SNAPSHOT_OFFER,
                             .group = c->group->number,
                             .stream = s->stream,
                             .decided = c->slot,
                             .head = *snapshot_reader_head(c->reader)};

    ASSERT(m.head.slot >= c->slot); /* N8 */
    s->offered_mono = mono;
    snapshot_send_msg(sh, c->to, &m);
}

/* A receiver that knows the stream already takes no notice; one that restarted asks for the first chunk again, and
 * a new stream begins. */
static int64_t offer_at(const struct snapshot_send *s)
{
    int64_t quiet = s->heard_mono + QUIET_NS, again = s->offered_mono + OFFER_AGAIN_NS;

    if (!s->is_answered)
        return again;
    return quiet > again ? quiet : again;
}

static bool has_chunk_to_send(const struct snapshots *sh, const struct snapshot_send *s)
{
    uint64_t limit = sh->store->o.snapshot_bytes_per_s / WINDOWS_PER_S, bytes = 0;

    if (s->next == 0 || s->next < s->first + s->window.n)
        return s->next != 0;
    for (size_t i = 0; i < s->window.n; i++)
        bytes += s->window.items[i].len;
    return !s->has_last && (bytes == 0 || (bytes < limit && bytes < WINDOW_BYTES_MAX));
}

/* N10. After a split or merge, some of the rows belong to another replica on this node. */
static bool are_rows_intact(struct snapshots *sh, const struct snapshot_claim *c)
{
    const struct snapshot_head *head = snapshot_reader_head(c->reader);
    struct tablet *t = c->group->tablet;

    return head->witness ||
           (tablet_same_epoch(t, c->epoch) &&
            (atomic_load(&sh->n_clears) == c->n_clears || range_eq(tablet_range(t), &head->range)));
}

/* Appends chunk s->next to the window. ST_NOTFOUND: the snapshot cannot be read. */
static enum status read_chunk(struct snapshots *sh, struct snapshot_send *s, struct err *err)
{
    struct snapshot_limits limits = {.max_ns = sh->store->o.hand != NULL ? -1 : 0};
    struct snapshot_msg m = {
        .kind = SNAPSHOT_CHUNK, .group = s->claim.group->number, .stream = s->stream};
    struct buf encoded = {0};
    enum status st;

    TRY(snapshot_read(s->claim.reader, s->next, &limits, &m.chunk, err));
    if (!are_rows_intact(sh, &s->claim))
        return ST_NOTFOUND;
    snapshot_msg_encode(&encoded, &m);
    *ARRAY_PUSH(&s->window) = encoded;
    s->has_last = m.chunk.last;
    if (s->has_last)
        claims_release_lane(sh, (size_t)(s - sh->sends));
out:
    return st;
}

static void end_as_lost(struct snapshots *sh, struct snapshot_send *s)
{
    snapshot_send_end(sh, s->claim.to, s->claim.group->number, s->stream, SNAPSHOT_GONE);
    end(sh, s, "lost", SNAPSHOT_GONE);
}

/* The pace is kept over all streams of a lane: a chunk that has left moves the time of the next. */
static void send_chunk(struct snapshots *sh, struct snapshot_send *s, int64_t mono)
{
    int64_t *lane_mono = &sh->lane_mono[s->claim.lane];
    struct bytes message;
    struct err err;
    enum status st = s->next < s->first + s->window.n ? ST_OK : read_chunk(sh, s, &err);

    if (st == ST_NOTFOUND)
        end_as_lost(sh, s);
    else if (st != ST_OK && st != ST_RETRY)
        store_fatal(sh->store, &err);
    if (st != ST_OK) {
        *lane_mono = mono + NS_PER_MS;
        return;
    }
    message = buf_bytes(&s->window.items[s->next++ - s->first]);
    snapshot_send_encoded(sh, s->claim.to, message);
    metric_add(sh->store->m.snapshot_bytes, (int64_t)message.len);
    *lane_mono =
        (*lane_mono > mono ? *lane_mono : mono) +
        (int64_t)((double)message.len * NS_PER_S / (double)sh->store->o.snapshot_bytes_per_s);
}

static int64_t stream_round(struct snapshots *sh, struct snapshot_send *s, int64_t mono)
{
    if (mono - s->heard_mono > (s->is_answered ? silence_max_ns : offer_max_ns)) {
        end(sh, s, "silence", SNAPSHOT_FAILED);
        return INT64_MAX;
    }
    if (has_chunk_to_send(sh, s) && mono >= sh->lane_mono[s->claim.lane])
        send_chunk(sh, s, mono);
    if (s->claim.state == CLAIM_FREE)
        return INT64_MAX;
    if (has_chunk_to_send(sh, s))
        return sh->lane_mono[s->claim.lane];
    if (mono >= offer_at(s))
        offer(sh, s, mono);
    return offer_at(s);
}

static void start(struct snapshots *sh, struct snapshot_send *s, int64_t mono)
{
    s->claim.state = CLAIM_STARTED;
    if (s->claim.reader == NULL) { /* the worker has declined it */
        delegate_report(sh, &s->claim, SNAPSHOT_FAILED);
        claims_release(sh, (size_t)(s - sh->sends), SNAPSHOT_FAILED);
        return;
    }
    s->stream = ++sh->n_streams;
    s->first = 1;
    s->heard_mono = mono;
    say(sh, s, "snapshot.offer", NULL);
    offer(sh, s, mono);
}

static int64_t claim_round(struct snapshots *sh, struct snapshot_send *s, int64_t mono)
{
    int64_t wake = INT64_MAX;

    if (s->claim.sender != sh->store->o.node)
        return delegate_watch(sh, s, mono);
    if (s->claim.state == CLAIM_READY)
        start(sh, s, mono);
    if (s->claim.leader != 0)
        wake = delegate_serve(sh, s, mono);
    if (s->claim.state == CLAIM_STARTED)
        wake = snapshot_earlier(wake, stream_round(sh, s, mono));
    return wake;
}

int64_t send_round(struct snapshots *sh, int64_t mono)
{
    int64_t wake = INT64_MAX;

    claims_round(sh, mono);
    claims_take_ready(sh);
    for (size_t i = 0; i < SNAPSHOT_CLAIMS; i++)
        if (sh->sends[i].claim.state != CLAIM_FREE)
            wake = snapshot_earlier(wake, claim_round(sh, &sh->sends[i], mono));
    return wake;
}

/* Messages. */

static bool is_stream_to(const struct snapshot_send *s, node_id to)
{
    return s->stream != 0 && s->claim.to == to;
}

/* A replica whose tablet is not usable wants to begin anew. */
static void on_ask(struct snapshots *sh, node_id from, const struct snapshot_msg *m)
{
    struct group *g = store_group(sh->store, m->group);

    if (g == NULL)
        return;
    for (size_t i = 0; i < SNAPSHOT_CLAIMS; i++) {
        struct snapshot_send *s = &sh->sends[i];

        if (is_stream_to(s, from) && s->claim.group == g && s->is_answered)
            end(sh, s, "asked anew", SNAPSHOT_FAILED);
    }
    atomic_store(&g->snapshot_asked, from);
    worker_call(sh->store->worker, g);
}

static void on_fetch(struct snapshots *sh, struct snapshot_send *s, uint64_t seq)
{
    if (seq > 1 && seq < s->first) /* a later one has overtaken it */
        return;
    if (seq < s->first || seq > s->first + s->window.n ||
        (s->has_last && seq == s->first + s->window.n)) {
        end_as_lost(sh, s);
        return;
    }
    s->is_answered = true;
    s->heard_mono = store_mono(sh->store);
    if (seq == s->first || seq > s->next)
        s->next = seq;
    for (; s->first < seq; s->first++) {
        buf_fini(&s->window.items[0]);
        ARRAY_REMOVE(&s->window, 0);
    }
}

void send_on_msg(struct snapshots *sh, node_id from, const struct snapshot_msg *m)
{
    struct snapshot_send *s = NULL;

    if (m->kind == SNAPSHOT_ASK) {
        on_ask(sh, from, m);
        return;
    }
    for (size_t i = 0; i < SNAPSHOT_CLAIMS; i++)
        if (is_stream_to(&sh->sends[i], from) && sh->sends[i].stream == m->stream)
            s = &sh->sends[i];
    if (s != NULL && m->kind == SNAPSHOT_END)
        end(sh, s, snapshot_end_name(m->why), m->why);
    else if (s != NULL)
        on_fetch(sh, s, m->seq);
    else if (m->kind == SNAPSHOT_FETCH)
        snapshot_send_end(sh, from, m->group, m->stream, SNAPSHOT_GONE);
}
