/* Arrays: ARRAY[...], subscripts, and operators with ANY and ALL over an array. */
#include "base/check.h"
#include "sql/bind/bind_int.h"
#include "sql/bind/collated.h"
#include "sql/func/func_array.h"
#include "sql/func/func_hstore.h"
#include "sql/reject.h"
#include "sql/types/array.h"

enum { SUBSCRIPTS_MAX = ARRAY_DIMS_MAX };

static enum status call_array_func(struct binder *b, const struct func *f, enum sql_type result,
                                   struct bx **args, size_t n, int pos, struct bx **out,
                                   struct err *err)
{
    struct bx *e = bx_new(b, BX_FUNC, result, pos);

    e->func.func = f;
    e->func.args = args;
    e->func.n = n;
    return bx_fold(b, e, out, err);
}

/* The items' common type, or what a cast around the array wants them to be: `want` is that array's type, or UNKNOWN. */
static enum status array_items_type(struct binder *b, struct bx **items, size_t n, bool nested,
                                    enum sql_type want, int pos, enum sql_type *out,
                                    struct err *err)
{
    enum status st = ST_OK;

    if (want == TYPE_UNKNOWN)
        return coerce_common(b, items, n, "ARRAY", pos, out, err);
    *out = nested ? want : type_item_of(want);
    for (size_t i = 0; i < n; i++)
        TRY(coerce(b, items[i], *out, CAST_EXPLICIT, &items[i], err));
out:
    return st;
}

enum status bind_array(struct binder *b, struct block *k, const struct expr *e, enum sql_type want,
                       struct bx **out, struct err *err)
{
    size_t n = e->list.n;
    struct bx **items = arena_alloc(b->mem, (n + 1) * sizeof *items);
    enum sql_type type;
    bool nested = false;
    enum status st = ST_OK;

    for (size_t i = 0; i < n; i++) {
        const struct expr *item = e->list.items[i];

        if (item->kind == EXPR_ARRAY)
            TRY(bind_array(b, k, item, want, &items[i], err));
        else
            TRY(bind_expr(b, k, item, &items[i], err));
        nested |= type_is_array(items[i]->type);
    }
    if (n == 0 && want == TYPE_UNKNOWN) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INDETERMINATE_DATATYPE,
                      "cannot determine type of empty array");
        if (err != NULL)
            (void)err_hint(err, "Explicitly cast to the desired type, for example "
                                "ARRAY[]::integer[].");
        return err_position(err, e->pos);
    }
    if (n == 0) {
        *out = bx_new(b, BX_CONST, want, e->pos);
        (*out)->konst = array_empty(want);
        return ST_OK;
    }
    TRY(array_items_type(b, items, n, nested, want, e->pos, &type, err));
    TRY(call_array_func(b, &func_array_of, type_array_of(type), items, n, e->pos, out, err));
out:
    return st;
}

static enum status bind_bound(struct binder *b, struct block *k, const struct expr *e,
                              int64_t otherwise, struct bx **out, struct err *err)
{
    enum status st = ST_OK;

    if (e == NULL) {
        *out = bx_new(b, BX_CONST, TYPE_INT4, 0);
        (*out)->konst = (struct datum){.type = TYPE_INT4, .i = otherwise};
        return ST_OK;
    }
    TRY(bind_expr(b, k, e, out, err));
    if ((*out)->type != TYPE_UNKNOWN && cast_find((*out)->type, TYPE_INT4, CAST_ASSIGNMENT) == NULL)
        return reject_at(err, e->pos, SQLSTATE_DATATYPE_MISMATCH,
                         "array subscript must have type integer");
    TRY(coerce(b, *out, TYPE_INT4, CAST_ASSIGNMENT, out, err));
out:
    return st;
}

/* An item of a path: a text, or an integer as one. */
static enum status bind_json_key(struct binder *b, struct block *k, const struct expr *subscript,
                                 struct bx **out, bool *out_integer, struct err *err)
{
    const struct expr *e = subscript->subscript.low;
    enum status st = ST_OK;

    if (subscript->subscript.slice)
        return reject_at(err, subscript->pos, SQLSTATE_DATATYPE_MISMATCH,
                         "jsonb subscript does not support slices");
    TRY(bind_expr(b, k, e, out, err));
    *out_integer = (*out)->type == TYPE_INT2 || (*out)->type == TYPE_INT4;
    if (*out_integer)
        return coerce(b, *out, TYPE_TEXT, CAST_EXPLICIT, out, err);
    if (coerce(b, *out, TYPE_TEXT, CAST_IMPLICIT, out, NULL) == ST_OK)
        return ST_OK;
    st = reject_at(err, e->pos, SQLSTATE_DATATYPE_MISMATCH, "subscript type %s is not supported",
                   type_called((*out)->type).s);
out:
    return st;
}

/* j['a'][0] is jsonb_extract_path(j, 'a', '0'): what a subscript means depends on the value that it meets, not on its type. */
static enum status bind_json_subscripts(struct binder *b, struct block *k, struct bx *json,
                                        const struct expr *const *subscripts, size_t n,
                                        struct bx **out, struct err *err)
{
    struct bx **args = arena_alloc(b->mem, (n + 1) * sizeof *args);
    const struct func *extract;
    bool integer;
    enum status st = ST_OK;

    for (size_t i = 0; i < n; i++)
        TRY(bind_json_key(b, k, subscripts[i], &args[i + 1], &integer, err));
    args[0] = json;
    TRY(func_resolve(NULL, "jsonb_extract_path", (enum sql_type[]){TYPE_JSONB, TYPE_TEXT}, 2, 0,
                     &extract, err));
    TRY(bind_func_call(b, extract, args, n + 1, subscripts[0]->pos, out, err));
out:
    return st;
}

/* a[1][2] is a tree, in which the last subscript is the outermost. */
struct subscripts {
    const struct expr *items[SUBSCRIPTS_MAX];
    size_t n;
    bool slice;            /* one of them is: then all are */
    const struct expr *of; /* a */
};

static enum status collect_subscripts(const struct expr *e, struct subscripts *out, struct err *err)
{
    *out = (struct subscripts){0};
    for (; e->kind == EXPR_SUBSCRIPT && (out->n == 0 || !e->in_parens); e = e->subscript.arg) {
        if (out->n == SUBSCRIPTS_MAX)
            return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                           "number of array dimensions (%d) exceeds the maximum allowed (%d)",
                           SUBSCRIPTS_MAX + 1, SUBSCRIPTS_MAX);
        memmove(out->items + 1, out->items, out->n++ * sizeof *out->items);
        out->items[0] = e;
        out->slice |= e->subscript.slice;
    }
    out->of = e;
    return ST_OK;
}

static enum status no_subscripts(const struct bx *of, int pos, struct err *err)
{
    return reject_at(err, pos, SQLSTATE_DATATYPE_MISMATCH,
                     "cannot subscript type %s because it does not support subscripting",
                     type_called(of->type).s);
}

/* Behind the *io_n arguments that are there. Among slices a[2] is a[1:2]. */
static enum status bind_bounds(struct binder *b, struct block *k, const struct subscripts *s,
                               struct bx **args, size_t *io_n, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < s->n; i++) {
        const struct expr *e = s->items[i];
        bool slice = e->subscript.slice;

        if (s->slice)
            TRY(bind_bound(b, k, slice ? e->subscript.low : NULL, slice ? SLICE_FROM_FIRST : 1,
                           &args[(*io_n)++], err));
        TRY(bind_bound(b, k, slice ? e->subscript.high : e->subscript.low, SLICE_TO_LAST,
                       &args[(*io_n)++], err));
    }
out:
    return st;
}

static enum status bind_hstore_key(struct binder *b, struct block *k, const struct subscripts *s,
                                   struct bx **out, struct err *err)
{
    const struct expr *e = s->items[0];
    enum status st;

    if (s->n > 1 || s->slice)
        return reject_at(err, e->pos, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "hstore allows only one subscript");
    TRY(bind_expr(b, k, e->subscript.low, out, err));
    if (coerce(b, *out, TYPE_TEXT, CAST_ASSIGNMENT, out, NULL) != ST_OK)
        return reject_at(err, e->pos, SQLSTATE_DATATYPE_MISMATCH,
                         "hstore subscript must have type text");
out:
    return st;
}

enum status bind_subscript(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                           struct err *err)
{
    struct bx **args = arena_alloc(b->mem, (2 * SUBSCRIPTS_MAX + 1) * sizeof *args);
    struct subscripts s;
    size_t n = 1;
    enum status st = ST_OK;

    TRY(collect_subscripts(e, &s, err));
    TRY(bind_expr(b, k, s.of, &args[0], err));
    if (args[0]->type == TYPE_JSONB)
        return bind_json_subscripts(b, k, args[0], s.items, s.n, out, err);
    if (args[0]->type == TYPE_HSTORE) {
        TRY(bind_hstore_key(b, k, &s, &args[1], err));
        return bind_operator(b, NULL, "->", args[0], args[1], e->pos, out, err);
    }
    if (args[0]->type == TYPE_NAME && s.n == 1 && !s.slice) {
        TRY(bind_bounds(b, k, &s, args, &n, err));
        return call_array_func(b, &func_name_item, TYPE_CHAR, args, n, e->pos, out, err);
    }
    TRY(coerce(b, args[0], type_array_behind(args[0]->type), CAST_IMPLICIT, &args[0], err));
    if (!type_is_array(args[0]->type))
        return no_subscripts(args[0], s.of->pos, err);
    TRY(bind_bounds(b, k, &s, args, &n, err));
    TRY(call_array_func(b, s.slice ? &func_array_slice : &func_array_item,
                        s.slice ? args[0]->type : type_item_of(args[0]->type), args, n, e->pos, out,
                        err));
    (*out)->typmod = args[0]->typmod;
out:
    return st;
}

/* A NULL starts as an array if the first subscript is an integer, and else as an object. */
static enum status bind_set_json(struct binder *b, struct block *k, const struct expr *part,
                                 struct bx *json, struct bx *value, struct bx **out,
                                 struct err *err)
{
    struct bx **args = arena_alloc(b->mem, (SUBSCRIPTS_MAX + 3) * sizeof *args);
    bool integer[SUBSCRIPTS_MAX] = {false};
    struct subscripts s;
    enum status st = ST_OK;

    TRY(collect_subscripts(part, &s, err));
    for (size_t i = 0; i < s.n; i++)
        TRY(bind_json_key(b, k, s.items[i], &args[i + 3], &integer[i], err));
    args[0] = json;
    args[1] = bx_new(b, BX_CONST, TYPE_JSONB, part->pos);
    args[1]->konst = (struct datum){.type = TYPE_JSONB, .s = bytes_str(integer[0] ? "[]" : "{}")};
    TRY(coerce(b, value, TYPE_JSONB, CAST_ASSIGNMENT, &args[2], err));
    TRY(call_array_func(b, &func_jsonb_assign, TYPE_JSONB, args, s.n + 3, part->pos, out, err));
out:
    return st;
}

enum status bind_set_part(struct binder *b, struct block *k, const struct expr *part,
                          struct bx *array, struct bx *value, const struct column *c,
                          struct bx **out, struct err *err)
{
    struct bx **args = arena_alloc(b->mem, (2 * SUBSCRIPTS_MAX + 2) * sizeof *args);
    struct subscripts s;
    size_t n = 2;
    enum status st = ST_OK;

    if (c->type == TYPE_JSONB)
        return bind_set_json(b, k, part, array, value, out, err);
    if (!type_is_array(c->type) && c->type != TYPE_HSTORE)
        return no_subscripts(array, part->pos, err);
    TRY(collect_subscripts(part, &s, err));
    args[0] = array;
    if (c->type == TYPE_HSTORE) {
        TRY(bind_hstore_key(b, k, &s, &args[1], err));
        TRY(coerce(b, value, TYPE_TEXT, CAST_ASSIGNMENT, &args[2], err));
        return call_array_func(b, &func_hstore_assign, c->type, args, 3, part->pos, out, err);
    }
    if (s.slice)
        TRY(coerce_column(b, value, c, &args[1], err));
    else
        TRY(coerce_typmod(b, value, type_item_of(c->type), c->typmod, CAST_ASSIGNMENT, &args[1],
                          err));
    TRY(bind_bounds(b, k, &s, args, &n, err));
    TRY(call_array_func(b, s.slice ? &func_array_set_slice : &func_array_set_item, c->type, args, n,
                        part->pos, out, err));
out:
    return st;
}

static enum status wrong_any(const char *why, int pos, struct err *err)
{
    return reject_at(err, pos, SQLSTATE_WRONG_OBJECT_TYPE, "op ANY/ALL (array) requires %s", why);
}

/* A parameter that has been used before has its type by now. */
static enum status know_param(struct binder *b, struct bx **io, struct err *err)
{
    return (*io)->kind != BX_PARAM || (*io)->type != TYPE_UNKNOWN
               ? ST_OK
               : coerce(b, *io, b->opts->params->types[(*io)->param], CAST_IMPLICIT, io, err);
}

enum status bind_any_array(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                           struct err *err)
{
    struct bx *x = bx_new(b, BX_ANY, TYPE_BOOL, e->pos), *left, *array;
    const struct func *op;
    enum sql_type item, want[2];
    enum status st = ST_OK;

    TRY(bind_expr(b, k, e->any_array.left, &left, err));
    TRY(bind_expr(b, k, e->any_array.array, &array, err));
    TRY(know_param(b, &left, err));
    TRY(know_param(b, &array, err));
    TRY(coerce(b, array, type_array_behind(array->type), CAST_IMPLICIT, &array, err));
    if (array->type != TYPE_UNKNOWN && !type_is_array(array->type))
        return wrong_any("array on right side", e->pos, err);
    item = array->type == TYPE_UNKNOWN ? TYPE_UNKNOWN : type_item_of(array->type);
    TRY(oper_resolve(NULL, e->any_array.op, left->type, item, e->pos, &op, err));
    if (op->result != TYPE_BOOL)
        return wrong_any("operator to yield boolean", e->pos, err);
    if (op->args[1] >= TYPE_COUNT || type_is_array(op->args[1]))
        return bind_unsupported(err, e->pos, "this operator with an array of arrays");
    TRY(bind_check_row_operands(b, op, (struct bx *[]){left, array}, 2, err));
    oper_sides(op, left->type, item, want);
    TRY(coerce(b, left, want[0], CAST_IMPLICIT, &x->any.arg, err));
    TRY(coerce(b, array, type_array_of(want[1]), CAST_IMPLICIT, &x->any.array, err));
    x->any.op = op;
    x->any.all = e->any_array.all;
    TRY(bx_fold(b, x, out, err));
    bind_ctid_list(b, out);
out:
    return st;
}
