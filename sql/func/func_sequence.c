/* nextval and its like. The binder looks up the names that it knows; others are looked up when they are used. */
#include "sql/func/func_int.h"
#include "sql/types/cast.h"

static enum status need_sequences(const struct func_env *env, struct err *err)
{
    return env->sequences != NULL && env->sequences->next != NULL
               ? ST_OK
               : err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "sequences cannot be used here");
}

static enum status next_identity(FUNC_ARGS)
{
    int64_t v;
    enum status st = ST_OK;

    FUNC_UNUSED;
    TRY(need_sequences(env, err));
    TRY(env->sequences->next(env->sequences->next_arg, args[0].i, &v, err));
    st = func_put_int(TYPE_INT8, v, out);
out:
    return st;
}

static enum status nextval(FUNC_ARGS)
{
    enum status st = ST_OK;

    TRY(need_sequences(env, err));
    TRY(env->sequences->check_next(env->sequences->arg, args[0].i, err));
    TRY(next_identity(env, args, n, mem, out, err));
out:
    return st;
}

static enum status nextval_uncached(FUNC_ARGS)
{
    int64_t v;
    enum status st = ST_OK;

    FUNC_UNUSED;
    TRY(need_sequences(env, err));
    TRY(env->sequences->check_next(env->sequences->arg, args[0].i, err));
    TRY(env->sequences->next_uncached(env->sequences->arg, args[0].i, &v, err));
    st = func_put_int(TYPE_INT8, v, out);
out:
    return st;
}

static enum status currval(FUNC_ARGS)
{
    int64_t v;
    enum status st = ST_OK;

    FUNC_UNUSED;
    TRY(need_sequences(env, err));
    TRY(env->sequences->current(env->sequences->arg, args[0].i, &v, err));
    st = func_put_int(TYPE_INT8, v, out);
out:
    return st;
}

static enum status lastval(FUNC_ARGS)
{
    struct datum any = {.type = TYPE_REGCLASS};

    FUNC_UNUSED;
    (void)args;
    return currval(env, &any, 1, mem, out, err);
}

static enum status setval(FUNC_ARGS)
{
    enum status st = ST_OK;

    FUNC_UNUSED;
    TRY(need_sequences(env, err));
    TRY(env->sequences->set(env->sequences->arg, args[0].i, args[1].i, n < 3 || args[2].b, err));
    st = func_put_int(TYPE_INT8, args[1].i, out);
out:
    return st;
}

/* NULL until it has given one. */
static enum status pg_sequence_last_value(FUNC_ARGS)
{
    struct func_claim claim = {
        .on = CLAIM_SEQUENCE, .object.oid = args[0].i, .rights = bytes_str("SELECT, USAGE")};
    struct bytes name;
    int64_t last;
    bool called, may;
    enum status st = ST_OK;

    FUNC_UNUSED;
    TRY(need_sequences(env, err));
    TRY(env->sequences->read(env->sequences->arg, args[0].i, &last, &called, err));
    TRY(env->catalog->may(env->catalog->arg, &claim, &may, err));
    if (!may) {
        name = datum_output(&args[0], env, mem);
        return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                       "permission denied for sequence %.*s", (int)name.len,
                       (const char *)name.ptr);
    }
    *out = called ? (struct datum){.type = TYPE_INT8, .i = last} : datum_null(TYPE_INT8);
out:
    return st;
}

static enum status serial_of(FUNC_ARGS)
{
    struct bytes name;
    enum status st = ST_OK;

    FUNC_UNUSED;
    TRY(need_sequences(env, err));
    st = env->sequences->of_column(env->sequences->arg, args[0].s, args[1].s, mem, &name, err);
    if (st == ST_NOTFOUND) {
        *out = datum_null(TYPE_TEXT);
        return ST_OK;
    }
    if (st == ST_OK)
        st = func_put_text(name, out);
out:
    return st;
}

#define SEQ(fname, n, ...)                                                       \
    {                                                                            \
        .name = #fname, .n_args = n, .args = {__VA_ARGS__}, .result = TYPE_INT8, \
        .volatility = FUNC_VOLATILE, .call = fname                               \
    }

const struct func func_next_identity = {.name = "nextval",
                                        .n_args = 1,
                                        .args = {TYPE_REGCLASS},
                                        .result = TYPE_INT8,
                                        .volatility = FUNC_VOLATILE,
                                        .call = next_identity};

static const struct func uncached = {.name = "nextval",
                                     .n_args = 1,
                                     .args = {TYPE_REGCLASS},
                                     .result = TYPE_INT8,
                                     .volatility = FUNC_VOLATILE,
                                     .call = nextval_uncached};

bool func_is_setval(const struct func *f)
{
    return f->call == setval;
}

const struct func *func_below_setval(const struct func *f)
{
    return f->call == nextval ? &uncached : f;
}

static const struct func table[] = {
    SEQ(nextval, 1, TYPE_REGCLASS),
    SEQ(currval, 1, TYPE_REGCLASS),
    SEQ(pg_sequence_last_value, 1, TYPE_REGCLASS),
    SEQ(setval, 2, TYPE_REGCLASS, TYPE_INT8),
    SEQ(setval, 3, TYPE_REGCLASS, TYPE_INT8, TYPE_BOOL),
    {.name = "lastval",
     .n_args = 0,
     .result = TYPE_INT8,
     .volatility = FUNC_VOLATILE,
     .call = lastval},
    {.name = "pg_get_serial_sequence",
     .n_args = 2,
     .args = {TYPE_TEXT, TYPE_TEXT},
     .result = TYPE_TEXT,
     .volatility = FUNC_STABLE,
     .call = serial_of},
};

const struct func_table func_sequence_table = {table, sizeof table / sizeof table[0]};
