/*
 * LOCK TABLE and the implicit locks on altered tables, built from a transaction's ordinary locks.
 *
 * Writers lock only the keys that they write, so the modes that exclude writers lock the whole
 * range of the table's rows. The modes exclude each other through locks on markers: unused keys
 * under the table's index id 0. ACCESS SHARE locks nothing, because readers have snapshots.
 */
#include "sql/session/session_lock_table.h"

#include "base/check.h"
#include "sql/bind/routine.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/row.h"
#include "sql/catalog/trigger.h"
#include "sql/session/session_mode.h"
#include "txn/core/conflict.h"

enum marker {
    MARKER_NONE,
    MARKER_READERS, /* locked shared, so it conflicts only with an exclusive lock on all markers */
    MARKER_WRITER,  /* one for each transaction, so it conflicts with any lock on all markers */
    MARKER_SINGLE   /* the same, but also conflicts with itself */
};

static const struct mode {
    enum marker marker;
    enum txn_lock range; /* on all markers, and on all rows */
} modes[] = {
    [LOCK_ACCESS_SHARE] = {MARKER_NONE, TXN_LOCK_NONE},
    [LOCK_ROW_SHARE] = {MARKER_READERS, TXN_LOCK_NONE},
    [LOCK_ROW_EXCLUSIVE] = {MARKER_WRITER, TXN_LOCK_NONE},
    [LOCK_SHARE_UPDATE_EXCLUSIVE] = {MARKER_SINGLE, TXN_LOCK_NONE},
    [LOCK_SHARE_TABLE] = {MARKER_NONE, TXN_LOCK_SHARED},
    [LOCK_SHARE_ROW_EXCLUSIVE] = {MARKER_SINGLE, TXN_LOCK_SHARED},
    [LOCK_EXCLUSIVE_TABLE] = {MARKER_NONE, TXN_LOCK_EXCLUSIVE},
    [LOCK_ACCESS_EXCLUSIVE] = {MARKER_NONE, TXN_LOCK_EXCLUSIVE},
};

static bool reject_row(void *arg, struct bytes key, struct bytes value)
{
    (void)arg, (void)key, (void)value;
    return false;
}

static bool skip_range(void *arg, struct bytes key, struct buf *out_start, struct buf *out_end)
{
    const struct txn_scan_options *range = arg;

    (void)key;
    buf_put(out_start, range->start.ptr, range->start.len);
    buf_put(out_end, range->end.ptr, range->end.len);
    return true;
}

/* Locks all keys with this prefix, by a scan that wants none of them. */
static enum status lock_prefix(struct txn *txn, struct bytes prefix, enum txn_lock lock,
                               struct err *err)
{
    struct txn_scan_options range = {
        .start = prefix, .lock = lock, .filter = reject_row, .skip = skip_range};
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    struct buf end = {0};
    enum status st;

    buf_put(&end, prefix.ptr, prefix.len);
    ASSERT(key_prefix_end(&end));
    range.end = buf_bytes(&end);
    range.filter_arg = &range;
    st = txn_scan_open(txn, &range, &scan, err);
    while (st == ST_OK)
        st = txn_scan_next(scan, &key, &value, err);
    txn_scan_close(scan);
    buf_fini(&end);
    return st == ST_NOTFOUND ? ST_OK : st;
}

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
    st = txn_lock_key(txn, buf_bytes(&key),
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
    TRY(lock_prefix(txn, buf_bytes(&prefix), mode->range, err));
    buf_reset(&prefix);
    row_put_start(&prefix, t, &t->indexes[0]);
    TRY(lock_prefix(txn, buf_bytes(&prefix), mode->range, err));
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

/* Makes sure that the session has a transaction that can hold locks. */
static enum status enter_transaction(struct session *s, struct err *err)
{
    enum status st = ST_OK;

    if (s->txn == NULL) {
        TRY(session_begin(s, TXN_READ_WRITE, 0, s->age, err));
        s->batch.shared = true;
    }
    if (s->mode == TXN_READ_ONLY || s->never_writes || !session_cluster_is_writable(s))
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

/* The name may lead to another table, or to other partitions, when the wait is over. */
static enum status lock_named(struct session *s, const struct qual_name *name,
                              enum table_lock_mode mode, struct err *err)
{
    struct catalog *catalog = NULL; /* the session may move to a newer one while it waits */
    enum status st;

    do {
        const struct object *o = NULL;

        catalog_unref(catalog);
        catalog = catalog_ref(s->catalog);
        TRY(find_relation(s, name, mode, &o, err));
        if (mode == LOCK_ACCESS_SHARE || catalog_is_temp(o->id))
            break;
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
    bool takes_locks = lock->mode != LOCK_ACCESS_SHARE;
    enum status st = ST_OK;

    if (!session_in_block(s) && s->routines.frame == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_NO_ACTIVE_SQL_TRANSACTION,
                       "LOCK TABLE can only be used in transaction blocks");
    if (takes_locks)
        TRY(enter_transaction(s, err));
    TRY(session_catalog(s, err));
    if (takes_locks && lock->nowait)
        txn_set_lock_timeout(s->txn, 1);
    for (size_t i = 0; st == ST_OK && i < lock->tables.n; i++) {
        st = lock_named(s, &lock->tables.items[i], lock->mode, err);
        if (lock->nowait)
            st = conflict_say_refused(err, st, "relation", lock->tables.items[i].name);
    }
out:
    if (takes_locks && s->txn != NULL)
        session_limit_waits(s);
    return session_check_timeout(s, st, err);
}

/* Tables that the block has altered */

struct altered_reads {
    struct session *s;
    enum status st;
    struct err *err;
};

static bool same_triggers(const struct session *s, uint32_t table)
{
    struct trigger_list own = triggers_of(s->catalog, table);
    struct trigger_list shared = triggers_of(s->committed, table);

    for (size_t i = 0; own.n == shared.n && i < own.n; i++) {
        if (own.items[i]->id != shared.items[i]->id ||
            own.items[i]->version != shared.items[i]->version)
            return false;
    }
    return own.n == shared.n;
}

/* Returns whether the block has changed more than the privileges of the table. */
static bool is_redefined(const struct session *s, uint32_t id)
{
    const struct object *shared = catalog_object_by_id(s->committed, id);
    struct object own = *catalog_object_by_id(s->catalog, id);
    struct table table = *own.table;

    if (shared == NULL || shared->table->version == table.version)
        return shared == NULL;
    table.version = shared->table->version;
    own.table = &table;
    own.version = shared->version;
    own.acl = shared->acl;
    return !objects_are_equal(shared, &own) || !same_triggers(s, id);
}

/* Returns whether others can write the table, and the block has changed it or one above it. */
static bool is_altered(const struct session *s, uint32_t id)
{
    const struct table *t = catalog_table_by_id(s->catalog, id);

    if (catalog_is_temp(id) || catalog_table_by_id(s->committed, id) == NULL)
        return false;
    while (t != NULL && !is_redefined(s, t->id))
        t = partition_parent(s->catalog, t);
    return t != NULL;
}

static bool excludes_writers(const struct session *s, uint32_t table)
{
    for (size_t i = 0; i < s->locked_altered.n; i++) {
        if (s->locked_altered.items[i] == table)
            return true;
    }
    return false;
}

static enum status exclude_writers(struct session *s, const struct table *t, struct err *err)
{
    enum status st = lock_table(s->txn, t, &modes[LOCK_SHARE_TABLE], err);

    if (st == ST_OK)
        *ARRAY_PUSH(&s->locked_altered) = t->id;
    return st;
}

static bool lock_scanned(void *arg, const struct plan *scan)
{
    struct altered_reads *a = arg;
    const struct table *t = scan->scan.rte->table;

    if (t->original != NULL)
        t = t->original;
    if (!scan->scan.point && !excludes_writers(a->s, t->id) && is_altered(a->s, t->id))
        a->st = exclude_writers(a->s, t, a->err);
    return a->st == ST_OK;
}

static bool lock_all_scanned(struct altered_reads *a, const struct statement_plan *plan,
                             const struct bound *b)
{
    bool ok = plan_each_scan(plan, b, lock_scanned, a);

    for (const struct routine *r = b->routines; ok && r != NULL; r = r->next) {
        for (size_t i = 0; ok && i < r->n_steps && r->steps[i].plan != NULL; i++)
            ok = lock_all_scanned(a, r->steps[i].plan, &r->steps[i].bound);
    }
    return ok;
}

enum status session_lock_altered(struct session *s, const struct prepared *p, bool *out_locked,
                                 struct err *err)
{
    struct altered_reads a = {s, ST_OK, err};
    size_t n_before = s->locked_altered.n;

    if (txn_isolation_of(s->txn) != TXN_SERIALIZABLE) {
        session_limit_waits(s);
        (void)lock_all_scanned(&a, &p->plan, &p->bound); /* a.st has the outcome */
    }
    *out_locked = s->locked_altered.n > n_before;
    return a.st;
}

static bool is_replaced(const struct session *s, const struct object *shared)
{
    const struct object *own = catalog_object_by_id(s->catalog, shared->id);

    if (own == NULL)
        return true;
    if (own->name == shared->name) /* versions share what they have not changed */
        return false;
    return own->schema != shared->schema || strcmp(own->name, shared->name) != 0 ||
           own->table->indexes[0].id != shared->table->indexes[0].id ||
           own->table->partition_of != shared->table->partition_of || !same_triggers(s, own->id);
}

/* Returns whether a row that another session wrote now would be in the wrong place after the
 * block's commit: discarded, under another name, or past the wrong triggers. */
static bool strands_writes(const struct session *s, const struct object *shared)
{
    uint32_t parent = shared->table->partition_of;

    return is_replaced(s, shared) ||
           (parent != 0 && strands_writes(s, catalog_object_by_id(s->committed, parent)));
}

static const struct table *next_stranding(const struct session *s, size_t *io_at)
{
    while (*io_at < s->committed->n_objects) {
        const struct object *o = &s->committed->objects[(*io_at)++];

        if (o->table != NULL && o->table->partitioning == NULL && !object_is_matview(o) &&
            !catalog_is_temp(o->id) && strands_writes(s, o) && !excludes_writers(s, o->id))
            return o->table;
    }
    return NULL;
}

enum status session_lock_replaced(struct session *s, struct err *err)
{
    struct catalog *shared = NULL; /* the session may move to a newer one while it waits */
    size_t n_before = s->locked_altered.n, at = 0;
    const struct table *t;
    enum status st = ST_OK;

    while ((t = next_stranding(s, &at)) != NULL) {
        catalog_unref(shared);
        shared = catalog_ref(s->committed);
        if (s->locked_altered.n == n_before)
            TRY(txn_await_gateways(s->txn, err));
        TRY(exclude_writers(s, t, err));
        if (s->committed != shared)
            at = 0;
    }
out:
    catalog_unref(shared);
    return st;
}
