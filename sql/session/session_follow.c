/*
 * A schema change beside an open block. What it leaves as it was is read and written as before: the block goes on under the new version, and
 * commits under that. Only one that has used what was changed begins again (40001), unless catch_up.c can make up for it.
 */
#include <stdlib.h>

#include "base/check.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/object_kinds.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/rights.h"
#include "sql/session/called_routines.h"
#include "sql/session/session_int.h"
#include "sql/session/session_mode.h"
#include "txn/admin/version.h"
#include "txn/tables/table_locks.h"

/* The catalog as others have it. */
static const struct catalog *without_own(const struct session *s)
{
    return s->committed != NULL ? s->committed : s->catalog;
}

static bool is_writing(unsigned rights)
{
    return (rights & ~(unsigned)RIGHT_SELECT) != 0;
}

/* Ids of objects, each once. */
struct ids {
    uint32_t *items;
    size_t n, cap;
};

static bool is_among(const struct ids *l, uint32_t id)
{
    for (size_t i = 0; i < l->n; i++)
        if (l->items[i] == id)
            return true;
    return false;
}

static void add(struct ids *l, uint32_t id)
{
    if (is_among(l, id))
        return;
    if (l->n == l->cap) {
        l->cap = 2 * l->cap + 16;
        l->items = xrealloc(l->items, l->cap * sizeof *l->items);
    }
    l->items[l->n++] = id;
}

static void add_partition(void *arg, const struct object *partition)
{
    add(arg, partition->id);
}

/* A statement on a partitioned table may have used any of its partitions. */
static void add_with_partitions(const struct catalog *c, struct ids *l, uint32_t id)
{
    add(l, id);
    partition_each(c, catalog_table_by_id(c, id), add_partition, l);
}

/* Who writes a table reads the other ends of its foreign keys, and writes those that follow it. Takes `written`. */
static void add_reach(const struct catalog *c, struct ids written, struct ids *io)
{
    for (size_t i = 0; i < written.n; i++) {
        const struct table *t = catalog_table_by_id(c, written.items[i]);

        for (size_t k = 0; t != NULL && k < t->n_constraints; k++)
            if (t->constraints[k].kind == CONSTRAINT_FOREIGN_KEY)
                add_with_partitions(c, io, t->constraints[k].foreign->parent);
        for (size_t k = 0; t != NULL && k < t->n_references; k++) {
            const struct table *child = catalog_table_by_id(c, t->references[k].child);
            const struct foreign_key *fk =
                table_constraint_by_id(child, t->references[k].constraint)->foreign;

            add(io, child->id);
            if (fk_action_writes(fk->on_delete) || fk_action_writes(fk->on_update))
                add(&written, child->id);
        }
    }
    free(written.items);
}

struct linked_tables {
    const struct catalog *catalog;
    struct ids ids;
};

static void add_linked(void *arg, const struct object *o)
{
    if (table_has_late_checks(o->table))
        add(&((struct linked_tables *)arg)->ids, o->id);
}

static void add_written(void *arg, const struct object *o, unsigned rights)
{
    if (!is_writing(rights) || o->table == NULL)
        return;
    add_linked(arg, o);
    partition_each(((struct linked_tables *)arg)->catalog, o->table, add_linked, arg);
}

void prepared_note_reach(struct prepared *p)
{
    struct linked_tables written = {.catalog = p->catalog};
    struct ids reach = {0};

    bind_each_access(&p->bound, add_written, &written);
    add_reach(p->catalog, written.ids, &reach);
    for (size_t i = 0; i < reach.n; i++) {
        const struct table *t = catalog_table_by_id(p->catalog, reach.items[i]);

        uses_add(&p->uses, reach.items[i]);
        if (t != NULL) /* referential actions run as the owner */
            uses_add(&p->uses, t->owner != 0 ? t->owner : CATALOG_SUPERUSER);
    }
    free(reach.items);
}

struct accessed {
    const struct catalog *catalog;
    struct ids read, written;
};

static void add_accessed(void *arg, const struct object *o, unsigned rights)
{
    struct accessed *a = arg;

    add_with_partitions(a->catalog, is_writing(rights) ? &a->written : &a->read, o->id);
}

bool statement_reaches(const struct catalog *c, const struct bound *b, uint32_t table,
                       bool with_reads)
{
    struct accessed a = {.catalog = c};
    struct ids linked = {0};
    bool found;

    bind_each_access(b, add_accessed, &a);
    found = is_among(&a.written, table) || (with_reads && is_among(&a.read, table));
    add_reach(c, a.written, &linked);
    found |= is_among(&linked, table);
    free(linked.items);
    free(a.read.items);
    return found;
}

/* Under READ COMMITTED a later statement owes nothing to what an earlier one has only read. */
static bool is_tied_by_writes_only(const struct session *s)
{
    return txn_isolation_of(s->txn) == TXN_READ_COMMITTED;
}

/* The tables and views that the block's statements have used at least in this way. */
static struct ids gather_used(const struct session *s, enum use_level least)
{
    struct ids used = {0};

    for (size_t i = 0; i < s->n_used; i++)
        if (s->used[i].how >= least)
            add_with_partitions(s->catalog, &used, s->used[i].id);
    return used;
}

/* Only values that stand in rows outlast a statement. */
static bool has_column_of(const struct catalog *c, const struct ids *tied, uint32_t type)
{
    for (size_t i = 0; i < tied->n; i++) {
        const struct table *t = catalog_table_by_id(c, tied->items[i]);

        if (t != NULL && table_may_hold_type(c, t, type))
            return true;
    }
    return false;
}

static bool is_named_and_locked(const struct used *u)
{
    return u->how != USE_READ && !u->is_linked;
}

/* Returns whether the block has written a table by a name that no longer leads to it. Another table
 * may have taken its place, with a copy that lacks the block's rows. */
static bool renames_written(const struct session *s, const struct object *was,
                            const struct object *is)
{
    if (was == NULL || is == NULL || (was->schema == is->schema && !strcmp(was->name, is->name)))
        return false;
    for (size_t i = 0; i < s->n_used; i++) {
        const struct object *o = catalog_object_by_id(s->catalog, s->used[i].id);

        if (is_named_and_locked(&s->used[i]) && o != NULL &&
            (was->kind == OBJECT_SCHEMA ? o->schema == was->id
                                        : o->table != NULL && o->id == was->id))
            return true;
    }
    return false;
}

/* Returns whether a change of the object ends the block. Privileges are checked anew for every
 * statement, and sequences belong to no transaction. */
static bool matters(const struct session *s, const struct ids *reach, const struct ids *typed,
                    const struct object *o)
{
    if (o->kind == OBJECT_TABLE || o->kind == OBJECT_VIEW)
        return is_among(reach, o->id);
    if (o->kind == OBJECT_FUNCTION)
        return session_has_called(s, o);
    if (object_has(o, OBJECT_IS_TABLE_RULE))
        return is_among(reach, o->schema);
    return object_is_type(o) && has_column_of(s->catalog, typed, o->id);
}

/* Temporary objects are the session's own, and stand behind all others. */
static size_t shared_objects(const struct catalog *c)
{
    size_t n = c->n_objects;

    while (n > 0 && catalog_is_temp(c->objects[n - 1].id))
        n--;
    return n;
}

static bool has_open_cursor(const struct session *s)
{
    for (const struct portal *p = s->portals; p != NULL; p = p->next)
        if (p->run != NULL)
            return true;
    return false;
}

/* Is the table at the other end of a foreign key of one that the block has written? */
static bool is_linked(const struct session *s, uint32_t table)
{
    struct ids linked = {0};
    bool found;

    for (size_t i = 0; i < s->n_used; i++)
        if (s->used[i].is_linked && s->used[i].how != USE_READ)
            add_with_partitions(s->catalog, &linked, s->used[i].id);
    found = is_among(&linked, table);
    free(linked.items);
    return found;
}

/* A partition that a statement has written through its parent has a table lock of its own. */
static bool is_written(const struct session *s, uint32_t table)
{
    struct ids written = gather_used(s, USE_WRITE);
    bool found = is_among(&written, table);

    free(written.items);
    return found && (txn_has_table_lock(s->txn, (struct table_lock){table, TABLE_ROW_EXCLUSIVE}) ||
                     is_linked(s, table));
}

/* Under READ COMMITTED a change that only adds to a table is made up for afterwards. Views and
 * policies, like privileges, apply statement by statement. */
static bool absorbs(struct session *s, const struct object *was, const struct object *is)
{
    enum object_kind kind = (was != NULL ? was : is)->kind;

    if (was == NULL && object_is_type(is))
        return true;
    if (kind == OBJECT_TRIGGER)
        return !is_written(s, (was != NULL ? was : is)->schema);
    if (!is_tied_by_writes_only(s))
        return false;
    if (kind == OBJECT_VIEW || kind == OBJECT_POLICY)
        return s->n_running == 0;
    if (was == NULL)
        return false;
    if (kind == OBJECT_TABLE && partition_has_left(was->table, is != NULL ? is->table : NULL) &&
        !is_linked(s, was->id)) {
        catch_up_note(&s->catch_up, s->catalog, was->id); /* which checks that it was not written */
        return true;
    }
    if (is == NULL)
        return false;
    if (was->kind == OBJECT_ENUM)
        return enum_is_compatible(was->labels, is->labels);
    if (was->kind != OBJECT_TABLE || !table_is_compatible(was->table, is->table))
        return false;
    if (table_needs_catch_up(was->table, is->table))
        catch_up_note(&s->catch_up, s->catalog, was->id);
    return true;
}

static bool loses_rights(const struct session *s, const struct catalog *was,
                         const struct catalog *is, const struct object *a, const struct object *b,
                         unsigned rights)
{
    uint32_t role = s->env.user->role;

    if ((rights & rights_held(was, role, a, false) & ~rights_held(is, role, b, false)) != 0)
        return true;
    for (size_t i = 0; i < a->table->n_columns; i++) {
        uint32_t column = a->table->columns[i].id;

        if ((rights & rights_on_column(was, role, a, column) &
             ~rights_on_column(is, role, b, column)) != 0)
            return true;
    }
    return false;
}

/* With table locks a running statement precedes the change, as in PostgreSQL. Without them it may
 * have waited for the rows of a block that began with LOCK TABLE. */
static bool needs_new_defaults(const struct session *s, const struct table *was,
                               const struct table *is)
{
    return !version_allows(txn_cluster_version(s->db->opts.space), FEATURE_TABLE_LOCKS) &&
           table_has_other_defaults(was, is);
}

/* A running statement locks and reads the newest rows, but was authorized and got its defaults
 * under `was`. Returns a table to which `is` gives it less access or other defaults, or NULL. */
static const struct object *find_outdated_table(const struct session *s, const struct catalog *was,
                                                const struct catalog *is)
{
    for (size_t i = 0; s->n_running > 0 && i < s->n_used; i++) {
        const struct object *a = catalog_object_by_id(was, s->used[i].id);
        const struct object *b = catalog_object_by_id(is, s->used[i].id);

        if (!is_named_and_locked(&s->used[i]) || a == NULL || b == NULL || a->table == NULL)
            continue;
        if (table_has_stricter_security(a->table, b->table) ||
            needs_new_defaults(s, a->table, b->table) ||
            loses_rights(s, was, is, a, b, ~(unsigned)s->used[i].unused_rights) ||
            (b->table->row_security && a->owner != b->owner))
            return a;
    }
    return NULL;
}

/* Returns whether a role other than a superuser may have put code into this new or altered object,
 * or under a name in it. A trigger needs only a privilege on its table. */
static bool may_bring_untrusted_code(const struct catalog *c, const struct object *o)
{
    if (o->kind == OBJECT_SCHEMA || o->kind == OBJECT_TRIGGER)
        return true;
    return (o->kind == OBJECT_TABLE || o->kind == OBJECT_VIEW || o->kind == OBJECT_FUNCTION ||
            object_is_type(o)) &&
           o->owner != 0 && !roles_is_superuser(c, o->owner);
}

/* Returns the first object whose change ends the block, or NULL. */
static const struct object *find_conflict(struct session *s, const struct catalog *is)
{
    const struct catalog *was = without_own(s);
    size_t n = shared_objects(was), m = shared_objects(is), i = 0, k = 0;
    bool loose = is_tied_by_writes_only(s);
    bool is_wary = strcmp(settings_get(s->settings, "abort_on_untrusted_ddl", NULL), "on") == 0;
    struct ids reach = gather_used(s, loose ? USE_LOCK : USE_READ);
    /* A cursor, or a statement that waits for a lock, may still hold values that it has read. */
    struct ids typed =
        gather_used(s, !loose || !s->never_writes || has_open_cursor(s) ? USE_READ : USE_LOCK);
    const struct object *conflict = find_outdated_table(s, was, is);

    while (conflict == NULL && (i < n || k < m)) {
        const struct object *a = i < n ? &was->objects[i] : NULL;
        const struct object *b = k < m ? &is->objects[k] : NULL;

        if (a != NULL && b != NULL && a->id != b->id) {
            if (a->id < b->id)
                b = NULL;
            else
                a = NULL;
        }
        i += a != NULL;
        k += b != NULL;
        if (a != NULL && b != NULL && object_is_unchanged(a, b))
            continue;
        if (renames_written(s, a, b) || (is_wary && b != NULL && may_bring_untrusted_code(is, b)) ||
            (matters(s, &reach, &typed, a != NULL ? a : b) && !absorbs(s, a, b)))
            conflict = a != NULL ? a : b;
    }
    free(typed.items);
    free(reach.items);
    return conflict;
}

/* What the block has changed itself rests on the new version from now on, and that is what it would go back to. Takes the reference. */
static enum status rebase(struct session *s, struct catalog *fresh, struct err *err)
{
    session_keep_catalog(s, s->catalog);
    session_use_catalog(s, fresh);
    s->temp_changed = s->committed != NULL;
    if (s->committed == NULL)
        return ST_OK;
    session_keep_catalog(s, s->committed);
    s->committed = catalog_ref(fresh);
    return s->shared_change ? session_own_catalog(s, err) : ST_OK;
}

static bool has_older_snapshot(const struct session *s, tstamp version)
{
    return txn_isolation_of(s->txn) == TXN_REPEATABLE_READ && txn_snapshot_ts(s->txn) != 0 &&
           txn_snapshot_ts(s->txn) < version;
}

enum status session_follow(struct session *s, struct txn_schema_lease *io, struct err *err)
{
    struct uses *watching = watch_into(&s->watch, NULL); /* a statement may be running */
    const struct object *conflict;
    struct catalog *fresh;
    enum status st;

    TRY(session_read_catalog(s, io, &fresh, err));
    conflict = find_conflict(s, fresh);
    if (conflict != NULL || session_mode_ends_txn(s, fresh)) {
        st = err_set(
            err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
            "could not serialize access: the schema has changed since the transaction began");
        if (conflict != NULL && err != NULL)
            (void)err_detail(err, "Another transaction created, altered or dropped \"%s\".",
                             conflict->name);
        catalog_unref(fresh);
        goto out;
    }
    if (s->snapped == NULL && has_older_snapshot(s, io->from))
        s->snapped = catalog_ref(s->committed != NULL ? s->committed : s->catalog);
    TRY(rebase(s, fresh, err));
out:
    watch_into(&s->watch, watching);
    return st;
}
