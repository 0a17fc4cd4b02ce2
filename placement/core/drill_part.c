#include "placement/core/drill_part.h"

#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "placement/core/drill.h"

enum { ORDER_FORMAT = 1 };
#define HOLD_NS (DRILL_HOLD_MS * (int64_t)NS_PER_MS)

void drill_order_put(const struct drill_order *o, struct buf *out)
{
    buf_put_u8(out, ORDER_FORMAT);
    buf_put_u32(out, o->coordinator);
    buf_put_u64(out, o->id);
    buf_put_u8(out, (uint8_t)o->phase);
    buf_put_varint(out, (uint64_t)o->for_ns);
    buf_put_varint(out, o->n_victims);
    for (size_t i = 0; i < o->n_victims; i++)
        buf_put_u32(out, o->victims[i]);
}

bool drill_order_get(struct rd *r, struct drill_order *out)
{
    uint64_t for_ns, n;
    uint8_t phase;

    if (rd_u8(r) != ORDER_FORMAT)
        return false;
    out->coordinator = rd_u32(r);
    out->id = rd_u64(r);
    phase = rd_u8(r);
    for_ns = rd_varint(r);
    n = rd_varint(r);
    if (phase < DRILL_BEFORE || phase > DRILL_OVER || n > DRILL_VICTIMS_MAX ||
        for_ns > DRILL_LONGEST_S * (uint64_t)NS_PER_S)
        return false;
    out->phase = (enum drill_phase)phase;
    out->for_ns = (int64_t)for_ns;
    out->n_victims = n;
    for (size_t i = 0; i < n; i++)
        out->victims[i] = rd_u32(r);
    return !r->bad;
}

bool drill_order_cuts(const struct drill_order *o, node_id node)
{
    for (size_t i = 0; i < o->n_victims; i++)
        if (o->victims[i] == node)
            return true;
    return false;
}

bool drill_part_watches(const struct drill_part *p)
{
    return p->order.phase != DRILL_NONE && p->order.phase != DRILL_OVER;
}

static void enter(struct drill_part *p, enum drill_phase phase, int64_t now)
{
    bool victim = drill_order_cuts(&p->order, p->self);

    ASSERT(phase > p->order.phase);
    p->order.phase = phase;
    p->until_mono = now + HOLD_NS;
    /* A victim hears no more orders; and may have been cut off just now, whatever the others have seen of it. */
    if (phase == (victim ? DRILL_CUT : DRILL_OVER))
        p->until_mono += p->order.for_ns;
    p->n_untold = phase == DRILL_OVER && !victim ? p->order.n_victims : 0;
    memcpy(p->untold, p->order.victims, p->n_untold * sizeof *p->untold);
}

void drill_part_tick(struct drill_part *p, int64_t now_mono)
{
    if (now_mono < p->until_mono)
        return;
    if (drill_part_watches(p))
        enter(p, DRILL_OVER, now_mono);
    else
        p->n_untold = 0; /* they have restored their links by themselves */
}

enum drill_phase drill_part_obey(struct drill_part *p, const struct drill_order *o,
                                 int64_t now_mono)
{
    drill_part_tick(p, now_mono);
    if (o->coordinator != p->order.coordinator || o->id != p->order.id) {
        if (drill_part_watches(p) || o->phase != DRILL_BEFORE)
            return DRILL_NONE;
        p->order = *o;
        p->order.phase = DRILL_NONE;
    }
    if (o->phase > p->order.phase)
        enter(p, o->phase, now_mono);
    else if (o->phase == p->order.phase && p->until_mono < now_mono + HOLD_NS)
        p->until_mono = now_mono + HOLD_NS;
    return p->order.phase;
}

void drill_part_told(struct drill_part *p, node_id victim)
{
    for (size_t i = 0; i < p->n_untold; i++)
        if (p->untold[i] == victim) {
            p->untold[i] = p->untold[--p->n_untold];
            return;
        }
}
