/* Clients that stay silent: before they have logged in, and because their machine has vanished. */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>

#include "base/clock.h"
#include "tools/meridiand/pgwire/frontend_int.h"

enum {
    KEEPALIVE_PROBES = 3,
    LOGIN_GRACE_MS = 1000, /* a client that has begun to log in is not evicted for so long */
    EVICTION_WAIT_MS = 100
};

void silent_keep_alive(const struct frontend *f, int fd)
{
    int total_s = (int)(f->opts.keepalive_ns / NS_PER_S);
    int interval_s = total_s < 2 * KEEPALIVE_PROBES ? 1 : total_s / (2 * KEEPALIVE_PROBES);
    const int options[][3] = {{SOL_SOCKET, SO_KEEPALIVE, 1},
                              {IPPROTO_TCP, TCP_KEEPIDLE, total_s - KEEPALIVE_PROBES * interval_s},
                              {IPPROTO_TCP, TCP_KEEPINTVL, interval_s},
                              {IPPROTO_TCP, TCP_KEEPCNT, KEEPALIVE_PROBES}};

    for (size_t i = 0; i < sizeof options / sizeof options[0]; i++) /* a Unix socket has none */
        (void)setsockopt(fd, options[i][0], options[i][1], &options[i][2], sizeof(int));
}

/* The kernel sends no keepalive probes while data is unacknowledged or waits for the client's
 * window. TCP_USER_TIMEOUT would cover that, but it also ends clients that only read slowly. */
static bool has_vanished(const struct conn *c)
{
    struct tcp_info info;
    socklen_t len = sizeof info;

    return getsockopt(c->w.fd, IPPROTO_TCP, TCP_INFO, &info, &len) == 0 &&
           (info.tcpi_retransmits >= KEEPALIVE_PROBES || info.tcpi_probes > KEEPALIVE_PROBES) &&
           info.tcpi_last_ack_recv >= c->f->opts.keepalive_ns / NS_PER_MS;
}

void silent_end_vanished_locked(struct frontend *f, int64_t now)
{
    if (now - f->probed_mono < f->opts.keepalive_ns / 4)
        return;
    f->probed_mono = now;
    for (struct conn *c = f->conns; c != NULL; c = c->next) {
        if (c->s == NULL || c->gone || !has_vanished(c))
            continue;
        log_event(f->opts.log, LOG_INFO, "pg.client_gone", "pid=%u client=%s", c->pid, c->peer);
        c->gone = true;
        f->opts.backend->leave(c->s);
        (void)shutdown(c->w.fd, SHUT_RDWR); /* fails if the socket is dead, which is as good */
    }
}

/* Returns the oldest connection that has not sent its start-up packet, or else the oldest that is
 * slow to authenticate. The list is ordered from the newest to the oldest. */
static struct conn *choose_victim_locked(const struct frontend *f)
{
    int64_t slow_before = mono_now() - LOGIN_GRACE_MS * (int64_t)NS_PER_MS;
    struct conn *silent = NULL, *slow = NULL;

    for (struct conn *c = f->conns; c != NULL; c = c->next) {
        if (c->counted || c->gone)
            continue;
        if (!c->has_spoken)
            silent = c;
        else if (c->accepted_mono < slow_before)
            slow = c;
    }
    return silent != NULL ? silent : slow;
}

bool silent_evict_locked(struct frontend *f, char out_peer[static CONN_PEER_MAX])
{
    struct conn *victim = choose_victim_locked(f);
    unsigned n_before = f->n_conns;
    struct timespec until;

    if (victim == NULL)
        return false;
    victim->gone = true;
    memcpy(out_peer, victim->peer, CONN_PEER_MAX);
    (void)shutdown(victim->w.fd, SHUT_RDWR); /* fails if the client went first, which is as good */
    metric_add(f->m_evictions, 1);
    (void)clock_gettime(CLOCK_REALTIME, &until); /* cannot fail for this clock */
    until.tv_nsec += (long)EVICTION_WAIT_MS * NS_PER_MS;
    until.tv_sec += until.tv_nsec / NS_PER_S;
    until.tv_nsec %= NS_PER_S;
    while (f->n_conns >= n_before && pthread_cond_timedwait(&f->gone, &f->mu, &until) == 0)
        ;
    return true;
}
