/*
 * json.h - JSON as text: checked once, then walked without a copy.
 *
 * A json is the text that was given. A jsonb is the one text of its value that PostgreSQL prints: keys sorted by length and
 * then bytes, the last of equal ones, ", " and ": " between, numbers as numeric has them. So what lies inside either is a
 * piece of its text, and two equal strings of a jsonb are equal bytes.
 * json_check() and json_normalize() take any text; all others want one that it has passed. Pure functions; no threads.
 */
#ifndef MRD_SQL_JSON_H
#define MRD_SQL_JSON_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/bytes.h"
#include "base/status.h"

struct func_env;
struct item_offsets;

enum { JSON_DEPTH_MAX = 1000 };

/* Checks; 22P02, 54001 if it is nested deeper. */
enum status json_check(struct bytes text, struct err *err) MRD_CHECKED;
/* The same for valid text that was built from other values, which can only be nested too deeply. */
enum status json_check_depth(struct bytes text, struct err *err) MRD_CHECKED;
/* The text of the jsonb; env: NULL for a plain one. Also 22P05: no text has a \u0000; 22003; 53200 and 54000 where numbers
 * grow by it. */
enum status json_normalize(struct bytes text, const struct func_env *env, struct arena *mem,
                           struct bytes *out, struct err *err) MRD_CHECKED;

enum json_kind { JSON_NULL, JSON_STRING, JSON_NUMBER, JSON_BOOL, JSON_ARRAY, JSON_OBJECT };
enum json_kind json_kind(struct bytes v);
const char *json_kind_name(enum json_kind kind); /* "object" */
struct bytes json_trim(struct bytes v);          /* without blanks around */

/* The items of an array, or the members of an object; none in a scalar. */
struct json_iter {
    struct bytes rest;
    bool object;
    struct bytes key; /* with its quotes */
    struct bytes value;
};
struct json_iter json_items(struct bytes v);
bool json_next(struct json_iter *it);
size_t json_count(struct bytes v);

/* One pass through a value and all that is inside it. Nested iterators would read every level
 * again, which costs its depth times its size. Begin with `rest` set to the value. */
struct json_walk {
    struct bytes rest;
    struct bytes token; /* a scalar, or one bracket */
    struct bytes key;   /* with its quotes, where the token begins a member; otherwise empty */
};
bool json_step(struct json_walk *w);
bool json_closes(const struct json_walk *w); /* json_kind() is for the other tokens */
/* Appends the comma and the key that the token needs after the compact text in `out`. */
void json_put_lead(struct buf *out, const struct json_walk *w);
/* Writes the value to an empty buffer, without blanks and without members that are null. */
void json_put_stripped(struct buf *out, struct bytes v);

/* What a string in quotes says. 22P05; 22P02 for half a character. */
enum status json_unquote(struct bytes quoted, struct arena *mem, struct bytes *out,
                         struct err *err) MRD_CHECKED;
void json_put_string(struct buf *out, struct bytes s); /* in quotes */

/* A member, or an item (from the end if negative). False if there is none. `offsets` may be NULL. */
bool json_member(struct bytes v, struct bytes key, struct arena *mem, struct bytes *out);
bool json_item(struct bytes v, int64_t i, struct item_offsets *offsets, struct bytes *out);

/* Bytes in the order of values, of a jsonb: PostgreSQL's. Equal values have equal bytes. */
void json_order(struct bytes v, struct buf *out);
/* Does a contain b, as jsonb's @> has it? 57014. */
enum status json_contains(const struct func_env *env, struct bytes a, struct bytes b, bool *out,
                          struct err *err) MRD_CHECKED;

#endif
