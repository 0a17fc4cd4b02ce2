/*
 * restriction.h - runs an owner's code in the session of another role.
 *
 * This is PostgreSQL's security-restricted operation. The code acts as its owner, and leaves
 * nothing that the session's own role could later run or be misled by: its settings are undone, its
 * cursors are closed, its advisory locks are released, and what cannot be undone is refused with
 * 42501. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_RESTRICTION_H
#define MRD_SQL_SESSION_RESTRICTION_H

#include "base/rng.h"
#include "sql/session/currvals.h"
#include "sql/session/routine_frame.h"

/* The session-level advisory locks that an owner's code holds, once for each time it took them. */
struct owner_locks {
    ARRAY_OF(struct func_lock)
};

struct restriction {
    struct restriction *outer;
    struct routine_frame as_owner;
    uint64_t n_made_portals;
    size_t n_deferred_triggers;
    size_t n_custom_settings;
    struct {
        ARRAY_OF(struct setting_override)
    } settings; /* as they were before their first change */
    struct owner_locks locks;
    struct rng rng; /* the session's, which the operation does not use */
    struct currval_mark currvals;
    bool no_writes; /* the session's */
};

void restriction_begin(struct session *s, struct restriction *r, uint32_t owner);
/* Ends the innermost one, whose work has ended with st. Returns st, or 42501 if the work has
 * deferred a trigger. */
enum status restriction_end(struct session *s, enum status st, struct err *err) MRD_CHECKED;

/* session_lock.c: releases the advisory locks of the innermost one. */
void session_unlock_restricted(struct session *s);

/* Returns whether the cursor is another role's: it was opened outside the operation, or before
 * routine_separate_cursors(). */
bool restriction_hides(const struct session *s, const struct portal *p);

/* The following do nothing outside a restricted operation. */

/* Call it before a setting gets this value. Fails like settings_set(). */
enum status restriction_save_setting(struct session *s, const char *name, const char *value,
                                     struct err *err) MRD_CHECKED;
/* Refuses a statement whose effect would stay in the session. */
enum status restriction_check_statement(const struct session *s, const struct stmt *stmt,
                                        struct err *err) MRD_CHECKED;
/* Refuses a schema change of temporary objects. */
enum status restriction_check_temp(const struct session *s, struct err *err) MRD_CHECKED;

#endif
