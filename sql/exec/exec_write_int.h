/*
 * exec_write_int.h - the keys of a row's entries, for exec_write.c and exec_write_ahead.c.
 */
#ifndef MRD_SQL_EXEC_WRITE_INT_H
#define MRD_SQL_EXEC_WRITE_INT_H

#include "sql/catalog/index_collations.h"
#include "sql/exec/exec_rules.h"
#include "sql/exec/exec_write.h"
#include "txn/gateway/row_locks.h"

/* How a unique key is read that a row wants for itself, unless a conflict is to be skipped. */
static inline enum txn_lock new_key_lock(const struct write_env *w)
{
    return w->conflict == CONFLICT_NONE && txn_can_await(w->txn) ? TXN_LOCK_NEW_KEY
                                                                 : TXN_LOCK_EXCLUSIVE;
}

static inline enum status entry_key(struct write_env *w, struct buf *out, const struct index *ix,
                                    const struct datum *row, struct err *err)
{
    buf_reset(out);
    return row_key(out, w->table, ix, row, err);
}

static inline bool is_unique_for(const struct index *ix, const struct datum *row)
{
    return ix->unique && (ix->primary || !row_key_has_pk(ix, row));
}

static inline bool must_be_free(const struct write_env *w, const struct index *ix,
                                const struct datum *row)
{
    return is_unique_for(ix, row) && index_takes(ix, row) &&
           !(ix->primary && w->table->columns[ix->parts[0].column].hidden);
}

static inline bool parts_differ(const struct index *ix, const struct datum *a,
                                const struct datum *b)
{
    for (size_t i = 0; i < ix->n_parts; i++) {
        const struct datum *x = &a[ix->parts[i].column], *y = &b[ix->parts[i].column];

        if (x->null != y->null)
            return true;
        if (!x->null && datum_cmp(x, y) != 0 &&
            (ix->collations == NULL || index_part_cmp(ix, i, x, y) != 0))
            return true;
    }
    return false;
}

#endif
