/*
 * Runs the statements of mrd_pool_query(), alone or in batches.
 *
 * With MRD_POOL_READ_BATCH, reads that find a batch under way to their node form the next one. The
 * thread of its first read sends them all as one pipeline, and hands the results to the others. So
 * client and server make one exchange for the whole batch. MRD_POOL_WRITE_BATCH does the same for
 * writes, but by tablet, because only commits in one tablet share a round of replication.
 */
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <semaphore.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>

#include "pool_int.h"

enum { BATCH_WAIT_NS = 2 * 1000 * 1000 }; /* for the batch before, which may be blocked */
/* A write spends most of its time waiting for replication, which later ones can share. So writes
 * queue only behind several batches. */
enum { READ_BATCHES_AT_ONCE = 1, WRITE_BATCHES_AT_ONCE = 3 };

/* One execution. It lives on its caller's stack. */
struct pool_call {
    struct pool_call *next; /* in its batch */
    struct mrd_pool_stmt *stmt;
    const struct mrd_value *values;
    size_t n_values;
    struct mrd_rows **out;
    struct mrd_error *err;
    enum mrd_status st;
    bool is_sent;
    bool may_resend; /* it has failed before it began, and another connection may do better */
    bool is_waiting; /* in its node's next batch; guarded by the pool's mutex */
    sem_t wake;      /* the first call of a batch is to run it; any other is done */
};

/* libpq writes each statement by itself. Fails on a Unix socket, which then works as it is. */
static void cork(struct mrd_conn *c, int is_on)
{
    if (PQsocket(c->pg) >= 0)
        (void)setsockopt(PQsocket(c->pg), IPPROTO_TCP, TCP_CORK, &is_on, sizeof is_on);
}

static void send_calls(struct pool_conn *pc, struct pool_call *first)
{
    if (first->next != NULL)
        cork(pc->conn, 1);
    for (struct pool_call *call = first; call != NULL; call = call->next) {
        call->st = pool_conn_send(pc, call->stmt, call->values, call->n_values, NULL);
        call->is_sent = call->st == MRD_OK;
        call->may_resend = call->st == MRD_LOST && call != first; /* lost by one before it */
        if (!call->is_sent)
            *call->err = pc->conn->error;
    }
    if (first->next != NULL)
        cork(pc->conn, 0);
}

static void note_kind(struct mrd_pool_stmt *s, const char *command)
{
    static const char *const writes[] = {"INSERT", "UPDATE", "DELETE", "MERGE"};

    if (strncmp(command, "SELECT", 6) == 0)
        s->is_read = true;
    for (size_t i = 0; i < sizeof writes / sizeof writes[0]; i++)
        if (strncmp(command, writes[i], strlen(writes[i])) == 0)
            s->is_write = true;
}

static void receive_call(struct pool_conn *pc, struct pool_call *call)
{
    struct mrd_conn *c = pc->conn;
    struct mrd_rows *rows = NULL;
    enum mrd_status st;

    do
        st = mrd_receive(c, -1, &rows);
    while (st == MRD_DONE); /* a signal has ended the wait */
    if (st == MRD_OK && !call->stmt->is_read && !call->stmt->is_write)
        note_kind(call->stmt, mrd_command(rows));
    call->st = pool_conn_finish(pc, st, rows, call->out);
    if (call->st == MRD_OK)
        return;
    *call->err = c->error;
    call->may_resend = (call->st == MRD_LOST && c->pipeline.refused) || pool_conn_is_outdated(pc);
}

static void run_calls(struct mrd_pool *pool, uint32_t leader, struct pool_call *first)
{
    const struct mrd_error *telling = NULL; /* an error that concerns the node's connections */
    struct pool_conn *pc;

    first->st = pool_take(pool, leader, &pc, first->err);
    if (first->st != MRD_OK) {
        for (struct pool_call *call = first->next; call != NULL; call = call->next) {
            call->st = first->st;
            *call->err = *first->err;
        }
        return;
    }
    send_calls(pc, first);
    for (struct pool_call *call = first; call != NULL; call = call->next) {
        if (call->is_sent)
            receive_call(pc, call);
        if (call->st != MRD_OK && (pool_conn_is_outdated(pc) || pool_conn_is_cut_off(pc)))
            telling = call->err;
    }
    if (telling != NULL) {
        pc->conn->error = *telling;
        pc->conn->result_changed = true; /* if it is a 0A000 at all */
    }
    mrd_pool_release(pc->conn);
}

/* Starts the node's next batch, and returns its first call. */
static struct pool_call *start_batch_locked(struct pool_batches *b)
{
    struct pool_call *first = b->first;

    for (struct pool_call *call = first; call != NULL; call = call->next)
        call->is_waiting = false;
    *b = (struct pool_batches){.n_running = b->n_running + 1};
    return first;
}

/* Has the thread of its first call run the batch. */
static void wake_batch(struct pool_call *first)
{
    if (first != NULL)
        sem_post(&first->wake);
}

static void run_batch(struct pool_batches *b, uint32_t leader, struct pool_call *first)
{
    struct mrd_pool *pool = first->stmt->pool;
    struct pool_call *next_batch = NULL;

    run_calls(pool, leader, first);
    pthread_mutex_lock(&pool->mu);
    b->n_running--;
    if (b->first != NULL)
        next_batch = start_batch_locked(b);
    pthread_mutex_unlock(&pool->mu);
    wake_batch(next_batch);
    for (struct pool_call *call = first->next, *next; call != NULL; call = next) {
        next = call->next; /* its caller may return at once */
        sem_post(&call->wake);
    }
}

/* The first call of a batch waits only briefly for its turn. False: `wake` will be posted. */
static bool await_turn(struct pool_batches *b, struct pool_call *first)
{
    struct mrd_pool *pool = first->stmt->pool;
    struct timespec until;
    bool was_waiting;

    clock_gettime(CLOCK_REALTIME, &until);
    until.tv_nsec += BATCH_WAIT_NS;
    until.tv_sec += until.tv_nsec / 1000000000;
    until.tv_nsec %= 1000000000;
    if (sem_timedwait(&first->wake, &until) == 0)
        return true;
    pthread_mutex_lock(&pool->mu);
    was_waiting = first->is_waiting;
    if (was_waiting)
        (void)start_batch_locked(b);
    pthread_mutex_unlock(&pool->mu);
    return was_waiting;
}

static void run_in_batch(struct pool_batches *b, int64_t n_max, uint32_t leader,
                         struct pool_call *call)
{
    struct mrd_pool *pool = call->stmt->pool;
    const int64_t at_once = call->stmt->is_read ? READ_BATCHES_AT_ONCE : WRITE_BATCHES_AT_ONCE;
    struct pool_call *started = NULL;
    bool is_first;

    sem_init(&call->wake, 0, 0);
    pthread_mutex_lock(&pool->mu);
    is_first = b->first == NULL;
    pool->n_batched += !is_first;
    call->is_waiting = true;
    *(is_first ? &b->first : &b->last->next) = call;
    b->last = call;
    if (++b->n_waiting >= n_max || b->n_running < at_once)
        started = start_batch_locked(b);
    pthread_mutex_unlock(&pool->mu);
    wake_batch(started);
    if (!is_first || started != NULL || !await_turn(b, call))
        while (sem_wait(&call->wake) != 0 && errno == EINTR)
            continue;
    if (is_first)
        run_batch(b, leader, call);
    sem_destroy(&call->wake);
}

enum mrd_status pool_run_once(struct mrd_pool_stmt *s, const struct mrd_value *values, size_t n,
                              struct mrd_rows **out, bool *out_may_resend, struct mrd_error *err)
{
    struct pool_call call = {.stmt = s, .values = values, .n_values = n, .out = out, .err = err};
    struct mrd_pool *pool = s->pool;
    const struct key_route route = pool_stmt_route(s, values, n);
    const int64_t n_max = s->is_read ? pool->read_batch : s->is_write ? pool->write_batch : 1;

    if (n_max > 1 && (route.leader != 0 || pool->n_nodes == 1)) {
        struct pool_node *node = pool_choose(pool, route.leader);

        run_in_batch(s->is_read ? &node->reads : &node->writes[route.range % POOL_WRITE_LANES],
                     n_max, route.leader, &call);
    } else {
        run_calls(pool, route.leader, &call);
    }
    *out_may_resend = call.may_resend;
    return call.st;
}
