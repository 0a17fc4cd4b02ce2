/* Clients: one transaction after another, at any gateway; what is in doubt is asked for, or sent again, until it is known. */
#include "sim_session.h"

enum { RETRY_NS = 50 * NS_PER_MS };

static void call(struct world *w, uint32_t client, int64_t after_ns)
{
    sim_event(w, w->now + after_ns, EV_CLIENT, 0, client, ++w->clients[client].generation, NULL);
}

static void think(struct world *w, uint32_t client)
{
    int64_t idle = w->now < w->idle_until ? w->idle_until - w->now : 0;

    w->clients[client].busy = false;
    call(w, client, idle + rng_between(&w->rng, w->prof.think_ns / 4, w->prof.think_ns * 2));
}

void clients_postpone(struct world *w)
{
    for (uint32_t i = 0; i < w->n_clients; i++)
        if (!w->clients[i].busy)
            think(w, i);
}

static bool gateway_works(struct world *w, node_id id)
{
    struct sim_node *n = sim_node(w, id);

    return n->up && !n->stopping && w->now >= n->paused_until;
}

static bool choose_gateway(struct world *w, struct sim_client *c)
{
    if (c->gateway != 0 && gateway_works(w, c->gateway) && !rng_chance(&w->rng, 0.1))
        return true;
    for (int i = 0; i < 4; i++) {
        c->gateway = (node_id)(1 + rng_below(&w->rng, w->n_nodes));
        if (gateway_works(w, c->gateway))
            return true;
    }
    return false;
}

/* Close to its time, and the same in each attempt. No gateway makes such an id by itself. */
static void make_puts(struct world *w, struct sim_job *j)
{
    j->id = (struct txn_id){.start = w->now, .gateway = 1000, .counter = (uint32_t)++w->n_values};
    j->n_puts = 1 + rng_below(&w->rng, PUTS_MAX);
    for (size_t i = 0; i < j->n_puts; i++)
        j->puts[i] = (struct sim_job_put){(uint32_t)rng_below(&w->rng, KEYS), ++w->n_values};
}

/* How a recent transaction has ended: as it was told before, whoever leads now. */
static bool ask_again(struct world *w, struct sim_job *j)
{
    const struct sim_txn *x;

    if (w->n_txns == 0)
        return false;
    x = &w->txns[w->n_txns - 1 - rng_below(&w->rng, w->n_txns < 100 ? w->n_txns : 100)];
    *j = (struct sim_job){.kind = JOB_ASK, .id = x->id};
    return x->writes && x->end != SIM_OPEN;
}

static void new_job(struct world *w, struct sim_client *c)
{
    double x = rng_unit(&w->rng);

    c->busy = true;
    if (w->prof.splits && w->n_splits < SPLITS_MAX &&
        rng_chance(&w->rng, w->prof.merges ? 0.04 : 0.01)) {
        w->n_splits++;
        c->job = (struct sim_job){.kind = w->prof.merges && w->n_splits % 2 == 0 ? JOB_MERGE
                                                                                 : JOB_SPLIT};
        return;
    }
    if (w->prof.streams && rng_chance(&w->rng, 0.15)) {
        c->job = (struct sim_job){.kind = JOB_STREAM};
        return;
    }
    if (rng_chance(&w->rng, 0.05) && ask_again(w, &c->job))
        return;

    c->job = (struct sim_job){.kind = x < 0.45 ? JOB_WRITE : x < 0.6 ? JOB_REPEAT : JOB_READ};
    if (c->job.kind == JOB_REPEAT)
        make_puts(w, &c->job);
}

/* The session does not answer, or its node is gone. What may have been committed has to be found out, if the id is known. */
static void wonder(struct world *w, struct sim_client *c)
{
    const struct session *s = c->session;

    c->session = NULL;
    c->gateway = 0;
    if (c->job.kind == JOB_WRITE && s->named) {
        c->job = (struct sim_job){.kind = JOB_ASK, .id = s->x.id, .home = s->home};
        w->r.n_doubts++;
    } else if (c->job.kind != JOB_REPEAT && c->job.kind != JOB_ASK) {
        c->busy = false;
    }
}

void client_event(struct world *w, uint32_t client, uint64_t generation)
{
    struct sim_client *c = &w->clients[client];

    if (generation != c->generation)
        return;
    if (c->session != NULL) {
        session_give_up(c->session);
        wonder(w, c);
    }
    if (!c->busy)
        new_job(w, c);
    if (!choose_gateway(w, c)) {
        call(w, client, rng_between(&w->rng, 0, RETRY_NS));
        return;
    }
    c->session = session_start(w, client, sim_node(w, c->gateway), &c->job);
    call(w, client, rng_between(&w->rng, 300LL * NS_PER_MS, 3LL * NS_PER_S));
}

void client_answer(struct world *w, uint32_t client, const struct sim_txn *x)
{
    struct sim_client *c = &w->clients[client];

    if (x == NULL) {
        wonder(w, c);
        call(w, client, rng_between(&w->rng, NS_PER_MS, RETRY_NS));
        return;
    }
    c->session = NULL;
    if (x->end == SIM_COMMITTED && w->healed)
        c->n_done_after_heal++;
    if (x->end == SIM_COMMITTED || (x->end == SIM_ABORTED && c->job.kind != JOB_REPEAT)) {
        think(w, client);
    } else if (x->end == SIM_DOUBT) {
        /* Some ask; some send it again, if they can. */
        if (c->job.kind != JOB_REPEAT || rng_chance(&w->rng, 0.5))
            c->job = (struct sim_job){.kind = JOB_ASK, .id = x->id};
        w->r.n_doubts++;
        c->gateway = 0;
        call(w, client, rng_between(&w->rng, NS_PER_MS, RETRY_NS));
    } else { /* it never came to a commit */
        c->gateway = 0;
        think(w, client);
    }
}

/* Once nothing goes wrong any more nobody waits for long: not for a lock, not for an answer. */
void sessions_check(struct world *w, int64_t began_before)
{
    for (const struct session *s = w->sessions; s != NULL && !w->prof.lying_clock; s = s->next)
        if (!s->over && s->node->up && s->life == s->node->life && s->x.began < began_before)
            sim_fail(w, "client %u waits at n%u since %.3f s", s->client, s->node->id,
                     (double)(w->now - s->x.began) / 1e9);
}
