#include "txn/rpc/notice.h"

#include "txn/rpc/wire.h"
#include "txn/space_int.h"

/* Forwards a notice to the new leader, but only once: the gateway may not know of it yet. */
static void pass_on(const struct notice *x, struct group *g, struct txn_id id)
{
    node_id leader = group_leader(g);
    struct buf b = {0};

    if (leader == 0 || leader == x->s->o.node || id.gateway != x->from)
        return;
    wire_put_ids_begin(&b);
    buf_put_u64(&b, group_number(g));
    wire_put_id(&b, id);
    space_send(x->s, leader, x->type, buf_bytes(&b));
    buf_fini(&b);
}

/* Notifies the gateway if the waiting transaction has been wounded here. */
static void serve_stuck(const struct notice *x, struct leader *l, struct txn_id id)
{
    struct buf b = {0};
    struct err why;

    if (leader_waits_elsewhere(l, id, &why) == ST_OK)
        return;
    if (id.gateway == x->s->o.node) { /* the report was forwarded after a split */
        space_wounded(x->s, id, &why);
        return;
    }
    wire_put_wounded(&b, id, &why);
    space_send(x->s, id.gateway, WIRE_WOUNDED, buf_bytes(&b));
    buf_fini(&b);
}

static void serve_id(const struct notice *x, struct group *g, struct txn_id id, int64_t now)
{
    struct leader *l = space_leader(g);

    if (leader_is_away(l)) {
        pass_on(x, g, id);
    } else if (x->type == WIRE_STUCK) {
        serve_stuck(x, l, id);
    } else {
        leader_heard(l, &id, 1, now);
    }
}

/* A release that comes from the gateway itself is forwarded until the new leader acknowledges
 * it. */
static bool release(const struct notice *x, group_id group, struct txn_id id)
{
    struct txn_space *s = x->s;

    if (space_release_here(s, group, id))
        return true;
    if (id.gateway != x->from)
        return false;
    space_release(s, s->o.node, group, id);
    return !atomic_load(&s->draining); /* this node may stop before that; the gateway repeats it */
}

bool notice_serve_ids(const struct notice *x)
{
    struct store *store = x->s->o.store;
    struct rd rd = rd_of(x->payload);
    int64_t now = space_mono(x->s);
    bool settled = true;

    if (wire_get_version(&rd, NULL) != ST_OK)
        return true;
    while (rd_left(&rd) > 0) {
        group_id group = rd_u64(&rd);
        struct txn_id id = wire_get_id(&rd);
        struct group *g = group == 0 ? NULL : store_group(store, group);

        if (rd.bad)
            break;
        if (x->type == WIRE_ROLLBACK) {
            settled &= release(x, group, id);
            continue;
        }
        if (g != NULL)
            serve_id(x, g, id, now);
        while (group == 0 && (g = store_next_group(store, g)) != NULL)
            serve_id(x, g, id, now);
    }
    return settled;
}

void notice_serve_recall(const struct notice *x)
{
    struct txn_space *s = x->s;
    struct rd rd = rd_of(x->payload);
    struct schema_scope rows;
    uint64_t term, fence, bound;
    bool narrow;

    if (wire_get_version(&rd, NULL) != ST_OK)
        return;
    term = rd_u64(&rd);
    fence = rd_u64(&rd);
    bound = rd_u64(&rd);
    narrow = rd_left(&rd) > 0;
    if (narrow)
        wire_get_scope(&rd, &rows);
    if (rd.bad || bound > (uint64_t)RECORD_TS_MAX)
        return;
    if (x->type == WIRE_RETURNED)
        leader_returned(s->system, x->from, term, fence, (tstamp)bound);
    else
        space_return_leases(s, x->from, term, fence, narrow ? &rows : NULL);
}
