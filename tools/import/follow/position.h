/*
 * position.h - a position in the log of either kind of source. Pure functions.
 */
#ifndef MRD_TOOLS_IMPORT_FOLLOW_POSITION_H
#define MRD_TOOLS_IMPORT_FOLLOW_POSITION_H

#include "tools/import/follow/gtid.h"

/* Zeroed memory is the position before all transactions. A source uses one of the fields. */
struct position {
    struct gtid_set gtids; /* MySQL: the transactions before it */
    uint64_t lsn;          /* PostgreSQL: it follows the commit records that begin before this */
};

void position_fini(struct position *p);
/* Replaces the position by the one that a server or position_text() has printed. */
enum status position_parse(struct position *p, const char *text, struct err *err);
const char *position_text(const struct position *p, struct arena *mem);
void position_assign(struct position *p, const struct position *from);
/* Returns whether every transaction before `other` is also before `p`. */
bool position_includes(const struct position *p, const struct position *other);

#endif
