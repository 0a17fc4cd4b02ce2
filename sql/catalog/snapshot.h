/* snapshot.h - between the snapshots (catalog.c) and how one follows another (change.c). */
#ifndef MRD_SQL_CATALOG_SNAPSHOT_H
#define MRD_SQL_CATALOG_SNAPSHOT_H

#include "sql/catalog/cluster_mode.h"
#include "sql/catalog/rules_in_force.h"

void catalog_object_key(struct buf *key, uint32_t id);

/* What a version has made of one object. */
struct catalog_edit {
    uint32_t id;
    bool gone;
    struct bytes row;
};

/* The row that every change rewrites: its timestamp is the version. */
struct catalog_mark {
    tstamp version;
    struct bytes row; /* empty: nothing was ever changed */
};

/* A row that cannot be decoded means read-only. */
struct cluster_mode catalog_mark_mode(const struct catalog_mark *mark);

/* The objects are those that the transaction sees. */
enum status catalog_scan(struct txn *t, enum txn_lock lock, const struct catalog_mark *mark,
                         const struct system_views *views, struct catalog **out,
                         struct err *err) MRD_CHECKED;
/* A catalog without objects. A reference is returned. */
struct catalog *catalog_empty(const struct system_views *views, enum text_rules rules);
/* base with edits, which ascend by id; all other objects are shared, not copied. mark: they make this version; NULL: they are a transaction's own. */
enum status catalog_edited(struct catalog *base, const struct catalog_edit *edits, size_t n,
                           const struct catalog_mark *mark, struct catalog **out,
                           struct err *err) MRD_CHECKED;
/* So much of what it shares with earlier versions is of no use any more that it is better read anew. */
bool catalog_is_worn(const struct catalog *c);
/* Does anybody but the caller have a reference? */
bool catalog_has_other_users(const struct catalog *c);
/* Do two versions keep their objects in the same memory? */
bool catalog_shares_objects(const struct catalog *a, const struct catalog *b);
struct bytes catalog_mark_row(const struct catalog *c);

#endif
