/* collation.h - the collations that exist. All of them compare text by its bytes. */
#ifndef MRD_SQL_PARSE_COLLATION_H
#define MRD_SQL_PARSE_COLLATION_H

#include <stdbool.h>
#include <string.h>

#include "sql/types/datum.h"
#include "sql/types/type_decl.h"

#define COLLATION_MISSING "collation \"%s\" for encoding \"UTF8\" does not exist"

enum { N_COLLATIONS = 4 };

struct collation {
    uint32_t id;
    const char *name;
    const char *locale; /* NULL: the database's */
};

static inline const struct collation *collation_at(int i)
{
    static const struct collation all[N_COLLATIONS] = {{COLLATION_DEFAULT, "default", NULL},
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

static inline bool collation_exists(const char *name)
{
    return collation_called(name) != COLLATION_NONE;
}

static inline bool type_is_collatable(enum sql_type type)
{
    type = type_is_array(type) ? type_item_of(type) : type;
    return type == TYPE_TEXT || type == TYPE_VARCHAR || type == TYPE_BPCHAR || type == TYPE_NAME ||
           type == TYPE_CITEXT;
}

#endif
