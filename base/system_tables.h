/*
 * system_tables.h - the ids of all system tables, from system_tables.def.
 *
 * Their rows are ordinary versioned rows in the catalog tablet. A key starts with SYSTEM_DATABASE
 * and the table's id. Threads: any.
 */
#ifndef MRD_BASE_SYSTEM_TABLES_H
#define MRD_BASE_SYSTEM_TABLES_H

#include <stdint.h>

enum { SYSTEM_DATABASE = 0 };

enum {
#define SYSTEM_TABLE(constant, id, backup, contents) constant = (id),
#include "base/system_tables.def"
#undef SYSTEM_TABLE
};

enum system_table_backup { SYSTEM_TABLE_UNKNOWN, SYSTEM_TABLE_COPIED, SYSTEM_TABLE_LOCAL };

/* How a cluster restore treats the table. UNKNOWN: this release has no table with that id. */
enum system_table_backup system_table_backup(uint64_t id);

#endif
