/*
 * entry_size.h - the limit on the value of an index entry. Entries are deleted without being read,
 * which would leave the pieces of a large value behind (T47). A pure function.
 */
#ifndef MRD_SQL_EXEC_ENTRY_SIZE_H
#define MRD_SQL_EXEC_ENTRY_SIZE_H

#include "sql/catalog/catalog.h"
#include "txn/txn.h"

static inline enum status entry_check_size(const struct index *ix, size_t len, struct err *err)
{
    if (ix->primary || len <= TXN_VALUE_MAX_BYTES)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                   "an entry of %zu bytes exceeds the limit of %d for index \"%s\"", len,
                   TXN_VALUE_MAX_BYTES, ix->name);
}

#endif
