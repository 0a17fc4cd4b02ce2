/*
 * resolver.h - the addresses of one "HOST:PORT", looked up without blocking the caller.
 *
 * A look-up runs on a thread of its own and may take as long as the name servers need. Its result
 * is kept until a later look-up succeeds, so a peer stays reachable while the name servers are not.
 * Thread: one owner; freeing never waits for a look-up.
 */
#ifndef MRD_BASE_RESOLVER_H
#define MRD_BASE_RESOLVER_H

#include <stdbool.h>

#include "base/status.h"

enum {
    RESOLVER_ADDRESSES_MAX = 16, /* of one name; further ones are ignored */
    RESOLVER_ADDRESS_SIZE = 96,  /* of "[IPv6%scope]:port" with its terminating zero */
    RESOLVER_REFRESH_MS = 1000   /* least time between two look-ups */
};

struct resolver;

struct resolver *resolver_new(const char *host_and_port);
void resolver_free(struct resolver *r); /* NULL is fine */

/* Returns the numeric "HOST:PORT" to try now, and starts a look-up if the last one is old.
 * ST_RETRY: the first look-up is still running. ST_REJECT: none has succeeded; err says why. */
enum status resolver_address(struct resolver *r, char out[static RESOLVER_ADDRESS_SIZE],
                             struct err *err) MRD_CHECKED;
/* The address did not work: the next call returns the name's next one. */
void resolver_skip(struct resolver *r);

#endif
