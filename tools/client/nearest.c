/*
 * Which of several nodes answers first: each is asked at once whether it speaks TLS, the first thing that any client may say to a PostgreSQL server, and has
 * answered with one byte a round trip after the one that makes the connection. So a node that hangs is not near, however close it is. Nothing is asked of
 * a server's sockets on this machine, or where an address is given besides the name.
 */
#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "client_int.h"

enum {
    NODES_MAX = 256, /* as many as a cluster can have */
    WAIT_MS = 1000,  /* for the first answer */
    GRACE =
        2 /* so many times as long as the first one took are the others waited for: they are further away */
};

struct probe {
    const char *host, *port; /* in the lists */
    int fd;                  /* -1: it is over */
    bool asked;
    int64_t took_ns; /* INT64_MAX: no answer */
    int place;       /* as given */
};

/* Cuts at commas, in place. */
static int cut(char *list, const char **out)
{
    int n = 0;

    for (char *at = list; at != NULL && n < NODES_MAX; n++) {
        out[n] = at;
        at = strchr(at, ',');
        if (at != NULL)
            *at++ = '\0';
    }
    return n;
}

static void start(struct probe *p)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *found = NULL;

    p->fd = -1;
    p->took_ns = INT64_MAX;
    if (getaddrinfo(*p->host == '\0' ? "localhost" : p->host, *p->port == '\0' ? "5432" : p->port,
                    &hints, &found) != 0)
        return;
    p->fd = socket(found->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (p->fd >= 0)
        (void)connect(p->fd, found->ai_addr, found->ai_addrlen); /* how it ends is seen below */
    freeaddrinfo(found);
}

static void end(struct probe *p)
{
    close(p->fd);
    p->fd = -1;
}

static void step(struct probe *p, int64_t since)
{
    static const unsigned char speaks_tls[] = {0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f};
    char answer;

    if (p->asked) {
        if (recv(p->fd, &answer, 1, 0) == 1)
            p->took_ns = monotonic_ns() - since;
        end(p);
    } else {
        p->asked = true;
        if (send(p->fd, speaks_tls, sizeof speaks_tls, MSG_NOSIGNAL) != sizeof speaks_tls)
            end(p); /* nobody is there */
    }
}

static void measure(struct probe *probes, int n)
{
    int64_t since = monotonic_ns(), until = since + WAIT_MS * (int64_t)1000000;
    bool first = true;
    int left = 1;

    while (left > 0 && monotonic_ns() < until) {
        struct pollfd fds[NODES_MAX];
        int which[NODES_MAX];

        left = 0;
        for (int i = 0; i < n; i++) {
            if (probes[i].fd < 0)
                continue;
            which[left] = i;
            fds[left++] =
                (struct pollfd){.fd = probes[i].fd, .events = probes[i].asked ? POLLIN : POLLOUT};
        }
        if (left == 0 ||
            poll(fds, (nfds_t)left, (int)((until - monotonic_ns()) / 1000000) + 1) <= 0)
            break;
        for (int i = 0; i < left; i++) {
            struct probe *p = &probes[which[i]];

            if (fds[i].revents != 0)
                step(p, since);
            if (p->took_ns != INT64_MAX && first) {
                until = monotonic_ns() + GRACE * p->took_ns + 1000000;
                first = false;
            }
        }
    }
    for (int i = 0; i < n; i++)
        if (probes[i].fd >= 0)
            end(&probes[i]);
}

static int by_distance(const void *a, const void *b)
{
    const struct probe *x = a, *y = b;

    return x->took_ns != y->took_ns ? (x->took_ns > y->took_ns) - (x->took_ns < y->took_ns)
                                    : x->place - y->place;
}

static char *join(const struct probe *probes, int n, bool ports)
{
    char *list;
    size_t size = 1, len = 0;

    for (int i = 0; i < n; i++)
        size += strlen(ports ? probes[i].port : probes[i].host) + 1;
    list = malloc(size);
    for (int i = 0; list != NULL && i < n; i++)
        len += (size_t)snprintf(list + len, size - len, "%s%s", i == 0 ? "" : ",",
                                ports ? probes[i].port : probes[i].host);
    return list;
}

static char *option(PQconninfoOption *all, const char *name)
{
    for (PQconninfoOption *o = all; o->keyword != NULL; o++)
        if (strcmp(o->keyword, name) == 0)
            return o->val;
    return NULL;
}

void nearest_first(const char *where, char **out_hosts, char **out_ports)
{
    PQconninfoOption *all = PQconninfoParse(where, NULL);
    const char *hosts[NODES_MAX], *ports[NODES_MAX];
    struct probe probes[NODES_MAX] = {0};
    char *host = all == NULL ? NULL : option(all, "host"),
         *port = all == NULL ? NULL : option(all, "port");
    int n = 0, n_ports;

    *out_hosts = *out_ports = NULL;
    if (host == NULL || strchr(host, ',') == NULL || strchr(host, '/') != NULL ||
        option(all, "hostaddr") != NULL)
        goto out; /* there is nothing to choose */
    n = cut(host, hosts);
    n_ports = port == NULL ? 0 : cut(port, ports);
    for (int i = 0; i < n; i++) {
        probes[i].host = hosts[i];
        probes[i].port = n_ports == 0 ? "" : ports[n_ports == 1 ? 0 : i < n_ports ? i : 0];
        probes[i].place = i;
        start(&probes[i]);
    }
    measure(probes, n);
    qsort(probes, (size_t)n, sizeof probes[0], by_distance);
    *out_hosts = join(probes, n, false);
    *out_ports = join(probes, n, true);
out:
    PQconninfoFree(all);
}
