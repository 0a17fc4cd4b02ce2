/* The scene in which a table is dropped by mistake and restored from the history. */
#include <inttypes.h>
#include <stdio.h>

#include "tools/demo/demo_int.h"

struct summary {
    int64_t n_files, bytes;
};

static bool summarize(struct mrd_conn *c, struct summary *out)
{
    static const char sql[] = "SELECT count(*), sum(size)::bigint FROM files";
    struct mrd_rows *rows = NULL;
    bool ok = mrd_query(c, sql, &rows) == MRD_OK && mrd_next(rows) == MRD_OK;

    if (ok)
        *out = (struct summary){mrd_get_int64(rows, 0), mrd_get_int64(rows, 1)};
    else
        (void)demo_failed(c, sql);
    mrd_rows_close(rows);
    return ok;
}

static bool drop_and_restore(struct mrd_conn *c)
{
    static const char drop[] = "DROP TABLE files";
    struct summary before, after;

    if (!summarize(c, &before))
        return false;
    demo_say("An operator types this into the wrong terminal:\n\n    %s;\n", drop);
    if (mrd_run(c, drop, NULL) != MRD_OK)
        return demo_failed(c, drop);
    if (!demo_show(c, "The rows are still in the history, so no backup is needed.",
                   "RESTORE TABLE files FROM HISTORY") ||
        !summarize(c, &after))
        return false;
    if (after.n_files != before.n_files || after.bytes != before.bytes) {
        (void)fprintf(stderr, "demo: the restored table differs from the dropped one\n");
        return false;
    }
    demo_say("All %" PRId64 " rows are back, with the table's indexes.", after.n_files);
    return true;
}

bool demo_restore(const struct local_cluster *lc)
{
    char where[DEMO_WHERE_MAX];
    struct mrd_conn *c = NULL;
    bool ok;

    local_cluster_where(lc, 1, where, sizeof where);
    if (mrd_connect(where, &c, NULL) != MRD_OK)
        return false;
    ok = drop_and_restore(c);
    mrd_close(c);
    return ok;
}
