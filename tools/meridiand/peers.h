/*
 * peers.h - questions that a node puts to the others on behalf of its clients, such as what their sessions do.
 *
 * Hides messages. What is asked, and what is answered, only the floor above knows. One thread answers, one question after the other.
 */
#ifndef MRD_TOOLS_MERIDIAND_PEERS_H
#define MRD_TOOLS_MERIDIAND_PEERS_H

#include "base/rpc.h"
#include "placement/upgrade/upgrade.h"
#include "sql/services/activity/activity.h"
#include "storage/store.h"

enum { PEERS_WAITING_MAX = 1000 /* questions; one more is refused */ };

struct peers;

/* Before rpc_start. */
struct peers *peers_new(struct rpc *rpc, struct store *store);
/* For sql_database_options; as long as p. */
const struct activity_peers *peers_calls(const struct peers *p);
/* ST_RETRY: the question has not reached that node, or it takes none now. ST_UNKNOWN: it was sent, and no answer came. */
struct peers_told {
    void (*fn)(void *arg, node_id node, enum status st, struct bytes answer);
    void *arg;
};
/* All at once. Tells of each of them before it returns. */
void peers_ask(struct peers *p, const node_id *nodes, size_t n, struct bytes question,
               int64_t deadline_mono_ns, struct peers_told told);
/* For upgrade_options; valid as long as p. */
struct upgrade_transport peers_upgrade_transport(struct peers *p);
struct peers_answerer {
    /* Runs on the receiving thread, so it must not block. Returns false for a question that `answer`
     * is to serve. */
    bool (*answer_at_once)(void *arg, struct bytes question, struct buf *out);
    void (*answer)(void *arg, struct bytes question, struct buf *out);
    void *arg;
};
/* Questions are answered from now on. */
enum status peers_start(struct peers *p, struct peers_answerer answerer,
                        struct err *err) MRD_CHECKED;
void peers_stop(struct peers *p); /* no more; NULL is fine, as below */
void peers_free(struct peers *p); /* after rpc_close */

#endif
