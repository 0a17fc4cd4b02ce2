#include "sql/recovery/restore/oid_mapping.h"

#include "base/array.h"
#include "sql/bind/refs.h"
#include "sql/catalog/collations.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/function.h"
#include "sql/catalog/oids.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/roles.h"
#include "sql/recovery/restore/successors.h"

/* The name of a staging schema ends with the id of the source's schema. */
static const char *staging_schema_of(const struct oid_mapping *m, uint32_t id, struct arena *mem)
{
    return arena_printf(mem, "%.*s_%u", (int)(strrchr(m->schema, '_') - m->schema), m->schema, id);
}

static uint32_t id_of_type(const struct function_type *t)
{
    return t->domain != 0 ? t->domain : t->rows_of != 0 ? t->rows_of : type_user_id(t->type);
}

/* Types are compared by name, since their ids change too. A staged one has another schema. */
static bool same_type(const struct oid_mapping *m, const struct function_type *was,
                      const struct function_type *is, struct arena *mem)
{
    const struct object *then = catalog_object_by_id(m->from, id_of_type(was));
    const struct object *now = catalog_object_by_id(m->to, id_of_type(is));
    const char *schema;

    if (then == NULL || now == NULL)
        return then == now && was->type == is->type;
    schema = catalog_schema_name(m->to, now->schema);
    return strcmp(then->name, now->name) == 0 && was->domain_items == is->domain_items &&
           type_is_array(was->type) == type_is_array(is->type) &&
           (strcmp(schema, catalog_schema_name(m->from, then->schema)) == 0 ||
            (is_staging_name(m->schema) &&
             strcmp(schema, staging_schema_of(m, then->schema, mem)) == 0));
}

static bool same_inputs(const struct oid_mapping *m, const struct function_def *was,
                        const struct function_def *is, struct arena *mem)
{
    for (size_t i = 0;; i++) {
        const struct function_arg *a = function_input(was, i), *b = function_input(is, i);

        if (a == NULL || b == NULL)
            return a == b;
        if (!same_type(m, &a->type, &b->type, mem))
            return false;
    }
}

static const struct object *find_function(const struct oid_mapping *m, uint32_t schema,
                                          const struct object *was, struct arena *mem)
{
    size_t n;
    const struct object *const *all = catalog_functions(m->to, schema, was->name, &n);

    for (size_t i = 0; i < n; i++) {
        if (same_inputs(m, was->function, all[i]->function, mem))
            return all[i];
    }
    return NULL;
}

static const struct object *find_in(const struct oid_mapping *m, const char *schema_name,
                                    const struct object *was, struct arena *mem)
{
    uint32_t schema = catalog_schema(m->to, schema_name);
    const struct object *o;

    if (schema == 0)
        return NULL;
    o = was->function != NULL ? find_function(m, schema, was, mem)
                              : catalog_object(m->to, schema, was->name);
    return o != NULL && o->kind == was->kind ? o : NULL;
}

/* Returns a table that was restored from `was` if `namesake`, which may be NULL, is none. */
static const struct object *prefer_descendant(struct oid_mapping *m, const struct object *was,
                                              const struct object *namesake)
{
    uint32_t origin = restore_origin(m->from, was->id);

    if (was->table == NULL || !m->request->same_cluster ||
        (namesake != NULL && restore_origin(m->to, namesake->id) == origin))
        return namesake;
    for (size_t i = 0; i < m->to->n_tables; i++) {
        uint32_t id = m->to->tables[i]->id;

        if (catalog_object_by_id(m->from, id) == NULL && restore_origin(m->to, id) == origin)
            return catalog_object_by_id(m->to, id);
    }
    m->has_missed |= m->request->kind != RESTORE_DATABASE;
    return namesake;
}

static const struct object *counterpart(struct oid_mapping *m, uint32_t id, struct arena *mem)
{
    const struct object *was = catalog_object_by_id(m->from, id);
    const struct object *o = NULL;

    if (was != NULL && is_staging_name(m->schema))
        o = find_in(m, staging_schema_of(m, was->schema, mem), was, mem);
    if (o == NULL && m->request->same_cluster)
        o = catalog_object_by_id(m->to, id);
    if (o == NULL && was != NULL)
        o = prefer_descendant(m, was,
                              find_in(m, catalog_schema_name(m->from, was->schema), was, mem));
    return o;
}

/* These return 0 if there is no such object. */

static uint32_t map_index(struct oid_mapping *m, int64_t oid, struct arena *mem)
{
    const struct table *t = NULL;
    const struct index *ix = pg_index(m->from, oid, &t);
    const struct object *o = ix != NULL ? counterpart(m, t->id, mem) : NULL;

    ix = o != NULL && o->table != NULL ? table_index(o->table, ix->name) : NULL;
    return ix != NULL ? pg_part_oid(m->to, o->table, ix->id) : 0;
}

static uint32_t map_type(struct oid_mapping *m, int64_t oid, struct arena *mem)
{
    enum sql_type was = type_by_oid((uint32_t)oid);
    const struct object *o = counterpart(m, type_user_id(was), mem);

    if (o == NULL)
        return 0;
    return type_oid(type_is_array(was) ? type_array_of(object_type(o)) : object_type(o));
}

static uint32_t map_schema(const struct oid_mapping *m, uint32_t id, struct arena *mem)
{
    const struct object *was = catalog_object_by_id(m->from, id);
    const struct object *same = m->request->same_cluster ? catalog_object_by_id(m->to, id) : NULL;

    if (restore_has_schema(m->request, id) && is_staging_name(m->schema))
        return pg_oid(catalog_schema(m->to, staging_schema_of(m, id, mem)));
    if (same != NULL && same->name[0] != '\0')
        return pg_oid(id);
    if (was == NULL && id != CATALOG_PUBLIC)
        return 0;
    return pg_oid(catalog_schema(m->to, catalog_schema_name(m->from, id)));
}

static uint32_t map_role(const struct oid_mapping *m, uint32_t id)
{
    const struct object *was = roles_by_id(m->from, id), *o;

    o = m->request->same_cluster ? roles_by_id(m->to, id) : NULL;
    if (o == NULL && was != NULL)
        o = roles_find(m->to, NULL, was->name);
    return o != NULL ? pg_role_oid(o->id) : 0;
}

/* Built-in objects have the same OID everywhere, and so have all operators. */
static bool is_users(enum sql_type reg, int64_t oid)
{
    if (reg == TYPE_REGTYPE)
        return type_user_id(type_by_oid((uint32_t)oid)) != 0;
    if (reg == TYPE_REGCOLLATION)
        return collation_object_id((uint32_t)oid) != 0;
    return oid >= PG_OID_FIRST_OBJECT && reg != TYPE_REGOPER && reg != TYPE_REGOPERATOR;
}

int64_t oid_mapping_apply(struct oid_mapping *m, enum sql_type reg, int64_t oid, struct arena *mem)
{
    const struct object *o;
    uint32_t mapped = 0;

    if (reg == TYPE_REGTYPE) {
        mapped = map_type(m, oid, mem);
    } else if (reg == TYPE_REGNAMESPACE) {
        mapped = map_schema(m, pg_id(oid), mem);
    } else if (reg == TYPE_REGROLE) {
        mapped = map_role(m, pg_id(oid));
    } else if (reg == TYPE_REGCLASS && oid >= PG_OID_FIRST_PART) {
        mapped = map_index(m, oid, mem);
    } else if (reg != TYPE_REGOPER && reg != TYPE_REGOPERATOR) {
        o = is_users(reg, oid) ? counterpart(m, pg_id(oid), mem) : NULL;
        mapped = o != NULL ? pg_oid(o->id) : 0;
    }
    m->has_missed |= mapped == 0 && is_users(reg, oid);
    return mapped != 0 ? mapped : oid;
}

/* Columns that foreign keys or partitioning connect hold the same values, so they are all
 * translated, or none is. */
struct linked_column {
    const struct table *table;
    uint32_t id;
};

struct linked_columns {
    ARRAY_OF(struct linked_column)
};

static void add_column(struct linked_columns *all, const struct table *t, uint32_t id)
{
    for (size_t i = 0; i < all->n; i++) {
        if (all->items[i].table->id == t->id && all->items[i].id == id)
            return;
    }
    *ARRAY_PUSH(all) = (struct linked_column){t, id};
}

static void add_namesake(struct linked_columns *all, const struct table *t, struct linked_column of)
{
    int at = table_column(t, of.table->columns[table_column_of_id(of.table, of.id)].name);

    if (at >= 0)
        add_column(all, t, t->columns[at].id);
}

/* Adds the other side of the table's foreign keys that have the column on one side. */
static void add_keys(struct linked_columns *all, const struct catalog *c, const struct table *t,
                     struct linked_column of)
{
    for (size_t i = 0; i < t->n_constraints; i++) {
        const struct foreign_key *key = t->constraints[i].foreign;

        for (size_t k = 0; key != NULL && k < key->n; k++) {
            if (t->id == of.table->id && key->columns[k] == of.id)
                add_column(all, catalog_table_by_id(c, key->parent), key->parent_columns[k]);
            if (key->parent == of.table->id && key->parent_columns[k] == of.id)
                add_column(all, t, key->columns[k]);
        }
    }
}

static void add_linked(struct linked_columns *all, const struct restore_spec *request,
                       const struct catalog *c, struct linked_column of)
{
    const struct table *parent = partition_parent(c, of.table);

    add_keys(all, c, of.table, of);
    if (parent != NULL && restore_spec_has(request, parent->id))
        add_namesake(all, parent, of);
    for (const struct ref_link *l = refs_to(c, of.table->id); l != NULL; l = l->next) {
        const struct table *other = l->from->table;

        if (other == NULL || !restore_spec_has(request, other->id))
            continue;
        if (other->partition_of == of.table->id)
            add_namesake(all, other, of);
        else if (l->ref->column == of.id)
            add_keys(all, c, other, of);
    }
}

static enum sql_type type_of(struct linked_column column)
{
    return column.table->columns[table_column_of_id(column.table, column.id)].type;
}

/* A check or generated column stays true if all that it compares is translated alike: columns of
 * one type, and literals that name objects. Without either, it may look at the number. */
static bool survives_translation(struct linked_column column, struct refs of_part)
{
    bool compares = false;

    for (const struct ref *r = of_part.items; r < of_part.items + of_part.n; r++) {
        bool is_other = r->id == column.table->id && r->column != 0 && r->column != column.id;
        enum sql_type other =
            is_other ? type_of((struct linked_column){column.table, r->column}) : TYPE_BOOL;

        if (other != type_of(column) && other != TYPE_BOOL) /* a flag holds no number */
            return false;
        compares |= other == type_of(column) || r->form == REF_OID || r->form == REF_TYPE_OID ||
                    r->form == REF_INDEX_NAME;
    }
    return compares;
}

/* Rows are loaded into the partition that they were in, and keep their generated values. */
static bool is_used_as_number(const struct catalog *c, struct linked_column column)
{
    const struct table *t = column.table;
    struct refs all = refs_of(c, catalog_object_by_id(c, t->id));

    for (const struct ref *r = all.items; r < all.items + all.n; r++) {
        if (r->id != t->id || r->column != column.id)
            continue;
        if (r->part == PART_KEY &&
            (t->partitioning->strategy != PARTITION_LIST || !partition_key_has(t, column.id)))
            return true;
        if ((r->part == PART_GENERATED ||
             (r->part == PART_CONSTRAINT && t->constraints[r->at].foreign == NULL)) &&
            !survives_translation(column, refs_of_part(all, r->part, r->at)))
            return true;
    }
    return false;
}

bool oids_are_pinned(const struct restore_spec *request, const struct catalog *source,
                     const struct table *t, int column)
{
    struct linked_columns all = {0};
    bool pinned = false;

    add_column(&all, t, t->columns[column].id);
    for (size_t i = 0; !pinned && i < all.n; i++) {
        pinned = !restore_spec_has(request, all.items[i].table->id) ||
                 type_of(all.items[i]) != type_of(all.items[0]) ||
                 is_used_as_number(source, all.items[i]);
        add_linked(&all, request, source, all.items[i]);
    }
    ARRAY_FINI(&all);
    return pinned;
}
