#include "sql/exec/exec_partitions.h"

#include "sql/plan/prune.h"
#include "txn/gateway/row_locks.h"

enum { MERGED_ROWS = 256 }; /* that a merged scan expects, so that it does not read ahead */

/* A partition that this run of the node reads. */
struct reading {
    size_t member;
    /* In a merge: the keys of its next row, and then the row's slots. NULL: it has ended. */
    struct datum *head;
    struct arena *key_mem;
};

enum status partitions_use(struct run *r, uint32_t partition, enum txn_lock scan,
                           const struct catalog **out_catalog, struct err *err)
{
    const struct run_pool *pool = r->o.pool;

    if (r->o.mode != TXN_READ_WRITE || pool->use_partition == NULL)
        return ST_OK;
    return pool->use_partition(pool->session, &r->o, partition, scan, out_catalog, err);
}

static enum status lock_member(struct node *n, size_t i, struct err *err)
{
    const struct rte *r = n->plan->partitions.rte;

    if (r->lock == TXN_LOCK_NONE || n->partitions.nodes[i] != NULL)
        return ST_OK;
    /* T39: FOR UPDATE needs no stronger lock on the table than FOR SHARE. */
    return partitions_use(
        n->run, r->table->partitioning->items[i].table,
        r->only_locked && txn_can_await(n->run->o.txn) ? TXN_LOCK_SHARED : r->lock, NULL, err);
}

static enum status choose(struct node *n, struct err *err)
{
    const struct plan *p = n->plan;
    size_t count = p->partitions.n;
    bool *kept = arena_alloc(n->row_mem, count + 1);
    struct eval ev = node_eval(n);
    enum status st = ST_OK;

    for (size_t i = 0; i < count; i++)
        kept[i] = p->partitions.members[i] != NULL;
    for (size_t i = 0; i < p->partitions.n_sets; i++)
        TRY(prune_partitions(p->partitions.rte->table->partitioning, &p->partitions.sets[i], &ev,
                             kept, err));
    if (n->partitions.nodes == NULL) {
        n->partitions.nodes = arena_zalloc(n->run->mem, (count + 1) * sizeof(struct node *));
        n->partitions.chosen = arena_zalloc(n->run->mem, (count + 1) * sizeof(struct reading));
    }
    for (size_t k = 0; k < count; k++) {
        size_t i = p->partitions.backwards ? count - 1 - k : k;

        if (!kept[i])
            continue;
        TRY(lock_member(n, i, err));
        n->partitions.chosen[n->partitions.n_chosen++].member = i;
    }
out:
    return st;
}

static struct node *node_of(const struct node *n, size_t chosen)
{
    return n->partitions.nodes[n->partitions.chosen[chosen].member];
}

static void open_member(struct node *n, size_t chosen, uint64_t rows)
{
    size_t i = n->partitions.chosen[chosen].member;

    if (n->partitions.nodes[i] == NULL)
        n->partitions.nodes[i] = node_new(n->run, n->plan->partitions.members[i], n->frame);
    node_expect_rows(n->partitions.nodes[i], rows);
    if (n->partitions.reduced_for != NULL)
        (void)partitions_reduce_for(n->partitions.nodes[i],
                                    n->partitions.reduced_for); /* or rows */
}

static enum status append_next(struct node *n, struct err *err)
{
    enum status st = ST_NOTFOUND;

    for (; n->partitions.at < n->partitions.n_chosen; n->partitions.at++) {
        struct node *member;

        if (n->partitions.at == n->partitions.n_opened) {
            uint64_t wanted = n->partitions.wanted, done = n->partitions.n_rows;

            open_member(n, n->partitions.n_opened++, done < wanted ? wanted - done : wanted);
        }
        member = node_of(n, n->partitions.at);
        st = node_next(member, err);
        n->partitions.n_rows += st == ST_OK;
        if (st != ST_NOTFOUND)
            break;
        if (member->plan->kind == PLAN_SCAN && n->partitions.n_chosen > 1)
            scan_release(member);
    }
    return st;
}

/* Merging. All members write the same slots, so each head keeps what its member has shown (Q1). */

static size_t width_of(const struct rte *r)
{
    return r->n_columns + r->marks_rows;
}

static enum status advance(struct node *n, size_t chosen, struct err *err)
{
    const struct plan *p = n->plan;
    const struct rte *r = p->partitions.rte;
    struct reading *x = &n->partitions.chosen[chosen];
    struct eval ev = node_eval(n);
    enum status st = node_next(node_of(n, chosen), err);

    x->head = NULL;
    if (st != ST_OK)
        return st == ST_NOTFOUND ? ST_OK : st;
    if (x->key_mem == NULL)
        x->key_mem = run_take(n->run);
    arena_reset(ev.mem = x->key_mem);
    x->head = arena_alloc(ev.mem, (p->partitions.n_keys + width_of(r)) * sizeof *x->head);
    memcpy(x->head + p->partitions.n_keys, n->frame->slots + r->slot,
           width_of(r) * sizeof *x->head);
    for (size_t i = 0; st == ST_OK && i < p->partitions.n_keys; i++)
        st = bx_eval(p->partitions.keys[i].key, &ev, &x->head[i], err);
    return st;
}

static bool comes_before(const struct plan *p, const struct datum *a, const struct datum *b)
{
    for (size_t i = 0; i < p->partitions.n_keys; i++) {
        const struct bx_sort *key = &p->partitions.keys[i];
        int order = datum_order(&a[i], &b[i], key->desc, key->nulls_first);

        if (order != 0)
            return order < 0;
    }
    return false;
}

static enum status merge_next(struct node *n, struct err *err)
{
    const struct rte *r = n->plan->partitions.rte;
    const struct datum *first = NULL;
    enum status st = ST_OK;

    if (n->partitions.n_opened > 0)
        TRY(advance(n, n->partitions.at, err));
    while (n->partitions.n_opened < n->partitions.n_chosen) {
        open_member(n, n->partitions.n_opened,
                    n->partitions.wanted > 0 ? n->partitions.wanted : MERGED_ROWS);
        TRY(advance(n, n->partitions.n_opened++, err));
    }
    for (size_t i = 0; i < n->partitions.n_chosen; i++) {
        const struct datum *head = n->partitions.chosen[i].head;

        if (head != NULL && (first == NULL || comes_before(n->plan, head, first))) {
            first = head;
            n->partitions.at = i;
        }
    }
    n->done = first == NULL;
    if (n->done)
        return ST_NOTFOUND;
    memcpy(n->frame->slots + r->slot, first + n->plan->partitions.n_keys,
           width_of(r) * sizeof *first);
out:
    return st;
}

enum status partitions_next(struct node *n, struct err *err)
{
    if (!n->started) {
        enum status st;

        arena_reset(n->row_mem);
        st = choose(n, err);
        if (st != ST_OK)
            return st;
        n->started = true;
    }
    if (n->done)
        return ST_NOTFOUND;
    return n->plan->partitions.n_keys > 0 && n->partitions.n_chosen > 1 ? merge_next(n, err)
                                                                        : append_next(n, err);
}

void partitions_rescan(struct node *n)
{
    for (size_t i = 0; i < n->partitions.n_opened; i++)
        node_rescan(node_of(n, i));
    n->partitions.n_chosen = n->partitions.n_opened = n->partitions.at = 0;
    n->partitions.n_rows = 0;
}

void partitions_close(struct node *n)
{
    for (size_t i = 0; n->partitions.nodes != NULL && i < n->plan->partitions.n; i++)
        node_close(n->partitions.nodes[i]);
}

struct node *partitions_scan(struct node *n)
{
    while (n->plan->kind == PLAN_PARTITIONS)
        n = node_of(n, n->partitions.at);
    return n->plan->kind == PLAN_SCAN ? n : NULL;
}

bool partitions_reduce_for(struct node *n, const struct query *q)
{
    if (n->plan->kind == PLAN_SCAN)
        return scan_reduce_for(n, q);
    if (n->plan->kind != PLAN_PARTITIONS || n->plan->partitions.n_keys > 0)
        return false;
    n->partitions.reduced_for = q;
    return true;
}
