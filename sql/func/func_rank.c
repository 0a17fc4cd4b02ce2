#include "sql/func/func_rank.h"

#include <string.h>

#include "sql/func/func_int.h"
#include "sql/types/array.h"
#include "sql/types/cast.h"
#include "sql/types/record.h"

/* Of the other rows. */
struct standing {
    int64_t n_all, n_before, n_equal;
    int64_t n_groups_before; /* equal ones count once */
};

/* *out is negative if the other row comes first. keys: the arguments behind the array. */
static enum status compare(const struct func_env *env, const struct datum *other,
                           const struct datum *keys, struct arena *mem, int *out, struct err *err)
{
    struct record_iter it;
    struct record_field f;
    enum status st = ST_OK;

    record_open(other, &it);
    for (*out = 0; *out == 0 && record_next(&it, mem, &f); keys += RANK_ARGS) {
        const struct datum *own = &keys[RANK_VALUE];

        if (f.value.null || own->null) {
            *out = keys[RANK_NULLS_FIRST].b ? own->null - f.value.null : f.value.null - own->null;
            continue;
        }
        if (f.value.type != own->type)
            TRY(cast_run(cast_find(f.value.type, own->type, CAST_IMPLICIT), env, &f.value, mem,
                         &f.value, err));
        *out = keys[RANK_DESC].b ? datum_cmp(own, &f.value) : datum_cmp(&f.value, own);
    }
out:
    return st;
}

static enum status stand(const struct func_env *env, const struct datum *args, struct arena *mem,
                         struct standing *out, struct err *err)
{
    struct array_iter others;
    struct datum row, last = {0};
    enum status st = ST_OK;

    *out = (struct standing){0};
    if (args[0].null)
        return ST_OK;
    array_open(&args[0], &others);
    out->n_all = (int64_t)others.n;
    for (int c = 0; c <= 0 && array_next(&others, mem, &row); last = row) {
        TRY(compare(env, &row, args + 1, mem, &c, err));
        out->n_groups_before += c < 0 && (out->n_before == 0 || datum_cmp(&row, &last) != 0);
        out->n_before += c < 0;
        out->n_equal += c == 0;
    }
out:
    return st;
}

#define RANKING(fname, result)                           \
    static enum status fname(FUNC_ARGS)                  \
    {                                                    \
        struct standing s;                               \
        enum status st = stand(env, args, mem, &s, err); \
                                                         \
        (void)n;                                         \
        return st == ST_OK ? result : st;                \
    }
RANKING(rank, func_put_int(TYPE_INT8, s.n_before + 1, out))
RANKING(dense_rank, func_put_int(TYPE_INT8, s.n_groups_before + 1, out))
RANKING(percent_rank, func_put_double(s.n_all == 0 ? 0 : (double)s.n_before / (double)s.n_all, out))
RANKING(cume_dist,
        func_put_double((double)(s.n_before + s.n_equal + 1) / (double)(s.n_all + 1), out))

#define RANK(fn, r)                                                                               \
    {                                                                                             \
        .name = #fn, .n_args = 1, .args = {FUNC_ANY}, .result = r, .lax = true, .variadic = true, \
        .volatility = FUNC_STABLE, .call = fn                                                     \
    }

const struct func *func_rank(const char *name)
{
    static const struct func all[] = {RANK(rank, TYPE_INT8), RANK(dense_rank, TYPE_INT8),
                                      RANK(percent_rank, TYPE_FLOAT8),
                                      RANK(cume_dist, TYPE_FLOAT8)};

    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++)
        if (strcmp(all[i].name, name) == 0)
            return &all[i];
    return NULL;
}
