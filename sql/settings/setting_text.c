#include "sql/settings/setting_text.h"

#include "base/text.h"
#include "sql/parse/deparse.h"
#include "sql/types/ts_config.h"
#include "sql/types/utf8.h"

#include <ctype.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

int64_t setting_parse_ms(const char *v)
{
    static const struct {
        const char *name;
        double ms;
    } units[] = {{"", 1},        {"us", 0.001},  {"ms", 1},      {"s", 1000},
                 {"min", 60000}, {"h", 3600000}, {"d", 86400000}};
    char *end;
    double n = strtod(v, &end);

    if (end == v || !(n >= 0 && n <= (double)(INT64_C(1) << 40)))
        return -1;
    end += strspn(end, " ");
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++)
        if (strcmp(end, units[i].name) == 0 && n * units[i].ms < (double)INT64_MAX)
            return llrint(n * units[i].ms);
    return -1;
}

const char *setting_parse_bool(const char *v)
{
    static const char *const yes[] = {"on", "true", "yes", "1", "t", "y"};
    static const char *const no[] = {"off", "false", "no", "0", "f", "n"};

    for (size_t i = 0; i < sizeof yes / sizeof yes[0]; i++) {
        if (strcasecmp(v, yes[i]) == 0)
            return "on";
        if (strcasecmp(v, no[i]) == 0)
            return "off";
    }
    return NULL;
}

int64_t setting_limit_ns(const char *v)
{
    int64_t ms = setting_parse_ms(v);

    return ms < 0 || ms > INT64_MAX / 1000000 ? INT64_MAX : ms * 1000000;
}

const char *setting_put_ms(int64_t ms, char *room)
{
    static const struct {
        int64_t ms;
        const char *name;
    } units[] = {{86400000, "d"}, {3600000, "h"}, {60000, "min"}, {1000, "s"}, {1, "ms"}};
    size_t i = 0;

    while (ms % units[i].ms != 0)
        i++;
    (void)snprintf(room, ZONE_NAME_MAX, "%lld%s", (long long)(ms / units[i].ms),
                   ms == 0 ? "" : units[i].name);
    return room;
}

/* The next name of a list, without its quotes; false at the end. */
static bool next_name(const char **at, char *out, size_t size)
{
    const char *p = *at + strspn(*at, " ,");
    const char *stop = *p == '"' ? "\"" : " ,";
    size_t n;

    p += *p == '"';
    n = strcspn(p, stop);
    *at = p + n + (p[n] == '"');
    (void)snprintf(out, size, "%.*s", (int)n, p);
    return n > 0;
}

static const char *const date_forms[] = {"ISO", "SQL", "Postgres", "German"};
static const char *const date_orders[] = {"MDY", "DMY", "YMD"};

int setting_word_among(const char *word, const char *const *words, int n)
{
    while (n-- > 0 && strcasecmp(word, words[n]) != 0)
        ;
    return n;
}

bool setting_read_date_style(const char *v, struct text_style *io)
{
    int form = -1, order = -1;
    char word[16];

    while (next_name(&v, word, sizeof word)) {
        int f = setting_word_among(word, date_forms, 4),
            o = setting_word_among(word, date_orders, 3);

        if (strncasecmp(word, "euro", 4) == 0)
            o = DATE_ORDER_DMY;
        if (strcasecmp(word, "us") == 0 || strncasecmp(word, "noneuro", 7) == 0)
            o = DATE_ORDER_MDY;
        if ((f < 0 && o < 0) || (f >= 0 && form >= 0 && f != form) ||
            (o >= 0 && order >= 0 && o != order))
            return false;
        form = f >= 0 ? f : form;
        order = o >= 0 ? o : order;
    }
    if (form >= 0)
        io->date_form = (enum date_form)form;
    if (order >= 0 || form == DATE_FORM_GERMAN)
        io->date_order = order >= 0 ? (enum date_order)order : DATE_ORDER_DMY;
    return true;
}

const char *setting_put_date_style(const char *v, struct text_style style, char *room)
{
    if (!setting_read_date_style(v, &style))
        return NULL;
    (void)snprintf(room, ZONE_NAME_MAX, "%s, %s", date_forms[style.date_form],
                   date_orders[style.date_order]);
    return room;
}

bool setting_next_schema(const char **at, char *out, size_t size)
{
    static const char separators[] = ", \t\n\r\f";
    const char *p = *at + strspn(*at, separators);
    bool quoted = *p == '"';
    size_t n = 0;

    if (*p == 0)
        return false;
    for (p += quoted; *p != 0 && (quoted ? *p != '"' || p[1] == '"' : !strchr(separators, *p));
         p++) {
        if (quoted && *p == '"')
            p++;
        if (n + 1 < size)
            out[n++] = quoted ? *p : (char)tolower((unsigned char)*p);
    }
    out[n] = 0;
    *at = p + (quoted && *p == '"');
    return true;
}

const char *setting_canonical_path(const char *path, struct arena *mem)
{
    const size_t size = strlen(path) + 1;
    char *name = arena_alloc(mem, size);
    struct buf out = {0};

    while (setting_next_schema(&path, name, size)) {
        buf_put(&out, ", ", out.len > 0 ? 2 : 0);
        deparse_ident(&out, name);
    }
    if (out.len == 0)
        deparse_ident(&out, "");
    return buf_finish(&out, mem);
}

void setting_make_printable(char *name)
{
    utf8_repair(name);
    for (char *at = name; *at != '\0'; at++) {
        if ((unsigned char)*at < ' ' || *at == 0x7f)
            *at = '?';
    }
}

bool setting_in_range(const char *v, long least, long most)
{
    char *end;
    long n = strtol(v, &end, 10);

    return end != v && *end == '\0' && n >= least && n <= most;
}

bool setting_is_fraction(const char *v)
{
    char *end;
    double n = strtod(v, &end);

    return end != v && *end == '\0' && n >= 0 && n <= 1;
}

/* PostgreSQL's levels of messages, the lowest first. */
static const char *const levels[] = {"debug5", "debug4", "debug3", "debug2",  "debug1",
                                     "log",    "info",   "notice", "warning", "error"};

int setting_level_of(const char *name)
{
    for (int i = 0; i < (int)(sizeof levels / sizeof levels[0]); i++) {
        if (strcasecmp(levels[i], name) == 0)
            return i;
    }
    return strcasecmp(name, "debug") == 0 ? setting_level_of("debug2") : -1;
}

const char *setting_level_name(const char *name)
{
    return setting_level_of(name) >= 0 ? levels[setting_level_of(name)] : NULL;
}

const char *setting_put_search_config(const char *v, char *room)
{
    uint32_t config = ts_config_named(bytes_str(v));

    if (config == 0)
        return NULL;
    (void)snprintf(room, ZONE_NAME_MAX, "pg_catalog.%s", ts_config_name(config));
    return room;
}
