/* The names of the isolation levels. */
#include <strings.h>

#include "sql/settings/settings.h"

static const char *const names[] = {
    [ISOLATION_READ_UNCOMMITTED] = "read uncommitted",
    [ISOLATION_READ_COMMITTED] = "read committed",
    [ISOLATION_REPEATABLE_READ] = "repeatable read",
    [ISOLATION_SERIALIZABLE] = "serializable",
};

const char *isolation_name(enum isolation level)
{
    return names[level];
}

enum isolation isolation_of_name(const char *name)
{
    for (int i = ISOLATION_READ_UNCOMMITTED; i <= ISOLATION_SERIALIZABLE; i++)
        if (strcasecmp(names[i], name) == 0)
            return (enum isolation)i;
    return ISOLATION_UNSET;
}
