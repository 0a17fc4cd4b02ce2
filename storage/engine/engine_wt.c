/* The engine on WiredTiger (3.2.1). Its traps, and what guards against each:
 *   - default isolation is read-committed: every session here is opened with isolation=snapshot;
 *   - a mixed transaction of the logged and the unlogged table is torn by a crash: engine.h says so;
 *   - verify, salvage, alter and checkpoints of one table tear transactions: only alter is
 *     called, once, with all writers paused after a checkpoint;
 *   - lookaside and overflow items trigger its checkpoint bugs: snapshots are short, and values never
 *     overflow (leaf_value_max), nor do keys below a tenth of an internal page;
 *   - recovery truncates a damaged log and reports success: engine_wt_check.h runs before it;
 *   - it dumps a damaged page, rows included, through its event handler: see is_page_dump;
 *   - the commit that fills a log file syncs the next file: engine_wt_files.c syncs both;
 *   - its group commit is slow with many sync committers: the floor above has one log writer. */
#include "storage/engine/engine.h"

#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include <wiredtiger.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/version.h"
#include "storage/engine/engine_cache.h"
#include "storage/engine/engine_int.h"
#include "storage/engine/engine_warm.h"
#include "storage/engine/engine_wt_cache.h"
#include "storage/engine/engine_wt_check.h"
#include "storage/engine/engine_wt_compressor.h"
#include "storage/engine/engine_wt_encryptor.h"
#include "storage/engine/engine_wt_files.h"
#include "storage/engine/engine_wt_room.h"
#include "storage/engine/engine_wt_session.h"
#include "storage/engine/staged_store.h"
#include "storage/engine/store_directory.h"

enum {
    WRITERS_MAX = 24,      /* the most workers, and the other threads that commit */
    SESSIONS_INTERNAL = 64 /* the library's own, generously */
};
_Static_assert(ENGINE_SESSIONS_MAX == 64, "the free sessions of a pool are the bits of a word");

#define MIB ((uint64_t)1 << 20)

/* A running store switches to compression only if that pauses it briefly. */
#define SWITCH_CACHED_MAX (16 * MIB)
#define SWITCH_WAIT_NS    (250 * NS_PER_MS)

/* Values never become overflow items; keys do above 3 KiB, and then only as separators.
 * A page that has outgrown memory_page_max is written and split by whoever comes next, and a checkpoint keeps inserts out of the page that it
 * writes. Either takes up to 10 ms a MB, for which the commits of the whole node may wait. */
#define PAGES                                                                          \
    "leaf_page_max=16KB,leaf_key_max=16KB,leaf_value_max=64MB,internal_page_max=32KB," \
    "memory_page_max=1MB"
#define LOG_CONFIG "key_format=u,value_format=u," PAGES
/* Every release can open it. engine_wt_compressor.c adds compression later (E10). */
#define DATA_CONFIG "key_format=u,value_format=u,log=(enabled=false)," SMALL_BLOCKS "," PAGES

static const char *const configs[ENGINE_TABLES] = {LOG_CONFIG, DATA_CONFIG};
static const char data_file_uri[] = "file:data.wt";
static const char meta_uri[] = "table:meta"; /* what the store says of itself; logged */
static const char format_key[] = "format";
static const char cluster_key[] = "cluster";

/* The lowest free session goes first, so that few are ever opened and those stay warm. */
struct pool {
    _Atomic uint64_t free; /* bit i: sessions[i] is free */
    atomic_int waiting;
    pthread_mutex_t mu; /* for the wait only */
    pthread_cond_t freed;
    struct wt_session sessions[ENGINE_SESSIONS_MAX];
};

struct wt_engine {
    struct engine base;
    WT_EVENT_HANDLER events;
    struct logger *log; /* borrowed */
    int dir_fd;         /* holds the lock on the directory; -1: not open */
    WT_CONNECTION *conn;
    struct log_mark *mark;
    struct damage damage;
    struct page_compressor *compressor; /* owned by conn */
    bool is_compressing;                /* DATA; see engine_compress.h for the thread */
    bool is_refused;                    /* by the check before recovery */
    struct pool readers;                /* one for each open cursor */
    struct pool
        writers; /* for commits, which wait for nothing: a thread with a cursor open can commit */
    pthread_mutex_t upkeep_mu; /* guards upkeep: opening and checkpoints */
    WT_SESSION *upkeep;
    struct wt_room room;
    atomic_bool in_checkpoint;
    atomic_bool has_written_data; /* since it was opened */
    atomic_ullong syncs, checkpoints;
};

static struct wt_engine *wt(struct engine *e)
{
    return (struct wt_engine *)e; /* base is the first member */
}

static enum status wt_raise(struct wt_engine *e, int ret, const char *what, struct err *err)
{
    return wt_error(&e->damage, ret, what, err);
}

/* -- sessions -- */

static uint64_t pool_mask(unsigned n)
{
    return n == ENGINE_SESSIONS_MAX ? UINT64_MAX : (UINT64_C(1) << n) - 1;
}

static void pool_init(struct pool *p, unsigned n)
{
    pthread_mutex_init(&p->mu, NULL);
    pthread_cond_init(&p->freed, NULL);
    atomic_init(&p->free, pool_mask(n));
}

static void pool_fini(struct pool *p)
{
    pthread_mutex_destroy(&p->mu);
    pthread_cond_destroy(&p->freed);
}

/* Counting oneself before looking again, and giving before counting the waiters, cannot miss each other. */
static void pool_wait(struct pool *p)
{
    pthread_mutex_lock(&p->mu);
    atomic_fetch_add(&p->waiting, 1);
    while (atomic_load(&p->free) == 0)
        pthread_cond_wait(&p->freed, &p->mu);
    atomic_fetch_sub(&p->waiting, 1);
    pthread_mutex_unlock(&p->mu);
}

static struct wt_session *pool_take(struct pool *p)
{
    uint64_t set = atomic_load_explicit(&p->free, memory_order_relaxed);

    for (;;) {
        if (set == 0) {
            pool_wait(p);
            set = atomic_load_explicit(&p->free, memory_order_relaxed);
        } else if (atomic_compare_exchange_weak_explicit(&p->free, &set, set & (set - 1),
                                                         memory_order_acquire,
                                                         memory_order_relaxed)) {
            return &p->sessions[__builtin_ctzll(set)];
        }
    }
}

static void pool_give(struct pool *p, struct wt_session *s)
{
    atomic_fetch_or(&p->free, UINT64_C(1) << (s - p->sessions));
    if (atomic_load(&p->waiting) > 0) {
        pthread_mutex_lock(&p->mu);
        pthread_cond_signal(&p->freed);
        pthread_mutex_unlock(&p->mu);
    }
}

static enum status open_session(struct wt_engine *e, WT_SESSION **out, struct err *err)
{
    int ret = e->conn->open_session(e->conn, NULL, "isolation=snapshot", out);

    return ret == 0 ? ST_OK : wt_raise(e, ret, "open session", err);
}

static enum status ready(struct wt_engine *e, struct wt_session *s, struct err *err)
{
    enum status st = ST_OK;
    int ret;

    s->engine = &e->base;
    s->damage = &e->damage;
    if (s->session == NULL)
        TRY(open_session(e, &s->session, err));
    for (int t = 0; t < ENGINE_TABLES; t++) {
        if (s->tables[t] != NULL)
            continue;
        ret = s->session->open_cursor(s->session, wt_table_uris[t], NULL, NULL, &s->tables[t]);
        if (ret != 0)
            return wt_raise(e, ret, wt_table_uris[t], err);
    }
out:
    return st;
}

static enum status wt_apply(struct engine *base, const struct engine_batch *batch,
                            enum engine_sync sync, struct err *err)
{
    struct wt_engine *e = wt(base);
    struct wt_session *s;
    const struct wt_shared shared = {e->room.cache_bytes, &e->in_checkpoint, &e->upkeep_mu};
    bool syncs = sync == ENGINE_SYNC && !FAULT(base->faults, "engine.nosync");
    enum status st;

    if (batch->touches[ENGINE_DATA]) {
        atomic_store_explicit(&e->has_written_data, true, memory_order_relaxed);
        wt_make_room(&e->room, e->readers.sessions, &e->in_checkpoint);
    }
    s = pool_take(&e->writers);
    TRY(ready(e, s, err));
    if (batch->ops.len > 0)
        TRY(wt_session_commit(s, &shared, batch, syncs, err));
    if (syncs &&
        !batch->touches[ENGINE_LOG]) { /* nothing of it is in the log; what came before is */
        int ret = s->session->log_flush(s->session, "sync=on");

        TRY(ret == 0 ? ST_OK : wt_raise(e, ret, "log flush", err));
    }
    if (sync == ENGINE_SYNC) {
        atomic_fetch_add_explicit(&e->syncs, 1, memory_order_relaxed);
        TRY(engine_fault(base, "engine.sync", EIO, err));
    }
out:
    pool_give(&e->writers, s);
    return st;
}

static enum status wt_truncate(struct engine *base, enum engine_table t, struct bytes from,
                               struct bytes to, struct err *err)
{
    struct wt_engine *e = wt(base);
    struct wt_session *s = pool_take(&e->writers);
    enum status st;

    TRY(ready(e, s, err));
    st = wt_session_truncate(s, t, from, to, err);
out:
    pool_give(&e->writers, s);
    return st;
}

/* -- reads -- */

static enum status open_reader(struct wt_engine *e, enum engine_table t, enum wt_reading how,
                               struct engine_cursor **out, struct err *err)
{
    struct wt_session *s = pool_take(&e->readers);
    enum status st = ready(e, s, err);

    if (st == ST_OK)
        st = wt_session_begin_read(s, t, how, out, err);
    if (st != ST_OK)
        pool_give(&e->readers, s);
    return st;
}

static enum status wt_cursor_open(struct engine *base, enum engine_table t,
                                  struct engine_cursor **out, struct err *err)
{
    return open_reader(wt(base), t, WT_READS_IN_TRANSACTION, out, err);
}

static enum status wt_cursor_open_once(struct engine *base, struct engine_cursor **out,
                                       struct err *err)
{
    return open_reader(wt(base), ENGINE_DATA, WT_READS_ONCE, out, err);
}

static void wt_cursor_close(struct engine_cursor *c)
{
    struct wt_session *s = wt_session_of(c);

    wt_session_end_read(s);
    pool_give(&wt(c->e)->readers, s);
}

static bool wt_is_warm(struct engine *base)
{
    struct wt_engine *e = wt(base);
    int64_t since = atomic_load_explicit(&e->room.cold_mono, memory_order_relaxed);

    return mono_now() - since >= ENGINE_COLD_MS * (int64_t)NS_PER_MS &&
           atomic_load_explicit(&e->readers.free, memory_order_relaxed) != 0;
}

/* -- the meta table -- */

/* Opens a cursor in a session of its own, so that a checkpoint does not delay the caller. */
static int meta_open(struct wt_engine *e, WT_SESSION **out_session, WT_CURSOR **out)
{
    int ret = e->conn->open_session(e->conn, NULL, "isolation=snapshot", out_session);

    return ret != 0 ? ret : (*out_session)->open_cursor(*out_session, meta_uri, NULL, NULL, out);
}

/* Closes the cursor too, and rolls back an open transaction. */
static void meta_close(WT_SESSION *ws)
{
    if (ws != NULL)
        (void)ws->close(ws, NULL); /* the caller has the result that counts */
}

static int meta_get(WT_CURSOR *meta, const char *name, struct buf *out)
{
    WT_ITEM key = wt_item(bytes_str(name)), value;
    int ret;

    meta->set_key(meta, &key);
    ret = meta->search(meta);
    if (ret == 0)
        ret = meta->get_value(meta, &value);
    if (ret == 0)
        buf_assign(out, bytes_of(value.data, value.size));
    return ret;
}

static int meta_put(WT_CURSOR *meta, const char *name, struct bytes bytes)
{
    WT_ITEM key = wt_item(bytes_str(name)), value = wt_item(bytes);

    meta->set_key(meta, &key);
    meta->set_value(meta, &value);
    return meta->insert(meta);
}

/* ST_NOTFOUND: the store has no format yet. */
static enum status wt_meta_read(struct engine *base, uint32_t *out_format, struct buf *out_row,
                                struct err *err)
{
    WT_SESSION *ws = NULL;
    WT_CURSOR *meta = NULL;
    struct buf format = {0};
    struct rd rd;
    enum status st = ST_OK;
    int ret = meta_open(wt(base), &ws, &meta);

    if (ret == 0)
        ret = meta_get(meta, format_key, &format);
    if (ret == 0) {
        ret = meta_get(meta, cluster_key, out_row);
        ret = ret == WT_NOTFOUND ? 0 : ret;
    }
    meta_close(ws);
    rd = rd_of(buf_bytes(&format));
    *out_format = rd_u32(&rd);
    if (ret != 0)
        st = ret == WT_NOTFOUND ? ST_NOTFOUND : wt_raise(wt(base), ret, "read format", err);
    else if (rd.bad || rd_left(&rd) != 0)
        st = err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
                     "the store's format version is not a number");
    buf_fini(&format);
    return st;
}

static enum status wt_meta_write(struct engine *base, uint32_t format, struct bytes row,
                                 struct err *err)
{
    WT_SESSION *ws = NULL;
    WT_CURSOR *meta = NULL;
    struct buf number = {0};
    int ret = meta_open(wt(base), &ws, &meta);

    buf_put_u32(&number, format);
    if (ret == 0)
        ret = ws->begin_transaction(ws, NULL);
    if (ret == 0)
        ret = meta_put(meta, format_key, buf_bytes(&number));
    if (ret == 0 && row.len > 0)
        ret = meta_put(meta, cluster_key, row);
    if (ret == 0)
        ret = ws->commit_transaction(ws, "sync=on");
    meta_close(ws);
    buf_fini(&number);
    return ret == 0 ? ST_OK : wt_raise(wt(base), ret, "write format", err);
}

/* -- upkeep -- */

static enum status wt_checkpoint(struct engine *base, struct err *err)
{
    struct wt_engine *e = wt(base);
    int ret;

    if (base->keys != NULL)
        data_keys_renew_if_due(base->keys, mono_now());
    pthread_mutex_lock(&e->upkeep_mu);
    atomic_store(&e->in_checkpoint, true);
    ret = e->upkeep->checkpoint(e->upkeep, NULL);
    atomic_store(&e->in_checkpoint, false);
    pthread_mutex_unlock(&e->upkeep_mu);
    if (ret != 0)
        return wt_raise(e, ret, "checkpoint", err);
    atomic_fetch_add_explicit(&e->checkpoints, 1, memory_order_relaxed);
    return ST_OK;
}

static void wt_sync_log_mark(struct engine *base)
{
    log_mark_sync(wt(base)->mark);
}

static void wt_stats(struct engine *base, struct engine_stats *out)
{
    struct wt_engine *e = wt(base);
    WT_CURSOR *c = e->room.statistics;

    out->syncs = atomic_load_explicit(&e->syncs, memory_order_relaxed);
    out->checkpoints = atomic_load_explicit(&e->checkpoints, memory_order_relaxed);
    pthread_mutex_lock(&e->room.mu);
    if (c->reset(c) == 0) { /* gathers anew */
        out->lookaside_inserts = wt_statistic(c, WT_STAT_CONN_CACHE_LOOKASIDE_INSERT);
        out->cache_bytes = wt_statistic(c, WT_STAT_CONN_CACHE_BYTES_INUSE);
        out->log_bytes = wt_statistic(c, WT_STAT_CONN_LOG_BYTES_WRITTEN);
        out->page_bytes = wt_statistic(c, WT_STAT_CONN_BLOCK_BYTE_WRITE);
    }
    pthread_mutex_unlock(&e->room.mu);
}

static struct cache_use wt_cache_use(struct engine *base)
{
    struct cache_use use;

    pthread_mutex_lock(&wt(base)->room.mu);
    use = cache_use_read(wt(base)->room.statistics);
    pthread_mutex_unlock(&wt(base)->room.mu);
    return use;
}

static bool wt_set_cache_goal(struct engine *base, uint64_t bytes)
{
    int ret;

    pthread_mutex_lock(&wt(base)->upkeep_mu);
    ret = cache_goal_set(wt(base)->conn, bytes);
    pthread_mutex_unlock(&wt(base)->upkeep_mu);
    return ret == 0;
}

static struct engine_file wt_file_size(struct engine *base, enum engine_table t)
{
    struct wt_engine *e = wt(base);
    struct engine_file file;

    pthread_mutex_lock(&e->room.mu);
    file = table_size_read(e->room.statistics->session, wt_table_uris[t]);
    pthread_mutex_unlock(&e->room.mu);
    return file;
}

/* 0 if it cannot be told. */
static uint64_t wt_reusable(struct engine *base)
{
    return wt_file_size(base, ENGINE_DATA).free_bytes;
}

/* The library's compaction takes no exclusive handle and checkpoints all tables together (E6). */
static enum status wt_compact(struct engine *base, enum engine_table t, struct err *err)
{
    struct wt_engine *e = wt(base);
    int ret;

    pthread_mutex_lock(&e->upkeep_mu);
    atomic_store(&e->in_checkpoint, true);
    ret = e->upkeep->compact(e->upkeep, wt_table_uris[t], "timeout=2");
    atomic_store(&e->in_checkpoint, false);
    pthread_mutex_unlock(&e->upkeep_mu);
    if (ret == 0 || ret == ETIMEDOUT || ret == EBUSY) /* EBUSY: the cache is under pressure */
        return ST_OK;
    return wt_raise(e, ret, "compact", err);
}

/* Takes all n sessions of a pool at once, and closes them. False: some were in use throughout the
 * wait. Taking them one by one could deadlock with a holder that waits for another thread. */
static bool pool_take_all(struct pool *p, unsigned n)
{
    int64_t deadline = mono_now() + SWITCH_WAIT_NS;

    for (;;) {
        uint64_t all = pool_mask(n);

        if (atomic_compare_exchange_strong(&p->free, &all, 0))
            break;
        if (mono_now() >= deadline)
            return false;
        mono_sleep_until(mono_now() + NS_PER_MS / 10);
    }
    for (struct wt_session *s = p->sessions; s < p->sessions + n; s++) {
        if (s->session != NULL)
            (void)s->session->close(s->session, NULL); /* it has no transaction */
        s->session = NULL;
        memset(s->tables, 0, sizeof s->tables);
        memset(s->seconds, 0, sizeof s->seconds);
    }
    return true;
}

static void pool_give_all(struct pool *p, unsigned n)
{
    for (unsigned i = 0; i < n; i++)
        pool_give(p, &p->sessions[i]);
}

/* The caller holds all sessions, so nothing changes between the checkpoint and the switch. */
static int switch_to_compression(struct wt_engine *e)
{
    int ret;

    pthread_mutex_lock(&e->upkeep_mu);
    ret = e->upkeep->checkpoint(e->upkeep, NULL);
    pthread_mutex_lock(&e->room.mu); /* wt_file_size opens the file */
    if (ret == 0)
        ret = page_compressor_use(e->upkeep, data_file_uri);
    pthread_mutex_unlock(&e->room.mu);
    pthread_mutex_unlock(&e->upkeep_mu);
    return ret;
}

static enum status wt_start_compressing(struct engine *base, enum page_codec codec, struct err *err)
{
    struct wt_engine *e = wt(base);
    struct engine_stats stats = {0};
    int ret = EBUSY;

    page_compressor_set_codec(e->compressor, codec);
    if (e->is_compressing)
        return ST_OK;
    wt_stats(base, &stats);
    if ((!atomic_load(&e->has_written_data) || stats.cache_bytes <= SWITCH_CACHED_MAX) &&
        pool_take_all(&e->readers, ENGINE_SESSIONS_MAX)) {
        if (pool_take_all(&e->writers, WRITERS_MAX)) {
            ret = switch_to_compression(e);
            pool_give_all(&e->writers, WRITERS_MAX);
        }
        pool_give_all(&e->readers, ENGINE_SESSIONS_MAX);
    }
    e->is_compressing = ret == 0;
    if (ret == EBUSY)
        return err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE, "the store is in use");
    return ret == 0 ? ST_OK : wt_raise(e, ret, "start compressing", err);
}

/* Closing the connection closes its sessions and cursors, and checkpoints unless it has panicked. */
static void wt_close(struct engine *base)
{
    struct wt_engine *e = wt(base);

    if (e->base.behind.is_incomplete) /* A2: it stays open, and is recovered as after a crash */
        return;
    if (e->base.reserve != NULL)
        reserve_wait(e->base.reserve, false);
    int ret = e->conn == NULL ? 0 : e->conn->close(e->conn, NULL);
    if (ret != 0)
        log_event(e->log, LOG_ERROR, "engine.close", "error=\"%s\"", wiredtiger_strerror(ret));
    log_mark_close(e->mark);
    data_keys_close(e->base.keys);
    reserve_close(e->base.reserve);
    if (e->dir_fd >= 0)
        (void)close(e->dir_fd); /* nothing was written through it */
    damage_fini(&e->damage);
    pool_fini(&e->readers);
    pool_fini(&e->writers);
    pthread_mutex_destroy(&e->upkeep_mu);
    pthread_mutex_destroy(&e->room.mu);
    free(e);
}

static const struct engine_ops wt_ops = {
    .close = wt_close,
    .apply = wt_apply,
    .truncate = wt_truncate,
    .cursor_open = wt_cursor_open,
    .cursor_open_once = wt_cursor_open_once,
    .cursor_close = wt_cursor_close,
    .move = wt_move,
    .open_twin = wt_open_twin,
    .write = wt_write,
    .checkpoint = wt_checkpoint,
    .sync_log_mark = wt_sync_log_mark,
    .meta_read = wt_meta_read,
    .meta_write = wt_meta_write,
    .stats = wt_stats,
    .reusable = wt_reusable,
    .file_size = wt_file_size,
    .compact = wt_compact,
    .start_compressing = wt_start_compressing,
    .cache_use = wt_cache_use,
    .set_cache_goal = wt_set_cache_goal,
    .is_warm = wt_is_warm,
};

/* -- opening -- */

static struct wt_engine *of_handler(WT_EVENT_HANDLER *h)
{
    return (struct wt_engine *)((char *)h - offsetof(struct wt_engine, events));
}

/* The dump of a damaged page comes as messages with "(chunk 1 of 4): " and its bytes in hex. */
static bool is_page_dump(const char *message)
{
    return strstr(message, "(chunk ") != NULL;
}

static int on_error(WT_EVENT_HANDLER *h, WT_SESSION *ws, int error, const char *message)
{
    struct wt_engine *e = of_handler(h);

    (void)ws;
    if (e->is_refused || is_page_dump(message))
        return 0; /* the library takes a refusal for a lock that another process holds */
    if (error == 0 || error == WT_ERROR) /* not a failed system call, nor the panic after one */
        damage_note(&e->damage, message, "a block fails its checksum or cannot be decoded");
    log_event(e->log, LOG_ERROR, "engine.wiredtiger", "error=%d message=\"%s\"", error, message);
    return 0;
}

static int on_message(WT_EVENT_HANDLER *h, WT_SESSION *ws, const char *message)
{
    (void)ws;
    if (!is_page_dump(message))
        log_event(of_handler(h)->log, LOG_DEBUG, "engine.wiredtiger", "message=\"%s\"", message);
    return 0;
}

static uint64_t log_file_bytes(const struct engine_options *o)
{
    return o->log_file_bytes != 0 ? o->log_file_bytes : 16 * MIB;
}

static enum status open_reserve(struct wt_engine *e, const struct engine_options *o,
                                struct err *err)
{
    uint64_t bytes = o->reserve_bytes;

    if (bytes == ENGINE_RESERVE_AUTO)
        bytes = e->room.cache_bytes / 4 * 3 + 4 * log_file_bytes(o);
    return reserve_open(o->dir, bytes, &e->base.reserve, err);
}

struct opening {
    struct wt_engine *engine;
    const struct engine_options *options;
    struct err *err;
    enum status status; /* of the check */
};

static bool check_before_recovery(void *arg)
{
    struct opening *opening = arg;
    struct wt_engine *e = opening->engine;
    struct store_check check = {.damage = &e->damage,
                                .mark = log_mark_read(e->mark),
                                .log_file_bytes = log_file_bytes(opening->options),
                                .log = e->log};

    opening->status = engine_wt_check(&check, opening->err);
    if (opening->status == ST_OK && e->base.keys != NULL) /* a refused store stays as it is */
        opening->status = data_keys_start(e->base.keys, e->dir_fd, e->base.reserve, opening->err);
    e->is_refused = opening->status != ST_OK;
    return !e->is_refused;
}

static enum status open_connection(struct wt_engine *e, const struct engine_options *o,
                                   struct err *err)
{
    struct opening opening = {.engine = e, .options = o, .err = err};
    const struct engine_wt_files env = {.dir_fd = e->dir_fd,
                                        .reserve = e->base.reserve,
                                        .mark = e->mark,
                                        .damage = &e->damage,
                                        .keys = e->base.keys,
                                        .read_mono = &e->room.cold_mono,
                                        .on_locked = check_before_recovery,
                                        .arg = &opening};
    char config[832], files[192];
    uint64_t log_file = log_file_bytes(o);
    int ret;

    if (e->room.cache_bytes < ENGINE_CACHE_MIB_MIN * MIB)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "a cache of %" PRIu64 " bytes is below the minimum of %d MiB",
                       e->room.cache_bytes, ENGINE_CACHE_MIB_MIN);
    engine_wt_files_config(&env, files, sizeof files);
    /* With method=none a sync commit writes to the kernel and stops there: what fault_nosync is for. Files of the log are
     * filled with zeros before they are used: a sync then writes data only, not the extents that it has filled. */
    ret = snprintf(config, sizeof config,
                   "create,config_base=false,cache_size=%" PRIu64 ",session_max=%d,"
                   "log=(enabled=true,archive=true,zero_fill=true,file_max=%" PRIu64 "),"
                   "transaction_sync=(enabled=false,method=%s),mmap=false,"
                   "eviction=(threads_min=1,threads_max=%d),eviction_dirty_target=%d,"
                   "eviction_dirty_trigger=%d,statistics=(fast),%s",
                   e->room.cache_bytes, ENGINE_SESSIONS_MAX + WRITERS_MAX + SESSIONS_INTERNAL,
                   log_file, o->fault_nosync ? "none" : "fsync", EVICTION_THREADS_MAX, DIRTY_TARGET,
                   DIRTY_TRIGGER, files);
    ASSERT(ret > 0 && (size_t)ret < sizeof config);
    ret = wiredtiger_open(o->dir, &e->events, config, &e->conn);
    if (opening.status != ST_OK)
        return opening.status;
    if (ret == EBUSY)
        return store_directory_in_use(o->dir, err);
    return ret == 0 ? ST_OK : wt_raise(e, ret, o->dir, err);
}

static enum status open_statistics(struct wt_engine *e, struct err *err)
{
    WT_SESSION *ws;
    enum status st;
    int ret;

    TRY(open_session(e, &ws, err));
    ret = ws->open_cursor(ws, "statistics:", NULL, "statistics=(fast)", &e->room.statistics);
    if (ret != 0)
        st = wt_raise(e, ret, "statistics", err);
out:
    return st;
}

static enum status check_format(uint32_t format, struct err *err)
{
    if (format >= ENGINE_FORMAT_OLDEST && format <= ENGINE_FORMAT_HEADS)
        return ST_OK;
    (void)err_set(err, ST_FATAL, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "the store has format %" PRIu32 ", but release %s supports formats %d to %d",
                  format, version_release(), ENGINE_FORMAT_OLDEST, ENGINE_FORMAT_HEADS);
    return err_hint(err, "Start the node with the release that last ran on this store.");
}

/* The format is written last: a store without it is one whose making was cut short, and is empty. */
static enum status open_tables(struct wt_engine *e, struct err *err)
{
    WT_SESSION *ws = e->upkeep;
    struct buf row = {0};
    uint32_t format = 0;
    enum status st;
    int ret = ws->create(ws, meta_uri, LOG_CONFIG);

    if (ret != 0)
        return wt_raise(e, ret, meta_uri, err);
    st = wt_meta_read(&e->base, &format, &row, err);
    buf_fini(&row);
    if (st != ST_NOTFOUND)
        return st == ST_OK ? check_format(format, err) : st;
    for (int t = 0; t < ENGINE_TABLES; t++) {
        ret = ws->create(ws, wt_table_uris[t], configs[t]);
        if (ret != 0)
            return wt_raise(e, ret, wt_table_uris[t], err);
    }
    return wt_meta_write(&e->base, ENGINE_FORMAT_BASE, bytes_of(NULL, 0), err);
}

/* This is early enough, because recovery does not open DATA. */
static enum status open_compressor(struct wt_engine *e, struct err *err)
{
    int ret = page_compressor_register(e->conn, &e->base, &e->compressor);

    if (ret == 0)
        ret = page_compressor_is_used(e->upkeep, data_file_uri, &e->is_compressing);
    return ret == 0 ? ST_OK : wt_raise(e, ret, wt_table_uris[ENGINE_DATA], err);
}

enum status engine_wt_open(const struct engine_options *opts, struct engine **out, struct err *err)
{
    enum status st;
    struct wt_engine *e = xcalloc(1, sizeof *e);

    engine_init(&e->base);
    e->dir_fd = -1;
    e->base.ops = &wt_ops;
    e->base.faults = opts->faults;
    e->mark = log_mark_new(opts->dir, opts->log);
    damage_init(&e->damage, opts->dir, opts->node);
    e->log = opts->log;
    e->room.cache_bytes = opts->cache_bytes != 0 ? opts->cache_bytes : 64 * MIB;
    e->events.handle_error = on_error;
    e->events.handle_message = on_message;
    pool_init(&e->readers, ENGINE_SESSIONS_MAX);
    pool_init(&e->writers, WRITERS_MAX);
    pthread_mutex_init(&e->upkeep_mu, NULL);
    pthread_mutex_init(&e->room.mu, NULL);
    TRY(store_directory_lock(opts->dir, &e->dir_fd, err));
    TRY(staged_store_settle(opts->dir, opts->faults, err));
    TRY(open_reserve(e, opts, err));
    TRY(encryptor_open_keys(opts, &e->base.keys, err));
    TRY(open_connection(e, opts, err));
    TRY(open_session(e, &e->upkeep, err));
    TRY(open_statistics(e, err));
    TRY(open_tables(e, err));
    TRY(open_compressor(e, err));
    TRY(ready(e, &e->readers.sessions[0], err)); /* reports a missing table before the first read */
    TRY(log_mark_open(e->mark, e->base.reserve, err));
    reserve_wait(e->base.reserve, true); /* nobody is helped by an engine that has given up */
    e->base.log_files = log_files_on_disk(&e->base, e->dir_fd, &e->damage, opts->fault_nosync);
    *out = &e->base;
out:
    if (st != ST_OK)
        wt_close(&e->base);
    return st;
}
