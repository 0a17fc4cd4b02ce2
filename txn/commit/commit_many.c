#include "txn/commit/commit_many.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "base/reason.h"
#include "txn/commit/commit_plan.h"
#include "txn/commit/commit_retry.h"
#include "txn/commit/txn_name.h"
#include "txn/gateway/probe.h"
#include "txn/space_int.h"

enum {
    LOOK_S = 5,             /* between two looks for the next */
    OVERDUE_S = 15,         /* one that is committed, and not known to all after that, likewise */
    LOOK_MAX = 64,          /* so many at a time */
    REVOKED_VOTE_MS = 1500, /* for votes while no lease is granted, plus two round trips */
    BOUND_IN_THE_PAST = 1   /* no commit has a timestamp below it */
};

static void next_phase(struct many *m);

static void unlist_recovery(struct many *m)
{
    struct many **at = &m->s->recoveries;

    if (!m->is_listed)
        return;
    pthread_mutex_lock(&m->s->mu);
    while (*at != m)
        at = &(*at)->next;
    *at = m->next;
    pthread_mutex_unlock(&m->s->mu);
    m->is_listed = false;
}

static void many_free(struct many *m)
{
    struct txn_space *s = m->s;

    unlist_recovery(m);
    many_drop_legs(m);
    free(m->legs);
    buf_fini(&m->anchors);
    free(m);
    s->n_many--;
    space_work_ended(s);
}

static struct many *many_new(struct txn_space *s)
{
    struct many *m = xcalloc(1, sizeof *m);

    m->s = s;
    m->until = TSTAMP_MAX;
    s->n_many++;
    return m;
}

/* Legs of a phase run at once; whoever ends last goes on. */

static void on_leg(struct op *op, enum status st, struct err *err)
{
    struct leg *g = (struct leg *)op;
    struct many *m = g->m;

    g->st = st;
    g->fate = op->a.fate;
    g->err = *err;
    if (m->phase == VOTE)
        g->fate.until = op->a.ts;
    if (m->phase == COMMIT)
        g->fate.ts = op->a.ts;
    if (m->phase == COMMIT) /* after a merge, a tablet with other locks may report the outcome */
        g->ended = st == ST_OK && !m->t->own_id && !op->in_doubt;
    if (m->phase == PREPARE)
        g->ended = st == ST_OK && g->fate.state == XACT_PREPARED;
    if (m->phase <= PREPARE) {
        g->at = op->at;
        g->group = op->rq.group != 0 ? op->rq.group : g->group;
        g->term = op->rq.ref.term;
        g->hold = op->rq.ref.hold;
    }
    if (atomic_fetch_sub(&m->n_left, 1) == 1)
        next_phase(m);
}

/* A participant without a leader must not keep all gateways from renewing their leases. */
static void limit_vote(const struct many *m, struct op *op)
{
    int64_t deadline = space_mono(m->s) + (int64_t)REVOKED_VOTE_MS * NS_PER_MS +
                       2 * atomic_load(&m->s->farthest_rtt_ns);

    if (op->deadline_mono_ns == 0 || deadline < op->deadline_mono_ns)
        op->deadline_mono_ns = deadline;
}

static void begin_leg(struct many *m, struct leg *g, uint32_t part)
{
    static const enum request_kind kinds[] = {
        [WHERE] = REQUEST_WHERE,     [VOTE] = REQUEST_VOTE,           [COMMIT] = REQUEST_COMMIT,
        [PREPARE] = REQUEST_PREPARE, [FATE] = REQUEST_FATE,           [DECIDE] = REQUEST_DECIDE,
        [KNOWN] = REQUEST_KNOWN,     [KNOWN_AT_HOME] = REQUEST_KNOWN, [REVOKE] = REQUEST_COMMIT};
    struct txn *t = m->t;
    struct op *op = &g->op;
    const struct buf *anchors = g->short_anchors.len > 0 ? &g->short_anchors : &m->anchors;

    if (t != NULL && m->phase <= PREPARE)
        txn_op_init(t, op, kinds[m->phase], 0);
    else
        op_init(op, m->s, kinds[m->phase], NULL);
    if (m->phase > PREPARE)
        op->deadline_mono_ns = space_mono(m->s) + m->s->o.op_timeout_ns;
    op->rq.part =
        (struct leader_part){.id = m->id,
                             .part = part,
                             .since = m->since,
                             .anchors = buf_bytes(anchors),
                             .alias = t != NULL && part == m->home ? t->id : (struct txn_id){0},
                             .s = m->s_end,
                             .haste = t != NULL ? PART_SENT : m->haste};
    if (m->phase <= PREPARE) {
        op->addressed = op->rq.group = g->group;
        op->rq.ref.keeps_id = m->phase == COMMIT && txn_must_keep_id(t);
        op->rq.start = g->anchor;
        op->rq.ref.term = g->term;
        op->rq.ref.hold = g->hold;
        op->rq.ref.rests = g->rests;
        op->at = g->at;
        op->rq.commit = (struct leader_commit){.id = t->id,
                                               .until = m->until,
                                               .firm_until = m->firm_until,
                                               .schema = t->schema,
                                               .scope = txn_changed_rows(t),
                                               .frees = t->frees,
                                               .fresh = !t->own_id,
                                               .guarded = t->name_guarded,
                                               .blind = g->at == 0,
                                               .ahead = g->ahead,
                                               .writes = g->writes,
                                               .n_writes = g->n_writes};
    }
    if (m->phase == COMMIT || m->phase == PREPARE) {
        op->pass = &t->pass;
        op->may_yield = commit_may_yield(t);
    }
    if (m->phase > WHERE && m->phase <= PREPARE) {
        op->waits_long = probe_commit_waits;
        op->waits_arg = t;
    }
    if (m->phase == REVOKE)
        op->rq.commit.firm_until = BOUND_IN_THE_PAST;
    if (m->phase == VOTE)
        op->rq.end = g->neighbor;
    if (m->phase == VOTE && m->revoked)
        limit_vote(m, op);
    if (t != NULL && t->proof != NULL && m->phase >= VOTE && m->phase <= PREPARE)
        op->rq.proof = &g->proof;
    if (t != NULL)
        op->trace.to = m->trace;
    op->finished = on_leg;
}

/* What must hold before a phase starts. */
static void check_phase(const struct many *m, enum phase phase, size_t end)
{
    ASSERT(atomic_load(&m->n_left) == 0); /* phases do not overlap */
    ASSERT(end <= m->n_legs);
    ASSERT(phase > PREPARE || m->t != NULL);                 /* recovery never prepares */
    ASSERT(phase < DECIDE || m->t == NULL || m->s_end == 0); /* a commit is reported before */
    ASSERT(phase > FATE || m->s_end == 0);      /* nothing is asked after a commit decision */
    ASSERT(phase < KNOWN || m->s_end != 0);     /* only commits are forgotten explicitly */
    ASSERT(phase < KNOWN || m->sole_part == 0); /* T51: it has not told all participants */
    ASSERT(phase != REVOKE || (m->t->schema && end == 1));
    ASSERT(phase != COMMIT || m->n_writers == 1);
    ASSERT(phase != PREPARE || m->n_writers > 1);
}

/* Legs first..end-1; none is as if all had ended. */
static void run_legs(struct many *m, enum phase phase, size_t first, size_t end)
{
    check_phase(m, phase, end);
    m->phase = phase;
    atomic_store(&m->n_left, end - first + 1);
    for (size_t i = 0; i < m->n_legs; i++)
        m->legs[i]->runs = i >= first && i < end;
    for (size_t i = first; i < end; i++)
        begin_leg(m, m->legs[i], i > 0 && m->sole_part != 0 ? m->sole_part : (uint32_t)i);
    for (size_t i = first; i < end; i++)
        op_start_here(&m->legs[i]->op);
    store_rouse(m->s->o.store);
    if (atomic_fetch_sub(&m->n_left, 1) == 1)
        next_phase(m);
}

/* Who takes part. */

static bool any_unknown(const struct many *m)
{
    for (size_t i = 0; i < m->n_writers; i++)
        if (m->legs[i]->group == 0)
            return true;
    return false;
}

/* Its end, for whoever waits for the transaction. */

/* What is committed or prepared in the group has a name of its own: nobody need release it. Several writers may have come to lie in it. */
static bool ends_by_itself(const struct many *m, group_id group)
{
    size_t here = 0, ended = 0;

    for (size_t i = 0; i < m->n_writers; i++) {
        here += m->legs[i]->group == group;
        ended += m->legs[i]->group == group && m->legs[i]->ended;
    }
    return m->s_end != 0 && here > 0 && ended == here; /* T32: an abort leaves the locks */
}

static void add_proofs(struct many *m)
{
    for (size_t i = 0; i < m->n_legs; i++) {
        struct leg *g = m->legs[i];

        g->proof.group = g->group;
        g->proof.writes = i < m->n_writers;
        proof_add(m->t, &g->proof);
    }
}

/* An aborted participant drops its intents, and a schema change its locks in the catalog. */
static bool may_retry(const struct many *m, const struct err *why)
{
    const struct txn *t = m->t;

    return commit_may_retry(t, why) && (m->n_asked == 0 || (t->n_ahead == 0 && !t->schema));
}

static void tell(struct many *m, enum status st, const struct err *why)
{
    struct txn *t = m->t;
    struct txn_done done = m->done;
    struct err err;
    tstamp s;

    if (t == NULL)
        return;
    if (st != ST_OK)
        err = *why;
    if (st == ST_ABORT && may_retry(m, &err)) { /* it stays in TXN_COMMITTING, with its locks */
        txn_unbound(t, st, 0, false);
        m->t = NULL;
        done.fn(done.arg, st, 0, &err);
        return;
    }
    for (struct txn_part *p = &t->part; p != NULL; p = p->more) {
        p->rests = 0;
        if (ends_by_itself(m, p->group)) {
            txn_unlist(p);
            p->at = 0;
        }
    }
    t->state = TXN_ENDED;
    txn_let_go(t);
    s = m->earlier != 0 ? m->earlier : m->s_end;
    add_proofs(m);
    proof_end(t, st, s);
    txn_unbound(t, st, s, false);
    m->t = NULL;
    done.fn(done.arg, st, st == ST_OK && m->n_writers > 0 ? s : 0, st == ST_OK ? NULL : &err);
}

static const struct leg *first_failed(const struct many *m)
{
    for (size_t i = 0; i < m->n_legs; i++)
        if (m->legs[i]->runs && m->legs[i]->st != ST_OK)
            return m->legs[i];
    return NULL;
}

/* The rule: by what all parts say. True: it has an end, and m->s_end is its timestamp or 0. */
static bool decide(struct many *m)
{
    tstamp s = 0, until = TSTAMP_MAX;
    bool all = true;

    for (size_t i = 0; i < m->n_writers; i++) {
        const struct leg *g = m->legs[i];

        if (g->st != ST_OK) {
            all = false;
            continue;
        }
        if (g->fate.state != XACT_PREPARED) { /* somebody else has come to an end already */
            m->s_end = g->fate.state == XACT_COMMITTED ? g->fate.ts : 0;
            m->earlier = g->fate.earlier;
            return true;
        }
        s = g->fate.ts > s ? g->fate.ts : s;
        until = g->fate.until < until ? g->fate.until : until;
    }
    if (!all && !MUTATED(decided_by_some))
        return false;
    /* T13: above everything that was read. Recovery of an ended part has no participants left. */
    ASSERT(!all || m->n_writers == 0 || s >= m->since || MUTATED(timestamp_below_latest));
    m->s_end = s < until || MUTATED(bounds_not_compared) ? s : 0;
    if (m->s_end == 0 && m->why.st == ST_OK)
        (void)leader_say_late(&m->why);
    return true;
}

static bool is_aborted(const struct many *m)
{
    return m->s_end == 0 && m->earlier == 0;
}

static void explain_abort(struct many *m)
{
    if (m->why.st == ST_OK)
        (void)err_abort_for(&m->why, REASON_ATTEMPT_ABORTED,
                            "the transaction lost its locks or was aborted");
    if (m->why.st == ST_UNKNOWN)
        m->why.st = ST_ABORT;
}

static void tell_decision(struct many *m)
{
    if (is_aborted(m))
        explain_abort(m);
    tell(m, is_aborted(m) ? m->why.st : ST_OK, &m->why);
}

/* A retry begins when all participants have made their locks ordinary ones again. */
static void send_decision(struct many *m)
{
    if (m->t != NULL && is_aborted(m))
        explain_abort(m);
    if (m->t == NULL || !is_aborted(m) || !may_retry(m, &m->why))
        tell_decision(m);
    run_legs(m, DECIDE, 0, m->n_writers);
}

/* Phases. */

/* All at once. But who changes the schema may have to wait for leases: the catalog, whose part is the first, is prepared before the others, which
 * somebody would give up meanwhile. */
static void prepare_next(struct many *m)
{
    size_t first = m->n_asked;

    ASSERT(first < m->n_writers); /* no participant is asked twice */
    m->n_asked = m->t->schema && !m->revoked && first == 0 ? 1 : m->n_writers;
    run_legs(m, PREPARE, first, m->n_asked);
}

static void refuse_too_many(struct many *m)
{
    struct err err;

    (void)err_set(&err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                  "the transaction writes to %zu tablets, but the limit is %d", m->n_writers,
                  RECORD_PARTS_MAX);
    tell(m, err_hint(&err, "Divide it into smaller transactions."), &err);
    many_free(m);
}

/* T8: revoking leases can take longer than a vote lasts, so a schema change does that first. It
 * sends the catalog's writes as a commit that cannot meet its bound. The leader takes the locks,
 * revokes the leases, and then refuses the commit but keeps both. */
static void revoke_or_vote(struct many *m)
{
    if (m->n_writers > RECORD_PARTS_MAX)
        refuse_too_many(m);
    else if (m->t->schema && m->n_writers > 0 && m->n_legs > m->n_writers &&
             m->legs[0]->group == TXN_CATALOG_GROUP)
        run_legs(m, REVOKE, 0, 1);
    else
        run_legs(m, VOTE, m->n_writers, m->n_legs);
}

/* The real commit repeats every check, so it may follow any refusal by the leader of its locks. */
static void after_revoke(struct many *m)
{
    const struct leg *g = m->legs[0];
    struct tt_interval now = tt_now(m->s->o.tt);

    if (g->st != ST_ABORT || g->op.in_doubt || g->term == 0) {
        struct err err = g->err;

        m->earlier = g->st == ST_OK ? g->op.a.ts : 0; /* an earlier attempt with the caller's id */
        ASSERT(g->st != ST_OK || m->t->own_id || MUTATED(bounds_not_compared));
        tell(m, g->st, &err);
        many_free(m);
        return;
    }
    m->revoked = true;
    if (!tt_is_void(now) && now.latest > m->since) /* T15: the grace period begins now */
        m->since = now.latest;
    run_legs(m, VOTE, m->n_writers, m->n_legs);
}

static void after_votes(struct many *m)
{
    const struct leg *failed = first_failed(m);
    struct err err;

    if (failed != NULL) {
        err = failed->err;
        tell(m, failed->st == ST_UNKNOWN ? ST_RETRY : failed->st, &err);
        many_free(m);
        return;
    }
    for (size_t i = m->n_writers; i < m->n_legs; i++)
        if (m->firm_until == 0 || m->legs[i]->fate.until < m->firm_until)
            m->firm_until = m->legs[i]->fate.until;
    if (m->n_writers > 1) {
        prepare_next(m);
        return;
    }
    if (m->n_writers == 1) {
        run_legs(m, COMMIT, 0, 1);
        return;
    }
    /* Nothing was written: it was all true at `since`, if the locks lasted so long. */
    m->s_end = m->since < m->firm_until ? m->since : 0;
    tell_decision(m);
    many_free(m);
}

static void after_commit(struct many *m)
{
    const struct leg *g = m->legs[0];
    struct err err = g->err;

    m->s_end = g->fate.ts;
    tell(m, g->st, &err);
    many_free(m);
}

/* Once one PREPARE has left, only the logs say how it ends. */
static void after_prepare(struct many *m)
{
    const struct leg *failed = first_failed(m);

    if (failed != NULL)
        m->why = failed->err;
    if (failed == NULL && m->n_asked < m->n_writers && m->legs[0]->fate.state == XACT_PREPARED) {
        prepare_next(m);
        return;
    }
    if (!decide(m)) {
        run_legs(m, FATE, 0, m->n_writers);
        return;
    }
    send_decision(m);
}

static void after_fate(struct many *m)
{
    struct err err;

    if (!decide(m)) {
        (void)err_set(&err, ST_UNKNOWN, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN,
                      "the outcome of the commit is unknown: %.200s", first_failed(m)->err.msg);
        tell(m, ST_UNKNOWN, &err);
        many_free(m); /* the leaders of its parts look after them */
        return;
    }
    send_decision(m);
}

/* T51: while the first participant is prepared, it is for that one to ask the others. */
static void after_first_fate(struct many *m)
{
    const struct leg *first = m->legs[0];

    if (first->st != ST_OK ||
        (first->fate.state == XACT_PREPARED && !MUTATED(prepared_first_means_aborted))) {
        many_free(m);
        return;
    }
    m->s_end = first->fate.state == XACT_COMMITTED ? first->fate.ts : 0;
    run_legs(m, DECIDE, 1, 2);
}

/* What is forgotten costs syncs as well: so all that have ended since the last tick are forgotten together. */
static void forget_later(struct many *m)
{
    struct txn_space *s = m->s;

    unlist_recovery(m);
    m->next = s->decided;
    while (!atomic_compare_exchange_weak(&s->decided, &m->next, m))
        ;
    if (atomic_load(&s->stopped)) /* no tick follows */
        many_forsake(s);
}

static struct many *take_decided(struct txn_space *s)
{
    return atomic_exchange(&s->decided, NULL);
}

void many_forsake(struct txn_space *s)
{
    for (struct many *m = take_decided(s), *next; m != NULL; m = next) {
        next = m->next;
        many_free(m);
    }
}

static void next_phase(struct many *m)
{
    const struct leg *failed = first_failed(m);

    if (m->t != NULL && m->t->waits != NULL)
        probe_waits(m->t, NULL);
    for (size_t i = 0; i < m->n_legs; i++) {
        if (!m->legs[i]->runs)
            continue;
        if (m->t != NULL && m->phase > WHERE && m->phase <= PREPARE)
            txn_take_part(m->t, &m->legs[i]->op); /* it may have locked something */
        if (m->phase == COMMIT || m->phase == PREPARE)
            commit_count_wait(m->t, &m->legs[i]->op);
        op_fini(&m->legs[i]->op);
    }
    switch (m->phase) {
    case WHERE:
        many_plan(m);
        if (any_unknown(m) && failed == NULL)
            run_legs(m, WHERE, 0, m->n_writers);
        else
            revoke_or_vote(m);
        return;
    case REVOKE:
        after_revoke(m);
        return;
    case VOTE:
        after_votes(m);
        return;
    case COMMIT:
        after_commit(m);
        return;
    case PREPARE:
        after_prepare(m);
        return;
    case FATE:
        if (m->sole_part != 0)
            after_first_fate(m);
        else
            after_fate(m);
        return;
    case DECIDE:
        if (m->t != NULL)
            tell_decision(m);
        if (failed == NULL && m->s_end != 0 && m->sole_part == 0) {
            forget_later(m);
            return;
        }
        break;
    case KNOWN: /* the first part forgets last: it is the one that reminds the others */
        if (failed == NULL) {
            run_legs(m, KNOWN_AT_HOME, 0, 1);
            return;
        }
        break;
    case KNOWN_AT_HOME:
        break;
    }
    many_free(m);
}

void many_commit(struct txn *t, struct txn_done done)
{
    struct many *m = many_new(t->s);
    struct err err;
    tstamp now;
    enum status st;

    m->t = t;
    m->done = done;
    m->trace = thread_trace;
    TRY(space_now(t->s, &now, &err));
    m->id = space_new_id(t->s, now);
    m->since = now > t->seen.newest ? now : t->seen.newest + 1;
    TRY(txn_schema_until(t, 0, now, &m->until, &err));
    many_plan(m);
    if (any_unknown(m))
        run_legs(m, WHERE, 0, m->n_writers);
    else
        revoke_or_vote(m);
    return;
out:
    tell(m, st, &err);
    many_free(m);
}

/* Looking after what others have left. */

/* T15: a recovery asks and tells all participants, so a node needs only one at a time for an
 * attempt. One in more haste may overtake it. Returns false if `m` is not needed. */
static bool list_recovery(struct many *m)
{
    struct txn_space *s = m->s;
    const struct many *other;

    pthread_mutex_lock(&s->mu);
    other = s->recoveries;
    while (other != NULL && !(txn_id_eq(other->id, m->id) && other->haste >= m->haste &&
                              (other->sole_part == 0 || other->sole_part == m->sole_part)))
        other = other->next;
    m->is_listed = other == NULL;
    if (m->is_listed) {
        m->next = s->recoveries;
        s->recoveries = m;
    }
    pthread_mutex_unlock(&s->mu);
    return m->is_listed;
}

static void look_after(struct txn_space *s, const struct leader_part *p, tstamp ended)
{
    struct many *m = many_new(s);

    m->id = p->id;
    m->since = p->since;
    m->haste = p->haste;
    m->sole_part = record_anchors_are_short(p->anchors) ? p->part : 0;
    if (!list_recovery(m)) {
        many_free(m);
        return;
    }
    metric_add(s->m_recoveries, m->sole_part == 0);
    m->s_end = ended;
    many_plan_recovery(m, p);
    run_legs(m, ended == 0 ? FATE : DECIDE, 0, m->sole_part != 0 ? 1 : m->n_writers);
}

static void look_at(struct txn_space *s, struct leader *l, int64_t mono_ns)
{
    struct tt_interval now = tt_now(s->o.tt);
    struct leader_part parts[LOOK_MAX];
    struct xact overdue[LOOK_MAX];
    struct arena mem;
    size_t n;

    arena_init(&mem, 0);
    n = leader_silent(l, mono_ns, LOOK_MAX, &mem, parts);
    for (size_t i = 0; i < n; i++)
        look_after(s, &parts[i], 0);
    n = tt_is_void(now) || !s->looks_for_overdue
            ? 0
            : tablet_unfinished(group_tablet(leader_group(l)),
                                now.earliest - (tstamp)OVERDUE_S * NS_PER_S, LOOK_MAX, &mem,
                                overdue);
    for (size_t i = 0; i < n; i++)
        look_after(s,
                   &(struct leader_part){.id = overdue[i].id,
                                         .since = overdue[i].since,
                                         .anchors = overdue[i].anchors},
                   overdue[i].ts);
    arena_fini(&mem);
}

void many_look_after(struct txn_space *s, int64_t mono_ns)
{
    for (struct many *m = take_decided(s), *next; m != NULL; m = next) {
        next = m->next;
        run_legs(m, KNOWN, 1, m->n_writers);
    }
    s->looks_for_overdue = mono_ns - s->overdue_mono > (int64_t)LOOK_S * NS_PER_S;
    if (s->looks_for_overdue)
        s->overdue_mono = mono_ns;
    for (size_t i = 0; i < s->n_awake; i++) {
        struct leader *l = space_leader(s->awake[i]);

        if (leader_term(l) != 0 && (s->looks_for_overdue || !leader_rests(l)) &&
            leader_has_parts(l))
            look_at(s, l, mono_ns);
    }
}
