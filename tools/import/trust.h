/*
 * trust.h - keeps a superuser's import from running the code of an ordinary role.
 *
 * Checks, triggers and views run with the privileges of the session that uses them, and SET ROLE
 * does not confine them. So a superuser is refused an object that has an ordinary role's code
 * (invariant I9). If such a role only controls an object, and could add code or replace it, a move
 * is refused and a plain import prints a warning. The checks pass for every other user.
 * Thread: the connection's.
 */
#ifndef MRD_TOOLS_IMPORT_TRUST_H
#define MRD_TOOLS_IMPORT_TRUST_H

#include "tools/import/destination.h"
#include "tools/import/options.h"

/* Checks the schema of --schema, and the import's own objects in it. Returns ST_NOTFOUND if it does
 * not exist. */
enum status trust_check_schema(struct mrd_conn *c, const struct import_options *o, struct err *err);
/* The same for a schema in which the import may use any object. */
enum status trust_check_whole_schema(struct mrd_conn *c, const struct import_options *o,
                                     const char *name, struct err *err);
/* Refuses to create a source's object if its owner is not a superuser in the destination. */
enum status trust_check_source_owner(struct mrd_conn *c, const struct import_options *o,
                                     const char *owner, const char *object, struct err *err);
/* Checks a table, its partitions, and the functions and domains that they use. */
enum status trust_check_table(struct mrd_conn *c, const struct import_options *o,
                              const char *sql_name, struct err *err);

#endif
