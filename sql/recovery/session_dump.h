/*
 * session_dump.h - prints a catalog's objects as SQL (sql/recovery/dump), with a session's help.
 *
 * Thread: the session's; sql_database_dump_schema() may be called from any thread, and blocks.
 */
#ifndef MRD_SQL_SESSION_DUMP_H
#define MRD_SQL_SESSION_DUMP_H

#include "sql/parse/ast.h"
#include "sql/recovery/dump/dump.h"
#include "sql/session/session.h"

struct row_out;

/* Appends a psql script that creates all databases of the catalog `all`, with their objects. It
 * expects the roles to exist. A database that is too large for it only gets a comment. */
enum status sql_database_dump_schema(struct sql_database *db, struct catalog *all, struct buf *out,
                                     struct err *err) MRD_CHECKED;

enum status session_show_create(struct session *s, const struct show_stmt *t,
                                const struct row_out *out, struct err *err) MRD_CHECKED;
void session_show_create_columns(const struct show_stmt *t, struct arena *mem,
                                 struct column_desc **out, size_t *out_n);

/* What session_enter_catalog() has replaced. */
struct session_names {
    struct catalog *catalog;
    struct func_env env;
};
/* Makes session_env() fit for dump_options.env of another catalog: names are qualified, and values
 * are printed alike whatever the settings are. No statement may run until session_leave_catalog().
 * The catalog is borrowed. */
void session_enter_catalog(struct session *s, struct catalog *c, struct session_names *out_saved);
void session_leave_catalog(struct session *s, const struct session_names *saved);

#endif
