/*
 * http.h - one HTTP request at a time, through libcurl. It can sign (AWS Signature Version 4).
 *
 * A request goes to its URL and nowhere else: proxies of the environment, redirects and .netrc are
 * ignored. libcurl is loaded when the first client is made, because it brings some thirty other
 * libraries that a node should neither need nor load without an S3, JWKS or OTLP address.
 *
 * Thread: any thread may send; each request uses its own connection, which is kept for the next.
 */
#ifndef MRD_RECOVERY_DESTINATION_HTTP_H
#define MRD_RECOVERY_DESTINATION_HTTP_H

#include "base/bytes.h"
#include "recovery/destination/s3_credentials.h"

enum { HTTP_PROBLEM_MAX = 256 };

struct http_client;

/* F0000 if libcurl is not installed. */
enum status http_client_new(struct http_client **out, struct err *err) MRD_CHECKED;
void http_client_free(struct http_client *client);

struct http_request {
    const char *method; /* GET, HEAD, PUT, POST or DELETE */
    /* Signed as it is: the query must be sorted and percent-encoded, each name with its "=". */
    const char *url;
    const char *range;          /* "FIRST-LAST", or NULL */
    struct bytes body;          /* of a PUT or POST */
    const char *body_md5;       /* for Content-MD5, or NULL */
    const char *const *headers; /* "Name: value" up to a NULL, if it is not signed; or NULL */
    size_t response_max;
    const struct s3_credentials *credentials; /* NULL: the request is not signed */
    const char *signing_region;
    const char *ca_file; /* NULL: the system's CAs */
    int64_t timeout_ns;  /* without a byte sent or received */
    long total_ms;       /* for the whole request; 0: no limit */
    const bool *cancel;  /* may be NULL */
};

enum http_outcome {
    HTTP_ANSWERED,
    HTTP_INTERRUPTED, /* no connection, a broken one, a timeout or cancellation */
    HTTP_FAILED       /* trying again would not help: a bad certificate, an oversized answer */
};

struct http_response {
    struct buf *body;               /* the caller's; its contents are replaced */
    long status;                    /* if answered */
    int64_t content_length;         /* if answered; -1 if the server sent none */
    char problem[HTTP_PROBLEM_MAX]; /* otherwise */
};

enum http_outcome http_send(struct http_client *client, const struct http_request *request,
                            struct http_response *response);

#endif
