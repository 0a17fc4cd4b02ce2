/*
 * The network. What the consensus sends may be lost, doubled, late, or overtake another packet. What the transaction floor sends
 * goes as rpc.h promises, by a stream from node to node: in order, once or, if the link is cut, not at all.
 */
#include "sim.h"

enum {
    AGAIN_NS = 200 * NS_PER_MS,
    STALL_NS = 900 * NS_PER_MS
}; /* a longer one ends the connection */

struct packet *net_packet(struct world *w, enum packet_kind kind, node_id from, node_id to)
{
    struct packet *p = arena_zalloc(&w->mem, sizeof *p);

    p->kind = kind;
    p->from = from;
    p->to = to;
    return p;
}

static void transmit(struct world *w, struct packet *p)
{
    int64_t delay = rng_between(&w->rng, w->prof.delay_min_ns, w->prof.delay_max_ns);

    if (rng_chance(&w->rng, w->prof.reorder))
        delay += rng_between(&w->rng, 0, w->prof.lease_ns / 40);
    if (rng_chance(&w->rng, w->prof.late))
        delay += rng_between(&w->rng, 0, 2 * w->prof.lease_ns);
    if (p->from == p->to)
        delay = 5 * NS_PER_US;
    sim_event(w, w->now + delay, EV_DELIVER, p->to, 0, 0, p);
}

/* What is lost below it comes again, and all that was sent later waits for it. */
static void stream(struct world *w, struct packet *p)
{
    int64_t *last = &w->streamed[p->from][p->to];
    int64_t at = w->now + rng_between(&w->rng, w->prof.delay_min_ns, w->prof.delay_max_ns);

    if (rng_chance(&w->rng, w->prof.loss))
        at += rng_between(&w->rng, 0, AGAIN_NS);
    if (rng_chance(&w->rng, w->prof.late)) {
        at += rng_between(&w->rng, 0, STALL_NS);
        w->stalled_until = at > w->stalled_until ? at : w->stalled_until;
    }
    *last = at > *last ? at : *last + 1;
    sim_event(w, *last, EV_DELIVER, p->to, 0, 0, p);
}

void net_send(struct world *w, struct packet *p)
{
    if (p->from != p->to && w->cut[p->from][p->to])
        return;
    if (p->kind != PACKET_STORE) {
        stream(w, p);
        return;
    }
    if (p->from != p->to && rng_chance(&w->rng, w->prof.loss))
        return;
    transmit(w, p);
    if (p->from != p->to && rng_chance(&w->rng, w->prof.duplicate))
        transmit(w, p);
}
