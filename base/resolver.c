#include "base/resolver.h"

#include <dlfcn.h>
#include <netdb.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"

struct addresses {
    char text[RESOLVER_ADDRESSES_MAX][RESOLVER_ADDRESS_SIZE];
    size_t n;
};

struct resolver {
    char *buffer;            /* holds the host and the port; owned */
    const char *host, *port; /* constant */
    bool numeric;            /* constant: the host is an address and needs no look-up */
    pthread_mutex_t mu;      /* leaf; guards the rest */
    bool looking_up;         /* a thread is running */
    bool abandoned;          /* the owner has freed it, so that thread destroys it */
    int64_t next_lookup_mono;
    int error; /* of the last look-up, for gai_strerror */
    struct addresses known;
    size_t current;
};

static bool contains(const struct addresses *set, const char *address)
{
    for (size_t i = 0; i < set->n; i++)
        if (strcmp(set->text[i], address) == 0)
            return true;
    return false;
}

/* Takes the place of the C library's function. nng looks up even a numeric address with
 * AI_ADDRCONFIG, and accepts neither a socket nor a resolved address instead. That flag ignores
 * loopback, so ::1 would be refused on a host without another IPv6 address, and 127.0.0.1 likewise.
 * The symbol is weak so that a test can supply its own name servers. */
__attribute__((weak)) int getaddrinfo(const char *restrict name, const char *restrict service,
                                      const struct addrinfo *restrict req,
                                      struct addrinfo **restrict pai)
{
    int (*real)(const char *, const char *, const struct addrinfo *, struct addrinfo **);

    *(void **)&real = dlsym(RTLD_NEXT, "getaddrinfo");
    if (name != NULL && req != NULL && (req->ai_flags & AI_ADDRCONFIG) != 0) {
        struct addrinfo numeric = *req;

        numeric.ai_flags = (req->ai_flags & ~AI_ADDRCONFIG) | AI_NUMERICHOST;
        if (real(name, service, &numeric, pai) == 0)
            return 0;
    }
    return real(name, service, req, pai);
}

/* Returns 0 or an error of getaddrinfo. */
static int look_up(const struct resolver *r, int flags, struct addresses *out)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = flags}, *found = NULL;
    int error = getaddrinfo(r->host, r->port, &hints, &found);

    out->n = 0;
    if (error != 0)
        return error;
    for (struct addrinfo *a = found; a != NULL && out->n < RESOLVER_ADDRESSES_MAX; a = a->ai_next) {
        char host[64], port[8], *text = out->text[out->n];

        if (getnameinfo(a->ai_addr, a->ai_addrlen, host, sizeof host, port, sizeof port,
                        NI_NUMERICHOST | NI_NUMERICSERV) != 0)
            continue;
        (void)snprintf(text, RESOLVER_ADDRESS_SIZE, a->ai_family == AF_INET6 ? "[%s]:%s" : "%s:%s",
                       host, port);
        out->n += !contains(out, text);
    }
    freeaddrinfo(found);
    return out->n > 0 ? 0 : EAI_NONAME;
}

/* Name servers rotate their answers. The order is kept, so that every address gets its turn. */
static bool same_set(const struct addresses *a, const struct addresses *b)
{
    for (size_t i = 0; i < a->n; i++)
        if (!contains(b, a->text[i]))
            return false;
    return a->n == b->n;
}

static void destroy(struct resolver *r)
{
    pthread_mutex_destroy(&r->mu);
    free(r->buffer);
    free(r);
}

static void *lookup_main(void *arg)
{
    struct resolver *r = arg;
    struct addresses found;
    int error = look_up(r, 0, &found);
    bool abandoned;

    pthread_mutex_lock(&r->mu);
    if (error == 0 && !same_set(&found, &r->known))
        r->known = found;
    r->error = error;
    r->next_lookup_mono = mono_now() + RESOLVER_REFRESH_MS * (int64_t)NS_PER_MS;
    r->looking_up = false;
    abandoned = r->abandoned;
    pthread_mutex_unlock(&r->mu);
    if (abandoned)
        destroy(r);
    return NULL;
}

struct resolver *resolver_new(const char *host_and_port)
{
    struct resolver *r = xcalloc(1, sizeof *r);
    char *host = xstrdup(host_and_port), *colon;

    r->buffer = host;
    host[strcspn(host, "/")] = '\0';
    colon = strrchr(host, ':');
    r->port = colon != NULL ? colon + 1 : "";
    if (colon != NULL)
        *colon = '\0';
    if (host[0] == '[') {
        host++;
        host[strcspn(host, "]")] = '\0';
    }
    r->host = host;
    r->numeric = look_up(r, AI_NUMERICHOST, &r->known) == 0;
    pthread_mutex_init(&r->mu, NULL);
    return r;
}

void resolver_free(struct resolver *r)
{
    bool looking_up;

    if (r == NULL)
        return;
    pthread_mutex_lock(&r->mu);
    r->abandoned = true;
    looking_up = r->looking_up;
    pthread_mutex_unlock(&r->mu);
    if (!looking_up)
        destroy(r);
}

static void start_lookup_locked(struct resolver *r)
{
    pthread_t thread;

    r->looking_up = pthread_create(&thread, NULL, lookup_main, r) == 0;
    if (r->looking_up)
        (void)pthread_detach(thread); /* cannot fail for a thread that was just created */
    else
        r->error = EAI_AGAIN;
}

enum status resolver_address(struct resolver *r, char out[static RESOLVER_ADDRESS_SIZE],
                             struct err *err)
{
    enum status st = ST_OK;

    pthread_mutex_lock(&r->mu);
    if (!r->numeric && !r->looking_up && mono_now() >= r->next_lookup_mono)
        start_lookup_locked(r);
    if (r->known.n > 0)
        memcpy(out, r->known.text[r->current % r->known.n], RESOLVER_ADDRESS_SIZE);
    else if (r->error != 0)
        st = err_set(err, ST_REJECT, SQLSTATE_CONNECTION_FAILURE, "cannot resolve host %s: %s",
                     r->host, gai_strerror(r->error));
    else
        st =
            err_set(err, ST_RETRY, SQLSTATE_CONNECTION_FAILURE, "still resolving host %s", r->host);
    pthread_mutex_unlock(&r->mu);
    return st;
}

void resolver_skip(struct resolver *r)
{
    pthread_mutex_lock(&r->mu);
    r->current++;
    pthread_mutex_unlock(&r->mu);
}
