/* Shapes: the fields of records as the binder knows them. Those of a composite type have no
 * declarations, because its values may be stored. */
#include "base/arena_array.h"
#include "sql/bind/bind_int.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/row_type.h"
#include "sql/types/text_rules.h"

struct bind_shared *binder_shared(struct binder *b)
{
    if (b->shared == NULL)
        b->shared = b->opts->shared;
    if (b->shared == NULL)
        b->shared = arena_zalloc(b->mem, sizeof *b->shared);
    return b->shared;
}

enum status too_many_fields(struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_TOO_MANY_COLUMNS,
                  "ROW expressions can have at most %d entries", RECORD_FIELDS_MAX);
    return ST_REJECT;
}

static int32_t intern(struct binder *b, struct shape *shape)
{
    struct bind_shared *all = binder_shared(b);

    for (size_t i = 0; i < all->n_shapes; i++) {
        if (bytes_eq(all->shapes[i]->record.s, shape->record.s) &&
            all->shapes[i]->partition == shape->partition)
            return (int32_t)i;
    }
    ARENA_EXTEND(b->mem, all->shapes, all->n_shapes);
    all->shapes[all->n_shapes] = shape;
    return (int32_t)all->n_shapes++;
}

enum status shape_add(struct binder *b, const struct record_field *fields, size_t n, int32_t *out,
                      struct err *err)
{
    struct shape *shape = arena_alloc(b->mem, sizeof *shape);
    enum status st = ST_OK;

    if (n > RECORD_FIELDS_MAX)
        return too_many_fields(err);
    *shape = (struct shape){.fields = fields, .n = n};
    TRY(record_make(fields, n, NULL, b->mem, &shape->record, err));
    *out = intern(b, shape);
out:
    return st;
}

void shape_note_partition(struct binder *b, struct bx *row, const struct table *t)
{
    struct shape *shape;

    if (row->type != TYPE_RECORD || t == NULL || partition_parent(b->opts->catalog, t) == NULL)
        return;
    shape = ARENA_COPY(b->mem, shape_at(b, row->typmod), 1, 0);
    shape->partition = t->id;
    row->typmod = intern(b, shape);
}

void shape_keep_partition(struct binder *b, struct bx *e, struct bx *const *values, size_t n)
{
    int32_t number = -1;

    if (e->type != TYPE_RECORD)
        return;
    for (size_t i = 0; i < n; i++) {
        const struct shape *shape = shape_of(b, values[i]);

        if (values[i]->kind == BX_CONST && values[i]->konst.null)
            continue;
        if (shape == NULL || shape->partition == 0 || (number >= 0 && number != values[i]->typmod))
            return;
        number = values[i]->typmod;
    }
    e->typmod = number;
}

enum status shape_of_relation(struct binder *b, const struct object *o, int32_t *out,
                              struct err *err)
{
    size_t n, n_columns;
    struct record_field *fields = row_type_fields(o, b->mem, &n);
    const struct column *c = text_rules_are_dissected() ? declared_columns(b->opts, o, &n_columns)
                                                        : object_columns(o, &n_columns);

    for (size_t i = 0; i < n; c++) {
        if (!c->hidden)
            fields[i++].decl = decl_of_column(c);
    }
    return shape_add(b, fields, n, out, err);
}

const struct shape *shape_at(struct binder *b, int32_t number)
{
    const struct bind_shared *all = binder_shared(b);

    return number >= 0 && (size_t)number < all->n_shapes ? all->shapes[number] : NULL;
}

int32_t shape_number(struct binder *b, enum sql_type type, int32_t typmod)
{
    const struct record_field *fields;
    const struct object *o;
    int32_t number;
    size_t n;

    if (!type_is_record(type) || type_user_id(type) == 0)
        return type_is_record(type) ? typmod : -1;
    o = catalog_object_by_id(b->opts->catalog, type_user_id(type));
    if (o == NULL)
        return -1;
    fields = row_type_fields(o, b->mem, &n);
    return shape_add(b, fields, n, &number, NULL) == ST_OK ? number : -1;
}

const struct shape *shape_of(struct binder *b, const struct bx *e)
{
    return type_is_row(e->type) ? shape_at(b, shape_number(b, e->type, e->typmod)) : NULL;
}

int32_t shape_undeclared(struct binder *b, int32_t number)
{
    const struct shape *shape = shape_at(b, number);
    struct record_field *fields;

    if (shape == NULL)
        return -1;
    fields = ARENA_COPY(b->mem, shape->fields, shape->n, 1);
    for (size_t i = 0; i < shape->n; i++) {
        fields[i].decl = (struct type_decl){0};
        if (type_is_record(fields[i].value.type) && type_user_id(fields[i].value.type) == 0)
            fields[i].typmod = shape_undeclared(b, fields[i].typmod);
    }
    return shape_add(b, fields, shape->n, &number, NULL) == ST_OK ? number : -1;
}

int32_t typmod_of_union(struct binder *b, const struct bx *left, const struct bx *right)
{
    bool are_anonymous =
        left->type == right->type && type_is_record(left->type) && type_user_id(left->type) == 0;

    if (left->typmod == right->typmod)
        return left->typmod;
    if (!are_anonymous || shape_undeclared(b, left->typmod) != shape_undeclared(b, right->typmod))
        return -1;
    binder_shared(b)->has_mixed_rows = true;
    return left->typmod;
}
