/*
 * index_names.h - reads the regclass literals of definitions, which store an index by its name.
 *
 * Other objects are stored by number, and so need no lookup. Thread: the statement's.
 */
#ifndef MRD_SQL_BIND_INDEX_NAMES_H
#define MRD_SQL_BIND_INDEX_NAMES_H

#include "sql/catalog/catalog.h"
#include "sql/types/env.h"

struct index_names {
    const struct catalog *catalog;
    const struct func_env *env; /* may be NULL */
    bool stored;                /* USAGE on the schema was checked when the literal was written */
    bool missing_is_none;       /* an index that is gone reads as '-', which can be restored */
};

/* Returns the environment for datum_input() of such a literal. It serves nothing else. */
const struct func_env *index_names_env(struct index_names how, enum sql_type type,
                                       struct arena *mem);

#endif
