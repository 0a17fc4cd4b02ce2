/*
 * http_auth.h - decides who may use the HTTP port.
 *
 * The host rules decide as for the SQL port, or else --auth. A role is looked up in the last
 * catalog that the node has seen, so that logins work without a majority. Thread: any.
 */
#ifndef MRD_TOOLS_MERIDIAND_HTTP_HTTP_AUTH_H
#define MRD_TOOLS_MERIDIAND_HTTP_HTTP_AUTH_H

#include "sql/catalog/catalog.h"
#include "tools/meridiand/http/exchange.h"

/* From where the port can be reached. */
enum http_reach { HTTP_LOOPBACK, HTTP_NETWORK };

struct http_auth;

struct http_caller {
    char user[CATALOG_NAME_MAX + 1];
    struct sql_login login; /* login.role is 0 if a trusted client came before the catalog */
};

struct http_auth *http_auth_new(const struct http_node *node, enum http_reach reach);
void http_auth_free(struct http_auth *a);

/* Returns true and sets *out if the request may proceed. Otherwise sets *refusal. */
bool http_authenticate(struct http_auth *a, const struct http_request *request,
                       struct http_caller *out, struct http_response *refusal);

#endif
