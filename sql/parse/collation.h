/* collation.h - the collations that exist. All of them compare text by its bytes. */
#ifndef MRD_SQL_PARSE_COLLATION_H
#define MRD_SQL_PARSE_COLLATION_H

#include <stdbool.h>
#include <string.h>

#define COLLATION_MISSING "collation \"%s\" for encoding \"UTF8\" does not exist"

static inline bool collation_exists(const char *name)
{
    return strcmp(name, "default") == 0 || strcmp(name, "C") == 0 || strcmp(name, "POSIX") == 0 ||
           strcmp(name, "ucs_basic") == 0;
}

#endif
