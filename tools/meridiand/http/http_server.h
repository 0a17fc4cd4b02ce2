/*
 * http_server.h - the HTTP port of a node: metrics, probes, the JSON API and the console.
 *
 * Nothing can be changed through it. It has a thread per connection, so a slow request delays
 * neither consensus nor the probes. Thread: all calls from the thread that wires the node.
 */
#ifndef MRD_TOOLS_MERIDIAND_HTTP_HTTP_SERVER_H
#define MRD_TOOLS_MERIDIAND_HTTP_HTTP_SERVER_H

#include "tools/meridiand/http/exchange.h"

enum {
    HTTP_CONNECTIONS_KEPT = 64, /* beyond these, a new connection evicts a silent one */
    HTTP_CONNECTIONS_MAX = 128,
    HTTP_CONNECTIONS_PER_CLIENT_MAX = 96,
    HTTP_IDLE_S = 5
};

struct http_server;

/* Binds --listen-http. No request is answered yet. */
enum status http_server_open(const struct http_node *node, struct http_server **out,
                             struct err *err) MRD_CHECKED;
enum status http_server_start(struct http_server *s, struct err *err) MRD_CHECKED;
/* Returns HOST:PORT, with the port that the system gave. */
const char *http_server_addr(const struct http_server *s);
/* Reads the certificate files of `fresh` and closes the open connections. After an error the old
 * certificate stays in use. s may be NULL. */
enum status http_server_reload(struct http_server *s, const struct options *fresh,
                               struct err *err) MRD_CHECKED;
/* Waits for the requests in progress. NULL is fine. */
void http_server_close(struct http_server *s);

#endif
