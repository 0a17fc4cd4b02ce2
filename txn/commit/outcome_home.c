#include "txn/commit/outcome_home.h"

#include "base/check.h"
#include "base/mutant.h"
#include "txn/admin/version.h"
#include "txn/commit/commit_retry.h"
#include "txn/gateway/fan_out.h"
#include "txn/rpc/op_time.h"
#include "txn/rpc/route_fetch.h"
#include "txn/rpc/route_table.h"
#include "txn/rpc/wire_int.h"

enum {
    CANDIDATES_MAX = 8, /* written tablets that are considered for the home */
    ROUTE_MS = 500      /* to fetch their routes; a transaction can do without a home */
};

static bool has_locks_in(const struct txn *t, group_id group)
{
    for (const struct txn_part *p = &t->part; p != NULL; p = p->more)
        if (p->group == group && p->at != 0 && p->term != 0)
            return true;
    return false;
}

/* A tablet that is written takes part in the commit anyway. If `wanted` is 0, any will do. */
static group_id choose_home(struct txn *t, group_id wanted)
{
    const struct txn_patience how = {space_mono(t->s) + ROUTE_MS * (int64_t)NS_PER_MS, t->cancel};
    struct bytes from = {0};
    struct arena mem;

    if (t->home != 0 || !t->named || t->own_id || !t->has_writes || txn_usable(t, NULL) != ST_OK ||
        !version_allows(txn_cluster_version(t->s), FEATURE_OUTCOME_HOMES))
        return 0;
    arena_init(&mem, 0);
    for (int i = 0; i < CANDIDATES_MAX && t->home == 0 && (i == 0 || from.len > 0); i++) {
        struct record_write *write;
        struct route route;
        size_t n;

        if (wbuf_slice(&t->writes, from, 1, 1, &mem, &write, &n, NULL) != ST_OK || n == 0)
            break;
        /* A gateway that has guessed the leader at once has learned no route from it. */
        route =
            route_fetch_find(t->s, (struct key_span){.start = write->key}, t->part.at, &how, &mem);
        if (route.group != 0 && !route.range.none && has_locks_in(t, route.group) &&
            (wanted == 0 || route.group == wanted)) {
            t->home = route.group;
            buf_assign(&t->home_start, route.range.start);
        }
        from = route.range.end;
    }
    arena_fini(&mem);
    return t->home;
}

group_id txn_choose_home(struct txn *t)
{
    return choose_home(t, 0);
}

enum status txn_adopt_id(struct txn *t, struct txn_id id, const struct txn_homes *expected,
                         group_id *out_home, struct err *err)
{
    enum status st = ST_OK;

    ASSERT(!t->named && !t->own_id);
    ASSERT(txn_will_write(t));
    TRY(txn_usable(t, err));
    if (!txn_has_locks(t)) /* blind writes have no tablet that could be the home */
        TRY(commit_lock_writes(t, err));
    if (!MUTATED(proxy_keeps_own_id))
        t->id = id;
    t->named = true;
    for (size_t i = 0; i < TXN_HOMES && t->home == 0; i++)
        if (expected->tablets[i] != 0)
            (void)choose_home(t, expected->tablets[i]); /* t->home has the result */
    *out_home = t->home != 0 ? t->home : choose_home(t, 0);
out:
    return st;
}

void txn_set_origin(struct txn *t, node_id origin)
{
    t->ref.origin = MUTATED(leader_follows_proxy) ? 0 : origin;
}

bool txn_will_write(const struct txn *t)
{
    return t->has_writes && !wbuf_is_empty(&t->writes);
}

enum status txn_new_id(struct txn_space *s, struct txn_id *out, struct err *err)
{
    tstamp now;
    enum status st = space_now(s, &now, err);

    if (st == ST_OK)
        *out = space_new_id(s, now);
    return st;
}

struct query {
    struct txn_space *s;
    struct txn_id id;
    bool look;      /* an unknown id gets no abort record */
    enum status st; /* of the answer that counts most so far */
    tstamp ts;
    struct err err;
};

static bool ask_outcome(void *arg, struct key_span keys, struct async_op *a)
{
    const struct query *q = arg;

    op_init(&a->op, q->s, REQUEST_OUTCOME, &a->mem);
    op_limit(&a->op, NULL);
    a->op.rq.commit.id = q->id;
    a->op.rq.look = q->look;
    a->op.rq.start = keys.start;
    return true;
}

/* One commit settles the query, whatever the other tablets answer. An abort needs all of them. */
static enum status take_outcome(void *arg, const struct op *op, struct key_span *io_covered,
                                struct err *err)
{
    struct query *q = arg;
    bool is_error = op->st != ST_OK && op->st != ST_NOTFOUND && op->st != ST_ABORT;

    if (op->st == ST_OK) {
        q->st = ST_OK;
        q->ts = op->a.ts;
        return ST_NOTFOUND;
    }
    if (q->st == ST_NOTFOUND || (q->st == ST_ABORT && is_error))
        q->st = op_result(op, &q->err);
    /* A tablet that refuses an old id says where it ends, and a later one may know the id. */
    if (!op->a.done && bytes_cmp(op->a.resume, io_covered->start) > 0)
        io_covered->end = op->a.resume;
    else if (!op->a.done && !is_error)
        return wire_malformed(err);
    return ST_OK;
}

static enum status ask_tablets(struct txn_space *s, struct txn_id id, struct key_span keys,
                               bool look, const struct txn_patience *how, tstamp *out_ts,
                               struct err *err)
{
    struct query q = {.s = s, .id = id, .look = look, .st = ST_NOTFOUND};
    const struct fan_out_work work = {.arg = &q, .prepare = ask_outcome, .take = take_outcome};
    enum status st = fan_out_run(s, keys, &work, how, err);

    if (st != ST_OK && st != ST_NOTFOUND)
        return st;
    if (q.st == ST_OK)
        *out_ts = q.ts;
    else if (q.st != ST_NOTFOUND && err != NULL)
        *err = q.err;
    return q.st;
}

/* The map is ordered by key, so a gateway that does not know the tablet learns all routes. */
static struct route find_home(struct txn_space *s, group_id home, const struct txn_patience *how,
                              struct arena *mem)
{
    struct route route = routes_of_group(&s->routes, home, mem);
    struct buf key = {0};

    while (route.group != home && txn_check_patience(s, how, NULL) == ST_OK) {
        struct bytes next;

        arena_reset(mem);
        route = route_fetch_find(s, (struct key_span){.start = buf_bytes(&key)}, 0, how, mem);
        next = route.group != 0
                   ? route.range.end
                   : route_table_after(s->routes.known, buf_bytes(&key), mem).range.start;
        if (bytes_cmp(next, buf_bytes(&key)) <= 0)
            break;
        buf_assign(&key, next);
    }
    buf_fini(&key);
    return route;
}

/* Returns the keys whose tablets must be asked: the home's first, or else all. Whichever tablet has
 * that key by now has the home's outcomes. */
static struct key_span keys_to_ask(struct txn_space *s, group_id home,
                                   const struct txn_patience *how, struct arena *mem)
{
    struct route route = home != 0 ? find_home(s, home, how, mem) : (struct route){0};

    return home != 0 && route.group == home && !route.range.none
               ? key_span_single(mem, route.range.start)
               : (struct key_span){0};
}

bool txn_has_committed(struct txn_space *s, struct txn_id id, group_id home,
                       const struct txn_patience *how)
{
    struct arena mem;
    tstamp ts;
    enum status st;

    arena_init(&mem, 0);
    st = ask_tablets(s, id, keys_to_ask(s, home, how, &mem), true, how, &ts, NULL);
    arena_fini(&mem);
    return st == ST_OK;
}

/* Where all tablets are asked, a first pass logs nothing. That is enough to find a commit. */
enum status txn_outcome_at(struct txn_space *s, struct txn_id id, group_id home,
                           const struct txn_patience *how, tstamp *out_ts, struct err *err)
{
    struct key_span keys;
    struct arena mem;
    enum status st = ST_NOTFOUND;

    arena_init(&mem, 0);
    keys = keys_to_ask(s, home, how, &mem);
    if (keys.end.len == 0)
        st = ask_tablets(s, id, keys, true, how, out_ts, err);
    if (st == ST_NOTFOUND || st == ST_ABORT)
        st = ask_tablets(s, id, keys, false, how, out_ts, err);
    arena_fini(&mem);
    return st;
}

enum status txn_outcome(struct txn_space *s, struct txn_id id, const struct txn_patience *how,
                        tstamp *out_ts, struct err *err)
{
    return txn_outcome_at(s, id, 0, how, out_ts, err);
}
