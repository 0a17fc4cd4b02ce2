/*
 * WITHIN GROUP: percentile_disc(p) WITHIN GROUP (ORDER BY x) is percentile_disc(array_agg(x ORDER BY x), p): see func_pick.c. rank(a, b) and its like
 * get such an array of rows: see func_rank.h.
 */
#include "sql/bind/bind_int.h"
#include "sql/func/func_pick.h"
#include "sql/func/func_rank.h"

static bool is_pick(const struct expr_func *f)
{
    return strcmp(f->name, "percentile_disc") == 0 || strcmp(f->name, "percentile_cont") == 0 ||
           strcmp(f->name, "mode") == 0;
}

static struct expr *call_of(struct binder *b, const struct expr *e, const char *name, size_t n_args)
{
    struct expr *call = arena_zalloc(b->mem, sizeof *call);

    *call = (struct expr){.kind = EXPR_FUNC, .pos = e->pos, .depth = e->depth};
    call->func.name = name;
    call->func.builtin = true;
    call->func.args =
        (struct expr_list){arena_alloc(b->mem, n_args * sizeof(struct expr *)), n_args};
    return call;
}

/* What the group's rows give for `value`, in their order. */
static struct expr *values_of(struct binder *b, const struct expr *e, struct expr *value)
{
    struct expr *values = call_of(b, e, "array_agg", 1);

    values->func.args.items[0] = value;
    values->func.order_by = e->func.order_by;
    values->func.filter = e->func.filter;
    return values;
}

static struct expr *row_of_keys(struct binder *b, const struct expr *e)
{
    const struct sort_list *keys = &e->func.order_by;
    struct expr *row = arena_alloc(b->mem, sizeof *row);

    *row = (struct expr){.kind = EXPR_ROW, .pos = e->pos, .depth = e->depth};
    row->list = (struct expr_list){arena_alloc(b->mem, keys->n * sizeof(struct expr *)), keys->n};
    for (size_t i = 0; i < keys->n; i++)
        row->list.items[i] = keys->items[i].expr;
    return row;
}

static enum status bind_pick_of_arrays(struct binder *b, struct block *k, const struct expr *e,
                                       enum sql_type type, struct bx **out, struct err *err)
{
    struct bx *call = bx_new(b, BX_FUNC, type, e->pos), **args;
    enum status st = ST_OK;

    call->func.n = e->func.args.n + 1;
    call->func.func = func_pick_of_arrays(e->func.name, call->func.n);
    if (call->func.func == NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_FUNCTION,
                      "function %s of %s does not exist", e->func.name, type_called(type).s);
        return err_position(err, e->pos);
    }
    call->func.args = args = arena_alloc(b->mem, call->func.n * sizeof *args);
    TRY(bind_expr(b, k, values_of(b, e, row_of_keys(b, e)), &args[0], err));
    for (size_t i = 1; i < call->func.n; i++) {
        TRY(bind_expr(b, k, e->func.args.items[i - 1], &args[i], err));
        TRY(coerce(b, args[i], call->func.func->args[i], CAST_IMPLICIT, &args[i], err));
    }
    *out = call;
out:
    return st;
}

static enum status bind_pick(struct binder *b, struct block *k, const struct expr *e,
                             struct bx **out, struct err *err)
{
    const struct expr_func *f = &e->func;
    struct expr *call = call_of(b, e, f->name, f->args.n + 1);
    struct bx_sort *key;
    enum status st = bind_sorts(b, k, &f->order_by, &key, err);

    if (st != ST_OK)
        return st;
    if (type_is_array(key->key->type))
        return bind_pick_of_arrays(b, k, e, key->key->type, out, err);
    call->func.args.items[0] = values_of(b, e, f->order_by.items[0].expr);
    if (f->args.n > 0)
        memcpy(call->func.args.items + 1, f->args.items, f->args.n * sizeof *f->args.items);
    return bind_func(b, k, call, out, err);
}

/* Fills the RANK_ARGS arguments that are about one key. */
static enum status bind_rank_key(struct binder *b, struct block *k, const struct expr *value,
                                 const struct bx_sort *key, struct bx **args, struct err *err)
{
    enum sql_type type;
    enum status st = ST_OK;

    TRY(bind_expr(b, k, value, &args[RANK_VALUE], err));
    TRY(type_common((enum sql_type[]){key->key->type, args[RANK_VALUE]->type}, 2, "WITHIN GROUP",
                    value->pos, &type, err));
    TRY(coerce(b, args[RANK_VALUE], type, CAST_IMPLICIT, &args[RANK_VALUE], err));
    TRY(check_records_compare(b, key->key, args[RANK_VALUE], err));
    args[RANK_DESC] = bx_const(b, datum_bool(key->desc), 0);
    args[RANK_NULLS_FIRST] = bx_const(b, datum_bool(key->nulls_first), 0);
out:
    return st;
}

static enum status bind_rank(struct binder *b, struct block *k, const struct expr *e,
                             const struct func *func, struct bx **out, struct err *err)
{
    size_t n = e->func.order_by.n;
    struct bx *call = bx_new(b, BX_FUNC, func->result, e->pos);
    struct bx_sort *keys;
    enum status st = ST_OK;

    if (e->func.args.n != n || n > FUNC_USER_ARGS_MAX) {
        (void)err_set(err, ST_REJECT,
                      n > FUNC_USER_ARGS_MAX ? SQLSTATE_TOO_MANY_ARGUMENTS
                                             : SQLSTATE_UNDEFINED_FUNCTION,
                      "function %s takes one argument for each of at most %d ordering columns",
                      func->name, FUNC_USER_ARGS_MAX);
        return err_position(err, e->pos);
    }
    call->func.func = func;
    call->func.n = 1 + n * RANK_ARGS;
    call->func.args = arena_alloc(b->mem, call->func.n * sizeof *call->func.args);
    TRY(bind_expr(b, k, values_of(b, e, row_of_keys(b, e)), &call->func.args[0], err));
    TRY(bind_sorts(b, k, &e->func.order_by, &keys, err));
    for (size_t i = 0; i < n; i++)
        TRY(bind_rank_key(b, k, e->func.args.items[i], &keys[i],
                          call->func.args + 1 + i * RANK_ARGS, err));
    *out = call;
out:
    return st;
}

enum status bind_within_group(struct binder *b, struct block *k, const struct expr *e,
                              struct bx **out, struct err *err)
{
    const struct expr_func *f = &e->func;
    bool plain = !f->star && !f->distinct && !f->variadic &&
                 (f->schema == NULL || strcmp(f->schema, "pg_catalog") == 0);

    if (plain && func_rank(f->name) != NULL)
        return bind_rank(b, k, e, func_rank(f->name), out, err);
    if (plain && is_pick(f) && f->order_by.n == 1)
        return bind_pick(b, k, e, out, err);
    return bind_unsupported(err, e->pos, "this form of aggregate call");
}
