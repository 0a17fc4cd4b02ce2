/*
 * statement_log.h - log_statement and log_min_duration_statement.
 *
 * Lines are written at any log level. They hold the statement's text with its literals, but no
 * passwords and no values of bound parameters. Thread: the session's.
 */
#ifndef MRD_SQL_STATEMENT_LOG_H
#define MRD_SQL_STATEMENT_LOG_H

#include "base/time_account.h"
#include "sql/parse/ast.h"

enum { STATEMENT_LOG_TEXT_MAX = 8192, TIME_SPLIT_TEXT_MAX = 256 };

struct session;

/* Returns the text to log for a statement that was parsed from `source`. The caller frees it. */
char *statement_log_text(const struct stmt *stmt, const char *source);
/* Logs a statement that is about to run, if log_statement covers its kind. */
void statement_log_start(const struct session *s, const struct stmt *stmt, const char *source);
/* Logs the statement that has just been recorded. err is NULL if it succeeded. */
void statement_log_slow(const struct session *s, const char *text, int64_t ns,
                        const struct time_account *split, const struct err *err);

/* Formats "planning_ms=0.120 execution_ms=..." for a statement that took ns in all. */
void time_split_format(int64_t ns, const struct time_account *split,
                       char out[static TIME_SPLIT_TEXT_MAX]);

#endif
