#include "sql/session/session_cache.h"

#include "base/check.h"
#include "base/clock.h"
#include "sql/catalog/cache_stamps.h"
#include "sql/session/session_outbox.h"
#include "txn/admin/distance.h"
#include "txn/cache/cache_gateway.h"

/* The result waits for the stamps, so a catalog tablet without a leader must not delay it long. */
enum { STAMPS_PATIENCE_MS = 200, STAMPS_PATIENCE_ROUND_TRIPS = 6 };

struct session_cache {
    /* A listening session. */
    struct cache_listener listener;
    struct outbox *outbox; /* a reference; NULL: it does not listen */
    /* An attached session. */
    struct lease_request next; /* the next request, but for its duration */
    uint64_t end_id;           /* of the lease ids that it may use */
    tstamp leased_catalog;     /* the version of its last leased result; 0: none */
    tstamp stamp;              /* of its database at that version; 0: it has none */
    struct buf grants;         /* not reported yet */
};

static enum status refuse(struct err *err, const char *what)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "client cache: %s", what);
    return err_hint(err, "This function is for libmeridian. Applications use mrd_cache_query().");
}

static enum status take_id(struct session *s, const struct datum *id, struct cache_id *out,
                           struct err *err)
{
    if (id->s.len != sizeof out->bytes)
        return refuse(err, "a cache id must have 16 bytes");
    memcpy(out->bytes, id->s.ptr, id->s.len);
    if (s->cache == NULL)
        s->cache = xcalloc(1, sizeof *s->cache);
    return ST_OK;
}

static bool is_node(const struct datum *node)
{
    return node->i > 0 && node->i <= UINT32_MAX;
}

/* Listening. */

/* A client that does not read loses messages, and so its leases expire. */
static void post(void *outbox, struct bytes message)
{
    if (!outbox_is_full(outbox))
        outbox_post(outbox, &(struct notification){0, CACHE_CHANNEL, message});
}

static enum status start_listening(struct session *s, const struct datum *id, struct datum *out,
                                   struct err *err)
{
    struct outbox *outbox;
    struct cache_id cache = {0};
    enum status st;

    TRY(take_id(s, id, &cache, err));
    if (s->cache->outbox != NULL)
        return refuse(err, "the session already listens");
    TRY(session_outbox(s, &outbox, err));
    s->cache->outbox = outbox_ref(outbox);
    s->cache->listener = (struct cache_listener){.cache = cache, .deliver = post, .arg = outbox};
    *out = (struct datum){.type = TYPE_INT8,
                          .i = cache_listen(s->db->opts.space, &s->cache->listener)};
out:
    return st;
}

static enum status send_message(struct session *s, const struct datum *args, struct err *err)
{
    if (s->cache == NULL || s->cache->outbox == NULL)
        return refuse(err, "the session does not listen");
    if (!is_node(&args[0]) || args[1].s.len > CACHE_MESSAGE_MAX)
        return refuse(err, "the node id is out of range, or the message is too long");
    cache_send(s->db->opts.space, &s->cache->listener.cache, (node_id)args[0].i, args[1].s);
    return ST_OK;
}

bool session_cache_is_message(const struct session *s, const char *text)
{
    return s->cache != NULL && s->cache->outbox != NULL && text != NULL &&
           strcmp(text, CACHE_SEND_STATEMENT) == 0;
}

/* Leases. */

static enum status attach(struct session *s, const struct datum *args, struct err *err)
{
    struct lease_request first = {.id = (uint64_t)args[1].i, .gateway = (node_id)args[2].i};
    enum status st;

    if (args[1].i <= 0 || args[1].i > INT64_MAX - CACHE_LEASE_IDS || !is_node(&args[2]))
        return refuse(err, "the lease id or the node id is out of range");
    TRY(take_id(s, &args[0], &first.cache, err));
    s->cache->next = first;
    s->cache->end_id = first.id + CACHE_LEASE_IDS;
out:
    return st;
}

static bool has_ids(const struct session_cache *c)
{
    return c->next.id < c->end_id;
}

static struct lease_request next_request(struct session_cache *c, int64_t duration_ns)
{
    struct lease_request r = c->next;

    ASSERT(has_ids(c));
    c->next.id++;
    r.duration_ns = duration_ns;
    return r;
}

/* Reads the stamps as they are now. With `r`, it also requests leases on them. */
static enum status read_stamps(struct session *s, const struct lease_request *r,
                               struct buf *out_grants, tstamp *out_ts)
{
    struct txn_space *space = s->db->opts.space;
    const struct txn_options opts = {.mode = TXN_READ_ONLY,
                                     .deadline_mono_ns =
                                         mono_now() + STAMPS_PATIENCE_MS * (int64_t)NS_PER_MS +
                                         STAMPS_PATIENCE_ROUND_TRIPS * txn_farthest_rtt_ns(space),
                                     .cancel = &s->cancel};
    struct txn *t = NULL;
    struct err why, *err = &why;
    enum status st;

    TRY(txn_begin(space, &opts, &t, err));
    if (r != NULL)
        txn_record_reads(t);
    TRY(cache_stamps_read(t, s->database, out_ts, err));
    if (r != NULL && *out_ts != 0)
        txn_lease_reads(t, r, *out_ts, out_grants);
out:
    txn_free(t);
    return st;
}

/* Only a session that has read a cacheable table gets it, because it delays schema changes. */
static struct datum lease_catalog(struct session *s, struct arena *mem)
{
    struct session_cache *c = s->cache;
    struct datum out = {.type = TYPE_TEXT, .s = bytes_str("")};
    struct buf grant = {0};
    struct lease_request r;
    tstamp stamp;

    if (c == NULL || c->leased_catalog == 0 || !has_ids(c))
        return out;
    r = next_request(c, CACHE_CATALOG_LEASE_MS * (int64_t)NS_PER_MS);
    if (c->stamp == 0)
        txn_lease_catalog(s->db->opts.space, &r, c->leased_catalog, &grant);
    else if (read_stamps(s, &r, &grant, &stamp) != ST_OK)
        return out;
    out.s = arena_copy(mem, buf_bytes(&grant));
    buf_fini(&grant);
    return out;
}

enum status session_cache_call(void *session, const struct func_cache_call *call, struct arena *mem,
                               struct datum *out, struct err *err)
{
    struct datum result = {.type = TYPE_BOOL, .b = true};
    enum status st = ST_OK;

    switch (call->kind) {
    case FUNC_CACHE_LISTEN:
        st = start_listening(session, &call->args[0], &result, err);
        break;
    case FUNC_CACHE_SEND:
        st = send_message(session, call->args, err);
        break;
    case FUNC_CACHE_ATTACH:
        st = attach(session, call->args, err);
        break;
    case FUNC_CACHE_CATALOG:
        result = lease_catalog(session, mem);
        break;
    }
    if (st == ST_OK)
        *out = result;
    return st;
}

static bool has_marker(const char *text)
{
    size_t len = text == NULL ? 0 : strlen(text), n = strlen(CACHE_LEASE_MARKER);

    return len >= n && strcmp(text + len - n, CACHE_LEASE_MARKER) == 0;
}

/* A hit would bypass the audit log, and a literal such as 'today' has another value tomorrow. */
void session_cache_planned(struct session *s, struct prepared *p, const struct bind_inputs *inputs)
{
    bool eligible = has_marker(p->text) && p->audited == NULL && !s->clock_read;

    p->cache_lease_ns = eligible ? bind_inputs_cache_lease_ns(inputs, &p->bound) : 0;
}

/* RL7: tables, privileges and names must all be those of one committed catalog version. */
static bool uses_one_catalog(const struct session *s, const struct prepared *p)
{
    return s->local == NULL && p->catalog->version == s->lease.from &&
           s->who.by->version == s->lease.from && !cluster_mode_is_loading(s->cluster_mode);
}

bool session_cache_begin(struct session *s, const struct prepared *p)
{
    if (p->cache_lease_ns == 0 || !has_ids(s->cache) || s->mode != TXN_READ_ONLY || s->as_of != 0 ||
        !uses_one_catalog(s, p))
        return false;
    txn_record_reads(s->txn);
    return true;
}

void session_cache_lease(struct session *s, const struct prepared *p)
{
    struct session_cache *c = s->cache;
    struct lease_request r;

    if (s->clock_read) /* by a parameter, or by a cast of a row's value */
        return;
    if (c->leased_catalog != s->lease.from) {
        tstamp stamp;

        /* RL7: a stamp above the statement's version stands for a change that it has not seen. */
        if (read_stamps(s, NULL, NULL, &stamp) != ST_OK || stamp > s->lease.from)
            return;
        c->leased_catalog = s->lease.from;
        c->stamp = stamp;
    }
    r = next_request(c, p->cache_lease_ns);
    buf_reset(&c->grants);
    txn_lease_reads(s->txn, &r, c->stamp != 0 ? c->stamp : c->leased_catalog, &c->grants);
}

void session_cache_report(struct session *s, const struct sql_sink *sink)
{
    struct session_cache *c = s->cache;

    if (c->grants.len == 0)
        return;
    buf_put_u8(&c->grants, '\0');
    sink->parameter(sink->arg, CACHE_GRANTS_PARAMETER, (const char *)c->grants.ptr);
    buf_reset(&c->grants);
}

void session_cache_close(struct session *s)
{
    struct session_cache *c = s->cache;

    if (c == NULL)
        return;
    if (c->outbox != NULL)
        cache_unlisten(s->db->opts.space, &c->listener);
    outbox_unref(c->outbox);
    buf_fini(&c->grants);
    free(c);
    s->cache = NULL;
}
