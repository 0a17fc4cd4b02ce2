#include "sql/func/func_record.h"

#include "sql/func/func_int.h"
#include "sql/types/composite.h"
#include "sql/types/record_origin.h"

static enum status make_row(FUNC_ARGS)
{
    struct record_field *fields = record_fields(&args[0], mem, &n);
    enum status st;

    for (size_t i = 0; i < n; i++) {
        enum sql_type type = fields[i].value.type; /* a literal without a type is a text by now */

        fields[i].value = args[ROW_FIRST_VALUE + i];
        fields[i].value.type = type;
    }
    st = composite_make(args[0].type, fields, n, env, mem, out, err);
    if (st == ST_OK && record_is_reordered(&args[0]))
        record_mark_reordered(out, mem);
    return st;
}

static enum status make_row_or_null(FUNC_ARGS)
{
    for (size_t i = ROW_FIRST_VALUE; i < n; i++) {
        if (!args[i].null)
            return make_row(env, args, n, mem, out, err);
    }
    *out = datum_null(args[0].type);
    return ST_OK;
}

static enum status declare_fields(FUNC_ARGS)
{
    struct record_field *fields, declared;
    struct record_iter it;
    enum status st;

    *out = args[0];
    if (args[0].null)
        return ST_OK;
    fields = record_fields(&args[0], mem, &n);
    record_open(&args[1], &it);
    if (it.n != n) /* the type has changed since the value was made */
        return ST_OK;
    for (size_t i = 0; record_next(&it, mem, &declared); i++)
        fields[i].decl = declared.decl;
    st = composite_make(args[0].type, fields, n, env, mem, out, err);
    if (st == ST_OK && record_is_reordered(&args[1]))
        record_mark_reordered(out, mem);
    return st;
}

static enum status other_row(struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                   "function return row and query-specified return row do not match");
}

static enum status outdated_row(struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                  "the columns of a row type have changed since this row was made");
    return err_hint(err, "Assign the variable again after the schema change.");
}

static enum status lacks_domain(const struct record_field *f, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                  "field \"%.*s\" does not have the domain that the query expects",
                  (int)f->name.len, (const char *)f->name.ptr);
    return err_hint(err, "Give the field the same type in all branches of the UNION.");
}

/* A fifth argument is the domain that the field must have. */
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
    record_skip(&it, (size_t)args[1].i);
    if (record_next(&it, mem, &f) && f.value.type == args[3].type &&
        (!type_is_composite(args[0].type) || bytes_eq(f.name, args[2].s))) {
        *out = f.value;
        return n > 4 && f.decl.domain != args[4].i ? lacks_domain(&f, err) : ST_OK;
    }
    return type_is_composite(args[0].type) ? outdated_row(err) : other_row(err);
}

/* `path`: the numbers of n fields, each inside the one before. A NULL on the way becomes a row of NULLs. */
static enum status replace_field(const struct func_env *env, const struct datum *path, size_t n,
                                 const struct datum *value, struct arena *mem, struct datum *io,
                                 struct err *err)
{
    struct record_field *fields, *f;
    size_t n_fields;
    enum status st = ST_OK;

    if (n == 0) {
        *io = *value;
        return ST_OK;
    }
    if (!type_is_composite(io->type))
        return other_row(err);
    if (io->null)
        TRY(composite_fields(io->type, env, mem, &fields, &n_fields, err));
    else
        fields = record_fields(io, mem, &n_fields);
    if ((size_t)path->i >= n_fields)
        return other_row(err);
    f = &fields[path->i];
    TRY(replace_field(env, path + 1, n - 1, value, mem, &f->value, err));
    TRY(composite_make(io->type, fields, n_fields, env, mem, io, err));
out:
    return st;
}

static enum status set_field(FUNC_ARGS)
{
    struct datum row = args[0];
    enum status st = replace_field(env, args + 2, n - 2, &args[1], mem, &row, err);

    if (st == ST_OK)
        *out = row;
    return st;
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

enum status func_put_row(const struct func_columns *columns, const struct datum *values,
                         const struct func_env *env, struct arena *mem, struct datum *out,
                         struct err *err)
{
    struct record_field fields[FUNC_COLUMNS_MAX];

    for (size_t i = 0; i < columns->n; i++)
        fields[i] = (struct record_field){bytes_str(columns->names[i]), -1, .value = values[i]};
    return record_make(fields, columns->n, env, mem, out, err);
}

/* By their binary forms, in which 1.0 is not 1.00. NULL is equal to NULL, and greater than all else. */
static int image_cmp(const struct datum *a, const struct datum *b)
{
    struct buf x = {0}, y = {0};
    int c;

    if (a->null || b->null)
        return a->null - b->null;
    datum_to_binary(a, &x);
    datum_to_binary(b, &y);
    c = bytes_cmp(buf_bytes(&x), buf_bytes(&y));
    buf_fini(&x);
    buf_fini(&y);
    return c;
}

static enum status compare_images(const struct datum *args, struct arena *mem, int *out,
                                  struct err *err)
{
    struct record_iter left, right;
    struct record_field a, b;

    record_open(&args[0], &left);
    record_open(&args[1], &right);
    *out = 0;
    while (*out == 0 && record_next(&left, mem, &a) && record_next(&right, mem, &b)) {
        if (a.value.type != b.value.type)
            return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                           "cannot compare dissimilar column types %s and %s at record column %zu",
                           type_called(a.value.type).s, type_called(b.value.type).s, left.at);
        *out = image_cmp(&a.value, &b.value);
    }
    if (*out == 0 && left.n != right.n)
        return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                       "cannot compare record types with different numbers of columns");
    return ST_OK;
}

#define IMAGE(fname, test)                                   \
    static enum status fname(FUNC_ARGS)                      \
    {                                                        \
        int c;                                               \
        enum status st = compare_images(args, mem, &c, err); \
                                                             \
        FUNC_UNUSED;                                         \
        return st == ST_OK ? func_put_truth(test, out) : st; \
    }
IMAGE(image_eq, c == 0)
IMAGE(image_ne, c != 0)
IMAGE(image_lt, c < 0)
IMAGE(image_le, c <= 0)
IMAGE(image_gt, c > 0)
IMAGE(image_ge, c >= 0)

#define OPER(sign, fn)                                                                      \
    {                                                                                       \
        .name = sign, .n_args = 2, .args = {TYPE_RECORD, TYPE_RECORD}, .result = TYPE_BOOL, \
        .call = fn                                                                          \
    }

static const struct func opers[] = {OPER("*=", image_eq), OPER("*<>", image_ne),
                                    OPER("*<", image_lt), OPER("*<=", image_le),
                                    OPER("*>", image_gt), OPER("*>=", image_ge)};

const struct func_table oper_record_table = {opers, sizeof opers / sizeof opers[0]};

#define OWN(fname, r, fn)                                                         \
    {                                                                             \
        .name = fname, .n_args = 1, .args = {FUNC_ANY}, .result = r, .lax = true, \
        .variadic = true, .call = fn                                              \
    }

const struct func func_row = OWN("row", TYPE_RECORD, make_row);
const struct func func_row_or_null = OWN("row", TYPE_RECORD, make_row_or_null);
const struct func func_field = OWN("field", FUNC_ANY, field);
const struct func func_set_field = OWN("set_field", FUNC_ANY, set_field);
const struct func func_declare_fields = OWN("declare_fields", FUNC_ANY, declare_fields);
const struct func func_record_is_null = OWN("IS NULL", TYPE_BOOL, is_null);
const struct func func_record_is_not_null = OWN("IS NOT NULL", TYPE_BOOL, is_not_null);
