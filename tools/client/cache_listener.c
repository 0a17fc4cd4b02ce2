/* The thread of a cache. Its connection receives the leaders' messages as notifications, and sends
 * the cache's own in a pipeline, so that no message waits for the answer to another. */
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "cache_int.h"

#define MS(n)        ((n) * (int64_t)1000000)
#define SILENCE_NS   MS(2000) /* a gateway that answers nothing for so long is replaced */
#define FAREWELL_NS  MS(500)  /* for which a closing cache tries to return its leases */
#define PAUSE_MIN_NS MS(20)   /* between attempts to connect */
#define PAUSE_MAX_NS MS(2000)

enum { IN_FLIGHT_MAX = 64, SLEEP_MAX_MS = 10000 };

static const char send_name[] = "mrd_cache_send";

struct listener {
    struct mrd_cache *cache;
    struct mrd_conn *conn; /* NULL: it is not connected */
    int n_in_flight;       /* messages whose statement has not ended */
    int64_t heard_at;      /* of the gateway's last sign of life, or of the first such message */
    uint64_t n_moves;      /* of the cache, when the connection was made */
    char message[CACHE_MESSAGE_MAX];
};

static int64_t read_clock(struct mrd_cache *cache)
{
    int64_t now;

    pthread_mutex_lock(&cache->mu);
    now = cache_now_locked(cache);
    pthread_mutex_unlock(&cache->mu);
    return now;
}

static void set_gateway(struct mrd_cache *cache, uint64_t node)
{
    pthread_mutex_lock(&cache->mu);
    cache->gateway = node;
    cache_table_renew_now(cache->table);
    pthread_mutex_unlock(&cache->mu);
}

/* Returns false also if the server is too old to grant leases. */
static bool begin_listening(struct mrd_cache *cache, struct mrd_conn *conn)
{
    struct mrd_value id = mrd_bytes(cache->id, sizeof cache->id);
    struct mrd_rows *rows;
    PGresult *res;
    int64_t node;
    bool ready;

    if (mrd_query_values(conn, "SELECT meridian.cache_listen($1)", &id, 1, &rows) != MRD_OK)
        return false;
    node = mrd_next(rows) == MRD_OK ? mrd_get_int64(rows, 0) : 0;
    mrd_rows_close(rows);
    res = PQprepare(conn->pg, send_name, CACHE_SEND_STATEMENT, 0, NULL);
    ready = PQresultStatus(res) == PGRES_COMMAND_OK && PQenterPipelineMode(conn->pg) == 1 &&
            PQsetnonblocking(conn->pg, 1) == 0;
    PQclear(res);
    if (ready)
        set_gateway(cache, (uint64_t)node);
    return ready;
}

static struct mrd_conn *keep_if_listening(struct mrd_cache *cache, struct mrd_conn *conn)
{
    if (begin_listening(cache, conn))
        return conn;
    mrd_close(conn);
    return NULL;
}

/* Returns false if the connection has failed. */
static bool receive(struct listener *l)
{
    struct mrd_cache *cache = l->cache;
    PGconn *pg = l->conn->pg;
    bool alive = PQconsumeInput(pg) == 1;

    /* Each statement's results end with a NULL, and then comes its synchronization point. */
    for (int n_nulls = 0; alive && l->n_in_flight > 0 && n_nulls < 2 && !PQisBusy(pg);) {
        PGresult *res = PQgetResult(pg);

        n_nulls = res == NULL ? n_nulls + 1 : 0;
        if (res != NULL && PQresultStatus(res) == PGRES_PIPELINE_SYNC) {
            l->n_in_flight--;
            l->heard_at = read_clock(cache);
        }
        PQclear(res); /* a message that has failed counts as lost */
        alive = PQstatus(pg) == CONNECTION_OK;
    }
    for (PGnotify *note; (note = PQnotifies(pg)) != NULL; PQfreemem(note)) {
        if (strcmp(note->relname, CACHE_CHANNEL) != 0)
            continue;
        pthread_mutex_lock(&cache->mu);
        cache_table_receive(cache->table, note->extra, cache_now_locked(cache));
        pthread_mutex_unlock(&cache->mu);
    }
    return alive && !l->conn->ended;
}

/* Returns false if the connection has failed. */
static bool send_due(struct listener *l)
{
    struct mrd_cache *cache = l->cache;

    while (l->n_in_flight < IN_FLIGHT_MAX) {
        char node_text[24];
        const char *values[] = {node_text, l->message};
        uint64_t node;
        int64_t now;
        bool any;

        pthread_mutex_lock(&cache->mu);
        now = cache_now_locked(cache);
        any = cache_table_next_message(cache->table, now, &node, l->message);
        pthread_mutex_unlock(&cache->mu);
        if (!any)
            break;
        (void)snprintf(node_text, sizeof node_text, "%" PRIu64, node);
        if (PQsendQueryPrepared(l->conn->pg, send_name, 2, values, NULL, NULL, 0) != 1 ||
            PQpipelineSync(l->conn->pg) != 1)
            return false;
        if (l->n_in_flight++ == 0)
            l->heard_at = now;
    }
    return true;
}

/* Sleeps until `until`, or until the connection or the table has something for the thread. */
static void await_work(struct listener *l, int64_t until, bool wants_output)
{
    struct mrd_cache *cache = l->cache;
    struct pollfd fds[] = {{cache->wake_fd, POLLIN, 0},
                           {l->conn == NULL ? -1 : PQsocket(l->conn->pg),
                            wants_output ? POLLIN | POLLOUT : POLLIN, 0}};
    bool sends = l->conn != NULL && l->n_in_flight < IN_FLIGHT_MAX;
    int64_t left_ms;
    eventfd_t count;

    pthread_mutex_lock(&cache->mu);
    if (sends && cache_table_due(cache->table) < until)
        until = cache_table_due(cache->table);
    cache->wakes_at = sends ? until : 0;
    left_ms = (until - cache_now_locked(cache)) / MS(1) + 1;
    pthread_mutex_unlock(&cache->mu);
    if (poll(fds, 2,
             left_ms < 0              ? 0
             : left_ms > SLEEP_MAX_MS ? SLEEP_MAX_MS
                                      : (int)left_ms) > 0 &&
        fds[0].revents != 0)
        (void)eventfd_read(cache->wake_fd, &count); /* it only has to be reset */
}

static bool is_closing(struct mrd_cache *cache)
{
    bool closing;

    pthread_mutex_lock(&cache->mu);
    closing = cache->closing;
    pthread_mutex_unlock(&cache->mu);
    return closing;
}

static bool has_moved(const struct listener *l)
{
    bool moved;

    pthread_mutex_lock(&l->cache->mu);
    moved = l->n_moves != l->cache->n_moves;
    pthread_mutex_unlock(&l->cache->mu);
    return moved;
}

/* Runs until the connection fails, the cache moves, or it has closed and returned its leases. */
static void serve(struct listener *l)
{
    int64_t leave_at = INT64_MAX;

    while (!has_moved(l)) {
        bool closing = is_closing(l->cache);
        int64_t now, until;
        int unflushed;

        if (!receive(l) || !send_due(l) || (unflushed = PQflush(l->conn->pg)) < 0)
            return;
        now = read_clock(l->cache);
        if (closing && leave_at == INT64_MAX)
            leave_at = now + FAREWELL_NS;
        until = l->n_in_flight > 0 && l->heard_at + SILENCE_NS < leave_at ? l->heard_at + SILENCE_NS
                                                                          : leave_at;
        if (now >= until || (closing && l->n_in_flight == 0))
            return;
        await_work(l, until, unflushed > 0);
    }
}

static void *run(void *arg)
{
    struct listener *l = arg;
    struct mrd_cache *cache = l->cache;
    int64_t pause = PAUSE_MIN_NS;

    for (;;) {
        struct mrd_conn *conn;

        if (l->conn != NULL) {
            serve(l);
            set_gateway(cache, 0);
            mrd_close(l->conn);
            l->conn = NULL;
            l->n_in_flight = 0;
            pause = PAUSE_MIN_NS;
        }
        if (!is_closing(cache))
            await_work(l, read_clock(cache) + pause, false);
        if (is_closing(cache))
            break;
        pause = 2 * pause < PAUSE_MAX_NS ? 2 * pause : PAUSE_MAX_NS;
        if (cache_connect(cache, &conn, &l->n_moves, NULL) == MRD_OK)
            l->conn = keep_if_listening(cache, conn);
    }
    free(l);
    return NULL;
}

enum mrd_status cache_listener_start(struct mrd_cache *cache, struct mrd_error *err)
{
    struct listener *l = calloc(1, sizeof *l);
    struct mrd_conn *conn;
    sigset_t all, before;
    enum mrd_status st;

    if (l == NULL)
        return error_misuse(err, "out of memory");
    st = cache_connect(cache, &conn, &l->n_moves, err);
    if (st != MRD_OK) {
        free(l);
        return st;
    }
    l->cache = cache;
    l->conn = keep_if_listening(cache, conn);
    sigfillset(&all); /* the application's handlers must not run on this thread */
    pthread_sigmask(SIG_SETMASK, &all, &before);
    if (pthread_create(&cache->listener, NULL, run, l) != 0) {
        st = error_misuse(err, "could not start the cache's thread");
        mrd_close(l->conn);
        free(l);
    }
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return st;
}

void cache_listener_wake(struct mrd_cache *cache)
{
    (void)eventfd_write(cache->wake_fd, 1); /* fails only if it is readable already */
}

void cache_listener_notify_locked(struct mrd_cache *cache)
{
    if (cache_table_due(cache->table) >= cache->wakes_at)
        return;
    cache->wakes_at = 0;
    cache_listener_wake(cache);
}

void cache_listener_stop(struct mrd_cache *cache)
{
    pthread_mutex_lock(&cache->mu);
    cache->closing = true;
    cache_table_close(cache->table);
    pthread_mutex_unlock(&cache->mu);
    cache_listener_wake(cache);
    pthread_join(cache->listener, NULL);
}
