#include "sql/func/func_assign.h"

#include "base/check.h"
#include "sql/func/func_array.h"
#include "sql/func/func_hstore.h"
#include "sql/func/func_int.h"
#include "sql/func/func_record.h"
#include "sql/types/record.h"

static const struct func *const setters[] = {&func_set_field, &func_array_set_item,
                                             &func_array_set_slice, &func_jsonb_assign,
                                             &func_hstore_assign};

int func_assign_step_number(const struct func *setter)
{
    size_t i = 0;

    while (i < sizeof setters / sizeof setters[0] && setters[i] != setter)
        i++;
    ASSERT(i < sizeof setters / sizeof setters[0]);
    return (int)i;
}

/* `args` are those of the setter. Replaces the NULL in args[1] with the part's present value. */
static enum status read_part(const struct func *setter, const struct func_env *env,
                             struct datum *args, size_t n, struct arena *mem, struct err *err)
{
    struct datum part = args[1];
    enum status st = ST_OK;

    for (size_t i = 0; i < n; i++) {
        if (i != 1 && args[i].null)
            return ST_OK;
    }
    if (setter == &func_set_field) {
        size_t n_fields;
        const struct record_field *fields = record_fields(&args[0], mem, &n_fields);

        if ((size_t)args[2].i < n_fields) /* the setter reports a row of another shape */
            part = fields[args[2].i].value;
    } else {
        ASSERT(setter == &func_array_set_item); /* no other part has fields */
        args[1] = args[0];
        st = func_array_item.call(env, args + 1, n - 1, mem, &part, err);
    }
    args[1] = part;
    return st;
}

/* It calls itself for each step, and types nest to a bounded depth. */
static enum status assign_steps(const struct func_env *env, const struct datum *steps, size_t n,
                                struct arena *mem, struct datum *io, struct err *err)
{
    const struct func *setter = setters[steps[0].i];
    const size_t n_own = (size_t)steps[1].i, n_used = 2 + n_own;
    struct datum *args = arena_alloc(mem, (1 + n_own) * sizeof *args);
    enum status st = ST_OK;

    args[0] = *io;
    memcpy(args + 1, steps + 2, n_own * sizeof *args);
    if (n_used < n) {
        TRY(read_part(setter, env, args, 1 + n_own, mem, err));
        if (args[1].null)
            args[1] = steps[2];
        TRY(assign_steps(env, steps + n_used, n - n_used, mem, &args[1], err));
    }
    st = setter->call(env, args, 1 + n_own, mem, io, err);
out:
    return st;
}

static enum status assign(FUNC_ARGS)
{
    struct datum whole = args[0];
    enum status st = assign_steps(env, args + 1, n - 1, mem, &whole, err);

    if (st == ST_OK)
        *out = whole;
    return st;
}

const struct func func_assign = {.name = "assign",
                                 .n_args = 1,
                                 .args = {FUNC_ANY},
                                 .result = FUNC_ANY,
                                 .lax = true,
                                 .variadic = true,
                                 .call = assign};
