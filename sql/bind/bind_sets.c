/*
 * GROUP BY as sets of keys: a plain list is one set, GROUPING SETS, ROLLUP and CUBE are several, and items side by side are all their combinations.
 * GROUPING(a, b) stands for a call that is made once the sets are known: it picks a number by the set of the group.
 */
#include "base/arena_array.h"
#include "base/check.h"
#include "sql/bind/bind_int.h"
#include "sql/bind/collated.h"
#include "sql/expr/expr_match.h"
#include "sql/limits.h"
#include "sql/reject.h"

enum { SETS_MAX = 4096, CUBE_MAX = 12, GROUPING_ARGS_MAX = 31 };

struct sets {
    uint64_t *items;
    size_t n, cap;
};

static enum status add_set(struct binder *b, struct sets *s, uint64_t set, int pos, struct err *err)
{
    if (s->n == SETS_MAX)
        return reject_at(err, pos, SQLSTATE_STATEMENT_TOO_COMPLEX,
                         "too many grouping sets present (maximum 4096)");
    ARENA_RESERVE(b->mem, s->items, s->n, s->cap, 4);
    s->items[s->n++] = set;
    return ST_OK;
}

static bool is_call(const struct expr *e, const char *name)
{
    return e->kind == EXPR_FUNC && e->func.schema == NULL && strcmp(e->func.name, name) == 0;
}

static bool is_several(const struct expr *e)
{
    return is_call(e, EXPR_GROUPING_SETS) || is_call(e, "rollup") || is_call(e, "cube");
}

/* The keys of one item, which are added where they are new. */
static enum status keys_of(struct binder *b, struct block *k, const struct expr *e, uint64_t *io,
                           struct err *err)
{
    struct query *q = k->query;
    struct bx *key;
    size_t i = 0;
    enum status st = ST_OK;

    if (e->bare_row) {
        for (; i < e->list.n; i++)
            TRY(keys_of(b, k, e->list.items[i], io, err));
        return ST_OK;
    }
    TRY(bind_group_key(b, k, e, &key, err));
    while (i < q->n_group_keys && !bx_equal(q->group_keys[i], key))
        i++;
    if (i < q->n_group_keys && !bx_same_collation(q->group_keys[i], key))
        return bind_unsupported(err, e->pos, "grouping by one value under two collations");
    if (i == q->n_group_keys)
        bx_append(b, &q->group_keys, &q->n_group_keys, key);
    *io |= i < SET_KEYS_MAX ? UINT64_C(1) << i : 0;
out:
    return st;
}

static enum status sets_of(struct binder *b, struct block *k, const struct expr *e,
                           struct sets *out, struct err *err);

/* Each of the items may count or not; those of ROLLUP only with all before them. */
static enum status parts_of(struct binder *b, struct block *k, const struct expr *e,
                            struct sets *out, struct err *err)
{
    const struct expr_list *l = &e->func.args;
    bool cube = is_call(e, "cube");
    uint64_t *parts = arena_zalloc(b->mem, (l->n + 1) * sizeof *parts);
    enum status st = ST_OK;

    if (cube && l->n > CUBE_MAX)
        return reject_at(err, e->pos, SQLSTATE_TOO_MANY_COLUMNS, "CUBE is limited to 12 elements");
    for (size_t i = 0; i < l->n; i++)
        TRY(keys_of(b, k, l->items[i], &parts[i], err));
    for (size_t i = cube ? (size_t)1 << l->n : l->n + 1; i-- > 0;) {
        uint64_t set = 0;

        for (size_t p = 0; p < l->n; p++)
            set |= (cube ? i >> (l->n - 1 - p) & 1 : p < i) ? parts[p] : 0;
        TRY(add_set(b, out, set, e->pos, err));
    }
out:
    return st;
}

static enum status sets_of(struct binder *b, struct block *k, const struct expr *e,
                           struct sets *out, struct err *err)
{
    uint64_t set = 0;
    enum status st = ST_OK;

    TRY(limit_stack(err));
    if (is_call(e, EXPR_GROUPING_SETS)) {
        for (size_t i = 0; i < e->func.args.n; i++)
            TRY(sets_of(b, k, e->func.args.items[i], out, err));
        return ST_OK;
    }
    if (is_several(e))
        return parts_of(b, k, e, out, err);
    TRY(keys_of(b, k, e, &set, err));
    TRY(add_set(b, out, set, e->pos, err));
out:
    return st;
}

static enum status combine(struct binder *b, const struct sets *with, struct sets *io, int pos,
                           struct err *err)
{
    struct sets all = {0};
    enum status st = ST_OK;

    for (size_t i = 0; i < io->n; i++)
        for (size_t k = 0; k < with->n; k++)
            TRY(add_set(b, &all, io->items[i] | with->items[k], pos, err));
    *io = all;
out:
    return st;
}

static void drop_equal(struct sets *s)
{
    size_t n = 0;

    for (size_t i = 0; i < s->n; i++) {
        size_t k = 0;

        while (k < n && s->items[k] != s->items[i])
            k++;
        if (k == n)
            s->items[n++] = s->items[i];
    }
    s->n = n;
}

enum status bind_group_by(struct binder *b, struct block *k, const struct select_stmt *s,
                          struct err *err)
{
    struct query *q = k->query;
    struct sets all = {0};
    enum status st = ST_OK;

    if (s->group_by.n == 0)
        return ST_OK;
    q->grouped = true;
    TRY(add_set(b, &all, 0, 0, err));
    for (size_t i = 0; i < s->group_by.n; i++) {
        const struct expr *e = s->group_by.items[i];
        struct sets one = {0};

        TRY(sets_of(b, k, e, &one, err));
        TRY(combine(b, &one, &all, e->pos, err));
    }
    if (s->group_distinct)
        drop_equal(&all);
    if (all.n == 1)
        return ST_OK;
    if (q->n_group_keys > SET_KEYS_MAX)
        return reject_at(err, s->group_by.items[0]->pos, SQLSTATE_STATEMENT_TOO_COMPLEX,
                         "grouping sets have more than 64 expressions");
    q->sets = all.items;
    q->n_sets = all.n;
    q->set_slot = query_slots(q, 1);
out:
    return st;
}

/* GROUPING() */

static enum status not_grouped(const struct func_env *env, const struct datum *args, size_t n,
                               struct arena *mem, struct datum *out, struct err *err)
{
    (void)env;
    (void)args;
    (void)n;
    (void)mem;
    (void)out;
    return err_set(err, ST_REJECT, SQLSTATE_GROUPING_ERROR,
                   "arguments to GROUPING must be grouping expressions of the associated query "
                   "level");
}

/* (number of the set, the value in the first set, in the second ...) */
static enum status pick_value(const struct func_env *env, const struct datum *args, size_t n,
                              struct arena *mem, struct datum *out, struct err *err)
{
    (void)env;
    (void)n;
    (void)mem;
    (void)err;
    *out = args[1 + args[0].i];
    return ST_OK;
}

static const struct func grouping = {.name = "grouping",
                                     .n_args = 1,
                                     .args = {FUNC_ANY},
                                     .result = TYPE_INT4,
                                     .lax = true,
                                     .variadic = true,
                                     .volatility = FUNC_STABLE,
                                     .call = not_grouped};
static const struct func grouping_value = {.name = "grouping",
                                           .n_args = 1,
                                           .args = {TYPE_INT4},
                                           .result = TYPE_INT4,
                                           .variadic = true,
                                           .volatility = FUNC_STABLE,
                                           .call = pick_value};

bool call_is_grouping(const struct expr_func *f)
{
    return f->schema == NULL && f->over == NULL && strcmp(f->name, grouping.name) == 0;
}

bool bx_is_grouping(const struct bx *e)
{
    return e->kind == BX_FUNC && e->func.func == &grouping;
}

enum status bind_grouping_call(struct binder *b, struct block *k, const struct expr *e,
                               struct bx **out, struct err *err)
{
    struct bx *call = bx_new(b, BX_FUNC, TYPE_INT4, e->pos);
    enum status st = ST_OK;

    if (e->func.args.n == 0 || e->func.args.n > GROUPING_ARGS_MAX)
        return reject_at(err, e->pos, SQLSTATE_TOO_MANY_ARGUMENTS,
                         "GROUPING must have fewer than 32 arguments, and one at least");
    call->func.func = &grouping;
    call->func.n = e->func.args.n;
    TRY(bind_items(b, k, &e->func.args, &call->func.args, err));
    *out = call;
out:
    return st;
}

static struct bx *number(struct binder *b, int64_t v, int pos)
{
    struct bx *e = bx_new(b, BX_CONST, TYPE_INT4, pos);

    e->konst = (struct datum){.type = TYPE_INT4, .i = v};
    return e;
}

enum status bind_grouping_value(struct binder *b, const struct query *q, struct bx *io,
                                struct err *err)
{
    size_t n_sets = q->n_sets > 0 ? q->n_sets : 1, n = io->func.n;
    struct bx **args = arena_alloc(b->mem, (n_sets + 1) * sizeof *args);
    size_t *keys = arena_zalloc(b->mem, n * sizeof *keys);

    for (size_t i = 0; i < n; i++) {
        while (keys[i] < q->n_group_keys && !bx_matches(q->group_keys[keys[i]], io->func.args[i]))
            keys[i]++;
        if (keys[i] == q->n_group_keys)
            return reject_at(err, io->func.args[i]->pos, SQLSTATE_GROUPING_ERROR,
                             "arguments to GROUPING must be grouping expressions of the associated "
                             "query level");
    }
    args[0] = q->n_sets > 0 ? bx_var(b, 0, q->set_slot, TYPE_INT4, -1, NULL, NULL)
                            : number(b, 0, io->pos);
    for (size_t s = 0; s < n_sets; s++) {
        int64_t v = 0;

        for (size_t i = 0; i < n; i++)
            v = v << 1 | (q->n_sets > 0 && (q->sets[s] >> keys[i] & 1) == 0);
        args[1 + s] = number(b, v, io->pos);
    }
    io->func.func = &grouping_value;
    io->func.args = args;
    io->func.n = n_sets + 1;
    return ST_OK;
}
