/*
 * field_list.h - the fields that a stored query knows of the rows of its functions in FROM.
 *
 * Such rows may gain fields later. The query must not see those, or they would take over its names
 * and its positional aliases. The list is a comment directly before the item's first call, because
 * earlier releases, which bind the same text, ignore a comment. Its content is such as
 * `fields,0.id,1.a%20b,`: each entry has the number of the call and the escaped name of the field.
 * An item without a list sees all fields. Pure functions.
 */
#ifndef MRD_SQL_PARSE_FIELD_LIST_H
#define MRD_SQL_PARSE_FIELD_LIST_H

#include "base/arena.h"
#include "base/bytes.h"

void field_list_begin(struct buf *out);
void field_list_add(struct buf *out, size_t call, const char *name);
void field_list_end(struct buf *out);

/* Returns the list that ends right before the character position `pos`, or NULL. */
const char *field_list_before(struct bytes sql, int pos, struct arena *mem);
bool field_list_has(const char *list, size_t call, const char *name);

#endif
