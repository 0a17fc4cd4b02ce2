/* Functions that give rows: series, and the parts of arrays, texts and json. */
#include "sql/func/func_rows.h"

#include <string.h>

#include "sql/func/func_int.h"
#include "sql/func/func_jsonpath.h"
#include "sql/parse/keyword.h"
#include "sql/types/interval.h"
#include "sql/types/numeric.h"
#include "sql/types/timestamp.h"
#include "sql/types/type_ops.h"

/* Series */

static enum status zero_step(struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "step size cannot equal zero");
}

/* s->last is the row, unless it lies beyond the second argument. */
static enum status within_series(const struct rows_state *s, bool down, struct datum *out)
{
    int c = datum_cmp(&s->last, &s->args[1]);

    *out = s->last;
    return (down ? c < 0 : c > 0) ? ST_NOTFOUND : ST_OK;
}

static enum status int_series(ROWS_ARGS)
{
    int64_t step = s->n_args > 2 ? s->args[2].i : 1;

    (void)mem;
    if (step == 0)
        return zero_step(err);
    if (s->n_rows == 0)
        s->last = s->args[0];
    else if (__builtin_add_overflow(s->last.i, step, &s->last.i))
        return ST_NOTFOUND;
    return within_series(s, step < 0, out);
}

static enum status time_series(ROWS_ARGS)
{
    const struct interval *step = &s->args[2].span;
    const struct zone *zone = s->args[0].type == TYPE_TIMESTAMPTZ ? s->env->zone : NULL;
    enum status st = ST_OK;

    (void)mem;
    if (interval_total_us(step) == 0)
        return zero_step(err);
    if (s->n_rows == 0)
        s->last = s->args[0];
    else
        TRY(timestamp_plus(s->last.i, step, zone, &s->last.i, err));
    st = within_series(s, interval_total_us(step) < 0, out);
out:
    return st;
}

/* Each row is computed from the start, so that nothing has to be kept. */
static enum status numeric_series(ROWS_ARGS)
{
    static const char *const names[] = {"start value", "stop value", "step size"};
    const struct numeric *step = s->n_args > 2 ? s->args[2].n : numeric_from_int(1, mem), *way;
    enum status st = ST_OK;

    for (size_t i = 0; i < s->n_args; i++) {
        if (numeric_is_nan(s->args[i].n) || numeric_is_inf(s->args[i].n))
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "%s cannot be %s",
                           names[i], numeric_is_nan(s->args[i].n) ? "NaN" : "infinity");
    }
    if (numeric_sign(step) == 0)
        return zero_step(err);
    s->last = s->args[0];
    if (s->n_rows > 0) {
        TRY(numeric_mul(step, numeric_from_int((int64_t)s->n_rows, mem), mem, &way, err));
        TRY(numeric_add(s->args[0].n, way, mem, &s->last.n, err));
    }
    st = within_series(s, numeric_sign(step) < 0, out);
out:
    return st;
}

/* Arrays and texts */

/* (array, dimension [, backwards]) */
static enum status subscripts(ROWS_ARGS)
{
    const struct array_shape *shape = &s->array.shape;
    int64_t dim = s->args[1].i - 1, i = (int64_t)s->n_rows;

    (void)mem;
    (void)err;
    if (s->n_rows == 0)
        array_open(&s->args[0], &s->array);
    if (dim < 0 || dim >= shape->n_dims || i >= shape->len[dim])
        return ST_NOTFOUND;
    if (s->n_args > 2 && s->args[2].b)
        i = shape->len[dim] - 1 - i;
    return func_put_int(TYPE_INT4, shape->lower[dim] + i, out);
}

enum status rows_next_item(ROWS_ARGS)
{
    (void)err;
    return array_next(&s->array, mem, out) ? ST_OK : ST_NOTFOUND;
}

static enum status unnest(ROWS_ARGS)
{
    if (s->n_rows == 0)
        array_open(&s->args[0], &s->array);
    return rows_next_item(s, mem, out, err);
}

static enum status put_pair(const struct rows_state *s, struct datum first, struct datum second,
                            struct arena *mem, struct datum *out, struct err *err)
{
    return func_put_row(s->func->columns, (struct datum[]){first, second}, s->env, mem, out, err);
}

/* Each item with its number. JDBC asks for the columns of keys by it. */
static enum status expand_array(ROWS_ARGS)
{
    struct datum item, number = {.type = TYPE_INT4, .i = (int64_t)s->n_rows + 1};
    enum status st = unnest(s, mem, &item, err);

    return st == ST_OK ? put_pair(s, item, number, mem, out, err) : st;
}

/* {name=value, name} */
static enum status split_options(ROWS_ARGS)
{
    struct datum name, value = datum_null(TYPE_TEXT);
    enum status st = unnest(s, mem, &name, err);
    const uint8_t *equals;

    if (st != ST_OK)
        return st;
    equals = name.null || name.s.len == 0 ? NULL : memchr(name.s.ptr, '=', name.s.len);
    if (equals != NULL) {
        value = name;
        name.s.len = (size_t)(equals - name.s.ptr);
        value.s = bytes_of(equals + 1, value.s.len - name.s.len - 1);
    }
    name.type = value.type = TYPE_TEXT;
    return put_pair(s, name, value, mem, out, err);
}

/* The items of what the function of this name makes of the same arguments. */
static enum status items_of(const char *name, ROWS_ARGS)
{
    static const enum sql_type texts[] = {TYPE_TEXT, TYPE_TEXT, TYPE_TEXT};
    const struct func *f;
    struct datum array;
    enum status st = ST_OK;

    if (s->n_rows == 0) {
        TRY(func_resolve(NULL, name, texts, s->n_args, 0, &f, err));
        TRY(func_call(f, s->env, s->args, s->n_args, s->keep, &array, err));
        if (array.null)
            return ST_NOTFOUND;
        array_open(&array, &s->array);
    }
    st = rows_next_item(s, mem, out, err);
out:
    return st;
}

static enum status string_to_table(ROWS_ARGS)
{
    return items_of("string_to_array", s, mem, out, err);
}

static enum status regexp_split_to_table(ROWS_ARGS)
{
    return items_of("regexp_split_to_array", s, mem, out, err);
}

/* json */

static enum status next_part(struct rows_state *s, enum json_kind wanted, struct err *err)
{
    enum json_kind kind = s->n_rows > 0 ? wanted : json_kind(s->args[0].s);

    if (kind != wanted)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "cannot call %s on %s",
                       s->func->name,
                       kind == JSON_ARRAY    ? "an array"
                       : kind == JSON_OBJECT ? "an object"
                                             : "a scalar");
    if (s->n_rows == 0)
        s->json = json_items(s->args[0].s);
    return json_next(&s->json) ? ST_OK : ST_NOTFOUND;
}

/* As json or jsonb; or as text, where a string has no quotes and null is NULL. */
static enum status put_part(struct bytes part, enum sql_type type, struct arena *mem,
                            struct datum *out, struct err *err)
{
    *out = (struct datum){.type = type, .s = part};
    if (type != TYPE_TEXT)
        return ST_OK;
    out->null = json_kind(part) == JSON_NULL;
    return json_kind(part) == JSON_STRING ? json_unquote(part, mem, &out->s, err) : ST_OK;
}

static enum status json_elements(ROWS_ARGS)
{
    enum status st = next_part(s, JSON_ARRAY, err);

    return st == ST_OK ? put_part(s->json.value, s->func->result, mem, out, err) : st;
}

static enum status json_keys(ROWS_ARGS)
{
    enum status st = next_part(s, JSON_OBJECT, err);

    return st == ST_OK ? put_part(s->json.key, TYPE_TEXT, mem, out, err) : st;
}

static enum status json_each(ROWS_ARGS)
{
    struct datum key, value;
    enum status st = ST_OK;

    TRY(json_keys(s, mem, &key, err));
    TRY(put_part(s->json.value, s->func->columns->types[1], mem, &value, err));
    TRY(put_pair(s, key, value, mem, out, err));
out:
    return st;
}

/* All that the path finds is found at once. */
static enum status path_query(ROWS_ARGS)
{
    struct datum found;
    enum status st = ST_OK;

    if (s->n_rows == 0) {
        bool zoned = strcmp(s->func->name, "jsonb_path_query_tz") == 0;

        TRY((zoned ? func_jsonpath_query_tz : func_jsonpath_query)(s->env, s->args, s->n_args,
                                                                   s->keep, &found, err));
        s->json = json_items(found.s);
    }
    st = json_next(&s->json) ? put_part(s->json.value, TYPE_JSONB, mem, out, err) : ST_NOTFOUND;
out:
    return st;
}

/* JDBC tells tools by it which names they have to quote. */
static enum status keywords(ROWS_ARGS)
{
    static const char *const classes[][2] = {
        [KEYWORD_UNRESERVED] = {"U", "unreserved"},
        [KEYWORD_COLUMN] = {"C", "unreserved (cannot be function or type name)"},
        [KEYWORD_TYPE_FUNC] = {"T", "reserved (can be function or type name)"},
        [KEYWORD_RESERVED] = {"R", "reserved"}};
    size_t n;
    const struct keyword *k = keyword_table(&n) + s->n_rows;

    if (s->n_rows == n)
        return ST_NOTFOUND;
    return func_put_row(s->func->columns,
                        (struct datum[]){func_text(k->name),
                                         {.type = TYPE_CHAR, .s = bytes_str(classes[k->class][0])},
                                         func_text(classes[k->class][1])},
                        s->env, mem, out, err);
}

static const struct func_columns value = {1, {"value"}, {0}};
static const struct func_columns json_pair = {2, {"key", "value"}, {TYPE_TEXT, TYPE_JSON}};
static const struct func_columns jsonb_pair = {2, {"key", "value"}, {TYPE_TEXT, TYPE_JSONB}};
static const struct func_columns text_pair = {2, {"key", "value"}, {TYPE_TEXT, TYPE_TEXT}};
static const struct func_columns numbered = {2, {"x", "n"}, {FUNC_ELEMENT, TYPE_INT4}};
static const struct func_columns options = {
    2, {"option_name", "option_value"}, {TYPE_TEXT, TYPE_TEXT}};
static const struct func_columns keyword = {
    3, {"word", "catcode", "catdesc"}, {TYPE_TEXT, TYPE_CHAR, TYPE_TEXT}};

#define ROWS(fname, r, cols, fn, ...)                                                            \
    {                                                                                            \
        .name = fname, .n_args = sizeof((enum sql_type[]){__VA_ARGS__}) / sizeof(enum sql_type), \
        .args = {__VA_ARGS__}, .result = r, .columns = cols, .gives_rows = true, .next = fn      \
    }
#define SERIES(t, fn) \
    ROWS("generate_series", t, NULL, fn, t, t), ROWS("generate_series", t, NULL, fn, t, t, t)
#define TIMES(t) ROWS("generate_series", t, NULL, time_series, t, t, TYPE_INTERVAL)
#define JSON(prefix, t, pair)                                                     \
    ROWS(prefix "_array_elements", t, &value, json_elements, t),                  \
        ROWS(prefix "_array_elements_text", TYPE_TEXT, &value, json_elements, t), \
        ROWS(prefix "_each", TYPE_RECORD, &pair, json_each, t),                   \
        ROWS(prefix "_each_text", TYPE_RECORD, &text_pair, json_each, t),         \
        ROWS(prefix "_object_keys", TYPE_TEXT, NULL, json_keys, t)
#define PATH(fname)                                                                       \
    ROWS(fname, TYPE_JSONB, NULL, path_query, TYPE_JSONB, TYPE_JSONPATH),                 \
        ROWS(fname, TYPE_JSONB, NULL, path_query, TYPE_JSONB, TYPE_JSONPATH, TYPE_JSONB), \
        ROWS(fname, TYPE_JSONB, NULL, path_query, TYPE_JSONB, TYPE_JSONPATH, TYPE_JSONB,  \
             TYPE_BOOL)
#define SPLIT(n)                                                                           \
    {                                                                                      \
        .name = "string_to_table", .n_args = n, .args = {TYPE_TEXT, TYPE_TEXT, TYPE_TEXT}, \
        .result = TYPE_TEXT, .gives_rows = true, .lax = true, .next = string_to_table      \
    }

static const struct func table[] = {
    SERIES(TYPE_INT4, int_series),
    SERIES(TYPE_INT8, int_series),
    SERIES(TYPE_NUMERIC, numeric_series),
    TIMES(TYPE_TIMESTAMP),
    TIMES(TYPE_TIMESTAMPTZ),
    ROWS("generate_subscripts", TYPE_INT4, NULL, subscripts, FUNC_ARRAY, TYPE_INT4),
    ROWS("generate_subscripts", TYPE_INT4, NULL, subscripts, FUNC_ARRAY, TYPE_INT4, TYPE_BOOL),
    ROWS("unnest", FUNC_ELEMENT, NULL, unnest, FUNC_ARRAY),
    ROWS("_pg_expandarray", TYPE_RECORD, &numbered, expand_array, FUNC_ARRAY),
    SPLIT(2),
    SPLIT(3),
    ROWS("regexp_split_to_table", TYPE_TEXT, NULL, regexp_split_to_table, TYPE_TEXT, TYPE_TEXT),
    ROWS("regexp_split_to_table", TYPE_TEXT, NULL, regexp_split_to_table, TYPE_TEXT, TYPE_TEXT,
         TYPE_TEXT),
    JSON("json", TYPE_JSON, json_pair),
    JSON("jsonb", TYPE_JSONB, jsonb_pair),
    PATH("jsonb_path_query"),
    PATH("jsonb_path_query_tz"),
    {.name = "pg_get_keywords",
     .result = TYPE_RECORD,
     .columns = &keyword,
     .gives_rows = true,
     .next = keywords},
    ROWS("pg_options_to_table", TYPE_RECORD, &options, split_options, TYPE_ARRAY_OF(TEXT)),
};

const struct func_table func_rows_table = {table, sizeof table / sizeof table[0]};
