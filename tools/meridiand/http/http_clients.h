/*
 * http_clients.h - the open connections of the HTTP port, and the eviction of silent ones.
 *
 * Thread: any. The lock is a leaf.
 */
#ifndef MRD_TOOLS_MERIDIAND_HTTP_CLIENTS_H
#define MRD_TOOLS_MERIDIAND_HTTP_CLIENTS_H

#include <stdbool.h>
#include <stddef.h>

struct http_clients;
struct http_client;
struct metrics;

/* Beyond `keep` connections, or fewer if descriptors are short, each new one evicts an old one. */
struct http_clients *http_clients_new(size_t keep, struct metrics *metrics);
void http_clients_free(struct http_clients *all); /* it has no connections left */

/* Registers a socket, which must stay open until it is removed. May shut down the connection that
 * has been silent longest. */
struct http_client *http_clients_add(struct http_clients *all, int fd);
void http_clients_remove(struct http_clients *all, struct http_client *c);
/* A connection is not evicted while its request is being answered. */
void http_clients_set_busy(struct http_clients *all, struct http_client *c, bool busy);

#endif
