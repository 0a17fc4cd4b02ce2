#include "tools/meridian/where.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* name='value' of libpq's connection string. */
static void put_keyword(struct buf *b, const char *name, const char *value)
{
    if (value == NULL)
        return;
    buf_put(b, name, strlen(name));
    buf_put(b, "='", 2);
    for (; *value != '\0'; value++) {
        if (*value == '\'' || *value == '\\')
            buf_put_u8(b, '\\');
        buf_put_u8(b, (uint8_t)*value);
    }
    buf_put(b, "' ", 2);
}

/* libpq pairs hosts with ports, so a single host is repeated for a list of ports. */
static void put_hosts(struct buf *out, const char *host, const char *ports)
{
    struct buf list = {0};

    buf_printf(&list, "%s", host);
    for (const char *p = ports; *p != '\0' && strchr(host, ',') == NULL; p++)
        if (*p == ',')
            buf_printf(&list, ",%s", host);
    buf_put_u8(&list, '\0');
    put_keyword(out, "host", (const char *)list.ptr);
    buf_fini(&list);
}

void where_put_url_option(struct buf *url, const char *keyword, const char *value)
{
    buf_printf(url, "%s%s=", url->ptr[url->len - 1] == '?' ? "" : "&", keyword);
    for (const unsigned char *p = (const unsigned char *)value; *p != '\0'; p++)
        buf_printf(url, *p < 0x80 && isalnum(*p) ? "%c" : "%%%02X", *p);
}

/* Of two values for a keyword, libpq takes the later one. */
static void put_url_with_flags(const struct where *w, struct buf *out)
{
    const char *const flags[][2] = {
        {"host", w->host}, {"port", w->port}, {"user", w->user}, {"dbname", w->database}};
    const char *scheme_end = strstr(w->url, "://");
    bool is_url = scheme_end != NULL && scheme_end < w->url + strcspn(w->url, "=");

    buf_printf(out, "%s", w->url);
    for (size_t i = 0; i < sizeof flags / sizeof flags[0]; i++) {
        if (flags[i][1] == NULL)
            continue;
        if (!is_url) {
            buf_put_u8(out, ' ');
            put_keyword(out, flags[i][0], flags[i][1]);
            continue;
        }
        if (memchr(out->ptr, '?', out->len) == NULL)
            buf_put_u8(out, '?');
        where_put_url_option(out, flags[i][0], flags[i][1]);
    }
}

/* `used` is the default that takes the variable's place. */
static void warn_if_ignored(const char *variable, const char *used, const char *remedy)
{
    const char *value = getenv(variable);

    if (value != NULL && *value != '\0' && strcmp(value, used) != 0)
        (void)fprintf(stderr, "meridian: warning: %s is ignored, and %s is used; give %s\n",
                      variable, used, remedy);
}

/* The environment may be meant for a PostgreSQL server, so it is not obeyed; but whoever expects
 * it to be must not work on the wrong database unawares. */
static void warn_of_environment(const struct where *w)
{
    if (w->host == NULL && w->port == NULL) {
        warn_if_ignored("MERIDIAN_URL", "127.0.0.1:5433", "it as an argument beside -U or -d");
        warn_if_ignored("PGSERVICE", "127.0.0.1:5433", "service=NAME as an argument");
    }
    if (w->host == NULL)
        warn_if_ignored("PGHOST", "127.0.0.1",
                        "-h, or the URL meridian:// to follow the PG variables");
    if (w->port == NULL)
        warn_if_ignored("PGPORT", "5433", "-p, or the URL meridian:// to follow the PG variables");
    if (w->database == NULL)
        warn_if_ignored("PGDATABASE", "meridian",
                        "-d, or the URL meridian:// to follow the PG variables");
}

bool where_take_flag(struct where *w, int flag, const char *value)
{
    if (flag == 'h')
        w->host = value;
    else if (flag == 'p')
        w->port = value;
    else if (flag == 'U')
        w->user = value;
    else if (flag == 'd')
        w->database = value;
    else
        return false;
    return true;
}

void where_put(const struct where *w, struct buf *out)
{
    bool flags = w->host != NULL || w->port != NULL || w->user != NULL || w->database != NULL;

    if (w->url != NULL) {
        put_url_with_flags(w, out);
    } else if (flags || getenv("MERIDIAN_URL") == NULL) {
        const char *user = w->user != NULL ? w->user : getenv("PGUSER");
        const char *port = w->port != NULL ? w->port : "5433";

        warn_of_environment(w);
        put_hosts(out, w->host != NULL ? w->host : "127.0.0.1", port);
        put_keyword(out, "port", port);
        put_keyword(out, "user", user != NULL ? user : getenv("USER"));
        put_keyword(out, "dbname", w->database != NULL ? w->database : "meridian");
    }
    buf_put_u8(out, 0);
}
