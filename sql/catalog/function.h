/*
 * function.h - functions that are written in SQL, as the catalog has them: which one a name means, how they are shown.
 *
 * Several functions of a schema may share a name; the types of the arguments that come in tell them apart. Pure functions over a
 * snapshot; no threads.
 */
#ifndef MRD_SQL_FUNCTION_H
#define MRD_SQL_FUNCTION_H

#include "sql/catalog/names.h"
#include "sql/func/func.h"

enum { FUNCTION_ARGS_MAX = FUNC_USER_ARGS_MAX + CATALOG_COLUMNS_MAX }; /* in and out together */
enum { FUNCTION_SETTINGS_MAX = 100 };
enum { FUNCTION_COST = 100, FUNCTION_ROWS = 1000 }; /* if nobody says otherwise */

static inline bool function_arg_comes_in(const struct function_arg *a)
{
    return a->mode != MODE_OUT && a->mode != MODE_TABLE;
}
static inline bool function_arg_goes_out(const struct function_arg *a)
{
    return a->mode != MODE_IN && a->mode != MODE_VARIADIC;
}
/* Returns whether sql/plpgsql runs the body. Otherwise it is planned with the calling statement. */
static inline bool function_is_interpreted(const struct function_def *f)
{
    return f->language == LANGUAGE_PLPGSQL || f->procedure || f->options.definer == 't' ||
           f->n_settings > 0 || f->has_utility;
}
/* Returns whether the definition needs FEATURE_PROCEDURAL_ROUTINES. */
bool function_is_extended(const struct function_def *f);
/* Returns "function", "procedure" or "aggregate". */
static inline const char *function_kind_name(const struct function_def *f)
{
    return f->procedure ? "procedure" : f->aggregate != NULL ? "aggregate" : "function";
}
static inline bool aggregate_call_exists(struct aggregate_call call)
{
    return call.id != 0 || call.builtin != NULL;
}
size_t function_count(const struct function_def *f, bool (*is)(const struct function_arg *a));
/* Number i of those that come in; NULL behind the last. */
const struct function_arg *function_input(const struct function_def *f, size_t i);

/* anyelement and its like. */
bool function_type_is_polymorphic(enum sql_type t);
enum sql_type function_polymorphic_type(const char *name); /* UNKNOWN: it is none of them */
uint32_t function_type_oid(const struct function_type *t); /* as pg_proc has it */
enum sql_type function_type_by_oid(uint32_t oid);
bool function_types_equal(const struct function_type *a, const struct function_type *b);
bool function_same_inputs(const struct function_def *a, const struct function_def *b);

/* Schema number i of those in which the name is looked for; 0 behind the last. */
uint32_t function_schema_at(const struct catalog *c, const struct search_path *path,
                            const char *schema, size_t i);
/* The one of this schema and name that takes what f takes; or NULL. */
const struct object *function_find(const struct catalog *c, uint32_t schema, const char *name,
                                   const struct function_def *f);
/* Is it meant by its name without a schema? */
bool function_is_visible(const struct catalog *c, const struct search_path *path,
                         const struct object *o);

/* As PostgreSQL writes them. */
const char *function_type_text(const struct catalog *c, const struct search_path *path,
                               const struct function_type *t, struct arena *mem);
/* The types that come in. */
const char *function_types_text(const struct catalog *c, const struct search_path *path,
                                const struct function_def *f, const char *between,
                                struct arena *mem);

/* For two definitions with the same parameters. Returns whether `b` has all the defaults of `a`. */
bool function_keeps_defaults(const struct function_def *a, const struct function_def *b);
/* Likewise, whether `b` gives the same result for each call that `a` takes. */
bool function_computes_the_same(const struct function_def *a, const struct function_def *b);

#endif
