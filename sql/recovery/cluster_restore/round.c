/* The coordinator's side of a round: it copies the catalog, and waits for the loaders. */
#include <stdio.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "sql/catalog/left.h"
#include "sql/catalog/rules_in_force.h"
#include "sql/catalog/wanted.h"
#include "sql/recovery/cluster_restore/restore_int.h"
#include "sql/recovery/cluster_restore/system_rows.h"
#include "txn/admin/shown.h"

enum { POLL_FIRST_MS = 4, POLL_MAX_MS = 100, CLOCK_POLL_MS = 100 };

enum status coordinator_refresh(struct coordinator *c, struct err *err)
{
    arena_reset(&c->mem);
    return restore_view_read(c->r, &c->how, &c->view, err);
}

/* Beginning */

struct beginning {
    struct coordinator *c;
    struct restore_round round;
    struct arena mem;
    struct restore_state state;
    struct catalog *before; /* a reference */
    bool goes_back;         /* to a timestamp before that of an earlier round */
    bool unreachable;       /* the destination has not answered */
};

/* A round that goes back needs the spans that died after its timestamp. */
static enum status forget_pending_drops(struct beginning *b, struct txn *t, struct err *err)
{
    tstamp to = b->round.method == ROUND_REVERT ? b->state.applied : b->round.to;
    struct pending_drops drops = {0};
    enum status st;

    TRY(restore_dead_list(t, TXN_LOCK_EXCLUSIVE, &b->mem, &drops, err));
    for (size_t i = 0; i < drops.n; i++) {
        if (b->state.applied != 0 && drops.items[i].died <= to)
            continue;
        TRY(left_delete(t, drops.items[i].span.start, err));
        TRY(restore_dead_delete(t, drops.items[i].span, err));
    }
out:
    ARRAY_FINI(&drops);
    return st;
}

/* The span is dropped later (R6). Its policy leaves the catalog now, so its residency is noted
 * now. */
static enum status note_pending_drop(struct beginning *b, struct txn *t, struct pending_drop drop,
                                     struct err *err)
{
    struct rd key = rd_of(drop.span.start);
    uint64_t database = key_get_id(&key), table = key_get_id(&key);
    uint64_t index = rd_left(&key) > 0 ? key_get_id(&key) : 0;
    enum status st;

    if (key.bad || database != CATALOG_USER_DATABASE ||
        bytes_cmp(drop.span.start, drop.span.end) >= 0)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                       "the backup lists a dropped span that belongs to no table");
    TRY(restore_dead_put(t, drop, err));
    TRY(catalog_keep_residency(t, b->before, (uint32_t)table, (uint32_t)index, &b->mem, err));
out:
    return st;
}

static enum status note_drops_of_backup(struct beginning *b, struct txn *t, struct err *err)
{
    size_t n;
    const struct backup_dead_span *dead = backup_reader_dead(b->c->reader.reader, &n);
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < n; i++)
        st = note_pending_drop(b, t, (struct pending_drop){dead[i].span, dead[i].ts}, err);
    return st;
}

/* A revert brings back the pending drops that an abandoned round has forgotten. */
static enum status note_earlier_drops(struct beginning *b, struct txn *t, struct err *err)
{
    const struct txn_options opts = {
        .mode = TXN_READ_ONLY, .read_ts = b->round.to, .cancel = b->c->how.cancel};
    struct pending_drops drops = {0};
    struct txn *then = NULL;
    enum status st;

    TRY(txn_begin(b->c->r->o.space, &opts, &then, err));
    TRY(restore_dead_list(then, TXN_LOCK_NONE, &b->mem, &drops, err));
    for (size_t i = 0; i < drops.n; i++)
        TRY(note_pending_drop(b, t, drops.items[i], err));
out:
    ARRAY_FINI(&drops);
    txn_free(then);
    return st;
}

static enum status copy_system_tables(struct beginning *b, struct system_copy *copy,
                                      struct err *err)
{
    const struct coordinator *c = b->c;
    struct own_rows earlier = {.space = c->r->o.space, .cancel = c->how.cancel, .ts = b->round.to};
    struct row_source source;
    enum status st;

    if (b->round.method == ROUND_REVERT)
        row_source_open_own(&source, &earlier, system_span(&b->mem));
    else
        row_source_open_backup(&source, c->reader.reader, system_span(&b->mem),
                               b->round.method == ROUND_CHANGES ? BACKUP_SCAN_NEWEST
                                                                : BACKUP_SCAN_LIVE);
    TRY(system_rows_copy(copy, &source, err));
    if (b->round.method != ROUND_REVERT && copy->changed_policies)
        TRY(system_rows_prove_policies(copy->txn, c->r->o.topology, err));
out:
    row_source_close(&source);
    /* The reader has repeated its requests already, so the transaction is not run again. */
    b->unreachable = st == ST_RETRY && !restore_error_is_local(err);
    return b->unreachable ? ST_REJECT : st;
}

static enum status begin_in(void *arg, struct txn *t, struct err *err)
{
    struct beginning *b = arg;
    const struct cluster_restore_options *o = &b->c->r->o;
    struct system_copy copy = {.txn = t, .jobs = o->jobs, .state = &b->state, .mem = &b->mem};
    struct mode_change change = {.mode.kind = CLUSTER_MODE_RESTORING};
    struct txn_schema_lease lease;
    enum status st;

    TRY(restore_state_get(t, TXN_LOCK_EXCLUSIVE, &b->mem, &b->state, err));
    if (b->state.round.phase != ROUND_NONE) /* an earlier try has committed */
        return ST_OK;
    b->state.round = b->round;
    if (b->state.applied == 0)
        TRY(restore_check_target(b->c->r, t, &b->state, &b->c->how, err));
    else
        TRY(cluster_mode_latest(o->cache, o->space, &b->c->how, &change.mode, err));
    if (b->before == NULL)
        TRY(catalog_cache_current(o->cache, &b->c->how, &lease, &b->before, err));
    copy.before = b->before;
    if (b->goes_back)
        TRY(forget_pending_drops(b, t, err));
    TRY(b->round.method == ROUND_REVERT ? note_earlier_drops(b, t, err)
                                        : note_drops_of_backup(b, t, err));
    TRY(copy_system_tables(b, &copy, err));
    b->state.dirty = true;
    b->state.round.changed_objects = copy.changed_objects;
    b->state.round.catalog_digest = copy.digest;
    TRY(restore_state_put(t, &b->state, err));
    if (b->round.method != ROUND_REVERT)
        change.source_version_row = copy.version_row;
    change.text_rules = version_row_text_rules(copy.version_row);
    if (copy.changed_objects /* R2 */ || (change.text_rules != TEXT_RULES_NONE &&
                                          change.text_rules != catalog_text_rules(b->before)))
        TRY(catalog_seal_mode(o->cache, o->space, t, &b->c->how, &change, err));
out:
    return st;
}

/* R7. The next commit lies above the source's timestamp, and commit wait makes both pass. */
static enum status await_clock(struct coordinator *c, tstamp source_ts, struct err *err)
{
    char time[BACKUP_TIME_TEXT], status[128];
    enum status st = ST_OK;

    while (st == ST_OK && txn_now(c->r->o.space) <= source_ts && !MUTATED(restore_ignores_clock)) {
        (void)snprintf(status, sizeof status, "this cluster's clock to pass %s",
                       backup_time_text(source_ts, time));
        job_task_progress(c->task, c->n_keys, status);
        st = job_task_sleep(c->task, CLOCK_POLL_MS * (int64_t)NS_PER_MS, err);
    }
    return st;
}

enum status round_begin(struct coordinator *c, enum round_method method, tstamp to, struct err *err)
{
    struct beginning b = {.c = c, .round = {.phase = ROUND_PLAN, .method = method, .to = to}};
    enum status st = ST_OK;

    arena_init(&b.mem, 0);
    b.state = c->view.state;
    b.goes_back = b.state.applied == 0 || method == ROUND_REVERT || to < b.state.applied ||
                  (b.state.dirty && to < b.state.round.to);
    /* The changes would not undo what an abandoned round has written outside their interval. */
    if (method == ROUND_CHANGES &&
        (b.goes_back || (b.state.dirty && b.state.round.method != ROUND_CHANGES)))
        b.round.method = ROUND_COMPARE;
    ASSERT(method == ROUND_REVERT || to >= b.state.dropped_to); /* R10 */
    if (method != ROUND_REVERT) {
        b.state.round = b.round;
        TRY(round_reader_open(&c->reader, c->r, &b.state, c->how.cancel, err));
        TRY(restore_check_version(c->r, c->reader.reader, &c->how, err));
        TRY(await_clock(c, to, err));
    }
    TRY(job_task_transact(c->task, begin_in, &b, err));
out:
    catalog_unref(b.before);
    arena_fini(&b.mem);
    return b.unreachable ? ST_RETRY : st;
}

/* Waiting for the loaders */

struct tally {
    size_t n_done;
    uint64_t n_keys;
    const struct err *error;             /* of a part; one that is final, if there is any */
    const struct restore_part *resident; /* a part that only some nodes may take, and none has */
};

static struct tally tally_parts(const struct restore_view *view)
{
    struct tally sum = {0};

    for (size_t i = 0; i < view->n_parts; i++) {
        const struct restore_part *part = &view->parts[i];
        bool done = part->done >= view->state.round.phase;

        sum.n_done += done;
        sum.n_keys += part->source.n_rows;
        if (part->error.st == ST_REJECT || (part->error.st != ST_OK && sum.error == NULL))
            sum.error = &part->error;
        if (!done && part->regions[0] != '\0' && part->claim.id.gateway == 0)
            sum.resident = part;
    }
    return sum;
}

static void report(struct coordinator *c, const struct tally *sum)
{
    const struct restore_round *round = &c->view.state.round;
    const char *what = round->phase == ROUND_VERIFY    ? "verified"
                       : round->method == ROUND_REVERT ? "reverted"
                                                       : "loaded";
    const char *status = arena_printf(&c->mem, "%zu of %zu parts to be %s",
                                      c->view.n_parts - sum->n_done, c->view.n_parts, what);

    if (sum->error != NULL)
        status = arena_printf(&c->mem, "%s: %s", status, sum->error->msg);
    else if (sum->resident != NULL)
        status = arena_printf(&c->mem, "%s, some by a node in one of the regions%.*s", status,
                              (int)strlen(sum->resident->regions) - 1, sum->resident->regions);
    job_task_progress(c->task, c->n_keys + sum->n_keys, status);
}

/* A promotion does not wait for a destination that has stopped answering. */
static bool ends_round(const struct restore_state *state, const struct err *error)
{
    return error != NULL && (error->st == ST_REJECT || (state->promotion == PROMOTION_REQUESTED &&
                                                        !restore_error_is_local(error)));
}

static enum status await_parts(struct coordinator *c, struct err *err)
{
    int64_t pause_ms = POLL_FIRST_MS;
    enum status st;

    restore_wake_loader(c->r);
    for (;;) {
        struct tally sum = tally_parts(&c->view);

        report(c, &sum);
        if (c->view.state.round.method == ROUND_REVERT) /* it may still work on the round before */
            restore_interrupt_loader(c->r);
        if (ends_round(&c->view.state, sum.error)) {
            *err = *sum.error;
            return err->st;
        }
        if (sum.n_done == c->view.n_parts)
            return ST_OK;
        TRY(job_task_sleep(c->task, pause_ms * NS_PER_MS, err));
        pause_ms = 2 * pause_ms < POLL_MAX_MS ? 2 * pause_ms : POLL_MAX_MS;
        TRY(publish_renew(c, err));
        TRY(coordinator_refresh(c, err));
    }
out:
    return st;
}

static enum status begin_verifying(void *arg, struct txn *t, struct err *err)
{
    struct coordinator *c = arg;
    struct restore_state state;
    enum status st;

    TRY(restore_state_get(t, TXN_LOCK_EXCLUSIVE, &c->mem, &state, err));
    ASSERT(state.round.phase >= ROUND_LOAD);
    state.round.phase = ROUND_VERIFY;
    TRY(restore_state_put(t, &state, err));
out:
    return st;
}

static enum status verify_catalog(struct txn *t, void *arg, struct err *err)
{
    const struct mvcc_digest *source = arg;
    struct mvcc_digest own;
    enum status st = system_rows_digest(t, &own, err);

    if (st != ST_OK || (own.lo == source->lo && own.hi == source->hi)) /* R4 */
        return st;
    (void)err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                  "the restored catalog differs from the backup");
    return err_hint(err, "Run RESTORE CLUSTER again.");
}

enum status round_finish(struct coordinator *c, struct err *err)
{
    struct restore_round *round = &c->view.state.round;
    uint64_t n_keys;
    enum status st;

    TRY(coordinator_refresh(c, err));
    ASSERT(round->phase != ROUND_NONE);
    if (round->phase == ROUND_PLAN) {
        TRY(round_plan(c, err));
        TRY(coordinator_refresh(c, err));
    }
    round_reader_close(&c->reader);
    if (round->phase == ROUND_LOAD)
        TRY(await_parts(c, err));
    if (round->method != ROUND_CHANGES) {
        TRY(job_task_transact(c->task, begin_verifying, c, err));
        TRY(coordinator_refresh(c, err));
        TRY(await_parts(c, err));
        TRY(restore_transact(c->r, TXN_READ_ONLY, verify_catalog, &round->catalog_digest, &c->how,
                             err));
    }
    n_keys = tally_parts(&c->view).n_keys;
    TRY(publish_round(c, err));
    c->n_keys += n_keys;
    job_task_progress(c->task, c->n_keys, "");
out:
    return st;
}

enum status round_abandon(struct txn *t, uint64_t job, struct err *err)
{
    struct restore_state state;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(restore_state_get(t, TXN_LOCK_EXCLUSIVE, &mem, &state, err));
    if (state.job != job || state.round.phase == ROUND_NONE)
        goto out;
    state.round.phase = ROUND_NONE;
    TRY(restore_rows_delete(t, RESTORE_ROW_PART, err)); /* R3 */
    TRY(restore_state_put(t, &state, err));
out:
    arena_fini(&mem);
    return st;
}
