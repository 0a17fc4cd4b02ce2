/*
 * loaded_tables.h - holds off the expiry of the tables into which a session loads a dump.
 *
 * The rest of the dump may bring rows, keys and triggers that keep an expired row, in tables that
 * nothing in the catalog leads to. So the session shares a lock on each such table until it ends or
 * stops loading, and the expiry deletes nothing while anybody has that. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_LOADED_TABLES_H
#define MRD_SQL_SESSION_LOADED_TABLES_H

#include "sql/bind/bind.h"

struct session;

/* Call it before a statement runs. A load that has ended releases its locks here. */
enum status loaded_tables_follow(struct session *s, const struct bound *b,
                                 struct err *err) MRD_CHECKED;
void loaded_tables_release(struct session *s);

#endif
