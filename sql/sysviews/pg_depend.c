/*
 * pg_depend: the references of sql/bind/refs.h, and the ties between the rows that pg_catalog shows
 * for one object. pg_dump orders its output by them, and pg_restore -j its parallel steps.
 */
#include "sql/bind/refs.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/row_type.h"
#include "sql/catalog/table_job.h"
#include "sql/catalog/trigger.h"
#include "sql/sysviews/pg_int.h"
#include "sql/sysviews/pg_loading.h"
#include "sql/sysviews/pg_membership.h"
#include "sql/sysviews/pg_partition.h"
#include "sql/sysviews/pg_recursion.h"

PG_TABLE(depend, PG_DEPEND);

/* deptype: whether the dependent object is dropped silently with the other, or is a part of it. */
#define NORMAL    "n"
#define AUTO      "a"
#define INTERNAL  "i"
#define MEMBER    "e" /* of an extension */
#define PARTITION "P"

static struct pg_place address(uint32_t class, uint32_t oid)
{
    return (struct pg_place){class, oid, 0};
}

static struct pg_place relation(uint32_t id)
{
    return address(PG_OID_CLASS, pg_oid(id));
}

static struct pg_place type_address(enum sql_type type)
{
    return address(PG_OID_TYPE, type_oid(type));
}

/* Returns class 0 for an object that pg_catalog has no row for, such as a comment. */
static struct pg_place object_address(const struct object *o)
{
    if (object_is_type(o))
        return type_address(object_type(o));
    return address(object_kinds[o->kind].pg_class, pg_oid(o->id));
}

static struct pg_place column_address(const struct object *o, size_t column)
{
    return (struct pg_place){PG_OID_CLASS, pg_oid(o->id),
                             o->table != NULL ? pg_position(o->table, (uint16_t)column)
                                              : (int64_t)column + 1};
}

/* Another session may have dropped a column that a temporary function uses. */
static struct pg_place column_of_id(const struct object *o, uint32_t id)
{
    for (size_t i = 0; o->table != NULL && i < o->table->n_columns; i++) {
        if (o->table->columns[i].id == id)
            return column_address(o, i);
    }
    return o->table != NULL ? address(0, 0) : column_address(o, id - 1);
}

/* The index of a key is a part of its constraint. */
static struct pg_place index_owner(const struct catalog *c, const struct table *t,
                                   const struct index *ix)
{
    return address(ix->constraint || ix == table_primary_key(t) ? PG_OID_CONSTRAINT : PG_OID_CLASS,
                   pg_part_oid(c, t, ix->id));
}

static struct pg_place part_address(const struct catalog *c, const struct object *o,
                                    const struct ref *r)
{
    struct table room;
    const struct table *t = pg_as_table(o, &room);

    if (r->part == PART_COLUMN)
        return column_address(o, r->at);
    if (r->part == PART_QUERY && t != NULL)
        return address(PG_OID_REWRITE, pg_oid(o->id));
    if ((r->part == PART_DEFAULT || r->part == PART_GENERATED) && t != NULL)
        return address(pg_has_default(&t->columns[r->at]) ? PG_OID_ATTRDEF : 0,
                       pg_default_oid(c, t, r->at));
    if (r->part == PART_CONSTRAINT)
        return address(PG_OID_CONSTRAINT, t != NULL ? pg_part_oid(c, t, t->constraints[r->at].id)
                                                    : pg_domain_check_oid(c, o, r->at));
    if (r->part == PART_INDEX && t != NULL)
        return index_owner(c, t, &t->indexes[r->at]);
    return r->part == PART_CONVERSION ? address(0, 0) : object_address(o);
}

/* Returns class 0 if the target is gone, or if PostgreSQL has no such row. */
static struct pg_place target_address(const struct catalog *c, const struct object *from,
                                      const struct ref *r)
{
    const struct object *o = ref_target(c, from, r);
    const struct index *ix = ref_index(c, from, r);
    enum sql_type type;

    if (o == NULL)
        return address(r->id == CATALOG_PUBLIC ? PG_OID_NAMESPACE : 0, PG_OID_PUBLIC);
    if (r->form == REF_FIELD || r->column == VIEW_NEEDS_NAMES)
        return address(0, 0);
    if (ix != NULL)
        return address(PG_OID_CLASS, pg_part_oid(c, o->table, ix->id));
    if (r->column == VIEW_NEEDS_KEY) {
        ix = table_primary_key(o->table);
        return index_owner(c, o->table, ix != NULL ? ix : &o->table->indexes[0]);
    }
    if (r->column != 0)
        return column_of_id(o, r->column);
    type = o->extension != NULL ? o->extension->of->type : object_type(o);
    if (type != TYPE_UNKNOWN &&
        (r->form == REF_TYPE || r->form == REF_CAST || r->form == REF_TYPE_OID))
        return type_address(r->array ? type_array_of(type) : type);
    return o->composite != NULL ? relation(o->id) : object_address(o);
}

static void put(struct virtual_rows *out, struct pg_place dependent, struct pg_place on,
                const char *deptype)
{
    struct datum *row = PG_ROW(out, depend);

    row[pg_depend_classid].i = dependent.class;
    row[pg_depend_objid].i = dependent.oid;
    row[pg_depend_objsubid].i = dependent.position;
    row[pg_depend_refclassid].i = on.class;
    row[pg_depend_refobjid].i = on.oid;
    row[pg_depend_refobjsubid].i = on.position;
    row[pg_depend_deptype].s = bytes_str(deptype);
}

/* As in PostgreSQL, a part has one row for a target, and none for a relation if it has one for a
 * column of it. `r` is one of `all`, and refers to the whole of `on`. */
static bool is_redundant(const struct catalog *c, const struct object *o, struct refs all,
                         const struct ref *r, struct pg_place on)
{
    for (const struct ref *k = all.items; k < all.items + all.n; k++) {
        struct pg_place other;

        if (k == r || k->id != r->id || k->part != r->part || k->at != r->at ||
            k->strength == REF_OWNER)
            continue;
        other = target_address(c, o, k);
        if (other.class == on.class && other.oid == on.oid && (other.position != 0 || k < r))
            return true;
    }
    return false;
}

static void put_owner(struct virtual_rows *out, const struct object *o, const struct ref *r,
                      struct pg_place part, struct pg_place owner)
{
    bool internal = r->part == PART_GENERATED || (o->sequence != NULL && o->sequence->identity);

    if (r->part == PART_KEY) /* so that a key's column cannot be dropped alone */
        put(out, owner, part, INTERNAL);
    else
        put(out, part, owner, internal ? INTERNAL : AUTO);
    if (r->part == PART_CONSTRAINT && r->column != 0 &&
        o->table->constraints[r->at].kind == CONSTRAINT_CHECK)
        put(out, part, owner, NORMAL);
}

/* Does the table need `target`, because it is created with the index that `r` belongs to? */
static bool table_needs(const struct virtual_source *from, const struct table *t,
                        const struct ref *r, const struct object *target)
{
    struct uses awaited;
    bool needs;

    if (r->part != PART_INDEX || r->id == t->id ||
        !pg_creates_index(from->catalog, from->env, t, &t->indexes[r->at]))
        return false;
    awaited = pg_index_awaits(from->catalog, from->env, t, &t->indexes[r->at]);
    needs = target == NULL || !uses_has(&awaited, target->id);
    uses_fini(&awaited);
    return needs;
}

static void put_needs(const struct catalog *c, struct virtual_rows *out, struct pg_place part,
                      struct uses needs_take)
{
    for (size_t i = 0; i < needs_take.n; i++)
        put(out, part, object_address(catalog_object_by_id(c, (uint32_t)needs_take.rows[i])),
            NORMAL);
    uses_fini(&needs_take);
}

static void put_references(const struct virtual_source *from, struct virtual_rows *out,
                           const struct object *o)
{
    const struct catalog *c = from->catalog;
    const struct refs all = refs_of(c, o);
    const bool is_dump = dump_is_reading(from->env);
    const bool has_string_body = pg_breaks_recursion_at(c, from->env, o);

    for (size_t i = 0; i < all.n; i++) {
        const struct ref *r = &all.items[i];
        const struct object *target = ref_target(c, o, r);
        struct pg_place part = part_address(c, o, r), on = target_address(c, o, r);

        if (part.class == 0 || on.class == 0 ||
            (has_string_body && r->part == PART_QUERY && pg_may_recur(target)))
            continue;
        /* By way of the row type, a default that names its own table's index is set afterwards.
         * Of a composite type, pg_dump orders only the type, and not its relation. */
        if (pg_needs_index_early(c, from->env, o, r) ||
            (is_dump && r->form == REF_OID && target != NULL && target->composite != NULL))
            on = type_address(object_type(target));
        /* An index that a label creates exists once the objects do that it awaits. */
        if (ref_index(c, o, r) != NULL && pg_needs_index_early(c, from->env, o, r))
            put_needs(c, out, part,
                      pg_index_awaits(c, from->env, target->table, ref_index(c, o, r)));
        if (r->strength == REF_OWNER) {
            put_owner(out, o, r, part, on);
        } else if (on.position != 0 || !is_redundant(c, o, all, r, on)) {
            put(out, part, on, NORMAL);
            if (table_needs(from, o->table, r, target))
                put(out, relation(o->id), on, NORMAL);
        }
    }
}

static void put_keys(struct virtual_rows *out, const struct catalog *c, const struct table *t)
{
    for (size_t i = pg_first_index(t); i < t->n_indexes; i++) {
        const struct index *ix = &t->indexes[i];
        struct pg_place owner = index_owner(c, t, ix);

        if (owner.class == PG_OID_CONSTRAINT)
            put(out, address(PG_OID_CLASS, owner.oid), owner, INTERNAL);
        if (ix->parent_link != 0)
            put(out, owner, address(owner.class, pg_parent_index_oid(c, t, ix)), PARTITION);
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        const struct foreign_key *f = t->constraints[i].foreign;
        const struct table *parent = f != NULL ? catalog_table_by_id(c, f->parent) : NULL;
        const struct index *key = f != NULL ? table_key_of(parent, f->parent_columns, f->n) : NULL;

        if (key != NULL && !constraint_is_tentative(&t->constraints[i]))
            put(out, address(PG_OID_CONSTRAINT, pg_part_oid(c, t, t->constraints[i].id)),
                address(PG_OID_CLASS, pg_part_oid(c, parent, key->id)), NORMAL);
    }
}

static void put_descendants(struct virtual_rows *out, const struct catalog *c, struct pg_place part,
                            const struct table *t)
{
    put(out, part, relation(t->id), NORMAL);
    for (size_t i = 0; t->has_inner && i < t->n_references; i++) {
        const struct table *child = pg_interleaved_child(c, t, i);

        if (child != NULL)
            put_descendants(out, c, part, child);
    }
}

/* A change of one table fails the open COPY of its interleaved parent or child. So pg_restore -j
 * must add `part` to `t` only after the rows of the whole family. */
static void put_family(const struct virtual_source *from, struct virtual_rows *out,
                       struct pg_place part, const struct table *t)
{
    const struct catalog *c = from->catalog;

    if (t != NULL && pg_creates_key(from->catalog, from->env, t))
        put_descendants(out, c, part,
                        t->n_levels > 0 ? catalog_table_by_id(c, t->levels[0].table) : t);
}

/* Such a child must be created first, so a dump restores it without its interleaving. */
static bool is_type_in_ancestor(const struct catalog *c, const struct object *child)
{
    for (size_t i = 0; i < child->table->n_levels; i++) {
        if (row_type_uses(c, catalog_object_by_id(c, child->table->levels[i].table), child))
            return true;
    }
    return false;
}

/* What a dump needs to restore interleaved tables. */
static void put_interleaving(const struct virtual_source *from, struct virtual_rows *out,
                             const struct object *o)
{
    const struct catalog *c = from->catalog;
    const struct table *t = o->table;

    if (o->trigger != NULL || o->policy != NULL)
        put_family(from, out, object_address(o), catalog_table_by_id(c, o->schema));
    if (t == NULL)
        return;
    if (pg_creates_key(from->catalog, from->env, t) && table_interleaving(t) != NULL &&
        !is_type_in_ancestor(c, o))
        put(out, relation(o->id), relation(table_interleaving(t)->foreign->parent), NORMAL);
    for (size_t i = pg_first_index(t); i < t->n_indexes; i++)
        put_family(from, out, index_owner(c, t, &t->indexes[i]), t);
    for (const struct constraint *k = t->constraints; k < t->constraints + t->n_constraints; k++) {
        struct pg_place part = address(PG_OID_CONSTRAINT, pg_part_oid(c, t, k->id));

        if (constraint_is_tentative(k))
            continue;
        if (k->foreign != NULL || k->not_valid)
            put_family(from, out, part, t);
        if (k->foreign != NULL && !k->foreign->interleaved)
            put_family(from, out, part, catalog_table_by_id(c, k->foreign->parent));
    }
}

struct placed_table {
    const struct catalog *catalog;
    const struct object *table;
    struct virtual_rows *out;
};

static enum status put_placed_name(void *arg, enum sql_type reg, int64_t oid, struct arena *mem,
                                   struct bytes *out)
{
    const struct placed_table *p = arg;
    const struct object *o = ref_named_object(p->catalog, &(struct datum){.type = reg, .i = oid});

    (void)mem, (void)out;
    if (o != NULL && o != p->table)
        put(p->out, relation(p->table->id), object_address(o), NORMAL);
    return ST_NOTFOUND;
}

/* A dump places rows with CREATE TABLE, so an object that a placed value names must come first.
 * Printing the values asks for each name. */
static void put_placed_names(const struct virtual_source *from, struct virtual_rows *out,
                             const struct object *o)
{
    const struct placed_rows *rows = place_rows(from->catalog, o->table);
    struct placed_table p = {from->catalog, o, out};
    const struct func_catalog names = {.name_of = put_placed_name, .arg = &p};
    const struct func_env env = {.enums = &from->catalog->enums, .catalog = &names};

    for (size_t i = 0; rows != NULL && i < rows->n; i++)
        (void)place_rows_text(o->table, &rows->values[i], &env, out->mem);
}

/* A view's rule is a part of it. In PostgreSQL 15 it also names the view, as OLD and NEW. */
static void put_rule(struct virtual_rows *out, const struct object *o)
{
    put(out, address(PG_OID_REWRITE, pg_oid(o->id)), relation(o->id), INTERNAL);
    put(out, address(PG_OID_REWRITE, pg_oid(o->id)), relation(o->id), NORMAL);
}

/* pg_dump leaves out the copies in between, so pg_restore -j needs the original, too. */
static void put_parent_triggers(struct virtual_rows *out, const struct catalog *c,
                                const struct object *o)
{
    for (const struct object *up = o; up != NULL && up->trigger->inherited;) {
        uint32_t oid = pg_parent_trigger_oid(c, up);

        put(out, object_address(o), address(PG_OID_TRIGGER, oid), up == o ? PARTITION : AUTO);
        up = catalog_object_by_id(c, pg_id(oid));
    }
}

/* A composite type owns its relation, any other relation its row type, and a type its array. */
static void put_types(struct virtual_rows *out, const struct object *o)
{
    struct pg_place type = type_address(object_type(o));

    put(out, type_address(type_array_of(object_type(o))), type, INTERNAL);
    if (o->composite != NULL)
        put(out, relation(o->id), type, INTERNAL);
    else if (!object_is_type(o))
        put(out, type, relation(o->id), INTERNAL);
}

static void put_class_member(void *out, uint32_t oid, const struct object *installed)
{
    enum { OPCLASS_OID = 2616, OPFAMILY_OID = 2753 };
    struct pg_place extension = address(PG_OID_EXTENSION, pg_oid(installed->id));

    put(out, address(OPCLASS_OID, oid), extension, MEMBER);
    put(out, address(OPFAMILY_OID, oid), extension, MEMBER);
}

/* By these rows pg_dump knows that it must not create the type of an extension itself. */
static void put_extensions(struct virtual_rows *out, const struct catalog *c)
{
    const struct extension *e;

    for (size_t i = 0; (e = extension_at(i)) != NULL; i++) {
        const struct object *o = extension_installed(c, e);

        if (o != NULL && e->type != TYPE_UNKNOWN && !extension_is_staged(c, o)) {
            put(out, type_address(e->type), object_address(o), MEMBER);
            put(out, type_address(type_array_of(e->type)), type_address(e->type), INTERNAL);
        }
    }
}

static void put_membership(void *out, const struct pg_membership *m)
{
    bool is_table = m->kind == OBJECT_TABLE;
    struct pg_place row =
        address(is_table ? PG_OID_PUBLICATION_REL : PG_OID_PUBLICATION_NAMESPACE, m->oid);

    put(out, row, address(PG_OID_PUBLICATION, m->publication), AUTO);
    put(out, row, address(is_table ? PG_OID_CLASS : PG_OID_NAMESPACE, m->member), AUTO);
}

static enum status fill_depend(const struct virtual_source *from, struct virtual_rows *out,
                               struct err *err)
{
    const struct catalog *c = from->catalog;

    (void)err;
    for (size_t i = 0; i < scope_n_objects(from); i++) {
        const struct object *o = scope_object(from, i);

        put_references(from, out, o);
        if (object_type(o) != TYPE_UNKNOWN)
            put_types(out, o);
        if (o->table != NULL)
            put_keys(out, c, o->table);
        if (o->table != NULL && dump_is_reading(from->env))
            put_needs(c, out, relation(o->id), pg_table_body_needs(c, from->env, o->table));
        if (o->table != NULL && dump_is_reading(from->env) && dump_includes_placement(from->env))
            put_placed_names(from, out, o);
        put_interleaving(from, out, o);
        if (object_query(o) != NULL)
            put_rule(out, o);
        if (o->trigger != NULL)
            put_parent_triggers(out, c, o);
    }
    pg_each_membership(c, OBJECT_TABLE, put_membership, out);
    pg_each_membership(c, OBJECT_SCHEMA, put_membership, out);
    put_extensions(out, c);
    pg_each_extension_class(c, put_class_member, out);
    return ST_OK;
}

static const struct pg_table tables[] = {PG_ENTRY(2608, 'r', depend, fill_depend)};
const struct pg_tables pg_dependencies = {tables, sizeof tables / sizeof tables[0]};
