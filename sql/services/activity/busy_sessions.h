/*
 * busy_sessions.h - a sample of what this node's sessions are waiting for, and who blocks them.
 * No text in it has a constant. Thread: any.
 */
#ifndef MRD_SQL_SERVICES_ACTIVITY_BUSY_SESSIONS_H
#define MRD_SQL_SERVICES_ACTIVITY_BUSY_SESSIONS_H

#include "base/array.h"
#include "base/wait_state.h"
#include "sql/services/activity/activity.h"

enum {
    BUSY_SESSIONS_MAX = 200, /* that one sample describes; the others are only counted */
    BUSY_BLOCKERS_MAX = 8    /* that one search describes */
};

struct blocker {
    struct bytes key; /* of the awaited lock, which may have values; empty for an advisory lock */
    uint32_t session; /* 0: the transaction has none, or its node does not answer */
    const char *user, *state, *statement;
};

struct busy_session {
    uint32_t id, role, database;
    enum wait_kind wait;
    const char *application, *statement;
    int64_t statement_us; /* when the statement began; 0 if the clock was unbounded */
    int64_t waited_us;    /* since then */
    struct txn_id txn;    /* that requests its locks */
    uint32_t advisory_holder;
    const struct blocker *blocker; /* NULL if unknown */
};

struct busy_sessions {
    ARRAY_OF(struct busy_session)
};

/* Appends the sessions that run a statement, with their texts in mem, and adds them to io_counts.
 * It sends no message. */
void busy_sessions_sample(struct activities *as, struct arena *mem, struct busy_sessions *out,
                          int64_t io_counts[static WAIT_KINDS]);

/* Sets the blocker of the samples whose statements are still waiting for a lock. It asks other
 * nodes, but only if some statement has waited for a second. */
void busy_sessions_find_blockers(struct activities *as, struct arena *mem,
                                 struct busy_sessions *samples);

#endif
