#include "sql/session/session_objectives.h"

#include "base/clock.h"
#include "base/reason.h"
#include "sql/session/delegation_int.h"
#include "sql/session/session_cache.h"
#include "sql/session/session_int.h"

/* A shorter statement_timeout can expire in a healthy cluster. */
enum { FAIR_TIMEOUT_MS = 100 };

/* Sessions that the node opens for itself have no server address, and do not count. */
void session_objectives_open(struct session *s, const struct session_options *opts)
{
    bool is_client = opts->server_name != NULL;

    objective_meter_open(&s->stats.objectives.meter, s->db->objectives,
                         is_client ? s->who.login : 0, is_client ? s->database : 0);
}

void session_objectives_know_login(struct session *s)
{
    struct objective_meter *m = &s->stats.objectives.meter;

    if (m->database == 0)
        return;
    objective_meter_close(m);
    objective_meter_open(m, s->db->objectives, s->who.login, s->database);
}

static bool has_state(const struct err *err, const char *sqlstate)
{
    return strcmp(err->sqlstate, sqlstate) == 0;
}

static bool has_class(const struct err *err, const char *sqlstate)
{
    return strncmp(err->sqlstate, sqlstate, 2) == 0;
}

/* As a rejection, 08006 means that the client has gone, and 57P01 that an operator's change has
 * ended the session. */
static bool is_server_fault(enum status st, const struct err *err)
{
    if (has_class(err, SQLSTATE_CONNECTION_FAILURE) || has_state(err, SQLSTATE_ADMIN_SHUTDOWN))
        return st != ST_REJECT;
    return has_state(err, SQLSTATE_CANNOT_CONNECT_NOW) ||
           has_state(err, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN) ||
           has_state(err, SQLSTATE_INSUFFICIENT_RESOURCES) || has_state(err, SQLSTATE_DISK_FULL) ||
           has_class(err, SQLSTATE_IO_ERROR) || has_class(err, SQLSTATE_INTERNAL_ERROR);
}

/* An ST_RETRY after the deadline reaches the client as a timeout; see session_check_timeout(). */
static bool has_timed_out(const struct session *s, enum status st, const struct err *err)
{
    return (st == ST_RETRY || has_state(err, SQLSTATE_QUERY_CANCELED)) &&
           s->deadline_mono_ns != 0 && mono_now() >= s->deadline_mono_ns &&
           !__atomic_load_n(&s->cancel, __ATOMIC_RELAXED);
}

/* Without this rule, a client with a short timeout would never see an outage. */
static bool cluster_caused_timeout(struct session *s, int64_t waited_ns)
{
    int64_t timeout_ns = settings_timeout_ns(s->settings);

    return timeout_ns >= FAIR_TIMEOUT_MS * (int64_t)NS_PER_MS && waited_ns > timeout_ns / 2;
}

static void count_failure(struct session *s, int64_t duration_ns, int64_t waited_ns, enum status st,
                          const struct err *err)
{
    enum statement_outcome outcome;

    if (err == NULL || err->reason == REASON_RAISED_BY_ROUTINE) /* it can choose any SQLSTATE */
        return;
    if (has_timed_out(s, st, err))
        outcome = cluster_caused_timeout(s, waited_ns) ? OUTCOME_SERVER_FAULT : OUTCOME_INTERRUPTED;
    else if (is_server_fault(st, err))
        outcome = OUTCOME_SERVER_FAULT;
    else if (has_state(err, SQLSTATE_QUERY_CANCELED))
        outcome = OUTCOME_INTERRUPTED;
    else
        return;
    objective_meter_count(&s->stats.objectives.meter, outcome, duration_ns);
}

static enum objective_coverage coverage_of(struct session *s)
{
    const struct stmt *stmt = s->stats.stmt;

    if (s->running != NULL && session_cache_is_message(s, s->running->prepared->text))
        return COVERS_NOTHING;
    if (s->stats.is_resumed) /* the first part of its rows has counted */
        return COVERS_FAULTS;
    if (stmt->kind == STMT_TXN)
        return stmt->txn->txn == TXN_COMMIT ? COVERS_BOTH : COVERS_FAULTS;
    if (stmt_has(stmt, STMT_WITHOUT_MAJORITY | STMT_ADMINISTERS))
        return COVERS_NOTHING;
    return stmt_is_planned(stmt) || stmt->kind == STMT_CALL ? COVERS_BOTH : COVERS_AVAILABILITY;
}

static void count(struct session *s, enum objective_coverage coverage, int64_t duration_ns,
                  enum status st, const struct err *err)
{
    if (coverage == COVERS_NOTHING)
        return;
    duration_ns = coverage == COVERS_BOTH ? duration_ns + delegation_trip_ns(s) : -1;
    if (st != ST_OK)
        count_failure(s, duration_ns,
                      cluster_wait_ns(&thread_time) - cluster_wait_ns(&s->stats.before), st, err);
    else if (coverage != COVERS_FAULTS)
        objective_meter_count(&s->stats.objectives.meter, OUTCOME_SUCCESS, duration_ns);
}

void session_objectives_end(struct session *s, int64_t duration_ns, enum status st,
                            const struct err *err)
{
    if (session_leaves(s))
        s->stats.objectives.in_flight = coverage_of(s);
    else if (overlap_has_statement(s))
        overlap_count_later(s, coverage_of(s));
    else
        count(s, coverage_of(s), duration_ns, st, err);
}

void session_objectives_settle(struct session *s, int64_t duration_ns, enum status st,
                               const struct err *err)
{
    count(s, s->stats.objectives.in_flight, duration_ns, st, err);
    s->stats.objectives.in_flight = COVERS_NOTHING;
}

void session_objectives_refuse(struct session *s, int64_t waited_ns, enum status st,
                               const struct err *err)
{
    count_failure(s, -1, waited_ns, st, err);
}
