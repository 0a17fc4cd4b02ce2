/* Questions to all nodes, and their answers as bytes. */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/rpc.h"
#include "base/text.h"
#include "sql/services/activity/activity_int.h"
#include "txn/admin/version.h"

enum { FORMAT = 1 };

/* An array in `mem` with room for n_more items; what it held is copied. */
static void *grow(struct arena *mem, void *items, size_t n, size_t *cap, size_t size, size_t n_more)
{
    void *grown;

    if (n + n_more <= *cap)
        return items;
    *cap = 2 * *cap > n + n_more ? 2 * *cap : n + n_more + 16;
    grown = arena_alloc(mem, *cap * size);
    if (n > 0)
        memcpy(grown, items, n * size);
    return grown;
}

struct activity_session *view_add_session(struct activity_view *v, struct arena *mem)
{
    v->sessions = grow(mem, v->sessions, v->n_sessions, &v->cap_sessions, sizeof *v->sessions, 1);
    return &v->sessions[v->n_sessions++];
}

/* What this node knows itself */

static void show_here(struct activities *as, const struct activity_question *q, struct arena *mem,
                      struct activity_view *out)
{
    struct txn_shown_holder *holders;
    struct txn_shown_lock *locks;
    size_t n;

    if ((q->what & ACTIVITY_SESSIONS) != 0)
        activities_show(as, q, mem, out);
    if ((q->what & ACTIVITY_HOLDERS) != 0) {
        out->cut |= txn_show_holders(as->space, ACTIVITY_LOCKS_MAX, mem, &holders, &n);
        out->holders =
            grow(mem, out->holders, out->n_holders, &out->cap_holders, sizeof *holders, n);
        if (n > 0)
            memcpy(out->holders + out->n_holders, holders, n * sizeof *holders);
        out->n_holders += n;
    }
    if ((q->what & ACTIVITY_LOCKS) != 0) {
        out->cut |= txn_show_locks(as->space, ACTIVITY_LOCKS_MAX, mem, &locks, &n);
        out->locks = grow(mem, out->locks, out->n_locks, &out->cap_locks, sizeof *locks, n);
        if (n > 0)
            memcpy(out->locks + out->n_locks, locks, n * sizeof *locks);
        out->n_locks += n;
    }
    if ((q->what & (ACTIVITY_CANCEL | ACTIVITY_END)) != 0)
        out->done |= activities_stop(as, q);
}

/* Bytes */

static void put_id(struct buf *b, struct txn_id id)
{
    buf_put_u64(b, (uint64_t)id.start);
    buf_put_u32(b, id.gateway);
    buf_put_u32(b, id.counter);
}

static struct txn_id get_id(struct rd *rd)
{
    struct txn_id id = {.start = (tstamp)rd_u64(rd)};

    id.gateway = rd_u32(rd);
    id.counter = rd_u32(rd);
    return id;
}

static void put_question(struct buf *b, const struct activity_question *q)
{
    buf_put_u8(b, FORMAT);
    buf_put_u32(b, q->what);
    buf_put_u32(b, q->id);
    buf_put_u32(b, q->secret);
    put_id(b, q->txn);
}

static bool get_question(struct bytes in, struct activity_question *out)
{
    struct rd rd = rd_of(in);

    if (rd_u8(&rd) != FORMAT)
        return false;
    out->what = rd_u32(&rd);
    out->id = rd_u32(&rd);
    out->secret = rd_u32(&rd);
    out->txn = get_id(&rd);
    return !rd.bad;
}

static void put_session(struct buf *b, const struct activity_session *s)
{
    buf_put_u32(b, s->id);
    buf_put_u32(b, s->node);
    buf_put_u32(b, s->role);
    buf_put_u8(b, (uint8_t)s->state);
    buf_put_bytes(b, bytes_str(s->user));
    buf_put_bytes(b, bytes_str(s->application));
    buf_put_bytes(b, bytes_str(s->client));
    buf_put_bytes(b, bytes_str(s->statement));
    buf_put_u64(b, (uint64_t)s->began_us);
    buf_put_u64(b, (uint64_t)s->state_us);
    buf_put_u64(b, (uint64_t)s->statement_us);
    buf_put_u64(b, (uint64_t)s->txn_us);
    put_id(b, s->txn);
    buf_put_u8(b, s->txn_reads);
    buf_put_u64(b, s->n_writes);
}

static void get_session(struct rd *rd, struct arena *mem, struct activity_session *out)
{
    *out = (struct activity_session){.id = rd_u32(rd)};
    out->node = rd_u32(rd);
    out->role = rd_u32(rd);
    out->state = (enum activity_state)rd_u8(rd);
    out->user = rd_text(rd, mem);
    out->application = rd_text(rd, mem);
    out->client = rd_text(rd, mem);
    out->statement = rd_text(rd, mem);
    out->began_us = (int64_t)rd_u64(rd);
    out->state_us = (int64_t)rd_u64(rd);
    out->statement_us = (int64_t)rd_u64(rd);
    out->txn_us = (int64_t)rd_u64(rd);
    out->txn = get_id(rd);
    out->txn_reads = rd_u8(rd) != 0;
    out->n_writes = rd_u64(rd);
}

static void put_holder(struct buf *b, const struct txn_shown_holder *h)
{
    put_id(b, h->id);
    buf_put_u64(b, (uint64_t)h->age);
    buf_put_u64(b, h->n_locks);
    buf_put_u8(b, h->waits);
    buf_put_u8(b, h->ends);
}

static void get_holder(struct rd *rd, struct txn_shown_holder *out)
{
    out->id = get_id(rd);
    out->age = (tstamp)rd_u64(rd);
    out->n_locks = rd_u64(rd);
    out->waits = rd_u8(rd) != 0;
    out->ends = rd_u8(rd) != 0;
}

static void put_lock(struct buf *b, const struct txn_shown_lock *l)
{
    buf_put_bytes(b, l->start);
    buf_put_bytes(b, l->end);
    buf_put_u8(b, l->exclusive);
    buf_put_u8(b, l->waits);
    buf_put_u64(b, (uint64_t)l->for_ns);
    put_id(b, l->by);
    buf_put_u8(b, (uint8_t)l->n_blockers);
    for (size_t i = 0; i < l->n_blockers; i++)
        put_id(b, l->blockers[i]);
}

static void get_lock(struct rd *rd, struct arena *mem, struct txn_shown_lock *out)
{
    out->start = arena_copy(mem, rd_bytes(rd));
    out->end = arena_copy(mem, rd_bytes(rd));
    out->exclusive = rd_u8(rd) != 0;
    out->waits = rd_u8(rd) != 0;
    out->for_ns = (int64_t)rd_u64(rd);
    out->by = get_id(rd);
    out->n_blockers = rd_u8(rd);
    rd->bad |= out->n_blockers > TXN_SHOWN_BLOCKERS;
    for (size_t i = 0; i < out->n_blockers && !rd->bad; i++)
        out->blockers[i] = get_id(rd);
}

static void put_view(struct buf *b, const struct activity_view *v, bool with_advisory)
{
    buf_put_u8(b, FORMAT);
    buf_put_u8(b, v->cut);
    buf_put_u8(b, v->done);
    buf_put_varint(b, v->n_sessions);
    for (size_t i = 0; i < v->n_sessions; i++)
        put_session(b, &v->sessions[i]);
    buf_put_varint(b, v->n_holders);
    for (size_t i = 0; i < v->n_holders; i++)
        put_holder(b, &v->holders[i]);
    buf_put_varint(b, v->n_locks);
    for (size_t i = 0; i < v->n_locks; i++)
        put_lock(b, &v->locks[i]);
    /* These come last, because releases before 0.3.0 ignore what follows the locks. */
    for (size_t i = 0; i < v->n_sessions; i++)
        buf_put_u32(b, v->sessions[i].database);
    for (size_t i = 0; with_advisory && i < v->n_sessions; i++) {
        buf_put_u32(b, v->sessions[i].advisory.holder);
        put_id(b, v->sessions[i].advisory.requester);
        put_id(b, v->sessions[i].advisory.beside);
        buf_put_u64(b, (uint64_t)v->sessions[i].advisory.wanted.key);
        buf_put_u8(b, v->sessions[i].advisory.wanted.pair);
        buf_put_u8(b, v->sessions[i].advisory.wanted.shared);
        buf_put_u8(b, v->sessions[i].is_proxy);
    }
}

/* Behind what is there. False: it is malformed, and the view is as it was, but for items that nobody counts. */
static bool get_view(struct bytes in, struct arena *mem, struct activity_view *io)
{
    struct activity_view v = *io;
    struct rd rd = rd_of(in);
    uint64_t n;

    rd.bad |= rd_u8(&rd) != FORMAT;
    v.cut |= rd_u8(&rd) != 0;
    v.done |= rd_u8(&rd) != 0;
    n = rd_varint(&rd);
    for (uint64_t i = 0; i < n && !rd.bad; i++)
        get_session(&rd, mem, view_add_session(&v, mem));
    n = rd_varint(&rd);
    for (uint64_t i = 0; i < n && !rd.bad; i++) {
        v.holders = grow(mem, v.holders, v.n_holders, &v.cap_holders, sizeof *v.holders, 1);
        get_holder(&rd, &v.holders[v.n_holders++]);
    }
    n = rd_varint(&rd);
    for (uint64_t i = 0; i < n && !rd.bad; i++) {
        v.locks = grow(mem, v.locks, v.n_locks, &v.cap_locks, sizeof *v.locks, 1);
        get_lock(&rd, mem, &v.locks[v.n_locks++]);
    }
    for (size_t i = io->n_sessions; i < v.n_sessions && !rd.bad && rd_left(&rd) > 0; i++)
        v.sessions[i].database = rd_u32(&rd);
    for (size_t i = io->n_sessions; i < v.n_sessions && !rd.bad && rd_left(&rd) > 0; i++) {
        v.sessions[i].advisory.holder = rd_u32(&rd);
        v.sessions[i].advisory.requester = get_id(&rd);
        v.sessions[i].advisory.beside = get_id(&rd);
        v.sessions[i].advisory.wanted.key = (int64_t)rd_u64(&rd);
        v.sessions[i].advisory.wanted.pair = rd_u8(&rd) != 0;
        v.sessions[i].advisory.wanted.shared = rd_u8(&rd) != 0;
        v.sessions[i].is_proxy = rd_u8(&rd) != 0;
    }
    if (!rd.bad)
        *io = v;
    return !rd.bad;
}

void activities_answer(struct activities *as, struct bytes question, struct buf *out)
{
    struct activity_question q;
    struct activity_view v = {0};
    struct arena mem;

    if (!get_question(question, &q))
        return; /* of another version: it gets an empty answer, and counts this node as silent */
    arena_init(&mem, 0);
    show_here(as, &q, &mem, &v);
    put_view(out, &v, version_allows(txn_cluster_version(as->space), FEATURE_DEADLOCK_SEARCHES));
    arena_fini(&mem);
}

/* Others */

struct gathering {
    struct arena *mem;
    struct activity_view *view;
};

static void take_answer(void *arg, node_id node, struct bytes answer)
{
    struct gathering *g = arg;

    if (answer.ptr == NULL || !get_view(answer, g->mem, g->view))
        g->view->silent[g->view->n_silent++] = node;
}

static int by_id(const void *a, const void *b)
{
    const struct activity_session *x = a, *y = b;

    return (x->id > y->id) - (x->id < y->id);
}

static int by_id_then_proxy(const void *a, const void *b)
{
    const struct activity_session *x = a, *y = b;

    return x->id != y->id ? by_id(a, b) : x->is_proxy - y->is_proxy;
}

/* A session whose batch is delegated appears once, with the transaction of its proxy. */
static void sort_and_merge(struct activity_view *v)
{
    size_t n = 1;

    qsort(v->sessions, v->n_sessions, sizeof *v->sessions, by_id_then_proxy);
    for (size_t i = 1; i < v->n_sessions; i++) {
        const struct activity_session *next = &v->sessions[i];
        struct activity_session *last = &v->sessions[n - 1];

        if (!next->is_proxy || next->id != last->id) {
            v->sessions[n++] = *next;
        } else if (last->txn.start == 0) {
            last->statement = next->statement;
            last->txn = next->txn;
            last->txn_us = next->txn_us;
            last->txn_reads = next->txn_reads;
        }
    }
    v->n_sessions = n;
}

/* of: only those whose sessions may have that number; 0: all. */
static void ask(struct activities *as, node_id node, uint32_t of, const struct activity_question *q,
                struct arena *mem, struct activity_view *out)
{
    node_id own = txn_node(as->space), nodes[RPC_PEERS_MAX];
    size_t n = 0, n_asked = 0;
    struct gathering g = {mem, out};
    struct buf b = {0};

    *out = (struct activity_view){0};
    if ((node == 0 || node == own) && (of == 0 || activity_id_is_of(of, own)))
        show_here(as, q, mem, out);
    if (as->peers != NULL && node != own)
        n = as->peers->nodes(as->peers->arg, nodes, RPC_PEERS_MAX);
    for (size_t i = 0; i < n; i++)
        if ((node == 0 || node == nodes[i]) && (of == 0 || activity_id_is_of(of, nodes[i])))
            nodes[n_asked++] = nodes[i];
    if (n_asked > 0) {
        out->silent = arena_alloc(mem, n_asked * sizeof *out->silent);
        put_question(&b, q);
        as->peers->ask(as->peers->arg, nodes, n_asked, buf_bytes(&b),
                       ACTIVITY_WAIT_MS * (int64_t)NS_PER_MS, take_answer, &g);
        buf_fini(&b);
    }
    if (out->n_sessions > 1)
        sort_and_merge(out);
}

void activities_ask(struct activities *as, node_id node, const struct activity_question *q,
                    struct arena *mem, struct activity_view *out)
{
    ask(as, node, 0, q, mem, out);
}

void activities_ask_of(struct activities *as, const struct activity_question *q, struct arena *mem,
                       struct activity_view *out)
{
    ask(as, 0, q->id, q, mem, out);
}

bool activities_may_have_txn(struct activities *as, struct txn_id id)
{
    const struct activity_question q = {.what = ACTIVITY_SESSIONS, .txn = id};
    struct activity_view v;
    struct arena mem;

    arena_init(&mem, 0);
    ask(as, id.gateway, 0, &q, &mem, &v);
    arena_fini(&mem);
    return v.n_sessions > 0 || v.n_silent > 0;
}

const struct activity_session *activity_of_id(const struct activity_view *v, uint32_t id)
{
    const struct activity_session wanted = {.id = id};

    if (id == 0 || v->n_sessions == 0)
        return NULL;
    return bsearch(&wanted, v->sessions, v->n_sessions, sizeof wanted, by_id);
}

const struct activity_session *activity_of_txn(const struct activity_view *v, struct txn_id id)
{
    for (size_t i = 0; i < v->n_sessions; i++) {
        const struct txn_id *t = &v->sessions[i].txn;

        if (t->start == id.start && t->counter == id.counter && t->gateway == id.gateway)
            return &v->sessions[i];
    }
    return NULL;
}
