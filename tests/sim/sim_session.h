/*
 * sim_session.h - what a client does at a gateway, on a thread of that node. For the simulator's clients.
 */
#ifndef MRD_TESTS_SIM_SIM_SESSION_H
#define MRD_TESTS_SIM_SIM_SESSION_H

#include "sim.h"

struct session {
    struct world *world;
    struct sim_node *node;
    uint64_t life; /* of the node */
    uint32_t client;
    struct sim_job job;
    struct sim_txn x;  /* the present try */
    struct txn_id ref; /* what the leaders know it by */
    bool named;        /* x.id was told to the client before the commit */
    group_id home;     /* and so was this (T46), or 0 */
    bool changes_schema, can_cancel;
    bool cancelled, given_up, over;
    struct sim_put own[KEYS];
    tstamp sees_at; /* sim_seen.at of the present read */
    struct wants wants;
    struct arena mem;
    struct session *next; /* all that there were */
};

struct session *session_start(struct world *w, uint32_t client, struct sim_node *n,
                              const struct sim_job *job);
void session_give_up(struct session *s);                        /* its client has gone */
bool session_is_open(const struct world *w, struct txn_id ref); /* that transaction's */
/* Notes that the transaction has read this row. */
void session_see_row(struct session *s, const struct mvcc_item *row);
void sessions_check(struct world *w, int64_t began_before);
size_t sessions_open(const struct world *w);
/* sim_tables.c: takes a table lock, or none. */
enum status session_lock_tables(struct session *s, struct txn *t, struct err *err);
/* Moves the next job of each client that has none to after world.idle_until. */
void clients_postpone(struct world *w);

#endif
