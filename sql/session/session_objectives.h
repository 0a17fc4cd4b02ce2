/*
 * session_objectives.h - decides how a session's statements count against objectives.
 *
 * docs/operations/objectives.md has the rules. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_OBJECTIVES_H
#define MRD_SQL_SESSION_OBJECTIVES_H

#include "base/status.h"
#include "base/time_account.h"
#include "sql/services/objectives/objective_meter.h"

struct session;
struct session_options;

/* What a kind of statement counts for. */
enum objective_coverage {
    COVERS_NOTHING,
    COVERS_FAULTS, /* it succeeds on any node, so its success says nothing */
    COVERS_AVAILABILITY,
    COVERS_BOTH
};

struct session_objectives {
    struct objective_meter meter;
    enum objective_coverage in_flight; /* of the statement whose commit has not settled */
};

/* Returns how long a thread has waited for other nodes and for commits. */
static inline int64_t cluster_wait_ns(const struct time_account *t)
{
    return t->ns[TIME_REMOTE] + t->ns[TIME_REPLICATION] + t->ns[TIME_COMMIT_WAIT];
}

void session_objectives_open(struct session *s, const struct session_options *opts);
/* For a trusted session that began before its node had a catalog. */
void session_objectives_know_login(struct session *s);
/* Counts the statement that ends, unless its commit is still in flight. To save the call, check
 * objective_meter_is_on() first. */
void session_objectives_end(struct session *s, int64_t duration_ns, enum status st,
                            const struct err *err);
/* Counts the statement whose commit was in flight. */
void session_objectives_settle(struct session *s, int64_t duration_ns, enum status st,
                               const struct err *err);
/* Counts a statement that fails before it runs, in Parse, Bind or Describe. waited_ns is what that
 * step has added to cluster_wait_ns(). */
void session_objectives_refuse(struct session *s, int64_t waited_ns, enum status st,
                               const struct err *err);

#endif
