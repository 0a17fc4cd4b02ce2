/*
 * portable.h - whether what is bound means the same in a copy of the session on another node (F21).
 *
 * Expressions are also bound while a statement runs, and without its options. So the binder counts
 * for each thread, and the session compares the count before and after.
 */
#ifndef MRD_SQL_BIND_PORTABLE_H
#define MRD_SQL_BIND_PORTABLE_H

#include "sql/func/func.h"

/* The unportable calls, system columns and system tables that this thread has bound. */
extern _Thread_local unsigned n_unportable;

/* A user's function is judged by its statements. A built-in one must be immutable, or listed. */
bool func_is_portable(const struct func *f);

static inline void portable_note_call(const struct func *f)
{
    if (f->volatility != FUNC_IMMUTABLE && !func_is_portable(f))
        n_unportable++;
}

#endif
