/*
 * last_states.h - who owned a dropped table last, and whether it had row-level security.
 *
 * A DROP must not give the rows back to a role that had lost them. Thread: any.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_LAST_STATES_H
#define MRD_SQL_RECOVERY_RESTORE_LAST_STATES_H

#include "sql/recovery/restore/check.h"

struct last_state {
    /* False if the table exists, if the history does not reach its drop, or if it was restored
     * after that. */
    bool is_known;
    uint32_t owner;
    bool row_security, force_row_security;
};

/* Returns a state for each of the request's tables, in c->then->mem. The source must be this
 * cluster's. It uses only `request`, `then`, `now`, `space` and `how`. */
enum status restore_find_last_states(const struct restore_check *c, const struct last_state **out,
                                     struct err *err) MRD_CHECKED;

#endif
