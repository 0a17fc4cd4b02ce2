#include "tools/meridiand/http/api_table.h"

#include <jansson.h>
#include <math.h>
#include <time.h>

#include "base/check.h"
#include "base/utf8_valid.h"
#include "sql/types/cast.h"
#include "tools/meridiand/monitor/rows.h"

enum { US_PER_SECOND = 1000000 };

/* A row is encoded as soon as it is added: a tree of all rows would take ten times the memory. */
struct api_table {
    node_id node;
    json_t *columns, *warnings;
    struct buf rows;  /* JSON arrays, separated by commas */
    struct arena mem; /* for the texts of one row */
};

static int append(const char *text, size_t len, void *arg)
{
    buf_put(arg, text, len);
    return 0;
}

static void print(const json_t *value, struct buf *out)
{
    int rc = json_dump_callback(value, append, out,
                                JSON_COMPACT | JSON_ENCODE_ANY | JSON_REAL_PRECISION(15));

    ASSERT(rc == 0); /* it fails only for lack of memory */
}

static void print_and_free(json_t *value, struct buf *out)
{
    print(value, out);
    json_decref(value);
}

/* JSON must be UTF-8, but a text may have been cut in the middle of a character. */
static json_t *string_of(struct bytes text)
{
    struct buf valid = {0};
    json_t *string;

    for (size_t at = 0; at < text.len;) {
        size_t step = utf8_valid_step(text.ptr + at, text.len - at);

        if (step == 0)
            buf_printf(&valid, "\uFFFD");
        else
            buf_put(&valid, text.ptr + at, step);
        at += step == 0 ? 1 : step;
    }
    string = json_stringn_nocheck(valid.len > 0 ? (const char *)valid.ptr : "", valid.len);
    buf_fini(&valid);
    return string;
}

static json_t *timestamp_of(int64_t us)
{
    time_t seconds = us / US_PER_SECOND;
    struct tm tm;

    if (us < 0 || us == INT64_MAX || gmtime_r(&seconds, &tm) == NULL)
        return json_null();
    return json_sprintf("%04d-%02d-%02dT%02d:%02d:%02d.%06dZ", tm.tm_year + 1900, tm.tm_mon + 1,
                        tm.tm_mday, tm.tm_hour, tm.tm_min, tm.tm_sec, (int)(us % US_PER_SECOND));
}

static json_t *value_of(const struct datum *d, const struct func_env *env, struct arena *mem)
{
    if (d->null)
        return json_null();
    if (d->type == TYPE_BOOL)
        return json_boolean(d->b);
    if (d->type == TYPE_FLOAT8)
        return isfinite(d->d) ? json_real(d->d) : json_null();
    if (d->type == TYPE_TIMESTAMPTZ)
        return timestamp_of(d->i);
    return string_of(datum_output(d, env, mem));
}

struct api_table *api_table_new(node_id node)
{
    struct api_table *t = xcalloc(1, sizeof *t);

    t->node = node;
    t->columns = json_array();
    t->warnings = json_array();
    arena_init(&t->mem, 0);
    return t;
}

void api_table_free(struct api_table *t)
{
    json_decref(t->columns);
    json_decref(t->warnings);
    buf_fini(&t->rows);
    arena_fini(&t->mem);
    free(t);
}

void api_table_add_column(struct api_table *t, const char *name, enum sql_type type)
{
    json_array_append_new(t->columns,
                          json_pack("{ssss}", "name", name, "type", type_info(type)->name));
}

static void add_row(struct api_table *t, json_t *row_take)
{
    if (t->rows.len > 0)
        buf_put_u8(&t->rows, ',');
    print_and_free(row_take, &t->rows);
}

void api_table_add_datums(struct api_table *t, const struct datum *row, size_t n,
                          const struct func_env *env)
{
    json_t *values = json_array();

    for (size_t i = 0; i < n; i++)
        json_array_append_new(values, value_of(&row[i], env, &t->mem));
    add_row(t, values);
    arena_reset(&t->mem);
}

void api_table_add_texts(struct api_table *t, const struct virtual_table *shape,
                         const char *const *row)
{
    json_t *values = json_array();

    for (size_t i = 0; i < shape->n_columns; i++) {
        if (row[i] == NULL)
            json_array_append_new(values, json_null());
        else if (shape->columns[i].type == TYPE_TIMESTAMPTZ)
            json_array_append_new(values, timestamp_of(strtoll(row[i], NULL, 10)));
        else
            json_array_append_new(values, string_of(bytes_str(row[i])));
    }
    add_row(t, values);
}

void api_table_add_warning(struct api_table *t, const char *text)
{
    json_array_append_new(t->warnings, string_of(bytes_str(text)));
}

void api_table_print(const struct api_table *t, struct buf *out)
{
    buf_printf(out, "{\"node\":%u,\"time\":", t->node);
    print_and_free(timestamp_of(wall_clock_us()), out);
    buf_printf(out, ",\"columns\":");
    print(t->columns, out);
    buf_printf(out, ",\"rows\":[");
    if (t->rows.len > 0)
        buf_put(out, t->rows.ptr, t->rows.len);
    buf_printf(out, "],\"warnings\":");
    print(t->warnings, out);
    buf_printf(out, "}\n");
}

void api_table_print_error(const struct err *err, struct buf *out)
{
    print_and_free(json_pack("{s{sssoso}}", "error", "sqlstate", err->sqlstate, "message",
                             string_of(bytes_str(err->msg)), "hint",
                             string_of(bytes_str(err->hint))),
                   out);
    buf_put_u8(out, '\n');
}
