/*
 * A row is in the sample if a hash of its primary key and of a seed is small enough. So a scan that
 * is repeated within a statement gives the same rows, whichever index it uses.
 */
#include "sql/bind/bind_sample.h"

#include <math.h>

#include "base/arena_array.h"
#include "sql/parse/ast_sample.h"
#include "sql/parse/parse.h"
#include "sql/reject.h"
#include "sql/types/cast.h"
#include "sql/types/lookup3.h"

enum { ARG_PERCENT, ARG_SEED, ARG_FIRST_KEY };

static enum status check_percent(const struct datum *percent, struct err *err)
{
    if (percent->null)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLESAMPLE_ARGUMENT,
                       "TABLESAMPLE parameter cannot be null");
    if (isnan(percent->d) || percent->d < 0 || percent->d > 100)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLESAMPLE_ARGUMENT,
                       "sample percentage must be between 0 and 100");
    return ST_OK;
}

static enum status check_seed(const struct datum *seed, struct err *err)
{
    return !seed->null ? ST_OK
                       : err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLESAMPLE_REPEAT,
                                 "TABLESAMPLE REPEATABLE parameter cannot be null");
}

static enum status is_sampled(const struct func_env *env, const struct datum *args, size_t n,
                              struct arena *mem, struct datum *out, struct err *err)
{
    uint64_t hash = 1;

    (void)env, (void)mem;
    if (check_percent(&args[ARG_PERCENT], err) != ST_OK ||
        check_seed(&args[ARG_SEED], err) != ST_OK)
        return ST_REJECT;
    for (size_t i = ARG_SEED; i < n; i++) {
        uint64_t value = args[i].null ? 0 : datum_hash(&args[i]);

        hash = lookup3(bytes_of(&value, sizeof value), hash);
    }
    *out = datum_bool((double)(uint32_t)hash < args[ARG_PERCENT].d / 100 * 0x1p32);
    return ST_OK;
}

static const struct func sample = {.name = "tablesample",
                                   .n_args = ARG_FIRST_KEY + 1,
                                   .args = {TYPE_FLOAT4, TYPE_FLOAT8, FUNC_ANY},
                                   .result = TYPE_BOOL,
                                   .variadic = true,
                                   .lax = true,
                                   .volatility = FUNC_STABLE,
                                   .call = is_sampled};

/* As a subquery, even a volatile argument is evaluated once. NULL stands for a random seed. */
static enum status bind_argument(struct binder *b, struct block *k, struct expr *e,
                                 enum sql_type type, struct bx **out, struct err *err)
{
    struct expr *once = e;
    enum status st = ST_OK;

    if (e == NULL || (e->kind != EXPR_CONST && e->kind != EXPR_PARAM)) {
        TRY(sql_parse_kept_expr("(SELECT random())", b->mem, &once, err));
        if (e != NULL)
            once->subquery.select->targets.items[0].expr = e;
    }
    TRY(bind_expr(b, k, once, out, err));
    if ((*out)->type != TYPE_UNKNOWN && cast_find((*out)->type, type, CAST_ASSIGNMENT) == NULL)
        return reject_at(err, once->pos, SQLSTATE_DATATYPE_MISMATCH,
                         "argument of TABLESAMPLE must be type %s, not type %s",
                         type_called(type).s, type_called((*out)->type).s);
    TRY(coerce(b, *out, type, CAST_ASSIGNMENT, out, err));
out:
    return st;
}

/* The arguments cannot refer to the relations of their own FROM clause. */
static enum status bind_arguments(struct binder *b, struct block *k, const struct table_sample *s,
                                  struct bx **args, struct err *err)
{
    size_t scope_lo = k->scope_lo;
    enum status st;

    k->scope_lo = k->scope.n;
    TRY(bind_argument(b, k, s->args.items[0], TYPE_FLOAT4, &args[ARG_PERCENT], err));
    TRY(bind_argument(b, k, s->seed, TYPE_FLOAT8, &args[ARG_SEED], err));
    if (b->opts->uses == NULL && args[ARG_PERCENT]->kind == BX_CONST)
        TRY(check_percent(&args[ARG_PERCENT]->konst, err));
    if (b->opts->uses == NULL && args[ARG_SEED]->kind == BX_CONST)
        TRY(check_seed(&args[ARG_SEED]->konst, err));
out:
    k->scope_lo = scope_lo;
    return st;
}

static enum status check_clause(const struct from_item *item, const struct rte *r, struct err *err)
{
    const struct table_sample *s = item->table.sample;

    if (r->kind != RTE_TABLE)
        return reject_at(err, item->pos, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "TABLESAMPLE clause can only be applied to tables and materialized views");
    if (strcmp(s->method.name, "system") != 0 && strcmp(s->method.name, "bernoulli") != 0)
        return reject_at(err, s->method.pos, SQLSTATE_UNDEFINED_OBJECT,
                         "tablesample method %s does not exist", s->method.name);
    if (s->args.n != 1)
        return reject_at(err, s->method.pos, SQLSTATE_INVALID_TABLESAMPLE_ARGUMENT,
                         "tablesample method %s requires 1 argument, not %zu", s->method.name,
                         s->args.n);
    return ST_OK;
}

enum status bind_sample(struct binder *b, struct block *k, const struct from_item *item,
                        struct rte *r, struct jtree **io, struct err *err)
{
    struct bx *cond = bx_new(b, BX_FUNC, TYPE_BOOL, item->pos);
    struct jtree *j = arena_zalloc(b->mem, sizeof *j);
    const struct index *key;
    enum status st;

    TRY(check_clause(item, r, err));
    key = &r->table->indexes[0];
    cond->func.func = &sample;
    cond->func.n = ARG_FIRST_KEY;
    cond->func.args = arena_alloc(b->mem, (ARG_FIRST_KEY + key->n_parts) * sizeof *cond->func.args);
    TRY(bind_arguments(b, k, item->table.sample, cond->func.args, err));
    if (b->opts->as_written)
        return ST_OK;
    for (size_t i = 0; i < key->n_parts; i++) {
        uint16_t c = key->parts[i].column;

        r->want[c] = true;
        /* Samples of chosen seeds tell the keys of their rows. */
        if (item->table.sample->seed != NULL && !r->table->columns[c].hidden)
            r->uses[c] |= RIGHT_SELECT;
        cond->func.args[cond->func.n++] =
            bx_var(b, 0, r->slot + c, r->types[c], r->typmods[c], r->alias, r->names[c]);
    }
    *j = (struct jtree){.kind = JTREE_INNER, .parts = ARENA_COPY(b->mem, io, 1, 0), .n_parts = 1};
    bx_append(b, &j->conds, &j->n_conds, cond);
    *io = j;
out:
    return st;
}
