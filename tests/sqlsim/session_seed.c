/* A session seeds its generator with its address, which differs between processes. */
#include "sql/session/session_int.h"
#include "tests/sqlsim/fibers.h"

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names */
__typeof__(session_open) __real_session_open, __wrap_session_open;

enum status __wrap_session_open(struct sql_database *db, const struct session_options *opts,
                                struct session **out, struct err *err)
{
    enum status st = __real_session_open(db, opts, out, err);

    if (st == ST_OK)
        rng_seed((*out)->rng, (uint64_t)fibers_now());
    return st;
}
/* NOLINTEND(bugprone-reserved-identifier) */
