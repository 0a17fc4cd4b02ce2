#include "tools/meridian/redact.h"

#include <string.h>

#define N_OF(array) (sizeof(array) / sizeof((array)[0]))

static bool is_among(const char *name, const char *const *names, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (strcmp(name, names[i]) == 0)
            return true;
    return false;
}

static void put_cut(const char *text, size_t len, struct buf *out)
{
    buf_printf(out, "%.*s%s", (int)len, text, text[len] != '\0' ? REDACTED : "");
}

/* A value follows a parenthesis in a key, and a quote or a colon in a message. Where it ends cannot
 * be told, because it may contain any of them. */
static size_t before_values(const char *text)
{
    return strcspn(text, "('\":");
}

void redact_value(const char *column, const char *value, struct buf *out)
{
    static const char *const statements[] = {"statement", "query", "rows_where"};
    static const char *const with_values[] = {"key",  "start_key", "end_key",
                                              "what", "error",     "waits_for"};

    if (is_among(column, statements, N_OF(statements)))
        put_cut(value, 0, out);
    else if (is_among(column, with_values, N_OF(with_values)) ||
             (strcmp(column, "summary") == 0 && strncmp(value, "Job ", strlen("Job ")) == 0))
        put_cut(value, before_values(value), out);
    else
        put_cut(value, strlen(value), out);
}

/* Returns the offset of the first quoted value of a field, or the length of the line. */
static size_t find_field(const char *line, const char *name)
{
    static const char *const separators[] = {"=\"", "\":\""};

    for (const char *at = line; (at = strstr(at, name)) != NULL; at++)
        for (size_t i = 0; i < N_OF(separators); i++)
            if (strncmp(at + strlen(name), separators[i], strlen(separators[i])) == 0)
                return at - line + strlen(name) + strlen(separators[i]);
    return strlen(line);
}

void redact_event(const char *event, const char *line, struct buf *out)
{
    static const struct {
        const char *event, *field; /* an empty event stands for any */
        bool keeps_start;          /* of the value, up to where users' data may begin */
    } rules[] = {
        {"", "statement", false},
        {"", "key", true},
        {"engine.wiredtiger", "message", false},
        {"sql.", "error", true},
        {"sql.", "message", true},
        {"job.", "what", true},
        {"job.", "error", true},
    };
    size_t len = strlen(line), keep = len;

    for (size_t i = 0; i < N_OF(rules); i++) {
        size_t at = strstr(event, rules[i].event) != NULL ? find_field(line, rules[i].field) : len;
        size_t end = at + (rules[i].keeps_start ? before_values(line + at) : 0);
        bool whole = line[end] == '"'; /* nothing in the value has to go */

        if (end < keep && !whole)
            keep = end;
    }
    put_cut(line, keep, out);
}
