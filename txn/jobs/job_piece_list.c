#include "txn/jobs/job_piece_list.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"
#include "txn/jobs/job_pieces.h"

static struct piece *piece_new(struct key_span span)
{
    struct piece *p = xcalloc(1, sizeof *p);

    buf_assign(&p->start, span.start);
    buf_assign(&p->end, span.end);
    return p;
}

void piece_list_init(struct piece_list *l, struct key_span keys)
{
    *l = (struct piece_list){.first = piece_new(keys)};
    buf_assign(&l->start, keys.start);
    buf_assign(&l->end, keys.end);
}

void piece_list_fini(struct piece_list *l)
{
    while (l->first != NULL)
        piece_list_end(l, &l->first);
    buf_fini(&l->start);
    buf_fini(&l->end);
}

bool piece_list_has_keys(const struct piece_list *l, struct key_span keys)
{
    return bytes_eq(buf_bytes(&l->start), keys.start) && bytes_eq(buf_bytes(&l->end), keys.end);
}

uint64_t piece_list_count_done(const struct piece_list *l)
{
    uint64_t n = l->n_ended;

    for (const struct piece *p = l->first; p != NULL; p = p->next)
        n += p->n_done;
    return n;
}

void piece_cut(struct piece *p, struct bytes key)
{
    ASSERT(p->at.len == 0 && bytes_cmp(buf_bytes(&p->start), key) < 0); /* J10 */
    ASSERT(key_before_end(key, buf_bytes(&p->end)));
    if (!MUTATED(piece_loses_right_half)) {
        struct piece *rest = piece_new((struct key_span){key, buf_bytes(&p->end)});

        rest->next = p->next;
        p->next = rest;
    }
    buf_assign(&p->end, key);
}

void piece_list_end(struct piece_list *l, struct piece **place)
{
    struct piece *p = *place;

    l->n_ended += p->n_done;
    *place = p->next;
    buf_fini(&p->start);
    buf_fini(&p->end);
    buf_fini(&p->at);
    free(p);
}

static bool joins_next(const struct piece *p)
{
    return p->at.len == 0 && p->next != NULL && p->next->at.len == 0 &&
           bytes_eq(buf_bytes(&p->end), buf_bytes(&p->next->start));
}

void piece_list_encode(const struct piece_list *l, struct buf *out)
{
    buf_put_u8(out, JOB_SPREAD_FORMAT);
    key_span_put(out, (struct key_span){buf_bytes(&l->start), buf_bytes(&l->end)});
    buf_put_varint(out, l->n_ended);
    for (const struct piece *p = l->first; p != NULL; p = p->next) {
        struct bytes start = buf_bytes(&p->start);

        while (joins_next(p))
            p = p->next;
        key_span_put(out, (struct key_span){start, buf_bytes(&p->end)});
        buf_put_bytes(out, buf_bytes(&p->at));
        buf_put_varint(out, p->n_done);
    }
}

bool piece_list_decode(struct bytes in, struct piece_list *out)
{
    struct rd r = rd_of(in);
    bool is_valid = rd_u8(&r) == JOB_SPREAD_FORMAT;
    struct key_span keys = key_span_read(&r);
    struct piece **place = &out->first;

    *out = (struct piece_list){.n_ended = rd_varint(&r)};
    buf_assign(&out->start, keys.start);
    buf_assign(&out->end, keys.end);
    for (; !r.bad && rd_left(&r) > 0; place = &(*place)->next) {
        *place = piece_new(key_span_read(&r));
        buf_assign(&(*place)->at, rd_bytes(&r));
        (*place)->n_done = rd_varint(&r);
        is_valid &= !key_span_is_empty(piece_span(*place));
    }
    return is_valid && !r.bad;
}
