#include "sql/exec/exec_spans.h"

#include <stdlib.h>

#include "base/check.h"
#include "sql/exec/exec_int.h"

enum { FEW_MAX = 256 };

/* As a row, a span is its start and its end. */
struct many_spans {
    struct sorter added;
    struct row_buffer united;
    struct arena added_mem, united_mem, span_mem;
};

static struct key_span span_of(const struct datum *row)
{
    return (struct key_span){row[0].s, row[1].s};
}

static const struct datum *row_of(struct key_span span, struct datum *row)
{
    row[0] = (struct datum){.type = TYPE_BYTEA, .s = span.start};
    row[1] = (struct datum){.type = TYPE_BYTEA, .s = span.end};
    return row;
}

static int rows_by_start(const void *arg, const struct datum *a, const struct datum *b)
{
    (void)arg;
    return bytes_cmp(a->s, b->s);
}

static enum status become_many(struct run *r, struct spans *s, struct err *err)
{
    struct many_spans *m = xcalloc(1, sizeof *m);
    struct run_pool *pool = r->o.pool;
    struct datum row[2];
    enum status st = ST_OK;

    arena_init_shared(&m->added_mem, pool->budget, &pool->held);
    arena_init_shared(&m->united_mem, pool->budget, &pool->held);
    arena_init_shared(&m->span_mem, pool->budget, &pool->held);
    sorter_init(&m->added, r, &m->added_mem, 2, rows_by_start, NULL);
    buffer_init(&m->united, r, &m->united_mem, 2);
    s->many = m;
    for (size_t i = 0; i < s->n; i++)
        TRY(sorter_add(&m->added, row_of(s->few[i], row), err));
out:
    return st;
}

static void add_to_few(struct spans *s, struct key_span span, struct arena *mem)
{
    if (s->n == s->cap) {
        size_t cap = s->cap == 0 ? 1 : s->cap * 4;
        struct key_span *grown = arena_alloc(mem, cap * sizeof *grown);

        if (s->n > 0)
            memcpy(grown, s->few, s->n * sizeof *grown);
        s->few = grown;
        s->cap = cap;
    }
    s->few[s->n++] = key_span_copy(mem, span);
}

enum status spans_add(struct node *n, struct spans *s, struct key_span span, struct err *err)
{
    struct datum row[2];
    enum status st = ST_OK;

    if (s->n < FEW_MAX) {
        add_to_few(s, span, node_keep(n));
        return check_budget(n->keep_mem, err);
    }
    if (s->many == NULL)
        TRY(become_many(n->run, s, err));
    st = sorter_add(&s->many->added, row_of(span, row), err);
out:
    return st;
}

static void set_bytes(struct buf *to, struct bytes from)
{
    if (from.ptr == to->ptr)
        return;
    buf_reset(to);
    buf_put(to, from.ptr, from.len);
}

static enum status unite_many(struct many_spans *m, struct err *err)
{
    struct buf start = {0}, end = {0}; /* of the last one, which may still grow */
    struct key_span last = {0};
    const struct datum *next;
    struct datum row[2];
    enum status st = ST_OK;

    TRY(sorter_finish(&m->added, err));
    for (size_t i = 0; (st = sorter_next(&m->added, &next, err)) == ST_OK; i++) {
        if (i == 0 || !key_span_absorb(&last, span_of(next))) {
            TRY(i == 0 ? ST_OK : buffer_add(&m->united, row_of(last, row), err));
            last = span_of(next);
        }
        set_bytes(&start, last.start);
        set_bytes(&end, last.end);
        last = (struct key_span){buf_bytes(&start), buf_bytes(&end)};
    }
    if (st == ST_NOTFOUND)
        st = buffer_add(&m->united, row_of(last, row), err);
out:
    sorter_clear(&m->added);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

enum status spans_unite(struct spans *s, struct err *err)
{
    enum status st;

    if (s->many == NULL) {
        s->n = key_spans_unite(s->few, s->n);
        return ST_OK;
    }
    st = unite_many(s->many, err);
    s->n = s->many->united.n;
    return st;
}

enum status spans_intersect(struct node *n, struct spans *io, struct spans *other, struct err *err)
{
    struct spans both = {0};
    enum status st = ST_OK;

    for (size_t i = 0, k = 0; i < io->n && k < other->n;) {
        struct key_span x, y, common;
        bool x_ends;

        TRY(spans_at(io, i, &x, err));
        TRY(spans_at(other, k, &y, err));
        x_ends = key_end_below(x.end, y.end);
        common = key_span_intersect(x, y);
        if (!key_span_is_empty(common))
            TRY(spans_add(n, &both, common, err));
        i += x_ends;
        k += !x_ends;
    }
    st = spans_unite(&both, err);
out:
    spans_clear(io);
    *io = both;
    return st;
}

enum status spans_at(struct spans *s, size_t i, struct key_span *out, struct err *err)
{
    const struct datum *row;
    enum status st;

    if (s->many == NULL) {
        *out = s->few[i];
        return ST_OK;
    }
    arena_reset(&s->many->span_mem);
    st = buffer_read(&s->many->united, i, &s->many->span_mem, &row, err);
    if (st == ST_OK)
        *out = span_of(row);
    return st;
}

void spans_clear(struct spans *s)
{
    struct many_spans *m = s->many;

    *s = (struct spans){0};
    if (m == NULL)
        return;
    sorter_clear(&m->added);
    buffer_clear(&m->united);
    arena_fini(&m->added_mem);
    arena_fini(&m->united_mem);
    arena_fini(&m->span_mem);
    free(m);
}
