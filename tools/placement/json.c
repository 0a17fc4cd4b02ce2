#include "tools/placement/json.h"

#include <inttypes.h>
#include <stdio.h>

static void put_string(const char *s)
{
    (void)putchar('"');
    for (; *s != '\0'; s++) {
        unsigned char c = (unsigned char)*s;

        if (c == '"' || c == '\\')
            (void)printf("\\%c", c);
        else if (c == '\n')
            (void)fputs("\\n", stdout);
        else if (c < ' ')
            (void)printf("\\u%04x", c);
        else
            (void)putchar(c);
    }
    (void)putchar('"');
}

static void begin(struct json *j, const char *name)
{
    if (j->more)
        (void)putchar(',');
    j->more = true;
    if (name != NULL) {
        put_string(name);
        (void)putchar(':');
    }
}

void json_open(struct json *j, const char *name, char open)
{
    begin(j, name);
    (void)putchar(open);
    j->more = false;
    j->depth++;
}

void json_close(struct json *j, char close)
{
    (void)putchar(close);
    if (--j->depth == 0)
        (void)putchar('\n');
    j->more = true;
}

void json_text(struct json *j, const char *name, const char *value)
{
    begin(j, name);
    if (value == NULL)
        (void)fputs("null", stdout);
    else
        put_string(value);
}

void json_number(struct json *j, const char *name, int64_t value)
{
    begin(j, name);
    (void)printf("%" PRId64, value);
}

void json_ms(struct json *j, const char *name, int64_t ns)
{
    begin(j, name);
    (void)printf("%.3f", (double)ns / 1e6);
}

void json_bool(struct json *j, const char *name, bool value)
{
    begin(j, name);
    (void)fputs(value ? "true" : "false", stdout);
}
