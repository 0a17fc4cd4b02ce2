/* What a probe and a proxy may run (F21), and how they are stopped. */
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/keycodec.h"
#include "base/mutant.h"
#include "base/reason.h"
#include "sql/bind/portable.h"
#include "sql/catalog/change.h"
#include "sql/parse/ast_explain.h"
#include "sql/session/delegation_int.h"
#include "txn/admin/shown.h"
#include "txn/commit/commit_hook.h"

/* Outcomes are kept for a minute after the start of their id (T16), and the gateway needs time to
 * ask for one. A new id costs a round trip, which matters little to so slow a transaction. */
enum { ID_MAX_AGE_S = 2 };
enum { FREE_CALLS = 2 /* that a proxy may make for rows on other nodes */ };

/* Requests for system tables belong to other transactions of the thread, such as a sequence's. */
static bool is_for_rows(struct bytes key)
{
    struct rd in = rd_of(key);

    return key.len == 0 || key_get_id(&in) == CATALOG_USER_DATABASE;
}

/* F27: returns whether a proxy would lose more by the call than its batch has gained. A later
 * transaction that begins at the gateway's tablets has gained nothing. */
static bool strays(const struct session *s, const struct watched_call *call)
{
    const struct delegation *d = s->delegation;

    return *delegation_mode_of(s) != DELEGATION_FORCED && !MUTATED(proxy_strays) &&
           (d->tally.n_calls >= FREE_CALLS + d->n_answered / 2 ||
            (d->n_answered > 0 && call->node == d->grant.id.gateway));
}

static enum status before_call(void *session, const struct watched_call *call, struct err *err)
{
    struct session *s = session;
    struct delegation *d = s->delegation;

    if (!is_for_rows(call->key))
        return ST_OK;
    if (call->may_stop && call->tablet != 0 && d->phase == PHASE_PROBING &&
        delegation_probe_call(s, (struct txn_leader){call->tablet, call->node}, err) != ST_OK)
        return err->st;
    if (call->may_stop && d->phase == PHASE_SERVING && strays(s, call)) {
        d->phase = PHASE_REFUSING;
        d->has_strayed = true;
    }
    if (call->may_stop && delegation_has_stopped(s))
        return delegation_stop(s, err);
    if (d->tally.n_calls++ == 0)
        d->first_node = call->node;
    if (d->tally.tablet == 0)
        d->tally.tablet = call->tablet;
    d->tally.n_to_first += call->node == d->first_node;
    return ST_OK;
}

void delegation_init(struct session *s)
{
    s->delegation = xcalloc(1, sizeof *s->delegation);
    s->delegation->watch = (struct call_watch){before_call, s};
}

void delegation_close(struct session *s)
{
    if (s->delegation == NULL)
        return;
    ASSERT(!delegation_is_proxy(s) || !session_leaves(s));
    if (thread_call_watch == &s->delegation->watch)
        thread_call_watch = NULL;
    buf_fini(&s->delegation->settings);
    free(s->delegation);
    s->delegation = NULL;
}

enum status delegation_stop(struct session *s, struct err *err)
{
    struct err why;
    enum status st = err_set(&why, MUTATED(probe_end_catchable) ? ST_REJECT : ST_ABORT,
                             SQLSTATE_SERIALIZATION_FAILURE,
                             "could not serialize access: the statement is moving to another node");

    ASSERT(delegation_has_stopped(s));
    s->routines.may_retry = false;
    s->routines.notices.n = 0;
    s->stats.in_txn = false;
    if (s->txn != NULL && !MUTATED(probe_end_catchable))
        txn_doom(s->txn, &why);
    if (err != NULL)
        *err = why;
    return st;
}

/* Unlike delegation_keep_here(), this says nothing about the next run of the statement. */
static enum status refuse_once(struct session *s, struct err *err)
{
    s->delegation->phase = PHASE_REFUSING;
    return delegation_stop(s, err);
}

enum status delegation_keep_here(struct session *s, struct err *err)
{
    struct delegation *d = s->delegation;

    if (delegation_has_stopped(s))
        return delegation_stop(s, err);
    if (delegation_is_proxy(s)) {
        d->is_unsuited = true;
        return refuse_once(s, err);
    }
    if (d != NULL && d->phase != PHASE_OFFERED)
        d->phase = PHASE_IDLE;
    return ST_OK;
}

static enum status check_portable(struct session *s, struct err *err)
{
    return delegation_has_stopped(s) || n_unportable != s->delegation->n_unportable
               ? delegation_keep_here(s, err)
               : ST_OK;
}

void delegation_begin_statement(struct session *s, const struct stmt *stmt)
{
    if (s->delegation->phase == PHASE_OFFERED)
        delegation_begin_probe(s, stmt);
}

bool delegation_end_statement(struct session *s)
{
    if (s->delegation->phase == PHASE_PROBING)
        s->delegation->phase = PHASE_COUNTING;
    return !delegation_has_stopped(s);
}

/* A version that cannot be read counts as different. */
static bool is_same_schema(struct session *s, tstamp version, struct catalog *other)
{
    const struct txn_patience how = session_patience(s);
    struct catalog *one = catalog_cache_find(s->db->cache, version), *all;
    bool is_same;

    if (one == NULL && catalog_cache_as_of(s->db->cache, version, &how, &one, NULL) != ST_OK)
        return false;
    all = catalog_of_database(other, 0);
    is_same = version < all->version ? catalog_differs_only_elsewhere(one, all, s->database)
                                     : catalog_differs_only_elsewhere(all, one, s->database);
    catalog_unref(all);
    catalog_unref(one);
    return is_same;
}

bool delegation_accepts_catalog(struct session *s, struct catalog *c)
{
    struct delegation *d = s->delegation;

    if (c->version != d->catalog && is_same_schema(s, d->catalog, c))
        d->catalog = c->version;
    return c->version == d->catalog || MUTATED(proxy_takes_any_catalog);
}

/* An audited statement is logged by its gateway. A pool that routes a statement needs the hints of
 * its gateway, and then saves the call altogether. */
enum status delegation_check_plan(struct session *s, const struct prepared *p, struct err *err)
{
    const struct delegation *d = s->delegation;

    if (p->is_unportable || p->audited != NULL || p->route_key != NULL || p->past != NULL ||
        s->as_of != 0)
        return delegation_keep_here(s, err);
    if (d->phase == PHASE_SERVING && (!delegation_accepts_catalog(s, s->catalog) ||
                                      (s->mode == TXN_READ_WRITE && !d->grant.may_write) ||
                                      (p->bound.calls_write && !d->may_hide_writes)))
        return refuse_once(s, err);
    return check_portable(s, err);
}

enum status delegation_check_utility(struct session *s, const struct stmt *stmt, struct err *err)
{
    if (stmt->kind == STMT_CALL || MUTATED(any_statement_portable) ||
        (stmt->kind == STMT_EXPLAIN && stmt->explain->analyze &&
         stmt_is_planned(stmt->explain->stmt)))
        return check_portable(s, err);
    return delegation_keep_here(s, err);
}

/* A value that the probe took would be lost, and two nodes would take turns at the sequence. Cached
 * values ascend within a session only if they all come from its own node's blocks. */
enum status delegation_before_nextval(struct session *s, const struct object *seq, struct err *err)
{
    if (seq->sequence->cache > 1 && !seq->sequence->reversed && !MUTATED(proxy_takes_cached_values))
        return delegation_keep_here(s, err);
    if (s->delegation->phase == PHASE_PROBING && !MUTATED(probe_takes_nextval))
        return delegation_probe_nextval(s, err);
    return check_portable(s, err);
}

enum status delegation_before_commit(struct session *s, struct err *err)
{
    struct delegation *d = s->delegation;
    tstamp now;
    enum status st;

    TRY(check_portable(s, err));
    if (d->phase == PHASE_PROBING)
        return delegation_probe_commit(s, err);
    if (d->phase != PHASE_SERVING || !txn_will_write(s->txn))
        return ST_OK;
    ASSERT(d->grant.may_write); /* F20 */
    now = txn_now(s->db->opts.space);
    d->commit.id = delegation_commit_id(&d->grant, d->n_commits);
    if (now - d->commit.id.start > ID_MAX_AGE_S * (int64_t)NS_PER_S)
        d->commit.id.start = now;
    session_limit_waits(s);
    st = txn_adopt_id(s->txn, d->commit.id, &d->grant.homes, &d->commit.home, err);
    st = session_check_timeout(s, st, err);
out:
    return st;
}

/* The session no longer knows what the commit has used, so any change in its database ends it. */
static enum status renew_left_commit(void *session, struct err *err)
{
    struct session *s = session;
    const struct txn_patience how = session_patience(s);
    struct txn_schema_lease lease;
    struct catalog *now = NULL;
    enum status st;

    ASSERT(s->txn == NULL && s->left_commit.txn != NULL);
    TRY(catalog_cache_current(s->db->cache, &how, &lease, &now, err));
    if (is_same_schema(s, s->lease.from, now) || MUTATED(proxy_commits_under_any_catalog))
        txn_set_schema(s->left_commit.txn, &lease);
    else
        st = err_abort_for(err, REASON_SCHEMA_CHANGED, "the schema has changed");
out:
    catalog_unref(now);
    return st;
}

bool delegation_defer_commit(struct session *s)
{
    struct delegation *d = s->delegation;

    if (!delegation_is_proxy(s) || !txn_will_write(s->txn))
        return false;
    ASSERT(d->phase == PHASE_SERVING);
    ASSERT(s->left_commit.txn == NULL);
    if (d->n_commits++ == 0)
        d->first_home = d->commit.home;
    txn_on_schema(s->txn, renew_left_commit, s);
    txn_before_commit(s->txn, NULL);
    (void)session_stats_leave_commit(s, (struct txn_told){0}); /* this thread waits for it */
    s->left_commit = session_take_left_commit(s);
    return true;
}
