#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/array.h"
#include "base/heap.h"

enum { N = 1000 };

static void array_keeps_items_across_growth_and_removal(void **state)
{
    struct {
        ARRAY_OF(uint64_t)
    } a = {0};

    (void)state;
    for (uint64_t i = 0; i < N; i++)
        *ARRAY_PUSH(&a) = i;
    ARRAY_REMOVE(&a, N - 1);
    ARRAY_REMOVE(&a, 0);
    ARRAY_RESERVE(&a, 100 * N);
    assert_true(a.cap >= 100 * N);
    assert_int_equal(a.n, N - 2);
    for (size_t i = 0; i < a.n; i++)
        assert_int_equal(a.items[i], i + 1);
    ARRAY_FINI(&a);
    assert_null(a.items);
    assert_int_equal(a.n, 0);
}

static bool less(const void *a, const void *b, void *arg)
{
    (void)arg;
    return *(const int *)a < *(const int *)b;
}

static void heap_returns_items_in_order_after_keys_change(void **state)
{
    struct heap h = {.less = less};
    int keys[N];

    (void)state;
    for (int i = 0; i < N; i++) {
        keys[i] = i * 7919 % N; /* a permutation */
        heap_push(&h, &keys[i]);
    }
    for (int i = 0; i < N / 2; i++) {
        *(int *)heap_top(&h) += N;
        heap_top_changed(&h);
    }
    for (int i = 0; i < N; i++)
        assert_int_equal(*(int *)heap_pop(&h), N / 2 + i);
    assert_null(heap_pop(&h));
    heap_fini(&h);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(array_keeps_items_across_growth_and_removal),
        cmocka_unit_test(heap_returns_items_in_order_after_keys_change),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
