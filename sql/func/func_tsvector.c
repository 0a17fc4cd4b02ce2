/* Functions that take a tsvector apart, or change it. */
#include "sql/func/func_int.h"
#include "sql/func/func_rows.h"
#include "sql/types/tsvector.h"
#include "sql/types/type_ops.h"

static enum status put_vector(struct tsvector v, struct arena *mem, struct datum *out,
                              struct err *err)
{
    return tsvector_make(v, TS_POSITIONS_MAX, mem, out, err);
}

static enum status length(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_int(TYPE_INT4, (int64_t)tsvector_open(args[0].s, mem).n, out);
}

static enum status strip(FUNC_ARGS)
{
    struct tsvector v = tsvector_open(args[0].s, mem);

    FUNC_UNUSED;
    for (size_t i = 0; i < v.n; i++)
        v.items[i].n = 0;
    return put_vector(v, mem, out, err);
}

/* The positions of the second follow those of the first. */
static enum status concatenate(FUNC_ARGS)
{
    struct tsvector a = tsvector_open(args[0].s, mem), b = tsvector_open(args[1].s, mem);
    struct tsvector both = {arena_alloc(mem, (a.n + b.n + 1) * sizeof *a.items), a.n + b.n};
    int last = 0;

    FUNC_UNUSED;
    for (const struct lexeme *l = a.items; l < a.items + a.n; l++)
        if (l->n > 0 && l->positions[l->n - 1].at > last)
            last = l->positions[l->n - 1].at;
    for (const struct lexeme *l = b.items; l < b.items + b.n; l++)
        for (struct ts_position *p = l->positions; l->n > 0 && p < l->positions + l->n; p++)
            p->at = (uint16_t)(p->at + last < TS_POSITION_MAX ? p->at + last : TS_POSITION_MAX);
    memcpy(both.items, a.items, a.n * sizeof *a.items);
    memcpy(both.items + a.n, b.items, b.n * sizeof *b.items);
    return put_vector(both, mem, out, err);
}

static enum status read_weight(const struct datum *letter, uint8_t *out, struct err *err)
{
    int weight = letter->s.len == 1 ? ts_weight_of(letter->s.ptr[0]) : -1;

    if (weight < 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "unrecognized weight: it must be A, B, C or D");
    *out = (uint8_t)weight;
    return ST_OK;
}

/* Returns, for each lexeme of v, whether `words` has it. That is a text or an array of them. */
static bool *find_listed(struct tsvector v, const struct datum *words, struct arena *mem)
{
    bool *listed = arena_zalloc(mem, v.n + 1), is_array = type_is_array(words->type);
    struct datum word = *words;
    struct array_iter it;

    if (is_array)
        array_open(words, &it);
    for (bool first = true; is_array ? array_next(&it, mem, &word) : first; first = false) {
        struct tsvector found = word.null ? (struct tsvector){0} : tsvector_find(v, word.s, false);

        if (found.n > 0)
            listed[found.items - v.items] = true;
    }
    return listed;
}

static enum status set_weight(FUNC_ARGS)
{
    struct tsvector v = tsvector_open(args[0].s, mem);
    const bool *listed = n == 3 ? find_listed(v, &args[2], mem) : NULL;
    uint8_t weight = 0;
    enum status st;

    FUNC_UNUSED;
    TRY(read_weight(&args[1], &weight, err));
    for (size_t i = 0; i < v.n; i++)
        for (size_t k = 0; k < v.items[i].n && (listed == NULL || listed[i]); k++)
            v.items[i].positions[k].weight = weight;
    st = put_vector(v, mem, out, err);
out:
    return st;
}

static enum status delete_words(FUNC_ARGS)
{
    struct tsvector v = tsvector_open(args[0].s, mem), kept = {v.items, 0};
    const bool *listed = find_listed(v, &args[1], mem);

    FUNC_UNUSED;
    for (size_t i = 0; i < v.n; i++)
        if (!listed[i])
            kept.items[kept.n++] = v.items[i];
    return put_vector(kept, mem, out, err);
}

static enum status null_item(const char *what, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                   "%s array may not contain nulls", what);
}

static enum status filter(FUNC_ARGS)
{
    struct tsvector v = tsvector_open(args[0].s, mem), kept = {v.items, 0};
    bool wanted[TS_WEIGHTS] = {false};
    struct array_iter it;
    struct datum letter;
    uint8_t weight = 0;
    enum status st = ST_OK;

    FUNC_UNUSED;
    array_open(&args[1], &it);
    while (array_next(&it, mem, &letter)) {
        TRY(letter.null ? null_item("weight", err) : read_weight(&letter, &weight, err));
        wanted[weight] = true;
    }
    for (size_t i = 0; i < v.n; i++) {
        struct lexeme l = {v.items[i].word, v.items[i].positions, 0};

        for (size_t k = 0; k < v.items[i].n; k++)
            if (wanted[l.positions[k].weight])
                l.positions[l.n++] = l.positions[k];
        if (l.n > 0)
            kept.items[kept.n++] = l;
    }
    st = put_vector(kept, mem, out, err);
out:
    return st;
}

static enum status from_array(FUNC_ARGS)
{
    struct tsvector v = {0};
    struct array_iter it;
    struct datum word;

    FUNC_UNUSED;
    array_open(&args[0], &it);
    v.items = arena_alloc(mem, (it.n + 1) * sizeof *v.items);
    while (array_next(&it, mem, &word)) {
        if (word.null)
            return null_item("lexeme", err);
        if (word.s.len == 0)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                           "lexeme array may not contain empty strings");
        v.items[v.n++] = (struct lexeme){.word = word.s};
    }
    return put_vector(v, mem, out, err);
}

static enum status to_array(FUNC_ARGS)
{
    struct tsvector v = tsvector_open(args[0].s, mem);
    struct array_shape shape = array_shape_of(v.n);
    struct buf items = {0};

    FUNC_UNUSED;
    for (size_t i = 0; i < v.n; i++)
        array_put(&items, &(struct datum){.type = TYPE_TEXT, .s = v.items[i].word});
    return array_make(TYPE_ARRAY_OF(TEXT), &shape, &items, env, mem, out, err);
}

static const struct func_columns lexeme_columns = {
    3, {"lexeme", "positions", "weights"}, {TYPE_TEXT, TYPE_ARRAY_OF(INT2), TYPE_ARRAY_OF(TEXT)}};

static enum status unnest(ROWS_ARGS)
{
    struct datum row[3];
    const struct tsvector *v;
    const struct lexeme *l;
    enum status st = ST_OK;

    if (s->n_rows == 0) {
        struct tsvector opened = tsvector_open(s->args[0].s, s->keep);

        s->held = memcpy(arena_alloc(s->keep, sizeof opened), &opened, sizeof opened);
    }
    v = s->held;
    if (s->n_rows == v->n)
        return ST_NOTFOUND;
    l = &v->items[s->n_rows];
    row[0] = (struct datum){.type = TYPE_TEXT, .s = l->word};
    for (int column = 1; column < 3; column++) {
        struct array_shape shape = array_shape_of(l->n);
        struct buf items = {0};

        for (size_t i = 0; i < l->n; i++) {
            char letter = ts_weight_letter(l->positions[i].weight);

            array_put(&items, column == 1
                                  ? &(struct datum){.type = TYPE_INT2, .i = l->positions[i].at}
                                  : &(struct datum){.type = TYPE_TEXT, .s = bytes_of(&letter, 1)});
        }
        TRY(array_make(lexeme_columns.types[column], &shape, &items, s->env, mem, &row[column],
                       err));
        row[column].null = l->n == 0;
    }
    st = func_put_row(&lexeme_columns, row, s->env, mem, out, err);
out:
    return st;
}

static const struct func functions[] = {
    FUNC_UNARY("length", TSVECTOR, INT4, length),
    FUNC_UNARY("strip", TSVECTOR, TSVECTOR, strip),
    FUNC_BINARY("tsvector_concat", TSVECTOR, TSVECTOR, TSVECTOR, concatenate),
    FUNC_BINARY("setweight", TSVECTOR, CHAR, TSVECTOR, set_weight),
    FUNC_TERNARY("setweight", TSVECTOR, CHAR, ARRAY_OF(TEXT), TSVECTOR, set_weight),
    FUNC_BINARY("ts_delete", TSVECTOR, TEXT, TSVECTOR, delete_words),
    FUNC_BINARY("ts_delete", TSVECTOR, ARRAY_OF(TEXT), TSVECTOR, delete_words),
    FUNC_BINARY("ts_filter", TSVECTOR, ARRAY_OF(CHAR), TSVECTOR, filter),
    FUNC_UNARY("array_to_tsvector", ARRAY_OF(TEXT), TSVECTOR, from_array),
    FUNC_UNARY("tsvector_to_array", TSVECTOR, ARRAY_OF(TEXT), to_array),
    {.name = "unnest",
     .n_args = 1,
     .args = {TYPE_TSVECTOR},
     .result = TYPE_RECORD,
     .columns = &lexeme_columns,
     .gives_rows = true,
     .next = unnest},
};
static const struct func operators[] = {
    FUNC_BINARY("||", TSVECTOR, TSVECTOR, TSVECTOR, concatenate)};

const struct func_table func_tsvector_table = {functions, sizeof functions / sizeof functions[0]};
const struct func_table oper_tsvector_table = {operators, sizeof operators / sizeof operators[0]};
