#include "storage/engine/engine_wt_session.h"

#include <errno.h>
#include <sched.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"

enum { CONFLICT_RETRIES = 1000, CONFLICT_YIELDS = 100 };
#define STALL_NS (4 * NS_PER_MS) /* one write: a thousand times what it should take */

const char *const wt_table_uris[ENGINE_TABLES] = {"table:log", "table:data"};

enum status wt_error(struct damage *damage, int ret, const char *what, struct err *err)
{
    if (ret == WT_ROLLBACK)
        return err_set(err, ST_RETRY, SQLSTATE_SERIALIZATION_FAILURE,
                       "could not serialize access: %s: conflict with a concurrent writer", what);
    if ((ret < 0 || ret == ENOENT) && damage_raise_noted(damage, err) != ST_OK)
        return ST_FATAL;
    if (ret > 0)
        return engine_errno(ret, what, err);
    return err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED, "%s: %s", what,
                   wiredtiger_strerror(ret));
}

static enum status check(struct wt_session *s, int ret, const char *what, struct err *err)
{
    return ret == 0 ? ST_OK : wt_error(s->damage, ret, what, err);
}

static struct wt_position *position_of(struct engine_cursor *c)
{
    return (struct wt_position *)c; /* cursor is the first member */
}

struct wt_session *wt_session_of(struct engine_cursor *c)
{
    return position_of(c)->session;
}

static int open_second(struct wt_session *s, enum engine_table t)
{
    if (s->seconds[t] != NULL)
        return 0;
    return s->session->open_cursor(s->session, wt_table_uris[t], NULL, NULL, &s->seconds[t]);
}

static struct engine_cursor *main_cursor(struct wt_session *s, enum engine_table t)
{
    s->table = t;
    s->has_delivered = false;
    s->main = (struct wt_position){.cursor.e = s->engine, .at = s->tables[t], .session = s};
    return &s->main.cursor;
}

enum status wt_open_twin(struct engine_cursor *c, struct err *err)
{
    struct wt_session *s = wt_session_of(c);
    enum status st = check(s, open_second(s, s->table), "open cursor", err);

    if (st != ST_OK)
        return st;
    s->twin = (struct wt_position){.cursor.e = c->e, .at = s->seconds[s->table], .session = s};
    c->twin = &s->twin.cursor;
    return ST_OK;
}

/* Writes */

static int write_row(WT_CURSOR *c, enum engine_write how, struct bytes key_bytes,
                     struct bytes value_bytes)
{
    WT_ITEM key = wt_item(key_bytes), value = wt_item(value_bytes);
    int ret;

    if (how == ENGINE_REPLACE) { /* on the cursor's row, without a search */
        c->set_value(c, &value);
        return c->update(c);
    }
    c->set_key(c, &key);
    if (how == ENGINE_PUT) {
        c->set_value(c, &value);
        return c->insert(c);
    }
    ret = c->remove(c);
    return ret == WT_NOTFOUND ? 0 : ret;
}

enum status wt_write(struct engine_cursor *c, enum engine_write how, struct bytes key,
                     struct bytes value, struct err *err)
{
    return check(wt_session_of(c), write_row(position_of(c)->at, how, key, value), "commit", err);
}

/* Each write to a page that is too large first tries to evict it, for 20 ms if a reader is on it or
 * this transaction has filled it. The library does not try while the session has another cursor on
 * the page. */
static int pin_page(struct wt_session *s, const struct engine_op *op)
{
    WT_CURSOR **c = &s->seconds[op->table];
    WT_ITEM key = wt_item(op->key);
    int exact, ret = open_second(s, op->table);

    if (ret != 0)
        return ret;
    (*c)->set_key(*c, &key);
    ret = (*c)->search_near(*c, &exact);
    return ret == WT_NOTFOUND ? 0 : ret;
}

/* A commit leaves cursors where they are, and a page with a cursor on it is never evicted. */
static void unpin_pages(struct wt_session *s, const struct engine_batch *batch)
{
    for (int t = 0; t < ENGINE_TABLES; t++)
        if (s->seconds[t] != NULL)
            (void)s->seconds[t]->reset(s->seconds[t]); /* it has only read */
    if (batch->has_edits)
        (void)s->tables[ENGINE_DATA]->reset(s->tables[ENGINE_DATA]); /* its writes are done */
}

struct wt_commit {
    const struct engine_batch *batch;
    const atomic_bool *in_checkpoint;
    bool syncs, is_large;
    size_t copied_max; /* the limit for engine_editor.copied_bytes; 0: none */
};

/* One attempt at a batch. */
struct attempt {
    struct wt_session *s;
    struct engine_editor editor;
    size_t copied_max; /* as in wt_commit */
    int64_t mono;      /* when the last write ended */
};

static bool has_copied_too_much(const struct attempt *a)
{
    return a->copied_max != 0 && a->editor.copied_bytes > a->copied_max;
}

static enum status run_op(struct attempt *a, const struct engine_op *op, struct err *err)
{
    struct wt_session *s = a->s;
    enum engine_write how = op->removes ? ENGINE_DELETE : ENGINE_PUT;
    int64_t began = a->mono;
    enum status st;

    if (op->edit != NULL)
        st = op->edit(&a->editor, op->key, op->value, err);
    else
        st = check(s, write_row(s->tables[op->table], how, op->key, op->value), "commit", err);
    a->mono = mono_now();
    if (st == ST_OK && a->mono - began > STALL_NS) {
        st = check(s, pin_page(s, op), "commit", err);
        a->mono = mono_now();
    }
    return st;
}

static enum status run_in_order(struct attempt *a, const struct engine_batch *batch,
                                struct err *err)
{
    struct rd ops = rd_of(buf_bytes(&batch->ops));
    struct engine_op op;
    enum status st = ST_OK;

    a->mono = mono_now();
    while (st == ST_OK && !has_copied_too_much(a) && engine_op_next(&ops, &op))
        st = run_op(a, &op, err);
    return st;
}

/* Advances *io_rest over the next edits, until they have copied enough for one transaction. */
static enum status run_edits(struct attempt *a, struct rd *io_rest, struct err *err)
{
    struct engine_op op;
    enum status st = ST_OK;

    a->mono = mono_now();
    while (st == ST_OK && !has_copied_too_much(a) && engine_op_next(io_rest, &op)) {
        if (op.edit != NULL && !op.removes)
            st = run_op(a, &op, err);
    }
    return st;
}

/* Writes of one key keep the order that they have in the batch's buffer. */
static int by_key_downwards(const void *a, const void *b)
{
    const struct engine_op *x = a, *y = b;
    int order = bytes_cmp(y->key, x->key);

    return order != 0 ? order : (x->key.ptr > y->key.ptr) - (x->key.ptr < y->key.ptr);
}

/* A checkpoint goes up the keys, and nothing is inserted into a page while it writes that page.
 * Writes that go up as well would wait at every page until it has left their range; going down they
 * meet it once. The versions of one row still run oldest first, because their timestamps are
 * inverted in the key. */
static enum status run_downwards(struct attempt *a, const struct engine_batch *batch,
                                 struct err *err)
{
    struct rd ops = rd_of(buf_bytes(&batch->ops));
    struct buf all = {0};
    struct engine_op op, *sorted;
    enum status st = ST_OK;
    size_t n = 0;

    for (; engine_op_next(&ops, &op); n++)
        buf_put(&all, &op, sizeof op);
    sorted = (void *)all.ptr;
    qsort(sorted, n, sizeof op, by_key_downwards);
    a->mono = mono_now();
    for (size_t i = 0; st == ST_OK && !has_copied_too_much(a) && i < n; i++)
        st = run_op(a, &sorted[i], err);
    buf_fini(&all);
    return st;
}

/* Runs the whole batch, or a piece of the edits in *io_edits. ST_RETRY: another writer was at the
 * same keys, and nothing happened. ST_NOTFOUND: likewise, because the batch copies too much. */
static enum status run_batch(struct wt_session *s, const struct wt_commit *c, struct rd *io_edits,
                             bool is_repeated, struct err *err)
{
    struct attempt a = {.s = s,
                        .editor = {.c = main_cursor(s, ENGINE_DATA), .has_conflicted = is_repeated},
                        .copied_max = c->copied_max};
    struct rd rest = io_edits != NULL ? *io_edits : (struct rd){0};
    WT_SESSION *ws = s->session;
    enum status st = check(s, ws->begin_transaction(ws, NULL), "commit", err);

    if (st != ST_OK)
        return st;
    s->has_delivered = true; /* the transaction cannot be exchanged under its writes */
    if (io_edits != NULL)
        st = run_edits(&a, &rest, err);
    else if (c->batch->touches[ENGINE_DATA] &&
             atomic_load_explicit(c->in_checkpoint, memory_order_relaxed))
        st = run_downwards(&a, c->batch, err);
    else
        st = run_in_order(&a, c->batch, err);
    if (st == ST_OK && io_edits == NULL && has_copied_too_much(&a))
        st = ST_NOTFOUND;
    engine_editor_fini(&a.editor);
    unpin_pages(s, c->batch);
    if (st != ST_OK) {
        (void)ws->rollback_transaction(ws, NULL); /* st is the result */
        return st;
    }
    /* A commit that fails rolls back. The connection's default is not to sync, and parsing an
     * option costs as much as writing a row. */
    st = check(s, ws->commit_transaction(ws, c->syncs ? "sync=on" : NULL), "commit", err);
    if (st == ST_OK && io_edits != NULL)
        *io_edits = rest;
    return st;
}

/* Nothing that a transaction writes can be evicted before it ends, so the library rolls back one
 * that needs most of the cache, just as after a conflict. Repetitions may therefore exceed it. */
static enum status run_beyond_cache(struct wt_session *s, const struct wt_commit *c,
                                    struct rd *io_edits, bool is_repeated, struct err *err)
{
    WT_SESSION *ws = s->session;
    enum status st;
    int ret;

    /* An empty transaction waits for room, so such batches cannot fill the memory one by one. */
    TRY(check(s, ws->begin_transaction(ws, NULL), "commit", err));
    TRY(check(s, ws->rollback_transaction(ws, NULL), "commit", err));
    TRY(check(s, ws->reconfigure(ws, "ignore_cache_size=true"), "commit", err));
    st = run_batch(s, c, io_edits, is_repeated, err);
    ret = ws->reconfigure(ws, "ignore_cache_size=false");
    ASSERT(ret == 0); /* it fails only inside a transaction */
out:
    return st;
}

static enum status run_until_committed(struct wt_session *s, const struct wt_commit *c,
                                       struct rd *io_edits, struct err *err)
{
    enum status st = c->is_large ? run_beyond_cache(s, c, io_edits, false, err)
                                 : run_batch(s, c, io_edits, false, err);

    for (int n = 0; st == ST_RETRY && n < CONFLICT_RETRIES; n++) {
        /* The other writer is in the middle of a short transaction, perhaps without a CPU. */
        if (n < CONFLICT_YIELDS)
            sched_yield();
        else
            mono_sleep_until(mono_now() + NS_PER_MS / 4);
        st = run_beyond_cache(s, c, io_edits, true, err);
    }
    return st;
}

static enum status commit_edits(struct wt_session *s, const struct wt_commit *c, struct err *err)
{
    struct rd edits = rd_of(buf_bytes(&c->batch->ops));
    enum status st = ST_OK;

    ASSERT(c->batch->edits_may_lead && c->copied_max != 0); /* E14 */
    while (st == ST_OK && rd_left(&edits) > 0)
        st = run_until_committed(s, c, &edits, err);
    return st;
}

/* E14. A small batch may replace any amount of data, which its edits copy to the past. If that is
 * too much for one transaction, they go ahead in pieces, and the batch then finds nothing to copy.
 * No checkpoint comes in between. */
enum status wt_session_commit(struct wt_session *s, const struct wt_shared *shared,
                              const struct engine_batch *batch, bool syncs, struct err *err)
{
    /* Replacing a row holds its intent, both versions and its past record in the cache at once. */
    enum { LARGE_BATCH_SHARE = 8, PIECE_BYTES_MAX = 16 * 1024 * 1024 };
    const size_t large_bytes = shared->cache_bytes / LARGE_BATCH_SHARE;
    const size_t piece_bytes = large_bytes < PIECE_BYTES_MAX ? large_bytes : PIECE_BYTES_MAX;
    struct wt_commit c = {.batch = batch,
                          .in_checkpoint = shared->in_checkpoint,
                          .syncs = syncs,
                          .is_large = batch->touches[ENGINE_DATA] && batch->ops.len > large_bytes,
                          .copied_max = batch->edits_may_lead ? piece_bytes + batch->ops.len : 0};
    const struct wt_commit pieces = {batch, shared->in_checkpoint, .is_large = true,
                                     .copied_max = piece_bytes};
    enum status st = run_until_committed(s, &c, NULL, err);

    if (st != ST_NOTFOUND)
        return st;
    c.copied_max = 0;
    pthread_mutex_lock(shared->checkpoint_mu);
    st = commit_edits(s, &pieces, err);
    if (st == ST_OK)
        st = run_until_committed(s, &c, NULL, err);
    pthread_mutex_unlock(shared->checkpoint_mu);
    return st;
}

/* Places c on the first key >= from; on the last one < to. */
static int place(WT_CURSOR *c, struct bytes key, bool before)
{
    WT_ITEM it = wt_item(key);
    int exact, ret;

    if (key.len == 0) {
        ret = c->reset(c);
        if (ret == 0)
            ret = before ? c->prev(c) : c->next(c);
        return ret;
    }
    c->set_key(c, &it);
    ret = c->search_near(c, &exact);
    if (ret == 0 && !before && exact < 0)
        ret = c->next(c);
    else if (ret == 0 && before && exact >= 0)
        ret = c->prev(c);
    return ret;
}

static struct bytes key_of(WT_CURSOR *c)
{
    WT_ITEM it;
    int ret = c->get_key(c, &it);

    ASSERT(ret == 0); /* the cursor is positioned */
    return bytes_of(it.data, it.size);
}

static int truncate_range(WT_SESSION *ws, WT_CURSOR *first, WT_CURSOR *last, struct bytes from,
                          struct bytes to)
{
    int ret = ws->begin_transaction(ws, NULL);

    if (ret != 0)
        return ret;
    ret = place(first, from, false);
    if (ret == 0)
        ret = place(last, to, true);
    if (ret == 0 && bytes_cmp(key_of(first), key_of(last)) <= 0)
        ret = ws->truncate(ws, NULL, first, last, NULL);
    if (ret == 0)
        ret = first->reset(first); /* of an empty range: it would keep its page from eviction */
    if (ret == 0)
        return ws->commit_transaction(ws, "sync=off");
    (void)ws->rollback_transaction(ws, NULL); /* `ret` is what to tell */
    return ret == WT_NOTFOUND ? 0 : ret;
}

enum status wt_session_truncate(struct wt_session *s, enum engine_table t, struct bytes from,
                                struct bytes to, struct err *err)
{
    WT_CURSOR *last = NULL;
    int ret = s->session->open_cursor(s->session, wt_table_uris[t], NULL, NULL, &last);

    if (ret == 0) {
        ret = truncate_range(s->session, s->tables[t], last, from, to);
        for (int n = 0; ret == WT_ROLLBACK && n < CONFLICT_RETRIES; n++)
            ret = truncate_range(s->session, s->tables[t], last, from, to);
        (void)last->close(last); /* holds nothing */
    }
    return check(s, ret, "truncate", err);
}

/* Reads */

enum status wt_session_begin_read(struct wt_session *s, enum engine_table t, enum wt_reading how,
                                  struct engine_cursor **out, struct err *err)
{
    WT_SESSION *ws = s->session;
    int ret = how == WT_READS_ONCE ? 0 : ws->begin_transaction(ws, NULL);

    if (ret != 0)
        return wt_error(s->damage, ret, "begin", err);
    s->reading = how;
    atomic_fetch_add(&s->n_turns, 1);
    *out = main_cursor(s, t);
    return ST_OK;
}

/* Either way the cursors are reset, so that none pins a page. A read has nothing to lose. */
static void end_snapshot(struct wt_session *s)
{
    if (s->reading == WT_READS_IN_TRANSACTION) {
        (void)s->session->rollback_transaction(s->session, NULL);
        return;
    }
    if (s->main.cursor.twin != NULL)
        (void)s->twin.at->reset(s->twin.at);
    (void)s->main.at->reset(s->main.at);
}

void wt_session_end_read(struct wt_session *s)
{
    end_snapshot(s);
    atomic_fetch_add(&s->n_turns, 1);
}

static int step(WT_CURSOR *c, enum engine_move how, struct bytes key)
{
    WT_ITEM it;

    switch (how) {
    case ENGINE_SEEK:
        return place(c, key, false);
    case ENGINE_SEEK_BEFORE:
        return place(c, key, true);
    case ENGINE_NEXT:
        return c->next(c);
    case ENGINE_PREV:
        return c->prev(c);
    case ENGINE_FIND:
        it = wt_item(key);
        c->set_key(c, &it);
        return c->search(c);
    }
    return EINVAL;
}

/* For the format "u", get_key() and get_value() return exactly these fields of the cursor, but each
 * call costs almost as much as the step to the row. */
static void load(struct wt_position *p)
{
    const WT_CURSOR *c = p->at;

    ASSERT((c->flags & WT_CURSTD_KEY_SET) != 0 && (c->flags & WT_CURSTD_VALUE_SET) != 0);
    p->cursor.key = bytes_of(c->key.data, c->key.size);
    p->cursor.value = bytes_of(c->value.data, c->value.size);
    p->session->has_delivered = true;
}

enum status wt_move(struct engine_cursor *c, enum engine_move how, struct bytes key,
                    struct err *err)
{
    struct wt_position *p = position_of(c);
    struct wt_session *s = p->session;
    WT_SESSION *ws = s->session;
    int ret;

    /* A second search would take another snapshot. */
    ASSERT(s->reading == WT_READS_IN_TRANSACTION || (p == &s->twin) == s->has_delivered);
    ret = step(p->at, how, key);
    /* Its cache is full of old versions: it wants this snapshot to end. */
    for (int n = 0; ret == WT_ROLLBACK && !s->has_delivered && n < CONFLICT_RETRIES; n++) {
        end_snapshot(s);
        ret = s->reading == WT_READS_ONCE ? 0 : ws->begin_transaction(ws, NULL);
        if (ret == 0)
            ret = step(p->at, how, key);
    }
    if (ret != 0)
        return ret == WT_NOTFOUND ? ST_NOTFOUND : wt_error(s->damage, ret, "read", err);
    load(p);
    return ST_OK;
}
