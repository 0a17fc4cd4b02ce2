#include "storage/cluster/nodes.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/fault.h"
#include "base/neighbours.h"
#include "storage/store_int.h"

enum {
    /* u8 format, u64 version, u64 the receiver's version that was taken, varint n, n nodes */
    ITEM_FORMAT = 1,
    ITEM_FORMAT_PLACED = 2, /* nodes with their localities: once somebody has one */
    NODES_MAX = 4096,       /* that a cluster may ever have: those that have left count */
    INCARNATION_SHIFT = 32,
    TELL_AGAIN_MIN_NS = 20 * NS_PER_MS, /* what gets no answer is said again, ever more seldom */
    TELL_AGAIN_MAX_NS = 2 * NS_PER_S,
    HEARSAY_NS =
        1 * NS_PER_S /* for each node there is: so seldom others than neighbours are told it */
};
#define FAREWELL_NS (3 * (int64_t)NS_PER_S) /* so long who has left is told so */
#define LAST_NS \
    (1 * (int64_t)NS_PER_S) /* so long it tells the others, and answers whoever asked it to go */

struct row {
    struct plog_node is;
    /* Between it and us, in this start. */
    uint64_t took; /* the version of ours that it has taken */
    uint64_t seen; /* the version of its own that we have taken ... */
    bool owes;     /* ... and have not yet said so */
    uint64_t told; /* the version of ours that it was told last, and when */
    int64_t told_mono, pause_ns;
    int64_t
        part_mono; /* it has left: nobody talks to it from then on; 0: that is done, or not so */
};

struct nodes {
    struct store *store; /* borrowed */
    /* Changes with all that is to be told; (incarnation, counter). Others compare it for equality. */
    uint64_t version;
    uint64_t first_hand; /* the last version that has news of this node's own making */
    int64_t wake_mono;
    char last_locality[PLOG_LOCALITY_MAX + 1]; /* constant */
    pthread_mutex_t mu; /* lock 8, a leaf: rows are written by the worker alone */
    struct row *rows;   /* owned */
    size_t n_rows, cap_rows;
    _Atomic node_id removing; /* somebody wants it gone; 0: nobody */
    int64_t over_mono; /* this node has left, and stops then; 0: not so. Its store knows ... */
    _Atomic uint64_t durable; /* ... when this is 1 */
};

static int64_t least(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static bool has_left(const struct row *r)
{
    return r->is.said == PLOG_NODE_LEFT;
}

static struct row *find(const struct nodes *n, node_id node)
{
    for (size_t i = 0; i < n->n_rows; i++)
        if (n->rows[i].is.node == node)
            return &n->rows[i];
    return NULL;
}

/* NULL: there are too many. */
static struct row *find_or_add(struct nodes *n, node_id node)
{
    struct row *r = find(n, node);

    if (r != NULL)
        return r;
    if (n->n_rows == NODES_MAX) {
        log_event(n->store->o.log, LOG_WARN, "nodes.too_many", "node=%u max=%d", node, NODES_MAX);
        return NULL;
    }
    pthread_mutex_lock(&n->mu);
    if (n->n_rows == n->cap_rows) {
        n->cap_rows += 8;
        n->rows = xrealloc(n->rows, n->cap_rows * sizeof *n->rows);
    }
    r = &n->rows[n->n_rows++];
    *r = (struct row){.is.node = node};
    pthread_mutex_unlock(&n->mu);
    return r;
}

/* Who has left, and the stop of a node that finds itself among them. */

static enum status own_end(const struct nodes *n, enum status st, struct err *err)
{
    return err_set(err, st, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                   "node %u was decommissioned, and its id cannot be reused: join with an empty "
                   "store and a new node id",
                   n->store->o.node);
}

/* Takes what is newer than what we know; true: it was. */
static bool take(struct nodes *n, const struct plog_node *is)
{
    struct store *s = n->store;
    struct row *r = find_or_add(n, is->node);
    struct err err;

    /* Of ourselves we know more than others, but for one thing. */
    if (r == NULL || is->said <= r->is.said ||
        (is->node == s->o.node && is->said != PLOG_NODE_LEFT))
        return false;
    pthread_mutex_lock(&n->mu);
    r->is = *is;
    pthread_mutex_unlock(&n->mu);
    plog_add_node(&worker_batch(s->worker)->rows, is);
    n->version++;
    n->wake_mono = 0;
    if (is->node == s->o.node) {
        n->over_mono = store_mono(s) + LAST_NS;
        log_batch_mark(worker_batch(s->worker), &n->durable, 1);
    } else if (has_left(r)) {
        r->part_mono = store_mono(s) + FAREWELL_NS;
    } else {
        worker_meet(s->worker, is->node);
        if (s->rpc != NULL && is->addr[0] != '\0' &&
            rpc_meet(s->rpc, is->node, is->addr, &err) != ST_OK)
            log_err(s->o.log, LOG_WARN, "nodes.unreachable", &err);
    }
    return true;
}

/* Life. */

static void remember(void *arg, const struct plog_node *is)
{
    struct row *r = find_or_add(arg, is->node);

    if (r != NULL)
        r->is = *is;
}

/* In place of what an earlier start said. */
static void say_own(const struct store *s, struct plog_node *is)
{
    *is = (struct plog_node){.node = s->o.node};
    if (s->o.addr == NULL && s->o.locality == NULL)
        return;
    is->said = s->identity.incarnation;
    if (s->o.addr != NULL)
        (void)snprintf(is->addr, sizeof is->addr, "%s", s->o.addr); /* rpc checks it */
    if (s->o.locality != NULL) {
        ASSERT(strlen(s->o.locality) < sizeof is->locality);
        (void)snprintf(is->locality, sizeof is->locality, "%s", s->o.locality); /* it fits */
    }
}

enum status nodes_open(struct store *s, struct nodes **out, struct err *err)
{
    struct nodes *n = xcalloc(1, sizeof *n);
    struct row *own;
    enum status st;

    n->store = s;
    n->version = s->identity.incarnation << INCARNATION_SHIFT | 1;
    n->first_hand = n->version;
    pthread_mutex_init(&n->mu, NULL);
    TRY(plog_nodes_load(s->engine, remember, n, err));
    for (size_t i = 0; i < s->o.n_peers; i++)
        (void)find_or_add(n, s->o.peers[i]); /* fewer than there is room for */
    own = find_or_add(n, s->o.node);
    if (own == NULL || has_left(own)) {
        st = own_end(n, ST_REJECT, err);
        goto out;
    }
    memcpy(n->last_locality, own->is.locality, sizeof n->last_locality);
    say_own(s, &own->is);
    *out = n;
    n = NULL;
out:
    nodes_close(n);
    return st;
}

void nodes_close(struct nodes *n)
{
    if (n == NULL)
        return;
    free(n->rows);
    pthread_mutex_destroy(&n->mu);
    free(n);
}

const char *nodes_last_locality(const struct nodes *n)
{
    return n->last_locality;
}

void nodes_note_own(struct nodes *n)
{
    const struct plog_node *own = &find(n, n->store->o.node)->is;

    if (own->locality[0] != '\0' && strcmp(own->locality, n->last_locality) != 0)
        plog_add_node(&worker_batch(n->store->worker)->rows, own);
}

void nodes_greet(struct nodes *n)
{
    for (size_t i = 0; i < n->n_rows; i++)
        if (n->rows[i].is.node != n->store->o.node && !has_left(&n->rows[i]))
            worker_meet(n->store->worker, n->rows[i].is.node);
}

/* An address from the options wins over one that is remembered: all nodes may have moved at once. */
void nodes_wire(struct nodes *n)
{
    struct err err;

    for (size_t i = 0; i < n->n_rows; i++) {
        const struct plog_node *is = &n->rows[i].is;

        if (has_left(&n->rows[i]))
            rpc_part(n->store->rpc, is->node);
        else if (is->addr[0] != '\0' && !rpc_knows(n->store->rpc, is->node) &&
                 rpc_meet(n->store->rpc, is->node, is->addr, &err) != ST_OK)
            log_err(n->store->o.log, LOG_WARN, "nodes.unreachable", &err);
    }
}

/* Telling. */

void nodes_met(struct nodes *n, node_id node)
{
    (void)find_or_add(n, node); /* without a row it is told nothing */
    n->wake_mono = 0;
}

static size_t count_said(const struct nodes *n)
{
    size_t k = 0;

    for (size_t i = 0; i < n->n_rows; i++)
        k += n->rows[i].is.said != 0;
    return k;
}

static void get_text(struct rd *r, char *out, size_t max)
{
    struct bytes text = rd_bytes(r);

    if (text.len > max)
        r->bad = true;
    else if (text.len > 0)
        memcpy(out, text.ptr, text.len);
}

static void get_node(struct rd *r, uint8_t format, struct plog_node *out)
{
    *out = (struct plog_node){.node = rd_u32(r), .said = rd_u64(r)};
    get_text(r, out->addr, RPC_ADDR_MAX);
    if (format == ITEM_FORMAT_PLACED)
        get_text(r, out->locality, PLOG_LOCALITY_MAX);
    if (out->node == 0 || out->said == 0)
        r->bad = true;
}

bool nodes_on_item(struct nodes *n, node_id from, struct rd *item)
{
    struct row *r;
    uint8_t format = rd_u8(item);
    uint64_t version = rd_u64(item), took = rd_u64(item), k = rd_varint(item);

    if (item->bad || (format != ITEM_FORMAT && format != ITEM_FORMAT_PLACED) || k > NODES_MAX)
        return false;
    if (FAULT(n->store->o.faults, "nodes.lose"))
        return true;
    for (uint64_t i = 0; i < k; i++) {
        struct plog_node is;

        get_node(item, format, &is);
        if (item->bad)
            return false;
        (void)take(n, &is); /* what is old is no news */
    }
    if (rd_left(item) != 0)
        return false;
    r = find_or_add(n, from);
    if (r == NULL)
        return true;
    r->took = took;
    r->pause_ns = 0; /* it is there */
    if (k > 0) {
        r->seen = version;
        r->owes = true;
    }
    n->wake_mono = 0;
    return true;
}

/* Whoever asked for it looks at nodes_describe. */
static void remove_asked(struct nodes *n)
{
    struct plog_node gone = {.node = atomic_exchange(&n->removing, 0), .said = PLOG_NODE_LEFT};

    if (gone.node == 0 || !take(n, &gone))
        return;
    n->first_hand = n->version;
    log_event(n->store->o.log, LOG_INFO, "nodes.left", "node=%u", gone.node);
}

static void part(struct nodes *n, struct row *r)
{
    r->part_mono = 0;
    worker_part(n->store->worker, r->is.node);
    if (n->store->rpc != NULL)
        rpc_part(n->store->rpc, r->is.node);
}

static void find_neighbours(const struct nodes *n, struct neighbours *out)
{
    neighbours_init(out, n->store->o.node);
    for (size_t i = 0; i < n->n_rows; i++)
        if (!has_left(&n->rows[i]))
            neighbours_consider(out, n->rows[i].is.node);
}

/*
 * When it must be told something; INT64_MAX: it knows all. Who has news tells all nodes. If each of them told all others in turn, every node that joins would cost
 * the square of their number: so hearsay goes at once to neighbours alone.
 */
static int64_t due_at(const struct nodes *n, const struct neighbours *near, const struct row *r)
{
    if (r->is.node == n->store->o.node || (has_left(r) && r->part_mono == 0) ||
        (!r->owes && (r->took == n->version || count_said(n) == 0)))
        return INT64_MAX;
    if (!r->owes && !has_left(r) && r->took >= n->first_hand && !neighbours_have(near, r->is.node))
        return r->told_mono + (int64_t)n->n_rows * HEARSAY_NS;
    return r->owes || r->told != n->version ? 0 : r->told_mono + r->pause_ns;
}

static void stop_decommissioned(struct nodes *n)
{
    struct store *s = n->store;
    struct err err;

    if (s->o.on_decommissioned == NULL) {
        (void)own_end(n, ST_FATAL, &err); /* said by store_fatal */
        store_fatal(s, &err);
        return;
    }
    n->over_mono = 0;
    log_event(
        s->o.log, LOG_INFO, "node.decommissioned",
        "node=%u message=\"the node has left the cluster and stops; its id cannot be reused\"",
        s->o.node);
    s->o.on_decommissioned();
}

node_id nodes_next_due(struct nodes *n)
{
    int64_t mono = store_mono(n->store), wake = INT64_MAX;
    struct neighbours near;

    if (n->over_mono != 0 && mono >= n->over_mono) {
        if (atomic_load(&n->durable) != 0) /* otherwise the sync wakes us */
            stop_decommissioned(n);
        return 0;
    }
    if (atomic_load_explicit(&n->removing, memory_order_relaxed) != 0)
        remove_asked(n);
    if (mono < n->wake_mono)
        return 0;
    find_neighbours(n, &near);
    for (size_t i = 0; i < n->n_rows; i++) {
        struct row *r = &n->rows[i];
        int64_t at = due_at(n, &near, r);

        if (r->part_mono != 0 && (mono >= r->part_mono || r->took == n->version))
            part(n, r);
        else if (at <= mono)
            return r->is.node;
        else
            wake = least(wake, least(at, r->part_mono != 0 ? r->part_mono : INT64_MAX));
    }
    n->wake_mono = n->over_mono != 0 ? least(wake, n->over_mono) : wake;
    return 0;
}

static bool any_placed(const struct nodes *n)
{
    for (size_t i = 0; i < n->n_rows; i++)
        if (n->rows[i].is.locality[0] != '\0')
            return true;
    return false;
}

void nodes_put_item(struct nodes *n, node_id to, struct buf *out)
{
    struct row *r = find(n, to);
    bool placed = any_placed(n);
    bool knows = r->took == n->version;

    r->owes = false;
    r->pause_ns = r->told != n->version || r->pause_ns == 0 ? TELL_AGAIN_MIN_NS : 2 * r->pause_ns;
    if (r->pause_ns > TELL_AGAIN_MAX_NS)
        r->pause_ns = TELL_AGAIN_MAX_NS;
    r->told = n->version;
    r->told_mono = store_mono(n->store);
    buf_put_u8(out, placed ? ITEM_FORMAT_PLACED : ITEM_FORMAT);
    buf_put_u64(out, n->version);
    buf_put_u64(out, r->seen);
    buf_put_varint(out, knows ? 0 : count_said(n));
    for (size_t i = 0; !knows && i < n->n_rows; i++) {
        const struct plog_node *is = &n->rows[i].is;

        if (is->said == 0)
            continue;
        buf_put_u32(out, is->node);
        buf_put_u64(out, is->said);
        buf_put_bytes(out, bytes_str(is->addr));
        if (placed)
            buf_put_bytes(out, bytes_str(is->locality));
    }
}

int64_t nodes_wake_mono(const struct nodes *n)
{
    return n->wake_mono;
}

/* Any thread. */

size_t nodes_describe(struct nodes *n, struct store_node *out, size_t max)
{
    size_t k = 0;

    pthread_mutex_lock(&n->mu);
    for (size_t i = 0; i < n->n_rows && k < max; i++) {
        if (has_left(&n->rows[i]))
            continue;
        out[k].node = n->rows[i].is.node;
        memcpy(out[k].addr, n->rows[i].is.addr, sizeof out[k].addr);
        memcpy(out[k++].locality, n->rows[i].is.locality, sizeof out[k].locality);
    }
    pthread_mutex_unlock(&n->mu);
    return k;
}

size_t nodes_list(struct nodes *n, node_id *out, size_t max)
{
    size_t k = 0;

    pthread_mutex_lock(&n->mu);
    for (size_t i = 0; i < n->n_rows && k < max; i++)
        if (!has_left(&n->rows[i]))
            out[k++] = n->rows[i].is.node;
    pthread_mutex_unlock(&n->mu);
    return k;
}

enum store_knows nodes_knows(struct nodes *n, node_id node)
{
    enum store_knows what = STORE_KNOWS_NOT;
    const struct row *r;

    pthread_mutex_lock(&n->mu);
    r = find(n, node);
    if (r != NULL)
        what = has_left(r) ? STORE_KNOWS_LEFT : STORE_KNOWS_IT;
    pthread_mutex_unlock(&n->mu);
    return what;
}

/* A locality begins with its region, up to a comma. */
bool nodes_share_region(struct nodes *n, node_id a, node_id b)
{
    const struct row *x, *y;
    bool same = false;

    pthread_mutex_lock(&n->mu);
    x = find(n, a);
    y = find(n, b);
    if (x != NULL && y != NULL) {
        size_t len = strcspn(x->is.locality, ",");

        same = len > 0 && len == strcspn(y->is.locality, ",") &&
               memcmp(x->is.locality, y->is.locality, len) == 0;
    }
    pthread_mutex_unlock(&n->mu);
    return same;
}

void nodes_remove(struct nodes *n, node_id node)
{
    atomic_store(&n->removing, node);
    waker_call(worker_waker(n->store->worker));
}
