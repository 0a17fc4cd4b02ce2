/*
 * The counts of the whole cluster: their collection, their exchange and their saved form.
 *
 * The exchange is anti-entropy with version vectors. A question lists the version of each series
 * that the node has. An answer holds the newer buckets of the answering node's series, and of the
 * asking node's, which may have crashed. One node in turn, the relay, answers for all series. So
 * the counts of a node that is gone spread too, without every answer repeating all others.
 *
 *   key       u32 id, varint threshold
 *   series    key, u32 node, buckets (error_budget.c)
 *   question  u8 QUESTION_OBJECTIVES, u32 asking node, u32 relay,
 *             for each objective: key, varint n, n * (u32 node, varint version)
 *   answer    u8 QUESTION_OBJECTIVES, any number of series
 *   saved     u8 OBJECTIVES_FORMAT, varint n, n specs, any number of series
 */
#include "base/check.h"
#include "base/clock.h"
#include "sql/services/activity/activity.h"
#include "sql/services/objectives/objectives_int.h"

enum {
    QUESTION_OBJECTIVES = 79, /* an earlier release answers with nothing */
    OBJECTIVES_FORMAT = 1,
    ANSWER_WAIT_MS = 1000,
    ANSWER_BYTES = 1024 * 1024, /* an answer ends after so much, and the next round continues */
    SAVED_COPIES_BYTES = 8 * 1024 * 1024, /* the state omits further series of other nodes */
    SERIES_MAX = 2 * CLUSTER_SIZE_MAX     /* of an objective, with those of former nodes */
};

/* Returns the node's series, which is added if needed, or NULL if there are too many. */
static struct series *series_of(struct objective *one, node_id node)
{
    struct node_series *added;

    for (size_t i = 0; i < one->n; i++)
        if (one->items[i].node == node)
            return &one->items[i].series;
    if (one->n >= SERIES_MAX)
        return NULL;
    added = ARRAY_PUSH(one);
    *added = (struct node_series){.node = node};
    return &added->series;
}

static void judge(struct objective *one, int64_t now_ms)
{
    struct objective_status *status = &one->status;
    enum budget_state state;

    memset(status->windows, 0, sizeof status->windows);
    for (size_t i = one->n; i-- > 0;) {
        if (series_has_expired(&one->items[i].series, now_ms))
            ARRAY_REMOVE(one, i);
        else
            series_sum(&one->items[i].series, now_ms, status->windows);
    }
    state = budget_judge(status->windows, status->spec.allowed_ppm);
    if (state != status->state)
        status->since_ms = now_ms;
    status->state = state;
}

void objectives_collect(struct objectives *o, int64_t now_ms)
{
    pthread_mutex_lock(&o->mu);
    for (size_t i = 0; i < o->n; i++) {
        struct objective *one = o->items[i];
        struct tally more = {atomic_exchange(&one->good, 0), atomic_exchange(&one->bad, 0)};
        struct series *own = more.good + more.bad > 0 ? series_of(one, o->self) : NULL;

        if (own != NULL) {
            series_add(own, now_ms, more);
            o->revision++;
        }
        judge(one, now_ms);
    }
    pthread_mutex_unlock(&o->mu);
}

/* Series, as they are sent and saved */

static void put_key(const struct objective *one, struct buf *out)
{
    buf_put_u32(out, one->status.spec.id);
    buf_put_varint(out, (uint64_t)one->threshold_ns);
}

/* Returns NULL if this node's catalog has no such objective. */
static struct objective *read_key_locked(const struct objectives *o, struct rd *rd)
{
    uint32_t id = rd_u32(rd);

    return objectives_find_locked(o, id, (int64_t)rd_varint(rd));
}

static void put_series(const struct objective *one, const struct node_series *s, uint64_t known,
                       struct buf *out)
{
    put_key(one, out);
    buf_put_u32(out, s->node);
    series_encode(&s->series, known, out);
}

static void merge_series_locked(struct objectives *o, struct rd *rd)
{
    while (!rd->bad && rd_left(rd) > 0) {
        struct objective *one = read_key_locked(o, rd);
        node_id node = rd_u32(rd);
        struct series received, *known;

        series_decode(rd, &received);
        known = one != NULL && !rd->bad ? series_of(one, node) : NULL;
        if (known != NULL) {
            series_merge(known, &received);
            o->revision++;
        }
    }
}

/* The exchange */

static void put_question_locked(const struct objectives *o, node_id relay, struct buf *out)
{
    buf_put_u8(out, QUESTION_OBJECTIVES);
    buf_put_u32(out, o->self);
    buf_put_u32(out, relay);
    for (size_t i = 0; i < o->n; i++) {
        const struct objective *one = o->items[i];

        put_key(one, out);
        buf_put_varint(out, one->n);
        for (size_t k = 0; k < one->n; k++) {
            buf_put_u32(out, one->items[k].node);
            buf_put_varint(out, one->items[k].series.version);
        }
    }
}

static void answer_objective_locked(const struct objectives *o, node_id asker, node_id relay,
                                    struct rd *question, struct buf *out)
{
    const struct objective *one = read_key_locked(o, question);
    size_t n_series = one != NULL ? one->n : 0;
    uint64_t known[SERIES_MAX] = {0};

    for (uint64_t n = rd_varint(question); n > 0 && !question->bad; n--) {
        node_id node = rd_u32(question);
        uint64_t version = rd_varint(question);

        for (size_t i = 0; i < n_series; i++)
            if (one->items[i].node == node)
                known[i] = version;
    }
    for (size_t i = 0; i < n_series && !question->bad; i++) {
        const struct node_series *s = &one->items[i];

        if (s->series.version > known[i] &&
            (s->node == o->self || s->node == asker || relay == o->self))
            put_series(one, s, known[i], out);
    }
}

bool objectives_serve(struct objectives *o, struct bytes question, struct buf *out)
{
    struct rd rd = rd_of(question);
    node_id asker, relay;

    if (rd_u8(&rd) != QUESTION_OBJECTIVES)
        return false;
    asker = rd_u32(&rd);
    relay = rd_u32(&rd);
    buf_put_u8(out, QUESTION_OBJECTIVES);
    pthread_mutex_lock(&o->mu);
    while (!rd.bad && rd_left(&rd) > 0 && out->len < ANSWER_BYTES)
        answer_objective_locked(o, asker, relay, &rd, out);
    pthread_mutex_unlock(&o->mu);
    return true;
}

struct exchange {
    struct objectives *objectives;
    node_id silent[RPC_PEERS_MAX];
    size_t n_silent;
};

static void take_answer(void *arg, node_id node, struct bytes answer)
{
    struct exchange *x = arg;
    struct rd rd = answer.ptr != NULL ? rd_of(answer) : (struct rd){.bad = true};

    ASSERT(x->n_silent < RPC_PEERS_MAX); /* each node is reported once */
    if (rd_u8(&rd) != QUESTION_OBJECTIVES)
        rd.bad = true;
    pthread_mutex_lock(&x->objectives->mu);
    merge_series_locked(x->objectives, &rd);
    pthread_mutex_unlock(&x->objectives->mu);
    if (rd.bad)
        x->silent[x->n_silent++] = node;
}

void objectives_exchange(struct objectives *o)
{
    const struct activity_peers *peers = o->peers;
    struct exchange x = {.objectives = o};
    node_id nodes[RPC_PEERS_MAX];
    size_t n = peers != NULL ? peers->nodes(peers->arg, nodes, RPC_PEERS_MAX) : 0;
    struct buf question = {0};

    objectives_refresh(o);
    pthread_mutex_lock(&o->mu);
    if (n > 0 && o->n > 0)
        put_question_locked(o, nodes[o->n_exchanges++ % n], &question);
    pthread_mutex_unlock(&o->mu);
    if (n > 0 && question.len > 0)
        peers->ask(peers->arg, nodes, n, buf_bytes(&question), ANSWER_WAIT_MS * (int64_t)NS_PER_MS,
                   take_answer, &x);
    buf_fini(&question);
    pthread_mutex_lock(&o->mu);
    memcpy(o->silent, x.silent, sizeof o->silent);
    o->n_silent = x.n_silent;
    pthread_mutex_unlock(&o->mu);
}

/* The saved state. It has the specs too, for a node that starts and finds no majority. */

static void put_spec(const struct objective_spec *spec, struct buf *out)
{
    buf_put_u32(out, spec->id);
    buf_put_varint(out, (uint64_t)spec->threshold_ns);
    buf_put_u32(out, spec->allowed_ppm);
    buf_put_u32(out, spec->tenant);
    buf_put_u8(out, spec->is_role);
    buf_put_bytes(out, bytes_str(spec->name));
}

static void read_spec(struct rd *rd, struct objective_spec *out)
{
    struct bytes name;

    *out = (struct objective_spec){.id = rd_u32(rd)};
    out->threshold_ns = (int64_t)rd_varint(rd);
    out->allowed_ppm = rd_u32(rd);
    out->tenant = rd_u32(rd);
    out->is_role = rd_u8(rd) != 0;
    name = rd_bytes(rd);
    rd->bad |= out->allowed_ppm == 0 || name.len >= sizeof out->name;
    if (!rd->bad && name.len > 0)
        memcpy(out->name, name.ptr, name.len);
}

static void put_state_locked(const struct objectives *o, struct buf *out)
{
    buf_put_u8(out, OBJECTIVES_FORMAT);
    buf_put_varint(out, o->n);
    for (size_t i = 0; i < o->n; i++)
        put_spec(&o->items[i]->status.spec, out);
    for (size_t i = 0; i < o->n; i++) {
        const struct objective *one = o->items[i];

        for (size_t k = 0; k < one->n; k++)
            if (one->items[k].node == o->self || out->len < SAVED_COPIES_BYTES)
                put_series(one, &one->items[k], 0, out);
    }
}

bool objectives_save(struct objectives *o, uint64_t *io_revision, struct buf *out)
{
    bool has_changed;

    pthread_mutex_lock(&o->mu);
    has_changed = o->revision != *io_revision;
    *io_revision = o->revision;
    if (has_changed)
        put_state_locked(o, out);
    pthread_mutex_unlock(&o->mu);
    return has_changed;
}

bool objectives_start(struct objectives *o, node_id self, struct bytes saved, int64_t now_ms)
{
    struct objective_specs specs = {0};
    struct rd rd;

    o->self = self;
    if (saved.len == 0)
        return true;
    rd = rd_of(saved);
    if (rd_u8(&rd) != OBJECTIVES_FORMAT)
        return false;
    for (uint64_t n = rd_varint(&rd); n > 0 && !rd.bad; n--)
        read_spec(&rd, ARRAY_PUSH(&specs));
    pthread_mutex_lock(&o->mu);
    if (!rd.bad)
        objectives_define_locked(o, &specs);
    merge_series_locked(o, &rd);
    for (size_t i = 0; i < o->n; i++)
        judge(o->items[i], now_ms);
    pthread_mutex_unlock(&o->mu);
    ARRAY_FINI(&specs);
    return !rd.bad;
}
