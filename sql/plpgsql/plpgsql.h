/*
 * plpgsql.h - runs PL/pgSQL functions, procedures and DO blocks.
 *
 * Hides the grammar, the compiled form and the cache. It also runs SQL-language bodies that cannot
 * be planned with their caller (function_is_interpreted). All SQL goes through host.h.
 * Thread: a cache belongs to its session's thread.
 */
#ifndef MRD_SQL_PLPGSQL_H
#define MRD_SQL_PLPGSQL_H

#include "sql/catalog/names.h"

struct pl_cache;
struct pl_host;
struct routine;
struct row_buffer;
struct trigger_call;

/* Checks the syntax of a routine's body and the types that it declares. The routine need not be in
 * the catalog yet. */
enum status pl_check(const struct catalog *c, const struct func_env *env,
                     const struct object *routine, struct arena *mem, struct err *err) MRD_CHECKED;

/* Copies *host. */
struct pl_cache *pl_cache_new(const struct pl_host *host);
void pl_cache_free(struct pl_cache *cache); /* NULL is fine */

struct pl_call {
    const struct catalog *catalog; /* the one in which the call was bound */
    const struct routine *routine;
    /* One value for each input parameter; for a procedure, for each parameter. */
    const struct datum *args;
    struct row_buffer *results;         /* receives one value for each row */
    const struct trigger_call *trigger; /* set by pl_call_trigger() only */
};

/* err must not be NULL in these three: exception handlers read it. */
enum status pl_call(struct pl_cache *cache, const struct pl_call *call,
                    struct err *err) MRD_CHECKED;
enum status pl_call_trigger(struct pl_cache *cache, const struct object *function,
                            const struct trigger_call *trigger, struct err *err) MRD_CHECKED;
/* Runs the body of a DO statement. */
enum status pl_run_block(struct pl_cache *cache, const char *body, struct err *err) MRD_CHECKED;

#endif
