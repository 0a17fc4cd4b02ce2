#include "sql/bind/field_domains.h"

#include "base/arena_array.h"
#include "base/array.h"
#include "sql/bind/declared.h"
#include "sql/catalog/names.h"
#include "sql/catalog/row_type.h"
#include "sql/func/func_record.h"

static const char FIELD_RULE[] = "field"; /* its address tells such a rule from a user's check */

static struct bx *is_null(struct binder *b, struct bx *arg)
{
    struct bx *e = bx_new(b, BX_TEST, TYPE_BOOL, arg->pos);

    e->test.arg = arg;
    e->test.test = TEST_NULL;
    return e;
}

/* The rules of each type are bound once for a record and all records inside it, because the paths
 * to a type can be as many as the product of the widths of the types above it. */
struct field_rules {
    struct named_type type;
    const struct domain_rules *rules;
    struct field_rules *next;
};

static enum status cast_field(struct binder *b, const struct named_type *type, struct bx **io,
                              struct err *err)
{
    struct field_rules **all = b->opts->field_rules, *known = *all;
    struct bx *field = *io;
    enum status st;

    while (known != NULL && (known->type.type != type->type || known->type.domain != type->domain ||
                             known->type.domain_items != type->domain_items))
        known = known->next;
    if (known != NULL) {
        *io = bx_new(b, BX_TYPMOD, field->type, field->pos);
        (*io)->typmod = field->typmod;
        (*io)->typmodded.arg = field;
        (*io)->typmodded.domain = known->rules;
        return ST_OK;
    }
    st = type->domain != 0 ? bind_to_domain(b, field, type, io, err)
                           : bind_inner_domains(b, io, err);
    if (st == ST_OK && *io != field) {
        known = arena_alloc(b->mem, sizeof *known);
        *known = (struct field_rules){*type, (*io)->typmodded.domain, *all};
        *all = known;
    }
    return st;
}

/* Makes `VALUE IS NULL OR (VALUE).field::domain IS NULL OR true`. Only the cast can fail. */
static enum status field_check(struct binder *b, const struct bx *record, size_t i,
                               const struct named_type *type, struct bx **out, struct err *err)
{
    struct bx *value = bx_var(b, 0, 0, record->type, record->typmod, NULL, NULL), *field = NULL;
    struct bx *cond = bx_new(b, BX_OR, TYPE_BOOL, record->pos);
    enum status st;

    field = bind_field_at(b, value, i, record->pos);
    TRY(cast_field(b, type, &field, err));
    bx_append(b, &cond->list.items, &cond->list.n, is_null(b, value));
    bx_append(b, &cond->list.items, &cond->list.n, is_null(b, field));
    bx_append(b, &cond->list.items, &cond->list.n,
              bx_const(b, (struct datum){.type = TYPE_BOOL, .b = true}, record->pos));
    *out = cond;
out:
    return st;
}

/* The record gets a domain of its own, with a check for each field that has a domain. */
enum status bind_field_domains(struct binder *b, const struct named_type *types, struct bx **io,
                               struct err *err)
{
    struct bx *record = *io;
    const struct shape *shape = shape_of(b, record);
    const struct bind_options *callers = b->opts;
    struct bind_options *own;
    struct domain_rules *rules;
    enum status st = ST_OK;

    if (callers->as_written || shape == NULL)
        return ST_OK;
    if (callers->field_rules == NULL) {
        b->opts = own = ARENA_COPY(b->mem, callers, 1, 0);
        own->field_rules = arena_zalloc(b->mem, sizeof(struct field_rules *));
    }
    rules = arena_alloc(b->mem, sizeof *rules);
    *rules = (struct domain_rules){.schema = "pg_catalog", .name = "record"};
    rules->items = arena_zalloc(b->mem, (shape->n + 1) * sizeof *rules->items);
    for (size_t i = 0; i < shape->n; i++) {
        if (types[i].domain == 0 && !row_type_has_domain(b->opts->catalog, types[i].type))
            continue;
        rules->items[rules->n].name = FIELD_RULE;
        TRY(field_check(b, record, i, &types[i], &rules->items[rules->n++].cond, err));
    }
    if (rules->n == 0)
        goto out;
    *io = bx_new(b, BX_TYPMOD, record->type, record->pos);
    (*io)->typmod = record->typmod;
    (*io)->typmodded.arg = record;
    (*io)->typmodded.domain = rules;
out:
    b->opts = callers;
    return st;
}

/* A value that has the domain already may be older than a check that is NOT VALID. */
static void omit_known_domains(struct binder *b, const struct bx *source, struct named_type *io,
                               size_t n)
{
    const struct shape *shape = source != NULL ? shape_of(b, source) : NULL;

    if (shape == NULL || shape->n != n || source->kind != BX_FUNC ||
        !func_makes_row(source->func.func))
        return;
    if (source->type != TYPE_RECORD && source->func.args[1]->konst.null)
        return; /* only a relation's whole row surely has the domains of its type */
    for (size_t i = 0; i < n; i++) {
        if (shape->fields[i].value.type != io[i].type)
            return; /* the fields of a partition's row may then be matched by name */
    }
    for (size_t i = 0; i < n; i++) {
        if (io[i].domain != 0 && decl_of_record_field(b, source, i).domain == io[i].domain)
            io[i] = (struct named_type){.type = TYPE_UNKNOWN};
    }
}

enum status bind_row_domains(struct binder *b, const struct object *relation, struct bx **io,
                             struct err *err)
{
    return bind_cast_domains(b, relation, NULL, io, err);
}

enum status bind_cast_domains(struct binder *b, const struct object *relation,
                              const struct bx *source, struct bx **io, struct err *err)
{
    const struct column *c;
    struct named_type *types;
    size_t n_columns, n = 0;

    if (relation == NULL)
        return ST_OK;
    c = declared_columns(b->opts, relation, &n_columns);
    types = arena_zalloc(b->mem, (n_columns + 1) * sizeof *types);
    for (size_t i = 0; i < n_columns; i++, c++) {
        if (!c->hidden)
            types[n++] =
                (struct named_type){c->type, c->typmod, c->domain, c->domain_items, c->collation};
    }
    omit_known_domains(b, source, types, n);
    return bind_field_domains(b, types, io, err);
}

enum status bind_shape_domains(struct binder *b, struct bx **io, struct err *err)
{
    const struct shape *shape = shape_of(b, *io);
    struct named_type *types;

    if (shape == NULL)
        return ST_OK;
    types = arena_alloc(b->mem, (shape->n + 1) * sizeof *types);
    for (size_t i = 0; i < shape->n; i++) {
        const struct record_field *f = &shape->fields[i];

        types[i] = (struct named_type){f->value.type, f->typmod, f->decl.domain,
                                       f->decl.domain_items, f->decl.collation};
    }
    return bind_field_domains(b, types, io, err);
}

enum status bind_inner_domains(struct binder *b, struct bx **io, struct err *err)
{
    struct bx *value = *io, *row;
    enum sql_type type = type_is_array(value->type) ? type_item_of(value->type) : value->type;
    struct domain_rules *rules;
    enum status st;

    row = bx_var(b, 0, 0, type, -1, NULL, NULL);
    st = bind_row_domains(b, catalog_object_by_id(b->opts->catalog, type_user_id(type)), &row, err);
    if (st != ST_OK || row->kind != BX_TYPMOD)
        return st;
    rules = arena_alloc(b->mem, sizeof *rules);
    *rules = *row->typmodded.domain;
    rules->of_items = type != value->type;
    row->type = value->type;
    row->typmodded.arg = value;
    row->typmodded.domain = rules;
    *io = row;
    return ST_OK;
}

/* Fields share their rules, so each is listed once. */
struct rules_list {
    ARRAY_OF(const struct domain_rules *)
};

static void list_once(struct rules_list *all, const struct domain_rules *rules)
{
    for (size_t i = 0; i < all->n; i++) {
        if (all->items[i] == rules)
            return;
    }
    if (rules != NULL)
        *ARRAY_PUSH(all) = rules;
}

void bind_omit_not_valid(const struct domain_rules *rules)
{
    struct rules_list all = {0};

    list_once(&all, rules);
    for (size_t at = 0; at < all.n; at++) {
        struct domain_rules *d = (struct domain_rules *)(uintptr_t)all.items[at];
        size_t n = 0;

        for (size_t i = 0; i < d->n; i++) {
            const struct domain_rule rule = d->items[i];
            const struct bx *cast = /* see field_check() */
                rule.name == FIELD_RULE ? rule.cond->list.items[1]->test.arg : NULL;

            if (cast != NULL && cast->kind == BX_TYPMOD)
                list_once(&all, cast->typmodded.domain);
            if (!rule.not_valid)
                d->items[n++] = rule;
        }
        d->n = n;
        list_once(&all, d->inner);
    }
    ARRAY_FINI(&all);
}
