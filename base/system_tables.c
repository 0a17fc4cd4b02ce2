#include "base/system_tables.h"

enum system_table_backup system_table_backup(uint64_t id)
{
    /* A switch, so that the compiler rejects two tables with one id. */
    switch (id) {
#define SYSTEM_TABLE(constant, number, backup, contents) \
    case constant: /* NOLINT(bugprone-branch-clone) */   \
        return SYSTEM_TABLE_##backup;
#include "base/system_tables.def"
#undef SYSTEM_TABLE
    default:
        return SYSTEM_TABLE_UNKNOWN;
    }
}
