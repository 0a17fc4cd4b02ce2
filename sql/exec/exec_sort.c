/*
 * Sort. With a limit above, only that many rows are kept, in a heap whose root is the last of them.
 * Input that is sorted by the first items already is sorted in batches (an incremental sort).
 */
#include "sql/exec/exec_int.h"
#include "sql/limits.h"

enum { TOP_WASTE = 64 * 1024, BATCH_ROWS_MIN = 16 };

static int compare_items(const struct plan *p, size_t n_items, const struct datum *a,
                         const struct datum *b)
{
    for (size_t i = 0; i < n_items; i++) {
        const struct order_item *o = &p->sort.items[i];
        int c = datum_order(&a[o->target], &b[o->target], o->desc, o->nulls_first);

        if (c != 0)
            return c;
    }
    return 0;
}

static int compare_rows(const void *arg, const struct datum *a, const struct datum *b)
{
    const struct plan *p = arg;

    return compare_items(p, p->sort.n, a, b);
}

/* A row is its targets, and what is kept along with them. */
static size_t width_of(const struct plan *p)
{
    return p->sort.n_targets + p->sort.along.n;
}

static struct datum *copy_shown(struct node *n)
{
    const struct plan *p = n->plan;
    const struct datum *slots = n->frame->slots;
    struct datum *row = arena_alloc(n->keep_mem, (width_of(p) + 1) * sizeof *row);

    keep_datums(row, slots + p->sort.out_slot, p->sort.n_targets, n->keep_mem);
    for (size_t i = 0; i < p->sort.along.n; i++)
        keep_datums(&row[p->sort.n_targets + i], &slots[p->sort.along.slots[i]], 1, n->keep_mem);
    return row;
}

static void show(struct node *n, const struct datum *row)
{
    const struct plan *p = n->plan;

    memcpy(n->frame->slots + p->sort.out_slot, row, p->sort.n_targets * sizeof *row);
    join_show_row(n, &p->sort.along, row + p->sort.n_targets);
}

static void sift_down(const struct plan *p, struct datum **heap, size_t n, size_t i)
{
    for (;;) {
        size_t l = 2 * i + 1, largest = i;
        struct datum *swap;

        if (l < n && compare_rows(p, heap[l], heap[largest]) > 0)
            largest = l;
        if (l + 1 < n && compare_rows(p, heap[l + 1], heap[largest]) > 0)
            largest = l + 1;
        if (largest == i)
            return;
        swap = heap[i];
        heap[i] = heap[largest];
        heap[largest] = swap;
        i = largest;
    }
}

/* Rows that fell out of the heap still take memory: the others move to a clean arena. */
static void move_rows(struct node *n)
{
    struct row_store *s = &n->sort.sorter.rows;
    struct arena *old = n->keep_mem;
    struct datum **rows;

    if (n->sort.spare == NULL)
        n->sort.spare = run_take(n->run);
    n->sort.sorter.mem = n->keep_mem = n->sort.spare;
    n->sort.spare = old;
    rows = arena_alloc(n->keep_mem, s->cap * sizeof *rows);
    for (size_t i = 0; i < s->n; i++)
        rows[i] = copy_row(s->rows[i], width_of(n->plan), n->keep_mem);
    s->rows = rows;
    arena_reset(old);
    n->sort.moved = n->keep_mem->used;
}

static void keep_row(struct node *n)
{
    const struct plan *p = n->plan;
    const struct datum *row = n->frame->slots + p->sort.out_slot;
    struct row_store *s = &n->sort.sorter.rows;
    bool full = n->sort.top != 0 && s->n == n->sort.top;

    if (full && compare_rows(p, row, s->rows[0]) >= 0)
        return;
    if (s->n == 0)
        n->sort.moved = 0;
    if (!full) {
        store_add(s, n->keep_mem, copy_shown(n));
        for (size_t i = s->n / 2; n->sort.top != 0 && s->n == n->sort.top && i-- > 0;)
            sift_down(p, s->rows, s->n, i);
        return;
    }
    s->rows[0] = copy_shown(n);
    sift_down(p, s->rows, s->n, 0);
    if (n->keep_mem->used > 2 * n->sort.moved + TOP_WASTE)
        move_rows(n);
}

/* True if the incoming row begins another batch. It is then held back. */
static bool ends_batch(struct node *n, uint64_t n_rows)
{
    const struct plan *p = n->plan;
    const struct datum *row = n->frame->slots + p->sort.out_slot;
    struct presorted *in = &n->sort.input;

    if (p->sort.n_presorted == 0 || n_rows + 1 < (n->sort.top != 0 ? n->sort.top : BATCH_ROWS_MIN))
        return false;
    if (in->mem == NULL) {
        in->mem = run_take(n->run);
        in->held = arena_alloc(n->run->mem, width_of(p) * sizeof *in->held);
    }
    if (in->keys == NULL) {
        arena_reset(in->mem);
        in->keys = copy_row(row, p->sort.n_targets, in->mem);
    }
    if (compare_items(p, p->sort.n_presorted, row, in->keys) == 0)
        return false;
    memcpy(in->held, row, p->sort.n_targets * sizeof *row);
    join_take_row(n, &p->sort.along, in->held + p->sort.n_targets);
    in->holds_row = true;
    return true;
}

static enum status next_input(struct node *n, struct err *err)
{
    if (!n->sort.input.holds_row)
        return node_next(n->child, err);
    n->sort.input.holds_row = false;
    show(n, n->sort.input.held); /* a join below continues from these slots, too */
    return ST_OK;
}

static enum status sort_batch(struct node *n, struct err *err)
{
    struct sorter *s = &n->sort.sorter;
    uint64_t n_rows = 0;
    enum status st;

    sorter_clear(s);
    sorter_init(s, n->run, node_keep(n), width_of(n->plan), compare_rows, n->plan);
    n->sort.input.keys = NULL;
    while ((st = next_input(n, err)) == ST_OK && !ends_batch(n, n_rows++)) {
        TRY(limit_slots(n->frame->slots, n->plan->sort.along.slots, n->plan->sort.along.n, err));
        keep_row(n);
        TRY(sorter_make_room(s, 0, err));
    }
    if (st != ST_OK && st != ST_NOTFOUND)
        goto out;
    TRY(sorter_finish(s, err));
    n->started = true;
out:
    return st;
}

enum status sort_next(struct node *n, struct err *err)
{
    const struct datum *row;
    enum status st = ST_OK;

    if (!n->started) {
        n->sort.input.holds_row = false;
        TRY(sort_batch(n, err));
    }
    while ((st = sorter_next(&n->sort.sorter, &row, err)) == ST_NOTFOUND && n->sort.input.holds_row)
        TRY(sort_batch(n, err));
    TRY(st);
    show(n, row);
out:
    return st;
}
