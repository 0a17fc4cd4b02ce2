/*
 * heirs.h - the sequences of a later catalog that may have issued the values after those of one at
 * the source.
 *
 * They are itself, those with its name, and those that feed the columns that it fed. Such a column
 * is in the same table, in one of that name, or in one that was restored from it. Thread: any.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_HEIRS_H
#define MRD_SQL_RECOVERY_RESTORE_HEIRS_H

#include "sql/recovery/restore/history_search.h"
#include "sql/recovery/restore/spec.h"

struct fed_column {
    const struct object *table;
    const struct column *column;
    bool is_indirect; /* a function of its default names the sequence */
};

/* Of the source. */
struct feeding {
    const struct object *sequence;
    struct fed_column *columns; /* of restored tables */
    size_t n_columns;
};

/* Lists the sequences that the request restores, or that its tables use. `then` is the catalog of
 * its database. */
struct feeding *feedings_of(const struct restore_spec *r, const struct catalog *then,
                            struct arena *mem, size_t *out_n);

/* Both catalogs are those of all databases. */
struct heir_search {
    const struct catalog *then;
    struct catalog *later;
    bool same_cluster; /* otherwise ids mean nothing */
    struct arena *mem;
    struct descendant *descendants;
    size_t n_descendants;
    struct catalog *view; /* of the database `viewed`; a reference, or NULL */
    uint32_t viewed;
    uint32_t home, named; /* a database of `then`, or 0; and its namesake in `later` */
};

struct heirs {
    const struct object **items; /* each once */
    size_t n;
    /* Another role's sequence that feeds a column, or a table whose default or trigger calls a
     * user's function, which may call nextval(); or 0. */
    uint32_t unread;
};

struct heir_search heir_search_of(const struct catalog *then, struct catalog *later,
                                  bool same_cluster, struct arena *mem);
void heir_search_fini(struct heir_search *s);
struct heirs heirs_find(struct heir_search *s, const struct feeding *of);
/* Lists the databases of the later catalog in which a sequence of the source's database `home` can
 * have heirs. Returns false if they are too many. */
bool heir_search_scope(struct heir_search *s, uint32_t home, struct history_scope *out);

#endif
