/* Refuses a routine's schema changes that would break a statement that is calling it (L3). */
#include "sql/bind/bind_access.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/partition.h"
#include "sql/exec/exec_trigger.h"
#include "sql/parse/stmt_kinds.h"
#include "sql/session/routine_frame.h"

struct table_change {
    const struct catalog *now, *then;
    /* The caller removes no more keys, so the foreign keys that refer to its tables may change. */
    bool ignores_references;
    const struct object *changed;
};

static bool same_references(const struct table *a, const struct table *b)
{
    if (a->n_references != b->n_references)
        return false;
    for (size_t i = 0; i < a->n_references; i++) {
        if (a->references[i].child != b->references[i].child ||
            a->references[i].constraint != b->references[i].constraint)
            return false;
    }
    return true;
}

/* Returns whether the only difference is that other foreign keys refer to the table. */
static bool only_references_differ(const struct object *then, const struct object *now)
{
    struct object without = *now;
    struct table table = *now->table;

    if (same_references(&table, then->table))
        return false;
    table.references = then->table->references;
    table.n_references = then->table->n_references;
    table.version = then->table->version;
    without.table = &table;
    without.version = then->version;
    return objects_are_equal(then, &without);
}

static void note_version(void *arg, const struct object *o)
{
    struct table_change *change = arg;
    const struct object *now = catalog_object_by_id(change->now, o->id);

    if (o->table == NULL || (now != NULL && now->table->version == o->table->version))
        return;
    if (now == NULL || !change->ignores_references || !only_references_differ(o, now))
        change->changed = o;
}

/* A caller can go on with a temporary table as long as its rows stay where they are. */
static void note_lost_rows(void *arg, const struct object *o)
{
    struct table_change *change = arg;

    if (table_index_by_id(catalog_table_by_id(change->now, o->id), o->table->indexes[0].id) == NULL)
        change->changed = o;
}

static void note_with_partitions(void *arg, const struct object *o, unsigned rights)
{
    (void)rights;
    note_version(arg, o);
    partition_each(((struct table_change *)arg)->then, o->table, note_version, arg);
}

/* A write reads the tables that its foreign keys refer to. */
static void note_referenced(void *arg, const struct object *o)
{
    struct table_change *change = arg;

    for (size_t i = 0; o->table != NULL && i < o->table->n_constraints; i++) {
        const struct foreign_key *f = o->table->constraints[i].foreign;

        if (f != NULL)
            note_with_partitions(change, catalog_object_by_id(change->then, f->parent), 0);
    }
}

/* The tables that referential actions may reach, in the order in which they were found. */
struct reach {
    const struct catalog *catalog;
    bool *found; /* by position in the catalog */
    const struct object **tables;
    size_t n;
};

static void reach_table(void *arg, const struct object *table)
{
    struct reach *r = arg;
    const struct object *o = table != NULL ? catalog_object_by_id(r->catalog, table->id) : NULL;

    if (o == NULL || o->table == NULL || r->found[o - r->catalog->objects])
        return;
    r->found[o - r->catalog->objects] = true;
    r->tables[r->n++] = o;
}

static void reach_written(void *arg, const struct object *o, unsigned rights)
{
    if ((rights & (RIGHT_INSERT | RIGHT_UPDATE | RIGHT_DELETE)) != 0)
        reach_table(arg, o);
}

static bool is_linked(const struct table *t)
{
    for (size_t i = 0; i < t->n_constraints; i++) {
        if (t->constraints[i].foreign != NULL)
            return true;
    }
    return t->n_references > 0;
}

/* Actions write the tables that refer to a written one, and read those that it refers to. */
static void note_reachable(const struct bound *b, struct table_change *change)
{
    const struct catalog *then = change->then;
    struct reach r = {.catalog = then};
    struct arena mem;

    arena_init(&mem, 0);
    r.found = arena_zalloc(&mem, then->n_objects * sizeof *r.found);
    r.tables = arena_alloc(&mem, then->n_objects * sizeof(struct object *));
    bind_each_access(b, reach_written, &r);
    for (size_t i = 0; i < then->n_objects; i++) {
        const struct object *o = &then->objects[i];

        if (catalog_is_temp(o->id) && o->table != NULL && is_linked(o->table))
            reach_table(&r, o); /* accesses do not list temporary tables */
    }
    for (size_t i = 0; i < r.n; i++) {
        const struct table *t = r.tables[i]->table;

        note_version(change, r.tables[i]);
        note_referenced(change, r.tables[i]);
        partition_each(then, t, reach_table, &r);
        if (t->partition_of != 0)
            reach_table(&r, catalog_object_by_id(then, t->partition_of));
        for (size_t k = 0; k < t->n_references; k++)
            reach_table(&r, catalog_object_by_id(then, t->references[k].child));
    }
    arena_fini(&mem);
}

static void note_changes(const struct run *r, struct table_change *change)
{
    const struct bound *b = run_options_of(r)->bound;
    const struct dml *d = b->dml;
    bool only_inserts = !b->with_writes && (d == NULL || dml_only_inserts(d));
    bool has_finished = run_is_settled(r) || triggers_are_firing(r);

    change->then = run_options_of(r)->catalog;
    change->ignores_references = only_inserts || has_finished;
    bind_each_access(b, note_with_partitions, change);
    bind_each_temp_table(b, note_lost_rows, change);
    run_each_triggered(r, note_version, change);
    if (has_finished || (!b->with_writes && (d == NULL || !d->foreign)))
        return;
    if (only_inserts) {
        note_referenced(change, catalog_object_by_id(change->then, d->table->id));
        partition_each(change->then, d->table, note_referenced, change);
    } else {
        note_reachable(b, change);
    }
}

static bool has_linked_temp_table(const struct catalog *c)
{
    for (size_t i = c->n_objects; i-- > 0 && catalog_is_temp(c->objects[i].id);) {
        if (c->objects[i].table != NULL && is_linked(c->objects[i].table))
            return true;
    }
    return false;
}

enum status session_follow_trigger(struct session *s, struct run *caller, struct err *err)
{
    /* What only other sessions have changed is left to the end of the statement. */
    if (s->committed == NULL || !triggers_precede_events(caller))
        return ST_OK;
    if (!s->shared_change && !has_linked_temp_table(s->catalog) &&
        !has_linked_temp_table(run_options_of(caller)->catalog))
        return ST_OK;
    if (s->catch_up.pending) /* rows that the statement has written do not fit the catalog yet */
        return err_set(
            err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
            "could not serialize access: the schema has changed since the statement began");
    s->run_from = s->catalog->from; /* deferred checks may keep its descriptors */
    triggers_follow_schema(caller, s->catalog);
    return ST_OK;
}

static enum status check_pending_events(struct session *s, const struct stmt *by, struct err *err)
{
    struct table_change change = {.now = s->catalog, .ignores_references = true};
    enum status st = ST_OK;

    for (const struct run *r = session_routine_caller(s); r != NULL; r = run_caller(r))
        TRY(triggers_each_pending_table(r, note_version, &change, err));
    if (change.changed == NULL)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_IN_USE,
                  "cannot %s \"%s\" because it has pending trigger events",
                  by->kind == STMT_TRUNCATE ? "TRUNCATE" : stmt_tag(by), change.changed->name);
    st = err_hint(err, "Foreign key checks or actions for its rows have yet to run. Use a "
                       "separate statement.");
out:
    return st;
}

enum status session_check_callers(struct session *s, const struct stmt *by, struct err *err)
{
    struct table_change change = {.now = s->catalog};

    for (const struct run *r = session_routine_caller(s); r != NULL; r = run_caller(r))
        note_changes(r, &change);
    if (change.changed == NULL)
        return check_pending_events(s, by, err);
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_IN_USE,
                  "cannot %s \"%s\" because it is being used by active queries in this session",
                  by->kind == STMT_TRUNCATE ? "TRUNCATE" : stmt_tag(by), change.changed->name);
    return err_hint(err, "Use a separate statement. An AFTER trigger can also change the tables "
                         "that are only linked to its own by foreign keys.");
}
