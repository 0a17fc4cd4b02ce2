#include "storage/cluster/identities.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

#include <xxhash.h>

#include "base/array.h"
#include "base/check.h"
#include "base/sort.h"
#include "storage/log/logwriter.h"
#include "storage/log/plog.h"

enum { IDENTITY_MAX = 4096 }; /* nodes that a cluster may ever have */

struct known {
    struct plog_peer is;
    uint64_t written;     /* durable once `durable` is that; 0: it was found in the log */
    _Atomic bool refused; /* written under `mu`, by any thread */
};

struct identities {
    uint64_t tag;
    struct lineage starts;
    pthread_mutex_t mu;  /* lock 8, a leaf: `known` is written by the worker alone */
    struct known *known; /* owned */
    size_t n, cap;
    uint64_t n_written;
    _Atomic uint64_t durable; /* published by the log writer */
};

static void add(void *arg, const struct plog_peer *peer)
{
    struct identities *k = arg;

    pthread_mutex_lock(&k->mu);
    k->known = array_reserve(k->known, &k->cap, k->n + 1, sizeof *k->known);
    k->known[k->n++] = (struct known){.is = *peer};
    pthread_mutex_unlock(&k->mu);
}

enum status identity_open(struct engine *e, const struct plog_identity *own,
                          struct identities **out, struct err *err)
{
    struct identities *k = xcalloc(1, sizeof *k);
    enum status st;

    pthread_mutex_init(&k->mu, NULL);
    memcpy(&k->tag, own->uuid, sizeof k->tag);
    if (k->tag == 0)
        k->tag = 1; /* 0 is nobody */
    k->starts = own->starts;
    TRY(plog_peers_load(e, add, k, err));
    *out = k;
    k = NULL;
out:
    identity_close(k);
    return st;
}

void identity_close(struct identities *k)
{
    if (k == NULL)
        return;
    free(k->known);
    pthread_mutex_destroy(&k->mu);
    free(k);
}

uint64_t identity_own_tag(const struct identities *k)
{
    return k->tag;
}

const struct lineage *identity_own_starts(const struct identities *k)
{
    return &k->starts;
}

static struct known *find(const struct identities *k, node_id node)
{
    for (size_t i = 0; i < k->n; i++)
        if (k->known[i].is.node == node)
            return &k->known[i];
    return NULL;
}

void identity_found(struct identities *k, const node_id *founders, size_t n)
{
    node_id sorted[PAXOS_VOTERS_MAX];
    struct plog_peer is = {.node = IDENTITY_CLUSTER};

    ASSERT(n <= PAXOS_VOTERS_MAX);
    if (n == 0)
        return;
    memcpy(sorted, founders, n * sizeof *founders);
    qsort(sorted, n, sizeof *sorted, sort_u32);
    is.tag = XXH3_64bits(sorted, n * sizeof *sorted);
    add(k, &is);
}

uint64_t identity_cluster(struct identities *k)
{
    const struct known *known;
    uint64_t tag;

    pthread_mutex_lock(&k->mu);
    known = find(k, IDENTITY_CLUSTER);
    tag = known != NULL ? known->is.tag : 0;
    pthread_mutex_unlock(&k->mu);
    return tag;
}

bool identity_knows_a_peer(struct identities *k)
{
    bool knows;

    pthread_mutex_lock(&k->mu);
    knows = k->n > (find(k, IDENTITY_CLUSTER) != NULL ? 1 : 0);
    pthread_mutex_unlock(&k->mu);
    return knows;
}

bool identity_may_be(struct identities *k, node_id node, uint64_t tag)
{
    const struct known *known;
    bool may;

    pthread_mutex_lock(&k->mu);
    known = find(k, node);
    may = known == NULL || tag == 0 || known->is.tag == tag;
    pthread_mutex_unlock(&k->mu);
    return may;
}

enum lineage_verdict identity_judge(struct identities *k, node_id node,
                                    const struct lineage *starts)
{
    struct lineage_start last = {0};
    const struct known *known;

    pthread_mutex_lock(&k->mu);
    known = find(k, node);
    if (known != NULL)
        last = known->is.last;
    pthread_mutex_unlock(&k->mu);
    return lineage_judge(starts, last);
}

static bool is_durable(const struct identities *k, const struct known *known)
{
    return known->written <= atomic_load_explicit(&k->durable, memory_order_acquire);
}

bool identity_is(const struct identities *k, node_id node, uint64_t tag)
{
    const struct known *known = find(k, node);

    return known != NULL && known->is.tag == tag;
}

enum identity_heard identity_hears(struct identities *k, node_id node, uint64_t tag, uint64_t start)
{
    struct known *known = find(k, node);

    if (known == NULL || known->is.tag != tag || start == 0 || known->is.last.number != start)
        return IDENTITY_OTHER;
    if (atomic_load_explicit(&known->refused, memory_order_relaxed)) {
        pthread_mutex_lock(&k->mu);
        known->refused = false;
        pthread_mutex_unlock(&k->mu);
    }
    return is_durable(k, known) ? IDENTITY_LAST : IDENTITY_WRITTEN;
}

uint64_t identity_last_heard(const struct identities *k, node_id node)
{
    const struct known *known = find(k, node);

    return known != NULL && is_durable(k, known) ? known->is.last.number : 0;
}

bool identity_remember(struct identities *k, node_id node, uint64_t tag, struct lineage_start last,
                       struct log_batch *batch)
{
    struct known *known = find(k, node);

    if (known == NULL) {
        if (k->n >= IDENTITY_MAX)
            return false;
        add(k, &(struct plog_peer){.node = node});
        known = &k->known[k->n - 1];
    }
    pthread_mutex_lock(&k->mu);
    known->is.tag = tag;
    known->is.last = last;
    known->written = ++k->n_written;
    pthread_mutex_unlock(&k->mu);
    plog_add_peer(&batch->rows, &known->is);
    log_batch_mark(batch, &k->durable, known->written);
    return true;
}

void identity_bar(struct identities *k, node_id node, struct log_batch *batch)
{
    const struct known *known = find(k, node);

    /* Nothing descends from the last of all starts. */
    if (known != NULL)
        (void)identity_remember(k, node, known->is.tag, (struct lineage_start){UINT64_MAX, 0},
                                batch); /* it is there: there is room */
}

void identity_note_refused(struct identities *k, node_id node)
{
    struct known *known;

    pthread_mutex_lock(&k->mu); /* the worker may be moving them all */
    known = find(k, node);
    if (known != NULL)
        known->refused = true;
    pthread_mutex_unlock(&k->mu);
}

bool identity_was_refused(struct identities *k, node_id node)
{
    const struct known *known;
    bool was;

    pthread_mutex_lock(&k->mu);
    known = find(k, node);
    was = known != NULL && known->refused;
    pthread_mutex_unlock(&k->mu);
    return was;
}
