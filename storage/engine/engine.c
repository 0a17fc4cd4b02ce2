#include "storage/engine/engine.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "storage/engine/crash_point.h"
#include "storage/engine/engine_compress.h"
#include "storage/engine/engine_int.h"
#include "storage/engine/engine_warm.h"

struct engine_txn {
    struct engine *e;
    struct engine_batch batch;
};

/* Encoded write: u8 table, u8 flags, u32 key length, u32 value length, key, value, and for an edit
 * the address of its function. */
enum { OP_HEAD = 10, FIRST_RESERVE = 4096 };
enum { OP_REMOVES = 1, OP_EDITS = 2, OP_SPANS = 4 };

static void txn_free(struct engine_txn *x)
{
    if (x == NULL)
        return;
    buf_fini(&x->batch.ops);
    free(x);
}

void engine_init(struct engine *e)
{
    voids_init(&e->voids);
    write_behind_init(&e->behind);
    pthread_rwlock_init(&e->layout.lock, NULL);
}

void engine_close(struct engine *e)
{
    if (e == NULL)
        return;
    for (int i = 0; i < ENGINE_SPARES; i++)
        txn_free(atomic_load(&e->spares[i]));
    pthread_rwlock_destroy(&e->layout.lock);
    buf_fini(&e->layout.old_end);
    voids_fini(&e->voids);
    write_behind_fini(&e->behind);
    if (e->log_files->engine == e)
        e->log_files->ops->free(e->log_files);
    e->ops->close(e);
}

static struct engine_txn *take_spare(struct engine *e)
{
    for (int i = 0; i < ENGINE_SPARES; i++) {
        struct engine_txn *x = atomic_exchange(&e->spares[i], NULL);

        if (x != NULL)
            return x;
    }
    return NULL;
}

enum status engine_begin(struct engine *e, struct engine_txn **out, struct err *err)
{
    struct engine_txn *x = take_spare(e);

    (void)err; /* an engine that has failed says so at commit */
    if (x == NULL) {
        x = xcalloc(1, sizeof *x);
        x->e = e;
        buf_reserve(&x->batch.ops, FIRST_RESERVE);
    }
    *out = x;
    return ST_OK;
}

const struct engine_batch *engine_batch_of(const struct engine_txn *x)
{
    return &x->batch;
}

static enum status check_sizes(size_t key_len, size_t value_len, struct err *err)
{
    if (key_len == 0 || key_len > ENGINE_KEY_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "key of %zu bytes is not within 1..%d bytes", key_len, ENGINE_KEY_MAX);
    if (value_len > ENGINE_VALUE_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "value of %zu bytes is larger than %d bytes", value_len, ENGINE_VALUE_MAX);
    return ST_OK;
}

static uint8_t *add_op(struct engine_txn *x, enum engine_table t, uint8_t flags, size_t key_len,
                       size_t value_len)
{
    struct buf *ops = &x->batch.ops;

    x->batch.touches[t] = true;
    buf_reserve(ops, OP_HEAD + key_len + value_len);
    buf_put_u8(ops, (uint8_t)t);
    buf_put_u8(ops, flags);
    buf_put_u32(ops, (uint32_t)key_len);
    buf_put_u32(ops, (uint32_t)value_len);
    return buf_extend(ops,
                      key_len + value_len + ((flags & OP_EDITS) ? sizeof(engine_edit_fn *) : 0));
}

enum status engine_put_room(struct engine_txn *x, enum engine_table t, size_t key_len,
                            size_t value_len, uint8_t **out_key, uint8_t **out_value,
                            struct err *err)
{
    enum status st = check_sizes(key_len, value_len, err);

    if (st != ST_OK)
        return st;
    *out_key = add_op(x, t, 0, key_len, value_len);
    *out_value = *out_key + key_len;
    return ST_OK;
}

enum status engine_put(struct engine_txn *x, enum engine_table t, struct bytes key,
                       struct bytes value, struct err *err)
{
    enum status st;
    uint8_t *k, *v;

    TRY(engine_put_room(x, t, key.len, value.len, &k, &v, err));
    memcpy(k, key.ptr, key.len);
    if (value.len > 0)
        memcpy(v, value.ptr, value.len);
out:
    return st;
}

enum status engine_delete(struct engine_txn *x, enum engine_table t, struct bytes key,
                          struct err *err)
{
    enum status st = check_sizes(key.len, 0, err);

    if (st == ST_OK)
        memcpy(add_op(x, t, OP_REMOVES, key.len, 0), key.ptr, key.len);
    return st;
}

enum status engine_edit_room(struct engine_txn *x, const struct engine_edit *edit,
                             uint8_t **out_key, uint8_t **out_value, struct err *err)
{
    uint8_t flags = OP_EDITS | (edit->removes ? OP_REMOVES : 0) | (edit->spans ? OP_SPANS : 0);
    enum status st = check_sizes(edit->key_len, edit->value_len, err);

    if (st != ST_OK)
        return st;
    x->batch.has_edits = true;
    *out_key = add_op(x, ENGINE_DATA, flags, edit->key_len, edit->value_len);
    *out_value = *out_key + edit->key_len;
    memcpy(*out_value + edit->value_len, &edit->fn, sizeof edit->fn);
    return ST_OK;
}

void engine_editor_fini(struct engine_editor *ed)
{
    buf_fini(&ed->old_value);
    buf_fini(&ed->new_value);
    buf_fini(&ed->replaced.key);
    buf_fini(&ed->run.last);
    buf_fini(&ed->run.end);
}

bool engine_op_next(struct rd *ops, struct engine_op *out)
{
    uint8_t table, flags;
    uint32_t key_len, value_len;

    if (rd_left(ops) == 0)
        return false;
    table = rd_u8(ops);
    flags = rd_u8(ops);
    out->removes = (flags & OP_REMOVES) != 0;
    out->spans = (flags & OP_SPANS) != 0;
    key_len = rd_u32(ops);
    value_len = rd_u32(ops);
    out->key = rd_raw(ops, key_len);
    out->value = rd_raw(ops, value_len);
    out->edit = NULL;
    if ((flags & OP_EDITS) != 0) {
        ASSERT(rd_left(ops) >= sizeof out->edit);
        memcpy(&out->edit, ops->ptr, sizeof out->edit);
        ops->ptr += sizeof out->edit;
    }
    ASSERT(!ops->bad && table < ENGINE_TABLES);
    out->table = (enum engine_table)table;
    return true;
}

static enum status check_alive(struct engine *e, struct err *err)
{
    if (atomic_load_explicit(&e->failed, memory_order_relaxed))
        return err_set(err, ST_FATAL, SQLSTATE_IO_ERROR,
                       "the storage engine is unavailable after an earlier failure");
    return ST_OK;
}

static enum status note_failure(struct engine *e, enum status st)
{
    if (st == ST_FATAL)
        atomic_store_explicit(&e->failed, true, memory_order_relaxed);
    return st;
}

/* Also of a commit that failed: it may be there. */
static void note_writes(struct engine *e, const struct engine_batch *batch)
{
    struct rd ops = rd_of(buf_bytes(&batch->ops));
    struct engine_op op;

    while (atomic_load(&e->voids.n) != 0 && engine_op_next(&ops, &op)) {
        struct bytes last = bytes_of(op.key.ptr, op.key.len - ENGINE_VERSION);
        struct rd value = rd_of(op.value);

        if (op.table == ENGINE_DATA && !op.removes && op.key.len > ENGINE_VERSION &&
            op.key.ptr[0] != 0x00)
            voids_wrote(&e->voids, op.spans ? rd_bytes(&value) : last, last);
    }
}

/* The layout does not change while edits run, or an old-form version could be written above a head
 * that another transaction is writing (H4). */
static enum status apply(struct engine *e, const struct engine_batch *batch, enum engine_sync sync,
                         struct err *err)
{
    enum status st;

    if (!batch->has_edits || atomic_load(&e->layout.has_heads))
        return e->ops->apply(e, batch, sync, err);
    pthread_rwlock_rdlock(&e->layout.lock);
    st = e->ops->apply(e, batch, sync, err);
    pthread_rwlock_unlock(&e->layout.lock);
    return st;
}

enum status engine_commit(struct engine_txn *x, enum engine_sync sync, struct err *err)
{
    struct engine *e = x->e;
    enum status st;

    TRY(check_alive(e, err));
    TRY(engine_fault(e, "engine.commit", ENOSPC, err));
    st = apply(e, &x->batch, sync, err);
    if (x->batch.touches[ENGINE_LOG] && sync == ENGINE_NOSYNC)
        atomic_store(&e->has_unsynced_log, true);
    if (x->batch.touches[ENGINE_DATA])
        note_writes(e, &x->batch);
out:
    engine_abort(x);
    return note_failure(e, st);
}

void engine_let_edits_lead(struct engine_txn *x)
{
    x->batch.edits_may_lead = true;
}

void engine_abort(struct engine_txn *x)
{
    struct engine *e;

    if (x == NULL)
        return;
    e = x->e;
    buf_reset(&x->batch.ops);
    memset(x->batch.touches, 0, sizeof x->batch.touches);
    x->batch.has_edits = x->batch.edits_may_lead = false;
    for (int i = 0; i < ENGINE_SPARES && x->batch.ops.cap <= ENGINE_SPARE_BYTES_MAX; i++) {
        struct engine_txn *none = NULL;

        if (atomic_compare_exchange_strong(&e->spares[i], &none, x))
            return;
    }
    txn_free(x);
}

enum status engine_truncate(struct engine *e, enum engine_table t, struct bytes from,
                            struct bytes to, struct err *err)
{
    enum status st;

    TRY(check_alive(e, err));
    if (to.len == 0 || bytes_cmp(from, to) < 0)
        TRY(e->ops->truncate(e, t, from, to, err));
out:
    return note_failure(e, st);
}

enum status engine_cursor_open(struct engine *e, enum engine_table t, struct engine_cursor **out,
                               struct err *err)
{
    return e->ops->cursor_open(e, t, out, err);
}

enum status engine_cursor_open_once(struct engine *e, struct engine_cursor **out, struct err *err)
{
    return e->ops->cursor_open_once != NULL ? e->ops->cursor_open_once(e, out, err)
                                            : engine_cursor_open(e, ENGINE_DATA, out, err);
}

void engine_cursor_close(struct engine_cursor *c)
{
    if (c != NULL)
        c->e->ops->cursor_close(c);
}

static enum status move(struct engine_cursor *c, enum engine_move how, struct bytes key,
                        struct err *err)
{
    enum status st = c->e->ops->move(c, how, key, err);

    c->placed = st == ST_OK;
    c->pack.n = 0;
    return st;
}

enum status engine_seek(struct engine_cursor *c, struct bytes key, struct err *err)
{
    return move(c, ENGINE_SEEK, key, err);
}

enum status engine_seek_before(struct engine_cursor *c, struct bytes key, struct err *err)
{
    return move(c, ENGINE_SEEK_BEFORE, key, err);
}

enum status engine_find(struct engine_cursor *c, struct bytes key, struct err *err)
{
    return move(c, ENGINE_FIND, key, err);
}

enum status engine_cursor_twin(struct engine_cursor *c, struct engine_cursor **out, struct err *err)
{
    enum status st = c->twin != NULL ? ST_OK : c->e->ops->open_twin(c, err);

    if (st == ST_OK)
        *out = c->twin;
    return st;
}

enum status engine_edit_put(struct engine_cursor *c, struct bytes key, struct bytes value,
                            struct err *err)
{
    c->placed = false;
    return c->e->ops->write(c, ENGINE_PUT, key, value, err);
}

enum status engine_edit_replace(struct engine_cursor *c, struct bytes value, struct err *err)
{
    ASSERT(c->placed);
    c->placed = false;
    return c->e->ops->write(c, ENGINE_REPLACE, c->key, value, err);
}

enum status engine_edit_delete(struct engine_cursor *c, struct bytes key, struct err *err)
{
    c->placed = false;
    return c->e->ops->write(c, ENGINE_DELETE, key, bytes_of(NULL, 0), err);
}

enum status engine_next(struct engine_cursor *c, struct err *err)
{
    ASSERT(c->placed);
    return move(c, ENGINE_NEXT, bytes_of(NULL, 0), err);
}

enum status engine_prev(struct engine_cursor *c, struct err *err)
{
    ASSERT(c->placed);
    return move(c, ENGINE_PREV, bytes_of(NULL, 0), err);
}

struct bytes engine_key(struct engine_cursor *c)
{
    ASSERT(c->placed);
    return c->key;
}

struct bytes engine_value(struct engine_cursor *c)
{
    ASSERT(c->placed);
    return c->value;
}

enum status engine_checkpoint(struct engine *e, struct err *err)
{
    enum status st;

    TRY(check_alive(e, err));
    TRY(engine_fault(e, "engine.checkpoint", ENOSPC, err));
    st = write_behind_suspend(e, err);
    if (st == ST_OK)
        st = e->ops->checkpoint(e, err);
    if (st == ST_OK && atomic_load(&e->layout.has_heads))
        engine_crash_point(e, "crash.heads_checkpointed");
    write_behind_resume(e);
out:
    return note_failure(e, st);
}

struct engine_file engine_file_size(struct engine *e, enum engine_table t)
{
    return e->ops->file_size != NULL ? e->ops->file_size(e, t) : (struct engine_file){0};
}

enum status engine_compact(struct engine *e, enum engine_table t, struct err *err)
{
    enum status st;

    if (e->ops->compact == NULL || atomic_load(&e->failed))
        return ST_OK;
    st = write_behind_suspend(e, err);
    if (st == ST_OK)
        st = e->ops->compact(e, t, err);
    write_behind_resume(e);
    if (st == ST_FATAL)
        atomic_store(&e->failed, true); /* E4 */
    return st;
}

void engine_sync_log_mark(struct engine *e)
{
    if (e->ops->sync_log_mark != NULL)
        e->ops->sync_log_mark(e);
}

enum status engine_meta_read(struct engine *e, uint32_t *out_format, struct buf *out_row,
                             struct err *err)
{
    buf_reset(out_row);
    *out_format = ENGINE_FORMAT_BASE;
    return e->ops->meta_read == NULL ? ST_OK : e->ops->meta_read(e, out_format, out_row, err);
}

enum status engine_meta_write(struct engine *e, uint32_t format, struct bytes row, struct err *err)
{
    enum status st;

    TRY(check_alive(e, err));
    if (e->ops->meta_write != NULL)
        TRY(e->ops->meta_write(e, format, row, err));
out:
    return note_failure(e, st);
}

bool engine_is_warm(struct engine *e)
{
    return e->ops->is_warm == NULL || e->ops->is_warm(e);
}

enum status engine_start_compressing(struct engine *e, enum page_codec codec, struct err *err)
{
    enum status st;

    TRY(check_alive(e, err));
    if (e->ops->start_compressing == NULL)
        return ST_OK;
    st = write_behind_suspend(e, err);
    if (st == ST_OK)
        st = e->ops->start_compressing(e, codec, err);
    write_behind_resume(e);
out:
    return note_failure(e, st);
}

enum disk_room engine_room(struct engine *e)
{
    enum disk_room room =
        e->reserve != NULL ? reserve_look(e->reserve, e->ops->reusable(e)) : DISK_ROOM;

    return room == DISK_ROOM && FAULT(e->faults, "engine.low") ? DISK_LOW : room;
}

bool engine_is_spent(const struct engine *e)
{
    return e->reserve != NULL && reserve_is_spent(e->reserve);
}

uint64_t engine_spare_bytes(const struct engine *e)
{
    return e->reserve != NULL ? reserve_spare(e->reserve) : UINT64_MAX;
}

void engine_stats(struct engine *e, struct engine_stats *out)
{
    memset(out, 0, sizeof *out);
    e->ops->stats(e, out);
    if (e->log_files->engine == e) {
        out->syncs += atomic_load(&e->log_files->syncs);
        out->log_bytes += atomic_load(&e->log_files->bytes);
    }
}

enum status engine_errno(int error, const char *what, struct err *err)
{
    char text[128];

    if (error == ENOSPC || error == EDQUOT)
        return err_set(err, ST_REJECT, SQLSTATE_DISK_FULL, "%s: the disk is full", what);
    return err_set(err, ST_FATAL, SQLSTATE_IO_ERROR, "%s: %s", what,
                   strerror_r(error, text, sizeof text));
}

enum status engine_fault(struct engine *e, const char *point, int errno_default, struct err *err)
{
    int64_t arg;

    if (!faults_hit(e->faults, point, &arg))
        return ST_OK;
    return engine_errno(arg != 0 ? (int)arg : errno_default, point, err);
}
