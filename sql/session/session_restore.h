/*
 * session_restore.h - the end of an interleaved table's restore (sql/catalog/dump_options.h).
 *
 * Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_RESTORE_H
#define MRD_SQL_SESSION_RESTORE_H

#include "sql/parse/ast.h"

struct session;

/* If a dump adds the foreign key that CREATE TABLE has made already, validates that one and sets
 * *out_done. */
enum status session_restore_interleaving(struct session *s, const struct stmt *stmt, bool *out_done,
                                         struct err *err) MRD_CHECKED;

#endif
