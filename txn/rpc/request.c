#include "txn/rpc/request.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "base/reason.h"
#include "storage/group/group_erase.h"
#include "txn/admin/admin.h"
#include "txn/cache/leader_leases.h"
#include "txn/cache/lease_request.h"
#include "txn/changes/change_request.h"
#include "txn/gateway/collector.h"
#include "txn/range/leader_int.h"
#include "txn/range/leader_rows.h"
#include "txn/rpc/request_batch.h"

enum { ROWS_MIN = 16, DIGEST_WAIT_S = 10, MOVED_AT_ONCE = 16 };

void answer_fini(struct answer *a)
{
    free(a->rows);
    a->rows = NULL;
    a->n_rows = a->cap_rows = 0;
}

void answer_add(struct answer *a, struct bytes key, tstamp ts, struct bytes value)
{
    if (a->n_rows == a->cap_rows) {
        a->cap_rows = a->cap_rows == 0 ? ROWS_MIN : a->cap_rows * 2;
        a->rows = xrealloc(a->rows, a->cap_rows * sizeof *a->rows);
    }
    a->rows[a->n_rows++] =
        (struct request_row){arena_copy(a->mem, key), arena_copy(a->mem, value), ts};
    a->row_bytes += key.len + value.len;
}

static enum status await_items(struct leader *l, struct request *rq, struct mvcc_item *items,
                               size_t n, struct answer *a, struct leader_wait *w, struct err *err)
{
    struct leader_awaiting r = {.items = items,
                                .n = n,
                                .mem = a->mem,
                                .seen = &a->seen,
                                .unless = rq->mode == REQUEST_AWAIT_DELETER
                                              ? LOCK_KEEPS_KEYS
                                              : LOCK_WRITES_NOTHING | LOCK_UNWRITTEN,
                                .locks_absent = rq->mode >= REQUEST_IF_ABSENT};
    enum status st = leader_await_rows(l, &rq->ref, &r, w, err);

    a->n_got = r.n;
    return st;
}

/* A NEW_KEY request runs as an exclusive read, which is cheaper, until that meets a lock. */
static bool tries_lock_first(struct request *rq, struct leader_wait *w)
{
    rq->ref.terms.claim = CLAIM_NEW_KEY;
    w->brief = rq->mode == REQUEST_NEW_KEY && !w->waited_for_lock;
    return w->brief;
}

static bool has_met_lock(struct leader *l, struct leader_wait *w)
{
    w->brief = false;
    if (!w->parked || !leader_gives_up_lock(l, w))
        return false;
    w->parked = false;
    return true;
}

static enum status await_key(struct leader *l, struct request *rq, struct answer *a,
                             struct leader_wait *w, struct err *err)
{
    struct mvcc_item item = {.key = rq->start};
    enum status st;

    if (tries_lock_first(rq, w)) {
        st = leader_locked_get(l, &rq->ref, rq->start, LOCK_EXCLUSIVE, w, a->mem, &a->value, &a->ts,
                               &a->seen, err);
        if (!has_met_lock(l, w))
            return st;
    }
    st = await_items(l, rq, &item, 1, a, w, err);
    if (st != ST_OK || w->parked)
        return st;
    a->value = item.value;
    a->ts = item.ts;
    return item.found ? ST_OK : ST_NOTFOUND;
}

static enum status await_keys(struct leader *l, struct request *rq, struct answer *a,
                              struct leader_wait *w, struct err *err)
{
    if (tries_lock_first(rq, w)) {
        enum status st = leader_locked_gets(l, &rq->ref, rq->items, rq->n_items,
                                            (struct leader_locking){.mode = LOCK_EXCLUSIVE}, w,
                                            a->mem, &a->n_got, &a->seen, err);

        if (!has_met_lock(l, w))
            return st;
    }
    return await_items(l, rq, rq->items, rq->n_items, a, w, err);
}

static enum status run_get(struct leader *l, struct request *rq, struct answer *a,
                           struct leader_wait *w, struct err *err)
{
    if (rq->mode >= REQUEST_AWAIT)
        return await_key(l, rq, a, w, err);
    if (rq->mode == 0)
        return leader_get_at(l, rq->start, rq->t, w, a->mem, &a->value, &a->ts, &a->seen, err);
    return leader_locked_get(l, &rq->ref, rq->start, (enum lock_mode)rq->mode, w, a->mem, &a->value,
                             &a->ts, &a->seen, err);
}

/* What is there at t is to be locked, and perhaps to be read as it is now. */
static enum status lock_seen(struct leader *l, struct request *rq, struct mvcc_item *item,
                             struct answer *a, struct leader_wait *w, struct mvcc_read *seen,
                             struct err *err)
{
    enum status st = ST_OK;

    item->moved = bytes_of(NULL, 0);
    if (rq->mode == REQUEST_KEY_SHARED)
        return leader_keep_key(l, &rq->ref, item, w, a->mem, seen, err);
    if (rq->mode == REQUEST_ROW_AND_KEY)
        st = leader_lock_row(l, &rq->ref, item->key, w, a->mem, err);
    if (st != ST_OK || w->parked)
        return st;
    return leader_locked_get(l, &rq->ref, item->key,
                             rq->mode == LOCK_SHARED ? LOCK_SHARED : LOCK_EXCLUSIVE, w, a->mem,
                             &item->value, &item->ts, seen, err);
}

/* There is no version to be shown: it is asked for again, if the locks are still there. */
static enum status unless_lost(struct leader *l, struct request *rq, struct err *err)
{
    struct err why;
    enum status st = leader_stands(l, &rq->ref, &why);

    if (st == ST_OK)
        return ST_RETRY;
    if (err != NULL)
        *err = why;
    return st;
}

/* As lock_seen(), for the very row that is there at t. If that has left the key, it is not found,
 * and the key is neither waited for nor left locked (T35). */
static enum status lock_same_row(struct leader *l, struct request *rq, struct mvcc_item *item,
                                 struct answer *a, struct leader_wait *w, struct mvcc_read *seen,
                                 struct err *err)
{
    enum status st, dropped;

    rq->ref.terms.claim = rq->t;
    st = lock_seen(l, rq, item, a, w, seen, err);
    if (w->parked) {
        if (rq->wait != TXN_WAITS ||
            leader_locked_row_survives(l, item, rq->t, a->mem, NULL) != ST_NOTFOUND ||
            !leader_gives_up_lock(l, w))
            return st;
        w->parked = false;
        seen->newest = item->ts;
        return ST_NOTFOUND;
    }
    if ((st == ST_OK || st == ST_NOTFOUND) && seen->newest > rq->t) {
        enum status same = leader_row_survives(l, item, rq->t, seen->newest, a->mem, err);

        st = same != ST_OK ? same : st;
    }
    if (st != ST_NOTFOUND)
        return st;
    dropped = leader_drop_claim(l, &rq->ref, item->key, err);
    return dropped != ST_OK ? dropped : st;
}

/* Its newest version, locked, if it is there at t. */
static enum status lock_visible(struct leader *l, struct request *rq, struct mvcc_item *item,
                                struct answer *a, struct leader_wait *w, struct err *err)
{
    struct mvcc_read seen = {.moved = &item->moved};
    bool locks, apart;
    enum status st;

    item->moved = bytes_of(NULL, 0);
    st = leader_get_at(l, item->key, rq->t, w, a->mem, &item->value, &item->ts, &seen, err);
    /* Whoever has locks here hears from the lock table that they are lost. */
    if (st == ST_RETRY && !w->parked && !w->moved && rq->ref.term != 0)
        st = rq->mode == REQUEST_KEY_SHARED ? unless_lost(l, rq, err) : ST_OK;
    locks = st == ST_OK && !w->parked && !MUTATED(row_of_the_snapshot);
    apart = locks && leader_tells_rows_apart(l, &rq->ref);
    if (locks)
        st = (apart ? lock_same_row : lock_seen)(l, rq, item, a, w, &seen, err);
    if (item->moved.len > 0 && !(apart && st == ST_NOTFOUND && item->ts > rq->t))
        item->ts = seen.newest;
    /* Otherwise a deleted row would look like a skipped one. */
    if (locks && rq->wait == TXN_SKIPS && st == ST_NOTFOUND && !w->parked && item->moved.len == 0) {
        item->moved = item->key;
        item->ts = seen.newest;
    }
    a->seen.n_versions += seen.n_versions;
    if (seen.newest > a->seen.newest)
        a->seen.newest = seen.newest;
    return st;
}

/* One that waits for a lock is run again from the start, and has those before it. */
static enum status run_visible(struct leader *l, struct request *rq, struct answer *a,
                               struct leader_wait *w, struct err *err)
{
    size_t i = 0;
    enum status st = ST_OK;

    w->brief = rq->wait != TXN_WAITS;
    for (; i < rq->n_items && range_holds(leader_range(l), rq->items[i].key); i++) {
        struct mvcc_item *item = &rq->items[i];

        st = lock_visible(l, rq, item, a, w, err);
        if (w->parked && rq->wait != TXN_WAITS && leader_awaits_passers(l, w))
            return st;
        if (w->parked && rq->wait != TXN_WAITS)
            leader_cause(l, w, &a->cause);
        if (w->parked && rq->wait != TXN_WAITS && leader_gives_up_lock(l, w)) {
            w->parked = false;
            if (rq->wait == TXN_FAILS)
                return conflict_say(err,
                                    err_set(err, ST_REJECT, SQLSTATE_LOCK_NOT_AVAILABLE,
                                            "could not obtain lock on row"),
                                    &a->cause);
            item->moved = bytes_of(NULL, 0);
            st = ST_NOTFOUND;
        }
        if (w->parked || (st != ST_OK && st != ST_NOTFOUND))
            return st;
        item->found = st == ST_OK;
    }
    a->n_got = i;
    if (i == 0)
        return leader_moved(l, w, err);
    return leader_stands(l, &rq->ref, err);
}

/* T36: at the weak levels a key that has no row is not waited for. Whoever has locked it has made
 * a row that nobody else can see yet. */
static enum status share_keys(struct leader *l, struct request *rq, struct answer *a,
                              struct leader_wait *w, struct err *err)
{
    const struct leader_locking how = {.mode = LOCK_SHARED, .keys = true};
    size_t i = 0, got;
    enum status st;

    w->brief = rq->ref.weak && !MUTATED(unseen_parent_awaited);
    st = leader_locked_gets(l, &rq->ref, rq->items, rq->n_items, how, w, a->mem, &a->n_got,
                            &a->seen, err);
    if (!w->brief || !has_met_lock(l, w))
        return st;
    for (; i < rq->n_items && range_holds(leader_range(l), rq->items[i].key); i++) {
        struct mvcc_item *item = &rq->items[i];

        TRY(leader_newest_of(l, item, 1, w, a->mem, &got, &a->seen, err));
        if (!w->parked && item->found)
            TRY(leader_locked_gets(l, &rq->ref, item, 1, how, w, a->mem, &got, &a->seen, err));
        if (w->parked)
            goto out;
        TRY(leader_check_range(l, item->key, bytes_of(NULL, 0), w, err));
    }
    a->n_got = i;
    st = i == 0 ? leader_moved(l, w, err) : leader_stands(l, &rq->ref, err);
out:
    return st;
}

/* Like a GET, it takes the value that comes with the lock, and does not wait until that is applied
 * (T11, T14). */
static enum status lock_one_row(struct leader *l, struct request *rq, struct answer *a,
                                struct leader_wait *w, struct err *err)
{
    enum status st;

    if (!range_holds(leader_range(l), rq->items[0].key))
        return leader_moved(l, w, err);
    st = lock_seen(l, rq, &rq->items[0], a, w, &a->seen, err);
    if (w->parked || (st != ST_OK && st != ST_NOTFOUND))
        return st;
    rq->items[0].found = st == ST_OK;
    a->n_got = 1;
    return ST_OK;
}

static enum status run_gets(struct leader *l, struct request *rq, struct answer *a,
                            struct leader_wait *w, struct err *err)
{
    if (rq->visible)
        return run_visible(l, rq, a, w, err);
    if (rq->mode == REQUEST_WRITTEN || rq->mode == REQUEST_WRITTEN_KEYS)
        return request_run_written(l, rq, a, w, err);
    if (rq->mode >= REQUEST_AWAIT)
        return await_keys(l, rq, a, w, err);
    if (rq->mode == 0)
        return leader_gets_at(l, rq->items, rq->n_items, rq->t, w, a->mem, &a->n_got, &a->seen,
                              err);
    if (rq->mode == REQUEST_KEY_SHARED)
        return share_keys(l, rq, a, w, err);
    if (rq->mode == REQUEST_ROW_AND_KEY && rq->n_items == 1 && !rq->ref.weak)
        return lock_one_row(l, rq, a, w, err);
    if ((rq->ref.terms.promises & LOCK_UNWRITTEN) != 0) {
        a->n_got = rq->n_items;
        return leader_leave_unwritten(l, &rq->ref, rq->items, &a->n_got, w, err);
    }
    return leader_locked_gets(
        l, &rq->ref, rq->items, rq->n_items,
        (struct leader_locking){.mode = rq->mode == LOCK_SHARED ? LOCK_SHARED : LOCK_EXCLUSIVE,
                                .keys = rq->mode == REQUEST_KEY_EXCLUSIVE,
                                .rows = rq->mode == REQUEST_ROW_AND_KEY},
        w, a->mem, &a->n_got, &a->seen, err);
}

static enum status scan_slice(struct leader *l, struct request *rq, const struct leader_scan *scan,
                              struct answer *a, struct leader_wait *w, struct err *err)
{
    if (rq->mode == 0)
        return leader_scan_at(l, scan, rq->t, w, a->mem, &a->done, &a->resume, &a->seen, err);
    return leader_locked_scan(l, &rq->ref, scan, (enum lock_mode)rq->mode, w, a->mem, &a->done,
                              &a->resume, &a->seen, err);
}

/* A summary may be of several slices. If one of them waits or fails, all are read again. */
static enum status run_scan(struct leader *l, struct request *rq, struct answer *a,
                            struct leader_wait *w, struct err *err)
{
    struct collector c;
    struct leader_scan scan = {.start = rq->start,
                               .end = rq->end,
                               .reverse = rq->reverse,
                               .limit = rq->limit,
                               .row = collector_row,
                               .arg = &c};
    enum status st;

    collector_open(&c, rq, a);
    scan.max_rows = collector_max_rows(&c);
    scan.skip = collector_skip(&c);
    while ((st = scan_slice(l, rq, &scan, a, w, err)) == ST_OK && !w->parked &&
           collector_goes_on(&c, leader_range(l)))
        scan.start = a->resume;
    collector_close(&c);
    return st;
}

/* The part that is here; the rest is asked of others. */
static enum status run_digest(struct leader *l, struct request *rq, struct answer *a,
                              struct leader_wait *w, struct err *err)
{
    int64_t deadline = leader_mono(l) + DIGEST_WAIT_S * (int64_t)NS_PER_S;
    uint64_t epoch = tablet_epoch(group_tablet(l->o.group));
    struct bytes start = rq->start, end = rq->end;
    bool more;
    enum status st;

    if (!range_holds(leader_range(l), start) || !range_cut(leader_range(l), &start, &end))
        return leader_moved(l, w, err);
    TRY(leader_wait_applied(l, rq->t, deadline, w, err));
    if (w->parked)
        goto out;
    do
        TRY(tablet_move(group_tablet(l->o.group), MOVED_AT_ONCE, &more, err));
    while (more);
    TRY(mvcc_digest(l->o.engine, start, end, rq->t, &a->digest, err));
    TRY(leader_check_epoch(l, epoch, err));
    TRY(leader_check_history(l, rq->t, start, end, err));
    a->done = bytes_eq(end, rq->end);
    a->resume = end;
out:
    return st;
}

/* A replica that has other borders than the asker knows says nothing of its keys. */
static enum status run_erase(struct leader *l, const struct request *rq, struct leader_wait *w,
                             struct err *err)
{
    struct group_erasure what = {rq->start, rq->end, rq->t};

    if (!range_holds(leader_range(l), rq->start))
        return leader_moved(l, w, err);
    if (rq->t == 0) {
        group_erase_old_log(l->o.group);
        return ST_OK;
    }
    if (!range_cut(leader_range(l), &what.start, &what.end) || !bytes_eq(what.end, rq->end))
        return leader_moved(l, w, err);
    return (rq->kind == REQUEST_SWEEP ? group_sweep : group_erase)(l->o.group, &what, err);
}

/* The answer says where the tablet ends, for a gateway that must ask all of them. */
static enum status run_outcome(struct leader *l, struct request *rq, struct answer *a,
                               struct leader_wait *w, struct err *err)
{
    const struct tablet_range *r = leader_range(l);

    if (!range_holds(r, rq->start))
        return leader_moved(l, w, err);
    a->done = r->end.len == 0;
    a->resume = r->end;
    if (!rq->look)
        return leader_outcome(l, &rq->ref, rq->commit.id, w, &a->ts, err);
    return leader_look(l, rq->commit.id, w, &a->ts, err);
}

static enum status run_lock(struct leader *l, struct request *rq, struct leader_wait *w,
                            struct err *err)
{
    return leader_lock(l, &rq->ref, rq->start, bytes_of(NULL, 0), (enum lock_mode)rq->mode, w, err);
}

static enum status run_intents(struct leader *l, struct request *rq, struct answer *a,
                               struct leader_wait *w, struct err *err)
{
    const struct leader_batch batch = {rq->number, rq->wait == TXN_WAITS, &rq->commit};

    if (rq->kind == REQUEST_INTENTS)
        return leader_intents(l, &rq->ref, rq->number, &rq->commit, w, &a->n_got, err);
    return leader_stage(l, &rq->ref, &batch, w, &a->n_got, err);
}

static enum status run_split(struct leader *l, const struct request *rq, struct leader_wait *w,
                             struct err *err)
{
    const struct leader_cut cut = {rq->start, rq->child, rq->generation, rq->stays};

    return leader_split(l, &cut, w, err);
}

static enum status run_merge_step(struct leader *l, const struct request *rq, struct answer *a,
                                  struct leader_wait *w, struct err *err)
{
    if (rq->kind == REQUEST_FREEZE)
        return leader_freeze(l, rq->start, rq->generation, w, &a->border, err);
    if (rq->kind == REQUEST_THAW)
        return leader_thaw(l, rq->start, rq->generation, rq->child, w, err);
    if (rq->kind == REQUEST_MERGE)
        return leader_merge(l, rq->start, rq->generation, &rq->border, w, err);
    return leader_void(l, rq->start, rq->generation, w, &a->border, err);
}

static enum status run_validate(struct leader *l, struct request *rq, struct answer *a,
                                struct leader_wait *w, struct err *err)
{
    return leader_validate(l, &rq->ref, rq->spans, rq->n_spans, rq->t, w, a->mem, &a->n_got,
                           &a->resume, err);
}

/* T19: what a split or a limit leaves undone, the gateway validates by itself. */
static enum status validate_first(struct leader *l, struct request *rq, struct answer *a,
                                  struct leader_wait *w, struct err *err)
{
    bool below;
    enum status st;

    a->is_validated = false;
    if (!range_holds(leader_range(l), request_key(rq, &below)) ||
        !range_holds(leader_range(l), rq->spans[0].start))
        return ST_OK;
    st = run_validate(l, rq, a, w, err);
    a->is_validated = st == ST_OK && !w->parked && a->n_got == rq->n_spans;
    return st;
}

/* T18: `end`, if any, is a key that the transaction writes and takes for another tablet's. Earlier
 * releases ignore it. */
static enum status run_vote(struct leader *l, struct request *rq, struct answer *a,
                            struct leader_wait *w, struct err *err)
{
    if (rq->end.len > 0 && leader_term(l) != 0 && range_holds(leader_range(l), rq->end) &&
        !MUTATED(merged_writer_votes))
        return err_abort_for(err, REASON_BOUNDARY_CHANGED,
                             "a tablet was split or merged during the transaction");
    return leader_vote(l, &rq->ref, w, rq->proof, &a->ts, err);
}

static enum status run_on_locks(struct leader *l, struct request *rq, struct err *err)
{
    return rq->kind == REQUEST_UNLOCK ? leader_unlock_since(l, &rq->ref, rq->number, err)
                                      : leader_stands(l, &rq->ref, err);
}

static slot_no least(slot_no a, slot_no b)
{
    return a < b ? a : b;
}

static enum status run_tablet(struct leader *l, const struct request *rq, struct answer *a,
                              struct leader_wait *w, struct err *err)
{
    const struct tablet_range *r = leader_range(l);
    struct tablet *t = group_tablet(l->o.group);
    struct txn_tablet *out = arena_zalloc(a->mem, sizeof *out);
    tstamp safe_ts = tablet_safe_ts(t); /* first, so that the members are at least as new */
    struct group_report report;
    struct tablet_size size;

    if (!range_holds(r, rq->start))
        return leader_moved(l, w, err);
    group_describe(l->o.group, &report);
    tablet_size(t, r->start, NULL, &size);
    *out = (struct txn_tablet){.group = report.group,
                               .leader = l->o.node,
                               .start = arena_copy(a->mem, r->start),
                               .end = arena_copy(a->mem, r->end),
                               .generation = r->generation,
                               .stays = r->stays,
                               .measured = size.known,
                               .bytes = size.bytes,
                               .rows = size.rows,
                               .rates = load_rates(l->load),
                               .safe_ts = safe_ts,
                               .lag = report.last - least(report.everywhere, report.last),
                               .n_replicas = report.n_members};
    memcpy(out->replicas, report.members, sizeof out->replicas);
    a->tablet = out;
    return leader_term(l) != 0 ? ST_OK
                               : err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                                         "node %u is not the leader of the tablet", l->o.node);
}

struct bytes request_key(const struct request *rq, bool *out_below)
{
    *out_below = false;
    switch (rq->kind) {
    case REQUEST_GETS:
    case REQUEST_LOCK_KEYS:
        return rq->items[0].key;
    case REQUEST_VALIDATE:
    case REQUEST_SCANS:
        return rq->spans[0].start;
    case REQUEST_CACHE_LEASE:
        return rq->n_spans > 0 ? rq->spans[0].start : rq->start;
    case REQUEST_SCAN:
        *out_below = rq->reverse;
        return rq->reverse ? rq->end : rq->start;
    case REQUEST_COMMIT:
    case REQUEST_INTENTS:
    case REQUEST_STAGE:
        return rq->commit.n_writes > 0 ? rq->commit.writes[0].key : rq->start;
    case REQUEST_PREPARE:
    case REQUEST_FATE:
    case REQUEST_DECIDE:
    case REQUEST_KNOWN:
        return record_anchor(rq->part.anchors, rq->part.part);
    case REQUEST_MERGE:
    case REQUEST_VOID:
        *out_below = true;
        return rq->start;
    case REQUEST_GET:
    case REQUEST_LOCK:
    case REQUEST_OUTCOME:
    case REQUEST_LEASE:
    case REQUEST_CLOSE:
    case REQUEST_DIGEST:
    case REQUEST_CHOSEN:
    case REQUEST_WHERE:
    case REQUEST_VOTE:
    case REQUEST_SPLIT:
    case REQUEST_TABLET:
    case REQUEST_FREEZE:
    case REQUEST_THAW:
    case REQUEST_POINT:
    case REQUEST_REACHED:
    case REQUEST_STANDS:
    case REQUEST_CARRIED:
    case REQUEST_GATEWAYS:
    case REQUEST_ERASE:
    case REQUEST_SWEEP:
    case REQUEST_CHANGES:
    case REQUEST_UNLOCK:
    case REQUEST_KIND_END:
        break;
    }
    return rq->start;
}

bool request_locks(enum request_kind kind)
{
    return request_kind_has(kind, KIND_LOCKS);
}

bool request_is_bound(const struct request *rq)
{
    return rq->group != 0 && rq->ref.term != 0 &&
           (request_locks(rq->kind) || rq->kind == REQUEST_CHOSEN);
}

/* Nothing is chosen yet, and perhaps nothing will be. */
static struct leader_commit *begin_commit(struct request *rq)
{
    if (rq->commit.proof != NULL)
        rq->commit.proof->term = 0;
    return &rq->commit;
}

/* Before it runs: afterwards the writes may be gone. One that has to wait is run, and counted, again. */
static void note_writes(struct leader *l, const struct leader_commit *c)
{
    size_t i;

    if (load_count(leader_load(l), LOAD_WRITE, c->n_writes, &i))
        load_sample(leader_load(l), c->writes[i].key);
}

static void note_reads(struct leader *l, const struct request *rq, const struct answer *a)
{
    size_t i;

    if (rq->kind == REQUEST_GET)
        load_note(leader_load(l), LOAD_READ, rq->start);
    else if (rq->kind == REQUEST_SCAN && a->n_rows > 0)
        load_note(leader_load(l), LOAD_READ, a->rows[0].key.len > 0 ? a->rows[0].key : rq->start);
    else if (rq->kind == REQUEST_SCANS)
        load_note(leader_load(l), LOAD_READ, rq->spans[0].start);
    else if (rq->kind == REQUEST_GETS && load_count(leader_load(l), LOAD_READ, a->n_got, &i))
        load_sample(leader_load(l), rq->items[i].key);
}

static enum status run(struct leader *l, struct request *rq, struct answer *a,
                       struct leader_wait *w, struct err *err)
{
    switch (rq->kind) {
    case REQUEST_GET:
        return run_get(l, rq, a, w, err);
    case REQUEST_GETS:
        return run_gets(l, rq, a, w, err);
    case REQUEST_SCAN:
        return run_scan(l, rq, a, w, err);
    case REQUEST_SCANS:
        return request_run_scans(l, rq, a, w, err);
    case REQUEST_LOCK_KEYS:
        return request_run_lock_keys(l, rq, a, w, err);
    case REQUEST_LOCK:
        return run_lock(l, rq, w, err);
    case REQUEST_COMMIT:
        return leader_commit(l, &rq->ref, begin_commit(rq), w, err);
    case REQUEST_OUTCOME:
        return run_outcome(l, rq, a, w, err);
    case REQUEST_LEASE:
        return leader_schema_lease(l, rq->ref.gateway, w, &a->lease, err);
    case REQUEST_GATEWAYS:
        return leader_await_gateways(l, rq->t, w, err);
    case REQUEST_CLOSE:
        return leader_close(l, rq->t, w, err);
    case REQUEST_DIGEST:
        return run_digest(l, rq, a, w, err);
    case REQUEST_ERASE:
    case REQUEST_SWEEP:
        return run_erase(l, rq, w, err);
    case REQUEST_POINT:
        return leader_point(l, rq->start, rq->t, w, &a->ts, err);
    case REQUEST_REACHED:
        return leader_reached(l, rq->t, w, err);
    case REQUEST_CHOSEN:
        return leader_chosen(l, &rq->ref, w, err);
    case REQUEST_VOTE:
        return run_vote(l, rq, a, w, err);
    case REQUEST_PREPARE:
        return leader_prepare(l, &rq->ref, &rq->part, begin_commit(rq), w, err);
    case REQUEST_FATE:
        return leader_fate(l, &rq->part, w, &a->fate, err);
    case REQUEST_DECIDE:
        return leader_decide(l, &rq->part, w, err);
    case REQUEST_KNOWN:
        return leader_known(l, &rq->part, w, err);
    case REQUEST_SPLIT:
        return run_split(l, rq, w, err);
    case REQUEST_TABLET:
        return run_tablet(l, rq, a, w, err);
    case REQUEST_FREEZE:
    case REQUEST_THAW:
    case REQUEST_MERGE:
    case REQUEST_VOID:
        return run_merge_step(l, rq, a, w, err);
    case REQUEST_VALIDATE:
        return run_validate(l, rq, a, w, err);
    case REQUEST_CARRIED:
        return leader_carried(l, &rq->ref, w, &a->carried, err);
    case REQUEST_STANDS:
    case REQUEST_UNLOCK:
        return run_on_locks(l, rq, err);
    case REQUEST_INTENTS:
    case REQUEST_STAGE:
        return run_intents(l, rq, a, w, err);
    case REQUEST_CHANGES:
        return request_run_changes(l, rq, a, w, err);
    case REQUEST_CACHE_LEASE:
        return request_run_cache_lease(l, rq, a, w, err);
    case REQUEST_WHERE: /* asked of the space */
    case REQUEST_KIND_END:
        break;
    }
    return err_set(err, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION, "unknown request type");
}

enum status request_run(struct leader *l, struct request *rq, struct answer *a,
                        struct leader_wait *w, struct err *err)
{
    bool writes = request_kind_has(rq->kind, KIND_WRITES);
    enum status st;

    leader_begin(w);
    rq->group = group_number(leader_group(l));
    /* A staged batch is run again at every event while it waits, and is no reason to split. */
    if (writes && rq->kind != REQUEST_STAGE && !rq->background)
        note_writes(l, &rq->commit);
    if ((writes || rq->mode != 0) && !rq->background && !w->waited_for_lock)
        origins_note(&l->origins, rq->ref.origin != 0 ? rq->ref.origin : rq->ref.gateway);
    st = request_validates_first(rq) ? validate_first(l, rq, a, w, err) : ST_OK;
    if (st == ST_OK && !w->parked)
        st = run(l, rq, a, w, err);
    if (w->parked && rq->ref.waited_ms != 0 && !MUTATED(wait_starts_again))
        leader_resume_wait(l, w, rq->ref.waited_ms);
    if (w->parked || writes || (st != ST_OK && st != ST_NOTFOUND))
        return st;
    if (!rq->background)
        note_reads(l, rq, a);
    if (rq->ref.name_start != 0 && request_locks(rq->kind) &&
        leader_check_name(l, &rq->ref, err) != ST_OK)
        return ST_ABORT;
    if (rq->ref.awaits_caches && rq->kind == REQUEST_GETS)
        leader_await_leases_on(l, rq->items, a->n_got, w);
    return st;
}
