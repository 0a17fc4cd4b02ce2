#include "cache_holders.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MS(n)        ((n) * (int64_t)1000000)
#define IDLE_NS      MS(10000) /* a holder without a hit for so long is not renewed */
#define LINGER_NS    MS(1000)  /* after its last lease, during which a renewal may still succeed */
#define RENEW_MIN_NS MS(10)

enum {
    RENEWALS_PER_LEASE = 3,
    DROPPED_BATCH = 512, /* so many returned leases are worth a message of their own */
    NUMBER_BYTES = 21,   /* at most, with its blank */
    HOLDER_BYTES = 160   /* of one holder's records, apart from the ids of returned leases */
};

static void make_due(struct cache_holders *all, int64_t at)
{
    if (at < all->due)
        all->due = at;
}

struct cache_holder *holders_get(struct cache_holders *all, const uint64_t name[HOLDER_NAME])
{
    struct cache_holder *h;

    for (h = all->first; h != NULL; h = h->next)
        if (!h->ended && memcmp(h->name, name, sizeof h->name) == 0)
            return h;
    h = calloc(1, sizeof *h);
    if (h == NULL)
        return NULL;
    memcpy(h->name, name, sizeof h->name);
    h->renew_at = INT64_MAX;
    h->listed = true;
    h->next = all->first;
    all->first = h;
    return h;
}

void holders_note_lease(struct cache_holders *all, struct cache_holder *h, int64_t began,
                        int64_t duration)
{
    int64_t every = duration / RENEWALS_PER_LEASE;

    h->renew_every = every > RENEW_MIN_NS ? every : RENEW_MIN_NS;
    if (h->last_until < began + duration)
        h->last_until = began + duration;
    if (began >= h->renewed && h->renew_at > began + h->renew_every)
        h->renew_at = began + h->renew_every;
    make_due(all, h->renew_at);
}

void holders_drop(struct cache_holders *all, struct cache_holder *h, uint64_t id, bool urgent)
{
    if (h->ended)
        return;
    if (h->n_dropped == h->cap_dropped) {
        size_t cap = h->cap_dropped == 0 ? 16 : 2 * h->cap_dropped;
        uint64_t *grown = realloc(h->dropped, cap * sizeof *grown);

        if (grown == NULL)
            return;
        h->dropped = grown;
        h->cap_dropped = cap;
    }
    h->dropped[h->n_dropped++] = id;
    h->urgent |= urgent || h->n_dropped >= DROPPED_BATCH;
    if (h->urgent)
        make_due(all, 0);
}

void holders_end(struct cache_holders *all, struct cache_holder *h, enum cache_record last)
{
    h->ended = h->urgent = true;
    h->last = last;
    h->n_dropped = 0;
    make_due(all, 0);
}

static void free_if_unused(struct cache_holder *h)
{
    if (h->listed || h->n_leases > 0)
        return;
    free(h->dropped);
    free(h);
}

void holder_release(struct cache_holder *h)
{
    h->n_leases--;
    free_if_unused(h);
}

static bool is_worth_renewing(const struct cache_holder *h, int64_t now)
{
    return !h->ended && h->n_leases > 0 && now - h->used < IDLE_NS;
}

static int64_t message_time(const struct cache_holder *h, int64_t now)
{
    return h->urgent ? 0 : is_worth_renewing(h, now) ? h->renew_at : INT64_MAX;
}

/* Forgets the holders that are over, and finds the time of the next work. Returns a holder that has
 * a message due, or NULL. */
static struct cache_holder *sweep(struct cache_holders *all, int64_t now)
{
    struct cache_holder *due = NULL;

    all->due = INT64_MAX;
    for (struct cache_holder **at = &all->first, *h; (h = *at) != NULL;) {
        if (!h->urgent && (h->ended || now >= h->last_until + LINGER_NS)) {
            *at = h->next;
            h->ended = true;
            h->listed = false;
            free_if_unused(h);
            continue;
        }
        if (message_time(h, now) <= now && (due == NULL || !due->urgent))
            due = h;
        make_due(all, message_time(h, now));
        make_due(all, h->last_until + LINGER_NS);
        at = &h->next;
    }
    return due;
}

static size_t put_head(const struct cache_holder *h, enum cache_record kind, char *out, size_t size)
{
    return (size_t)snprintf(out, size, "%c %" PRIu64 " %" PRIu64, (char)kind, h->name[1],
                            h->name[2]);
}

/* `size` is at least HOLDER_BYTES. The token of a renewal is the time before it is sent (RL3). */
static size_t put_records(struct cache_holder *h, int64_t now, char *out, size_t size)
{
    size_t len = 0;

    if (h->n_dropped > 0) {
        len = put_head(h, CACHE_DROPPED, out, size);
        while (h->n_dropped > 0 && len + NUMBER_BYTES + HOLDER_BYTES < size)
            len += (size_t)snprintf(out + len, size - len, " %" PRIu64, h->dropped[--h->n_dropped]);
        out[len++] = ';';
    }
    h->urgent = h->n_dropped > 0;
    if (h->last != 0) {
        len += put_head(h, h->last, out + len, size - len);
        out[len++] = ';';
        h->last = 0;
    } else if (is_worth_renewing(h, now) && h->renew_at <= now + h->renew_every / 2) {
        /* Somewhat early, so that the holders of one node come to share their messages. */
        len += put_head(h, CACHE_RENEW, out + len, size - len);
        len += (size_t)snprintf(out + len, size - len, " %" PRId64 ";", now);
        h->renewed = now;
        h->renew_at = now + h->renew_every;
    }
    return len;
}

size_t holders_next_message(struct cache_holders *all, int64_t now, uint64_t *out_node, char *out,
                            size_t size)
{
    struct cache_holder *first = now < all->due ? NULL : sweep(all, now);
    size_t len;
    bool renews;

    if (first == NULL)
        return 0;
    *out_node = first->name[0];
    renews = !first->urgent;
    len = put_records(first, now, out, size);
    for (struct cache_holder *h = all->first; h != NULL && len + HOLDER_BYTES < size; h = h->next)
        if (h != first && h->name[0] == *out_node && (h->urgent || renews))
            len += put_records(h, now, out + len, size - len);
    return len;
}

void holders_fini(struct cache_holders *all)
{
    while (all->first != NULL) {
        struct cache_holder *h = all->first;

        all->first = h->next;
        h->listed = false;
        free_if_unused(h);
    }
}
