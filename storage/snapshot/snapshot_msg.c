#include "storage/snapshot/snapshot_msg.h"

enum { WIRE_VERSION = 1 };

const char *snapshot_end_name(enum snapshot_end why)
{
    switch (why) {
    case SNAPSHOT_DONE:
        return "done";
    case SNAPSHOT_BUSY:
        return "busy";
    case SNAPSHOT_REFUSED:
        return "refused";
    case SNAPSHOT_FAILED:
        return "failed";
    case SNAPSHOT_GONE:
        return "gone";
    }
    return "?";
}

void snapshot_msg_encode(struct buf *out, const struct snapshot_msg *m)
{
    buf_put_u8(out, WIRE_VERSION);
    buf_put_u8(out, (uint8_t)m->kind);
    buf_put_u64(out, m->group);
    buf_put_u64(out, m->stream);
    switch (m->kind) {
    case SNAPSHOT_ASK:
    case SNAPSHOT_PROGRESS:
    case SNAPSHOT_READY:
        break;
    case SNAPSHOT_DELEGATE:
        buf_put_u32(out, m->to);
        buf_put_u64(out, m->decided);
        break;
    case SNAPSHOT_OFFER:
    case SNAPSHOT_DELEGATED_OFFER:
        if (m->kind == SNAPSHOT_DELEGATED_OFFER)
            buf_put_u64(out, m->decided);
        snapshot_head_encode(out, &m->head);
        break;
    case SNAPSHOT_FETCH:
        buf_put_u64(out, m->seq);
        break;
    case SNAPSHOT_CHUNK:
        snapshot_chunk_encode(out, &m->chunk);
        break;
    case SNAPSHOT_END:
    case SNAPSHOT_RESULT:
        buf_put_u8(out, (uint8_t)m->why);
        break;
    }
}

bool snapshot_msg_decode(struct bytes in, struct snapshot_msg *out)
{
    struct rd r = rd_of(in);
    uint8_t kind, why;

    if (rd_u8(&r) != WIRE_VERSION)
        return false;
    kind = rd_u8(&r);
    if (kind < SNAPSHOT_ASK || kind > SNAPSHOT_READY)
        return false;
    *out = (struct snapshot_msg){.kind = (enum snapshot_msg_kind)kind};
    out->group = rd_u64(&r);
    out->stream = rd_u64(&r);
    switch (out->kind) {
    case SNAPSHOT_ASK:
    case SNAPSHOT_PROGRESS:
    case SNAPSHOT_READY:
        break;
    case SNAPSHOT_DELEGATE:
        out->to = rd_u32(&r);
        out->decided = rd_u64(&r);
        if (out->to == 0 || out->decided == 0)
            return false;
        break;
    case SNAPSHOT_OFFER:
    case SNAPSHOT_DELEGATED_OFFER:
        if (out->kind == SNAPSHOT_DELEGATED_OFFER)
            out->decided = rd_u64(&r);
        if (!snapshot_head_decode(&r, &out->head) || out->head.group != out->group ||
            out->head.slot < out->decided)
            return false;
        break;
    case SNAPSHOT_FETCH:
        out->seq = rd_u64(&r);
        break;
    case SNAPSHOT_CHUNK:
        if (!snapshot_chunk_decode(&r, &out->chunk))
            return false;
        break;
    case SNAPSHOT_END:
    case SNAPSHOT_RESULT:
        why = rd_u8(&r);
        if (why < SNAPSHOT_DONE || why > SNAPSHOT_GONE)
            return false;
        out->why = (enum snapshot_end)why;
        break;
    }
    return !r.bad && rd_left(&r) == 0;
}
