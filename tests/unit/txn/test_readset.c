/* What was read without locks, against the keys that it should hold. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/rng.h"
#include "txn/core/readset.h"

enum { PLACES = 20, ROUNDS = 3000 };

/* Key number k is one byte; a stretch may begin and end between two of them. */
static struct bytes place(uint8_t *room, unsigned twice)
{
    room[0] = (uint8_t)('a' + twice / 2);
    room[1] = 'm';
    return bytes_of(room, 1 + twice % 2);
}

static void united_spans_hold_what_was_added(void **state)
{
    struct rng r;

    (void)state;
    rng_seed(&r, 7);
    for (int round = 0; round < ROUNDS; round++) {
        bool wanted[PLACES] = {false};
        struct readset set;
        uint8_t a[2], b[2];

        readset_init(&set);
        for (uint64_t n = 1 + rng_below(&r, 8); n > 0; n--) {
            unsigned low = (unsigned)rng_below(&r, 2 * PLACES - 1);
            unsigned high = low + 1 + (unsigned)rng_below(&r, 2 * PLACES - 1 - low);

            if (rng_chance(&r, 0.5)) {
                readset_add_key(&set, place(a, low - low % 2));
                wanted[low / 2] = true;
                continue;
            }
            readset_add(&set, (struct key_span){place(a, low), place(b, high)});
            for (unsigned k = 0; k < PLACES; k++)
                wanted[k] |= 2 * k >= low && 2 * k < high;
        }
        readset_unite(&set);
        for (unsigned k = 0; k < PLACES; k++) {
            unsigned times = 0;

            for (size_t i = 0; i < set.n; i++)
                times += key_span_contains(set.spans[i], place(a, 2 * k));
            assert_int_equal(times, wanted[k]);
        }
        for (size_t i = 1; i < set.n; i++)
            assert_true(bytes_cmp(set.spans[i - 1].start, set.spans[i].start) < 0);
        readset_fini(&set);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(united_spans_hold_what_was_added),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
