/*
 * trust.h - keeps a superuser's import from running the code of an ordinary role.
 *
 * Checks, triggers and views run with the privileges of the session that uses them, and SET ROLE
 * does not confine them. So a superuser is refused an object that has an ordinary role's code
 * (invariant I9). If such a role only controls an object, and could add code or replace it, a move
 * is refused, and a plain import repeats the checks in each transaction. They pass for every other
 * user. Thread: the connection's.
 */
#ifndef MRD_TOOLS_IMPORT_TRUST_H
#define MRD_TOOLS_IMPORT_TRUST_H

#include "tools/import/destination.h"
#include "tools/import/options.h"
#include "tools/import/plan.h"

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

/* Sets p->is_exposed if an ordinary role could add code to the table, or replace it, while a plain
 * import runs. */
enum status trust_note_exposure(struct mrd_conn *c, struct import_plan *p,
                                const struct target_table *t, struct err *err);
/* Like destination_transaction(), for work that names the table or the journal. In an exposed
 * import it checks them first, and the server ends the transaction if code may have come since. */
enum status trust_transaction(struct mrd_conn *c, const struct import_plan *p,
                              const struct target_table *t, destination_work work, void *arg,
                              struct err *err);
/* The same in place of destination_retry(), for work that only reads. */
enum status trust_read(struct mrd_conn *c, const struct import_plan *p,
                       const struct target_table *t, destination_work work, void *arg,
                       struct err *err);

#endif
