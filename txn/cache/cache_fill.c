/* Requests the read leases for one result, from one tablet after another. */
#include <inttypes.h>

#include "base/check.h"
#include "txn/admin/version.h"
#include "txn/cache/cache_gateway.h"
#include "txn/space_int.h"

/* The result waits for the leases, so a tablet without a leader must not delay it for long. */
enum { PATIENCE_MS = 200, PATIENCE_ROUND_TRIPS = 3 };

struct fill {
    struct txn_space *space;
    const struct lease_request *request;
    tstamp t;
    struct key_span *spans; /* that are not leased yet; NULL for the catalog version */
    size_t n_spans;
    struct arena mem;
};

void txn_record_reads(struct txn *t)
{
    ASSERT(t->mode == TXN_READ_ONLY);
    t->records_reads = true;
}

static void skip_below(struct fill *f, struct bytes key)
{
    while (f->n_spans > 0 && bytes_cmp(f->spans->start, key) < 0) {
        if (bytes_cmp(f->spans->end, key) > 0) {
            f->spans->start = key;
            return;
        }
        f->spans++;
        f->n_spans--;
    }
}

/* Leases the keys that the first tablet has. Returns false if that fails. */
static bool lease_next(struct fill *f, struct buf *out)
{
    struct txn_space *s = f->space;
    struct err why;
    struct op op;
    bool granted;

    op_init(&op, s, REQUEST_CACHE_LEASE, &f->mem);
    op.deadline_mono_ns = space_mono(s) + PATIENCE_MS * (int64_t)NS_PER_MS +
                          PATIENCE_ROUND_TRIPS * atomic_load(&s->farthest_rtt_ns);
    op.rq.lease = *f->request;
    op.rq.t = f->t;
    op.rq.spans = f->spans;
    op.rq.n_spans = f->n_spans;
    granted = op_run(&op, &why) == ST_OK && op.a.value.len > 0;
    if (granted) {
        buf_put(out, op.a.value.ptr, op.a.value.len);
        if (op.a.done)
            f->n_spans = 0;
        else
            skip_below(f, op.a.resume);
    }
    op_fini(&op);
    return granted;
}

static void lease_all(struct fill *f, tstamp catalog, struct buf *out)
{
    bool granted;
    int n = 0;

    buf_printf(out, "%c %" PRIu64 " %" PRId64 ";", CACHE_FILL, f->request->id, catalog);
    if (!version_allows(txn_cluster_version(f->space), FEATURE_CACHE_LEASES))
        return;
    arena_init(&f->mem, 0);
    do
        granted = lease_next(f, out);
    while (granted && f->n_spans > 0 && ++n < CACHE_GRANTS_MAX);
    if (granted && f->n_spans == 0)
        buf_printf(out, "%c;", CACHE_KEEP);
    arena_fini(&f->mem);
}

void txn_lease_reads(struct txn *t, const struct lease_request *r, tstamp catalog, struct buf *out)
{
    struct fill f = {.space = t->s, .request = r, .t = t->read_ts};

    if (!t->records_reads) /* it has read too much */
        return;
    t->records_reads = false;
    readset_unite(&t->reads);
    f.spans = t->reads.spans;
    f.n_spans = t->reads.n;
    if (f.n_spans == 0) /* such as WHERE false: the result depends on the catalog alone */
        buf_printf(out, "%c %" PRIu64 " %" PRId64 ";%c;", CACHE_FILL, r->id, catalog, CACHE_KEEP);
    else if (f.n_spans <= CACHE_SPANS_MAX)
        lease_all(&f, catalog, out);
    readset_fini(&t->reads);
}

void txn_lease_catalog(struct txn_space *s, const struct lease_request *r, tstamp catalog,
                       struct buf *out)
{
    lease_all(&(struct fill){.space = s, .request = r, .t = catalog}, catalog, out);
}
