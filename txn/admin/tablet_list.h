/*
 * tablet_list.h - the tablets of a span, as their leaders describe them.
 *
 * All leaders are asked at once (T44), so a list takes about one round trip. A tablet without a
 * leader fails it after the operation timeout. `how` limits the whole list, and may be NULL.
 * Thread: any that may block.
 */
#ifndef MRD_TXN_ADMIN_TABLET_LIST_H
#define MRD_TXN_ADMIN_TABLET_LIST_H

#include "base/key_span.h"
#include "txn/admin/admin.h"

/* The tablets ascend, and each ends where the next begins. The first and the last may reach beyond
 * the span. A tablet that was split or merged meanwhile may be cut short, or appear twice. */
struct txn_tablets {
    struct txn_tablet *items;
    size_t n;
};

/* Lists the tablets that hold keys of the span, into mem. A zeroed span has all keys. */
enum status txn_tablets_in(struct txn_space *s, struct key_span keys,
                           const struct txn_patience *how, struct arena *mem,
                           struct txn_tablets *out, struct err *err) MRD_CHECKED;
/* The same for several spans, which are disjoint, not empty and in order. The tablets between them
 * are left out. */
enum status txn_tablets_of_spans(struct txn_space *s, const struct key_span *spans, size_t n,
                                 const struct txn_patience *how, struct arena *mem,
                                 struct txn_tablets *out, struct err *err) MRD_CHECKED;
/* Like txn_tablets_in(), after `t` has passed and every leader has applied its log up to it. So the
 * list shows every membership change with a deadline up to `t`. */
enum status txn_tablets_after(struct txn_space *s, struct key_span keys, tstamp t,
                              const struct txn_patience *how, struct arena *mem,
                              struct txn_tablets *out, struct err *err) MRD_CHECKED;
/* Makes the leaders of those tablets whose safe_ts is below `t` apply their logs up to it. The keys
 * that a split has taken from one of them since are left out. */
enum status txn_tablets_close(struct txn_space *s, const struct txn_tablets *list, tstamp t,
                              const struct txn_patience *how, struct err *err) MRD_CHECKED;
/* Returns the index of the first tablet that ends above the key, or list->n. */
size_t txn_tablets_find(const struct txn_tablets *list, struct bytes key);

#endif
