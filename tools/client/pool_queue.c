/*
 * A queue runs statements on connections that it borrows from a pool, and waits for all of them
 * with one epoll descriptor. A server runs one statement of a connection at a time, so the queue
 * prefers an idle connection, and pipelines only when the node has none.
 */
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "pool_int.h"

enum { EVENTS_MAX = 64 };

struct link {
    struct link *next;
    struct pool_conn *pc;
    int fd;          /* as epoll knows it */
    uint32_t events; /* likewise */
    bool is_retired; /* it gets no more statements, so that the pool hears of its error */
    bool has_input;  /* libpq may hold a complete result */
};

struct mrd_queue {
    struct mrd_pool *pool;
    int epoll_fd;
    struct link *links; /* owned, the oldest first */
    size_t n_pending;
};

/* Takes the connection, also on failure. */
static struct link *add_link(struct mrd_queue *q, struct pool_conn *pc)
{
    struct link *l = pc != NULL ? malloc(sizeof *l) : NULL, **at = &q->links;

    if (l != NULL) {
        struct epoll_event event = {.events = EPOLLIN, .data.fd = PQsocket(pc->conn->pg)};

        *l = (struct link){.pc = pc, .fd = event.data.fd, .events = event.events};
        if (epoll_ctl(q->epoll_fd, EPOLL_CTL_ADD, l->fd, &event) == 0) {
            while (*at != NULL)
                at = &(*at)->next;
            return *at = l;
        }
    }
    if (pc != NULL)
        pool_return(pc, POOL_REUSABLE);
    free(l);
    return NULL;
}

/* libpq closes the socket of a lost connection, and its number may be another one's by now. */
static bool is_watched(const struct link *l)
{
    return PQsocket(l->pc->conn->pg) == l->fd;
}

static void remove_link(struct mrd_queue *q, struct link *l, enum pool_verdict verdict)
{
    struct link **at = &q->links;

    while (*at != l)
        at = &(*at)->next;
    *at = l->next;
    if (is_watched(l))
        (void)epoll_ctl(q->epoll_fd, EPOLL_CTL_DEL, l->fd, NULL); /* it is registered */
    pool_return(l->pc, verdict);
    free(l);
}

/* After I/O on the link. */
static void follow_socket(struct mrd_queue *q, struct link *l)
{
    struct mrd_conn *c = l->pc->conn;
    struct epoll_event event = {.events = c->pipeline.has_output ? EPOLLIN | EPOLLOUT : EPOLLIN,
                                .data.fd = l->fd};

    l->has_input = true;
    if (event.events != l->events && is_watched(l) &&
        epoll_ctl(q->epoll_fd, EPOLL_CTL_MOD, l->fd, &event) != 0)
        pipeline_break(c);
    l->events = event.events;
}

enum mrd_status mrd_queue_open(struct mrd_pool *pool, struct mrd_queue **out, struct mrd_error *err)
{
    struct mrd_queue *q = calloc(1, sizeof *q);
    struct mrd_conn *c;
    enum mrd_status st;

    if (q == NULL)
        return pool_fail(err, MRD_MISUSE, "out of memory");
    q->pool = pool;
    q->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    st = mrd_pool_acquire(pool, NULL, NULL, 0, &c, err);
    if (st == MRD_OK && add_link(q, c->pooled) == NULL)
        st = pool_fail(err, MRD_MISUSE, "out of memory or file descriptors");
    if (st == MRD_OK)
        *out = q;
    else
        mrd_queue_close(q);
    return st;
}

void mrd_queue_close(struct mrd_queue *q)
{
    if (q == NULL)
        return;
    while (q->links != NULL)
        remove_link(q, q->links, pool_conn_verdict(q->links->pc));
    if (q->epoll_fd >= 0)
        close(q->epoll_fd);
    free(q);
}

static size_t n_pending(const struct link *l)
{
    return l->pc->conn->pipeline.n;
}

/* Returns the usable link with the fewest pending statements, to the node or, if NULL, to any. */
static struct link *least_busy(const struct mrd_queue *q, const struct pool_node *node)
{
    struct link *best = NULL;

    for (struct link *l = q->links; l != NULL; l = l->next)
        if ((node == NULL || l->pc->node == node) && mrd_connected(l->pc->conn) && !l->is_retired &&
            (best == NULL || n_pending(l) < n_pending(best)))
            best = l;
    return best;
}

/* Only the last link stays without work, so there is at most one such. */
static void check_idle_link(struct mrd_queue *q)
{
    for (struct link *l = q->links; l != NULL; l = l->next) {
        if (n_pending(l) == 0) {
            if (!pool_conn_is_alive(l->pc))
                remove_link(q, l, POOL_SPOILED);
            return;
        }
    }
}

static struct link *choose_link(struct mrd_queue *q, uint32_t leader)
{
    struct mrd_pool *pool = q->pool;
    struct pool_node *node = pool_choose(pool, leader);
    struct link *own, *l;

    check_idle_link(q);
    own = least_busy(q, node);
    if (own != NULL && n_pending(own) == 0)
        return own;
    if ((l = add_link(q, pool_take_idle(pool, node))) != NULL)
        return l;
    l = own != NULL ? own : least_busy(q, NULL);
    for (size_t i = 0; l == NULL && i < pool->n_nodes; i++)
        l = add_link(q, pool_take_idle(pool, &pool->nodes[i]));
    return l;
}

/* Gives back a link without work, unless the queue would have none left. */
static void release_if_done(struct mrd_queue *q, struct link *l)
{
    enum pool_verdict verdict;

    if (n_pending(l) > 0)
        return;
    verdict = pool_conn_verdict(l->pc);
    if (verdict != POOL_REUSABLE || l->is_retired || q->links != l || l->next != NULL)
        remove_link(q, l, verdict);
}

enum mrd_status mrd_queue_send(struct mrd_queue *q, struct mrd_pool_stmt *s,
                               const struct mrd_value *values, size_t n, void *tag,
                               struct mrd_error *err)
{
    struct link *l;
    enum mrd_status st;

    if (s->pool != q->pool)
        return pool_fail(err, MRD_MISUSE, "the statement belongs to another pool");
    if (q->n_pending == MRD_PENDING_MAX)
        return pool_fail(err, MRD_RETRY, "too many results are pending");
    l = choose_link(q, pool_stmt_route(s, values, n).leader);
    if (l == NULL)
        return pool_fail(err, MRD_RETRY, "no connection is open at present");
    st = pool_conn_send(l->pc, s, values, n, tag);
    if (st == MRD_OK) {
        q->n_pending++;
        follow_socket(q, l);
        return MRD_OK;
    }
    if (err != NULL)
        *err = l->pc->conn->error;
    release_if_done(q, l);
    return st;
}

/* Returns the outcome of a statement whose result has been read, or MRD_DONE. */
static enum mrd_status take_result(struct mrd_queue *q, void **out_tag, struct mrd_rows **out,
                                   struct mrd_error *err)
{
    for (struct link *l = q->links; l != NULL; l = l->next) {
        struct mrd_rows *rows = NULL;
        enum mrd_status st = l->has_input ? pipeline_take(l->pc->conn, out_tag, &rows) : MRD_DONE;

        if (st == MRD_DONE) {
            l->has_input = false;
            continue;
        }
        st = pool_conn_finish(l->pc, st, rows, out);
        if (st != MRD_OK && err != NULL)
            *err = l->pc->conn->error;
        l->is_retired |=
            st == MRD_RETRY && (pool_conn_is_outdated(l->pc) || pool_conn_is_cut_off(l->pc));
        q->n_pending--;
        release_if_done(q, l);
        return st;
    }
    return MRD_DONE;
}

/* Returns false if no socket became ready. */
static bool transfer(struct mrd_queue *q, int timeout_ms)
{
    struct epoll_event events[EVENTS_MAX];
    int n = epoll_wait(q->epoll_fd, events, EVENTS_MAX, timeout_ms);

    for (int i = 0; i < n; i++) {
        struct link *l = q->links;

        while (l != NULL && (l->fd != events[i].data.fd || !is_watched(l)))
            l = l->next;
        if (l != NULL && n_pending(l) == 0) {
            remove_link(q, l, POOL_SPOILED); /* the server has ended it */
        } else if (l != NULL) {
            pipeline_transfer(l->pc->conn);
            follow_socket(q, l);
        }
    }
    return n > 0;
}

enum mrd_status mrd_queue_next(struct mrd_queue *q, int timeout_ms, void **out_tag,
                               struct mrd_rows **out, struct mrd_error *err)
{
    int64_t until_ms = monotonic_ms() + timeout_ms;
    enum mrd_status st;

    while ((st = take_result(q, out_tag, out, err)) == MRD_DONE) {
        int64_t left_ms = until_ms - monotonic_ms();

        if (!transfer(q, q->n_pending == 0 ? 0
                         : timeout_ms < 0  ? -1
                         : left_ms > 0     ? (int)left_ms
                                           : 0))
            break;
    }
    return st;
}

size_t mrd_queue_pending(const struct mrd_queue *q)
{
    return q->n_pending;
}

int mrd_queue_fd(const struct mrd_queue *q)
{
    return q->epoll_fd;
}
