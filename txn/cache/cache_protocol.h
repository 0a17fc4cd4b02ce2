/*
 * cache_protocol.h - the messages between a client cache and the leaders that grant its leases.
 *
 * A message is ASCII text, so that it fits in a notification: a sequence of records, each a letter,
 * decimal numbers that are each preceded by a blank, and a semicolon. Gateways pass it on unread.
 * libmeridian includes this header too, so it depends on nothing. docs/internals/cache.md has the
 * protocol.
 */
#ifndef MRD_TXN_CACHE_CACHE_PROTOCOL_H
#define MRD_TXN_CACHE_CACHE_PROTOCOL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum cache_record {
    /* With a query's result. A holder is named by: node, tablet, number. */
    CACHE_FILL = 'F',  /* lease id, catalog version */
    CACHE_GRANT = 'G', /* holder, duration in ns */
    CACHE_KEEP = 'K',  /* the grants cover everything that was read */
    /* From a leader. */
    CACHE_REVOKED = 'V',  /* holder, ids of revoked leases */
    CACHE_EXTENDED = 'E', /* holder, the renewal's token, duration in ns, ids of revoked leases */
    CACHE_ENDED = 'X',    /* holder: it is revoked as a whole, or unknown */
    /* To the leaders of one node. A holder is named by: tablet, number. */
    CACHE_DROPPED = 'D',  /* holder, ids of leases that the cache will never use again */
    CACHE_RENEW = 'R',    /* holder, token */
    CACHE_END_SEEN = 'A', /* holder: acknowledges CACHE_ENDED */
    CACHE_CLOSED = 'C',   /* holder: the cache is closed */
    CACHE_COUNTS = 'S'    /* hits and misses since the last such record */
};

enum {
    CACHE_ID_BYTES = 16,
    CACHE_MESSAGE_MAX = 32 * 1024, /* bytes of a message to a node */
    CACHE_SPANS_MAX = 64,          /* key spans that one result may depend on */
    CACHE_GRANTS_MAX = 64,         /* tablets that one result may depend on */
    CACHE_LEASE_IDS = 1 << 24      /* ids that one meridian.cache_attach() hands to a session */
};

/* The notification channel of a cache, and the ParameterStatus that follows a leased result. */
#define CACHE_CHANNEL          "meridian.cache"
#define CACHE_GRANTS_PARAMETER "meridian_cache_grants"
/* An attached session requests leases for the statements whose text ends with this. */
#define CACHE_LEASE_MARKER "\n/* meridian:cache */"
/* A listening session runs this for each message of the cache. Quotas do not apply to it. */
#define CACHE_SEND_STATEMENT "SELECT meridian.cache_send($1, $2)"

struct cache_reader {
    const char *at, *end;
};

/* Reads the record's next number. Returns false if there is none, or it has more than 19 digits. */
static inline bool cache_read_number(struct cache_reader *r, uint64_t *out)
{
    const char *at = r->at;
    uint64_t value = 0;
    int n_digits = 0;

    if (at == r->end || *at != ' ')
        return false;
    for (at++; at < r->end && *at >= '0' && *at <= '9' && n_digits <= 19; at++, n_digits++)
        value = value * 10 + (uint64_t)(*at - '0');
    if (n_digits == 0 || n_digits > 19 || value > INT64_MAX)
        return false;
    r->at = at;
    *out = value;
    return true;
}

static inline bool cache_read_numbers(struct cache_reader *r, uint64_t *out, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (!cache_read_number(r, &out[i]))
            return false;
    return true;
}

/* Splits the next record off a message and returns its letter; 0 at the end of the message, or at a
 * record that is cut short. */
static inline char cache_read_record(struct cache_reader *message, struct cache_reader *out)
{
    const char *start = message->at, *at = start;

    while (at < message->end && *at != ';')
        at++;
    if (at == message->end || at == start)
        return '\0';
    *out = (struct cache_reader){start + 1, at};
    message->at = at + 1;
    return *start;
}

#endif
