/* mrd_cache_*(): query results in the client's memory, under read leases. */
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#include "cache_int.h"
#include "stored_rows.h"

enum {
    DEFAULT_BYTES = 64 << 20,
    DEFAULT_RESULT_BYTES = 256 << 10,
    DEFAULT_CONNECTIONS = 8,
    RESULT_BYTES_MAX = 1 << 30,
    CONNECTIONS_MAX = 1024,
    TRIES = 4,               /* of a miss whose connection is lost */
    CLOCK_JUMP_NS = 1000000, /* less may be the time between the readings of the two clocks */
    KEY_STACK_BYTES = 512
};

static int64_t read_clock(clockid_t clock)
{
    struct timespec now = {0};

    (void)clock_gettime(clock, &now); /* cannot fail for these clocks */
    return now.tv_sec * (int64_t)1000000000 + now.tv_nsec;
}

/* RL1: CLOCK_BOOTTIME, advanced by every forward jump of the wall clock. Some hypervisors stop the
 * first while a machine is paused, and then set the second. */
int64_t cache_now_locked(struct mrd_cache *cache)
{
    int64_t boot = read_clock(CLOCK_BOOTTIME), offset = read_clock(CLOCK_REALTIME) - boot;

    if (offset - cache->clock_offset > CLOCK_JUMP_NS)
        cache->clock_lead += offset - cache->clock_offset;
    if (llabs(offset - cache->clock_offset) > CLOCK_JUMP_NS)
        cache->clock_offset = offset;
    return boot + cache->clock_lead;
}

/* Life. */

static void release_result(void *result)
{
    stored_rows_unref(result);
}

/* A child process has the entries, but not the thread that drops them when they are revoked. */
static bool *map_process_flag(void)
{
    bool *flag =
        mmap(NULL, sizeof *flag, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    if (flag == MAP_FAILED)
        return NULL;
    (void)madvise(flag, sizeof *flag,
                  MADV_WIPEONFORK); /* before Linux 4.14 misuse goes unnoticed */
    *flag = true;
    return flag;
}

static void free_cache(struct mrd_cache *cache)
{
    cache_table_free(cache->table);
    if (cache->wake_fd >= 0)
        close(cache->wake_fd);
    if (cache->in_own_process != NULL)
        munmap(cache->in_own_process, sizeof *cache->in_own_process);
    pthread_cond_destroy(&cache->conn_returned);
    pthread_mutex_destroy(&cache->mu);
    free(cache->where);
    free(cache);
}

enum mrd_status mrd_cache_open(const char *where, struct mrd_cache **out, struct mrd_error *err)
{
    const struct cache_table_options options = {.bytes_max = DEFAULT_BYTES,
                                                .release = release_result};
    struct mrd_cache *cache = calloc(1, sizeof *cache);
    struct mrd_error ignored;
    enum mrd_status st;

    if (err == NULL)
        err = &ignored;
    if (cache == NULL)
        return error_misuse(err, "out of memory");
    pthread_mutex_init(&cache->mu, NULL);
    pthread_cond_init(&cache->conn_returned, NULL);
    cache->where = strdup(where == NULL ? "" : where);
    cache->in_own_process = map_process_flag();
    cache->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    cache->table = cache_table_new(&options);
    cache->clock_offset = read_clock(CLOCK_REALTIME) - read_clock(CLOCK_BOOTTIME);
    cache->result_bytes_max = DEFAULT_RESULT_BYTES;
    cache->conns_max = DEFAULT_CONNECTIONS;
    cache->next_lease_id = 1;
    if (cache->where == NULL || cache->in_own_process == NULL || cache->table == NULL)
        st = error_misuse(err, "out of memory");
    else if (cache->wake_fd < 0)
        st = error_misuse(err, "out of file descriptors");
    else if (getentropy(cache->id, sizeof cache->id) != 0)
        st = error_misuse(err, "could not get random bytes for the cache's id");
    else
        st = cache_listener_start(cache, err);
    if (st == MRD_OK)
        *out = cache;
    else
        free_cache(cache);
    return st;
}

void mrd_cache_close(struct mrd_cache *cache)
{
    if (cache == NULL || !*cache->in_own_process) /* the connections are the parent's */
        return;
    cache_listener_stop(cache);
    cache_conn_close_idle(cache);
    free_cache(cache);
}

enum mrd_status mrd_cache_set(struct mrd_cache *cache, enum mrd_cache_option option, int64_t value)
{
    enum mrd_status st = MRD_OK;

    if (!*cache->in_own_process || value < 0)
        return MRD_MISUSE;
    pthread_mutex_lock(&cache->mu);
    if (option == MRD_CACHE_MAX_BYTES)
        cache_table_limit(cache->table, (size_t)value);
    else if (option == MRD_CACHE_MAX_RESULT_BYTES && value <= RESULT_BYTES_MAX)
        cache->result_bytes_max = (size_t)value;
    else if (option == MRD_CACHE_MAX_CONNECTIONS && value > 0 && value <= CONNECTIONS_MAX)
        cache->conns_max = value;
    else
        st = MRD_MISUSE;
    pthread_cond_broadcast(&cache->conn_returned);
    cache_listener_notify_locked(cache);
    pthread_mutex_unlock(&cache->mu);
    return st;
}

int64_t mrd_cache_stat(struct mrd_cache *cache, enum mrd_cache_statistic stat)
{
    struct cache_counts counts;

    if (!*cache->in_own_process)
        return -1;
    pthread_mutex_lock(&cache->mu);
    counts = *cache_table_counts(cache->table);
    pthread_mutex_unlock(&cache->mu);
    switch (stat) {
    case MRD_CACHE_HITS:
        return counts.hits;
    case MRD_CACHE_MISSES:
        return counts.misses;
    case MRD_CACHE_REVOCATIONS:
        return counts.revocations;
    case MRD_CACHE_EVICTIONS:
        return counts.evictions;
    case MRD_CACHE_ENTRIES:
        return counts.entries;
    case MRD_CACHE_BYTES:
        return counts.bytes;
    }
    return -1;
}

/* Keys: the text with its zero, then each value's type and bytes. */

struct key_writer {
    unsigned char *at; /* NULL: it only measures */
    size_t len;
};

static void put(struct key_writer *w, const void *bytes, size_t len)
{
    if (w->at != NULL && len > 0)
        memcpy(w->at + w->len, bytes, len);
    w->len += len;
}

static void put_value(struct key_writer *w, const struct mrd_value *v)
{
    bool is_text = v->type == MRD_TEXT || v->type == MRD_NUMERIC;
    unsigned char type = is_text && v->as.s.ptr == NULL ? MRD_NULL : (unsigned char)v->type;

    put(w, &type, 1);
    if (type == MRD_BOOL) {
        put(w, &v->as.b, sizeof v->as.b);
    } else if (type == MRD_BYTES) {
        put(w, &v->as.s.len, sizeof v->as.s.len);
        put(w, v->as.s.ptr, v->as.s.len);
    } else if (type != MRD_NULL && is_text) {
        put(w, v->as.s.ptr, strlen(v->as.s.ptr) + 1); /* as it is sent, whatever its `len` */
    } else if (type != MRD_NULL) {
        put(w, &v->as.i, sizeof v->as.i);
    }
}

static size_t write_key(const struct cache_query *q, unsigned char *out)
{
    struct key_writer w = {out, 0};

    put(&w, q->sql, strlen(q->sql) + 1);
    for (size_t i = 0; i < q->n_values; i++)
        put_value(&w, &q->values[i]);
    return w.len;
}

/* Misses. */

void mrd_cache_cancel(struct mrd_cache *cache)
{
    if (!*cache->in_own_process)
        return;
    pthread_mutex_lock(&cache->mu);
    cache->n_cancels++;
    pthread_cond_broadcast(&cache->conn_returned);
    pthread_mutex_unlock(&cache->mu);
}

enum mrd_status cache_cancelled(struct mrd_error *err)
{
    *err = (struct mrd_error){.status = MRD_ERROR,
                              .sqlstate = "57014",
                              .message = "canceling statement due to user request"};
    return err->status;
}

struct miss {
    struct mrd_cache *cache;
    struct cache_query query;
    struct cache_key key;
    bool wants_lease;
    struct cancel_token cancel;
    /* The result, in one of two forms. */
    struct stored_rows *stored;
    PGresult *res;
};

/* Returns the limit of a result's size. */
static size_t begin_fill(struct mrd_cache *cache, struct cache_conn *c)
{
    size_t bytes_max;

    pthread_mutex_lock(&cache->mu);
    cache_table_begin(cache->table, &c->fill, cache_now_locked(cache));
    bytes_max = cache->result_bytes_max;
    pthread_mutex_unlock(&cache->mu);
    return bytes_max;
}

static void lease_catalog(struct mrd_cache *cache, struct cache_conn *c)
{
    const struct cache_query q = {.sql = "SELECT meridian.cache_lease_catalog()"};
    const char *grants = NULL;
    PGresult *res = NULL;

    (void)begin_fill(cache, c);
    if (cache_conn_query(c, &q, false, &res) == MRD_OK)
        grants = PQgetvalue(res, 0, 0);
    pthread_mutex_lock(&cache->mu);
    cache_table_finish_catalog(cache->table, &c->fill, grants, cache_now_locked(cache));
    cache_listener_notify_locked(cache);
    pthread_mutex_unlock(&cache->mu);
    PQclear(res);
}

static enum mrd_status fill(struct miss *m, struct cache_conn *c)
{
    struct mrd_cache *cache = m->cache;
    size_t bytes_max = begin_fill(cache, c);
    enum mrd_status st = cache_conn_query(c, &m->query, true, &m->res);
    /* The parameter may still be that of an earlier statement, whose id is out of range by now. */
    struct cache_answer answer = {mrd_parameter(c->conn, CACHE_GRANTS_PARAMETER), m->key, NULL, 0};
    bool kept, needs_catalog;
    int64_t now;

    if (st == MRD_OK && (m->stored = stored_rows_new(m->res, bytes_max)) != NULL) {
        answer.result = stored_rows_ref(m->stored);
        answer.result_bytes = m->stored->bytes;
        PQclear(m->res);
        m->res = NULL;
    }
    pthread_mutex_lock(&cache->mu);
    now = cache_now_locked(cache);
    kept = cache_table_finish(cache->table, &c->fill, &answer, now);
    needs_catalog = kept && !cache_table_has_catalog(cache->table, now);
    cache_listener_notify_locked(cache);
    pthread_mutex_unlock(&cache->mu);
    if (!kept)
        stored_rows_unref(answer.result);
    if (needs_catalog)
        lease_catalog(cache, c);
    return st;
}

static enum mrd_status run_on(struct miss *m, struct cache_conn *c)
{
    c->conn->error.sqlstate[0] = '\0';
    if (m->wants_lease && cache_conn_attach(m->cache, c))
        return fill(m, c);
    if (cache_conn_is_cut_off(c))
        return c->conn->error.status;
    return cache_conn_query(c, &m->query, false, &m->res);
}

/* A tablet without a quorum fails on every node, and slowly, so one other node is enough. */
static enum mrd_status run_miss(struct miss *m, struct mrd_error *err)
{
    enum mrd_status st = MRD_LOST;
    bool tries_again = true;
    int n_left_nodes = 0;

    for (int i = 0; i < TRIES && tries_again; i++) {
        struct cache_conn *c;

        st = cache_conn_take(m->cache, m->cancel, &c, err);
        if (st != MRD_OK)
            break;
        st = run_on(m, c);
        tries_again = st == MRD_LOST;
        if (c->is_frozen)                        /* also after the query itself has succeeded */
            (void)cache_leave_node(m->cache, c); /* an only node is simply tried again */
        else if (st == MRD_RETRY && cache_conn_is_cut_off(c) && cache_leave_node(m->cache, c))
            tries_again = ++n_left_nodes == 1;
        if (st != MRD_OK)
            *err = c->conn->error;
        cache_conn_return(m->cache, c);
        if (st == MRD_LOST) /* the other connections probably go to the same node */
            cache_conn_close_idle(m->cache);
    }
    return st == MRD_LOST && is_cancelled(m->cancel) ? cache_cancelled(err) : st;
}

enum mrd_status mrd_cache_query(struct mrd_cache *cache, const char *sql,
                                const struct mrd_value *values, size_t n, struct mrd_rows **out,
                                struct mrd_error *err)
{
    struct miss m = {
        .cache = cache, .query = {sql, values, n}, .cancel = {&cache->n_cancels, cache->n_cancels}};
    unsigned char on_stack[KEY_STACK_BYTES], *key = on_stack;
    struct mrd_error ignored, why; /* a try that fails may be followed by one that succeeds */
    struct mrd_rows *rows;
    enum mrd_status st = MRD_OK;

    if (err == NULL)
        err = &ignored;
    if (!*cache->in_own_process)
        return error_misuse(err, "a cache cannot be used in a child process; open another one");
    m.key.len = write_key(&m.query, NULL);
    if (m.key.len > sizeof on_stack && (key = malloc(m.key.len)) == NULL)
        return error_misuse(err, "out of memory");
    m.key = (struct cache_key){key, write_key(&m.query, key)};
    pthread_mutex_lock(&cache->mu);
    m.stored = cache_table_get(cache->table, m.key, cache_now_locked(cache), &m.wants_lease);
    if (m.stored != NULL)
        stored_rows_ref(m.stored);
    pthread_mutex_unlock(&cache->mu);
    if (m.stored == NULL)
        st = run_miss(&m, &why);
    if (key != on_stack)
        free(key);
    if (st != MRD_OK) {
        *err = why;
        return st;
    }
    rows = rows_detached(m.stored, m.res);
    if (rows == NULL)
        return error_misuse(err, "out of memory");
    *out = rows;
    return MRD_OK;
}
