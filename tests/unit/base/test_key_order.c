/* Sorting a batch of keys. */
#include "base/key_order.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "base/rng.h"

enum { KEYS_MAX = 70, PREFIX_MAX = 12, TAIL_MAX = 14 };

/* Mostly zeros, so that keys often differ only in length or after many equal bytes. */
static struct bytes random_key(struct rng *r, size_t prefix, struct arena *mem)
{
    size_t len = prefix + rng_below(r, TAIL_MAX);
    uint8_t *key = arena_alloc(mem, len);

    for (size_t i = 0; i < len; i++)
        key[i] = i < prefix ? 'p' : rng_below(r, 6) > 0 ? 0 : (uint8_t)(0x7f + rng_below(r, 2));
    return bytes_of(key, len);
}

static void order_is_ascending_and_stable(void **state)
{
    struct bytes keys[KEYS_MAX];
    struct arena mem;
    struct rng r;

    (void)state;
    rng_seed(&r, 1);
    arena_init(&mem, 0);
    for (size_t round = 0; round < 3000; round++) {
        size_t n = round % KEYS_MAX, prefix = rng_below(&r, PREFIX_MAX);
        const size_t *order;

        for (size_t i = 0; i < n; i++)
            keys[i] = random_key(&r, rng_below(&r, 50) == 0 ? prefix / 2 : prefix, &mem);
        order = key_order(keys, n, &mem);
        for (size_t i = 0; i < n; i++)
            assert_true(order[i] < n);
        for (size_t i = 1; i < n; i++) {
            int cmp = bytes_cmp(keys[order[i - 1]], keys[order[i]]);

            assert_true(cmp < 0 || (cmp == 0 && order[i - 1] < order[i]));
        }
        arena_reset(&mem);
    }
    arena_fini(&mem);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(order_is_ascending_and_stable)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
