/*
 * exchange.h - a request, its response, and the parts of the node that answer it. The handlers use
 * these types and know nothing of the HTTP library.
 */
#ifndef MRD_TOOLS_MERIDIAND_HTTP_EXCHANGE_H
#define MRD_TOOLS_MERIDIAND_HTTP_EXCHANGE_H

#include <sys/socket.h>

#include "base/tls.h"
#include "tools/meridiand/monitor/monitor.h"

struct http_node { /* all borrowed */
    const struct cluster_info *info;
    struct sql_database *db;
    struct frontend *frontend;
    struct monitor *monitor;
    struct logger *log;
};

struct http_request {
    const char *path;
    const char *host;                 /* the Host header, or NULL */
    const char *since, *until, *step; /* query parameters, or NULL */
    const char *user, *password;      /* of basic authentication, or NULL */
    const char *token;                /* of bearer authentication, or NULL */
    const char *client;               /* address, for the log */
    const struct sockaddr_storage *address;
    const struct tls_identity *certificate; /* a valid one of --tls-ca, or NULL */
};

enum http_status {
    HTTP_OK = 200,
    HTTP_BAD_REQUEST = 400,
    HTTP_UNAUTHORIZED = 401,
    HTTP_FORBIDDEN = 403,
    HTTP_NOT_FOUND = 404,
    HTTP_METHOD_NOT_ALLOWED = 405,
    HTTP_TOO_MANY_REQUESTS = 429,
    HTTP_UNAVAILABLE = 503
};

struct http_response {
    enum http_status status;
    const char *content_type; /* static */
    struct buf body;
};

/* Sets a response that consists of one line of plain text. */
static inline void http_reply_text(struct http_response *out, enum http_status status,
                                   const char *text)
{
    out->status = status;
    out->content_type = "text/plain; charset=utf-8";
    buf_printf(&out->body, "%s\n", text);
}

#endif
