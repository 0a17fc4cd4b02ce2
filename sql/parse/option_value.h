/*
 * option_value.h - reads the Boolean values of options and settings. Pure functions.
 */
#ifndef MRD_SQL_PARSE_OPTION_VALUE_H
#define MRD_SQL_PARSE_OPTION_VALUE_H

#include "sql/parse/ast.h"

/* An option without a value is true. 22023 */
enum status option_truth(const struct table_option *o, struct arena *mem, bool *out,
                         struct err *err) MRD_CHECKED;
/* RESET and DEFAULT are false. 22023 */
enum status setting_truth(const struct set_stmt *set, struct arena *mem, bool *out,
                          struct err *err) MRD_CHECKED;

#endif
