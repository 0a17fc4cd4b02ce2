/*
 * gtid.h - positions in a binary log, as sets of global transaction ids. Pure functions.
 *
 * MySQL numbers transactions by server, and a set can have gaps. MariaDB numbers them by domain,
 * and names only the last one of each, which stands for all before it.
 */
#ifndef MRD_TOOLS_IMPORT_FOLLOW_GTID_H
#define MRD_TOOLS_IMPORT_FOLLOW_GTID_H

#include "base/arena.h"
#include "base/array.h"

enum { GTID_ORIGIN_BYTES = 16 };

/* A range of transactions. That of a single one has first == last. */
struct gtid {
    bool is_mariadb;
    uint8_t uuid[GTID_ORIGIN_BYTES]; /* MySQL */
    uint32_t domain, server;         /* MariaDB */
    uint64_t first, last;
};

/* Zeroed memory is an empty set. The ranges are sorted, and do not touch. */
struct gtid_set {
    ARRAY_OF(struct gtid)
};

/* Replaces the set by the one that a server has printed. */
enum status gtid_set_parse(struct gtid_set *set, const char *text, struct err *err);
void gtid_set_assign(struct gtid_set *set, const struct gtid_set *from);
void gtid_set_add(struct gtid_set *set, struct gtid id);
bool gtid_set_has(const struct gtid_set *set, const struct gtid *id);
bool gtid_set_includes(const struct gtid_set *set, const struct gtid_set *subset);

const char *gtid_text(const struct gtid *id, struct arena *mem);
const char *gtid_set_text(const struct gtid_set *set, struct arena *mem);
/* Appends the form that MySQL's COM_BINLOG_DUMP_GTID takes. */
void gtid_set_encode(const struct gtid_set *set, struct buf *out);

#endif
