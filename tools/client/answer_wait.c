/*
 * Waits for the answer to a statement for as long as its node is alive.
 *
 * The kernel of a frozen node still acknowledges packets, so TCP notices nothing, and a fixed limit
 * would end slow queries. So a node that stays quiet is probed on a second connection.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "client_int.h"

enum {
    QUIET_MS = 2000, /* before each probe */
    PROBE_MS = 5000,
    CANCEL_MS = 50,        /* between two checks for a cancellation */
    GSS_REQUEST = 80877104 /* the server declines it at once, without a login */
};

/* Like poll(), but goes on after a signal. Returns -1 when it is cancelled. */
static int poll_until(struct pollfd *fds, nfds_t n, int64_t until_ms, struct cancel_token cancel)
{
    while (!is_cancelled(cancel)) {
        int64_t left_ms = until_ms - monotonic_ms();
        int n_ready = poll(fds, n,
                           left_ms > CANCEL_MS ? CANCEL_MS
                           : left_ms > 0       ? (int)left_ms
                                               : 0);

        if (n_ready < 0 ? errno != EINTR : n_ready > 0 || left_ms <= CANCEL_MS)
            return n_ready;
    }
    return -1;
}

/* Returns a socket that is connecting to the same server as fd, or -1. */
static int open_probe(int fd)
{
    struct sockaddr_storage server = {0};
    socklen_t len = sizeof server;
    int probe;

    if (getpeername(fd, (struct sockaddr *)&server, &len) != 0)
        return -1;
    probe = socket(server.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (probe < 0 || connect(probe, (struct sockaddr *)&server, len) == 0 || errno == EINPROGRESS)
        return probe;
    close(probe);
    return -1;
}

/* Only silence on both connections counts. A node that refuses the probe may be finishing its
 * statements before it stops. */
static bool is_frozen(int fd, struct cancel_token cancel)
{
    const uint32_t request[2] = {htonl(sizeof request), htonl(GSS_REQUEST)};
    struct pollfd fds[] = {{fd, POLLIN, 0}, {open_probe(fd), POLLOUT, 0}};
    int64_t until_ms = monotonic_ms() + PROBE_MS;
    int n_ready;

    if (fds[1].fd < 0)
        return false;
    n_ready = poll_until(fds, 2, until_ms, cancel);
    if (n_ready > 0 && fds[1].revents == POLLOUT &&
        send(fds[1].fd, request, sizeof request, MSG_NOSIGNAL) > 0) {
        fds[1].events = POLLIN;
        n_ready = poll_until(fds, 2, until_ms, cancel);
    }
    close(fds[1].fd);
    return n_ready == 0;
}

/* Returns when PQgetResult() will not block. */
static void await_result(PGconn *pg, struct cancel_token cancel, bool *io_is_frozen)
{
    /* The TLS library may hold the rest of a record, which the socket does not show. */
    bool may_hold_more = false;

    while (PQsocket(pg) >= 0 && PQisBusy(pg)) {
        struct pollfd input = {PQsocket(pg), POLLIN, 0};
        int n_ready = poll_until(&input, 1, may_hold_more ? 0 : monotonic_ms() + QUIET_MS, cancel);

        if (n_ready == 0 && !may_hold_more && is_frozen(input.fd, cancel))
            *io_is_frozen = true;
        if (*io_is_frozen || is_cancelled(cancel))
            (void)shutdown(input.fd, SHUT_RDWR); /* libpq then reports a lost connection */
        if (PQconsumeInput(pg) == 0)
            return;
        may_hold_more = PQsslInUse(pg) && (n_ready > 0 || !may_hold_more);
    }
}

PGresult *conn_await_answer(struct mrd_conn *c, struct cancel_token cancel, bool *io_is_frozen)
{
    PGresult *last = NULL;

    for (;;) {
        ExecStatusType status;
        PGresult *res;

        await_result(c->pg, cancel, io_is_frozen);
        res = PQgetResult(c->pg);
        if (res == NULL)
            return last;
        status = PQresultStatus(res);
        if (PQresultStatus(last) == PGRES_FATAL_ERROR && last != NULL) {
            PQclear(res); /* the first error is the server's own */
        } else {
            PQclear(last);
            last = res;
        }
        if (status == PGRES_COPY_IN || status == PGRES_COPY_OUT || status == PGRES_COPY_BOTH ||
            PQstatus(c->pg) == CONNECTION_BAD)
            return last;
    }
}
