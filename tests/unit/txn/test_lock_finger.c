/* The lock table under requests for ascending keys. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/rng.h"
#include "txn/core/lock.h"

static struct lock_owner owner(tstamp age)
{
    return (struct lock_owner){.age = age, .id = {age, 1, 1}};
}

static enum lock_answer try_number(struct lock_table *t, struct lock_owner *o, int number)
{
    char key[32];

    (void)snprintf(key, sizeof key, "folder/%08d", number);
    return lock_try_acquire(t, o, bytes_str(key), bytes_of(NULL, 0), LOCK_EXCLUSIVE);
}

/* Runs of ascending keys use the table's finger, and run into the sets of other owners. */
static void ascending_runs_meet_the_locks_of_others(void **state)
{
    enum { KEYS_MAX = 6000, N_OWNERS = 3, RUNS = 400, RUN_MAX = 700 };
    static int holder[KEYS_MAX]; /* its number, from 1 */
    struct lock_table *t = lock_table_new(KEYS_MAX, 2);
    struct lock_owner owners[N_OWNERS] = {owner(1), owner(2), owner(3)};
    struct lock_events ev;
    struct rng rng;

    (void)state;
    rng_seed(&rng, 44);
    for (int run = 0; run < RUNS; run++) {
        int o = (int)rng_below(&rng, N_OWNERS), step = 1 + (int)rng_below(&rng, 3);
        int key = (int)rng_below(&rng, KEYS_MAX), n = (int)rng_below(&rng, RUN_MAX);

        for (; n > 0 && key < KEYS_MAX; n--, key += step) {
            bool is_free = holder[key] == 0 || holder[key] == o + 1;

            assert_int_equal(try_number(t, &owners[o], key), is_free ? LOCK_GRANTED : LOCK_WAITS);
            holder[key] = is_free ? o + 1 : holder[key];
        }
        lock_check(t);
        if (rng_below(&rng, 4) != 0)
            continue;
        lock_release(t, &owners[o], &ev);
        owners[o] = owner(o + 1);
        for (key = 0; key < KEYS_MAX; key++)
            holder[key] = holder[key] == o + 1 ? 0 : holder[key];
    }
    for (int o = 0; o < N_OWNERS; o++)
        lock_release(t, &owners[o], &ev);
    lock_table_free(t);
}

static void ascending_keys_fill_their_sets(void **state)
{
    enum { N_SETS = 40, SET_KEYS = 256 };
    struct lock_table *t = lock_table_new(1000, 2);
    struct lock_owner o = owner(1);
    struct lock_events ev;

    (void)state;
    for (int key = 0; key < N_SETS * SET_KEYS; key++)
        assert_int_equal(try_number(t, &o, key), LOCK_GRANTED);
    assert_int_equal(o.n_locks, N_SETS);
    lock_release(t, &o, &ev);
    lock_table_free(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ascending_runs_meet_the_locks_of_others),
        cmocka_unit_test(ascending_keys_fill_their_sets),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
