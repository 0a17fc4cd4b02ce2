#include "tools/meridiand/http/http_clients.h"

#include <pthread.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "base/array.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/descriptors.h"
#include "base/metrics.h"

/* Connections on the descriptors that sessions may not use. Probes and logins need the others. */
enum { RESERVED_KEPT = 6 };

struct http_client {
    int fd;
    bool busy, evicted;
    bool on_reserved_fd;
    int64_t silent_since_mono;
};

struct http_clients {
    size_t keep;
    struct metric *evictions;
    pthread_mutex_t mu; /* guards the array and its clients */
    ARRAY_OF(struct http_client *)
};

struct http_clients *http_clients_new(size_t keep, struct metrics *metrics)
{
    struct http_clients *all = xcalloc(1, sizeof *all);

    all->keep = keep;
    all->evictions = metrics_counter(metrics, "meridian_http_evictions_total",
                                     "Silent HTTP connections closed to make room for new ones.");
    pthread_mutex_init(&all->mu, NULL);
    return all;
}

void http_clients_free(struct http_clients *all)
{
    ASSERT(all->n == 0);
    ARRAY_FINI(all);
    pthread_mutex_destroy(&all->mu);
    free(all);
}

static void make_room_locked(struct http_clients *all, size_t keep, bool only_reserved)
{
    struct http_client *oldest = NULL;
    size_t n_open = 0;

    for (size_t i = 0; i < all->n; i++) {
        struct http_client *c = all->items[i];

        if (only_reserved && !c->on_reserved_fd)
            continue;
        n_open += !c->evicted;
        if (!c->evicted && !c->busy &&
            (oldest == NULL || c->silent_since_mono < oldest->silent_since_mono))
            oldest = c;
    }
    if (n_open < keep || oldest == NULL)
        return;
    oldest->evicted = true;
    metric_add(all->evictions, 1);
    (void)shutdown(oldest->fd, SHUT_RDWR); /* it fails only if the client has left already */
}

struct http_client *http_clients_add(struct http_clients *all, int fd)
{
    struct http_client *c = xcalloc(1, sizeof *c);

    *c = (struct http_client){.fd = fd,
                              .on_reserved_fd = descriptor_is_reserved(fd, DESCRIPTOR_SESSION),
                              .silent_since_mono = mono_now()};
    pthread_mutex_lock(&all->mu);
    if (c->on_reserved_fd)
        make_room_locked(all, RESERVED_KEPT, true);
    make_room_locked(all, all->keep, false);
    *ARRAY_PUSH(all) = c;
    pthread_mutex_unlock(&all->mu);
    return c;
}

void http_clients_remove(struct http_clients *all, struct http_client *c)
{
    pthread_mutex_lock(&all->mu);
    for (size_t i = all->n; i-- > 0;)
        if (all->items[i] == c)
            ARRAY_REMOVE(all, i);
    pthread_mutex_unlock(&all->mu);
    free(c);
}

void http_clients_set_busy(struct http_clients *all, struct http_client *c, bool busy)
{
    pthread_mutex_lock(&all->mu);
    c->busy = busy;
    c->silent_since_mono = mono_now();
    pthread_mutex_unlock(&all->mu);
}
