/*
 * check_int.h - what the checks of a restore share.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_CHECK_INT_H
#define MRD_SQL_RECOVERY_RESTORE_CHECK_INT_H

#include "sql/bind/refs.h"
#include "sql/recovery/restore/check.h"
#include "sql/recovery/restore/rows.h"

/* The qualified name of an object of the source. */
const char *check_shown(const struct restore_check *c, const struct object *o);
/* Returns today's object with the name and the kind of one at the source, or NULL. */
const struct object *check_counterpart(const struct restore_check *c, const struct object *o);
/* Returns whether today's row type has the attributes of the source's, at every depth. */
bool check_same_attributes(const struct restore_check *c, const struct object *then,
                           const struct object *now);
/* Matches the columns of replaced table number i with those of its source. */
void check_map_columns(const struct restore_check *c, size_t i, struct row_mapping *out);

/* meanings.c: warns of collations and row types that differ from the source's. */
void check_warn_of_meanings(const struct restore_check *c);
/* meanings.c: warns of attributes that get the stored values of another one of their name. */
void check_warn_of_attributes(const struct restore_check *c);
void check_warn(const struct restore_check *c);
/* residency.c: 55000 if restored rows could leave a residency that they were given later. */
enum status check_residencies(const struct restore_check *c, struct err *err) MRD_CHECKED;
/* trust.c: 42501 if a definition of `o` would take what another role has put under a name. */
enum status check_trust(const struct restore_check *c, const struct object *o,
                        struct err *err) MRD_CHECKED;
/* Returns the references of a part that comes back to an object in use, and their object. */
struct refs check_refs_of_dependent(const struct catalog *then, const struct dependent *d,
                                    const struct object **out_part);
/* 42501 if replaced table number i would give its rows to another role's table of that name. */
enum status check_successor(const struct restore_check *c, size_t i, struct err *err) MRD_CHECKED;

#endif
