/* collation.h - the basic collations, which compare text by its bytes. */
#ifndef MRD_SQL_PARSE_COLLATION_H
#define MRD_SQL_PARSE_COLLATION_H

#include <stdbool.h>
#include <string.h>

#include "sql/types/collator.h"
#include "sql/types/type_decl.h"

enum { N_COLLATIONS = 4 };

struct basic_collation {
    uint32_t id;
    const char *name;
    const char *locale; /* NULL: the database's */
};

static inline const struct basic_collation *collation_at(int i)
{
    static const struct basic_collation all[N_COLLATIONS] = {
        {COLLATION_DEFAULT, "default", NULL},
        {COLLATION_C, "C", "C"},
        {COLLATION_POSIX, "POSIX", "POSIX"},
        {COLLATION_UCS_BASIC, "ucs_basic", "C"}};

    return &all[i];
}

/* Returns COLLATION_NONE if the name is unknown or NULL. */
static inline uint32_t collation_called(const char *name)
{
    for (int i = 0; name != NULL && i < N_COLLATIONS; i++) {
        if (strcmp(collation_at(i)->name, name) == 0)
            return collation_at(i)->id;
    }
    return COLLATION_NONE;
}

/* Returns NULL if the number is unknown. */
static inline const char *collation_name(uint32_t id)
{
    for (int i = 0; i < N_COLLATIONS; i++) {
        if (collation_at(i)->id == (id == COLLATION_NONE ? COLLATION_DEFAULT : id))
            return collation_at(i)->name;
    }
    return NULL;
}

#endif
