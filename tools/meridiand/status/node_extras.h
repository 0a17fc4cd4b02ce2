/*
 * node_extras.h - facts that later releases put before a node's report, if the question asks for
 * them. The report's own format cannot change without a gate. For node_info only.
 */
#ifndef MRD_TOOLS_MERIDIAND_NODE_EXTRAS_H
#define MRD_TOOLS_MERIDIAND_NODE_EXTRAS_H

#include "base/arena.h"
#include "placement/core/locality.h"
#include "tools/meridiand/cert_watch.h"

/* As the second byte of a question, asks for a problem with certificates before the report; as the
 * first byte of an answer, announces one. Release 0.1.0 ignores it in a question and never sends
 * it. */
enum { WITH_CERTS = 0xce };
/* The same for the node's locality, as the third byte. It precedes the problem in the answer.
 * Releases before 0.3.0 ignore it in a question and never send it. */
enum { WITH_LOCALITY = 0xcf };
/* The same for the id of the store key, as the fourth byte. It comes first in the answer, and only
 * if the store is encrypted, which none is in a release before 0.3.0. */
enum { WITH_STORE_KEY = 0xd0 };

/* `locality` may be NULL, and `store_key` is empty if the store is not encrypted. */
void node_extras_put(struct bytes question, const char *store_key, const char *locality,
                     struct cert_problem certs, struct buf *out);

struct node_extras {
    const char *store_key;
    struct locality at; /* unchanged if the answer has none */
    struct cert_problem certs;
};

/* Returns the rest of the answer, which is empty if it is malformed. */
struct bytes node_extras_take(struct bytes answer, struct arena *mem, struct node_extras *io);

#endif
