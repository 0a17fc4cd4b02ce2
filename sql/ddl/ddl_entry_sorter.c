#include "sql/ddl/ddl_entry_sorter.h"

#include <stdlib.h>

#include "base/check.h"
#include "sql/catalog/row.h"
#include "sql/catalog/row_copy.h"
#include "sql/catalog/terms.h"
#include "sql/exec/entry_size.h"
#include "sql/exec/exec_sorter.h"
#include "sql/exec/exec_spill.h"

/* An entry is encoded as its head, its key and its value. It never leaves the process. */
struct entry_head {
    uint32_t key_len, value_len;
};

struct entry_sorter {
    struct func_env env; /* no expression is evaluated */
    struct run_pool pool;
    struct spill_space spill;
    struct run run; /* has no plan: it holds the budget and the file */
    struct arena mem;
    struct sorter sorter; /* of rows with one datum, an encoded entry */
};

static struct index_entry decode(const uint8_t *at)
{
    struct entry_head h;

    memcpy(&h, at, sizeof h);
    at += sizeof h;
    return (struct index_entry){bytes_of(at, h.key_len), bytes_of(at + h.key_len, h.value_len)};
}

bool entry_list_next(struct rd *r, struct index_entry *out)
{
    if (rd_left(r) == 0)
        return false;
    *out = decode(r->ptr);
    (void)rd_raw(r, sizeof(struct entry_head) + out->key.len + out->value.len);
    ASSERT(!r->bad);
    return true;
}

void entry_list_reset(struct entry_list *l)
{
    buf_reset(&l->bytes);
    l->n = 0;
}

static enum status add_entry(struct entry_list *l, const struct table *t, const struct index *ix,
                             struct bytes key, const struct datum *row, struct err *err)
{
    struct entry_head h = {.key_len = (uint32_t)key.len};
    size_t start = l->bytes.len;

    buf_put(&l->bytes, &h, sizeof h);
    buf_put(&l->bytes, key.ptr, key.len);
    row_value_to_store(&l->bytes, t, ix, row);
    h.value_len = (uint32_t)(l->bytes.len - start - sizeof h - key.len);
    memcpy(l->bytes.ptr + start, &h, sizeof h);
    l->n++;
    return entry_check_size(ix, h.value_len, err);
}

enum status entry_list_add_row(struct entry_list *l, const struct table *t, const struct index *ix,
                               struct bytes key, const struct datum *row, struct arena *mem,
                               struct err *err)
{
    struct buf term_key = {0};
    struct terms terms;
    enum status st = ST_OK;

    if (!index_is_inverted(ix))
        return add_entry(l, t, ix, key, row, err);
    terms = terms_of_row(ix, row, mem);
    for (size_t i = 0; i < terms.n; i++) {
        buf_reset(&term_key);
        TRY(row_term_key(&term_key, t, ix, &terms.items[i], row, err));
        TRY(add_entry(l, t, ix, buf_bytes(&term_key), row, err));
    }
out:
    buf_fini(&term_key);
    return st;
}

static int by_key(const void *arg, const struct datum *a, const struct datum *b)
{
    (void)arg;
    return bytes_cmp(decode(a->s.ptr).key, decode(b->s.ptr).key);
}

struct entry_sorter *entry_sorter_new(size_t memory, const char *spill_dir, const bool *cancel)
{
    struct entry_sorter *s = xcalloc(1, sizeof *s);

    run_pool_init(&s->pool, memory);
    s->spill.dir = spill_dir;
    s->run.o = (struct run_options){
        .env = &s->env, .pool = &s->pool, .spill = spill_space_usable(&s->spill), .cancel = cancel};
    arena_init_shared(&s->mem, memory, &s->pool.held);
    sorter_init(&s->sorter, &s->run, &s->mem, 1, by_key, NULL);
    return s;
}

void entry_sorter_free(struct entry_sorter *s)
{
    if (s == NULL)
        return;
    sorter_clear(&s->sorter);
    spill_file_close(s->run.spill_file);
    arena_fini(&s->mem);
    run_pool_fini(&s->pool);
    free(s);
}

enum status entry_sorter_add(struct entry_sorter *s, const struct entry_list *l, struct err *err)
{
    struct rd r = rd_of(buf_bytes(&l->bytes));
    const uint8_t *start = r.ptr;
    enum status st = ST_OK;

    for (struct index_entry e; st == ST_OK && entry_list_next(&r, &e); start = r.ptr) {
        const struct datum row = {.type = TYPE_BYTEA,
                                  .s = bytes_of(start, (size_t)(r.ptr - start))};

        st = sorter_add(&s->sorter, &row, err);
    }
    return st;
}

enum status entry_sorter_finish(struct entry_sorter *s, struct err *err)
{
    return sorter_finish(&s->sorter, err);
}

enum status entry_sorter_take(struct entry_sorter *s, size_t n_max, size_t bytes_max,
                              struct entry_list *out, struct err *err)
{
    const struct datum *row;
    enum status st = ST_OK;

    while (out->n < n_max && out->bytes.len < bytes_max &&
           (st = sorter_next(&s->sorter, &row, err)) == ST_OK) {
        buf_put(&out->bytes, row->s.ptr, row->s.len);
        out->n++;
    }
    return st == ST_NOTFOUND ? ST_OK : st;
}

bool entry_sorter_is_full(const struct entry_sorter *s, size_t n_more)
{
    size_t n = s->sorter.rows.n;

    return s->run.o.spill == NULL && n > 0 && memory_is_short(&s->mem, s->mem.used / n * n_more);
}
