#include "tools/client/conninfo.h"

#include <libpq-fe.h>
#include <string.h>

enum status conninfo_parse(const char *text, struct arena *mem, struct conninfo_option **out,
                           struct err *err)
{
    char *why = NULL;
    PQconninfoOption *parsed = PQconninfoParse(text, &why);
    size_t n = 0;

    if (parsed == NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "%.*s",
                      why != NULL ? (int)strcspn(why, "\n") : 0, why != NULL ? why : "");
        PQfreemem(why);
        return ST_REJECT;
    }
    while (parsed[n].keyword != NULL)
        n++;
    *out = arena_zalloc(mem, (n + 1) * sizeof **out);
    for (size_t i = 0; i < n; i++) {
        (*out)[i].keyword = arena_strdup(mem, parsed[i].keyword);
        (*out)[i].value = parsed[i].val != NULL ? arena_strdup(mem, parsed[i].val) : NULL;
    }
    PQconninfoFree(parsed);
    return ST_OK;
}
