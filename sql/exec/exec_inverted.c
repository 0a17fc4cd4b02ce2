#include "sql/exec/exec_inverted.h"

#include "sql/catalog/row.h"

enum { STEPS_MAX = 32 }; /* entries that a term steps over before it seeks */

struct posting {
    int64_t term;
    struct txn_scan *scan;
    struct bytes key, value; /* the current entry */
    struct bytes row;        /* the primary key in it */
    size_t prefix_len;
    bool done;
};

/* A row must have one term of each group. */
struct term_group {
    struct posting *postings;
    size_t n;
};

struct term_search {
    struct node *node;
    enum txn_lock lock;
    struct term_group *groups;
    size_t n_groups;
    struct buf from; /* no row before this primary key is left */
    struct buf start, end;
};

static void add_group(struct term_search *s, const int64_t *terms, size_t n)
{
    struct term_group *g = &s->groups[s->n_groups++];

    *g = (struct term_group){arena_zalloc(node_keep(s->node), (n + 1) * sizeof *g->postings), n};
    for (size_t i = 0; i < n; i++)
        g->postings[i].term = terms[i];
}

enum status search_open(struct node *n, enum txn_lock lock, struct err *err)
{
    const struct plan *p = n->plan;
    struct term_search *s = arena_alloc(node_keep(n), sizeof *s);
    struct eval ev = node_eval(n);
    enum status st = ST_OK;

    *s = (struct term_search){.node = n, .lock = lock};
    s->groups = arena_alloc(node_keep(n), p->scan.n_terms * TERMS_ALL_MAX * sizeof *s->groups);
    for (const struct term_cond *c = p->scan.terms; c < p->scan.terms + p->scan.n_terms; c++) {
        struct datum value;
        struct terms terms;
        bool all;

        TRY(bx_eval(c->value, &ev, &value, err));
        terms = terms_of_search(p->scan.index, c->part, c->op, &value, ev.mem, &all);
        for (size_t i = 0; all && i < terms.n; i++)
            add_group(s, &terms.items[i], 1);
        if (!all)
            add_group(s, terms.items, terms.n);
    }
    n->scan.search = s;
out:
    return st;
}

static enum status seek(struct term_search *s, struct posting *p, struct err *err)
{
    const struct plan *plan = s->node->plan;
    struct txn_scan_options o = {.lock = s->lock, .limit = STEPS_MAX};

    txn_scan_close(p->scan);
    p->scan = NULL;
    buf_reset(&s->start);
    buf_reset(&s->end);
    row_put_term(&s->start, plan->scan.rte->table, plan->scan.index, p->term);
    row_put_term(&s->end, plan->scan.rte->table, plan->scan.index, p->term + 1);
    p->prefix_len = s->start.len;
    if (s->from.len > 0)
        buf_put(&s->start, s->from.ptr, s->from.len);
    o.start = buf_bytes(&s->start);
    o.end = buf_bytes(&s->end);
    return txn_scan_open(s->node->run->o.txn, &o, &p->scan, err);
}

/* Moves to the term's first entry that is not before s->from. */
static enum status advance(struct term_search *s, struct posting *p, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; !p->done && (p->scan == NULL || bytes_cmp(p->row, buf_bytes(&s->from)) < 0);
         i++) {
        TRY(run_check(s->node->run, err));
        if (p->scan == NULL || i == STEPS_MAX)
            TRY(seek(s, p, err));
        st = txn_scan_next(p->scan, &p->key, &p->value, err);
        p->done = st == ST_NOTFOUND;
        if (p->done)
            return ST_OK;
        TRY(st);
        p->row = bytes_of(p->key.ptr + p->prefix_len, p->key.len - p->prefix_len);
    }
out:
    return st;
}

/* ST_NOTFOUND if no term of the group has an entry left. */
static enum status first_of(struct term_search *s, const struct term_group *g,
                            const struct posting **out, struct err *err)
{
    const struct posting *first = NULL;
    enum status st = ST_OK;

    for (struct posting *p = g->postings; p < g->postings + g->n; p++) {
        TRY(advance(s, p, err));
        if (!p->done && (first == NULL || bytes_cmp(p->row, first->row) < 0))
            first = p;
    }
    *out = first;
    st = first == NULL ? ST_NOTFOUND : ST_OK;
out:
    return st;
}

enum status search_next(struct term_search *s, struct bytes *out_key, struct bytes *out_value,
                        struct err *err)
{
    const struct posting *p = NULL;
    size_t n_agreed = 0, i = 0;
    enum status st = ST_OK;

    if (s == NULL)
        return ST_NOTFOUND;
    do {
        TRY(first_of(s, &s->groups[i++ % s->n_groups], &p, err));
        n_agreed = bytes_eq(p->row, buf_bytes(&s->from)) ? n_agreed + 1 : 1;
        buf_reset(&s->from);
        buf_put(&s->from, p->row.ptr, p->row.len);
    } while (n_agreed < s->n_groups);
    buf_put_u8(&s->from, 1); /* after this key with all its versions, and before any other */
    *out_key = p->key;
    *out_value = p->value;
out:
    return st;
}

size_t search_bytes(const struct term_search *s)
{
    size_t bytes = 0;

    for (size_t i = 0; s != NULL && i < s->n_groups; i++)
        for (size_t k = 0; k < s->groups[i].n; k++)
            if (s->groups[i].postings[k].scan != NULL)
                bytes += txn_scan_bytes(s->groups[i].postings[k].scan);
    return bytes;
}

void search_close(struct term_search *s)
{
    if (s == NULL)
        return;
    for (size_t i = 0; i < s->n_groups; i++)
        for (size_t k = 0; k < s->groups[i].n; k++)
            txn_scan_close(s->groups[i].postings[k].scan);
    buf_fini(&s->from);
    buf_fini(&s->start);
    buf_fini(&s->end);
}
