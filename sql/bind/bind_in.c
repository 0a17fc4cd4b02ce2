#include "sql/bind/bind_in.h"

#include "sql/bind/collated.h"
#include "sql/bind/split_literal.h"

/* arg >= low AND arg <= high; negated: arg < low OR arg > high. */
static enum status bind_within(const struct literal_split *arg, const struct expr *e,
                               struct bx *const bounds[2], bool swapped, struct bx **out,
                               struct expr **out_kept, struct err *err)
{
    static const char *const ops[2][2] = {{">=", "<="}, {"<", ">"}};
    struct expr *const written[] = {e->between.low, e->between.high}, *kept[2];
    bool negated = e->between.negated;
    struct bx *parts[2];
    enum status st = ST_OK;

    for (int i = 0; i < 2; i++) {
        struct bx *left = split_operand(arg);

        kept[i] = split_comparison(arg, left, ops[negated][i], written[i ^ swapped]);
        TRY(bind_operator(arg->b, NULL, ops[negated][i], left, bounds[i ^ swapped], e->pos,
                          &parts[i], err));
    }
    *out = bx_list(arg->b, negated ? BX_OR : BX_AND, parts, 2, e->pos);
    *out_kept = split_logic(arg, negated ? EXPR_OR : EXPR_AND, kept, 2);
out:
    return st;
}

enum status bind_between(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                         struct err *err)
{
    struct bx *arg, *bounds[2], *either[2];
    struct literal_split split;
    struct expr *kept[2];
    enum status st = ST_OK;

    TRY(bind_expr(b, k, e->between.arg, &arg, err));
    TRY(bind_expr(b, k, e->between.low, &bounds[0], err));
    TRY(bind_expr(b, k, e->between.high, &bounds[1], err));
    split = split_begin(b, arg);
    TRY(bind_within(&split, e, bounds, false, &either[0], &kept[0], err));
    *out = either[0];
    if (e->between.symmetric) {
        TRY(bind_within(&split, e, bounds, true, &either[1], &kept[1], err));
        *out = bx_list(b, e->between.negated ? BX_AND : BX_OR, either, 2, e->pos);
        kept[0] = split_logic(&split, e->between.negated ? EXPR_AND : EXPR_OR, kept, 2);
    }
    split_end(&split, e, kept[0]);
    if (b->opts->as_written && ((*out)->kind == BX_AND || (*out)->kind == BX_OR)) {
        const struct bx_between whole = {arg, bounds[0], bounds[1], e->between.negated,
                                         e->between.symmetric};

        (*out)->list.between = memcpy(arena_alloc(b->mem, sizeof whole), &whole, sizeof whole);
    }
out:
    return st;
}

static bool free_of_row(void *arg, struct bx **child)
{
    const struct bx *e = *child;

    (void)arg;
    return (e->kind != BX_VAR || e->var.level > 0) &&
           (e->kind != BX_SUBQUERY || !e->subquery->correlated) && bx_each(e, free_of_row, NULL);
}

static bool cast_array(const enum sql_type *types, size_t n, enum sql_type to)
{
    bool cast = false;

    for (size_t i = 0; i < n; i++)
        cast |= types[i] != to && types[i] != TYPE_UNKNOWN;
    return cast && type_is_array(to);
}

/* Returns arg IN (items) over a common type. Returns NULL if there is none, or if arrays would have
 * to be cast to it. */
static struct bx *in_list(struct binder *b, struct bx *arg, struct bx **items, size_t n, int pos)
{
    enum sql_type *types = arena_alloc(b->mem, (n + 1) * sizeof *types), type, want[2];
    struct bx *e = bx_new(b, BX_IN, TYPE_BOOL, pos);
    bool fits;

    types[0] = arg->type;
    for (size_t i = 0; i < n; i++)
        types[i + 1] = items[i]->type;
    if (type_common(types, n + 1, "IN", pos, &type, NULL) != ST_OK ||
        cast_array(types, n + 1, type))
        return NULL;
    if (arg->type == TYPE_UNKNOWN && coerce(b, arg, type, CAST_IMPLICIT, &arg, NULL) != ST_OK)
        return NULL;
    if (oper_resolve(NULL, "=", arg->type, type, pos, &e->in.eq, NULL) != ST_OK)
        return NULL;
    oper_sides(e->in.eq, arg->type, type, want);
    fits = coerce_compared(b, arg, want[0], &e->in.arg, NULL) == ST_OK;
    for (size_t i = 0; i < n && fits; i++)
        fits = coerce(b, items[i], type, CAST_IMPLICIT, &items[i], NULL) == ST_OK &&
               coerce(b, items[i], want[1], CAST_IMPLICIT, &items[i], NULL) == ST_OK;
    e->in.items = items;
    e->in.n = n;
    return fits ? e : NULL;
}

/* As in PostgreSQL, several items that do not depend on the row are compared as one type, which arg
 * shares. Each other item is compared as in `arg = item`, perhaps as another type. */
static enum status make_in(struct binder *b, const struct expr *e, struct bx *arg,
                           struct bx **items, struct bx **out, struct err *err)
{
    const struct literal_split split = split_begin(b, arg);
    const size_t n = e->in.list.n, n_kept = split.is_needed ? n : 0;
    const bool negated = e->in.negated;
    const int pos = e->pos;
    struct expr **written = arena_alloc(b->mem, (n_kept + 1) * sizeof *written);
    struct expr **kept = arena_alloc(b->mem, (n_kept + 1) * sizeof *kept);
    struct bx *left = split_operand(&split);
    struct bx **listed = arena_alloc(b->mem, (n + 1) * sizeof *listed), *list = NULL;
    struct bx **ors = arena_alloc(b->mem, (n + 1) * sizeof *ors);
    size_t n_listed = 0, n_ors = 0;
    bool one_type = true;
    enum status st = ST_OK;

    TRY(bind_check_fields(b, FOR_EQUALITY, arg, err));
    for (size_t i = 0; i < n; i++)
        one_type &= items[i]->type == arg->type || items[i]->type == TYPE_UNKNOWN;
    for (size_t i = 0; i < n; i++) {
        if (!one_type && !free_of_row(NULL, &items[i]))
            continue;
        if (split.is_needed)
            written[n_listed] = e->in.list.items[i];
        listed[n_listed++] = items[i];
    }
    if (one_type || n_listed > 1)
        list = in_list(b, left, listed, n_listed, pos);
    if (list != NULL) {
        list->in.negated = negated && n_listed == n;
        kept[0] = split_list(&split, left, (struct expr_list){written, n_listed});
        TRY(bx_fold(b, list, &ors[n_ors++], err));
    }
    for (size_t i = 0; i < n; i++) {
        if (list != NULL && (one_type || free_of_row(NULL, &items[i])))
            continue;
        left = split_operand(&split);
        if (split.is_needed)
            kept[n_ors] = split_comparison(&split, left, "=", e->in.list.items[i]);
        TRY(bind_operator(b, NULL, "=", left, items[i], pos, &ors[n_ors++], err));
    }
    kept[0] = split_logic(&split, EXPR_OR, kept, n_ors);
    split_end(&split, e, negated ? split_logic(&split, EXPR_NOT, kept, 1) : kept[0]);
    *out = n_ors == 1 ? ors[0] : bx_list(b, BX_OR, ors, n_ors, pos);
    if (negated && (list == NULL || n_listed < n))
        *out = bx_not(b, *out, pos);
out:
    return st;
}

enum status bind_in(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                    struct err *err)
{
    struct bx *arg, **items;
    enum status st = ST_OK;

    TRY(bind_expr(b, k, e->in.arg, &arg, err));
    TRY(bind_items(b, k, &e->in.list, &items, err));
    for (size_t i = 0; bx_is_address(arg) && i < e->in.list.n; i++) {
        struct bx *address = arg;

        if (items[i]->type == TYPE_UNKNOWN) /* then make_in() compares each item by itself */
            compare_as_addresses(b, "=", &address, &items[i]);
    }
    TRY(make_in(b, e, arg, items, out, err));
    bind_ctid_list(b, out);
out:
    return st;
}
