#include "sql/func/func_row_mark.h"

#include "sql/func/func_int.h"

enum { NS_PER_MICROSECOND = 1000 };

struct datum row_mark_datum(const struct row_mark *m, struct arena *mem)
{
    return (struct datum){.type = TYPE_BYTEA, .s = arena_copy(mem, bytes_of(m, sizeof *m))};
}

/* Returns false for a row that is not stored, such as one of a view with INSTEAD OF triggers. */
static bool mark_of(const struct datum *d, struct row_mark *out)
{
    if (d->type != TYPE_BYTEA || d->s.len != sizeof *out)
        return false;
    memcpy(out, d->s.ptr, sizeof *out);
    return true;
}

static enum status checksum(FUNC_ARGS)
{
    struct row_mark m;

    FUNC_UNUSED;
    return func_put_int(TYPE_INT8, mark_of(&args[0], &m) ? (int64_t)m.checksum : 0, out);
}

static enum status not_stored(struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                   "a row that is not stored has no version");
}

static enum status xmin(FUNC_ARGS)
{
    struct row_mark m;

    FUNC_UNUSED;
    if (!mark_of(&args[0], &m))
        return not_stored(err);
    if (m.xmin != 0)
        return func_put_int(TYPE_XID, (int64_t)m.xmin, out);
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "xmin of a row that the transaction has written needs cluster version 3");
    return err == NULL ? ST_REJECT
                       : err_hint(err, "Finalize the upgrade, or read it after COMMIT.");
}

static enum status put_commit(const struct datum *mark, enum sql_type type, int64_t unit_ns,
                              struct datum *out, struct err *err)
{
    struct row_mark m;

    if (!mark_of(mark, &m))
        return not_stored(err);
    *out = m.commit_ns == 0 ? datum_null(type)
                            : (struct datum){.type = type, .i = m.commit_ns / unit_ns};
    return ST_OK;
}

static enum status commit_ns(FUNC_ARGS)
{
    FUNC_UNUSED;
    return put_commit(&args[0], TYPE_INT8, 1, out, err);
}

static enum status commit_time(FUNC_ARGS)
{
    FUNC_UNUSED;
    return put_commit(&args[0], TYPE_TIMESTAMPTZ, NS_PER_MICROSECOND, out, err);
}

#define OF_MARK(fname, r, fn)                                              \
    {                                                                      \
        .name = (fname), .n_args = 1, .args = {TYPE_BYTEA}, .result = (r), \
        .volatility = FUNC_STABLE, .call = (fn)                            \
    }

const struct func func_mark_checksum = OF_MARK("checksum", TYPE_INT8, checksum);
const struct func func_mark_xmin = OF_MARK("xmin", TYPE_XID, xmin);
const struct func func_mark_commit_ns = OF_MARK(COMMIT_TS_COLUMN, TYPE_INT8, commit_ns);
const struct func func_mark_commit_time = OF_MARK("commit_time", TYPE_TIMESTAMPTZ, commit_time);
