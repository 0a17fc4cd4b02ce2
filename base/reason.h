/*
 * reason.h - the exact cause of an error, for code that reacts to it.
 *
 * A status and a SQLSTATE cover many causes, and a message is for people. Code that must tell one
 * cause from another compares err->reason. The list is apart from status.h so that a new reason
 * does not rebuild every file.
 */
#ifndef MRD_BASE_REASON_H
#define MRD_BASE_REASON_H

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

#include "base/status.h"

enum reason {
#define REASON(name, number) REASON_##name = (number),
#include "base/reason.def"
#undef REASON
};

/* Like err_set(), with a reason. */
#define err_set_for(err, reason, st, sqlstate, ...) \
    err_add_reason((err), err_set((err), (st), (sqlstate), __VA_ARGS__), (reason))

/* Raises the ST_ABORT, 40001, of a transaction that its client may run again. */
#define err_abort_for(err, reason, why)                                    \
    err_set_for((err), (reason), ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE, \
                "could not serialize access: %s", (why))

static inline enum status err_add_reason(struct err *err, enum status st, enum reason reason)
{
    if (err != NULL)
        err->reason = (uint16_t)reason;
    return st;
}

/* A routine can raise any SQLSTATE, which must not make a job wait or start again. */
static inline bool err_is_servers(const struct err *err, const char *sqlstate)
{
    return err->reason != REASON_RAISED_BY_ROUTINE && strcmp(err->sqlstate, sqlstate) == 0;
}

static inline bool err_is_abort(const struct err *err, enum reason reason)
{
    return err->st == ST_ABORT && err->reason == reason;
}

#endif
