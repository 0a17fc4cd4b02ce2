#include "storage/engine/engine_overlay.h"

#include <stdlib.h>

#include "base/check.h"
#include "storage/engine/engine_int.h"
#include "storage/engine/memtree.h"

/* The first byte of a value in the overlay's trees. */
enum { CHANGE_DELETE, CHANGE_PUT };

struct overlay {
    struct engine engine;
    struct engine *base;                    /* borrowed */
    struct memnode *changes[ENGINE_TABLES]; /* owned */
    struct buf scratch;
};

/* Merges two cursors. Each stands on its nearest key that the merge has not passed yet. */
struct overlay_cursor {
    struct engine_cursor cursor;
    struct engine_cursor *base; /* owned */
    struct memnode *changes;    /* a reference */
    struct bytes change_key, change_value;
    bool has_base, has_change;
    bool forward;
    struct buf turn; /* the key at which the direction last changed */
};

static struct overlay *overlay_of(struct engine *e)
{
    return (struct overlay *)e; /* its first member */
}

static struct overlay_cursor *cursor_of(struct engine_cursor *c)
{
    return (struct overlay_cursor *)c; /* its first member */
}

static void record_change(struct overlay *o, const struct engine_op *op)
{
    buf_reset(&o->scratch);
    buf_put_u8(&o->scratch, op->removes ? CHANGE_DELETE : CHANGE_PUT);
    buf_put(&o->scratch, op->value.ptr, op->value.len);
    memtree_put(&o->changes[op->table], op->key, buf_bytes(&o->scratch));
}

static enum status overlay_apply(struct engine *e, const struct engine_batch *batch,
                                 enum engine_sync sync, struct err *err)
{
    struct rd ops = rd_of(buf_bytes(&batch->ops));
    struct engine_editor editor = {0};
    struct engine_op op;
    enum status st = ST_OK;

    (void)sync;
    while (engine_op_next(&ops, &op)) {
        if (op.edit == NULL) {
            record_change(overlay_of(e), &op);
            continue;
        }
        TRY(engine_cursor_open(e, ENGINE_DATA, &editor.c, err));
        st = op.edit(&editor, op.key, op.value, err);
        engine_cursor_close(editor.c);
        TRY(st);
    }
out:
    engine_editor_fini(&editor);
    return st;
}

static enum status overlay_write(struct engine_cursor *cursor, enum engine_write how,
                                 struct bytes key, struct bytes value, struct err *err)
{
    const struct engine_op op = {
        .table = ENGINE_DATA, .removes = how == ENGINE_DELETE, .key = key, .value = value};
    struct overlay *o = overlay_of(cursor->e);
    struct overlay_cursor *c = cursor_of(cursor);

    (void)err;
    record_change(o, &op);
    memtree_unref(c->changes);
    c->changes = memtree_ref(o->changes[ENGINE_DATA]);
    return ST_OK;
}

static enum status overlay_truncate(struct engine *e, enum engine_table t, struct bytes from,
                                    struct bytes to, struct err *err)
{
    struct engine_cursor *c = NULL;
    enum status st;

    TRY(engine_cursor_open(e, t, &c, err));
    for (st = engine_seek(c, from, err);
         st == ST_OK && (to.len == 0 || bytes_cmp(engine_key(c), to) < 0); st = engine_next(c, err))
        record_change(overlay_of(e),
                      &(struct engine_op){.table = t, .removes = true, .key = engine_key(c)});
    if (st == ST_NOTFOUND)
        st = ST_OK;
out:
    engine_cursor_close(c);
    return st;
}

static enum status overlay_cursor_open(struct engine *e, enum engine_table t,
                                       struct engine_cursor **out, struct err *err)
{
    struct overlay *o = overlay_of(e);
    struct engine_cursor *base;
    struct overlay_cursor *c;
    enum status st = engine_cursor_open(o->base, t, &base, err);

    if (st != ST_OK)
        return st;
    c = xcalloc(1, sizeof *c);
    c->cursor.e = e;
    c->base = base;
    c->changes = memtree_ref(o->changes[t]);
    *out = &c->cursor;
    return ST_OK;
}

static void overlay_cursor_close(struct engine_cursor *cursor)
{
    struct overlay_cursor *c = cursor_of(cursor);

    if (cursor->twin != NULL)
        buf_fini(&cursor_of(cursor->twin)->turn);
    free(cursor->twin);
    engine_cursor_close(c->base);
    memtree_unref(c->changes);
    buf_fini(&c->turn);
    free(c);
}

/* The twin borrows the changes of the cursor, and the twin of its base. */
static enum status overlay_open_twin(struct engine_cursor *cursor, struct err *err)
{
    struct overlay_cursor *c = cursor_of(cursor), *twin;
    struct engine_cursor *base;
    enum status st = engine_cursor_twin(c->base, &base, err);

    if (st != ST_OK)
        return st;
    twin = xcalloc(1, sizeof *twin);
    twin->cursor.e = cursor->e;
    twin->base = base;
    twin->changes = c->changes;
    cursor->twin = &twin->cursor;
    return ST_OK;
}

static enum status base_moved(struct overlay_cursor *c, enum status st)
{
    c->has_base = st == ST_OK;
    return st == ST_NOTFOUND ? ST_OK : st;
}

static enum status seek_both(struct overlay_cursor *c, bool forward, struct bytes key,
                             struct err *err)
{
    c->forward = forward;
    c->has_change =
        (forward ? memtree_from : memtree_below)(c->changes, key, &c->change_key, &c->change_value);
    return base_moved(c, (forward ? engine_seek : engine_seek_before)(c->base, key, err));
}

/* Negative if the base's key comes first in the cursor's direction, positive if the change does. */
static int compare_sides(const struct overlay_cursor *c)
{
    int order;

    if (!c->has_base || !c->has_change)
        return c->has_base ? -1 : 1;
    order = bytes_cmp(engine_key(c->base), c->change_key);
    return c->forward ? order : (order < 0) - (order > 0);
}

static enum status pass_nearest(struct overlay_cursor *c, struct err *err)
{
    int order = compare_sides(c);

    if (order >= 0)
        c->has_change = (c->forward ? memtree_above : memtree_below)(
            c->changes, c->change_key, &c->change_key, &c->change_value);
    if (order > 0)
        return ST_OK;
    return base_moved(c, (c->forward ? engine_next : engine_prev)(c->base, err));
}

static enum status show_nearest(struct overlay_cursor *c, struct err *err)
{
    enum status st = ST_OK;

    while (st == ST_OK && (c->has_base || c->has_change)) {
        if (compare_sides(c) < 0) {
            c->cursor.key = engine_key(c->base);
            c->cursor.value = engine_value(c->base);
            return ST_OK;
        }
        if (c->change_value.ptr[0] == CHANGE_PUT) {
            c->cursor.key = c->change_key;
            c->cursor.value = bytes_of(c->change_value.ptr + 1, c->change_value.len - 1);
            return ST_OK;
        }
        st = pass_nearest(c, err);
    }
    return st == ST_OK ? ST_NOTFOUND : st;
}

static enum status overlay_move(struct engine_cursor *cursor, enum engine_move how,
                                struct bytes key, struct err *err)
{
    struct overlay_cursor *c = cursor_of(cursor);
    bool forward = how == ENGINE_SEEK || how == ENGINE_NEXT;
    enum status st;

    if (how == ENGINE_FIND) {
        st = overlay_move(cursor, ENGINE_SEEK, key, err);
        return st == ST_OK && !bytes_eq(cursor->key, key) ? ST_NOTFOUND : st;
    }
    if (how == ENGINE_SEEK || how == ENGINE_SEEK_BEFORE) {
        st = seek_both(c, forward, key, err);
    } else if (forward == c->forward) {
        st = pass_nearest(c, err);
    } else {
        buf_assign(&c->turn, cursor->key);
        if (forward)
            buf_put_u8(&c->turn, 0x00); /* the smallest key above the current one */
        st = seek_both(c, forward, buf_bytes(&c->turn), err);
    }
    return st == ST_OK ? show_nearest(c, err) : st;
}

static enum status overlay_checkpoint(struct engine *e, struct err *err)
{
    (void)e;
    (void)err;
    return ST_OK;
}

static enum status overlay_meta_read(struct engine *e, uint32_t *out_format, struct buf *out_row,
                                     struct err *err)
{
    return engine_meta_read(overlay_of(e)->base, out_format, out_row, err);
}

static void overlay_stats(struct engine *e, struct engine_stats *out)
{
    engine_stats(overlay_of(e)->base, out);
}

static void overlay_close(struct engine *e)
{
    struct overlay *o = overlay_of(e);

    for (int t = 0; t < ENGINE_TABLES; t++)
        memtree_unref(o->changes[t]);
    buf_fini(&o->scratch);
    free(o);
}

static const struct engine_ops overlay_ops = {
    .close = overlay_close,
    .apply = overlay_apply,
    .truncate = overlay_truncate,
    .cursor_open = overlay_cursor_open,
    .cursor_close = overlay_cursor_close,
    .move = overlay_move,
    .open_twin = overlay_open_twin,
    .write = overlay_write,
    .checkpoint = overlay_checkpoint,
    .meta_read = overlay_meta_read,
    .stats = overlay_stats,
};

struct engine *engine_overlay_open(struct engine *base)
{
    struct overlay *o = xcalloc(1, sizeof *o);

    engine_init(&o->engine);
    o->engine.ops = &overlay_ops;
    o->engine.keys = base->keys;
    o->engine.log_files = base->log_files;
    o->base = base;
    return &o->engine;
}
