/* Rows: (a, b) = (c, d) and the like are spelled out column by column. A row is never a value. */
#include <string.h>

#include "sql/bind/bind_int.h"
#include "sql/bind/split_literal.h"
#include "sql/func/func_record.h"
#include "sql/reject.h"
#include "sql/types/text_rules.h"

bool compares_rows(const struct expr *e)
{
    switch ((int)e->kind) {
    case EXPR_OP:
        return e->op.left != NULL && e->op.left->kind == EXPR_ROW &&
               (e->op.right->kind == EXPR_ROW || (e->op.right->kind == EXPR_SUBQUERY &&
                                                  e->op.right->subquery.sub == SUBQUERY_SCALAR));
    case EXPR_BETWEEN:
        return e->between.arg->kind == EXPR_ROW;
    case EXPR_IN:
        return e->in.arg->kind == EXPR_ROW;
    case EXPR_TEST:
        return e->test.arg->kind == EXPR_ROW && e->test.test == TEST_NULL;
    case EXPR_DISTINCT:
        return e->binary.left->kind == EXPR_ROW && e->binary.right->kind == EXPR_ROW;
    }
    return false;
}

static enum status row_equal(struct binder *b, struct bx **l, struct bx **r, size_t n, int pos,
                             struct bx **out, struct err *err)
{
    struct bx **items = arena_alloc(b->mem, n * sizeof *items);

    for (size_t i = 0; i < n; i++) {
        enum status st = bind_operator(b, NULL, "=", l[i], r[i], pos, &items[i], err);

        if (st != ST_OK)
            return st;
    }
    *out = bx_list(b, BX_AND, items, n, pos);
    return ST_OK;
}

/* a < c OR (a = c AND (b < d OR ...)); the last column takes `op` itself. A long row is taken by halves, or the tree would be as deep
 * as the row is long. */
static enum status row_order(struct binder *b, const char *op, struct bx **l, struct bx **r,
                             size_t n, int pos, struct bx **out, struct err *err)
{
    enum { ONE_BY_ONE_MAX = 16 };
    size_t head = n > ONE_BY_ONE_MAX ? n / 2 : 1;
    char strict[2] = {op[0], 0};
    struct bx *less, *eq, *rest;
    enum status st = ST_OK;

    if (n == 1)
        return bind_operator(b, NULL, op, l[0], r[0], pos, out, err);
    TRY(row_order(b, strict, l, r, head, pos, &less, err));
    TRY(row_equal(b, l, r, head, pos, &eq, err));
    TRY(row_order(b, op, l + head, r + head, n - head, pos, &rest, err));
    rest = bx_list(b, BX_AND, (struct bx *[]){eq, rest}, 2, pos);
    *out = bx_list(b, BX_OR, (struct bx *[]){less, rest}, 2, pos);
out:
    return st;
}

static enum status unequal(int pos, struct err *err)
{
    return reject_at(err, pos, SQLSTATE_SYNTAX_ERROR,
                     "unequal number of entries in row expressions");
}

/* The other side, which has to be a row of n values. */
static enum status bind_as_many(struct binder *b, struct block *k, const struct expr *row, size_t n,
                                int pos, struct bx ***out, struct err *err)
{
    size_t has;

    if (row->kind != EXPR_ROW)
        return unequal(pos, err);
    if (bind_row_items(b, k, row, out, &has, err) != ST_OK)
        return ST_REJECT;
    return has == n ? ST_OK : unequal(pos, err);
}

static enum status bind_row_op(struct binder *b, struct block *k, const struct expr *e,
                               struct bx **out, struct err *err)
{
    const char *op = e->op.name;
    struct bx **ls, **rs;
    size_t n;
    enum status st = ST_OK;

    TRY(bind_row_items(b, k, e->op.left, &ls, &n, err));
    if (e->op.right->kind == EXPR_SUBQUERY)
        TRY(bind_subquery_row(b, k, e->op.right, n, false, &rs, err));
    else
        TRY(bind_as_many(b, k, e->op.right, n, e->pos, &rs, err));
    if (n == 0)
        return reject_at(err, e->pos, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "cannot compare rows of zero length");
    if (strcmp(op, "=") == 0) {
        TRY(row_equal(b, ls, rs, n, e->pos, out, err));
    } else if (strcmp(op, "<>") == 0) {
        TRY(row_equal(b, ls, rs, n, e->pos, out, err));
        *out = bx_not(b, *out, e->pos);
    } else if (strcmp(op, "<") == 0 || strcmp(op, "<=") == 0 || strcmp(op, ">") == 0 ||
               strcmp(op, ">=") == 0) {
        TRY(row_order(b, op, ls, rs, n, e->pos, out, err));
    } else {
        return bind_unsupported(err, e->pos, "this operator on rows");
    }
out:
    return st;
}

static enum status row_within(struct binder *b, struct block *k, const struct expr *e,
                              struct expr *low, struct expr *high, struct bx **out, struct err *err)
{
    struct expr ge = {.kind = EXPR_OP, .pos = e->pos}, le = ge;
    struct bx *both[2];
    enum status st = ST_OK;

    ge.op.name = ">=";
    le.op.name = "<=";
    ge.op.left = le.op.left = e->between.arg;
    ge.op.right = low;
    le.op.right = high;
    TRY(bind_expr(b, k, &ge, &both[0], err));
    TRY(bind_expr(b, k, &le, &both[1], err));
    *out = bx_list(b, BX_AND, both, 2, e->pos);
out:
    return st;
}

static enum status bind_row_between(struct binder *b, struct block *k, const struct expr *e,
                                    struct bx **out, struct err *err)
{
    struct bx *either[2];
    enum status st = ST_OK;

    TRY(row_within(b, k, e, e->between.low, e->between.high, &either[0], err));
    *out = either[0];
    if (e->between.symmetric) {
        TRY(row_within(b, k, e, e->between.high, e->between.low, &either[1], err));
        *out = bx_list(b, BX_OR, either, 2, e->pos);
    }
    if (e->between.negated)
        *out = bx_not(b, *out, e->pos);
out:
    return st;
}

static enum status bind_row_in(struct binder *b, struct block *k, const struct expr *e,
                               struct bx **out, struct err *err)
{
    struct bx **ls, **rs, **ors = arena_alloc(b->mem, (e->in.list.n + 1) * sizeof *ors);
    size_t n;
    enum status st = ST_OK;

    TRY(bind_row_items(b, k, e->in.arg, &ls, &n, err));
    for (size_t i = 0; i < e->in.list.n; i++) {
        const struct expr *r = e->in.list.items[i];

        TRY(bind_as_many(b, k, r, n, r->pos, &rs, err));
        TRY(row_equal(b, ls, rs, n, e->pos, &ors[i], err));
    }
    *out = bx_list(b, BX_OR, ors, e->in.list.n, e->pos);
    if (e->in.negated)
        *out = bx_not(b, *out, e->pos);
out:
    return st;
}

/* (a, b) IS NULL: all are; IS NOT NULL: none is. Of a row with both kinds neither is true. */
static enum status bind_row_test(struct binder *b, struct block *k, const struct expr *e,
                                 struct bx **out, struct err *err)
{
    const struct expr_list *l = &e->test.arg->list;
    struct bx **items = arena_alloc(b->mem, (l->n + 1) * sizeof *items);
    enum status st = ST_OK;

    items[0] = bx_const(b, datum_bool(true), e->pos); /* ROW() is both */
    for (size_t i = 0; i < l->n; i++) {
        struct expr one = *e;
        struct bx *x;

        one.test.arg = l->items[i];
        if (one.test.arg->kind == EXPR_ROW)
            return bind_unsupported(err, one.test.arg->pos, "a row within a row");
        TRY(bind_expr(b, k, &one, &items[i], err));
        x = items[i];
        /* The test does not look into a field that is a row, so that gets a row around it. */
        if (text_rules_are_dissected() && one.test.arg->kind != EXPR_STAR && x->kind == BX_FUNC &&
            x->func.func == (e->test.negated ? &func_record_is_not_null : &func_record_is_null))
            TRY(bx_row(b, x->func.args, NULL, 1, e->pos, &x->func.args[0], err));
    }
    *out = bx_list(b, BX_AND, items, l->n == 0 ? 1 : l->n, e->pos);
out:
    return st;
}

static enum status bind_row_distinct(struct binder *b, struct block *k, const struct expr *e,
                                     struct bx **out, struct err *err)
{
    const struct expr_list *l = &e->binary.left->list, *r = &e->binary.right->list;
    struct bx **items = arena_alloc(b->mem, (l->n + 1) * sizeof *items);
    enum status st = ST_OK;

    if (l->n != r->n)
        return unequal(e->pos, err);
    items[0] = bx_const(b, datum_bool(e->binary.negated), e->pos); /* ROW() is like ROW() */
    for (size_t i = 0; i < l->n; i++) {
        struct expr one = *e;

        one.binary.left = l->items[i];
        one.binary.right = r->items[i];
        TRY(bind_expr(b, k, &one, &items[i], err));
    }
    *out = bx_list(b, e->binary.negated ? BX_AND : BX_OR, items, l->n == 0 ? 1 : l->n, e->pos);
out:
    return st;
}

enum status bind_row(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                     struct err *err)
{
    const struct bind_literal *before = b->opts->uses != NULL ? b->opts->uses->literals : NULL;
    enum status st;

    switch ((int)e->kind) {
    case EXPR_OP:
        return bind_row_op(b, k, e, out, err);
    case EXPR_BETWEEN:
        st = bind_row_between(b, k, e, out, err);
        return st == ST_OK ? split_check_row(b, e->between.arg, before, err) : st;
    case EXPR_IN:
        st = bind_row_in(b, k, e, out, err);
        return st == ST_OK ? split_check_row(b, e->in.arg, before, err) : st;
    case EXPR_TEST:
        return bind_row_test(b, k, e, out, err);
    }
    return bind_row_distinct(b, k, e, out, err);
}
