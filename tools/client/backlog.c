/*
 * A server does not read while its statement waits, for a lock say. Linux applies TCP_USER_TIMEOUT
 * also to such a peer once its window is full, though it answers every probe. So the library's
 * default timeout is suspended while more is under way than the server's socket surely takes.
 */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "client_int.h"

enum { BACKLOG_BYTES = 32 * 1024 };

/* Replaces the timeout only if it is `from`: one that the application has chosen stays. */
static bool replace_timeout(struct mrd_conn *c, unsigned from, unsigned to)
{
    int fd = PQsocket(c->pg);
    unsigned timeout = 0;
    socklen_t len = sizeof timeout;

    return getsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout, &len) == 0 && timeout == from &&
           setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &to, sizeof to) == 0;
}

void backlog_add(struct mrd_conn *c, size_t bytes)
{
    if (c->backlog.bytes <= BACKLOG_BYTES && c->backlog.bytes + bytes > BACKLOG_BYTES)
        c->backlog.has_suspended = replace_timeout(c, USER_TIMEOUT_MS, 0);
    c->backlog.bytes += bytes;
}

void backlog_end(struct mrd_conn *c)
{
    if (c->backlog.has_suspended)
        (void)replace_timeout(c, 0, USER_TIMEOUT_MS); /* fails if the connection was lost */
    c->backlog = (struct backlog){0};
}
