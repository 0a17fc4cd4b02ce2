#include "sql/exec/exec_sorter.h"

#include <stdlib.h>

#include "base/check.h"
#include "sql/exec/exec_spill.h"
#include "sql/limits.h"

enum {
    FAN_IN_MAX = 256, /* runs that are merged at once; */
    MERGE_PARTS = 8   /* their rows at hand take one of so many parts of the budget at most */
};

/* A run that is being merged, and its row at hand. */
struct merge_input {
    struct spill *rows;
    struct arena mem; /* of the row */
    struct datum *row;
};

struct merge {
    struct merge_input *inputs; /* rows that tie come in their order */
    size_t n_inputs;
    struct merge_input **heap; /* those that have a row; the next one is at the root */
    size_t n_heap;
    bool shown; /* the row of the root */
};

/* Merging */

static bool comes_before(const struct sorter *s, const struct merge_input *a,
                         const struct merge_input *b)
{
    int c = s->order(s->arg, a->row, b->row);

    return c != 0 ? c < 0 : a < b;
}

/* The input at `i` has got another row. */
static void sift_down(const struct sorter *s, size_t i)
{
    struct merge_input **heap = s->merge->heap;

    for (;;) {
        size_t l = 2 * i + 1, first = i;
        struct merge_input *swap;

        if (l < s->merge->n_heap && comes_before(s, heap[l], heap[first]))
            first = l;
        if (l + 1 < s->merge->n_heap && comes_before(s, heap[l + 1], heap[first]))
            first = l + 1;
        if (first == i)
            return;
        swap = heap[i];
        heap[i] = heap[first];
        heap[first] = swap;
        i = first;
    }
}

static enum status read_input(const struct sorter *s, struct merge_input *in, struct err *err)
{
    arena_reset(&in->mem);
    in->row = arena_alloc(&in->mem, (s->width + 1) * sizeof *in->row);
    return spill_next(in->rows, &in->mem, in->row, err);
}

/* Takes n runs out of s->runs. */
static enum status merge_open(struct sorter *s, size_t from, size_t n, struct err *err)
{
    struct merge *m = xmalloc(sizeof *m);
    enum status st = ST_OK;

    *m = (struct merge){.inputs = xcalloc(n, sizeof *m->inputs),
                        .n_inputs = n,
                        .heap = xcalloc(n, sizeof *m->heap),
                        .n_heap = n};
    s->merge = m;
    for (size_t i = 0; i < n; i++) {
        m->heap[i] = &m->inputs[i];
        m->inputs[i].rows = s->runs[from + i];
        s->runs[from + i] = NULL;
        arena_init_shared(&m->inputs[i].mem, s->mem->budget, s->mem->shared);
    }
    for (size_t i = 0; i < n; i++)
        TRY(read_input(s, &m->inputs[i], err)); /* no run is empty */
    for (size_t i = n / 2; i-- > 0;)
        sift_down(s, i);
out:
    return st;
}

static void merge_close(struct sorter *s)
{
    struct merge *m = s->merge;

    if (m == NULL)
        return;
    for (size_t i = 0; i < m->n_inputs; i++) {
        spill_free(m->inputs[i].rows);
        arena_fini(&m->inputs[i].mem);
    }
    free(m->inputs);
    free(m->heap);
    free(m);
    s->merge = NULL;
}

static enum status merge_next(struct sorter *s, const struct datum **out, struct err *err)
{
    struct merge *m = s->merge;

    if (m->shown) {
        enum status st = read_input(s, m->heap[0], err);

        if (st == ST_NOTFOUND)
            m->heap[0] = m->heap[--m->n_heap];
        else if (st != ST_OK)
            return st;
        sift_down(s, 0);
    }
    m->shown = m->n_heap > 0;
    if (!m->shown)
        return ST_NOTFOUND;
    *out = m->heap[0]->row;
    return ST_OK;
}

/* n runs become one, which takes the place `to`. */
static enum status merge_runs(struct sorter *s, size_t from, size_t n, size_t to, struct err *err)
{
    const struct datum *row;
    enum status st = ST_OK;

    TRY(merge_open(s, from, n, err));
    TRY(spill_new(s->run, s->width, &s->runs[to], err));
    while ((st = merge_next(s, &row, err)) == ST_OK)
        TRY(spill_put(s->runs[to], row, err));
    if (st == ST_NOTFOUND)
        st = spill_flush(s->runs[to], err);
out:
    merge_close(s);
    return st;
}

/* Passes over all runs, until they are few enough to be merged at once. */
static enum status reduce_runs(struct sorter *s, struct err *err)
{
    size_t fit = arena_spill_budget(s->mem) / MERGE_PARTS / s->widest;
    size_t fan_in = fit < 2 ? 2 : fit > FAN_IN_MAX ? FAN_IN_MAX : fit;
    enum status st = ST_OK;

    while (s->n_runs > fan_in) {
        size_t n = 0;

        for (size_t i = 0; i < s->n_runs; i += fan_in)
            TRY(merge_runs(s, i, s->n_runs - i < fan_in ? s->n_runs - i : fan_in, n++, err));
        s->n_runs = n;
    }
out:
    return st;
}

/* The sorter */

void sorter_init(struct sorter *s, struct run *r, struct arena *mem, size_t width, row_order *order,
                 const void *arg)
{
    *s = (struct sorter){.run = r, .mem = mem, .width = width, .order = order, .arg = arg};
}

static void free_runs(struct sorter *s)
{
    merge_close(s);
    for (size_t i = 0; i < s->n_runs; i++)
        spill_free(s->runs[i]);
    free(s->runs);
    sorter_init(s, s->run, s->mem, s->width, s->order, s->arg);
}

void sorter_clear(struct sorter *s)
{
    free_runs(s);
    if (s->mem != NULL)
        arena_reset(s->mem);
}

static enum status sort_rows(struct sorter *s, struct err *err)
{
    return rows_sort(s->run, &s->rows, s->order, s->arg, s->mem, err);
}

static enum status write_run(struct sorter *s, struct err *err)
{
    struct spill *run;
    enum status st = ST_OK;

    if (s->rows.n == 0)
        return ST_OK;
    TRY(sort_rows(s, err));
    TRY(spill_new(s->run, s->width, &run, err));
    s->runs = xrealloc(s->runs, (s->n_runs + 1) * sizeof *s->runs);
    s->runs[s->n_runs++] = run;
    for (size_t i = 0; i < s->rows.n; i++) {
        uint64_t before = spill_size(run);

        TRY(spill_put(run, s->rows.rows[i], err));
        if (spill_size(run) - before > s->widest)
            s->widest = spill_size(run) - before;
    }
    s->rows = (struct row_store){0};
    arena_reset(s->mem);
    st = spill_flush(run, err);
out:
    return st;
}

enum status sorter_make_room(struct sorter *s, size_t more, struct err *err)
{
    enum status st = ST_OK;

    if (spill_wanted(s->run, s->mem, more + store_growth(&s->rows)))
        st = write_run(s, err);
    return st == ST_OK ? check_budget(s->mem, err) : st;
}

enum status sorter_add(struct sorter *s, const struct datum *row, struct err *err)
{
    if (limit_row(row, s->width, err) != ST_OK)
        return ST_REJECT;
    store_add(&s->rows, s->mem, copy_row(row, s->width, s->mem));
    return sorter_make_room(s, 0, err);
}

enum status sorter_finish(struct sorter *s, struct err *err)
{
    enum status st = ST_OK;

    if (s->n_runs == 0)
        return sort_rows(s, err);
    TRY(write_run(s, err));
    TRY(reduce_runs(s, err));
    TRY(merge_open(s, 0, s->n_runs, err));
out:
    return st;
}

enum status sorter_next(struct sorter *s, const struct datum **out, struct err *err)
{
    if (s->merge != NULL)
        return merge_next(s, out, err);
    if (s->at == s->rows.n)
        return ST_NOTFOUND;
    *out = s->rows.rows[s->at++];
    return ST_OK;
}

enum status sorter_finish_into(struct sorter *s, struct row_buffer *b, struct err *err)
{
    const struct datum *row;
    enum status st = ST_OK;

    ASSERT(b->n == 0);
    ASSERT(b->mem == s->mem);
    TRY(sorter_finish(s, err));
    b->first = s->rows;
    b->n = s->rows.n;
    while (s->merge != NULL && (st = merge_next(s, &row, err)) == ST_OK)
        TRY(buffer_add(b, row, err));
out:
    free_runs(s);
    return st == ST_NOTFOUND ? ST_OK : st;
}
