/*
 * Pipelined transactions that share a round of replication (F10).
 *
 * A *batch* is a client's messages through a Sync. If the next one has arrived when a batch
 * proposes its commit, the reply is queued and the next batch runs at once. While the thread is
 * busy with that, whoever ends a commit sends the replies that are due, since the client may need
 * them to unblock it. When no further batch has arrived, the thread settles the commits in order.
 *
 * No read blocks while replies are queued, so the input stays where it is and can be read again.
 */
#include "tools/meridiand/pgwire/pipeline.h"

#include <stdlib.h>

#include "base/check.h"

struct queued_reply {
    struct queued_reply *next;
    struct conn *c;
    size_t input_at, input_end; /* of its batch, in w.in */
    size_t rests_at;            /* the part of `out` before this does not depend on the commit */
    struct buf out;             /* empty once it has been sent */
    _Atomic bool is_committed;
};

struct pipeline {
    struct queued_reply *open;         /* owned; for the running batch, or NULL */
    struct queued_reply *first, *last; /* owned */
    size_t n;
    /* Guards `unsent`, the replies from there on, and the connection's socket and TLS state. Once
     * the session has awaited all queued replies' commits, no other thread uses any of that. */
    pthread_mutex_t mu;
    struct queued_reply *unsent; /* NULL: none, or the thread sends them itself */
};

static void send_due_locked(struct conn *c)
{
    struct pipeline *p = c->pipeline;

    for (; p->unsent != NULL && p->unsent->is_committed; p->unsent = p->unsent->next) {
        wire_send_ahead(&c->w, buf_bytes(&p->unsent->out));
        buf_reset(&p->unsent->out);
    }
}

/* Any thread. Must not block: others wait for the ends of their commits behind it. */
static void on_commit_end(void *arg, bool committed)
{
    struct queued_reply *r = arg;
    struct pipeline *p = r->c->pipeline;

    pthread_mutex_lock(&p->mu);
    r->is_committed = committed;
    send_due_locked(r->c);
    pthread_mutex_unlock(&p->mu);
}

/* Returns whether a whole batch begins at *io_at that can be read again whatever has run since, and
 * moves behind it. Such a batch neither changes named statements nor needs an older unnamed one. */
static bool is_repeatable(const struct wire *w, size_t *io_at)
{
    bool has_parsed = false;
    struct wire_msg msg;

    while (wire_message_at(w, io_at, &msg)) {
        struct wire_rd r = wire_rd_of(msg.body);
        bool names_statement = msg.type == 'B' || (msg.type == 'D' && wire_get_u8(&r) == 'S');

        if (msg.type == 'S')
            return true;
        if (msg.type == 'B')
            (void)wire_get_str(&r); /* the portal */
        if (msg.type == 'P' && *wire_get_str(&r) == '\0')
            has_parsed = true;
        else if (names_statement ? *wire_get_str(&r) == '\0' && !has_parsed
                                 : msg.type != 'D' && msg.type != 'E')
            return false;
    }
    return false;
}

/* This costs a client that does not pipeline no system call. */
static bool starts_pipeline(const struct wire *w)
{
    size_t at = w->hold_at;

    if (!is_repeatable(w, &at))
        return false;
    return is_repeatable(w, &at);
}

bool pipeline_is_busy(const struct conn *c)
{
    return c->pipeline != NULL && c->pipeline->n > 0;
}

bool pipeline_may_overlap(void *arg, struct txn_told *out)
{
    struct conn *c = arg;

    if (c->seen || !c->w.held || c->outbox != NULL || c->f->opts.backend->settle_oldest == NULL)
        return false;
    if (c->proxy != NULL) /* F20: it announces each commit, and then overlaps it itself */
        return false;
    if (!pipeline_is_busy(c) && !starts_pipeline(&c->w))
        return false;
    if (c->pipeline == NULL) {
        c->pipeline = xcalloc(1, sizeof *c->pipeline);
        pthread_mutex_init(&c->pipeline->mu, NULL);
    }
    if (c->pipeline->open == NULL)
        c->pipeline->open = xmalloc(sizeof *c->pipeline->open);
    *c->pipeline->open =
        (struct queued_reply){.c = c, .input_at = c->w.hold_at, .rests_at = c->w.out.len};
    c->rests = true;
    *out = (struct txn_told){on_commit_end, c->pipeline->open};
    return true;
}

/* Moves the output to the queue if its batch has left a commit in flight. */
static bool queue_reply(struct conn *c)
{
    struct pipeline *p = c->pipeline;
    struct queued_reply *r = p->open;

    if (c->f->opts.backend->n_overlapping(c->s) == p->n)
        return false;
    ASSERT(r != NULL);
    ASSERT(!c->seen); /* F10 */
    r->input_end = c->w.in_at;
    buf_assign(&r->out, buf_bytes(&c->w.out));
    buf_reset(&c->w.out);
    p->open = NULL;
    p->n++;
    pthread_mutex_lock(&p->mu);
    *(p->last != NULL ? &p->last->next : &p->first) = r;
    p->last = r;
    if (p->unsent == NULL)
        p->unsent = r;
    send_due_locked(c);
    pthread_mutex_unlock(&p->mu);
    return true;
}

static bool has_next_batch(struct conn *c)
{
    size_t at = c->w.in_at;
    bool has = is_repeatable(&c->w, &at);

    if (has)
        return true;
    pthread_mutex_lock(&c->pipeline->mu);
    has = wire_receive_now(&c->w);
    pthread_mutex_unlock(&c->pipeline->mu);
    at = c->w.in_at;
    return has && is_repeatable(&c->w, &at);
}

enum ending { CONN_GOES_ON, CONN_ENDS };

/* Returns true if the batch is to run again, and otherwise writes its reply. */
static bool fail_batch(struct conn *c, const struct queued_reply *r, enum ending ending,
                       const struct err *err)
{
    const struct sql_sink sink = conn_sink(c);

    ASSERT(!r->is_committed);
    (void)wire_flush(&c->w); /* if the client is gone the next read says so */
    c->seen = false;
    c->w.hold_at = r->input_at;
    if (ending == CONN_GOES_ON && conn_again(c, err))
        return true;
    buf_put(&c->w.out, r->out.ptr, r->rests_at);
    conn_error(c, err);
    c->f->opts.backend->report(c->s, &sink);
    encode_ready(&c->w, SESSION_IDLE);
    return false;
}

static void free_queue(struct pipeline *p)
{
    for (struct queued_reply *r = p->first, *next; r != NULL; r = next) {
        next = r->next;
        buf_fini(&r->out);
        free(r);
    }
    p->first = p->last = NULL;
    p->n = 0;
}

/* Puts the queued replies before the output of the batch that ran last. From a failed commit on,
 * the later output is dropped instead, and the input goes back. */
static void settle_all(struct conn *c, enum ending ending)
{
    struct pipeline *p = c->pipeline;
    struct buf later = {0};
    bool repeats = false;
    struct err err;

    pthread_mutex_lock(&p->mu);
    p->unsent = NULL;
    pthread_mutex_unlock(&p->mu);
    buf_assign(&later, buf_bytes(&c->w.out));
    buf_reset(&c->w.out);
    for (struct queued_reply *r = p->first; r != NULL && !repeats; r = r->next) {
        enum status st;

        if (!r->is_committed)
            (void)wire_flush(&c->w); /* if the client is gone the next read says so */
        st = c->f->opts.backend->settle_oldest(c->s, &repeats, &err);
        ASSERT(!repeats || c->w.held);
        if (repeats)
            c->w.in_at = r->input_end;
        if (st == ST_OK)
            buf_put(&c->w.out, r->out.ptr, r->out.len);
        else if (fail_batch(c, r, ending, &err))
            ASSERT(repeats);
    }
    ASSERT(c->f->opts.backend->n_overlapping(c->s) == 0);
    if (!repeats)
        buf_put(&c->w.out, later.ptr, later.len);
    buf_fini(&later);
    free_queue(p);
}

bool pipeline_takes_reply(const struct conn *c)
{
    return c->pipeline != NULL && c->f->opts.backend->n_overlapping(c->s) > 0;
}

bool pipeline_end_batch(struct conn *c)
{
    const bool is_queued = queue_reply(c);

    c->rests = false;
    c->complete_end = 0;
    if (is_queued && c->pipeline->n < OVERLAP_MAX && has_next_batch(c)) {
        wire_hold(&c->w);
        return true;
    }
    settle_all(c, CONN_GOES_ON);
    return conn_turn(c);
}

void pipeline_close(struct conn *c)
{
    if (c->pipeline == NULL)
        return;
    if (pipeline_takes_reply(c)) {
        if (!queue_reply(c))
            c->f->opts.backend->failed(c->s);
        c->rests = false;
        settle_all(c, CONN_ENDS);
    }
    pthread_mutex_destroy(&c->pipeline->mu);
    free(c->pipeline->open);
    free(c->pipeline);
    c->pipeline = NULL;
}
