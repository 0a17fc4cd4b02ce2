#include "sql/catalog/marks.h"

#include <stdlib.h>

#include "sql/catalog/names.h"

#define TYPE_PREFIX     TYPE_BY_ID "\""
#define FUNCTION_PREFIX "\"" NAMES_FUNCTION

/* Returns the end of the literal or identifier that opens at `at`. Deparsed SQL doubles every
 * quote inside one, also in E'' strings. */
static const char *skip_quoted(const char *at)
{
    char quote = *at;

    while (*at == quote) {
        const char *close = strchr(at + 1, quote);

        at = close != NULL ? close + 1 : at + strlen(at);
    }
    return at;
}

/* Reads prefix, id and suffix. Returns their end, or NULL if the text is different. */
static const char *read_id(const char *at, const char *prefix, const char *suffix, uint32_t *out)
{
    char *end;

    if (strncmp(at, prefix, strlen(prefix)) != 0)
        return NULL;
    *out = (uint32_t)strtoul(at + strlen(prefix), &end, 10);
    return *out != 0 && strncmp(end, suffix, strlen(suffix)) == 0 ? end + strlen(suffix) : NULL;
}

static bool read_type(const char *at, struct mark *out)
{
    *out = (struct mark){.kind = MARK_TYPE, .begin = at};
    out->end = read_id(at, TYPE_PREFIX, "\"", &out->id);
    return out->end != NULL;
}

static bool read_function(const char *at, struct mark *out)
{
    const char *name;

    *out = (struct mark){.kind = MARK_FUNCTION, .begin = at};
    name = read_id(at, FUNCTION_PREFIX, "\".", &out->id);
    if (name == NULL)
        return false;
    out->end = *name == '"' ? skip_quoted(name) : name + strcspn(name, "('\"");
    return true;
}

bool mark_next(const char **io_sql, struct mark *out)
{
    const char *at = *io_sql;

    while (at != NULL && (at = strpbrk(at, "'\"")) != NULL) {
        const char *quoted = at;

        if (!read_type(at, out) && !read_function(at, out)) {
            at = skip_quoted(at);
            if (*quoted != '\'' || strncmp(at, "::", 2) != 0 || !read_type(at + 2, out))
                continue;
            out->literal = quoted;
        }
        *io_sql = out->end;
        return true;
    }
    return false;
}

bool mark_next_in_message(const char **io_text, struct mark *out)
{
    for (const char *at = *io_text; (at = strstr(at, TYPE_PREFIX)) != NULL; at++) {
        if (read_type(at, out)) {
            *io_text = out->end;
            return true;
        }
    }
    return false;
}
