/*
 * redact.h - statement text as other sessions may see it. A pure function.
 */
#ifndef MRD_SQL_REDACT_H
#define MRD_SQL_REDACT_H

#include "base/arena.h"

/* The text with each literal after the word PASSWORD replaced by '********'. A literal that
 * holds code is cut off after that word, and the statement's later literals are replaced too. The
 * text must be valid UTF-8; it may be cut off anywhere, and need not be valid SQL. */
const char *sql_redact_passwords(const char *text, struct arena *mem);

#endif
