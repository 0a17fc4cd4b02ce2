/*
 * virtual_statements.h - meridian.statements and pg_stat_statements. Thread: the session's.
 */
#ifndef MRD_SQL_VIRTUAL_STATEMENTS_H
#define MRD_SQL_VIRTUAL_STATEMENTS_H

#include "sql/bind/bind.h"

extern const struct virtual_table virtual_statements_view;

/* Converts between a database's id and its pg_database.oid. */
uint32_t pg_database_oid_of(uint32_t id);
uint32_t pg_database_id_of(int64_t oid);
/* Returns NULL for a database that has been dropped. */
const char *pg_database_name_of(const struct catalog *c, uint32_t id);

#endif
