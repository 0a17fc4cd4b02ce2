#include "sim_fan_out.h"

#include "txn/admin/tablet_list.h"
#include "txn/commit/outcome_home.h"
#include "txn/gateway/row_count.h"
#include "txn/space_int.h"

/* Each slice ends after one row, so that tablets are asked again. */
static struct bytes pack_counter(void *mem)
{
    return row_counter_pack(&(struct row_counter){.bytes_max = 0}, mem);
}

static enum status count_rows(struct txn *t, const struct txn_scan_options *o, struct row_count *io,
                              struct err *err)
{
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    enum status st;

    TRY(txn_scan_open(t, o, &scan, err));
    while ((st = txn_scan_next(scan, &key, &value, err)) == ST_OK) {
        if (key.len == 0)
            TRY(row_count_add(value, io, err));
        io->rows += key.len > 0;
    }
out:
    txn_scan_close(scan);
    return st == ST_NOTFOUND ? ST_OK : st;
}

static enum status check_counts(struct session *s, struct txn *t, struct err *err)
{
    struct txn_scan_options o = {.start = bytes_str("a"), .end = bytes_str("z")};
    struct row_count counted = {0}, read = {0};
    struct txn_scan_options reduced = o;
    enum status st;

    reduced.read_ahead = true;
    reduced.filter_arg = &s->mem;
    reduced.reducer_packed = pack_counter;
    TRY(count_rows(t, &reduced, &counted, err));
    TRY(count_rows(t, &o, &read, err));
    if (counted.rows != read.rows && !s->world->prof.lying_clock)
        sim_fail(s->world, "the tablets count %llu rows, and a scan reads %llu",
                 (unsigned long long)counted.rows, (unsigned long long)read.rows);
out:
    return st;
}

static enum status check_tiling(struct session *s, const struct txn *t, struct err *err)
{
    const struct txn_patience how = {t->deadline_mono_ns, t->cancel};
    struct txn_tablets list;
    struct bytes end = {0};
    enum status st;

    TRY(txn_tablets_in(t->s, (struct key_span){0}, &how, &s->mem, &list, err));
    for (size_t i = 0; i < list.n; i++) {
        const struct txn_tablet *tablet = &list.items[i];

        if (!bytes_eq(tablet->start, end) || key_span_is_empty(KEY_SPAN_OF(tablet)) ||
            (tablet->end.len == 0) != (i == list.n - 1))
            sim_fail(s->world, "tablet %zu of %zu in a list does not fit", i + 1, list.n);
        end = tablet->end;
    }
out:
    return st;
}

enum status fan_out_check(struct session *s, struct txn *t, struct err *err)
{
    return rng_chance(&s->world->rng, 0.5) ? check_counts(s, t, err) : check_tiling(s, t, err);
}

void fan_out_check_home(struct session *s, tstamp ts)
{
    struct txn_space *space = s->node->space;
    const struct txn_patience how = {.deadline_mono_ns = space_mono(space) + NS_PER_S};
    tstamp reported = 0;
    enum status st = txn_outcome_at(space, s->x.id, s->home, &how, &reported, NULL);

    if ((st == ST_ABORT || (st == ST_OK && reported != ts)) && !s->world->prof.lying_clock)
        sim_fail(s->world, "the home of a transaction does not know of its commit at %lld",
                 (long long)ts);
}
