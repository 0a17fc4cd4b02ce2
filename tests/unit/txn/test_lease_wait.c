/* Requests from another node wait for the lease of an idle tablet. tests/CMakeLists.txt links the
 * __wrap_ functions. */
#include "tablets_fixture.h"
#include "txn_fixture.h"

/* This tablet has no lease until a request has set an alarm to look again. */
static struct group *_Atomic stale;

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names */
__typeof__(group_lease_end) __real_group_lease_end;
__typeof__(space_alarm) __real_space_alarm;

tstamp __wrap_group_lease_end(struct group *g, uint64_t term)
{
    return g == stale ? 0 : __real_group_lease_end(g, term);
}

void __wrap_space_alarm(struct txn_space *s, int64_t mono_ns)
{
    if (s == world_space(&w, LEADER))
        stale = NULL;
    __real_space_alarm(s, mono_ns);
}
/* NOLINTEND(bugprone-reserved-identifier) */

static void read_waits_at_the_leader(void **state)
{
    struct txn_space *s = world_space(&w, GATEWAY);
    struct arena mem;
    struct op op;

    (void)state;
    arena_init(&mem, 0);
    op_init(&op, s, REQUEST_GET, &mem);
    op.node = w.node[LEADER].id;
    op.once = true; /* a refusal ends it */
    op.rq.start = bytes_str("c");
    op.rq.t = tt_now(s->o.tt).latest;
    stale = tablet_on(LEADER, "c");
    assert_int_equal(op_run(&op, NULL), ST_NOTFOUND);
    assert_null(stale);
    op_fini(&op);
    arena_fini(&mem);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(read_waits_at_the_leader)};

    return cmocka_run_group_tests(tests, tablets_world_up, world_down);
}
