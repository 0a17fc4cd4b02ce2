#include "storage/tablet/range.h"

#include "base/key_span.h"

enum { FIRST_GROUP = 1, RANGE_FORMAT = 1, RANGE_FORMAT_MORE = 2 };

struct tablet_range range_initial(group_id group)
{
    if (group == FIRST_GROUP)
        return (struct tablet_range){.generation = 1};
    return (struct tablet_range){.none = true};
}

static struct bytes put_at(uint8_t *at, struct bytes b)
{
    if (b.len > 0)
        memcpy(at, b.ptr, b.len);
    return bytes_of(at, b.len);
}

void range_own(struct tablet_range *r, void *at)
{
    r->start = put_at(at, r->start);
    r->end = put_at((uint8_t *)at + r->start.len, r->end);
}

bool range_eq(const struct tablet_range *a, const struct tablet_range *b)
{
    return a->none == b->none && a->generation == b->generation && a->right == b->right &&
           a->since == b->since && a->frozen == b->frozen && a->stays == b->stays &&
           bytes_eq(a->start, b->start) && bytes_eq(a->end, b->end);
}

bool range_holds(const struct tablet_range *r, struct bytes key)
{
    return !r->none && key_span_contains(KEY_SPAN_OF(r), key);
}

bool range_cut(const struct tablet_range *r, struct bytes *io_start, struct bytes *io_end)
{
    if (r->none)
        return false;
    if (bytes_cmp(*io_start, r->start) < 0)
        *io_start = r->start;
    *io_end = key_end_min(r->end, *io_end);
    return key_before_end(*io_start, *io_end);
}

void range_encode(struct buf *out, const struct tablet_range *r)
{
    bool more = r->frozen != 0 || r->stays;

    buf_put_u8(out, more ? RANGE_FORMAT_MORE : RANGE_FORMAT);
    buf_put_u8(out, r->none);
    buf_put_bytes(out, r->start);
    buf_put_bytes(out, r->end);
    buf_put_u64(out, r->generation);
    buf_put_u64(out, r->right);
    buf_put_u64(out, r->since);
    if (more) {
        buf_put_u64(out, r->frozen);
        buf_put_u8(out, r->stays);
    }
}

bool range_decode(struct rd *r, struct tablet_range *out)
{
    uint8_t format = rd_u8(r), none = rd_u8(r);

    out->none = none != 0;
    out->start = rd_bytes(r);
    out->end = rd_bytes(r);
    out->generation = rd_u64(r);
    out->right = rd_u64(r);
    out->since = rd_u64(r);
    out->frozen = format == RANGE_FORMAT_MORE ? rd_u64(r) : 0;
    out->stays = format == RANGE_FORMAT_MORE && rd_u8(r) != 0;
    return !r->bad && (format == RANGE_FORMAT || format == RANGE_FORMAT_MORE) && none <= 1 &&
           key_before_end(out->start, out->end) && (out->end.len == 0) == (out->right == 0);
}
