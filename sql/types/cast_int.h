/*
 * cast_int.h - how casts are done, for the matrix in cast.c.
 */
#ifndef MRD_SQL_CAST_INT_H
#define MRD_SQL_CAST_INT_H

#include "sql/types/cast.h"

/* Each finds the type that it shall make in out->type. `in` is not NULL. */
#define CAST_ARGS                                                                             \
    const struct func_env *env, const struct datum *in, struct arena *mem, struct datum *out, \
        struct err *err
#define CAST_UNUSED ((void)env, (void)mem, (void)err)

/* cast_json.c: a scalar of a jsonb as a boolean or a number. */
enum status cast_from_jsonb(CAST_ARGS) MRD_CHECKED;

/* composite.c: an anonymous record, field by field. */
enum status cast_to_composite(CAST_ARGS) MRD_CHECKED;

/* type_inet.c and type_macaddr.c */
enum status cast_inet_to_cidr(CAST_ARGS) MRD_CHECKED;
enum status cast_to_macaddr(CAST_ARGS) MRD_CHECKED;
enum status cast_to_macaddr8(CAST_ARGS) MRD_CHECKED;

/* cast_time.c: among date, time, timestamp with and without zone, and interval. */
enum status cast_to_date(CAST_ARGS) MRD_CHECKED;
enum status cast_to_time(CAST_ARGS) MRD_CHECKED;
enum status cast_to_timetz(CAST_ARGS) MRD_CHECKED;
enum status cast_to_timestamp(CAST_ARGS) MRD_CHECKED;
enum status cast_to_timestamptz(CAST_ARGS) MRD_CHECKED;
enum status cast_time_to_interval(CAST_ARGS) MRD_CHECKED;

#endif
