/*
 * pg_depend: which object depends on which. pg_dump orders its output by these rows, and
 * pg_restore -j decides by them which steps may run at the same time.
 */
#include <stdlib.h>

#include "sql/bind/kept.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/function.h"
#include "sql/catalog/marks.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/trigger.h"
#include "sql/parse/parse.h"
#include "sql/sysviews/pg_int.h"
#include "sql/sysviews/pg_partition.h"
#include "sql/types/array.h"
#include "sql/types/cast.h"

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

static struct pg_place user_type(uint32_t id)
{
    return address(PG_OID_TYPE, type_oid(type_user(TYPE_ENUM, id)));
}

/* A hidden column, such as an index expression, counts as the whole table. */
static struct pg_place column_at(const struct table *t, uint16_t column)
{
    return (struct pg_place){PG_OID_CLASS, pg_oid(t->id),
                             t->columns[column].hidden ? 0 : pg_position(t, column)};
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

static void put_type(struct virtual_rows *out, struct pg_place dependent, enum sql_type type,
                     uint32_t domain)
{
    if (domain != 0)
        put(out, dependent, user_type(domain), NORMAL);
    else if (type_user_id(type) != 0)
        put(out, dependent,
            address(PG_OID_TYPE, type_oid(type_is_array(type) ? type_item_of(type) : type)),
            NORMAL);
}

/* Adds the types and functions that stored SQL mentions. sql may be NULL. */
static void put_mentioned(struct virtual_rows *out, const struct catalog *c,
                          struct pg_place dependent, const char *sql)
{
    struct mark m;

    while (mark_next(&sql, &m)) {
        const struct object *o =
            extension_by_id(m.id) == NULL ? catalog_object_by_id(c, m.id) : NULL;

        if (o != NULL)
            put(out, dependent,
                m.kind == MARK_TYPE ? address(PG_OID_TYPE, type_oid(object_type(o)))
                                    : address(PG_OID_PROC, pg_oid(m.id)),
                NORMAL);
    }
}

/* A stored default names its sequences by id: see sql/bind/kept.h. */
static void put_sequences(struct virtual_rows *out, const struct catalog *c,
                          struct pg_place dependent, const char *sql)
{
    static const char call[] = "nextval('";

    while (sql != NULL && (sql = strstr(sql, call)) != NULL) {
        const struct object *o;

        sql += sizeof call - 1;
        o = catalog_object_by_id(c, (uint32_t)strtoul(sql, NULL, 10));
        if (o != NULL && o->sequence != NULL)
            put(out, dependent, relation(o->id), NORMAL);
    }
}

static void put_columns(struct virtual_rows *out, const struct catalog *c, const struct table *t)
{
    for (size_t i = 0; i < t->n_columns; i++) {
        const struct column *k = &t->columns[i];
        struct pg_place attrdef = address(PG_OID_ATTRDEF, pg_default_oid(c, t, i));

        if (k->hidden)
            continue;
        if (k->domain != 0 || type_user_id(k->type) != 0)
            put_type(out, column_at(t, (uint16_t)i), k->type, k->domain);
        if (!pg_has_default(k))
            continue;
        put(out, attrdef, column_at(t, (uint16_t)i), k->generated_sql != NULL ? INTERNAL : AUTO);
        put_sequences(out, c, attrdef, k->default_sql);
        put_mentioned(out, c, attrdef,
                      k->generated_sql != NULL ? k->generated_sql : k->default_sql);
    }
}

static void put_index_expressions(struct virtual_rows *out, const struct catalog *c,
                                  struct pg_place dependent, const struct table *t,
                                  const struct index *ix)
{
    for (size_t i = 0; i < ix->n_parts; i++)
        put_mentioned(out, c, dependent, t->columns[ix->parts[i].column].computed_sql);
    if (ix->partial)
        put_mentioned(out, c, dependent, t->columns[ix->where].computed_sql);
}

/* The index of a key is a part of its constraint, and the constraint depends on the columns. */
static void put_index(struct virtual_rows *out, const struct catalog *c, const struct table *t,
                      const struct index *ix)
{
    struct pg_place index = address(PG_OID_CLASS, pg_part_oid(c, t, ix->id)), owner = index;

    if (ix->constraint || ix == table_primary_key(t)) {
        owner.class = PG_OID_CONSTRAINT;
        put(out, index, owner, INTERNAL);
    }
    for (size_t i = 0; i < ix->n_parts + ix->n_included; i++)
        put(out, owner, column_at(t, index_column(ix, i)), AUTO);
    put_index_expressions(out, c, index, t, ix);
    if (ix->parent_link != 0)
        put(out, owner, address(owner.class, pg_parent_index_oid(c, t, ix)), PARTITION);
}

static void put_constraint(struct virtual_rows *out, const struct catalog *c, const struct table *t,
                           const struct constraint *k)
{
    struct pg_place constraint = address(PG_OID_CONSTRAINT, pg_part_oid(c, t, k->id));
    const struct foreign_key *f = k->foreign;
    const struct table *parent;
    const struct index *key;

    if (k->kind == CONSTRAINT_CHECK) {
        put(out, constraint, relation(t->id), AUTO);
        put_mentioned(out, c, constraint, k->check_sql);
        return;
    }
    parent = catalog_table_by_id(c, f->parent);
    for (size_t i = 0; i < f->n; i++) {
        put(out, constraint, column_at(t, table_column_of_id(t, f->columns[i])), AUTO);
        put(out, constraint, column_at(parent, table_column_of_id(parent, f->parent_columns[i])),
            NORMAL);
    }
    key = table_key_of(parent, f->parent_columns, f->n);
    if (key != NULL)
        put(out, constraint, address(PG_OID_CLASS, pg_part_oid(c, parent, key->id)), NORMAL);
}

static void put_table(const struct virtual_source *from, struct virtual_rows *out,
                      const struct table *t)
{
    bool creates_indexes = pg_creates_indexes(from->catalog, from->env, t);

    put_columns(out, from->catalog, t);
    if (t->partition_of != 0)
        put(out, relation(t->id), relation(t->partition_of), AUTO);
    for (size_t i = 0; t->partitioning != NULL && i < t->partitioning->n_columns; i++)
        put_mentioned(out, from->catalog, relation(t->id),
                      t->columns[table_column_of_id(t, t->partitioning->columns[i])].computed_sql);
    for (size_t i = pg_first_index(t); i < t->n_indexes; i++) {
        put_index(out, from->catalog, t, &t->indexes[i]);
        if (creates_indexes)
            put_index_expressions(out, from->catalog, relation(t->id), t, &t->indexes[i]);
    }
    for (size_t i = 0; i < t->n_constraints; i++)
        put_constraint(out, from->catalog, t, &t->constraints[i]);
}

/* A query depends on the relations it reads, and on each primary key its GROUP BY relies on. */
static void put_needs(struct virtual_rows *out, const struct catalog *c, struct pg_place dependent,
                      const struct view_def *query)
{
    for (size_t i = 0; i < query->n_needs; i++) {
        const struct view_need *need = &query->needs[i];
        const struct table *t = catalog_table_by_id(c, need->object);

        put(out, dependent, relation(need->object), NORMAL);
        for (size_t k = 0; t != NULL && k < need->n_columns; k++) {
            if (need->columns[k] == VIEW_NEEDS_KEY)
                put(out, dependent, address(PG_OID_CONSTRAINT, pg_part_oid(c, t, t->indexes[0].id)),
                    NORMAL);
        }
    }
}

/* A view's rule is a part of the view, and depends on what the query reads. */
static void put_view(struct virtual_rows *out, const struct catalog *c, const struct object *o)
{
    struct pg_place rule = address(PG_OID_REWRITE, pg_oid(o->id));
    struct table as_table;

    if (o->view != NULL)
        put_columns(out, c, pg_as_table(o, &as_table));
    put(out, rule, relation(o->id), INTERNAL);
    put_needs(out, c, rule, object_query(o));
    put_mentioned(out, c, rule, object_query(o)->sql);
}

static void put_sequence(struct virtual_rows *out, const struct catalog *c, const struct object *o)
{
    const struct sequence *s = o->sequence;
    const struct table *owner = s->owner == 0 ? NULL : catalog_table_by_id(c, s->owner);

    for (size_t i = 0; owner != NULL && i < owner->n_columns; i++) {
        if (owner->columns[i].id == s->owner_column)
            put(out, relation(o->id), column_at(owner, (uint16_t)i), s->identity ? INTERNAL : AUTO);
    }
}

static void put_domain(struct virtual_rows *out, const struct catalog *c, const struct object *o)
{
    const struct domain *d = o->domain;

    put_type(out, user_type(o->id), d->base, d->over);
    put_sequences(out, c, user_type(o->id), d->default_sql);
    put_mentioned(out, c, user_type(o->id), d->default_sql);
    for (size_t i = 0; i < d->n_checks; i++) {
        struct pg_place check = address(PG_OID_CONSTRAINT, pg_domain_check_oid(c, o, i));

        put(out, check, user_type(o->id), AUTO);
        put_mentioned(out, c, check, d->checks[i].sql);
    }
}

static void put_function_type(struct virtual_rows *out, struct pg_place function,
                              const struct function_type *t)
{
    if (t->rows_of != 0)
        put(out, function, relation(t->rows_of), NORMAL);
    else if (!function_type_is_polymorphic(t->type))
        put_type(out, function, t->type, t->domain);
}

static void put_function(struct virtual_rows *out, const struct catalog *c, const struct object *o)
{
    struct pg_place function = address(PG_OID_PROC, pg_oid(o->id));
    const struct function_def *f = o->function;

    put_function_type(out, function, &f->result);
    if (f->aggregate != NULL && f->aggregate->step.id != 0)
        put(out, function, address(PG_OID_PROC, pg_oid(f->aggregate->step.id)), NORMAL);
    if (f->aggregate != NULL && f->aggregate->final.id != 0)
        put(out, function, address(PG_OID_PROC, pg_oid(f->aggregate->final.id)), NORMAL);
    if (f->aggregate != NULL && !function_types_equal(&f->aggregate->state, &f->result))
        put_function_type(out, function, &f->aggregate->state);
    for (size_t i = 0; i < f->n_args; i++) {
        put_function_type(out, function, &f->args[i].type);
        put_mentioned(out, c, function, f->args[i].default_sql);
    }
    put_needs(out, c, function, &f->body);
    if (f->form != BODY_STRING)
        put_mentioned(out, c, function, f->body.sql);
}

/* Objects that literals name, such as 't'::regclass. Only the binder knows which literals do. */

struct literal_scan {
    const struct virtual_source *from;
    struct virtual_rows *out;
    struct arena mem; /* for one binding */
};

/* Spares most texts the binding. A literal that names a user's object is stored as its oid. */
static bool may_name_objects(const char *sql)
{
    for (const char *at = sql; (at = strchr(at, '\'')) != NULL; at++) {
        if (strspn(at + 1, "{0123456789") >= strlen("16384"))
            return true;
    }
    return strstr(sql, "reg") != NULL;
}

static void put_named(struct literal_scan *s, struct pg_place dependent, const struct datum *v)
{
    uint32_t class = v->type == TYPE_REGCLASS                                  ? PG_OID_CLASS
                     : v->type == TYPE_REGTYPE                                 ? PG_OID_TYPE
                     : v->type == TYPE_REGPROC || v->type == TYPE_REGPROCEDURE ? PG_OID_PROC
                                                                               : 0;

    if (class != 0 && !v->null && v->i >= PG_OID_FIRST_OBJECT)
        put(s->out, dependent, address(class, (uint32_t)v->i), NORMAL);
}

static void put_literals(struct literal_scan *s, struct pg_place dependent,
                         const struct bind_uses *uses)
{
    for (const struct bind_literal *l = uses->literals; l != NULL; l = l->next) {
        struct array_iter items;
        struct datum v, item;

        if (!bind_literal_names(l->type) ||
            datum_input(l->type, bytes_str(l->text), s->from->env, &s->mem, &v, NULL) != ST_OK)
            continue;
        if (!type_is_array(l->type)) {
            put_named(s, dependent, &v);
            continue;
        }
        for (array_open(&v, &items); array_next(&items, &s->mem, &item);)
            put_named(s, dependent, &item);
    }
}

static void scan_expression(struct literal_scan *s, struct pg_place dependent,
                            const struct table *t, const char *sql, enum sql_type type)
{
    struct bind_uses uses = {0};
    const struct bind_options opts = {.catalog = s->from->catalog,
                                      .env = s->from->env,
                                      .mem = &s->mem,
                                      .uses = &uses,
                                      .as_written = true};
    struct expr *e;
    struct bx *bound;

    arena_reset(&s->mem);
    if (sql == NULL || !(bind_literal_names(type) || may_name_objects(sql)) ||
        sql_parse_kept_expr(sql, &s->mem, &e, NULL) != ST_OK ||
        bind_over_row(&opts, t, e, type, -1, &bound, NULL) != ST_OK)
        return;
    for (size_t i = 0; i < uses.n; i++) {
        if (uses.items[i].as_oid)
            put(s->out, dependent, relation(uses.items[i].object->id), NORMAL);
    }
    put_literals(s, dependent, &uses);
}

static void scan_table(struct literal_scan *s, const struct table *t)
{
    const struct catalog *c = s->from->catalog;

    for (size_t i = 0; i < t->n_columns; i++) {
        const struct column *k = &t->columns[i];

        if (!k->hidden && pg_has_default(k))
            scan_expression(s, address(PG_OID_ATTRDEF, pg_default_oid(c, t, i)), t,
                            k->generated_sql != NULL ? k->generated_sql : k->default_sql, k->type);
    }
    for (size_t i = 0; i < t->n_constraints; i++)
        scan_expression(s, address(PG_OID_CONSTRAINT, pg_part_oid(c, t, t->constraints[i].id)), t,
                        t->constraints[i].check_sql, TYPE_BOOL);
}

/* The tables that a view's literals name are among its needs already. */
static void scan_view(struct literal_scan *s, const struct object *o)
{
    struct bind_uses uses = {.of_query = true};
    const struct func_env env = {.enums = &s->from->catalog->enums,
                                 .catalog = s->from->env->catalog};
    const struct bind_options opts = {
        .catalog = s->from->catalog, .env = &env, .mem = &s->mem, .uses = &uses};
    const struct select_stmt *query;
    struct stmt stmt = {.kind = STMT_SELECT};
    struct bound bound;

    arena_reset(&s->mem);
    if (!may_name_objects(object_query(o)->sql) ||
        kept_query_parse(object_query(o), &s->mem, &query, NULL) != ST_OK)
        return;
    stmt.select = (struct select_stmt *)(uintptr_t)query; /* parsed just now, so it is ours */
    if (bind_stmt(&opts, &stmt, &bound, NULL) == ST_OK)
        put_literals(s, address(PG_OID_REWRITE, pg_oid(o->id)), &uses);
}

static void put_named_objects(const struct virtual_source *from, struct virtual_rows *out)
{
    struct literal_scan s = {.from = from, .out = out};

    arena_init(&s.mem, out->mem->budget);
    for (size_t i = 0; i < scope_n_objects(from); i++) {
        const struct object *o = scope_object(from, i);

        if (o->table != NULL)
            scan_table(&s, o->table);
        if (object_query(o) != NULL)
            scan_view(&s, o);
    }
    arena_fini(&s.mem);
}

static void put_trigger(struct virtual_rows *out, const struct catalog *c, const struct object *o)
{
    struct pg_place trigger = address(PG_OID_TRIGGER, pg_oid(o->id));

    if (o->trigger->function != 0)
        put(out, trigger, address(PG_OID_PROC, pg_oid(o->trigger->function)), NORMAL);
    put(out, trigger, relation(o->schema), AUTO);
    if (o->trigger->referenced != 0)
        put(out, trigger, relation(o->trigger->referenced), AUTO);
    /* pg_dump leaves out the copies in between, so pg_restore -j needs the original, too. */
    for (const struct object *up = o; up != NULL && up->trigger->inherited;) {
        uint32_t oid = pg_parent_trigger_oid(c, up);

        put(out, trigger, address(PG_OID_TRIGGER, oid), up == o ? PARTITION : AUTO);
        up = catalog_object_by_id(c, pg_id(oid));
    }
    put_mentioned(out, c, trigger, o->trigger->when_sql);
}

static void put_policy(struct virtual_rows *out, const struct catalog *c, const struct object *o)
{
    struct pg_place policy = address(PG_OID_POLICY, pg_oid(o->id));
    const struct view_def *conditions[] = {o->policy->using, o->policy->check};

    put(out, policy, relation(o->schema), AUTO);
    for (size_t i = 0; i < sizeof conditions / sizeof conditions[0]; i++) {
        if (conditions[i] == NULL)
            continue;
        put_needs(out, c, policy, conditions[i]);
        put_mentioned(out, c, policy, conditions[i]->sql);
    }
}

/* A composite type owns its relation; any other relation owns its row type. */
static void put_row_type(struct virtual_rows *out, const struct object *o)
{
    struct pg_place type = address(PG_OID_TYPE, type_oid(object_type(o)));

    if (o->composite == NULL) {
        put(out, type, relation(o->id), INTERNAL);
        return;
    }
    put(out, relation(o->id), type, INTERNAL);
    for (size_t i = 0; i < o->composite->n_columns; i++)
        put_type(out, (struct pg_place){PG_OID_CLASS, pg_oid(o->id), (int32_t)i + 1},
                 o->composite->columns[i].type, 0);
}

static void put_schema(struct virtual_rows *out, const struct object *o)
{
    struct pg_place schema = address(PG_OID_NAMESPACE, pg_oid(o->schema));

    if (o->table != NULL || o->view != NULL || o->sequence != NULL)
        put(out, relation(o->id), schema, NORMAL);
    else if (object_is_type(o))
        put(out, address(PG_OID_TYPE, type_oid(object_type(o))), schema, NORMAL);
    else if (o->function != NULL)
        put(out, address(PG_OID_PROC, pg_oid(o->id)), schema, NORMAL);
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
        struct pg_place extension;

        if (o == NULL)
            continue;
        extension = address(PG_OID_EXTENSION, pg_oid(o->id));
        put(out, extension, address(PG_OID_NAMESPACE, pg_extension_schema(o)), NORMAL);
        if (e->type != TYPE_UNKNOWN)
            put(out, address(PG_OID_TYPE, type_oid(e->type)), extension, MEMBER);
    }
}

static enum status fill_depend(const struct virtual_source *from, struct virtual_rows *out,
                               struct err *err)
{
    const struct catalog *c = from->catalog;

    (void)err;
    for (size_t i = 0; i < scope_n_objects(from); i++) {
        const struct object *o = scope_object(from, i);

        put_schema(out, o);
        if (names_row_type_number(o) != TYPE_UNKNOWN)
            put_row_type(out, o);
        if (o->table != NULL)
            put_table(from, out, o->table);
        if (object_query(o) != NULL)
            put_view(out, c, o);
        else if (o->sequence != NULL)
            put_sequence(out, c, o);
        else if (o->domain != NULL)
            put_domain(out, c, o);
        else if (o->function != NULL)
            put_function(out, c, o);
        else if (o->trigger != NULL)
            put_trigger(out, c, o);
        else if (o->policy != NULL)
            put_policy(out, c, o);
    }
    put_extensions(out, c);
    pg_each_extension_class(c, put_class_member, out);
    put_named_objects(from, out);
    return ST_OK;
}

static const struct pg_table tables[] = {PG_ENTRY(2608, 'r', depend, fill_depend)};
const struct pg_tables pg_dependencies = {tables, sizeof tables / sizeof tables[0]};
