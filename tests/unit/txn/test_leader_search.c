/* The search for a leader ends in time. tests/CMakeLists.txt links the __wrap_ function. */
#include "tablets_fixture.h"
#include "txn_fixture.h"

enum { TIMEOUT_MS = 1000 };

static _Thread_local const struct op *misled;

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names */
__typeof__(routes_find) __real_routes_find;

/* Concurrent requests learn and doubt stale routes, so the hint changes during each call. */
struct route __wrap_routes_find(struct routes *r, struct bytes key, bool below, struct arena *mem)
{
    struct route route = __real_routes_find(r, key, below, mem);

    if (misled != NULL)
        route.leader = w.node[misled->n_calls % 2 == 0 ? LEADER : OTHER].id;
    return route;
}
/* NOLINTEND(bugprone-reserved-identifier) */

static void changing_hints_do_not_prolong_the_search(void **state)
{
    const struct rpc_fault silent = {.drop = 1};
    struct txn_space *s = world_space(&w, GATEWAY);
    struct err err;
    struct op op;

    (void)state;
    s->o.op_timeout_ns = TIMEOUT_MS * (int64_t)NS_PER_MS;
    rpc_set_fault(w.node[GATEWAY].rpc, w.node[LEADER].id, &silent);
    rpc_set_fault(w.node[GATEWAY].rpc, w.node[OTHER].id, &silent);
    op_init(&op, s, REQUEST_GET, NULL);
    op.rq.start = bytes_str("c");
    op.rq.t = tt_now(s->o.tt).latest;
    op.deadline_mono_ns = mono_now() + 20 * s->o.op_timeout_ns;
    misled = &op;
    assert_int_equal(op_run(&op, &err), ST_RETRY);
    misled = NULL;
    assert_true(mono_now() < op.deadline_mono_ns);
    assert_string_equal(err.sqlstate, SQLSTATE_CANNOT_CONNECT_NOW);
    op_fini(&op);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(changing_hints_do_not_prolong_the_search)};

    return cmocka_run_group_tests(tests, tablets_world_up, world_down);
}
