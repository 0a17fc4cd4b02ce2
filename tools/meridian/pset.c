#include "tools/meridian/pset.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/check.h"
#include "tools/meridian/vars.h"

enum option_kind { OPTION_SWITCH, OPTION_CHOICE, OPTION_TEXT };

struct option {
    const char *name, *label;
    enum option_kind kind;
    size_t at;            /* in struct shell: of a bool, an enum or a char[TABLE_TEXT_MAX] */
    const char *words[4]; /* of a choice, in the order of its enum; NULL behind the last */
};

#define AT(field) offsetof(struct shell, field)
static const struct option options[] = {
    {"border", "Border style", OPTION_CHOICE, AT(table.border), {"0", "1", "2"}},
    {"csv_fieldsep", "Field separator for CSV", OPTION_TEXT, AT(table.csv_separator), {0}},
    {"expanded", "Expanded display", OPTION_CHOICE, AT(table.expanded), {"off", "on", "auto"}},
    {"fieldsep", "Field separator", OPTION_TEXT, AT(table.field_separator), {0}},
    {"footer", "Default footer", OPTION_SWITCH, AT(table.footer), {0}},
    {"format", "Output format", OPTION_CHOICE, AT(table.format), {"aligned", "csv", "unaligned"}},
    {"linestyle", "Line style", OPTION_CHOICE, AT(table.lines), {"ascii", "unicode"}},
    {"null", "Null display", OPTION_TEXT, AT(table.null_text), {0}},
    {"pager", "Pager", OPTION_SWITCH, AT(pager), {0}},
    {"recordsep", "Record separator", OPTION_TEXT, AT(table.record_separator), {0}},
    {"title", "Title", OPTION_TEXT, AT(table.title), {0}},
    {"tuples_only", "Tuples only", OPTION_SWITCH, AT(table.tuples_only), {0}},
};
enum { N_OPTIONS = sizeof options / sizeof options[0] };

static void *field_of(struct shell *sh, const struct option *o)
{
    return (char *)sh + o->at;
}

static bool set_switch(bool *on, const char *value)
{
    if (value != NULL)
        return vars_read_boolean(value, on);
    *on = !*on;
    return true;
}

/* By a word or its beginning. One that begins with off and on is a switch, too. */
static bool set_choice(const struct option *o, unsigned *choice, const char *value)
{
    bool on = *choice != 0;

    if (strcmp(o->words[0], "off") == 0 && set_switch(&on, value)) {
        *choice = on;
        return true;
    }
    for (unsigned i = 0; value != NULL && *value != '\0' && o->words[i] != NULL; i++) {
        if (strncasecmp(o->words[i], value, strlen(value)) == 0) {
            *choice = i;
            return true;
        }
    }
    return value == NULL;
}

static bool set_text(const struct shell *sh, char *text, const char *value)
{
    if (value == NULL)
        value = text == sh->table.title ? "" : NULL;
    if (value == NULL)
        return true;
    if (strlen(value) >= TABLE_TEXT_MAX)
        return false;
    if (text == sh->table.csv_separator && (strlen(value) != 1 || strchr("\"\n\r", *value) != NULL))
        return false;
    memcpy(text, value, strlen(value) + 1);
    return true;
}

static bool set(struct shell *sh, const struct option *o, const char *value)
{
    switch (o->kind) {
    case OPTION_SWITCH:
        return set_switch(field_of(sh, o), value);
    case OPTION_CHOICE:
        return set_choice(o, field_of(sh, o), value);
    case OPTION_TEXT:
        return set_text(sh, field_of(sh, o), value);
    }
    return false;
}

static void put_value(struct shell *sh, const struct option *o)
{
    switch (o->kind) {
    case OPTION_SWITCH:
        (void)fputs(*(bool *)field_of(sh, o) ? "on" : "off", stdout);
        break;
    case OPTION_CHOICE:
        (void)fputs(o->words[*(unsigned *)field_of(sh, o)], stdout);
        break;
    case OPTION_TEXT:
        (void)printf("\"%s\"",
                     strcmp(field_of(sh, o), "\n") == 0 ? "\\n" : (char *)field_of(sh, o));
        break;
    }
}

bool pset_change(struct shell *sh, const char *name, const char *value)
{
    const struct option *o = options;

    while (o < options + N_OPTIONS && strcmp(o->name, name) != 0)
        o++;
    if (o == options + N_OPTIONS) {
        (void)fprintf(stderr, "Unknown option %s. Run \\pset to list the options.\n", name);
        return false;
    }
    if (!set(sh, o, value)) {
        (void)fprintf(stderr, "\"%s\" is not a valid value for %s.\n", value, name);
        return false;
    }
    if (!sh->quiet) {
        (void)printf("%s is ", o->label);
        put_value(sh, o);
        (void)puts(".");
    }
    return true;
}

bool pset_assign(struct shell *sh, const char *assignment)
{
    char *value = xstrdup(assignment), *name = strsep(&value, "=");
    bool quiet = sh->quiet, ok;

    sh->quiet = true;
    ok = pset_change(sh, name, value);
    sh->quiet = quiet;
    free(name);
    return ok;
}

bool pset_is_assignment(const char *text)
{
    for (const struct option *o = options; o < options + N_OPTIONS; o++)
        if (strncmp(text, o->name, strlen(o->name)) == 0 && text[strlen(o->name)] == '=')
            return true;
    return false;
}

void pset_list(struct shell *sh)
{
    for (const struct option *o = options; o < options + N_OPTIONS; o++) {
        (void)printf("%-16s", o->name);
        put_value(sh, o);
        (void)putchar('\n');
    }
}
