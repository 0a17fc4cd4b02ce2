#include "sql/func/agg_fold.h"

#include <string.h>

#include "sql/func/agg_int.h"
#include "sql/func/func_int.h"
#include "sql/types/numeric.h"
#include "sql/types/type_ops.h"

/* Extremes keep one value. Only a longer one than any before takes new memory, twice what it needs,
 * so that the use of the arena stays bounded. */
static void keep_value(struct value_state *s, const struct datum *d, struct arena *mem)
{
    enum datum_form form = type_ops(d->type)->form;
    bool number = form == FORM_NUMERIC;
    size_t size;

    s->value = *d;
    s->any = true;
    if (!number && form != FORM_BYTES)
        return;
    size = number ? numeric_size(d->n) : d->s.len;
    if (s->cap < size || s->room == NULL) {
        s->cap = 2 * size;
        s->room = arena_alloc(mem, s->cap);
    }
    if (size > 0)
        memcpy(s->room, number ? (const void *)d->n : d->s.ptr, size);
    if (number)
        s->value.n = s->room;
    else
        s->value.s = bytes_of(s->room, size);
}

/* Of equal values that look different, 1.0 and 1.00, the last one counts; of char(n) the first. */
static bool replaces(const struct value_state *s, const struct datum *d, int sign)
{
    int c = s->any ? datum_cmp(d, &s->value) * sign : 1;

    return c > 0 || (c == 0 && d->type != TYPE_BPCHAR);
}

enum status min_step(AGG_STEP)
{
    struct value_state *s = state;

    STEP_UNUSED;
    if (replaces(s, &args[0], -1))
        keep_value(s, &args[0], mem);
    return ST_OK;
}

enum status max_step(AGG_STEP)
{
    struct value_state *s = state;

    STEP_UNUSED;
    if (replaces(s, &args[0], 1))
        keep_value(s, &args[0], mem);
    return ST_OK;
}

/* A copy: the state may go on. The type of NULL comes from agg_final(). */
enum status value_final(AGG_FINAL)
{
    const struct value_state *s = state;

    FINAL_UNUSED;
    *out = s->any ? datum_copy(&s->value, mem) : datum_null(TYPE_UNKNOWN);
    return ST_OK;
}

enum status and_step(AGG_STEP)
{
    struct value_state *s = state;

    STEP_UNUSED;
    s->value = datum_bool(args[0].b && (!s->any || s->value.b));
    s->any = true;
    return ST_OK;
}

enum status or_step(AGG_STEP)
{
    struct value_state *s = state;

    STEP_UNUSED;
    s->value = datum_bool(args[0].b || (s->any && s->value.b));
    s->any = true;
    return ST_OK;
}

/* bit_and and its like, of integers and of bit strings. */
static enum status bits_step(struct value_state *s, const struct datum *v, char op,
                             struct arena *mem, struct err *err)
{
    struct datum both = s->value;
    enum status st = ST_OK;

    if (!s->any) {
        keep_value(s, v, mem);
        return ST_OK;
    }
    if (v->type == TYPE_BIT)
        st = func_combine_bits(s->value.s, v->s, op, mem, &both, err);
    else
        both.i = op == '&' ? both.i & v->i : op == '|' ? both.i | v->i : both.i ^ v->i;
    if (st == ST_OK)
        keep_value(s, &both, mem);
    return st;
}

enum status bit_and_step(AGG_STEP)
{
    STEP_UNUSED;
    return bits_step(state, &args[0], '&', mem, err);
}

enum status bit_or_step(AGG_STEP)
{
    STEP_UNUSED;
    return bits_step(state, &args[0], '|', mem, err);
}

enum status bit_xor_step(AGG_STEP)
{
    STEP_UNUSED;
    return bits_step(state, &args[0], '#', mem, err);
}

enum status bool_final(AGG_FINAL)
{
    const struct value_state *s = state;

    FINAL_UNUSED;
    *out = s->any ? s->value : datum_null(TYPE_BOOL);
    return ST_OK;
}

bool agg_is_fold(const struct agg *a)
{
    return a->final == value_final || a->final == bool_final;
}

enum status agg_fold(const struct agg *a, const struct datum *earlier, const struct datum *later,
                     struct arena *mem, struct datum *out, struct err *err)
{
    struct value_state state = {0};
    enum status st = ST_OK;

    TRY(agg_step(a, NULL, &state, earlier, mem, err));
    TRY(agg_step(a, NULL, &state, later, mem, err));
    TRY(agg_final(a, NULL, &state, mem, out, err));
out:
    return st;
}

/* Of equal values the later one is kept, except for char(n): see replaces(). */
bool agg_fold_kept(const struct datum *result, const struct datum *later)
{
    if (result->null || later->null)
        return result->null && later->null;
    return result->type == TYPE_BPCHAR ? bytes_eq(result->s, later->s)
                                       : datum_cmp(result, later) == 0;
}
