#include "sql/parse/find_word.h"

#include <ctype.h>
#include <string.h>

static bool is_part_of_name(char c)
{
    return isalnum((unsigned char)c) || c == '_';
}

bool sql_text_has_word(const char *text, const char *word, const char *followers)
{
    for (const char *at = text; (at = strcasestr(at, word)) != NULL; at++) {
        const char *end = at + strlen(word);

        end += *end == '"';
        if ((at == text || !is_part_of_name(at[-1])) &&
            (followers != NULL ? strchr(followers, *end) != NULL : !is_part_of_name(*end)))
            return true;
    }
    return false;
}
