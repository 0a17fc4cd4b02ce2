/*
 * Writes that went ahead of their commit, on two replicas, against what the log says.
 *
 * Random schedules of small commits, parts of large transactions (late doubles, too), commits over several groups that are decided later, moves,
 * collection, crashes back to a checkpoint, and snapshots that are read while the source goes on. Whatever is read between horizon and safe time
 * must be what the log up to the replica's slot has made of it.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/rng.h"
#include "storage/engine/engine_int.h"
#include "storage/engine/engine_mem.h"
#include "storage/mvcc/mvcc.h"
#include "storage/mvcc/mvcc_layout.h"
#include "storage/snapshot/snapshot.h"
#include "storage/tablet/tablet_int.h"
#include "tests/unit/storage/raise.h"

enum { KEYS = 6, TXNS = 4, LOG_MAX = 400, SEEDS = 400, STEPS = 160, REPLICAS = 2 };

/* A key's value since a slot. */
struct fact {
    slot_no slot;
    tstamp ts;
    int key;
    uint64_t value; /* 0: deleted */
};

struct large {
    bool used, prepared;
    struct txn_id id;
    int keys[KEYS], n_keys, n_sent; /* ascending */
    uint64_t values[KEYS];
    uint32_t last, count;
    tstamp ts; /* prepared */
};

struct replica {
    struct engine_ops ops; /* of its engine, with watch_commit() */
    bool has_heads;
    struct memdisk *disk;
    struct engine *e;
    struct tablet *t;
};

struct world {
    struct rng rng;
    struct arena mem;
    struct replica r[REPLICAS];
    struct bytes log[LOG_MAX];
    slot_no n_log;
    struct fact facts[LOG_MAX * KEYS];
    size_t n_facts;
    struct large txns[TXNS];
    tstamp ts;
    uint64_t n_values;
    uint32_t n_ids;
    struct record last_part;        /* for a late double */
    struct snapshot_reader *reader; /* of r[0], into r[1] */
    struct snapshot_install *install;
};

static const struct engine_ops *real_ops;

/* PK3: while a tablet has intents to resolve, versions are committed only under its write_mu. */
static enum status watch_commit(struct engine *e, const struct engine_batch *batch,
                                enum engine_sync sync, struct err *err)
{
    struct tablet *t = ((const struct replica *)e->ops)->t;
    struct rd ops = rd_of(buf_bytes(&batch->ops));
    struct engine_op op;

    while (engine_op_next(&ops, &op))
        if (op.edit != NULL && !op.removes && tablet_usable(t) && atomic_load(&t->n_unmoved) > 0)
            assert_int_not_equal(pthread_mutex_trylock(&t->write_mu), 0);
    return real_ops->apply(e, batch, sync, err);
}

static void open_replica(struct replica *r)
{
    r->e = engine_mem_open(r->disk, NULL);
    real_ops = r->e->ops;
    r->ops = *real_ops;
    r->ops.apply = watch_commit;
    r->e->ops = &r->ops;
    if (r->has_heads)
        assert_int_equal(mvcc_enable_heads(r->e, NULL), ST_OK);
    assert_int_equal(tablet_open(r->e, 1, &r->t, NULL), ST_OK);
}

static void close_replica(struct replica *r)
{
    tablet_close(r->t);
    engine_close(r->e);
}

static struct bytes key_of(struct world *w, int key)
{
    char text[2] = {(char)('a' + key), 0};

    return arena_copy(&w->mem, bytes_of(text, 1));
}

static void log_record(struct world *w, struct record *rec)
{
    struct buf body = {0}, batch = {0};

    rec->ts = ++w->ts;
    rec->until = TSTAMP_MAX;
    record_encode(&body, rec);
    record_batch_begin(&batch, 1);
    record_batch_add(&batch, buf_bytes(&body));
    assert_true(w->n_log < LOG_MAX);
    w->log[w->n_log++] = arena_copy(&w->mem, buf_bytes(&batch));
    buf_fini(&body);
    buf_fini(&batch);
}

static void note(struct world *w, tstamp ts, int key, uint64_t value)
{
    w->facts[w->n_facts++] = (struct fact){w->n_log, ts, key, value};
}

static bool is_locked(const struct world *w, int key)
{
    for (int i = 0; i < TXNS; i++)
        for (int k = 0; w->txns[i].used && k < w->txns[i].n_keys; k++)
            if (w->txns[i].keys[k] == key)
                return true;
    return false;
}

static uint64_t any_value(struct world *w)
{
    return rng_chance(&w->rng, 0.3) ? 0 : ++w->n_values;
}

static struct record_write write_of(struct world *w, int key, uint64_t value)
{
    return (struct record_write){
        .key = key_of(w, key),
        .value = arena_copy(&w->mem, bytes_of(&value, value == 0 ? 0 : sizeof value)),
        .tombstone = value == 0};
}

static struct txn_id new_id(struct world *w)
{
    return (struct txn_id){w->ts, 1, ++w->n_ids};
}

static void small_commit(struct world *w)
{
    int key = (int)rng_below(&w->rng, KEYS);
    uint64_t value = any_value(w);
    struct record_write write = write_of(w, key, value);
    struct record rec = {.kind = RECORD_COMMIT, .id = new_id(w), .writes = &write, .n_writes = 1};

    if (is_locked(w, key))
        return;
    log_record(w, &rec);
    note(w, rec.ts, key, value);
}

static void begin_large(struct world *w, struct large *x)
{
    struct large fresh = {.used = true, .id = new_id(w)};

    for (int key = 0; key < KEYS; key++) {
        if (is_locked(w, key) || rng_chance(&w->rng, 0.4))
            continue;
        fresh.values[fresh.n_keys] = any_value(w);
        fresh.keys[fresh.n_keys++] = key;
    }
    if (fresh.n_keys > 0)
        *x = fresh;
}

static void send_part(struct world *w, struct large *x)
{
    int n = 1 + (int)rng_below(&w->rng, (uint64_t)(x->n_keys - x->n_sent));
    struct record_write *writes = arena_alloc(&w->mem, (size_t)n * sizeof *writes);
    struct record rec = {
        .kind = RECORD_INTENTS, .id = x->id, .writes = writes, .n_writes = (size_t)n};

    for (int i = 0; i < n; i++)
        writes[i] = write_of(w, x->keys[x->n_sent + i], x->values[x->n_sent + i]);
    x->last += 1 + (uint32_t)rng_below(&w->rng, 2); /* numbers between went to other groups */
    x->count++;
    x->n_sent += n;
    rec.number = x->last;
    if (x->last % 2 == 0) {
        struct buf compressed = {0};

        (void)record_compress(&compressed, writes, (size_t)n); /* either form is valid */
        rec.compressed = arena_copy(&w->mem, buf_bytes(&compressed));
        buf_fini(&compressed);
    }
    log_record(w, &rec);
    w->last_part = rec;
}

/* At a timestamp that others have passed, if other groups took part. */
static void end_large(struct world *w, struct large *x)
{
    struct record rec = {.id = x->id, .ahead = {x->id, x->last, x->count}};
    struct buf anchors = {0};
    struct bytes key = key_of(w, x->keys[0]);
    double how = rng_unit(&w->rng);
    tstamp s = 0;

    record_put_anchors(&anchors, &key, 1);
    rec.anchors = arena_copy(&w->mem, buf_bytes(&anchors));
    buf_fini(&anchors);
    if (x->prepared) {
        s = how < 0.3 ? 0 : x->ts + (tstamp)rng_below(&w->rng, (uint64_t)(w->ts - x->ts + 2));
        rec = (struct record){.kind = RECORD_DECIDE, .id = x->id, .since = 1, .ts_arg = s};
        log_record(w, &rec);
    } else if (how < 0.4) {
        rec.kind = RECORD_PREPARE;
        rec.since = 1;
        log_record(w, &rec);
        x->prepared = true;
        x->ts = rec.ts;
        return;
    } else if (how < 0.6) {
        rec.kind = RECORD_FORGO;
        log_record(w, &rec);
    } else {
        rec.kind = RECORD_COMMIT;
        log_record(w, &rec);
        s = rec.ts;
    }
    for (int i = 0; s != 0 && i < x->n_keys; i++)
        note(w, s, x->keys[i], x->values[i]);
    x->used = false;
}

static void step_large(struct world *w)
{
    struct large *x = &w->txns[rng_below(&w->rng, TXNS)];

    if (!x->used)
        begin_large(w, x);
    else if (x->n_sent < x->n_keys)
        send_part(w, x);
    else
        end_large(w, x);
}

/* A message that was sent twice: its transaction is over, or has that part already. */
static void late_double(struct world *w)
{
    struct record rec = w->last_part, drop = {.kind = RECORD_FORGO, .id = w->last_part.id};
    bool open = false;

    if (rec.n_writes == 0)
        return;
    for (int i = 0; i < TXNS; i++)
        open |= w->txns[i].used && w->txns[i].id.counter == rec.id.counter;
    log_record(w, &rec);
    if (!open)
        log_record(w, &drop);
}

/* What a replica does by itself. */

static void apply_some(struct world *w, struct replica *r)
{
    slot_no from = tablet_applied(r->t), n = 1 + rng_below(&w->rng, 6);

    n = from + n > w->n_log ? w->n_log - from : n;
    if (n > 0)
        assert_int_equal(tablet_apply(r->t, from + 1, &w->log[from], n, NULL), ST_OK);
}

static void collect_some(struct world *w, struct replica *r)
{
    tstamp horizon = 1 + (tstamp)rng_below(&w->rng, (uint64_t)tablet_safe_ts(r->t) + 1);
    struct tablet_collect how = {0};
    struct bytes resume;
    uint64_t removed;
    bool done;

    horizon = horizon >= tablet_unmoved_ts(r->t) ? tablet_unmoved_ts(r->t) - 1 : horizon;
    horizon = horizon > tablet_safe_ts(r->t) ? tablet_safe_ts(r->t) : horizon;
    if (horizon <= tablet_horizon(r->t))
        return;
    assert_int_equal(raise_horizon(r->t, horizon), ST_OK);
    how.horizon = horizon;
    assert_int_equal(tablet_collect(r->t, &how, &w->mem, &done, &resume, &removed, NULL), ST_OK);
}

static void read_one(struct world *w, struct replica *r)
{
    tstamp low = tablet_horizon(r->t), high = tablet_safe_ts(r->t), ts = 0, t;
    int key = (int)rng_below(&w->rng, KEYS);
    struct bytes k = key_of(w, key), end = bytes_of(NULL, 0), value = {0};
    uint64_t want = 0, got = 0;
    tstamp best = 0;
    enum status st;

    if (high < low || high == 0)
        return;
    t = low + (tstamp)rng_below(&w->rng, (uint64_t)(high - low + 1));
    if (rng_chance(&w->rng, 0.5))
        assert_int_equal(tablet_expose_key(r->t, t, k, NULL), ST_OK);
    else
        assert_int_equal(tablet_expose(r->t, t, false, &k, &end, &w->mem, NULL), ST_OK);
    assert_true(end.len == 0 || bytes_cmp(k, end) < 0);
    st = mvcc_get(r->e, k, t, &w->mem, &value, &ts, NULL, NULL);
    if (st == ST_OK)
        memcpy(&got, value.ptr, sizeof got);
    for (size_t i = 0; i < w->n_facts; i++) {
        const struct fact *f = &w->facts[i];

        if (f->slot <= tablet_applied(r->t) && f->key == key && f->ts <= t && f->ts > best) {
            best = f->ts;
            want = f->value;
        }
    }
    assert_int_equal(got, want);
}

static void step_snapshot(struct world *w)
{
    static const struct snapshot_limits small = {.max_bytes = 60, .max_rows = 2, .max_ns = -1};
    struct snapshot_chunk c;
    bool finished = false;

    if (w->reader == NULL) {
        if (tablet_applied(w->r[0].t) <= tablet_applied(w->r[1].t))
            return;
        w->reader = snapshot_take(w->r[0].t, (struct ballot){1, 1}, bytes_str("c"));
        assert_int_equal(
            snapshot_begin(w->r[1].t, snapshot_reader_head(w->reader), &w->install, NULL), ST_OK);
        return;
    }
    assert_int_equal(snapshot_read(w->reader, snapshot_next(w->install), &small, &c, NULL), ST_OK);
    assert_int_equal(snapshot_put(w->install, &c, &finished, NULL), ST_OK);
    if (!finished)
        return;
    snapshot_install_free(w->install);
    snapshot_reader_free(w->reader);
    w->reader = NULL;
    assert_int_equal(engine_checkpoint(w->r[1].e, NULL), ST_OK);
}

static void step(struct world *w)
{
    int which = w->reader == NULL ? (int)rng_below(&w->rng, REPLICAS) : 0;
    struct replica *r = &w->r[which];
    uint64_t what = rng_below(&w->rng, 100);
    bool more;

    if (what < 14) {
        small_commit(w);
    } else if (what < 36) {
        step_large(w);
    } else if (what < 39) {
        late_double(w);
    } else if (what < 55) {
        apply_some(w, r);
    } else if (what < 65) {
        assert_int_equal(tablet_move(r->t, 1, &more, NULL), ST_OK);
    } else if (what < 70) {
        collect_some(w, r);
    } else if (what < 74) {
        assert_int_equal(engine_checkpoint(r->e, NULL), ST_OK);
    } else if (what < 76 && w->reader == NULL) {
        tablet_close(r->t);
        memdisk_crash(r->disk);
        engine_close(r->e);
        open_replica(r);
    } else if (what < 80 || w->reader != NULL) {
        step_snapshot(w);
    }
    if (tablet_usable(r->t))
        read_one(w, r);
}

/* In the end nothing is left of what is over, on either replica. */
static void finish(struct world *w)
{
    bool more = true;

    while (w->reader != NULL)
        step_snapshot(w);
    for (int i = 0; i < TXNS; i++)
        while (w->txns[i].used) {
            if (w->txns[i].n_sent < w->txns[i].n_keys)
                send_part(w, &w->txns[i]);
            else
                end_large(w, &w->txns[i]);
        }
    for (int i = 0; i < REPLICAS; i++) {
        while (tablet_applied(w->r[i].t) < w->n_log)
            apply_some(w, &w->r[i]);
        do
            assert_int_equal(tablet_move(w->r[i].t, 2, &more, NULL), ST_OK);
        while (more);
        assert_false(tablet_has_intents(w->r[i].t));
        assert_int_equal(tablet_unmoved_ts(w->r[i].t), TSTAMP_MAX);
        for (int k = 0; k < 10; k++)
            read_one(w, &w->r[i]);
    }
}

static void replicas_read_what_the_log_says(void **state)
{
    static struct world w;

    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        memset(&w, 0, sizeof w);
        rng_seed(&w.rng, seed);
        arena_init(&w.mem, 0);
        w.ts = 100;
        for (int i = 0; i < REPLICAS; i++) {
            w.r[i].disk = memdisk_new(seed + (uint64_t)i);
            open_replica(&w.r[i]);
        }
        for (int i = 0; i < STEPS; i++) {
            struct replica *r = &w.r[(i + seed) % REPLICAS];

            if (i == (int)(seed * 37 % STEPS) || i == (int)(seed * 101 % STEPS)) {
                r->has_heads = true;
                assert_int_equal(mvcc_enable_heads(r->e, NULL), ST_OK);
            }
            step(&w);
        }
        finish(&w);
        for (int i = 0; i < REPLICAS; i++) {
            close_replica(&w.r[i]);
            memdisk_free(w.r[i].disk);
        }
        arena_fini(&w.mem);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(replicas_read_what_the_log_says)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
