/*
 * A drop has three steps. It follows the reverse index from what was named to all objects and parts
 * that must go with it. It then refuses, or reports them. Last it removes the parts from the
 * objects that stay, and deletes the other objects.
 */
#include "sql/ddl/ddl_cascade.h"

#include <stdio.h>

#include "base/array.h"
#include "sql/bind/named.h"
#include "sql/catalog/last_names.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/trigger.h"
#include "sql/ddl/ddl_composite.h"
#include "sql/ddl/ddl_partition.h"
#include "sql/ddl/ddl_policy.h"
#include "sql/ddl/ddl_writers.h"

enum { LINES_BYTES = 220 }; /* what a message's detail has room for, with a last line */

/* An object, or one of its columns or indexes. */
struct drop_target {
    const struct object *object;
    uint32_t column;   /* as in struct dropped_part */
    const char *index; /* or NULL */
};

/* Something that is dropped only with CASCADE. */
struct dependent {
    const struct object *object;
    const struct ref *ref;               /* NULL for a foreign key */
    const struct reference *foreign_key; /* or NULL */
    bool is_part;                        /* the object stays, and loses only that part */
    struct drop_target on;
};

struct drop_set {
    struct change *c;
    bool cascade;
    const struct dropped_part *root; /* NULL: whole objects were named */
    size_t n_named;
    struct {
        ARRAY_OF(const struct object *)
    } objects;
    bool *marks; /* for each object of the catalog: it is among `objects` */
    struct {
        ARRAY_OF(struct dependent)
    } found; /* each one after those that depend on it */
    /* An object that goes, and that a function of a table that stays finds by its name. */
    const struct object *still_named;
};

static struct drop_set drop_set_of(struct change *c, bool cascade)
{
    return (struct drop_set){
        .c = c, .cascade = cascade, .marks = arena_zalloc(c->mem, c->catalog->n_objects + 1)};
}

static void drop_set_fini(struct drop_set *d)
{
    ARRAY_FINI(&d->objects);
    ARRAY_FINI(&d->found);
}

/* The last mark is for the schema public while it has no row. */
static bool *mark_of(const struct drop_set *d, uint32_t id)
{
    const struct catalog *c = d->c->catalog;
    struct uses *watching = ddl_begin_search(d->c);
    const struct object *o = catalog_object_by_id(c, id);

    ddl_end_search(d->c, watching);
    return &d->marks[o != NULL ? (size_t)(o - c->objects) : c->n_objects];
}

static bool goes(const struct drop_set *d, uint32_t id)
{
    return id != 0 && *mark_of(d, id);
}

const char *ddl_part_name(const struct object *o, const struct ref *r)
{
    size_t n;

    if (r->part == PART_INDEX)
        return o->table->indexes[r->at].name;
    if (r->part == PART_CONSTRAINT)
        return o->table != NULL ? o->table->constraints[r->at].name : o->domain->checks[r->at].name;
    return object_columns(o, &n)[r->at].name;
}

static bool is_column(const struct ref *r)
{
    return r->part == PART_COLUMN || r->part == PART_GENERATED;
}

static bool is_draft(const struct drop_set *d, const struct object *o)
{
    return d->root != NULL && d->root->alter != NULL && d->root->table->id == o->id;
}

/* The table as the statement has left it so far; NULL if it is dropped. */
static const struct table *table_now(const struct drop_set *d, const struct object *o)
{
    return is_draft(d, o) ? d->root->alter->b.t : ddl_latest(d->c, o->table);
}

/* References are those of the catalog, which lacks the earlier steps of this statement. */
static bool part_exists(const struct drop_set *d, const struct object *o, const struct ref *r)
{
    const struct table *t = table_now(d, o);
    const char *name = ddl_part_name(o, r);
    int column;

    if (t == NULL)
        return o->table == NULL;
    if (r->part == PART_INDEX)
        return table_index(t, name) != NULL;
    if (r->part == PART_CONSTRAINT)
        return table_constraint(t, name) != NULL;
    column = table_column(t, name);
    return column >= 0 && (r->part != PART_DEFAULT || t->columns[column].default_sql != NULL) &&
           (r->part != PART_GENERATED || t->columns[column].generated_sql != NULL);
}

/* The search */

/* Adds the object with all that belongs to it, such as partitions, sequences and comments. */
static void add(struct drop_set *d, const struct object *o)
{
    if (goes(d, o->id))
        return;
    *mark_of(d, o->id) = true;
    *ARRAY_PUSH(&d->objects) = o;
    for (const struct ref_link *l = refs_to(d->c->catalog, o->id); l != NULL; l = l->next) {
        if (l->ref->strength == REF_OWNER && l->ref->part == PART_OBJECT)
            add(d, l->from);
    }
}

static void add_dependents(struct drop_set *d, struct drop_target on);

static void add_with_dependents(struct drop_set *d, const struct object *o)
{
    size_t first = d->objects.n;

    add(d, o);
    for (size_t i = d->objects.n; i-- > first;)
        add_dependents(d, (struct drop_target){.object = d->objects.items[i]});
}

/* A partitioned table and its partitions list the same foreign key; it is dropped once. */
static void add_foreign_key(struct drop_set *d, const struct reference *r, struct drop_target on)
{
    if (goes(d, r->child) || (r->inherited && goes(d, on.object->table->partition_of)))
        return;
    for (size_t i = 0; i < d->found.n; i++) {
        const struct reference *other = d->found.items[i].foreign_key;

        if (other != NULL && other->child == r->child && other->constraint == r->constraint)
            return;
    }
    *ARRAY_PUSH(&d->found) =
        (struct dependent){catalog_object_by_id(d->c->catalog, r->child), NULL, r, true, on};
}

/* child 0: those of all tables. */
static void add_foreign_keys(struct drop_set *d, uint32_t child, struct drop_target on)
{
    const struct table *t = on.column == 0 && on.index == NULL ? on.object->table : NULL;

    for (size_t i = t != NULL ? t->n_references : 0; i-- > 0;) {
        if (child == 0 || t->references[i].child == child)
            add_foreign_key(d, &t->references[i], on);
    }
}

/* `part` is PART_COLUMN for a generated column too. */
static bool is_found(const struct drop_set *d, const struct object *o, enum ref_part part,
                     size_t at)
{
    for (size_t i = 0; i < d->found.n; i++) {
        const struct dependent *f = &d->found.items[i];

        if (f->object == o && f->ref != NULL && f->ref->at == at &&
            (is_column(f->ref) ? PART_COLUMN : f->ref->part) == part)
            return true;
    }
    return false;
}

static void add_part(struct drop_set *d, const struct object *o, const struct ref *r,
                     struct drop_target on)
{
    const struct dependent found = {o, r, NULL, true, on};
    size_t at = d->found.n;

    if (!part_exists(d, o, r) || is_found(d, o, is_column(r) ? PART_COLUMN : r->part, r->at))
        return;
    *ARRAY_PUSH(&d->found) = found; /* now, because a cycle may lead back to it */
    if (o->table != NULL && is_column(r))
        add_dependents(d, (struct drop_target){.object = o, .column = o->table->columns[r->at].id});
    else if (r->part == PART_INDEX)
        add_dependents(d, (struct drop_target){.object = o, .index = ddl_part_name(o, r)});
    ARRAY_REMOVE(&d->found, at);
    *ARRAY_PUSH(&d->found) = found;
}

static bool is_in_partition_key(const struct catalog *c, const struct object *o, size_t column)
{
    return o->table != NULL && refs_include(refs_of_part(refs_of(c, o), PART_KEY, 0), o->id,
                                            o->table->columns[column].id);
}

/* Can the object exist without the part that has this reference? */
static bool is_separable(const struct catalog *c, const struct object *o, const struct ref *r)
{
    if (r->part == PART_DEFAULT)
        return o->domain == NULL;
    if (r->part == PART_COLUMN)
        return object_query(o) == NULL && !is_in_partition_key(c, o, r->at);
    return r->part != PART_OBJECT && r->part != PART_QUERY && r->part != PART_KEY;
}

static void follow(struct drop_set *d, const struct object *o, const struct ref *r,
                   struct drop_target on)
{
    /* These go by another way: with the query's sources, and with the sequence's table. */
    if (goes(d, o->id) || (o->view != NULL && r->part == PART_COLUMN) ||
        (o->sequence != NULL && o->sequence->owner != 0 && r->strength == REF_NORMAL))
        return;
    if (r->strength == REF_OWNER) { /* of a column, since add() has those of objects */
        if (r->part == PART_OBJECT)
            add_with_dependents(d, o);
        else if (r->part == PART_INDEX)
            add_dependents(d, (struct drop_target){.object = o, .index = ddl_part_name(o, r)});
    } else if (r->part == PART_CONSTRAINT && o->table != NULL &&
               o->table->constraints[r->at].foreign != NULL) {
        add_foreign_keys(d, o->id, on);
    } else if (is_separable(d->c->catalog, o, r)) {
        add_part(d, o, r, on);
    } else {
        add_with_dependents(d, o);
        *ARRAY_PUSH(&d->found) = (struct dependent){o, r, NULL, false, on};
    }
}

static bool is_about(const struct catalog *c, const struct ref_link *l, struct drop_target on)
{
    const struct index *ix = on.index != NULL ? ref_index(c, l->from, l->ref) : NULL;

    if (ix != NULL && strcmp(ix->name, on.index) == 0)
        return true;
    return on.column != 0 ? l->ref->column == on.column : on.index == NULL;
}

/* Returns an object that goes and that a function's body leads the column to name, or NULL.
 * With a function f, only that counts; without, all but functions do. */
static const struct object *lost_name(const struct drop_set *d, const struct table *t,
                                      const struct column *k, const struct object *f)
{
    const struct change *c = d->c;
    const struct bind_options opts = {.catalog = c->catalog, .env = c->env->env, .mem = c->mem};

    if (f != NULL)
        return bind_column_reaches(&opts, t, k, f) == REACH_BY_NAME ? f : NULL;
    for (const struct bind_named *n = bind_column_names(&opts, t, k); n != NULL; n = n->next) {
        if (goes(d, n->object->id))
            return n->object;
    }
    return NULL;
}

static const struct object *lost_by_part(const struct drop_set *d, const struct table *t,
                                         const struct ref *r, const struct object *f)
{
    const struct index *ix = r->part == PART_INDEX ? &t->indexes[r->at] : NULL;
    const struct object *lost = NULL;

    for (uint16_t i = 0; lost == NULL && i < t->n_columns; i++) {
        bool in_part = ix != NULL ? index_has_part(ix, i) || (ix->partial && ix->where == i)
                       : r->part == PART_KEY ? partition_key_has(t, t->columns[i].id)
                                             : i == r->at;

        if (in_part)
            lost = lost_name(d, t, &t->columns[i], f);
    }
    return lost;
}

/* A name that is no function's never takes a whole table along, nor a part of another role's. */
static bool follows_names(const struct drop_set *d, const struct object *o, const struct ref *r)
{
    return !(d->cascade && r->part == PART_KEY) &&
           (ddl_is_free(d->c) || ddl_check_owner(d->c, o, NULL) == ST_OK);
}

/* A body that is a string has no references, as in PostgreSQL. But the values of an index, a
 * generated column or a partition key must stay computable, so those bodies are searched too. */
static void add_indirect_users(struct drop_set *d, const struct object *f)
{
    const struct catalog *c = d->c->catalog;

    for (size_t i = c->n_objects; i-- > 0;) {
        const struct object *o = &c->objects[i];
        struct refs all = o->table != NULL && !d->marks[i] ? refs_of(c, o) : (struct refs){0};

        for (size_t k = all.n; k-- > 0;) {
            const struct ref *r = &all.items[k];
            const struct object *lost = NULL;

            if ((r->part == PART_GENERATED || r->part == PART_INDEX || r->part == PART_KEY) &&
                refs_run_code(c, (struct refs){r, 1}))
                lost = lost_by_part(d, o->table, r, f);
            if (lost != NULL && (f != NULL || follows_names(d, o, r)))
                follow(d, o, r, (struct drop_target){.object = lost});
            else if (lost != NULL)
                d->still_named = lost;
        }
    }
}

/* One search serves all objects that go, and is repeated while it adds more of them. */
static void add_users_of_names(struct drop_set *d)
{
    struct uses *watching = ddl_begin_search(d->c);

    for (size_t n = 0; n < d->objects.n && d->c->env->temp_id == NULL;) {
        n = d->objects.n;
        add_indirect_users(d, NULL);
    }
    ddl_end_search(d->c, watching);
}

/* The newest dependents come first, as in PostgreSQL. */
static void add_dependents(struct drop_set *d, struct drop_target on)
{
    const struct catalog *c = d->c->catalog;
    struct uses *watching = ddl_begin_search(d->c);

    for (const struct ref_link *l = refs_to(c, on.object->id); l != NULL; l = l->next) {
        if (l->ref->strength != REF_WEAK && is_about(c, l, on))
            follow(d, l->from, l->ref, on);
    }
    add_foreign_keys(d, 0, on); /* those that refer to a table above a partition */
    if (on.object->function != NULL)
        add_indirect_users(d, on.object);
    ddl_end_search(d->c, watching);
}

/* ALTER TABLE passes DROP COLUMN on to the partitions. */
static bool is_root_column(const struct drop_set *d, const struct table *t, size_t column)
{
    const struct dropped_part *root = d->root;
    const char *name = t->columns[column].name;

    if (root == NULL || root->column == 0 || root->index != NULL)
        return false;
    while (t != NULL && t->id != root->table->id)
        t = partition_parent(d->c->catalog, t);
    return t != NULL && table_column(t, name) >= 0 &&
           t->columns[table_column(t, name)].id == root->column;
}

/* Is it dropped silently with its object, or with a column? */
static bool is_covered(const struct drop_set *d, const struct dependent *f)
{
    const struct object *o = f->object;
    struct refs of_part;

    if (!f->is_part)
        return object_has(o, OBJECT_IS_TABLE_RULE) && goes(d, o->schema);
    if (goes(d, o->id) || f->ref == NULL || o->table == NULL)
        return goes(d, o->id);
    if (is_column(f->ref))
        return is_root_column(d, o->table, f->ref->at);
    of_part = refs_of_part(refs_of(d->c->catalog, o), f->ref->part, f->ref->at);
    for (size_t i = 0; i < of_part.n; i++) {
        const struct ref *r = &of_part.items[i];
        bool own = r->strength == REF_OWNER && r->column != 0;
        size_t at = own ? table_column_of_id(o->table, r->column) : 0;

        if (own && (is_root_column(d, o->table, at) || is_found(d, o, PART_COLUMN, at)))
            return true;
    }
    return false;
}

static void forget_covered(struct drop_set *d)
{
    bool *covered = arena_alloc(d->c->mem, d->found.n + 1);
    size_t n = 0;

    for (size_t i = 0; i < d->found.n; i++)
        covered[i] = is_covered(d, &d->found.items[i]);
    for (size_t i = 0; i < d->found.n; i++) {
        if (!covered[i])
            d->found.items[n++] = d->found.items[i];
    }
    d->found.n = n;
}

/* Messages */

const char *ddl_show_name(const struct change *c, const struct object *o)
{
    struct uses *watching = ddl_begin_search(c);
    const char *name = names_show(c->catalog, c->env->env->path, o, c->mem);

    ddl_end_search(c, watching);
    return name;
}

static const char *show_object(const struct change *c, const struct object *o)
{
    if (o->policy != NULL)
        return ddl_show_policy(c, o);
    if (o->trigger != NULL)
        return arena_printf(c->mem, "trigger %s on %s", trigger_name(o),
                            show_object(c, catalog_object_by_id(c->catalog, o->schema)));
    return arena_printf(c->mem, "%s %s", object_noun(o), ddl_show_name(c, o));
}

static const char *show_dependent(const struct change *c, const struct dependent *f)
{
    const struct object *o = f->object;
    const char *whole = show_object(c, o), *name;

    if (!f->is_part)
        return whole;
    name = f->ref != NULL ? ddl_part_name(o, f->ref)
                          : table_constraint_by_id(o->table, f->foreign_key->constraint)->name;
    if (o->domain != NULL)
        return arena_printf(c->mem, "constraint %s", name);
    if (f->ref == NULL || f->ref->part == PART_CONSTRAINT)
        return arena_printf(c->mem, "constraint %s on %s", name, whole);
    if (f->ref->part == PART_INDEX)
        return arena_printf(c->mem, "index %s", name);
    return arena_printf(c->mem, "%scolumn %s of %s%s",
                        f->ref->part == PART_DEFAULT      ? "default value for "
                        : f->ref->part == PART_CONVERSION ? "conversion of "
                                                          : "",
                        name, o->composite != NULL ? "composite " : "", whole);
}

static const char *show_target(const struct drop_set *d, const struct dependent *f)
{
    const struct change *c = d->c;
    const struct object *on = f->on.object;
    const struct ref *r = f->ref;
    const struct index *ix = r != NULL ? ref_index(c->catalog, f->object, r) : NULL;

    if (ix != NULL)
        return arena_printf(c->mem, "index %s", ix->name);
    if (f->on.column == VIEW_NEEDS_KEY)
        return d->root->what;
    if (f->on.column != 0)
        return arena_printf(c->mem, "column %s of %s",
                            on->table->columns[table_column_of_id(on->table, f->on.column)].name,
                            show_object(c, on));
    if (r != NULL && object_type(on) != TYPE_UNKNOWN &&
        (r->form == REF_TYPE || r->form == REF_CAST || r->form == REF_TYPE_OID))
        return arena_printf(c->mem, "type %s%s", ddl_show_name(c, on), r->array ? "[]" : "");
    return show_object(c, on);
}

/* Returns a line for each dependent, as many as there is room for. */
static const char *show_found(const struct drop_set *d)
{
    struct arena *mem = d->c->mem;
    const char *lines = "";

    for (size_t left = d->found.n; left > 0; left--) {
        const struct dependent *f = &d->found.items[left - 1];
        const char *what = show_dependent(d->c, f);
        const char *line = d->cascade
                               ? arena_printf(mem, "drop cascades to %s", what)
                               : arena_printf(mem, "%s depends on %s", what, show_target(d, f));

        if (lines[0] != '\0' && strlen(lines) + strlen(line) > LINES_BYTES)
            return arena_printf(mem, "%s\nand %zu other object%s", lines, left,
                                left == 1 ? "" : "s");
        lines = arena_printf(mem, "%s%s%s", lines, lines[0] != '\0' ? "\n" : "", line);
    }
    return lines;
}

static enum status refuse(const struct drop_set *d, struct err *err)
{
    enum status st =
        ddl_refuse_drop(d->root != NULL ? d->root->what : show_object(d->c, d->objects.items[0]),
                        show_found(d), err);

    if (err != NULL && d->n_named > 1)
        (void)snprintf(err->msg, sizeof err->msg,
                       "cannot drop desired object(s) because other objects depend on them");
    return st;
}

static void report(const struct drop_set *d)
{
    struct err note;

    if (d->found.n == 1)
        ddl_notice(d->c->env, SQLSTATE_OK, "NOTICE", "%s", show_found(d));
    if (d->found.n < 2 || d->c->env->notice == NULL)
        return;
    err_clear(&note);
    (void)err_set(&note, ST_OK, SQLSTATE_OK, "drop cascades to %zu other objects", d->found.n);
    (void)err_detail(&note, "%s", show_found(d));
    d->c->env->notice(d->c->env->notice_arg, &note, "NOTICE");
}

/* Dropping */

static enum status drop_table_part(const struct drop_set *d, const struct dependent *f,
                                   struct err *err)
{
    const struct table *t = table_now(d, f->object);
    const struct ref *r = f->ref;
    struct alter_action x = {.kind = is_column(r) ? ALTER_DROP_COLUMN : ALTER_DROP_CONSTRAINT,
                             .name.name = ddl_part_name(f->object, r),
                             .cascade = true};
    const struct alter_table_stmt s = {.actions = &x, .n_actions = 1};
    struct table *copy;

    if (!part_exists(d, f->object, r)) /* it has gone with another part */
        return ST_OK;
    if (r->part == PART_CONVERSION)
        return ddl_check_not_rewritten(d->c, t, err);
    if (is_draft(d, f->object))
        return alter_drop_part(d->root->alter, r->part, x.name.name, err);
    if (r->part == PART_INDEX)
        return ddl_take_out_index(d->c, t, table_index(t, x.name.name), true, err);
    if (r->part != PART_DEFAULT)
        return ddl_alter_actions(d->c, t, &s, NULL, err);
    copy = table_copy(d->c, t, 0);
    ddl_own_columns(d->c, copy, 0);
    ((struct column *)(uintptr_t)copy->columns)[table_column(t, x.name.name)].default_sql = NULL;
    return put_table(d->c, copy, err);
}

/* A view, a domain or a composite type loses all its parts at once, where it was found first. */
static enum status drop_other_parts(const struct drop_set *d, size_t first, struct err *err)
{
    const struct object *o = d->found.items[first].object;
    struct view_def view;
    struct column *columns;
    size_t n;
    bool *lost;

    (void)object_columns(o, &n); /* only how many */
    lost = arena_zalloc(d->c->mem, o->domain != NULL ? o->domain->n_checks : n);
    for (size_t i = 0; i < d->found.n; i++) {
        if (d->found.items[i].object != o)
            continue;
        if (i < first)
            return ST_OK;
        lost[d->found.items[i].ref->at] = true;
    }
    if (o->domain != NULL)
        return ddl_drop_domain_checks(d->c, o, lost, err);
    if (o->composite != NULL)
        return ddl_drop_attributes(d->c, o, lost, err);
    view = *o->view;
    columns = ddl_own_view_columns(d->c, &view);
    for (size_t i = 0; i < n; i++)
        columns[i].default_sql = lost[i] ? NULL : columns[i].default_sql;
    return ddl_put_view(d->c, o, &view, err);
}

static enum status drop_parts(const struct drop_set *d, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < d->found.n; i++) {
        if (d->found.items[i].foreign_key != NULL)
            TRY(ddl_drop_reference(d->c, NULL, d->found.items[i].foreign_key, err));
    }
    for (size_t i = 0; i < d->found.n; i++) {
        const struct dependent *f = &d->found.items[i];

        if (f->is_part && f->ref != NULL)
            TRY(f->object->table != NULL ? drop_table_part(d, f, err)
                                         : drop_other_parts(d, i, err));
    }
out:
    return st;
}

/* RESTORE looks for a drop by name, and the history lacks one that this transaction has given. */
static enum status note_last_name(const struct change *c, const struct object *o, struct err *err)
{
    struct catalog *committed;
    enum status st;

    if ((o->table == NULL && o->kind != OBJECT_SCHEMA) || catalog_is_temp(o->id) ||
        c->earlier.n == 0 || (committed = catalog_cache_last(c->env->cache)) == NULL)
        return ST_OK;
    st = last_names_note(c->txn, c->catalog, committed, o, err);
    catalog_unref(committed);
    return st;
}

static enum status delete_object(struct change *c, const struct object *o, struct err *err)
{
    enum status st = ST_OK;

    c->changed = true;
    TRY(note_last_name(c, o, err));
    if (o->id == CATALOG_PUBLIC) { /* it would come back by itself */
        struct object none = *o;

        none.name = "";
        return ddl_put_object(c, &none, err);
    }
    if (o->kind == OBJECT_TABLE) {
        if (ddl_latest(c, o->table) == NULL) /* by an earlier action of the statement */
            return ST_OK;
        TRY(ddl_tell_parents(c, ddl_latest(c, o->table), NULL, err));
        TRY(ddl_remove_member(c, o->table, err));
        return delete_table(c, o->table, err);
    }
    TRY(catalog_delete(c->txn, o->id, err));
    if (o->kind == OBJECT_SEQUENCE)
        TRY(ddl_delete_sequence_state(c, o, err));
out:
    return st;
}

/* Open writers may still need the sequences that go with a table or a column. So the tables are
 * locked before those. */
static enum status await_numbered_writers(const struct drop_set *d, struct err *err)
{
    const struct table **tables = arena_alloc(d->c->mem, (d->objects.n + 1) * sizeof *tables);
    bool has_sequence = false;
    size_t n = 0;

    for (size_t i = 0; i < d->objects.n; i++) {
        const struct object *o = d->objects.items[i];

        has_sequence |= o->kind == OBJECT_SEQUENCE;
        if (o->kind == OBJECT_TABLE)
            tables[n++] = o->table;
    }
    if (d->root != NULL)
        tables[n++] = d->root->table;
    return has_sequence ? ddl_await_writers(d->c, tables, n, TABLE_EXCLUSIVE, err) : ST_OK;
}

static enum status finish(struct drop_set *d, struct err *err)
{
    struct change *c = d->c;
    const struct ddl_env *env = c->env;
    struct ddl_env silent = *env;
    enum status st;

    add_users_of_names(d);
    forget_covered(d);
    if (d->found.n > 0 && !d->cascade)
        return refuse(d, err);
    if (d->root != NULL && goes(d, d->root->table->id))
        return err_set(err, ST_REJECT, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                       "cannot drop %s because its own table depends on it", d->root->what);
    st = await_numbered_writers(d, err);
    if (st != ST_OK)
        return st;
    report(d);
    silent.notice = NULL;
    c->env = &silent;
    c->cascading = true;
    st = drop_parts(d, err);
    c->cascading = false;
    c->env = env;
    for (size_t i = 0; st == ST_OK && i < d->objects.n; i++)
        st = delete_object(c, d->objects.items[i], err);
    return st;
}

/* An identity column cannot be without its sequence. */
static enum status check_identity(const struct drop_set *d, struct err *err)
{
    for (size_t i = 0; i < d->objects.n; i++) {
        const struct sequence *s = d->objects.items[i]->sequence;
        const struct table *t;
        size_t k = 0;

        if (s == NULL || !s->identity || goes(d, s->owner))
            continue;
        t = catalog_table_by_id(d->c->catalog, s->owner);
        while (t->columns[k].id != s->owner_column)
            k++;
        (void)err_set(err, ST_REJECT, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                      "cannot drop sequence %s because column %s of table %s requires it",
                      d->objects.items[i]->name, t->columns[k].name, t->name);
        return err_hint(err, "You can drop column %s of table %s instead.", t->columns[k].name,
                        t->name);
    }
    return ST_OK;
}

/* The functions of tables that stay must not come to mean a namesake of what is dropped. The search
 * does not see the operators of extensions. */
static enum status check_remaining_names(const struct drop_set *d, struct err *err)
{
    const struct object *named = d->still_named;

    for (size_t i = 0; named == NULL && i < d->objects.n; i++) {
        if (d->objects.items[i]->kind == OBJECT_EXTENSION)
            named = d->objects.items[i];
    }
    return named != NULL ? ddl_check_meanings(d->c, named, err) : ST_OK;
}

enum status ddl_drop_objects(struct change *c, const struct object *const *objects, size_t n,
                             bool cascade, struct err *err)
{
    struct drop_set d = drop_set_of(c, cascade);
    enum status st;

    d.n_named = n;
    for (size_t i = 0; i < n; i++)
        add(&d, objects[i]);
    TRY(check_identity(&d, err));
    for (size_t i = 0, n_added = d.objects.n; i < n_added; i++)
        add_dependents(&d, (struct drop_target){.object = d.objects.items[i]});
    TRY(finish(&d, err));
    TRY(check_remaining_names(&d, err));
out:
    drop_set_fini(&d);
    return st;
}

enum status ddl_drop_dependents(struct change *c, const struct dropped_part *part, struct err *err)
{
    const struct object *table = catalog_object_by_id(c->catalog, part->table->id);
    struct drop_set d;
    enum status st;

    if (c->cascading)
        return ST_OK;
    d = drop_set_of(c, part->cascade);
    d.root = part;
    add_dependents(&d, (struct drop_target){table, part->column, part->index});
    st = finish(&d, err);
    drop_set_fini(&d);
    return st;
}

enum status ddl_drop_identity_sequence(struct change *c, const struct object *sequence,
                                       struct err *err)
{
    const struct sequence *s = sequence->sequence;
    struct drop_set d = drop_set_of(c, false);
    enum status st;

    add_with_dependents(&d, sequence);
    for (size_t i = d.found.n; i-- > 0;) {
        const struct dependent *f = &d.found.items[i];

        if (f->object->id == s->owner && f->ref->part == PART_DEFAULT &&
            f->object->table->columns[f->ref->at].id == s->owner_column)
            ARRAY_REMOVE(&d.found, i);
    }
    st = finish(&d, err);
    drop_set_fini(&d);
    return st;
}
