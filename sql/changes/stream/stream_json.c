#include "sql/changes/stream/stream_json.h"

#include "sql/catalog/names.h"
#include "sql/catalog/row.h"
#include "sql/func/change_json.h"
#include "sql/func/func_json.h"
#include "sql/limits_change.h"
#include "sql/types/json.h"
#include "sql/types/type_name.h"

struct encoder {
    const struct stream_event *event;
    struct func_env env; /* with the enums of the event's catalog */
    struct arena *mem;
    struct change_json values;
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

static enum status encode_key(const struct encoder *x, const struct datum *row, struct datum *out,
                              struct err *err)
{
    const struct index *pk = &x->event->table->indexes[0];
    struct buf text = {0};

    buf_put_u8(&text, '[');
    for (size_t i = 0; i < pk->n_parts; i++) {
        separate(&text);
        change_json_put_key(&x->values, &row[pk->parts[i].column], &text);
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
    struct arena_mark before_texts;
    enum status st;

    for (uint16_t i = 0; i < (uint16_t)t->n_columns; i++)
        want[i] = !t->columns[i].hidden || table_column_in_pk(t, i);
    TRY(row_decode(t, &t->indexes[0], x->event->key, value, want, row, x->mem, err));
    if (io_key->null)
        TRY(encode_key(x, row, io_key, err));
    before_texts = arena_mark(x->mem);
    buf_put_u8(&text, '{');
    for (size_t i = 0; i < t->n_columns; i++) {
        if (t->columns[i].hidden)
            continue;
        put_name(&text, t->columns[i].name);
        change_json_put(&x->values, &row[i], 1, &text);
    }
    buf_put_u8(&text, '}');
    arena_cut(x->mem, &before_texts);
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
        change_json_put(&x->values, c->missing, 3, text);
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
    x.env.result_max = LIMIT_CHANGE_BYTES;
    x.values = (struct change_json){.env = &x.env, .mem = mem};
    st = encode_event(&x, out, err);
    return change_json_retries(&x.values, st, err) ? encode_event(&x, out, err) : st;
}
