/*
 * captures.h - names in restored definitions that have passed to another table or column.
 *
 * A definition is restored from its text, so it follows the name. That is what a migration by a
 * swap of names wants, but it may also change what a key or a policy means. Thread: any.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_CAPTURES_H
#define MRD_SQL_RECOVERY_RESTORE_CAPTURES_H

#include "sql/bind/refs.h"
#include "sql/recovery/restore/spec.h"

struct capture {
    const char *shown; /* "column a of table public.t", in mem; NULL if there is none */
    bool is_column;    /* that still exists under another name */
    bool is_gone;      /* a column that was dropped, or given another type or collation */
};

/* Finds a name in `o` of the source whose bearer is not restored, and that another has today.
 * Renamed columns come first, and then replaced ones. */
struct capture restore_find_capture(const struct restore_spec *r, const struct catalog *then,
                                    const struct object *o, const struct catalog *now,
                                    struct arena *mem);
/* A text may still bind after a column was added or dropped, and then mean something else: a bare
 * name or an alias finds another column, or a NATURAL JOIN compares others. Returns 42702 if that
 * has happened to `is`, which was created from the text of the source's `was`. */
enum status restore_check_columns(const struct catalog *then, const struct object *was,
                                  const struct catalog *now, const struct object *is,
                                  struct arena *mem, struct err *err) MRD_CHECKED;
/* Does the reference belong to a foreign key or index that the request leaves out? */
bool restore_drops_reference(const struct restore_spec *r, const struct object *o,
                             const struct ref *ref);

#endif
