#include "tests/unit/storage/row_store.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>

#include "storage/engine/engine_mem.h"
#include "storage/engine/engine_overlay.h"

static struct row_store *current;
static _Thread_local bool in_commit;

static void must(enum status st)
{
    ASSERT(st == ST_OK);
}

static enum status watch_move(struct engine_cursor *c, enum engine_move how, struct bytes key,
                              struct err *err)
{
    atomic_fetch_add(&current->n_moves, 1);
    atomic_fetch_add(&current->n_seeks, how != ENGINE_NEXT && how != ENGINE_PREV);
    if (!in_commit && current->ends_snapshots != NULL && rng_chance(current->ends_snapshots, 0.02))
        return ST_RETRY;
    return current->real->move(c, how, key, err);
}

static void interfere(void)
{
    void (*fn)(struct row_store *) = current->before_write;

    if (fn == NULL)
        return;
    current->before_write = NULL;
    fn(current);
}

static enum status watch_apply(struct engine *e, const struct engine_batch *batch,
                               enum engine_sync sync, struct err *err)
{
    enum status st;

    interfere();
    in_commit = true;
    st = current->real->apply(e, batch, sync, err);
    in_commit = false;
    return st;
}

static enum status watch_truncate(struct engine *e, enum engine_table t, struct bytes from,
                                  struct bytes to, struct err *err)
{
    enum status st;

    interfere();
    in_commit = true;
    st = current->real->truncate(e, t, from, to, err);
    in_commit = false;
    return st;
}

static void open_engine(struct row_store *s)
{
    if (s->kind == ROWS_IN_WIREDTIGER)
        must(engine_wt_open(&(struct engine_options){.dir = s->dir, .log_file_bytes = 1 << 20},
                            &s->e, NULL));
    else
        s->e = engine_mem_open(s->disk, NULL);
    if (s->kind == ROWS_IN_OVERLAY) {
        s->base = s->e;
        s->e = engine_overlay_open(s->base);
    }
    s->real = s->e->ops;
    s->ops = *s->real;
    s->ops.move = watch_move;
    s->ops.apply = watch_apply;
    s->ops.truncate = watch_truncate;
    s->e->ops = &s->ops;
}

struct row_store *row_store_open(enum row_engine kind)
{
    struct row_store *s = xcalloc(1, sizeof *s);
    const char *dir = s->dir;

    current = s;
    s->kind = kind;
    s->disk = memdisk_new(1);
    (void)snprintf(s->dir, sizeof s->dir, "/tmp/mrd-rows-XXXXXX");
    if (kind == ROWS_IN_WIREDTIGER)
        dir = mkdtemp(s->dir);
    ASSERT(dir != NULL);
    open_engine(s);
    return s;
}

void row_store_reopen(struct row_store *s)
{
    bool has_heads = mvcc_has_heads(s->e);

    if (s->kind == ROWS_IN_OVERLAY)
        return;
    engine_close(s->e);
    open_engine(s);
    if (has_heads)
        must(mvcc_enable_heads(s->e, NULL));
}

static int remove_entry(const char *path, const struct stat *sb, int flag, struct FTW *ftw)
{
    (void)sb;
    (void)flag;
    (void)ftw;
    return remove(path);
}

void row_store_close(struct row_store *s)
{
    engine_close(s->e);
    engine_close(s->base);
    memdisk_free(s->disk);
    if (s->kind == ROWS_IN_WIREDTIGER)
        (void)nftw(s->dir, remove_entry, 8, FTW_DEPTH | FTW_PHYS); /* a leftover does no harm */
    free(s);
}

size_t count_rows(struct row_store *s)
{
    struct engine_cursor *c;
    size_t n = 0;

    must(engine_cursor_open(s->e, ENGINE_DATA, &c, NULL));
    for (enum status st = mvcc_seek(c, bytes_of(NULL, 0), NULL); st == ST_OK;
         st = mvcc_next(c, NULL))
        n += c->key.ptr[0] != 0x00 || mvcc_in_region(c->key, MVCC_REGION_CHORES) ||
             mvcc_in_region(c->key, MVCC_REGION_PAST);
    engine_cursor_close(c);
    return n;
}
