/* ddl_text_rules.h - ALTER CLUSTER REINDEX. Thread: the session's. */
#ifndef MRD_SQL_DDL_TEXT_RULES_H
#define MRD_SQL_DDL_TEXT_RULES_H

#include "sql/ddl/ddl.h"

/* Rebuilds what depends on the text rules (sql/types/text_rules.h) in all databases, and puts the
 * corrected ones in force, in one transaction. Does nothing if they are in force already. Fails
 * with 23505, after a warning for each, if keys collide, and with 54000 if more than `rows_max`
 * rows would have to be read. env->env, ->txn and ->database are not used. The thread's rules are
 * undefined afterwards. */
enum status ddl_correct_text_rules(const struct ddl_env *env, uint64_t rows_max,
                                   struct err *err) MRD_CHECKED;

#endif
