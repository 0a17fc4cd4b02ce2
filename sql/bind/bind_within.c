/* WITHIN GROUP: the types of an ordered-set aggregate's direct arguments, of its order, and of its result. */
#include "sql/bind/bind_int.h"
#include "sql/func/agg_within.h"
#include "sql/reject.h"

static enum status no_such_call(const struct bx_agg *a, struct err *err)
{
    return reject_at(err, a->ast->pos, SQLSTATE_UNDEFINED_FUNCTION,
                     "function %s does not exist for these direct arguments and ordering columns",
                     a->agg->name);
}

static bool converts(const struct bx *e, enum sql_type to)
{
    return e->type == to || e->type == TYPE_UNKNOWN ||
           cast_find(e->type, to, CAST_IMPLICIT) != NULL;
}

static enum status convert(struct binder *b, const struct bx_agg *a, struct bx **io,
                           enum sql_type to, struct err *err)
{
    return converts(*io, to) ? coerce(b, *io, to, CAST_IMPLICIT, io, err) : no_such_call(a, err);
}

/* One fraction gives one value, an array of them an array. */
static enum status bind_percentile(struct binder *b, struct bx_agg *a, enum sql_type *out_type,
                                   struct err *err)
{
    struct bx **key = &a->order[0].key;
    bool many = type_is_array(a->args[0]->type);
    enum status st = ST_OK;

    TRY(convert(b, a, &a->args[0], many ? TYPE_ARRAY_OF(FLOAT8) : TYPE_FLOAT8, err));
    if (agg_within_kind(a->agg) == WITHIN_PERCENTILE_CONT)
        TRY(convert(b, a, key, converts(*key, TYPE_FLOAT8) ? TYPE_FLOAT8 : TYPE_INTERVAL, err));
    *out_type = many ? type_array_of((*key)->type) : (*key)->type;
    if (many && type_is_array((*key)->type))
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                       "could not find array type for data type %s", type_called((*key)->type).s);
out:
    return st;
}

/* Each direct argument is compared with a key of the order. */
static enum status bind_rank(struct binder *b, struct bx_agg *a, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < a->n_args; i++) {
        struct bx **key = &a->order[i].key, **own = &a->args[i];
        enum sql_type type;

        TRY(type_common((enum sql_type[]){(*key)->type, (*own)->type}, 2, "WITHIN GROUP",
                        a->ast->func.args.items[i]->pos, &type, err));
        TRY(coerce(b, *key, type, CAST_IMPLICIT, key, err));
        TRY(coerce(b, *own, type, CAST_IMPLICIT, own, err));
        TRY(check_records_compare(b, *key, *own, err));
    }
out:
    return st;
}

enum status bind_within_call(struct binder *b, struct bx_agg *a, enum sql_type *out_type,
                             struct err *err)
{
    const struct expr_func *f = &a->ast->func;
    enum status st = ST_OK;

    a->agg = agg_within(f->name);
    if (a->agg == NULL || f->star || f->distinct ||
        (f->schema != NULL && strcmp(f->schema, "pg_catalog") != 0))
        return bind_unsupported(err, a->ast->pos, "this form of aggregate call");
    for (size_t i = 0; i < a->n_order; i++)
        TRY(settle_unknown(b, a->order[i].key, &a->order[i].key, err));
    if (a->agg->lax) {
        *out_type = a->agg->result;
        return a->n_args == a->n_order ? bind_rank(b, a, err) : no_such_call(a, err);
    }
    if (a->n_order != 1 || a->n_args != (agg_within_kind(a->agg) == WITHIN_MODE ? 0 : 1))
        return no_such_call(a, err);
    *out_type = a->order[0].key->type;
    if (a->n_args > 0)
        st = bind_percentile(b, a, out_type, err);
out:
    return st;
}
