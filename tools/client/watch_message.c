#include "watch_message.h"

#include <stdlib.h>
#include <string.h>

/* Returns the end of the string that begins at `at`, or NULL. */
static char *skip_string(char *at)
{
    for (at++; *at != '"'; at++)
        if (*at == '\0' || (*at == '\\' && *++at == '\0'))
            return NULL;
    return at + 1;
}

/* Returns the comma or bracket that follows the value at `at`, or NULL. */
static char *skip_value(char *at)
{
    size_t depth = 0;

    while (at != NULL && *at != '\0') {
        if (depth == 0 && strchr(",]}", *at) != NULL)
            return at;
        depth += *at == '[' || *at == '{';
        depth -= *at == ']' || *at == '}';
        at = *at == '"' ? skip_string(at) : at + 1;
    }
    return NULL;
}

/* Returns the content of a JSON string, or NULL for another value. The server escapes only quotes,
 * backslashes and control characters. */
static const char *unquote(char *value)
{
    static const char letters[] = "bfnrt", controls[] = "\b\f\n\r\t";
    char *to = value;

    if (*value != '"' || skip_string(value) == NULL)
        return NULL;
    for (const char *at = value + 1; *at != '"'; at++) {
        const char *letter = *at == '\\' ? strchr(letters, at[1]) : NULL;

        if (*at != '\\') {
            *to++ = *at;
        } else if (at[1] == 'u' && strspn(at + 2, "0123456789abcdefABCDEF") >= 4) {
            *to++ = (char)strtol((char[]){at[4], at[5], '\0'}, NULL, 16);
            at += 5;
        } else {
            at++;
            *to++ = letter != NULL ? controls[letter - letters] : *at;
        }
    }
    *to = '\0';
    return value;
}

/* Calls `take` with each member of the object at `at`. Returns the object's end, or NULL. */
static char *read_object(char *at, void (*take)(void *arg, const char *name, char *value),
                         void *arg)
{
    char after = ',';

    if (*at++ != '{')
        return NULL;
    while (after == ',') {
        char *colon = *at == '"' ? skip_string(at) : NULL;
        char *end = colon != NULL && *colon == ':' ? skip_value(colon + 1) : NULL;

        if (end == NULL)
            return NULL;
        after = *end;
        colon[-1] = *end = '\0';
        take(arg, at + 1, colon + 1);
        at = end + 1;
    }
    return after == '}' ? at : NULL;
}

static void take_error(void *message, const char *name, char *value)
{
    struct watch_message *m = message;

    if (strcmp(name, "sqlstate") == 0)
        m->sqlstate = unquote(value);
    else if (strcmp(name, "message") == 0)
        m->error = unquote(value);
}

static void take_header(void *message, const char *name, char *value)
{
    struct watch_message *m = message;

    if (strcmp(name, "commit_ts") == 0 && unquote(value) != NULL)
        m->commit_ns = strtoll(value, NULL, 10);
    else if (strcmp(name, "token") == 0)
        m->token = unquote(value);
    else if (strcmp(name, "changes") == 0 && *value == '[')
        m->changes = value + 1;
    else if (strcmp(name, "error") == 0)
        (void)read_object(value, take_error, m); /* the caller checks what it has found */
}

bool watch_message_parse(char *payload, struct watch_message *out)
{
    *out = (struct watch_message){0};
    return read_object(payload, take_header, out) != NULL &&
           ((out->commit_ns > 0 && out->changes != NULL) ||
            (out->sqlstate != NULL && out->error != NULL));
}

static enum mrd_change_op op_of(const char *name)
{
    static const char *const names[] = {[MRD_CHANGE_INSERT] = "insert",
                                        [MRD_CHANGE_UPDATE] = "update",
                                        [MRD_CHANGE_DELETE] = "delete",
                                        [MRD_CHANGE_TRUNCATE] = "truncate",
                                        [MRD_CHANGE_SCHEMA] = "schema"};

    for (int op = MRD_CHANGE_INSERT; name != NULL && op <= MRD_CHANGE_SCHEMA; op++)
        if (strcmp(name, names[op]) == 0)
            return (enum mrd_change_op)op;
    return MRD_CHANGE_NONE;
}

static void take_change(void *change, const char *name, char *value)
{
    const char *json = strcmp(value, "null") == 0 ? NULL : value;
    struct mrd_change *c = change;

    if (strcmp(name, "op") == 0)
        c->op = op_of(unquote(value));
    else if (strcmp(name, "table_name") == 0)
        c->table = unquote(value);
    else if (strcmp(name, "key") == 0)
        c->key = json;
    else if (strcmp(name, "old") == 0)
        c->old_row = json;
    else if (strcmp(name, "new") == 0)
        c->new_row = json;
}

bool watch_message_next(struct watch_message *m, struct mrd_change *io, bool *out_found)
{
    char *end;

    *out_found = *m->changes != ']';
    if (!*out_found)
        return true;
    end = read_object(m->changes, take_change, io);
    if (end == NULL)
        return false;
    m->changes = end + (*end == ',');
    return io->op != MRD_CHANGE_NONE && io->table != NULL;
}
