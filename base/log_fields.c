#include "base/log_fields.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/utf8_valid.h"

/* The caller frees the result. */
MRD_PRINTF(2, 0) static char *format(size_t *out_len, const char *fmt, va_list ap)
{
    va_list copy;
    char *text;
    int len;

    va_copy(copy, ap);
    len = vsnprintf(NULL, 0, fmt, copy);
    va_end(copy);
    *out_len = len < 0 ? 0 : (size_t)len;
    text = xcalloc(*out_len + 1, 1);
    va_copy(copy, ap);
    (void)vsnprintf(text, *out_len + 1, fmt, copy); /* measured above */
    va_end(copy);
    return text;
}

/* The same text without the format's own quotes: any quote that remains came from an argument. */
static char *format_unquoted(const char *fmt, va_list ap)
{
    char *unquoted = xstrdup(fmt), *text;
    size_t len;

    for (char *at = unquoted; (at = strchr(at, '"')) != NULL;)
        *at = ' ';
    text = format(&len, unquoted, ap);
    free(unquoted);
    return text;
}

/* Returns how many bytes of the text it has taken. */
static size_t put_character(struct buf *out, const uint8_t *at, size_t len, bool in_value)
{
    size_t n = utf8_valid_step(at, len);
    bool is_control = at[0] == 0x7f || (n == 2 && at[0] == 0xc2 && at[1] < 0xa0);

    if (at[0] < ' ') {
        buf_put_u8(out, ' '); /* one event is one line */
    } else if (n == 0 || is_control) {
        buf_printf(out, "\\x%02x", at[0]);
    } else if (in_value && at[0] == '"') {
        buf_put_u8(out, '\'');
    } else if (in_value && at[0] == '\\') {
        buf_put(out, "\\\\", 2);
    } else {
        buf_put(out, at, n);
        return n;
    }
    return 1;
}

void log_put_fields(struct buf *out, size_t max, const char *fmt, va_list ap)
{
    size_t len, at = 0, start = out->len;
    char *text = format(&len, fmt, ap), *unquoted = format_unquoted(fmt, ap);
    bool in_value = false; /* between two quotes of the format */
    bool open = false;     /* an odd number of quotes has been written */

    while (at < len && out->len - start < max) {
        bool of_format = text[at] == '"' && unquoted[at] != '"';
        bool escaped = in_value && !of_format;

        in_value ^= of_format;
        open ^= text[at] == '"' && !escaped;
        at += put_character(out, (const uint8_t *)text + at, len - at, escaped);
    }
    if (at < len && open)
        buf_put_u8(out, '"');
    free(unquoted);
    free(text);
}

void log_add_fields(struct buf *out, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    log_put_fields(out, SIZE_MAX, fmt, ap);
    va_end(ap);
}
