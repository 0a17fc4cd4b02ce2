#include "txn/rpc/op.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "base/reason.h"
#include "txn/admin/map.h"
#include "txn/rpc/call_watch.h"
#include "txn/rpc/op_call.h"
#include "txn/rpc/op_reply.h"
#include "txn/rpc/op_time.h"
#include "txn/rpc/route_fetch.h"
#include "txn/rpc/wire.h"
#include "txn/space_int.h"

enum {
    SILENT_MAX = 3, /* calls without a word, before somebody else is asked */
    PAUSE_MIN_US = 1000,
    PAUSE_MAX_US = 50000,
    ALARM_MAX_US = 16000, /* longer pauses of asynchronous operations end with a tick */
    MOVED_MAX_US = 5000,  /* a tablet between two owners: it may be there for a moment only */
    FORSAKEN_MS = 1000,   /* nobody answers where its locks are: others may know who leads */
    DESERTED_MS =
        2000, /* what the replica here says of its leader has led nowhere: others are asked */
    CANCEL_POLL_MS = 20,
    YIELD_MS = 100,       /* a commit that has waited this long gives way to a schema change */
    LEADER_LOOK_MS = 100, /* does the node that was called still lead? */
    WAITS_MS = 10,        /* nearly all waits for locks are shorter */
    HOPS_MAX = 4,         /* from one who knows better to the next, at once */
};

/* Steps. */

static void on_woken(void *arg)
{
    struct op *op = arg;

    atomic_store(&op->woken, true);
    task_kick(&op->task);
}

static void ask_outcome(struct op *op);

static void end(struct op *op, enum status st)
{
    /* An earlier copy of the commit may have done better. */
    if (op->repeated && st != ST_OK && !MUTATED(last_copy_counts)) {
        ask_outcome(op);
        return;
    }
    op->st = st;
    op->phase = OP_OVER;
}

static void pause_up_to(struct op *op, int64_t most_us)
{
    int64_t now = space_mono(op->s);

    metric_add(op->s->m_retries, 1);
    op->pause_ns = op->pause_ns == 0 ? (int64_t)PAUSE_MIN_US * NS_PER_US : op->pause_ns * 2;
    if (op->pause_ns > most_us * NS_PER_US)
        op->pause_ns = most_us * NS_PER_US;
    op->due = now + op->pause_ns;
    op->phase = OP_PAUSED;
    op_trace_pause(op);
}

static void pause_op(struct op *op)
{
    pause_up_to(op, PAUSE_MAX_US);
}

/* A leader has it in hand: the search for one begins anew. */
static void heard(struct op *op)
{
    op->alone_since = space_mono(op->s);
    op->pause_ns = 0;
    op->follows = op->was_extended = false;
    op->n_hops = 0;
}

/* Is there a commit that may have been proposed? Then only its outcome ends the operation. */
static bool is_in_flight(const struct op *op)
{
    return op->in_doubt || op->repeated ||
           (op->rq.kind == REQUEST_COMMIT && op->phase == OP_CALLED);
}

/* From now on only the outcome is of interest. */
static void ask_outcome(struct op *op)
{
    bool below;

    ASSERT(op->rq.kind == REQUEST_COMMIT);
    metric_add(op->s->m_unknown, 1);
    op->in_doubt = true;
    op->repeated = op->moved = false;
    op->rq.start = request_key(&op->rq, &below); /* where it wrote */
    op->locked_in = op->rq.group;
    op->rq.group = 0;
    op->rq.kind = REQUEST_OUTCOME;
    op->rq.ref.term = 0; /* whoever leads may know */
    op->alone_since = space_mono(op->s);
    op->phase = OP_TRY;
}

static void end_wait(struct op *op)
{
    if (op->waits_since != 0 && op->lock_timeout_ns != 0)
        op->waited_ns += space_mono(op->s) - op->waits_since;
    op->waits_since = 0;
}

static void settle(struct op *op, enum status st)
{
    end_wait(op);
    if (op->once && (st == ST_RETRY || st == ST_UNKNOWN)) {
        end(op, ST_RETRY);
        return;
    }
    if (op->rq.kind == REQUEST_COMMIT && st == ST_UNKNOWN && MUTATED(doubt_means_aborted))
        end(op, ST_ABORT);
    else if (op->rq.kind == REQUEST_COMMIT && st == ST_UNKNOWN)
        ask_outcome(op);
    else if (op->in_doubt && st == ST_REJECT)
        end(op, ST_UNKNOWN);
    else if (st == ST_RETRY || st == ST_UNKNOWN)
        pause_op(op);
    else
        end(op, st);
}

/* Who leads the group that the operation is for, as far as is known; 0: nobody knows. */
static node_id leader_now(const struct op *op)
{
    struct route where;
    struct group *g = op->rq.group == 0 ? NULL : store_group(op->s->o.store, op->rq.group);
    bool below;
    struct bytes key;

    if (g != NULL && group_is_member(g))
        return group_leader(g);
    key = request_key(&op->rq, &below);
    where = routes_find(&op->s->routes, key, below, NULL);
    /* A vote names no key, only the group. */
    return op->rq.group == 0 || where.group == op->rq.group ? where.leader : 0;
}

/* Does a leader on this node answer? Also when it must say that locks here are lost. */
static struct leader *find_here(const struct op *op)
{
    struct txn_space *s = op->s;
    struct route where;
    struct leader *l;
    bool bound = op->node == 0 && request_is_bound(&op->rq);

    if ((op->node != 0 && op->node != s->o.node) ||
        (bound && op->at != 0 && op->at != s->o.node && !op->follows))
        return NULL;
    l = space_find(s, &op->rq, NULL, &where);
    return l != NULL && bound && op->follows && leader_is_away(l) ? NULL : l;
}

/* The keys are not in the catalog's tablet after all: the commit needs a bound. False: it has ended. */
static bool bind_schema(struct op *op)
{
    struct tt_interval now = tt_now(op->s->o.tt);
    struct txn_schema_lease lease = {.from = op->rq.ref.schema_from};
    struct gate_pass pass;
    bool good = gate_commit(&op->s->gate, &lease, now.latest, &pass);

    ASSERT(op->pass != NULL && op->pass->until == 0);
    if (good)
        *op->pass = pass; /* the transaction ends it, with the commit's timestamp */
    else
        space_commit_ended(op->s, &pass, 0);
    if (!good || tt_is_void(now)) {
        end(op, err_abort_for(&op->err, REASON_SCHEMA_CHANGED, "the schema has changed"));
        return false;
    }
    op->rq.commit.versioned = false;
    if (pass.until < op->rq.commit.until)
        op->rq.commit.until = pass.until;
    return true;
}

/* A tablet that was split or merged: the transaction goes on elsewhere, and knows itself what it still has here. */
static void moved(struct op *op)
{
    if (op->once) {
        end(op, ST_RETRY);
        return;
    }
    if (op->rq.kind == REQUEST_COMMIT && op->rq.commit.versioned && !bind_schema(op))
        return;
    if (op->rq.kind == REQUEST_COMMIT && request_is_bound(&op->rq)) {
        /* Its locks are of no use any more: whoever has its first key now says that it is over. */
        if (op->at != 0)
            abandoned_add(&op->left, op->at, op->s, op->rq.ref.id);
        if (op->rq.ref.keeps_id)
            end(op, leader_say_split(&op->err));
        else
            ask_outcome(op);
    } else if (request_is_bound(&op->rq)) {
        op->moved = true;
        end(op, ST_RETRY);
    } else {
        op->rq.group = 0;
        if (request_locks(op->rq.kind)) /* one that asks for an outcome has locks elsewhere */
            op->at = 0;
        pause_up_to(op, MOVED_MAX_US);
    }
}

/* Where the transaction had its locks nobody leads any more. Whoever does has them, or says that they are lost. */
static void follow(struct op *op, node_id leader)
{
    op->follows = true;
    pause_up_to(op, MOVED_MAX_US);
    if (leader == 0 || leader == op->s->o.node)
        return;
    op->better = leader;
    if (op->n_hops++ < HOPS_MAX)
        op->due = 0;
}

static void try_here(struct op *op)
{
    bool commits = op->rq.kind == REQUEST_COMMIT || op->rq.kind == REQUEST_PREPARE;
    bool bound = request_is_bound(&op->rq);
    enum status st;

    if (!space_may_take(op->s, op->leader, &op->rq) && !bind_schema(op))
        return;
    if (request_locks(op->rq.kind))
        op->at = op->s->o.node;
    if (commits) {
        op->reply = op_reply_new(op, true);
        op->rq.commit.done = op_on_committed;
        op->rq.commit.prepared = op_on_prepared;
        op->rq.commit.done_arg = op->reply;
        op->rq.commit.n_locked = 0;
        op->rq.commit.proof = op->rq.proof == NULL ? NULL : &op->reply->proof;
        op->rq.commit.commit_wait_ns = &op->reply->commit_wait_ns;
    }
    atomic_store(&op->woken, false);
    st = request_run(op->leader, &op->rq, &op->a, &op->wait, &op->err);
    if (commits && st == ST_OK && !op->wait.parked) {
        op->phase = OP_CALLED;
        heard(op);
        return;
    }
    if (commits) {
        op->reply->refs = 1; /* `done` will not run */
        op_reply_drop(op->reply);
        op->reply = NULL;
    }
    if (op->wait.parked) {
        op->phase = OP_PARKED;
        heard(op);
        op->due = space_mono(op->s) + (int64_t)OP_WAIT_MS * NS_PER_MS;
        op_note_wait(op);
        op_trace_park(op);
    } else if (op->wait.moved) {
        if (request_locks(op->rq.kind) && !bound)
            leader_forget(op->leader, &op->rq.ref);
        moved(op);
    } else if (st == ST_RETRY && bound && op->node == 0 && leader_is_away(op->leader)) {
        follow(op, leader_now(op));
    } else {
        settle(op, st);
    }
}

/* The node with its locks is gone, and a gateway without a replica does not hear who leads instead: whoever does says that they are lost. Or
 * what is known here of who leads has led nowhere. */
static bool is_forsaken(const struct op *op)
{
    int64_t alone_ns = space_mono(op->s) - op->alone_since;

    return (leader_now(op) == 0 && alone_ns >= FORSAKEN_MS * (int64_t)NS_PER_MS) ||
           (op->follows && alone_ns >= DESERTED_MS * (int64_t)NS_PER_MS);
}

/* Whoever the map names, or any other node. */
static node_id somebody(struct op *op, struct bytes key, bool below)
{
    struct txn_space *s = op->s;
    unsigned n = op->n_tries++;
    struct arena mem;
    struct route where;

    arena_init(&mem, 0);
    where = map_find(s, key, below, n, &mem);
    if (n == 0)
        routes_learn(&s->routes, &where);
    arena_fini(&mem);
    return where.leader != 0 && where.leader != s->o.node ? where.leader
                                                          : routes_anybody(&s->routes, n);
}

/* What is known here of who leads has led nowhere. Nodes that the tablet has left may point at each other for ever; a replica here hears of a new leader by itself. */
static bool is_misled(const struct op *op, const struct route *where)
{
    /* The leader that a replica here knew when it left: it never hears of another. */
    bool deposed = where->group == 0 && where->leader == op->denied;

    return deposed || (!where->here && op->n_hops > HOPS_MAX) ||
           space_mono(op->s) - op->alone_since >= DESERTED_MS * (int64_t)NS_PER_MS;
}

/* Where nothing is known of the tablet, somebody else may know more. */
static node_id find_node(struct op *op)
{
    node_id better = op->better;
    struct route where;
    struct bytes key;
    bool below;

    op->better = 0;
    if (op->node != 0)
        return op->node;
    if (better != 0 && (op->follows || !request_is_bound(&op->rq)))
        return better;
    if (request_is_bound(&op->rq)) {
        if (is_forsaken(op))
            return routes_anybody(&op->s->routes, op->n_tries++);
        return op->follows || op->at == 0 ? leader_now(op) : op->at;
    }
    key = request_key(&op->rq, &below);
    where = routes_find(&op->s->routes, key, below, NULL);
    if (where.group == 0 && where.leader == 0)
        route_fetch_start(op->s, key, 0); /* for the requests that follow */
    if (where.leader == 0 && !where.here)
        return somebody(op, key, below);
    /* In turns: the node that is known here may have just been elected, and most others are far, or down. */
    op->asks_around = is_misled(op, &where) && (!op->asks_around || where.leader == 0);
    return op->asks_around ? somebody(op, key, below) : where.leader;
}

/* Returns the bound of a request that is part of a distributed commit, or TSTAMP_MAX. */
static tstamp bound_of(const struct op *op)
{
    const struct leader_commit *c = &op->rq.commit;

    if (op->rq.kind == REQUEST_COMMIT && c->firm_until != 0 && !c->schema)
        return c->firm_until;
    if (op->rq.kind != REQUEST_PREPARE)
        return TSTAMP_MAX;
    /* T32: no tick wounds it, and it sends no probes. So it waits for a lock in the retry only. */
    if (c->until == TSTAMP_MAX && op->rq.ref.weak && !c->schema)
        return op->rq.part.since + (tstamp)GATE_COMMIT_MS * NS_PER_MS +
               atomic_load(&op->s->gate.distance_ns);
    return c->until;
}

/* A part that has waited too long to be prepared: it would only keep its other locks from those whom it waits for. */
static bool comes_too_late(const struct op *op)
{
    return bound_of(op) != TSTAMP_MAX && tt_passed(tt_now(op->s->o.tt), bound_of(op));
}

static void try_op(struct op *op)
{
    node_id node;

    if (comes_too_late(op)) {
        end(op, leader_say_late(&op->err));
        return;
    }

    if (op->rq.kind == REQUEST_WHERE &&
        routes_find(&op->s->routes, op->rq.start, false, NULL).group != 0) {
        end(op, ST_OK);
        return;
    }
    op_report_wait(op);
    op->leader = op->rq.kind == REQUEST_WHERE ? NULL : find_here(op);
    if (op->leader != NULL) {
        try_here(op);
        return;
    }
    node = find_node(op);
    if (node != 0 && node != op->s->o.node) {
        op->led = leader_now(op);
        if (thread_call_watch == NULL || call_watch_ask(op, node) == ST_OK)
            op_call(op, node);
        else
            end(op, op->err.st);
        return;
    }
    (void)err_set(&op->err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW, "no leader is known at node %u",
                  op->s->o.node);
    pause_op(op);
}

/* As far as is known only a message was lost: the same leader is asked for the same, which it does once. */
static bool asks_again(struct op *op, enum status st)
{
    node_id leader = leader_now(op);

    if (st != ST_UNKNOWN || op->once || space_mono(op->s) < op->call_until ||
        op->n_silent >= SILENT_MAX || (op->node == 0 && leader != 0 && leader != op->called))
        return false;
    op->n_silent++;
    op->repeated = op->rq.kind == REQUEST_COMMIT;
    op->due = 0;
    op->phase = OP_PAUSED;
    return true;
}

/* The node that was called is not asked first any more. */
static void doubt_route(struct op *op)
{
    bool below;
    struct bytes key = request_key(&op->rq, &below);

    routes_doubt(&op->s->routes, routes_find(&op->s->routes, key, below, NULL).group, op->called);
}

/* The node that was called has been silent before. It may be slow, or no longer the leader. */
static void recheck_route(struct op *op)
{
    bool below;
    struct bytes key = request_key(&op->rq, &below);

    if (op->node == 0 && !op->reply->here)
        route_fetch_recheck(op->s, key, op->called);
}

/* The request may still arrive at the node that was called, and take locks there. */
static void abandon_call(struct op *op)
{
    abandoned_add(&op->left, op->called, op->s, op->rq.ref.id);
    op->may_arrive = true;
}

/* The call itself failed. */
static void on_call_failed(struct op *op, enum status st)
{
    node_id leader = leader_now(op);

    if (leader == 0 && request_is_bound(&op->rq) && !MUTATED(known_leader_not_asked))
        leader = routes_leader_of(&op->s->routes, op->rq.group); /* the request may name no key */
    if (request_locks(op->rq.kind) && !request_is_bound(&op->rq))
        abandon_call(op);
    if (asks_again(op, st))
        return;
    doubt_route(op);
    if (op->node == 0 && request_is_bound(&op->rq) && leader != 0 && leader != op->called &&
        (op->rq.kind != REQUEST_COMMIT || st == ST_RETRY || !op->repeated)) {
        op->repeated |= op->rq.kind == REQUEST_COMMIT && st == ST_UNKNOWN;
        follow(op, leader);
        return;
    }
    settle(op, st);
}

/* It does not know the scan's filter, or nothing of filters or reducers, and has done nothing: it is asked for less. */
static bool refused_filter(struct op *op, const struct op_reply *r)
{
    if ((op->rq.filter_packed == NULL && op->rq.reducer.len == 0) || r->st != ST_REJECT ||
        memcmp(r->err.sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED, 5) != 0)
        return false;
    if (op->rq.reducer.len > 0)
        op->rq.reducer = bytes_of(NULL, 0);
    else
        op->rq.filter_packed = NULL;
    op->phase = OP_TRY;
    return true;
}

/* Who answers for a key has its tablet, and leads it. */
static void confirm_route(struct op *op, enum wire_what what)
{
    bool below;
    struct bytes key = request_key(&op->rq, &below);

    if (key.len > 0 && op->node == 0 && (what == WIRE_ENDED || what == WIRE_WAITS) &&
        op->rq.kind != REQUEST_WHERE && op->rq.group != 0)
        routes_confirm(&op->s->routes, key, below, op->rq.group, op->called);
}

static void take_message(struct op *op, const struct op_reply *r)
{
    enum wire_what what;
    enum status st;

    if (refused_filter(op, r))
        return;
    if (r->st != ST_OK) {
        op->err = r->err;
        if (r->st == ST_RETRY) /* it is not the client's connection that has failed */
            memcpy(op->err.sqlstate, SQLSTATE_CANNOT_CONNECT_NOW, sizeof op->err.sqlstate);
        on_call_failed(op, r->st);
        return;
    }
    op->n_silent = 0;
    st = wire_get_answer(leader_times_skip(buf_bytes(&r->payload)), &op->rq, &what, &op->a,
                         &op->err);
    confirm_route(op, what);
    if (op->rq.kind == REQUEST_WHERE && what == WIRE_ENDED && st == ST_OK) {
        routes_learn(&op->s->routes, &op->a.where);
        pause_op(op); /* and look whether that was it */
    } else if (what == WIRE_ELSEWHERE && op->node == 0 && request_is_bound(&op->rq) &&
               op->a.where.group == op->rq.group) {
        routes_learn(&op->s->routes, &op->a.where);
        op->a.where.range = (struct tablet_range){0};
        follow(op, op->a.where.leader == op->called ? 0 : op->a.where.leader);
    } else if (what == WIRE_ELSEWHERE) {
        doubt_route(op); /* the answer may name nobody, or a range that is too old to be learnt */
        routes_learn(&op->s->routes, &op->a.where);
        op->a.where.range = (struct tablet_range){0}; /* its bytes go with the message */
        (void)err_set(&op->err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                      "node %u is not the leader of the tablet", op->called);
        if (op->a.where.group == 0)
            op->denied = op->called;
        moved(op);
        if (op->phase == OP_PAUSED && op->a.where.leader != 0 && op->a.where.leader != op->called &&
            op->n_hops++ < HOPS_MAX) {
            op->due = 0; /* who leads is known now, if not to a replica here */
            op->better = op->a.where.leader;
        }
    } else if (what == WIRE_BROKEN) {
        settle(op, ST_UNKNOWN);
    } else if (what == WIRE_WAITS && op->hands_back) {
        op->handed_back = true;
        end(op, ST_RETRY);
    } else if (what == WIRE_WAITS) {
        heard(op);
        op_note_wait(op);
        op->due = 0;
        op->phase = OP_PAUSED; /* asks again at once, unless it is to end */
    } else {
        settle(op, st);
    }
}

/* True: there was an answer. */
static bool take_reply(struct op *op)
{
    struct op_reply *r = op->reply;

    if (!atomic_load(&r->finished))
        return false;
    op->reply = NULL;
    if (r->here) {
        op->a.ts = r->ts;
        op->a.fate = r->fate;
        if (r->ends_pass)
            op->pass->until = 0;
        if (r->st != ST_OK)
            op->err = r->err;
        else if (op->rq.proof != NULL && r->proof.term != 0)
            *op->rq.proof = r->proof;
        settle(op, r->st);
    } else {
        take_message(op, r);
    }
    op_trace_reply(op, r);
    op_reply_drop(r);
    return true;
}

/* A leader that hears and is not heard keeps its connections, and its callers waiting. That another one leads is
 * word enough not to wait for it. Who asks around for one, and has no commit under way, has reason to doubt what was known
 * before: then it must have come since. */
static bool waits_for_a_leader_of_old(const struct op *op)
{
    node_id leader = leader_now(op);

    /* Asking for the outcome aborts a commit that cannot follow its locks. A healthy node that was
     * called by mistake refuses it instead, so that node gets the time to answer. */
    if (!op->reply->here && op->rq.kind == REQUEST_COMMIT && !request_is_bound(&op->rq) &&
        leader != op->called &&
        space_mono(op->s) - op->called_mono < space_word_ns(op->s, op->called))
        return false;
    return op->node == 0 && !op->reply->here && leader != 0 && leader != op->called &&
           (leader != op->led || request_is_bound(&op->rq) || is_in_flight(op));
}

static void leave_leader_of_old(struct op *op)
{
    (void)err_set(&op->err, ST_UNKNOWN, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN,
                  "node %u is no longer the leader of the tablet", op->called);
    op_trace_abandon(op, op->err.sqlstate);
    op_reply_drop(op->reply);
    op->reply = NULL;
    /* The new leader gets the whole timeout. But stale hints may name one again and again. */
    if (!op->was_extended || MUTATED(every_hint_extends_search))
        op->alone_since = space_mono(op->s);
    op->was_extended = true;
    on_call_failed(op, ST_UNKNOWN);
}

/* Neither parked nor called: those end by the leader's word, or by the call's own deadline. */
static bool is_alone(const struct op *op, int64_t now)
{
    bool waits = op->phase == OP_PARKED || (op->phase == OP_CALLED && !op->reply->here);

    return !waits && now - op->alone_since >= op->s->o.op_timeout_ns;
}

static bool can_yield(const struct op *op)
{
    return op->may_yield && op->pass->until != 0 && !is_in_flight(op) &&
           (op->rq.kind == REQUEST_COMMIT || op->rq.kind == REQUEST_PREPARE);
}

/* T8: a schema change waits for this commit, and blocks the users of its tables meanwhile. One of
 * them may hold the lock that the commit waits for. */
static bool delays_schema_change(const struct op *op, int64_t now)
{
    return can_yield(op) && op->phase != OP_CALLED && op->waits_since != 0 &&
           now - op->waits_since >= YIELD_MS * (int64_t)NS_PER_MS &&
           gate_recalled_since(&op->s->gate, op->pass);
}

/* Waiting has an end: ST_OK, or why it is over. */
static enum status patience(struct op *op, int64_t now, struct err *err)
{
    const struct txn_space *s = op->s;
    enum status st = ST_OK;

    if (!is_in_flight(op))
        TRY(op_check_wanted(op, now, err));
    if (delays_schema_change(op, now))
        return leader_say_late(err);
    if (is_alone(op, now))
        return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                       "no leader answered within %lld ms",
                       (long long)(s->o.op_timeout_ns / NS_PER_MS));
    if (atomic_load(&s->stopped) && op->phase != OP_CALLED)
        return err_set(err, ST_RETRY, SQLSTATE_ADMIN_SHUTDOWN, "the node is shutting down");
out:
    return st;
}

/* Would a client conclude that its connection is broken, or that it may have committed? */
static bool says_in_doubt(const struct err *err)
{
    return memcmp(err->sqlstate, SQLSTATE_CONNECTION_FAILURE, 2) == 0 ||
           memcmp(err->sqlstate, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN, 5) == 0;
}

/* Gives up whatever it is waiting for. */
static void give_up(struct op *op, enum status st, const struct err *why)
{
    bool in_flight = is_in_flight(op), leaderless = is_alone(op, space_mono(op->s));
    bool unanswered = op->reply != NULL && !op->reply->here && request_locks(op->rq.kind) &&
                      !request_is_bound(&op->rq);

    if (op->phase == OP_PARKED)
        leader_unpark(op->leader, &op->wait);
    op_trace_resume(op);
    op_trace_abandon(op, why->sqlstate);
    if (op->reply != NULL && !op_reply_forgo(op->reply))
        return;     /* the next step takes it */
    if (unanswered) /* it may lock something yet, in whichever group has the key by then */
        abandon_call(op);
    op->reply = NULL;
    if (in_flight) {
        op->repeated = false;
        end(op, err_set(&op->err, ST_UNKNOWN, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN,
                        "the outcome of the commit is unknown: %.200s", why->msg));
        return;
    }
    if (st != ST_RETRY || op->phase == OP_CALLED || op->phase == OP_PARKED || op->err.st == ST_OK)
        op->err = *why; /* otherwise the last answer says more */
    if (st == ST_RETRY && leaderless && op->err.hint[0] == '\0')
        (void)err_hint(&op->err, "The tablet may have lost its majority. Check SHOW REPLICAS. If "
                                 "its nodes are lost for good, see meridian recover --help.");
    if (st == ST_RETRY && says_in_doubt(&op->err)) /* of a lost call; no commit is in doubt */
        memcpy(op->err.sqlstate, SQLSTATE_CANNOT_CONNECT_NOW, sizeof op->err.sqlstate);
    op->err.st = st;
    end_wait(op);
    end(op, st);
}

/* A part of a transaction may have been given up by others while it waits for its locks. */
static bool looks_again(const struct op *op)
{
    return (op->rq.kind == REQUEST_PREPARE || bound_of(op) != TSTAMP_MAX) &&
           space_mono(op->s) >= op->due;
}

/* From when on it is not only on its way. */
static int64_t waits_from(const struct op *op)
{
    int64_t rtt = op->phase == OP_CALLED ? space_rtt_ns(op->s, op->called) : 0;

    return op->waits_since + (rtt > 0 ? 2 * rtt : 0);
}

/* Who has locks elsewhere may be in a circle. */
static void tell_wait(struct op *op)
{
    const int64_t longest = LEADER_LONG_MS * (int64_t)NS_PER_MS;
    struct err why;
    int64_t now, waited;

    if (op->waits_long == NULL || op->waits_since == 0 || op->phase == OP_TRY)
        return;
    now = space_mono(op->s);
    waited = now - op->waits_since;
    if (op->long_at == 0)
        op->long_at = waits_from(op) + WAITS_MS * (int64_t)NS_PER_MS;
    if (now < op->long_at && !atomic_exchange(&op->interrupted, false))
        return;
    op->long_at = now + (waited < longest ? waited : longest);
    if (op->waits_long(op->waits_arg, op, &why) != ST_OK)
        give_up(op, why.st, &why);
}

void op_interrupt(struct op *op)
{
    atomic_store(&op->interrupted, true);
    task_kick(&op->task);
}

/* One step; false: nothing to do until a kick or until op_next_look(). */
static bool step(struct op *op)
{
    struct err why;
    int64_t now;
    enum status st;

    switch (op->phase) {
    case OP_TRY:
        if (atomic_load(&op->s->stopped))
            break;
        try_op(op);
        op->rq.commit.quiet = false;
        return true;
    case OP_PARKED:
        if (!atomic_load(&op->woken) && !looks_again(op))
            break;
        leader_unpark(op->leader, &op->wait); /* whoever woke it has let go of it afterwards */
        op_trace_resume(op);
        heard(op);
        op->phase = OP_TRY;
        return true;
    case OP_CALLED:
        if (take_reply(op))
            return true;
        if (op->n_silent > 0)
            recheck_route(op);
        if (!waits_for_a_leader_of_old(op))
            break;
        leave_leader_of_old(op);
        return true;
    case OP_PAUSED:
        if (space_mono(op->s) < op->due)
            break;
        op->phase = OP_TRY;
        op_trace_resume(op);
        st = patience(op, space_mono(op->s), &why);
        if (st != ST_OK)
            give_up(op, st, &why);
        else if (op->repeated && op_check_wanted(op, space_mono(op->s), &why) != ST_OK)
            ask_outcome(op);
        return true;
    case OP_OVER:
        return false;
    }
    now = space_mono(op->s);
    st = patience(op, now, &why);
    if (st == ST_OK)
        return false;
    give_up(op, st, &why);
    return true;
}

static int64_t next_look(const struct op *op)
{
    int64_t now = space_mono(op->s), at = op->alone_since + op->s->o.op_timeout_ns;

    if (op->phase == OP_PARKED)
        at = op->rq.kind == REQUEST_PREPARE ? op->due : INT64_MAX; /* somebody kicks */
    if (op->phase == OP_CALLED && !op->reply->here)
        at = now + (int64_t)LEADER_LOOK_MS * NS_PER_MS;
    /* Once a wait has ended, nothing moves `long_at` forward any more. */
    if (op->phase != OP_PAUSED && op->waits_since != 0 && op->long_at != 0 && op->long_at < at)
        at = op->long_at;
    if (op->phase == OP_PAUSED && op->due < at)
        at = op->due;
    if (is_in_flight(op))
        return at > now ? at - now : 0;
    if (op->deadline_mono_ns != 0 && op->deadline_mono_ns < at)
        at = op->deadline_mono_ns;
    if (op->lock_timeout_ns != 0 && op->phase == OP_PARKED &&
        op->waits_since + op->lock_timeout_ns < at)
        at = op->waits_since + op->lock_timeout_ns;
    if (op->phase == OP_PARKED && can_yield(op) && at - now > YIELD_MS * (int64_t)NS_PER_MS)
        at = now + YIELD_MS * (int64_t)NS_PER_MS;
    if (op->cancel != NULL && at - now > (int64_t)CANCEL_POLL_MS * NS_PER_MS)
        at = now + (int64_t)CANCEL_POLL_MS * NS_PER_MS;
    if (at == INT64_MAX)
        return -1;
    return at > now ? at - now : 0;
}

void op_init(struct op *op, struct txn_space *s, enum request_kind kind, struct arena *mem)
{
    task_init_own(&op->task);
    space_rouse(s);
    op->s = s;
    op->rq = (struct request){.kind = kind};
    op->rq.ref.gateway = s->o.node;
    op->rq.ref.schema_from = -1;
    op->a = (struct answer){.mem = mem};
    op->addressed = 0;
    op->node = op->at = 0;
    op->left.n = 0;
    op->may_arrive = false;
    op->once = false;
    op->n_calls = 0;
    op->deadline_mono_ns = op->lock_timeout_ns = 0;
    op->waits_since = op->first_wait = op->waited_ns = op->alone_since = op->long_at = 0;
    op->waits_long = NULL;
    atomic_store_explicit(&op->interrupted, false, memory_order_relaxed);
    atomic_store_explicit(&op->alarm_mono, 0, memory_order_relaxed);
    op->cancel = NULL;
    op->finished = NULL;
    op->told = (struct txn_told){0};
    op->pass = NULL;
    op->batch = NULL;
    atomic_store_explicit(&op->n_batch_holds, 0, memory_order_relaxed);
    op->may_yield = op->hands_back = op->handed_back = op->was_extended = false;
    op->phase = OP_TRY;
    op->in_doubt = op->moved = op->repeated = op->follows = op->asks_around = false;
    op->leader = NULL;
    op->n_tries = op->n_hops = op->n_silent = 0;
    op->better = op->denied = 0;
    op->pause_ns = 0;
    op->wait = (struct leader_wait){.wake = on_woken, .arg = op};
    op->reply = NULL;
    op->trace.to.recorder = NULL;
    op->trace.wait.start_mono = 0;
    op->err.st = ST_OK;
}

void op_again(struct op *op)
{
    ASSERT(op->phase == OP_OVER && op->reply == NULL);
    op->lock_timeout_ns = op_lock_timeout_left(op);
    op->waited_ns = 0;
    pause_op(op); /* where the tablet is now may not be known yet */
    op->left.n = 0;
    op->may_arrive = false;
    op->err.st = ST_OK;
    op->wait.kind = LEADER_WAIT_NONE;
}

void op_fini(struct op *op)
{
    answer_fini(&op->a);
}

/* Deadlock detection must learn of the wait, and may end it. */
static void sleep_watched(struct op *op)
{
    int64_t from;

    tell_wait(op);
    if (op->phase == OP_OVER)
        return;
    from = op_begin_sleep(op);
    space_sleep(op->s, op->phase == OP_CALLED ? &op->reply->waker : &op->task.waker, next_look(op));
    op_account_sleep(op, from);
}

bool op_leave(struct op *op)
{
    ASSERT(op->rq.kind == REQUEST_COMMIT && op->phase == OP_TRY);
    op->alone_since = space_mono(op->s);
    while (op->phase != OP_CALLED && op->phase != OP_OVER &&
           (op->phase != OP_TRY || find_here(op) != NULL)) {
        if (!step(op) && op->phase != OP_OVER)
            sleep_watched(op);
    }
    op->told.fn = NULL; /* whatever has to be asked after this, its owner is there again */
    return op->phase == OP_CALLED && op->reply->here;
}

enum status op_run(struct op *op, struct err *err)
{
    if (op->alone_since == 0)
        op->alone_since = space_mono(op->s);
    while (op->phase != OP_OVER) {
        unsigned n_calls = op->n_calls;

        if (!step(op) && op->phase != OP_OVER)
            sleep_watched(op);
        else if (op->n_calls != n_calls)
            op_account_send(op);
    }
    return op_result(op, err);
}

enum status op_result(const struct op *op, struct err *err)
{
    if (op->st != ST_OK && op->st != ST_NOTFOUND && err != NULL)
        *err = op->err;
    return op->st;
}

static void set_alarm(struct op *op, int64_t at_mono)
{
    atomic_store(&op->alarm_mono, at_mono);
    space_alarm(op->s, at_mono);
}

/* The space's ticker kicks it for deadlines and pauses. */
static bool run_async(struct task *j)
{
    struct op *op = (struct op *)j;
    struct txn_space *s = op->s;
    const unsigned n_holds = atomic_exchange(&op->n_batch_holds, 0);

    while (step(op))
        ;
    if (op->phase != OP_OVER)
        tell_wait(op);
    /* A hold that came during this run is followed by a kick, unless the operation is over. */
    op_release_batch(op, n_holds + (op->phase == OP_OVER ? op->n_batch_holds : 0));
    /* A decision that has met a hand-over holds its locks until it is sent again. */
    if (op->phase == OP_PAUSED && op->pause_ns <= (int64_t)ALARM_MAX_US * NS_PER_US)
        set_alarm(op, op->due);
    if (op->phase == OP_PARKED && op->batch != NULL && op->lock_timeout_ns != 0)
        set_alarm(op, op->waits_since + op->lock_timeout_ns);
    if (op->phase != OP_OVER)
        return false;
    if (op_lists_remove(&s->ops, op))
        space_work_ended(s);
    op_trace_finish(op);
    op->finished(op, op->st, &op->err);
    return true;
}

static void start(struct op *op, bool here)
{
    struct txn_space *s = op->s;

    op->alone_since = space_mono(op->s);
    task_init(&op->task, s->pool, run_async);
    op_trace_start(op);
    if (!here)
        op_hold_batch(op);
    op_lists_add(&s->ops, op, here);
    if (here)
        task_run(&op->task);
}

void op_start(struct op *op)
{
    start(op, false);
}

void op_start_here(struct op *op)
{
    bool here = op->s->o.hand == NULL; /* by hand tasks run in any order, of which this is one */

    op->rq.commit.quiet = here;
    start(op, here);
}
