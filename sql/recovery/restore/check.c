#include "sql/recovery/restore/check.h"

#include "base/text.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/row_type.h"
#include "sql/ddl/ddl_database.h"
#include "sql/recovery/restore/check_int.h"
#include "sql/recovery/restore/pedigree.h"
#include "sql/recovery/restore/sequences.h"
#include "sql/recovery/restore/successors.h"
#include "sql/reject.h"
#include "sql/types/type_name.h"

/* One restored object, and the first error that its needs have raised. */
struct subject {
    const struct restore_check *c;
    const struct object *object;
    enum status st;
    struct err *err;
};

struct qual_name restore_new_name(const struct restore_spec *r, const struct table *t)
{
    bool moves =
        r->new_schema[0] != '\0' && (r->n_schemas == 0 || restore_has_schema(r, t->schema));

    return (struct qual_name){.schema = moves ? r->new_schema : t->schema_name,
                              .name = r->new_name[0] != '\0' ? r->new_name : t->name};
}

void restore_each_need(const struct restore_check *c, const struct object *o, dump_need_fn fn,
                       void *arg)
{
    dump_each_need_but(c->then, o, restore_skipped_indexes(c->request, o->table), fn, arg);
}

const char *check_shown(const struct restore_check *c, const struct object *o)
{
    return names_show_full(c->then->catalog, o, c->then->mem);
}

/* The job leaves out what the role had: see missing_roles.h. A role that was created again is
 * accepted, because an owner must exist. */
static void warn_of_role(void *arg, const struct object *role)
{
    const struct restore_check *c = ((const struct subject *)arg)->c;
    const struct object *is = roles_find(c->now, NULL, role->name);

    if (is != NULL && c->request->same_cluster && is->id != role->id)
        c->warn(c->arg, arena_printf(c->then->mem,
                                     "role \"%s\" is not the one that had this name at that time; "
                                     "check what it owns and may use among the restored objects",
                                     role->name));
    else if (is == NULL)
        c->warn(c->arg, arena_printf(c->then->mem,
                                     "role \"%s\" does not exist, so its privileges, those that it "
                                     "granted, and its part in policies are not restored",
                                     role->name));
}

static enum status check_roles(const struct restore_check *c, const struct object *o,
                               struct err *err)
{
    const struct object *owner =
        o->kind != OBJECT_DEFAULTS ? roles_by_id(c->then->catalog, o->owner) : NULL;
    struct subject s = {c, o, ST_OK, err};

    if (owner != NULL && roles_find(c->now, NULL, owner->name) == NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT, "role \"%s\" does not exist",
                      owner->name);
        (void)err_detail(err, "It owns %s \"%s\".", object_kind_name(o->kind), o->name);
        return err_hint(err,
                        "Create the role first. Roles are not restored with a database or table.");
    }
    if (c->request->inert && c->request->kind == RESTORE_TABLES) /* it gets no privileges */
        dump_each_role_but_grantees(c->then->catalog, o, warn_of_role, &s);
    else
        dump_each_role(c->then->catalog, o, warn_of_role, &s);
    return ST_OK;
}

const struct object *check_counterpart(const struct restore_check *c, const struct object *o)
{
    uint32_t schema = catalog_schema(c->now, catalog_schema_name(c->then->catalog, o->schema));
    const struct object *found, *const *functions;
    size_t n;

    if (schema == 0)
        return NULL;
    if (o->function != NULL) {
        functions = catalog_functions(c->now, schema, o->name, &n);
        return n == 0 ? NULL : functions[0];
    }
    found = catalog_object(c->now, schema, o->name);
    return found != NULL && found->kind == o->kind ? found : NULL;
}

static enum status check_labels(const struct restore_check *c, const struct object *then,
                                const struct object *now, struct err *err)
{
    if (c->request->same_cluster && then->id == now->id) /* a label keeps its code for good */
        return ST_OK;
    for (size_t i = 0; i < then->labels->n_labels; i++) {
        const char *label = then->labels->labels[i].name;

        if (enum_label(now->labels, bytes_str(label)) != NULL)
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                      "type %s has no label \"%s\", which it has at the source",
                      check_shown(c, then), label);
        return err_hint(
            err, "Add it with ALTER TYPE ... ADD VALUE, or restore a copy of the whole schema.");
    }
    return ST_OK;
}

static bool is_integer(enum sql_type t)
{
    return t == TYPE_INT2 || t == TYPE_INT4 || t == TYPE_INT8;
}

static bool is_string(enum sql_type t)
{
    return t == TYPE_TEXT || t == TYPE_VARCHAR;
}

/* Does every value either stay what it is, or raise an error? Enums are matched by label. */
static bool keeps_values(enum sql_type from, int32_t from_typmod, enum sql_type to,
                         int32_t to_typmod)
{
    if ((is_integer(from) && is_integer(to)) || (is_string(from) && is_string(to)))
        return true;
    return type_kind(from) == type_kind(to) && (from_typmod == to_typmod || to_typmod < 0);
}

enum status restore_check_stored_types(const struct table *was, const struct table *is,
                                       struct err *err)
{
    for (const struct column *from = was->columns; from < was->columns + was->n_columns; from++) {
        int at = from->hidden ? -1 : table_column(is, from->name);
        const struct column *to = at >= 0 ? &is->columns[at] : from;
        bool is_narrower = is_integer(to->type)
                               ? to->type < from->type
                               : to->typmod >= 0 && (from->typmod < 0 || to->typmod < from->typmod);

        if (is_narrower || !keeps_values(from->type, from->typmod, to->type, to->typmod))
            return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                           "its column \"%s\" would have another type than its stored values",
                           from->name);
    }
    return ST_OK;
}

/* Rows are converted through their text, which has the fields by position, at every depth. `seen`
 * has the pairs of types that were compared, since very many paths can lead to one. */
static bool compare_row_types(const struct restore_check *c, uint32_t then_id, uint32_t now_id,
                              struct uses *seen)
{
    const struct object *then = catalog_object_by_id(c->then->catalog, then_id);
    const struct object *now = catalog_object_by_id(c->now, now_id);
    const catalog_row pair = (catalog_row)then_id << 32 | now_id;
    size_t n, n_now;

    if (then == NULL || now == NULL)
        return false;
    if (uses_has(seen, pair))
        return true;
    uses_add(seen, pair);
    const struct arena_mark mark = arena_mark(c->then->mem);
    const struct record_field *was = row_type_fields(then, c->then->mem, &n);
    const struct record_field *is = row_type_fields(now, c->then->mem, &n_now);
    bool same = n == n_now;

    for (size_t i = 0; same && i < n; i++) {
        const enum sql_type a = was[i].value.type, b = is[i].value.type;

        same = bytes_eq(was[i].name, is[i].name) && was[i].typmod == is[i].typmod &&
               type_kind(a) == type_kind(b) &&
               (!type_is_record(a) || compare_row_types(c, type_user_id(a), type_user_id(b), seen));
    }
    arena_cut(c->then->mem, &mark);
    return same;
}

static bool same_fields(const struct restore_check *c, uint32_t then_id, uint32_t now_id)
{
    struct uses seen = {.lists = true};
    bool same = compare_row_types(c, then_id, now_id, &seen);

    uses_fini(&seen);
    return same;
}

bool check_same_attributes(const struct restore_check *c, const struct object *then,
                           const struct object *now)
{
    return same_fields(c, then->id, now->id);
}

/* True also for types that are not rows, or arrays of them. */
static bool same_row_types(const struct restore_check *c, enum sql_type was, enum sql_type is)
{
    return !type_is_record(was) || same_fields(c, type_user_id(was), type_user_id(is));
}

static enum status refuse_attributes(const struct restore_check *c, const struct object *then,
                                     struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                  "type %s had other attributes at the source", check_shown(c, then));
    return err_hint(err, "Create it as it was, or restore the whole database under another name.");
}

static enum status check_base_type(const struct restore_check *c, const struct object *then,
                                   const struct object *now, struct err *err)
{
    const struct domain *from = then->domain, *to = now->domain;
    /* A shorter varchar cuts trailing blanks off without an error. */
    bool shorter =
        is_string(to->base) && to->typmod >= 0 && (from->typmod < 0 || to->typmod < from->typmod);

    if (!shorter && keeps_values(from->base, from->typmod, to->base, to->typmod))
        return same_row_types(c, from->base, to->base) ? ST_OK : refuse_attributes(c, then, err);
    (void)err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                  "domain %s has base type %s, but had %s at the source", check_shown(c, then),
                  type_name_format(to->base, to->typmod, c->then->mem),
                  type_name_format(from->base, from->typmod, c->then->mem));
    return err_hint(err, "Create the domain with its former base type, or restore the whole "
                         "database under another name.");
}

/* Do the values of `o` consist of values of this row type? */
static bool holds_rows_of(const struct object *o, const struct object *type)
{
    return type->domain == NULL && (o->domain != NULL ? type_user_id(o->domain->base) == type->id
                                                      : object_column_of_type(o, type->id) != NULL);
}

static const char *missing_state(const struct object *o)
{
    return o->function != NULL                         ? SQLSTATE_UNDEFINED_FUNCTION
           : object_is_type(o) || o->collation != NULL ? SQLSTATE_UNDEFINED_OBJECT
                                                       : SQLSTATE_UNDEFINED_TABLE;
}

/* A copy does without a default, check, trigger or policy that lacks something. */
static bool is_dispensable(const struct subject *s, const struct object *needed)
{
    const struct catalog *then = s->c->then->catalog;
    const struct refs all = refs_of(then, s->object);

    for (const struct ref *r = all.items; r < all.items + all.n; r++) {
        if (r->part != PART_DEFAULT && r->part != PART_CONSTRAINT &&
            ref_target(then, s->object, r) == needed)
            return false;
    }
    return s->c->request->inert && s->object->table != NULL;
}

static void require_object(void *arg, const struct object *needed)
{
    struct subject *s = arg;
    const struct restore_check *c = s->c;
    const struct object *found;

    if (s->st != ST_OK || restore_creates(c->request, c->then->catalog, needed))
        return;
    found = check_counterpart(c, needed);
    if (found != NULL) {
        if (needed->labels != NULL)
            s->st = check_labels(c, needed, found, s->err);
        else if (holds_rows_of(s->object, needed) && !check_same_attributes(c, needed, found))
            s->st = refuse_attributes(c, needed, s->err);
        else if (needed->domain != NULL && found->domain != NULL)
            s->st = check_base_type(c, needed, found, s->err);
        return;
    }
    if (object_is_matview(s->object)) /* it is left out, as a view is */
        return;
    if (is_dispensable(s, needed))
        return;
    s->st = err_set(s->err, ST_REJECT, missing_state(needed), "%s %s does not exist",
                    object_kind_name(needed->kind), check_shown(c, needed));
    (void)err_detail(s->err, "%s %s needs it.", s->object->table != NULL ? "Table" : "Type",
                     check_shown(c, s->object));
    (void)err_hint(s->err, "%s, or restore the whole database under another name.",
                   c->request->n_schemas > 0 ? "Create it first, list its schema too"
                                             : "Create it first");
}

enum status restore_check_needs(const struct restore_check *c, const struct object *o,
                                struct err *err)
{
    struct subject s = {c, o, ST_OK, err};

    restore_each_need(c, o, require_object, &s);
    return s.st;
}

static bool has_referenced_key(const struct table *now, const struct table *then,
                               const struct foreign_key *key)
{
    uint32_t ids[CATALOG_KEY_PARTS_MAX];

    for (size_t i = 0; i < key->n; i++) {
        int column =
            table_column(now, then->columns[table_column_of_id(then, key->parent_columns[i])].name);

        if (column < 0)
            return false;
        ids[i] = now->columns[column].id;
    }
    return table_key_of(now, ids, key->n) != NULL;
}

static enum status check_parents(const struct restore_check *c, const struct object *o,
                                 struct err *err)
{
    const struct table *t = o->table;

    for (const struct constraint *k = t->constraints; k < t->constraints + t->n_constraints; k++) {
        const struct object *parent, *now;

        if (k->kind != CONSTRAINT_FOREIGN_KEY || c->request->drop_foreign_keys ||
            restore_spec_has(c->request, k->foreign->parent) ||
            restore_skips(c->request, k->foreign->parent))
            continue;
        parent = catalog_object_by_id(c->then->catalog, k->foreign->parent);
        now = check_counterpart(c, parent);
        if (now != NULL && has_referenced_key(now->table, parent->table, k->foreign))
            continue;
        (void)err_set(err, ST_REJECT,
                      now == NULL ? SQLSTATE_UNDEFINED_TABLE : SQLSTATE_INVALID_FOREIGN_KEY,
                      now == NULL ? "table %s does not exist"
                                  : "table %s has no unique key on the columns of that time",
                      check_shown(c, parent));
        (void)err_detail(err, "Table %s %s.", check_shown(c, o),
                         k->foreign->interleaved ? "is interleaved in it" : "references it");
        return err_hint(err, "Restore it first or in the same statement, or add WITH "
                             "(foreign_keys = 'drop').");
    }
    return ST_OK;
}

static enum status check_name(const struct restore_check *c, const struct object *o,
                              struct err *err)
{
    const struct qual_name name =
        o->table != NULL
            ? restore_new_name(c->request, o->table)
            : (struct qual_name){.schema = catalog_schema_name(c->then->catalog, o->schema),
                                 .name = o->name};
    uint32_t schema = catalog_schema(c->now, name.schema);
    const struct index *ix;

    if (restore_has_schema(c->request, o->schema) || o->extension != NULL)
        return ST_OK; /* the schema is new */
    if (o->table != NULL && restore_is_outside_partition(c->request, o->table))
        return ST_OK; /* it moves there if it must */
    if (schema == 0 || schema == CATALOG_TEMP) {
        (void)reject_no_schema(name.schema, 0, err);
        return err_hint(err, "Create the schema first, or restore the table AS schema.name.");
    }
    if (o->function != NULL || (catalog_object(c->now, schema, name.name) == NULL &&
                                catalog_index(c->now, schema, name.name, &ix) == NULL))
        return ST_OK;
    (void)reject_relation_exists(name.name, 0, err);
    return err_hint(err, "Restore the table AS another name, or overwrite its rows with WITH "
                         "(replace).");
}

/* Fails with the source's error if the rows cannot be read, as when they are too old. */
static enum status probe_rows(const struct restore_check *c, const struct table *t, struct err *err)
{
    const struct object *o = catalog_object_by_id(c->then->catalog, t->id);
    struct bytes key, value;
    enum status st = restore_rows_seek(c->source, t, (struct bytes){0}, err);

    if (st == ST_OK)
        st = c->source->ops->next(c->source, &key, &value, err);
    if (restore_is_too_old(st, err) &&
        (c->request->kind == RESTORE_DATABASE || c->request->n_schemas > 0))
        return err_hint(
            err,
            t->history_ns != 0
                ? "Table %s has a history of its own. Restore the others WITH (skip = ...), "
                  "or use a backup."
                : "The rows of table %s are gone. Use a backup, or try the others WITH (skip = "
                  "...).",
            check_shown(c, o));
    if (restore_is_too_old(st, err) && c->request->n_tables > 1)
        return err_hint(err, "The rows of %s %s are gone. Use a backup, or restore the others%s.",
                        object_noun(o), check_shown(c, o),
                        c->request->dependents ? " without WITH (dependents)" : "");
    return st == ST_NOTFOUND ? ST_OK : st;
}

static enum status probe_sequences(const struct restore_check *c, struct err *err)
{
    const struct catalog *then = c->then->catalog;
    struct sequence_state state;

    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        enum status st;

        if (o->sequence == NULL || !restore_includes(c->request, then, o))
            continue;
        st = restore_sequence_read(c->source, o, &state, err);
        if (!restore_is_too_old(st, err))
            return st; /* all sequences have the same history */
        c->warn(c->arg, "the positions of sequences at that time are no longer retained, so each "
                        "continues after the furthest value in the columns that use it");
        break;
    }
    return ST_OK;
}

void check_map_columns(const struct restore_check *c, size_t i, struct row_mapping *out)
{
    const struct restore_table *ids = &c->request->tables[i];
    const struct mapping_options o = {c->then->catalog, c->now,
                                      catalog_table_by_id(c->then->catalog, ids->source),
                                      catalog_table_by_id(c->now, ids->current), c->request};

    row_mapping_init(out, &o, c->then->mem);
}

static bool is_converted(const struct restore_check *c, const struct row_mapping *m, size_t column)
{
    const struct column *to = &m->to->columns[column],
                        *from = &m->from->columns[m->sources[column]];
    const struct pedigree was = pedigree_of(c->then->catalog, m->from->id);
    const struct pedigree is = pedigree_of(c->now, m->to->id);

    if (!c->request->same_cluster)
        return to->n_conversions > from->n_conversions;
    if (pedigree_find(was, from->id, is) == to->id)
        return pedigree_is_converted(was, from, is, to);
    /* A restored table starts without conversions. */
    if (restore_origin(c->now, m->to->id) == restore_origin(c->then->catalog, m->from->id))
        return to->n_conversions > 0;
    return to->n_conversions > from->n_conversions;
}

/* The catalog only counts the USING clauses of ALTER COLUMN TYPE, so none can be applied again. */
enum status restore_check_types(const struct restore_check *c, size_t table, struct err *err)
{
    struct row_mapping m;

    check_map_columns(c, table, &m);
    for (size_t i = 0; i < m.to->n_columns; i++) {
        const struct column *to = &m.to->columns[i], *from;
        bool same_values;

        if (m.sources[i] < 0 || to->generated_sql != NULL)
            continue;
        from = &m.from->columns[m.sources[i]];
        same_values = keeps_values(from->type, from->typmod, to->type, to->typmod) &&
                      same_row_types(c, from->type, to->type);
        if (same_values && !is_converted(c, &m, i))
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                      "column \"%s\" of table \"%s\" %s", to->name, m.to->name,
                      same_values ? "was converted by ALTER COLUMN TYPE ... USING after that time"
                                  : "had another type at that time");
        return err_hint(err, "Restore the table AS another name, and convert the values as you "
                             "copy them back.");
    }
    return ST_OK;
}

static bool is_replaced(const struct restore_spec *r, const struct catalog *now,
                        const struct table *t)
{
    return t != NULL &&
           (restore_replaces(r, t->id) || is_replaced(r, now, partition_parent(now, t)));
}

enum status restore_check_references(const struct restore_spec *r, const struct catalog *now,
                                     const struct table *t, struct err *err)
{
    for (size_t i = 0; i < t->n_references; i++) {
        const struct table *child = catalog_table_by_id(now, t->references[i].child);

        if (is_replaced(r, now, child))
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "cannot replace the rows of table \"%s\", which table \"%s\" references",
                      t->name, child->name);
        return err_hint(err, "Replace both in one statement, drop that foreign key meanwhile, or "
                             "restore the table AS another name and copy the rows that you need.");
    }
    return ST_OK;
}

/* A partitioned table has no rows of its own, so alone it would come back empty. */
static enum status check_partitions(const struct restore_check *c, size_t i, struct err *err)
{
    const struct restore_spec *r = c->request;
    const struct table *t = catalog_table_by_id(c->then->catalog, r->tables[i].source);

    for (size_t k = 0; t->partitioning != NULL && k < t->partitioning->n; k++) {
        uint32_t id = t->partitioning->items[k].table;

        if (restore_spec_has(r, id) || restore_skips(r, id))
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "partitioned table \"%s\" cannot be restored without its partition %s",
                      t->name, check_shown(c, catalog_object_by_id(c->then->catalog, id)));
        if (r->new_name[0] != '\0')
            return err_hint(err, "Copy its partitions one by one, or its whole schema.");
        return err_hint(err,
                        "Add WITH (dependents), list all its partitions in the same statement, "
                        "or restore its schema under another name.");
    }
    return ST_OK;
}

static enum status check_table(const struct restore_check *c, size_t i, struct err *err)
{
    const struct catalog *then = c->then->catalog;
    const struct object *o = catalog_object_by_id(then, c->request->tables[i].source);
    enum status st;

    TRY(check_name(c, o, err));
    TRY(check_roles(c, o, err));
    for (const struct object *q = then->objects; q < then->objects + then->n_objects; q++) {
        if (q->sequence != NULL && q->sequence->owner == o->id)
            TRY(check_roles(c, q, err));
    }
    /* A materialized view must not keep other objects from coming back. The job leaves it out. */
    if (!object_is_matview(o) || (!c->request->dependents && c->request->n_schemas == 0))
        TRY(restore_check_needs(c, o, err));
    TRY(check_trust(c, o, err));
    TRY(check_parents(c, o, err));
out:
    return st;
}

/* A view or function that lacks something is left out with a warning. */
static enum status check_object(const struct restore_check *c, const struct object *o,
                                struct err *err)
{
    enum status st;

    TRY(check_name(c, o, err));
    TRY(check_roles(c, o, err));
    if (o->view == NULL && o->function == NULL)
        TRY(restore_check_needs(c, o, err));
    TRY(check_trust(c, o, err));
out:
    return st;
}

static enum status check_schema(const struct restore_check *c, uint32_t id, struct err *err)
{
    const struct catalog *then = c->then->catalog;
    const struct object schema = rights_schema(then, id);
    const char *name = restore_schema_name(c->request, then, id);
    enum status st;

    if (catalog_schema(c->now, name) != 0) {
        (void)err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_SCHEMA, "schema \"%s\" already exists",
                      name);
        return err_hint(err,
                        "Restore the schema AS another name, or rename the present one first.");
    }
    TRY(check_roles(c, &schema, err));
    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        if (o->kind == OBJECT_DEFAULTS && catalog_defaults_scope(o) == schema.id)
            TRY(check_roles(c, o, err));
    }
out:
    return st;
}

static enum status check_database(const struct restore_check *c, struct err *err)
{
    const struct catalog *then = c->then->catalog;
    const struct object database = rights_database(then);
    const char *name = c->request->new_name;
    enum status st;

    if (ddl_check_database_name(c->now, name, err) != ST_OK)
        return err_hint(err, "Restore the database AS another name.");
    if (then->stores_bytes)
        TRY(ddl_check_byte_database_name(name, err));
    TRY(check_roles(c, &database, err));
    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        if (restore_skips(c->request, o->id))
            continue;
        if (o->kind == OBJECT_DEFAULTS || o->kind == OBJECT_PUBLICATION || dump_is_content(then, o))
            TRY(check_roles(c, o, err));
    }
out:
    return st;
}

enum status restore_check(const struct restore_check *c, struct err *err)
{
    const struct restore_spec *r = c->request;
    const struct catalog *then = c->then->catalog;
    enum status st = ST_OK;

    if (r->kind == RESTORE_DATABASE)
        TRY(check_database(c, err));
    for (size_t i = 0; i < r->n_schemas; i++)
        TRY(check_schema(c, r->schemas[i], err));
    for (size_t i = 0; i < r->n_objects; i++)
        TRY(check_object(c, catalog_object_by_id(then, r->objects[i]), err));
    for (size_t i = 0; r->kind == RESTORE_TABLES && i < r->n_tables; i++)
        TRY(check_partitions(c, i, err));
    for (size_t i = 0; r->kind == RESTORE_TABLES && i < r->n_tables; i++)
        TRY(check_table(c, i, err));
    TRY(check_residencies(c, err));
    for (size_t i = 0; r->kind == RESTORE_REPLACE && i < r->n_tables; i++) {
        TRY(check_successor(c, i, err));
        TRY(restore_check_types(c, i, err));
    }
    for (size_t i = 0; r->destination[0] == '\0' && c->may_read_rows && i < then->n_tables; i++) {
        if (restore_includes(r, then, catalog_object_by_id(then, then->tables[i]->id)))
            TRY(probe_rows(c, then->tables[i], err));
    }
    TRY(probe_sequences(c, err));
    check_warn(c);
out:
    return st;
}
