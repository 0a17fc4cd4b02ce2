/*
 * history_search.h - walks back through the versions of the catalog, as to the time of a drop.
 *
 * Changes in other databases are passed over by the catalog's journal, without loading a version.
 * Thread: any; it blocks.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_HISTORY_SEARCH_H
#define MRD_SQL_RECOVERY_RESTORE_HISTORY_SEARCH_H

#include "sql/catalog/database_ancestry.h"
#include "sql/catalog/last_names.h"

/* What a search must see on its way back from a version. It always sees changes of what all
 * databases share, such as roles and the databases themselves. */
struct history_scope {
    uint32_t databases[ANCESTRY_MAX + 2];
    size_t n_databases;
    tstamp stop; /* it also sees the version that held at this time; 0: none */
};

struct history_search {
    bool (*matches)(void *arg, struct catalog *all);
    uint32_t database; /* the scope, unless the next field gives one for each version */
    struct history_scope (*scope_from)(void *arg, const struct catalog *all);
    void *arg;
    /* Receives the newest last names as of the next change, for the time of `matches`; or NULL. */
    struct last_names *last_names;
};

/* Finds the oldest version that has the same objects within the scope as the loaded one. */
enum status restore_pass_others(struct txn_space *space, const struct txn_patience *how,
                                const struct catalog *loaded, const struct history_scope *scope,
                                tstamp *out_version, struct err *err) MRD_CHECKED;
/* Finds the newest timestamp of the retained history whose catalog matches, looking only at the
 * moments just before schema changes. ST_NOTFOUND, with no error set, if there is none. */
enum status restore_search_history(struct txn_space *space, const struct txn_patience *how,
                                   const struct history_search *search, tstamp *out_ts,
                                   struct err *err) MRD_CHECKED;

#endif
