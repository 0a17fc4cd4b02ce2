#include "sql/recovery/restore/skip.h"

#include "base/arena_array.h"
#include "sql/bind/refs.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/recovery/restore/body_users.h"
#include "sql/recovery/restore/check_int.h"

static bool is_restored(const struct restore_check *c, const struct object *o)
{
    return c->request->kind == RESTORE_DATABASE ? dump_is_content(c->then->catalog, o)
                                                : restore_creates(c->request, c->then->catalog, o);
}

static void add(const struct catalog *then, struct restore_spec *r, const struct object *o)
{
    if (restore_skips(r, o->id))
        return;
    r->skipped[r->n_skipped++] = o->id;
    for (const struct object *q = then->objects; q < then->objects + then->n_objects; q++) {
        if (q->sequence != NULL && q->sequence->owner == o->id)
            r->skipped[r->n_skipped++] = q->id;
    }
}

/* The partitions' parts of the index go with it. */
static void add_index(const struct restore_check *c, struct restore_spec *r, const struct table *t,
                      const struct index *ix)
{
    const uint32_t ids[] = {t->id, ix->id};

    for (size_t i = 0; i < sizeof ids / sizeof ids[0]; i++) {
        ARENA_EXTEND(c->then->mem, r->skipped_indexes, r->n_skipped_index_ids);
        r->skipped_indexes[r->n_skipped_index_ids++] = ids[i];
    }
    for (size_t i = 0; t->partitioning != NULL && i < t->partitioning->n; i++) {
        const struct table *below =
            catalog_table_by_id(c->then->catalog, t->partitioning->items[i].table);

        if (partition_index(below, ix) != NULL)
            add_index(c, r, below, partition_index(below, ix));
    }
}

/* The search for the objects that the first entry of the list names. */
struct entry {
    const char *list;
    size_t len;       /* of the entry; 0 until an object matches */
    const char *noun; /* of the last object that matched */
};

/* Returns the position after `word` if the text begins with it, else the text. */
static const char *after(const char *text, const char *word)
{
    return strncmp(text, word, strlen(word)) == 0 ? text + strlen(word) : text;
}

/* A function may share its name with a table, whose rows must not be left out unnoticed. So an
 * entry may give the kind, as in "table s.t" or "s.f()", and one that fits two kinds warns. */
static bool match(const struct restore_check *c, struct entry *e, const char *noun,
                  const char *name, bool is_function)
{
    const char *kind_end = after(e->list, noun);
    const char *start = *kind_end == ' ' ? kind_end + strspn(kind_end, " ") : e->list;
    const char *end = after(start, name);

    if (end == start)
        return false;
    end = is_function ? after(end, "()") : end;
    if (*end != '\0' && *end != ',' && *end != ' ')
        return false;
    if (e->noun != NULL && strcmp(e->noun, noun) != 0)
        c->warn(c->arg, arena_printf(c->then->mem,
                                     "both %s %s and %s %s are skipped; to skip only one, write "
                                     "its kind before the name",
                                     e->noun, name, noun, name));
    e->noun = noun;
    e->len = (size_t)(end - e->list);
    return true;
}

/* No key or replica identity can rest on such an index. */
static bool has_expression(const struct table *t, const struct index *ix)
{
    bool has = ix->partial;

    for (size_t i = 0; i < ix->n_parts; i++)
        has |= t->columns[ix->parts[i].column].computed_sql != NULL;
    return has && ix != t->indexes && !(ix->constraint && ix->exclusion == NULL);
}

static void add_named_index(const struct restore_check *c, struct restore_spec *r,
                            const struct table *t, struct entry *e)
{
    /* A partition may be restored without its table. */
    for (; t != NULL; t = partition_parent(c->then->catalog, t)) {
        for (const struct index *ix = t->indexes; ix < t->indexes + t->n_indexes; ix++) {
            if (has_expression(t, ix) &&
                match(c, e, "index", names_show_index(t, ix, c->then->mem), false) &&
                !restore_skips_index(r, t, ix))
                add_index(c, r, t, ix);
        }
    }
}

/* RESTORE TABLE lists the tables that it wants, so it can skip only their indexes. */
static bool lists_tables(const struct restore_spec *r)
{
    return r->kind != RESTORE_DATABASE && r->n_schemas == 0;
}

/* Adds all objects of the name that the list begins with, and returns its length; or 0. */
static size_t add_named(const struct restore_check *c, struct restore_spec *r, const char *list)
{
    const struct catalog *then = c->then->catalog;
    struct entry e = {.list = list};

    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        if ((o->table == NULL && o->view == NULL && o->function == NULL && o->domain == NULL) ||
            !is_restored(c, o))
            continue;
        if (!lists_tables(r) &&
            match(c, &e, object_noun(o), check_shown(c, o), o->function != NULL))
            add(then, r, o);
        else
            add_named_index(c, r, o->table, &e);
    }
    return e.len;
}

/* A partition's attached index goes with that of its table. */
static void add_dependent_indexes(const struct restore_check *c, struct restore_spec *r,
                                  const struct ref_link *users)
{
    for (const struct ref_link *l = users; l != NULL; l = l->next) {
        const struct table *t = l->from->table;
        const struct index *ix = l->ref->part == PART_INDEX ? &t->indexes[l->ref->at] : NULL;

        if (ix == NULL || ix->parent_link != 0 || !has_expression(t, ix) ||
            restore_skips(r, t->id) || restore_skips_index(r, t, ix) || !is_restored(c, l->from))
            continue;
        add_index(c, r, t, ix);
        c->warn(c->arg, arena_printf(c->then->mem, "index %s is skipped too",
                                     names_show_index(t, ix, c->then->mem)));
    }
}

static bool is_in_skipped_index(const struct restore_spec *r, const struct ref_link *l)
{
    return l->ref->part == PART_INDEX &&
           restore_skips_index(r, l->from->table, &l->from->table->indexes[l->ref->at]);
}

static void add_dependents(const struct restore_check *c, struct restore_spec *r, uint32_t id)
{
    const struct catalog *then = c->then->catalog;

    for (const struct ref_link *l = refs_to(then, id); l != NULL; l = l->next) {
        const struct object *o = l->from;
        bool follows = object_query(o) != NULL || o->function != NULL ||
                       (o->domain != NULL && catalog_object_by_id(then, id)->domain != NULL);

        if (!follows || restore_skips(r, o->id) || !is_restored(c, o))
            continue;
        add(then, r, o);
        c->warn(c->arg, arena_printf(c->then->mem, "%s %s is skipped too", object_noun(o),
                                     check_shown(c, o)));
    }
}

/* A table would lose a column, a check or a policy, which must not happen in passing. */
static enum status check_unneeded(const struct restore_check *c, const struct object *skipped,
                                  struct err *err)
{
    const struct catalog *then = c->then->catalog;

    for (const struct ref_link *l = refs_to(then, skipped->id); l != NULL; l = l->next) {
        const struct object *o = l->from;
        bool is_foreign_key = o->table != NULL && l->ref->part == PART_CONSTRAINT &&
                              o->table->constraints[l->ref->at].foreign != NULL;

        if (o->policy != NULL || o->trigger != NULL)
            o = catalog_object_by_id(then, o->schema);
        /* A constraint trigger belongs to the table in its FROM too. */
        if ((l->ref->strength == REF_OWNER && l->from->trigger == NULL) || is_foreign_key ||
            is_in_skipped_index(c->request, l) || restore_skips(c->request, o->id) ||
            !is_restored(c, o))
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                      "cannot skip %s %s, because %s %s needs it", object_noun(skipped),
                      check_shown(c, skipped), object_noun(o), check_shown(c, o));
        return err_hint(
            err, skipped->sequence != NULL
                     ? "The sequence belongs to a skipped table. Skip both tables, or neither."
                     : "Skip both, or neither.");
    }
    return ST_OK;
}

/* Returns a restored object that names the index, or whose index it is attached to; or NULL. */
static const struct object *user_of_index(const struct restore_check *c, const struct table *t,
                                          const struct index *ix)
{
    const struct catalog *then = c->then->catalog;
    const struct table *parent = partition_parent(then, t);

    for (size_t i = 0; parent != NULL && i < parent->n_indexes; i++) {
        const struct object *o = catalog_object_by_id(then, parent->id);

        if (partition_index(t, &parent->indexes[i]) == ix && is_restored(c, o) &&
            !restore_skips(c->request, o->id) &&
            !restore_skips_index(c->request, parent, &parent->indexes[i]))
            return o;
    }
    for (const struct ref_link *l = refs_to(then, t->id); l != NULL; l = l->next) {
        const struct object *o = l->from->policy != NULL || l->from->trigger != NULL
                                     ? catalog_object_by_id(then, l->from->schema)
                                     : l->from;

        if (ref_index(then, l->from, l->ref) == ix && !is_in_skipped_index(c->request, l) &&
            !restore_skips(c->request, o->id) && is_restored(c, o))
            return o;
    }
    return NULL;
}

static enum status check_indexes_unneeded(const struct restore_check *c, const struct table *t,
                                          struct err *err)
{
    for (const struct index *ix = t->indexes; ix < t->indexes + t->n_indexes; ix++) {
        const struct object *user =
            restore_skips_index(c->request, t, ix) ? user_of_index(c, t, ix) : NULL;

        if (user != NULL)
            return err_set(err, ST_REJECT, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                           "cannot skip index %s, because %s %s needs it",
                           names_show_index(t, ix, c->then->mem), object_noun(user),
                           check_shown(c, user));
    }
    return ST_OK;
}

static void warn_of_references(const struct restore_check *c, const struct table *t)
{
    for (size_t i = 0; t != NULL && i < t->n_references; i++) {
        const struct object *child = catalog_object_by_id(c->then->catalog, t->references[i].child);
        const struct constraint *k =
            table_constraint_by_id(child->table, t->references[i].constraint);

        if (!restore_skips(c->request, child->id) && is_restored(c, child))
            c->warn(c->arg, arena_printf(c->then->mem, "foreign key %s of table %s is skipped too",
                                         k->name, check_shown(c, child)));
    }
}

/* The restore of a schema lists its objects. */
static void remove_skipped(struct restore_spec *r)
{
    size_t n_tables = 0, n_objects = 0;

    for (size_t i = 0; i < r->n_tables; i++) {
        if (!restore_skips(r, r->tables[i].source))
            r->tables[n_tables++] = r->tables[i];
    }
    for (size_t i = 0; i < r->n_objects; i++) {
        if (!restore_skips(r, r->objects[i]))
            r->objects[n_objects++] = r->objects[i];
    }
    r->n_tables = n_tables;
    r->n_objects = n_objects;
}

enum status restore_choose_skipped(const struct restore_check *c, const char *names,
                                   struct restore_spec *io, struct err *err)
{
    const struct catalog *then = c->then->catalog;
    const struct ref_link *const *by_body = body_users(then, c->then->mem);
    enum status st = ST_OK;

    io->skipped = arena_alloc(c->then->mem, (then->n_objects + 1) * sizeof *io->skipped);
    for (names += strspn(names, ", "); *names != '\0'; names += strspn(names, ", ")) {
        size_t len = add_named(c, io, names);

        if (len == 0) {
            (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                          "the restore has no %s %.*s to skip",
                          lists_tables(io) ? "index" : "table, view, function or domain",
                          (int)strcspn(names, ","), names);
            return err_hint(err, "Write its schema and name as SHOW CREATE prints them. An index "
                                 "can be skipped if it has an expression or a condition.");
        }
        names += len;
    }
    for (size_t i = 0; i < io->n_skipped; i++)
        add_dependents(c, io, io->skipped[i]);
    for (size_t i = 0; i < io->n_skipped; i++) {
        add_dependent_indexes(c, io, refs_to(then, io->skipped[i]));
        add_dependent_indexes(c, io,
                              by_body[catalog_object_by_id(then, io->skipped[i]) - then->objects]);
    }
    for (size_t i = 0; i < then->n_tables; i++)
        TRY(check_indexes_unneeded(c, then->tables[i], err));
    for (size_t i = 0; i < io->n_skipped; i++) {
        const struct object *o = catalog_object_by_id(then, io->skipped[i]);

        TRY(check_unneeded(c, o, err));
        warn_of_references(c, o->table);
    }
    remove_skipped(io);
out:
    return st;
}
