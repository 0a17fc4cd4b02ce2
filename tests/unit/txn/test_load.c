/* Where a busy tablet could be cut, by what is asked for. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/clock.h"
#include "base/rng.h"
#include "txn/core/load_hot.h"

enum { PER_WINDOW = 20000 };
static const int64_t window = LOAD_WINDOW_S * (int64_t)NS_PER_S;

struct traffic {
    struct load *l;
    struct rng rng;
    int64_t mono;
    int next; /* of keys that rise */
};

static int setup(void **state)
{
    static struct traffic t;

    t = (struct traffic){.l = load_new(&(struct load_options){0}), .mono = 1};
    rng_seed(&t.rng, 1);
    load_turn(t.l, t.mono);
    *state = &t;
    return 0;
}

static int teardown(void **state)
{
    load_free(((struct traffic *)*state)->l);
    return 0;
}

/* A key of 0..999 for each request. */
typedef int choose(struct traffic *t);

static int any(struct traffic *t)
{
    return (int)rng_below(&t->rng, 1000);
}

static int mostly_one(struct traffic *t)
{
    return rng_chance(&t->rng, 0.8) ? 500 : any(t);
}

static int ever_higher(struct traffic *t)
{
    return t->next++ / (PER_WINDOW / 100);
}

static void pass_window(struct traffic *t, choose *key, int n)
{
    for (int i = 0; i < n; i++) {
        char text[8];

        (void)snprintf(text, sizeof text, "%03d", key(t));
        load_note(t->l, i % 4 == 0 ? LOAD_WRITE : LOAD_READ, bytes_str(text));
    }
    t->mono += window;
    load_turn(t->l, t->mono);
}

/* -1: there is none. */
static int middle_of(struct traffic *t, uint64_t above, const char *least)
{
    struct arena mem;
    struct bytes at;
    int key = -1;

    arena_init(&mem, 0);
    if (load_middle(t->l, above, bytes_str(least), &mem, &at))
        key = (int)strtol(arena_strndup(&mem, (const char *)at.ptr, at.len), NULL, 10);
    arena_fini(&mem);
    return key;
}

static void even_traffic_is_halved_once_it_lasts(void **state)
{
    struct traffic *t = *state;

    for (int i = 0; i < LOAD_BUSY_WINDOWS; i++) {
        assert_int_equal(middle_of(t, 1000, ""), -1);
        pass_window(t, any, PER_WINDOW);
    }
    assert_int_equal(load_rates(t->l).writes, PER_WINDOW / 4 / LOAD_WINDOW_S);
    assert_int_equal(load_rates(t->l).reads, PER_WINDOW / 4 * 3 / LOAD_WINDOW_S);
    assert_in_range(middle_of(t, 1000, ""), 350, 650);
    assert_int_equal(middle_of(t, PER_WINDOW / LOAD_WINDOW_S, ""), -1); /* not above it */
    assert_in_range(middle_of(t, 1000, "700"), 700, 750);
    assert_int_equal(middle_of(t, 1000, "900"), -1);
    load_forget(t->l);
    assert_int_equal(middle_of(t, 1000, ""), -1);
    pass_window(t, any, PER_WINDOW);
    pass_window(t, any, PER_WINDOW);
    assert_int_equal(middle_of(t, 1000, ""), -1);
}

static void assert_no_middle(struct traffic *t, choose *key)
{
    for (int i = 0; i < 2 * LOAD_BUSY_WINDOWS; i++) {
        pass_window(t, key, PER_WINDOW);
        assert_int_equal(middle_of(t, 1000, ""), -1);
    }
}

static void hot_key_is_not_helped(void **state)
{
    assert_no_middle(*state, mostly_one);
}

static void rising_keys_are_not_helped(void **state)
{
    assert_no_middle(*state, ever_higher);
}

static void burst_is_not_enough(void **state)
{
    struct traffic *t = *state;

    pass_window(t, any, 10 * PER_WINDOW);
    pass_window(t, any, 100);
    pass_window(t, any, 10 * PER_WINDOW);
    assert_int_equal(middle_of(t, 1000, ""), -1);
}

static void hot_key_is_found_while_it_dominates(void **state)
{
    const uint64_t per_s = PER_WINDOW / LOAD_WINDOW_S;
    struct traffic *t = *state;
    struct arena mem;
    struct bytes key;

    arena_init(&mem, 0);
    assert_int_equal(load_hot_key(t->l, &mem, &key), 0);
    pass_window(t, mostly_one, PER_WINDOW);
    assert_in_range(load_hot_key(t->l, &mem, &key), per_s * 7 / 10, per_s * 9 / 10);
    assert_non_null(memmem(key.ptr, key.len, "500", 3));
    pass_window(t, any, PER_WINDOW);
    assert_int_equal(load_hot_key(t->l, &mem, &key), 0);
    arena_fini(&mem);
}

int main(void)
{
#define LOAD_TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        LOAD_TEST(even_traffic_is_halved_once_it_lasts),
        LOAD_TEST(hot_key_is_not_helped),
        LOAD_TEST(rising_keys_are_not_helped),
        LOAD_TEST(hot_key_is_found_while_it_dominates),
        LOAD_TEST(burst_is_not_enough),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
