/* The memory guard and the node's pool. That an abandoned call leaks nothing is shown by the pool's
 * gauge here, and by LeakSanitizer in the builds that have it. */
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/arena.h"
#include "base/memory_guard.h"
#include "base/metrics.h"

enum { KIB = 1024, MIB = 1024 * 1024, BUDGET = 8 * MIB, POOL = 16 * MIB };

struct world {
    struct metric used, refusals;
    struct memory_pool pool;
    struct arena mem;
    struct buf outer; /* outlives the guarded call */
    size_t reached;   /* bytes that the guarded call got */
    struct err err;
};

static int set_up(void **state)
{
    struct world *w = test_calloc(1, sizeof *w);

    w->pool = (struct memory_pool){POOL, BUDGET, &w->used, &w->refusals};
    memory_pool_attach(&w->pool);
    arena_init(&w->mem, BUDGET);
    *state = w;
    return 0;
}

static int tear_down(void **state)
{
    struct world *w = *state;
    int64_t left;

    arena_fini(&w->mem);
    buf_fini(&w->outer);
    memory_pool_attach(NULL);
    left = metric_get(&w->used);
    test_free(w);
    return left != 0;
}

static void expect_refusal(struct world *w, enum status (*fn)(void *arg), const char *detail)
{
    assert_int_equal(memory_guard_run(&w->mem, fn, w, &w->err), ST_REJECT);
    assert_string_equal(w->err.sqlstate, "53200");
    assert_non_null(strstr(w->err.detail, detail));
    assert_null(memory_guard_active());
}

static enum status fill_arena(void *arg)
{
    struct world *w = arg;

    for (w->reached = 0; w->reached < 4 * POOL; w->reached += KIB)
        (void)arena_zalloc(&w->mem, KIB);
    return ST_OK;
}

static void arena_stops_at_its_budget(void **state)
{
    struct world *w = *state;

    expect_refusal(w, fill_arena, "The statement");
    assert_in_range(w->reached, BUDGET - MIB, BUDGET + MIB);
}

static enum status fill_scratch(void *arg)
{
    struct world *w = arg;
    struct buf buffers[40] = {0};
    struct arena scratch;

    (void)scratch_alloc(100);
    arena_init(&scratch, 0);
    for (w->reached = 0; w->reached < 4 * POOL; w->reached += 2 * KIB) {
        (void)buf_extend(&buffers[w->reached / (2 * KIB) % 40], KIB);
        (void)arena_zalloc(&scratch, KIB);
    }
    return ST_OK;
}

static void scratch_memory_is_bounded_and_freed(void **state)
{
    struct world *w = *state;

    expect_refusal(w, fill_scratch, "The statement");
    assert_in_range(w->reached, BUDGET / 2, BUDGET + BUDGET / 4);
}

static enum status fill_outer(void *arg)
{
    struct world *w = arg;

    while (w->outer.len < 4 * POOL)
        buf_put(&w->outer, "0123456789", 10);
    return ST_OK;
}

static void buffer_from_before_the_call_survives(void **state)
{
    struct world *w = *state;

    buf_put(&w->outer, "kept", 4);
    expect_refusal(w, fill_outer, "The statement");
    assert_in_range(w->outer.len, BUDGET, BUDGET + BUDGET / 4 + KIB);
    assert_memory_equal(w->outer.ptr, "kept0123", 8);
}

static enum status fill_while_paused(void *arg)
{
    struct world *w = arg;

    memory_guard_pause();
    memset(buf_extend(&w->outer, 2 * BUDGET), 'x', 2 * BUDGET);
    assert_int_equal(memory_guard_run(&w->mem, fill_arena, w, NULL), ST_REJECT);
    memory_guard_resume();
    return fill_arena(w);
}

static void paused_code_is_not_stopped_and_may_have_its_own_guard(void **state)
{
    struct world *w = *state;

    expect_refusal(w, fill_while_paused, "The statement");
    assert_int_equal(w->outer.ptr[2 * BUDGET - 1], 'x');
}

static void arena_without_a_budget_gets_that_of_a_statement(void **state)
{
    struct world *w = *state;

    arena_init(&w->mem, 0);
    expect_refusal(w, fill_arena, "The statement");
    assert_in_range(w->reached, BUDGET - MIB, BUDGET + MIB);
}

static void full_pool_refuses_all_but_small_consumers(void **state)
{
    struct world *w = *state;
    struct memory_charge others = {0};

    assert_int_equal(arena_spill_budget(&w->mem), BUDGET);
    memory_charge_set(&others, POOL);
    assert_in_range(arena_spill_budget(&w->mem), 1, MEMORY_POOL_EXEMPT);
    expect_refusal(w, fill_arena, "The sessions of this node");
    assert_in_range(w->reached, MEMORY_POOL_EXEMPT / 2, MEMORY_POOL_EXEMPT + MIB);
    assert_int_equal(metric_get(&w->refusals), 1);

    (void)arena_alloc(&w->mem, 2 * MIB);
    assert_true(arena_over_budget(&w->mem));
    memory_charge_set(&others, 0);
    assert_false(arena_over_budget(&w->mem));
}

static void *finish_arena(void *arena)
{
    arena_fini(arena);
    return NULL;
}

static void block_is_released_by_any_thread(void **state)
{
    struct world *w = *state;
    pthread_t other;

    (void)arena_alloc(&w->mem, 3 * MIB);
    assert_int_equal(metric_get(&w->used), 3 * MIB);
    assert_int_equal(pthread_create(&other, NULL, finish_arena, &w->mem), 0);
    assert_int_equal(pthread_join(other, NULL), 0);
    assert_int_equal(metric_get(&w->used), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(arena_stops_at_its_budget),
        TEST(scratch_memory_is_bounded_and_freed),
        TEST(buffer_from_before_the_call_survives),
        TEST(paused_code_is_not_stopped_and_may_have_its_own_guard),
        TEST(arena_without_a_budget_gets_that_of_a_statement),
        TEST(full_pool_refuses_all_but_small_consumers),
        TEST(block_is_released_by_any_thread),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
