/*
 * Calls a pool of libmeridian as its standard input says. A command is a line of fields that are
 * separated by tabs. The answer is a line with the status, and then the result's values or the
 * SQLSTATE. A parameter is `null`, or a letter for its type and a value: i5, ttext, xbytes, s1000.
 *
 * usage: pool_client URL
 */
#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "meridian.h"

enum { FIELDS_MAX = 16, THREADS_MAX = 32, TRIES_MAX = 100, POLL_MS = 120000 };

struct client {
    struct mrd_pool *pool;
    struct mrd_pool_stmt *stmt; /* the one that was prepared last */
    struct mrd_conn *conn;      /* borrowed; or NULL */
    struct mrd_queue *queue;
    struct mrd_error err;
    struct mrd_rows *rows; /* of the command */
    char *fields[FIELDS_MAX];
    struct mrd_value values[FIELDS_MAX];
    size_t n; /* of both; the command's name is not among them */
    int64_t n_sent;
    char answer[1024]; /* follows the status */
};

static int64_t number(const struct client *c, size_t i)
{
    return i < c->n ? strtoll(c->fields[i], NULL, 10) : 0;
}

static struct mrd_value value_of(const char *field)
{
    return *field == 'i'   ? mrd_int64(strtoll(field + 1, NULL, 10))
           : *field == 's' ? mrd_timestamp(strtoll(field + 1, NULL, 10))
           : *field == 't' ? mrd_text(field + 1)
           : *field == 'x' ? mrd_bytes(field + 1, strlen(field + 1))
                           : mrd_null();
}

static enum mrd_status answer_number(struct client *c, int64_t n, enum mrd_status st)
{
    (void)snprintf(c->answer, sizeof c->answer, "\t%" PRId64, n);
    return st;
}

static enum mrd_status answer_text(struct client *c, const char *text)
{
    (void)snprintf(c->answer, sizeof c->answer, "\t%s", text != NULL ? text : "none");
    return MRD_OK;
}

static enum mrd_status of_conn(struct client *c, enum mrd_status st)
{
    c->err = *mrd_error(c->conn);
    return st;
}

static enum mrd_status prepare(struct client *c)
{
    return mrd_pool_prepare(c->pool, c->fields[0], &c->stmt, &c->err);
}

static enum mrd_status query(struct client *c)
{
    return mrd_pool_query(c->stmt, c->values, c->n, &c->rows, &c->err);
}

static enum mrd_status set_option(struct client *c)
{
    return mrd_pool_set(c->pool, (enum mrd_pool_option)number(c, 0), number(c, 1));
}

static enum mrd_status statistic(struct client *c)
{
    return answer_number(c, mrd_pool_stat(c->pool, (enum mrd_pool_statistic)number(c, 0)), MRD_OK);
}

/* A borrowed connection. */

static enum mrd_status acquire(struct client *c)
{
    enum mrd_status st =
        mrd_pool_acquire(c->pool, c->n > 0 ? c->stmt : NULL, c->values, c->n, &c->conn, &c->err);

    return st == MRD_OK ? answer_text(c, mrd_port(c->conn)) : st;
}

static enum mrd_status release(struct client *c)
{
    mrd_pool_release(c->conn);
    c->conn = NULL;
    return MRD_OK;
}

static enum mrd_status run_text(struct client *c)
{
    return of_conn(c, mrd_query(c->conn, c->fields[0], &c->rows));
}

static enum mrd_status run_borrowed(struct client *c)
{
    return of_conn(c,
                   mrd_stmt_query(mrd_pool_stmt_on(c->stmt, c->conn), c->values, c->n, &c->rows));
}

static enum mrd_status parameter(struct client *c)
{
    return answer_text(c, mrd_parameter(c->conn, c->fields[0]));
}

static enum mrd_status send_borrowed(struct client *c)
{
    return of_conn(c, mrd_stmt_send(mrd_pool_stmt_on(c->stmt, c->conn), c->values, c->n));
}

/* Waits as an event loop does, unless a timeout is given. */
static enum mrd_status receive(struct client *c)
{
    enum mrd_status st;

    while ((st = mrd_receive(c->conn, (int)number(c, 0), &c->rows)) == MRD_DONE && c->n == 0 &&
           mrd_pending(c->conn) > 0) {
        bool writes;
        struct pollfd fd = {.fd = mrd_socket(c->conn, &writes)};

        fd.events = writes ? POLLIN | POLLOUT : POLLIN;
        if (poll(&fd, 1, POLL_MS) == 0)
            break;
    }
    return of_conn(c, st);
}

static enum mrd_status reconnect(struct client *c)
{
    return of_conn(c, mrd_reconnect(c->conn));
}

/* Runs a statement on an ordinary connection, and answers how many routing parameters that got. */
static enum mrd_status run_plain(struct client *c)
{
    struct mrd_conn *conn = NULL;
    struct mrd_stmt *stmt = NULL;
    enum mrd_status st = mrd_connect(c->fields[0], &conn, &c->err);

    if (st == MRD_OK && (st = mrd_prepare(conn, c->fields[1], &stmt)) == MRD_OK)
        st = mrd_stmt_run(stmt, c->values + 2, c->n - 2, NULL);
    if (st == MRD_OK)
        (void)answer_number(c,
                            (mrd_parameter(conn, "meridian_node") != NULL) +
                                (mrd_parameter(conn, "meridian_route") != NULL),
                            st);
    mrd_stmt_close(stmt);
    mrd_close(conn);
    return st;
}

/* The queue. A statement's tag counts the statements. */

static enum mrd_status enqueue(struct client *c)
{
    enum mrd_status st = c->queue == NULL ? mrd_queue_open(c->pool, &c->queue, &c->err) : MRD_OK;

    if (st == MRD_OK)
        st = mrd_queue_send(c->queue, c->stmt, c->values, c->n, (void *)(intptr_t)++c->n_sent,
                            &c->err);
    return answer_number(c, c->n_sent, st);
}

static enum mrd_status dequeue(struct client *c)
{
    struct pollfd fd = {.fd = mrd_queue_fd(c->queue), .events = POLLIN};
    void *tag = NULL;
    enum mrd_status st;

    do
        st = mrd_queue_next(c->queue, (int)number(c, 0), &tag, &c->rows, &c->err);
    while (st == MRD_DONE && c->n == 0 && mrd_queue_pending(c->queue) > 0 &&
           poll(&fd, 1, POLL_MS) != 0);
    return answer_number(c, (intptr_t)tag, st);
}

/* Threads. */

struct worker {
    const struct client *client;
    pthread_t thread;
    struct mrd_value key;
    int64_t index, n_done, n_unknown;
};

static enum mrd_status run_in_transaction(struct mrd_conn *conn, void *arg)
{
    struct worker *w = arg;

    return mrd_stmt_run(mrd_pool_stmt_on(w->client->stmt, conn), &w->key, 1, NULL);
}

static enum mrd_status run_once(struct worker *w)
{
    const struct client *c = w->client;
    struct mrd_conn *conn = NULL;
    enum mrd_status st;

    if (w->index % 2 == 0)
        return mrd_pool_run(c->stmt, &w->key, 1, NULL, NULL);
    st = mrd_pool_acquire(c->pool, c->stmt, &w->key, 1, &conn, NULL);
    if (st == MRD_OK)
        st = mrd_transaction(conn, NULL, run_in_transaction, w);
    mrd_pool_release(conn);
    return st;
}

static void *work(void *arg)
{
    struct worker *w = arg;

    for (int64_t i = 0; i < number(w->client, 1); i++) {
        enum mrd_status st = MRD_RETRY;

        w->key = mrd_int64((w->index * 7 + i * 37) % number(w->client, 2));
        for (int n = 0; n < TRIES_MAX && (st == MRD_RETRY || st == MRD_LOST); n++)
            st = run_once(w);
        w->n_done += st == MRD_OK;
        w->n_unknown += st == MRD_UNKNOWN;
    }
    return NULL;
}

/* The statement returns its key, or fails with 22012 if that is a multiple of 10. */
static void *read_own_keys(void *arg)
{
    struct worker *w = arg;

    for (int64_t i = 0; i < number(w->client, 1); i++) {
        int64_t key = (w->index * 7 + i * 37) % number(w->client, 2);
        struct mrd_value value = mrd_int64(key);
        struct mrd_rows *rows = NULL;
        struct mrd_error err;
        enum mrd_status st = mrd_pool_query(w->client->stmt, &value, 1, &rows, &err);

        if (key % 10 == 0)
            w->n_done += st == MRD_ERROR && strcmp(err.sqlstate, "22012") == 0;
        else if (st == MRD_OK && mrd_next(rows) == MRD_OK)
            w->n_done += strtoll(mrd_get_text(rows, 0), NULL, 10) == key;
        w->n_unknown += st == MRD_UNKNOWN;
        mrd_rows_close(rows);
    }
    return NULL;
}

static enum mrd_status run_workers(struct client *c, void *(*run)(void *arg))
{
    struct worker workers[THREADS_MAX];
    int64_t n = 0, n_done = 0, n_unknown = 0;

    for (; n < number(c, 0) && n < THREADS_MAX; n++) {
        workers[n] = (struct worker){.client = c, .index = n};
        if (pthread_create(&workers[n].thread, NULL, run, &workers[n]) != 0)
            break;
    }
    while (n-- > 0) {
        (void)pthread_join(workers[n].thread, NULL);
        n_done += workers[n].n_done;
        n_unknown += workers[n].n_unknown;
    }
    (void)snprintf(c->answer, sizeof c->answer, "\t%" PRId64 "\t%" PRId64, n_done, n_unknown);
    return MRD_OK;
}

/* threads N RUNS KEYS: answers how many runs have succeeded, and how many have unknown outcomes. */
static enum mrd_status run_threads(struct client *c)
{
    return run_workers(c, work);
}

/* readers N RUNS KEYS: likewise, but counts the runs with the right result for their key. */
static enum mrd_status run_readers(struct client *c)
{
    return run_workers(c, read_own_keys);
}

static const struct {
    const char *name;
    enum mrd_status (*run)(struct client *c);
} commands[] = {{"prepare", prepare},     {"query", query},        {"set", set_option},
                {"stat", statistic},      {"acquire", acquire},    {"release", release},
                {"sql", run_text},        {"run", run_borrowed},   {"parameter", parameter},
                {"send", send_borrowed},  {"receive", receive},    {"reconnect", reconnect},
                {"plain", run_plain},     {"enqueue", enqueue},    {"dequeue", dequeue},
                {"threads", run_threads}, {"readers", run_readers}};

static void print_answer(struct client *c, enum mrd_status st)
{
    static const char *const names[] = {"ok",   "done",  "retry", "unknown",
                                        "lost", "error", "misuse"};

    (void)printf("%s%s", names[st], c->answer);
    if (st != MRD_OK && st != MRD_DONE && c->err.sqlstate[0] != '\0')
        (void)printf("\t%s", c->err.sqlstate);
    while (c->rows != NULL && mrd_next(c->rows) == MRD_OK)
        for (size_t i = 0; i < mrd_columns(c->rows); i++)
            (void)printf("\t%s", mrd_get_text(c->rows, i));
    (void)printf("\n");
    (void)fflush(stdout);
    mrd_rows_close(c->rows);
    c->rows = NULL;
    c->answer[0] = c->err.sqlstate[0] = '\0';
}

static enum mrd_status run_line(struct client *c, char *line)
{
    const char *name = strsep(&line, "\t");

    for (c->n = 0; line != NULL && c->n < FIELDS_MAX; c->n++) {
        c->fields[c->n] = strsep(&line, "\t");
        c->values[c->n] = value_of(c->fields[c->n]);
    }
    for (size_t i = 0; i < sizeof commands / sizeof commands[0]; i++)
        if (strcmp(name, commands[i].name) == 0)
            return commands[i].run(c);
    return MRD_MISUSE;
}

int main(int argc, char **argv)
{
    struct client c = {0};
    enum mrd_status st = mrd_pool_open(argc > 1 ? argv[1] : NULL, &c.pool, &c.err);
    char *line = NULL;
    size_t size = 0;

    print_answer(&c, st);
    while (st == MRD_OK && getline(&line, &size, stdin) > 0) {
        line[strcspn(line, "\n")] = '\0';
        print_answer(&c, run_line(&c, line));
    }
    free(line);
    mrd_queue_close(c.queue);
    mrd_pool_release(c.conn);
    mrd_pool_close(c.pool);
    return 0;
}
