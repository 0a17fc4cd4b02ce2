#include "sql/session/sequence_revoke.h"

#include "base/clock.h"
#include "sql/session/session_int.h"

enum {
    SEQUENCE_REVOKE_QUESTION = 27,
    SEND_MS = 100 /* for the message to leave; the answers are not needed */
};

static void ignore_answer(void *arg, node_id node, struct bytes answer)
{
    (void)arg;
    (void)node;
    (void)answer;
}

static void send_to_all(void *arg, uint32_t id)
{
    const struct sql_database *db = arg;
    const struct activity_peers *peers = db->opts.peers;
    node_id nodes[RPC_PEERS_MAX];
    struct buf question = {0};

    if (peers == NULL)
        return;
    buf_put_u8(&question, SEQUENCE_REVOKE_QUESTION);
    buf_put_u32(&question, id);
    peers->ask(peers->arg, nodes, peers->nodes(peers->arg, nodes, RPC_PEERS_MAX),
               buf_bytes(&question), SEND_MS * (int64_t)NS_PER_MS, ignore_answer, NULL);
    buf_fini(&question);
}

struct sequence_peers sequence_revoke_peers(struct sql_database *db)
{
    return (struct sequence_peers){send_to_all, db};
}

bool sequence_revoke_serve(struct sql_database *db, struct bytes question)
{
    struct rd r = rd_of(question);
    uint32_t id;

    if (rd_u8(&r) != SEQUENCE_REVOKE_QUESTION)
        return false;
    id = rd_u32(&r);
    if (!r.bad)
        sequence_revoke(db->sequences, id);
    return true;
}
