/*
 * change.h - from one version of the catalog to the next: what a transaction writes of it, and how others learn that.
 *
 * Objects are written like any rows. Only while it commits does a change exclude all others: it then writes the row whose timestamp is the version, with
 * the ids of what the last changes have written. Who has an earlier version reads these objects, and keeps the rest.
 *
 * Threads: any, each with its own transaction.
 */
#ifndef MRD_SQL_CATALOG_CHANGE_H
#define MRD_SQL_CATALOG_CHANGE_H

#include "sql/catalog/catalog.h"
#include "sql/catalog/uses.h"

/* The version that the transaction sees; known (may be NULL) is any other, which spares reading what is the same. A reference is returned. */
enum status catalog_read(struct txn *t, struct catalog *known, const struct system_views *views,
                         struct catalog **out, struct err *err) MRD_CHECKED;
/* The same for a transaction in the past. It reads only what was changed between its version and
 * `later`, a catalog of all databases, if the journal of that lists it. */
enum status catalog_read_earlier(struct txn *t, struct catalog *later, struct catalog **out,
                                 struct err *err) MRD_CHECKED;

/* The most recent writes of objects, oldest first. A change is listed whole or not at all. */
struct catalog_journal {
    struct catalog_journal_entry {
        tstamp changed; /* the version that the change has replaced */
        uint32_t id;
    } * items;
    size_t n;
};
/* Reads the journal of the version that the transaction sees into mem. */
enum status catalog_journal_read(struct txn *t, struct arena *mem, struct catalog_journal *out,
                                 struct err *err) MRD_CHECKED;

/* Returns false if the changes between two catalogs of all databases are known to have written only
 * objects that sessions of this database do not see. Otherwise it adds their ids and their old and
 * new names to `changed`, or sets its `all` if those do not tell who is affected. */
bool catalog_changed_for(const struct catalog *was, const struct catalog *is, uint32_t database,
                         struct uses *changed);
/* Returns whether those changes are known to have written only new roles, other databases and
 * their contents. */
bool catalog_differs_only_elsewhere(const struct catalog *was, const struct catalog *is,
                                    uint32_t database);

/* The id of a new object, in a transaction of its own: none is given twice, whatever becomes of who asked. 54000: there are no more. */
enum status catalog_take_id(struct txn_space *space, const struct catalog *version,
                            const struct txn_patience *how, uint32_t *out_id,
                            struct err *err) MRD_CHECKED;

/* The rows of objects that a transaction has written so far, by id. */
struct catalog_edit;
struct catalog_writes {
    struct catalog_edit *items;
    size_t n;
};
enum status catalog_written(struct txn *t, struct arena *mem, struct catalog_writes *out,
                            struct err *err) MRD_CHECKED;
/* Leaves out those that were the same earlier. */
void catalog_writes_since(struct catalog_writes *io, const struct catalog_writes *earlier);
/* A catalog of all databases with them. A reference is returned. */
enum status catalog_with_writes(struct catalog *base, const struct catalog_writes *w,
                                struct catalog **out, struct err *err) MRD_CHECKED;
/* What they mean for others, where base was before. changed: the objects, and names that are new; `all`, if one of them is of a kind that sessions
 * go by without looking it up for each statement, as roles and types are. around (may be NULL): what the objects stand in, and their owners. */
enum status catalog_writes_mean(const struct catalog *base, const struct catalog_writes *w,
                                struct uses *changed, struct uses *around,
                                struct err *err) MRD_CHECKED;

/* Locks the rows, which need not exist, until the transaction ends. */
enum status catalog_lock(struct txn *t, const catalog_row *rows, size_t n, enum txn_lock lock,
                         struct err *err) MRD_CHECKED;

/* Makes a schema change of a transaction that has written objects, and has them locked. Nothing but its commit may follow. */
enum status catalog_seal(struct catalog_cache *cache, struct txn_space *space, struct txn *t,
                         const struct txn_patience *how, struct err *err) MRD_CHECKED;
/* The same under the limit of definition_size.h, which concurrent changes share. */
enum status catalog_seal_within(struct catalog_cache *cache, struct txn_space *space, struct txn *t,
                                const struct txn_patience *how, size_t definitions_max,
                                struct err *err) MRD_CHECKED;

#endif
