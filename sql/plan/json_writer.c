#include "sql/plan/json_writer.h"

#include <float.h>
#include <math.h>

#include "sql/types/json.h"

static void begin_value(struct json_writer *w, const char *key)
{
    if (w->depth > 0)
        buf_printf(&w->text, "%s\n%*s", w->needs_comma ? "," : "", 2 * w->depth, "");
    if (key != NULL)
        buf_printf(&w->text, "\"%s\": ", key);
    w->needs_comma = true;
}

void json_writer_open(struct json_writer *w, const char *key, char bracket)
{
    begin_value(w, key);
    buf_put_u8(&w->text, (uint8_t)bracket);
    w->depth++;
    w->needs_comma = false;
}

void json_writer_close(struct json_writer *w, char bracket)
{
    w->depth--;
    buf_printf(&w->text, "\n%*s%c", 2 * w->depth, "", bracket);
    w->needs_comma = true;
}

void json_writer_close_or_omit(struct json_writer *w, char bracket, size_t start)
{
    bool is_empty = !w->needs_comma;

    json_writer_close(w, bracket);
    if (is_empty)
        w->text.len = start;
}

void json_writer_string(struct json_writer *w, const char *key, const char *value)
{
    begin_value(w, key);
    json_put_string(&w->text, bytes_str(value));
}

void json_writer_number(struct json_writer *w, const char *key, double value, int decimals)
{
    begin_value(w, key);
    buf_printf(&w->text, "%.*f", decimals, isfinite(value) ? value : DBL_MAX);
}

void json_writer_bool(struct json_writer *w, const char *key, bool value)
{
    begin_value(w, key);
    buf_printf(&w->text, "%s", value ? "true" : "false");
}
