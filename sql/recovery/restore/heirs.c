#include "sql/recovery/restore/heirs.h"

#include "base/arena_array.h"
#include "base/text.h"
#include "sql/bind/refs.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/trigger.h"
#include "sql/recovery/restore/column_sequences.h"
#include "sql/recovery/restore/successors.h"

/* A table or sequence that a restore has made. */
struct descendant {
    const struct object *object;
    uint32_t origin;
};

struct feeding *feedings_of(const struct restore_spec *r, const struct catalog *then,
                            struct arena *mem, size_t *out_n)
{
    struct feeding *all = arena_zalloc(mem, (then->n_objects + 1) * sizeof *all);

    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        const struct table *t = o->table;

        if ((t == NULL && o->sequence == NULL) || !restore_includes(r, then, o))
            continue;
        if (o->sequence != NULL)
            all[o - then->objects].sequence = o;
        for (size_t i = 0; t != NULL && i < t->n_columns; i++) {
            const struct object *sequence = sequence_of_column(then, t, i);
            bool is_indirect = sequence == NULL;
            struct feeding *f;

            if (is_indirect)
                sequence = sequence_in_code(then, t, i);
            f = sequence != NULL ? &all[sequence - then->objects] : NULL;
            if (f == NULL || (f->n_columns > 0 && t->partition_of != 0))
                continue; /* partitions are many, and share their defaults */
            f->sequence = sequence;
            ARENA_EXTEND(mem, f->columns, f->n_columns);
            f->columns[f->n_columns++] = (struct fed_column){o, &t->columns[i], is_indirect};
        }
    }
    *out_n = 0;
    for (size_t i = 0; i < then->n_objects; i++) {
        if (all[i].sequence != NULL)
            all[(*out_n)++] = all[i];
    }
    return all;
}

struct heir_search heir_search_of(const struct catalog *then, struct catalog *later,
                                  bool same_cluster, struct arena *mem)
{
    struct heir_search s = {then, later, same_cluster, .mem = mem};

    for (size_t i = 0; same_cluster && i < later->n_objects; i++) {
        const struct object *o = &later->objects[i];
        uint32_t origin =
            o->table != NULL || o->sequence != NULL ? restore_origin(later, o->id) : o->id;

        if (origin == o->id)
            continue;
        ARENA_EXTEND(mem, s.descendants, s.n_descendants);
        s.descendants[s.n_descendants++] = (struct descendant){o, origin};
    }
    return s;
}

void heir_search_fini(struct heir_search *s)
{
    catalog_unref(s->view);
}

/* Making one takes a pass over all objects. */
static const struct catalog *view_of(struct heir_search *s, uint32_t database)
{
    if (s->view == NULL || s->viewed != database) {
        catalog_unref(s->view);
        s->view = catalog_of_database(s->later, database);
        s->viewed = database;
    }
    return s->view;
}

/* Returns the later catalog's database that has the name of the source's `home`, or 0. Finding it
 * takes a pass over all objects, too. */
static uint32_t database_named_as(struct heir_search *s, uint32_t home)
{
    if (home == CATALOG_THE_DATABASE)
        return home;
    if (s->home != home) {
        s->home = home;
        s->named = catalog_database(s->later, catalog_object_by_id(s->then, home)->name);
    }
    return s->named;
}

/* Returns what has the schema and name of `was` in a database of the later catalog, or NULL. */
static const struct object *namesake_in(const struct heir_search *s, uint32_t database,
                                        const struct object *was)
{
    const struct catalog *later = s->later;
    const char *name = catalog_schema_name(s->then, was->schema);
    const struct object *own =
        database != 0 ? catalog_object_of_kind(later, OBJECT_SCHEMA, database, name) : NULL;
    uint32_t schema = database == CATALOG_THE_DATABASE ? catalog_schema(later, name)
                      : own != NULL                    ? own->id
                                                       : 0;

    return schema != 0 ? catalog_object(later, schema, was->name) : NULL;
}

struct finding {
    struct heir_search *s;
    const struct feeding *of;
    struct heirs found;
};

/* Another role's sequence is not to be read. Returns false for such a one. */
static bool add_heir(struct finding *f, const struct object *o)
{
    const struct heir_search *s = f->s;
    const struct object *was = f->of->sequence;

    if (o == NULL || o->sequence == NULL || o->sequence->reversed != was->sequence->reversed)
        return true;
    if (!(s->same_cluster && o->id == was->id) &&
        !restore_has_same_owner(s->then, was, s->later, o, s->same_cluster))
        return false;
    for (size_t i = 0; i < f->found.n; i++) {
        if (f->found.items[i] == o)
            return true;
    }
    ARENA_EXTEND(s->mem, f->found.items, f->found.n);
    f->found.items[f->found.n++] = o;
    return true;
}

static bool may_draw_by_code(const struct catalog *c, const struct object *table, size_t at)
{
    if (table->table->columns[at].default_sql != NULL)
        return refs_run_code(c, refs_of_part(refs_of(c, table), PART_DEFAULT, at));
    return (trigger_events_of(c, table->id, TRIGGER_BEFORE) & TRIGGER_INSERT) != 0;
}

static void add_heir_of_column(struct finding *f, struct fed_column was, const struct object *table,
                               size_t at)
{
    const struct catalog *all = f->s->later, *c = view_of(f->s, catalog_home(all, table));
    const struct object *same = catalog_object_by_id(c, table->id);
    const struct object *below = was.is_indirect ? sequence_in_code(c, same->table, at) : NULL;
    const struct object *o = below != NULL ? below : sequence_of_column(c, same->table, at);

    if (o != NULL && !add_heir(f, catalog_object_by_id(all, o->id)))
        f->found.unread = o->id;
    if (below == NULL &&
        !same_text(was.column->default_sql, same->table->columns[at].default_sql) &&
        sequence_of_default(c, same->table, at) == NULL && may_draw_by_code(c, same, at))
        f->found.unread = table->id;
}

/* `is` is the column's table, or one in its place; it may be NULL. */
static void add_heirs_in_table(struct finding *f, struct fed_column was, const struct object *is)
{
    int at;

    if (is == NULL || is->table == NULL)
        return;
    if (f->s->same_cluster && is->id == was.table->id &&
        table_find_column(is->table, was.column->id) != NULL)
        add_heir_of_column(f, was, is, (size_t)table_column_of_id(is->table, was.column->id));
    at = table_column(is->table, was.column->name);
    if (at >= 0)
        add_heir_of_column(f, was, is, (size_t)at);
}

static void add_namesakes(struct finding *f, uint32_t database)
{
    (void)add_heir(f, namesake_in(f->s, database, f->of->sequence)); /* it may feed nothing */
    for (const struct fed_column *k = f->of->columns; k < f->of->columns + f->of->n_columns; k++)
        add_heirs_in_table(f, *k, namesake_in(f->s, database, k->table));
}

static bool is_later_relative(const struct heir_search *s, size_t i, uint32_t origin)
{
    return s->descendants[i].origin == origin &&
           catalog_object_by_id(s->then, s->descendants[i].object->id) == NULL;
}

static void add_relatives(struct finding *f, struct fed_column was)
{
    const struct heir_search *s = f->s;
    uint32_t origin = restore_origin(s->then, was.table->id);

    add_heirs_in_table(f, was, catalog_object_by_id(s->later, was.table->id));
    for (size_t i = 0; i < s->n_descendants; i++) {
        if (is_later_relative(s, i, origin))
            add_heirs_in_table(f, was, s->descendants[i].object);
    }
}

/* An application may call nextval() itself, so that no column leads to these. */
static void add_restored_sequences(struct finding *f)
{
    uint32_t origin = restore_origin(f->s->then, f->of->sequence->id);

    for (size_t i = 0; i < f->s->n_descendants; i++) {
        if (is_later_relative(f->s, i, origin))
            (void)add_heir(f, f->s->descendants[i].object); /* another role's is not ours */
    }
}

/* Names count in the sequence's database, and in one that has the name of that. */
struct heirs heirs_find(struct heir_search *s, const struct feeding *of)
{
    struct finding f = {s, of, {0}};
    uint32_t home = catalog_home(s->then, of->sequence);
    uint32_t named = database_named_as(s, home);

    add_namesakes(&f, named);
    if (!s->same_cluster)
        return f.found;
    if (home != named)
        add_namesakes(&f, home);
    for (size_t i = 0; i < of->n_columns; i++)
        add_relatives(&f, of->columns[i]);
    add_restored_sequences(&f);
    (void)add_heir(&f, catalog_object_by_id(s->later, of->sequence->id)); /* it is never refused */
    return f.found;
}

static bool add_to_scope(struct history_scope *io, uint32_t database)
{
    for (size_t i = 0; i < io->n_databases; i++) {
        if (io->databases[i] == database)
            return true;
    }
    if (io->n_databases == sizeof io->databases / sizeof io->databases[0])
        return false;
    io->databases[io->n_databases++] = database;
    return true;
}

bool heir_search_scope(struct heir_search *s, uint32_t home, struct history_scope *out)
{
    const struct catalog *later = s->later;
    uint32_t root = database_ancestry_root(s->then, home);
    bool fits = true;

    *out = (struct history_scope){{database_named_as(s, home)}, 1, 0};
    if (!s->same_cluster)
        return true;
    (void)add_to_scope(out, home);
    for (const struct object *o = later->objects; o < later->objects + later->n_objects; o++) {
        if (o->kind == OBJECT_DATABASE && database_ancestry_root(later, o->id) == root)
            fits &= add_to_scope(out, o->id);
    }
    for (const struct descendant *d = s->descendants; d < s->descendants + s->n_descendants; d++) {
        const struct object *origin = catalog_object_by_id(s->then, d->origin);

        if (origin != NULL && catalog_home(s->then, origin) == home)
            fits &= add_to_scope(out, catalog_home(later, d->object));
    }
    return fits;
}
