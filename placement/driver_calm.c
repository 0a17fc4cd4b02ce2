/*
 * A look at the placement wakes every group on every node. So once one has found nothing to do, the
 * next waits for a time that grows with the number of tablets, unless something that is cheap to
 * watch changes: the policies, the nodes, or which of them are reachable.
 */
#include "base/clock.h"
#include "base/frame.h"
#include "base/rpc.h"
#include "placement/driver_int.h"

enum { CALM_MS_PER_TABLET = 30, CALM_MAX_MS = 120000, PAUSE_FIXED_S = 30 };

uint32_t driver_fingerprint(struct driver *d)
{
    node_id nodes[STORE_NODES_MAX];
    size_t n_nodes = store_node_ids(d->o.store, nodes), n_ranges = 0;
    struct wanted_range *ranges;
    struct buf all = {0}, text = {0};
    struct arena mem;
    struct err err;
    uint32_t sum = 0;

    arena_init(&mem, 0);
    if (d->o.rpc != NULL &&
        d->o.wanted->look(d->o.wanted->arg, &mem, &ranges, &n_ranges, &err) == ST_OK) {
        for (size_t i = 0; i < n_ranges; i++) {
            buf_put_bytes(&all, ranges[i].start);
            buf_put_bytes(&all, ranges[i].end);
            buf_reset(&text);
            policy_print(ranges[i].policy, &text);
            buf_put_bytes(&all, buf_bytes(&text));
        }
        for (size_t i = 0; i < n_nodes; i++) {
            buf_put_u32(&all, nodes[i]);
            buf_put_u8(&all, nodes[i] == d->o.node || rpc_peer_up(d->o.rpc, nodes[i]));
        }
        sum = crc32c(0, all.ptr, all.len);
    }
    buf_fini(&text);
    buf_fini(&all);
    arena_fini(&mem);
    return sum;
}

bool driver_is_calm(const struct driver *d, uint32_t fingerprint)
{
    return fingerprint != 0 && fingerprint == d->calm_fingerprint && mono_now() < d->calm_mono;
}

/* A plan that regroups a large cluster is costly, but its pause must not delay a repair. */
void driver_pause_looks(struct driver *d, uint32_t fingerprint, int64_t pause_ns)
{
    int64_t now = mono_now(), fixed_ns = PAUSE_FIXED_S * (int64_t)NS_PER_S;

    d->look_mono = now + (pause_ns < fixed_ns ? pause_ns : fixed_ns);
    if (pause_ns > fixed_ns && d->calm_mono < now + pause_ns) {
        d->calm_fingerprint = fingerprint;
        d->calm_mono = now + pause_ns;
    }
}

void driver_note_calm(struct driver *d, const struct view *v, uint32_t fingerprint)
{
    int64_t ms = (int64_t)v->n * CALM_MS_PER_TABLET;

    for (size_t i = 0; i < v->t.n; i++)
        if (v->t.nodes[i].state != NODE_UP) /* its absence is being timed */
            return;
    d->calm_fingerprint = fingerprint;
    d->calm_mono = mono_now() + (ms < CALM_MAX_MS ? ms : CALM_MAX_MS) * NS_PER_MS;
}
