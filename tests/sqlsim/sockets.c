/*
 * Blocking calls on descriptors, for fibers. The descriptors are real: Unix sockets and event
 * descriptors change their state within the call that causes it, so one thread sees one history.
 */
#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "tests/sqlsim/fibers.h"

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names */
__typeof__(poll) __real_poll;
__typeof__(epoll_wait) __real_epoll_wait;
__typeof__(recv) __real_recv;
__typeof__(send) __real_send;
__typeof__(write) __real_write;
__typeof__(eventfd_write) __real_eventfd_write;
__typeof__(shutdown) __real_shutdown;
__typeof__(close) __real_close;
int __real_connect(int fd, const struct sockaddr *address, socklen_t len);

static const char any_descriptor; /* the key on which all wait */

int __wrap_poll(struct pollfd *fds, nfds_t n, int timeout_ms)
{
    const int64_t until = fibers_now() + timeout_ms * (int64_t)NS_PER_MS;
    int n_ready;

    if (!fibers_are_running())
        return __real_poll(fds, n, timeout_ms);
    while ((n_ready = __real_poll(fds, n, 0)) == 0 && (timeout_ms < 0 || fibers_now() < until))
        (void)fibers_wait(&any_descriptor, timeout_ms < 0 ? -1 : until - fibers_now());
    return n_ready;
}

int __wrap_epoll_wait(int fd, struct epoll_event *events, int n, int timeout_ms)
{
    (void)__wrap_poll(&(struct pollfd){fd, POLLIN, 0}, 1, timeout_ms);
    return __real_epoll_wait(fd, events, n, 0);
}

/* A receive timeout of the socket never expires. */
ssize_t __wrap_recv(int fd, void *out, size_t len, int flags)
{
    if ((flags & MSG_DONTWAIT) == 0)
        (void)__wrap_poll(&(struct pollfd){fd, POLLIN, 0}, 1, -1);
    return __real_recv(fd, out, len, flags | MSG_DONTWAIT);
}

/* The waiters run only once the caller blocks, which is after its real call. */

ssize_t __wrap_send(int fd, const void *bytes, size_t len, int flags)
{
    fibers_wake(&any_descriptor);
    return __real_send(fd, bytes, len, flags);
}

ssize_t __wrap_write(int fd, const void *bytes, size_t len)
{
    fibers_wake(&any_descriptor);
    return __real_write(fd, bytes, len);
}

int __wrap_eventfd_write(int fd, eventfd_t value)
{
    fibers_wake(&any_descriptor);
    return __real_eventfd_write(fd, value);
}

int __wrap_connect(int fd, const struct sockaddr *address, socklen_t len)
{
    fibers_wake(&any_descriptor);
    return __real_connect(fd, address, len);
}

int __wrap_shutdown(int fd, int how)
{
    fibers_wake(&any_descriptor);
    return __real_shutdown(fd, how);
}

int __wrap_close(int fd)
{
    fibers_wake(&any_descriptor);
    return __real_close(fd);
}
/* NOLINTEND(bugprone-reserved-identifier) */
