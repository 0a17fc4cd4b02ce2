#include "tools/meridian/connect_target.h"

#include <ctype.h>
#include <stdlib.h>

#include "base/arena.h"
#include "tools/client/conninfo.h"
#include "tools/meridian/where.h"

/* A connection string taken apart. */
struct target {
    struct conninfo_option *options;
    bool nearest; /* libmeridian's route=nearest, which libpq does not know */
};

static const char *skip_blanks(const char *p)
{
    while (isspace((unsigned char)*p))
        p++;
    return p;
}

static bool is_end(const char *p)
{
    return p[strspn(p, " \t\r\n;")] == '\0';
}

/* Takes one argument: variables are expanded and quotes removed. NULL at the end of the line. */
static char *take_word(const char **io_at, const struct var *vars, struct arena *mem)
{
    const char *p = skip_blanks(*io_at);
    struct buf word = {0};
    char quote = '\0', *copy;

    if (is_end(p))
        return NULL;
    while (*p != '\0' && (quote != '\0' || (!isspace((unsigned char)*p) && !is_end(p)))) {
        size_t used = 0;

        if (quote == '\0' && p[0] == ':' && p[1] != '"' && p[1] != '\'')
            used = vars_expand(vars, p, &word);
        if (quote == '\0' && p[0] == ':' && (p[1] == '"' || p[1] == '\'')) {
            size_t len = strcspn(p + 2, "\"'");

            if (p[2 + len] == p[1] &&
                vars_expand(vars, arena_printf(mem, ":%.*s", (int)len, p + 2), &word) != 0)
                used = len + 3;
        }
        if (used != 0) {
            p += used;
        } else if (quote == '\0' ? *p == '"' || *p == '\'' : *p == quote && p[1] != quote) {
            quote = quote == '\0' ? *p : '\0';
            p++;
        } else {
            buf_put(&word, p, 1);
            p += *p == quote ? 2 : 1;
        }
    }
    *io_at = p;
    buf_put_u8(&word, '\0');
    copy = arena_strdup(mem, (const char *)word.ptr);
    buf_fini(&word);
    return copy;
}

static enum status parse_target(const char *text, struct arena *mem, struct target *out,
                                struct err *err)
{
    static const char scheme[] = "meridian://", route[] = "route=nearest";
    char *copy = strncmp(text, scheme, strlen(scheme)) == 0
                     ? arena_printf(mem, "postgresql://%s", text + strlen(scheme))
                     : arena_strdup(mem, text);
    char *at = strstr(copy, route);

    out->nearest = at != NULL && at > copy && (at[-1] == '?' || at[-1] == '&');
    if (out->nearest) {
        const char *rest = at + strlen(route) + (at[strlen(route)] == '&');

        memmove(at, rest, strlen(rest) + 1);
    }
    return conninfo_parse(copy, mem, &out->options, err);
}

static const char *value_of(const struct target *t, const char *keyword)
{
    for (const struct conninfo_option *o = t->options; o->keyword != NULL; o++)
        if (strcmp(o->keyword, keyword) == 0)
            return o->value;
    return NULL;
}

static bool changes(const struct target *old, const struct target *given, const char *keyword)
{
    const char *before = value_of(old, keyword), *after = value_of(given, keyword);

    return after != NULL && (before == NULL || strcmp(before, after) != 0);
}

static void put_merged(const struct target *old, const struct target *given, struct buf *url)
{
    bool other_host = changes(old, given, "host") || changes(old, given, "hostaddr");
    bool other_login = other_host || changes(old, given, "port") || changes(old, given, "user");

    buf_printf(url, "postgresql:///?");
    for (size_t i = 0; old->options[i].keyword != NULL; i++) {
        const char *keyword = old->options[i].keyword, *value = given->options[i].value;

        if (value == NULL && !(other_login && strcmp(keyword, "password") == 0) &&
            !(other_host && strcmp(keyword, "hostaddr") == 0))
            value = old->options[i].value;
        if (value != NULL)
            where_put_url_option(url, keyword, value);
    }
    if (old->nearest || given->nearest)
        where_put_url_option(url, "route", "nearest");
}

/* Turns the arguments into a URL or connection string. */
static enum status read_arguments(const char *args, const struct var *vars, struct arena *mem,
                                  struct buf *out, bool *out_positional, struct err *err)
{
    static const char *const keywords[] = {"dbname", "user", "host", "port"};
    const char *rest = args, *word = take_word(&rest, vars, mem);

    *out_positional = word == NULL || (strchr(word, '=') == NULL && strstr(word, "://") == NULL);
    if (!*out_positional) {
        /* Unless the string is one quoted word or a variable, its quotes are for libpq. */
        args = skip_blanks(args);
        if (is_end(rest) && (strchr("\"':", *args) != NULL || strstr(word, "://") != NULL))
            buf_printf(out, "%s", word);
        else
            buf_printf(out, "%s", args);
        return ST_OK;
    }
    buf_printf(out, "postgresql:///?");
    for (size_t i = 0; word != NULL; i++, word = take_word(&rest, vars, mem)) {
        if (i == sizeof keywords / sizeof keywords[0])
            return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "unexpected argument \"%s\"",
                           word);
        if (strcmp(word, "-") != 0)
            where_put_url_option(out, keywords[i], word);
    }
    return ST_OK;
}

enum status connect_target(const char *previous, const char *args, const struct var *vars,
                           struct buf *out, struct err *err)
{
    static const char flag[] = "-reuse-previous=";
    bool has_flag = strncmp(skip_blanks(args), flag, strlen(flag)) == 0, reuse = true, positional;
    struct target old = {0}, given = {0};
    struct buf text = {0};
    struct arena mem;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    if (*previous == '\0' && getenv("MERIDIAN_URL") != NULL)
        previous = getenv("MERIDIAN_URL");
    if (has_flag && !vars_read_boolean(take_word(&args, vars, &mem) + strlen(flag), &reuse))
        TRY(err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "-reuse-previous must be on or off"));
    TRY(read_arguments(args, vars, &mem, &text, &positional, err));
    buf_put_u8(&text, '\0');
    TRY(parse_target((const char *)text.ptr, &mem, &given, err));
    if (!has_flag && !positional)
        reuse = value_of(&given, "host") == NULL && value_of(&given, "hostaddr") == NULL &&
                value_of(&given, "service") == NULL;
    TRY(parse_target(reuse ? previous : "", &mem, &old, err));
    put_merged(&old, &given, out);
    buf_put_u8(out, '\0');
out:
    buf_fini(&text);
    arena_fini(&mem);
    return st;
}
