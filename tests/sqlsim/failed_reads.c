/* Reads of changes that fail once, for causes that the other faults produce too rarely (CS12). */
#include "tests/sqlsim/world.h"
#include "txn/changes/change_reader.h"

enum { PLAN_MS = 1000 }; /* less than the operation timeout, so no real 57P03 has come before */

static const char message[] = "the leader has changed too late";

static _Thread_local struct {
    tstamp until;
    int n_before;
    bool is_too_old;
} plan;

void failed_reads_plan(struct world *w, int one_in, const char *sqlstate)
{
    plan.is_too_old = strcmp(sqlstate, SQLSTATE_SNAPSHOT_TOO_OLD) == 0;
    plan.until = world_pick(w, one_in) == 0 ? fibers_now() + MS(PLAN_MS) : 0;
    plan.n_before = world_pick(w, 1 + world_pick(w, 40));
}

void failed_reads_plan_any(struct world *w)
{
    failed_reads_plan(
        w, 2, world_pick(w, 3) == 0 ? SQLSTATE_SNAPSHOT_TOO_OLD : SQLSTATE_CANNOT_CONNECT_NOW);
}

void failed_reads_expect_hidden(const struct connection *c)
{
    plan.until = 0;
    if (strcmp(c->err.msg, message) == 0)
        world_fail("one failed read ends a stream");
}

static enum status fail_as_planned(struct err *err)
{
    if (fibers_now() > plan.until || plan.n_before-- != 0)
        return ST_OK;
    if (plan.is_too_old)
        return err_set(err, ST_REJECT, SQLSTATE_SNAPSHOT_TOO_OLD, "a parked request is too old");
    return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW, "%s", message);
}

/* After a real failure, the planned one would be the second in a row. */
static enum status note_result(enum status st)
{
    if (st != ST_OK && st != ST_NOTFOUND)
        plan.until = 0;
    return st;
}

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names */
__typeof__(change_reader_next) __real_change_reader_next, __wrap_change_reader_next;
__typeof__(change_reader_wait) __real_change_reader_wait, __wrap_change_reader_wait;

enum status __wrap_change_reader_next(struct change_reader *r, tstamp through,
                                      const struct txn_patience *how, struct row_change *out,
                                      struct err *err)
{
    enum status st = fail_as_planned(err);

    return st == ST_OK ? note_result(__real_change_reader_next(r, through, how, out, err)) : st;
}

enum status __wrap_change_reader_wait(struct change_reader *r, int64_t wait_ns,
                                      const struct txn_patience *how, tstamp *out_through,
                                      struct err *err)
{
    enum status st = fail_as_planned(err);

    return st == ST_OK ? note_result(__real_change_reader_wait(r, wait_ns, how, out_through, err))
                       : st;
}
/* NOLINTEND(bugprone-reserved-identifier) */
