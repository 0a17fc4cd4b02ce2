#include "storage/upkeep.h"

#include <pthread.h>
#include <stdlib.h>
#include <time.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/cond.h"
#include "base/mutant.h"
#include "storage/group/group_erase.h"
#include "storage/group/group_int.h"
#include "storage/mvcc/mvcc_changes.h"
#include "storage/mvcc/mvcc_dead.h"
#include "storage/mvcc/mvcc_keep.h"
#include "storage/protected_history.h"
#include "storage/reclaim.h"
#include "storage/size_walker.h"
#include "storage/store_int.h"

enum {
    TICK_NS = 1 * NS_PER_S,
    COLLECT_PAUSE_NS = 10 * NS_PER_MS, /* between slices */
    COLLECT_VERSIONS = 2048,           /* looked at in a slice */
    LOW_DISK_VERSIONS = 256,           /* likewise, between two checkpoints on a full disk */
    ROOM_CHECKPOINTS = 2,              /* behind so many what was removed is free */
    SPACING = 10,                  /* costly checkpoints are so many times their CPU time apart, */
    SPACING_MAX = 10,              /* but at most so many intervals, or times the log's limit */
    PHASES = 5,                    /* of the time between two checkpoints */
    KEEP_BYTES = 64 * 1024 * 1024, /* of the log's end are enough, however few slots that is */
    TAIL_QUIET_S = 30              /* without writes, after which the log's end is not kept */
};

/* Of one group; the thread's, but the first three are guarded by checkpoint_mu. */
struct maintenance {
    slot_no applied; /* when the present checkpoint began */
    slot_no before;  /* applied when the checkpoint before the last one began */
    slot_no last;    /* applied when the last one began */
    slot_no dropped;
    slot_no overdue; /* should have gone, when last looked, whoever is absent */
    bool too_long;
    bool ending,
        ended;      /* the group was over when the present checkpoint began, and a completed one */
    bool forgotten; /* then: its log is gone */
    struct log_marks marks;
    struct log_tail tail;
    bool frees_tail; /* the released tail is yet to be dropped */
    /* Removal of old versions. */
    bool collecting;
    struct horizons *pass; /* owned; of this pass, or of the last one */
    struct horizons *done; /* owned; of the last one that was finished since the start */
    struct horizons *idle; /* owned; up to these nothing here has died. NULL: not known */
    struct buf
        end; /* owned; up to here the tablet's keys went when last looked; empty: to the last one, or nobody has looked */
    size_t at_piece;   /* of `pass` */
    struct buf resume; /* where the next slice begins in it; empty: at its start */
    struct arena dead_mem;
    struct key_span *dead; /* ranges that go first, and then for good */
    size_t n_dead, at_dead;
    uint64_t writes_seen, epoch_seen;
    tstamp last_write_ts; /* nothing newer was written */
};

struct upkeep {
    struct store *store; /* borrowed */
    pthread_t thread;
    bool started;
    pthread_mutex_t mu; /* lock 6: stop, told */
    pthread_cond_t cond;
    bool stop;
    pthread_mutex_t checkpoint_mu; /* lock 5: one checkpoint at a time, and the next three */
    int64_t checkpoint_mono;       /* when the last one ended */
    uint64_t checkpoint_log_bytes; /* engine_stats.log_bytes then */
    int64_t checkpoint_cpu_ns;     /* that it took */
    /* Checkpoints that were begun, and how many there must be so that what was removed is free. */
    _Atomic uint64_t begun, wanted;
    _Atomic bool hurries; /* the next one is due at once */
    _Atomic bool called;  /* upkeep_call */
    /* How large its tablet is is being found out, or was last. NULL: the first comes next. */
    struct size_walker walker;
    struct group_scan scan;
    struct compactor compactor;
    struct arena keeps_mem;
    struct keeps keeps; /* how long histories are, when last looked; at NULL: not known */
    int64_t keeps_mono;
    tstamp keeps_ts; /* what they were after that is not known */
    struct arena told_mem;
    struct keeps told;            /* upkeep_tell_histories */
    tstamp told_ts;               /* 0: the rows here count */
    _Atomic int64_t protected_ts; /* store_protect_history */
    _Atomic bool awaits_holds;    /* it was given 0: only the histories that it is told count */
    bool overrides_protection;    /* the disk is low, and that was logged */
    struct buf trim_resume;       /* the progress through the change index */
};

static struct group *next_group(const struct upkeep *u, const struct group *g)
{
    return registry_next(u->store->groups, g);
}

struct upkeep *upkeep_new(struct store *s)
{
    struct upkeep *u = xcalloc(1, sizeof *u);

    u->store = s;
    u->protected_ts = TSTAMP_MAX;
    arena_init(&u->keeps_mem, 0);
    arena_init(&u->told_mem, 0);
    u->checkpoint_mono = store_mono(s);
    pthread_mutex_init(&u->mu, NULL);
    pthread_mutex_init(&u->checkpoint_mu, NULL);
    cond_init_monotonic(&u->cond);
    return u;
}

/* Checkpoints and the head of the log. */

static enum status checkpoint_locked(struct upkeep *u, struct err *err)
{
    struct store *s = u->store;
    size_t n = registry_count(s->groups); /* of a group that comes now nothing is known */
    struct group *g = NULL;
    struct engine_stats stats;
    int64_t began = store_mono(s), cpu_before = thread_cpu_ns();
    enum status st;

    atomic_fetch_add(&u->begun, 1);
    /* Read before: the checkpoint holds at least that. */
    for (size_t i = 0; i < n; i++) {
        g = next_group(u, g);
        g->maintenance->ending = atomic_load(&g->over);
        g->maintenance->applied = tablet_applied(g->tablet);
    }
    engine_stats(s->engine, &stats);
    TRY(engine_checkpoint(s->engine, err));
    g = NULL;
    for (size_t i = 0; i < n; i++) {
        g = next_group(u, g);
        g->maintenance->before = g->maintenance->last;
        g->maintenance->last = g->maintenance->applied;
        g->maintenance->ended = g->maintenance->ending;
        /* For Paxos, when the group is awake: its next heartbeat or ack says so. */
        atomic_store(&g->checkpointed, g->maintenance->applied);
        if (tablet_range(g->tablet)->frozen != 0)
            worker_call(s->worker, g);
    }
    u->checkpoint_mono = store_mono(s);
    u->checkpoint_log_bytes = stats.log_bytes;
    u->checkpoint_cpu_ns = thread_cpu_ns() - cpu_before;
    metric_add(s->m.checkpoints, 1);
    metric_add(s->m.checkpoint_ns, u->checkpoint_mono - began);
out:
    if (st != ST_OK)
        atomic_fetch_sub(&u->begun, 1);
    return st;
}

enum status upkeep_checkpoint(struct upkeep *u, struct err *err)
{
    enum status st;

    pthread_mutex_lock(&u->checkpoint_mu);
    st = checkpoint_locked(u, err);
    pthread_mutex_unlock(&u->checkpoint_mu);
    return st;
}

/* What the store does about an error of work that can be tried again later. A checkpoint that was written says that there is room for
 * rows as well: a follower that says it has none is sent nothing, and so would never find out by applying. */
static void judge(struct upkeep *u, enum status st, const struct err *err)
{
    if (st == ST_OK) {
        store_set_full(u->store, STORE_FULL_CHECKPOINT, NULL);
        store_set_full(u->store, STORE_FULL_APPLY, NULL);
    } else if (store_is_disk_full(st, err)) {
        store_set_full(u->store, STORE_FULL_CHECKPOINT, err);
    } else if (st != ST_RETRY) {
        store_fatal(u->store, err);
    }
}

static bool anything_new(struct upkeep *u)
{
    bool is = atomic_load(&u->begun) < atomic_load(&u->wanted);

    pthread_mutex_lock(&u->checkpoint_mu);
    for (struct group *g = NULL; !is && (g = next_group(u, g)) != NULL;)
        is = tablet_applied(g->tablet) > g->maintenance->last;
    pthread_mutex_unlock(&u->checkpoint_mu);
    return is;
}

/* E9. Follows a periodic checkpoint, so an idle store never gets here. */
static void compact_files(struct upkeep *u)
{
    bool more = false;
    enum status st;
    struct err err;

    if (!store_has_reserve(u->store))
        return; /* a low disk is no obstacle, because pages move within their file */
    pthread_mutex_lock(&u->checkpoint_mu);
    st = compactor_run(&u->compactor, u->store->engine, u->store->o.log, &more, &err);
    pthread_mutex_unlock(&u->checkpoint_mu);
    if (st != ST_OK)
        judge(u, st, &err);
    if (more && atomic_load(&u->wanted) <= atomic_load(&u->begun))
        atomic_store(&u->wanted, atomic_load(&u->begun) + 1);
}

/* A checkpoint rewrites every page that was changed. Under scattered writes that is most of the
 * cache, however soon after the last one it comes. */
static bool is_too_soon_locked(const struct upkeep *u, const struct engine_stats *stats)
{
    const struct store_options *o = &u->store->o;
    int64_t passed = store_mono(u->store) - u->checkpoint_mono;

    return u->store->spaces_checkpoints && passed < SPACING * u->checkpoint_cpu_ns &&
           passed < SPACING_MAX * o->checkpoint_interval_ns &&
           stats->log_bytes - u->checkpoint_log_bytes < SPACING_MAX * o->checkpoint_log_bytes;
}

static void checkpoint_if_due(struct upkeep *u)
{
    const struct store_options *o = &u->store->o;
    struct engine_stats stats;
    enum status st = ST_OK;
    struct err err;
    bool by_time, by_bytes, was_full = !store_has_reserve(u->store);
    bool hurries = atomic_exchange(&u->hurries, false);
    bool gives_room = engine_is_spent(u->store->engine); /* files of the engine's log can go */

    if (!was_full && !anything_new(u)) /* asked first: an engine's statistics are not free */
        return;
    engine_stats(u->store->engine, &stats);
    pthread_mutex_lock(&u->checkpoint_mu);
    by_time = store_mono(u->store) - u->checkpoint_mono >= o->checkpoint_interval_ns;
    by_bytes = stats.log_bytes - u->checkpoint_log_bytes >= o->checkpoint_log_bytes;
    if (is_too_soon_locked(u, &stats))
        by_time = by_bytes = false;
    by_time |= gives_room || hurries || store_read_only(u->store); /* frees what was removed */
    if (by_time || by_bytes || was_full)
        st = checkpoint_locked(u, &err);
    pthread_mutex_unlock(&u->checkpoint_mu);
    if (by_time || by_bytes || was_full)
        judge(u, st, &err);
    if (by_time && !hurries && st == ST_OK)
        compact_files(u);
}

static slot_no least(slot_no a, slot_no b)
{
    return a < b ? a : b;
}

static slot_no most(slot_no a, slot_no b)
{
    return a > b ? a : b;
}

/* The log is not kept for anybody's sake up to here: whoever lacks that gets a snapshot. */
static slot_no lag_bound(struct upkeep *u, struct group *g, struct maintenance *c)
{
    const struct store_options *o = &u->store->o;
    slot_no last = atomic_load(&g->last);
    uint64_t bytes = atomic_load(&g->bytes_logged);
    slot_no bound = last > o->lag_slots ? last - o->lag_slots : 0;

    bound = most(bound, log_marks_slot_before(&c->marks, bytes, o->lag_bytes));
    log_marks_add(&c->marks, (struct log_position){last, bytes}, o->lag_bytes);
    return bound;
}

/* While a witness votes the log is kept for whoever is absent, however long it grows (K8): somebody should know. */
static void watch_length(struct upkeep *u, struct group *g, struct maintenance *c, slot_no overdue)
{
    slot_no agreed = atomic_load(&g->drop_agreed);
    bool too_long = c->overdue > agreed && g->drop_barred; /* it was asked for a round ago */

    c->overdue = overdue;
    if (too_long == c->too_long)
        return;
    c->too_long = too_long;
    metric_add(u->store->m.logs_too_long, too_long ? 1 : -1);
    log_event(u->store->o.log, too_long ? LOG_WARN : LOG_INFO,
              too_long ? "group.log_too_long" : "group.log_cut", "group=%llu first=%llu last=%llu",
              (unsigned long long)g->number, (unsigned long long)agreed + 1,
              (unsigned long long)atomic_load(&g->last));
}

/* What was just removed becomes free space only after some checkpoints. */
static void want_room(struct upkeep *u)
{
    atomic_store(&u->wanted, atomic_load(&u->begun) + ROOM_CHECKPOINTS);
}

/* In the next round, though nothing new was applied. */
static void want_checkpoint(struct upkeep *u)
{
    if (atomic_load(&u->wanted) <= atomic_load(&u->begun))
        atomic_store(&u->wanted, atomic_load(&u->begun) + 1);
    atomic_store(&u->hurries, true);
}

/* Up to here the log should go soon: it has rows that are to be erased, or the disk is full. */
static slot_no unwanted_bound(struct upkeep *u, struct group *g)
{
    return store_read_only(u->store) ? tablet_applied(g->tablet) : atomic_load(&g->erased);
}

/* The log's end is kept for replicas that lag a little; but not what is unwanted. */
static slot_no keep_bound(struct upkeep *u, struct group *g, const struct maintenance *c)
{
    slot_no keep = u->store->o.keep_slots, last = atomic_load(&g->last);
    slot_no bound = log_marks_slot_before(&c->marks, atomic_load(&g->bytes_logged), KEEP_BYTES);

    bound = most(bound, most(c->tail.released.slot, g->log_released));
    return most(most(bound, last > keep ? last - keep : 0), unwanted_bound(u, g));
}

/* E9: the log of a burst of writes is not kept once the group has become quiet. */
static void release_tail(struct upkeep *u, struct group *g, struct maintenance *c)
{
    struct log_position end = {atomic_load(&g->last), atomic_load(&g->bytes_logged)};

    if (!log_tail_observe(&c->tail, end, store_mono(u->store), TAIL_QUIET_S * (int64_t)NS_PER_S))
        return;
    c->frees_tail = true;
    want_room(u); /* the log is cut only behind two checkpoints */
}

/* Asks the worker to let Paxos forget; once it has, the rows go. */
static void drop_head(struct upkeep *u, struct group *g)
{
    struct maintenance *c = g->maintenance;
    slot_no lag = lag_bound(u, g, c), hold, agreed = atomic_load(&g->drop_agreed), upto;
    enum status st;
    struct err err;

    if (c->dropped < agreed) {
        st = plog_drop_below(u->store->engine, g->number, agreed + 1, &err);
        judge(u, st, &err);
        if (st != ST_OK)
            return;
        c->dropped = agreed;
        if (store_read_only(u->store) || c->frees_tail)
            want_room(u);
        c->frees_tail = c->frees_tail && agreed < c->tail.released.slot;
    }
    release_tail(u, g, c);
    pthread_mutex_lock(&u->checkpoint_mu);
    upto = c->before;
    pthread_mutex_unlock(&u->checkpoint_mu);
    if (upto < least(unwanted_bound(u, g), tablet_applied(g->tablet)))
        want_checkpoint(u);
    if (MUTATED(truncate_before_checkpoint))
        upto = tablet_applied(g->tablet);
    hold = atomic_load(&g->snapshot_hold);
    if (hold != 0) /* whoever is installing needs what follows */
        upto = least(upto, hold);
    upto = least(upto, keep_bound(u, g, c));
    watch_length(u, g, c, least(upto, lag));
    upto = least(upto, most(atomic_load(&g->everywhere), lag));
    if (upto > atomic_load(&g->drop_wanted) && upto > agreed) {
        atomic_store(&g->drop_wanted, upto);
        worker_call(u->store->worker, g);
    }
}

/* Old versions. */

void upkeep_tell_histories(struct upkeep *u, const struct keep_range *rows, size_t n, tstamp ts)
{
    pthread_mutex_lock(&u->mu);
    arena_reset(&u->told_mem);
    keeps_make(rows, n, u->store->o.gc_retention_ns, &u->told_mem, &u->told);
    u->told_ts = ts;
    pthread_mutex_unlock(&u->mu);
}

void store_protect_history(struct store *s, tstamp ts)
{
    s->upkeep->awaits_holds |= ts == 0;
    atomic_store(&s->upkeep->protected_ts, ts);
}

/* Returns the highest horizon that protected timestamps allow. A low disk overrides them. */
static tstamp protection_limit(struct upkeep *u)
{
    tstamp ts = atomic_load(&u->protected_ts);
    bool low = store_read_only(u->store), overrides = low && ts != 0 && ts != TSTAMP_MAX;

    if (overrides && !u->overrides_protection)
        log_event(u->store->o.log, LOG_ERROR, "protection.overridden",
                  "timestamp=%lld reason=\"the disk is low\"", (long long)ts);
    u->overrides_protection = overrides;
    return low ? TSTAMP_MAX : ts;
}

/* False: nothing was told. */
static bool take_told(struct upkeep *u)
{
    pthread_mutex_lock(&u->mu);
    if (u->told_ts != 0)
        keeps_copy(&u->told, &u->keeps_mem, &u->keeps);
    u->keeps_ts = u->told_ts != 0 || (u->awaits_holds && !store_read_only(u->store)) ? u->told_ts
                                                                                     : TSTAMP_MAX;
    pthread_mutex_unlock(&u->mu);
    return u->keeps_ts != 0 && u->keeps_ts != TSTAMP_MAX;
}

/* As was told, or as the rows of the catalog's tablet say, which may not be here, or not yet: then nothing is known, and nothing goes too early. */
static bool look_at_keeps(struct upkeep *u)
{
    bool known = store_has_catalog(u->store);
    int64_t now = store_mono(u->store);
    enum status st;
    struct err err;

    if (u->keeps.at != NULL && now - u->keeps_mono < TICK_NS)
        return true;
    arena_reset(&u->keeps_mem);
    u->keeps.at = NULL;
    u->keeps_mono = now;
    if (take_told(u))
        return true;
    st = keeps_load(u->store->engine,
                    known ? u->store->o.gc_retention_ns : KEEP_MAX_S * (int64_t)NS_PER_S,
                    &u->keeps_mem, &u->keeps, &err);
    judge(u, st, &err);
    return st == ST_OK;
}

/* Has anything been written, or died, that the last pass has not seen, and that the next one may remove? Where something died nobody
 * writes any more. */
static bool has_work(struct upkeep *u, struct group *g, const struct horizons *next)
{
    struct maintenance *c = g->maintenance;
    struct key_span *dead;
    struct arena mem;
    size_t n = 0;
    bool has = false;
    enum status st;
    struct err err;

    for (size_t i = 0; !has && i < next->n; i++) {
        struct bytes end = i + 1 < next->n ? next->at[i + 1].start : bytes_of(NULL, 0);
        tstamp passed = horizons_least(c->pass, next->at[i].start, end);

        has = c->last_write_ts > passed && next->at[i].ts > passed;
    }
    if (has || (c->idle != NULL && horizons_eq(c->idle, next)))
        return has;
    arena_init(&mem, 0);
    st = dead_load(u->store->engine, c->pass, next, &mem, &dead, &n, &err);
    judge(u, st, &err);
    for (size_t i = 0; st == ST_OK && i < n; i++)
        has |= range_cut(tablet_range(g->tablet), &dead[i].start, &dead[i].end);
    arena_fini(&mem);
    free(c->idle);
    c->idle = st == ST_OK && !has ? horizons_copy(next) : NULL;
    return has;
}

static enum status start_pass(struct upkeep *u, struct group *g, struct horizons *next,
                              struct err *err)
{
    struct maintenance *c = g->maintenance;
    enum status st;

    TRY(tablet_raise_horizons(g->tablet, next, err));
    buf_reset(&c->resume);
    arena_reset(&c->dead_mem);
    c->n_dead = c->at_dead = c->at_piece = 0;
    TRY(dead_load(u->store->engine, NULL, next, &c->dead_mem, &c->dead, &c->n_dead, err));
    free(c->pass);
    c->pass = horizons_copy(next);
out:
    return st;
}

/* Of the keys from `border` on it knows nothing. */
static struct horizons *forget_from(struct horizons *take, struct bytes border)
{
    struct horizons *none = horizons_of(0), *h = horizons_join(take, border, none);

    free(none);
    free(take);
    return h;
}

/* No pass here has seen what a merge has brought, and perhaps nobody writes there any more. */
static void look_at_border(struct maintenance *c, struct bytes end)
{
    struct bytes was = buf_bytes(&c->end);

    if (key_end_below(was, end)) {
        c->pass = forget_from(c->pass, was);
        c->done = forget_from(c->done, was);
    }
    if (!bytes_eq(was, end)) {
        buf_assign(&c->end, end);
        free(c->idle);
        c->idle = NULL;
    }
}

/* Notes how new the tablet's versions can be. No pass has seen those that a snapshot brought. */
static void look_at_writes(struct maintenance *c, struct tablet *t)
{
    uint64_t epoch = tablet_epoch(t);
    struct tablet_stats stats;

    tablet_stats(t, &stats);
    if (epoch != c->epoch_seen) {
        c->pass = forget_from(c->pass, bytes_of(NULL, 0));
        c->done = forget_from(c->done, bytes_of(NULL, 0));
    }
    if (stats.writes != c->writes_seen || epoch != c->epoch_seen || c->last_write_ts == 0)
        c->last_write_ts = tablet_applied_ts(t);
    c->writes_seen = stats.writes;
    c->epoch_seen = epoch;
}

/* V7: horizons follow the log, so the leader must know when an idle log needs a command. */
static void publish_gc_due(struct upkeep *u, struct group *g, const struct horizons *next)
{
    const struct tablet_range *range = tablet_range(g->tablet);
    tstamp due = 0;

    if (atomic_load(&g->term) != 0 && !range->none)
        due = keeps_due(&u->keeps, next, range->start, range->end, g->maintenance->last_write_ts);
    atomic_store(&g->gc_due, due);
}

static bool begin_pass(struct upkeep *u, struct group *g)
{
    struct tablet *t = g->tablet;
    struct maintenance *c = g->maintenance;
    tstamp unmoved = tablet_unmoved_ts(t), now = tablet_applied_ts(t); /* M16 */
    tstamp limit;
    struct horizons *next;
    enum status st = ST_RETRY;
    struct err err;

    if (tablet_is_witness(t) || !look_at_keeps(u))
        return false;
    look_at_writes(c, t);
    look_at_border(c, tablet_range(t)->end);
    limit = protection_limit(u); /* after look_at_keeps: it must be at least as recent */
    next = keeps_raise(&u->keeps, c->pass,
                       now < u->keeps_ts || MUTATED(collection_outruns_read) ? now : u->keeps_ts,
                       limit < unmoved || MUTATED(horizon_passes_intents) ? limit : unmoved - 1);
    publish_gc_due(u, g, next);
    if (!horizons_eq(c->pass, next) && has_work(u, g, next)) {
        st = start_pass(u, g, next, &err);
        judge(u, st, &err);
    }
    free(next);
    return st == ST_OK;
}

/* A slice of the next dead range. All of them go before the collection meets the rows that name them. */
static enum status sweep(struct tablet *t, struct maintenance *c, struct tablet_collect *how,
                         struct arena *mem, struct bytes *out_resume, uint64_t *out_removed,
                         struct err *err)
{
    const struct key_span *r = &c->dead[c->at_dead];
    bool done;
    enum status st;

    how->start = r->start;
    how->end = r->end;
    how->horizon = horizons_least(c->pass, r->start, r->end);
    how->dead = true;
    TRY(tablet_collect(t, how, mem, &done, out_resume, out_removed, err));
    c->at_dead += done;
out:
    return st;
}

/* The pass is over where it came as far as the last one did. False: nothing is left. */
static bool next_piece(struct maintenance *c, struct tablet_collect *how)
{
    while (c->at_piece < c->pass->n) {
        size_t i = c->at_piece;
        bool last = i + 1 == c->pass->n;
        struct bytes end = last ? bytes_of(NULL, 0) : c->pass->at[i + 1].start;

        how->start = c->pass->at[i].start;
        how->end = end;
        how->horizon = c->pass->at[i].ts;
        if (how->horizon > horizons_least(c->done, c->pass->at[i].start, end))
            return true;
        c->at_piece++;
    }
    return false;
}

/* A slice of the next piece of which versions may go. */
static enum status thin(struct tablet *t, struct maintenance *c, struct tablet_collect *how,
                        struct arena *mem, bool *out_done, struct bytes *out_resume,
                        uint64_t *out_removed, struct err *err)
{
    bool done = true;
    enum status st = ST_OK;

    *out_resume = bytes_of(NULL, 0);
    if (next_piece(c, how))
        TRY(tablet_collect(t, how, mem, &done, out_resume, out_removed, err));
    c->at_piece += done;
    *out_done = c->at_piece >= c->pass->n;
    if (*out_done) {
        free(c->done);
        c->done = horizons_copy(c->pass);
    }
out:
    return st;
}

void upkeep_removed(struct upkeep *u, uint64_t versions)
{
    metric_add(u->store->m.versions_collected, (int64_t)versions);
    if (versions > 0)
        want_room(u);
}

/* One slice; true if the pass goes on. */
static bool collect(struct upkeep *u, struct group *g)
{
    struct maintenance *c = g->maintenance;
    struct tablet_collect how = {.max_versions = COLLECT_VERSIONS};
    struct bytes resume;
    struct arena mem;
    uint64_t removed = 0;
    bool done = true, paced;
    enum status st;
    struct err err;

    if (!c->collecting && !begin_pass(u, g))
        return false;
    /* Rewritten pages need space until the next checkpoint: on a full disk one follows each slice. */
    paced = c->at_dead == c->n_dead && store_read_only(u->store);
    if (paced && atomic_load(&u->hurries))
        return c->collecting = true;
    if (paced)
        how.max_versions = LOW_DISK_VERSIONS;
    how.resume = buf_bytes(&c->resume);
    arena_init(&mem, 0);
    if (c->at_dead < c->n_dead) {
        done = false;
        st = sweep(g->tablet, c, &how, &mem, &resume, &removed, &err);
    } else {
        st = thin(g->tablet, c, &how, &mem, &done, &resume, &removed, &err);
    }
    if (st == ST_NOTFOUND)
        c->collecting = false;
    else
        judge(u, st, &err);
    if (st == ST_OK) {
        upkeep_removed(u, removed);
        if (paced && removed > 0)
            want_checkpoint(u);
        buf_assign(&c->resume, resume);
        c->collecting = !done;
    }
    arena_fini(&mem);
    return c->collecting;
}

/* Resolves some intents, and saves the size that results. True: there is more to do. */
static bool move(struct upkeep *u, struct group *g)
{
    bool more;
    struct err err;
    enum status st = group_move_intents(g, &more, &err);

    if (st == ST_OK)
        st = tablet_save_size(g->tablet, &err);
    if (st != ST_OK)
        judge(u, st, &err);
    return more && st == ST_OK;
}

/* Returns whether there is more to do at once. */
static bool measure(struct upkeep *u)
{
    struct err err;
    enum status st = size_walker_run(&u->walker, u->store, &err);

    if (st != ST_OK)
        judge(u, st, &err);
    return u->walker.is_due;
}

/* The thread. */

void upkeep_call(struct upkeep *u)
{
    atomic_store(&u->called, true);
    pthread_mutex_lock(&u->mu);
    pthread_cond_signal(&u->cond);
    pthread_mutex_unlock(&u->mu);
}

bool upkeep_is_called(struct upkeep *u)
{
    return atomic_exchange(&u->called, false);
}

void upkeep_hurry(struct upkeep *u)
{
    atomic_store(&u->hurries, true);
    upkeep_call(u);
}

/* False: it must end. */
static bool pause_for(struct upkeep *u, int64_t ns)
{
    struct timespec until = cond_deadline(ns);
    bool go;

    pthread_mutex_lock(&u->mu);
    if (!u->stop && !upkeep_is_called(u))
        (void)pthread_cond_timedwait(&u->cond, &u->mu, &until); /* woken early: one round more */
    go = !u->stop;
    pthread_mutex_unlock(&u->mu);
    return go && !store_failed(u->store);
}

void upkeep_take(struct upkeep *u, struct group *g)
{
    struct maintenance *c = xcalloc(1, sizeof *c);

    c->dropped = atomic_load(&g->drop_agreed);
    c->last = tablet_applied(g->tablet);
    c->pass = horizons_of(0);
    c->done = horizons_of(0);
    log_marks_add(&c->marks, (struct log_position){c->dropped, 0}, u->store->o.lag_bytes);
    g->maintenance = c;
}

void maintenance_free(struct maintenance *c)
{
    if (c == NULL)
        return;
    ARRAY_FINI(&c->marks);
    free(c->pass);
    free(c->done);
    free(c->idle);
    buf_fini(&c->resume);
    buf_fini(&c->end);
    arena_fini(&c->dead_mem);
    free(c);
}

/* No crash brings it back once a checkpoint says that it is over. */
static void forget_log(struct upkeep *u, struct group *g)
{
    struct err err;
    enum status st;

    if (!g->maintenance->ended || g->maintenance->forgotten)
        return;
    st = plog_forget(u->store->log, g->number, &err);
    judge(u, st, &err);
    g->maintenance->forgotten = st == ST_OK;
}

/* True: it has more to do at once. */
static bool maintain(struct upkeep *u, struct group *g)
{
    bool more = false;

    if (atomic_load(&g->over)) {
        forget_log(u, g);
        return false;
    }
    drop_head(u, g);
    more |= store_has_reserve(u->store) && collect(u, g);
    more |= store_has_reserve(u->store) && group_sweep_on(g);
    more |= store_has_reserve(u->store) && move(u, g);
    size_walker_visit(&u->walker, u->store, g);
    if (more || g->maintenance->dropped < atomic_load(&g->erased))
        group_mark(g);
    return more;
}

/* Trims one slice of the change index to the tables' histories. True if more may be due. */
static bool trim_changes(struct upkeep *u)
{
    int64_t mono;
    struct tt_interval now = store_now_unjudged(u->store, &mono);
    struct horizons *none, *h;
    size_t removed = 0;
    enum status st;
    struct err err;

    if (u->keeps.at == NULL || tt_is_void(now) || !store_has_reserve(u->store))
        return false;
    none = horizons_of(0);
    h = keeps_raise(&u->keeps, none, now.earliest < u->keeps_ts ? now.earliest : u->keeps_ts,
                    TSTAMP_MAX);
    st = mvcc_trim_changes(u->store->engine, h, &u->trim_resume, &removed, &err);
    if (st != ST_OK)
        judge(u, st, &err);
    free(none);
    free(h);
    return removed > 0 && u->trim_resume.len > 0;
}

/* Returns whether there is more to do at once. */
static bool retire_segments(struct upkeep *u)
{
    struct retirer_wants wants;
    struct err err;
    enum status st = retirer_run(&u->store->retirer, u->store, u->begun, &wants, &err);

    if (st != ST_OK)
        judge(u, st, &err);
    if (wants.checkpoint && atomic_load(&u->wanted) <= atomic_load(&u->begun))
        atomic_store(&u->wanted, atomic_load(&u->begun) + 1);
    if (wants.checkpoint_now)
        want_checkpoint(u);
    return wants.next_round;
}

int64_t upkeep_round(struct upkeep *u)
{
    int64_t interval = u->store->o.checkpoint_interval_ns;
    bool more = false;

    store_look_at_disk(u->store);
    checkpoint_if_due(u);
    more |= retire_segments(u);
    /* On a low disk every tablet must give up what it can. */
    group_scan_begin(&u->scan, u->store, store_read_only(u->store) ? SIZE_MAX : GROUP_SCAN_IDLE);
    for (struct group *g; (g = group_scan_next(&u->scan)) != NULL;)
        more |= maintain(u, g);
    more |= trim_changes(u);
    more |= measure(u);
    if (more)
        return COLLECT_PAUSE_NS;
    return interval / 2 < TICK_NS ? interval / 2 : TICK_NS;
}

static void *run(void *arg)
{
    struct upkeep *u = arg;
    int64_t pause = TICK_NS, mark_synced_mono = 0;

    pthread_setname_np(pthread_self(), "mrd-upkeep");
    if (u->store->o.checkpoint_interval_ns / 2 < pause)
        pause = u->store->o.checkpoint_interval_ns / 2;
    while (pause_for(u, pause)) {
        if (mono_now() - mark_synced_mono >= TICK_NS) {
            mark_synced_mono = mono_now();
            engine_sync_log_mark(u->store->engine);
        }
        pause = upkeep_round(u);
    }
    return NULL;
}

/* Nodes that start together and log the same would all be slow at the same moments, when no majority can hide it. */
static void stagger_checkpoints(struct upkeep *u)
{
    const struct store_options *o = &u->store->o;
    unsigned phase = o->node % PHASES;

    pthread_mutex_lock(&u->checkpoint_mu);
    u->checkpoint_mono -= o->checkpoint_interval_ns / PHASES * phase;
    u->checkpoint_log_bytes -=
        o->checkpoint_log_bytes / PHASES * phase; /* only differences count */
    pthread_mutex_unlock(&u->checkpoint_mu);
}

void upkeep_start(struct upkeep *u)
{
    stagger_checkpoints(u);
    store_thread(&u->thread, run, u);
    u->started = true;
}

void upkeep_stop(struct upkeep *u)
{
    pthread_mutex_lock(&u->mu);
    u->stop = true;
    pthread_cond_signal(&u->cond);
    pthread_mutex_unlock(&u->mu);
    if (u->started)
        pthread_join(u->thread, NULL);
    u->started = false;
}

void upkeep_free(struct upkeep *u)
{
    if (u == NULL)
        return;
    ASSERT(!u->started);
    arena_fini(&u->keeps_mem);
    arena_fini(&u->told_mem);
    buf_fini(&u->trim_resume);
    pthread_mutex_destroy(&u->mu);
    pthread_mutex_destroy(&u->checkpoint_mu);
    pthread_cond_destroy(&u->cond);
    free(u);
}
