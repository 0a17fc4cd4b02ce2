#include "sql/services/sequence_peers.h"

#include "base/clock.h"
#include "sql/session/session_int.h"

enum {
    SEQUENCE_REVOKE_QUESTION = 27,
    SEQUENCE_BORROW_QUESTION = 45,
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

struct borrowing {
    struct sequence_loan *loan;
    bool answered;
};

static void read_loan(void *arg, node_id node, struct bytes answer)
{
    struct borrowing *b = arg;
    struct rd r = rd_of(answer);
    struct sequence_loan loan = {0};

    (void)node;
    if (answer.ptr == NULL || rd_u8(&r) != SEQUENCE_BORROW_QUESTION)
        return;
    loan.values.first = (int64_t)rd_u64(&r);
    loan.values.n = rd_u32(&r);
    loan.generation = rd_u64(&r);
    loan.lease_ns = (int64_t)rd_u64(&r);
    loan.block_size = rd_u32(&r);
    loan.block_age_ns = (int64_t)rd_u64(&r);
    b->answered = !r.bad;
    if (b->answered)
        *b->loan = loan;
}

static bool borrow(void *arg, node_id from, const struct sequence_borrow *request,
                   int64_t timeout_ns, struct sequence_loan *out)
{
    const struct sql_database *db = arg;
    const struct activity_peers *peers = db->opts.peers;
    struct borrowing b = {.loan = out};
    struct buf question = {0};

    if (peers == NULL)
        return false;
    buf_put_u8(&question, SEQUENCE_BORROW_QUESTION);
    buf_put_u32(&question, request->id);
    buf_put_u32(&question, request->version);
    buf_put_u32(&question, request->n_values);
    buf_put_u8(&question, request->or_revoke);
    peers->ask(peers->arg, &from, 1, buf_bytes(&question), timeout_ns, read_loan, &b);
    buf_fini(&question);
    return b.answered;
}

struct sequence_peers sequence_peers_of(struct sql_database *db)
{
    return (struct sequence_peers){.revoke = send_to_all, .borrow = borrow, .arg = db};
}

static void lend(struct sequence_blocks *blocks, uint32_t id, struct rd *r, struct buf *out)
{
    struct sequence_borrow request = {.id = id};
    struct sequence_loan loan;

    request.version = rd_u32(r);
    request.n_values = rd_u32(r);
    request.or_revoke = rd_u8(r) != 0;
    if (r->bad)
        return;
    loan = sequence_lend(blocks, &request);
    buf_put_u8(out, SEQUENCE_BORROW_QUESTION);
    buf_put_u64(out, (uint64_t)loan.values.first);
    buf_put_u32(out, (uint32_t)loan.values.n);
    buf_put_u64(out, loan.generation);
    buf_put_u64(out, (uint64_t)loan.lease_ns);
    buf_put_u32(out, (uint32_t)loan.block_size);
    buf_put_u64(out, (uint64_t)loan.block_age_ns);
}

bool sequence_peers_serve(struct sql_database *db, struct bytes question, struct buf *out)
{
    struct rd r = rd_of(question);
    uint8_t kind = rd_u8(&r);
    uint32_t id = rd_u32(&r);

    if (kind == SEQUENCE_BORROW_QUESTION)
        lend(db->sequences, id, &r, out);
    else if (kind != SEQUENCE_REVOKE_QUESTION)
        return false;
    else if (!r.bad)
        sequence_revoke(db->sequences, id);
    return true;
}
