/*
 * func_json.h - what the functions of json share.
 */
#ifndef MRD_SQL_FUNC_JSON_H
#define MRD_SQL_FUNC_JSON_H

#include "sql/func/func.h"

/* Any value as JSON: numbers and booleans bare, times in ISO 8601, json as it is, all else as a string. */
void json_put_datum(const struct func_env *env, const struct datum *d, struct arena *mem,
                    struct buf *out);
/* The same for what must be a string: a key. */
void json_put_key(const struct func_env *env, const struct datum *d, struct arena *mem,
                  struct buf *out);

/* The reverse of json_put_datum(). *io has the type that is wanted. */
enum status json_get_datum(const struct func_env *env, struct bytes json, struct arena *mem,
                           struct datum *io, struct err *err) MRD_CHECKED;

/* As json it is that text, as jsonb its normal form. Takes the buffer. */
enum status json_put_made(enum sql_type t, const struct func_env *env, struct buf *made_take,
                          struct arena *mem, struct datum *out, struct err *err) MRD_CHECKED;

struct json_path {
    struct bytes *items;
    size_t n;
    bool has_null; /* which is none of the items */
};
/* Out of a text[]. */
struct json_path json_path(const struct datum *array, struct arena *mem);
/* True if the whole text is an integer. */
bool json_path_index(struct bytes item, int64_t *out);

#endif
