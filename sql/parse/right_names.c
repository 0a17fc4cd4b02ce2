#include "sql/parse/right_names.h"

#include <string.h>
#include <strings.h>

/* In the order of their bits, which is PostgreSQL's. */
static const struct {
    const char *name;
    char letter;
} names[] = {{"INSERT", 'a'},   {"SELECT", 'r'},     {"UPDATE", 'w'},  {"DELETE", 'd'},
             {"TRUNCATE", 'D'}, {"REFERENCES", 'x'}, {"TRIGGER", 't'}, {"EXECUTE", 'X'},
             {"USAGE", 'U'},    {"CREATE", 'C'},     {"TEMP", 'T'},    {"CONNECT", 'c'}};
enum { N_NAMES = sizeof names / sizeof names[0] };

const char *rights_name(unsigned i)
{
    return i < N_NAMES ? names[i].name : NULL;
}

unsigned rights_named(const char *name, size_t len)
{
    for (unsigned i = 0; i < N_NAMES; i++)
        if (strlen(names[i].name) == len && strncasecmp(names[i].name, name, len) == 0)
            return 1u << i;
    return len == 9 && strncasecmp(name, "TEMPORARY", len) == 0 ? RIGHT_TEMP : 0;
}

char rights_letter(unsigned i)
{
    return names[i].letter;
}

unsigned rights_lettered(char letter)
{
    for (unsigned i = 0; i < N_NAMES; i++)
        if (names[i].letter == letter)
            return 1u << i;
    return 0;
}
