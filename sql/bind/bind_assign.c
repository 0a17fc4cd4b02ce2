#include "sql/bind/bind_assign.h"

#include "sql/func/func_assign.h"

struct assignment {
    struct binder *b;
    struct block *k;
    struct column target; /* what the steps so far lead to */
    struct bx **args;     /* of func_assign */
    size_t n_args;
};

/* Returns what is left of the target without its last run of subscripts, or of fields. */
static const struct expr *before_run(const struct expr *part)
{
    const struct expr *e = part;

    while (e->kind == part->kind)
        e = e->kind == EXPR_FIELD ? e->field.arg : e->subscript.arg;
    return e;
}

static enum status bind_run(struct binder *b, struct block *k, struct assigned_part p,
                            struct bx **out, struct err *err)
{
    return p.part->kind == EXPR_FIELD
               ? bind_set_field(b, p.part, p.whole, p.value, p.column, out, err)
               : bind_set_part(b, k, p.part, p.whole, p.value, p.column, out, err);
}

static void add_number(struct assignment *a, size_t number, int pos)
{
    bx_append(a->b, &a->args, &a->n_args,
              bx_const(a->b, (struct datum){.type = TYPE_INT4, .i = (int64_t)number}, pos));
}

/* Moves a->target to the part that a step names. */
static enum status descend(struct assignment *a, const struct expr *step, struct bx *whole,
                           const struct bx *call, struct err *err)
{
    struct bx *field;
    enum status st = ST_OK;

    if (step->kind == EXPR_FIELD) {
        TRY(bx_field(a->b, whole, step->field.name, step->pos, &field, err));
        a->target =
            (struct column){.name = step->field.name, .type = field->type, .typmod = field->typmod};
    } else {
        a->target = (struct column){
            .name = a->target.name, .type = call->func.args[1]->type, .typmod = a->target.typmod};
    }
out:
    return st;
}

/* A step is one field, or a run of subscripts. `value` is NULL for all steps but the last. */
static enum status add_steps(struct assignment *a, const struct expr *part, struct bx *value,
                             struct err *err)
{
    const struct expr *before = part->kind == EXPR_FIELD ? part->field.arg : before_run(part);
    struct expr step = *part, column = {.kind = EXPR_COLUMN};
    struct bx *whole, *given, *call;
    enum status st = ST_OK;

    if (before->kind != EXPR_COLUMN)
        TRY(add_steps(a, before, NULL, err));
    if (step.kind == EXPR_FIELD)
        step.field.arg = &column;
    whole = bx_new(a->b, BX_TESTED, a->target.type, part->pos); /* it keeps the call unfolded */
    given = value != NULL ? value : bx_const(a->b, datum_null(TYPE_UNKNOWN), part->pos);
    TRY(bind_run(a->b, a->k, (struct assigned_part){&a->target, whole, &step, given}, &call, err));
    add_number(a, (size_t)func_assign_step_number(call->func.func), part->pos);
    add_number(a, call->func.n - 1, part->pos);
    for (size_t i = 1; i < call->func.n; i++)
        bx_append(a->b, &a->args, &a->n_args, call->func.args[i]);
    if (value == NULL)
        st = descend(a, &step, whole, call, err);
out:
    return st;
}

enum status bind_assign(struct binder *b, struct block *k, struct assigned_part p, struct bx **out,
                        struct err *err)
{
    struct assignment a = {.b = b, .k = k, .target = *p.column};
    enum status st;

    if (before_run(p.part)->kind == EXPR_COLUMN)
        return bind_run(b, k, p, out, err);
    bx_append(b, &a.args, &a.n_args, p.whole);
    TRY(add_steps(&a, p.part, p.value, err));
    *out = bx_new(b, BX_FUNC, p.column->type, p.part->pos);
    (*out)->func.func = &func_assign;
    (*out)->func.args = a.args;
    (*out)->func.n = a.n_args;
out:
    return st;
}
