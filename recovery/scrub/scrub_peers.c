/* Takes this node's turn to read among its peers, and answers theirs (C7). */
#include <inttypes.h>
#include <pthread.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"
#include "recovery/scrub/scrub_int.h"
#include "recovery/scrub/scrub_turn.h"
#include "storage/group/group.h"

/* A node has one claim at a time, but those that it has given up remain here. */
enum { WAITING_MAX = 2 * STORE_NODES_MAX };

struct scrub_peers {
    struct scrub *scrub;
    pthread_mutex_t mu; /* a leaf; guards the rest */
    struct scrub_turn turn;
    struct rpc_token waiting[WAITING_MAX]; /* for the end of this node's turn */
    size_t n_waiting;
};

struct scrub_peers *scrub_peers_new(struct scrub *s)
{
    struct scrub_peers *p = xcalloc(1, sizeof *p);

    p->scrub = s;
    pthread_mutex_init(&p->mu, NULL);
    return p;
}

void scrub_peers_free(struct scrub_peers *p)
{
    pthread_mutex_destroy(&p->mu);
    free(p);
}

void scrub_peers_answer(struct scrub_peers *p, struct rpc_token token, tstamp age)
{
    bool agrees, waits;
    struct err err;

    pthread_mutex_lock(&p->mu);
    agrees = scrub_turn_agrees(&p->turn, (struct scrub_claim){age, token.peer});
    waits = !agrees && p->n_waiting < WAITING_MAX;
    if (waits)
        p->waiting[p->n_waiting++] = token;
    pthread_mutex_unlock(&p->mu);
    if (!waits)
        rpc_reply(p->scrub->o.rpc, token,
                  agrees ? ST_OK : err_set(&err, ST_RETRY, SQLSTATE_OBJECT_IN_USE, "it is busy"),
                  bytes_of(NULL, 0), &err);
}

size_t scrub_peers_count_waiting(struct scrub_peers *p)
{
    size_t n;

    pthread_mutex_lock(&p->mu);
    n = p->n_waiting;
    pthread_mutex_unlock(&p->mu);
    return n;
}

static bool has_node(const node_id *nodes, size_t n, node_id node)
{
    for (size_t i = 0; i < n; i++)
        if (nodes[i] == node)
            return true;
    return false;
}

/* An outdated replica may name a node that has left the cluster, and would never answer. */
static size_t list_peers(const struct scrub *s, node_id out[static STORE_NODES_MAX])
{
    node_id all[STORE_NODES_MAX];
    size_t n_all = store_node_ids(s->o.store, all), n = 0;

    for (struct group *g = NULL; (g = store_next_group(s->o.store, g)) != NULL;) {
        struct group_report report;

        group_describe(g, &report);
        for (size_t i = 0; report.is_listed && i < report.n_members; i++) {
            node_id node = report.members[i];

            if (node != rpc_self(s->o.rpc) && !has_node(out, n, node) && has_node(all, n_all, node))
                out[n++] = node;
        }
    }
    return n;
}

static enum status ask_all(struct scrub *s, tstamp age, const bool *cancel, struct err *err)
{
    const struct scrub_request rq = {.verb = SCRUB_CLAIM, .ts = age, .takes_turn = true};
    struct scrub_call *calls[STORE_NODES_MAX];
    node_id peers[STORE_NODES_MAX];
    size_t n = MUTATED(scrub_asks_no_peer) ? 0 : list_peers(s, peers);
    enum status st = ST_OK;

    for (size_t i = 0; i < n; i++)
        calls[i] = scrub_call_start(s, peers[i], &rq);
    for (size_t i = 0; i < n; i++) {
        if (st == ST_OK && !scrub_call_succeeds(calls[i], cancel))
            st = err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                         "its peer, node %" PRIu32 ", did not answer", peers[i]);
        scrub_call_unref(calls[i]);
    }
    return st;
}

enum status scrub_peers_take_turn(struct scrub_peers *p, tstamp age, const bool *cancel,
                                  struct err *err)
{
    const struct scrub_claim claim = {age, rpc_self(p->scrub->o.rpc)};
    enum status st;

    pthread_mutex_lock(&p->mu);
    do {
        scrub_turn_ask(&p->turn, claim);
        pthread_mutex_unlock(&p->mu);
        st = ask_all(p->scrub, age, cancel, err);
        pthread_mutex_lock(&p->mu);
    } while (st == ST_OK && !scrub_turn_begin(&p->turn));
    pthread_mutex_unlock(&p->mu);
    if (st != ST_OK)
        scrub_peers_end_turn(p);
    return st;
}

void scrub_peers_end_turn(struct scrub_peers *p)
{
    struct rpc_token waiting[WAITING_MAX];
    size_t n;

    pthread_mutex_lock(&p->mu);
    scrub_turn_end(&p->turn);
    n = p->n_waiting;
    memcpy(waiting, p->waiting, n * sizeof *waiting);
    p->n_waiting = 0;
    pthread_mutex_unlock(&p->mu);
    for (size_t i = 0; i < n; i++)
        rpc_reply(p->scrub->o.rpc, waiting[i], ST_OK, bytes_of(NULL, 0), NULL);
}
