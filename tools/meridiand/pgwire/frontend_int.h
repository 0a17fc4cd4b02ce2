/*
 * frontend_int.h - what the files of the frontend share: frontend.c (who is connected), conn.c (start-up
 * and the message loop of one connection), extended.c (parse, bind, describe, execute, close), reply.c (replies that
 * leave when their commit ends), frontend_seen.c (what clients see during a drill).
 */
#ifndef MRD_TOOLS_MERIDIAND_FRONTEND_INT_H
#define MRD_TOOLS_MERIDIAND_FRONTEND_INT_H

#include <pthread.h>

#include "base/arena.h"
#include "sql/settings/settings.h"
#include "tools/meridiand/login/login.h"
#include "tools/meridiand/pgwire/encode.h"
#include "tools/meridiand/pgwire/frontend.h"
#include "tools/meridiand/pgwire/listen.h"
#include "tools/meridiand/pgwire/wire.h"

enum { CONN_PEER_MAX = 64 };

struct portal_formats {
    char *name;             /* heap; "" is the unnamed portal */
    struct formats formats; /* code: heap */
    struct portal_formats *next;
};

/* Between the connection's thread and whoever ends a commit. Who comes second does what is left to do. */
enum reply_state {
    REPLY_OPEN,      /* still being written */
    REPLY_READY,     /* w.out belongs to whoever ends the commit, until the session has settled */
    REPLY_COMMITTED, /* the commit has ended */
    REPLY_FAILED     /* or it takes more than waiting */
};

struct conn {
    struct frontend *f;
    struct conn *next, *prev; /* guarded by f->mu */
    struct session *s;        /* set and cleared under f->mu: cancelling looks at it */
    bool counted;             /* holds one of max_connections; guarded by f->mu */
    uint32_t role;            /* that holds one of its own connections, or 0; likewise */
    uint32_t pid, secret;     /* BackendKeyData; constant */
    int64_t accepted_mono;    /* constant */

    /* Stored by the connection's thread, read by those that watch it. */
    _Atomic uint32_t
        turn; /* one more when a message is begun, and when it is done: odd while it runs */
    _Atomic bool
        at_rest; /* it has said ReadyForQuery, outside a transaction, and has begun nothing since */
    _Atomic bool has_spoken; /* its start-up packet or cancel request has arrived */
    _Atomic bool gone;       /* set by a watcher: nobody listens any more */
    _Atomic bool ended;      /* set by anybody: somebody who may do so wants the session to end */
    uint32_t turn_seen;      /* the watcher's */
    _Atomic int64_t asked_mono; /* when the request that waits came, if that is measured; else 0 */

    /* The rest belongs to the connection's thread. */
    struct wire w;
    char peer[CONN_PEER_MAX];
    struct sockaddr_storage address;
    bool local;           /* the client is on this machine */
    struct arena msg_mem; /* one message: parameters */
    struct arena row_mem; /* text of values on their way out */
    struct portal_formats *portals;
    struct memory_charge portals_charge; /* the bytes of that list */
    bool row_refused;     /* a row was too large to be sent, so the sink stopped the statement; */
    struct err row_error; /* this replaces the statement's error */
    const struct formats *row_formats; /* of the portal that is running */
    bool skip_to_sync;                 /* an error in the extended protocol: ignore until Sync */
    bool error_waits;                  /* it has not been sent */
    bool seen;                         /* something has left since the last ReadyForQuery */
    int64_t idle_limit_ms;             /* after which a read fails, as it is set now; 0 none */
    size_t complete_at, complete_end;  /* a CommandComplete that still is the last thing in w.out */
    bool rests; /* what is in w.out from rests_at on rests on a commit that may be on its way */
    size_t rests_at;
    bool handed_over;          /* the reply is whole: reply_settle comes next */
    _Atomic int reply;         /* enum reply_state */
    int wake_fd;               /* calls the thread back to its reply; -1: none was left so far */
    bool called;               /* it has been; good once the commit is settled */
    struct pipeline *pipeline; /* owned; NULL until commits first overlap */
    struct outbox *outbox;     /* a reference; NULL until the session asks for one */
    const enum delegation_mode *delegation; /* the session's setting */
    bool has_offered;                       /* delegation_offer() was called for this batch */
    struct proxy *proxy;                    /* NULL unless it is the connection of a proxy */
};

struct parking {
    int epoll_fd, stop_fd; /* -1: not open */
    pthread_t thread;
    bool is_running;
    struct metric *m_parked;
};

struct frontend {
    struct frontend_options opts;
    struct tls_context *tls; /* NULL: plain connections alone */
    struct logins *logins;
    bool shut_in; /* it listens for clients of this machine alone */
    char addr[96], local_path[108];
    int listen_fds[LISTEN_ADDRESSES_MAX]; /* `addr` is that of the first */
    size_t n_listen_fds;
    int wake_fd;
    int local_fd; /* -1: no socket in the file system */
    pthread_t acceptor;
    bool accepting; /* the acceptor thread exists */
    struct parking parking;

    pthread_mutex_t mu; /* lock 1 of tools/meridiand: see README.md */
    pthread_cond_t gone;
    struct conn *conns;       /* guarded by mu */
    unsigned n_conns;         /* parked ones too; guarded by mu */
    unsigned n_sessions;      /* of max_connections; guarded by mu */
    uint32_t next_number;     /* guarded by mu: of a session, for its pid */
    bool shut_out;            /* by a drill; guarded by mu */
    _Atomic bool refusing;    /* the listeners are being closed; `closing` follows */
    _Atomic bool closing;     /* nobody is let in any more; connections at rest end */
    _Atomic bool stopping;    /* all end */
    int64_t full_logged_mono; /* the acceptor's: when it last logged that no thread was left */
    int64_t watched_mono;     /* the watcher's: the acceptor, then whoever drains */
    int64_t probed_mono;      /* the watcher's: when it last looked for vanished clients */

    /* What clients have seen since frontend_watch; from any thread. */
    _Atomic bool measures;
    struct hist answered;
    _Atomic uint64_t n_errors;

    struct metric *m_sessions, *m_connections, *m_messages, *m_bytes_in, *m_bytes_out, *m_errors;
    struct metric *m_evictions;
};

/* Body of a connection thread: takes c, which is in f->conns. */
void *conn_main(void *conn_take);
void *conn_resume(void *conn_take); /* the same for a parked connection */
bool frontend_spawn(struct frontend *f, void *(*body)(void *arg), void *arg);
void conn_attach_thread(struct conn *c);
bool conn_handle(struct conn *c, struct wire_msg *msg); /* false: the connection is over */
/* Is the connection to end here, before it begins anything else? */
static inline bool frontend_ends(const struct conn *c)
{
    return c->f->stopping || c->gone || c->ended || (c->f->closing && c->at_rest);
}
/* Another connection's statement is to end, on this node or another one. A wrong secret does nothing. */
void frontend_cancel(struct frontend *f, uint32_t pid, uint32_t secret);
/* session_options.end; the argument is the connection. */
void frontend_end_session(void *conn);
/* Returns a non-blocking eventfd, or -1 if descriptors are short. */
int frontend_open_event_fd(void);
/* One of max_connections for c, and one of those that the role may have; its session can be cancelled from now on. 53300 if there is none
 * left. login: NULL if no role is known. */
enum status frontend_admit(struct conn *c, const char *user, const struct sql_login *login,
                           struct err *err) MRD_CHECKED;
void frontend_publish_session(struct conn *c, struct session *s); /* NULL: before it is closed */
void frontend_leave(struct conn *c); /* the connection thread's last call; frees c */

/* frontend_park.c */
enum status park_start(struct frontend *f, struct err *err) MRD_CHECKED;
void park_stop(struct frontend *f); /* no connection is left; also after a failed start */
/* Returns true if it has taken c. The calling thread must then end without touching it. */
bool park_conn(struct conn *c);

/* frontend_silent.c */
void silent_keep_alive(const struct frontend *f, int fd);
/* Ends the sessions whose clients have stopped acknowledging data. */
void silent_end_vanished_locked(struct frontend *f, int64_t now);
/* Closes a connection that has not logged in, and waits briefly for its thread to end. Returns false
 * if there is none. Only the acceptor may call it. */
bool silent_evict_locked(struct frontend *f, char out_peer[static CONN_PEER_MAX]);

/* frontend_seen.c. A request begins with its first message, on the connection's thread; it ends on any. */
void seen_message(struct conn *c);
void seen_answer(struct conn *c);
void seen_error(struct conn *c);

/* Sends what has gathered. */
bool conn_flush(struct conn *c);
void conn_set_receive_timeout(struct conn *c, int64_t ms); /* 0: none */
/* Makes the next read time out after the session's idle limit. */
void conn_follow_idle_limit(struct conn *c);
/* Sends the error for an expired idle limit. Returns false, like conn_fatal(). */
bool conn_idle_too_long(struct conn *c);
/* An error that ends the connection. Returns false, for `return conn_fatal(...)` in handlers. */
bool conn_fatal(struct conn *c, const char *sqlstate, const char *fmt, ...) MRD_PRINTF(3, 4);
/* An error of one statement. */
void conn_error(struct conn *c, const struct err *err);
/* A transaction of several statements gave way to another. If the client has seen nothing of it, it is run again, from
 * the first message: true. */
bool conn_again(struct conn *c, const struct err *err);
struct sql_sink conn_sink(struct conn *c);
extern const struct sql_copy conn_copy; /* copy.c */
extern const struct sql_copy_both conn_copy_both;
bool conn_ready(struct conn *c); /* ReadyForQuery. False, as below: the connection is over */
bool conn_turn(struct conn *c);  /* sends what there is: it is the client's turn */

/* auth.c. Decides whether the client may log in, and sets the results in *out. Besides the errors
 * of login.h there is 08P01, and ST_NOTFOUND if the client has left. */
enum status auth_check(struct conn *c, const char *user, const char *database,
                       struct login_attempt *out, struct err *err) MRD_CHECKED;
/* Refuses a new session that is not in the database for which its rule was chosen. */
enum status auth_check_session(struct conn *c, const struct login_attempt *a,
                               const struct session *s, struct err *err) MRD_CHECKED;
/* Logs whether an authenticated client got its session. `failure` is NULL if it did. */
void auth_log_outcome(struct conn *c, const struct login_attempt *a, const struct err *failure);
/* Logs a refusal if the client's certificate has ended the connection. */
void auth_log_certificate(struct conn *c);

/* reply.c. sql_sink.leave: */
bool reply_may_leave(void *arg, struct txn_told *out);
/* The reply is whole. True: whoever ends the commit sends it, and reply_settle comes next. */
bool reply_hand_over(struct conn *c);
/* Waits for the client's next message, or for a reply that has not left, and settles the commit. */
bool reply_settle(struct conn *c);
void reply_end(struct conn *c); /* the connection ends, perhaps in the middle of a reply */

/* async.c. session_options.open_outbox; the argument is the connection. */
struct outbox *async_open_outbox(void *conn);
/* Moves the outbox's messages to the write buffer. False, as below: the connection is over. */
bool async_put_queued(struct conn *c);
/* Sends the outbox's messages as they come, until there is something to read from the client. */
bool async_serve_idle(struct conn *c);

/* delegate.c. Call it at the first message of a batch. */
void delegate_offer(struct conn *c);
/* A statement has failed. Returns true if that ended a probe: the batch has then been answered, or
 * is about to be read again, and *out_alive is what the handler returns. */
bool delegate_batch(struct conn *c, bool *out_alive);
/* proxy.c: in place of ReadyForQuery, false if the batch ends here; and before an error. */
bool proxy_end_transaction(struct proxy *p);
void proxy_note_error(struct proxy *p, const struct err *err);
void proxy_refuse_output(struct proxy *p); /* stops a statement that would send part of its reply */
/* Proxies are started from the first call until the second. The third waits for their end. */
void delegations_start(struct delegations *d, struct frontend *f);
void delegations_stop(struct delegations *d);
void delegations_join(struct delegations *d);

/* Messages of the extended protocol. False: the connection is over. */
bool extended_parse(struct conn *c, struct bytes body);
bool extended_bind(struct conn *c, struct bytes body);
bool extended_describe(struct conn *c, struct bytes body);
bool extended_execute(struct conn *c, struct bytes body);
bool extended_close(struct conn *c, struct bytes body);
void extended_sync(struct conn *c, bool *out_again);
void extended_forget_portals(struct conn *c);

#endif
