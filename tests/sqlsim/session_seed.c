/* A session seeds its generator with its address, which differs between processes. */
#include "sql/session/guest_session.h"
#include "sql/session/session_int.h"
#include "tests/sqlsim/fibers.h"

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names */
__typeof__(session_open) __real_session_open, __wrap_session_open;
__typeof__(session_open_inside) __real_session_open_inside, __wrap_session_open_inside;

static enum status reseed(enum status st, struct session **opened)
{
    if (st == ST_OK)
        rng_seed((*opened)->rng, (uint64_t)fibers_now());
    return st;
}

enum status __wrap_session_open(struct sql_database *db, const struct session_options *opts,
                                struct session **out, struct err *err)
{
    return reseed(__real_session_open(db, opts, out, err), out);
}

enum status __wrap_session_open_inside(struct sql_database *db, const struct session_options *opts,
                                       uint32_t database, struct session **out, struct err *err)
{
    return reseed(__real_session_open_inside(db, opts, database, out, err), out);
}
/* NOLINTEND(bugprone-reserved-identifier) */
