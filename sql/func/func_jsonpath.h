/*
 * func_jsonpath.h - what jsonb_path_query() and the functions of json paths share with others.
 */
#ifndef MRD_SQL_FUNC_JSONPATH_H
#define MRD_SQL_FUNC_JSONPATH_H

#include "sql/func/func.h"

/* args: a jsonb, a jsonpath[, a jsonb with variables[, whether errors are kept silent]]. *out: a jsonb array of all that the path gives. */
enum status func_jsonpath_query(const struct func_env *env, const struct datum *args, size_t n,
                                struct arena *mem, struct datum *out, struct err *err) MRD_CHECKED;
/* The same where dates and times may be compared by the session's time zone. */
enum status func_jsonpath_query_tz(const struct func_env *env, const struct datum *args, size_t n,
                                   struct arena *mem, struct datum *out,
                                   struct err *err) MRD_CHECKED;

/* func_jsonpath_time.c: what .datetime() gives. Such an item is no json, and has to be made one before it leaves the path. */
bool path_time_is(struct bytes item);
/* pattern NULL: any of ISO's forms (22031). */
enum status path_time_read(struct bytes text, const struct bytes *pattern, struct arena *mem,
                           struct bytes *out, struct err *err) MRD_CHECKED;
struct bytes path_time_json(struct bytes item,
                            struct arena *mem); /* other items stay as they are */
const char *path_time_type(struct bytes item);
/* zoned: the session, if its time zone may be asked; else NULL, and 0A000 where it would be. ST_NOTFOUND: they cannot be compared. */
enum status path_time_cmp(struct bytes a, struct bytes b, const struct func_env *zoned, int *out,
                          struct err *err) MRD_CHECKED;

#endif
