#include "tools/meridiand/pgwire/frontend.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/descriptors.h"
#include "sql/services/activity/activity.h"
#include "tools/meridiand/pgwire/frontend_int.h"
#include "tools/meridiand/pgwire/listen.h"

/* Threads beyond max_connections: for cancel requests, and to tell others 53300. */
enum { EXTRA_CONNS = 64, ACCEPT_PAUSE_MS = 100, DRAIN_LOOK_MS = 20 };

/* Address space, not memory: pages that a thread never touches cost nothing. */
#ifdef MRD_SANITIZED
enum { CONN_STACK = 8 * 1024 * 1024 };
#else
enum { CONN_STACK = 2 * 1024 * 1024 };
#endif

static void *accept_main(void *arg);

static void make_metrics(struct frontend *f, struct metrics *m)
{
    f->m_sessions = metrics_gauge(m, "meridian_pg_sessions", "Client sessions that are open.");
    f->m_connections =
        metrics_counter(m, "meridian_pg_connections_total", "Client connections accepted.");
    f->m_messages = metrics_counter(m, "meridian_pg_messages_total", "Client messages read.");
    f->m_bytes_in = metrics_counter(m, "meridian_pg_bytes_in_total", "Bytes read from clients.");
    f->m_bytes_out = metrics_counter(m, "meridian_pg_bytes_out_total", "Bytes sent to clients.");
    f->m_errors = metrics_counter(m, "meridian_pg_errors_total", "Errors sent to clients.");
    f->m_evictions =
        metrics_counter(m, "meridian_pg_evictions_total",
                        "Connections closed before their login to make room for a new one.");
}

/* Named as PostgreSQL names its own, so that clients find it by directory and port. */
static enum status listen_local(struct frontend *f, struct err *err)
{
    const char *port =
        f->opts.socket_port != NULL ? f->opts.socket_port : strrchr(f->addr, ':') + 1;

    if (snprintf(f->local_path, sizeof f->local_path, "%s/.s.PGSQL.%s", f->opts.socket_dir, port) >=
        (int)sizeof f->local_path)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "socket-dir \"%s\" is too long", f->opts.socket_dir);
    return listen_unix(f->local_path, &f->local_fd, err);
}

enum status frontend_open(const struct frontend_options *opts, struct frontend **out,
                          struct err *err)
{
    struct frontend *f = xcalloc(1, sizeof *f);
    enum status st = ST_OK;

    f->opts = *opts;
    if (f->opts.max_connections == 0)
        f->opts.max_connections = FRONTEND_CONNECTIONS;
    if (f->opts.startup_ms == 0)
        f->opts.startup_ms = FRONTEND_STARTUP_MS;
    if (f->opts.park_ms == 0)
        f->opts.park_ms = FRONTEND_PARK_MS;
    if (f->opts.keepalive_ns == 0)
        f->opts.keepalive_ns = FRONTEND_KEEPALIVE_S * (int64_t)NS_PER_S;
    f->local_fd = f->wake_fd = f->parking.epoll_fd = f->parking.stop_fd = -1;
    pthread_mutex_init(&f->mu, NULL);
    pthread_cond_init(&f->gone, NULL);
    make_metrics(f, opts->metrics);
    if (opts->listen != NULL) {
        TRY(listen_tcp_all(opts->listen, f->listen_fds, &f->n_listen_fds, err));
        listen_addr(f->listen_fds[0], f->addr, sizeof f->addr);
    } else {
        (void)snprintf(f->addr, sizeof f->addr, "local:%s", opts->socket_port);
    }
    f->opts.listen = f->addr;
    f->shut_in = true;
    for (size_t i = 0; i < f->n_listen_fds; i++)
        f->shut_in &= listen_is_local_fd(f->listen_fds[i]);
    if (opts->socket_dir != NULL)
        TRY(listen_local(f, err));
    if (opts->tls_cert != NULL) {
        TRY(tls_context_open(opts->tls_cert, opts->tls_key, opts->tls_ca, &f->tls, err));
        TRY(tls_context_read_revocations(f->tls, opts->tls_crl, err));
        if (opts->tls_ca_optional)
            tls_context_make_certificate_optional(f->tls);
    }
    f->opts.login = NULL;
    TRY(logins_open(opts->login != NULL ? opts->login : &(struct login_options){.log = opts->log},
                    &f->logins, err));
    f->wake_fd = eventfd(0, EFD_CLOEXEC);
    if (f->wake_fd < 0)
        st = err_set(err, ST_FATAL, SQLSTATE_INTERNAL_ERROR,
                     "cannot create an event descriptor: %s", strerror(errno));
out:
    if (st == ST_OK)
        *out = f;
    else
        frontend_close(f);
    return st;
}

const char *frontend_addr(const struct frontend *f)
{
    return f->addr;
}

struct tls_context *frontend_tls(const struct frontend *f)
{
    return f->tls;
}

struct logins *frontend_logins(const struct frontend *f)
{
    return f->logins;
}

enum status frontend_start(struct frontend *f, struct err *err)
{
    enum status st = park_start(f, err);
    int rc;

    if (st != ST_OK)
        return st;
    rc = pthread_create(&f->acceptor, NULL, accept_main, f);
    if (rc != 0)
        return err_set(err, ST_FATAL, SQLSTATE_INTERNAL_ERROR,
                       "cannot start the thread that accepts clients: %s", strerror(rc));
    f->accepting = true;
    if (f->opts.delegations != NULL)
        delegations_start(f->opts.delegations, f);
    return ST_OK;
}

/* A client that closes its socket is heard of when something is read or sent. One whose statement runs for long is asked
 * after, so that nothing works for nobody. */
static bool has_left(const struct conn *c)
{
    struct pollfd p = {.fd = c->w.fd, .events = POLLRDHUP};

    return poll(&p, 1, 0) > 0;
}

static void watch_locked(struct frontend *f)
{
    int64_t now = mono_now();

    if (now - f->watched_mono < FRONTEND_WATCH_MS * (int64_t)NS_PER_MS)
        return;
    f->watched_mono = now;
    silent_end_vanished_locked(f, now);
    for (struct conn *c = f->conns; c != NULL; c = c->next) {
        uint32_t turn = c->turn;

        if (turn % 2 == 1 && turn == c->turn_seen && c->s != NULL && has_left(c)) {
            if (!c->gone)
                log_event(f->opts.log, LOG_INFO, "pg.client_gone", "pid=%u client=%s", c->pid,
                          c->peer);
            c->gone = true;
            f->opts.backend->leave(c->s);
        }
        c->turn_seen = turn;
    }
}

/* How long the acceptor may sleep. */
static int watch(struct frontend *f)
{
    bool any;

    pthread_mutex_lock(&f->mu);
    watch_locked(f);
    any = f->conns != NULL; /* one that was just let in has its session later */
    pthread_mutex_unlock(&f->mu);
    return any ? FRONTEND_WATCH_MS : -1;
}

/* The socket is shut for reading only: the connection's thread still has to tell its client why. */
static void end_all_locked(struct frontend *f)
{
    for (struct conn *c = f->conns; c != NULL; c = c->next) {
        if (c->s != NULL)
            f->opts.backend->cancel(c->s);
        (void)shutdown(c->w.fd, SHUT_RD); /* fails if the client went first, which is as good */
    }
}

void frontend_refuse(struct frontend *f)
{
    uint64_t one = 1;

    if (f->refusing)
        return;
    f->refusing = true;
    if (f->wake_fd >= 0 && write(f->wake_fd, &one, sizeof one) != (ssize_t)sizeof one)
        log_event(f->opts.log, LOG_WARN, "pg.wake", "error=%s", strerror(errno));
    if (f->accepting)
        pthread_join(f->acceptor, NULL);
    f->accepting = false;
    while (f->n_listen_fds > 0)
        (void)close(f->listen_fds[--f->n_listen_fds]);
    if (f->local_fd >= 0) {
        (void)close(f->local_fd);
        (void)unlink(f->local_path); /* what stays is replaced by the next server */
    }
    f->local_fd = -1;
    /* Only now may sessions end: a client that reconnected sooner would be reset in the backlog,
     * and libpq does not try the next host after that. */
    f->closing = true;
}

/* Those that wait for their client's next message, or for its first, are woken. */
static void end_resting_locked(struct frontend *f)
{
    for (struct conn *c = f->conns; c != NULL; c = c->next)
        if (c->at_rest || c->s == NULL)
            (void)shutdown(c->w.fd, SHUT_RD); /* fails if the client went first, which is as good */
}

void frontend_drain(struct frontend *f, int64_t until_mono_ns)
{
    struct timespec until;

    ASSERT(f->closing);
    pthread_mutex_lock(&f->mu);
    while (f->n_conns != 0 && mono_now() < until_mono_ns) {
        end_resting_locked(f);
        watch_locked(f);
        (void)clock_gettime(CLOCK_REALTIME, &until); /* cannot fail for this clock */
        until.tv_nsec += (long)DRAIN_LOOK_MS * NS_PER_MS;
        until.tv_sec += until.tv_nsec / NS_PER_S;
        until.tv_nsec %= NS_PER_S;
        (void)pthread_cond_timedwait(&f->gone, &f->mu, &until); /* either way we look again */
    }
    pthread_mutex_unlock(&f->mu);
}

void frontend_stop(struct frontend *f)
{
    frontend_refuse(f);
    if (f->stopping)
        return;
    f->stopping = true;
    if (f->opts.delegations != NULL)
        delegations_stop(f->opts.delegations);
    pthread_mutex_lock(&f->mu);
    end_all_locked(f);
    pthread_mutex_unlock(&f->mu);
}

/* A client that takes no bytes must not hold up a shutdown for ever: after a second its socket goes. */
static void wait_until_gone(struct frontend *f)
{
    struct timespec until;

    pthread_mutex_lock(&f->mu);
    while (f->n_conns != 0) {
        (void)clock_gettime(CLOCK_REALTIME, &until); /* cannot fail for this clock */
        until.tv_sec += 1;
        if (pthread_cond_timedwait(&f->gone, &f->mu, &until) != ETIMEDOUT)
            continue;
        end_all_locked(f);
        for (struct conn *c = f->conns; c != NULL; c = c->next)
            (void)shutdown(c->w.fd, SHUT_RDWR);
    }
    pthread_mutex_unlock(&f->mu);
}

void frontend_close(struct frontend *f)
{
    if (f == NULL)
        return;
    frontend_stop(f);
    wait_until_gone(f);
    if (f->opts.delegations != NULL)
        delegations_join(f->opts.delegations);
    park_stop(f);
    if (f->wake_fd >= 0)
        (void)close(f->wake_fd);
    tls_context_close(f->tls);
    logins_close(f->logins);
    pthread_cond_destroy(&f->gone);
    pthread_mutex_destroy(&f->mu);
    free(f);
}

/* One that no connection has. */
static uint32_t new_pid_locked(struct frontend *f)
{
    for (;;) {
        uint32_t pid = activity_id(f->opts.node, f->next_number++);
        const struct conn *c = f->conns;

        while (c != NULL && c->pid != pid)
            c = c->next;
        if (c == NULL)
            return pid;
    }
}

/* An evicted connection's thread may take a moment to end, so the limit is higher after one. */
static bool add_conn(struct frontend *f, struct conn *c, bool has_evicted)
{
    bool room;

    pthread_mutex_lock(&f->mu);
    room =
        f->n_conns < f->opts.max_connections + (has_evicted ? 2 : 1) * EXTRA_CONNS && !f->closing;
    if (room) {
        f->n_conns++;
        c->pid = new_pid_locked(f);
        c->next = f->conns;
        if (c->next != NULL)
            c->next->prev = c;
        f->conns = c;
    }
    pthread_mutex_unlock(&f->mu);
    return room;
}

bool frontend_spawn(struct frontend *f, void *(*body)(void *arg), void *arg)
{
    pthread_attr_t attr;
    pthread_t thread;
    int rc;

    pthread_attr_init(&attr);
    pthread_attr_setstacksize(&attr, CONN_STACK);
    pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
    rc = pthread_create(&thread, &attr, body, arg);
    pthread_attr_destroy(&attr);
    if (rc != 0)
        log_event(f->opts.log, LOG_ERROR, "pg.thread", "error=%s", strerror(rc));
    return rc == 0;
}

/* The client is closed without a message, so the log is the only place that says why. */
static void log_dropped(struct frontend *f, const char *peer, bool reserved_fd)
{
    int64_t now = mono_now();
    unsigned n_conns, n_sessions;

    if (f->closing || (f->full_logged_mono != 0 && now - f->full_logged_mono < NS_PER_S))
        return;
    f->full_logged_mono = now;
    pthread_mutex_lock(&f->mu);
    n_conns = f->n_conns;
    n_sessions = f->n_sessions;
    pthread_mutex_unlock(&f->mu);
    log_event(f->opts.log, LOG_WARN, "pg.dropped",
              "client=%s sessions=%u starting=%u reason=\"%s\"", peer, n_sessions,
              n_conns - n_sessions,
              reserved_fd ? "too few file descriptors are left; raise ulimit -n"
                          : "all connection slots are in use");
}

int frontend_open_event_fd(void)
{
    int fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);

    if (fd < 0 || !descriptor_is_reserved(fd, DESCRIPTOR_SESSION))
        return fd;
    (void)close(fd); /* it was never used */
    return -1;
}

/* If threads or descriptors are used up, evicts a client that has not logged in and returns true.
 * A new client on a reserved descriptor moves to the one that has become free. */
static bool make_room(struct frontend *f, int *io_fd)
{
    bool reserved_fd = descriptor_is_reserved(*io_fd, DESCRIPTOR_SESSION), has_evicted;
    char peer[CONN_PEER_MAX];
    int lower;

    pthread_mutex_lock(&f->mu);
    has_evicted = (reserved_fd || f->n_conns >= f->opts.max_connections + EXTRA_CONNS) &&
                  silent_evict_locked(f, peer);
    pthread_mutex_unlock(&f->mu);
    if (!has_evicted)
        return false;
    log_dropped(f, peer, reserved_fd);
    if (reserved_fd && (lower = fcntl(*io_fd, F_DUPFD_CLOEXEC, 0)) >= 0) {
        (void)close(*io_fd); /* the socket stays open */
        *io_fd = lower;
    }
    return true;
}

static void start_conn(struct frontend *f, int fd, const struct sockaddr_storage *from,
                       socklen_t from_len)
{
    struct conn *c = xcalloc(1, sizeof *c);
    bool has_evicted = make_room(f, &fd);
    bool reserved_fd = descriptor_is_reserved(fd, DESCRIPTOR_CONNECTION);
    int on = 1;

    c->f = f;
    c->wake_fd = -1;
    c->accepted_mono = mono_now();
    wire_init(&c->w, fd);
    listen_print(from, from_len, c->peer, sizeof c->peer);
    c->address = *from;
    c->local = listen_is_local(from);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on); /* slower without, no more */
    silent_keep_alive(f, fd);
    metric_add(f->m_connections, 1);
    if (reserved_fd || getrandom(&c->secret, sizeof c->secret, 0) != (ssize_t)sizeof c->secret ||
        !add_conn(f, c, has_evicted)) {
        log_dropped(f, c->peer, reserved_fd);
        wire_fini(&c->w);
        (void)close(fd);
        free(c);
    } else if (!frontend_spawn(f, conn_main, c)) {
        frontend_leave(c);
    }
}

static void accept_one(struct frontend *f, int listen_fd, struct pollfd *wake)
{
    struct sockaddr_storage from = {0};
    socklen_t from_len = sizeof from;
    int fd = accept4(listen_fd, (struct sockaddr *)&from, &from_len, SOCK_CLOEXEC);

    if (fd >= 0) {
        start_conn(f, fd, &from, from_len);
    } else if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM) {
        log_event(f->opts.log, LOG_ERROR, "pg.accept", "error=%s", strerror(errno));
        (void)poll(wake, 1, ACCEPT_PAUSE_MS); /* until descriptors come back, or the end */
    }
}

static void *accept_main(void *arg)
{
    struct frontend *f = arg;
    struct pollfd fds[2 + LISTEN_ADDRESSES_MAX] = {
        {.fd = f->wake_fd, .events = POLLIN},
        {.fd = f->local_fd, .events = POLLIN}}; /* -1 is passed over */
    nfds_t n = 2;

    for (size_t i = 0; i < f->n_listen_fds; i++)
        fds[n++] = (struct pollfd){.fd = f->listen_fds[i], .events = POLLIN};
    (void)pthread_setname_np(pthread_self(), "pg-accept"); /* for people */
    while (!f->refusing) {
        (void)poll(fds, n, watch(f)); /* interrupted or not: accept4 tells */
        for (nfds_t i = 1; i < n && !f->refusing; i++)
            if ((fds[i].revents & POLLIN) != 0)
                accept_one(f, fds[i].fd, &fds[0]);
    }
    return NULL;
}

void frontend_cancel(struct frontend *f, uint32_t pid, uint32_t secret)
{
    bool here = false;

    pthread_mutex_lock(&f->mu);
    for (struct conn *c = f->conns; c != NULL; c = c->next) {
        here |= c->pid == pid;
        if (c->pid == pid && c->secret == secret && c->s != NULL)
            f->opts.backend->cancel(c->s);
    }
    pthread_mutex_unlock(&f->mu);
    if (!here && f->opts.backend->cancel_elsewhere != NULL)
        f->opts.backend->cancel_elsewhere(f->opts.db, pid, secret);
}

/* As frontend_stop ends all: for reading only, as the client still is to be told why. */
void frontend_end_session(void *arg)
{
    struct conn *c = arg;

    c->ended = true;
    (void)shutdown(c->w.fd, SHUT_RD); /* fails if the client went first, which is as good */
}

size_t frontend_shut_out(struct frontend *f)
{
    size_t n = 0;

    pthread_mutex_lock(&f->mu);
    f->shut_out = true;
    for (struct conn *c = f->conns; c != NULL; c = c->next) {
        if (!c->counted)
            continue; /* it will be refused, or only cancels */
        frontend_end_session(c);
        if (c->s != NULL)
            f->opts.backend->cancel(c->s);
        n++;
    }
    pthread_mutex_unlock(&f->mu);
    return n;
}

bool frontend_accepts_clients(struct frontend *f)
{
    bool accepts;

    pthread_mutex_lock(&f->mu);
    accepts = !f->refusing && !f->closing && !f->shut_out;
    pthread_mutex_unlock(&f->mu);
    return accepts;
}

uint32_t frontend_new_session_id(struct frontend *f)
{
    uint32_t id;

    pthread_mutex_lock(&f->mu);
    id = new_pid_locked(f);
    pthread_mutex_unlock(&f->mu);
    return id;
}

void frontend_let_in(struct frontend *f)
{
    pthread_mutex_lock(&f->mu);
    f->shut_out = false;
    pthread_mutex_unlock(&f->mu);
}

static int count_locked(const struct frontend *f, uint32_t role)
{
    int n = 0;

    for (const struct conn *c = f->conns; c != NULL; c = c->next)
        n += c->role == role;
    return n;
}

/* An operator gets in when others have taken all there is. */
static unsigned reserved(unsigned connections)
{
    return connections < 30 ? connections / 10 : 3;
}

/* Superusers get a few descriptors out of the reserve, as they get connection slots. */
static bool lacks_descriptor_locked(const struct conn *c, const struct sql_login *login)
{
    unsigned n = 0;

    if (!descriptor_is_reserved(c->w.fd, DESCRIPTOR_SESSION))
        return false;
    if (login != NULL && !login->superuser)
        return true;
    for (const struct conn *other = c->f->conns; other != NULL; other = other->next)
        n += other->counted && descriptor_is_reserved(other->w.fd, DESCRIPTOR_SESSION);
    return n >= reserved(c->f->opts.max_connections);
}

enum status frontend_admit(struct conn *c, const char *user, const struct sql_login *login,
                           struct err *err)
{
    struct frontend *f = c->f;
    enum status st = ST_OK;

    pthread_mutex_lock(&f->mu);
    if (f->closing) {
        st = err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW, "the node is shutting down");
    } else if (f->shut_out) {
        st = err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW, "the node is cut off by a drill");
    } else if (login != NULL && !login->superuser &&
               f->n_sessions + reserved(f->opts.max_connections) >= f->opts.max_connections) {
        st = err_set(err, ST_RETRY, SQLSTATE_TOO_MANY_CONNECTIONS,
                     "remaining connection slots are reserved for superusers");
        (void)err_hint(err, "Connect to another node, or raise --max-connections.");
    } else if (f->n_sessions >= f->opts.max_connections) {
        st = err_set(err, ST_RETRY, SQLSTATE_TOO_MANY_CONNECTIONS, "too many clients already");
        (void)err_detail(err, "This node accepts at most %u connections.", f->opts.max_connections);
        (void)err_hint(err, "Connect to another node, or raise --max-connections.");
    } else if (lacks_descriptor_locked(c, login)) {
        st = err_set(err, ST_RETRY, SQLSTATE_TOO_MANY_CONNECTIONS,
                     "too many clients already: the node has too few file descriptors left");
        (void)err_hint(err, "Connect to another node, or raise this node's ulimit -Hn.");
    } else if (login != NULL && login->connections >= 0 && !login->superuser &&
               count_locked(f, login->role) >= login->connections) {
        st = err_set(err, ST_RETRY, SQLSTATE_TOO_MANY_CONNECTIONS,
                     "too many connections for role \"%s\"", user);
        (void)err_detail(err, "This node accepts at most %d.", login->connections);
    } else {
        f->n_sessions++;
        c->counted = true;
        c->role = login != NULL ? login->role : 0;
    }
    pthread_mutex_unlock(&f->mu);
    return st;
}

void frontend_publish_session(struct conn *c, struct session *s)
{
    pthread_mutex_lock(&c->f->mu);
    c->s = s;
    pthread_mutex_unlock(&c->f->mu);
    metric_add(c->f->m_sessions, s != NULL ? 1 : -1);
}

void frontend_leave(struct conn *c)
{
    struct frontend *f = c->f;

    ASSERT(c->s == NULL);
    auth_log_certificate(c);
    pthread_mutex_lock(&f->mu);
    if (c->prev != NULL)
        c->prev->next = c->next;
    else
        f->conns = c->next;
    if (c->next != NULL)
        c->next->prev = c->prev;
    if (c->wake_fd >= 0)
        (void)close(c->wake_fd);
    (void)close(c->w.fd); /* under the lock: frontend_stop may be looking at the descriptor */
    wire_fini(&c->w);
    tls_leave_thread(); /* nobody waits for the thread itself: the process may end before it */
    f->n_sessions -= c->counted;
    f->n_conns--;
    free(c);
    pthread_cond_broadcast(&f->gone);
    pthread_mutex_unlock(&f->mu);
}
