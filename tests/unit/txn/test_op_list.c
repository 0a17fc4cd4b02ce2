/* An alarm kicks only the asynchronous operations that are due. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "txn/rpc/op.h"
#include "txn/rpc/op_list.h"

enum { N_OPS = 40 };

static bool keep_waiting(struct task *j)
{
    (void)j;
    return false;
}

static int run_kicked(struct pool *pool)
{
    int n = 0;

    while (pool_step(pool))
        n++;
    return n;
}

static void alarm_kicks_only_what_is_due(void **state)
{
    static struct op ops[N_OPS];
    static struct op_lists all;
    struct pool *pool = pool_new(0);
    struct alarm_round round = {.now_mono = 10};

    (void)state;
    op_lists_init(&all);
    for (int i = 0; i < N_OPS; i++) {
        task_init(&ops[i].task, pool, keep_waiting);
        op_lists_add(&all, &ops[i], false);
    }
    assert_int_equal(run_kicked(pool), N_OPS);
    ops[3].alarm_mono = 10;
    ops[4].alarm_mono = 30;
    ops[5].alarm_mono = 20;
    op_lists_kick(&all, &round);
    assert_int_equal(run_kicked(pool), 1);
    assert_int_equal(round.next_mono, 20);
    round = (struct alarm_round){.now_mono = 30};
    op_lists_kick(&all, &round);
    assert_int_equal(run_kicked(pool), 2);
    assert_int_equal(round.next_mono, 0);
    op_lists_kick(&all, NULL);
    assert_int_equal(run_kicked(pool), N_OPS);
    op_lists_fini(&all);
    pool_stop(pool);
    pool_free(pool);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(alarm_kicks_only_what_is_due)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
