#include "sql/session/altered_tables.h"

#include "base/check.h"
#include "base/mutant.h"
#include "sql/bind/routine.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/session/session_lock_table.h"
#include "txn/tables/table_locks.h"

struct altered_reads {
    struct session *s;
    enum status st;
    struct err *err;
};

static const struct catalog *shared_catalog(const struct session *s)
{
    return s->committed != NULL ? s->committed : s->catalog;
}

void altered_note(struct session *s, const struct stmt *stmt)
{
    const struct qual_name *name = stmt->kind == STMT_ALTER_TABLE    ? &stmt->alter_table->table
                                   : stmt->kind == STMT_CREATE_INDEX ? &stmt->create_index->table
                                                                     : NULL;
    const struct object *o =
        name == NULL || name->name == NULL ? NULL : names_find(s->catalog, s->env.path, name);

    s->has_altered = true;
    if (o != NULL && o->table != NULL && !object_is_matview(o) && !MUTATED(altered_needs_change))
        session_note_used(s, (struct used){.id = o->id, .is_altered = true});
}

/* Looks at the first n uses only. */
static bool is_noted(const struct session *s, uint32_t id, size_t n)
{
    for (size_t i = 0; i < n && i < s->n_used; i++)
        if (s->used[i].is_altered && s->used[i].id == id)
            return true;
    return false;
}

/* Returns whether the block has changed more than the privileges of the table, or has tried to. */
static bool is_redefined(const struct session *s, uint32_t id)
{
    const struct object *shared = catalog_object_by_id(shared_catalog(s), id);
    struct object own = *catalog_object_by_id(s->catalog, id);
    struct table table = *own.table;

    if (is_noted(s, id, s->n_used) || shared == NULL ||
        !policies_are_unchanged(shared_catalog(s), s->catalog, id))
        return true;
    if (shared->table->version == table.version)
        return false;
    table.version = shared->table->version;
    own.table = &table;
    own.version = shared->version;
    own.acl = shared->acl;
    return !objects_are_equal(shared, &own) ||
           !triggers_are_unchanged(shared_catalog(s), s->catalog, id);
}

/* Returns whether others can write the table, and the block has changed it or one above it. */
static bool is_altered(const struct session *s, uint32_t id)
{
    const struct table *t = catalog_table_by_id(s->catalog, id);

    if (catalog_is_temp(id) || catalog_table_by_id(shared_catalog(s), id) == NULL)
        return false;
    while (t != NULL && !is_redefined(s, t->id))
        t = partition_parent(s->catalog, t);
    return t != NULL;
}

static bool lock_if_altered(struct altered_reads *a, const struct table *t)
{
    if (!txn_has_table_lock(a->s->txn, (struct table_lock){t->id, TABLE_SHARE}) &&
        is_altered(a->s, t->id))
        a->st = session_exclude_writers(a->s, t, a->err);
    return a->st == ST_OK;
}

static bool lock_scanned(void *arg, const struct plan *scan)
{
    const struct rte *r = scan->scan.rte;

    return lock_if_altered(arg, r->table->original != NULL ? r->table->original : r->table);
}

typedef bool table_filter(const struct session *s, const struct table *t);

/* Without a filter, it locks all of them. */
static void lock_all_altered(struct altered_reads *a, table_filter *counts)
{
    struct catalog *c = catalog_ref(a->s->catalog); /* a wait may replace the session's */

    for (size_t i = 0; i < c->n_tables && a->st == ST_OK; i++)
        if (c->tables[i]->partitioning == NULL && (counts == NULL || counts(a->s, c->tables[i])))
            (void)lock_if_altered(a, c->tables[i]); /* a->st has the outcome */
    catalog_unref(c);
}

enum status altered_lock_all(struct session *s, struct err *err)
{
    struct altered_reads a = {s, ST_OK, err};

    lock_all_altered(&a, NULL);
    return a.st;
}

bool altered_is_locked_since(const struct session *s, struct used_mark mark)
{
    for (size_t at = mark.table_locks; at < txn_table_mark(s->txn); at++) {
        struct table_lock lock = txn_table_lock_at(s->txn, at);
        const struct table *t = catalog_table_by_id(s->catalog, lock.table);

        for (; t != NULL && lock.mode > TABLE_ROW_EXCLUSIVE; t = partition_parent(s->catalog, t))
            if (is_noted(s, t->id, mark.n_used))
                return !MUTATED(altered_lock_rolled_back);
    }
    return false;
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

static bool scans_target(void *id, const struct plan *scan)
{
    return scan->scan.rte->table->id == *(const uint32_t *)id;
}

/* Returns whether p fills one table from another. Updating a tool's table of versions does not. */
static bool copies_rows(const struct prepared *p)
{
    const struct dml *d = p->bound.dml;
    uint32_t target = d != NULL && d->table != NULL ? d->table->id : 0;

    return (d != NULL || p->bound.with_writes) &&
           !plan_each_scan(&p->plan, &p->bound, scans_target, &target);
}

enum status altered_lock_read(struct session *s, const struct prepared *p, bool *io_stale,
                              struct err *err)
{
    struct altered_reads a = {s, ST_OK, err};
    size_t mark = txn_table_mark(s->txn);

    /* PL/pgSQL may read any table, and with the snapshot of its caller. The source of a copy may
     * be a table that the writers of an altered one keep in step with it. */
    if (lock_all_scanned(&a, &p->plan, &p->bound) && (p->bound.calls_interpreted || copies_rows(p)))
        lock_all_altered(&a, NULL);
    *io_stale |= txn_table_mark(s->txn) > mark;
    return a.st;
}

static bool is_numbered(const struct column *c)
{
    return c != NULL && c->default_sql != NULL && strstr(c->default_sql, "nextval") != NULL;
}

static bool leaves_sequence(const struct session *s, const struct table *t)
{
    const struct table *was = catalog_table_by_id(shared_catalog(s), t->id);

    for (size_t i = 0; was != NULL && i < was->n_columns; i++) {
        const struct column *old = &was->columns[i], *now = table_find_column(t, old->id);

        if (is_numbered(old) &&
            (!is_numbered(now) || strcmp(old->default_sql, now->default_sql) != 0))
            return true;
    }
    return false;
}

static bool uses_sequence(const struct session *s, const struct table *t)
{
    for (size_t i = 0; i < t->n_columns; i++)
        if (is_numbered(&t->columns[i]))
            return true;
    return leaves_sequence(s, t);
}

enum status altered_lock_numbered(struct session *s, bool is_nextval, struct err *err)
{
    struct altered_reads a = {s, ST_OK, err};

    if (s->txn != NULL && s->mode == TXN_READ_WRITE && !MUTATED(altered_ignores_sequences))
        lock_all_altered(&a, is_nextval ? leaves_sequence : uses_sequence);
    return a.st;
}
