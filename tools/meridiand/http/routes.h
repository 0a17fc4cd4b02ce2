/*
 * routes.h - maps the paths of the HTTP port to their handlers.
 *
 * Thread: routes_answer() from any; the others from the thread that wires the node.
 */
#ifndef MRD_TOOLS_MERIDIAND_HTTP_ROUTES_H
#define MRD_TOOLS_MERIDIAND_HTTP_ROUTES_H

#include "tools/meridiand/http/http_auth.h"

struct routes;

struct routes *routes_new(const struct http_node *node, enum http_reach reach); /* copies *node */
enum status routes_start(struct routes *r, struct err *err) MRD_CHECKED;
void routes_free(struct routes *r);

/* *out is zeroed before the call. The caller frees its body. */
void routes_answer(struct routes *r, const struct http_request *request, struct http_response *out);

#endif
