#include "tools/meridiand/peers.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/admission.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/rpc_types.h"

struct question {
    struct question *next;
    struct rpc_token token;
    size_t len;
    uint8_t bytes[];
};

struct peers {
    struct rpc *rpc;
    struct store *store;
    struct activity_peers calls;
    struct peers_answerer answerer;
    pthread_t thread;
    bool started;                 /* the thread exists */
    _Atomic unsigned n_answering; /* receiving threads that may be using the answerer */

    pthread_mutex_t mu; /* lock 2 of tools/meridiand; guards what follows */
    pthread_cond_t wake;
    _Atomic bool running; /* may be read without the mutex */
    struct question *first, **last;
    size_t n_waiting;
};

/* Answering */

static void refuse(struct peers *p, struct rpc_token token)
{
    struct err err;

    (void)err_set(&err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                  "the node is not accepting status requests");
    rpc_reply(p->rpc, token, ST_RETRY, bytes_of(NULL, 0), &err);
}

/* Statements wait for these answers, which must not queue behind a scan of the incident history,
 * nor behind each other. */
static bool answer_at_once(struct peers *p, const struct rpc_msg *msg)
{
    struct buf out = {0};
    bool is_answered;

    p->n_answering++;
    is_answered = p->running && p->answerer.answer_at_once(p->answerer.arg, msg->payload, &out);
    p->n_answering--;
    if (is_answered)
        rpc_reply(p->rpc, msg->token, ST_OK, buf_bytes(&out), NULL);
    buf_fini(&out);
    return is_answered;
}

static void on_question(void *arg, const struct rpc_msg *msg)
{
    struct peers *p = arg;
    struct question *q;
    bool taken;

    if (!msg->wants_reply || answer_at_once(p, msg))
        return;
    q = xmalloc(sizeof *q + msg->payload.len);
    *q = (struct question){.token = msg->token, .len = msg->payload.len};
    if (q->len > 0)
        memcpy(q->bytes, msg->payload.ptr, q->len);
    pthread_mutex_lock(&p->mu);
    taken = p->running && p->n_waiting < PEERS_WAITING_MAX;
    if (taken) {
        *p->last = q;
        p->last = &q->next;
        p->n_waiting++;
        pthread_cond_signal(&p->wake);
    }
    pthread_mutex_unlock(&p->mu);
    if (!taken) {
        refuse(p, msg->token);
        free(q);
    }
}

static struct question *next_question(struct peers *p)
{
    struct question *q;

    pthread_mutex_lock(&p->mu);
    while (p->first == NULL && p->running)
        pthread_cond_wait(&p->wake, &p->mu);
    q = p->first;
    if (q != NULL) {
        p->first = q->next;
        p->last = p->first == NULL ? &p->first : p->last;
        p->n_waiting--;
    }
    pthread_mutex_unlock(&p->mu);
    return q;
}

static void *answer_all(void *arg)
{
    struct peers *p = arg;
    struct question *q;

    (void)pthread_setname_np(pthread_self(), "mrd-peers");
    while ((q = next_question(p)) != NULL) {
        struct buf out = {0};

        p->answerer.answer(p->answerer.arg, bytes_of(q->bytes, q->len), &out);
        rpc_reply(p->rpc, q->token, ST_OK, buf_bytes(&out), NULL);
        buf_fini(&out);
        free(q);
    }
    return NULL;
}

/* Asking */

struct asked;

struct one_asked {
    struct asked *all;
    enum status st;
    struct buf answer;
};

struct asked {
    pthread_mutex_t mu; /* guards what follows */
    pthread_cond_t wake;
    size_t n_left;
    struct one_asked one[RPC_PEERS_MAX];
};

/* Each call ends, at its deadline at the latest. */
static void on_answer(void *arg, enum status st, struct bytes reply, const struct err *err)
{
    struct one_asked *one = arg;
    struct asked *all = one->all;

    (void)err;
    pthread_mutex_lock(&all->mu);
    one->st = st;
    if (st == ST_OK)
        buf_put(&one->answer, reply.ptr, reply.len);
    if (--all->n_left == 0)
        pthread_cond_signal(&all->wake);
    pthread_mutex_unlock(&all->mu);
}

void peers_ask(struct peers *p, const node_id *nodes, size_t n, struct bytes question,
               int64_t deadline_mono_ns, struct peers_told told)
{
    struct asked *all = xcalloc(1, sizeof *all);

    ASSERT(n <= RPC_PEERS_MAX);
    admission_release();
    pthread_mutex_init(&all->mu, NULL);
    pthread_cond_init(&all->wake, NULL);
    all->n_left = n;
    for (size_t i = 0; i < n; i++) {
        all->one[i].all = all;
        rpc_call(p->rpc, nodes[i], RPC_BULK, PEERS_RPC_QUESTION, question, deadline_mono_ns,
                 (struct rpc_done){on_answer, &all->one[i]});
    }
    pthread_mutex_lock(&all->mu);
    while (all->n_left > 0)
        pthread_cond_wait(&all->wake, &all->mu);
    pthread_mutex_unlock(&all->mu);
    for (size_t i = 0; i < n; i++) {
        told.fn(told.arg, nodes[i], all->one[i].st, buf_bytes(&all->one[i].answer));
        buf_fini(&all->one[i].answer);
    }
    pthread_cond_destroy(&all->wake);
    pthread_mutex_destroy(&all->mu);
    free(all);
}

struct listener {
    void (*told)(void *arg, node_id node, struct bytes answer);
    void *arg;
};

/* Who is silent is named, not why. */
static void tell_listener(void *arg, node_id node, enum status st, struct bytes answer)
{
    const struct listener *l = arg;

    l->told(l->arg, node, st == ST_OK ? answer : bytes_of(NULL, 0));
}

static void ask(void *arg, const node_id *nodes, size_t n, struct bytes question,
                int64_t timeout_ns, void (*told)(void *told_arg, node_id node, struct bytes answer),
                void *told_arg)
{
    struct listener l = {told, told_arg};

    peers_ask(arg, nodes, n, question, mono_now() + timeout_ns,
              (struct peers_told){tell_listener, &l});
}

static size_t others(void *arg, node_id *out, size_t n_max)
{
    struct peers *p = arg;
    node_id known[STORE_NODES_MAX];
    size_t n_known = store_node_ids(p->store, known), n = 0;

    for (size_t i = 0; i < n_known && n < n_max; i++)
        if (known[i] != rpc_self(p->rpc))
            out[n++] = known[i];
    return n;
}

static void ask_for_upgrade(void *arg, const node_id *nodes, size_t n, struct bytes question,
                            int64_t deadline_mono_ns, struct upgrade_listener listener)
{
    peers_ask(arg, nodes, n, question, deadline_mono_ns,
              (struct peers_told){listener.fn, listener.arg});
}

static bool is_up(void *arg, node_id node)
{
    const struct peers *p = arg;

    return rpc_peer_up(p->rpc, node);
}

struct upgrade_transport peers_upgrade_transport(struct peers *p)
{
    return (struct upgrade_transport){ask_for_upgrade, is_up, p};
}

/* Life */

static void set_running(struct peers *p, bool running)
{
    pthread_mutex_lock(&p->mu);
    p->running = running;
    pthread_cond_signal(&p->wake);
    pthread_mutex_unlock(&p->mu);
}

struct peers *peers_new(struct rpc *rpc, struct store *store)
{
    struct peers *p = xcalloc(1, sizeof *p);

    p->rpc = rpc;
    p->store = store;
    p->calls = (struct activity_peers){.arg = p, .nodes = others, .ask = ask};
    p->last = &p->first;
    pthread_mutex_init(&p->mu, NULL);
    pthread_cond_init(&p->wake, NULL);
    rpc_register(rpc, PEERS_RPC_QUESTION, PEERS_RPC_QUESTION, on_question, p);
    return p;
}

const struct activity_peers *peers_calls(const struct peers *p)
{
    return &p->calls;
}

enum status peers_start(struct peers *p, struct peers_answerer answerer, struct err *err)
{
    int rc;

    p->answerer = answerer;
    set_running(p, true);
    rc = pthread_create(&p->thread, NULL, answer_all, p);
    if (rc == 0) {
        p->started = true;
        return ST_OK;
    }
    set_running(p, false);
    return err_set(err, ST_FATAL, SQLSTATE_INTERNAL_ERROR,
                   "cannot start the thread that serves other nodes: %s", strerror(rc));
}

void peers_stop(struct peers *p)
{
    if (p == NULL || !p->started)
        return;
    set_running(p, false);
    pthread_join(p->thread, NULL);
    while (p->n_answering > 0)
        mono_sleep_until(mono_now() + NS_PER_MS);
    p->started = false;
}

void peers_free(struct peers *p)
{
    if (p == NULL)
        return;
    ASSERT(!p->running && p->first == NULL);
    pthread_cond_destroy(&p->wake);
    pthread_mutex_destroy(&p->mu);
    free(p);
}
