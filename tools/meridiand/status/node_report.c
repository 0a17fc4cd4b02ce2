#include "tools/meridiand/status/node_report.h"

#include <string.h>

/* Earlier releases take LOAD_GUARDED for LOAD_KNOWN. */
enum { LOAD_UNKNOWN = 0, LOAD_KNOWN = 1, LOAD_GUARDED = 2 };

enum { FORMAT = 4 };

static void put_delay(struct buf *out, struct delay d)
{
    buf_put_u64(out, (uint64_t)d.p50_ns);
    buf_put_u64(out, (uint64_t)d.p99_ns);
}

static struct delay get_delay(struct rd *r)
{
    struct delay d = {.p50_ns = (int64_t)rd_u64(r)};

    d.p99_ns = (int64_t)rd_u64(r);
    return d;
}

static void put_groups(struct buf *out, const struct node_groups *g)
{
    buf_put_varint(out, g->n);
    for (size_t i = 0; i < g->n; i++)
        buf_put_varint(out, g->ids[i]);
}

static struct node_groups get_groups(struct rd *r, struct arena *mem)
{
    struct node_groups g = {.n = rd_varint(r)};

    if (g.n > rd_left(r)) { /* a byte each at least */
        r->bad = true;
        return (struct node_groups){0};
    }
    g.ids = arena_alloc(mem, g.n * sizeof *g.ids);
    for (size_t i = 0; i < g.n; i++)
        g.ids[i] = rd_varint(r);
    return g;
}

enum { SILENT = 1, WAITS = 2, PREFERRED = 4, COMES = 8, ASKED = 16 };

static void put_members(struct buf *out, const struct node_report *r)
{
    buf_put_varint(out, r->n_members);
    for (size_t i = 0; i < r->n_members; i++) {
        const struct node_member *m = &r->members[i];

        buf_put_varint(out, m->group);
        buf_put_varint(out, m->node);
        buf_put_u8(out, m->kind);
        buf_put_u8(out, (uint8_t)((m->silent ? SILENT : 0) | (m->waits ? WAITS : 0) |
                                  (m->preferred ? PREFERRED : 0) | (m->comes ? COMES : 0) |
                                  (m->asked ? ASKED : 0)));
    }
}

static void get_members(struct rd *r, struct arena *mem, struct node_report *out)
{
    out->n_members = rd_varint(r);
    if (out->n_members > rd_left(r)) { /* some bytes each */
        r->bad = true;
        return;
    }
    out->members = arena_alloc(mem, out->n_members * sizeof *out->members);
    for (size_t i = 0; i < out->n_members; i++) {
        struct node_member *m = &out->members[i];
        uint8_t flags;

        m->group = rd_varint(r);
        m->node = (node_id)rd_varint(r);
        m->kind = rd_u8(r);
        flags = rd_u8(r);
        m->silent = (flags & SILENT) != 0;
        m->waits = (flags & WAITS) != 0;
        m->preferred = (flags & PREFERRED) != 0;
        m->comes = (flags & COMES) != 0;
        m->asked = (flags & ASKED) != 0;
        r->bad |= m->kind > REPLICA_READ;
    }
}

static void put_tablets(struct buf *out, const struct node_report *r)
{
    buf_put_varint(out, r->n_tablets);
    for (size_t i = 0; i < r->n_tablets; i++) {
        buf_put_varint(out, r->tablets[i].group);
        buf_put_bytes(out, r->tablets[i].start);
        buf_put_varint(out, r->tablets[i].bytes);
        buf_put_u8(out, !r->tablets[i].load.known          ? LOAD_UNKNOWN
                        : r->tablets[i].load.guards_region ? LOAD_GUARDED
                                                           : LOAD_KNOWN);
        buf_put_varint(out, (uint64_t)r->tablets[i].load.least);
        buf_put_varint(out, (uint64_t)r->tablets[i].load.most);
    }
}

static struct tablet_load get_load(struct rd *r)
{
    uint8_t state = rd_u8(r);
    uint64_t least = rd_varint(r);
    uint64_t most = rd_varint(r);

    r->bad |= least > most || most > UINT32_MAX;
    return (struct tablet_load){state != LOAD_UNKNOWN, (int64_t)least, (int64_t)most,
                                state == LOAD_GUARDED};
}

static void get_tablets(struct rd *r, struct arena *mem, struct node_report *out)
{
    out->n_tablets = rd_varint(r);
    if (out->n_tablets > rd_left(r)) { /* some bytes each */
        r->bad = true;
        return;
    }
    out->tablets = arena_alloc(mem, out->n_tablets * sizeof *out->tablets);
    for (size_t i = 0; i < out->n_tablets; i++) {
        out->tablets[i].group = rd_varint(r);
        out->tablets[i].start = arena_copy(mem, rd_bytes(r));
        out->tablets[i].bytes = rd_varint(r);
        out->tablets[i].load = get_load(r);
    }
}

void node_report_put(struct buf *out, const struct node_report *r)
{
    buf_put_u8(out, FORMAT);
    buf_put_u32(out, r->replicas);
    put_groups(out, &r->led);
    put_groups(out, &r->headless);
    put_groups(out, &r->rows);
    put_groups(out, &r->logs);
    put_groups(out, &r->old_logs);
    put_members(out, r);
    put_tablets(out, r);
    put_delay(out, r->sync);
    buf_put_u64(out, (uint64_t)r->capacity);
    buf_put_u64(out, (uint64_t)r->clock_ns);
    buf_put_u8(out, r->distrusted);
    buf_put_u8(out, r->full);
    buf_put_u8(out, r->unmeasured);
    buf_put_u8(out, r->unsettled);
    buf_put_bytes(out, bytes_str(r->clock_why));
    buf_put_varint(out, r->n_seen);
    for (size_t i = 0; i < r->n_seen; i++) {
        buf_put_u32(out, r->seen[i].node);
        put_delay(out, r->seen[i].rtt);
        buf_put_u32(out, r->seen[i].replicas);
        buf_put_u32(out, r->seen[i].waiting);
        buf_put_u64(out, r->seen[i].bytes);
        buf_put_u8(out, r->seen[i].drained);
    }
}

bool node_report_get(struct bytes in, struct arena *mem, struct node_report *out)
{
    struct rd r = rd_of(in);
    uint8_t format = rd_u8(&r);
    struct bytes why;

    memset(out, 0, sizeof *out);
    out->replicas = rd_u32(&r);
    out->led = get_groups(&r, mem);
    out->headless = get_groups(&r, mem);
    out->rows = get_groups(&r, mem);
    out->logs = get_groups(&r, mem);
    out->old_logs = get_groups(&r, mem);
    get_members(&r, mem, out);
    get_tablets(&r, mem, out);
    out->sync = get_delay(&r);
    out->capacity = (int64_t)rd_u64(&r);
    out->clock_ns = (int64_t)rd_u64(&r);
    out->distrusted = rd_u8(&r) != 0;
    out->full = rd_u8(&r) != 0;
    out->unmeasured = rd_u8(&r) != 0;
    out->unsettled = rd_u8(&r) != 0;
    why = rd_bytes(&r);
    out->n_seen = rd_varint(&r);
    if (r.bad || format != FORMAT || out->n_seen > STORE_NODES_MAX ||
        why.len >= sizeof out->clock_why)
        return false;
    memcpy(out->clock_why, why.ptr, why.len);
    for (size_t i = 0; i < out->n_seen; i++) {
        struct node_seen *s = &out->seen[i];

        s->node = rd_u32(&r);
        s->rtt = get_delay(&r);
        s->replicas = rd_u32(&r);
        s->waiting = rd_u32(&r);
        s->bytes = rd_u64(&r);
        s->drained = rd_u8(&r) != 0;
    }
    return !r.bad && rd_left(&r) == 0;
}

const struct node_seen *node_report_of(const struct node_report *r, node_id node)
{
    for (size_t i = 0; i < r->n_seen; i++)
        if (r->seen[i].node == node)
            return &r->seen[i];
    return NULL;
}
