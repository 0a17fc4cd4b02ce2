/*
 * verify.h - reads the imported tables back, for the comparison with the sources.
 */
#ifndef MRD_TOOLS_IMPORT_VERIFY_H
#define MRD_TOOLS_IMPORT_VERIFY_H

#include "tools/import/plan.h"

/* Sets each table's totals, n_found and found_checksum. Fails if a source has lost rows. */
enum status verify_tables(struct import_plan *p, struct err *err);

static inline bool verify_matches(const struct target_table *t)
{
    return t->n_found == t->n_loaded && t->found_checksum == t->checksum;
}

#endif
