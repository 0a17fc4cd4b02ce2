#include "sql/parse/qualifier.h"

#include <stdio.h>
#include <string.h>

#include "sql/parse/parse_int.h"

enum { NAME_SIZE = 64 };

static char *own_database(void)
{
    static _Thread_local char name[NAME_SIZE];

    return name;
}

void qualifier_use_database(const char *name)
{
    (void)snprintf(own_database(), NAME_SIZE, "%s", name);
}

bool qualifier_is_own(const char *name)
{
    const char *own = own_database();

    /* The first database has two names. */
    return own[0] == '\0' || strcmp(name, own) == 0 ||
           (strcmp(own, "meridian") == 0 && strcmp(name, "postgres") == 0);
}

void check_database(struct parser *p, struct ident_list parts)
{
    if (!p->kept && !qualifier_is_own(parts.items[0].name))
        parser_fail(p, SQLSTATE_FEATURE_NOT_SUPPORTED, parts.items[0].pos,
                    "cross-database references are not implemented: %s", dotted_text(p, parts));
}
