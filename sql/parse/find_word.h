/* find_word.h - looks for a name in SQL text without parsing it. Pure. */
#ifndef MRD_SQL_PARSE_FIND_WORD_H
#define MRD_SQL_PARSE_FIND_WORD_H

#include <stdbool.h>

/* Does the word occur, in any case and perhaps quoted, at the end or before one of `followers`?
 * NULL stands for any character that cannot continue a name. */
bool sql_text_has_word(const char *text, const char *word, const char *followers);

#endif
