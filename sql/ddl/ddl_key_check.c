/* The checks of unique, deferrable and exclusion keys that backfills and rewrites share. */
#include "sql/ddl/ddl_int.h"
#include "sql/exec/exec_exclusion.h"

enum status ddl_duplicated(struct write_env *w, const struct index *ix, const struct datum *row,
                           struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_UNIQUE_VIOLATION, "could not create unique index \"%s\"",
                  ix->name);
    return write_show_key(w, ix, row, "is duplicated", err);
}

enum status ddl_check_key(struct write_env *w, const struct index *ix, const struct datum *row,
                          struct err *err)
{
    bool shared = false, asked = ix->deferrable;
    enum status st = ST_OK;

    if (ix->exclusion != NULL)
        return index_takes(ix, row) ? exclusion_check(w, ix, row, EXCLUSION_BUILD, err) : ST_OK;
    for (size_t i = 0; i < ix->n_parts; i++)
        asked &= ix->nulls_same || !row[ix->parts[i].column].null;
    if (asked)
        TRY(key_is_shared(w, ix, row, &shared, err));
    if (shared)
        st = ddl_duplicated(w, ix, row, err);
out:
    return st;
}
