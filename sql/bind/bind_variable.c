/* References to the variables of a PL/pgSQL function: see variables.h. */
#include "sql/bind/bind_int.h"
#include "sql/bind/variables.h"
#include "sql/catalog/names.h"

static const struct bind_variables *variables_of(const struct binder *b)
{
    return b->opts->params != NULL ? b->opts->params->variables : NULL;
}

/* Returns how many of the names of e belong to a variable; 0 if it does not begin with one. */
static int find(struct binder *b, const struct expr *e, struct bind_variable *out)
{
    const struct bind_variables *all = variables_of(b);
    const char *name;

    if (all == NULL)
        return 0;
    if (e->kind != EXPR_PARAM)
        return e->column.stored || e->column.n_names == 0
                   ? 0
                   : all->find(all->arg, e->column.names, e->column.n_names, out);
    name = arena_printf(b->mem, "$%d", e->param);
    return all->find(all->arg, &name, 1, out);
}

/* The typmods of nested records number the shapes of another statement, so they are made anew. */
static enum status shape_of_value(struct binder *b, const struct datum *record, int32_t *out,
                                  struct err *err)
{
    size_t n;
    struct record_field *fields;
    enum status st = ST_OK;

    *out = -1;
    if (record->null || !type_is_row(record->type))
        return ST_OK;
    fields = record_fields(record, b->mem, &n);
    for (size_t i = 0; i < n; i++) {
        if (type_is_record(fields[i].value.type))
            TRY(shape_of_value(b, &fields[i].value, &fields[i].typmod, err));
        fields[i].name = arena_copy(b->mem, fields[i].name);
        fields[i].value = datum_null(fields[i].value.type);
    }
    TRY(shape_add(b, fields, n, out, err));
out:
    return st;
}

static enum status variable_param(struct binder *b, const struct bind_variable *v, int pos,
                                  struct bx **out, struct err *err)
{
    const struct object *relation =
        v->rows_of == 0 ? NULL : catalog_object_by_id(b->opts->catalog, v->rows_of);
    struct bx *x = bx_new(b, BX_PARAM, v->type, pos);
    enum status st = ST_OK;

    x->param = v->slot;
    x->decl = v->decl;
    x->typmod = type_is_record(v->type) ? -1 : v->typmod;
    *out = x;
    if (relation == NULL)
        return v->type == TYPE_RECORD ? shape_of_value(b, v->value, &x->typmod, err) : ST_OK;
    TRY(shape_of_relation(b, relation, &x->typmod, err));
    shape_note_partition(b, x, relation->table);
out:
    return st;
}

static bool has_field(const struct shape *shape, const char *name)
{
    for (size_t i = 0; shape != NULL && i < shape->n; i++) {
        if (bytes_eq(shape->fields[i].name, bytes_str(name)))
            return true;
    }
    return false;
}

bool names_variable(struct binder *b, const struct expr *e)
{
    struct bind_variable v;
    int used = find(b, e, &v);
    struct bx *x;

    if (used == 0 || used == e->column.n_names)
        return used > 0;
    return used + 1 == e->column.n_names && type_is_row(v.type) &&
           variable_param(b, &v, e->pos, &x, NULL) == ST_OK &&
           has_field(shape_of(b, x), e->column.names[used]);
}

static enum status check_assigned(struct binder *b, const struct bx *record, const char *name,
                                  struct err *err)
{
    if (shape_of(b, record) != NULL)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "record \"%s\" is not assigned yet", name);
    return err_detail(err, "The fields of a record are unknown until it has a value.");
}

enum status bind_variable(struct binder *b, const struct expr *e, struct bx **out, struct err *err)
{
    struct bind_variable v;
    int used = find(b, e, &v), n = e->kind == EXPR_PARAM ? 1 : e->column.n_names;
    const char *field;
    enum status st = ST_OK;

    *out = NULL;
    if (used == 0 || used + 1 < n || ((used < n || e->kind == EXPR_STAR) && !type_is_row(v.type)))
        return ST_OK;
    variables_of(b)->use(variables_of(b)->arg, v.slot);
    TRY(variable_param(b, &v, e->pos, out, err));
    if (used == n)
        return ST_OK;
    field = e->column.names[used];
    TRY(check_assigned(b, *out, e->column.names[used - 1], err));
    if (!has_field(shape_of(b, *out), field))
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_COLUMN,
                       "record \"%s\" has no field \"%s\"", e->column.names[used - 1], field);
    TRY(bx_field(b, *out, field, e->pos, out, err));
out:
    return st;
}

enum sql_type variable_row_type(struct binder *b, const struct expr *e)
{
    struct bind_variable v;
    int used = e->kind == EXPR_PARAM || e->kind == EXPR_COLUMN ? find(b, e, &v) : 0;
    const struct object *relation =
        used > 0 && v.rows_of != 0 ? catalog_object_by_id(b->opts->catalog, v.rows_of) : NULL;

    return relation != NULL ? names_row_type_number(relation) : TYPE_UNKNOWN;
}

enum status bind_name_conflict(struct binder *b, const struct expr *e, struct bx **out,
                               struct err *err)
{
    int n = e->column.n_names;

    *out = NULL;
    if (variables_of(b)->on_conflict == NAME_CONFLICT_USE_COLUMN)
        return ST_OK;
    if (variables_of(b)->on_conflict == NAME_CONFLICT_USE_VARIABLE)
        return bind_variable(b, e, out, err);
    (void)err_set(err, ST_REJECT, SQLSTATE_AMBIGUOUS_COLUMN,
                  "column reference \"%s%s%s\" is ambiguous", n > 1 ? e->column.names[n - 2] : "",
                  n > 1 ? "." : "", e->column.names[n - 1]);
    (void)err_detail(err, "Both a PL/pgSQL variable and a column have this name.");
    return err_position(err, e->pos);
}

static bool has_relation(const struct block *k, const char *alias)
{
    for (; k != NULL; k = k->outer) {
        for (size_t i = 0; i < k->scope.n; i++) {
            if (k->scope.cols[i].table != NULL && strcmp(k->scope.cols[i].table, alias) == 0)
                return true;
        }
    }
    return false;
}

struct expr *variable_star_as_fields(struct binder *b, const struct block *k, struct expr *e)
{
    struct bind_variable v;
    struct expr *fields;

    if (e->kind != EXPR_STAR || e->column.n_names == 0 || find(b, e, &v) != e->column.n_names ||
        !type_is_row(v.type) || has_relation(k, e->column.names[e->column.n_names - 1]))
        return e;
    fields = arena_zalloc(b->mem, sizeof *fields);
    *fields = (struct expr){.kind = EXPR_FIELD, .pos = e->pos, .depth = 2, .field.arg = e};
    return fields;
}

static enum status expand_row(struct binder *b, struct expr_list *io, struct err *err)
{
    struct target_list row = {arena_zalloc(b->mem, (io->n + 1) * sizeof *row.items), io->n};
    struct block k = {.query = query_new(b), .clause = CLAUSE_VALUES};
    const struct target_list *expanded;
    enum status st = ST_OK;

    for (size_t i = 0; i < io->n; i++)
        row.items[i].expr = io->items[i];
    TRY(bind_expand_targets(b, &k, &row, &expanded, err));
    io->n = expanded->n;
    io->items = arena_alloc(b->mem, (io->n + 1) * sizeof *io->items);
    for (size_t i = 0; i < io->n; i++)
        io->items[i] = expanded->items[i].expr;
out:
    return st;
}

enum status bind_expand_inserted(struct binder *b, const struct stmt **io, struct err *err)
{
    const struct select_stmt *source = (*io)->kind == STMT_INSERT ? (*io)->insert->source : NULL;
    struct {
        struct stmt stmt;
        struct insert_stmt insert;
        struct select_stmt source;
    } * copy;
    enum status st = ST_OK;

    if (variables_of(b) == NULL || source == NULL || source->kind != SELECT_VALUES)
        return ST_OK;
    copy = arena_alloc(b->mem, sizeof *copy);
    copy->stmt = **io;
    copy->insert = *(*io)->insert;
    copy->source = *source;
    copy->stmt.insert = &copy->insert;
    copy->insert.source = &copy->source;
    copy->source.rows = arena_alloc(b->mem, source->n_rows * sizeof *source->rows);
    for (size_t i = 0; i < source->n_rows; i++) {
        copy->source.rows[i] = source->rows[i];
        TRY(expand_row(b, &copy->source.rows[i], err));
        if (copy->source.rows[i].n != copy->source.rows[0].n)
            return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                           "VALUES lists must all be the same length");
    }
    *io = &copy->stmt;
out:
    return st;
}

enum status bind_set_item(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                          struct err *err)
{
    const struct expr *part = e->func.args.items[0], *variable = part;
    struct bx *array, *value;
    struct column target = {.name = e->func.name};
    enum status st = ST_OK;

    while (variable->kind == EXPR_SUBSCRIPT)
        variable = variable->subscript.arg;
    TRY(bind_expr(b, k, variable, &array, err));
    TRY(bind_expr(b, k, e->func.args.items[1], &value, err));
    target.type = array->type;
    target.typmod = array->typmod;
    /* As in any PL/pgSQL assignment, a value without an assignment cast is converted as text. */
    if (type_is_array(array->type) && !part->subscript.slice && value->type != TYPE_UNKNOWN &&
        cast_find(value->type, type_item_of(array->type), CAST_ASSIGNMENT) == NULL) {
        TRY(coerce(b, value, TYPE_TEXT, CAST_EXPLICIT, &value, err));
        TRY(coerce(b, value, type_item_of(array->type), CAST_EXPLICIT, &value, err));
    }
    TRY(bind_set_part(b, k, part, array, value, &target, out, err));
out:
    return st;
}
