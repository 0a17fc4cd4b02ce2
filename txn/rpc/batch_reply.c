#include "txn/rpc/batch_reply.h"

#include <stdlib.h>

#include "base/check.h"
#include "txn/rpc/wire.h"
#include "txn/space_int.h"

enum { SMALL_ANSWER_BYTES = 4096 };

struct member {
    struct task *task; /* NULL before it has joined, and after its answer */
    struct buf answer;
};

struct batch_reply {
    struct txn_space *s;
    struct rpc_token token;
    enum call_batch_kind kind;
    int64_t start_by_mono;
    pthread_mutex_t mu; /* lock 5; guards what follows */
    size_t n, n_answered, bytes;
    bool has_large;
    struct member members[];
};

size_t batch_read(struct bytes message, struct bytes out_requests[static CALL_BATCH_MAX],
                  enum call_batch_kind *out_kind)
{
    struct rd r = rd_of(message);
    uint8_t version = rd_u8(&r);
    uint8_t kind = rd_u8(&r);
    size_t n = 0;

    ASSERT(version == WIRE_VERSION_BATCH);
    while (!r.bad && rd_left(&r) > 0 && n < CALL_BATCH_MAX)
        out_requests[n++] = rd_bytes(&r);
    *out_kind = kind == CALL_BATCH_FIRST ? CALL_BATCH_FIRST : CALL_BATCH_ALL;
    return r.bad || rd_left(&r) > 0 || kind > CALL_BATCH_FIRST ? 0 : n;
}

struct batch_reply *batch_reply_new(struct txn_space *s, struct rpc_token token,
                                    enum call_batch_kind kind, size_t n)
{
    struct batch_reply *r = xcalloc(1, sizeof *r + n * sizeof r->members[0]);

    ASSERT(n > 0 && n <= CALL_BATCH_MAX);
    r->s = s;
    r->token = token;
    r->kind = kind;
    r->start_by_mono = space_mono(s) + CALL_BATCH_START_MS * (int64_t)NS_PER_MS;
    r->n = n;
    pthread_mutex_init(&r->mu, NULL);
    return r;
}

void batch_reply_free(struct batch_reply *r)
{
    if (r == NULL)
        return;
    pthread_mutex_destroy(&r->mu);
    free(r);
}

void batch_reply_join(struct batch_reply *r, size_t i, struct task *task)
{
    pthread_mutex_lock(&r->mu);
    r->members[i].task = task;
    pthread_mutex_unlock(&r->mu);
}

bool batch_reply_is_full(struct batch_reply *r)
{
    int64_t now = space_mono(r->s);
    bool is_full;

    pthread_mutex_lock(&r->mu);
    is_full = r->bytes >= BATCH_REPLY_FULL_BYTES || (r->n_answered > 0 && now > r->start_by_mono);
    pthread_mutex_unlock(&r->mu);
    return is_full;
}

bool batch_reply_is_urgent(struct batch_reply *r)
{
    bool is_urgent;

    pthread_mutex_lock(&r->mu);
    is_urgent = r->kind == CALL_BATCH_FIRST && r->n_answered > 0;
    pthread_mutex_unlock(&r->mu);
    return is_urgent;
}

static void send_and_free(struct batch_reply *r)
{
    struct buf reply = {0};

    for (size_t i = 0; i < r->n; i++) {
        buf_put_bytes(&reply, buf_bytes(&r->members[i].answer));
        buf_fini(&r->members[i].answer);
    }
    space_reply(r->s, r->token, ST_OK, buf_bytes(&reply), NULL);
    buf_fini(&reply);
    batch_reply_free(r);
}

static void take_locked(struct batch_reply *r, struct member *m, struct bytes answer)
{
    ASSERT(m->task != NULL); /* each request is answered once */
    m->task = NULL;
    buf_assign(&m->answer, answer);
    r->bytes += answer.len;
    r->has_large |= answer.len > SMALL_ANSWER_BYTES;
    if (++r->n_answered > 1 || r->kind != CALL_BATCH_FIRST)
        return;
    for (size_t i = 0; i < r->n; i++)
        if (r->members[i].task != NULL)
            task_kick(r->members[i].task);
}

bool batch_reply_put(struct batch_reply *r, size_t i, struct bytes answer)
{
    bool fits, is_last;

    pthread_mutex_lock(&r->mu);
    fits = answer.len <= SMALL_ANSWER_BYTES || !r->has_large ||
           r->bytes + answer.len <= BATCH_REPLY_BYTES_MAX;
    if (fits)
        take_locked(r, &r->members[i], answer);
    is_last = r->n_answered == r->n;
    pthread_mutex_unlock(&r->mu);
    if (is_last)
        send_and_free(r);
    return fits;
}
