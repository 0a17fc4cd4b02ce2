/* The connections on which a cache runs its misses. They are read-only and have no other session
 * state, so any of them gives the same result, and a statement can be repeated on another one. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cache_int.h"

enum {
    RUNS_TO_PREPARE = 2, /* in a free slot */
    RUNS_TO_REPLACE = 8, /* in a row, in a slot that has another statement */
    NAME_BYTES = 32
};

static const char *reported(const struct cache_conn *c, const char *name)
{
    const char *value = mrd_parameter(c->conn, name);

    return value == NULL ? "" : value;
}

static void close_conn(struct cache_conn *c)
{
    if (c == NULL)
        return;
    for (size_t i = 0; i < CACHE_STATEMENTS; i++)
        free(c->statements[i].text);
    mrd_close(c->conn);
    free(c->settings);
    free(c);
}

enum mrd_status cache_connect(struct mrd_cache *cache, struct mrd_conn **out, uint64_t *out_n_moves,
                              struct mrd_error *err)
{
    struct node_address avoided;

    pthread_mutex_lock(&cache->mu);
    avoided = cache->avoided;
    *out_n_moves = cache->n_moves;
    pthread_mutex_unlock(&cache->mu);
    return conn_open(cache->where, &avoided, out, err);
}

bool cache_conn_is_cut_off(const struct cache_conn *c)
{
    return c->is_frozen || strcmp(c->conn->error.sqlstate, "57P03") == 0;
}

bool cache_leave_node(struct mrd_cache *cache, const struct cache_conn *c)
{
    if (!conn_names_other_nodes(c->conn))
        return false;
    pthread_mutex_lock(&cache->mu);
    if (c->n_moves == cache->n_moves) { /* or else a concurrent miss has moved it */
        node_address_of(c->conn, &cache->avoided);
        cache->n_moves++;
    }
    pthread_mutex_unlock(&cache->mu);
    cache_listener_wake(cache);
    cache_conn_close_idle(cache);
    return true;
}

/* Takes what one of the PQsend functions has returned. */
static PGresult *answer(struct cache_conn *c, int is_sent)
{
    return is_sent ? conn_await_answer(c->conn, c->cancel, &c->is_frozen) : NULL;
}

static enum mrd_status take_error(struct cache_conn *c, const PGresult *res)
{
    struct mrd_error *e = &c->conn->error;

    if (!c->is_frozen)
        return conn_failed(c->conn, res);
    *e = (struct mrd_error){
        .status = MRD_LOST, .sqlstate = "08006", .message = "the server has stopped answering"};
    return e->status;
}

static enum mrd_status make_read_only(struct cache_conn *c)
{
    PGresult *res = answer(c, PQsendQuery(c->conn->pg, "SET default_transaction_read_only = on"));
    enum mrd_status st = PQresultStatus(res) == PGRES_COMMAND_OK ? MRD_OK : take_error(c, res);

    PQclear(res);
    return st;
}

static enum mrd_status open_conn(struct mrd_cache *cache, struct cancel_token cancel,
                                 struct cache_conn **out, struct mrd_error *err)
{
    struct cache_conn *c = calloc(1, sizeof *c);
    enum mrd_status st;

    if (c == NULL)
        return error_misuse(err, "out of memory");
    c->cancel = cancel;
    st = cache_connect(cache, &c->conn, &c->n_moves, err);
    if (st == MRD_OK) {
        c->conn->session.is_shared = true;
        st = make_read_only(c);
    }
    if (st == MRD_OK && (c->settings = strdup(reported(c, "meridian_session_settings"))) == NULL)
        st = conn_misuse(c->conn, "out of memory");
    if (st == MRD_OK) {
        *out = c;
        return MRD_OK;
    }
    if (c->conn != NULL)
        *err = c->conn->error;
    if (c->conn != NULL && cache_conn_is_cut_off(c))
        (void)cache_leave_node(cache, c); /* for the next miss */
    close_conn(c);
    return st;
}

static void forget_conns(struct mrd_cache *cache, int64_t n)
{
    pthread_mutex_lock(&cache->mu);
    cache->n_conns -= n;
    pthread_cond_broadcast(&cache->conn_returned);
    pthread_mutex_unlock(&cache->mu);
}

enum mrd_status cache_conn_take(struct mrd_cache *cache, struct cancel_token cancel,
                                struct cache_conn **out, struct mrd_error *err)
{
    enum mrd_status st;

    pthread_mutex_lock(&cache->mu);
    while (cache->idle == NULL && cache->n_conns >= cache->conns_max && !is_cancelled(cancel))
        pthread_cond_wait(&cache->conn_returned, &cache->mu);
    if (is_cancelled(cancel)) {
        pthread_mutex_unlock(&cache->mu);
        return cache_cancelled(err);
    }
    *out = cache->idle;
    if (*out != NULL)
        cache->idle = (*out)->next;
    else
        cache->n_conns++;
    pthread_mutex_unlock(&cache->mu);
    if (*out != NULL) {
        (*out)->cancel = cancel;
        return MRD_OK;
    }
    st = open_conn(cache, cancel, out, err);
    if (st != MRD_OK)
        forget_conns(cache, 1);
    return st;
}

void cache_conn_return(struct mrd_cache *cache, struct cache_conn *c)
{
    bool stays;

    pthread_mutex_lock(&cache->mu);
    stays = !c->spoiled && c->n_moves == cache->n_moves && cache->n_conns <= cache->conns_max;
    if (stays) {
        c->next = cache->idle;
        cache->idle = c;
    } else {
        cache->n_conns--;
    }
    pthread_cond_signal(&cache->conn_returned);
    pthread_mutex_unlock(&cache->mu);
    if (!stays)
        close_conn(c);
}

void cache_conn_close_idle(struct mrd_cache *cache)
{
    struct cache_conn *idle;
    int64_t n = 0;

    pthread_mutex_lock(&cache->mu);
    idle = cache->idle;
    cache->idle = NULL;
    pthread_mutex_unlock(&cache->mu);
    for (struct cache_conn *next; idle != NULL; idle = next, n++) {
        next = idle->next;
        close_conn(idle);
    }
    forget_conns(cache, n);
}

/* Statements. */

/* FNV-1a */
static uint64_t hash_of(const char *text, size_t len)
{
    uint64_t hash = 0xcbf29ce484222325U;

    for (size_t i = 0; i < len; i++)
        hash = (hash ^ (unsigned char)text[i]) * 0x100000001b3U;
    return hash ^ (hash >> 32);
}

static void name_of(const struct cache_statement *s, char out[NAME_BYTES])
{
    (void)snprintf(out, NAME_BYTES, "mrd_cache_%" PRIu64, s->name);
}

static void deallocate(struct cache_conn *c, struct cache_statement *s)
{
    char name[NAME_BYTES], sql[2 * NAME_BYTES];

    if (s->text == NULL)
        return;
    name_of(s, name);
    (void)snprintf(sql, sizeof sql, "DEALLOCATE %s", name);
    /* If the connection is lost, the next statement says so. */
    PQclear(answer(c, PQsendQuery(c->conn->pg, sql)));
    free(s->text);
    s->text = NULL;
}

/* Returns the slot in which the statement is prepared. NULL if it has not run often enough to be
 * worth that, or cannot be prepared. */
static struct cache_statement *find_prepared(struct cache_conn *c, const char *text, size_t len,
                                             const struct params *p)
{
    uint64_t hash = hash_of(text, len);
    struct cache_statement *s = &c->statements[hash % CACHE_STATEMENTS];
    char name[NAME_BYTES];
    PGresult *res;

    if (s->text != NULL && s->len == len && memcmp(s->text, text, len) == 0) {
        s->rival_runs = 0;
        return s;
    }
    s->rival_runs = s->rival == hash ? s->rival_runs + 1 : 1;
    s->rival = hash;
    if (s->rival_runs < (s->text == NULL ? RUNS_TO_PREPARE : RUNS_TO_REPLACE))
        return NULL;
    deallocate(c, s);
    *s = (struct cache_statement){.text = malloc(len), .len = len, .name = ++c->conn->n_statements};
    if (s->text == NULL)
        return NULL;
    memcpy(s->text, text, len);
    name_of(s, name);
    res = answer(c, PQsendPrepare(c->conn->pg, name, text, (int)p->n, p->type));
    if (PQresultStatus(res) != PGRES_COMMAND_OK) {
        free(s->text);
        s->text = NULL;
    }
    PQclear(res);
    return s->text != NULL ? s : NULL;
}

/* A schema change can outdate the types of a prepared statement's columns or parameters. */
static bool may_be_outdated(const PGresult *res)
{
    const char *code = PQresultErrorField(res, PG_DIAG_SQLSTATE);

    return code != NULL && (strncmp(code, "0A", 2) == 0 || strncmp(code, "42", 2) == 0 ||
                            strncmp(code, "22", 2) == 0);
}

static PGresult *execute(struct cache_conn *c, const char *text, size_t len, const struct params *p)
{
    struct cache_statement *s = find_prepared(c, text, len, p);
    PGconn *pg = c->conn->pg;

    if (s != NULL) {
        char name[NAME_BYTES];
        PGresult *res;

        name_of(s, name);
        res =
            answer(c, PQsendQueryPrepared(pg, name, (int)p->n, p->value, p->length, p->format, 0));
        if (!may_be_outdated(res))
            return res;
        PQclear(res);
        deallocate(c, s);
    }
    return answer(
        c, PQsendQueryParams(pg, text, (int)p->n, p->type, p->value, p->length, p->format, 0));
}

static bool has_new_state(const struct cache_conn *c)
{
    return PQtransactionStatus(c->conn->pg) != PQTRANS_IDLE ||
           strcmp(reported(c, "meridian_session_settings"), c->settings) != 0 ||
           *reported(c, "meridian_session_objects") != '\0';
}

static enum mrd_status check_result(struct cache_conn *c, const PGresult *res)
{
    enum mrd_status st = MRD_OK;

    if (res == NULL || PQresultStatus(res) == PGRES_FATAL_ERROR)
        st = take_error(c, res);
    else if (PQresultStatus(res) != PGRES_TUPLES_OK || has_new_state(c))
        st = conn_misuse(c->conn, "a cache runs only queries that leave their session unchanged");
    c->spoiled |= st == MRD_LOST || st == MRD_MISUSE || c->conn->ended || has_new_state(c);
    return st;
}

enum mrd_status cache_conn_query(struct cache_conn *c, const struct cache_query *q, bool leased,
                                 PGresult **out)
{
    const char *marker = leased ? CACHE_LEASE_MARKER : "";
    size_t text_size = strlen(q->sql) + strlen(marker) + 1, types_size = q->n_values * sizeof(Oid);
    struct params p;
    PGresult *res;
    char *text;
    enum mrd_status st = params_init(&p, c->conn, q->values, q->n_values);

    if (st != MRD_OK)
        return st;
    text = malloc(text_size + types_size);
    if (text == NULL) {
        params_fini(&p);
        return conn_misuse(c->conn, "out of memory");
    }
    (void)snprintf(text, text_size, "%s%s", q->sql, marker);
    if (types_size > 0)
        memcpy(text + text_size, p.type, types_size);
    res = execute(c, text, text_size + types_size, &p);
    st = check_result(c, res);
    if (st == MRD_OK)
        *out = res;
    else
        PQclear(res);
    free(text);
    params_fini(&p);
    return st;
}

/* Leases. */

bool cache_conn_attach(struct mrd_cache *cache, struct cache_conn *c)
{
    uint64_t gateway, first_id;
    struct mrd_value values[3];
    PGresult *res = NULL;
    bool attached;

    pthread_mutex_lock(&cache->mu);
    gateway = cache->gateway;
    attached = gateway == c->gateway && c->fill.end_id - c->fill.first_id > CACHE_LEASE_IDS / 2;
    first_id = cache->next_lease_id;
    if (gateway != 0 && !attached)
        cache->next_lease_id += CACHE_LEASE_IDS;
    pthread_mutex_unlock(&cache->mu);
    if (gateway == 0 || attached)
        return gateway != 0;
    values[0] = mrd_bytes(cache->id, sizeof cache->id);
    values[1] = mrd_int64((int64_t)first_id);
    values[2] = mrd_int64((int64_t)gateway);
    attached = cache_conn_query(
                   c, &(struct cache_query){"SELECT meridian.cache_attach($1, $2, $3)", values, 3},
                   false, &res) == MRD_OK;
    PQclear(res);
    c->gateway = attached ? gateway : 0;
    c->fill = (struct cache_fill){.first_id = first_id, .end_id = first_id + CACHE_LEASE_IDS};
    return attached;
}
