/* Which keys the last attempts predict for the next one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "txn/core/wants.h"

/* Each letter is a key. */
static void attempt(struct wants *w, const char *keys)
{
    wants_begin(w);
    for (; *keys != '\0'; keys++)
        wants_add(w, bytes_of(keys, 1));
}

static void assert_hot(struct wants *w, const char *want)
{
    struct bytes hot[WANTS_MAX];
    char got[WANTS_MAX + 1] = "";
    size_t n;

    wants_begin(w);
    n = wants_hot(w, hot);
    for (size_t i = 0; i < n; i++)
        got[i] = (char)hot[i].ptr[0];
    assert_string_equal(got, want);
}

static void keys_of_two_attempts_are_hot_in_their_order(void **state)
{
    struct wants w = {0};

    (void)state;
    attempt(&w, "cxxa");
    assert_hot(&w, "");
    assert_true(wants_has(&w, bytes_str("x")));
    assert_false(wants_has(&w, bytes_str("y")));
    attempt(&w, "yca");
    assert_hot(&w, "ac");
    wants_clear(&w);
    assert_hot(&w, "");
}

static void attempts_that_want_nothing_change_nothing(void **state)
{
    struct wants w = {0};

    (void)state;
    attempt(&w, "a");
    attempt(&w, "a");
    for (int i = 0; i < 40; i++)
        attempt(&w, "");
    assert_hot(&w, "a");
    wants_clear(&w);
}

static void key_that_is_not_wanted_any_more_cools_and_goes(void **state)
{
    struct wants w = {0};

    (void)state;
    for (int i = 0; i < 4; i++)
        attempt(&w, i < 2 ? "a" : "ab");
    for (int i = 0; i < 4; i++)
        attempt(&w, "z");
    assert_hot(&w, "az");
    for (int i = 0; i < 12; i++)
        attempt(&w, "z");
    assert_hot(&w, "z");
    assert_false(wants_has(&w, bytes_str("a")));
    wants_clear(&w);
}

static void hot_key_outlasts_many_that_come_once(void **state)
{
    struct wants w = {0};
    char key[16];

    (void)state;
    for (int i = 0; i < 10; i++) {
        wants_begin(&w);
        for (int k = 0; k < WANTS_MAX / 2; k++)
            wants_add(&w, bytes_of(key, (size_t)snprintf(key, sizeof key, "%d.%d", i, k)));
        wants_add(&w, bytes_str("h"));
    }
    assert_hot(&w, "h");
    for (int k = 0; k < 3 * WANTS_MAX; k++) /* of one attempt the first ones stay */
        wants_add(&w, bytes_of(key, (size_t)snprintf(key, sizeof key, "%d", k)));
    assert_true(wants_has(&w, bytes_str("0")));
    assert_false(wants_has(&w, bytes_str("100")));
    wants_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keys_of_two_attempts_are_hot_in_their_order),
        cmocka_unit_test(attempts_that_want_nothing_change_nothing),
        cmocka_unit_test(key_that_is_not_wanted_any_more_cools_and_goes),
        cmocka_unit_test(hot_key_outlasts_many_that_come_once),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
