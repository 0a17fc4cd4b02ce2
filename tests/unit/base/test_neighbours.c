/* The ring of nodes: who is whose neighbour. */
#include "base/neighbours.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* Of the nodes 7, 14, 21 ..., considered out of order. */
static struct neighbours among(node_id n, node_id self)
{
    struct neighbours nb;

    neighbours_init(&nb, 7 * self);
    for (node_id i = 0; i < n; i++)
        neighbours_consider(&nb, 7 * (1 + i * 101 % n));
    return nb;
}

static void they_are_the_nearest_on_either_side_of_the_ring(void **state)
{
    (void)state;
    for (node_id n = 1; n <= 40; n++)
        for (node_id a = 1; a <= n; a++) {
            struct neighbours nb = among(n, a);

            for (node_id b = 1; b <= n; b++) {
                node_id on = (b + n - a) % n, apart = on < n - on ? on : n - on;

                assert_int_equal(neighbours_have(&nb, 7 * b),
                                 a != b && apart <= NEIGHBOURS_MAX / 2);
            }
        }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(they_are_the_nearest_on_either_side_of_the_ring),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
