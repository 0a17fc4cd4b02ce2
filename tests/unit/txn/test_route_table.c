/* The route cache against a model, and with readers beside its writer. */
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/rng.h"
#include "txn/rpc/route_table.h"

enum { KEYS = 200, KEY_BYTES = 8 };

static struct bytes key_of(uint64_t i, uint8_t room[static KEY_BYTES])
{
    be64_put(room, i);
    return bytes_of(room, KEY_BYTES);
}

/* A tablet's id is its first key plus one, and it ends at `end`. */
static void put(struct route_table *t, uint64_t start, uint64_t end, uint64_t generation,
                node_id leader)
{
    uint8_t a[KEY_BYTES], b[KEY_BYTES];
    struct route route = {.group = start + 1, .leader = leader};

    route.range = (struct tablet_range){
        .start = key_of(start, a), .end = key_of(end, b), .generation = generation};
    route_table_put(t, &route);
}

static struct route find(struct route_table *t, uint64_t key, bool below, struct arena *mem)
{
    uint8_t room[KEY_BYTES];

    return route_table_find(t, key_of(key, room), below, mem);
}

struct claim {
    group_id group;
    uint64_t generation;
};

static void model_put(struct claim *model, uint64_t start, uint64_t end, uint64_t generation)
{
    for (uint64_t i = start; i < end; i++)
        if (model[i].generation > generation)
            return;
    for (uint64_t i = start; i < end; i++) {
        group_id replaced = model[i].group;

        for (size_t k = 0; k < KEYS; k++)
            if (model[k].group == replaced)
                model[k] = (struct claim){0};
    }
    for (uint64_t i = start; i < end; i++)
        model[i] = (struct claim){start + 1, generation};
}

static void higher_generation_wins(void **state)
{
    enum { STEPS = 2000, WIDTH_MAX = 12, SPREAD = 50 };
    struct route_table *t = route_table_new(KEYS);
    struct claim model[KEYS] = {{0}};
    struct rng rng;

    (void)state;
    rng_seed(&rng, 1);
    for (uint64_t step = 1; step <= STEPS; step++) {
        uint64_t start = rng_below(&rng, KEYS - WIDTH_MAX);
        uint64_t end = start + 1 + rng_below(&rng, WIDTH_MAX);
        uint64_t generation = (step + rng_below(&rng, SPREAD)) * (STEPS + 1) + step; /* unique */

        put(t, start, end, generation, 1);
        model_put(model, start, end, generation);
        for (uint64_t i = 0; i < KEYS; i++) {
            assert_int_equal(find(t, i, false, NULL).group, model[i].group);
            assert_int_equal(find(t, i + 1, true, NULL).group, model[i].group);
            assert_int_equal(route_table_of_group(t, i + 1, NULL).group != 0,
                             model[i].group == i + 1);
        }
    }
    route_table_free(t);
}

static void leaders_are_doubted_and_confirmed(void **state)
{
    struct route_table *t = route_table_new(KEYS);
    uint8_t room[KEY_BYTES];

    (void)state;
    put(t, 10, 20, 1, 2);
    route_table_doubt(t, 11, 3);
    assert_int_equal(find(t, 15, false, NULL).leader, 2);
    route_table_doubt(t, 11, 2);
    assert_int_equal(find(t, 15, false, NULL).leader, 0);
    route_table_confirm(t, key_of(15, room), false, 11, 4);
    assert_int_equal(find(t, 15, false, NULL).leader, 4);
    assert_int_equal(route_table_after(t, key_of(5, room), NULL).group, 11);
    assert_int_equal(route_table_after(t, key_of(10, room), NULL).group, 0);
    route_table_confirm(t, key_of(15, room), false, 16, 4);
    assert_int_equal(route_table_count(t), 0);
    route_table_free(t);
}

static void full_table_drops_single_routes(void **state)
{
    enum { MAX = 50 };
    struct route_table *t = route_table_new(MAX);

    (void)state;
    for (uint64_t i = 0; i < KEYS; i++) {
        uint64_t start = i * 7 % KEYS;

        put(t, start, start + 1, 1, 1);
        assert_int_equal(find(t, start, false, NULL).group, start + 1);
        assert_int_equal(route_table_count(t), i < MAX ? i + 1 : MAX);
    }
    route_table_free(t);
}

struct race {
    struct route_table *table;
    _Atomic bool over;
    _Atomic unsigned n_found, n_wrong;
};

static void *read_routes(void *arg)
{
    struct race *r = arg;
    struct arena mem;

    arena_init(&mem, 0);
    for (uint64_t i = 0; !atomic_load(&r->over); i++) {
        uint64_t key = i % KEYS;
        struct route route = find(r->table, key, false, &mem);

        if (route.group != 0) {
            r->n_found++;
            r->n_wrong += be64_get(route.range.start.ptr) + 1 != route.group ||
                          route.group > key + 1 || be64_get(route.range.end.ptr) <= key;
        }
        arena_reset(&mem);
    }
    arena_fini(&mem);
    return NULL;
}

static void readers_see_whole_routes(void **state)
{
    enum { READERS = 2, STEPS = 50000 };
    struct race r = {.table = route_table_new(KEYS)};
    pthread_t threads[READERS];
    struct rng rng;

    (void)state;
    rng_seed(&rng, 2);
    for (size_t i = 0; i < READERS; i++)
        assert_int_equal(pthread_create(&threads[i], NULL, read_routes, &r), 0);
    for (uint64_t step = 1; step <= STEPS || r.n_found < STEPS; step++) {
        uint64_t start = rng_below(&rng, KEYS);

        put(r.table, start, start + 1 + rng_below(&rng, 4), step, 1);
    }
    atomic_store(&r.over, true);
    for (size_t i = 0; i < READERS; i++)
        assert_int_equal(pthread_join(threads[i], NULL), 0);
    assert_int_equal(r.n_wrong, 0);
    route_table_free(r.table);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(higher_generation_wins),
        cmocka_unit_test(leaders_are_doubted_and_confirmed),
        cmocka_unit_test(full_table_drops_single_routes),
        cmocka_unit_test(readers_see_whole_routes),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
