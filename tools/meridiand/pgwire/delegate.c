/*
 * The gateway's side of delegation: it offers a closed batch to its probe, and answers the client
 * with what the proxy has finished.
 */
#include "base/mutant.h"
#include "tools/meridiand/pgwire/pipeline.h"
#include "tools/meridiand/pgwire/remote_batch.h"

enum { GAP_MIN_MS = 2, GATHER_MAX_MS = 250 };

static unsigned count_transactions(void *conn)
{
    const struct conn *c = conn;
    struct closed_batch batch;

    if (!c->w.held || c->seen)
        return 0;
    batch = closed_batch_find(wire_held(&c->w));
    return batch.may_close ? 1 : batch.n_transactions;
}

/* Many drivers write each statement of a batch by itself. A client that has sent neither Sync nor
 * Flush waits for nothing, so it loses nothing if each pause takes as long as a request would. */
static struct closed_batch gather_batch(struct conn *c, node_id node)
{
    struct closed_batch batch = closed_batch_find(wire_held(&c->w));
    int64_t until = 0;

    while (batch.may_close && !MUTATED(batch_not_awaited)) {
        const int64_t now = mono_now();
        const int64_t gap_ns = delegation_wait_ns(c->f->opts.delegations, node, GAP_MIN_MS) / 2;

        if (until == 0)
            until = now + GATHER_MAX_MS * (int64_t)NS_PER_MS;
        if (now >= until || !wire_receive_within(&c->w, (int)(gap_ns / NS_PER_MS) + 1))
            break;
        batch = closed_batch_find(wire_held(&c->w));
    }
    return batch;
}

void delegate_offer(struct conn *c)
{
    /* T50: a commit on another node could not be undone if an earlier one fails. */
    if (c->outbox != NULL || pipeline_is_busy(c))
        return;
    c->has_offered = true;
    delegation_offer(
        c->s, &(struct delegation_offer){&c->f->opts.delegations->hints, count_transactions, c});
}

/* The client may bind the unnamed statement again, so this session needs it too. */
static void repeat_parse(struct conn *c, const struct closed_batch *in, size_t at)
{
    struct wire_msg msg;

    if (at == 0 || !closed_batch_next(in->messages, &at, &msg) || msg.type != 'P')
        return;
    (void)conn_handle(c, &msg); /* if it fails now, a Bind reports the missing statement */
    c->skip_to_sync = c->error_waits = false;
    c->f->opts.backend->failed(c->s);
}

/* Gives the error with which the next transaction fails instead of running here, or ST_OK. */
static enum status check_rest(struct conn *c, const struct batch_result *r, node_id node,
                              struct err *err)
{
    const int64_t timeout_ns = delegation_timeout_ns(c->s);

    if (r->rest == REST_IN_DOUBT) {
        (void)err_set(err, ST_UNKNOWN, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN,
                      "the result of the transaction was lost with node %u", node);
        return err_detail(err, "The transaction may have committed.");
    }
    if (r->rest == REST_NOT_BEGUN || frontend_ends(c)) /* the connection then ends with FATAL */
        return ST_OK;
    if (delegation_is_cancelled(c->s))
        return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED,
                       "canceling statement due to user request");
    if (timeout_ns > 0 && r->spent_ns >= timeout_ns)
        return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED,
                       "canceling statement due to statement timeout");
    return ST_OK;
}

/* Fails the transaction at `at` without running it. Returns where the next one begins. */
static size_t fail_transaction(struct conn *c, const struct closed_batch *in, size_t at,
                               const struct err *err)
{
    conn_error(c, err);
    encode_ready(&c->w, SESSION_IDLE);
    return closed_batch_skip(in, at);
}

static bool answer_client(struct conn *c, const struct closed_batch *in, node_id node,
                          const struct batch_result *r)
{
    size_t at = r->done.n_in;
    struct err err;
    /* This comes first, because repeat_parse() clears a cancellation. */
    const bool fails = at < in->messages.len && check_rest(c, r, node, &err) != ST_OK;

    if (fails)
        delegation_count_failure(c->s, r->spent_ns, &err);
    extended_forget_portals(c);
    if (at > 0)
        delegation_accept(c->s, buf_bytes(&r->done.state), r->committed);
    else
        delegation_rewind(c->s, r->spent_ns);
    repeat_parse(c, in, r->done.parse_at);
    buf_assign(&c->w.out, bytes_of(r->replies.ptr, r->done.n_out));
    c->complete_end = 0;
    if (fails)
        at = fail_transaction(c, in, at, &err);
    while (r->rest == REST_IN_DOUBT && at < in->messages.len)
        at = fail_transaction(c, in, at, &err);
    c->w.in_at = c->w.hold_at + at;
    if (at == 0) /* the batch runs here, from its first message */
        return true;
    c->w.out.len -= READY_BYTES; /* the last one follows what this session has to report */
    return conn_ready(c);
}

bool delegate_batch(struct conn *c, bool *out_alive)
{
    struct delegation_grant grant;
    const node_id node = c->has_offered ? delegation_found(c->s, &grant) : 0;
    struct closed_batch in;
    struct batch_result result = {.rest = REST_NOT_BEGUN};

    if (node == 0)
        return false;
    ASSERT(!c->seen); /* F19 */
    ASSERT(c->w.held && !c->rests);
    in = gather_batch(c, node);
    if (in.n_transactions > 0)
        result = remote_batch_run(c, &in, node, &grant);
    else
        delegation_learn(c->s, &(struct delegation_report){.is_unsuited = true});
    *out_alive = answer_client(c, &in, node, &result);
    buf_fini(&result.replies);
    buf_fini(&result.done.state);
    return true;
}
