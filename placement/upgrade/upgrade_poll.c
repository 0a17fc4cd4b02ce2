/*
 * Requests between nodes about their versions.
 *
 * A request is: u8 UPGRADE_QUESTION, u8 operation, u64 attempt, u32 version. An answer is: u8
 * result, the problem, u32 oldest and latest supported version, u32 version in force, u32 minimum,
 * u8 whether the node is starting, its release, its commit, and the nodes that it knows (a varint
 * and that many u32). Later releases may append fields to both.
 */
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/err_wire.h"
#include "base/mutant.h"
#include "base/sort.h"
#include "placement/upgrade/upgrade_int.h"
#include "storage/store.h"

enum { POLL_WAIT_MS = 1000 };

static enum status carry_out(struct upgrade *u, struct version_request request, struct err *err)
{
    switch (request.op) {
    case VERSION_OP_STATUS:
        return ST_OK;
    case VERSION_OP_RAISE:
        if (FAULT(u->o.faults, "version.raise"))
            return err_set(err, ST_RETRY, SQLSTATE_IO_ERROR, "held at fault point version.raise");
        return store_version_raise(u->local, request.attempt, request.version, err);
    case VERSION_OP_LOWER:
        return store_version_lower(u->local, request.attempt, err);
    case VERSION_OP_ACTIVATE:
        return store_version_activate(u->local, request.version, err);
    }
    return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED, "unknown version request %d",
                   (int)request.op);
}

static enum version_result result_of(enum status st, const struct err *err)
{
    if (st == ST_OK)
        return VERSION_DONE;
    return st == ST_REJECT && strcmp(err->sqlstate, SQLSTATE_DISK_FULL) != 0 ? VERSION_REFUSED
                                                                             : VERSION_FAILED;
}

static void put_status(struct upgrade *u, struct buf *out)
{
    struct version_state state = store_version_state(u->local);
    node_id nodes[STORE_NODES_MAX];
    size_t n = store_node_ids(u->o.store, nodes);

    buf_put_u32(out, VERSION_OLDEST);
    buf_put_u32(out, VERSION_LATEST);
    buf_put_u32(out, state.in_force);
    buf_put_u32(out, state.minimum);
    buf_put_u8(out, mono_now() < store_quiet_until(u->o.store));
    buf_put_bytes(out, bytes_str(version_release()));
    buf_put_bytes(out, bytes_str(u->o.commit));
    buf_put_varint(out, n);
    for (size_t i = 0; i < n; i++)
        buf_put_u32(out, nodes[i]);
}

bool upgrade_answer(struct upgrade *u, struct bytes question, struct buf *out)
{
    struct rd r = rd_of(question);
    struct version_request request;
    struct err err;
    enum status st;

    if (rd_u8(&r) != UPGRADE_QUESTION)
        return false;
    request.op = (enum version_op)rd_u8(&r);
    request.attempt = rd_u64(&r);
    request.version = rd_u32(&r);
    st = r.bad ? err_set(&err, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION, "malformed version request")
               : carry_out(u, request, &err);
    buf_put_u8(out, (uint8_t)result_of(st, &err));
    buf_put_bytes(out, bytes_str(st == ST_OK ? "" : err.msg));
    put_status(u, out); /* U3: the nodes are listed after the minimum was raised */
    return true;
}

struct polling {
    struct upgrade *upgrade;
    struct version_request request;
    struct arena *mem;
    struct version_poll poll;
};

static struct poll_reply *reply_of(const struct version_poll *poll, node_id node)
{
    for (size_t i = 0; i < poll->n; i++)
        if (poll->replies[i].is.node == node)
            return &poll->replies[i];
    return NULL;
}

static void note_known(struct polling *p, node_id node, node_id known_to)
{
    if (reply_of(&p->poll, node) != NULL ||
        store_knows(p->upgrade->o.store, node) == STORE_KNOWS_LEFT)
        return;
    p->poll.unasked = node;
    p->poll.unasked_known_to = known_to;
}

static void decode_answer(struct polling *p, struct bytes answer, struct poll_reply *out)
{
    struct poll_reply reply = {.is = {.node = out->is.node, .answers = true}};
    struct rd r = rd_of(answer);
    uint8_t result = rd_u8(&r);
    struct bytes problem = rd_bytes(&r);

    reply.is.oldest = rd_u32(&r);
    reply.is.latest = rd_u32(&r);
    reply.is.in_force = rd_u32(&r);
    reply.is.minimum = rd_u32(&r);
    reply.is.is_starting = rd_u8(&r) != 0;
    err_read_text(&r, reply.is.release, sizeof reply.is.release);
    err_read_text(&r, reply.is.commit, sizeof reply.is.commit);
    for (uint64_t n = rd_varint(&r); n > 0 && !r.bad; n--) {
        node_id node = rd_u32(&r);

        if (!r.bad)
            note_known(p, node, reply.is.node);
    }
    if (r.bad || result > VERSION_FAILED)
        return; /* as if the node were silent */
    reply.result = (enum version_result)result;
    reply.problem = arena_strndup(p->mem, (const char *)problem.ptr, problem.len);
    *out = reply;
}

static void on_answer(void *arg, node_id node, enum status st, struct bytes answer)
{
    struct polling *p = arg;
    struct poll_reply *reply = reply_of(&p->poll, node);
    bool is_harmless = p->request.op == VERSION_OP_STATUS || p->request.op == VERSION_OP_LOWER;

    ASSERT(reply != NULL);
    if (st != ST_OK)
        return;
    if (answer.len > 0) {
        decode_answer(p, answer, reply);
        return;
    }
    reply->is = (struct node_version){.node = node,
                                      .answers = true,
                                      .oldest = 1,
                                      .latest = 1,
                                      .in_force = 1,
                                      .minimum = 1,
                                      .release = "0.1.0"};
    reply->result = is_harmless ? VERSION_DONE : VERSION_REFUSED;
}

struct version_poll upgrade_poll(struct upgrade *u, struct version_request request,
                                 struct arena *mem)
{
    const struct upgrade_transport *transport = &u->o.transport;
    struct polling p = {.upgrade = u, .request = request, .mem = mem};
    struct buf question = {0}, answer = {0};
    node_id nodes[STORE_NODES_MAX];
    size_t n_others = 0;

    p.poll.n = store_node_ids(u->o.store, nodes);
    p.poll.replies = arena_zalloc(mem, p.poll.n * sizeof *p.poll.replies);
    qsort(nodes, p.poll.n, sizeof *nodes, sort_u32);
    for (size_t i = 0; i < p.poll.n; i++) {
        p.poll.replies[i] = (struct poll_reply){.is.node = nodes[i], .problem = ""};
        if (nodes[i] != u->o.node)
            nodes[n_others++] = nodes[i];
    }
    buf_put_u8(&question, UPGRADE_QUESTION);
    buf_put_u8(&question, (uint8_t)request.op);
    buf_put_u64(&question, request.attempt);
    buf_put_u32(&question, request.version);
    /* This node goes first: once it has lowered its minimum, it can reach older binaries again. */
    if (n_others < p.poll.n && upgrade_answer(u, buf_bytes(&question), &answer))
        on_answer(&p, u->o.node, ST_OK, buf_bytes(&answer));
    transport->ask(transport->arg, nodes, n_others, buf_bytes(&question),
                   mono_now() + POLL_WAIT_MS * (int64_t)NS_PER_MS,
                   (struct upgrade_listener){on_answer, &p});
    buf_fini(&question);
    buf_fini(&answer);
    return p.poll;
}

size_t upgrade_survey(struct upgrade *u, struct arena *mem, const struct node_version **out)
{
    struct version_poll poll =
        upgrade_poll(u, (struct version_request){VERSION_OP_STATUS, 0, 0}, mem);
    struct node_version *nodes = arena_zalloc(mem, poll.n * sizeof *nodes);

    for (size_t i = 0; i < poll.n; i++)
        nodes[i] = poll.replies[i].is;
    *out = nodes;
    return poll.n;
}

static enum status check_willing(const struct poll_reply *reply, uint32_t version, struct err *err)
{
    const struct node_version *is = &reply->is;

    if (is->latest < version) {
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "node %u runs release %s, which does not support cluster version %u",
                      is->node, is->release, version);
        return err_hint(err, "Upgrade every node first. SHOW CLUSTER version lists the releases.");
    }
    if (reply->result == VERSION_REFUSED)
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE, "node %u: %s",
                       is->node, reply->problem);
    return ST_OK;
}

static enum status check_done(const struct poll_reply *reply, struct err *err)
{
    node_id node = reply->is.node;

    if (!reply->is.answers) {
        (void)err_set(err, ST_RETRY, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "node %u does not answer", node);
        return err_hint(err,
                        "Start node %u with release %s. If it is gone for good, run: meridian node "
                        "remove %u",
                        node, version_release(), node);
    }
    if (reply->result != VERSION_DONE)
        return err_set(err, ST_RETRY, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE, "node %u: %s",
                       node, reply->problem);
    return ST_OK;
}

enum status version_poll_check(const struct version_poll *poll, uint32_t version, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < poll->n; i++)
        if (poll->replies[i].is.answers)
            TRY(check_willing(&poll->replies[i], version, err));
    for (size_t i = 0; i < poll->n; i++)
        TRY(check_done(&poll->replies[i], err));
    if (poll->unasked != 0 && !MUTATED(unasked_node_ignored)) {
        st = err_set(err, ST_RETRY, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                     "node %u, which node %u knows, has not announced itself to the cluster",
                     poll->unasked, poll->unasked_known_to);
        (void)err_hint(err, "Start node %u, or restart node %u without a --peer that names it.",
                       poll->unasked, poll->unasked_known_to);
    }
out:
    return st;
}
