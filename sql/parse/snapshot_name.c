#include "sql/parse/snapshot_name.h"

#include <stdlib.h>
#include <string.h>

#include "sql/parse/parse_int.h"

const char *snapshot_name(tstamp ts, struct arena *mem)
{
    return arena_printf(mem, "%08X-%08X-1", (unsigned)(ts >> 32), (unsigned)ts);
}

struct expr *snapshot_time(struct parser *p, struct token word, struct token name)
{
    char *end;
    uint64_t high = strtoull(name.str, &end, 16);
    tstamp ts = (tstamp)(high << 32 | (*end == '-' ? strtoull(end + 1, NULL, 16) : 0));

    if (strcmp(word.str, "snapshot") != 0)
        parser_syntax_error(p, &word);
    if (ts <= 0 || strcmp(name.str, snapshot_name(ts, p->mem)) != 0)
        parser_fail(p, SQLSTATE_INVALID_PARAMETER_VALUE, name.pos,
                    "invalid snapshot identifier: \"%.100s\"", name.str);
    return expr_string(p, arena_printf(p->mem, "%lld", (long long)ts), name.pos);
}
