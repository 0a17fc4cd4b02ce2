/*
 * change_json.h - values as JSON, in the form that change streams and watches give them.
 *
 * It is that of to_jsonb(), except that no value is refused: an error would block a stream.
 */
#ifndef MRD_SQL_FUNC_CHANGE_JSON_H
#define MRD_SQL_FUNC_CHANGE_JSON_H

#include "sql/func/func.h"

struct change_json {
    const struct func_env *env;
    struct arena *mem;
    bool checks_values; /* the document has a value that jsonb cannot hold */
};

/* Appends a value that lies `depth` levels deep, 3 at most. One that jsonb cannot hold there, such
 * as the json "\u0000", becomes a string of its JSON text; but only in the second attempt. */
void change_json_put(const struct change_json *x, const struct datum *v, size_t depth,
                     struct buf *text);
/* The same for a part of a key. Arrays that differ only in their bounds are different keys, so one
 * that does not start at 1 becomes a string of its text. */
void change_json_put_key(const struct change_json *x, const struct datum *v, struct buf *text);
/* Takes the result of converting the document to jsonb. True: write the document again. */
bool change_json_retries(struct change_json *x, enum status st, const struct err *err);

/* The system column that holds a row's `key`, also where that is a hidden row id. */
#define CHANGE_KEY_COLUMN "meridian.key"
extern const struct func func_change_key; /* (table id, key parts ...) */

#endif
