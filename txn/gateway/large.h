/*
 * large.h - values above TXN_VALUE_MAX_BYTES (T47).
 *
 * The gateway cuts such a value into pieces when it is written, and joins them when it is read. So
 * no message, log entry or engine row is larger than for other values. Except for the first
 * function, this is for txn/ only. Thread: the transaction's.
 */
#ifndef MRD_TXN_GATEWAY_LARGE_H
#define MRD_TXN_GATEWAY_LARGE_H

#include "storage/mvcc/large_format.h"
#include "txn/txn.h"

struct large_keys;
struct record_write;

/* From now on the transaction reads stubs and pieces as they are stored, so that it can copy or
 * measure them. Its scans must have no filter. */
void txn_read_as_stored(struct txn *t);

/* Buffers a write of any size, and deletes the pieces of a large value that the transaction has
 * read or written at that key. 54000. */
enum status large_write(struct txn *t, const struct record_write *w, struct err *err) MRD_CHECKED;

/* Replaces the stub in io->value, which was read with `lock` under the view in use, with the whole
 * value in mem. 53200 if that exceeds the arena's budget. */
enum status large_join(struct txn *t, struct mvcc_item *io, enum txn_lock lock, struct arena *mem,
                       struct err *err) MRD_CHECKED;
/* Does that for the items that have a stub. */
enum status large_join_all(struct txn *t, struct mvcc_item *items, size_t n, enum txn_lock lock,
                           struct arena *mem, struct err *err) MRD_CHECKED;
/* The same for the last own write of a key. Any other value stays as it is. */
enum status large_join_own(struct txn *t, struct bytes key, struct bytes *io_value,
                           struct arena *mem, struct err *err) MRD_CHECKED;
/* The same for the version that was current at `ts`, outside of any transaction. */
enum status large_join_at(struct txn_space *s, tstamp ts, const struct txn_patience *how,
                          struct bytes key, struct bytes *io_value, struct arena *mem,
                          struct err *err) MRD_CHECKED;

/* Returns whether an own write, which may be a deletion, is that of a piece. */
bool large_is_own_piece(const struct txn *t, struct bytes key);
void large_keys_free(struct large_keys *keys);

#endif
