/*
 * used_tables.h - the tables and views that a plan uses, and those that a transaction has used.
 *
 * A statement locks the ones that it may write or lock rows of before it runs (T38). Other
 * sessions' schema changes are compared with the transaction's list (Q4).
 *
 * Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_USED_TABLES_H
#define MRD_SQL_SESSION_USED_TABLES_H

#include "sql/catalog/catalog.h"
#include "txn/core/table_lock.h"
#include "txn/txn.h"

struct prepared;
struct run_options;
struct session;

enum use_level {
    USE_READ,
    USE_LOCK,
    /* Strong table locks come with shared locks on all rows. Where those do not admit FOR UPDATE
     * (T39), it has to wait as a writer does, or SKIP LOCKED would silently find no row. */
    USE_LOCK_EXCLUSIVELY,
    USE_WRITE
};

/* One relation may have several entries. Its partitions are used with it. */
struct used {
    uint32_t id;
    enum use_level how;
    bool is_linked;         /* it is not named, but reached through a foreign key */
    bool is_altered;        /* a schema change of the transaction has named it */
    uint16_t unused_rights; /* those that a write or lock is known not to need */
};

/* In the plan's memory. */
struct plan_tables {
    const struct used *used;
    size_t n_used;
    const struct table_lock *locks;
    const struct table_lock *admitted; /* in their place under T39; NULL: the same */
    size_t n_locks;
};

/* Fills p->tables, once p has a new plan. */
void prepared_list_tables(struct prepared *p);
/* Call before p runs in a read-write transaction. With *out_stale p must not run yet: the caller
 * renews the catalog and the snapshot, plans p again, and repeats the call. */
enum status session_use_tables(struct session *s, const struct prepared *p, bool *out_stale,
                               struct err *err) MRD_CHECKED;

void session_note_used(struct session *s, struct used u);
/* Returns whether the open transaction has neither written nor locked anything. It then comes
 * before any schema change since its last statement, and needs no lease to commit. */
bool session_has_only_read(const struct session *s);
/* Returns whether the open transaction has written, or runs a statement that is about to. */
bool session_is_writer(const struct session *s);

/* Returns whether the running statement could start again, having written and shown nothing. */
bool session_can_replan(const struct session *s);
/* run_pool.use_partition. If the run's plan or snapshot is outdated after that, it sets
 * session.replans and returns a 40001 that leaves the transaction usable. */
enum status session_use_partition(void *session, const struct run_options *run, uint32_t partition,
                                  enum txn_lock scan, const struct catalog **out_catalog,
                                  struct err *err) MRD_CHECKED;

struct used_mark {
    size_t n_used, table_locks;
};

struct used_mark session_mark_used(const struct session *s);
/* The transaction has gone back to a savepoint. What it has used since counts as only read. */
void session_unuse(struct session *s, struct used_mark mark);

#endif
