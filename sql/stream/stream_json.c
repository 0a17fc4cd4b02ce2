#include "sql/stream/stream_json.h"

#include "sql/catalog/names.h"
#include "sql/catalog/row.h"
#include "sql/func/func_json.h"
#include "sql/types/json.h"
#include "sql/types/type_name.h"

/* jsonb writes exponents out, so 1e100000 becomes 100 kB. A value may grow by this many digits, and
 * by a multiple of its size that admits any array of floats. */
enum { GROWTH_ALLOWANCE = 4096, GROWTH_FACTOR = 64, EXPONENT_CAP = 1000000 };

struct encoder {
    const struct stream_event *event;
    struct func_env env; /* with the enums of the event's catalog */
    struct arena *mem;
    bool checks_values; /* the event has a value that jsonb cannot hold */
};

const char *stream_op_name(enum stream_op op)
{
    static const char *const names[] = {[STREAM_INSERT] = "insert",
                                        [STREAM_UPDATE] = "update",
                                        [STREAM_DELETE] = "delete",
                                        [STREAM_TRUNCATE] = "truncate",
                                        [STREAM_SCHEMA] = "schema"};

    return names[op];
}

/* Appends a comma unless the item is the first of its array or object. */
static void separate(struct buf *text)
{
    if (text->ptr[text->len - 1] != '[' && text->ptr[text->len - 1] != '{')
        buf_put_u8(text, ',');
}

static void put_name(struct buf *text, const char *name)
{
    separate(text);
    json_put_string(text, bytes_str(name));
    buf_put_u8(text, ':');
}

/* Errors of the data, as opposed to those of resources or of a cancel request. */
static bool is_refusal_of_value(const struct err *err)
{
    return strncmp(err->sqlstate, "22", 2) == 0 ||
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

/* Appends a value that lies `depth` levels deep. One that jsonb cannot hold there, such as the json
 * "\u0000", becomes a string of its JSON text: an error would block the stream for good. */
static void put_value(const struct encoder *x, const struct datum *v, size_t depth,
                      struct buf *text)
{
    size_t start = text->len;
    struct bytes json, nested, normal;
    struct err why;
    bool too_large;

    json_put_datum(&x->env, v, x->mem, text);
    json = bytes_of(text->ptr + start, text->len - start);
    too_large = json.ptr[0] != '"' && grows_too_much(json);
    if (!x->checks_values && !too_large)
        return;
    json = arena_copy(x->mem, json);
    nested = bytes_str(arena_printf(x->mem, "%.*s%.*s%.*s", (int)depth, "[[[", (int)json.len,
                                    (const char *)json.ptr, (int)depth, "]]]"));
    if (!too_large && (json_normalize(nested, &x->env, x->mem, &normal, &why) == ST_OK ||
                       !is_refusal_of_value(&why)))
        return;
    text->len = start;
    json_put_string(text, json);
}

static enum status encode_key(const struct encoder *x, const struct datum *row, struct datum *out,
                              struct err *err)
{
    const struct index *pk = &x->event->table->indexes[0];
    struct buf text = {0};

    buf_put_u8(&text, '[');
    for (size_t i = 0; i < pk->n_parts; i++) {
        separate(&text);
        put_value(x, &row[pk->parts[i].column], 1, &text);
    }
    buf_put_u8(&text, ']');
    return json_put_made(TYPE_JSONB, &x->env, &text, x->mem, out, err);
}

/* Also encodes the row's key, unless *io_key has it already. */
static enum status encode_row(const struct encoder *x, struct bytes value, struct datum *io_key,
                              struct datum *out, struct err *err)
{
    const struct table *t = x->event->table;
    struct datum *row = arena_zalloc(x->mem, t->n_columns * sizeof *row);
    bool *want = arena_alloc(x->mem, t->n_columns);
    struct buf text = {0};
    enum status st;

    for (uint16_t i = 0; i < t->n_columns; i++)
        want[i] = !t->columns[i].hidden || table_column_in_pk(t, i);
    TRY(row_decode(t, &t->indexes[0], x->event->key, value, want, row, x->mem, err));
    if (io_key->null)
        TRY(encode_key(x, row, io_key, err));
    buf_put_u8(&text, '{');
    for (size_t i = 0; i < t->n_columns; i++) {
        if (t->columns[i].hidden)
            continue;
        put_name(&text, t->columns[i].name);
        put_value(x, &row[i], 1, &text);
    }
    buf_put_u8(&text, '}');
    st = json_put_made(TYPE_JSONB, &x->env, &text, x->mem, out, err);
out:
    return st;
}

static void put_column(const struct encoder *x, const struct column *c, struct buf *text)
{
    const char *type = type_name_format(c->type, c->typmod, x->mem);

    separate(text);
    buf_printf(text, "{\"id\":%u", c->id);
    put_name(text, "name");
    json_put_string(text, bytes_str(c->name));
    put_name(text, "type");
    json_put_string(text, bytes_str(names_show_types(x->event->catalog, NULL, type, x->mem)));
    if (c->missing != NULL) {
        put_name(text, "missing_value");
        put_value(x, c->missing, 3, text);
    }
    buf_put_u8(text, '}');
}

static enum status encode_shape(const struct encoder *x, const struct table *t, struct datum *out,
                                struct err *err)
{
    const struct index *pk = &t->indexes[0];
    struct buf text = {0};

    buf_put_u8(&text, '{');
    put_name(&text, "schema");
    json_put_string(&text, bytes_str(t->schema_name));
    put_name(&text, "name");
    json_put_string(&text, bytes_str(t->name));
    buf_printf(&text, ",\"key\":[");
    for (size_t i = 0; i < pk->n_parts && !table_has_row_id(t); i++) {
        separate(&text);
        json_put_string(&text, bytes_str(t->columns[pk->parts[i].column].name));
    }
    buf_printf(&text, "],\"columns\":[");
    for (size_t i = 0; i < t->n_columns; i++)
        if (!t->columns[i].hidden)
            put_column(x, &t->columns[i], &text);
    buf_printf(&text, "]}");
    return json_put_made(TYPE_JSONB, &x->env, &text, x->mem, out, err);
}

static enum status encode_event(const struct encoder *x, struct stream_json *out, struct err *err)
{
    struct stream_json json = {datum_null(TYPE_JSONB), datum_null(TYPE_JSONB),
                               datum_null(TYPE_JSONB)};
    const struct stream_event *e = x->event;
    enum status st = ST_OK;

    if (e->op == STREAM_UPDATE || e->op == STREAM_INSERT)
        TRY(encode_row(x, e->new_value, &json.key, &json.new, err));
    if (e->op == STREAM_UPDATE || e->op == STREAM_DELETE)
        TRY(encode_row(x, e->old_value, &json.key, &json.old, err));
    if (e->op == STREAM_SCHEMA && e->was != NULL)
        TRY(encode_shape(x, e->was, &json.old, err));
    if (e->op == STREAM_SCHEMA && !e->leaves)
        TRY(encode_shape(x, e->table, &json.new, err));
    *out = json;
out:
    return st;
}

enum status stream_event_json(const struct stream_event *e, const struct func_env *env,
                              struct arena *mem, struct stream_json *out, struct err *err)
{
    struct encoder x = {.event = e, .env = *env, .mem = mem};
    enum status st;

    x.env.enums = &e->catalog->enums;
    st = encode_event(&x, out, err);
    x.checks_values = st != ST_OK && is_refusal_of_value(err);
    return x.checks_values ? encode_event(&x, out, err) : st;
}
