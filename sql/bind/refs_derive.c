/*
 * Derives the references of an object. This is the only place that lists where descriptors name
 * other objects, and where they store expressions.
 *
 * A list must follow from the descriptor alone, because snapshots share it. So ids are recorded
 * whether or not their objects exist, and names are recorded as names.
 */
#include <stdlib.h>

#include "base/array.h"
#include "sql/bind/kept.h"
#include "sql/bind/refs.h"
#include "sql/bind/routine.h"
#include "sql/bind/triggers.h"
#include "sql/catalog/collations.h"
#include "sql/catalog/declared_options.h"
#include "sql/catalog/exclusion.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/function.h"
#include "sql/catalog/index_collations.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/oids.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/term_class.h"
#include "sql/catalog/trigger.h"
#include "sql/parse/ast_walk.h"
#include "sql/parse/parse.h"
#include "sql/types/array.h"
#include "sql/types/type_name.h"

struct walker {
    const struct catalog *catalog;
    const struct object *object;
    struct arena *mem;    /* for the result */
    struct arena scratch; /* for one binding */
    struct {
        ARRAY_OF(struct ref)
    } found;
    enum ref_part part; /* the current one */
    uint32_t at;
    size_t first;         /* its first reference */
    refs_text_fn on_text; /* may be NULL */
    void *arg;
    bool is_strict;   /* a text must be valid for a load, and not only printable */
    size_t n_invalid; /* texts that could not be bound */
};

static void begin_part(struct walker *w, enum ref_part part, size_t at)
{
    w->part = part;
    w->at = (uint32_t)at;
    w->first = w->found.n;
}

static void add(struct walker *w, struct ref r)
{
    if (r.id == 0 && r.name == NULL)
        return;
    r.part = w->part;
    r.at = w->at;
    for (size_t i = w->first; r.name == NULL && i < w->found.n; i++) {
        const struct ref *k = &w->found.items[i];

        if (k->id == r.id && k->column == r.column && k->form == r.form &&
            k->strength == r.strength && k->array == r.array)
            return;
    }
    *ARRAY_PUSH(&w->found) = r;
}

static void add_owner(struct walker *w, uint32_t id, uint32_t column)
{
    add(w, (struct ref){.id = id, .column = column, .strength = REF_OWNER});
}

static void add_type(struct walker *w, enum sql_type type, uint32_t domain, bool domain_items)
{
    add(w, (struct ref){.form = REF_TYPE,
                        .id = domain != 0 ? domain : type_mark_id(type),
                        .array = domain != 0 ? domain_items : type_is_array(type)});
}

static void add_collation(struct walker *w, uint32_t collation)
{
    add(w, (struct ref){.id = collation_object_id(collation)});
}

/* What the binder has noted */

/* Users' objects are stored by oid. Names are those of built-in objects, or of indexes. */
static void add_literal(struct walker *w, enum sql_type reg, struct bytes text,
                        enum ref_strength strength)
{
    const char *name = arena_strndup(&w->scratch, (const char *)text.ptr, text.len);
    char *end;
    uint32_t oid = (uint32_t)strtoul(name, &end, 10);
    struct ref r = {.form = REF_OID, .strength = strength};

    if (*end != '\0' && reg == TYPE_REGCLASS) {
        r.form = REF_INDEX_NAME;
        r.name = arena_strdup(w->mem, name);
    } else if (*end != '\0') {
        return;
    } else if (reg == TYPE_REGTYPE) {
        r.form = REF_TYPE_OID;
        r.id = type_mark_id(type_by_oid(oid));
        r.array = type_is_array(type_by_oid(oid));
    } else if (reg == TYPE_REGCOLLATION) {
        r.id = collation_object_id(oid);
    } else if (reg == TYPE_REGCLASS || reg == TYPE_REGPROC || reg == TYPE_REGPROCEDURE ||
               reg == TYPE_REGNAMESPACE) {
        r.id = oid >= PG_OID_FIRST_OBJECT || oid == PG_OID_PUBLIC ? pg_id(oid) : 0;
    }
    add(w, r);
}

static void add_literals(struct walker *w, const struct bind_literal *l)
{
    struct array_iter items;
    struct datum array, item;

    if (!type_is_array(l->type)) {
        add_literal(w, l->type, l->at->konst.value.s, REF_NORMAL);
        return;
    }
    if (datum_from_text(TYPE_ARRAY_OF(TEXT), l->at->konst.value.s, &w->scratch, &array, NULL) !=
        ST_OK)
        return;
    for (array_open(&array, &items); array_next(&items, &w->scratch, &item);) {
        if (!item.null)
            add_literal(w, type_item_of(l->type), item.s, REF_WEAK);
    }
}

static void add_uses(struct walker *w, const struct bind_uses *uses)
{
    for (size_t i = 0; i < uses->n; i++) {
        const struct bind_use *u = &uses->items[i];
        uint32_t id = u->object != NULL ? u->object->id : u->missing;

        if (u->from != NULL && w->object->policy != NULL && id == w->object->schema)
            continue; /* a condition is stored as a query of the policy's table */
        add(w, (struct ref){.id = id,
                            .form = u->row_type != NULL ? REF_TYPE
                                    : u->as_oid         ? REF_OID
                                                        : REF_OBJECT});
    }
    for (const struct bind_type_use *t = uses->types; t != NULL; t = t->next)
        add(w, (struct ref){.id = t->id,
                            .form = t->collation != NULL ? REF_OBJECT
                                    : t->call != NULL    ? REF_CALL
                                                         : REF_CAST,
                            .array = t->array});
    for (const struct bind_literal *l = uses->literals; l != NULL; l = l->next) {
        if (bind_literal_names(l->type))
            add_literals(w, l);
    }
}

/* Binding */

/* One stored expression or query. */
struct stored {
    enum { STORED_VALUE, STORED_QUERY, STORED_BODY, STORED_WHEN } kind;
    const char *sql;
    const struct table *row; /* a value may use its columns; may be NULL */
    enum sql_type type;      /* of a value; TYPE_UNKNOWN: any */
};

static enum status bind_stored(const struct walker *w, const struct bind_options *opts,
                               const struct stored *s)
{
    const struct object *o = w->object;
    struct stmt_list list;
    struct bound query;
    struct expr *e;
    struct bx *value;
    enum status st;

    if (s->kind == STORED_WHEN)
        return bind_trigger_when(opts, catalog_object_by_id(w->catalog, o->schema), o->trigger,
                                 &value, NULL);
    if (s->kind == STORED_BODY)
        return routine_bind_query(opts, o, NULL);
    if (s->kind == STORED_QUERY) {
        st = sql_parse_kept(s->sql, opts->mem, &list, NULL);
        return st == ST_OK && list.n == 1 ? bind_stmt(opts, list.items[0], &query, NULL) : st;
    }
    TRY(sql_parse_kept_expr(s->sql, opts->mem, &e, NULL));
    st = s->row != NULL ? bind_over_row(opts, s->row, e, s->type, -1, &value, NULL)
                        : bind_value(opts, e, s->type, -1, &value, NULL);
out:
    return st;
}

/* The binder need not resolve the names in literals, since add_literal() reads their text. */
static enum status no_oid(void *arg, enum sql_type reg, struct bytes text, int64_t *out,
                          struct err *err)
{
    (void)arg, (void)reg, (void)text, (void)err;
    *out = 0;
    return ST_OK;
}

static enum status no_name(void *arg, enum sql_type reg, int64_t oid, struct arena *mem,
                           struct bytes *out)
{
    (void)arg, (void)reg, (void)oid, (void)mem, (void)out;
    return ST_NOTFOUND;
}

static const char *same_text(void *arg, const char *text, struct arena *mem)
{
    (void)arg, (void)mem;
    return text;
}

/* Returns whether it could be bound. An earlier release may have dropped something that it names.
 * A second, lenient binding then finds the other references. */
static bool add_stored(struct walker *w, struct stored s)
{
    static const struct func_catalog no_names = {
        .oid_of = no_oid, .name_of = no_name, .show_types = same_text};
    const struct func_env env = {.enums = &w->catalog->enums, .catalog = &no_names};
    enum status st = s.sql != NULL ? ST_REJECT : ST_OK;

    for (int attempt = 0; st != ST_OK && attempt < 2; attempt++) {
        struct bind_uses uses = {.of_query = s.kind == STORED_QUERY || s.kind == STORED_BODY};
        const struct bind_options opts = {.catalog = w->catalog,
                                          .env = &env,
                                          .mem = &w->scratch,
                                          .uses = &uses,
                                          .as_written = true,
                                          .loading = w->is_strict,
                                          .lenient = attempt > 0};

        st = bind_stored(w, &opts, &s);
        w->n_invalid += st != ST_OK && attempt == 0;
        add_uses(w, &uses);
        if (st == ST_OK && w->on_text != NULL)
            w->on_text(w->arg, s.sql, &uses);
        arena_reset(&w->scratch);
    }
    return st == ST_OK;
}

/* The columns that a query uses were listed when it was first bound. */
static void add_query(struct walker *w, const struct view_def *q)
{
    bool bound;

    if (q == NULL)
        return;
    bound = add_stored(
        w, (struct stored){.kind = w->object->function != NULL ? STORED_BODY : STORED_QUERY,
                           .sql = q->sql});
    for (size_t i = 0; i < q->n_needs; i++) {
        const struct view_need *need = &q->needs[i];
        bool fields = need->n_columns > 0 && need->columns[need->n_columns - 1] == VIEW_NEEDS_NAMES;

        if (!bound)
            add(w, (struct ref){.id = need->object});
        for (size_t k = 0; k < need->n_columns; k++)
            add(w, (struct ref){.id = need->object,
                                .column = need->columns[k],
                                .form = fields ? REF_FIELD : REF_OBJECT});
    }
}

/* Tables and views */

static void add_own_column(void *arg, struct expr_column *e)
{
    struct walker *w = arg;
    const struct table *t = w->object->table;
    int column = table_column(t, e->names[e->n_names - 1]);

    if (column >= 0)
        add(w, (struct ref){.id = t->id,
                            .column = t->columns[column].id,
                            .strength = w->part == PART_GENERATED ? REF_NORMAL : REF_OWNER});
}

static void add_row_expression(struct walker *w, const char *sql, enum sql_type type)
{
    struct expr *e;

    if (sql == NULL)
        return;
    if (sql_parse_kept_expr(sql, &w->scratch, &e, NULL) == ST_OK)
        expr_each_column(e, add_own_column, w);
    add_stored(w, (struct stored){.sql = sql, .row = w->object->table, .type = type});
}

/* A column of an index or a partition key, which may stand for an expression. */
static void add_key_column(struct walker *w, const struct column *c)
{
    if (!c->hidden)
        add_owner(w, w->object->id, c->id);
    add_row_expression(w, c->computed_sql, c->type);
}

static void add_column_types(struct walker *w, bool arrays)
{
    size_t n;
    const struct column *columns = object_columns(w->object, &n);

    for (size_t i = 0; i < n; i++) {
        const struct column *c = &columns[i];

        begin_part(w, PART_COLUMN, i);
        if (c->hidden || type_is_array(column_declared_type(c)) != arrays)
            continue;
        add_type(w, c->type, c->domain, c->domain_items);
        add_collation(w, c->collation);
    }
}

static void add_column_values(struct walker *w)
{
    size_t n;
    const struct column *columns = object_columns(w->object, &n);

    for (size_t i = 0; i < n; i++) {
        const struct column *c = &columns[i];

        if (c->generated_sql == NULL && c->default_sql == NULL)
            continue;
        begin_part(w, c->generated_sql != NULL ? PART_GENERATED : PART_DEFAULT, i);
        add_owner(w, w->object->id, c->id);
        add_row_expression(w, c->generated_sql, c->type);
        add_stored(w, (struct stored){.sql = c->default_sql, .type = c->type});
    }
}

static void add_index(struct walker *w, const struct table *t, const struct index *ix)
{
    bool has_plain_column = false;

    for (size_t i = 0; i < ix->n_parts + ix->n_included; i++) {
        const struct extension *e = i < ix->n_parts ? term_class_extension(ix->classes[i]) : NULL;

        if (e == NULL && i < ix->n_parts && ix->exclusion == NULL)
            e = declared_method_extension(ix, i, t->columns[index_column(ix, i)].type);
        add_key_column(w, &t->columns[index_column(ix, i)]);
        add(w, (struct ref){.id = e != NULL ? e->id : 0});
        if (ix->collations != NULL && i < ix->n_parts)
            add_collation(w, ix->collations->declared[i]);
        has_plain_column |= !t->columns[index_column(ix, i)].hidden;
    }
    if (exclusion_extension(t, ix) != NULL)
        add(w, (struct ref){.id = exclusion_extension(t, ix)->id});
    if (!has_plain_column)
        add_owner(w, t->id, 0);
    if (ix->partial)
        add_row_expression(w, t->columns[ix->where].computed_sql, TYPE_BOOL);
}

static void add_constraint(struct walker *w, const struct table *t, const struct constraint *k)
{
    const struct foreign_key *f = k->foreign;

    add_row_expression(w, k->check_sql, TYPE_BOOL);
    if (f == NULL && (w->found.n == w->first || w->found.items[w->first].strength != REF_OWNER))
        add_owner(w, t->id, 0); /* it uses no column */
    for (size_t i = 0; f != NULL && i < f->n; i++) {
        add_owner(w, t->id, f->columns[i]);
        add(w, (struct ref){.id = f->parent, .column = f->parent_columns[i]});
    }
}

static void add_table(struct walker *w, const struct table *t)
{
    begin_part(w, PART_KEY, 0);
    for (size_t i = 0; t->partitioning != NULL && i < t->partitioning->n_columns; i++)
        add_key_column(w, &t->columns[table_column_of_id(t, t->partitioning->columns[i])]);
    for (size_t i = table_has_row_id(t); i < t->n_indexes; i++) {
        begin_part(w, PART_INDEX, i);
        add_index(w, t, &t->indexes[i]);
    }
    add_column_values(w);
    for (size_t i = 0; i < t->n_constraints; i++) {
        begin_part(w, PART_CONSTRAINT, i);
        add_constraint(w, t, &t->constraints[i]);
    }
    if (t->rewrite.column != 0) {
        begin_part(w, PART_CONVERSION, table_column_of_id(t, t->rewrite.column));
        add_key_column(w, &t->columns[table_column_of_id(t, t->rewrite.converted)]);
    }
}

static void add_relation(struct walker *w, const struct object *o)
{
    add_column_types(w, true);
    add_column_types(w, false);
    if (o->table != NULL)
        add_table(w, o->table);
    else
        add_column_values(w);
    begin_part(w, PART_QUERY, 0);
    add_query(w, object_query(o));
}

/* Other objects */

static void add_domain(struct walker *w, const struct domain *d)
{
    const struct column value = {.id = 1, .name = DOMAIN_VALUE, .type = d->base, .typmod = -1};
    const struct table row = {.name = "", .columns = &value, .n_columns = 1};

    add_type(w, d->base, d->over, false);
    add_collation(w, d->collation);
    begin_part(w, PART_DEFAULT, 0);
    add_stored(w, (struct stored){.sql = d->default_sql, .type = d->base});
    for (size_t i = 0; i < d->n_checks; i++) {
        begin_part(w, PART_CONSTRAINT, i);
        add_owner(w, w->object->id, 0);
        add_stored(w, (struct stored){.sql = d->checks[i].sql, .row = &row, .type = TYPE_BOOL});
    }
}

static void add_function_type(struct walker *w, const struct function_type *t)
{
    if (t->rows_of != 0 && t->domain == 0)
        add(w, (struct ref){.form = REF_TYPE, .id = t->rows_of});
    else if (!function_type_is_polymorphic(t->type))
        add_type(w, t->type, t->domain, t->domain_items);
}

static void add_function(struct walker *w, const struct function_def *f)
{
    add_function_type(w, &f->result);
    for (size_t i = 0; i < f->n_args; i++) {
        enum sql_type type = f->args[i].type.type;

        add_function_type(w, &f->args[i].type);
        add_stored(
            w, (struct stored){.sql = f->args[i].default_sql,
                               .type = function_type_is_polymorphic(type) ? TYPE_UNKNOWN : type});
    }
    if (f->aggregate != NULL) {
        add_function_type(w, &f->aggregate->state);
        add(w, (struct ref){.id = f->aggregate->step.id});
        add(w, (struct ref){.id = f->aggregate->final.id});
    }
    begin_part(w, PART_QUERY, 0);
    add_query(w, f->form != BODY_STRING ? &f->body : NULL);
}

static void add_trigger(struct walker *w, uint32_t relation, const struct trigger *t)
{
    add_owner(w, t->referenced, 0);
    add(w, (struct ref){.id = t->function});
    for (size_t i = 0; i < t->columns.n; i++)
        add(w, (struct ref){.id = relation, .column = t->columns.items[i]});
    for (size_t i = 0; i < t->when_columns.n; i++)
        add(w, (struct ref){.id = relation, .column = t->when_columns.items[i]});
    if (catalog_object_by_id(w->catalog, relation) != NULL) /* else it is being created */
        add_stored(w, (struct stored){.kind = STORED_WHEN, .sql = t->when_sql});
}

/* The schema that the object is in, or the object that it belongs to. */
static void add_parent(struct walker *w, const struct object *o)
{
    if (object_has(o, OBJECT_IN_SCHEMA))
        add(w, (struct ref){.id = o->schema});
    else if (object_has(o, OBJECT_IS_PART))
        add_owner(w, o->schema, 0);
    else if (o->kind == OBJECT_DEFAULTS)
        add_owner(w, catalog_defaults_scope(o), 0);
    else if (o->kind == OBJECT_EXTENSION)
        add(w, (struct ref){.id = o->extension->schema});
}

static void add_object(struct walker *w, const struct object *o)
{
    add_parent(w, o);
    if (o->table != NULL)
        add_owner(w, o->table->partition_of, 0);
    if (o->table != NULL || o->view != NULL || o->composite != NULL) {
        add_relation(w, o);
    } else if (o->sequence != NULL) {
        add_owner(w, o->sequence->owner, o->sequence->owner_column);
    } else if (o->domain != NULL) {
        add_domain(w, o->domain);
    } else if (o->function != NULL) {
        add_function(w, o->function);
    } else if (o->trigger != NULL) {
        add_trigger(w, o->schema, o->trigger);
    } else if (o->policy != NULL) {
        begin_part(w, PART_QUERY, 0);
        add_query(w, o->policy->using);
        add_query(w, o->policy->check);
    }
}

struct refs refs_derive(const struct catalog *c, const struct object *o, struct arena *mem)
{
    struct uses *watching = c->watch != NULL ? watch_into(c->watch, NULL) : NULL;
    struct walker w = {.catalog = c, .object = o, .mem = mem, .part = PART_OBJECT};
    struct refs all = {0};

    arena_init(&w.scratch, 0);
    add_object(&w, o);
    if (w.found.n > 0)
        all = (struct refs){memcpy(arena_alloc(mem, w.found.n * sizeof *all.items), w.found.items,
                                   w.found.n * sizeof *all.items),
                            w.found.n};
    ARRAY_FINI(&w.found);
    arena_fini(&w.scratch);
    if (c->watch != NULL)
        watch_into(c->watch, watching);
    return all;
}

static size_t walk_texts(const struct catalog *c, const struct object *o, refs_text_fn fn,
                         void *arg)
{
    struct arena mem;
    struct walker w = {
        .catalog = c, .object = o, .mem = &mem, .on_text = fn, .arg = arg, .is_strict = fn == NULL};

    arena_init(&mem, 0);
    arena_init(&w.scratch, 0);
    add_object(&w, o);
    ARRAY_FINI(&w.found);
    arena_fini(&w.scratch);
    arena_fini(&mem);
    return w.n_invalid;
}

void refs_each_text(const struct catalog *c, const struct object *o, refs_text_fn fn, void *arg)
{
    (void)walk_texts(c, o, fn, arg);
}

size_t refs_count_invalid(const struct catalog *c, const struct object *o)
{
    return walk_texts(c, o, NULL, NULL);
}
