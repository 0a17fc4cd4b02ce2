#include "sql/session/used_tables.h"

#include "base/array.h"
#include "base/check.h"
#include "base/mutant.h"
#include "base/reason.h"
#include "sql/bind/bind_access.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/trigger.h"
#include "sql/session/called_routines.h"
#include "sql/session/redo_changes.h"
#include "sql/session/routine_frame.h"
#include "txn/admin/shown.h"
#include "txn/admin/space_admission.h"
#include "txn/gateway/row_locks.h"
#include "txn/tables/table_locks.h"

/* What a statement, or a referential action, does to the rows of a table. */
struct row_changes {
    uint32_t table;
    unsigned rights;
    const uint8_t *columns; /* see relation_access; NULL: an update may assign any */
};

struct listing {
    const struct catalog *catalog;
    struct {
        ARRAY_OF(struct used)
    } used;
    struct {
        ARRAY_OF(struct row_changes)
    } changes;
};

static bool implies(const struct used *known, struct used u)
{
    return known->id == u.id && known->how >= u.how && known->is_linked == u.is_linked &&
           known->is_altered >= u.is_altered &&
           (u.how == USE_READ || (known->unused_rights & ~u.unused_rights) == 0);
}

static void add_used(struct listing *l, struct used u)
{
    for (size_t i = 0; i < l->used.n; i++)
        if (implies(&l->used.items[i], u))
            return;
    *ARRAY_PUSH(&l->used) = u;
}

static void add_changes(struct listing *l, struct row_changes c)
{
    const struct table *t = catalog_table_by_id(l->catalog, c.table);

    if (t == NULL)
        return;
    /* An update may move a row to another partition, whose columns may be in another order. */
    for (size_t i = 0; t->partitioning != NULL && i < t->partitioning->n; i++)
        add_changes(l, (struct row_changes){t->partitioning->items[i].table, c.rights, NULL});
    if (!table_has_late_checks(t))
        return;
    for (size_t i = 0; i < l->changes.n; i++) {
        const struct row_changes *known = &l->changes.items[i];

        if (known->table == c.table && (c.rights & ~known->rights) == 0 && known->columns == NULL)
            return;
    }
    if ((trigger_events_of(l->catalog, t->id, TRIGGER_BEFORE) & TRIGGER_UPDATE) != 0)
        c.columns = NULL;
    *ARRAY_PUSH(&l->changes) = c;
}

static void add_access(void *arg, const struct relation_access *a)
{
    enum use_level how = a->changes != 0        ? USE_WRITE
                         : a->locks_exclusively ? USE_LOCK_EXCLUSIVELY
                         : a->locks_rows        ? USE_LOCK
                                                : USE_READ;

    unsigned rights = RIGHT_SELECT | (a->changes != 0 ? a->changes : RIGHT_UPDATE);

    add_used(arg,
             (struct used){.id = a->object->id, .how = how, .unused_rights = (uint16_t)~rights});
    if (a->changes != 0)
        add_changes(arg, (struct row_changes){a->object->id, a->changes, a->columns});
}

static bool updates_any(const struct table *t, struct row_changes c, const uint32_t *ids, size_t n)
{
    for (size_t i = 0; i < n && (c.rights & RIGHT_UPDATE) != 0; i++) {
        uint16_t at = table_column_of_id(t, ids[i]);

        if (c.columns == NULL || (c.columns[at] & RIGHT_UPDATE) != 0 ||
            t->columns[at].generated_sql != NULL)
            return true;
    }
    return false;
}

static void add_child(struct listing *l, uint32_t child, enum fk_action action, unsigned rights)
{
    add_used(l, (struct used){.id = child,
                              .how = fk_action_writes(action) ? USE_WRITE : USE_LOCK,
                              .is_linked = true});
    if (fk_action_writes(action))
        add_changes(l, (struct row_changes){child, rights, NULL});
}

/* Adds the tables in which foreign keys make these changes check or write rows. */
static void add_linked(struct listing *l, struct row_changes c)
{
    const struct table *t = catalog_table_by_id(l->catalog, c.table);

    for (size_t i = 0; i < t->n_constraints; i++) {
        const struct foreign_key *fk = t->constraints[i].foreign;

        if (t->constraints[i].kind == CONSTRAINT_FOREIGN_KEY &&
            ((c.rights & RIGHT_INSERT) != 0 || updates_any(t, c, fk->columns, fk->n)))
            add_used(l, (struct used){.id = fk->parent, .how = USE_LOCK, .is_linked = true});
    }
    for (size_t i = 0; i < t->n_references; i++) {
        const struct table *child = catalog_table_by_id(l->catalog, t->references[i].child);
        const struct foreign_key *fk =
            table_constraint_by_id(child, t->references[i].constraint)->foreign;
        bool is_direct = fk->parent == t->id; /* otherwise its columns are a parent table's */

        if ((c.rights & (is_direct ? RIGHT_DELETE : RIGHT_DELETE | RIGHT_UPDATE)) != 0)
            add_child(l, child->id, fk->on_delete,
                      fk->on_delete == FK_CASCADE ? RIGHT_DELETE : RIGHT_UPDATE);
        if (is_direct ? updates_any(t, c, fk->parent_columns, fk->n)
                      : (c.rights & RIGHT_UPDATE) != 0)
            add_child(l, child->id, fk->on_update, RIGHT_UPDATE);
    }
}

static const struct table_lock *admitted_locks(const struct plan_tables *t, struct arena *mem)
{
    struct table_lock *locks = NULL;

    for (size_t i = 0, at = 0; i < t->n_used; at += t->used[i++].how != USE_READ) {
        if (t->used[i].how != USE_LOCK_EXCLUSIVELY)
            continue;
        if (locks == NULL) {
            locks = arena_alloc(mem, t->n_locks * sizeof *locks);
            memcpy(locks, t->locks, t->n_locks * sizeof *locks);
        }
        locks[at].mode = TABLE_ROW_SHARE;
    }
    return locks;
}

void prepared_list_tables(struct prepared *p)
{
    struct listing l = {.catalog = p->catalog};
    struct table_lock *locks;
    struct used *used;
    size_t n_locks = 0;

    bind_each_relation(&p->bound, add_access, &l);
    for (size_t i = 0; i < l.changes.n; i++)
        add_linked(&l, l.changes.items[i]);
    used = arena_alloc(&p->plan_mem, (l.used.n + 1) * sizeof *used);
    locks = arena_alloc(&p->plan_mem, (l.used.n + 1) * sizeof *locks);
    for (size_t i = 0; i < l.used.n; i++) {
        used[i] = l.used.items[i];
        if (used[i].how != USE_READ)
            locks[n_locks++] = (struct table_lock){
                used[i].id, used[i].how > USE_LOCK ? TABLE_ROW_EXCLUSIVE : TABLE_ROW_SHARE};
    }
    p->tables = (struct plan_tables){used, l.used.n, locks, NULL, n_locks};
    p->tables.admitted = admitted_locks(&p->tables, &p->plan_mem);
    ARRAY_FINI(&l.used);
    ARRAY_FINI(&l.changes);
}

static void note_unsnapped(void *arg, const struct object *o)
{
    struct session *s = arg;
    const struct object *then = catalog_object_by_id(s->snapped, o->id);
    const struct object *now =
        catalog_object_by_id(s->committed != NULL ? s->committed : s->catalog, o->id);

    s->unsnapped |= now != NULL && (then == NULL || !object_is_unchanged(then, now));
}

/* Under REPEATABLE READ the snapshot may be older than the catalog. */
static enum status check_snapshot(struct session *s, const struct prepared *p, struct err *err)
{
    s->unsnapped = false;
    for (size_t i = 0; i < p->tables.n_used; i++) {
        const struct object *o = catalog_object_by_id(s->catalog, p->tables.used[i].id);
        bool is_known = p->tables.used[i].is_linked || o == NULL;

        for (size_t k = 0; k < s->n_used && !is_known; k++)
            is_known = implies(&s->used[k], (struct used){.id = o->id});
        if (is_known)
            continue;
        note_unsnapped(s, o);
        partition_each(s->catalog, o->table, note_unsnapped, s);
    }
    if (!s->unsnapped)
        return ST_OK;
    return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                   "could not serialize access: a table that the statement uses has changed since "
                   "the transaction's snapshot");
}

void session_note_used(struct session *s, struct used u)
{
    for (size_t i = 0; i < s->n_used; i++)
        if (implies(&s->used[i], u))
            return;
    if (s->n_used == s->cap_used)
        s->used = array_reserve(s->used, &s->cap_used, s->n_used + 1, sizeof *s->used);
    s->used[s->n_used++] = u;
}

bool session_is_writer(const struct session *s)
{
    for (size_t i = 0; i < s->n_used; i++)
        if (s->used[i].how == USE_WRITE)
            return true;
    return s->is_gathering || txn_n_writes(s->txn) > 0;
}

bool session_has_only_read(const struct session *s)
{
    for (size_t i = 0; i < s->n_used; i++)
        if (s->used[i].how != USE_READ)
            return false;
    return s->committed == NULL && s->notifies == NULL && !s->named && txn_n_writes(s->txn) == 0 &&
           !txn_holds_locks(s->txn);
}

/* The statements of row expiry spell out the table's name and ttl, which a change may outdate.
 * A change does not wait for them, because a trigger may take minutes. */
static enum status give_way(struct session *s, struct err *err)
{
    const struct table *now = catalog_table_by_id(s->catalog, s->expiring->id);

    txn_give_way_at_tables(s->txn);
    if (now != NULL && now->version == s->expiring->version)
        return ST_OK;
    return err_set_for(err, REASON_EXPIRY_OUTDATED, ST_REJECT,
                       SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE, "table \"%s\" has changed",
                       s->expiring->name);
}

/* A table counts as used only after the wait for it, so that a change which went first is not a
 * conflict. */
enum status session_use_tables(struct session *s, const struct prepared *p, bool *out_stale,
                               struct err *err)
{
    const struct table_lock *locks =
        p->tables.admitted != NULL && txn_can_await(s->txn) ? p->tables.admitted : p->tables.locks;
    enum status st = ST_OK;

    *out_stale = false;
    if (s->expiring != NULL)
        TRY(give_way(s, err));
    if (p->tables.n_locks > 0)
        TRY(txn_lock_tables(s->txn, locks, p->tables.n_locks, out_stale, err));
    if (s->has_altered && !*out_stale)
        TRY(redo_lock_altered(s, p, out_stale, err));
    if (*out_stale)
        return ST_OK;
    if (s->snapped != NULL)
        TRY(check_snapshot(s, p, err));
    for (size_t i = 0; i < p->tables.n_used; i++)
        session_note_used(s, p->tables.used[i]);
    if (p->bound.routines != NULL)
        session_note_planned(s, p->bound.routines);
out:
    return st;
}

/* A lock that was waited for is given up while the session follows the change, which would
 * otherwise take the transaction for an earlier writer of the partition. */
static enum status lock_partition(struct session *s, struct table_lock lock, bool *out_stale,
                                  struct err *err)
{
    size_t mark = txn_table_mark(s->txn);
    bool stale;
    enum status st = txn_lock_tables(s->txn, &lock, 1, out_stale, err);

    if (st != ST_OK || !*out_stale)
        return st;
    txn_unlock_tables(s->txn, mark);
    TRY(session_renew_running(s, err));
    TRY(txn_lock_tables(s->txn, &lock, 1, &stale, err));
    if (stale)
        TRY(session_renew_running(s, err));
out:
    return st;
}

static bool plans_still_fit(const struct catalog *was, const struct catalog *is, uint32_t table)
{
    const struct table *now = catalog_table_by_id(is, table);

    return now != NULL && table_is_compatible(catalog_table_by_id(was, table), now) &&
           triggers_are_unchanged(was, is, table);
}

bool session_can_replan(const struct session *s)
{
    const struct routine_frame *frame = s->routines.frame;

    if (s->txn == NULL)
        return false;
    if (frame == NULL)
        return s->routines.may_retry && !txn_wrote_after(s->txn, s->write_mark);
    return frame->attempt != NULL && frame->attempt->count == 0 &&
           !txn_wrote_after(s->txn, frame->write_mark);
}

/* A plan for a table with a trigger on any partition is ready for triggers on all of them. */
static bool expects_triggers(const struct run_options *run, const struct table *partition)
{
    const struct dml *d = run->bound->dml;

    if (d == NULL || !d->partition_triggers || run->bound->with_writes)
        return false;
    while (partition != NULL && partition->id != d->table->id)
        partition = partition_parent(run->catalog, partition);
    return partition != NULL;
}

/* A run binds a partition for new rows when the first one arrives, so it can use a newer
 * descriptor than its own catalog has. The rows must still belong there, and fit. */
static bool takes_routed_rows(const struct run_options *run, const struct catalog *is, uint32_t id)
{
    const struct catalog *was = run->catalog;
    const struct table *old = catalog_table_by_id(was, id), *now = catalog_table_by_id(is, id);

    if (now == NULL || now->partition_of != old->partition_of || now->partitioning != NULL ||
        now->n_references > 0 || now->n_columns != old->n_columns ||
        !(expects_triggers(run, old) || triggers_are_unchanged(was, is, id)))
        return false;
    for (size_t i = 0; i < now->n_columns; i++)
        if (now->columns[i].id != old->columns[i].id ||
            strcmp(now->columns[i].name, old->columns[i].name) != 0)
            return false;
    return true;
}

enum status session_use_partition(void *session, const struct run_options *run, uint32_t partition,
                                  enum txn_lock scan, const struct catalog **out_catalog,
                                  struct err *err)
{
    bool only_shares = scan != TXN_LOCK_NONE && scan != TXN_LOCK_EXCLUSIVE, stale;
    const struct table_lock lock = {partition, only_shares ? TABLE_ROW_SHARE : TABLE_ROW_EXCLUSIVE};
    struct session *s = session;
    enum status st;

    if (run->txn != s->txn || MUTATED(table_partition_not_locked))
        return ST_OK;
    st = lock_partition(s, lock, &stale, err);
    if (st != ST_OK)
        return st;
    /* PostgreSQL locks the partitions that a statement scans before it takes the snapshot. */
    stale = stale && scan != TXN_LOCK_NONE && txn_isolation_of(s->txn) == TXN_READ_COMMITTED &&
            session_can_replan(s);
    if (!stale &&
        (run->catalog == s->catalog || plans_still_fit(run->catalog, s->catalog, partition)))
        return ST_OK;
    if (scan == TXN_LOCK_NONE && (s->feed != NULL || !session_can_replan(s)) &&
        takes_routed_rows(run, s->catalog, partition)) {
        *out_catalog = s->catalog;
        s->run_from = s->catalog->from; /* deferred checks may keep the descriptor */
        return session_catch_up_unwritten(s, partition, err);
    }
    s->replans = true;
    return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                   "could not serialize access: partition \"%s\" was altered while the statement "
                   "was running",
                   catalog_table_by_id(run->catalog, partition)->name);
}

struct used_mark session_mark_used(const struct session *s)
{
    return s->txn != NULL ? (struct used_mark){s->n_used, txn_table_mark(s->txn)}
                          : (struct used_mark){0, 0};
}

void session_unuse(struct session *s, struct used_mark mark)
{
    size_t n = s->n_used;

    txn_unlock_weak_tables(s->txn, mark.table_locks);
    if (n <= mark.n_used)
        return;
    s->n_used = mark.n_used;
    for (size_t i = mark.n_used; i < n; i++)
        session_note_used(s, (struct used){.id = s->used[i].id, .is_linked = s->used[i].is_linked});
}
