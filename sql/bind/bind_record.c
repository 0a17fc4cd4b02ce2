/* Rows as values: ROW(a, b), a relation's whole row, their fields. */
#include "base/arena_array.h"
#include "sql/bind/bind_int.h"
#include "sql/bind/field_domains.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/partition_row.h"
#include "sql/catalog/row_type.h"
#include "sql/func/func_record.h"
#include "sql/types/composite.h"
#include "sql/types/record_origin.h"

/* Making records */

static struct bx *call_of(struct binder *b, const struct func *f, enum sql_type type, size_t n,
                          int pos)
{
    struct bx *e = bx_new(b, BX_FUNC, type, pos);

    e->func.func = f;
    e->func.args = arena_alloc(b->mem, n * sizeof *e->func.args);
    e->func.n = n;
    return e;
}

static struct bx *text_const(struct binder *b, struct bytes text, int pos)
{
    return bx_const(b, (struct datum){.type = TYPE_TEXT, .s = text}, pos);
}

static struct bx *row_of(struct binder *b, struct bx *const *values, int32_t number, int pos)
{
    const struct shape *shape = shape_at(b, number);
    struct bx *e = call_of(b, &func_row, TYPE_RECORD, ROW_FIRST_VALUE + shape->n, pos);

    e->typmod = number;
    e->func.args[0] = bx_const(b, shape->record, pos);
    e->func.args[1] = bx_const(b, datum_null(TYPE_TEXT), pos);
    for (size_t i = 0; i < shape->n; i++)
        e->func.args[ROW_FIRST_VALUE + i] = values[i];
    return e;
}

/* Gives a row that row_of() has made a composite type with just its fields. */
static void name_row(struct bx *row, enum sql_type type)
{
    row->type = row->func.args[0]->type = row->func.args[0]->konst.type = type;
}

/* A literal without a type counts as a text, but stays as it is: a cast of the row may give it another. */
enum status bx_row(struct binder *b, struct bx **values, const char *const *names, size_t n,
                   int pos, struct bx **out, struct err *err)
{
    struct record_field *fields = arena_alloc(b->mem, (n + 1) * sizeof *fields);
    int32_t number;
    enum status st = ST_OK;

    for (size_t i = 0; i < n; i++) {
        const char *name = names != NULL ? names[i] : arena_printf(b->mem, "f%zu", i + 1);

        if (values[i]->kind != BX_CONST)
            TRY(settle_unknown(b, values[i], &values[i], err));
        fields[i] = (struct record_field){
            bytes_str(name), values[i]->typmod,
            .value = datum_null(values[i]->type == TYPE_UNKNOWN ? TYPE_TEXT : values[i]->type),
            .decl = decl_of_result(values[i])};
    }
    TRY(shape_add(b, fields, n, &number, err));
    *out = row_of(b, values, number, pos);
out:
    return st;
}

static enum status cannot_cast(enum sql_type to, const char *why, int pos, struct err *err)
{
    (void)composite_cannot_cast(to, why, err);
    return err != NULL ? err_position(err, pos) : ST_REJECT;
}

static enum status check_count(enum sql_type type, const struct shape *from, const struct shape *to,
                               int pos, struct err *err)
{
    if (from == NULL || to == NULL || from->n == to->n)
        return ST_OK;
    return cannot_cast(
        type, from->n < to->n ? "Input has too few columns." : "Input has too many columns.", pos,
        err);
}

enum status bx_row_as(struct binder *b, struct bx **values, enum sql_type type, int32_t number,
                      enum cast_context context, struct bx **out, struct err *err)
{
    const struct shape *shape = shape_at(b, number);
    struct bx **cast = arena_alloc(b->mem, (shape->n + 1) * sizeof *cast);
    enum status st = ST_OK;

    for (size_t i = 0; i < shape->n; i++) {
        const struct record_field *f = &shape->fields[i];
        enum sql_type from = values[i]->type, to = f->value.type;

        if (from != TYPE_UNKNOWN && from != to && cast_find(from, to, context) == NULL)
            return cannot_cast(type,
                               arena_printf(b->mem, "Cannot cast type %s to %s in column %zu.",
                                            type_called(from).s, type_called(to).s, i + 1),
                               values[i]->pos, err);
        if (to == TYPE_RECORD)
            TRY(coerce_record(b, values[i], f->typmod, context, &cast[i], err));
        else if (from == to && values[i]->typmod == f->typmod)
            cast[i] = values[i];
        else
            TRY(coerce_typmod(b, values[i], to, f->typmod, context, &cast[i], err));
    }
    *out = row_of(b, cast, number, 0);
    (*out)->func.worded = context == CAST_EXPLICIT;
    name_row(*out, type);
out:
    return st;
}

struct bx *bind_field_at(struct binder *b, struct bx *record, size_t i, int pos)
{
    const struct record_field *f = &shape_of(b, record)->fields[i];
    struct bx *e = call_of(b, &func_field, f->value.type, 5, pos);

    e->typmod = f->typmod;
    e->decl = decl_of_record_field(b, record, i);
    e->func.args[0] = record;
    e->func.args[1] = bx_const(b, (struct datum){.type = TYPE_INT4, .i = (int64_t)i}, pos);
    e->func.args[2] = text_const(b, f->name, pos);
    e->func.args[3] = bx_const(b, f->value, pos);
    e->func.n = 4;
    if (e->decl.domain != 0 && record->type == TYPE_RECORD && binder_shared(b)->has_mixed_rows &&
        record->kind != BX_PARAM)
        e->func.args[e->func.n++] =
            bx_const(b, (struct datum){.type = TYPE_INT8, .i = e->decl.domain}, pos);
    return e;
}

static bool same_types(const struct shape *a, const struct shape *b)
{
    for (size_t i = 0; i < a->n; i++) {
        if (a->fields[i].value.type != b->fields[i].value.type ||
            !bytes_eq(a->fields[i].name, b->fields[i].name))
            return false;
    }
    return true;
}

/* Where nobody knows its fields, whoever reads them checks their types. */
enum status coerce_record(struct binder *b, struct bx *e, int32_t number, enum cast_context context,
                          struct bx **out, struct err *err)
{
    const struct shape *to = shape_at(b, number), *from = shape_of(b, e);
    bool written = e->kind == BX_FUNC && e->func.func == &func_row;
    struct bx **values;
    enum status st = ST_OK;

    TRY(coerce(b, e, TYPE_RECORD, context, out, err));
    if (to == NULL)
        return ST_OK;
    TRY(check_count(TYPE_RECORD, from, to, e->pos, err));
    if (from == NULL || same_types(from, to)) {
        e = *out;
        *out = memcpy(arena_alloc(b->mem, sizeof *e), e, sizeof *e);
        (*out)->typmod = number;
        return ST_OK;
    }
    values = arena_alloc(b->mem, (to->n + 1) * sizeof *values);
    for (size_t i = 0; i < to->n; i++)
        values[i] = written ? e->func.args[ROW_FIRST_VALUE + i] : bind_field_at(b, e, i, e->pos);
    TRY(bx_row_as(b, values, TYPE_RECORD, number, context, out, err));
    if (!written)
        (*out)->func.func = &func_row_or_null;
out:
    return st;
}

enum status bx_declare_cast(struct binder *b, struct bx **io, struct err *err)
{
    struct bx *value =
        (*io)->kind == BX_CAST && (*io)->type == TYPE_RECORD ? (*io)->cast.arg : NULL;
    struct bx *call;
    int32_t number;
    bool is_reordered;
    enum status st = ST_OK;

    if (b->opts->as_written || value == NULL || !type_is_composite(value->type) ||
        (*io)->typmod < 0)
        return ST_OK;
    TRY(shape_of_relation(b, catalog_object_by_id(b->opts->catalog, type_user_id(value->type)),
                          &number, err));
    is_reordered = partition_is_reordered(b->opts->catalog, type_user_id(value->type));
    if (number == (*io)->typmod && !is_reordered)
        return ST_OK;
    call = call_of(b, &func_declare_fields, value->type, 2, value->pos);
    call->func.args[0] = value;
    call->func.args[1] = bx_const(b, shape_at(b, number)->record, value->pos);
    if (is_reordered)
        record_mark_reordered(&call->func.args[1]->konst, b->mem);
    *io = ARENA_COPY(b->mem, *io, 1, 0);
    (*io)->cast.arg = call;
    (*io)->typmod = number;
out:
    return st;
}

static bool has_columns(const struct table *t, const struct shape *shape)
{
    size_t n = 0;

    for (const struct column *c = t->columns; c < t->columns + t->n_columns; c++) {
        if (!c->hidden && (n == shape->n || !bytes_eq(shape->fields[n++].name, bytes_str(c->name))))
            return false;
    }
    return n == shape->n;
}

static bool fits_partition(const struct catalog *c, uint32_t table, const struct shape *shape)
{
    const struct table *t = catalog_table_by_id(c, table);

    for (size_t i = 0; t != NULL && t->partitioning != NULL && i < t->partitioning->n; i++) {
        const struct table *part = catalog_table_by_id(c, t->partitioning->items[i].table);

        if (part != NULL && (has_columns(part, shape) || fits_partition(c, part->id, shape)))
            return true;
    }
    return false;
}

static bool is_partitions_row(struct binder *b, const struct bx *row, uint32_t table)
{
    return partition_is_below(b->opts->catalog, shape_of(b, row)->partition, table);
}

/* A record forgets its type in a variable or an array, so only its value can tell. PostgreSQL casts
 * no anonymous record but the whole row of a query, and that by position. */
static bool may_be_partitions_row(struct binder *b, const struct bx *row, enum sql_type to)
{
    const struct shape *shape = shape_of(b, row);
    const struct table *t =
        type_is_composite(to) ? catalog_table_by_id(b->opts->catalog, type_user_id(to)) : NULL;

    if (t == NULL || t->partitioning == NULL)
        return false;
    return shape == NULL ||
           (!(row->kind == BX_FUNC && func_makes_row(row->func.func)) && !has_columns(t, shape) &&
            fits_partition(b->opts->catalog, t->id, shape));
}

/* A partition may have its table's columns in another order. Returns the fields of its row in the
 * table's order, or NULL if the orders agree. */
static struct bx **fields_by_name(struct binder *b, struct bx *row, enum sql_type type,
                                  const struct shape *to)
{
    const struct shape *from = shape_of(b, row);
    struct bx **values;

    if (from == NULL || to == NULL || same_types(from, to) ||
        !is_partitions_row(b, row, type_user_id(type)))
        return NULL;
    values = arena_zalloc(b->mem, (to->n + 1) * sizeof *values);
    for (size_t i = 0; i < to->n; i++) {
        for (size_t k = 0; k < from->n; k++) {
            if (bytes_eq(from->fields[k].name, to->fields[i].name))
                values[i] = bind_field_at(b, row, k, row->pos);
        }
        if (values[i] == NULL)
            return NULL;
    }
    return values;
}

enum status coerce_row(struct binder *b, struct bx *e, enum sql_type to, enum cast_context context,
                       struct bx **out, struct err *err)
{
    int32_t number = shape_number(b, to == type_kind(to) ? e->type : to, -1);
    struct bx *cast = bx_new(b, BX_CAST, to, e->pos), **by_name = NULL;
    enum status st = ST_OK;

    if (type_is_composite(to))
        TRY(check_count(to, shape_of(b, e), shape_at(b, number), e->pos, err));
    if (type_is_composite(to) && number >= 0 && e->kind == BX_FUNC && e->func.func == &func_row &&
        e->func.args[1]->konst.null)
        return bx_row_as(b, e->func.args + ROW_FIRST_VALUE, to, number, context, out, err);
    if (type_is_composite(to) && number >= 0 && !b->opts->as_written)
        by_name = fields_by_name(b, e, to, shape_at(b, number));
    if (by_name != NULL) {
        TRY(bx_row_as(b, by_name, to, number, context, out, err));
        if (e->kind != BX_FUNC || e->func.func != &func_row)
            (*out)->func.func = &func_row_or_null;
        return ST_OK;
    }
    /* Not folded: a function that takes any record finds the type of its argument below the cast. */
    cast->typmod = number;
    cast->cast.arg = e;
    cast->cast.cast =
        may_be_partitions_row(b, e, to) ? &composite_cast_by_name : cast_find(e->type, to, context);
    cast->cast.context = context;
    *out = cast;
    if (context != CAST_IMPLICIT) /* built-in functions have no use for declarations */
        TRY(bx_declare_cast(b, out, err));
out:
    return st;
}

static bool is_all_fields(const struct expr *e)
{
    return e->kind == EXPR_FIELD && e->field.name == NULL;
}

static enum status need_shape(struct binder *b, const struct bx *e, const char *name, int pos,
                              struct err *err)
{
    if (shape_of(b, e) != NULL)
        return ST_OK;
    if (!type_is_row(e->type))
        (void)err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                      "column notation .%s applied to type %s, which is not a composite type",
                      name != NULL ? name : "*", type_called(e->type).s);
    else if (name == NULL)
        (void)err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                      "record type has not been registered");
    else
        (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_COLUMN,
                      "could not identify column \"%s\" in record data type", name);
    return err_position(err, pos);
}

/* As the query calls field i of a record that it has just bound; NULL: it does not know that column. */
const char *field_name(struct binder *b, const struct bx *record, size_t i)
{
    struct bytes name = shape_of(b, record)->fields[i].name;
    const struct field_names *last = b->field_names;

    if (last != NULL && last->shape == record->typmod && record->kind == BX_FUNC &&
        func_makes_row(record->func.func) && !record->func.args[1]->konst.null)
        return last->names[i];
    return arena_strndup(b->mem, (const char *)name.ptr, name.len);
}

/* A relation's own whole row is stored with the names that the query has for its columns. */
static void note_named_field(struct binder *b, const struct bx *record, size_t i)
{
    if (record->kind != BX_FUNC || !func_makes_row(record->func.func))
        bind_note_field(b, record->type, i, NULL);
}

enum status bind_row_items(struct binder *b, struct block *k, const struct expr *e,
                           struct bx ***out, size_t *out_n, struct err *err)
{
    struct bx **values = NULL, *x;
    struct row_spelling spelling = {0};
    size_t n = 0;
    enum status st = ST_OK;

    for (size_t i = 0; i < e->list.n; i++) {
        const struct expr *item = e->list.items[i];

        TRY(bind_expr(b, k, is_all_fields(item) ? item->field.arg : item, &x, err));
        if (is_all_fields(item))
            TRY(need_shape(b, x, NULL, item->pos, err));
        if (b->opts->uses != NULL)
            spell_row_item(b, item, x, &spelling);
        if (!is_all_fields(item) && (item->kind != EXPR_STAR || shape_of(b, x) == NULL)) {
            bx_append(b, &values, &n, x);
            continue;
        }
        b->takes_field |= b->default_depth == 0 && (item->kind != EXPR_STAR || x->kind != BX_FUNC);
        for (size_t f = 0; f < shape_of(b, x)->n; f++) {
            if (is_all_fields(item) && field_name(b, x, f) != NULL)
                note_named_field(b, x, f);
            if (field_name(b, x, f) != NULL)
                bx_append(b, &values, &n,
                          item->kind == EXPR_STAR && x->kind == BX_FUNC
                              ? x->func.args[ROW_FIRST_VALUE + f]
                              : bind_field_at(b, x, f, item->pos));
        }
    }
    if (n > RECORD_FIELDS_MAX)
        return too_many_fields(err);
    pin_row(b, e, &spelling);
    *out = values;
    *out_n = n;
out:
    return st;
}

enum status bind_row_value(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                           struct err *err)
{
    struct bx **values;
    size_t n;
    enum status st = bind_row_items(b, k, e, &values, &n, err);

    return st == ST_OK ? bx_row(b, values, NULL, n, e->pos, out, err) : st;
}

/* A relation's whole row */

/* A column of the relation or join that has this name. */
static const struct scope_column *first_column_of(const struct block *k, const char *name)
{
    for (size_t i = k->scope_lo; i < k->scope.n; i++) {
        const struct scope_column *c = &k->scope.cols[i];

        if (c->table != NULL && strcmp(c->table, name) == 0)
            return c;
    }
    return NULL;
}

/* Makes the row NULL where an outer join has no row of r. The row mark follows the values, to tell
 * that from a row whose columns are all NULL. */
static void null_if_missing(struct binder *b, struct block *k, struct block *home,
                            const struct rte *r, struct bx *row)
{
    size_t i = 0, size = row->func.n * sizeof *row->func.args;
    struct bx *mark;

    while (i < home->query->n_rtes && home->query->rtes[i] != r)
        i++;
    if (i == home->query->n_rtes || (home->nullable & rel_bit(i)) == 0)
        return;
    row->func.func = &func_row_or_null;
    mark = scope_row_mark(b, k, home, i);
    if (mark == NULL)
        return;
    row->func.args = memcpy(arena_alloc(b->mem, size + sizeof mark), row->func.args, size);
    row->func.args[row->func.n++] = mark;
}

/* The catalog's column behind a name of the query; NULL: it is none of a table or a view. */
static const struct column *column_behind(const struct scope_column *c)
{
    const struct object *o = c->join == NULL && c->rte != NULL ? c->rte->object : NULL;

    if (o == NULL || o->sequence != NULL)
        return NULL;
    return &(o->table != NULL ? c->rte->table->columns : o->view->columns)[c->column];
}

static bool has_row_type(struct binder *b, const struct object *relation, const struct bx *row)
{
    const struct shape *own = shape_at(b, shape_number(b, names_row_type_number(relation), -1));

    return own != NULL && own->n == shape_of(b, row)->n && same_types(own, shape_of(b, row));
}

/* Its whole row is the function's result, with the fields of today. */
static bool is_one_call(const struct rte *r)
{
    return r != NULL && r->kind == RTE_CALLS && r->n_calls == 1 && !r->ordinality;
}

static enum status whole_row(struct binder *b, struct block *k, struct block *home,
                             const struct scope_column *first, int pos, struct bx **out,
                             struct err *err)
{
    const struct rte *r = first->join == NULL ? first->rte : NULL;
    const char **names = arena_alloc(b->mem, (home->scope.n + 1) * sizeof *names);
    struct field_names *own = arena_alloc(b->mem, sizeof *own);
    struct bx **values = NULL, *value;
    size_t n = 0;
    enum status st = ST_OK;

    own->names = arena_alloc(b->mem, (home->scope.n + 1) * sizeof *own->names);
    if (first->join != NULL && b->opts->uses != NULL)
        b->opts->uses->has_join_row = true;
    for (size_t i = 0; i < home->scope.n; i++) {
        const struct scope_column *c = &home->scope.cols[i];
        const struct column *today = column_behind(c);
        bool hidden = today != NULL ? today->hidden : c->hidden && !is_one_call(r);

        if (scope_owner(c) != scope_owner(first) || hidden || c->table == NULL ||
            strcmp(c->table, first->table) != 0)
            continue;
        names[n] = today != NULL ? today->name : c->name;
        own->names[n] = c->hidden ? NULL : c->name;
        if (c->rte != NULL)
            c->rte->as_whole_row = true;
        /* A stored query has no name for a column that was added later, but its row shows it. */
        if (today != NULL && c->hidden && c->rte != NULL)
            c->rte->uses[c->column] |= RIGHT_SELECT;
        TRY(scope_value(b, k, home, i, pos, &value, err));
        bx_append(b, &values, &n, value);
    }
    if (r != NULL && r->kind == RTE_CALLS && n == 1 &&
        r->widths[0] == 0) { /* a plain value stays one */
        *out = values[0];
        return ST_OK;
    }
    TRY(bx_row(b, values, names, n, pos, out, err));
    if (r != NULL && r->object != NULL && has_row_type(b, r->object, *out)) {
        *out = row_of(b, values, shape_undeclared(b, (*out)->typmod), pos);
        name_row(*out, names_row_type_number(r->object));
    }
    shape_note_partition(b, *out, r != NULL ? r->table : NULL);
    if (partition_is_reordered(b->opts->catalog, shape_of(b, *out)->partition))
        record_mark_reordered(&(*out)->func.args[0]->konst, b->mem);
    (*out)->func.args[1] = text_const(b, bytes_str(first->table), pos);
    own->shape = (*out)->typmod;
    own->next = b->field_names;
    b->field_names = own;
    if (r != NULL)
        null_if_missing(b, k, home, r, *out);
out:
    return st;
}

enum status bind_whole_row(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                           struct err *err)
{
    const char *name = e->column.names[e->column.n_names - 1];
    bool opaque = false;

    *out = NULL;
    for (struct block *home = k; home != NULL; home = home->outer) {
        const struct scope_column *first = opaque ? NULL : first_column_of(home, name);

        /* A check is kept as text, and outlives the name and the columns of its table. */
        if (first != NULL && k->clause == CLAUSE_CHECK)
            return bind_unsupported(err, e->pos, "a table's whole row in a check constraint");
        if (first != NULL)
            return whole_row(b, k, home, first, e->pos, out, err);
        opaque = home->outer_opaque;
    }
    return ST_OK;
}

/* Fields */

void bind_note_field(struct binder *b, enum sql_type row, size_t field, const bool *wanted)
{
    struct bind_uses *uses = b->opts->uses;
    const struct object *o = uses != NULL && uses->of_query && type_is_composite(row)
                                 ? catalog_object_by_id(b->opts->catalog, type_user_id(row))
                                 : NULL;
    struct bind_field_use *use;

    if (o == NULL)
        return;
    use = arena_alloc(b->mem, sizeof *use);
    *use = (struct bind_field_use){o, field, wanted, uses->fields};
    uses->fields = use;
}

/* As field_called(), among the names that the query has for the columns of a whole row. */
static size_t own_field_called(struct binder *b, const struct bx *record, const char *name)
{
    const struct shape *shape = shape_of(b, record);

    for (const struct field_names *own = b->field_names; own != NULL; own = own->next) {
        for (size_t i = 0; own->shape == record->typmod && i < shape->n; i++)
            if (own->names[i] != NULL && strcmp(own->names[i], name) == 0)
                return i;
    }
    return shape->n;
}

/* Its number; that of the fields if there is none. */
static size_t field_called(struct binder *b, const struct bx *record, const char *name)
{
    const struct shape *shape = shape_of(b, record);
    size_t i = own_field_called(b, record, name);

    if (i < shape->n)
        return i;
    for (i = 0; i < shape->n && !bytes_eq(shape->fields[i].name, bytes_str(name));)
        i++;
    return i;
}

static enum status no_field(enum sql_type type, const char *name, int pos, struct err *err)
{
    if (type_is_composite(type))
        (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_COLUMN,
                      "column \"%s\" not found in data type %s", name, type_called(type).s);
    else
        (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_COLUMN,
                      "could not identify column \"%s\" in record data type", name);
    return err_position(err, pos);
}

enum status bx_field(struct binder *b, struct bx *record, const char *name, int pos,
                     struct bx **out, struct err *err)
{
    const struct shape *shape = shape_of(b, record);
    size_t i;

    if (shape == NULL)
        return need_shape(b, record, name, pos, err);
    i = field_called(b, record, name);
    if (i == shape->n)
        return no_field(record->type, name, pos, err);
    if (own_field_called(b, record, name) == shape->n)
        bind_note_field(b, record->type, i, NULL);
    b->takes_field |= b->default_depth == 0;
    *out = bind_field_at(b, record, i, pos);
    return ST_OK;
}

/* Appends the numbers of the fields that `part` names. *io begins as the column and ends as the last field. */
static enum status field_path(struct binder *b, const struct expr *part, struct column *io,
                              struct bx *call, struct err *err)
{
    struct bx row = {.typmod = -1};
    const struct record_field *f;
    size_t i;
    enum status st = ST_OK;

    if (part->kind != EXPR_FIELD)
        return ST_OK;
    TRY(field_path(b, part->field.arg, io, call, err));
    row.type = io->type;
    if (shape_of(b, &row) == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                       "cannot assign to field \"%s\" of column \"%s\" because its type %s is not "
                       "a composite type",
                       part->field.name, io->name, type_called(io->type).s);
    i = field_called(b, &row, part->field.name);
    if (i == shape_of(b, &row)->n)
        return no_field(row.type, part->field.name, part->pos, err);
    f = &shape_of(b, &row)->fields[i];
    *io = (struct column){.name = part->field.name, .type = f->value.type, .typmod = f->typmod};
    call->func.args[call->func.n++] =
        bx_const(b, (struct datum){.type = TYPE_INT4, .i = (int64_t)i}, part->pos);
out:
    return st;
}

enum status bind_set_field(struct binder *b, const struct expr *part, struct bx *row,
                           struct bx *value, const struct column *c, struct bx **out,
                           struct err *err)
{
    struct bx *call = call_of(b, &func_set_field, c->type, 2 + RECORD_DEPTH_MAX, part->pos);
    struct column field = *c;
    enum status st = ST_OK;

    call->func.n = 2;
    call->func.args[0] = row;
    TRY(field_path(b, part, &field, call, err));
    TRY(coerce_column(b, value, &field, &call->func.args[1], err));
    *out = call;
out:
    return st;
}

enum status bind_field(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                       struct err *err)
{
    struct bx *record;
    enum status st = ST_OK;

    if (e->field.name == NULL)
        return bind_unsupported(err, e->pos, "row expansion via \"*\" here");
    TRY(bind_expr(b, k, e->field.arg, &record, err));
    if (shape_of(b, record) != NULL &&
        field_called(b, record, e->field.name) == shape_of(b, record)->n) {
        TRY(bind_field_call(b, k, e, e->field.name, e->field.arg, out, err));
        if (*out != NULL)
            return ST_OK;
    }
    TRY(bx_field(b, record, e->field.name, e->pos, out, err));
out:
    return st;
}

struct bx *bx_record_test(struct binder *b, struct bx *record, bool negated, int pos)
{
    struct bx *e =
        call_of(b, negated ? &func_record_is_not_null : &func_record_is_null, TYPE_BOOL, 1, pos);

    e->func.args[0] = record;
    return e;
}

enum status check_records_compare(struct binder *b, const struct bx *left, const struct bx *right,
                                  struct err *err)
{
    const struct shape *l = shape_of(b, left), *r = shape_of(b, right);
    enum status st = ST_OK;

    if (l == NULL || r == NULL)
        return ST_OK;
    if (l->n != r->n)
        return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                       "cannot compare record types with different numbers of columns");
    for (size_t i = 0; i < l->n; i++) {
        enum sql_type x = l->fields[i].value.type, y = r->fields[i].value.type;

        if (x != y)
            return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                           "cannot compare dissimilar column types %s and %s at record column %zu",
                           type_called(x).s, type_called(y).s, i + 1);
        TRY(need_order(x, err));
    }
out:
    return st;
}

static void add_target(struct binder *b, struct target_list *l, struct target t)
{
    ARENA_EXTEND(b->mem, l->items, l->n);
    l->items[l->n++] = t;
}

/* (x).* is (x).a, (x).b: as in PostgreSQL, x is computed for each. */
static enum status add_fields(struct binder *b, struct block *k, const struct target *t,
                              struct target_list *all, struct err *err)
{
    struct bx *record;
    enum status st = ST_OK;

    TRY(bind_expr(b, k, t->expr->field.arg, &record, err));
    TRY(need_shape(b, record, NULL, t->expr->pos, err));
    for (size_t i = 0; i < shape_of(b, record)->n; i++) {
        struct expr *one = arena_alloc(b->mem, sizeof *one);

        *one = *t->expr;
        one->field.name = field_name(b, record, i);
        if (one->field.name != NULL)
            add_target(b, all, (struct target){one, NULL, t->pos});
    }
out:
    return st;
}

enum status bind_expand_targets(struct binder *b, struct block *k, const struct target_list *in,
                                const struct target_list **out, struct err *err)
{
    struct target_list all = {0}, *kept;
    bool any = false;
    enum status st = ST_OK;

    *out = in;
    for (size_t i = 0; i < in->n; i++)
        any |= is_all_fields(variable_star_as_fields(b, k, in->items[i].expr));
    if (!any)
        return ST_OK;
    for (size_t i = 0; i < in->n; i++) {
        struct target t = in->items[i];

        t.expr = variable_star_as_fields(b, k, t.expr);
        if (is_all_fields(t.expr))
            TRY(add_fields(b, k, &t, &all, err));
        else
            add_target(b, &all, t);
    }
    /* Whoever keeps the tree owns it, and must find the fields in it. */
    kept = b->opts->uses != NULL ? (struct target_list *)(uintptr_t)in
                                 : arena_alloc(b->mem, sizeof *kept);
    *kept = all;
    *out = kept;
out:
    return st;
}
