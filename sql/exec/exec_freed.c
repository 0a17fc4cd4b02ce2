#include "sql/exec/exec_freed.h"

#include <stdlib.h>

#include "sql/exec/exec_write.h"
#include "txn/gateway/row_locks.h"

enum status freed_lock(struct freed_keys *f, struct txn *t, struct err *err)
{
    enum status st = ST_OK;

    qsort(f->items, f->n, sizeof *f->items, items_by_key);
    for (size_t at = 0, got; at < f->n; at += got)
        TRY(txn_get_many(t, &f->items[at], f->n - at, f->lock, f->mem, &got, err));
    f->n = 0;
    arena_reset(f->mem);
out:
    return st;
}

enum status freed_note(struct freed_keys *f, struct txn *t, struct bytes key, struct err *err)
{
    f->items[f->n++] = (struct mvcc_item){.key = arena_copy(f->mem, key)};
    return f->n == TXN_GETS_MAX ? freed_lock(f, t, err) : ST_OK;
}

void freed_note_unwritten(struct freed_keys *f, struct bytes key)
{
    if (f->n < TXN_GETS_MAX)
        f->items[f->n++] = (struct mvcc_item){.key = arena_copy(f->mem, key)};
}

enum status freed_leave_unwritten(struct freed_keys *f, struct txn *t, struct err *err)
{
    size_t n = f->n;

    f->n = 0;
    qsort(f->items, n, sizeof *f->items, items_by_key);
    return txn_leave_unwritten(t, f->items, n, f->mem, err);
}
