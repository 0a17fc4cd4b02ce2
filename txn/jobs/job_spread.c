/* The task of a spread job: it assigns the pieces to nodes, and saves their progress. */
#include "txn/jobs/job_spread.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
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
    JOINED_BYTES = 1024 * 1024, /* small tablets share a piece up to this size and number */
    JOINED_TABLETS = 64,
    NODE_PIECES_MAX = 128, /* in one assignment */
    LOCATION_S = 60, /* after that, the leader of a piece that has not started is found again */
    REPLY_MS = 5 * PIECE_POLL_MS,
    PAUSE_MS = 200,      /* after a node has failed, or a piece was interrupted */
    FIND_PAUSE_MS = 1000 /* after the leaders could not be found */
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
    struct job_task *task;
    struct buf head; /* of every assignment */
    struct buf final_at;
    void (*take_result)(void *arg, struct bytes result);
    void *arg;
    bool joins_small;
    struct piece_list list;
    uint64_t run, n_ids;
    struct job_calls *calls; /* owned */
    ARRAY_OF(struct spread_node)
    char status[256];  /* why some pieces have no node */
    int64_t find_mono; /* no leader is sought before */
};

tstamp job_slice_earliest(const struct job_slice *s)
{
    return s->task->earliest;
}

bool job_is_spread(const struct job_slice *s)
{
    return s->task->spread != NULL || (s->job.at.len > 0 && s->job.at.ptr[0] == JOB_SPREAD_FORMAT);
}

bool job_can_spread(const struct job_task *task)
{
    const struct jobs *j = task->jobs;

    return j->piece_host != NULL && task->piece == NULL &&
           (version_allows(txn_cluster_version(j->o.space), FEATURE_HEADS) ||
            MUTATED(pieces_before_finalization));
}

bool job_may_spread(const struct job_slice *s)
{
    return job_can_spread(s->task) && s->job.at.len == 0 && s->task->scratch == NULL;
}

static void send_to(struct job_spread *spread, node_id node, struct bytes assignment)
{
    job_calls_send(spread->calls, node, assignment,
                   REPLY_MS * (int64_t)NS_PER_MS + jobs_lease_ns(spread->task->jobs) / 4);
}

void job_spread_free(struct job_spread *spread)
{
    if (spread == NULL)
        return;
    for (size_t i = 0; i < spread->n; i++) {
        /* A cancellation does not reach the pieces of a node that has already replied. */
        if (spread->list.first != NULL)
            send_to(spread, spread->items[i].node, buf_bytes(&spread->head));
        buf_fini(&spread->items[i].request);
    }
    job_calls_free(spread->calls);
    ARRAY_FINI(spread);
    piece_list_fini(&spread->list);
    buf_fini(&spread->head);
    buf_fini(&spread->final_at);
    free(spread);
}

static void encode_head(struct job_spread *spread, const struct job_spread_order *order)
{
    struct job job = spread->task->s.job;
    struct buf row = {0};

    job.kind = order->kind;
    job.args = order->args;
    job.at = bytes_of(NULL, 0);
    job.waits_for = "";
    err_clear(&job.error);
    job_encode(&row, &job);
    buf_put_u8(&spread->head, ASSIGNMENT_FORMAT);
    buf_put_u32(&spread->head, spread->task->jobs->o.node);
    buf_put_u64(&spread->head, spread->run);
    buf_put_u64(&spread->head, job.id);
    buf_put_bytes(&spread->head, buf_bytes(&row));
    buf_put_bytes(&spread->head, order->final_at);
    buf_fini(&row);
}

enum status job_spread_open(struct job_task *task, const struct job_spread_order *order,
                            struct job_spread **out, struct err *err)
{
    struct jobs *j = task->jobs;
    struct job_spread *spread;
    struct piece_list list = {0};

    ASSERT(task->piece == NULL && order->final_at.len > 0 && !key_span_is_empty(order->keys));
    if (j->piece_host == NULL)
        return err_set(err, ST_RETRY, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "node %u cannot run the pieces of a job", j->o.node);
    if (order->saved.len > 0 && !piece_list_decode(order->saved, &list)) {
        piece_list_fini(&list);
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                       "job %llu has a malformed list of pieces", (unsigned long long)task->id);
    }
    if (order->saved.len == 0 || !piece_list_has_keys(&list, order->keys)) {
        piece_list_fini(&list);
        piece_list_init(&list, order->keys);
    }
    *out = spread = xcalloc(1, sizeof *spread);
    spread->task = task;
    spread->take_result = order->take_result;
    spread->arg = order->arg;
    spread->joins_small = order->joins_small;
    spread->list = list;
    spread->run = (j->o.incarnation << 32) + atomic_fetch_add(&j->n_spreads, 1);
    spread->calls = job_calls_new(piece_host_rpc(j));
    buf_assign(&spread->final_at, order->final_at);
    encode_head(spread, order);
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

/* Returns the last tablet of a piece that begins in tablet i. A piece costs a thread, a report and
 * a few commits, which is more than the rows of a small tablet do. */
static const struct txn_tablet *last_of_piece(const struct job_spread *spread,
                                              const struct txn_tablets *all, size_t i)
{
    const struct txn_tablet *first = &all->items[i], *t = first;
    uint64_t bytes = t->bytes;

    while (spread->joins_small && t + 1 < all->items + all->n && t + 1 - first < JOINED_TABLETS &&
           t[0].measured && t[1].measured && t[1].leader == first->leader &&
           bytes_eq(t[0].end, t[1].start) && bytes + t[1].bytes <= JOINED_BYTES)
        bytes += (++t)->bytes;
    return t;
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

static enum status find_leaders(struct job_spread *spread, struct err *err)
{
    struct jobs *j = spread->task->jobs;
    const struct txn_patience how = {jobs_slice_deadline(j), &spread->task->stop};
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
    TRY(txn_tablets_of_spans(j->o.space, spans.items, spans.n, &how, &mem, &tablets, err));
    for (struct piece *p = spread->list.first; p != end; p = p->next) {
        size_t i = txn_tablets_find(&tablets, buf_bytes(&p->start));

        if (!needs_leader(p, now))
            continue;
        ASSERT(i < tablets.n);
        assign(spread, p, last_of_piece(spread, &tablets, i), now);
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

static void send_assignments(struct job_spread *spread)
{
    const struct piece *end = window_end(&spread->list);
    int64_t now = mono_now();

    for (const struct piece *p = spread->list.first; p != end; p = p->next) {
        struct spread_node *n = p->node != 0 ? node_of(spread, p->node) : NULL;

        if (n == NULL || n->is_called || now < n->pause_mono || n->n_pieces == NODE_PIECES_MAX)
            continue;
        if (n->n_pieces++ == 0)
            buf_assign(&n->request, buf_bytes(&spread->head));
        buf_put_u64(&n->request, p->id);
        key_span_put(&n->request, piece_span(p));
        buf_put_bytes(&n->request, buf_bytes(&p->at));
        buf_put_varint(&n->request, p->n_done);
    }
    for (struct spread_node *n = spread->items; n < spread->items + spread->n; n++) {
        if (n->n_pieces > 0)
            send_to(spread, n->node, buf_bytes(&n->request));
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
                               struct arena *mem, struct err *err)
{
    const struct bytes final_at = buf_bytes(&spread->final_at);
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
    if (bytes_starts(job.at, final_at)) {
        if (spread->take_result != NULL)
            spread->take_result(spread->arg,
                                bytes_of(job.at.ptr + final_at.len, job.at.len - final_at.len));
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

static enum status take_reply(struct job_spread *spread, struct err *err)
{
    struct job_reply reply;
    struct spread_node *n;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(job_calls_next(spread->calls, &spread->task->stop, &mem, &reply, err));
    n = node_of(spread, reply.node);
    n->is_called = false;
    n->status[0] = '\0';
    if (reply.st != ST_OK) {
        note_failure(spread, n, &reply.err);
        goto out;
    }
    for (struct rd in = rd_of(reply.payload); rd_left(&in) > 0 && !in.bad;)
        TRY(take_report(spread, n, &in, &mem, err));
out:
    arena_fini(&mem);
    return st;
}

/* Directing */

static void send_all(struct job_spread *spread)
{
    struct err why;

    if (mono_now() >= spread->find_mono) {
        spread->status[0] = '\0';
        if (find_leaders(spread, &why) != ST_OK) {
            (void)snprintf(spread->status, sizeof spread->status, "%s", why.msg);
            spread->find_mono = mono_now() + FIND_PAUSE_MS * (int64_t)NS_PER_MS;
        }
    }
    send_assignments(spread);
}

enum status job_spread_direct(struct job_spread *spread, int64_t until_mono, struct err *err)
{
    enum status st;

    for (int64_t wait = 0;;) {
        for (; job_calls_await(spread->calls, &spread->task->stop, wait); wait = 0)
            TRY(take_reply(spread, err));
        TRY(job_task_check(spread->task, err));
        send_all(spread);
        if (job_spread_is_done(spread) || mono_now() >= until_mono)
            break;
        wait = mono_now() + PAUSE_MS * (int64_t)NS_PER_MS;
        wait = wait < until_mono ? wait : until_mono;
    }
out:
    return st;
}

bool job_spread_is_done(const struct job_spread *spread)
{
    return spread->list.first == NULL;
}

bool job_spread_has_keys(const struct job_spread *spread, struct key_span keys)
{
    return piece_list_has_keys(&spread->list, keys);
}

static const char *status_of(const struct job_spread *spread)
{
    for (size_t i = 0; i < spread->n && spread->list.first != NULL; i++)
        if (spread->items[i].status[0] != '\0')
            return spread->items[i].status;
    return spread->status;
}

struct job_spread_state job_spread_state(const struct job_spread *spread, struct arena *mem)
{
    uint64_t n_done = piece_list_count_done(&spread->list);
    struct buf list = {0};

    piece_list_encode(&spread->list, &list);
    return (struct job_spread_state){.list = buf_finish_bytes(&list, mem),
                                     .n_done = n_done,
                                     .n_ongoing = n_done - spread->list.n_ended,
                                     .status = arena_strdup(mem, status_of(spread))};
}

/* A job whose `at` is the list */

static void end_spread(struct job_task *task)
{
    job_spread_free(task->spread);
    task->spread = NULL;
}

static enum status save(struct job_slice *s, struct bytes final_at, struct err *err)
{
    const struct job_spread_state state = job_spread_state(s->task->spread, s->mem);

    s->job.at = job_spread_is_done(s->task->spread) ? arena_copy(s->mem, final_at) : state.list;
    s->job.n_done = state.n_done;
    s->job.waits_for = state.status;
    s->deadline_mono_ns = jobs_slice_deadline(s->task->jobs);
    return job_save_alone(s, err);
}

enum status job_spread_step(struct job_slice *s, struct key_span keys, struct bytes final_at,
                            struct err *err)
{
    const struct job_spread_order order = {.kind = s->job.kind,
                                           .args = s->job.args,
                                           .keys = keys,
                                           .saved = s->job.at,
                                           .final_at = final_at,
                                           .joins_small = true};
    struct job_task *task = s->task;
    enum status st;

    if (task->spread != NULL && !job_spread_has_keys(task->spread, keys))
        end_spread(task);
    if (task->spread == NULL)
        TRY(job_spread_open(task, &order, &task->spread, err));
    /* The save that follows replaces a renewal of the job's lease. */
    st = job_spread_direct(task->spread, mono_now() + task->jobs->o.lease_ns / 5 * 19 / 20, err);
    if (st != ST_OK) {
        end_spread(task);
        /* A piece that fails for a lock has already waited for the job's whole lock timeout. */
        task->blocked_mono = mono_now() - s->job.lock_timeout_ns;
        return st;
    }
    TRY(save(s, final_at, err));
    if (job_spread_is_done(task->spread))
        end_spread(task);
out:
    return st;
}
