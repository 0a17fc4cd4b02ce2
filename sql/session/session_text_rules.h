/*
 * session_text_rules.h - how a session follows the text rules (sql/types/text_rules.h) of its
 * catalog, and the statements that change them. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_TEXT_RULES_H
#define MRD_SQL_SESSION_TEXT_RULES_H

#include "sql/session/session_int.h"

/* Makes the thread follow the rules of the session's catalog, if it has one. */
void session_use_text_rules(const struct session *s);
/* Returns whether the open transaction cannot go on under the rules of the newer catalog. */
bool session_text_rules_end_txn(const struct session *s, const struct catalog *newer);
/* Returns the newer catalog with the session's temporary objects. Ends the session, with 57P01, if
 * a temporary table depends on rules that are no longer in force. */
enum status session_add_temp(struct session *s, struct catalog *newer, struct catalog **out,
                             struct err *err) MRD_CHECKED;

/* ALTER CLUSTER REINDEX. */
enum status session_reindex_cluster(struct session *s, struct err *err) MRD_CHECKED;
/* Does the same after a finalization if that is quick, and otherwise warns that it is left to
 * do. */
void session_try_reindex_cluster(struct session *s);

#endif
