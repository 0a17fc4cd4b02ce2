/*
 * The gateway's side of delegation: it sends a closed batch whose probe has found a node, waits for
 * the result, and settles the batch if that does not come (F20).
 */
#include "base/rpc.h"
#include "tools/meridiand/pgwire/closed_batch.h"
#include "tools/meridiand/pgwire/delegations_int.h"
#include "tools/meridiand/pgwire/pipeline.h"
#include "txn/core/idmap.h"

enum { LOOK_MS = 20 /* for a cancellation, or a lost connection */, READY_BYTES = 6 };

/* While it is in its bucket, delegations.mu guards the fields from `next` on. */
struct remote_batch {
    struct conn *conn;
    struct delegations *all;
    struct closed_batch in;
    struct delegation_grant grant;
    node_id node;
    bool is_cancelled;
    tstamp committed; /* of the last commit that a query has found */
    struct waker waker;

    struct remote_batch *next;
    int64_t heard_mono;
    struct buf out;
    struct progress done;      /* is certain */
    struct progress announced; /* holds if the commit of the last notice succeeds */
    unsigned n_notices;
    group_id home;                   /* of that commit */
    enum delegation_verdict verdict; /* 0: there is no result yet */
    struct delegation_report report;
};

void delegate_offer(struct conn *c)
{
    struct closed_batch batch;

    /* T50: a commit on another node could not be undone if an earlier one fails. */
    if (!c->w.held || c->outbox != NULL || pipeline_is_busy(c))
        return;
    batch = closed_batch_find(wire_held(&c->w));
    if (batch.n_transactions == 0)
        return;
    c->has_offered = true;
    delegation_offer(c->s, &(struct delegation_offer){&c->f->opts.delegations->hints, &c->seen,
                                                      batch.n_transactions > 1});
}

/* Messages */

static struct buf begin_message(const struct remote_batch *b, enum delegation_message kind)
{
    struct buf out = {0};

    delegation_begin_message(&out, kind, b->grant.id, b->conn->pid);
    return out;
}

static void poke_locked(const struct remote_batch *b)
{
    struct buf out = begin_message(b, DELEGATION_POKE);

    buf_put_u8(&out, b->is_cancelled);
    buf_put_varint(&out, b->n_notices);
    delegation_send(b->all, b->node, &out);
}

struct statement_list {
    struct session *s;
    struct buf bytes;
};

static bool add_statement(void *arg, const char *name)
{
    struct statement_list *list = arg;

    return delegation_put_statement(list->s, name, &list->bytes);
}

/* Returns false if the batch uses a statement that must stay here. */
static bool put_request(const struct remote_batch *b, struct buf *out)
{
    struct statement_list statements = {.s = b->conn->s};
    struct buf part = {0};
    bool is_whole = closed_batch_each_statement(&b->in, add_statement, &statements);

    buf_put_bytes(out, bytes_str(b->all->build));
    buf_put_u8(out, b->grant.may_write);
    for (size_t i = 0; i < TXN_HOMES; i++)
        buf_put_varint(out, b->grant.homes.tablets[i]);
    delegation_put_identity(b->conn->s, &part);
    buf_put_bytes(out, buf_bytes(&part));
    buf_reset(&part);
    delegation_put_state(b->conn->s, &part);
    buf_put_bytes(out, buf_bytes(&part));
    buf_put_bytes(out, buf_bytes(&statements.bytes));
    buf_put_bytes(out, b->in.messages);
    buf_fini(&part);
    buf_fini(&statements.bytes);
    return is_whole && out->len <= 2 * (size_t)WIRE_HOLD_MAX;
}

static bool fits(const struct remote_batch *b, const struct progress *p, size_t n_out)
{
    return p->n_in <= b->in.messages.len && p->parse_at <= p->n_in && p->n_out == n_out &&
           (p->n_in == 0 ? n_out == 0 : n_out >= READY_BYTES);
}

/* A notice also confirms the one before, because the proxy stops at a commit that fails. */
static void take_notice_locked(struct remote_batch *b, struct rd *in, struct progress *p)
{
    const uint64_t number = rd_varint(in), home = rd_varint(in);
    const bool needs_approval = rd_u8(in) != 0;
    const struct bytes more = rd_bytes(in);

    progress_get(in, p);
    if (in->bad || number != b->n_notices || !fits(b, p, b->out.len + more.len))
        return;
    buf_put(&b->out, more.ptr, more.len);
    progress_copy(&b->done, &b->announced);
    progress_copy(&b->announced, p);
    b->home = home;
    b->n_notices++;
    if (needs_approval)
        poke_locked(b);
}

static void take_result_locked(struct remote_batch *b, struct rd *in, struct progress *p)
{
    const uint8_t verdict = rd_u8(in);
    const struct bytes out = rd_bytes(in);
    struct delegation_report report = {.n_transactions = (unsigned)rd_varint(in)};

    report.n_calls = (unsigned)rd_varint(in);
    report.tablet = rd_varint(in);
    report.is_unsuited = rd_u8(in) != 0;
    report.duration_ns = (int64_t)rd_varint(in);
    progress_get(in, p);
    if (in->bad || verdict == 0 || verdict > VERDICT_IN_DOUBT || !fits(b, p, out.len))
        return;
    b->verdict = verdict;
    if (verdict != VERDICT_IN_DOUBT) {
        buf_assign(&b->out, out);
        progress_copy(&b->done, p);
        b->report = report;
    }
    waker_call(&b->waker);
}

void delegate_receive_locked(struct delegations *d, struct delegation_msg *msg)
{
    struct remote_batch *b = d->batches[msg->pid % DELEGATION_BUCKETS];
    struct progress p = {0};

    while (b != NULL && !txn_id_eq(b->grant.id, msg->batch))
        b = b->next;
    if (b == NULL || b->node != msg->from || b->verdict != 0)
        return;
    b->heard_mono = mono_now();
    if (msg->kind == DELEGATION_NOTICE)
        take_notice_locked(b, &msg->rest, &p);
    else if (msg->kind == DELEGATION_RESULT)
        take_result_locked(b, &msg->rest, &p);
    buf_fini(&p.state);
}

/* Waiting */

static bool is_connected(const struct remote_batch *b)
{
    return b->node == rpc_self(b->all->rpc) || rpc_peer_up(b->all->rpc, b->node);
}

/* Once it returns, no notice is approved any more, so the possible homes are final. */
static void send_and_wait(struct remote_batch *b, struct buf *request_take)
{
    struct delegations *d = b->all;
    struct remote_batch **at = &d->batches[b->conn->pid % DELEGATION_BUCKETS];
    int64_t now = mono_now(), poked = now, silence_ns = 0;
    bool is_lost = false;

    pthread_mutex_lock(&d->mu);
    b->heard_mono = now;
    b->next = *at;
    *at = b;
    pthread_mutex_unlock(&d->mu);
    delegation_send(d, b->node, request_take);
    for (;;) {
        waker_wait(&b->waker, LOOK_MS * (int64_t)NS_PER_MS);
        pthread_mutex_lock(&d->mu);
        if (b->verdict != 0 || is_lost || (silence_ns != 0 && now - b->heard_mono > silence_ns))
            break;
        now = mono_now();
        if (now - poked >= DELEGATION_POKE_MS * (int64_t)NS_PER_MS ||
            (!b->is_cancelled && delegation_is_cancelled(b->conn->s))) {
            b->is_cancelled |= delegation_is_cancelled(b->conn->s);
            poke_locked(b);
            poked = now;
        }
        pthread_mutex_unlock(&d->mu);
        is_lost = !is_connected(b);
        silence_ns = delegation_silence_ns(d, b->node);
    }
    while (*at != b)
        at = &(*at)->next;
    *at = b->next;
    pthread_mutex_unlock(&d->mu);
}

/* A lost batch */

/* Returns ST_OK if commit number n has succeeded, and ST_ABORT if it never will. */
static enum status ask(struct remote_batch *b, unsigned n, group_id home)
{
    return txn_outcome_at(b->all->space, delegation_commit_id(&b->grant, n), home, NULL,
                          &b->committed, NULL);
}

/* Without an approved notice, the proxy commits only at the homes of its grant. */
static enum status ask_unannounced(struct remote_batch *b, unsigned n)
{
    enum status st = ST_ABORT;

    for (size_t i = 0; i < TXN_HOMES && st != ST_OK; i++) {
        const group_id home = b->grant.homes.tablets[i];
        const enum status there = home != 0 ? ask(b, n, home) : ST_ABORT;

        st = there == ST_ABORT ? st : there;
    }
    return st;
}

/* F20: an id is used only after the one before has committed, so the first abort stops the proxy
 * for good. Returns false if a transaction after b->done may have committed. */
static bool settle_lost(struct remote_batch *b)
{
    unsigned n = b->n_notices;
    enum status st;

    if (n > 0) {
        st = ask(b, n - 1, b->home);
        if (st != ST_OK)
            return st == ST_ABORT;
        progress_copy(&b->done, &b->announced);
    }
    if (!b->grant.may_write || b->done.n_in == b->in.messages.len)
        return true;
    while ((st = ask_unannounced(b, n)) == ST_OK)
        n++;
    return st == ST_ABORT && n == b->n_notices;
}

/* Returns false if the rest of the batch may have run in part. */
static bool run_remotely(struct remote_batch *b)
{
    struct buf request = begin_message(b, DELEGATION_RUN);
    bool is_settled;

    b->report.is_unsuited = !put_request(b, &request);
    if (b->report.is_unsuited || !is_connected(b)) {
        delegation_learn(b->conn->s, &b->report);
        buf_fini(&request);
        return true;
    }
    metric_add(b->all->m_batches, 1);
    send_and_wait(b, &request);
    if (b->verdict != 0 && b->verdict != VERDICT_IN_DOUBT) {
        metric_add(b->all->m_returned, b->done.n_in == 0);
        delegation_learn(b->conn->s, &b->report);
        return true;
    }
    metric_add(b->all->m_lost, 1);
    is_settled = settle_lost(b);
    b->is_cancelled = true; /* a proxy that is still there can release its locks */
    poke_locked(b);
    return is_settled;
}

/* The client's reply */

/* The client may bind the unnamed statement again, so this session needs it too. */
static void repeat_parse(struct conn *c, const struct remote_batch *b)
{
    struct wire_msg msg;
    size_t at = b->done.parse_at;

    if (at == 0 || !closed_batch_next(b->in.messages, &at, &msg) || msg.type != 'P')
        return;
    (void)conn_handle(c, &msg); /* if it fails now, a Bind reports the missing statement */
    c->skip_to_sync = c->error_waits = false;
    c->f->opts.backend->failed(c->s);
}

/* Fails the transaction at `at` without running it. Returns where the next one begins. */
static size_t fail_transaction(struct conn *c, const struct remote_batch *b, size_t at,
                               const struct err *err)
{
    conn_error(c, err);
    encode_ready(&c->w, SESSION_IDLE);
    return closed_batch_skip(&b->in, at);
}

/* Puts the replies into c->w.out, and returns the bytes of the batch that they answer. */
static size_t put_replies(struct conn *c, const struct remote_batch *b, bool is_settled,
                          bool is_cancelled)
{
    size_t at = b->done.n_in;
    struct err err;

    buf_assign(&c->w.out, bytes_of(b->out.ptr, b->done.n_out));
    c->complete_end = 0;
    while (!is_settled && at < b->in.messages.len) {
        (void)err_set(&err, ST_UNKNOWN, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN,
                      "the result of the transaction was lost with node %u", b->node);
        (void)err_detail(&err, "The transaction may have committed.");
        at = fail_transaction(c, b, at, &err);
    }
    if (at < b->in.messages.len && b->verdict != VERDICT_NOT_BEGUN && is_cancelled) {
        (void)err_set(&err, ST_REJECT, SQLSTATE_QUERY_CANCELED,
                      "canceling statement due to user request");
        at = fail_transaction(c, b, at, &err);
    }
    return at;
}

static bool answer_client(struct conn *c, struct remote_batch *b)
{
    const int64_t start = mono_now();
    const bool is_settled = run_remotely(b);
    const bool is_cancelled = delegation_is_cancelled(c->s); /* repeat_parse() clears the flag */
    size_t at;

    extended_forget_portals(c);
    if (b->done.n_in > 0)
        delegation_accept(c->s, buf_bytes(&b->done.state), b->committed);
    else
        delegation_rewind(c->s, b->in.n_executes == 1 ? mono_now() - start : 0);
    repeat_parse(c, b);
    at = put_replies(c, b, is_settled, is_cancelled);
    c->w.in_at = c->w.hold_at + at;
    if (at == 0) /* the batch runs here, from its first message */
        return true;
    c->w.out.len -= READY_BYTES; /* the last one follows what this session has to report */
    return conn_ready(c);
}

bool delegate_batch(struct conn *c, bool *out_alive)
{
    struct remote_batch b = {.conn = c, .all = c->f->opts.delegations};

    if (!c->has_offered || (b.node = delegation_found(c->s, &b.grant)) == 0)
        return false;
    ASSERT(!c->seen); /* F19 */
    ASSERT(c->w.held && !c->rests);
    b.in = closed_batch_find(wire_held(&c->w));
    ASSERT(b.in.n_transactions > 0);
    *out_alive = answer_client(c, &b);
    buf_fini(&b.out);
    buf_fini(&b.done.state);
    buf_fini(&b.announced.state);
    return true;
}
