#include "sql/services/activity/lock_holders.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/rpc.h"
#include "sql/services/activity/activity_int.h"
#include "txn/rpc/wire.h"

/* The question has a transaction and a session for each holder, one of them zero, in sorted order.
 * The answer has a session and a role for each. Older releases answer with nothing. */
enum { QUESTION_HOLDERS = 71 };

struct ended_txns {
    pthread_mutex_t mu; /* guards what follows */
    size_t n_added;
    struct lock_holder ring[ENDED_TXNS_MAX];
};

struct wanted {
    struct lock_holder asked;
    uint32_t session, role; /* 0: not found */
};

struct wanted_list {
    ARRAY_OF(struct wanted) /* sorted, without duplicates */
};

struct ended_txns *ended_txns_new(void)
{
    struct ended_txns *e = xcalloc(1, sizeof *e);

    pthread_mutex_init(&e->mu, NULL);
    return e;
}

void ended_txns_free(struct ended_txns *e)
{
    pthread_mutex_destroy(&e->mu);
    free(e);
}

void ended_txns_add(struct ended_txns *e, struct lock_holder holder)
{
    pthread_mutex_lock(&e->mu);
    e->ring[e->n_added++ % ENDED_TXNS_MAX] = holder;
    pthread_mutex_unlock(&e->mu);
}

static bool has_holder(const struct trace_span *span)
{
    return span->holder.txn.start != 0 || span->holder.session != 0;
}

bool lock_holders_are_wanted(const struct trace *t)
{
    for (size_t i = 0; i < t->n_spans; i++)
        if (has_holder(&t->spans[i]))
            return true;
    return false;
}

static int by_holder(const void *a, const void *b)
{
    const struct lock_holder *x = &((const struct wanted *)a)->asked;
    const struct lock_holder *y = &((const struct wanted *)b)->asked;

    if (x->txn.start != y->txn.start)
        return x->txn.start < y->txn.start ? -1 : 1;
    if (x->txn.gateway != y->txn.gateway)
        return x->txn.gateway < y->txn.gateway ? -1 : 1;
    if (x->txn.counter != y->txn.counter)
        return x->txn.counter < y->txn.counter ? -1 : 1;
    return (x->session > y->session) - (x->session < y->session);
}

static struct wanted *find(const struct wanted_list *list, struct lock_holder asked)
{
    const struct wanted key = {.asked = asked};

    return list->n == 0 ? NULL : bsearch(&key, list->items, list->n, sizeof key, by_holder);
}

static void offer(struct wanted_list *list, struct lock_holder asked, struct lock_holder known)
{
    struct wanted *w = find(list, asked);

    if (w == NULL)
        return;
    w->session = known.session;
    w->role = known.role;
}

/* Open transactions come first, so that one which ends meanwhile is found among the others. */
static void look_here(struct activities *as, struct wanted_list *list)
{
    struct ended_txns *e = as->ended;

    pthread_mutex_lock(&as->mu);
    for (struct activity *a = as->first; a != NULL; a = a->next) {
        struct lock_holder known;

        pthread_mutex_lock(&a->mu);
        known = (struct lock_holder){activity_txn_of(a).id, a->o.id, a->role};
        pthread_mutex_unlock(&a->mu);
        offer(list, (struct lock_holder){.txn = known.txn}, known);
        offer(list, (struct lock_holder){.session = known.session}, known);
    }
    pthread_mutex_unlock(&as->mu);
    pthread_mutex_lock(&e->mu);
    for (size_t i = 0; i < e->n_added && i < ENDED_TXNS_MAX; i++) {
        const struct lock_holder *h = &e->ring[i];

        offer(list,
              h->txn.start != 0 ? (struct lock_holder){.txn = h->txn}
                                : (struct lock_holder){.session = h->session},
              *h);
    }
    pthread_mutex_unlock(&e->mu);
}

bool lock_holders_serve(struct activities *as, struct bytes question, struct buf *out)
{
    struct wanted_list list = {0};
    struct rd rd = rd_of(question);

    if (rd_u8(&rd) != QUESTION_HOLDERS)
        return false;
    while (!rd.bad && rd_left(&rd) > 0) {
        struct wanted w = {.asked.txn = wire_get_id(&rd)};

        w.asked.session = rd_u32(&rd);
        *ARRAY_PUSH(&list) = w;
    }
    look_here(as, &list);
    buf_put_u8(out, QUESTION_HOLDERS);
    for (size_t i = 0; i < list.n; i++) {
        buf_put_u32(out, list.items[i].session);
        buf_put_u32(out, list.items[i].role);
    }
    ARRAY_FINI(&list);
    return true;
}

static void take_answer(void *arg, node_id node, struct bytes answer)
{
    struct wanted_list *list = arg;
    struct rd rd;

    (void)node;
    if (answer.len == 0 || answer.ptr[0] != QUESTION_HOLDERS)
        return;
    rd = rd_of(bytes_of(answer.ptr + 1, answer.len - 1));
    for (size_t i = 0; i < list->n; i++) {
        uint32_t session = rd_u32(&rd), role = rd_u32(&rd);

        if (session != 0) {
            list->items[i].session = session;
            list->items[i].role = role;
        }
    }
}

static bool has_holder_on(const struct wanted_list *list, node_id node)
{
    for (size_t i = 0; i < list->n; i++) {
        const struct lock_holder *h = &list->items[i].asked;

        if (h->session != 0 ? activity_id_is_of(h->session, node) : h->txn.gateway == node)
            return true;
    }
    return false;
}

static void ask_others(const struct activity_peers *peers, struct wanted_list *list)
{
    node_id nodes[RPC_PEERS_MAX];
    size_t n = peers->nodes(peers->arg, nodes, RPC_PEERS_MAX), n_asked = 0;
    struct buf question = {0};

    for (size_t i = 0; i < n; i++)
        if (has_holder_on(list, nodes[i]))
            nodes[n_asked++] = nodes[i];
    buf_put_u8(&question, QUESTION_HOLDERS);
    for (size_t i = 0; i < list->n; i++) {
        wire_put_id(&question, list->items[i].asked.txn);
        buf_put_u32(&question, list->items[i].asked.session);
    }
    peers->ask(peers->arg, nodes, n_asked, buf_bytes(&question),
               ACTIVITY_WAIT_MS * (int64_t)NS_PER_MS, take_answer, list);
    buf_fini(&question);
}

static struct wanted_list list_wanted(const struct trace_list *traces)
{
    struct wanted_list list = {0};
    size_t n_unique = 0;

    for (size_t i = 0; i < traces->n; i++)
        for (size_t k = 0; k < traces->items[i].n_spans; k++)
            if (has_holder(&traces->items[i].spans[k]))
                *ARRAY_PUSH(&list) = (struct wanted){.asked = traces->items[i].spans[k].holder};
    if (list.n > 1)
        qsort(list.items, list.n, sizeof *list.items, by_holder);
    for (size_t i = 0; i < list.n; i++)
        if (i == 0 || by_holder(&list.items[n_unique - 1], &list.items[i]) != 0)
            list.items[n_unique++] = list.items[i];
    list.n = n_unique;
    return list;
}

void lock_holders_name(struct activities *as, struct trace_list *traces)
{
    struct wanted_list list = list_wanted(traces);

    if (list.n == 0)
        return;
    look_here(as, &list);
    if (as->peers != NULL)
        ask_others(as->peers, &list);
    for (size_t i = 0; i < traces->n; i++) {
        for (size_t k = 0; k < traces->items[i].n_spans; k++) {
            struct lock_holder *holder = &traces->items[i].spans[k].holder;
            const struct wanted *w = find(&list, *holder);

            if (w != NULL && w->session != 0) {
                holder->session = w->session;
                holder->role = w->role;
            }
        }
    }
    ARRAY_FINI(&list);
}
