/*
 * table_restore_script.h - the statements that create restored objects in the staging area, and
 * what is left out if one of them fails.
 *
 * Thread: the job's.
 */
#ifndef MRD_SQL_TABLE_RESTORE_SCRIPT_H
#define MRD_SQL_TABLE_RESTORE_SCRIPT_H

#include "base/array.h"
#include "sql/recovery/restore/staged_bodies.h"
#include "sql/recovery/table_restore.h"

enum stage { BEFORE_ROWS, AFTER_ROWS, WITH_NAME, NEVER };

struct staged {
    struct restore_run *run;
    struct {
        ARRAY_OF(struct dump_statement)
    } script;
    struct catalog *today; /* when the script was printed; a reference */
    struct staged_bodies bodies;
};

struct script_part {
    const struct staged *g;
    enum stage stage;
    size_t from, to;
    const struct dump_statement *failed; /* the one that was refused, or NULL */
};

/* Fills in the script, `today`, `bodies` and `run->named`. */
enum status script_print(struct staged *g, struct err *err) MRD_CHECKED;
enum stage script_stage_of(const struct staged *g, const struct dump_statement *statement);
/* Runs a script_part, for restore_in_transaction(). */
enum status script_run_part(struct restore_run *run, void *arg, struct err *err) MRD_CHECKED;

/* A restore_omitted_fn for a struct staged. */
bool script_is_omitted(const void *arg, const struct dump_statement *statement);
enum status script_recall_omitted(struct restore_run *run, struct err *err) MRD_CHECKED;
enum status script_close_captured(const struct staged *g, struct err *err) MRD_CHECKED;
bool script_does_not_bind(const struct err *why);
/* These return true if the restore can go on without the statement that has failed. */
bool script_omit_index(const struct staged *g, const struct dump_statement *statement,
                       const struct err *why);
bool script_omit_failed(struct script_part *part, const struct err *why);
bool script_omit_role_setting(struct script_part *part, const struct err *why);

#endif
