/* The pool's interface, and its statements with their routes. */
#include <stdlib.h>
#include <string.h>

#include "pool_int.h"

enum {
    CONNECTIONS_DEFAULT = 32,
    CONNECTIONS_MAX = 1024,
    WAIT_DEFAULT_MS = 30000,
    IDLE_DEFAULT_MS = 60000,
    BATCH_MAX = 64,
    RESENDS_MAX = 3 /* of a statement that was not begun */
};

enum mrd_status pool_fail(struct mrd_error *err, enum mrd_status st, const char *message)
{
    if (err != NULL) {
        (void)error_misuse(err, message);
        err->status = st;
    }
    return st;
}

static enum mrd_status report(enum mrd_status st, const struct mrd_error *why,
                              struct mrd_error *err)
{
    if (st != MRD_OK && err != NULL)
        *err = *why;
    return st;
}

static void free_pool(struct mrd_pool *pool)
{
    for (size_t i = 0; i < pool->n_stmts; i++) {
        route_map_fini(&pool->stmts[i]->routes);
        route_map_fini(&pool->stmts[i]->former_routes);
        pthread_mutex_destroy(&pool->stmts[i]->mu);
        free(pool->stmts[i]->sql);
        free(pool->stmts[i]);
    }
    pthread_mutex_destroy(&pool->mu);
    free(pool->nodes);
    free(pool->where);
    free(pool);
}

/* Takes the addresses from a connection, so that libpq has applied its defaults to them. Returns
 * the connection's own node, or NULL if memory is short. */
static struct pool_node *list_nodes(struct mrd_pool *pool, const struct mrd_conn *conn)
{
    size_t n, current;
    struct node_address *addresses = conn_list_nodes(conn, &n, &current);

    if (addresses == NULL)
        return NULL;
    if (current >= POOL_NODES_MAX) {
        addresses[0] = addresses[current];
        current = 0;
    }
    pool->n_nodes = n < POOL_NODES_MAX ? n : POOL_NODES_MAX;
    pool->nodes = calloc(pool->n_nodes, sizeof *pool->nodes);
    for (size_t i = 0; pool->nodes != NULL && i < pool->n_nodes; i++)
        pool->nodes[i].address = addresses[i];
    free(addresses);
    return pool->nodes != NULL ? &pool->nodes[current] : NULL;
}

static enum mrd_status start(struct mrd_pool *pool, const char *where, struct mrd_error *err)
{
    struct mrd_conn *conn;
    struct pool_conn *first;
    struct pool_node *node;
    enum mrd_status st = mrd_connect(where, &conn, err);

    if (st != MRD_OK)
        return st;
    pool->nearest = conn->nearest;
    pool->where = strdup(conn->where);
    node = list_nodes(pool, conn);
    if (pool->where == NULL || node == NULL) {
        mrd_close(conn);
        return error_misuse(err, "out of memory");
    }
    st = pool_conn_new(pool, node, conn, &first, err);
    if (st == MRD_OK && !pool_nodes_start(pool, first))
        st = error_misuse(err, "could not start the pool's thread");
    return st;
}

enum mrd_status mrd_pool_open(const char *where, struct mrd_pool **out, struct mrd_error *err)
{
    struct mrd_pool *pool = calloc(1, sizeof *pool);
    struct mrd_error why = {.status = MRD_LOST};
    enum mrd_status st;

    if (pool == NULL)
        return pool_fail(err, MRD_MISUSE, "out of memory");
    pthread_mutex_init(&pool->mu, NULL);
    pool->conns_max = CONNECTIONS_DEFAULT;
    pool->wait_ms = WAIT_DEFAULT_MS;
    pool->idle_ms = IDLE_DEFAULT_MS;
    st = start(pool, where, &why);
    if (st == MRD_OK)
        *out = pool;
    else
        free_pool(pool);
    return report(st, &why, err);
}

void mrd_pool_close(struct mrd_pool *pool)
{
    if (pool == NULL)
        return;
    pool_nodes_stop(pool);
    free_pool(pool);
}

enum mrd_status mrd_pool_set(struct mrd_pool *pool, enum mrd_pool_option option, int64_t value)
{
    bool is_count = option == MRD_POOL_MAX_CONNECTIONS;
    int64_t *field = is_count                     ? &pool->conns_max
                     : option == MRD_POOL_WAIT_MS ? &pool->wait_ms
                     : option == MRD_POOL_IDLE_MS ? &pool->idle_ms
                                                  : NULL;

    if ((option == MRD_POOL_READ_BATCH || option == MRD_POOL_WRITE_BATCH) && value >= 1 &&
        value <= BATCH_MAX) {
        *(option == MRD_POOL_READ_BATCH ? &pool->read_batch : &pool->write_batch) = value;
        return MRD_OK;
    }
    if (field == NULL || value < (is_count ? 1 : 0) ||
        value > (is_count ? CONNECTIONS_MAX : INT32_MAX))
        return MRD_MISUSE;
    pthread_mutex_lock(&pool->mu);
    *field = value;
    pthread_mutex_unlock(&pool->mu);
    return MRD_OK;
}

int64_t mrd_pool_stat(struct mrd_pool *pool, enum mrd_pool_statistic stat)
{
    int64_t sum = 0;

    if (stat == MRD_POOL_BATCHED)
        return pool->n_batched;
    if (stat != MRD_POOL_NODES && stat != MRD_POOL_CONNECTIONS)
        return stat == MRD_POOL_HINTS ? pool->n_hints : -1;
    pthread_mutex_lock(&pool->mu);
    for (size_t i = 0; i < pool->n_nodes; i++)
        sum += stat == MRD_POOL_NODES ? pool->nodes[i].up : pool->nodes[i].n_conns;
    pthread_mutex_unlock(&pool->mu);
    return sum;
}

/* Statements. */

static struct mrd_pool_stmt *find_stmt_locked(const struct mrd_pool *pool, const char *sql)
{
    for (size_t i = 0; i < pool->n_stmts; i++)
        if (strcmp(pool->stmts[i]->sql, sql) == 0)
            return pool->stmts[i];
    return NULL;
}

static enum mrd_status add_stmt_locked(struct mrd_pool *pool, const char *sql,
                                       struct mrd_pool_stmt **out, struct mrd_error *err)
{
    struct mrd_pool_stmt *s = find_stmt_locked(pool, sql);

    if (s == NULL) {
        if (pool->n_stmts == MRD_POOL_STATEMENTS_MAX)
            return pool_fail(err, MRD_MISUSE, "the pool has too many statements");
        s = calloc(1, sizeof *s);
        if (s == NULL || (s->sql = strdup(sql)) == NULL) {
            free(s);
            return pool_fail(err, MRD_MISUSE, "out of memory");
        }
        s->pool = pool;
        s->index = pool->n_stmts;
        pthread_mutex_init(&s->mu, NULL);
        pool->stmts[pool->n_stmts++] = s;
    }
    *out = s;
    return MRD_OK;
}

/* Has a server parse the text, so that its errors show now. */
static enum mrd_status check_text(struct mrd_pool *pool, const char *sql, struct mrd_error *err)
{
    enum mrd_status st = MRD_LOST;

    for (int i = 0; st == MRD_LOST && i <= RESENDS_MAX; i++) {
        struct mrd_conn *c;

        st = mrd_pool_acquire(pool, NULL, NULL, 0, &c, err);
        if (st != MRD_OK)
            break;
        st = PQsendPrepare(c->pg, "", sql, 0, NULL) == 1 ? rows_drain(c, NULL)
                                                         : conn_failed(c, NULL);
        (void)report(st, &c->error, err);
        mrd_pool_release(c);
    }
    return st;
}

enum mrd_status mrd_pool_prepare(struct mrd_pool *pool, const char *sql, struct mrd_pool_stmt **out,
                                 struct mrd_error *err)
{
    struct mrd_error why;
    bool is_known;
    enum mrd_status st;

    pthread_mutex_lock(&pool->mu);
    is_known = find_stmt_locked(pool, sql) != NULL;
    pthread_mutex_unlock(&pool->mu);
    if (!is_known && (st = check_text(pool, sql, &why)) != MRD_OK)
        return report(st, &why, err);
    pthread_mutex_lock(&pool->mu);
    st = add_stmt_locked(pool, sql, out, err);
    pthread_mutex_unlock(&pool->mu);
    return st;
}

struct key_route pool_stmt_route(struct mrd_pool_stmt *s, const struct mrd_value *values, size_t n)
{
    struct key_route route;

    pthread_mutex_lock(&s->mu);
    route = route_map_find(&s->routes, values, n);
    if (route.leader == 0)
        route = route_map_find(&s->former_routes, values, n);
    pthread_mutex_unlock(&s->mu);
    return route;
}

void pool_learn(struct mrd_pool *pool, const char *text)
{
    struct mrd_pool_stmt *s;
    struct route_hint hint;

    pool->n_hints++;
    if (!route_hint_parse(text, &hint))
        return;
    pthread_mutex_lock(&pool->mu);
    s = hint.statement <= pool->n_stmts ? pool->stmts[hint.statement - 1] : NULL;
    pthread_mutex_unlock(&pool->mu);
    if (s == NULL)
        return;
    pthread_mutex_lock(&s->mu);
    if (!route_map_fits(&s->routes, &hint)) {
        struct route_map other = s->former_routes;

        s->former_routes = s->routes;
        s->routes = other;
    }
    route_map_learn(&s->routes, &hint);
    pthread_mutex_unlock(&s->mu);
}

/* Running them. */

enum mrd_status mrd_pool_acquire(struct mrd_pool *pool, struct mrd_pool_stmt *route,
                                 const struct mrd_value *values, size_t n, struct mrd_conn **out,
                                 struct mrd_error *err)
{
    struct pool_conn *pc;
    struct mrd_error why;
    enum mrd_status st =
        pool_take(pool, route != NULL ? pool_stmt_route(route, values, n).leader : 0, &pc, &why);

    if (st == MRD_OK)
        *out = pc->conn;
    return report(st, &why, err);
}

void mrd_pool_release(struct mrd_conn *c)
{
    if (c == NULL || c->pooled == NULL)
        return;
    mrd_rows_close(c->open);
    c->between_statements(c);
    mrd_on_notice(c, NULL, NULL);
    c->after_ns = c->settled_ns = 0;
    c->trace[0] = '\0';
    pool_return(c->pooled, pool_conn_verdict(c->pooled));
}

enum mrd_status mrd_pool_query(struct mrd_pool_stmt *s, const struct mrd_value *values, size_t n,
                               struct mrd_rows **out, struct mrd_error *err)
{
    struct mrd_error why;
    bool again = true;
    enum mrd_status st = MRD_LOST;

    for (int i = 0; again && i <= RESENDS_MAX; i++)
        st = pool_run_once(s, values, n, out, &again, &why);
    return report(st, &why, err);
}

enum mrd_status mrd_pool_run(struct mrd_pool_stmt *s, const struct mrd_value *values, size_t n,
                             int64_t *affected, struct mrd_error *err)
{
    struct mrd_rows *rows = NULL;
    enum mrd_status st = mrd_pool_query(s, values, n, &rows, err);

    if (st == MRD_OK && affected != NULL)
        *affected = mrd_affected(rows);
    mrd_rows_close(rows);
    return st;
}
