/*
 * compare.h - finds where the definitions that a restore has created differ from the source's.
 *
 * Thread: any; pure functions over snapshots.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_COMPARE_H
#define MRD_SQL_RECOVERY_RESTORE_COMPARE_H

#include "base/array.h"
#include "sql/recovery/dump/dump.h"

/* The texts that describe one side. They are borrowed. */
struct definitions {
    ARRAY_OF(const char *)
};

/* Adds a statement, if it defines something that exists before a restore is published. */
void definitions_add(struct definitions *d, const struct dump_statement *statement,
                     struct arena *mem);
/* Reports each text that only one side has. It reorders both sides. */
void definitions_compare(struct definitions *source, struct definitions *restored,
                         void (*differs)(void *arg, const char *text, bool is_restored), void *arg);

#endif
