/*
 * Each mode takes a table lock (T38), which may pass over a silent gateway. So the modes that
 * exclude writers also lock the whole range of the table's rows, and the modes exclude each other
 * through locks on markers: unused keys under the table's index id 0. A read-only transaction needs
 * no lock for ACCESS SHARE, because it keeps the schema of its snapshot.
 */
#include "sql/session/session_lock_table.h"

#include "base/check.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/row.h"
#include "sql/catalog/table_locking.h"
#include "sql/limits.h"
#include "sql/session/session_mode.h"
#include "txn/core/conflict.h"
#include "txn/gateway/row_locks.h"

enum marker {
    MARKER_NONE,
    MARKER_READERS, /* locked shared, so it conflicts only with an exclusive lock on all markers */
    MARKER_WRITER,  /* one for each transaction, so it conflicts with any lock on all markers */
    MARKER_SINGLE   /* the same, but also conflicts with itself */
};

static const struct mode {
    enum marker marker;
    enum txn_lock range; /* on all markers, and on all rows */
    enum table_mode table;
} modes[] = {
    [LOCK_ACCESS_SHARE] = {MARKER_NONE, TXN_LOCK_NONE, TABLE_ROW_SHARE},
    [LOCK_ROW_SHARE] = {MARKER_READERS, TXN_LOCK_NONE, TABLE_ROW_SHARE},
    [LOCK_ROW_EXCLUSIVE] = {MARKER_WRITER, TXN_LOCK_NONE, TABLE_ROW_EXCLUSIVE},
    [LOCK_SHARE_UPDATE_EXCLUSIVE] = {MARKER_SINGLE, TXN_LOCK_NONE, TABLE_ROW_EXCLUSIVE},
    [LOCK_SHARE_TABLE] = {MARKER_NONE, TXN_LOCK_SHARED, TABLE_SHARE},
    [LOCK_SHARE_ROW_EXCLUSIVE] = {MARKER_SINGLE, TXN_LOCK_SHARED, TABLE_SHARE_ROW_EXCLUSIVE},
    [LOCK_EXCLUSIVE_TABLE] = {MARKER_NONE, TXN_LOCK_EXCLUSIVE, TABLE_EXCLUSIVE},
    [LOCK_ACCESS_EXCLUSIVE] = {MARKER_NONE, TXN_LOCK_EXCLUSIVE, TABLE_EXCLUSIVE},
};

static enum status lock_marker(struct txn *txn, uint32_t table, enum marker marker, struct err *err)
{
    struct txn_id id = txn_id_of(txn);
    struct buf key = {0};
    enum status st;

    row_put_prefix(&key, table, 0);
    buf_put_u8(&key, (uint8_t)marker);
    if (marker == MARKER_WRITER) {
        buf_put_u64(&key, (uint64_t)id.start);
        buf_put_u64(&key, id.gateway);
        buf_put_u64(&key, id.counter);
    }
    st = txn_lock_name(txn, buf_bytes(&key),
                       marker == MARKER_READERS ? TXN_LOCK_SHARED : TXN_LOCK_EXCLUSIVE, err);
    buf_fini(&key);
    return st;
}

static enum status lock_table(struct txn *txn, const struct table *t, const struct mode *mode,
                              struct err *err)
{
    struct buf prefix = {0};
    enum status st = ST_OK;

    if (mode->marker != MARKER_NONE)
        TRY(lock_marker(txn, t->id, mode->marker, err));
    if (mode->range == TXN_LOCK_NONE)
        return ST_OK;
    row_put_prefix(&prefix, t->id, 0);
    TRY(table_lock_prefix(txn, buf_bytes(&prefix), mode->range, err));
    TRY(table_lock_rows(txn, t, mode->range, err));
out:
    buf_fini(&prefix);
    return st;
}

/* Any one of the privileges that PostgreSQL accepts for the mode is enough. */
static enum status check_rights(const struct session *s, const struct object *o,
                                enum table_lock_mode mode, struct err *err)
{
    static const unsigned strong[] = {RIGHT_UPDATE, RIGHT_DELETE, RIGHT_TRUNCATE};

    if (mode == LOCK_ACCESS_SHARE)
        return session_check_right(s, o, RIGHT_SELECT, err);
    if (mode == LOCK_ROW_EXCLUSIVE && session_check_right(s, o, RIGHT_INSERT, err) == ST_OK)
        return ST_OK;
    for (size_t i = 0; i < sizeof strong / sizeof strong[0]; i++) {
        if (session_check_right(s, o, strong[i], err) == ST_OK)
            return ST_OK;
    }
    return ST_REJECT;
}

static enum status find_relation(struct session *s, const struct qual_name *name,
                                 enum table_lock_mode mode, const struct object **out,
                                 struct err *err)
{
    const struct object *o = names_find(s->catalog, s->env.path, name);
    enum status st = ST_OK;

    if (o == NULL)
        return names_missing(name, err);
    TRY(names_check_usage(s->catalog, s->env.path, name->schema, err));
    TRY(check_rights(s, o, mode, err));
    *out = o;
    if (mode == LOCK_ACCESS_SHARE || (o->table != NULL && !object_is_matview(o)))
        return ST_OK;
    if (o->view == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "cannot lock relation \"%s\"",
                       o->name);
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "locking a view in this mode is not supported");
    st = err_hint(err, "Lock the tables of view \"%s\".", o->name);
out:
    return st;
}

/* A read-only transaction with one snapshot needs no lock to keep its tables. */
static bool sees_later_changes(const struct session *s)
{
    return session_cluster_is_writable(s) &&
           (s->txn != NULL
                ? s->mode == TXN_READ_WRITE &&
                      (!s->never_writes || session_isolation(s) <= ISOLATION_READ_COMMITTED)
                : !session_defaults_to_read_only(s));
}

/* Makes sure that the session has a transaction that can hold locks. */
static enum status enter_transaction(struct session *s, enum table_lock_mode mode, struct err *err)
{
    enum status st = ST_OK;

    if (s->txn == NULL) {
        TRY(session_begin(s, TXN_READ_WRITE, 0, s->age, err));
        s->batch.shared = true;
    }
    if (s->mode == TXN_READ_ONLY || (s->never_writes && mode != LOCK_ACCESS_SHARE) ||
        !session_cluster_is_writable(s))
        return err_set(err, ST_REJECT, SQLSTATE_READ_ONLY_SQL_TRANSACTION,
                       "cannot execute LOCK TABLE in a read-only transaction");
    s->touched = true; /* a silent restart would lose the locks */
    session_limit_waits(s);
out:
    return st;
}

static enum status lock_tree(struct txn *txn, const struct catalog *c, const struct table *t,
                             const struct mode *mode, struct err *err)
{
    enum status st = lock_table(txn, t, mode, err);

    for (size_t i = 0; st == ST_OK && t->partitioning != NULL && i < t->partitioning->n; i++)
        st = lock_tree(txn, c, catalog_table_by_id(c, t->partitioning->items[i].table), mode, err);
    return st;
}

/* A view is locked together with the relations that it reads. */
static void add_reached(struct table_lock_list *io, const struct catalog *c, struct table_lock lock)
{
    const struct object *o = catalog_object_by_id(c, lock.table);

    for (size_t i = 0; o != NULL && o->view != NULL && i < io->n; i++)
        if (io->items[i].table == lock.table)
            return;
    if (o == NULL || (o->table == NULL && o->view == NULL))
        return;
    table_locks_add_tree(io, c, lock);
    for (size_t i = 0; o->view != NULL && i < o->view->n_needs; i++)
        add_reached(io, c, (struct table_lock){o->view->needs[i].object, lock.mode});
}

static enum status take_table_lock(struct txn *txn, const struct catalog *c, struct table_lock lock,
                                   struct err *err)
{
    struct table_lock_list all = {0};
    bool stale; /* the callers renew their catalog in any case */
    enum status st;

    add_reached(&all, c, lock);
    st = lock.mode <= TABLE_ROW_EXCLUSIVE
             ? txn_lock_tables(txn, all.items, all.n, &stale, err)
             : txn_exclude_tables(txn, all.items, all.n, TABLE_QUEUES, NULL, err);
    ARRAY_FINI(&all);
    return st;
}

/* The name may lead to another table, or to other partitions, when the wait is over. */
static enum status lock_named(struct session *s, const struct qual_name *name,
                              enum table_lock_mode mode, bool takes_locks, struct err *err)
{
    struct catalog *catalog = NULL; /* the session may move to a newer one while it waits */
    enum status st;

    do {
        const struct object *o = NULL;

        catalog_unref(catalog);
        catalog = catalog_ref(s->catalog);
        TRY(find_relation(s, name, mode, &o, err));
        if (!takes_locks || catalog_is_temp(o->id))
            break;
        TRY(take_table_lock(s->txn, catalog, (struct table_lock){o->id, modes[mode].table}, err));
        TRY(session_catalog(s, err));
        if (s->catalog == catalog && mode != LOCK_ACCESS_SHARE)
            TRY(lock_tree(s->txn, catalog, o->table, &modes[mode], err));
        TRY(session_catalog(s, err));
    } while (s->catalog != catalog);
out:
    catalog_unref(catalog);
    return st;
}

enum status session_lock_tables(struct session *s, const struct maintenance_stmt *lock,
                                struct err *err)
{
    bool takes_locks = lock->mode != LOCK_ACCESS_SHARE || sees_later_changes(s);
    enum status st = ST_OK;

    if (!session_in_block(s) && s->routines.frame == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_NO_ACTIVE_SQL_TRANSACTION,
                       "LOCK TABLE can only be used in transaction blocks");
    if (takes_locks)
        TRY(enter_transaction(s, lock->mode, err));
    TRY(session_catalog(s, err));
    if (takes_locks && lock->nowait)
        txn_set_lock_timeout(s->txn, 1);
    for (size_t i = 0; st == ST_OK && i < lock->tables.n; i++) {
        TRY(limit_time(&s->env, err));
        st = lock_named(s, &lock->tables.items[i], lock->mode, takes_locks, err);
        if (lock->nowait)
            st = conflict_say_refused(err, st, "relation", lock->tables.items[i].name);
    }
out:
    if (takes_locks && s->txn != NULL)
        session_limit_waits(s);
    return session_check_timeout(s, st, err);
}

/* The block may go on to write rows that others have locked, and those may write next. So it waits
 * for them too, unless PostgreSQL would let them stay: beside a new index or foreign key. */
static enum table_mode mode_for_altered(const struct session *s, const struct table *t)
{
    const struct table *was = s->committed != NULL ? catalog_table_by_id(s->committed, t->id) : t;

    return was != NULL && was->n_references == t->n_references && was->n_indexes == t->n_indexes
               ? TABLE_EXCLUSIVE
               : TABLE_SHARE;
}

enum status session_exclude_writers(struct session *s, const struct table *t, struct err *err)
{
    enum status st;

    TRY(take_table_lock(s->txn, s->catalog, (struct table_lock){t->id, mode_for_altered(s, t)},
                        err));
    TRY(table_lock_rows(s->txn, t, TXN_LOCK_SHARED, err));
out:
    return st;
}
