/* find_word.h - looks for a name in SQL text without parsing it. Pure. */
#ifndef MRD_SQL_PARSE_FIND_WORD_H
#define MRD_SQL_PARSE_FIND_WORD_H

#include <stdbool.h>

/* Does the word occur, in any case and perhaps quoted, at the end or before one of `followers`?
 * NULL stands for any character that cannot continue a name. */
bool sql_text_has_word(const char *text, const char *word, const char *followers);
/* Errs towards yes: the name may be part of a longer one, or hidden by escapes. */
bool sql_text_may_name(const char *text, const char *name);
/* Does it write a name as U&"...", which no search can find? */
bool sql_text_escapes_names(const char *text);

#endif
