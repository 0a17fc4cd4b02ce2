#include "sql/func/func_record.h"

#include "sql/func/func_int.h"
#include "sql/types/record.h"

static enum status make_row(FUNC_ARGS)
{
    struct record_field *fields = record_fields(&args[0], mem, &n);

    for (size_t i = 0; i < n; i++) {
        enum sql_type type = fields[i].value.type; /* a literal without a type is a text by now */

        fields[i].value = args[ROW_FIRST_VALUE + i];
        fields[i].value.type = type;
    }
    return record_make(fields, n, env, mem, out, err);
}

static enum status make_row_or_null(FUNC_ARGS)
{
    for (size_t i = ROW_FIRST_VALUE; i < n; i++) {
        if (!args[i].null)
            return make_row(env, args, n, mem, out, err);
    }
    *out = datum_null(TYPE_RECORD);
    return ST_OK;
}

static enum status other_row(struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                   "function return row and query-specified return row do not match");
}

static enum status field(FUNC_ARGS)
{
    struct record_iter it;
    struct record_field f;

    FUNC_UNUSED;
    if (args[0].null) {
        *out = args[3];
        return ST_OK;
    }
    record_open(&args[0], &it);
    while (record_next(&it, mem, &f)) {
        if ((int64_t)it.at == args[1].i + 1 && f.value.type == args[3].type) {
            *out = f.value;
            return ST_OK;
        }
    }
    return other_row(err);
}

enum status record_spread(const struct datum *record, const enum sql_type *types, size_t n,
                          struct arena *mem, struct datum *out, struct err *err)
{
    struct record_iter it;
    struct record_field f;

    if (record->null) {
        for (size_t i = 0; i < n; i++)
            out[i] = datum_null(types[i]);
        return ST_OK;
    }
    record_open(record, &it);
    if (it.n != n)
        return other_row(err);
    for (size_t i = 0; record_next(&it, mem, &f); i++) {
        if (f.value.type != types[i])
            return other_row(err);
        out[i] = f.value;
    }
    return ST_OK;
}

static bool all_fields_are(const struct datum *record, bool null, struct arena *mem)
{
    struct record_iter it;
    struct record_field f;

    if (record->null)
        return null;
    record_open(record, &it);
    while (record_next(&it, mem, &f)) {
        if (f.value.null != null)
            return false;
    }
    return true;
}

static enum status is_null(FUNC_ARGS)
{
    FUNC_UNUSED;
    *out = datum_bool(all_fields_are(&args[0], true, mem));
    return ST_OK;
}

static enum status is_not_null(FUNC_ARGS)
{
    FUNC_UNUSED;
    *out = datum_bool(all_fields_are(&args[0], false, mem));
    return ST_OK;
}

#define OWN(fname, r, fn)                                                         \
    {                                                                             \
        .name = fname, .n_args = 1, .args = {FUNC_ANY}, .result = r, .lax = true, \
        .variadic = true, .call = fn                                              \
    }

const struct func func_row = OWN("row", TYPE_RECORD, make_row);
const struct func func_row_or_null = OWN("row", TYPE_RECORD, make_row_or_null);
const struct func func_field = OWN("field", FUNC_ANY, field);
const struct func func_record_is_null = OWN("IS NULL", TYPE_BOOL, is_null);
const struct func func_record_is_not_null = OWN("IS NOT NULL", TYPE_BOOL, is_not_null);
