/* FROM HISTORY: a read-only transaction at the restore's timestamp. */
#include <stdlib.h>

#include "base/check.h"
#include "sql/catalog/change.h"
#include "sql/catalog/cluster_mode.h"
#include "sql/recovery/restore/source.h"
#include "sql/sysviews/virtual_pg.h"
#include "txn/admin/tablet_list.h"
#include "txn/core/conflict.h"

struct history {
    struct restore_source source;
    struct txn_space *space;
    struct txn_patience how;
    struct txn *txn;
    struct txn_scan *scan;
};

static enum status explain(tstamp ts, enum status st, struct err *err)
{
    char text[BACKUP_TIME_TEXT];
    struct conflict c = {0};

    if (!restore_is_too_old(st, err))
        return st;
    (void)conflict_read(err->detail, &c); /* without a horizon the interval stays unnamed */
    (void)err_set(err, ST_REJECT, SQLSTATE_SNAPSHOT_TOO_OLD,
                  "the history at %s is no longer retained", backup_time_text(ts, text));
    if (c.horizon != 0)
        (void)err_detail(err, "Restorable from history: %s to now.",
                         backup_time_text((c.horizon / 1000 + 1) * 1000, text));
    return err_hint(err, "Restore from a backup. To retain more history, use ALTER TABLE ... SET "
                         "(history = '7 days').");
}

static enum status history_seek(struct restore_source *s, const struct table *t, struct bytes start,
                                struct bytes end, struct err *err)
{
    struct history *h = (struct history *)s;
    const struct txn_scan_options o = {.start = start, .end = end, .lock = TXN_LOCK_NONE};

    txn_scan_close(h->scan);
    h->scan = NULL;
    if (t != NULL && t->partitioning != NULL) /* its partitions may have a longer history */
        return ST_OK;
    return explain(s->ts, txn_scan_open(h->txn, &o, &h->scan, err), err);
}

static enum status history_next(struct restore_source *s, struct bytes *out_key,
                                struct bytes *out_value, struct err *err)
{
    struct history *h = (struct history *)s;

    if (h->scan == NULL)
        return ST_NOTFOUND;
    return explain(s->ts, txn_scan_next(h->scan, out_key, out_value, err), err);
}

/* Each cut costs a split, so tiny tablets share one. */
static size_t count_worthwhile_cuts(const struct txn_tablets *list, size_t n_max)
{
    enum { CUTS_MIN = 15, CUT_BYTES = 1024 * 1024 };
    uint64_t bytes = 0, n;

    for (size_t i = 0; i < list->n; i++)
        bytes += list->items[i].measured ? list->items[i].bytes : CUT_BYTES;
    n = bytes / CUT_BYTES > CUTS_MIN ? bytes / CUT_BYTES : CUTS_MIN;
    return n < n_max ? (size_t)n : n_max;
}

/* The tablets of today are the only measure of the rows of then that costs no scan. */
static enum status history_cut(struct restore_source *s, struct key_span span, size_t n_max,
                               struct arena *mem, struct restore_cuts *out, struct err *err)
{
    const struct history *h = (struct history *)s;
    struct txn_tablets list;
    enum status st = txn_tablets_in(h->space, span, &h->how, mem, &list, err);

    if (st != ST_OK)
        return st;
    n_max = count_worthwhile_cuts(&list, n_max);
    *out = (struct restore_cuts){.keys = arena_alloc(mem, n_max * sizeof *out->keys)};
    for (size_t step = (list.n + n_max) / (n_max + 1), i = step; i < list.n; i += step)
        out->keys[out->n++] = list.items[i].start;
    ASSERT(out->n <= n_max);
    return ST_OK;
}

static void history_close(struct restore_source *s)
{
    struct history *h = (struct history *)s;

    txn_scan_close(h->scan);
    txn_free(h->txn);
    catalog_unref(s->all);
    free(h);
}

enum status restore_begin_at(struct txn_space *space, tstamp ts, const struct txn_patience *how,
                             struct txn **out, struct err *err)
{
    const struct txn_options o = {.mode = TXN_READ_ONLY,
                                  .read_ts = ts,
                                  .deadline_mono_ns = how->deadline_mono_ns,
                                  .cancel = how->cancel};

    return txn_begin(space, &o, out, err);
}

static enum status read_catalog(struct txn *t, struct catalog *later, struct catalog **out,
                                struct err *err)
{
    return later != NULL ? catalog_read_earlier(t, later, out, err)
                         : catalog_read(t, NULL, &system_views, out, err);
}

enum status restore_source_history(struct txn_space *space, tstamp ts,
                                   const struct txn_patience *how, struct catalog *later,
                                   struct restore_source **out, struct err *err)
{
    static const struct restore_source_ops ops = {history_seek, history_next, NULL, history_close,
                                                  history_cut};
    struct history *h = xcalloc(1, sizeof *h);
    enum status st;

    h->source = (struct restore_source){.ops = &ops, .ts = ts};
    h->space = space;
    h->how = *how;
    TRY(restore_begin_at(space, ts, how, &h->txn, err));
    txn_in_background(h->txn);
    TRY(explain(ts, read_catalog(h->txn, later, &h->source.all, err), err));
    *out = &h->source;
    return ST_OK;
out:
    history_close(&h->source);
    return st;
}

enum status restore_source_consistent(struct txn_space *space, tstamp ts,
                                      const struct txn_patience *how, struct restore_source **out,
                                      struct err *err)
{
    struct restore_source *s = NULL;
    struct cluster_mode mode;
    enum status st = restore_source_history(space, ts, how, NULL, &s, err);

    if (st != ST_OK)
        return st;
    mode = catalog_mode(s->all);
    if (!cluster_mode_is_loading(mode.kind)) {
        *out = s;
        return ST_OK;
    }
    restore_source_close(s);
    if (mode.kind == CLUSTER_MODE_STANDBY)
        return restore_source_history(space, mode.read_ts, how, NULL, out, err);
    (void)err_set(err, ST_REJECT, SQLSTATE_SNAPSHOT_TOO_OLD,
                  "cannot restore from a time at which the cluster was being restored");
    return err_hint(err, "Choose a time before or after that restore.");
}

enum status restore_load_catalog(struct txn_space *space, tstamp ts, const struct txn_patience *how,
                                 struct catalog **io, struct err *err)
{
    struct catalog *previous = *io;
    struct txn *t = NULL;
    enum status st;

    *io = NULL;
    TRY(restore_begin_at(space, ts, how, &t, err));
    TRY(read_catalog(t, previous, io, err));
out:
    catalog_unref(previous);
    txn_free(t);
    return st;
}
