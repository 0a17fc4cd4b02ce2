/*
 * owner_path.h - the search path on which a restore runs an owner's checks.
 *
 * A function's quoted body finds its names on that path. With any other, the owner of a schema
 * there could have its own functions run as that role. Pure functions over a snapshot.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_OWNER_PATH_H
#define MRD_SQL_RECOVERY_RESTORE_OWNER_PATH_H

#include "sql/catalog/names.h"

/* Returns the role's default path in the database, in mem, with its name in place of "$user". */
const struct search_path *owner_path(const struct catalog *c, uint32_t database, uint32_t role,
                                     struct arena *mem);
/* Returns it as a value of the setting. */
const char *owner_path_text(const struct catalog *c, uint32_t database, uint32_t role,
                            struct arena *mem);

#endif
