/*
 * A proxy runs a delegated batch through the handlers of an ordinary connection. It has no socket,
 * so a transaction whose reply would have to be flushed before its end is given up.
 */
#include "base/array.h"
#include "base/fault.h"
#include "base/mutant.h"
#include "sql/func/func.h"
#include "tools/meridiand/pgwire/delegations_int.h"
#include "txn/core/idmap.h"

struct proxy_run {
    struct delegation_grant grant;
    int64_t start_mono;
    enum delegation_verdict verdict;
    struct buf out; /* the replies so far */
    struct progress done, next;
    struct {
        ARRAY_OF(struct progress)
    } in_flight;        /* of the session's overlapping commits, in their order */
    size_t n_announced; /* bytes of `out` */
    unsigned n_notices, n_transactions;
    uint8_t handling; /* the type of the current message */
    bool has_executed;
    bool has_failed;  /* the current transaction has, and the client is to see that */
    bool must_return; /* the gateway is to run it */
};

/* The session */

static void publish_session(struct proxy *p, struct session *s)
{
    pthread_mutex_lock(&p->all->mu);
    p->conn.s = s;
    pthread_mutex_unlock(&p->all->mu);
}

void proxy_close_session(struct proxy *p)
{
    struct session *s = p->conn.s;

    publish_session(p, NULL);
    session_close(s);
    buf_fini(&p->identity);
}

static bool open_session(struct proxy *p, struct bytes identity)
{
    if (p->conn.s != NULL && bytes_eq(identity, buf_bytes(&p->identity)))
        return true;
    proxy_close_session(p);
    publish_session(p, delegation_open_proxy(p->conn.f->opts.db, identity));
    buf_assign(&p->identity, identity);
    return p->conn.s != NULL;
}

/* Commits */

/* F20: returns whether the gateway would find the commit without its notice. */
static bool is_granted(const struct proxy_run *r, const struct delegated_commit *commit)
{
    bool has_home = MUTATED(home_not_approved);

    for (size_t i = 0; i < TXN_HOMES; i++)
        has_home |= commit->home != 0 && r->grant.homes.tablets[i] == commit->home;
    return has_home && txn_id_eq(commit->id, delegation_commit_id(&r->grant, r->n_notices));
}

/* F22: a client that has lost its gateway may soon look whether its write is there. */
static bool is_gateway_missed(struct proxy *p)
{
    return !MUTATED(commit_outlives_gateway) &&
           (!delegation_is_connected(p->all, p->gateway) ||
            mono_now() - p->heard_mono > 2 * DELEGATION_POKE_MS * (int64_t)NS_PER_MS);
}

static bool await_approval(struct proxy *p)
{
    const int64_t until =
        mono_now() + delegation_wait_ns(p->all, p->gateway, DELEGATION_SILENCE_MS);

    for (int64_t now; !p->is_cancelled && (now = mono_now()) < until;) {
        bool is_approved;

        pthread_mutex_lock(&p->all->mu);
        is_approved = p->n_approved >= p->run->n_notices;
        pthread_mutex_unlock(&p->all->mu);
        if (is_approved)
            return true;
        waker_wait(&p->waker, until - now);
    }
    return false;
}

/* F20: sends the reply ahead of its commit. Returns false if the commit must not be proposed. */
static bool announce(struct proxy *p, const struct delegated_commit *commit)
{
    struct proxy_run *r = p->run;
    const bool needs_approval = !is_granted(r, commit) || is_gateway_missed(p);
    struct buf notice = {0};

    delegation_begin_message(&notice, DELEGATION_NOTICE, r->grant.id, p->pid);
    buf_put_varint(&notice, r->n_notices);
    buf_put_varint(&notice,
                   r->n_notices - (MUTATED(proposal_counts_as_commit) ? 0 : r->in_flight.n));
    r->n_notices++;
    buf_put_u64(&notice, (uint64_t)commit->id.start);
    buf_put_varint(&notice, commit->home);
    buf_put_u8(&notice, needs_approval);
    buf_put_bytes(&notice, bytes_of(r->out.ptr + r->n_announced, r->out.len - r->n_announced));
    progress_put(&notice, &r->next);
    r->n_announced = r->out.len;
    if (!FAULT(p->all->faults, "proxy.lose_notice"))
        delegation_send(p->all, p->gateway, &notice);
    buf_fini(&notice);
    return !needs_approval || await_approval(p);
}

/* For tests: behaves like a node that is cut off for so long that its gateway settles the batch. */
static void stall(struct proxy *p)
{
    p->is_mute = true;
    while (!p->is_cancelled)
        waker_wait(&p->waker, -1);
    pthread_mutex_lock(&p->all->mu);
    p->is_mute = p->is_cancelled = false;
    delegation_clear_cancel(p->conn.s);
    pthread_mutex_unlock(&p->all->mu);
}

static enum delegation_verdict verdict_of(enum status st, const struct err *err)
{
    if (st == ST_OK)
        return VERDICT_NOT_BEGUN;
    return (st != ST_ABORT && st != ST_RETRY && st != ST_REJECT) ||
                   strcmp(err->sqlstate, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN) == 0
               ? VERDICT_IN_DOUBT
               : VERDICT_GIVEN_UP;
}

static void note_state(struct proxy *p, struct progress *io)
{
    buf_reset(&io->state);
    delegation_put_state(p->conn.s, &io->state);
}

static void finish_transaction(struct proxy_run *r, const struct progress *progress)
{
    progress_copy(&r->done, progress);
    r->n_transactions++;
}

/* Finishes the transactions whose commits are in flight, up to the first that fails. With any other
 * verdict than VERDICT_NOT_BEGUN, what has run since is void (T50). */
static enum delegation_verdict settle_in_flight(struct proxy *p)
{
    struct proxy_run *r = p->run;
    enum delegation_verdict verdict = VERDICT_NOT_BEGUN;

    for (size_t i = 0; session_n_overlapping(p->conn.s) > 0; i++) {
        struct err err;
        bool repeats;
        const enum status st = session_settle_oldest(p->conn.s, &repeats, &err);

        ASSERT(i < r->in_flight.n);
        if (verdict != VERDICT_NOT_BEGUN)
            continue;
        verdict = verdict_of(st, &err);
        if (st == ST_OK)
            finish_transaction(r, &r->in_flight.items[i]);
        if (st == ST_OK && repeats) {
            note_state(p, &r->done); /* the commit may have another timestamp */
            verdict = VERDICT_GIVEN_UP;
        }
    }
    while (r->in_flight.n > 0)
        buf_fini(&r->in_flight.items[--r->in_flight.n].state);
    return verdict;
}

/* Ends a transaction that wrote nothing, or whose commit does not overlap with others. */
static enum delegation_verdict settle_all(struct proxy *p)
{
    struct err err;
    const enum delegation_verdict own = verdict_of(session_settle(p->conn.s, &err), &err);
    enum delegation_verdict earlier;

    note_state(p, &p->run->next);
    earlier = settle_in_flight(p);
    if (earlier != VERDICT_NOT_BEGUN)
        return earlier;
    if (own == VERDICT_NOT_BEGUN)
        finish_transaction(p->run, &p->run->next);
    return own;
}

static enum delegation_verdict commit(struct proxy *p, const struct delegated_commit *next)
{
    struct proxy_run *r = p->run;
    struct session *s = p->conn.s;

    if (!announce(p, next))
        return VERDICT_GIVEN_UP;
    if (FAULT(p->all->faults, "proxy.stall"))
        stall(p);
    if ((r->in_flight.n > 0 || wire_has_message(&p->conn.w)) && !session_overlap_unproposed(s))
        return VERDICT_GIVEN_UP;
    if (session_leaves(s))
        return settle_all(p);
    note_state(p, &r->next);
    *ARRAY_PUSH(&r->in_flight) = r->next;
    r->next.state = (struct buf){0};
    return r->in_flight.n < OVERLAP_MAX ? VERDICT_NOT_BEGUN : settle_in_flight(p);
}

/* The handlers' calls */

/* Only a statement's own fault is final. The gateway may have more memory, or the version of a
 * collation that an index needs (55000). */
static bool is_final(const struct err *err)
{
    if (err->st != ST_REJECT)
        return strcmp(err->sqlstate, SQLSTATE_LOCK_NOT_AVAILABLE) == 0;
    return strcmp(err->sqlstate, SQLSTATE_OUT_OF_MEMORY) != 0 &&
           strcmp(err->sqlstate, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE) != 0 &&
           strcmp(err->sqlstate, SQLSTATE_ADMIN_SHUTDOWN) != 0;
}

void proxy_note_error(struct proxy *p, const struct err *err)
{
    struct proxy_run *r = p->run;

    r->has_failed = true;
    r->must_return |= (r->handling != 'Q' && r->handling != 'E' && r->handling != 'S') ||
                      !is_final(err) || p->is_cancelled || session_leaves(p->conn.s);
}

void proxy_refuse_output(struct proxy *p)
{
    p->run->must_return = true;
    session_cancel(p->conn.s);
}

bool proxy_end_transaction(struct proxy *p)
{
    struct proxy_run *r = p->run;
    struct conn *c = &p->conn;
    struct delegated_commit next;
    int64_t now;

    r->must_return |= p->is_recalled; /* the statement may have begun after the cancellation */
    if (r->must_return || c->seen || !delegation_may_answer(c->s, &next))
        return false;
    extended_forget_portals(c);
    encode_ready(&c->w, SESSION_IDLE);
    buf_put(&r->out, c->w.out.ptr, c->w.out.len);
    buf_reset(&c->w.out);
    r->next.n_in = c->w.in_at;
    r->next.n_out = r->out.len;
    note_state(p, &r->next);
    p->answered_mono = 0; /* a commit is not recalled */
    r->verdict = session_leaves(c->s) ? commit(p, &next) : settle_all(p);
    if (r->verdict != VERDICT_NOT_BEGUN)
        return false;
    p->answered_mono = now = mono_now();
    c->complete_end = 0;
    wire_hold(&c->w);
    /* After an error, later messages may use a statement whose Parse was skipped. */
    return !r->has_failed && !p->is_cancelled && r->out.len < WIRE_HOLD_MAX &&
           now - r->start_mono < DELEGATION_HOLD_MS * (int64_t)NS_PER_MS;
}

/* A batch */

static bool handle_next(struct proxy *p)
{
    struct proxy_run *r = p->run;
    struct conn *c = &p->conn;
    const size_t at = c->w.in_at;
    struct wire_msg msg;
    bool goes_on;

    if (!wire_has_message(&c->w) || wire_read(&c->w, &msg) != WIRE_OK)
        return false;
    r->verdict = VERDICT_GIVEN_UP; /* until proxy_end_transaction() knows better */
    r->handling = msg.type;
    r->has_executed |= msg.type == 'E';
    if (msg.type == 'P' && !c->skip_to_sync) {
        struct wire_rd name = wire_rd_of(msg.body);

        if (r->has_executed)
            r->next.parse_at = at;
        else if (session_close_statement(c->s, wire_get_str(&name), NULL) != ST_OK)
            return false; /* the client has closed the statement that had this name */
    }
    goes_on = conn_handle(c, &msg);
    arena_trim(&c->msg_mem);
    return goes_on && !r->must_return;
}

/* Rolls back a transaction that has been given up, and awaits the commits before it. */
static void end_messages(struct proxy *p)
{
    struct proxy_run *r = p->run;
    enum delegation_verdict verdict;

    p->answered_mono = 0; /* nothing is left to recall, and the session may be closed */
    session_drop_unproposed(p->conn.s);
    if (r->in_flight.n == 0)
        return;
    if (r->verdict != VERDICT_NOT_BEGUN)
        session_failed(p->conn.s);
    verdict = settle_in_flight(p);
    if (verdict != VERDICT_NOT_BEGUN)
        r->verdict = verdict;
}

static void run_messages(struct proxy *p, size_t start, size_t len)
{
    struct conn *c = &p->conn;

    c->w = (struct wire){.fd = -1,
                         .in = p->request.ptr + start,
                         .in_cap = len,
                         .in_end = len,
                         .held = true,
                         .message_max = WIRE_HOLD_MAX,
                         .charset = session_env(c->s)->style->charset};
    c->seen = c->skip_to_sync = c->error_waits = c->row_refused = false;
    c->complete_end = 0;
    while (handle_next(p))
        continue;
    end_messages(p);
    extended_forget_portals(c);
    buf_fini(&c->w.out);
}

static void put_result(const struct proxy_run *r, const struct delegation_report *report,
                       struct buf *out)
{
    buf_put_u8(out, (uint8_t)r->verdict);
    buf_put_bytes(out, bytes_of(r->out.ptr, r->done.n_out));
    buf_put_varint(out, r->n_transactions);
    buf_put_varint(out, report->n_calls);
    buf_put_varint(out, report->tablet);
    buf_put_u8(out, report->is_unsuited);
    buf_put_u8(out, report->has_strayed);
    buf_put_varint(out, (uint64_t)report->duration_ns);
    progress_put(out, &r->done);
}

/* The gateway then leaves this kind of batch alone for a while. */
void proxy_put_refusal(struct buf *out_result)
{
    put_result(&(struct proxy_run){.verdict = VERDICT_GIVEN_UP},
               &(struct delegation_report){.is_unsuited = true}, out_result);
}

void proxy_run_batch(struct proxy *p, struct buf *out_result)
{
    struct proxy_run r = {
        .grant.id = p->batch, .start_mono = mono_now(), .verdict = VERDICT_GIVEN_UP};
    struct rd in = rd_of(buf_bytes(&p->request));
    struct bytes identity, state, statements, messages;
    struct delegation_report report;

    in.bad |= !bytes_eq(rd_bytes(&in), bytes_str(p->all->build));
    r.grant.round_trip_ns = delegation_round_trip_ns(p->all, p->gateway);
    r.grant.may_write = rd_u8(&in) != 0;
    for (size_t i = 0; i < TXN_HOMES; i++)
        r.grant.homes.tablets[i] = rd_varint(&in);
    identity = rd_bytes(&in);
    state = rd_bytes(&in);
    statements = rd_bytes(&in);
    messages = rd_bytes(&in);
    if (in.bad || !open_session(p, identity)) {
        proxy_put_refusal(out_result);
        return;
    }
    p->run = &r;
    p->conn.seen = false;
    if (delegation_serve(p->conn.s, &r.grant, state, statements))
        run_messages(p, (size_t)(messages.ptr - p->request.ptr), messages.len);
    report = delegation_end_batch(p->conn.s);
    report.is_unsuited |= p->conn.seen;
    report.duration_ns = mono_now() - r.start_mono;
    put_result(&r, &report, out_result);
    if (r.verdict != VERDICT_NOT_BEGUN) {
        if ((!p->is_cancelled || p->is_recalled) && (r.must_return || r.n_notices > 0))
            delegation_give_up(p->conn.s);
        proxy_close_session(p); /* it may have state that the client's session lacks */
    }
    p->run = NULL;
    ARRAY_FINI(&r.in_flight);
    buf_fini(&r.out);
    buf_fini(&r.done.state);
    buf_fini(&r.next.state);
}
