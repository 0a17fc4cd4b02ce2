/* Arithmetic on pg_lsn. */
#include "sql/func/func_int.h"
#include "sql/types/lsn.h"
#include "sql/types/numeric.h"

static const struct numeric *as_number(const struct datum *d, struct arena *mem)
{
    return d->type == TYPE_LSN ? numeric_from_int128(lsn_of(d), mem) : d->n;
}

/* The conversion goes through the signed range, which is all that numeric_to_int() has. */
static enum status to_lsn(const struct numeric *v, struct arena *mem, struct datum *out,
                          struct err *err)
{
    int64_t shifted;
    enum status st;

    if (numeric_is_nan(v))
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "cannot convert NaN to pg_lsn");
    TRY(numeric_round(v, 0, NUMERIC_ROUND, mem, &v, err));
    TRY(numeric_add(v, numeric_from_int128(INT64_MIN, mem), mem, &v, err));
    if (numeric_to_int(v, "pg_lsn", INT64_MIN, INT64_MAX, &shifted, NULL) != ST_OK)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "pg_lsn out of range");
    *out = datum_lsn((uint64_t)shifted - (uint64_t)INT64_MIN);
out:
    return st;
}

static enum status from_number(FUNC_ARGS)
{
    FUNC_UNUSED;
    return to_lsn(args[0].n, mem, out, err);
}

static enum status from_text(FUNC_ARGS)
{
    FUNC_UNUSED;
    return datum_from_text(TYPE_LSN, args[0].s, mem, out, err);
}

static enum status plus(FUNC_ARGS)
{
    const struct numeric *sum;
    enum status st =
        numeric_add(as_number(&args[0], mem), as_number(&args[1], mem), mem, &sum, err);

    FUNC_UNUSED;
    return st == ST_OK ? to_lsn(sum, mem, out, err) : st;
}

static enum status minus(FUNC_ARGS)
{
    const struct numeric *rest;
    enum status st = numeric_sub(as_number(&args[0], mem), args[1].n, mem, &rest, err);

    FUNC_UNUSED;
    return st == ST_OK ? to_lsn(rest, mem, out, err) : st;
}

static enum status difference(FUNC_ARGS)
{
    __int128 by = (__int128)lsn_of(&args[0]) - lsn_of(&args[1]);

    FUNC_UNUSED;
    *out = (struct datum){.type = TYPE_NUMERIC, .n = numeric_from_int128(by, mem)};
    return ST_OK;
}

static const struct func functions[] = {
    {.name = "pg_lsn",
     .n_args = 1,
     .args = {TYPE_NUMERIC},
     .result = TYPE_LSN,
     .call = from_number},
    {.name = "pg_lsn", .n_args = 1, .args = {TYPE_TEXT}, .result = TYPE_LSN, .call = from_text},
    FUNC_BINARY("pg_wal_lsn_diff", LSN, LSN, NUMERIC, difference),
};

static const struct func operators[] = {
    FUNC_BINARY("-", LSN, LSN, NUMERIC, difference),
    FUNC_BINARY("-", LSN, NUMERIC, LSN, minus),
    FUNC_BINARY("+", LSN, NUMERIC, LSN, plus),
    FUNC_BINARY("+", NUMERIC, LSN, LSN, plus),
};

const struct func_table func_lsn_table = {functions, sizeof functions / sizeof functions[0]};
const struct func_table oper_lsn_table = {operators, sizeof operators / sizeof operators[0]};
