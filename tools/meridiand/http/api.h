/*
 * api.h - the JSON API: each name is a report of the monitor or one fixed SHOW statement.
 * Thread: any.
 */
#ifndef MRD_TOOLS_MERIDIAND_HTTP_API_H
#define MRD_TOOLS_MERIDIAND_HTTP_API_H

#include "tools/meridiand/http/http_auth.h"

/* Answers /api/v1/NAME. Statements run with the caller's privileges. */
void api_answer(const struct http_node *node, const struct http_caller *caller,
                const struct http_request *request, const char *name, struct http_response *out);

#endif
