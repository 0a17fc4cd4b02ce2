#include "sql/types/zone_image.h"

#include <string.h>

enum { ZONE_IMAGE_FORMAT = 1 };
enum { SECONDS_MAX = 8 * 24 * 3600 }; /* above any offset and any time of a rule */

static void put_day(struct buf *out, const struct zone_day *d)
{
    buf_put_u8(out, (uint8_t)d->kind);
    buf_put_u8(out, (uint8_t)d->month);
    buf_put_u8(out, (uint8_t)d->week);
    buf_put_u16(out, (uint16_t)d->day);
    buf_put_u32(out, (uint32_t)d->time_s);
}

void zone_encode(struct buf *out, const struct zone *z)
{
    buf_put_u8(out, ZONE_IMAGE_FORMAT);
    buf_put_bytes(out, bytes_str(z->name));
    buf_put_u32(out, (uint32_t)z->first_s);
    buf_put_varint(out, z->n);
    for (size_t i = 0; i < z->n; i++) {
        buf_put_u64(out, (uint64_t)z->at[i]);
        buf_put_u32(out, (uint32_t)z->offsets[i]);
    }
    buf_put_u8(out, z->called != NULL);
    for (size_t i = 0; z->called != NULL && i <= z->n; i++)
        buf_put_bytes(out, bytes_str(z->called[i].s));
    buf_put_u8(out, z->ruled);
    buf_put_u8(out, z->has_dst);
    buf_put_u32(out, (uint32_t)z->std_s);
    buf_put_u32(out, (uint32_t)z->dst_s);
    buf_put_bytes(out, bytes_str(z->std_called.s));
    buf_put_bytes(out, bytes_str(z->dst_called.s));
    if (z->has_dst) {
        put_day(out, &z->to_dst);
        put_day(out, &z->to_std);
    }
}

/* `out` is zeroed. */
static void get_name(struct rd *r, char *out, size_t size)
{
    struct bytes name = rd_bytes(r);

    r->bad |= name.len >= size;
    if (!r->bad && name.len > 0)
        memcpy(out, name.ptr, name.len);
}

static int32_t get_seconds(struct rd *r)
{
    int32_t s = (int32_t)rd_u32(r);

    r->bad |= s < -SECONDS_MAX || s > SECONDS_MAX;
    return s;
}

static void get_day(struct rd *r, struct zone_day *d)
{
    d->kind = rd_u8(r);
    d->month = rd_u8(r);
    d->week = rd_u8(r);
    d->day = rd_u16(r);
    d->time_s = get_seconds(r);
    if (d->kind == ZONE_DAY_OF_MONTH)
        r->bad |= d->month < 1 || d->month > 12 || d->week < 1 || d->week > 5 || d->day > 6;
    else
        r->bad |= d->kind > ZONE_DAY_FROM_0 || d->day > 365;
}

const struct zone *zone_decode(struct rd *r, struct arena *mem)
{
    struct zone *z = arena_zalloc(mem, sizeof *z);
    uint64_t n;

    if (rd_u8(r) != ZONE_IMAGE_FORMAT)
        r->bad = true;
    get_name(r, z->name, sizeof z->name);
    z->first_s = get_seconds(r);
    n = rd_varint(r);
    r->bad |= n > rd_left(r);
    z->n = r->bad ? 0 : (size_t)n;
    z->at = arena_alloc(mem, (z->n + 1) * sizeof *z->at);
    z->offsets = arena_alloc(mem, (z->n + 1) * sizeof *z->offsets);
    for (size_t i = 0; i < z->n; i++) {
        z->at[i] = (int64_t)rd_u64(r);
        z->offsets[i] = get_seconds(r);
    }
    if (rd_u8(r) != 0)
        z->called = arena_zalloc(mem, (z->n + 1) * sizeof *z->called);
    for (size_t i = 0; z->called != NULL && i <= z->n; i++)
        get_name(r, z->called[i].s, sizeof z->called[i].s);
    z->ruled = rd_u8(r) != 0;
    z->has_dst = rd_u8(r) != 0;
    z->std_s = get_seconds(r);
    z->dst_s = get_seconds(r);
    get_name(r, z->std_called.s, sizeof z->std_called.s);
    get_name(r, z->dst_called.s, sizeof z->dst_called.s);
    if (z->has_dst) {
        get_day(r, &z->to_dst);
        get_day(r, &z->to_std);
    }
    return z;
}

const struct zone *zone_copy(const struct zone *z, struct arena *mem)
{
    struct zone *copy = arena_zalloc(mem, sizeof *copy);

    if (z == NULL)
        return copy;
    *copy = *z;
    if (z->n > 0) {
        copy->at = memcpy(arena_alloc(mem, z->n * sizeof *z->at), z->at, z->n * sizeof *z->at);
        copy->offsets = memcpy(arena_alloc(mem, z->n * sizeof *z->offsets), z->offsets,
                               z->n * sizeof *z->offsets);
    }
    if (z->called != NULL)
        copy->called = memcpy(arena_alloc(mem, (z->n + 1) * sizeof *z->called), z->called,
                              (z->n + 1) * sizeof *z->called);
    return copy;
}

static bool is_fixed(const struct zone *z)
{
    return z == NULL || (z->n == 0 && !z->has_dst);
}

static bool same_day(const struct zone_day *a, const struct zone_day *b)
{
    return a->kind == b->kind && a->month == b->month && a->week == b->week && a->day == b->day &&
           a->time_s == b->time_s;
}

static bool same_rule(const struct zone *a, const struct zone *b)
{
    return a->ruled == b->ruled && a->has_dst == b->has_dst && a->std_s == b->std_s &&
           strcmp(a->std_called.s, b->std_called.s) == 0 &&
           (!a->has_dst || (a->dst_s == b->dst_s && strcmp(a->dst_called.s, b->dst_called.s) == 0 &&
                            same_day(&a->to_dst, &b->to_dst) && same_day(&a->to_std, &b->to_std)));
}

bool zone_same(const struct zone *a, const struct zone *b)
{
    if (a == b)
        return true;
    if (is_fixed(a) || is_fixed(b))
        return is_fixed(a) && is_fixed(b) && zone_offset(a, 0) == zone_offset(b, 0) &&
               strcmp(zone_abbreviation(a, 0), zone_abbreviation(b, 0)) == 0;
    if (a->n != b->n || a->first_s != b->first_s || !same_rule(a, b) ||
        (a->called == NULL) != (b->called == NULL))
        return false;
    for (size_t i = 0; i < a->n; i++)
        if (a->at[i] != b->at[i] || a->offsets[i] != b->offsets[i])
            return false;
    for (size_t i = 0; a->called != NULL && i <= a->n; i++)
        if (strcmp(a->called[i].s, b->called[i].s) != 0)
            return false;
    return true;
}
