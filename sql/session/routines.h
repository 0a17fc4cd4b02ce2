/*
 * routines.h - the session's side of PL/pgSQL: DO, CALL, and the statements that routines run.
 *
 * docs/internals/plpgsql.md has the design and the invariants L1 to L8. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_ROUTINES_H
#define MRD_SQL_SESSION_ROUTINES_H

#include "base/array.h"
#include "sql/types/datum.h"
#include "txn/txn.h"

struct session;
struct prepared;
struct row_out;
struct ddl_guard;
struct routine_frame;
struct pl_cache;
struct restriction;
struct run;
struct stmt;

struct held_notice {
    struct err note;
    const char *severity;
};

struct session_routines {
    struct pl_cache *cache;       /* compiled bodies; owned; NULL until the first call */
    struct routine_frame *frame;  /* the innermost running routine; or NULL */
    struct item_offsets *offsets; /* of the innermost PL/pgSQL call; or NULL */
    size_t cached_bytes;          /* the memory of the cache and its plans */
    uint64_t n_unnamed;           /* cursors that were given a generated name */

    struct restriction *restriction;   /* the innermost restricted operation; or NULL */
    const struct ddl_guard *ddl_guard; /* of a restore job; or NULL */
    const char *requester;             /* of that job, whom the audit log names; or NULL */

    bool is_guest;           /* see guest_session.h */
    enum txn_mode host_mode; /* of a guest's transaction */

    bool no_triggers; /* the session restores rows as they were */
    bool may_retry;   /* the statement may run again, as the client has seen nothing of it */
    bool has_locked;  /* this attempt has taken a session-level advisory lock */
    /* The state before this attempt called its first routine (L4). */
    bool marked;
    size_t settings_mark;
    uint64_t n_made_portals;
    struct {
        ARRAY_OF(struct held_notice)
    } notices;
    /* The functions that session_audit_routine() has seen in the statement of that time. */
    struct {
        ARRAY_OF(uint32_t)
        int64_t stmt_us;
    } audited;
};

void session_open_routines(struct session *s);
void session_close_routines(struct session *s);

/* Keeps a notice of an attempt that may be retried. Returns false if it must be sent now. */
bool session_hold_notice(struct session *s, const struct err *note, const char *severity);
/* Ends an attempt whose result the client will see: sends the notices that were held. */
void session_keep_attempt(struct session *s);
/* Ends an attempt that will be retried: discards its notices, settings, cursors and locks. */
void session_undo_attempt(struct session *s);
/* Call it for what cannot be undone. No statement that is running will be retried. */
void session_forbid_retry(struct session *s);
/* session_lock.c: keeps or releases the session-level advisory locks that the attempt has taken. */
void session_settle_locks(struct session *s, bool undo);

/* Returns the statement that has called the innermost running routine, or NULL. */
const struct run *session_routine_caller(const struct session *s);
/* After a trigger that has replaced the catalog: the foreign key checks and actions of its
 * statement go on under the new one (G3). */
enum status session_follow_trigger(struct session *s, struct run *caller,
                                   struct err *err) MRD_CHECKED;
/* 55006 if a schema change has altered a table that a calling statement uses (L3). */
enum status session_check_callers(struct session *s, const struct stmt *by,
                                  struct err *err) MRD_CHECKED;

/* Runs DO or CALL. */
enum status session_call(struct session *s, struct prepared *p, const struct datum *params,
                         const struct row_out *out, struct err *err) MRD_CHECKED;
/* Infers the parameter types of a prepared CALL, and sets its result columns. */
enum status session_describe_call(struct session *s, struct prepared *p,
                                  struct err *err) MRD_CHECKED;

#endif
