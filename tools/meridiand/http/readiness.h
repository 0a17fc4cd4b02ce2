/*
 * readiness.h - whether this node can serve SQL clients now.
 *
 * A background thread takes a schema lease every second, so that the answer needs no message. That
 * also keeps the roles current that the HTTP port authenticates against.
 * Thread: readiness_obstacle() from any; the others from the thread that wires the node.
 */
#ifndef MRD_TOOLS_MERIDIAND_HTTP_READINESS_H
#define MRD_TOOLS_MERIDIAND_HTTP_READINESS_H

#include "tools/meridiand/http/exchange.h"

struct readiness;

struct readiness *readiness_new(const struct http_node *node); /* borrows node */
enum status readiness_start(struct readiness *r, struct err *err) MRD_CHECKED;
void readiness_free(struct readiness *r);

/* Returns why the node is not ready, or NULL. */
const char *readiness_obstacle(struct readiness *r);

#endif
