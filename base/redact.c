#include "base/redact.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define N_OF(array) (sizeof(array) / sizeof((array)[0]))

enum { FIELD_NAME_MAX = 32 };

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
    static const char *const free_texts[] = {"statement", "query", "rows_where", "error",
                                             "warnings"};
    static const char *const with_values[] = {"key", "start_key", "end_key", "what", "waits_for"};

    if (is_among(column, free_texts, N_OF(free_texts)))
        put_cut(value, 0, out);
    else if (is_among(column, with_values, N_OF(with_values)) ||
             (strcmp(column, "summary") == 0 && strncmp(value, "Job ", strlen("Job ")) == 0))
        put_cut(value, before_values(value), out);
    else
        put_cut(value, strlen(value), out);
}

/* A node refuses credentials in a URL or an option, but that may be why the bundle is made. They
 * can contain any character, so their extent cannot be told. */
void redact_setting(const char *line, struct buf *out)
{
    static const char *const signs[] = {
        "@", "?", "password=", "secret=", "token=", "_key=", "-key="};
    size_t name_len = strcspn(line, "= \t:@?");
    /* Any word of a command may be a token. */
    bool may_show = name_len < strlen("command") || strncasecmp(line + name_len - strlen("command"),
                                                                "command", strlen("command")) != 0;

    name_len += strspn(line + name_len, "= \t");
    for (size_t i = 0; i < N_OF(signs); i++)
        may_show &= strcasestr(line + name_len, signs[i]) == NULL;
    put_cut(line, may_show ? strlen(line) : name_len, out);
}

static bool starts_with_any(const char *text, const char *const *prefixes, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (strncmp(text, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    return false;
}

/* Returns where the event's name begins. In text it is the word before the first field. */
static const char *find_event(const char *text)
{
    static const char key[] = "\"event\":\"";
    const char *json = strstr(text, key), *at = text + strcspn(text, "=");

    if (json != NULL && json < at)
        return json + strlen(key);
    for (int n_words = *at == '=' ? 2 : 1; at > text; at--)
        if (at[-1] == ' ' && --n_words == 0)
            break;
    return at;
}

/* Whether the event is about the node itself, so that no message of it comes from a row or from a
 * user's code. RAISE can put a value anywhere in a message. */
static bool has_own_messages(const char *event)
{
    static const char *const own[] = {"audit.",  "backup.", "clock.",     "cluster.", "config.",
                                      "drill.",  "engine.", "group.",     "net.",     "node.",
                                      "nodes.",  "pg.tls",  "pg.dropped", "rpc.",     "store.",
                                      "tablet.", "time.",   "tls.",       "version."};
    static const char *const except[] = {"backup.schema_omitted", "engine.wiredtiger"};

    return starts_with_any(event, own, N_OF(own)) && !starts_with_any(event, except, N_OF(except));
}

/* Returns how much of a quoted value may be shown. That of an unknown field is left out. */
static size_t shown_length(const char *event, const char *field, const char *value)
{
    static const char *const names[] = {
        "at",          "change",      "client", "database", "destination", "event",
        "file",        "fingerprint", "from",   "grantee",  "kind",        "level",
        "node",        "object",      "owner",  "refused",  "repair",      "replicas",
        "restored_to", "role",        "slot",   "source",   "sqlstate",    "state",
        "status",      "table",       "time",   "to",       "user"};

    if (strcmp(field, "key") == 0 || (strcmp(field, "what") == 0 && strncmp(event, "job.", 4) == 0))
        return before_values(value);
    if (is_among(field, names, N_OF(names)) ||
        (has_own_messages(event) && strcmp(field, "statement") != 0))
        return strcspn(value, "\"");
    return 0;
}

/* Whether the quote begins a value, as in name=", "name":" or "name":[". Copies the name if so. */
static bool opens_value(const char *line, const char *quote, char name[static FIELD_NAME_MAX])
{
    static const char *const separators[] = {"=", "\":", "\":["};

    for (size_t i = 0; i < N_OF(separators); i++) {
        size_t end = (size_t)(quote - line), len = strlen(separators[i]), start;

        if (end < len || strncmp(quote - len, separators[i], len) != 0)
            continue;
        start = end -= len;
        while (start > 0 && (isalnum((unsigned char)line[start - 1]) || line[start - 1] == '_'))
            start--;
        (void)snprintf(name, FIELD_NAME_MAX, "%.*s", (int)(end - start), line + start);
        return true;
    }
    return false;
}

void redact_event(const char *event, const char *line, struct buf *out)
{
    const char *name = find_event(event);
    char field[FIELD_NAME_MAX];

    for (const char *at = strchr(line, '"'); at != NULL; at = strchr(at + 1, '"')) {
        if (!opens_value(line, at, field))
            continue;
        at += 1 + shown_length(name, field, at + 1);
        if (*at != '"') {
            put_cut(line, (size_t)(at - line), out);
            return;
        }
    }
    put_cut(line, strlen(line), out);
}
