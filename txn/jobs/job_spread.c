/* The task of a spread job: it assigns the pieces to nodes, and saves their progress. */
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"
#include "base/version.h"
#include "txn/admin/tablet_list.h"
#include "txn/admin/version.h"
#include "txn/jobs/job_piece_list.h"
#include "txn/jobs/job_pieces_int.h"

enum {
    /* Only the first pieces of the list are assigned. That bounds the size of the job's row. */
    WINDOW_PIECES = 2048,
    WINDOW_KEY_BYTES = 256 * 1024,
    NODE_PIECES_MAX = 128, /* in one assignment */
    LOCATION_S = 60, /* after that, the leader of a piece that has not started is found again */
    REPLY_MS = 5 * PIECE_POLL_MS,
    PAUSE_MS = 200 /* after a node has failed, or a piece was interrupted */
};

struct spread_node {
    node_id node;
    bool is_called;     /* an assignment is in flight */
    int64_t pause_mono; /* it gets none before */
    char status[256];   /* why it or one of its pieces does not advance */
    /* The next assignment. */
    struct buf request;
    size_t n_pieces;
};

struct job_spread {
    struct piece_list list;
    uint64_t run, n_ids;
    struct job_calls *calls; /* owned */
    ARRAY_OF(struct spread_node)
    char status[256]; /* why some pieces have no node */
};

tstamp job_slice_earliest(const struct job_slice *s)
{
    return s->task->earliest;
}

bool job_is_spread(const struct job_slice *s)
{
    return s->task->spread != NULL || (s->job.at.len > 0 && s->job.at.ptr[0] == JOB_SPREAD_FORMAT);
}

bool job_may_spread(const struct job_slice *s)
{
    const struct jobs *j = s->task->jobs;

    return j->piece_host != NULL && s->task->piece == NULL && s->job.at.len == 0 &&
           s->task->scratch == NULL &&
           version_allows(txn_cluster_version(j->o.space), FEATURE_HEADS);
}

void job_spread_free(struct job_spread *spread)
{
    if (spread == NULL)
        return;
    job_calls_free(spread->calls);
    for (size_t i = 0; i < spread->n; i++)
        buf_fini(&spread->items[i].request);
    ARRAY_FINI(spread);
    piece_list_fini(&spread->list);
    free(spread);
}

static void end_spread(struct job_task *task)
{
    job_spread_free(task->spread);
    task->spread = NULL;
}

/* Continues from the job's row, unless that is for other keys. */
static enum status begin_spread(struct job_slice *s, struct key_span keys, struct err *err)
{
    struct jobs *j = s->task->jobs;
    struct job_spread *spread;
    struct piece_list list = {0};

    if (j->piece_host == NULL)
        return err_set(err, ST_RETRY, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "node %u cannot run the pieces of a job", j->o.node);
    if (s->job.at.len > 0 && !piece_list_decode(s->job.at, &list)) {
        piece_list_fini(&list);
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                       "job %llu has a malformed list of pieces", (unsigned long long)s->job.id);
    }
    if (s->job.at.len == 0 || !piece_list_has_keys(&list, keys)) {
        piece_list_fini(&list);
        piece_list_init(&list, keys);
    }
    s->task->spread = spread = xcalloc(1, sizeof *spread);
    spread->list = list;
    spread->run = (j->o.incarnation << 32) + atomic_fetch_add(&j->n_spreads, 1);
    spread->calls = job_calls_new(piece_host_rpc(j));
    return ST_OK;
}

/* Returns the first piece after the window, or NULL. */
static const struct piece *window_end(const struct piece_list *l)
{
    const struct piece *p = l->first;

    for (size_t n = 0, bytes = 0; p != NULL && n < WINDOW_PIECES && bytes < WINDOW_KEY_BYTES; n++) {
        bytes += p->start.len + p->end.len;
        p = p->next;
    }
    return p;
}

/* Finding leaders */

static bool needs_leader(const struct piece *p, int64_t now)
{
    return p->located_mono == 0 ||
           (!p->is_started && now - p->located_mono > LOCATION_S * (int64_t)NS_PER_S);
}

/* A piece that has begun is not cut, because its position belongs to the kind. One that stays on
 * its node keeps its id, and so whatever its task holds in memory. */
static void assign(struct job_spread *spread, struct piece *p, const struct txn_tablet *tablet,
                   int64_t now)
{
    if (p->at.len == 0 && !p->is_started && key_end_below(tablet->end, buf_bytes(&p->end))) {
        piece_cut(p, tablet->end);
        p->node = 0; /* the node may have started it with all its keys */
    }
    if (p->node != tablet->leader) {
        p->node = tablet->leader;
        p->id = ++spread->n_ids;
        p->is_started = false;
    }
    p->located_mono = now;
}

static enum status find_leaders(struct job_slice *s, struct err *err)
{
    const struct txn_patience how = {jobs_slice_deadline(s->task->jobs), s->stop};
    struct job_spread *spread = s->task->spread;
    const struct piece *end = window_end(&spread->list);
    struct key_spans spans = {0};
    struct txn_tablets tablets;
    int64_t now = mono_now();
    struct arena mem;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    for (const struct piece *p = spread->list.first; p != end; p = p->next)
        if (needs_leader(p, now))
            *ARRAY_PUSH(&spans) = piece_span(p);
    if (spans.n == 0)
        goto out;
    TRY(txn_tablets_of_spans(s->task->jobs->o.space, spans.items, spans.n, &how, &mem, &tablets,
                             err));
    for (struct piece *p = spread->list.first; p != end; p = p->next) {
        size_t i = txn_tablets_find(&tablets, buf_bytes(&p->start));

        if (!needs_leader(p, now))
            continue;
        ASSERT(i < tablets.n);
        assign(spread, p, &tablets.items[i], now);
    }
out:
    ARRAY_FINI(&spans);
    arena_fini(&mem);
    return st;
}

/* Assignments */

static struct spread_node *node_of(struct job_spread *spread, node_id node)
{
    for (size_t i = 0; i < spread->n; i++)
        if (spread->items[i].node == node)
            return &spread->items[i];
    *ARRAY_PUSH(spread) = (struct spread_node){.node = node};
    return &spread->items[spread->n - 1];
}

static void begin_request(const struct job_slice *s, struct bytes final_at, struct buf *out)
{
    struct job job = s->job;
    struct buf row = {0};

    job.at = bytes_of(NULL, 0);
    job.waits_for = "";
    job_encode(&row, &job);
    buf_reset(out);
    buf_put_u8(out, ASSIGNMENT_FORMAT);
    buf_put_u32(out, s->task->jobs->o.node);
    buf_put_u64(out, s->task->spread->run);
    buf_put_u64(out, job.id);
    buf_put_bytes(out, buf_bytes(&row));
    buf_put_bytes(out, final_at);
    buf_fini(&row);
}

static void send_assignments(const struct job_slice *s, struct bytes final_at)
{
    struct job_spread *spread = s->task->spread;
    const struct piece *end = window_end(&spread->list);
    int64_t now = mono_now();

    for (const struct piece *p = spread->list.first; p != end; p = p->next) {
        struct spread_node *n = p->node != 0 ? node_of(spread, p->node) : NULL;

        if (n == NULL || n->is_called || now < n->pause_mono || n->n_pieces == NODE_PIECES_MAX)
            continue;
        if (n->n_pieces++ == 0)
            begin_request(s, final_at, &n->request);
        buf_put_u64(&n->request, p->id);
        key_span_put(&n->request, piece_span(p));
        buf_put_bytes(&n->request, buf_bytes(&p->at));
        buf_put_varint(&n->request, p->n_done);
    }
    for (struct spread_node *n = spread->items; n < spread->items + spread->n; n++) {
        if (n->n_pieces > 0)
            job_calls_send(spread->calls, n->node, buf_bytes(&n->request),
                           REPLY_MS * (int64_t)NS_PER_MS + jobs_lease_ns(s->task->jobs) / 4);
        else if (!n->is_called && now >= n->pause_mono)
            n->status[0] = '\0'; /* it has no pieces left */
        n->is_called |= n->n_pieces > 0;
        n->n_pieces = 0;
    }
}

/* Replies */

/* Returns the place in the list of the piece with that assignment, or NULL. */
static struct piece **find_piece(struct piece_list *l, node_id node, uint64_t id)
{
    const struct piece *end = window_end(l);

    for (struct piece **place = &l->first; *place != end; place = &(*place)->next)
        if ((*place)->node == node && (*place)->id == id)
            return place;
    return NULL;
}

/* Takes the state of one piece from a reply. Returns the piece's error if it has failed. */
static enum status take_report(struct job_spread *spread, struct spread_node *n, struct rd *in,
                               struct bytes final_at, struct arena *mem, struct err *err)
{
    struct piece **place = find_piece(&spread->list, n->node, rd_u64(in)), *p;
    bool is_over = rd_u8(in) != 0;
    struct bytes row = rd_bytes(in), status = rd_bytes(in);
    struct job job;
    enum status st;

    TRY(job_decode(row, mem, &job, err));
    if (place == NULL)
        return ST_OK;
    if (job.state == JOB_FAILED) {
        *err = job.error;
        return err->st = ST_REJECT;
    }
    p = *place;
    p->is_started = true;
    p->n_done = job.n_done;
    buf_assign(&p->at, job.at);
    if (n->status[0] == '\0' && status.len > 0)
        (void)snprintf(n->status, sizeof n->status, "%.*s", (int)status.len,
                       (const char *)status.ptr);
    if (bytes_eq(job.at, final_at)) {
        piece_list_end(&spread->list, place);
    } else if (is_over) { /* J4: a new task continues from what was reported */
        p->node = 0;
        p->located_mono = 0;
        p->is_started = false;
        n->pause_mono = mono_now() + PAUSE_MS * (int64_t)NS_PER_MS;
    }
out:
    return st;
}

/* The pieces of a node that fails go to the leaders of their tablets, which it may still be. */
static void note_failure(struct job_spread *spread, struct spread_node *n, const struct err *why)
{
    (void)snprintf(n->status, sizeof n->status, "%s", why->msg);
    n->pause_mono = mono_now() + PAUSE_MS * (int64_t)NS_PER_MS;
    for (struct piece *p = spread->list.first; p != NULL; p = p->next)
        if (p->node == n->node)
            p->located_mono = 0;
}

static enum status take_reply(struct job_slice *s, struct bytes final_at, struct err *err)
{
    struct job_spread *spread = s->task->spread;
    struct job_reply reply;
    struct spread_node *n;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(job_calls_next(spread->calls, s->stop, &mem, &reply, err));
    n = node_of(spread, reply.node);
    n->is_called = false;
    n->status[0] = '\0';
    if (reply.st != ST_OK) {
        note_failure(spread, n, &reply.err);
        goto out;
    }
    for (struct rd in = rd_of(reply.payload); rd_left(&in) > 0 && !in.bad;)
        TRY(take_report(spread, n, &in, final_at, &mem, err));
out:
    arena_fini(&mem);
    return st;
}

/* Slices */

static enum status direct(struct job_slice *s, struct bytes final_at, struct err *err)
{
    struct job_spread *spread = s->task->spread;
    /* The save that follows replaces a renewal of the job's lease. */
    int64_t until = mono_now() + s->task->jobs->o.lease_ns / 5 * 19 / 20;
    enum status st = ST_OK;
    struct err why;

    spread->status[0] = '\0';
    while (spread->list.first != NULL && mono_now() < until) {
        int64_t soon;

        TRY(job_task_check(s->task, err));
        if (spread->status[0] == '\0' && find_leaders(s, &why) != ST_OK)
            (void)snprintf(spread->status, sizeof spread->status, "%s", why.msg);
        send_assignments(s, final_at);
        soon = mono_now() + PAUSE_MS * (int64_t)NS_PER_MS;
        for (int64_t wait = soon < until ? soon : until;
             job_calls_await(spread->calls, s->stop, wait); wait = 0)
            TRY(take_reply(s, final_at, err));
    }
out:
    return st;
}

static const char *status_of(const struct job_spread *spread)
{
    for (size_t i = 0; i < spread->n && spread->list.first != NULL; i++)
        if (spread->items[i].status[0] != '\0')
            return spread->items[i].status;
    return spread->status;
}

static enum status save(struct job_slice *s, struct bytes final_at, struct err *err)
{
    const struct job_spread *spread = s->task->spread;
    struct buf at = {0};

    if (spread->list.first != NULL)
        piece_list_encode(&spread->list, &at);
    else
        buf_assign(&at, final_at);
    s->job.at = buf_finish_bytes(&at, s->mem);
    s->job.n_done = piece_list_count_done(&spread->list);
    s->job.waits_for = arena_strdup(s->mem, status_of(spread));
    s->deadline_mono_ns = jobs_slice_deadline(s->task->jobs);
    return job_save_alone(s, err);
}

enum status job_spread_step(struct job_slice *s, struct key_span keys, struct bytes final_at,
                            struct err *err)
{
    struct job_task *task = s->task;
    enum status st;

    ASSERT(task->piece == NULL && final_at.len > 0 && !key_span_is_empty(keys));
    if (task->spread != NULL && !piece_list_has_keys(&task->spread->list, keys))
        end_spread(task);
    if (task->spread == NULL)
        TRY(begin_spread(s, keys, err));
    st = direct(s, final_at, err);
    if (st != ST_OK) {
        end_spread(task);
        /* A piece that fails for a lock has already waited for the job's whole lock timeout. */
        task->blocked_mono = mono_now() - s->job.lock_timeout_ns;
        return st;
    }
    TRY(save(s, final_at, err));
    if (task->spread->list.first == NULL)
        end_spread(task);
out:
    return st;
}
