#include "recovery/backup/backup_gaps.h"

#include <stdlib.h>

#include "base/arena_array.h"
#include "base/check.h"

/* Dropped keys, ascending and not touching. */
struct gaps {
    struct key_span *spans;
    bool *is_closed;
    size_t n;
};

static struct gaps gaps_at(const struct backup_manifest *m, tstamp at, struct arena *mem)
{
    struct gaps g = {arena_alloc(mem, (m->n_dead + 1) * sizeof *g.spans),
                     arena_zalloc(mem, m->n_dead + 1), 0};

    for (size_t i = 0; i < m->n_dead; i++) {
        if (m->dead[i].ts <= at)
            g.spans[g.n++] = m->dead[i].span;
    }
    g.n = key_spans_unite(g.spans, g.n);
    return g;
}

static int by_start(const void *key, const void *span)
{
    return bytes_cmp(*(const struct bytes *)key, ((const struct key_span *)span)->start);
}

/* Returns the span together with the gap that begins at its end, if there is one. */
static struct key_span with_next_gap(struct gaps *g, struct key_span span)
{
    const struct key_span *gap = bsearch(&span.end, g->spans, g->n, sizeof *gap, by_start);

    if (gap == NULL)
        return span;
    g->is_closed[gap - g->spans] = true;
    return (struct key_span){span.start, gap->end};
}

static void widen_file(struct backup_file *io, struct gaps *g, struct arena *mem)
{
    struct key_span *spans = ARENA_COPY(mem, io->spans, io->n_spans, 1);

    for (size_t i = 0; i < io->n_spans; i++)
        spans[i] = with_next_gap(g, spans[i]);
    io->spans = spans;
    io->n_spans = key_spans_unite(spans, io->n_spans);
}

/* All spans without versions go into one file without a name. */
static void close_gaps_of_files(struct backup_manifest *m, struct arena *mem)
{
    struct backup_file *files = arena_alloc(mem, (m->n_files + 1) * sizeof *files);
    struct gaps g = gaps_at(m, m->from, mem);
    struct key_spans empty = {0};
    size_t n = 0;

    for (const struct backup_file *f = m->files; f < m->files + m->n_files; f++) {
        if (f->name[0] == '\0') {
            for (size_t i = 0; i < f->n_spans; i++)
                *ARRAY_PUSH(&empty) = f->spans[i];
            continue;
        }
        files[n++] = *f;
        if (f->region[0] == '\0')
            widen_file(&files[n - 1], &g, mem);
    }
    for (size_t i = 0; i < g.n; i++) {
        if (!g.is_closed[i])
            *ARRAY_PUSH(&empty) = g.spans[i];
    }
    if (empty.n > 0) {
        empty.n = key_spans_unite(empty.items, empty.n);
        files[n++] = (struct backup_file){.name = "",
                                          .region = "",
                                          .spans = ARENA_COPY(mem, empty.items, empty.n, 0),
                                          .n_spans = empty.n};
    }
    ARRAY_FINI(&empty);
    m->files = files;
    m->n_files = n;
}

static int by_digest_start(const void *a, const void *b)
{
    return key_span_order(&((const struct backup_digest *)a)->span,
                          &((const struct backup_digest *)b)->span);
}

/* Digests that merely touch stay apart, so that a mismatch still names few tables. */
static bool only_gap_separates(struct gaps *g, const struct backup_digest *a,
                               const struct backup_digest *b)
{
    return a->region[0] == '\0' && b->region[0] == '\0' && a->node == b->node &&
           !bytes_eq(a->span.end, b->span.start) &&
           bytes_eq(with_next_gap(g, a->span).end, b->span.start);
}

static void close_gaps_of_digests(struct backup_manifest *m, struct arena *mem)
{
    struct backup_digest *all = ARENA_COPY(mem, m->digests, m->n_digests, 1);
    struct gaps g = gaps_at(m, m->to, mem);
    size_t n = 0;

    qsort(all, m->n_digests, sizeof *all, by_digest_start);
    for (size_t i = 0; i < m->n_digests; i++) {
        if (n > 0 && only_gap_separates(&g, &all[n - 1], &all[i])) {
            all[n - 1].span.end = all[i].span.end;
            mvcc_digest_add(&all[n - 1].digest, &all[i].digest);
        } else {
            all[n++] = all[i];
        }
    }
    m->digests = all;
    m->n_digests = n;
}

void backup_close_gaps(struct backup_manifest *io, struct arena *mem)
{
    struct backup_dead_span *later = arena_alloc(mem, (io->n_dead + 1) * sizeof *later);
    size_t n = 0;

    ASSERT(io->kind == BACKUP_INCREMENTAL);
    close_gaps_of_files(io, mem);
    close_gaps_of_digests(io, mem);
    for (size_t i = 0; i < io->n_dead; i++) {
        if (io->dead[i].ts > io->from)
            later[n++] = io->dead[i];
    }
    io->dead = later;
    io->n_dead = n;
}
