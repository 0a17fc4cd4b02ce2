#include "tools/import/follow/position.h"

#include <inttypes.h>
#include <string.h>

#include "tools/import/error.h"

void position_fini(struct position *p)
{
    ARRAY_FINI(&p->gtids);
}

enum status position_parse(struct position *p, const char *text, struct err *err)
{
    const char *slash = strchr(text, '/');
    char *high_end, *low_end;
    uint64_t high, low;

    p->lsn = 0;
    if (slash == NULL)
        return gtid_set_parse(&p->gtids, text, err);
    high = strtoull(text, &high_end, 16);
    low = strtoull(slash + 1, &low_end, 16);
    if (high_end != slash || *low_end != '\0' || high > UINT32_MAX || low > UINT32_MAX)
        return import_error(err, "\"%s\" is not a log sequence number", text);
    p->gtids.n = 0;
    p->lsn = high << 32 | low;
    return ST_OK;
}

const char *position_text(const struct position *p, struct arena *mem)
{
    if (p->lsn == 0)
        return gtid_set_text(&p->gtids, mem);
    return arena_printf(mem, "%" PRIX64 "/%" PRIX64, p->lsn >> 32, p->lsn & UINT32_MAX);
}

void position_assign(struct position *p, const struct position *from)
{
    gtid_set_assign(&p->gtids, &from->gtids);
    p->lsn = from->lsn;
}

bool position_includes(const struct position *p, const struct position *other)
{
    return p->lsn >= other->lsn && gtid_set_includes(&p->gtids, &other->gtids);
}
