#include "tools/meridiand/pgwire/listen.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/units.h"

enum { LISTEN_BACKLOG = 512 };

/* Splits at the last colon; brackets around the host go. */
static enum status split(const char *address, char *host, size_t host_size, const char **out_port,
                         struct err *err)
{
    const char *colon = strrchr(address, ':');
    size_t len = colon == NULL ? 0 : (size_t)(colon - address);

    if (len >= 2 && address[0] == '[' && address[len - 1] == ']') {
        address++;
        len -= 2;
    }
    if (colon == NULL || colon[1] == '\0' || len == 0 || len >= host_size)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "\"%s\" is not an address of the form HOST:PORT", address);
    memcpy(host, address, len);
    host[len] = '\0';
    *out_port = colon + 1;
    return ST_OK;
}

static int bind_one(const struct addrinfo *ai)
{
    int fd = socket(ai->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    int on = 1, saved;

    if (fd < 0)
        return -1;
    (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on); /* helps a restart, no more */
    if (bind(fd, ai->ai_addr, ai->ai_addrlen) == 0 && listen(fd, LISTEN_BACKLOG) == 0)
        return fd;
    saved = errno;
    (void)close(fd); /* the error that counts is bind's */
    errno = saved;
    return -1;
}

/* The caller frees *out with freeaddrinfo. */
static enum status resolve(const char *address, struct addrinfo **out, struct err *err)
{
    struct addrinfo hints = {.ai_family = AF_UNSPEC,
                             .ai_socktype = SOCK_STREAM,
                             .ai_flags = AI_PASSIVE | AI_NUMERICSERV};
    char host[NI_MAXHOST];
    const char *port = NULL;
    enum status st = ST_OK;
    int64_t number = 0;
    int rc;

    TRY(split(address, host, sizeof host, &port, err));
    TRY(units_number("a port", port, 0, UINT16_MAX, &number, err)); /* getaddrinfo takes any */
    rc = getaddrinfo(host, port, &hints, out);
    if (rc != 0)
        st = err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                     "address \"%s\" cannot be resolved: %s", address, gai_strerror(rc));
out:
    return st;
}

static in_port_t *port_in(struct sockaddr *sa)
{
    return sa->sa_family == AF_INET6 ? &((struct sockaddr_in6 *)sa)->sin6_port
                                     : &((struct sockaddr_in *)sa)->sin_port;
}

/* The system chooses the port for port 0, and the other addresses must get the same one. */
static void copy_port(int from_fd, struct sockaddr *to)
{
    struct sockaddr_storage bound = {0};
    socklen_t len = sizeof bound;

    if (getsockname(from_fd, (struct sockaddr *)&bound, &len) == 0)
        *port_in(to) = *port_in((struct sockaddr *)&bound);
}

static enum status bind_addresses(const char *address, size_t n_max, int *out_fds, size_t *out_n,
                                  struct err *err)
{
    struct addrinfo *found = NULL;
    enum status st;
    size_t n = 0;

    TRY(resolve(address, &found, err));
    for (const struct addrinfo *ai = found; ai != NULL && n < n_max; ai = ai->ai_next) {
        int fd;

        if (n > 0)
            copy_port(out_fds[0], ai->ai_addr);
        fd = bind_one(ai);
        if (fd >= 0)
            out_fds[n++] = fd;
    }
    if (n == 0)
        st = err_set(err, ST_REJECT, SQLSTATE_CONNECTION_FAILURE, "cannot listen on \"%s\": %s",
                     address, strerror(errno));
    else
        *out_n = n;
    freeaddrinfo(found);
out:
    return st;
}

enum status listen_tcp(const char *address, int *out_fd, struct err *err)
{
    size_t n;

    return bind_addresses(address, 1, out_fd, &n, err);
}

enum status listen_tcp_all(const char *address, int out_fds[static LISTEN_ADDRESSES_MAX],
                           size_t *out_n, struct err *err)
{
    return bind_addresses(address, LISTEN_ADDRESSES_MAX, out_fds, out_n, err);
}

/* Of a server that ended without removing it: nobody answers there. */
static bool is_stale(const struct sockaddr_un *sa)
{
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool stale = fd >= 0 && connect(fd, (const struct sockaddr *)sa, sizeof *sa) != 0 &&
                 errno == ECONNREFUSED;

    if (fd >= 0)
        (void)close(fd);
    return stale;
}

enum status listen_unix(const char *path, int *out_fd, struct err *err)
{
    struct sockaddr_un sa = {.sun_family = AF_UNIX};
    int fd;

    if (strlen(path) >= sizeof sa.sun_path)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "\"%s\" is too long for a socket: at most %zu bytes", path,
                       sizeof sa.sun_path - 1);
    (void)snprintf(sa.sun_path, sizeof sa.sun_path, "%s", path);
    if (is_stale(&sa))
        (void)unlink(path); /* bind says so if it is still there */
    fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd >= 0 && bind(fd, (const struct sockaddr *)&sa, sizeof sa) == 0 &&
        chmod(path, S_IRWXU | S_IRWXG | S_IRWXO) == 0 && listen(fd, LISTEN_BACKLOG) == 0) {
        *out_fd = fd;
        return ST_OK;
    }
    (void)err_set(err, ST_REJECT, SQLSTATE_CONNECTION_FAILURE, "cannot listen on \"%s\": %s", path,
                  strerror(errno));
    if (fd >= 0)
        (void)close(fd);
    return ST_REJECT;
}

void listen_print(const struct sockaddr_storage *sa, socklen_t len, char *out, size_t out_size)
{
    char host[64], port[16];

    if (sa->ss_family == AF_UNIX)
        (void)snprintf(out, out_size, "local");
    else if (getnameinfo((const struct sockaddr *)sa, len, host, sizeof host, port, sizeof port,
                         NI_NUMERICHOST | NI_NUMERICSERV) != 0)
        (void)snprintf(out, out_size, "unknown");
    else
        (void)snprintf(out, out_size, sa->ss_family == AF_INET6 ? "[%s]:%s" : "%s:%s", host, port);
}

bool listen_is_local(const struct sockaddr_storage *sa)
{
    const struct sockaddr_in *v4 = (const struct sockaddr_in *)sa;
    const struct sockaddr_in6 *v6 = (const struct sockaddr_in6 *)sa;

    if (sa->ss_family == AF_INET)
        return ntohl(v4->sin_addr.s_addr) >> 24 == IN_LOOPBACKNET;
    if (sa->ss_family == AF_INET6)
        return IN6_IS_ADDR_LOOPBACK(&v6->sin6_addr) ||
               (IN6_IS_ADDR_V4MAPPED(&v6->sin6_addr) &&
                v6->sin6_addr.s6_addr[12] == IN_LOOPBACKNET);
    return sa->ss_family == AF_UNIX;
}

bool listen_is_local_fd(int fd)
{
    struct sockaddr_storage sa = {0};
    socklen_t len = sizeof sa;

    return getsockname(fd, (struct sockaddr *)&sa, &len) == 0 && listen_is_local(&sa);
}

enum status listen_check_local(const char *address, struct err *err)
{
    struct addrinfo *found = NULL;
    enum status st = resolve(address, &found, err);

    if (st != ST_OK)
        return st;
    for (const struct addrinfo *ai = found; ai != NULL && st == ST_OK; ai = ai->ai_next) {
        struct sockaddr_storage sa = {0};
        char text[96];

        memcpy(&sa, ai->ai_addr, ai->ai_addrlen);
        listen_print(&sa, ai->ai_addrlen, text, sizeof text);
        if (!listen_is_local(&sa))
            st = err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                         "%s is not a loopback address", text);
    }
    freeaddrinfo(found);
    return st;
}

/* Negative if the address does not end with a colon and digits. */
static long port_of(const char *address)
{
    const char *colon = strrchr(address, ':');

    if (colon == NULL || colon[1] == '\0' || colon[1 + strspn(colon + 1, "0123456789")] != '\0')
        return -1;
    return strtol(colon + 1, NULL, 10);
}

bool listen_port_is_too_large(const char *address)
{
    return port_of(address) > UINT16_MAX;
}

bool listen_has_port(const char *address)
{
    return port_of(address) >= 0 && !listen_port_is_too_large(address);
}

void listen_addr(int fd, char *out, size_t out_size)
{
    struct sockaddr_storage sa = {0};
    socklen_t len = sizeof sa;

    if (getsockname(fd, (struct sockaddr *)&sa, &len) == 0)
        listen_print(&sa, len, out, out_size);
    else
        (void)snprintf(out, out_size, "unknown");
}
