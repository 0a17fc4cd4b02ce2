#include "sql/services/activity/activity.h"

#include <pthread.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "sql/parse/redact.h"
#include "sql/services/activity/activity_int.h"
#include "sql/services/activity/lock_holders.h"
#include "sql/services/activity/trace_store.h"
#include "sql/types/utf8.h"
#include "txn/core/idmap.h"

enum { NODE_STEP = 1000000, NODES_APART = 2147 };

uint32_t activity_id(node_id node, uint32_t number)
{
    return node % NODES_APART * NODE_STEP + number % (NODE_STEP - 1) + 1;
}

bool activity_id_is_of(uint32_t id, node_id node)
{
    return id / NODE_STEP == node % NODES_APART;
}

const char *activity_state_name(enum activity_state state)
{
    switch (state) {
    case ACTIVITY_IDLE:
        return "idle";
    case ACTIVITY_ACTIVE:
        return "active";
    case ACTIVITY_IN_TXN:
        return "idle in transaction";
    case ACTIVITY_FAILED:
        return "idle in transaction (aborted)";
    }
    return "unknown";
}

struct activities *activities_new(struct txn_space *space, const struct activity_peers *peers)
{
    struct activities *as = xcalloc(1, sizeof *as);

    as->space = space;
    as->peers = peers;
    as->traces = trace_store_new(as);
    as->ended = ended_txns_new();
    pthread_mutex_init(&as->mu, NULL);
    return as;
}

void activities_free(struct activities *as)
{
    if (as == NULL)
        return;
    ASSERT(as->first == NULL);
    trace_store_free(as->traces);
    ended_txns_free(as->ended);
    pthread_mutex_destroy(&as->mu);
    free(as);
}

struct trace_store *activities_traces(const struct activities *as)
{
    return as->traces;
}

static int64_t now_us(const struct activity *a)
{
    return txn_now(a->all->space) / 1000;
}

static void put_name(char *to, size_t size, const char *name)
{
    struct bytes text = bytes_str(name == NULL ? "" : name);
    size_t n = utf8_clip(text, size - 1);

    memcpy(to, text.ptr, n);
    to[n] = '\0';
}

struct activity *activity_open(struct activities *as, const struct activity_options *opts)
{
    struct activity *a = xcalloc(1, sizeof *a);

    a->all = as;
    a->o = *opts;
    a->o.user = a->o.client = NULL; /* copied */
    put_name(a->user, sizeof a->user, opts->user);
    put_name(a->client, sizeof a->client, opts->client);
    a->began_us = a->state_us = now_us(a);
    pthread_mutex_init(&a->mu, NULL);
    pthread_mutex_lock(&as->mu);
    a->next = as->first;
    if (a->next != NULL)
        a->next->prev = a;
    as->first = a;
    pthread_mutex_unlock(&as->mu);
    return a;
}

void activity_close(struct activity *a)
{
    struct activities *as = a->all;

    /* A session's end releases its advisory locks, and their waiters then ask who it was. */
    ended_txns_add(as->ended, (struct lock_holder){.session = a->o.id, .role = a->role});
    pthread_mutex_lock(&as->mu);
    if (a->prev != NULL)
        a->prev->next = a->next;
    else
        as->first = a->next;
    if (a->next != NULL)
        a->next->prev = a->prev;
    pthread_mutex_unlock(&as->mu);
    pthread_mutex_destroy(&a->mu);
    free(a);
}

void activity_work(struct activity *a, const char *statement, int64_t start_us)
{
    int64_t now = start_us != 0 ? start_us : now_us(a);

    pthread_mutex_lock(&a->mu);
    a->state = ACTIVITY_ACTIVE;
    a->state_us = a->statement_us = now;
    put_name(a->statement, sizeof a->statement, statement);
    pthread_mutex_unlock(&a->mu);
}

void activity_resume_work(struct activity *a)
{
    pthread_mutex_lock(&a->mu);
    a->state = ACTIVITY_ACTIVE;
    pthread_mutex_unlock(&a->mu);
}

/* A reader that sees one of the new words also sees the odd version, or a later one. The last
 * store is a full barrier, so the session reads nothing before others can see its transaction. */
static void publish_txn(struct activity *a)
{
    const uint64_t version = atomic_load_explicit(&a->txn_version, memory_order_relaxed);
    uint64_t words[ACTIVITY_TXN_WORDS];

    memcpy(words, &a->own_txn, sizeof words);
    atomic_store_explicit(&a->txn_version, version + 1, memory_order_relaxed);
    for (size_t i = 0; i < ACTIVITY_TXN_WORDS; i++)
        atomic_store_explicit(&a->txn_words[i], words[i], memory_order_release);
    atomic_store(&a->txn_version, version + 2);
}

struct activity_txn activity_txn_of(const struct activity *a)
{
    uint64_t words[ACTIVITY_TXN_WORDS];
    struct activity_txn txn;

    for (;;) {
        const uint64_t version = atomic_load(&a->txn_version);

        for (size_t i = 0; i < ACTIVITY_TXN_WORDS; i++)
            words[i] = atomic_load(&a->txn_words[i]);
        if (version % 2 == 0 && version == atomic_load(&a->txn_version))
            break;
        (void)sched_yield(); /* it cannot fail on Linux */
    }
    memcpy(&txn, words, sizeof txn);
    return txn;
}

void activity_rest(struct activity *a, const struct activity_rest *now)
{
    int64_t us = now_us(a);

    pthread_mutex_lock(&a->mu);
    if (a->state != now->state)
        a->state_us = us;
    a->state = now->state;
    a->role = now->role;
    if (a->own_txn.n_writes != now->n_writes) {
        a->own_txn.n_writes = now->n_writes;
        publish_txn(a);
    }
    if (strcmp(a->application, now->application) != 0)
        put_name(a->application, sizeof a->application, now->application);
    pthread_mutex_unlock(&a->mu);
}

void activity_begin_txn(struct activity *a, struct txn_id id, bool reads, int64_t start_us)
{
    a->own_txn = (struct activity_txn){.id = id, .start_us = start_us, .reads = reads};
    publish_txn(a);
}

void activity_spare_txn(struct activity *a)
{
    a->own_txn.is_spared = true;
    publish_txn(a);
}

/* Only the session's thread changes the role, so it reads that without the lock. */
static __attribute__((noinline)) void remember_holder(const struct activity *a)
{
    const struct txn_id id = a->own_txn.id;

    if (id.start != 0 && now_us(a) - id.start / NS_PER_US >= ENDED_TXN_MIN_US)
        ended_txns_add(a->all->ended, (struct lock_holder){id, a->o.id, a->role});
}

void activity_end_txn(struct activity *a)
{
    if (!a->own_txn.reads)
        remember_holder(a);
    a->own_txn = (struct activity_txn){0};
    publish_txn(a);
}

void activity_set_advisory(struct activity *a, const struct activity_advisory *now)
{
    pthread_mutex_lock(&a->mu);
    a->advisory = *now;
    pthread_mutex_unlock(&a->mu);
}

static bool is_wanted(const struct activity *a, struct txn_id txn,
                      const struct activity_question *q)
{
    return (q->id == 0 || q->id == a->o.id) && (!a->o.is_proxy || txn.start != 0) &&
           (q->txn.start == 0 || txn_id_eq(q->txn, txn) ||
            txn_id_eq(q->txn, a->advisory.requester) || txn_id_eq(q->txn, a->advisory.locking));
}

/* A client's bytes are recorded before anything has checked them. */
static const char *valid_text(const char *text, struct arena *mem)
{
    char *copy = arena_strdup(mem, text);

    utf8_repair(copy);
    return copy;
}

static void show(struct activity *a, const struct activity_txn *txn, struct arena *mem,
                 struct activity_session *out)
{
    *out = (struct activity_session){.id = a->o.id,
                                     .node = txn_node(a->all->space),
                                     .role = a->role,
                                     .database = a->o.database,
                                     .state = a->state,
                                     .user = valid_text(a->user, mem),
                                     .application = arena_strdup(mem, a->application),
                                     .client = arena_strdup(mem, a->client),
                                     .statement =
                                         sql_redact_passwords(valid_text(a->statement, mem), mem),
                                     .began_us = a->began_us,
                                     .state_us = a->state_us,
                                     .statement_us = a->statement_us,
                                     .txn_us = txn->start_us,
                                     .txn = txn->id,
                                     .txn_reads = txn->reads,
                                     .n_writes = txn->n_writes,
                                     .advisory = a->advisory,
                                     .is_proxy = a->o.is_proxy};
}

void activities_show(struct activities *as, const struct activity_question *q, struct arena *mem,
                     struct activity_view *out)
{
    pthread_mutex_lock(&as->mu);
    for (struct activity *a = as->first; a != NULL; a = a->next) {
        struct activity_txn txn;

        pthread_mutex_lock(&a->mu);
        txn = activity_txn_of(a);
        if (is_wanted(a, txn.id, q))
            show(a, &txn, mem, view_add_session(out, mem));
        pthread_mutex_unlock(&a->mu);
    }
    pthread_mutex_unlock(&as->mu);
}

void activity_end_session(struct activity *a)
{
    if (a != NULL && a->o.end != NULL)
        a->o.end(a->o.end_arg);
}

void activities_end_if(struct activities *as, bool (*is_due)(const void *session))
{
    pthread_mutex_lock(&as->mu);
    for (struct activity *a = as->first; a != NULL; a = a->next) {
        const struct activity_txn txn = activity_txn_of(a);
        const bool is_spared = txn.id.start != 0 && txn.is_spared;

        if (a->o.end != NULL && !is_spared && is_due(a->o.session)) {
            a->o.end(a->o.end_arg);
            a->o.cancel(a->o.session);
        }
    }
    pthread_mutex_unlock(&as->mu);
}

bool activities_stop(struct activities *as, const struct activity_question *q)
{
    bool done = false;

    pthread_mutex_lock(&as->mu);
    for (struct activity *a = as->first; a != NULL && !done; a = a->next) {
        if (a->o.id != q->id || a->o.is_proxy || (q->secret != 0 && q->secret != a->o.secret))
            continue;
        done = true;
        if ((q->what & ACTIVITY_END) != 0 && a->o.end != NULL)
            a->o.end(a->o.end_arg); /* before its statement ends, so that it says why */
        a->o.cancel(a->o.session);
    }
    pthread_mutex_unlock(&as->mu);
    return done;
}
