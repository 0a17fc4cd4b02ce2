#include "txn/gateway/draft.h"

#include "base/check.h"
#include "txn/gateway/private.h"
#include "txn/space_int.h"

void txn_make_draft(struct txn *t)
{
    ASSERT(t->mode == TXN_READ_ONLY);
    t->is_draft = true;
}

/* A scan of a private range would send its last batch, which needs the lock of the guard. */
enum status txn_peek_prepare(struct txn *t, struct err *err)
{
    return private_flush(t, err);
}

struct txn_peek txn_peek_begin(struct txn *t, tstamp ts)
{
    const struct txn_peek before = {t->mode, t->read_ts, t->lockless, t->records_reads};

    t->mode = TXN_READ_ONLY;
    t->read_ts = ts;
    t->lockless = t->records_reads = false;
    return before;
}

void txn_peek_end(struct txn *t, struct txn_peek before)
{
    t->mode = before.mode;
    t->read_ts = before.read_ts;
    t->lockless = before.lockless;
    t->records_reads = before.records_reads;
}
