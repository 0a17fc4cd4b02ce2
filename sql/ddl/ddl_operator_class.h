/*
 * ddl_operator_class.h - operator classes that an ordered index or a partition key names.
 *
 * Keys are always compared as their type compares. So a class is accepted only where that gives
 * the same results. Pure functions.
 */
#ifndef MRD_SQL_DDL_DDL_OPERATOR_CLASS_H
#define MRD_SQL_DDL_DDL_OPERATOR_CLASS_H

#include "sql/types/datum.h"

/* `name` may be NULL. decides_equality: the key is unique, or routes rows. 42704, 42804, 0A000 */
enum status ddl_check_operator_class(const char *name, enum sql_type type, bool decides_equality,
                                     struct err *err) MRD_CHECKED;

#endif
