#include "sql/parse/find_word.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

static bool is_part_of_name(char c)
{
    return isalnum((unsigned char)c) || c == '_';
}

/* Like strcasestr(), but a double quote of the name is doubled in the text. */
static const char *find_name(const char *text, const char *name, const char **out_end)
{
    if (strchr(name, '"') == NULL) {
        text = strcasestr(text, name);
        *out_end = text != NULL ? text + strlen(name) : NULL;
        return text;
    }
    for (; *text != '\0'; text++) {
        const char *at = text, *rest = name;

        for (; *rest != '\0' && strncasecmp(at, rest, 1) == 0; rest++)
            at += at[0] == '"' && at[1] == '"' ? 2 : 1;
        *out_end = at;
        if (*rest == '\0')
            return text;
    }
    return NULL;
}

bool sql_text_escapes_names(const char *text)
{
    return strcasestr(text, "u&\"") != NULL;
}

bool sql_text_may_name(const char *text, const char *name)
{
    const char *end;

    return find_name(text, name, &end) != NULL || sql_text_escapes_names(text);
}

bool sql_text_has_word(const char *text, const char *word, const char *followers)
{
    for (const char *at = text, *end; (at = find_name(at, word, &end)) != NULL; at++) {
        end += *end == '"';
        if ((at == text || !is_part_of_name(at[-1])) &&
            (followers != NULL ? strchr(followers, *end) != NULL : !is_part_of_name(*end)))
            return true;
    }
    return false;
}
