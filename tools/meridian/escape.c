#include "tools/meridian/escape.h"

#include <string.h>
#include <wchar.h>

enum { TAB_STOP = 8, ESCAPE_SIZE = 16 };

/* Writes the visible form of a control character and returns its length in `text`; 0 if `text`
 * starts with something else. */
static size_t escape_control(const char *text, size_t len, int column, char out[ESCAPE_SIZE])
{
    const unsigned char *p = (const unsigned char *)text;

    if (len >= 2 && p[0] == 0xc2 && p[1] >= 0x80 && p[1] < 0xa0) {
        (void)snprintf(out, ESCAPE_SIZE, "\\u%04X", p[1]);
        return 2;
    }
    if (p[0] == '\t')
        (void)snprintf(out, ESCAPE_SIZE, "%*s", TAB_STOP - column % TAB_STOP, "");
    else if (p[0] == '\r')
        (void)snprintf(out, ESCAPE_SIZE, "\\r");
    else if (p[0] < ' ' || p[0] == 0x7f)
        (void)snprintf(out, ESCAPE_SIZE, "\\x%02X", p[0]);
    else
        return 0;
    return 1;
}

/* Returns the length of the first character and adds its width. What the locale cannot decode
 * counts as one column per UTF-8 character. */
static size_t measure_char(const char *text, size_t len, int *io_column)
{
    mbstate_t state = {0};
    wchar_t wc = 0;
    size_t used = mbrtowc(&wc, text, len, &state);

    if (used == (size_t)-1 || used == (size_t)-2 || used == 0) {
        *io_column += ((unsigned char)*text & 0xc0) != 0x80;
        return 1;
    }
    *io_column += wcwidth(wc) > 0 ? wcwidth(wc) : 0;
    return used;
}

int escape_line(FILE *to, const char *text, size_t len)
{
    size_t written = 0;
    int column = 0;

    for (size_t at = 0; at < len;) {
        char visible[ESCAPE_SIZE];
        size_t used = escape_control(text + at, len - at, column, visible);

        if (used == 0) {
            at += measure_char(text + at, len - at, &column);
            continue;
        }
        if (to != NULL) {
            (void)fwrite(text + written, 1, at - written, to);
            (void)fputs(visible, to);
        }
        column += (int)strlen(visible);
        written = at += used;
    }
    if (to != NULL)
        (void)fwrite(text + written, 1, len - written, to);
    return column;
}

void escape_text(FILE *to, const char *text)
{
    for (;;) {
        size_t len = strcspn(text, "\n");

        (void)escape_line(to, text, len);
        if (text[len] == '\0')
            return;
        (void)fputc('\n', to);
        text += len + 1;
    }
}
