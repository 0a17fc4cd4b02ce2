/* The gateway's side of delegation: which batches are probed, and where they may go. */
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "placement/core/locality.h"
#include "sql/bind/portable.h"
#include "sql/catalog/placement.h"
#include "sql/session/currvals.h"
#include "sql/session/delegation_int.h"
#include "txn/admin/shown.h"
#include "txn/admin/version.h"

enum { CURRVALS_MAX = 256 /* they travel with every batch */, PROBE_MAX_MS = 1000 };
enum { TIMED_PROBE_MAX_MS = 100 /* under a statement_timeout */ };

const enum delegation_mode *delegation_mode_of(const struct session *s)
{
    return settings_delegation(s->settings);
}

static bool is_forced(const struct session *s)
{
    return *delegation_mode_of(s) == DELEGATION_FORCED;
}

void delegation_offer(struct session *s, const struct delegation_offer *offer)
{
    ASSERT(s->state == SESSION_IDLE && s->txn == NULL);
    if (s->delegation == NULL)
        delegation_init(s);
    ASSERT(s->delegation->phase == PHASE_IDLE);
    s->delegation->phase = PHASE_OFFERED;
    s->delegation->offer = *offer;
}

void delegation_begin_probe(struct session *s, const struct stmt *stmt)
{
    const uint64_t mix = 0x9e3779b97f4a7c15;
    struct delegation *d = s->delegation;

    /* A statement by itself says little about the transactions that it begins. */
    d->key = stmt->fingerprint ^ (2 * (uint64_t)s->database + s->batch.several) * mix;
    d->phase = PHASE_PROBING;
    d->has_several_statements = s->batch.several;
    d->n_unportable = n_unportable;
    d->tally = (struct call_tally){0};
    thread_call_watch = &d->watch;
}

static void go_idle(struct delegation *d, int64_t spent_ns)
{
    d->phase = PHASE_IDLE;
    d->spent_ns = spent_ns;
    thread_call_watch = NULL;
}

void delegation_finish(struct session *s)
{
    struct delegation *d = s->delegation;

    if (d == NULL)
        return;
    ASSERT(d->phase != PHASE_FOUND);
    /* A proxy could not return a result that was long enough to be sent in parts. */
    if (d->phase == PHASE_COUNTING && d->tally.n_calls > 0 &&
        d->offer.count_transactions(d->offer.arg) > 0)
        delegation_hint_ran_here(d->offer.hints, d->key, &d->tally);
    go_idle(d, 0);
}

/* F21: returns whether the session has or needs something that its identity does not carry. The
 * quotas on work and the statement log would count the probe as well as the proxy. */
static bool is_tied_to_gateway(struct session *s)
{
    return (session_has_own_objects(s) && !MUTATED(proxy_lacks_session_objects)) ||
           s->state_report.seeded || s->subscriber != NULL || s->cache != NULL || s->replication ||
           s->loaded != NULL || s->is_operators_dump || s->stale_login.stale ||
           s->cluster_mode != CLUSTER_MODE_READ_WRITE ||
           session_currvals(s)->now.n > CURRVALS_MAX ||
           s->stats.log->statements >= LOG_STATEMENTS_MOD ||
           (tenancy_limits_work(&s->tenancy) && !MUTATED(proxy_escapes_quota));
}

static struct locality locality_of(const struct session *s, node_id node)
{
    struct locality at;
    struct arena mem;

    arena_init(&mem, 0);
    if (locality_parse(txn_locality_of(s->db->opts.space, node, &mem), &at, NULL) != ST_OK)
        at = (struct locality){0};
    arena_fini(&mem);
    return at;
}

/* F23: which tables a batch reaches shows only as it runs, so all residencies count. The gateway's
 * own region has seen the batch anyway. */
static bool residencies_admit(struct session *s, node_id node)
{
    struct admitted_node *known = &s->delegation->admitted[node % ADMITTED_NODES];

    if (known->node != node || known->catalog != s->catalog->version) {
        const struct locality there = locality_of(s, node);
        const struct locality here = locality_of(s, txn_node(s->db->opts.space));

        *known = (struct admitted_node){
            node, s->catalog->version,
            (here.region[0] != '\0' && strcmp(here.region, there.region) == 0) ||
                place_all_admit(s->catalog, there.region)};
    }
    return known->is_admitted || MUTATED(batch_leaves_residency);
}

/* The proxy would repeat that work, with a new statement_timeout. */
static bool has_run_long(const struct session *s)
{
    return mono_now() - s->stats.start_mono > PROBE_MAX_MS * (int64_t)NS_PER_MS;
}

static struct delegation_hint hint_of(const struct session *s)
{
    return delegation_hint_get(s->delegation->offer.hints, s->delegation->key);
}

/* Returns whether the batch is closed, and likely to gain on another node. */
static bool is_wanted(const struct session *s)
{
    const struct delegation_offer *offer = &s->delegation->offer;
    const unsigned n = offer->count_transactions(offer->arg);

    return n > 0 && (is_forced(s) || hint_of(s).score >= (n > 1 ? 0 : 1)) &&
           version_allows(txn_cluster_version(s->db->opts.space), FEATURE_DELEGATION);
}

/* statement_timeout starts again at the proxy, so the statement would overrun it by this time. */
static bool has_used_timeout(const struct session *s)
{
    const int64_t allowed_ns = TIMED_PROBE_MAX_MS * (int64_t)NS_PER_MS;

    return s->deadline_mono_ns != 0 &&
           s->deadline_mono_ns - mono_now() < settings_timeout_ns(s->settings) - allowed_ns;
}

static enum status end_probe(struct session *s, struct txn_leader at, struct err *err)
{
    struct delegation *d = s->delegation;
    struct txn_space *space = s->db->opts.space;
    const group_id usual = hint_of(s).tablet;

    if (at.node == 0 && is_forced(s))
        at = txn_locate_tablet(space, TXN_CATALOG_GROUP);
    if (at.node == 0 || (!is_forced(s) && (at.node == txn_node(space) || has_run_long(s))) ||
        s->batch.kept || s->batch.stream || s->txn == NULL || n_unportable != d->n_unportable ||
        has_used_timeout(s) || is_tied_to_gateway(s) || !residencies_admit(s, at.node) ||
        txn_new_id(space, &d->grant.id, NULL) != ST_OK)
        return ST_OK;
    d->phase = PHASE_FOUND;
    d->target = at.node;
    d->grant.may_write = s->mode == TXN_READ_WRITE;
    d->grant.homes = (struct txn_homes){{at.tablet, usual != at.tablet ? usual : 0}};
    d->catalog = s->catalog->version;
    d->first_made = s->batch.first_made;
    return delegation_stop(s, err);
}

static void stop_probing(struct session *s)
{
    ASSERT(s->delegation->phase == PHASE_PROBING);
    s->delegation->phase = PHASE_COUNTING;
}

enum status delegation_probe_call(struct session *s, struct txn_leader at, struct err *err)
{
    stop_probing(s);
    return is_wanted(s) ? end_probe(s, at, err) : ST_OK;
}

enum status delegation_probe_nextval(struct session *s, struct err *err)
{
    return delegation_probe_call(s, txn_locate_tablet(s->db->opts.space, hint_of(s).tablet), err);
}

enum status delegation_probe_commit(struct session *s, struct err *err)
{
    stop_probing(s);
    return (txn_will_write(s->txn) || is_forced(s)) && is_wanted(s)
               ? end_probe(s, txn_locate_writes(s->txn), err)
               : ST_OK;
}

node_id delegation_found(struct session *s, struct delegation_grant *out)
{
    struct delegation *d = s->delegation;

    if (d == NULL || d->phase != PHASE_FOUND)
        return 0;
    ASSERT(s->txn == NULL && s->left_commit.txn == NULL); /* F19 */
    thread_call_watch = NULL;
    session_drop_batch(s);
    activity_resume_work(s->activity);
    *out = d->grant;
    return d->target;
}

void delegation_rewind(struct session *s, int64_t spent_ns)
{
    ASSERT(s->delegation->phase == PHASE_FOUND);
    session_drop_made_since(s, s->delegation->first_made);
    go_idle(s->delegation, spent_ns);
    session_rests(s);
}

void delegation_accept(struct session *s, struct bytes state, tstamp committed)
{
    ASSERT(s->delegation->phase == PHASE_FOUND);
    delegation_take_state(s, state);
    if (committed > s->last_commit)
        s->last_commit = committed;
    go_idle(s->delegation, 0);
    session_rests(s);
}

void delegation_learn(struct session *s, const struct delegation_report *report)
{
    delegation_hint_ran_there(s->delegation->offer.hints, s->delegation->key, report);
}

void delegation_count_failure(struct session *s, int64_t waited_ns, const struct err *err)
{
    session_objectives_refuse(s, waited_ns, err->st, err);
}

bool delegation_is_cancelled(const struct session *s)
{
    return __atomic_load_n(&s->cancel, __ATOMIC_RELAXED);
}

int64_t delegation_timeout_ns(const struct session *s)
{
    return settings_timeout_ns(s->settings);
}

bool delegation_has_several_statements(const struct session *s)
{
    return s->delegation->has_several_statements;
}

bool delegation_must_return(const struct session *s)
{
    return tenancy_limits_cpu(&s->tenancy) && !MUTATED(proxy_outruns_new_quota);
}
