#include "base/log_json.h"

#include <ctype.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"

enum { EXACT_DIGITS = 15 };

struct field {
    struct bytes key, value;
    bool is_quoted, is_written;
};

/* In a quoted value, backslashes have been doubled. */
static void put_string(struct buf *out, struct bytes text, bool is_quoted)
{
    buf_put_u8(out, '"');
    for (size_t i = 0; i < text.len; i++) {
        uint8_t c = text.ptr[i];

        if (c == '"' || c == '\\')
            buf_put_u8(out, '\\');
        buf_put_u8(out, c < ' ' ? ' ' : c);
        i += is_quoted && c == '\\' && i + 1 < text.len && text.ptr[i + 1] == '\\';
    }
    buf_put_u8(out, '"');
}

static size_t skip_digits(struct bytes text, size_t at)
{
    while (at < text.len && isdigit(text.ptr[at]))
        at++;
    return at;
}

static bool is_number(struct bytes text)
{
    size_t start = text.len > 0 && text.ptr[0] == '-', end = skip_digits(text, start);

    if (end == start || end - start > EXACT_DIGITS || (text.ptr[start] == '0' && end > start + 1))
        return false;
    if (end + 1 < text.len && text.ptr[end] == '.')
        end = skip_digits(text, end + 1);
    return end == text.len;
}

/* Returns the length of the key if "key=" begins at this offset, else 0. */
static size_t key_len(struct bytes text, size_t at)
{
    size_t end = at;

    while (end < text.len && (isalnum(text.ptr[end]) || text.ptr[end] == '_'))
        end++;
    return end < text.len && text.ptr[end] == '=' ? end - at : 0;
}

/* An unquoted value may contain blanks: it extends to the next key. */
static struct field next_field(struct bytes text, size_t *io_at)
{
    size_t len = key_len(text, *io_at), start = *io_at + len + (len > 0), end;
    struct field f = {.key = len > 0 ? bytes_of(text.ptr + *io_at, len) : bytes_str("text")};

    f.is_quoted = start < text.len && text.ptr[start] == '"';
    start += f.is_quoted;
    for (end = start; end < text.len; end++)
        if (f.is_quoted ? text.ptr[end] == '"' : text.ptr[end] == ' ' && key_len(text, end + 1) > 0)
            break;
    f.value = bytes_of(text.ptr + start, end - start);
    for (*io_at = end + f.is_quoted; *io_at < text.len && text.ptr[*io_at] == ' ';)
        ++*io_at;
    return f;
}

/* Writes the values of all fields that have the key of the first one. */
static void put_values(struct buf *out, struct field *fields, size_t n)
{
    bool is_repeated = false;

    for (size_t i = 1; i < n; i++)
        is_repeated |= bytes_eq(fields[i].key, fields->key);
    buf_put_str(out, is_repeated ? "[" : "");
    for (struct field *f = fields; f < fields + n; f++) {
        if (!bytes_eq(f->key, fields->key))
            continue;
        buf_put_str(out, f > fields ? "," : "");
        if (!f->is_quoted && is_number(f->value) && !bytes_eq(f->key, bytes_str("sqlstate")))
            buf_put(out, f->value.ptr, f->value.len);
        else
            put_string(out, f->value, f->is_quoted);
        f->is_written = true;
    }
    buf_put_str(out, is_repeated ? "]" : "");
}

void log_put_json(struct buf *out, const struct log_line *line)
{
    struct {
        ARRAY_OF(struct field)
    } fields = {0};

    for (size_t at = 0; at < line->fields.len;)
        *ARRAY_PUSH(&fields) = next_field(line->fields, &at);
    buf_printf(out, "{\"time\":\"%s\",\"level\":\"%s\",\"node\":", line->time, line->level);
    put_string(out, bytes_str(line->node), false);
    buf_printf(out, ",\"event\":\"%s\",\"fields\":{", line->event);
    for (size_t i = 0; i < fields.n; i++) {
        if (fields.items[i].is_written)
            continue;
        buf_put_str(out, i > 0 ? "," : "");
        put_string(out, fields.items[i].key, false);
        buf_put_u8(out, ':');
        put_values(out, fields.items + i, fields.n - i);
    }
    buf_put_str(out, "}}");
    ARRAY_FINI(&fields);
}
