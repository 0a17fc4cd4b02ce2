#include "tools/meridiand/status/replica_digest.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/fork_join.h"
#include "storage/group/members.h"
#include "txn/admin/dropped_spans.h"
#include "txn/admin/tablet_list.h"
#include "txn/rpc/op_time.h"

enum { MEMBERS_WAIT_S = 10, LINK_WAIT_S = 5, LINK_POLL_MS = 20 };
/* A tablet takes a few round trips, so many are read at once. */
enum { READERS_MAX = 64, BATCH_TABLETS = 1024 };

struct node_sum {
    node_id node;
    struct mvcc_digest digest;
    size_t tablets;
    struct buf mismatches;
};

struct comparison {
    const struct cluster_info *info;
    tstamp ts;
    struct dropped_spans dropped; /* at `ts` */
    struct node_sum *nodes;
    size_t n_nodes;
};

struct replica_digest {
    node_id node;
    struct mvcc_digest digest;
};

struct tablet_reading {
    struct replica_digest replicas[PAXOS_MEMBERS_MAX];
    size_t n;
    enum status st;
    struct err err;
};

struct batch {
    const struct comparison *c;
    const struct txn_patience *how;
    const struct txn_tablet *tablets;
    struct tablet_reading *readings; /* one for each tablet */
    _Atomic bool has_failed;         /* the remaining tablets are not read */
};

static struct node_sum *sum_of(struct comparison *c, node_id node)
{
    for (size_t i = 0; i < c->n_nodes; i++)
        if (c->nodes[i].node == node)
            return &c->nodes[i];
    c->nodes = xrealloc(c->nodes, (c->n_nodes + 1) * sizeof *c->nodes);
    c->nodes[c->n_nodes] = (struct node_sum){.node = node};
    return &c->nodes[c->n_nodes++];
}

static bool digests_equal(const struct mvcc_digest *a, const struct mvcc_digest *b)
{
    return a->lo == b->lo && a->hi == b->hi && a->n_rows == b->n_rows;
}

static void add_tablet(struct comparison *c, group_id tablet, const struct replica_digest *replicas,
                       size_t n)
{
    for (size_t i = 0; i < n; i++) {
        struct node_sum *sum = sum_of(c, replicas[i].node);
        size_t agreeing = 0;

        for (size_t k = 0; k < n; k++)
            agreeing += digests_equal(&replicas[i].digest, &replicas[k].digest);
        mvcc_digest_add(&sum->digest, &replicas[i].digest);
        sum->tablets++;
        if (2 * agreeing <= n)
            buf_printf(&sum->mismatches, "%s%" PRIu64, sum->mismatches.len > 0 ? "," : "", tablet);
    }
}

/* Fails sooner for a node that is down than the request for its digest would. */
static enum status await_link(const struct cluster_info *info, node_id node, struct err *err)
{
    int64_t deadline = mono_now() + LINK_WAIT_S * (int64_t)NS_PER_S;

    while (node != info->options->node && !rpc_peer_up(info->rpc, node)) {
        if (mono_now() >= deadline)
            return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW, "the node is unreachable");
        mono_sleep_until(mono_now() + LINK_POLL_MS * (int64_t)NS_PER_MS);
    }
    return ST_OK;
}

static enum status list_dropped(struct comparison *c, const struct txn_patience *how,
                                struct arena *mem, struct err *err)
{
    const struct txn_options opts = {.mode = TXN_READ_ONLY,
                                     .read_ts = c->ts,
                                     .deadline_mono_ns = how->deadline_mono_ns,
                                     .cancel = how->cancel};
    struct txn *t = NULL;
    enum status st;

    TRY(txn_begin(c->info->space, &opts, &t, err));
    TRY(dropped_spans_read(t, mem, &c->dropped, err));
out:
    txn_free(t);
    return st;
}

/* A node without the catalog does not know which spans are dropped, so it is not asked for them. */
static enum status digest_live_keys(const struct comparison *c, struct bytes start,
                                    struct bytes end, struct replica_digest *io, struct err *err)
{
    enum status st = ST_OK;

    while (bytes_cmp(start, end) < 0) {
        struct bytes span_end = end;
        struct mvcc_digest part;

        if (dropped_spans_next(&c->dropped, start, &span_end)) {
            TRY(txn_digest(c->info->space, io->node, start, span_end, c->ts, &part, err));
            mvcc_digest_add(&io->digest, &part);
        }
        start = span_end;
    }
out:
    return st;
}

static enum status read_replica(const struct comparison *c, const struct txn_tablet *tablet,
                                struct replica_digest *io, struct err *err)
{
    static const uint8_t last_key[] = {0xff};
    struct bytes end = tablet->end.len > 0 ? tablet->end : bytes_of(last_key, sizeof last_key);
    struct err cause;
    enum status st = await_link(c->info, io->node, &cause);

    if (st == ST_OK)
        st = digest_live_keys(c, tablet->start, end, io, &cause);
    if (st == ST_OK)
        return ST_OK;
    (void)err_set(err, ST_REJECT, cause.sqlstate,
                  "could not read the replica of tablet %" PRIu64 " on node %" PRIu32 ": %s",
                  tablet->group, io->node, cause.msg);
    return err_hint(err, "Check SHOW NODES and SHOW REPLICAS, and retry when the replica is up to "
                         "date or has been replaced.");
}

static enum status read_tablet(const struct comparison *c, const struct txn_tablet *tablet,
                               struct tablet_reading *out, struct err *err)
{
    struct members_wait wait = {.deadline_mono_ns =
                                    mono_now() + MEMBERS_WAIT_S * (int64_t)NS_PER_S};
    struct group *g = members_elsewhere(c->info->store, tablet->group, tablet->leader);
    struct group_ask members;
    enum status st;

    TRY(members_ask(g, &wait, &members, err));
    for (size_t i = 0; i < members.config.n; i++) {
        const struct paxos_member *m = &members.config.members[i];

        /* A replica that is being added may not have rows yet; one that leaves may lose them. */
        if (m->witness || m->part == PAXOS_PART_NONE || paxos_member_comes(m))
            continue;
        out->replicas[out->n].node = m->node;
        TRY(read_replica(c, tablet, &out->replicas[out->n++], err));
    }
out:
    members_forget(g);
    return st;
}

static void read_one_of_batch(void *arg, size_t i)
{
    struct batch *b = arg;
    struct tablet_reading *r = &b->readings[i];

    *r = (struct tablet_reading){.st = ST_OK};
    if (b->has_failed)
        return;
    r->st = txn_check_patience(b->c->info->space, b->how, &r->err);
    if (r->st == ST_OK)
        r->st = read_tablet(b->c, &b->tablets[i], r, &r->err);
    if (r->st != ST_OK)
        b->has_failed = true;
}

static enum status compare_tablets(struct comparison *c, const struct txn_tablets *all,
                                   const struct txn_patience *how, struct err *err)
{
    const size_t n_max = all->n < BATCH_TABLETS ? all->n : BATCH_TABLETS;
    struct fork_join *readers =
        fork_join_new(n_max < READERS_MAX ? (unsigned)n_max - 1 : READERS_MAX - 1, "mrd-digest");
    struct batch b = {.c = c, .how = how, .readings = xcalloc(n_max, sizeof *b.readings)};
    enum status st = ST_OK;

    for (size_t first = 0; st == ST_OK && first < all->n; first += n_max) {
        const size_t n = all->n - first < n_max ? all->n - first : n_max;

        b.tablets = &all->items[first];
        (void)fork_join_run(readers, read_one_of_batch, &b, n); /* any thread will do */
        for (size_t i = 0; st == ST_OK && i < n; i++) {
            st = b.readings[i].st;
            if (st == ST_OK)
                add_tablet(c, b.tablets[i].group, b.readings[i].replicas, b.readings[i].n);
            else
                *err = b.readings[i].err;
        }
    }
    fork_join_free(readers);
    free(b.readings);
    return st;
}

static int by_node(const void *a, const void *b)
{
    const struct node_sum *x = a, *y = b;

    return (x->node > y->node) - (x->node < y->node);
}

static void put_row(struct node_sum *sum, group_row_fn fn, void *row_arg)
{
    char name[16], value[64], tablets[24];
    const char *values[] = {name, value, tablets, NULL};

    (void)snprintf(name, sizeof name, "%" PRIu32, sum->node);
    (void)snprintf(value, sizeof value, "%016" PRIx64 "%016" PRIx64 " rows=%" PRIu64,
                   sum->digest.hi, sum->digest.lo, sum->digest.n_rows);
    (void)snprintf(tablets, sizeof tablets, "%zu", sum->tablets);
    buf_put_u8(&sum->mismatches, '\0');
    values[3] = (const char *)sum->mismatches.ptr;
    fn(row_arg, values, sizeof values / sizeof values[0]);
}

enum status replica_digest_rows(const struct cluster_info *info, const struct txn_patience *how,
                                group_row_fn fn, void *row_arg, struct err *err)
{
    struct comparison c = {.info = info};
    struct txn_tablets tablets;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(txn_stable_ts(info->space, &c.ts, err));
    TRY(list_dropped(&c, how, &mem, err));
    TRY(txn_tablets_in(info->space, (struct key_span){0}, how, &mem, &tablets, err));
    TRY(compare_tablets(&c, &tablets, how, err));
    ASSERT(c.n_nodes > 0); /* every tablet has a leader with data */
    qsort(c.nodes, c.n_nodes, sizeof *c.nodes, by_node);
    for (size_t i = 0; i < c.n_nodes; i++)
        put_row(&c.nodes[i], fn, row_arg);
out:
    for (size_t i = 0; i < c.n_nodes; i++)
        buf_fini(&c.nodes[i].mismatches);
    free(c.nodes);
    arena_fini(&mem);
    return st;
}
