/* The scrub job: walks the key space, compares the replicas of each span, and repairs. */
#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/key_span.h"
#include "base/mutant.h"
#include "recovery/scrub/scrub_int.h"
#include "storage/group/members.h"
#include "txn/admin/admin.h"
#include "txn/admin/dropped_spans.h"
#include "txn/jobs/job_spread.h"

enum {
    SCRUB_CHECKPOINT_FORMAT = 1,
    SCRUB_PIECES_CHECKPOINT_FORMAT = 2, /* the same, followed by the state of the pieces */
    CHECKPOINT_MS = 2000,
    RETRY_MS = 200,
    MEMBERS_WAIT_S = 10,
    SPAN_BYTES_MIN = 4096,
    REPAIRS_MAX = PAXOS_MEMBERS_MAX / 2, /* of one span: no minority is larger */
    DISCARD_TRIES = 10
};

/* The digests of one span at one timestamp. */
struct comparison {
    tstamp ts;
    struct txn_tablet tablet;
    struct bytes end; /* of the span, which begins at scrub_walk.next */
    uint64_t n_bytes;
    bool has_witness;
    size_t n; /* replicas with rows; 0 if there is nothing to compare */
    struct {
        node_id node;
        bool votes;
        struct mvcc_digest digest;
    } replicas[PAXOS_MEMBERS_MAX];
};

static void encode_checkpoint(struct buf *out, const struct scrub_walk *r)
{
    buf_put_u8(out, r->is_spread ? SCRUB_PIECES_CHECKPOINT_FORMAT : SCRUB_CHECKPOINT_FORMAT);
    buf_put_u64(out, r->summary.n_tablets);
    buf_put_u64(out, r->summary.n_rows);
    buf_put_u64(out, r->summary.n_bytes);
    buf_put_u64(out, r->summary.n_repaired);
    buf_put_u64(out, r->summary.n_unresolved);
    buf_put_u64(out, r->summary.first_unresolved);
    buf_put_u64(out, r->summary.last_unresolved);
    buf_put_bytes(out, buf_bytes(&r->next));
    if (!r->is_spread)
        return;
    buf_put_bytes(out, buf_bytes(&r->limit));
    buf_put_u8(out, r->done);
    buf_put_bytes(out, buf_bytes(&r->suspects));
    buf_put_bytes(out, buf_bytes(&r->pieces));
}

/* Reads what both formats have, and returns the format, or 0 if it is malformed. */
static uint8_t read_summary(struct rd *in, struct scrub_summary *out, struct bytes *out_next)
{
    uint8_t format = rd_u8(in);

    out->n_tablets = rd_u64(in);
    out->n_rows = rd_u64(in);
    out->n_bytes = rd_u64(in);
    out->n_repaired = rd_u64(in);
    out->n_unresolved = rd_u64(in);
    out->first_unresolved = rd_u64(in);
    out->last_unresolved = rd_u64(in);
    *out_next = rd_bytes(in);
    return in->bad || format > SCRUB_PIECES_CHECKPOINT_FORMAT ? 0 : format;
}

bool scrub_decode_checkpoint(struct bytes in, struct scrub_summary *out, struct bytes *out_next)
{
    struct rd r = rd_of(in);

    return read_summary(&r, out, out_next) != 0;
}

/* Returns false if the scrub must start at its beginning. */
static bool resume(struct scrub_walk *r)
{
    struct rd in = rd_of(job_task_checkpoint(r->task));
    struct bytes next;
    uint8_t format = read_summary(&in, &r->summary, &next);

    buf_assign(&r->next, next);
    r->is_spread = format == SCRUB_PIECES_CHECKPOINT_FORMAT;
    if (r->is_spread) {
        buf_assign(&r->limit, rd_bytes(&in));
        r->done = rd_u8(&in) != 0;
        buf_assign(&r->suspects, rd_bytes(&in));
        buf_assign(&r->pieces, rd_bytes(&in));
    }
    return format != 0 && !in.bad;
}

/* Comparing. */

/* C5: a damaged page ends the node that reads it, so no replica is read while a node is down. */
enum status scrub_check_nodes(const struct scrub *s, struct err *err)
{
    node_id nodes[STORE_NODES_MAX], down = 0;
    size_t n = store_node_ids(s->o.store, nodes);

    for (size_t i = 0; i < n; i++)
        if (nodes[i] != rpc_self(s->o.rpc) && !rpc_peer_up(s->o.rpc, nodes[i]))
            down = nodes[i];
    return down == 0 || MUTATED(scrub_ignores_down_node)
               ? ST_OK
               : err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW, "node %" PRIu32 " is down",
                         down);
}

static enum status ask(struct scrub_walk *r, node_id node, const struct scrub_request *rq,
                       struct scrub_answer *out, struct err *err)
{
    enum status st = scrub_check_nodes(r->scrub, err);

    return st == ST_OK ? scrub_ask(r->scrub, node, rq, r->stop, out, err) : st;
}

static void end_span_at(struct comparison *c, struct bytes end)
{
    c->end = key_end_min(end, c->end);
}

/* C1: takes the timestamp, and ends the span where keys turn from live to dropped or back. Replicas
 * erase dropped keys at their own pace, and not every node knows which are. */
static enum status find_live_keys(struct scrub_walk *r, struct comparison *c, bool *out_live,
                                  struct err *err)
{
    const struct txn_options opts = {.mode = TXN_READ_ONLY, .cancel = r->stop};
    struct dropped_spans dropped;
    struct txn *t = NULL;
    enum status st;

    TRY(txn_begin(r->scrub->o.space, &opts, &t, err));
    c->ts = txn_read_ts(t);
    TRY(dropped_spans_read(t, &r->mem, &dropped, err));
    *out_live = dropped_spans_next(&dropped, buf_bytes(&r->next), &c->end);
out:
    txn_free(t);
    return st;
}

static struct members_wait members_patience(const struct scrub_walk *r)
{
    return (struct members_wait){
        .deadline_mono_ns = mono_now() + MEMBERS_WAIT_S * (int64_t)NS_PER_S, .cancel = r->stop};
}

static enum status find_replicas(struct scrub_walk *r, struct comparison *c, struct err *err)
{
    struct group *g = members_elsewhere(r->scrub->o.store, c->tablet.group, c->tablet.leader);
    const struct members_wait wait = members_patience(r);
    struct group_ask members;
    enum status st;

    TRY(members_ask(g, &wait, &members, err));
    for (size_t i = 0; i < members.config.n; i++) {
        const struct paxos_member *m = &members.config.members[i];

        c->has_witness |= m->witness;
        /* A replica that is being added may not have rows yet; one that leaves may lose them. */
        if (m->witness || m->part == PAXOS_PART_NONE || paxos_member_comes(m))
            continue;
        c->replicas[c->n].node = m->node;
        c->replicas[c->n++].votes = m->part == PAXOS_PART_VOTER;
    }
out:
    members_forget(g);
    return st;
}

/* Asks one replica after another (C5). The first decides where the span ends. */
static enum status read_digests(struct scrub_walk *r, struct comparison *c, struct err *err)
{
    struct scrub_request rq = {.verb = SCRUB_DIGEST,
                               .tablet = c->tablet.group,
                               .start = buf_bytes(&r->next),
                               .ts = c->ts,
                               .max_bytes = r->span_bytes,
                               .takes_turn = r->is_spread};
    struct scrub_answer answer = {0};
    enum status st = ST_OK;

    for (size_t i = 0; i < c->n; i++) {
        rq.end = c->end;
        TRY(ask(r, c->replicas[i].node, &rq, &answer, err));
        c->replicas[i].digest = answer.digest;
        c->n_bytes = answer.n_bytes;
        c->end = arena_copy(&r->mem, buf_bytes(&answer.end));
        rq.max_bytes = 0;
    }
out:
    buf_fini(&answer.end);
    return st;
}

/* Compares a span that begins at r->next, and ends at `limit` or earlier. */
static enum status compare(struct scrub_walk *r, struct bytes limit, struct comparison *out,
                           struct err *err)
{
    const struct txn_patience how = {.cancel = r->stop};
    bool live = false;
    enum status st;

    *out = (struct comparison){.end = limit};
    TRY(txn_tablet_at(r->scrub->o.space, buf_bytes(&r->next), &how, &r->mem, &out->tablet, err));
    end_span_at(out, out->tablet.end);
    TRY(find_replicas(r, out, err));
    TRY(find_live_keys(r, out, &live, err));
    if ((!live && !MUTATED(scrub_compares_dropped)) || out->n < 2)
        out->n = 0;
    st = read_digests(r, out, err);
out:
    return st;
}

static bool agree(const struct comparison *c, size_t i, size_t k)
{
    const struct mvcc_digest *a = &c->replicas[i].digest, *b = &c->replicas[k].digest;

    return a->lo == b->lo && a->hi == b->hi && a->n_rows == b->n_rows;
}

static size_t count_agreeing(const struct comparison *c, size_t i)
{
    size_t n = 0;

    for (size_t k = 0; k < c->n; k++)
        n += agree(c, i, k);
    return n;
}

static bool all_agree(const struct comparison *c)
{
    return c->n == 0 || count_agreeing(c, 0) == c->n;
}

static bool is_in_majority(const struct comparison *c, node_id node)
{
    for (size_t i = 0; i < c->n; i++)
        if (c->replicas[i].node == node)
            return MUTATED(scrub_trusts_leader) ? node == c->tablet.leader
                                                : 2 * count_agreeing(c, i) > c->n;
    return false;
}

/* Repairing. */

struct repair {
    node_id wrong;  /* differed from the majority in both comparisons */
    node_id source; /* a voter of the majority, which must lead and so sends the snapshot */
};

/* C3: returns false unless a strict majority agrees, and the tablet has no witness. */
static bool choose_repair(const struct comparison *first, const struct comparison *c,
                          struct repair *out)
{
    *out = (struct repair){0};
    for (size_t i = 0; i < c->n; i++) {
        node_id node = c->replicas[i].node;

        if (!is_in_majority(c, node) && !is_in_majority(first, node))
            out->wrong = node;
        if (is_in_majority(c, node) && c->replicas[i].votes &&
            (out->source == 0 || node == c->tablet.leader))
            out->source = node;
    }
    return !c->has_witness && out->wrong != 0 && out->source != 0;
}

static enum status repair(struct scrub_walk *r, const struct comparison *c, struct repair what,
                          struct err *err)
{
    struct group *g = members_elsewhere(r->scrub->o.store, c->tablet.group, c->tablet.leader);
    struct scrub_request rq = {.verb = SCRUB_SAVE,
                               .tablet = c->tablet.group,
                               .start = c->tablet.start,
                               .end = c->tablet.end,
                               .ts = c->ts,
                               .takes_turn = r->is_spread};
    struct members_wait wait = members_patience(r);
    struct scrub_answer answer = {0};
    enum status st;
    int tries = 0;

    ASSERT(is_in_majority(c, what.source)); /* C3 */
    ASSERT(!is_in_majority(c, what.wrong)); /* C3 */
    ASSERT(r->n_repairs < REPAIRS_MAX);
    TRY(members_lead(g, what.source, &wait, err));
    if (!MUTATED(scrub_discards_unsaved))
        TRY(ask(r, what.wrong, &rq, &answer, err)); /* C4 */
    rq.verb = SCRUB_DISCARD;
    rq.takes_turn = false; /* it reads nothing, and must not wait in a queue (C4) */
    do { /* a preferred leader takes the leadership back for as long as it has rows */
        wait = members_patience(r);
        TRY(members_lead(g, what.source, &wait, err));
        st = ask(r, what.wrong, &rq, &answer, err);
    } while (st == ST_RETRY && ++tries < DISCARD_TRIES &&
             job_task_sleep(r->task, RETRY_MS * (int64_t)NS_PER_MS, NULL) == ST_OK);
    TRY(st);
    log_event(r->scrub->o.log, LOG_WARN, "scrub.repair",
              "tablet=%" PRIu64 " node=%" PRIu32 " source=%" PRIu32, c->tablet.group, what.wrong,
              what.source);
    r->summary.n_repaired++;
    r->n_repairs++;
    r->saved_mono = 0;
out:
    buf_fini(&answer.end);
    members_forget(g);
    return st;
}

static void log_mismatch(const struct scrub_walk *r, const struct comparison *c, bool repairs)
{
    struct buf replicas = {0};

    for (size_t i = 0; i < c->n; i++)
        buf_printf(&replicas, "%s%" PRIu32 ":%016" PRIx64 "/%" PRIu64, i > 0 ? "," : "",
                   c->replicas[i].node, c->replicas[i].digest.lo, c->replicas[i].digest.n_rows);
    metric_add(r->scrub->m_mismatches, 1);
    log_event(r->scrub->o.log, LOG_ERROR, "scrub.mismatch",
              "tablet=%" PRIu64 " replicas=%.*s repair=%s", c->tablet.group, (int)replicas.len,
              (const char *)replicas.ptr, repairs ? "yes" : "no");
    buf_fini(&replicas);
}

/* The walk. */

static void note_unresolved(struct scrub_walk *r, group_id tablet)
{
    if (r->summary.last_unresolved == tablet)
        return;
    if (r->summary.n_unresolved++ == 0)
        r->summary.first_unresolved = tablet;
    r->summary.last_unresolved = tablet;
    r->saved_mono = 0;
}

static void advance(struct scrub_walk *r, const struct comparison *c)
{
    ASSERT(c->n != 1); /* one replica has nothing to be compared with */
    r->summary.n_tablets += bytes_eq(c->end, c->tablet.end);
    r->summary.n_rows += c->n > 0 ? c->replicas[0].digest.n_rows : 0;
    r->summary.n_bytes += c->n_bytes;
    r->n_repairs = 0;
    ASSERT(!key_end_below(buf_bytes(&r->limit), c->end));
    r->done = bytes_eq(c->end, buf_bytes(&r->limit));
    if (!r->done)
        buf_assign(&r->next, c->end);
}

/* After a repair the span stays, so that the next call checks the result (C6). */
static enum status scrub_span(struct scrub_walk *r, struct err *err)
{
    struct comparison first, c;
    struct repair what;
    enum status st;

    TRY(compare(r, buf_bytes(&r->limit), &first, err));
    c = first;
    if (!all_agree(&first) && !MUTATED(scrub_compares_once))
        TRY(compare(r, first.end, &c, err)); /* C2 */
    if (!all_agree(&c)) {
        bool repairs = choose_repair(&first, &c, &what) && r->n_repairs < REPAIRS_MAX;

        log_mismatch(r, &c, repairs);
        if (repairs)
            return repair(r, &c, what, err);
        note_unresolved(r, c.tablet.group);
    }
    advance(r, &c);
    /* In a scrub in pieces, each node keeps its own pace. */
    st = job_task_sleep(r->task, r->is_spread ? 0 : scrub_pause_ns(r->scrub, c.n_bytes), err);
out:
    return st;
}

static enum status save_checkpoint(void *arg, struct txn *t, struct err *err)
{
    struct scrub_walk *r = arg;
    struct buf checkpoint = {0};
    enum status st;

    encode_checkpoint(&checkpoint, r);
    txn_frees_room(t); /* a scrub goes on while disks are low */
    st = job_task_save(r->task, t, buf_bytes(&checkpoint), err);
    buf_fini(&checkpoint);
    return st;
}

enum status scrub_walk_save(struct scrub_walk *r, struct err *err)
{
    enum status st;

    if (mono_now() - r->saved_mono < CHECKPOINT_MS * (int64_t)NS_PER_MS)
        return ST_OK;
    st = job_task_transact(r->task, save_checkpoint, r, err);
    r->saved_mono = mono_now();
    return st;
}

/* Turns whatever may pass into ST_RETRY. */
static enum status classify(struct scrub_walk *r, enum status st, struct err *err)
{
    if (st == ST_REJECT && strcmp(err->sqlstate, SQLSTATE_SNAPSHOT_TOO_OLD) == 0) {
        r->span_bytes = r->span_bytes / 2 > SPAN_BYTES_MIN ? r->span_bytes / 2 : SPAN_BYTES_MIN;
        st = ST_RETRY;
    }
    return st == ST_UNKNOWN || st == ST_ABORT ? ST_RETRY : st;
}

enum status scrub_walk_compare(struct scrub_walk *r, bool *out_differs, struct err *err)
{
    struct comparison c;
    enum status st;

    TRY(classify(r, compare(r, buf_bytes(&r->limit), &c, err), err));
    *out_differs = !all_agree(&c);
    if (!*out_differs)
        advance(r, &c);
out:
    return st;
}

/* Waits out whatever may pass, and shows it as the job's status meanwhile. */
enum status scrub_walk_step(struct scrub_walk *r, struct err *err)
{
    enum status st;

    arena_reset(&r->mem);
    st = classify(r, scrub_span(r, err), err);
    if (st == ST_RETRY) {
        job_task_progress(r->task, r->summary.n_rows, err->msg);
        return job_task_sleep(r->task, RETRY_MS * (int64_t)NS_PER_MS, err);
    }
    TRY(st);
    job_task_progress(r->task, r->summary.n_rows, "");
    if (!r->done || r->is_spread)
        st = scrub_walk_save(r, err);
out:
    return st;
}

static enum status finish(struct scrub_walk *r, struct err *err)
{
    const struct scrub_summary *sum = &r->summary;
    struct buf result = {0};

    log_event(r->scrub->o.log, sum->n_unresolved > 0 ? LOG_ERROR : LOG_INFO, "scrub.finished",
              "job=%" PRIu64 " tablets=%" PRIu64 " rows=%" PRIu64 " repaired=%" PRIu64
              " unresolved=%" PRIu64,
              job_task_job(r->task)->id, sum->n_tablets, sum->n_rows, sum->n_repaired,
              sum->n_unresolved);
    if (sum->n_unresolved > 0) {
        (void)err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                      "the replicas of tablet %" PRIu64 " differ and were not repaired",
                      sum->first_unresolved);
        (void)err_detail(err,
                         "Tablets that still differ: %" PRIu64 ". A repair needs a strict majority "
                         "of equal replicas, and a tablet without a witness.",
                         sum->n_unresolved);
        return err_hint(err, "The log lines scrub.mismatch list the replicas. Find the wrong one, "
                             "and replace its node.");
    }
    encode_checkpoint(&result, &(struct scrub_walk){.summary = *sum});
    job_task_set_result(r->task, buf_bytes(&result));
    buf_fini(&result);
    return ST_OK;
}

void scrub_walk_init(struct scrub_walk *r, struct scrub *s, struct job_task *task)
{
    *r = (struct scrub_walk){.scrub = s,
                             .task = task,
                             .stop = job_task_stop_flag(task),
                             .span_bytes = s->o.span_bytes,
                             .saved_mono = mono_now()};
    arena_init(&r->mem, 0);
}

void scrub_walk_fini(struct scrub_walk *r)
{
    buf_fini(&r->next);
    buf_fini(&r->limit);
    buf_fini(&r->pieces);
    buf_fini(&r->suspects);
    arena_fini(&r->mem);
}

enum status scrub_run(void *arg, struct job_task *task, struct err *err)
{
    struct scrub_walk r;
    enum status st;

    scrub_walk_init(&r, arg, task);
    if (!resume(&r)) {
        scrub_walk_fini(&r);
        scrub_walk_init(&r, arg, task);
        r.is_spread = r.done = job_can_spread(task); /* no span is suspect yet */
    }
    if (r.is_spread)
        TRY(scrub_in_pieces(&r, err));
    while (!r.done)
        TRY(scrub_walk_step(&r, err));
    st = finish(&r, err);
out:
    scrub_walk_fini(&r);
    return st;
}
