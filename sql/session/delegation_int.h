/*
 * delegation_int.h - the points at which a session's statements meet delegation (delegation.h).
 *
 * A probe or a proxy is stopped with ST_ABORT, which no EXCEPTION clause catches. Its transaction
 * is then over, so nothing can be committed even if the error is lost. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_DELEGATION_INT_H
#define MRD_SQL_SESSION_DELEGATION_INT_H

#include "sql/session/delegation.h"
#include "sql/session/session_int.h"
#include "txn/admin/locate.h"
#include "txn/rpc/call_watch.h"

enum delegation_phase {
    PHASE_IDLE,
    PHASE_OFFERED,  /* the batch's first statement has not begun */
    PHASE_COUNTING, /* the batch runs here, and its requests are counted for the next time */
    PHASE_PROBING,
    PHASE_FOUND, /* the probe was stopped */
    /* A proxy is always in one of these two. */
    PHASE_SERVING,
    PHASE_REFUSING /* it was stopped */
};

enum { ADMITTED_NODES = 8 };

struct delegation {
    enum delegation_phase phase;
    unsigned n_unportable; /* the thread's, when the batch began */
    struct call_watch watch;
    struct call_tally tally;
    node_id first_node; /* of the tally */
    struct delegation_grant grant;
    tstamp catalog; /* the version that the probe ran under, or an equivalent one */

    /* The gateway. */
    struct delegation_offer offer;
    uint64_t key; /* of the hint */
    node_id target;
    uint64_t first_made; /* of the batch */
    bool has_several_statements;
    int64_t spent_ns;
    struct admitted_node {
        node_id node;
        tstamp catalog;
        bool is_admitted;
    } admitted[ADMITTED_NODES]; /* recent answers of the residencies */

    /* The proxy. */
    bool may_hide_writes; /* the client knows all names through which a query can write */
    bool is_unsuited;     /* as in struct delegation_report, like the next */
    bool has_strayed;
    unsigned n_answered;            /* transactions of the batch */
    unsigned n_commits;             /* that have been given an id */
    struct delegated_commit commit; /* the last of them */
    group_id first_home;
    struct buf settings; /* as they were exported when it was opened */
    uint64_t settings_version;
};

static inline bool delegation_is_proxy(const struct session *s)
{
    return s->delegation != NULL && s->delegation->phase >= PHASE_SERVING;
}

static inline bool delegation_has_stopped(const struct session *s)
{
    return s->delegation != NULL &&
           (s->delegation->phase == PHASE_FOUND || s->delegation->phase == PHASE_REFUSING);
}

static inline int64_t delegation_spent_ns(const struct session *s)
{
    return s->delegation != NULL ? s->delegation->spent_ns : 0;
}

/* Returns what the client waits for besides the session's own time. */
static inline int64_t delegation_trip_ns(const struct session *s)
{
    return delegation_is_proxy(s) ? s->delegation->grant.round_trip_ns : 0;
}

/* delegation_hooks.c */
void delegation_init(struct session *s);
void delegation_close(struct session *s);
/* Call it before anything that only the client's own session can do. A probe then runs on at the
 * gateway, and a proxy is stopped. */
enum status delegation_keep_here(struct session *s, struct err *err) MRD_CHECKED;
/* Ends the running statement and its transaction. The caller has set the phase. */
enum status delegation_stop(struct session *s, struct err *err) MRD_CHECKED;

/* The rest requires s->delegation. */
void delegation_begin_statement(struct session *s, const struct stmt *stmt);
/* Returns false if the statement was stopped, and so must not be counted. */
bool delegation_end_statement(struct session *s);
/* F21: returns whether a proxy's database is the same in this catalog as in its probe's. */
bool delegation_accepts_catalog(struct session *s, struct catalog *c);
enum status delegation_check_plan(struct session *s, const struct prepared *p,
                                  struct err *err) MRD_CHECKED;
enum status delegation_check_utility(struct session *s, const struct stmt *stmt,
                                     struct err *err) MRD_CHECKED;
enum status delegation_before_nextval(struct session *s, const struct object *seq,
                                      struct err *err) MRD_CHECKED;
enum status delegation_before_commit(struct session *s, struct err *err) MRD_CHECKED;
/* Returns true if it has made the open transaction the session's left commit, unproposed, so that
 * the gateway can get the reply first (F20). */
bool delegation_defer_commit(struct session *s);

/* delegation_probe.c */
void delegation_begin_probe(struct session *s, const struct stmt *stmt);
/* The probe has reached a request to that leader, nextval() or its commit. These stop it if its
 * batch is to go to another node. Otherwise the batch runs on here. */
enum status delegation_probe_call(struct session *s, struct txn_leader at,
                                  struct err *err) MRD_CHECKED;
enum status delegation_probe_nextval(struct session *s, struct err *err) MRD_CHECKED;
enum status delegation_probe_commit(struct session *s, struct err *err) MRD_CHECKED;

/* delegation_proxy.c */
void delegation_take_state(struct session *s, struct bytes state);

#endif
