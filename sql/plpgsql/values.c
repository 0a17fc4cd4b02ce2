/* The variables of a running call: their types, conversions and storage. */
#include <xxhash.h>

#include "base/memory_guard.h"
#include "sql/bind/declared.h"
#include "sql/bind/load_usage.h"
#include "sql/catalog/collations.h"
#include "sql/catalog/partition_row.h"
#include "sql/catalog/row_type.h"
#include "sql/expr/routine_call.h"
#include "sql/limits.h"
#include "sql/parse/collation.h"
#include "sql/plpgsql/interpreter.h"
#include "sql/types/array.h"
#include "sql/types/record_origin.h"

enum { COMPACT_SLACK = 16 * 1024 };

/* Types */

static bool has_loose_fields(const struct pl_slot *slot)
{
    return slot->type.base.type == TYPE_RECORD && slot->type.rows_of == 0;
}

static uint64_t hash_fields(const struct datum *record, struct arena *mem);

static uint64_t hash_field(uint64_t hash, const struct record_field *field, struct arena *mem)
{
    uint64_t detail = type_is_record(field->value.type) ? hash_fields(&field->value, mem)
                                                        : (uint32_t)field->typmod;

    detail +=
        (uint64_t)(field->decl.domain * 1009 + field->decl.collation * 2 + field->decl.domain_items)
        << 32;
    return XXH3_64bits_withSeed(field->name.ptr, field->name.len,
                                (hash * 31 + detail) * 31 + field->value.type);
}

/* A collision makes a plan read a wrong field, whose type the executor still checks. */
static uint64_t hash_fields(const struct datum *record, struct arena *mem)
{
    struct record_iter it;
    struct record_field field;
    uint64_t hash = 0;

    if (record->null || !type_is_row(record->type))
        return 0;
    record_open(record, &it);
    while (record_next(&it, mem, &field))
        hash = hash_field(hash, &field, mem);
    return hash | 1;
}

void frame_set_type(struct pl_frame *f, unsigned slot, struct pl_type type)
{
    uint32_t detail;

    if (type_is_composite(type.base.type))
        type.rows_of = type_user_id(type.base.type);
    detail = type.rows_of != 0 ? type.rows_of : (uint32_t)type.base.typmod;
    f->slots[slot] = (struct pl_slot){type, .signature = (uint64_t)type.base.type << 32 | detail};
    f->slots[slot].signature ^=
        ((uint64_t)type.base.collation << 32 | type.base.domain) * UINT64_C(0x9e3779b97f4a7c15);
    if (has_loose_fields(&f->slots[slot]))
        f->slots[slot].signature = 0;
    datum_set_null(&f->values[slot], type.base.type);
}

static const struct object *object_of_declared(const struct catalog *c, const struct pl_type *t)
{
    return catalog_object_by_id(c,
                                t->base.domain != 0 ? t->base.domain : type_user_id(t->base.type));
}

static enum status declared_type(struct pl_frame *f, struct pl_variable *v, struct pl_type *out,
                                 struct err *err)
{
    const struct catalog *c = f->host->catalog(f->host->arg);
    uint64_t settings = f->host->settings_version(f->host->arg);
    enum status st = ST_OK;

    if (pl_type_needs_catalog(v) &&
        (!v->resolved || v->catalog_from != c->from || v->settings_version != settings)) {
        v->resolved = false;
        TRY(pl_resolve_type(c, f->host->env->path, v, &v->type, err));
        TRY(load_check_type(c, f->host->env, object_of_declared(c, &v->type), err));
        v->resolved = true;
        v->catalog_from = c->from;
        v->settings_version = settings;
    }
    *out = v->source == TYPE_OF_VARIABLE ? f->slots[v->like].type : v->type;
out:
    return st;
}

enum status frame_declare(struct pl_frame *f, unsigned slot, struct err *err)
{
    struct pl_variable *v = f->program->variables[slot];
    struct datum value = datum_null(TYPE_TEXT);
    struct pl_type type;
    enum status st = ST_OK;

    TRY(declared_type(f, v, &type, err));
    /* As in PostgreSQL, a variable without a collation of its own takes that of the call. */
    if (v->collation != NULL)
        TRY(collation_find(f->host->catalog(f->host->arg), f->host->env->path, v->collation,
                           &type.base.collation, err));
    else if (f->call != NULL && f->call->routine != NULL &&
             f->call->routine->collation != COLLATION_NONE)
        type.base.collation = f->call->routine->collation;
    if (type.base.collation != COLLATION_NONE && !type_is_collatable(type.base.type))
        type.base.collation = COLLATION_NONE;
    frame_set_type(f, slot, type);
    if (v->query != NULL)
        value = (struct datum){.type = TYPE_REFCURSOR, .s = bytes_str(v->name)};
    else if (v->initial != NULL)
        return frame_assign_expr(f, (struct pl_target){slot, NULL}, v->initial, err);
    else if (type.base.domain == 0)
        return ST_OK;
    TRY(frame_assign(f, (struct pl_target){slot, NULL}, value, (struct type_decl){0}, err));
out:
    return st;
}

/* Conversions */

struct conversion {
    const struct func_env *env;
    struct arena *mem;
    const struct named_type *to;
    struct datum *value;
    struct err *err;
};

static enum status cast_value(void *arg)
{
    const struct conversion *c = arg;
    enum sql_type to = c->to->type;
    const struct cast *cast = cast_find(c->value->type, to, CAST_ASSIGNMENT);
    enum status st = ST_OK;

    if (c->value->type != to && cast != NULL)
        TRY(cast_run_to(to, cast, c->env, c->value, c->mem, c->value, c->err));
    else if (c->value->type != to)
        TRY(datum_input_typmod(to, c->to->typmod, datum_output(c->value, c->env, c->mem), c->env,
                               c->mem, c->value, c->err));
    if (!type_is_record(to) && typmod_matters(to, c->to->typmod))
        TRY(typmod_apply(to, c->to->typmod, CAST_ASSIGNMENT, c->mem, c->value, c->err));
out:
    return st;
}

/* Gives n fields the declarations of a relation's columns. Returns whether any has one. */
static bool declare_fields(struct pl_frame *f, uint32_t relation, struct record_field *fields,
                           size_t n)
{
    size_t n_columns = 0, i = 0;
    const struct column *c = frame_columns(f, relation, &n_columns);
    bool any = false;

    for (; n_columns > 0 && i < n; n_columns--, c++) {
        if (c->hidden)
            continue;
        if (c->type == fields[i].value.type) { /* else it has changed since the value was made */
            fields[i].decl = decl_of_column(c);
            any |= c->domain != 0 || c->collation != COLLATION_NONE;
        }
        i++;
    }
    return any;
}

/* A composite value that loses its type must take along what that says about its fields. */
static enum status make_anonymous(struct pl_frame *f, struct datum *io, struct err *err)
{
    const uint32_t relation = type_user_id(io->type);
    size_t n;
    struct record_field *fields = record_fields(io, f->scratch, &n);
    enum status st = ST_OK;

    if (declare_fields(f, relation, fields, n))
        TRY(record_make(fields, n, f->host->env, f->scratch, io, err));
    if (partition_is_reordered(f->host->catalog(f->host->arg), relation))
        record_mark_reordered(io, f->scratch);
out:
    return st;
}

enum status frame_convert(struct pl_frame *f, const struct named_type *to, struct datum *io,
                          struct err *err)
{
    struct conversion c = {f->host->env, f->scratch, to, io, err};
    enum status st = ST_OK;

    if (to->type == TYPE_RECORD && !io->null && type_is_composite(io->type))
        TRY(make_anonymous(f, io, err));
    if (io->null)
        io->type = to->type;
    else if (io->type != to->type || to->typmod >= 0)
        TRY(memory_guard_run(f->scratch, cast_value, &c, err));
out:
    return st;
}

/* Records */

struct datum *frame_row_values(struct pl_frame *f, const struct datum *record, size_t *out_n)
{
    const struct record_field *fields = record_fields(record, f->scratch, out_n);
    struct datum *values = arena_alloc(f->scratch, (*out_n + 1) * sizeof *values);

    for (size_t i = 0; i < *out_n; i++)
        values[i] = fields[i].value;
    return values;
}

static enum status set_field(struct pl_frame *f, struct record_field *field, struct datum value,
                             struct err *err)
{
    struct named_type type = {.type = field->value.type, .typmod = field->typmod};

    field->value = value;
    return frame_convert(f, &type, &field->value, err);
}

enum status frame_make_row(struct pl_frame *f, struct record_field *fields, size_t n_fields,
                           const struct datum *values, size_t n, struct datum *out, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < n_fields; i++)
        TRY(set_field(f, &fields[i], i < n ? values[i] : datum_null(TYPE_TEXT), err));
    TRY(record_make(fields, n_fields, f->host->env, f->scratch, out, err));
out:
    return st;
}

/* Returns the current columns of a row type as fields that are NULL. */
static enum status fields_of_type(struct pl_frame *f, unsigned slot, struct record_field **out,
                                  size_t *out_n, struct err *err)
{
    const struct object *relation =
        catalog_object_by_id(f->host->catalog(f->host->arg), f->slots[slot].type.rows_of);

    if (relation == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_TABLE,
                       "the row type of variable \"%s\" has been dropped",
                       f->program->variables[slot]->name);
    *out = row_type_fields(relation, f->scratch, out_n);
    if (f->slots[slot].type.base.type == TYPE_RECORD)
        (void)declare_fields(f, relation->id, *out, *out_n);
    return ST_OK;
}

static enum status check_count(const struct pl_frame *f, size_t n_values, size_t n_targets,
                               struct err *err)
{
    if (n_values == n_targets || !pl_extra_error_is_on(f->host->env, "strict_multi_assignment"))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                  "number of source and target fields in assignment does not match");
    return err_detail(err, "strict_multi_assignment check of extra_errors is active.");
}

static enum status make_typed_row(struct pl_frame *f, unsigned slot, const struct datum *values,
                                  size_t n, struct datum *out, struct err *err)
{
    struct record_field *fields = NULL;
    size_t n_fields = 0;
    enum status st = fields_of_type(f, slot, &fields, &n_fields, err);

    if (st == ST_OK && values != NULL)
        st = check_count(f, n, n_fields, err);
    return st == ST_OK ? frame_make_row(f, fields, n_fields, values, n, out, err) : st;
}

const struct column *frame_columns(struct pl_frame *f, uint32_t relation, size_t *out_n)
{
    const struct bind_options opts = {
        .catalog = f->host->catalog(f->host->arg), .env = f->host->env, .mem = f->scratch};
    const struct object *o = relation != 0 ? catalog_object_by_id(opts.catalog, relation) : NULL;

    return o != NULL ? declared_columns(&opts, o, out_n) : NULL;
}

/* Domains */

/* Returns a row's fields with their declarations. `relation` declares them, unless it is 0. */
static struct record_field *declared_fields(struct pl_frame *f, uint32_t relation,
                                            const struct datum *row, size_t *out_n)
{
    struct record_field *fields = record_fields(row, f->scratch, out_n);

    (void)declare_fields(f, relation, fields, *out_n);
    return fields;
}

/* The search path has had no say in such a domain. */
static bool is_declared_with_schema(const struct pl_program *program, uint32_t domain)
{
    for (size_t i = 0; i < program->n_variables; i++) {
        const struct pl_variable *v = program->variables[i];

        if (v->resolved && v->source == TYPE_BY_NAME && v->written.schema != NULL &&
            v->type.base.domain == domain)
            return true;
    }
    return false;
}

static enum status check_domain(struct pl_frame *f, const struct record_field *v, struct err *err)
{
    struct bind_options opts = {
        .catalog = f->host->catalog(f->host->arg), .env = f->host->env, .mem = f->scratch};
    const struct domain_rules *rules;
    enum status st = ST_OK;

    if (domain_of(opts.catalog, v->decl.domain) == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                       "the domain of a variable has been dropped");
    if (!is_declared_with_schema(f->program, v->decl.domain))
        TRY(bind_check_variable_domain(&opts, v->decl.domain, err));
    TRY(bind_domain(&opts, v->decl.domain, v->decl.domain_items, &rules, err));
    st = domain_check(rules, &v->value, f->host->env, f->scratch, err);
    /* Only a statement can call a function that has statements itself. */
    if (st != ST_OK && strcmp(err->sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED) == 0)
        st = frame_cast_to_domain(f, v, err);
out:
    return st;
}

enum status frame_check_fields(struct pl_frame *f, const struct record_field *from, size_t n_from,
                               const struct record_field *to, size_t n, struct err *err)
{
    const struct record_field missing = {.value = datum_null(TYPE_TEXT)};
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < n; i++)
        st = frame_check(f, i < n_from ? &from[i] : &missing, &to[i], 0, err);
    return st;
}

/* Checks the fields of a row, or of the rows in an array. */
static enum status check_rows(struct pl_frame *f, const struct datum *from, const struct datum *to,
                              uint32_t relation, struct err *err)
{
    const struct record_field *sources = NULL, *fields;
    size_t n_sources = 0, n;
    struct array_iter it;
    struct datum item;
    enum status st = ST_OK;

    if (to->null)
        return ST_OK;
    if (type_is_array(to->type)) {
        array_open(to, &it);
        while (st == ST_OK && array_next(&it, f->scratch, &item))
            st = check_rows(f, from, &item, relation, err);
        return st;
    }
    if (!from->null && type_is_row(from->type))
        sources = declared_fields(f, type_user_id(from->type), from, &n_sources);
    fields = declared_fields(f, relation, to, &n);
    return frame_check_fields(f, sources, n_sources, fields, n, err);
}

/* The catalog does not keep the domains of a view. */
static bool may_have_domains(const struct pl_frame *f, uint32_t relation)
{
    const struct object *o =
        relation != 0 ? catalog_object_by_id(f->host->catalog(f->host->arg), relation) : NULL;
    size_t n = 0;

    for (const struct column *c = o != NULL ? object_columns(o, &n) : NULL; n > 0; n--, c++) {
        if (o->view != NULL || c->domain != 0 || type_is_record(c->type))
            return true;
    }
    return false;
}

bool field_gains_domain(const struct record_field *from, const struct record_field *to)
{
    return to->decl.domain != 0 && (to->decl.domain != from->decl.domain ||
                                    to->decl.domain_items != from->decl.domain_items);
}

enum status frame_check(struct pl_frame *f, const struct record_field *from,
                        const struct record_field *to, uint32_t rows_of, struct err *err)
{
    enum sql_type type = to->value.type;
    enum status st = ST_OK;

    if (type_is_record(type) && (type != from->value.type || type == TYPE_RECORD)) {
        uint32_t relation = rows_of != 0 ? rows_of : type_user_id(type);

        if (may_have_domains(f, relation))
            TRY(check_rows(f, &from->value, &to->value, relation, err));
    }
    if (field_gains_domain(from, to))
        TRY(check_domain(f, to, err));
out:
    return st;
}

/* Assignment */

static enum status assign_field(struct pl_frame *f, struct pl_target target,
                                const struct record_field *from, struct err *err)
{
    const char *name = f->program->variables[target.slot]->name;
    struct datum record = f->values[target.slot];
    struct record_place place;
    struct record_field whole;
    size_t n = 0;
    enum status st = ST_OK;

    if (!type_is_row(record.type))
        return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "\"%s.%s\" is not a known variable",
                       name, target.field);
    if (record.null && has_loose_fields(&f->slots[target.slot]))
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                       "record \"%s\" is not assigned yet", name);
    if (record.null)
        TRY(make_typed_row(f, target.slot, NULL, 0, &record, err));
    if (!record_find_field(&record, bytes_str(target.field), &place))
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_COLUMN,
                       "record \"%s\" has no field \"%s\"", name, target.field);
    TRY(set_field(f, &place.field, from->value, err));
    TRY(record_replace_field(&record, &place, f->host->env, f->scratch, &record, err));
    for (const struct column *c = frame_columns(f, f->slots[target.slot].type.rows_of, &n); n > 0;
         n--, c++) {
        if (c->domain != 0 && !c->hidden && c->type == place.field.value.type &&
            strcmp(c->name, target.field) == 0)
            place.field.decl = decl_of_column(c);
    }
    TRY(frame_check(f, from, &place.field, 0, err));
    whole = (struct record_field){.value = record,
                                  .decl = decl_of_type(&f->slots[target.slot].type.base)};
    if (whole.decl.domain != 0)
        TRY(check_domain(f, &whole, err));
    TRY(frame_store(f, target.slot, &record, err));
out:
    return st;
}

/* Leaves the slot's signature to the caller. */
static inline enum status store_value(struct pl_frame *f, unsigned slot, const struct datum *value,
                                      struct err *err)
{
    const struct pl_slot *s = &f->slots[slot];

    if (value->null || value->type <= TYPE_FLOAT8) { /* nothing to copy */
        f->values[slot] = *value;
        f->values[slot].type = s->type.base.type;
    } else {
        if (type_ops(value->type)->form == FORM_BYTES &&
            limit_room(f->values_mem, value->s.len, err) != ST_OK)
            return ST_REJECT;
        f->values[slot] = datum_copy(value, f->values_mem);
        if (type_is_row(s->type.base.type))
            f->values[slot].type = s->type.base.type;
    }
    return ST_OK;
}

enum status frame_store(struct pl_frame *f, unsigned slot, const struct datum *value,
                        struct err *err)
{
    const struct pl_type *type = &f->slots[slot].type;
    enum status st = store_value(f, slot, value, err);

    if (st == ST_OK && type->base.type == TYPE_RECORD && type->rows_of != 0 &&
        partition_is_reordered(f->host->catalog(f->host->arg), type->rows_of))
        record_mark_reordered(&f->values[slot], f->values_mem);
    if (st == ST_OK && has_loose_fields(&f->slots[slot]))
        f->slots[slot].signature = hash_fields(&f->values[slot], f->scratch);
    return st;
}

enum status frame_assign(struct pl_frame *f, struct pl_target target, struct datum value,
                         struct type_decl decl, struct err *err)
{
    const struct record_field from = {.value = value, .decl = decl};
    const struct pl_variable *v = f->program->variables[target.slot];
    const struct pl_type *type = &f->slots[target.slot].type;
    enum status st = ST_OK;

    if (target.field != NULL)
        return assign_field(f, target, &from, err);
    if (v->source == TYPE_OF_VALUE)
        frame_set_type(f, target.slot, (struct pl_type){.base = {value.type, .typmod = -1}});
    if (value.null && v->not_null)
        return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                       "null value cannot be assigned to variable \"%s\" declared NOT NULL",
                       v->name);
    if (type->base.type == TYPE_RECORD && !type_is_row(value.type) && !value.null) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "cannot assign a value of type %s to record variable \"%s\"",
                      type_called(value.type).s, v->name);
        return err_hint(err, "Assign a row, such as ROW(1, 'a').");
    }
    if (type->rows_of == 0 || value.null || !type_is_row(value.type)) {
        TRY(frame_convert(f, &type->base, &value, err));
    } else if (!type_is_composite(value.type) || value.type != type->base.type) {
        size_t n;
        const struct datum *values = frame_row_values(f, &value, &n);

        TRY(make_typed_row(f, target.slot, values, n, &value, err));
    }
    if (type->base.domain != 0 || type_is_record(value.type))
        TRY(frame_check(f, &from,
                        &(struct record_field){.value = value, .decl = decl_of_type(&type->base)},
                        type->rows_of, err));
    TRY(frame_store(f, target.slot, &value, err));
out:
    return st;
}

enum status frame_assign_expr(struct pl_frame *f, struct pl_target target, struct pl_sql *sql,
                              struct err *err)
{
    struct datum value;
    enum status st = frame_eval(f, sql, &value, err);

    return st == ST_OK ? frame_assign(f, target, value, sql->decl, err) : st;
}

static enum status assign_record(struct pl_frame *f, unsigned slot,
                                 const struct record_field *columns, const struct datum *values,
                                 size_t n, struct err *err)
{
    struct record_field *fields;
    struct datum record;
    uint64_t hash = 0;
    enum status st = ST_OK;

    if (!has_loose_fields(&f->slots[slot])) {
        uint32_t relation = f->slots[slot].type.rows_of;
        size_t n_fields;

        TRY(make_typed_row(f, slot, values, values != NULL ? n : 0, &record, err));
        if (values != NULL && may_have_domains(f, relation)) {
            fields = declared_fields(f, relation, &record, &n_fields);
            TRY(frame_check_fields(f, columns, n, fields, n_fields, err));
        }
        return frame_store(f, slot, &record, err);
    }
    fields = arena_alloc(f->scratch, (n + 1) * sizeof *fields);
    for (size_t i = 0; i < n; i++) {
        fields[i] = columns[i];
        if (values != NULL && !values[i].null)
            fields[i].value = values[i];
        hash = hash_field(hash, &fields[i], f->scratch);
    }
    TRY(record_make(fields, n, f->host->env, f->scratch, &record, err));
    TRY(store_value(f, slot, &record, err));
    /* As hash_fields() has it, without decoding the record. */
    f->slots[slot].signature = hash | 1;
out:
    return st;
}

enum status frame_assign_row(struct pl_frame *f, const struct pl_targets *into,
                             const struct record_field *columns, const struct datum *values,
                             size_t n, struct err *err)
{
    const struct pl_target *first = &into->items[0];
    enum status st = ST_OK;

    if (into->n == 1 && first->field == NULL && type_is_row(f->values[first->slot].type))
        return assign_record(f, first->slot, columns, values, n, err);
    if (values != NULL)
        st = check_count(f, n, into->n, err);
    for (size_t i = 0; st == ST_OK && i < into->n; i++) {
        bool given = values != NULL && i < n;

        st = frame_assign(f, into->items[i], given ? values[i] : datum_null(TYPE_TEXT),
                          given && columns != NULL ? columns[i].decl : (struct type_decl){0}, err);
    }
    return st;
}

/* Copying costs as much as the live values, and happens after at least as much was appended. */
void frame_compact(struct pl_frame *f)
{
    struct arena *fresh;

    if (f->compact_at == 0) {
        f->compact_at = f->values_mem->used + COMPACT_SLACK;
        return;
    }
    fresh = run_pool_take(f->host->pool);
    for (size_t i = 0; i < f->program->n_variables; i++)
        f->values[i] = datum_copy(&f->values[i], fresh);
    run_pool_give(f->host->pool, f->values_mem);
    f->values_mem = f->offsets.mem = fresh;
    f->offsets.n = 0;
    f->compact_at = 2 * fresh->used + COMPACT_SLACK;
}
