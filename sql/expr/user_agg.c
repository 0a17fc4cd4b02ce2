#include "sql/expr/user_agg.h"

#include "base/check.h"
#include "sql/limits.h"
#include "sql/types/array.h"

/* The value is kept as array_put() writes it, in room that is reused, so a group's memory
 * follows the size of its state and not the number of its rows. */
struct user_state {
    const struct agg *agg; /* see agg_init() */
    uint8_t *bytes;        /* NULL: the value is still the initial one */
    size_t len, cap;
};

static const struct user_agg *owner(const struct user_state *s)
{
    return (const struct user_agg *)s->agg;
}

static void init(void *state)
{
    *(struct user_state *)state = (struct user_state){0};
}

static struct datum load(const struct user_state *s, struct arena *mem)
{
    struct datum value = owner(s)->initial;
    struct rd r = rd_of(bytes_of(s->bytes, s->len));
    bool good = s->bytes == NULL || array_take(&r, mem, &value);

    ASSERT(good);
    return value;
}

static enum status store(struct user_state *s, struct bytes value, struct arena *mem,
                         struct err *err)
{
    if (value.len > s->cap) {
        if (limit_room(mem, 2 * value.len, err) != ST_OK)
            return ST_REJECT;
        s->cap = 2 * value.len;
        s->bytes = arena_alloc(mem, s->cap);
    }
    memcpy(s->bytes, value.ptr, value.len);
    s->len = value.len;
    return ST_OK;
}

static bool any_null(const struct datum *values, int n)
{
    for (int i = 0; i < n; i++) {
        if (values[i].null)
            return true;
    }
    return false;
}

/* A strict function skips rows with a NULL. Without an initial value it starts from the first
 * row's first argument. */
static enum status step(const struct func_env *env, void *state, const struct datum *args,
                        struct arena *mem, struct err *err)
{
    struct user_state *s = state;
    const struct user_agg *u = owner(s);
    bool strict = !u->step->func.func->lax;
    struct arena_mark mark = arena_mark(mem);
    struct datum params[AGG_ARGS_MAX + 1], next;
    struct eval ev = {.params = params, .env = env, .mem = mem};
    struct buf packed = {0};
    enum status st = ST_OK;

    if (strict && any_null(args, u->agg.n_args))
        return ST_OK;
    params[0] = load(s, mem);
    memcpy(params + 1, args, (size_t)u->agg.n_args * sizeof *args);
    if (strict && s->bytes == NULL && u->initial.null)
        next = args[0];
    else
        TRY(bx_eval_typed(u->step, &ev, &next, err));
    array_put(&packed, &next);
    arena_cut(mem, &mark);
    TRY(store(s, buf_bytes(&packed), mem, err));
out:
    buf_fini(&packed);
    return st;
}

/* A window goes on to change the state, so the result must not point into it. */
static enum status final(const struct func_env *env, const void *state, struct arena *mem,
                         struct datum *out, struct err *err)
{
    const struct user_agg *u = owner(state);
    struct datum value = load(state, mem);
    struct eval ev = {.params = &value, .env = env, .mem = mem};

    value = datum_copy(&value, mem);
    if (u->final != NULL)
        return bx_eval_typed(u->final, &ev, out, err);
    *out = value;
    return ST_OK;
}

void user_agg_init(struct user_agg *u)
{
    u->agg.state_size = sizeof(struct user_state);
    u->agg.lax = u->agg.in_order = true;
    u->agg.init = init;
    u->agg.step = step;
    u->agg.final = final;
}
