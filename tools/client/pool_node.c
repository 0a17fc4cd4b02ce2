/*
 * The nodes of a pool: which one a caller gets a connection to, and the thread that connects to
 * nodes that are down, so that no caller waits for them while another node is up.
 */
#include <signal.h>
#include <stdlib.h>
#include <time.h>

#include "pool_int.h"

enum {
    DETOUR_MS = 250, /* a caller that has waited this long takes a connection to any node */
    PAUSE_MIN_MS = 100,
    PAUSE_MAX_MS = 5000,
    SHUN_MS = 10000,
    TICK_MS = 1000
};

/* A caller that waits for a node at its limit. It is given a connection, or room for a new one. */
struct pool_waiter {
    struct pool_waiter *next;
    pthread_cond_t wake;
    bool served;
    struct pool_conn *conn;
};

/* One call of pool_take(). */
struct search {
    uint32_t leader;
    int64_t now_ms;
    bool failed[POOL_NODES_MAX];
};

static void init_cond(pthread_cond_t *cond)
{
    pthread_condattr_t attr;

    pthread_condattr_init(&attr);
    pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    pthread_cond_init(cond, &attr);
    pthread_condattr_destroy(&attr);
}

static void wait_until_locked(struct mrd_pool *pool, pthread_cond_t *cond, int64_t ms)
{
    struct timespec until = {.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000};

    (void)pthread_cond_timedwait(cond, &pool->mu, &until); /* the caller looks at the clock */
}

static bool has_room(const struct mrd_pool *pool, const struct pool_node *node)
{
    return node->idle != NULL || node->n_conns < pool->conns_max;
}

/* Choosing. */

enum rank { RANK_HEALTHY, RANK_SHUNNED, RANK_DOWN, RANK_FAILED };

static enum rank rank_of(const struct mrd_pool *pool, const struct search *s, size_t i)
{
    const struct pool_node *node = &pool->nodes[i];

    return s->failed[i]                         ? RANK_FAILED
           : !node->up                          ? RANK_DOWN
           : node->shunned_until_ms > s->now_ms ? RANK_SHUNNED
                                                : RANK_HEALTHY;
}

/* Returns a node of the best rank, with room if possible; NULL if all have failed. Nodes take
 * turns, so that a key whose leader is not known soon meets a node that sends a hint. */
static struct pool_node *any_node_locked(struct mrd_pool *pool, const struct search *s)
{
    struct pool_node *best = NULL;
    int best_score = 2 * RANK_FAILED;

    for (size_t k = 0; k < pool->n_nodes && best_score > 0; k++) {
        size_t i = (pool->turn + k) % pool->n_nodes;
        int score = 2 * (int)rank_of(pool, s, i) + !has_room(pool, &pool->nodes[i]);

        if (score < best_score) {
            best = &pool->nodes[i];
            best_score = score;
        }
    }
    if (best != NULL && !pool->nearest)
        pool->turn = (size_t)(best - pool->nodes) + 1;
    return best;
}

static struct pool_node *choose_locked(struct mrd_pool *pool, const struct search *s)
{
    for (size_t i = 0; s->leader != 0 && i < pool->n_nodes; i++)
        if (pool->nodes[i].id == s->leader && rank_of(pool, s, i) == RANK_HEALTHY)
            return &pool->nodes[i];
    return any_node_locked(pool, s);
}

struct pool_node *pool_choose(struct mrd_pool *pool, uint32_t leader)
{
    struct search s = {.leader = leader, .now_ms = monotonic_ms()};
    struct pool_node *node;

    pthread_mutex_lock(&pool->mu);
    node = choose_locked(pool, &s);
    pthread_mutex_unlock(&pool->mu);
    return node;
}

/* Returning. */

static void serve_waiter_locked(struct pool_node *node, struct pool_conn *pc)
{
    struct pool_waiter *w = node->waiters;

    node->waiters = w->next;
    w->conn = pc;
    w->served = true;
    pthread_cond_signal(&w->wake);
}

static void give_up_room_locked(struct mrd_pool *pool, struct pool_node *node)
{
    if (node->waiters != NULL && node->n_conns <= pool->conns_max)
        serve_waiter_locked(node, NULL);
    else
        node->n_conns--;
}

/* Moves connections from the node's idle list to the list *io_closed. */
static void drop_idle_locked(struct pool_node *node, struct pool_conn **from,
                             struct pool_conn **io_closed)
{
    while (*from != NULL) {
        struct pool_conn *pc = *from;

        *from = pc->next;
        pc->next = *io_closed;
        *io_closed = pc;
        node->n_conns--;
    }
}

static void retire_conns_locked(struct pool_node *node, struct pool_conn **io_closed)
{
    node->epoch++;
    drop_idle_locked(node, &node->idle, io_closed);
}

static void mark_down_locked(struct mrd_pool *pool, struct pool_node *node)
{
    if (!node->up)
        return;
    node->up = false;
    node->retry_ms = 0;
    node->pause_ms = PAUSE_MIN_MS;
    pthread_cond_signal(&pool->wake);
}

static void apply_verdict_locked(struct pool_conn *pc, enum pool_verdict verdict,
                                 struct pool_conn **io_closed)
{
    struct mrd_pool *pool = pc->pool;

    switch (verdict) {
    case POOL_REUSABLE:
        pc->node->up = true;
        break;
    case POOL_SPOILED:
        break;
    case POOL_OUTDATED:
        for (size_t i = 0; i < pool->n_nodes; i++)
            retire_conns_locked(&pool->nodes[i], io_closed);
        break;
    case POOL_CUT_OFF:
        pc->node->shunned_until_ms = pc->idle_since_ms + SHUN_MS;
        break;
    case POOL_NODE_LOST:
        retire_conns_locked(pc->node, io_closed);
        mark_down_locked(pool, pc->node);
        break;
    }
}

void pool_return(struct pool_conn *pc, enum pool_verdict verdict)
{
    struct mrd_pool *pool = pc->pool;
    struct pool_node *node = pc->node;
    struct pool_conn *closed = NULL;

    pc->next = NULL;
    pc->idle_since_ms = monotonic_ms();
    if (pc->conn->error.status != MRD_OK)
        pc->conn->error = (struct mrd_error){0};
    pthread_mutex_lock(&pool->mu);
    if (pc->epoch == node->epoch)
        apply_verdict_locked(pc, verdict, &closed);
    if (pc->epoch != node->epoch || verdict == POOL_SPOILED || node->n_conns > pool->conns_max) {
        pc->next = closed;
        closed = pc;
        give_up_room_locked(pool, node);
    } else if (node->waiters != NULL) {
        serve_waiter_locked(node, pc);
    } else {
        pc->next = node->idle;
        node->idle = pc;
    }
    pthread_mutex_unlock(&pool->mu);
    pool_conn_free_list(closed);
}

/* Taking. */

/* Opens a connection for which the caller has room in n_conns. On failure that room is given up. */
static enum mrd_status open_conn(struct mrd_pool *pool, struct pool_node *node,
                                 struct pool_conn **out, struct mrd_error *err)
{
    struct mrd_conn *conn;
    enum mrd_status st;

    *err = (struct mrd_error){.status = MRD_LOST};
    st = conn_open_at(pool->where, &node->address, &conn, err);
    if (st == MRD_OK)
        st = pool_conn_new(pool, node, conn, out, err);
    pthread_mutex_lock(&pool->mu);
    if (st == MRD_OK) {
        (*out)->epoch = node->epoch;
        node->id = (*out)->node_id;
        node->up = true;
    } else {
        give_up_room_locked(pool, node);
        mark_down_locked(pool, node);
    }
    pthread_mutex_unlock(&pool->mu);
    return st;
}

/* Returns an idle connection of a node that has room, or NULL after reserving room for one. */
static struct pool_conn *claim_locked(struct pool_node *node)
{
    struct pool_conn *pc = node->idle;

    if (pc != NULL)
        node->idle = pc->next;
    else
        node->n_conns++;
    return pc;
}

/* Waits in line at a node. Returns the node that has served the caller, as claim_locked() does,
 * or NULL at the deadline. Another node is as good after a while, because this one may hang. */
static struct pool_node *wait_for_room_locked(struct mrd_pool *pool, struct pool_node *node,
                                              struct search *s, int64_t deadline_ms,
                                              struct pool_conn **out)
{
    struct pool_waiter w = {0}, **at = &node->waiters;
    struct pool_node *other = NULL;

    init_cond(&w.wake);
    while (*at != NULL)
        at = &(*at)->next;
    *at = &w;
    do {
        int64_t detour_ms = s->now_ms + DETOUR_MS;

        wait_until_locked(pool, &w.wake, detour_ms < deadline_ms ? detour_ms : deadline_ms);
        s->now_ms = monotonic_ms();
        if (!w.served && (other = any_node_locked(pool, s)) != NULL && !has_room(pool, other))
            other = NULL;
    } while (!w.served && other == NULL && s->now_ms < deadline_ms);
    pthread_cond_destroy(&w.wake);
    if (w.served) {
        *out = w.conn;
        return node;
    }
    for (at = &node->waiters; *at != &w;)
        at = &(*at)->next;
    *at = w.next;
    *out = other != NULL ? claim_locked(other) : NULL;
    return other;
}

enum mrd_status pool_take(struct mrd_pool *pool, uint32_t leader, struct pool_conn **out,
                          struct mrd_error *err)
{
    struct search s = {.leader = leader};
    int64_t start_ms = s.now_ms = monotonic_ms();

    for (;; s.now_ms = monotonic_ms()) {
        struct pool_node *chosen, *node;
        struct pool_conn *pc = NULL;

        pthread_mutex_lock(&pool->mu);
        node = chosen = choose_locked(pool, &s);
        if (node != NULL && has_room(pool, node))
            pc = claim_locked(node);
        else if (node != NULL)
            node = wait_for_room_locked(pool, node, &s, start_ms + pool->wait_ms, &pc);
        pthread_mutex_unlock(&pool->mu);
        if (chosen == NULL)
            return err->status = MRD_LOST; /* with the message of the last attempt */
        if (node == NULL)
            return pool_fail(err, MRD_RETRY, "no connection of the pool became free in time");
        if (pc != NULL && !pool_conn_is_alive(pc)) {
            pool_return(pc, POOL_SPOILED);
        } else if (pc != NULL || open_conn(pool, node, &pc, err) == MRD_OK) {
            *out = pc;
            return MRD_OK;
        } else {
            s.failed[node - pool->nodes] = true;
        }
    }
}

struct pool_conn *pool_take_idle(struct mrd_pool *pool, struct pool_node *node)
{
    for (;;) {
        struct pool_conn *pc = NULL;

        pthread_mutex_lock(&pool->mu);
        if (node->idle != NULL) {
            pc = claim_locked(node);
        } else if (node->up && !node->wants_conn && has_room(pool, node)) {
            node->wants_conn = true;
            pthread_cond_signal(&pool->wake);
        }
        pthread_mutex_unlock(&pool->mu);
        if (pc == NULL || pool_conn_is_alive(pc))
            return pc;
        pool_return(pc, POOL_SPOILED);
    }
}

/* The pool's thread. */

static void add_idle_conn_locked(struct mrd_pool *pool, struct pool_node *node)
{
    struct pool_conn *pc = NULL;
    struct mrd_error ignored;

    node->n_conns++;
    pthread_mutex_unlock(&pool->mu);
    if (open_conn(pool, node, &pc, &ignored) == MRD_OK)
        pool_return(pc, POOL_REUSABLE);
    pthread_mutex_lock(&pool->mu);
    if (!node->up) {
        node->retry_ms = monotonic_ms() + node->pause_ms;
        node->pause_ms = 2 * node->pause_ms < PAUSE_MAX_MS ? 2 * node->pause_ms : PAUSE_MAX_MS;
    }
}

/* Returns whether it has tried to connect, and so has released the mutex. */
static bool tend_node_locked(struct mrd_pool *pool, struct pool_node *node, int64_t now_ms,
                             struct pool_conn **io_closed)
{
    bool is_due = node->up ? node->wants_conn : node->retry_ms <= now_ms;
    struct pool_conn **old = &node->idle;

    node->wants_conn = false;
    while (node->up && *old != NULL &&
           (old == &node->idle || now_ms - (*old)->idle_since_ms < pool->idle_ms))
        old = &(*old)->next;
    drop_idle_locked(node, old, io_closed);
    if (is_due && node->n_conns < pool->conns_max) {
        add_idle_conn_locked(pool, node);
        return true;
    }
    if (is_due)
        node->retry_ms = now_ms + TICK_MS;
    return false;
}

static void *tend_nodes(void *arg)
{
    struct mrd_pool *pool = arg;

    pthread_mutex_lock(&pool->mu);
    while (!pool->closing) {
        int64_t now_ms = monotonic_ms(), next_ms = now_ms + TICK_MS;
        struct pool_conn *closed = NULL;
        bool has_worked = false;

        for (size_t i = 0; i < pool->n_nodes && !pool->closing; i++) {
            struct pool_node *node = &pool->nodes[i];

            has_worked |= tend_node_locked(pool, node, now_ms, &closed);
            if (!node->up && node->retry_ms < next_ms)
                next_ms = node->retry_ms;
        }
        if (closed != NULL) {
            pthread_mutex_unlock(&pool->mu);
            pool_conn_free_list(closed);
            pthread_mutex_lock(&pool->mu);
        } else if (!has_worked) {
            wait_until_locked(pool, &pool->wake, next_ms);
        }
    }
    pthread_mutex_unlock(&pool->mu);
    return NULL;
}

bool pool_nodes_start(struct mrd_pool *pool, struct pool_conn *first)
{
    sigset_t all, before;
    bool started;

    for (size_t i = 0; i < pool->n_nodes; i++)
        pool->nodes[i].pause_ms = PAUSE_MIN_MS;
    first->node->id = first->node_id;
    first->node->n_conns = 1;
    first->node->idle = first;
    first->node->up = true;
    init_cond(&pool->wake);
    sigfillset(&all); /* the application's handlers must not run on this thread */
    pthread_sigmask(SIG_SETMASK, &all, &before);
    started = pthread_create(&pool->thread, NULL, tend_nodes, pool) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (!started) {
        pthread_cond_destroy(&pool->wake);
        pool_conn_free_list(first);
    }
    return started;
}

void pool_nodes_stop(struct mrd_pool *pool)
{
    pthread_mutex_lock(&pool->mu);
    pool->closing = true;
    pthread_cond_signal(&pool->wake);
    pthread_mutex_unlock(&pool->mu);
    (void)pthread_join(pool->thread, NULL); /* joinable, and joined once */
    pthread_cond_destroy(&pool->wake);
    for (size_t i = 0; i < pool->n_nodes; i++)
        pool_conn_free_list(pool->nodes[i].idle);
}
