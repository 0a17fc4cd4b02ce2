/*
 * decoder.h - the pgoutput messages of some publications, from an LSN on.
 *
 * Groups commits into transactions, gives each message its LSN, and describes a table before its
 * first change. It checks no privileges, and knows no slot.
 * Thread: one at a time; calls block. After an error it can only be closed.
 */
#ifndef MRD_SQL_CHANGES_REPLICATION_DECODER_H
#define MRD_SQL_CHANGES_REPLICATION_DECODER_H

#include "sql/catalog/last_catalog.h"
#include "sql/changes/replication/apply_order.h"

struct decoder;

struct decoder_options {
    struct apply_order_options source; /* `after` is the LSN at which to start */
    bool binary;
    /* Runs when a table is described, and before its later changes until it returns true. `then` is
     * the catalog of the change. */
    bool (*on_table)(void *arg, const struct catalog *then, uint32_t id);
    /* Runs before each change of a table, as of that change. An error ends the call. `dropped` is
     * its cache, which lasts as long as the decoder. */
    enum status (*check_table)(void *arg, const struct applied_change *c,
                               const struct object *table, struct last_catalogs *dropped,
                               struct err *err);
    void *on_table_arg; /* of both */
};

/* Valid until the next call. */
struct decoded_message {
    tstamp lsn; /* 0 if it describes a table or a type */
    uint32_t xid;
    bool ends_transaction;
    struct bytes data;
};

enum status decoder_open(const struct decoder_options *o, struct decoder **out,
                         struct err *err) MRD_CHECKED;
void decoder_close(struct decoder *d); /* NULL is fine */
/* Returns the next message of the ticks that end at or below `through`; ST_NOTFOUND after all. */
enum status decoder_next(struct decoder *d, tstamp through, struct decoded_message *out,
                         struct err *err) MRD_CHECKED;
/* Returns the end of the last tick whose messages were all returned. */
tstamp decoder_position(const struct decoder *d);
/* After ST_NOTFOUND: waits for a change, or for wait_ns, and returns the next `through`. */
enum status decoder_wait(struct decoder *d, int64_t wait_ns, tstamp *out_through,
                         struct err *err) MRD_CHECKED;

#endif
