#include "sql/session/session_route.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "sql/session/route_key.h"
#include "sql/types/type_ops.h"
#include "txn/admin/admin.h"
#include "txn/admin/distance.h"
#include "txn/admin/locate.h"
#include "txn/admin/shown.h"

enum { ASK_WAIT_MS = 100, ASK_PAUSE_MS = 1000 };

struct session_route {
    bool has_sent_node;
    int64_t next_ask_mono_ns;
    uint64_t n_hints;
    struct buf hint; /* not reported yet */
    struct buf key;  /* kept between statements only to save allocations */
};

void session_route_named(struct session *s, struct prepared *p)
{
    p->wants_hints = strncmp(p->name, ROUTE_NAME_PREFIX, strlen(ROUTE_NAME_PREFIX)) == 0;
    if (p->wants_hints && s->route == NULL)
        s->route = xcalloc(1, sizeof *s->route);
}

void session_route_planned(struct prepared *p)
{
    /* Any replica can serve a read of the past. */
    bool reads_past = p->stmt->kind == STMT_SELECT && p->stmt->select->as_of != NULL;

    route_key_free(p->route_key);
    p->route_key = reads_past ? NULL : route_key_new(&p->plan, &p->bound);
}

static bool may_read_all_rows(const struct session *s, uint32_t table_id)
{
    const struct object *o = catalog_object_by_id(s->who.by, table_id);
    struct err ignored;

    return o != NULL && session_check_right(s, o, RIGHT_SELECT, &ignored) == ST_OK &&
           session_refuse_policies(s, o, "routing", &ignored) == ST_OK;
}

/* A boundary is the key of a row. In an interleaved table that may be a row of an ancestor. */
static bool may_see_boundaries(const struct session *s, const struct prepared *p)
{
    const struct object *o = catalog_object_by_id(p->catalog, p->route_key->table);

    if (o == NULL || o->table == NULL || !may_read_all_rows(s, o->id))
        return false;
    for (size_t i = 0; i < o->table->n_levels; i++)
        if (!may_read_all_rows(s, o->table->levels[i].table))
            return false;
    return true;
}

static void put_boundary(struct session_route *r, const struct route_key *k, struct bytes boundary,
                         struct arena *mem)
{
    buf_reset(&r->key);
    route_key_put_boundary(k, boundary, mem, &r->key);
    buf_put_u8(&r->hint, ',');
    for (size_t i = 0; i < r->key.len && i < ROUTE_KEY_MAX; i++)
        buf_printf(&r->hint, "%02x", r->key.ptr[i]);
}

static void make_hint(struct session_route *r, const struct prepared *p,
                      const struct txn_location *where, struct arena *mem)
{
    buf_reset(&r->hint);
    buf_printf(&r->hint, "%" PRIu64 ",%s,%u,", ++r->n_hints, p->name + strlen(ROUTE_NAME_PREFIX),
               where->leader);
    route_key_put_shape(p->route_key, &r->hint);
    put_boundary(r, p->route_key, where->start, mem);
    put_boundary(r, p->route_key, where->end, mem);
    buf_put_u8(&r->hint, '\0');
}

static bool has_long_part(const struct route_key *k, const struct datum *params)
{
    for (size_t i = 0; i < k->n_parts; i++) {
        const struct datum *v = &params[k->parts[i].param];

        if (!v->null && type_ops(v->type)->form == FORM_BYTES && v->s.len > TXN_KEY_MAX)
            return true;
    }
    return false;
}

/* A node without a replica learns a tablet's range only when it asks a wrong node. This delays the
 * statement, so it is done rarely: the client may be unable to follow the hint. */
static bool ask_leader(struct session *s, struct arena *mem, struct txn_location *out)
{
    struct txn_space *space = s->db->opts.space;
    struct txn_patience how = {.cancel = &s->cancel};
    struct txn_tablet tablet;
    struct err ignored;
    enum status st;

    if (mono_now() < s->route->next_ask_mono_ns)
        return false;
    how.deadline_mono_ns =
        mono_now() + 2 * txn_farthest_rtt_ns(space) + ASK_WAIT_MS * (int64_t)NS_PER_MS;
    st = txn_tablet_at(space, buf_bytes(&s->route->key), &how, mem, &tablet, &ignored);
    s->route->next_ask_mono_ns = mono_now() + ASK_PAUSE_MS * (int64_t)NS_PER_MS;
    if (st != ST_OK || tablet.leader == txn_node(space))
        return false;
    *out = (struct txn_location){tablet.leader, tablet.start, tablet.end};
    return true;
}

void session_route_executed(struct session *s, const struct prepared *p, const struct datum *params)
{
    struct session_route *r = s->route;
    struct txn_location where;
    enum txn_located located;
    struct arena mem;

    if (p->route_key == NULL || has_long_part(p->route_key, params))
        return;
    buf_reset(&r->key);
    route_key_put(p->route_key, params, &r->key);
    arena_init(&mem, 0);
    located = txn_locate(s->db->opts.space, buf_bytes(&r->key), &mem, &where);
    if (located != TXN_LED_HERE && may_see_boundaries(s, p) &&
        (located == TXN_LED_ELSEWHERE || ask_leader(s, &mem, &where)))
        make_hint(r, p, &where, &mem);
    arena_fini(&mem);
}

void session_route_report(struct session *s, const struct sql_sink *sink)
{
    struct session_route *r = s->route;

    if (!r->has_sent_node) {
        char id[16];

        (void)snprintf(id, sizeof id, "%u", txn_node(s->db->opts.space));
        sink->parameter(sink->arg, ROUTE_NODE_PARAMETER, id);
        r->has_sent_node = true;
    }
    if (r->hint.len > 0)
        sink->parameter(sink->arg, ROUTE_HINT_PARAMETER, (const char *)r->hint.ptr);
    buf_reset(&r->hint);
}

void session_route_close(struct session *s)
{
    if (s->route == NULL)
        return;
    buf_fini(&s->route->hint);
    buf_fini(&s->route->key);
    free(s->route);
    s->route = NULL;
}
