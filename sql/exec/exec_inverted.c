#include "sql/exec/exec_inverted.h"

#include <stdlib.h>

#include "sql/catalog/row.h"
#include "sql/catalog/terms.h"

enum {
    STEPS_MAX = 32,            /* entries that a term steps over before it seeks */
    PREFIX_BYTES_MAX = 4 << 20 /* of the entries that the prefixes of one search hold */
};

struct entry {
    struct bytes key, value;
    struct bytes row; /* the primary key in `key` */
};

/* The entries of the rows that a query may match, in the order of the primary key. */
struct cursor {
    const struct term_query *query;
    const struct entry *at; /* NULL before the first entry and after the last */
    bool done;

    /* One term */
    struct txn_scan *scan;
    struct entry current;
    size_t term_len; /* of the keys, up to the primary key */

    /* A prefix, whose entries are read at once and sorted */
    struct entry *entries;
    size_t n_entries;

    /* A group */
    struct cursor **members;
    struct buf target; /* no row before this one can match */

    struct cursor *next; /* of the search */
};

struct term_search {
    struct node *node;
    enum txn_lock lock;
    struct cursor *root, *cursors;
    struct buf from; /* no row before this primary key is left */
    struct buf start, end;
    size_t prefix_bytes;
};

static struct cursor *cursor_new(struct term_search *s, const struct term_query *q)
{
    struct arena *mem = node_keep(s->node);
    struct cursor *c = arena_alloc(mem, sizeof *c);

    *c = (struct cursor){.query = q, .next = s->cursors};
    s->cursors = c;
    if (q->kind != TERM_QUERY_GROUP)
        return c;
    c->done = q->least > q->n;
    c->members = arena_alloc(mem, (q->n + 1) * sizeof *c->members);
    for (size_t i = 0; i < q->n; i++)
        c->members[i] = cursor_new(s, q->members[i]);
    return c;
}

static const struct term_query *any_value(struct term_search *s, size_t part)
{
    struct term_query *q = arena_alloc(node_keep(s->node), sizeof *q);

    *q = (struct term_query){.term = term_of_presence(part)};
    return q;
}

enum status search_open(struct node *n, enum txn_lock lock, struct err *err)
{
    const struct plan *p = n->plan;
    struct arena *mem = node_keep(n);
    struct term_search *s = arena_alloc(mem, sizeof *s);
    struct term_query *all = arena_alloc(mem, sizeof *all);
    struct eval ev = node_eval(n);
    enum status st = ST_OK;

    *s = (struct term_search){.node = n, .lock = lock};
    *all = (struct term_query){.kind = TERM_QUERY_GROUP,
                               .members = arena_alloc(mem, p->scan.n_terms * sizeof(void *))};
    for (const struct term_cond *c = p->scan.terms; c < p->scan.terms + p->scan.n_terms; c++) {
        const struct term_query *q;
        struct datum value;

        TRY(bx_eval(c->value, &ev, &value, err));
        value = datum_copy(&value, mem);
        q = terms_of_search(p->scan.index, c->part, c->op, &value, ev.env, mem);
        if (q != NULL)
            all->members[all->n++] = q;
    }
    all->least = all->n;
    s->root = cursor_new(s, all->n > 0 ? all : any_value(s, p->scan.terms[0].part));
    n->scan.search = s;
out:
    return st;
}

static void put_term(const struct term_search *s, struct buf *out, const struct term *term)
{
    buf_reset(out);
    row_put_term(out, s->node->plan->scan.rte->table, s->node->plan->scan.index, term);
}

/* Scans from s->start to s->end. */
static enum status open_scan(struct term_search *s, struct cursor *c, uint64_t limit,
                             struct err *err)
{
    struct txn_scan_options o = {
        .start = buf_bytes(&s->start), .end = buf_bytes(&s->end), .lock = s->lock, .limit = limit};

    txn_scan_close(c->scan);
    c->scan = NULL;
    return txn_scan_open(s->node->run->o.txn, &o, &c->scan, err);
}

static bool is_before(const struct cursor *c, struct bytes row)
{
    return !c->done && (c->at == NULL || bytes_cmp(c->at->row, row) < 0);
}

static enum status finish(struct cursor *c)
{
    txn_scan_close(c->scan);
    c->scan = NULL;
    c->at = NULL;
    c->done = true;
    return ST_OK;
}

/* One term */

static enum status seek(struct term_search *s, struct cursor *c, struct bytes from, struct err *err)
{
    put_term(s, &s->start, &c->query->term);
    buf_assign(&s->end, buf_bytes(&s->start));
    (void)key_prefix_end(&s->end); /* a key starts with a byte below 0xff */
    c->term_len = s->start.len;
    if (from.len > 0)
        buf_put(&s->start, from.ptr, from.len);
    return open_scan(s, c, STEPS_MAX, err);
}

static enum status advance_term(struct term_search *s, struct cursor *c, struct bytes from,
                                struct err *err)
{
    struct entry *e = &c->current;
    enum status st = ST_OK;

    for (size_t i = 0; is_before(c, from); i++) {
        TRY(run_check(s->node->run, err));
        if (c->scan == NULL || i == STEPS_MAX)
            TRY(seek(s, c, from, err));
        st = txn_scan_next(c->scan, &e->key, &e->value, err);
        if (st == ST_NOTFOUND)
            return finish(c);
        TRY(st);
        e->row = bytes_of(e->key.ptr + c->term_len, e->key.len - c->term_len);
        c->at = e;
    }
out:
    return st;
}

/* A prefix */

static int by_row(const void *a, const void *b)
{
    return bytes_cmp(((const struct entry *)a)->row, ((const struct entry *)b)->row);
}

static enum status open_prefix(struct term_search *s, struct cursor *c, struct err *err)
{
    struct term after = c->query->term;
    uint8_t word[TERM_WORD_MAX];

    memcpy(word, after.word.ptr, after.word.len);
    word[after.word.len - 1]++; /* UTF-8 has no 0xff */
    after.word.ptr = word;
    put_term(s, &s->start, &c->query->term);
    put_term(s, &s->end, &after);
    return open_scan(s, c, 0, err);
}

static struct entry keep_entry(struct term_search *s, size_t index_len, struct entry e)
{
    struct arena *mem = node_keep(s->node);
    struct rd r;

    e.key = arena_copy(mem, e.key);
    e.value = arena_copy(mem, e.value);
    r = rd_of(bytes_of(e.key.ptr + index_len, e.key.len - index_len));
    (void)row_get_term(&r, mem);
    e.row = bytes_of(r.ptr, rd_left(&r));
    s->prefix_bytes += sizeof e + e.key.len + e.value.len;
    return e;
}

/* A prefix with too many entries stands for all rows that have a value. */
static enum status read_prefix(struct term_search *s, struct cursor *c, struct err *err)
{
    const struct plan *p = s->node->plan;
    struct buf entries = {0};
    struct entry e = {0};
    size_t index_len;
    enum status st;

    buf_reset(&s->start);
    row_put_start(&s->start, p->scan.rte->table, p->scan.index);
    index_len = s->start.len;
    TRY(open_prefix(s, c, err));
    while (s->prefix_bytes <= PREFIX_BYTES_MAX) {
        TRY(run_check(s->node->run, err));
        TRY(txn_scan_next(c->scan, &e.key, &e.value, err));
        e = keep_entry(s, index_len, e);
        buf_put(&entries, &e, sizeof e);
    }
    c->query = any_value(s, (size_t)c->query->term.code);
out:
    if (st == ST_NOTFOUND && entries.len > 0) {
        c->entries = memcpy(arena_alloc(node_keep(s->node), entries.len), entries.ptr, entries.len);
        c->n_entries = entries.len / sizeof e;
        qsort(c->entries, c->n_entries, sizeof e, by_row);
    }
    txn_scan_close(c->scan);
    c->scan = NULL;
    buf_fini(&entries);
    return st == ST_NOTFOUND ? ST_OK : st;
}

static enum status advance_prefix(struct term_search *s, struct cursor *c, struct bytes from,
                                  struct err *err)
{
    enum status st = c->at == NULL ? read_prefix(s, c, err) : ST_OK;

    if (st != ST_OK)
        return st;
    if (c->query->kind == TERM_QUERY_EXACT)
        return advance_term(s, c, from, err);
    for (; is_before(c, from); c->n_entries--) {
        if (c->n_entries == 0)
            return finish(c);
        c->at = c->entries++;
    }
    return ST_OK;
}

/* Groups. They recurse as deep as a query is nested, which is at most TERMS_ANY_MAX. */

static enum status advance(struct term_search *s, struct cursor *c, struct bytes from,
                           struct err *err);

/* Each member in turn moves to the row that the one before it has reached. */
static enum status advance_all(struct term_search *s, struct cursor *c, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0, n_agreed = 0; n_agreed < c->query->n; i++) {
        struct cursor *m = c->members[i % c->query->n];

        TRY(advance(s, m, buf_bytes(&c->target), err));
        if (m->done)
            return finish(c);
        n_agreed = bytes_eq(m->at->row, buf_bytes(&c->target)) ? n_agreed + 1 : 1;
        buf_assign(&c->target, m->at->row);
        c->at = m->at;
    }
out:
    return st;
}

/* By the row that they are at, with finished ones last. Few have moved since the last time. */
static void sort_members(struct cursor **members, size_t n)
{
    for (size_t i = 1; i < n; i++) {
        struct cursor *m = members[i];
        size_t k = i;

        for (; k > 0 && !m->done && (members[k - 1]->done || is_before(m, members[k - 1]->at->row));
             k--)
            members[k] = members[k - 1];
        members[k] = m;
    }
}

/* With the members in order, no row before that of member number `least` can have enough. */
static enum status advance_some(struct term_search *s, struct cursor *c, struct err *err)
{
    enum status st = ST_OK;

    do {
        const struct cursor *last;

        for (size_t i = 0; i < c->query->n; i++)
            TRY(advance(s, c->members[i], buf_bytes(&c->target), err));
        sort_members(c->members, c->query->n);
        last = c->members[c->query->least - 1];
        if (last->done)
            return finish(c);
        c->at = last->at;
        buf_assign(&c->target, c->at->row);
    } while (is_before(c->members[0], c->at->row));
out:
    return st;
}

/* Moves to the first row that is not before `from`. */
static enum status advance(struct term_search *s, struct cursor *c, struct bytes from,
                           struct err *err)
{
    if (!is_before(c, from))
        return ST_OK;
    if (c->query->kind == TERM_QUERY_EXACT)
        return advance_term(s, c, from, err);
    if (c->query->kind == TERM_QUERY_PREFIX)
        return advance_prefix(s, c, from, err);
    buf_assign(&c->target, from);
    return c->query->least == c->query->n ? advance_all(s, c, err) : advance_some(s, c, err);
}

enum status search_next(struct term_search *s, struct bytes *out_key, struct bytes *out_value,
                        struct err *err)
{
    enum status st;

    if (s == NULL)
        return ST_NOTFOUND;
    TRY(advance(s, s->root, buf_bytes(&s->from), err));
    if (s->root->done)
        return ST_NOTFOUND;
    buf_assign(&s->from, s->root->at->row);
    buf_put_u8(&s->from, 1); /* after this key with all its versions, and before any other */
    *out_key = s->root->at->key;
    *out_value = s->root->at->value;
out:
    return st;
}

size_t search_bytes(const struct term_search *s)
{
    size_t bytes = 0;

    for (const struct cursor *c = s == NULL ? NULL : s->cursors; c != NULL; c = c->next)
        bytes += c->scan != NULL ? txn_scan_bytes(c->scan) : 0;
    return bytes;
}

void search_close(struct term_search *s)
{
    if (s == NULL)
        return;
    for (struct cursor *c = s->cursors; c != NULL; c = c->next) {
        txn_scan_close(c->scan);
        buf_fini(&c->target);
    }
    buf_fini(&s->from);
    buf_fini(&s->start);
    buf_fini(&s->end);
}
