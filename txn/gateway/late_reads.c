#include "txn/gateway/late_reads.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"

static struct readset *set_of(struct txn *t)
{
    ASSERT(t->isolation == TXN_SERIALIZABLE && t->read_ts != 0);
    if (t->late == NULL) {
        t->late = xcalloc(1, sizeof *t->late);
        readset_init(&t->late->set);
    }
    if (t->late->set.n == 0)
        t->late->since = t->read_ts;
    return &t->late->set;
}

static enum status lock_all(struct txn *t, struct err *err)
{
    const tstamp moment = t->read_ts;
    enum status st;

    ASSERT(!t->lockless); /* txn_look() has ended that */
    t->read_ts = t->late->since;
    st = txn_lock_reads(t, &t->late->set, err);
    t->read_ts = moment;
    late_free(t);
    return st;
}

enum status late_note(struct txn *t, struct key_span span, struct err *err)
{
    readset_add(set_of(t), span);
    return t->late->set.n < READSET_MAX ? ST_OK : lock_all(t, err);
}

enum status late_note_key(struct txn *t, struct bytes key, struct err *err)
{
    readset_add_key(set_of(t), key);
    return t->late->set.n < READSET_MAX ? ST_OK : lock_all(t, err);
}

enum status late_settle(struct txn *t, struct err *err)
{
    /* Without a write or a later statement, the transaction takes effect at that snapshot. */
    bool needed = t->late->set.n > 0 && (t->has_writes || t->late->n_earlier > 0);

    if (!needed || t->state != TXN_OPEN || MUTATED(late_reads_unchecked))
        return ST_OK;
    return lock_all(t, err);
}

void late_free(struct txn *t)
{
    readset_fini(&t->late->set);
    free(t->late);
    t->late = NULL;
}
