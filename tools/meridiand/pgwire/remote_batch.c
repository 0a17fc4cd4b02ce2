#include "tools/meridiand/pgwire/remote_batch.h"

#include "base/array.h"
#include "base/mutant.h"
#include "txn/core/idmap.h"

/* Two round trips are added to each of the last three. */
enum {
    LOOK_MS = 20,          /* for a cancellation, or a lost connection */
    ANSWER_MS = 600,       /* to a POKE, until the node counts as silent */
    QUICK_ANSWER_MS = 200, /* the same once the statement is cancelled or has timed out */
    LATE_REPLY_MS = 3000   /* for the reply to a commit that a query has found */
};

/* A commit that the proxy has announced. */
struct notice {
    struct delegated_commit commit;
    struct progress progress; /* holds if the commit succeeds */
};

struct remote_batch {
    struct conn *conn;
    struct delegations *all;
    const struct closed_batch *in;
    const struct delegation_grant *grant;
    node_id node;
    bool is_one_statement;
    bool has_hurried;
    int64_t sent_mono, poked_mono;
    struct waker waker;
    _Atomic int64_t heard_mono;
    _Atomic int64_t asked_mono;              /* of the first unanswered POKE, or 0 */
    _Atomic enum delegation_verdict verdict; /* 0: there is no result yet */

    /* While the batch is in its bucket, delegations.mu guards the rest. */
    struct remote_batch *next;
    enum delegation_wish wish;
    struct {
        ARRAY_OF(struct notice)
    } notices;
    size_t n_approved;  /* of the notices; it is final once the batch is recalled */
    size_t n_confirmed; /* commits that the proxy has seen succeed */
    struct batch_result result;
    struct delegation_report report;
};

/* Sending */

static struct buf begin_message(const struct remote_batch *b, enum delegation_message kind)
{
    struct buf out = {0};

    delegation_begin_message(&out, kind, b->grant->id, b->conn->pid);
    return out;
}

static void poke_locked(const struct remote_batch *b)
{
    struct buf out = begin_message(b, DELEGATION_POKE);

    buf_put_u8(&out, (uint8_t)b->wish);
    buf_put_varint(&out, b->n_approved);
    delegation_send(b->all, b->node, &out);
}

static void poke(struct remote_batch *b, enum delegation_wish wish, int64_t now)
{
    int64_t none = 0;

    (void)atomic_compare_exchange_strong(&b->asked_mono, &none, now); /* or an older one counts */
    b->poked_mono = now;
    pthread_mutex_lock(&b->all->mu);
    b->wish = wish > b->wish ? wish : b->wish;
    poke_locked(b);
    pthread_mutex_unlock(&b->all->mu);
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
    bool is_whole = closed_batch_each_statement(b->in, add_statement, &statements);

    buf_put_bytes(out, bytes_str(b->all->build));
    buf_put_u8(out, b->grant->may_write);
    for (size_t i = 0; i < TXN_HOMES; i++)
        buf_put_varint(out, b->grant->homes.tablets[i]);
    delegation_put_identity(b->conn->s, &part);
    buf_put_bytes(out, buf_bytes(&part));
    buf_reset(&part);
    delegation_put_state(b->conn->s, &part);
    buf_put_bytes(out, buf_bytes(&part));
    buf_put_bytes(out, buf_bytes(&statements.bytes));
    buf_put_bytes(out, b->in->messages);
    buf_fini(&part);
    buf_fini(&statements.bytes);
    return is_whole && out->len <= 2 * (size_t)WIRE_HOLD_MAX;
}

/* Receiving */

static bool fits(const struct remote_batch *b, const struct progress *p, size_t n_out)
{
    return p->n_in <= b->in->messages.len && p->parse_at <= p->n_in && p->n_out == n_out &&
           (p->n_in == 0 ? n_out == 0 : n_out >= READY_BYTES);
}

static void take_notice_locked(struct remote_batch *b, struct rd *in, struct progress *p)
{
    const uint64_t number = rd_varint(in), n_confirmed = rd_varint(in);
    const struct txn_id id = {(tstamp)rd_u64(in), b->grant->id.gateway, b->grant->id.counter};
    const group_id home = rd_varint(in);
    const bool needs_approval = rd_u8(in) != 0;
    const struct bytes more = rd_bytes(in);

    progress_get(in, p);
    if (in->bad || number != b->notices.n || n_confirmed > number ||
        !fits(b, p, b->result.replies.len + more.len))
        return;
    buf_put(&b->result.replies, more.ptr, more.len);
    *ARRAY_PUSH(&b->notices) = (struct notice){{id, home}, *p};
    *p = (struct progress){0};
    for (; b->n_confirmed < n_confirmed; b->n_confirmed++)
        if (b->n_confirmed > 0)
            buf_fini(&b->notices.items[b->n_confirmed - 1].progress.state);
    if (b->wish == WISH_RECALL)
        return;
    b->n_approved = b->notices.n;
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
    report.has_strayed = rd_u8(in) != 0;
    report.duration_ns = (int64_t)rd_varint(in);
    progress_get(in, p);
    if (in->bad || verdict == 0 || verdict > VERDICT_IN_DOUBT || !fits(b, p, out.len))
        return;
    if (verdict != VERDICT_IN_DOUBT) {
        buf_assign(&b->result.replies, out);
        progress_copy(&b->result.done, p);
        b->report = report;
    }
    b->verdict = verdict;
    waker_call(&b->waker);
}

static struct silent_node *silence_of(struct delegations *d, node_id node)
{
    return &d->silent[node % DELEGATION_SILENT_NODES];
}

void remote_batch_receive_locked(struct delegations *d, struct delegation_msg *msg)
{
    struct remote_batch *b = d->batches[msg->pid % DELEGATION_BUCKETS];
    struct progress p = {0};

    if (silence_of(d, msg->from)->node == msg->from)
        silence_of(d, msg->from)->node = 0;
    while (b != NULL && !txn_id_eq(b->grant->id, msg->batch))
        b = b->next;
    if (b == NULL || b->node != msg->from || b->verdict != 0)
        return;
    if (msg->kind == DELEGATION_ABSENT) { /* the request is lost, or may yet arrive */
        b->verdict = VERDICT_IN_DOUBT;
        waker_call(&b->waker);
        return;
    }
    b->heard_mono = mono_now();
    b->asked_mono = 0;
    if (msg->kind == DELEGATION_NOTICE)
        take_notice_locked(b, &msg->rest, &p);
    else if (msg->kind == DELEGATION_RESULT)
        take_result_locked(b, &msg->rest, &p);
    buf_fini(&p.state);
}

/* Waiting */

static bool is_connected(const struct remote_batch *b)
{
    return delegation_is_connected(b->all, b->node);
}

static bool has_result(const struct remote_batch *b)
{
    return b->verdict != 0 && b->verdict != VERDICT_IN_DOUBT;
}

/* Of several statements, the proxy may have begun one just before it was last heard. */
static int64_t statement_start(const struct remote_batch *b)
{
    return b->is_one_statement ? b->sent_mono : b->heard_mono;
}

static bool is_hurried(const struct remote_batch *b, int64_t now)
{
    const int64_t timeout_ns = delegation_timeout_ns(b->conn->s);

    return !MUTATED(silence_outlasts_timeout) &&
           (delegation_is_cancelled(b->conn->s) ||
            (timeout_ns > 0 && now - statement_start(b) >= timeout_ns));
}

static void poke_if_due(struct remote_batch *b, int64_t now)
{
    const enum delegation_wish wish = delegation_is_cancelled(b->conn->s)  ? WISH_CANCEL
                                      : delegation_must_return(b->conn->s) ? WISH_RECALL
                                                                           : WISH_NONE;
    const bool was_hurried = b->has_hurried;

    b->has_hurried = is_hurried(b, now);
    if (wish > b->wish || b->has_hurried > was_hurried ||
        now - b->poked_mono >= DELEGATION_POKE_MS * (int64_t)NS_PER_MS)
        poke(b, wish, now);
}

/* Returns once there is a verdict, or the node is lost or silent. */
static void await_verdict(struct remote_batch *b)
{
    for (;;) {
        int64_t now, asked;

        waker_wait(&b->waker, LOOK_MS * (int64_t)NS_PER_MS);
        if (b->verdict != 0 || !is_connected(b))
            return;
        now = mono_now();
        poke_if_due(b, now);
        asked = b->asked_mono;
        if (asked != 0 &&
            now - asked >
                delegation_wait_ns(b->all, b->node, b->has_hurried ? QUICK_ANSWER_MS : ANSWER_MS))
            return;
    }
}

/* A lost batch */

/* Where a commit of the batch can be. */
struct sought {
    struct txn_id id;
    struct txn_homes homes;
};

/* Returns ST_OK if the commit has succeeded, and ST_ABORT if it never will. */
static enum status ask(struct remote_batch *b, const struct sought *commit)
{
    enum status st = ST_ABORT;

    for (size_t i = 0; i < TXN_HOMES && st != ST_OK && !MUTATED(lost_batch_not_queried); i++) {
        const group_id home = commit->homes.tablets[i];
        const enum status there =
            i == 0 || home != 0
                ? txn_outcome_at(b->all->space, commit->id, home, NULL, &b->result.committed, NULL)
                : ST_ABORT;

        st = there == ST_ABORT ? st : there;
    }
    return st;
}

/* Describes commit number n. Returns false if there is none, or if the result has come. */
static bool find_commit(struct remote_batch *b, size_t n, struct sought *out)
{
    bool exists;

    /* Without an approved notice, the proxy commits only as its grant says. */
    *out = (struct sought){delegation_commit_id(b->grant, (unsigned)n), b->grant->homes};
    pthread_mutex_lock(&b->all->mu);
    if (n < b->notices.n)
        *out = (struct sought){b->notices.items[n].commit.id, {{b->notices.items[n].commit.home}}};
    exists = !has_result(b) && (n == 0 || n != b->notices.n ||
                                b->notices.items[n - 1].progress.n_in < b->in->messages.len);
    pthread_mutex_unlock(&b->all->mu);
    return exists;
}

/* F20: a commit succeeds only if all before it do, so the first abort stops the proxy for good.
 * Counts those that have succeeded. Returns false if further ones may have. */
static bool count_commits(struct remote_batch *b, size_t *io_n)
{
    struct sought commit;

    while (b->grant->may_write && find_commit(b, *io_n, &commit)) {
        const enum status st = ask(b, &commit);

        if (st != ST_OK)
            return st == ST_ABORT;
        ++*io_n;
        if (MUTATED(only_first_commit_queried))
            break;
    }
    return true;
}

static size_t count_notices(struct remote_batch *b)
{
    size_t n;

    pthread_mutex_lock(&b->all->mu);
    n = b->notices.n;
    pthread_mutex_unlock(&b->all->mu);
    return n;
}

/* A node that was only slow, or a link that heals, still brings the replies to n commits. */
static void await_late_replies(struct remote_batch *b, size_t n)
{
    int64_t now = mono_now();
    const int64_t until = now + delegation_wait_ns(b->all, b->node, LATE_REPLY_MS);

    while (b->verdict == 0 && count_notices(b) < n && is_connected(b) && now < until) {
        waker_wait(&b->waker, LOOK_MS * (int64_t)NS_PER_MS);
        now = mono_now();
        poke_if_due(b, now);
    }
}

/* Counts the batch's commits, and returns false if there may be more. As with any commit in flight,
 * neither a timeout nor a cancellation ends the search for an outcome. */
static bool settle_lost(struct remote_batch *b, size_t *out_n_commits)
{
    const int64_t now = mono_now();
    bool is_known;

    metric_add(b->all->m_lost, 1);
    poke(b, WISH_RECALL, now); /* no notice is approved any more, so the possible homes are final */
    pthread_mutex_lock(&b->all->mu);
    if (b->verdict == 0)
        *silence_of(b->all, b->node) = (struct silent_node){b->node, now};
    *out_n_commits = b->n_confirmed;
    pthread_mutex_unlock(&b->all->mu);
    is_known = count_commits(b, out_n_commits);
    await_late_replies(b, *out_n_commits);
    return is_known;
}

/* Makes the result out of the notices. */
static void conclude_lost(struct remote_batch *b, size_t n_commits, bool is_known)
{
    const size_t n_sure = n_commits > b->n_confirmed ? n_commits : b->n_confirmed;
    const size_t n = n_sure < b->notices.n ? n_sure : b->notices.n;

    ASSERT(!is_known || n_sure == n_commits); /* F20 */
    if (n > 0)
        progress_copy(&b->result.done, &b->notices.items[n - 1].progress);
    b->result.rest = is_known && n == n_commits ? REST_ROLLED_BACK : REST_IN_DOUBT;
    b->result.spent_ns = mono_now() - statement_start(b);
}

/* The whole */

/* F26: returns false if the node is known to be silent, and then asks it whether it still is. */
static bool enter_bucket(struct remote_batch *b)
{
    struct delegations *d = b->all;
    struct remote_batch **bucket = &d->batches[b->conn->pid % DELEGATION_BUCKETS];
    struct silent_node *silent = silence_of(d, b->node);
    bool is_silent;

    b->heard_mono = b->poked_mono = b->sent_mono = mono_now();
    pthread_mutex_lock(&d->mu);
    is_silent = silent->node == b->node && !MUTATED(silent_node_gets_batches);
    if (!is_silent) {
        b->next = *bucket;
        *bucket = b;
    } else if (b->sent_mono - silent->poked_mono >= DELEGATION_POKE_MS * (int64_t)NS_PER_MS) {
        silent->poked_mono = b->sent_mono;
        poke_locked(b);
    }
    pthread_mutex_unlock(&d->mu);
    return !is_silent;
}

static void leave_bucket(struct remote_batch *b)
{
    struct remote_batch **at = &b->all->batches[b->conn->pid % DELEGATION_BUCKETS];

    pthread_mutex_lock(&b->all->mu);
    while (*at != b)
        at = &(*at)->next;
    *at = b->next;
    pthread_mutex_unlock(&b->all->mu);
}

static void send_and_wait(struct remote_batch *b, struct buf *request_take)
{
    size_t n_commits = 0;
    bool is_known = false;

    metric_add(b->all->m_batches, 1);
    delegation_send(b->all, b->node, request_take);
    await_verdict(b);
    if (!has_result(b))
        is_known = settle_lost(b, &n_commits);
    leave_bucket(b);
    if (!has_result(b)) {
        conclude_lost(b, n_commits, is_known);
        return;
    }
    b->result.rest = b->verdict == VERDICT_NOT_BEGUN ? REST_NOT_BEGUN : REST_ROLLED_BACK;
    metric_add(b->all->m_returned, b->result.done.n_in == 0);
    /* A statement must not time out because it was sent where it could not finish. */
    if (b->result.done.n_in == 0 && !b->report.is_unsuited && !b->report.has_strayed)
        b->result.spent_ns = mono_now() - statement_start(b);
    delegation_learn(b->conn->s, &b->report);
}

struct batch_result remote_batch_run(struct conn *c, const struct closed_batch *in, node_id node,
                                     const struct delegation_grant *grant)
{
    struct remote_batch b = {.conn = c,
                             .all = c->f->opts.delegations,
                             .in = in,
                             .grant = grant,
                             .node = node,
                             .is_one_statement =
                                 in->n_executes == 1 && !delegation_has_several_statements(c->s),
                             .result.rest = REST_ROLLED_BACK /* by the probe */};
    struct buf request = begin_message(&b, DELEGATION_RUN);

    if (!put_request(&b, &request))
        delegation_learn(c->s, &(struct delegation_report){.is_unsuited = true});
    else if (is_connected(&b) && enter_bucket(&b))
        send_and_wait(&b, &request);
    buf_fini(&request);
    for (size_t i = 0; i < b.notices.n; i++)
        buf_fini(&b.notices.items[i].progress.state);
    ARRAY_FINI(&b.notices);
    return b.result;
}
