/*
 * exec_freed.h - keys that are locked when a statement ends, in a transaction that goes on.
 *
 * Those of unique indexes that it frees: whoever wants such a key for a row of his own locks the entry, and then waits for the row that it belongs to. If the
 * entry were locked only at commit, its owner would wait there for him, and one of the two would be aborted. And under SERIALIZABLE those of rows that it has locked FOR UPDATE, so
 * that nobody comes to refer to them; the other levels lock them with their rows.
 *
 * Thread: the run's.
 */
#ifndef MRD_SQL_EXEC_FREED_H
#define MRD_SQL_EXEC_FREED_H

#include "base/arena.h"
#include "txn/txn.h"

struct freed_keys {
    struct arena *mem; /* borrowed; it is reset */
    enum txn_lock lock;
    struct mvcc_item items[TXN_GETS_MAX];
    size_t n;
};

/* Once there are many they are locked at once. */
enum status freed_note(struct freed_keys *f, struct txn *t, struct bytes key,
                       struct err *err) MRD_CHECKED;
/* The statement ends. */
enum status freed_lock(struct freed_keys *f, struct txn *t, struct err *err) MRD_CHECKED;

/* Keeps a row that was locked for a write which may not happen (T42). Those that do not fit are
 * left out: others then wait for them as if they were written. */
void freed_note_unwritten(struct freed_keys *f, struct bytes key);
/* The statement has made its writes. */
enum status freed_leave_unwritten(struct freed_keys *f, struct txn *t, struct err *err) MRD_CHECKED;

#endif
