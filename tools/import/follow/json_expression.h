/*
 * json_expression.h - writes a JSON document so that MySQL stores all digits of its numbers.
 *
 * From text, MySQL reads every number that is no 64-bit integer as a double, and not always as the
 * nearest one. Its JSON constructors also take decimals. Pure function.
 */
#ifndef MRD_TOOLS_IMPORT_FOLLOW_JSON_EXPRESSION_H
#define MRD_TOOLS_IMPORT_FOLLOW_JSON_EXPRESSION_H

#include "base/bytes.h"

/* Appends an expression for a valid document. Returns false, and appends nothing, if its text would
 * be read exactly. */
bool json_put_exact_expression(struct buf *out, const char *json);

#endif
