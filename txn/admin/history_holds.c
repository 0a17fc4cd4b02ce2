#include "txn/admin/history_holds.h"

#include <stdlib.h>

#include "storage/mvcc/mvcc_keep.h"
#include "storage/protected_history.h"
#include "txn/admin/admin.h"
#include "txn/admin/protection.h"
#include "txn/space_int.h"

struct settings {
    const struct keep_range *items; /* those that are stored come first, by start */
    size_t n;
};

enum status history_holds_read(struct hold_source source, struct txn *t,
                               const struct txn_patience *how, struct arena *mem,
                               struct history_holds *out, struct err *err)
{
    *out = (struct history_holds){0};
    return source.read == NULL ? ST_OK : source.read(source.arg, t, how, mem, out, err);
}

const struct history_hold *history_holds_find(const struct history_holds *holds, struct bytes key,
                                              tstamp died)
{
    for (size_t i = 0; i < holds->n; i++) {
        const struct history_hold *h = &holds->items[i];

        if (h->since < died && bytes_cmp(h->start, key) <= 0 && bytes_cmp(key, h->end) < 0)
            return h;
    }
    return NULL;
}

static int by_start_and_age(const void *a, const void *b)
{
    const struct history_hold *x = a, *y = b;
    int order = bytes_cmp(x->start, y->start);

    return order != 0 ? order : (x->since > y->since) - (x->since < y->since);
}

/* The store collects up to `now` less the history at most, so a history that reaches back to a hold
 * keeps it. A multiple of the span's own history changes seldom, so it starts few passes of the
 * collection. Returns a hold that has made a history longer, or NULL. */
static const struct history_hold *lengthen(struct settings *io, struct history_holds holds,
                                           tstamp now, struct arena *mem)
{
    struct keep_range *all = arena_alloc(mem, (io->n + holds.n) * sizeof *all);
    const struct history_hold *effective = NULL;
    size_t n_stored = io->n, at = 0;
    int64_t longest = 0;

    for (size_t i = 0; i < n_stored; i++) {
        all[i] = io->items[i];
        longest = all[i].ns > longest ? all[i].ns : longest;
    }
    io->items = all;
    qsort(holds.items, holds.n, sizeof *holds.items, by_start_and_age);
    for (const struct history_hold *h = holds.items; h < holds.items + holds.n; h++) {
        int64_t own = h->history_ns;
        bool is_stored;

        if (h > holds.items && bytes_eq(h->start, h[-1].start))
            continue;
        while (at < n_stored && bytes_cmp(all[at].start, h->start) < 0)
            at++;
        is_stored = at < n_stored && bytes_eq(all[at].start, h->start);
        if (is_stored)
            own = all[at].ns != 0 ? all[at].ns : longest > own ? longest : own;
        if (now - h->since < own)
            continue;
        all[is_stored ? at : io->n++] =
            (struct keep_range){h->start, h->end, ((now - h->since) / own + 1) * own};
        effective = h;
    }
    return effective;
}

static void apply_holds(struct txn_space *s, struct settings *io, struct history_holds holds,
                        tstamp now, struct arena *mem)
{
    struct settings held = *io;
    const struct history_hold *h = holds.n == 0 ? NULL : lengthen(&held, holds, now, mem);
    bool overrides = h != NULL && store_read_only(s->o.store);

    if (overrides && !s->overrides_holds)
        log_event(s->o.log, LOG_ERROR, "protection.overridden",
                  "timestamp=%lld owner=\"%s\" reason=\"the disk is low\"", (long long)h->since,
                  h->owner);
    s->overrides_holds = overrides;
    if (!overrides)
        *io = held;
}

enum status txn_learn_held_histories(struct txn_space *s, struct hold_source source,
                                     const struct txn_patience *how, struct err *err)
{
    const struct txn_options opts = {
        .mode = TXN_READ_ONLY, .deadline_mono_ns = how->deadline_mono_ns, .cancel = how->cancel};
    struct history_holds holds;
    struct settings settings;
    struct protection oldest;
    struct txn *t = NULL;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(txn_begin(s, &opts, &t, err));
    TRY(txn_histories(t, &mem, &settings.items, &settings.n, err));
    TRY(protections_oldest(t, &mem, &oldest, err));
    TRY(history_holds_read(source, t, how, &mem, &holds, err));
    if (source.read != NULL)
        apply_holds(s, &settings, holds, txn_read_ts(t), &mem);
    store_protect_history(s->o.store, oldest.ts); /* before the read's timestamp lets GC advance */
    store_tell_histories(s->o.store, settings.items, settings.n, txn_read_ts(t));
out:
    txn_free(t);
    arena_fini(&mem);
    return st;
}

enum status txn_learn_histories(struct txn_space *s, const struct txn_patience *how,
                                struct err *err)
{
    return txn_learn_held_histories(s, (struct hold_source){0}, how, err);
}
