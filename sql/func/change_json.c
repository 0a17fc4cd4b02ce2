#include "sql/func/change_json.h"

#include "sql/func/func_int.h"
#include "sql/func/func_json.h"
#include "sql/types/array.h"
#include "sql/types/cast.h"
#include "sql/types/json.h"
#include "sql/types/record.h"

/* jsonb writes exponents out, so 1e100000 becomes 100 kB. A value may grow by this many digits, and
 * by a multiple of its size that admits any array of floats. */
enum { GROWTH_ALLOWANCE = 4096, GROWTH_FACTOR = 64, EXPONENT_CAP = 1000000 };

/* Errors of the data, as opposed to those of resources or of a cancel request. */
static bool is_refusal_of_value(const struct err *err)
{
    return strncmp(err->sqlstate, "22", 2) == 0 ||
           strcmp(err->sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED) == 0 ||
           strcmp(err->sqlstate, SQLSTATE_STATEMENT_TOO_COMPLEX) == 0;
}

/* Tells whether the exponents in a JSON text make it too large as jsonb. */
static bool grows_too_much(struct bytes json)
{
    size_t growth = 0, exponent = 0;
    bool in_string = false, in_exponent = false;

    for (size_t i = 0; i < json.len; i++) {
        uint8_t c = json.ptr[i];

        if (in_string) {
            i += c == '\\';
            in_string = c != '"';
        } else if (in_exponent && c >= '0' && c <= '9') {
            exponent = exponent < EXPONENT_CAP ? exponent * 10 + (size_t)(c - '0') : exponent;
        } else if (c != '+' && c != '-') {
            growth += exponent;
            exponent = 0;
            in_exponent = c == 'e' || c == 'E';
            in_string = c == '"';
        }
    }
    return growth + exponent > GROWTH_ALLOWANCE + GROWTH_FACTOR * json.len;
}

void change_json_put(const struct change_json *x, const struct datum *v, size_t depth,
                     struct buf *text)
{
    size_t start = text->len;
    struct bytes json, nested, normal;
    struct err why;
    bool too_large;

    json_put_datum(x->env, v, x->mem, text);
    json = bytes_of(text->ptr + start, text->len - start);
    too_large = json.ptr[0] != '"' && grows_too_much(json);
    if (!x->checks_values && !too_large)
        return;
    json = arena_copy(x->mem, json);
    nested = bytes_str(arena_printf(x->mem, "%.*s%.*s%.*s", (int)depth, "[[[", (int)json.len,
                                    (const char *)json.ptr, (int)depth, "]]]"));
    if (!too_large && (json_normalize(nested, x->env, x->mem, &normal, &why) == ST_OK ||
                       !is_refusal_of_value(&why)))
        return;
    text->len = start;
    json_put_string(text, json);
}

/* Returns whether another value has the same JSON. That shows no lower bounds, and does not tell
 * the nulls and arrays of a jsonb from those around it. */
static bool is_ambiguous(const struct datum *v, bool is_inner, bool is_item, struct arena *mem)
{
    struct array_iter items;
    struct record_iter fields;
    struct record_field f;
    bool found = false;

    if (v->null)
        return false;
    if (v->type == TYPE_JSONB)
        return is_inner &&
               (json_kind(v->s) == JSON_NULL || (is_item && json_kind(v->s) == JSON_ARRAY));
    if (type_array_behind(v->type) != v->type) /* a vector's lower bound is 0 */
        return true;
    if (type_is_array(v->type)) {
        array_open(v, &items);
        for (int i = 0; i < items.shape.n_dims; i++)
            found |= items.shape.lower[i] != 1;
        while (!found && array_next(&items, mem, &f.value))
            found = is_ambiguous(&f.value, true, true, mem);
    } else if (type_is_row(v->type)) {
        for (record_open(v, &fields); !found && record_next(&fields, mem, &f);)
            found = is_ambiguous(&f.value, true, false, mem);
    }
    return found;
}

void change_json_put_key(const struct change_json *x, const struct datum *v, struct buf *text)
{
    if (is_ambiguous(v, false, false, x->mem))
        json_put_string(text, datum_output(v, x->env, x->mem));
    else
        change_json_put(x, v, 1, text);
}

bool change_json_retries(struct change_json *x, enum status st, const struct err *err)
{
    x->checks_values = st != ST_OK && is_refusal_of_value(err);
    return x->checks_values;
}

/* meridian.to_watch_json() */

static void put_row(const struct change_json *x, const struct datum *row, struct buf *text)
{
    struct record_iter it;
    struct record_field f;

    record_open(row, &it);
    buf_put_u8(text, '{');
    while (record_next(&it, x->mem, &f)) {
        buf_put(text, ",", it.at > 1);
        json_put_string(text, f.name);
        buf_put_u8(text, ':');
        change_json_put(x, &f.value, 1, text);
    }
    buf_put_u8(text, '}');
}

static enum status convert(const struct change_json *x, const struct datum *v, bool is_key,
                           struct datum *out, struct err *err)
{
    struct buf text = {0};

    if (type_is_row(v->type) && !is_key)
        put_row(x, v, &text);
    else
        change_json_put_key(x, v, &text);
    return json_put_made(TYPE_JSONB, x->env, &text, x->mem, out, err);
}

static enum status convert_plainly(const struct func_env *env, const struct datum *v, bool is_key,
                                   struct arena *mem, struct datum *out, struct err *err)
{
    struct func_env plain = *env;
    struct change_json x = {.env = &plain, .mem = mem};
    struct err why;
    enum status st;

    plain.zone = NULL;
    plain.style = NULL;
    plain.catalog = NULL;
    st = convert(&x, v, is_key, out, &why);
    if (change_json_retries(&x, st, &why))
        return convert(&x, v, is_key, out, err);
    if (st != ST_OK && err != NULL)
        *err = why;
    return st;
}

static enum status to_watch_json(FUNC_ARGS)
{
    (void)n;
    return convert_plainly(env, &args[0], false, mem, out, err);
}

static enum status change_key(FUNC_ARGS)
{
    struct datum *parts = arena_alloc(mem, n * sizeof *parts);
    struct buf text = {0};
    enum status st = ST_OK;

    for (size_t i = 1; i < n; i++)
        TRY(convert_plainly(env, &args[i], true, mem, &parts[i], err));
    buf_put_u8(&text, '[');
    for (size_t i = 1; i < n; i++) {
        buf_put(&text, ",", i > 1);
        change_json_put(&(struct change_json){.env = env, .mem = mem}, &parts[i], 1, &text);
    }
    buf_put_u8(&text, ']');
    st = json_put_made(TYPE_JSONB, env, &text, mem, out, err);
out:
    return st;
}

const struct func func_change_key = {.name = CHANGE_KEY_COLUMN,
                                     .n_args = 1,
                                     .args = {FUNC_ANY},
                                     .variadic = true,
                                     .result = TYPE_JSONB,
                                     .volatility = FUNC_STABLE,
                                     .call = change_key};

static const struct func table[] = {{.name = "to_watch_json",
                                     .n_args = 1,
                                     .args = {FUNC_ELEMENT},
                                     .result = TYPE_JSONB,
                                     .volatility = FUNC_STABLE,
                                     .call = to_watch_json}};

const struct func_table change_json_table = {table, sizeof table / sizeof table[0]};
