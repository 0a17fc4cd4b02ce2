/*
 * translate.h - writes the SQL that creates a plan's tables.
 */
#ifndef MRD_TOOLS_IMPORT_TRANSLATE_H
#define MRD_TOOLS_IMPORT_TRANSLATE_H

#include "tools/import/plan.h"

/* Sets create_sql and foreign_keys of each table, and adds a note for each change of meaning. */
enum status translate_plan(struct import_plan *p, struct err *err);

#endif
