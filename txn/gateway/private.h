/*
 * private.h - ranges of keys that only one transaction knows of until it commits (txn_make_private, T27). For txn/ only.
 *
 * What the transaction has written there lies in two layers. The upper one is its write buffer, as everywhere. The lower one is what has gone
 * ahead in batches (batches.h): committed versions, which are read without locks. A key that is in the upper layer stays there.
 * Views and scans see the lower layer as it was when they were opened: before it changes under one of them, the range notes a timestamp at which
 * it can be read as it was. Thread: the transaction's.
 */
#ifndef MRD_TXN_PRIVATE_H
#define MRD_TXN_PRIVATE_H

#include "txn/space_int.h"

struct private_range;

/* The one that holds the key; NULL: none does. Good until a range is added, or a savepoint is gone back to. */
struct private_range *private_find(const struct txn *t, struct bytes key);

/* Into one layer or the other. */
enum status private_write(struct txn *t, struct private_range *r, const struct record_write *w,
                          struct err *err) MRD_CHECKED;
/* Returns how many writes have bypassed the buffer. The transaction must have had a range. */
uint64_t private_count_ahead(const struct txn *t);
/* As txn_get_many, for items that all lie in the range. */
enum status private_gets(struct txn *t, struct private_range *r, struct mvcc_item *items, size_t n,
                         struct arena *mem, size_t *out_n, struct err *err) MRD_CHECKED;
/* Was the key written in the lower layer after write number seq, which a view holds on to? */
enum status private_wrote_since(struct txn *t, struct private_range *r, uint64_t seq,
                                struct bytes key, bool *out, struct err *err) MRD_CHECKED;

/* For each slice of a scan that sees the writes up to number seq: *io_reader (NULL at first; the caller frees it) reads the lower layer as it was
 * then. ST_NOTFOUND: it was empty. */
enum status private_scan_reader(struct txn *t, struct private_range *r, uint64_t seq,
                                struct txn **io_reader, struct err *err) MRD_CHECKED;

/* The savepoint is forgotten; the transaction goes back to it. */
void private_release(struct txn *t, size_t savepoint);
void private_rollback_to(struct txn *t, size_t savepoint);
/* Before the commit: all that goes ahead has arrived. */
enum status private_flush(struct txn *t, struct err *err) MRD_CHECKED;
/* Before a rollback gives up the locks, and at the end: waits for batches on their way. */
void private_free(struct txn *t);

#endif
