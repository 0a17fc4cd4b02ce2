/* Executes LOOP, WHILE, FOR and FOREACH. */
#include "sql/limits.h"
#include "sql/plpgsql/interpreter.h"
#include "sql/types/array.h"

/* Runs the body once. *out_again is false if the loop ends. */
static enum status iterate(struct pl_frame *f, const struct pl_stmt *loop, bool *out_again,
                           struct err *err)
{
    enum status st = exec_list(f, &loop->body, err);

    *out_again = f->flow == FLOW_NEXT || (f->flow == FLOW_CONTINUE && f->flow_target == loop);
    if (f->flow != FLOW_RETURN && f->flow_target == loop)
        f->flow = FLOW_NEXT;
    return st == ST_OK && *out_again ? frame_step(f, err) : st;
}

enum status exec_loop(struct pl_frame *f, const struct pl_stmt *s, struct err *err)
{
    bool again = true;
    enum status st = ST_OK;

    while (again) {
        if (s->expr != NULL)
            TRY(frame_test(f, s->expr, &again, err));
        if (again)
            TRY(iterate(f, s, &again, err));
    }
out:
    return st;
}

static enum status eval_bound(struct pl_frame *f, struct pl_sql *sql, const char *what,
                              int64_t *out, struct err *err)
{
    struct datum value;
    enum status st = frame_eval_as(f, sql, TYPE_INT4, &value, err);

    if (st != ST_OK)
        return st;
    if (value.null)
        return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                       "%s of FOR loop cannot be null", what);
    *out = value.i;
    return ST_OK;
}

enum status exec_for_range(struct pl_frame *f, const struct pl_stmt *s, struct err *err)
{
    int64_t i = 0, last = 0, step = 1;
    bool again = true, found = false;
    enum status st = ST_OK;

    TRY(eval_bound(f, s->expr, "lower bound", &i, err));
    TRY(eval_bound(f, s->args.items[0], "upper bound", &last, err));
    if (s->args.items[1] != NULL)
        TRY(eval_bound(f, s->args.items[1], "BY value", &step, err));
    if (step <= 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "BY value of FOR loop must be greater than zero");
    for (; again && (s->reverse ? i >= last : i <= last); i += s->reverse ? -step : step) {
        found = true;
        f->values[s->into.items[0].slot] = (struct datum){.type = TYPE_INT4, .i = i};
        TRY(iterate(f, s, &again, err));
    }
    frame_set_found(f, found);
out:
    return st;
}

/* Rows */

static enum status iterate_rows(struct pl_frame *f, const struct pl_stmt *s,
                                const struct pl_cursor *cursor, struct err *err)
{
    const struct datum *row;
    bool again = true, found = false;
    enum status st = ST_OK;

    while (again && (st = f->host->next(f->host->arg, cursor->portal, &row, err)) == ST_OK) {
        found = true;
        TRY(frame_assign_row(f, &s->into, cursor->columns, row, cursor->n_columns, err));
        TRY(iterate(f, s, &again, err));
    }
    if (st == ST_NOTFOUND)
        st = found ? ST_OK
                   : frame_assign_row(f, &s->into, cursor->columns, NULL, cursor->n_columns, err);
    if (st == ST_OK)
        frame_set_found(f, found);
out:
    return st;
}

enum status exec_for_rows(struct pl_frame *f, const struct pl_stmt *s, struct err *err)
{
    struct arena *mem = run_pool_take(f->host->pool);
    bool unnamed = s->kind == PL_FOR_CURSOR && f->values[s->slot].null;
    struct pl_cursor cursor;
    enum status st = ST_OK;

    if (s->kind == PL_FOR_CURSOR)
        TRY(frame_open_cursor(f, s, mem, &cursor, err));
    else
        TRY(frame_open_query(f, &s->query,
                             &(struct pl_cursor_options){NULL, CURSOR_NO_SCROLL, true}, mem,
                             &cursor, err));
    st = iterate_rows(f, s, &cursor, err);
    f->host->close(f->host->arg, cursor.portal);
    if (unnamed)
        f->values[s->slot].null = true;
out:
    run_pool_give(f->host->pool, mem);
    return st;
}

/* FOREACH */

static enum status check_array(struct pl_frame *f, const struct pl_stmt *s,
                               const struct datum *array, struct array_iter *out, struct err *err)
{
    const struct pl_target *target = &s->into.items[0];
    bool into_array = s->into.n == 1 && type_is_array(f->values[target->slot].type);

    if (array->null)
        return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                       "FOREACH expression must not be null");
    if (!type_is_array(array->type))
        return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                       "FOREACH expression must yield an array, not type %s",
                       type_called(array->type).s);
    array_open(array, out);
    if (s->slice > out->shape.n_dims)
        return err_set(err, ST_REJECT, SQLSTATE_ARRAY_SUBSCRIPT_ERROR,
                       "slice dimension (%d) is out of the valid range 0..%d", s->slice,
                       out->shape.n_dims);
    if (target->field == NULL && into_array != (s->slice > 0))
        return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                       into_array ? "FOREACH loop variable must not be of an array type"
                                  : "FOREACH ... SLICE loop variable must be of an array type");
    return ST_OK;
}

static enum status next_slice(struct pl_frame *f, int n_dims, struct array_iter *it,
                              struct datum *out, struct err *err)
{
    struct array_shape shape = {.n_dims = n_dims};
    struct buf items = {0};
    size_t n = 1;

    for (int i = 0; i < n_dims; i++) {
        shape.len[i] = it->shape.len[it->shape.n_dims - n_dims + i];
        shape.lower[i] = it->shape.lower[it->shape.n_dims - n_dims + i];
        n *= (size_t)shape.len[i];
    }
    for (; n > 0; n--) {
        struct bytes item = array_next_raw(it);

        buf_put(&items, item.ptr, item.len);
    }
    return array_make(type_array_of(it->item), &shape, &items, f->host->env, f->scratch, out, err);
}

/* Several targets take the fields of an element that is a row. */
static enum status assign_element(struct pl_frame *f, const struct pl_stmt *s,
                                  struct type_decl array, struct datum element, struct err *err)
{
    const struct pl_targets *into = &s->into;
    const struct datum *values = NULL;
    size_t n = 0;

    if (into->n == 1)
        return frame_assign(f, into->items[0], element,
                            (struct type_decl){.domain = array.domain_items ? array.domain : 0,
                                               .domain_items = s->slice > 0},
                            err);
    if (!type_is_row(element.type))
        return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                       "cannot assign non-composite value to a row variable");
    if (!element.null)
        values = frame_row_values(f, &element, &n);
    return frame_assign_row(f, into, NULL, values, n, err);
}

enum status exec_foreach(struct pl_frame *f, const struct pl_stmt *s, struct err *err)
{
    struct arena *mem = run_pool_take(f->host->pool);
    struct datum array, element;
    struct type_decl decl;
    struct array_iter it = {0};
    bool again = true;
    enum status st = ST_OK;

    TRY(frame_eval(f, s->expr, &array, err));
    array = datum_copy(&array, mem);
    decl = s->expr->decl;
    TRY(check_array(f, s, &array, &it, err));
    while (again && it.at < it.n) {
        if (s->slice > 0)
            TRY(next_slice(f, s->slice, &it, &element, err));
        else
            (void)array_next(&it, f->scratch, &element); /* there is one */
        TRY(assign_element(f, s, decl, element, err));
        TRY(iterate(f, s, &again, err));
    }
    frame_set_found(f, it.n > 0);
out:
    run_pool_give(f->host->pool, mem);
    return st;
}
