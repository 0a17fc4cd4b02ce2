/*
 * cache_int.h - what the parts of a client cache share: cache.c, cache_conn.c, cache_listener.c.
 */
#ifndef MRD_TOOLS_CLIENT_CACHE_INT_H
#define MRD_TOOLS_CLIENT_CACHE_INT_H

#include <pthread.h>

#include "cache_table.h"
#include "client_int.h"

struct cache_conn;

struct mrd_cache {
    char *where; /* owned */
    unsigned char id[CACHE_ID_BYTES];
    bool *in_own_process; /* a page that a child process finds zeroed */
    pthread_t listener;
    int wake_fd; /* an eventfd that wakes the listener */

    pthread_mutex_t mu; /* guards what follows; never held during a wait for the network */
    struct cache_table *table;
    int64_t clock_offset, clock_lead; /* see cache_now_locked() */
    size_t result_bytes_max;
    uint64_t next_lease_id;
    uint64_t gateway; /* the node at which the cache listens; 0: none, so nothing is leased */
    int64_t wakes_at; /* the listener's thread sleeps until then */
    bool closing;
    _Atomic uint64_t n_cancels; /* is also read without the mutex */
    pthread_cond_t conn_returned;
    struct cache_conn *idle; /* owned */
    int64_t n_conns, conns_max;
    struct node_address avoided; /* the last node that the cache has left */
    uint64_t n_moves;            /* how often it has left one; older connections are closed */
};

/* cache.c: returns the time for the table. */
MRD_HIDDEN int64_t cache_now_locked(struct mrd_cache *cache);

/* Fills in the error of a cancelled miss, and returns its status. */
MRD_HIDDEN enum mrd_status cache_cancelled(struct mrd_error *err);

/* cache_listener.c: the thread that renews leases and acknowledges revocations. */
MRD_HIDDEN enum mrd_status cache_listener_start(struct mrd_cache *cache, struct mrd_error *err);
/* Wakes the thread if the table has work for it before it would wake. */
MRD_HIDDEN void cache_listener_notify_locked(struct mrd_cache *cache);
/* Wakes the thread in any case. */
MRD_HIDDEN void cache_listener_wake(struct mrd_cache *cache);
MRD_HIDDEN void cache_listener_stop(struct mrd_cache *cache);

/* cache_conn.c: the pool of connections on which misses run. */
enum { CACHE_STATEMENTS = 64 };

struct cache_statement {
    char *text; /* owned, with the parameters' types after its zero; NULL: the slot is free */
    size_t len; /* of both */
    uint64_t name;
    uint64_t rival; /* the hash of another statement that wants the slot */
    int rival_runs; /* of that one, since this one last ran */
};

struct cache_conn {
    struct mrd_conn *conn;
    struct cache_conn *next;
    char *settings;         /* owned: meridian_session_settings after the connection was set up */
    uint64_t gateway;       /* as the session was last told; 0: it is not attached */
    struct cache_fill fill; /* has the lease ids that the session may still use */
    struct cache_statement statements[CACHE_STATEMENTS];
    struct cancel_token cancel; /* of the miss that has taken it */
    bool spoiled;               /* it is closed when it is returned */
    bool is_frozen;             /* it was ended because its node had stopped answering */
    uint64_t n_moves;           /* of the cache, when it was opened */
};

/* Connects to a node other than the one that the cache has left, if that is possible. Sets
 * *out_n_moves to cache->n_moves. */
MRD_HIDDEN enum mrd_status cache_connect(struct mrd_cache *cache, struct mrd_conn **out,
                                         uint64_t *out_n_moves, struct mrd_error *err);
/* Whether the last statement has failed because its node is frozen or cannot reach a leader
 * (57P03). */
MRD_HIDDEN bool cache_conn_is_cut_off(const struct cache_conn *c);
/* Moves all connections of the cache away from the node of `c`. False if there is no other node. */
MRD_HIDDEN bool cache_leave_node(struct mrd_cache *cache, const struct cache_conn *c);
/* Waits for an idle connection, or opens one. */
MRD_HIDDEN enum mrd_status cache_conn_take(struct mrd_cache *cache, struct cancel_token cancel,
                                           struct cache_conn **out, struct mrd_error *err);
MRD_HIDDEN void cache_conn_return(struct mrd_cache *cache, struct cache_conn *c);
MRD_HIDDEN void cache_conn_close_idle(struct mrd_cache *cache);
/* Makes the session ready to request leases. Returns false if that is not possible now. */
MRD_HIDDEN bool cache_conn_attach(struct mrd_cache *cache, struct cache_conn *c);

struct cache_query {
    const char *sql;
    const struct mrd_value *values;
    size_t n_values;
};
/* Runs a statement that returns rows. An error is in c->conn. */
MRD_HIDDEN enum mrd_status cache_conn_query(struct cache_conn *c, const struct cache_query *q,
                                            bool leased, PGresult **out);

#endif
