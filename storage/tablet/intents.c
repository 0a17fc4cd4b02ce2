#include "storage/tablet/intents.h"

#include <stdlib.h>

#include "base/check.h"

enum { ROW_FORMAT = 1, PARTS_MIN = 8 };

static void free_part(struct intents_part *p)
{
    free((void *)(uintptr_t)p->first.ptr); /* our own memory */
}

static void free_one(struct intents *x)
{
    for (size_t i = 0; i < x->n_parts; i++)
        free_part(&x->parts[i]);
    free(x->parts);
    free(x);
}

void intents_fini(struct intents_table *t)
{
    for (struct intents *x = t->first, *next; x != NULL; x = next) {
        next = x->next;
        free_one(x);
    }
    t->first = NULL;
}

struct intents *intents_find(const struct intents_table *t, struct txn_id id)
{
    struct intents *x = t->first;

    while (x != NULL &&
           !(x->id.start == id.start && x->id.gateway == id.gateway && x->id.counter == id.counter))
        x = x->next;
    return x;
}

struct intents *intents_add(struct intents_table *t, const struct intents *like)
{
    struct intents *x = xmalloc(sizeof *x);

    ASSERT(intents_find(t, like->id) == NULL);
    *x = *like;
    x->parts = NULL;
    x->n_parts = x->cap_parts = 0;
    x->next = t->first;
    t->first = x;
    return x;
}

void intents_remove(struct intents_table *t, struct intents *x)
{
    struct intents **at = &t->first;

    while (*at != x)
        at = &(*at)->next;
    *at = x->next;
    free_one(x);
}

void intents_add_part(struct intents *x, uint32_t number, struct bytes first, struct bytes last)
{
    uint8_t *keys = xmalloc(first.len + last.len);

    if (x->n_parts == x->cap_parts) {
        x->cap_parts = x->cap_parts == 0 ? PARTS_MIN : x->cap_parts * 2;
        x->parts = xrealloc(x->parts, x->cap_parts * sizeof *x->parts);
    }
    memcpy(keys, first.ptr, first.len);
    memcpy(keys + first.len, last.ptr, last.len);
    x->parts[x->n_parts++] = (struct intents_part){.number = number,
                                                   .first = bytes_of(keys, first.len),
                                                   .last = bytes_of(keys + first.len, last.len)};
}

void intents_remove_part(struct intents *x, size_t i)
{
    ASSERT(i < x->n_parts);
    free_part(&x->parts[i]);
    x->n_parts--;
    memmove(&x->parts[i], &x->parts[i + 1], (x->n_parts - i) * sizeof *x->parts);
}

void intents_encode(struct buf *out, const struct intents *x)
{
    buf_put_u8(out, ROW_FORMAT);
    buf_put_u8(out, (uint8_t)x->state);
    buf_put_u64(out, (uint64_t)x->ts);
    buf_put_u32(out, x->last);
    buf_put_u32(out, x->count);
}

bool intents_decode(struct bytes row, struct intents *out)
{
    struct rd r = rd_of(row);
    uint8_t format = rd_u8(&r), state = rd_u8(&r);

    *out = (struct intents){.ts = (tstamp)rd_u64(&r)};
    out->last = rd_u32(&r);
    out->count = rd_u32(&r);
    if (r.bad || rd_left(&r) != 0 || format != ROW_FORMAT || state < INTENTS_OPEN ||
        state > INTENTS_DROPPED)
        return false;
    out->state = (enum intents_state)state;
    out->ended = out->state >= INTENTS_COMMITTED;
    return true;
}

void intents_encode_part(struct buf *out, struct bytes first, struct bytes last, struct bytes body)
{
    buf_put_u8(out, ROW_FORMAT);
    buf_put_bytes(out, first);
    buf_put_bytes(out, last);
    buf_put(out, body.ptr, body.len);
}

bool intents_decode_part(struct bytes row, struct bytes *out_first, struct bytes *out_last,
                         struct bytes *out_body)
{
    struct rd r = rd_of(row);
    uint8_t format = rd_u8(&r);

    *out_first = rd_bytes(&r);
    *out_last = rd_bytes(&r);
    *out_body = rd_raw(&r, rd_left(&r));
    return !r.bad && format == ROW_FORMAT && out_first->len > 0 &&
           bytes_cmp(*out_first, *out_last) <= 0;
}
