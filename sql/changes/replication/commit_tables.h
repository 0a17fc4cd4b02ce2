/*
 * commit_tables.h - the published tables as they were at each step of one schema change (LR10).
 *
 * Thread: one at a time; loading blocks.
 */
#ifndef MRD_SQL_CHANGES_REPLICATION_COMMIT_TABLES_H
#define MRD_SQL_CHANGES_REPLICATION_COMMIT_TABLES_H

#include "sql/catalog/publication.h"
#include "sql/catalog/table_history.h"
#include "sql/changes/stream/stream.h"

/* A definition that ended within the commit. */
struct earlier_table {
    struct table_event event;
    const struct catalog *catalog; /* it has the types of the columns */
    unsigned actions;              /* that the consumer's publications publish of it */
};

struct commit_tables {
    tstamp ts; /* 0: nothing is loaded */
    struct arena mem;
    struct earlier_table *earlier; /* by table, then by step */
    size_t n_earlier;
    struct stream_recorded recorded;
    unsigned load_options; /* enum truncate_option: those of all truncations before large loads */
};

/* The catalogs around the commit, which must outlive the use of what is loaded. */
struct commit_source {
    struct txn_space *space;
    const struct txn_patience *how;
    const struct publication_names *publications;
    const struct catalog *before, *after;
};

void commit_tables_init(struct commit_tables *c);
void commit_tables_fini(struct commit_tables *c);
/* Does nothing if that commit is loaded already. */
enum status commit_tables_load(struct commit_tables *c, const struct commit_source *from,
                               struct err *err) MRD_CHECKED;
/* Returns the definition under which a row of `t` was changed at this step of the loaded commit, or
 * NULL if it is the one that the commit leaves. */
const struct earlier_table *commit_tables_find(const struct commit_tables *c, const struct table *t,
                                               struct step_id step);

#endif
