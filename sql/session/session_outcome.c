/*
 * SHOW transaction_outcome. Asking for the outcome of an open transaction aborts it, so a role may
 * do that only to transactions of its own login role and of sessions that it may cancel.
 *
 * Transactions do not record their role; only the session at the gateway knows it. If no session
 * claims the id (a job's transaction, a commit in flight, a gateway that does not answer), a role
 * other than a superuser waits until the transaction has committed or holds no locks. A gateway
 * that does not answer first gets the time after which its transactions count as abandoned.
 */
#include "sql/session/session_outcome.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "sql/limits.h"
#include "sql/session/session_int.h"
#include "txn/commit/outcome_home.h"
#include "txn/range/leader.h"

enum { POLL_MS = 50, LOOK_MS = 1000, UNCLAIMED_WAIT_S = 2 * TXN_IDLE_TIMEOUT_S };
enum { TOKEN_SIZE = 40 };

/* A decimal number up to `max`, followed by `separator`. */
static bool take_number(const char **io_text, uint64_t max, char separator, uint64_t *out)
{
    char *end;

    if (**io_text < '0' || **io_text > '9')
        return false;
    errno = 0;
    *out = strtoull(*io_text, &end, 10);
    *io_text = end + 1;
    return errno == 0 && *out <= max && *end == separator;
}

static bool parse_id(const char *text, struct txn_id *out)
{
    uint64_t start, gateway, counter;

    if (text == NULL || !take_number(&text, INT64_MAX, '.', &start) ||
        !take_number(&text, UINT32_MAX, '.', &gateway) ||
        !take_number(&text, UINT32_MAX, strchr(text, '/') != NULL ? '/' : '\0', &counter))
        return false;
    *out = (struct txn_id){
        .start = (tstamp)start, .gateway = (node_id)gateway, .counter = (uint32_t)counter};
    return start > 0;
}

/* A token begins with the parts of the id that its renewals keep (T34), and ends with the tablet's
 * id. With the transaction's id it fits into an identifier. */
static size_t put_token_prefix(struct txn_id id, char out[static TOKEN_SIZE])
{
    return (size_t)snprintf(out, TOKEN_SIZE, "%08" PRIx32 "%08" PRIx32,
                            (uint32_t)(id.start % NS_PER_S), id.counter);
}

void session_report_home(struct session *s, const struct sql_sink *sink)
{
    group_id home = s->txn != NULL ? txn_choose_home(s->txn) : 0;
    char token[TOKEN_SIZE];
    size_t len;

    if (home == 0)
        return;
    len = put_token_prefix(txn_id_of(s->txn), token);
    (void)snprintf(token + len, sizeof token - len, "%" PRIu64 "x", home);
    sink->parameter(sink->arg, "meridian_transaction_home", token);
}

/* Returns 0 without a token. One that is cut off, or of an earlier transaction, counts as none. */
static group_id parse_home(const char *text, struct txn_id id)
{
    const char *token = strchr(text, '/');
    char prefix[TOKEN_SIZE];
    size_t len = put_token_prefix(id, prefix);
    uint64_t home;

    if (token == NULL || strncmp(token + 1, prefix, len) != 0)
        return 0;
    token += 1 + len;
    return take_number(&token, UINT64_MAX, 'x', &home) ? home : 0;
}

/* An id also aborts the transaction whose id lies whole seconds before it (T34). */
static bool holds_locks(const struct activity_view *v, struct txn_id id)
{
    for (size_t i = 0; i < v->n_holders; i++) {
        const struct txn_shown_holder *h = &v->holders[i];

        if (leader_is_name_of(id, h->id) && (h->n_locks > 0 || h->waits))
            return true;
    }
    return false;
}

static bool is_silent(const struct activity_view *v, node_id node)
{
    for (size_t i = 0; i < v->n_silent; i++) {
        if (v->silent[i] == node)
            return true;
    }
    return false;
}

/* *out_wait: no session claims the transaction, but it may still be open. */
static enum status check_owner(struct session *s, struct txn_id id, int64_t abandoned_mono,
                               bool *out_wait, struct err *err)
{
    struct activity_question q = {.what = ACTIVITY_SESSIONS | ACTIVITY_HOLDERS, .txn = id};
    const struct activity_session *owner;
    struct activity_view v;
    struct arena mem;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    activities_ask(s->db->activities, 0, &q, &mem, &v);
    owner = activity_of_txn(&v, id);
    *out_wait = owner == NULL &&
                (holds_locks(&v, id) || (is_silent(&v, id.gateway) && mono_now() < abandoned_mono));
    /* A routine may run as another role, which must not get the rights of the login. */
    if (owner != NULL && (owner->role != s->who.login || s->routines.frame != NULL) &&
        session_check_signal(s, owner, false, NULL) != ST_OK) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                      "permission denied to resolve an open transaction of another role");
        st = err_hint(err, "Connect as the role that began it, or wait until it has ended.");
    }
    arena_fini(&mem);
    return st;
}

static enum status check_may_settle(struct session *s, struct txn_id id, group_id home,
                                    struct err *err)
{
    const struct txn_patience how = session_patience(s);
    int64_t next_look = mono_now();
    int64_t abandoned = next_look + TXN_IDLE_TIMEOUT_S * (int64_t)NS_PER_S;
    int64_t until = next_look + UNCLAIMED_WAIT_S * (int64_t)NS_PER_S;
    bool wait;
    enum status st = ST_OK;

    TRY(session_refresh_roles(s, err));
    if (s->env.user->superuser)
        return ST_OK;
    while ((st = check_owner(s, id, abandoned, &wait, err)) == ST_OK && wait) {
        if (mono_now() >= next_look) {
            if (txn_has_committed(s->db->opts.space, id, home, &how))
                return ST_OK;
            next_look = mono_now() + LOOK_MS * (int64_t)NS_PER_MS;
        }
        TRY(limit_time(&s->env, err));
        if (mono_now() >= until) {
            (void)err_set(err, ST_REJECT, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN,
                          "the transaction is still open, and its role is not known");
            return err_hint(err, "Retry later, or as a superuser.");
        }
        mono_sleep_until(mono_now() + POLL_MS * (int64_t)NS_PER_MS);
    }
out:
    return st;
}

enum status session_transaction_outcome(struct session *s, const char *id_text, tstamp *out_ts,
                                        struct err *err)
{
    struct txn_patience how = session_patience(s);
    struct txn_id id;
    group_id home;
    tstamp ts = 0;
    enum status st = ST_OK;

    if (!parse_id(id_text, &id))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "SHOW transaction_outcome requires an id returned by SHOW transaction_id");
    home = parse_home(id_text, id);
    TRY(check_may_settle(s, id, home, err));
    st = txn_outcome_at(s->db->opts.space, id, home, &how, &ts, err);
    if (st != ST_OK && st != ST_ABORT)
        return st;
    *out_ts = st == ST_OK ? ts : 0;
    st = ST_OK;
out:
    return st;
}
