#include "tools/meridian/vars.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/check.h"

static size_t name_length(const char *s)
{
    size_t n = 0;

    while (isalnum((unsigned char)s[n]) || s[n] == '_' || (unsigned char)s[n] >= 0x80)
        n++;
    return n;
}

static void drop_first(struct var **list)
{
    struct var *v = *list;

    *list = v->next;
    free(v->name);
    free(v->value);
    free(v);
}

void vars_free(struct var *vars)
{
    while (vars != NULL)
        drop_first(&vars);
}

bool vars_set(struct var **vars, const char *name, const char *value)
{
    if (*name == '\0' || name[name_length(name)] != '\0')
        return false;
    while (*vars != NULL && strcmp((*vars)->name, name) < 0)
        vars = &(*vars)->next;
    if (*vars != NULL && strcmp((*vars)->name, name) == 0)
        drop_first(vars);
    if (value != NULL) {
        struct var *v = xmalloc(sizeof *v);

        *v = (struct var){.next = *vars, .name = xstrdup(name), .value = xstrdup(value)};
        *vars = v;
    }
    return true;
}

/* With an E where there are backslashes: that reads the same under any setting of the server. */
static void put_quoted(struct buf *out, const char *value, char quote)
{
    bool escapes = quote == '\'' && strchr(value, '\\') != NULL;

    buf_printf(out, "%s%c", escapes ? " E" : "", quote);
    for (; *value != '\0'; value++) {
        if (*value == quote || (escapes && *value == '\\'))
            buf_put(out, value, 1);
        buf_put(out, value, 1);
    }
    buf_put(out, &quote, 1);
}

static const struct var *find(const struct var *vars, const char *name, size_t n)
{
    while (vars != NULL && (strncmp(vars->name, name, n) != 0 || vars->name[n] != '\0'))
        vars = vars->next;
    return vars;
}

/* :{?name} says whether there is one. */
static size_t expand_test(const struct var *vars, const char *at, struct buf *out)
{
    static const char begin[] = ":{?";
    const char *name = at + strlen(begin);
    size_t n = strncmp(at, begin, strlen(begin)) == 0 ? name_length(name) : 0;

    if (n == 0 || name[n] != '}')
        return 0;
    buf_printf(out, "%s", find(vars, name, n) != NULL ? "TRUE" : "FALSE");
    return strlen(begin) + n + 1;
}

size_t vars_expand(const struct var *vars, const char *at, struct buf *out)
{
    bool quoted = at[0] == ':' && (at[1] == '\'' || at[1] == '"');
    const char *name = at + (quoted ? 2 : 1);
    size_t n = at[0] == ':' ? name_length(name) : 0;

    if (at[0] == ':' && at[1] == '{')
        return expand_test(vars, at, out);
    if (n == 0 || (quoted && name[n] != at[1]))
        return 0;
    vars = find(vars, name, n);
    if (vars == NULL)
        return 0;
    if (quoted)
        put_quoted(out, vars->value, at[1]);
    else
        buf_put(out, vars->value, strlen(vars->value));
    return n + (quoted ? 3 : 1);
}

bool vars_read_boolean(const char *value, bool *out)
{
    static const char *const words[] = {"false", "true", "no", "yes", "off", "on", "0", "1"};
    size_t len = strlen(value);

    if (len == 0 || strcasecmp(value, "o") == 0)
        return false;
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (strncasecmp(value, words[i], len) == 0) {
            *out = i % 2 == 1;
            return true;
        }
    }
    return false;
}
