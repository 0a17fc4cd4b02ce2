/*
 * The locks may be taken in any order. A holder that this transaction has to wait for writes what
 * it has read, so one of the two is aborted anyway.
 */
#include "txn/gateway/scattered_validate.h"

#include "base/check.h"
#include "txn/gateway/txn_fan_out.h"

struct validation {
    struct txn *t;
    const struct readset *reads;
    struct readset left;
    tstamp asked;
};

static bool skip_to_read(void *arg, struct key_span *io_keys)
{
    const struct readset *r = ((const struct validation *)arg)->reads;

    return fan_out_skip_to_span(r->spans, r->n, io_keys);
}

/* Returns the first span that has some of the keys, and in *out_n how many do. */
static const struct key_span *spans_in(const struct readset *r, struct key_span keys, size_t n_max,
                                       size_t *out_n)
{
    size_t first = fan_out_find_span(r->spans, r->n, keys.start), n = 0;

    while (first + n < r->n && n < n_max && key_before_end(r->spans[first + n].start, keys.end))
        n++;
    *out_n = n;
    return &r->spans[first];
}

static bool prepare_validate(void *arg, struct key_span keys, struct async_op *a)
{
    struct validation *v = arg;
    struct request *rq = &a->op.rq;
    const struct key_span *spans;

    txn_op_init(v->t, &a->op, REQUEST_VALIDATE, LOCK_SHARED);
    spans = spans_in(v->reads, keys, REQUEST_SPANS_MAX, &rq->n_spans);
    ASSERT(rq->n_spans > 0);
    rq->spans = arena_alloc(&a->mem, rq->n_spans * sizeof *rq->spans);
    for (size_t i = 0; i < rq->n_spans; i++)
        rq->spans[i] = key_span_intersect(spans[i], keys);
    txn_prepare_no_wait(v->t, &a->op);
    return true;
}

static enum status take_validated(void *arg, const struct op *op, struct key_span *io_covered,
                                  struct err *err)
{
    struct validation *v = arg;
    const struct answer *a = &op->a;
    const struct key_span *spans;
    size_t n;

    (void)err;
    if (txn_take_answer(v->t, op, v->asked)) {
        io_covered->end = a->resume.len > 0 ? a->resume : op->rq.spans[a->n_got - 1].end;
        return ST_OK;
    }
    spans = spans_in(v->reads, *io_covered, SIZE_MAX, &n);
    for (size_t i = 0; i < n; i++) {
        struct key_span span = key_span_intersect(spans[i], *io_covered);

        if (key_span_is_single(span)) /* must not extend the span before it: readset_unite() */
            readset_add_key(&v->left, span.start);
        else
            readset_add(&v->left, span);
    }
    return ST_OK;
}

enum status validate_scattered(struct txn *t, struct readset *r, struct err *err)
{
    const struct txn_patience how = {t->deadline_mono_ns, t->cancel};
    struct validation v = {.t = t, .reads = r};
    const struct fan_out_work work = {.arg = &v,
                                      .narrow = skip_to_read,
                                      .prepare = prepare_validate,
                                      .take = take_validated,
                                      .takes_all = true};
    struct key_span keys;
    enum status st;

    if (r->n == 0)
        return ST_OK;
    keys = (struct key_span){r->spans[0].start, r->spans[r->n - 1].end};
    if (!txn_is_scattered(t, keys, LOCK_SHARED, 2, skip_to_read, &v))
        return ST_OK;
    v.asked = tt_now(t->s->o.tt).earliest;
    readset_init(&v.left);
    st = fan_out_run(t->s, keys, &work, &how, err);
    readset_fini(r);
    *r = v.left;
    readset_unite(r);
    return t->lost_locks ? txn_fail_lost_locks(t, err) : st;
}
