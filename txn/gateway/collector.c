#include "txn/gateway/collector.h"

#include "base/admission.h"
#include "base/clock.h"
#include "storage/mvcc/large_format.h"
#include "txn/gateway/row_count.h"

enum { ROWS_PER_YIELD = 32 };

void collector_open(struct collector *c, const struct request *rq, struct answer *a)
{
    *c = (struct collector){.rq = rq, .a = a};
    a->n_rows = a->row_bytes = 0;
    if (rq->reducer.len == 0)
        return;
    c->reducers = rq->reducer.ptr[0] == ROW_COUNT_FORMAT ? &row_count_reducers : rq->reducers;
    c->reducer = c->reducers != NULL ? c->reducers->open(rq->reducer) : NULL;
    c->until_mono = mono_now() + COLLECTOR_REDUCE_MS * (int64_t)NS_PER_MS;
}

/* The reducers of SQL take whole rows, so a large value is left to the gateway (T47). */
static inline enum txn_reduced reduce(struct collector *c, struct bytes key, struct bytes value)
{
    if (large_kind_of(value) == LARGE_NONE || c->reducers == &row_count_reducers)
        return c->reducers->add(c->reducer, key, value);
    return large_kind_of(value) == LARGE_PIECE ? TXN_ROW_TAKEN : TXN_ROW_LEFT;
}

bool collector_row(void *arg, struct bytes key, tstamp ts, struct bytes value)
{
    struct collector *c = arg;
    const struct request *rq = c->rq;
    enum txn_reduced fate = c->reducer == NULL ? TXN_ROW_LEFT : reduce(c, key, value);

    if (fate == TXN_ROW_LEFT && large_passes(rq->filter, rq->filter_arg, key, value))
        answer_add(c->a, key, ts, value);
    if (++c->n_rows % ROWS_PER_YIELD == 0)
        admission_yield();
    c->full = fate == TXN_ROW_TAKEN_LAST || c->a->row_bytes >= REQUEST_SLICE_BYTES;
    return !c->full;
}

size_t collector_max_rows(const struct collector *c)
{
    return c->reducer != NULL ? REQUEST_SIFT_ROWS : c->rq->max_rows;
}

struct mvcc_skip collector_skip(const struct collector *c)
{
    const struct request *rq = c->rq;

    return (struct mvcc_skip){.span = rq->skip, .arg = rq->filter_arg, .max_rows = rq->limit};
}

bool collector_goes_on(const struct collector *c, const struct tablet_range *tablet)
{
    return c->reducer != NULL && c->rq->mode == 0 && !c->full && !c->a->done &&
           range_holds(tablet, c->a->resume) && mono_now() < c->until_mono;
}

void collector_close(struct collector *c)
{
    if (c->reducer == NULL)
        return;
    answer_add(c->a, bytes_of(NULL, 0), 0, c->reducers->summary(c->reducer));
    c->reducers->close(c->reducer);
    c->reducer = NULL;
}
