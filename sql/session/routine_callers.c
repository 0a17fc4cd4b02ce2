/* Refuses a routine's schema changes that would break a statement that is calling it (L3). */
#include "sql/catalog/partition.h"
#include "sql/session/routine_frame.h"

struct table_change {
    const struct catalog *now, *then;
    bool only_inserts; /* the calling statement updates and deletes nothing */
    const struct object *changed;
};

/* Returns whether the only difference is that more foreign keys refer to the table. */
static bool only_gained_references(const struct object *then, const struct object *now)
{
    struct object without = *now;
    struct table table = *now->table;
    struct buf a = {0}, b = {0};
    bool same;

    if (table.n_references <= then->table->n_references)
        return false;
    table.references = then->table->references;
    table.n_references = then->table->n_references;
    table.version = then->table->version;
    without.table = &table;
    without.version = then->version;
    object_encode(&a, then);
    object_encode(&b, &without);
    same = bytes_eq(buf_bytes(&a), buf_bytes(&b));
    buf_fini(&a);
    buf_fini(&b);
    return same;
}

static void note_version(void *arg, const struct object *o)
{
    struct table_change *change = arg;
    const struct object *now = catalog_object_by_id(change->now, o->id);

    if (o->table == NULL || (now != NULL && now->table->version == o->table->version))
        return;
    if (now == NULL || !change->only_inserts || !only_gained_references(o, now))
        change->changed = o;
}

static void note_with_partitions(void *arg, const struct object *o, unsigned rights)
{
    (void)rights;
    note_version(arg, o);
    partition_each(((struct table_change *)arg)->then, o->table, note_version, arg);
}

/* An INSERT reads the tables that its foreign keys refer to. */
static void note_referenced(void *arg, const struct object *o)
{
    struct table_change *change = arg;

    for (size_t i = 0; o->table != NULL && i < o->table->n_constraints; i++) {
        const struct foreign_key *f = o->table->constraints[i].foreign;

        if (f != NULL)
            note_with_partitions(change, catalog_object_by_id(change->then, f->parent), 0);
    }
}

/* Referential actions may reach any table that has a foreign key. */
static void note_all_linked(struct table_change *change)
{
    const struct catalog *then = change->then;

    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        bool is_linked = o->table != NULL && o->table->n_references > 0;

        for (size_t i = 0; o->table != NULL && i < o->table->n_constraints; i++)
            is_linked |= o->table->constraints[i].foreign != NULL;
        if (is_linked)
            note_version(change, o);
    }
}

static void note_changes(const struct bound *b, struct table_change *change)
{
    const struct dml *d = b->dml;

    change->only_inserts = !b->with_writes && (d == NULL || dml_only_inserts(d));
    bind_each_access(b, note_with_partitions, change);
    if (!b->with_writes && (d == NULL || !d->foreign))
        return;
    if (change->only_inserts) {
        note_referenced(change, catalog_object_by_id(change->then, d->table->id));
        partition_each(change->then, d->table, note_referenced, change);
    } else {
        note_all_linked(change);
    }
}

enum status session_check_callers(struct session *s, const struct stmt *by, struct err *err)
{
    struct table_change change = {.now = s->catalog};

    for (const struct run *r = session_routine_caller(s); r != NULL; r = run_caller(r)) {
        change.then = run_options_of(r)->catalog;
        note_changes(run_options_of(r)->bound, &change);
    }
    if (change.changed == NULL)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_OBJECT_IN_USE,
                   "cannot %s \"%s\" because it is being used by active queries in this session",
                   by->kind == STMT_TRUNCATE ? "TRUNCATE" : ddl_tag(by), change.changed->name);
}
