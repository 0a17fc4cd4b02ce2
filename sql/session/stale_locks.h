/*
 * stale_locks.h - after a wait for a table, its name may lead to another one. The statement then
 * gives up the first lock, as in PostgreSQL. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_STALE_LOCKS_H
#define MRD_SQL_SESSION_STALE_LOCKS_H

#include "sql/session/session_int.h"
#include "txn/tables/table_locks.h"

static inline bool plan_locks_table(const struct prepared *p, uint32_t table)
{
    for (size_t i = 0; i < p->tables.n_locks; i++) {
        if (p->tables.locks[i].table == table)
            return true;
    }
    return false;
}

/* `before` is from before the statement's first plan, and `p` has its last. Returns true if the
 * statement's locks were released, and must be taken again. */
static inline bool session_drop_stale_locks(struct session *s, const struct prepared *p,
                                            struct used_mark before)
{
    size_t n = txn_table_mark(s->txn), i = before.table_locks;

    while (i < n && plan_locks_table(p, txn_table_lock_at(s->txn, i).table))
        i++;
    if (i >= n || s->has_altered || s->committed != NULL) /* its own changes take locks too */
        return false;
    session_unuse(s, before);
    return txn_table_mark(s->txn) < n;
}

#endif
