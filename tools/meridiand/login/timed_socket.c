#include "tools/meridiand/login/timed_socket.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"
#include "base/descriptors.h"

struct timed_socket {
    int fd;         /* -1 once it is disowned */
    int watched_fd; /* a duplicate, so that the watcher never uses a number that was reused */
    struct login_wait wait;
    pthread_t watcher;
};

/* Returns 0 or an errno. */
static int await_connection(int fd, struct login_wait wait)
{
    struct pollfd p = {.fd = fd, .events = POLLOUT};
    socklen_t len = sizeof(int);
    int error;

    while (poll(&p, 1, LOGIN_POLL_MS) <= 0)
        if (login_wait_is_over(wait))
            return ETIMEDOUT;
    return getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &len) == 0 ? error : errno;
}

/* Returns 0 or an errno. */
static int connect_to(const struct addrinfo *a, struct login_wait wait, int *out_fd)
{
    int fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0), error = 0;

    if (fd < 0)
        return errno;
    if (descriptor_is_reserved(fd, DESCRIPTOR_CONNECTION))
        error = EMFILE;
    else if (connect(fd, a->ai_addr, a->ai_addrlen) != 0)
        error = errno == EINPROGRESS ? await_connection(fd, wait) : errno;
    if (error == 0 && fcntl(fd, F_SETFL, 0) != 0)
        error = errno;
    if (error == 0)
        *out_fd = fd;
    else
        (void)close(fd); /* nothing was sent */
    return error;
}

/* Returns what went wrong, or NULL. The addresses of the name share the time. */
static const char *connect_by_name(const char *host, uint16_t port, struct login_wait wait,
                                   int *out_fd)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
    char service[sizeof "65535"];
    struct addrinfo *found;
    int64_t n_left = 0;
    int error;

    (void)snprintf(service, sizeof service, "%u", (unsigned)port);
    error = getaddrinfo(host, service, &hints, &found);
    if (error != 0)
        return gai_strerror(error);
    for (const struct addrinfo *a = found; a != NULL; a = a->ai_next)
        n_left++;
    error = ETIMEDOUT;
    for (const struct addrinfo *a = found; a != NULL && error != 0; a = a->ai_next) {
        int64_t share_ms = (wait.deadline_mono_ns - mono_now()) / NS_PER_MS / n_left--;

        error = connect_to(a, login_wait_within(wait, share_ms), out_fd);
    }
    freeaddrinfo(found);
    return error == 0 ? NULL : strerror(error);
}

/* Without events, poll() returns only when the socket has failed or is shut down both ways. */
static void *watch(void *arg)
{
    const struct timed_socket *s = arg;
    struct pollfd p = {.fd = s->watched_fd};

    while (poll(&p, 1, LOGIN_POLL_MS) <= 0 && !login_wait_is_over(s->wait))
        continue;
    (void)shutdown(s->watched_fd, SHUT_RDWR); /* fails if the connection has ended already */
    return NULL;
}

static void free_socket(struct timed_socket *s)
{
    if (s->fd >= 0)
        (void)close(s->fd);
    if (s->watched_fd >= 0)
        (void)close(s->watched_fd);
    free(s);
}

enum status timed_socket_open(const char *host, uint16_t port, struct login_wait wait,
                              struct timed_socket **out, struct err *err)
{
    struct timed_socket *s = xmalloc(sizeof *s);
    const char *problem;

    *s = (struct timed_socket){.fd = -1, .watched_fd = -1, .wait = wait};
    problem = connect_by_name(host, port, wait, &s->fd);
    if (problem == NULL) {
        int error;

        s->watched_fd = fcntl(s->fd, F_DUPFD_CLOEXEC, 0);
        error = s->watched_fd < 0 ? errno : pthread_create(&s->watcher, NULL, watch, s);
        problem = error != 0 ? strerror(error) : NULL;
    }
    if (problem == NULL) {
        *out = s;
        return ST_OK;
    }
    free_socket(s);
    return err_set(err, ST_RETRY, SQLSTATE_CONNECTION_FAILURE, "cannot connect to %s, port %u: %s",
                   host, (unsigned)port, problem);
}

int timed_socket_fd(const struct timed_socket *s)
{
    return s->fd;
}

void timed_socket_disown_fd(struct timed_socket *s)
{
    s->fd = -1;
}

void timed_socket_close(struct timed_socket *s)
{
    (void)shutdown(s->watched_fd, SHUT_RDWR); /* wakes the watcher, unless it has ended */
    pthread_join(s->watcher, NULL);
    free_socket(s);
}
