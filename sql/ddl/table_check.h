/*
 * table_check.h - CHECK TABLE: does every index hold exactly what the rows say, and do they obey the constraints, at one
 * timestamp?
 *
 * First one pass over the rows and one over each index, whose digests must agree: that is all for a sound table. An index
 * that differs is then compared entry by entry. Reads a snapshot in slices: takes no locks, stops no writer, and needs
 * memory for one row. An index that is still being filled may lack entries, but must have none too many.
 * Thread: the session's.
 */
#ifndef MRD_SQL_TABLE_CHECK_H
#define MRD_SQL_TABLE_CHECK_H

#include "sql/catalog/catalog.h"
#include "sql/exec/exec_guest.h"
#include "sql/func/func.h"

struct table_check_options {
    struct txn_space *space;
    struct catalog_cache *cache;
    uint32_t database; /* that the table is in */
    /* A catalog of that database, or NULL. If it is still current, no other has to be made. */
    struct catalog *known;
    const bool *cancel;
    int64_t deadline_mono_ns; /* 0: none */
    const struct func_env *env;
    struct guest_factory guests;
    /* One row of TABLE_CHECK_COLUMNS texts for each fault; false: stop. */
    bool (*row)(void *arg, const struct datum *values, size_t n);
    void *arg;
};

enum { TABLE_CHECK_COLUMNS = 5 };
extern const char *const table_check_columns[TABLE_CHECK_COLUMNS];

struct qual_name;
struct search_path;
enum status table_check(const struct table_check_options *opts, const struct search_path *path,
                        const struct qual_name *table, struct err *err) MRD_CHECKED;

/* For a table whose rows are committed, but whose names are only those of the open transaction `t`
 * and its catalog opts->known. Computes the entries as an index build does, for the role `lender`
 * (sql/bind/load_usage.h). Bit i of *io_indexes stays set if index i has other entries. */
enum status table_check_entries(const struct table_check_options *opts, struct txn *t,
                                const struct table *table, uint32_t lender, uint64_t *io_indexes,
                                struct err *err) MRD_CHECKED;

#endif
