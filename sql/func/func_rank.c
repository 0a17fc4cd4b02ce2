#include "sql/func/func_rank.h"

#include <string.h>

#include "sql/func/func_int.h"
#include "sql/types/array.h"

/* Of the other rows. */
struct standing {
    int64_t n_all, n_before, n_equal;
    int64_t n_groups_before; /* equal ones count once */
};

static int compare_rows(const struct datum *a, const struct datum *b, const struct datum *args,
                        size_t n_keys)
{
    int c = 0;

    for (size_t i = 0; c == 0 && i < n_keys; i++, args += RANK_ARGS) {
        if (a[i].null || b[i].null)
            c = args[RANK_NULLS_FIRST].b ? b[i].null - a[i].null : a[i].null - b[i].null;
        else
            c = args[RANK_DESC].b ? datum_cmp(&b[i], &a[i]) : datum_cmp(&a[i], &b[i]);
    }
    return c;
}

static struct standing stand(const struct datum *args, size_t n, struct arena *mem)
{
    size_t n_keys = n / RANK_ARGS;
    struct array_iter *others = arena_alloc(mem, n_keys * sizeof *others);
    struct datum *own = arena_alloc(mem, 3 * n_keys * sizeof *own), *row = own + n_keys,
                 *last = row + n_keys;
    struct standing s = {0};

    if (args[RANK_OTHERS].null)
        return s;
    for (size_t i = 0; i < n_keys; i++) {
        own[i] = args[i * RANK_ARGS + RANK_VALUE];
        array_open(&args[i * RANK_ARGS + RANK_OTHERS], &others[i]);
    }
    s.n_all = (int64_t)others[0].n;
    for (int c = 0; c <= 0 && others[0].at < others[0].n;) {
        for (size_t i = 0; i < n_keys; i++)
            (void)array_next(&others[i], mem, &row[i]); /* all are as long */
        c = compare_rows(row, own, args, n_keys);
        s.n_groups_before +=
            c < 0 && (s.n_before == 0 || compare_rows(row, last, args, n_keys) != 0);
        s.n_before += c < 0;
        s.n_equal += c == 0;
        memcpy(last, row, n_keys * sizeof *row);
    }
    return s;
}

static enum status rank(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_int(TYPE_INT8, stand(args, n, mem).n_before + 1, out);
}

static enum status dense_rank(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_int(TYPE_INT8, stand(args, n, mem).n_groups_before + 1, out);
}

static enum status percent_rank(FUNC_ARGS)
{
    struct standing s = stand(args, n, mem);

    FUNC_UNUSED;
    return func_put_double(s.n_all == 0 ? 0 : (double)s.n_before / (double)s.n_all, out);
}

static enum status cume_dist(FUNC_ARGS)
{
    struct standing s = stand(args, n, mem);

    FUNC_UNUSED;
    return func_put_double((double)(s.n_before + s.n_equal + 1) / (double)(s.n_all + 1), out);
}

#define RANK(fn, r)                                                                               \
    {                                                                                             \
        .name = #fn, .n_args = 1, .args = {FUNC_ANY}, .result = r, .lax = true, .variadic = true, \
        .call = fn                                                                                \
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
