/* sql_words.h - finds words in SQL text. Pure functions. */
#ifndef MRD_TOOLS_CLIENT_SQL_WORDS_H
#define MRD_TOOLS_CLIENT_SQL_WORDS_H

#include <ctype.h>
#include <stdbool.h>
#include <string.h>
#include <strings.h>

static inline bool is_word_char(char c)
{
    return isalnum((unsigned char)c) || c == '_';
}

static inline bool is_one_of(const char *text, const char *const *words)
{
    for (; *words != NULL; words++) {
        size_t len = strlen(*words);

        if (strncasecmp(text, *words, len) == 0 && !is_word_char(text[len]))
            return true;
    }
    return false;
}

static inline const char *skip_blanks_and_comments(const char *p)
{
    for (int depth = 0; *p != '\0';) {
        if (p[0] == '/' && p[1] == '*') {
            depth++;
            p += 2;
        } else if (depth > 0 && p[0] == '*' && p[1] == '/') {
            depth--;
            p += 2;
        } else if (depth == 0 && p[0] == '-' && p[1] == '-') {
            p += strcspn(p, "\r\n");
        } else if (depth > 0 || isspace((unsigned char)*p)) {
            p++;
        } else {
            break;
        }
    }
    return p;
}

static inline const char *next_word(const char *p)
{
    while (is_word_char(*p))
        p++;
    return skip_blanks_and_comments(p);
}

#endif
