/* The functions and operators of the extension hstore. */
#include "sql/func/func_hstore.h"

#include "sql/func/func_int.h"
#include "sql/func/func_json.h"
#include "sql/func/func_rows.h"
#include "sql/types/cast.h"
#include "sql/types/composite.h"
#include "sql/types/hstore.h"

static struct datum text_of(struct bytes s)
{
    return (struct datum){.type = TYPE_TEXT, .s = s};
}

/* Returns NULL for a missing pair too. */
static struct datum value_of(const struct hstore_pair *pair)
{
    return pair == NULL || pair->is_null ? datum_null(TYPE_TEXT) : text_of(pair->value);
}

/* Making values */

static enum status of_pair(FUNC_ARGS)
{
    struct hstore_pair pair;

    (void)n;
    if (args[0].null) {
        *out = datum_null(TYPE_HSTORE);
        return ST_OK;
    }
    pair = hstore_pair_of(args[0].s, &args[1]);
    return hstore_make((struct hstore){&pair, 1}, env, mem, out, err);
}

static enum status of_array(FUNC_ARGS)
{
    (void)n;
    return cast_to_hstore(env, &args[0], mem, out, err);
}

/* A NULL array of values gives every key the value NULL. */
static enum status of_arrays(FUNC_ARGS)
{
    struct array_iter keys, values = {.n = 0};
    struct datum key, value = datum_null(TYPE_TEXT);
    struct hstore h = {NULL, 0};

    (void)n;
    if (args[0].null) {
        *out = datum_null(TYPE_HSTORE);
        return ST_OK;
    }
    array_open(&args[0], &keys);
    if (!args[1].null)
        array_open(&args[1], &values);
    if (keys.shape.n_dims > 1 || values.shape.n_dims > 1)
        return err_set(err, ST_REJECT, SQLSTATE_ARRAY_SUBSCRIPT_ERROR,
                       "wrong number of array subscripts");
    if (!args[1].null && array_shape_cmp(&keys.shape, &values.shape) != 0)
        return err_set(err, ST_REJECT, SQLSTATE_ARRAY_SUBSCRIPT_ERROR,
                       "arrays must have same bounds");
    h.pairs = arena_alloc(mem, (keys.n + 1) * sizeof *h.pairs);
    while (array_next(&keys, mem, &key) && (args[1].null || array_next(&values, mem, &value))) {
        if (key.null)
            return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                           "null value not allowed for hstore key");
        h.pairs[h.n++] = hstore_pair_of(key.s, &value);
    }
    return hstore_make(h, env, mem, out, err);
}

/* A NULL of a composite type has that type's fields, all NULL. */
static enum status fields_of(const struct datum *row, const struct func_env *env, struct arena *mem,
                             struct record_field **out, size_t *out_n, struct err *err)
{
    if (row->null)
        return composite_fields(row->type, env, mem, out, out_n, err);
    *out = record_fields(row, mem, out_n);
    return ST_OK;
}

static enum status of_record(FUNC_ARGS)
{
    struct record_field *fields = NULL;
    struct hstore h = {NULL, 0};
    enum status st = ST_OK;

    (void)n;
    if (args[0].null && !type_is_composite(args[0].type)) {
        *out = datum_null(TYPE_HSTORE);
        return ST_OK;
    }
    TRY(fields_of(&args[0], env, mem, &fields, &h.n, err));
    h.pairs = arena_alloc(mem, (h.n + 1) * sizeof *h.pairs);
    for (size_t i = 0; i < h.n; i++) {
        const struct datum *v = &fields[i].value;
        struct datum text = v->null ? datum_null(TYPE_TEXT) : text_of(datum_output(v, env, mem));

        h.pairs[i] = hstore_pair_of(fields[i].name, &text);
    }
    st = hstore_make(h, env, mem, out, err);
out:
    return st;
}

static enum status set_field(struct record_field *f, const struct hstore_pair *pair,
                             const struct func_env *env, struct arena *mem, struct err *err)
{
    enum sql_type type = f->value.type;
    enum status st = ST_OK;

    f->value = datum_null(type);
    if (pair->is_null)
        return ST_OK;
    TRY(datum_input_typmod(type, f->typmod, pair->value, env, mem, &f->value, err));
    if (typmod_matters(type, f->typmod))
        TRY(typmod_apply(type, f->typmod, CAST_ASSIGNMENT, mem, &f->value, err));
out:
    return st;
}

/* (row, hstore [, shape]): sets the fields that the keys name. */
static enum status populate(FUNC_ARGS)
{
    struct datum row = n > 2 && args[0].null && !args[1].null ? args[2] : args[0];
    struct record_field *fields = NULL;
    struct hstore h;
    size_t n_fields = 0;
    enum status st = ST_OK;

    row.type = n > 2 ? args[2].type : row.type;
    if (!type_is_row(row.type))
        return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                       "first argument must be a rowtype");
    if (args[1].null || (row.null && !type_is_composite(row.type))) {
        *out = row;
        return ST_OK;
    }
    TRY(fields_of(&row, env, mem, &fields, &n_fields, err));
    h = hstore_of(args[1].s, 0, mem);
    for (size_t i = 0; i < n_fields; i++) {
        const struct hstore_pair *pair = hstore_find(h, fields[i].name);

        if (pair != NULL)
            TRY(set_field(&fields[i], pair, env, mem, err));
    }
    st = composite_make(row.type, fields, n_fields, env, mem, out, err);
out:
    return st;
}

/* Looking keys up */

/* One key needs no array of the pairs. */
static const struct hstore_pair *look_up(const struct datum *args, struct hstore_pair *room)
{
    struct rd r = hstore_open(args[0].s);

    while (hstore_next(&r, room) && room->key.len <= args[1].s.len) {
        if (bytes_eq(room->key, args[1].s))
            return room;
    }
    return NULL;
}

#define LOOK_UP(fn, result)                                    \
    static enum status fn(FUNC_ARGS)                           \
    {                                                          \
        struct hstore_pair room;                               \
        const struct hstore_pair *pair = look_up(args, &room); \
                                                               \
        FUNC_UNUSED;                                           \
        *out = result;                                         \
        return ST_OK;                                          \
    }
LOOK_UP(fetch, value_of(pair))
LOOK_UP(exists, datum_bool(pair != NULL))
LOOK_UP(is_defined, datum_bool(pair != NULL && !pair->is_null))

static enum status fetch_all(FUNC_ARGS)
{
    struct hstore h = hstore_of(args[0].s, 0, mem);
    struct buf items = {0};
    struct array_iter keys;
    struct datum key;

    (void)n;
    array_open(&args[1], &keys);
    while (array_next(&keys, mem, &key)) {
        struct datum value = value_of(key.null ? NULL : hstore_find(h, key.s));

        array_put(&items, &value);
    }
    return array_make(TYPE_ARRAY_OF(TEXT), &keys.shape, &items, env, mem, out, err);
}

static bool has_same_value(const struct hstore_pair *a, const struct hstore_pair *b)
{
    return a->is_null == b->is_null && bytes_eq(a->value, b->value);
}

/* The pairs of an hstore that a key, an array of keys or the pairs of another hstore select. */
struct selection {
    struct hstore h;
    bool *selected;
    size_t n_found, n_missing;
};

static void select_pair(struct selection *s, struct bytes key, const struct hstore_pair *with_value)
{
    const struct hstore_pair *pair = hstore_find(s->h, key);

    if (pair == NULL || (with_value != NULL && !has_same_value(pair, with_value))) {
        s->n_missing++;
        return;
    }
    s->selected[pair - s->h.pairs] = true;
    s->n_found++;
}

static struct selection selection_of(const struct datum *h, const struct datum *by,
                                     struct arena *mem)
{
    struct selection s = {.h = hstore_of(h->s, 0, mem)};
    struct hstore_pair pair;
    struct array_iter keys;
    struct datum key;

    s.selected = arena_zalloc(mem, s.h.n + 1);
    if (by->type == TYPE_HSTORE) {
        for (struct rd r = hstore_open(by->s); hstore_next(&r, &pair);)
            select_pair(&s, pair.key, &pair);
    } else if (type_is_array(by->type)) {
        for (array_open(by, &keys); array_next(&keys, mem, &key);) {
            if (!key.null)
                select_pair(&s, key.s, NULL);
        }
    } else {
        select_pair(&s, by->s, NULL);
    }
    return s;
}

#define PREDICATE(fn, of, by, condition)                              \
    static enum status fn(FUNC_ARGS)                                  \
    {                                                                 \
        struct selection s = selection_of(&args[of], &args[by], mem); \
                                                                      \
        FUNC_UNUSED;                                                  \
        return func_put_truth(condition, out);                        \
    }
PREDICATE(has_any, 0, 1, s.n_found > 0)
PREDICATE(has_all, 0, 1, s.n_missing == 0)
PREDICATE(is_contained, 1, 0, s.n_missing == 0)

/* Changing values */

static struct hstore pairs_where(struct selection s, bool selected)
{
    struct hstore kept = {s.h.pairs, 0};

    for (size_t i = 0; i < s.h.n; i++) {
        if (s.selected[i] == selected)
            kept.pairs[kept.n++] = s.h.pairs[i];
    }
    return kept;
}

static enum status slice(FUNC_ARGS)
{
    (void)n;
    return hstore_make(pairs_where(selection_of(&args[0], &args[1], mem), true), env, mem, out,
                       err);
}

static enum status delete_pairs(FUNC_ARGS)
{
    (void)n;
    return hstore_make(pairs_where(selection_of(&args[0], &args[1], mem), false), env, mem, out,
                       err);
}

/* The second value overrides the first. */
static enum status concatenate(FUNC_ARGS)
{
    struct hstore first = hstore_of(args[0].s, 0, mem), both = hstore_of(args[1].s, first.n, mem);

    (void)n;
    for (size_t i = 0; i < first.n; i++)
        both.pairs[both.n++] = first.pairs[i];
    return hstore_make(both, env, mem, out, err);
}

static enum status assign(FUNC_ARGS)
{
    struct datum both[2] = {args[0]};
    enum status st;

    if (args[1].null)
        return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                       "hstore subscript in assignment must not be null");
    st = of_pair(env, args + 1, n - 1, mem, args[0].null ? out : &both[1], err);
    return st != ST_OK || args[0].null ? st : concatenate(env, both, 2, mem, out, err);
}

const struct func func_hstore_assign = {.name = "[]=",
                                        .n_args = 3,
                                        .args = {TYPE_HSTORE, TYPE_TEXT, TYPE_TEXT},
                                        .result = TYPE_HSTORE,
                                        .lax = true,
                                        .call = assign};

/* Conversions */

enum listing { KEYS, VALUES, IN_TURN, ROWS };

static enum status to_array(struct bytes code, enum listing what, const struct func_env *env,
                            struct arena *mem, struct datum *out, struct err *err)
{
    struct array_shape shape;
    struct hstore_pair pair;
    struct buf items = {0};
    size_t n = 0;

    for (struct rd r = hstore_open(code); hstore_next(&r, &pair); n++) {
        struct datum key = text_of(pair.key), value = value_of(&pair);

        if (what != VALUES)
            array_put(&items, &key);
        if (what != KEYS)
            array_put(&items, &value);
    }
    shape = array_shape_of(what == IN_TURN ? 2 * n : n);
    if (what == ROWS && n > 0)
        shape = (struct array_shape){2, {(int32_t)n, 2}, {1, 1}};
    return array_make(TYPE_ARRAY_OF(TEXT), &shape, &items, env, mem, out, err);
}

#define TO_ARRAY(fn, what)                                    \
    static enum status fn(FUNC_ARGS)                          \
    {                                                         \
        (void)n;                                              \
        return to_array(args[0].s, what, env, mem, out, err); \
    }
TO_ARRAY(all_keys, KEYS)
TO_ARRAY(all_values, VALUES)
TO_ARRAY(to_list, IN_TURN)
TO_ARRAY(to_matrix, ROWS)

#define TO_JSON(fn, type, loose)                               \
    static enum status fn(FUNC_ARGS)                           \
    {                                                          \
        struct buf json = {0};                                 \
                                                               \
        (void)n;                                               \
        hstore_put_json(args[0].s, loose, &json);              \
        return json_put_made(type, env, &json, mem, out, err); \
    }
TO_JSON(to_json, TYPE_JSON, false)
TO_JSON(to_jsonb, TYPE_JSONB, false)
TO_JSON(to_json_loose, TYPE_JSON, true)
TO_JSON(to_jsonb_loose, TYPE_JSONB, true)

/* s->at counts the bytes of the pairs that were returned. */
static bool next_pair(struct rows_state *s, struct hstore_pair *out)
{
    struct rd r = hstore_open(s->args[0].s);
    size_t len = rd_left(&r);

    (void)rd_raw(&r, s->n_rows == 0 ? 0 : s->at);
    if (!hstore_next(&r, out))
        return false;
    s->at = len - rd_left(&r);
    return true;
}

static const struct func_columns pair_columns = {2, {"key", "value"}, {TYPE_TEXT, TYPE_TEXT}};

static enum status each_pair(ROWS_ARGS)
{
    struct hstore_pair pair;

    if (!next_pair(s, &pair))
        return ST_NOTFOUND;
    return func_put_row(&pair_columns, (struct datum[]){text_of(pair.key), value_of(&pair)}, s->env,
                        mem, out, err);
}

#define EACH(fn, result)             \
    static enum status fn(ROWS_ARGS) \
    {                                \
        struct hstore_pair pair;     \
                                     \
        (void)mem, (void)err;        \
        if (!next_pair(s, &pair))    \
            return ST_NOTFOUND;      \
        *out = result;               \
        return ST_OK;                \
    }
EACH(each_key, text_of(pair.key))
EACH(each_value, value_of(&pair))

#define TYPE_TEXTS TYPE_ARRAY_OF(TEXT)
#define OF_NULLS(fname, a, fn)                                                             \
    {                                                                                      \
        .name = (fname), .n_args = 2, .args = {TYPE_##a, TYPE_##a}, .result = TYPE_HSTORE, \
        .lax = true, .call = (fn)                                                          \
    }
#define ROWS_OF(fname, r, row_columns, fn)                                  \
    {                                                                       \
        .name = (fname), .n_args = 1, .args = {TYPE_HSTORE}, .result = (r), \
        .columns = (row_columns), .gives_rows = true, .next = (fn)          \
    }

static const struct func functions[] = {
    OF_NULLS("hstore", TEXT, of_pair),
    OF_NULLS("tconvert", TEXT, of_pair),
    OF_NULLS("hstore", TEXTS, of_arrays),
    FUNC_UNARY("hstore", TEXTS, HSTORE, of_array),
    {.name = "hstore",
     .n_args = 1,
     .args = {TYPE_RECORD},
     .result = TYPE_HSTORE,
     .lax = true,
     .volatility = FUNC_STABLE,
     .call = of_record},
    {.name = "populate_record",
     .n_args = 2,
     .args = {TYPE_RECORD, TYPE_HSTORE},
     .result = TYPE_RECORD,
     .shaped = true,
     .lax = true,
     .volatility = FUNC_STABLE,
     .call = populate},
    FUNC_BINARY("fetchval", HSTORE, TEXT, TEXT, fetch),
    FUNC_BINARY("slice_array", HSTORE, TEXTS, TEXTS, fetch_all),
    FUNC_BINARY("exist", HSTORE, TEXT, BOOL, exists),
    FUNC_BINARY("isexists", HSTORE, TEXT, BOOL, exists),
    FUNC_BINARY("defined", HSTORE, TEXT, BOOL, is_defined),
    FUNC_BINARY("isdefined", HSTORE, TEXT, BOOL, is_defined),
    FUNC_BINARY("exists_any", HSTORE, TEXTS, BOOL, has_any),
    FUNC_BINARY("exists_all", HSTORE, TEXTS, BOOL, has_all),
    FUNC_BINARY("hs_contains", HSTORE, HSTORE, BOOL, has_all),
    FUNC_BINARY("hs_contained", HSTORE, HSTORE, BOOL, is_contained),
    FUNC_BINARY("hs_concat", HSTORE, HSTORE, HSTORE, concatenate),
    FUNC_BINARY("slice", HSTORE, TEXTS, HSTORE, slice),
    FUNC_BINARY("delete", HSTORE, TEXT, HSTORE, delete_pairs),
    FUNC_BINARY("delete", HSTORE, TEXTS, HSTORE, delete_pairs),
    FUNC_BINARY("delete", HSTORE, HSTORE, HSTORE, delete_pairs),
    FUNC_UNARY("akeys", HSTORE, TEXTS, all_keys),
    FUNC_UNARY("avals", HSTORE, TEXTS, all_values),
    FUNC_UNARY("hstore_to_array", HSTORE, TEXTS, to_list),
    FUNC_UNARY("hstore_to_matrix", HSTORE, TEXTS, to_matrix),
    FUNC_UNARY("hstore_to_json", HSTORE, JSON, to_json),
    FUNC_UNARY("hstore_to_jsonb", HSTORE, JSONB, to_jsonb),
    FUNC_UNARY("hstore_to_json_loose", HSTORE, JSON, to_json_loose),
    FUNC_UNARY("hstore_to_jsonb_loose", HSTORE, JSONB, to_jsonb_loose),
    ROWS_OF("skeys", TYPE_TEXT, NULL, each_key),
    ROWS_OF("svals", TYPE_TEXT, NULL, each_value),
    ROWS_OF("each", TYPE_RECORD, &pair_columns, each_pair),
};

static const struct func operators[] = {
    FUNC_BINARY("->", HSTORE, TEXT, TEXT, fetch),
    FUNC_BINARY("->", HSTORE, TEXTS, TEXTS, fetch_all),
    FUNC_BINARY("?", HSTORE, TEXT, BOOL, exists),
    FUNC_BINARY("?|", HSTORE, TEXTS, BOOL, has_any),
    FUNC_BINARY("?&", HSTORE, TEXTS, BOOL, has_all),
    FUNC_BINARY("@>", HSTORE, HSTORE, BOOL, has_all),
    FUNC_BINARY("<@", HSTORE, HSTORE, BOOL, is_contained),
    FUNC_BINARY("||", HSTORE, HSTORE, HSTORE, concatenate),
    FUNC_BINARY("-", HSTORE, TEXT, HSTORE, delete_pairs),
    FUNC_BINARY("-", HSTORE, TEXTS, HSTORE, delete_pairs),
    FUNC_BINARY("-", HSTORE, HSTORE, HSTORE, delete_pairs),
    {.name = "#=",
     .n_args = 2,
     .args = {FUNC_ELEMENT, TYPE_HSTORE},
     .result = FUNC_ELEMENT,
     .lax = true,
     .volatility = FUNC_STABLE,
     .call = populate},
};

static const struct func prefix_operators[] = {FUNC_UNARY("%%", HSTORE, TEXTS, to_list),
                                               FUNC_UNARY("%#", HSTORE, TEXTS, to_matrix)};

const struct func_table func_hstore_table = {functions, sizeof functions / sizeof functions[0]};
const struct func_table oper_hstore_table = {operators, sizeof operators / sizeof operators[0]};
const struct func_table prefix_hstore_table = {prefix_operators, sizeof prefix_operators /
                                                                     sizeof prefix_operators[0]};
