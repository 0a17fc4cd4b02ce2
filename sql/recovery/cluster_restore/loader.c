/*
 * A node's share of a round: it claims a part, loads or verifies it, and stores its progress.
 *
 * Storing progress renews the claim. After an error the loader stores what is surely committed and
 * gives the part up, so that any node can continue there.
 */
#include <stdio.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/err_text.h"
#include "base/fault.h"
#include "base/mutant.h"
#include "base/version.h"
#include "sql/recovery/cluster_restore/restore_int.h"
#include "sql/recovery/cluster_restore/row_source.h"
#include "storage/mvcc/mvcc_export.h"
#include "storage/mvcc/mvcc_stubs.h"
#include "txn/admin/dropped_spans.h"
#include "txn/admin/shown.h"
#include "txn/admin/version.h"
#include "txn/gateway/batches.h"

enum {
    CHECKPOINT_MS = 1000,
    CLAIM_S = 5,       /* doubled with each takeover, so that a slow destination ends no restore */
    DOUBLINGS_MAX = 7, /* about ten minutes */
    RELEASE_MS = 1000, /* for giving the part up, also while the node stops */
    CLOCK_ROWS = 256,  /* between two looks at the clock */
    CLOCK_BYTES = 128 * 1024 /* of values, likewise */
};

struct loader {
    struct cluster_restore *r;
    struct txn_patience how;
    struct arena mem;
    struct restore_state state; /* as of the claim */
    struct restore_part part;   /* as it is stored next; `next` points into `position` */
    struct buf position;
    const char *chosen_regions; /* of the part that was chosen, perhaps in an earlier round */
    struct own_rows target;
    int64_t checkpoint_mono; /* when the next one is due */
    bool releasing;
    bool is_fenced_off; /* a batch has failed to confirm the claim */
};

/* Claims */

static bool is_free(const struct cluster_restore *r, const struct restore_part *part,
                    enum round_phase phase)
{
    node_id holder = part->claim.id.gateway;

    if (phase < ROUND_LOAD || part->done >= phase || part->error.st == ST_REJECT)
        return false;
    /* A node has one loader, so a claim of this node was left behind. */
    return holder == 0 || holder == txn_node(r->o.space) ||
           part->claim.expires < txn_now(r->o.space);
}

static tstamp claim_expiry(const struct loader *l)
{
    uint32_t doublings = l->part.takeovers < DOUBLINGS_MAX ? l->part.takeovers : DOUBLINGS_MAX;

    return txn_now(l->r->o.space) + ((tstamp)CLAIM_S * NS_PER_S << doublings);
}

static enum status claim(struct txn *t, void *arg, struct err *err)
{
    struct loader *l = arg;
    enum status st;

    TRY(restore_state_get(t, TXN_LOCK_SHARED, &l->mem, &l->state, err));
    TRY(restore_part_get(t, l->part.number, TXN_LOCK_EXCLUSIVE, &l->mem, &l->part, err));
    if (!is_free(l->r, &l->part, l->state.round.phase) ||
        strcmp(l->part.regions, l->chosen_regions) != 0)
        return ST_NOTFOUND;
    l->part.takeovers += l->part.claim.id.gateway != 0;
    l->part.claim = (struct part_claim){txn_id_of(t), claim_expiry(l)};
    txn_frees_room(t); /* so that a full disk can be reported in the part */
    TRY(restore_part_put(t, &l->part, err));
out:
    return st;
}

static enum status store_part(struct txn *t, void *arg, struct err *err)
{
    struct loader *l = arg;
    struct restore_part part = l->part;
    enum status st;

    TRY(restore_part_fence(t, &part, TXN_LOCK_EXCLUSIVE, err));
    part.claim.expires = claim_expiry(l);
    if (l->releasing)
        part.claim = (struct part_claim){0};
    txn_frees_room(t);
    TRY(restore_part_put(t, &part, err));
out:
    return st;
}

static enum status check_running(const struct loader *l, struct err *err)
{
    enum job_state state;
    enum status st = restore_job_state(l->r, l->state.job, l->how.cancel, &state, err);

    if (st == ST_OK && state != JOB_RUNNING)
        return err_set(err, ST_RETRY, SQLSTATE_QUERY_CANCELED, "job %llu is %s",
                       (unsigned long long)l->state.job, job_state_name(state));
    return st;
}

static void advance(struct loader *l, struct bytes next)
{
    buf_assign(&l->position, next);
    l->part.next = buf_bytes(&l->position);
}

static bool checkpoint_is_due(const struct loader *l, uint64_t n_rows)
{
    return n_rows % CLOCK_ROWS == 0 && mono_now() >= l->checkpoint_mono;
}

static enum status checkpoint(struct loader *l, struct err *err)
{
    enum status st;

    l->part.takeovers = 0;
    err_clear(&l->part.error);
    TRY(restore_transact(l->r, TXN_READ_WRITE, store_part, l, &l->how, err));
    TRY(check_running(l, err));
    l->checkpoint_mono = mono_now() + CHECKPOINT_MS * (int64_t)NS_PER_MS;
out:
    return st;
}

/* Loading */

/* Two sorted streams of rows; an empty key is the end of one. */
struct merge {
    struct row_source source, target;
    struct backup_record from_source, from_target;
    struct mvcc_digest digest; /* of the source's rows so far */
    struct batches batches;
    /* All keys below `mark` were given to the batches, and the source's have this digest. */
    struct buf mark;
    struct mvcc_digest mark_digest;
};

/* The fault point restore.stall pauses for ARG ms, as a stalled node would. */
static void stall_if_armed(const struct cluster_restore *r)
{
    int64_t ms, until;

    if (!faults_hit(r->o.faults, "restore.stall", &ms))
        return;
    until = mono_now() + ms * NS_PER_MS;
    while (mono_now() < until && !__atomic_load_n(&r->stop, __ATOMIC_RELAXED))
        mono_sleep_until(mono_now() + NS_PER_MS);
}

static enum status fence_batch(void *arg, struct txn *batch, struct err *err)
{
    struct loader *l = arg;
    enum status st;

    stall_if_armed(l->r);
    txn_in_background(batch);
    if (MUTATED(restore_batch_unfenced))
        return ST_OK;
    st = restore_part_fence(batch, &l->part, TXN_LOCK_SHARED, err); /* R3 */
    l->is_fenced_off |= st == ST_RETRY;
    return st;
}

static bool may_resend(void *arg)
{
    const struct loader *l = arg;

    return !l->is_fenced_off && !__atomic_load_n(&l->r->stop, __ATOMIC_RELAXED);
}

static enum status open_source(struct loader *l, struct row_source *out, struct key_span span,
                               struct err *err)
{
    struct round_reader *backups = &l->r->loader_reader;
    struct own_rows earlier = l->target;
    enum status st = ST_OK;

    if (l->state.round.method == ROUND_REVERT) {
        earlier.ts = l->state.round.to;
        row_source_open_own(out, &earlier, span);
        return ST_OK;
    }
    TRY(round_reader_open(backups, l->r, &l->state, &l->r->interrupt, err));
    row_source_open_backup(out, backups->reader, span,
                           l->state.round.method == ROUND_CHANGES ? BACKUP_SCAN_NEWEST
                                                                  : BACKUP_SCAN_LIVE);
out:
    return st;
}

/* Below 0 if the source has the lowest key, above 0 if the target has, 0 if both have. */
static int merge_order(const struct merge *m)
{
    if (m->from_source.key.len == 0 || m->from_target.key.len == 0)
        return m->from_source.key.len == 0 ? 1 : -1;
    return bytes_cmp(m->from_source.key, m->from_target.key);
}

static enum status write_row(struct loader *l, struct merge *m, const struct backup_record *row,
                             struct err *err)
{
    const struct record_write write = {row->key, row->value, .tombstone = row->tombstone};

    if (FAULT(l->r->o.faults, "restore.lose_row"))
        return ST_OK;
    metric_add(l->r->m_keys, 1);
    if (batches_put_new(&m->batches, &write) == ST_OK)
        return ST_OK;
    *err = m->batches.failure;
    return err->st;
}

/* T48: the source may not have swept the piece yet. A failure costs only its space. */
static void list_if_piece(const struct loader *l, const struct backup_record *row)
{
    struct err why;

    if (l->r->o.engine != NULL && large_kind_of(row->value) == LARGE_PIECE &&
        mvcc_list_piece(l->r->o.engine, row->key, row->value, &why) != ST_OK)
        log_err(l->r->o.log, LOG_DEBUG, "pieces.sweep_failed", &why);
}

/* Makes the lowest key equal on both sides, and moves past it. */
static enum status merge_key(struct loader *l, struct merge *m, int order, struct err *err)
{
    const struct backup_record *row = &m->from_source;
    enum status st = ST_OK;

    if (order > 0) {
        TRY(write_row(l, m, &(struct backup_record){.key = m->from_target.key, .tombstone = true},
                      err));
    } else {
        if (order < 0 || !bytes_eq(row->value, m->from_target.value))
            TRY(write_row(l, m, row, err));
        list_if_piece(l, row);
        mvcc_digest_add_row(&m->digest, row->key, 0, row->value);
        TRY(row_source_next(&m->source, &m->from_source, err));
    }
    if (order >= 0)
        TRY(row_source_next(&m->target, &m->from_target, err));
out:
    return st;
}

static void set_mark(struct merge *m, struct bytes next)
{
    buf_assign(&m->mark, next);
    m->mark_digest = m->digest;
}

/* Waits for all batches, and then moves the part's position to the mark. */
static enum status commit_to_mark(struct loader *l, struct merge *m, struct err *err)
{
    if (batches_flush(&m->batches) != ST_OK) {
        *err = m->batches.failure;
        return err->st;
    }
    advance(l, buf_bytes(&m->mark));
    l->part.source = m->mark_digest;
    return ST_OK;
}

static enum status checkpoint_if_due(struct loader *l, struct merge *m, struct err *err)
{
    enum status st;

    if (mono_now() < l->checkpoint_mono)
        return ST_OK;
    st = commit_to_mark(l, m, err);
    return st == ST_OK ? checkpoint(l, err) : st;
}

static enum status merge_all(struct loader *l, struct merge *m, struct err *err)
{
    size_t n_bytes = 0;
    enum status st = ST_OK;

    for (uint64_t n = 1; m->from_source.key.len > 0 || m->from_target.key.len > 0; n++) {
        int order = merge_order(m);

        if (n % CLOCK_ROWS == 0 || (n_bytes += m->from_source.value.len) >= CLOCK_BYTES) {
            n_bytes = 0;
            set_mark(m, order > 0 ? m->from_target.key : m->from_source.key);
            TRY(checkpoint_if_due(l, m, err));
        }
        TRY(merge_key(l, m, order, err));
    }
    set_mark(m, l->part.span.end);
out:
    return st;
}

static enum status load(struct loader *l, struct err *err)
{
    struct key_span rest = {arena_copy(&l->mem, l->part.next), l->part.span.end};
    struct merge m = {.digest = l->part.source,
                      .batches = {.space = l->r->o.space,
                                  .options.cancel = &l->r->stop,
                                  .fence = fence_batch,
                                  .may_resend = may_resend,
                                  .arg = l}};
    struct err later;
    enum status st;

    set_mark(&m, rest.start);
    TRY(open_source(l, &m.source, rest, err));
    TRY(row_source_next(&m.source, &m.from_source, err));
    if (l->state.round.method != ROUND_CHANGES) {
        row_source_open_own(&m.target, &l->target, rest);
        TRY(row_source_next(&m.target, &m.from_target, err));
    }
    TRY(merge_all(l, &m, err));
out:
    /* After an error of the source, too, what was read before it need not be read again. */
    if (commit_to_mark(l, &m, st == ST_OK ? err : &later) != ST_OK && st == ST_OK)
        st = err->st;
    batches_fini(&m.batches);
    buf_fini(&m.mark);
    row_source_close(&m.source);
    row_source_close(&m.target);
    return st;
}

/* Verifying */

static enum status compare_digests(const struct restore_part *part, struct err *err)
{
    const struct mvcc_digest *a = &part->source, *b = &part->target;

    if (a->lo == b->lo && a->hi == b->hi && a->n_rows == b->n_rows)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                  "the restored rows differ from the backup in part %u", part->number);
    (void)err_detail(err, "The backup has %llu keys there, and this cluster %llu.",
                     (unsigned long long)a->n_rows, (unsigned long long)b->n_rows);
    return err_hint(err, "Run RESTORE CLUSTER again. It rewrites only the keys that differ.");
}

static enum status verify(struct loader *l, struct err *err)
{
    struct mvcc_digest digest = l->part.target;
    struct row_source rows;
    struct backup_record row;
    enum status st;

    row_source_open_own(&rows, &l->target, (struct key_span){l->part.next, l->part.span.end});
    while ((st = row_source_next(&rows, &row, err)) == ST_OK && row.key.len > 0) {
        if (checkpoint_is_due(l, digest.n_rows)) {
            advance(l, row.key);
            l->part.target = digest;
            TRY(checkpoint(l, err));
        }
        mvcc_digest_add_row(&digest, row.key, 0, row.value);
    }
    TRY(st);
    advance(l, l->part.span.end);
    l->part.target = digest;
    if (!MUTATED(restore_unverified))
        TRY(compare_digests(&l->part, err)); /* R4 */
out:
    row_source_close(&rows);
    return st;
}

/* A part */

/* The spans that this cluster has dropped, and those that it is going to drop. */
static enum status read_dead_spans(struct txn *t, void *arg, struct err *err)
{
    struct loader *l = arg;
    struct pending_drops pending = {0};
    struct dropped_spans dropped;
    enum status st;

    l->target.dead.n = 0;
    TRY(dropped_spans_read(t, &l->mem, &dropped, err));
    for (size_t i = 0; i < dropped.n; i++)
        *ARRAY_PUSH(&l->target.dead) = key_span_copy(&l->mem, KEY_SPAN_OF(&dropped.items[i]));
    TRY(restore_dead_list(t, TXN_LOCK_NONE, &l->mem, &pending, err));
    for (size_t i = 0; i < pending.n; i++)
        *ARRAY_PUSH(&l->target.dead) = pending.items[i].span;
out:
    ARRAY_FINI(&pending);
    return st;
}

/* Stores what the coordinator needs to know of an error: ST_REJECT fails the round. */
static void note_error(struct loader *l, const struct err *cause)
{
    struct err *stored = &l->part.error;
    node_id node = txn_node(l->r->o.space);

    round_reader_close(&l->r->loader_reader); /* retention may have replaced its files */
    if (strcmp(cause->sqlstate, SQLSTATE_QUERY_CANCELED) == 0)
        return;
    *stored = *cause;
    stored->st = cause->st == ST_RETRY || restore_error_is_local(cause) ? ST_RETRY : ST_REJECT;
    stored->whole = 0;
    if (!version_allows(txn_cluster_version(l->r->o.space), FEATURE_LONG_ERRORS)) {
        (void)snprintf(stored->msg, sizeof stored->msg, "%.220s (on node %u)", cause->msg, node);
        return;
    }
    err_pin(cause);
    err_put_text(stored, ERR_MESSAGE, "%s (on node %u)", err_text(cause, ERR_MESSAGE), node);
    err_put_text(stored, ERR_DETAIL, "%s", err_text(cause, ERR_DETAIL));
    err_put_text(stored, ERR_HINT, "%s", err_text(cause, ERR_HINT));
    err_unpin(cause);
}

static enum status work_on_claim(struct loader *l, struct err *err)
{
    enum round_phase phase = l->state.round.phase;
    struct txn_patience briefly = {0};
    struct err unsaved;
    enum status st = ST_OK;

    ASSERT(l->part.claim.id.gateway == txn_node(l->r->o.space)); /* R3 */
    ASSERT(phase >= ROUND_LOAD);                                 /* R2 */
    ASSERT(l->part.done < phase);
    advance(l, l->part.next);
    l->checkpoint_mono = mono_now() + CHECKPOINT_MS * (int64_t)NS_PER_MS;
    if (l->state.round.method != ROUND_CHANGES)
        st = restore_transact(l->r, TXN_READ_ONLY, read_dead_spans, l, &l->how, err);
    if (st == ST_OK)
        st = phase == ROUND_LOAD ? load(l, err) : verify(l, err);
    if (st == ST_OK) {
        l->part.done = phase;
        advance(l, l->part.span.start);
        err_clear(&l->part.error);
    } else if (st != ST_ABORT) {
        note_error(l, err);
    }
    l->releasing = true;
    briefly.deadline_mono_ns = mono_now() + RELEASE_MS * (int64_t)NS_PER_MS;
    if (restore_transact(l->r, TXN_READ_WRITE, store_part, l, &briefly, &unsaved) != ST_OK)
        log_event(l->r->o.log, LOG_INFO, "restore.part_lost", "part=%u reason=\"%s\"",
                  l->part.number, unsaved.msg);
    return st;
}

static bool may_read(const struct cluster_restore *r, const struct restore_part *part,
                     struct topology *io_nodes, struct arena *mem)
{
    size_t self;

    if (part->regions[0] == '\0')
        return true;
    if (io_nodes->n == 0)
        r->o.topology->look(r->o.topology->arg, mem, io_nodes);
    self = topology_find(io_nodes, txn_node(r->o.space));
    return self < io_nodes->n &&
           strstr(part->regions, arena_printf(mem, " %s ", io_nodes->nodes[self].at.region));
}

/* Nodes begin at different parts, so that they write to different tablets. */
static const struct restore_part *choose_part(const struct cluster_restore *r,
                                              const struct restore_view *view)
{
    const uint32_t golden_ratio = 0x9e3779b9;
    uint64_t first =
        (uint64_t)(uint32_t)(txn_node(r->o.space) * golden_ratio) * view->n_parts >> 32;
    struct topology nodes = {0};

    for (size_t i = 0; i < view->n_parts; i++) {
        const struct restore_part *part = &view->parts[(first + i) % view->n_parts];

        if (is_free(r, part, view->state.round.phase) && may_read(r, part, &nodes, view->mem))
            return part;
    }
    return NULL;
}

enum status loader_work(struct cluster_restore *r, const struct restore_view *view, struct err *err)
{
    const struct restore_part *part = choose_part(r, view);
    struct loader l = {.r = r,
                       .how = {.cancel = &r->stop},
                       .state = view->state,
                       .target = {.space = r->o.space, .cancel = &r->stop}};
    struct destination *d;
    enum status st;

    if (part == NULL ||
        destinations_find(r->o.destinations, view->state.destination, &d, err) != ST_OK)
        return ST_NOTFOUND;
    arena_init(&l.mem, 0);
    l.part.number = part->number;
    l.chosen_regions = part->regions;
    TRY(check_running(&l, err));
    st = restore_transact(r, TXN_READ_WRITE, claim, &l, &l.how, err);
    if (st == ST_OK)
        st = work_on_claim(&l, err);
    else if (st == ST_NOTFOUND) /* another node was faster */
        st = ST_OK;
out:
    ARRAY_FINI(&l.target.dead);
    buf_fini(&l.position);
    arena_fini(&l.mem);
    return st;
}
