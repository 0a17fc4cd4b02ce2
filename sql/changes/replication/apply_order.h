/*
 * apply_order.h - the published changes of each commit, in the order in which they were made.
 *
 * A stream returns a commit's changes by key. Those without steps come first: truncations, deletes,
 * updates and inserts (LR4). They are buffered to reorder them; above APPLY_BUFFER_BYTES the commit
 * is read again for each kind instead. Those with steps follow, sorted by their numbers.
 * Thread: one at a time; calls block. After an error it can only be closed.
 */
#ifndef MRD_SQL_CHANGES_REPLICATION_APPLY_ORDER_H
#define MRD_SQL_CHANGES_REPLICATION_APPLY_ORDER_H

#include "sql/catalog/publication.h"
#include "sql/changes/stream/stream.h"

enum { APPLY_BUFFER_BYTES = 4 * 1024 * 1024 };

struct apply_order;

/* All pointers are borrowed until it is closed. */
struct apply_order_options {
    struct txn_space *space;
    struct catalog_cache *cache;
    const struct func_env *env;
    struct txn_patience how;
    struct publication_names publications;
    tstamp after;
    /* Called now and then while a large commit is read without a result. An error ends the call. */
    enum status (*keep_alive)(void *arg, struct err *err);
    void *arg;
};

/* Valid until the next call. */
struct applied_change {
    enum publish_action action;
    tstamp ts;
    const struct catalog *catalog; /* it has the types of the tables, but perhaps not the tables */
    const struct table *const *tables; /* one, except in a truncation */
    size_t n_tables;
    /* 0 if the tables are as the commit leaves them; else it tells their definitions apart. */
    uint64_t definition;
    unsigned truncate_options;       /* as pgoutput has them */
    struct bytes old_key, old_value; /* of an update or a delete */
    struct bytes new_key, new_value; /* of an insert or an update */
};

/* 72000, also from later calls, if the history is gone. */
enum status apply_order_open(const struct apply_order_options *o, struct apply_order **out,
                             struct err *err) MRD_CHECKED;
void apply_order_close(struct apply_order *a); /* NULL is fine */
/* As stream_next() and stream_wait(). */
enum status apply_order_next(struct apply_order *a, tstamp through, struct applied_change *out,
                             struct err *err) MRD_CHECKED;
enum status apply_order_wait(struct apply_order *a, int64_t wait_ns, tstamp *out_through,
                             struct err *err) MRD_CHECKED;

#endif
