#include "txn/admin/span_size.h"

#include "base/admission.h"
#include "storage/tablet/size_estimate.h"
#include "txn/admin/tablet_list.h"
#include "txn/gateway/fan_out.h"
#include "txn/gateway/row_count.h"

/* The size of the keys of one span in one tablet. */
struct part {
    uint64_t estimate;  /* 0: there is none */
    uint64_t exact_max; /* above this many counted bytes, a higher estimate is used */
    uint64_t counted;
    uint64_t shared_most; /* if the tablet has other keys too: the most that it can hold; else 0 */
    bool is_settled;      /* the second pass leaves it alone */
    const struct txn_tablet *tablet;
};

struct measurement {
    struct txn_space *space;
    tstamp began;
    struct key_spans keys; /* of the parts, in order */
    struct {
        ARRAY_OF(struct part)
    } parts;
};

static struct part estimate_part(struct txn_space *s, const struct txn_tablet *tablet,
                                 struct key_span span)
{
    struct group *g = store_group(s->o.store, tablet->group);
    struct part part = {.exact_max = SPAN_SIZE_EXACT_BYTES, .tablet = tablet};
    struct span_estimate estimate;

    if (!tablet->measured)
        return part;
    if (bytes_eq(span.start, tablet->start) && bytes_eq(span.end, tablet->end)) {
        part.estimate = tablet->bytes;
        if (part.estimate > SPAN_SIZE_EXACT_BYTES)
            part.exact_max = 0; /* it is only checked for being empty */
    } else if (g != NULL && group_is_member(g) &&
               tablet_estimate_span(group_tablet(g), span.start, span.end, &estimate)) {
        part.estimate = estimate.bytes;
        part.shared_most = estimate.most;
    }
    return part;
}

static void add_parts(struct measurement *m, const struct txn_tablets *tablets,
                      struct key_span whole)
{
    for (size_t i = txn_tablets_find(tablets, whole.start);
         i < tablets->n && key_before_end(tablets->items[i].start, whole.end); i++) {
        const struct txn_tablet *tablet = &tablets->items[i];
        struct key_span span = key_span_intersect(whole, KEY_SPAN_OF(tablet));

        *ARRAY_PUSH(&m->keys) = span;
        *ARRAY_PUSH(&m->parts) = estimate_part(m->space, tablet, span);
    }
}

/* An estimate below the counted bytes lags behind recent writes, and all rows are counted. */
static bool is_estimated(const struct part *p)
{
    return p->counted > p->exact_max && p->estimate > p->counted;
}

static uint64_t size_of(const struct part *p)
{
    return is_estimated(p) ? p->estimate : p->counted;
}

static bool is_in_doubt(const struct part *p)
{
    return p->shared_most != 0 && is_estimated(p);
}

static size_t part_at(const struct measurement *m, struct bytes key)
{
    return fan_out_find_span(m->keys.items, m->keys.n, key);
}

static bool skip_to_part(void *arg, struct key_span *io_keys)
{
    const struct measurement *m = arg;
    size_t i = part_at(m, io_keys->start);

    while (i < m->keys.n && (m->parts.items[i].is_settled || is_estimated(&m->parts.items[i])))
        i++;
    if (i < m->keys.n)
        *io_keys = key_span_intersect(*io_keys, m->keys.items[i]);
    return i < m->keys.n;
}

/* Each request reads at a timestamp of its own, because a table's history may be short. */
static bool ask_count(void *arg, struct key_span keys, struct async_op *a)
{
    const struct measurement *m = arg;
    const struct part *p = &m->parts.items[part_at(m, keys.start)];
    const struct row_counter counter = {
        .bytes_max = p->counted <= p->exact_max ? p->exact_max - p->counted : UINT64_MAX};
    struct request *rq = &a->op.rq;

    op_init(&a->op, m->space, REQUEST_SCAN, &a->mem);
    a->op.hands_back = true;
    rq->background = true;
    rq->start = keys.start;
    rq->end = keys.end;
    rq->max_rows = REQUEST_SLICE_ROWS;
    rq->reducer = row_counter_pack(&counter, &a->mem);
    if (space_now(m->space, &rq->t, NULL) != ST_OK)
        rq->t = m->began;
    return true;
}

static enum status take_count(void *arg, const struct op *op, struct key_span *io_covered,
                              struct err *err)
{
    struct measurement *m = arg;
    struct row_count count = {0};
    enum status st;

    TRY(op_result(op, err));
    for (size_t i = 0; i < op->a.n_rows; i++) {
        const struct request_row *row = &op->a.rows[i];

        if (row->key.len == 0)
            TRY(row_count_add(row->value, &count, err));
        else
            count.bytes += row->key.len + row->value.len;
    }
    m->parts.items[part_at(m, io_covered->start)].counted += count.bytes;
    if (!op->a.done)
        io_covered->end = op->a.resume;
out:
    return st;
}

static enum status count_parts(struct measurement *m, const struct txn_patience *how,
                               struct err *err)
{
    const struct fan_out_work work = {.arg = m,
                                      .narrow = skip_to_part,
                                      .prepare = ask_count,
                                      .take = take_count,
                                      .is_long_work = true};
    struct admission_ticket ticket;
    enum status st = space_now(m->space, &m->began, err);

    if (st != ST_OK)
        return st;
    if (m->space->admission != NULL)
        admission_enter(&ticket, m->space->admission,
                        (struct admission_claim){.tenant = ADMISSION_BACKGROUND,
                                                 .is_helper = true,
                                                 .cancel = how->cancel});
    st = fan_out_run(m->space, (struct key_span){0}, &work, how, err);
    if (m->space->admission != NULL)
        admission_end(&ticket);
    return st;
}

/* Rows may have been deleted since an estimate was made, so it has no lower bound. */
static bool could_cross(const struct measurement *m, uint64_t limit)
{
    uint64_t least = 0, most = 0;

    for (const struct part *p = m->parts.items; p < m->parts.items + m->parts.n; p++) {
        least += is_in_doubt(p) ? p->counted : size_of(p);
        most += is_in_doubt(p) ? p->shared_most : size_of(p);
    }
    return least <= limit && most > limit;
}

static enum status recount(struct measurement *m, struct size_limit *limit,
                           const struct txn_patience *how, struct err *err)
{
    struct part *const end = m->parts.items + m->parts.n;
    enum status st;

    for (struct part *p = m->parts.items; p < end; p++) {
        if (is_in_doubt(p))
            *p = (struct part){.tablet = p->tablet};
        else
            p->is_settled = true;
    }
    st = count_parts(m, how, err);
    for (const struct part *p = m->parts.items; p < end; p++)
        limit->recounted += p->is_settled ? 0 : p->counted;
    return st;
}

/* Only the estimate of a whole tablet includes old versions. */
static bool omits_old(const struct part *p)
{
    return !is_estimated(p) || p->shared_most != 0;
}

/* The old versions in a tablet are at most what the counted rows leave of its size. */
static bool may_omit_more(const struct measurement *m, uint64_t limit)
{
    const struct txn_tablet *last = NULL;
    uint64_t stored = 0, counted = 0;

    for (const struct part *p = m->parts.items; p < m->parts.items + m->parts.n; p++) {
        if (!omits_old(p))
            continue;
        if (!p->tablet->measured)
            return true;
        stored += p->tablet != last ? p->tablet->bytes : 0;
        counted += p->counted;
        last = p->tablet;
    }
    return stored > counted && stored - counted > limit;
}

static enum status report_omitted(struct measurement *m, const struct size_limit *limit,
                                  struct arena *mem, struct err *err)
{
    struct key_span *spans = arena_alloc(mem, m->parts.n * sizeof *spans);
    bool *is_reported = arena_zalloc(mem, m->parts.n);
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < m->parts.n; i++) {
        node_id leader = m->parts.items[i].tablet->leader;
        struct led_spans keys = {leader == m->space->o.node ? 0 : leader, spans, 0};

        if (is_reported[i])
            continue;
        for (size_t k = i; k < m->parts.n; k++) {
            if (m->parts.items[k].tablet->leader != leader)
                continue;
            is_reported[k] = true;
            if (omits_old(&m->parts.items[k]))
                spans[keys.n++] = m->keys.items[k];
        }
        if (keys.n > 0)
            st = limit->measure_old(limit->arg, keys, err);
    }
    return st;
}

enum status txn_span_size(struct txn_space *s, const struct key_span *spans, size_t n,
                          struct size_limit *limit, const struct txn_patience *how,
                          uint64_t *io_bytes, struct err *err)
{
    struct measurement m = {.space = s};
    struct txn_tablets tablets;
    struct key_spans united = {0};
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    for (size_t i = 0; i < n; i++)
        if (!key_span_is_empty(spans[i]))
            *ARRAY_PUSH(&united) = spans[i];
    united.n = united.n > 1 ? key_spans_unite(united.items, united.n) : united.n;
    TRY(txn_tablets_of_spans(s, united.items, united.n, how, &mem, &tablets, err));
    for (size_t i = 0; i < united.n; i++)
        add_parts(&m, &tablets, united.items[i]);
    TRY(count_parts(&m, how, err));
    if (limit != NULL && m.parts.n > 0 && could_cross(&m, limit->bytes))
        TRY(recount(&m, limit, how, err));
    for (size_t i = 0; i < m.parts.n; i++)
        *io_bytes += size_of(&m.parts.items[i]);
    if (limit != NULL && limit->measure_old != NULL && may_omit_more(&m, limit->old_bytes))
        st = report_omitted(&m, limit, &mem, err);
out:
    ARRAY_FINI(&united);
    ARRAY_FINI(&m.keys);
    ARRAY_FINI(&m.parts);
    arena_fini(&mem);
    return st;
}

struct engine *txn_local_engine(struct txn_space *s)
{
    return store_engine(s->o.store);
}
