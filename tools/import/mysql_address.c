#include "tools/import/mysql_address.h"

#include <stdlib.h>

#include "tools/import/text.h"

/* Decodes %XX in place. Any other percent sign stays. */
static const char *decode(char *text)
{
    char *to = text;

    for (const char *p = text; *p != '\0'; p++) {
        if (*p == '%' && hex_value(p[1]) >= 0 && hex_value(p[2]) >= 0) {
            *to++ = (char)(hex_value(p[1]) << 4 | hex_value(p[2]));
            p += 2;
        } else {
            *to++ = *p;
        }
    }
    *to = '\0';
    return text;
}

/* Ends the string at `separator`, and returns what follows it. NULL stays NULL. */
static char *split_at(char *separator)
{
    if (separator == NULL)
        return NULL;
    *separator = '\0';
    return separator + 1;
}

static const char *parse_host(struct mysql_address *out, char *host)
{
    char *bracket = host[0] == '[' ? strchr(host, ']') : NULL;
    char *port = split_at(strchr(bracket != NULL ? bracket : host, ':'));

    if (port != NULL) {
        char *end;
        unsigned long number = strtoul(port, &end, 10);

        if (*end != '\0' || number < 1 || number > UINT16_MAX)
            return "has an invalid port";
        out->port = (unsigned)number;
    }
    out->host = split_at(bracket) != NULL ? host + 1 : host;
    return out->host[0] == '\0' ? "has no host" : NULL;
}

const char *mysql_address_parse(struct mysql_address *out, const char *url, struct arena *mem)
{
    static const char socket_option[] = "socket=";
    const char *scheme_end = strstr(url, "://");
    char *user = arena_strdup(mem, scheme_end + 3);
    /* The last "@" ends the password, so that no part of one can be taken for the host. */
    char *host = split_at(strrchr(user, '@'));
    char *database, *option;

    if (!text_in_list(bytes_of(url, (size_t)(scheme_end - url)), "mysql mariadb"))
        return "does not begin with mysql://";
    if (host != NULL) {
        char *password = split_at(strchr(user, ':'));

        out->password = password != NULL ? decode(password) : NULL;
        out->user = decode(user);
    } else {
        host = user;
    }
    option = split_at(strchr(host, '?'));
    database = split_at(strchr(host, '/'));
    if (database == NULL || *database == '\0')
        return "names no database";
    out->database = decode(database);
    if (option != NULL) {
        if (!bytes_starts(bytes_str(option), bytes_str(socket_option)) || strchr(option, '&'))
            return "has an option other than socket";
        out->socket = decode(option + strlen(socket_option));
    }
    return parse_host(out, host);
}

const char *mysql_address_name(const struct mysql_address *a, struct arena *mem)
{
    bool is_ipv6 = strchr(a->host, ':') != NULL;

    return arena_printf(mem, "mysql://%s%s%s%s/%s%s%s", is_ipv6 ? "[" : "", a->host,
                        is_ipv6 ? "]" : "", a->port != 0 ? arena_printf(mem, ":%u", a->port) : "",
                        a->database, a->socket != NULL ? "?socket=" : "",
                        a->socket != NULL ? a->socket : "");
}
