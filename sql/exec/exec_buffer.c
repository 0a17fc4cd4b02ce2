#include "sql/exec/exec_buffer.h"

#include "base/check.h"
#include "sql/exec/exec_spill.h"
#include "sql/limits.h"

enum { READ_AHEAD = 8 }; /* rows */

void buffer_init(struct row_buffer *b, struct run *r, struct arena *mem, size_t width)
{
    *b = (struct row_buffer){.run = r, .space = r->o.spill, .mem = mem, .width = width};
}

void buffer_init_apart(struct row_buffer *b, struct spill_space *space, struct arena *mem,
                       size_t width)
{
    *b = (struct row_buffer){.space = space, .mem = mem, .width = width};
}

void buffer_clear(struct row_buffer *b)
{
    spill_free(b->rest);
    spill_free(b->offsets);
    if (b->mem != NULL)
        arena_reset(b->mem);
    *b = (struct row_buffer){.run = b->run, .space = b->space, .mem = b->mem, .width = b->width};
}

void buffer_truncate(struct row_buffer *b, size_t n)
{
    ASSERT(n <= b->n);
    b->n = n;
    if (b->first.n > n)
        b->first.n = n;
}

static enum status open_spill(const struct row_buffer *b, struct spill **out, struct err *err)
{
    enum status st = b->run != NULL ? spill_new(b->run, b->width, out, err)
                                    : spill_new_apart(b->space, b->width, out, err);

    if (st == ST_OK)
        spill_expect_seeks(*out);
    return st;
}

static enum status write_row(struct row_buffer *b, size_t i, const struct datum *row,
                             struct err *err)
{
    uint64_t offset = spill_size(b->rest);
    enum status st = spill_write(b->offsets, i * sizeof offset, &offset, sizeof offset, err);

    return st == ST_OK ? spill_put(b->rest, row, err) : st;
}

static enum status go_to_disk(struct row_buffer *b, struct err *err)
{
    enum status st = ST_OK;

    TRY(open_spill(b, &b->offsets, err));
    TRY(open_spill(b, &b->rest, err));
    if (b->pinned)
        return ST_OK;
    for (size_t i = 0; i < b->first.n; i++)
        TRY(write_row(b, i, b->first.rows[i], err));
    b->first = (struct row_store){0};
    arena_reset(b->mem);
out:
    return st;
}

/* Memory that is pinned cannot be given back, so half as much is taken. */
static bool is_full(const struct row_buffer *b)
{
    size_t more = store_growth(&b->first) + (b->pinned ? b->mem->used : 0);

    return b->space != NULL && memory_is_short(b->mem, more);
}

enum status buffer_add(struct row_buffer *b, const struct datum *row, struct err *err)
{
    enum status st = ST_OK;

    TRY(limit_row(row, b->width, err));
    if (b->rest == NULL && is_full(b))
        TRY(go_to_disk(b, err));
    if (b->rest != NULL)
        TRY(write_row(b, b->n - b->first.n, row, err));
    else
        store_add(&b->first, b->mem, copy_row(row, b->width, b->mem));
    b->n++;
    st = check_budget(b->mem, err);
out:
    return st;
}

enum status buffer_flush(struct row_buffer *b, struct err *err)
{
    enum status st = ST_OK;

    if (b->rest != NULL) {
        TRY(spill_flush(b->offsets, err));
        TRY(spill_flush(b->rest, err));
    }
out:
    return st;
}

static enum status read_rest(struct row_buffer *b, size_t i, struct arena *mem,
                             const struct datum **out, struct err *err)
{
    struct datum *row = arena_alloc(mem, (b->width + 1) * sizeof *row);
    uint64_t offset;
    enum status st = ST_OK;

    TRY(spill_read(b->offsets, i * sizeof offset, &offset, sizeof offset, err));
    TRY(spill_row_at(b->rest, offset, mem, row, err));
    *out = row;
out:
    return st;
}

enum status buffer_read(struct row_buffer *b, size_t i, struct arena *mem, const struct datum **out,
                        struct err *err)
{
    ASSERT(i < b->n);
    if (i >= b->first.n)
        return read_rest(b, i - b->first.n, mem, out, err);
    if (i + READ_AHEAD < b->first.n) { /* sorted rows lie anywhere, and are mostly read in order */
        __builtin_prefetch(b->first.rows[i + READ_AHEAD]);
        __builtin_prefetch(b->first.rows[i + READ_AHEAD] + b->width + 1);
    }
    b->pinned = true;
    *out = b->first.rows[i];
    return ST_OK;
}
