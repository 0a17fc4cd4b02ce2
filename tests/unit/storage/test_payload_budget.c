/* The node's memory budget for log payloads (L6). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "stepped_store.h"
#include "storage/group/group_int.h"

enum { BUDGET = 256 * 1024, ROW = BUDGET / 4 };

static bool is_cached(struct stepped_store *s, group_id id, slot_no slot)
{
    return paxos_payload(store_group(s->store, id)->paxos, slot).ptr != NULL;
}

static slot_no last_slot(struct stepped_store *s, group_id id)
{
    return store_group(s->store, id)->view.last;
}

static slot_no all_slots(struct stepped_store *s)
{
    slot_no n = 0;

    for (group_id id = 1; id <= STEPPED_GROUPS; id++)
        n += last_slot(s, id);
    return n;
}

static void oldest_payloads_of_all_groups_are_evicted_first(void **state)
{
    struct stepped_store s = {.options = {.log_cache_bytes = BUDGET, .workers = 2}};

    (void)state;
    stepped_open(&s);
    for (group_id id = 1; id <= STEPPED_GROUPS; id++) {
        group_stay_awake(store_group(s.store, id));
        stepped_propose(&s, id, ROW, 'x');
        stepped_finish(&s);
    }
    for (group_id id = 1; id <= STEPPED_GROUPS; id++)
        assert_int_equal(is_cached(&s, id, last_slot(&s, id)), id > STEPPED_GROUPS - 3);
    stepped_free(&s);
}

static void payload_larger_than_the_budget_is_applied_from_the_log(void **state)
{
    struct stepped_store s = {.options = {.log_cache_bytes = BUDGET}};

    (void)state;
    stepped_open(&s);
    group_stay_awake(store_group(s.store, 2));
    stepped_propose(&s, 2, 2 * BUDGET, 'x');
    for (int i = 0; i < 10; i++)
        stepped_round(&s);
    assert_true(is_cached(&s, 2, last_slot(&s, 2))); /* it is not durable */
    stepped_finish(&s);
    assert_false(is_cached(&s, 2, last_slot(&s, 2)));
    assert_true(stepped_has_row(&s, 2, 0));
    stepped_free(&s);
}

static void quiescent_group_keeps_no_payloads(void **state)
{
    struct stepped_store s = {0};

    (void)state;
    stepped_open(&s);
    stepped_propose(&s, 2, ROW, 'x');
    stepped_finish(&s);
    stepped_idle(&s, 3);
    assert_false(is_cached(&s, 2, last_slot(&s, 2)));
    stepped_free(&s);
}

static void unsynced_payloads_hold_back_proposals(void **state)
{
    struct stepped_store s = {.options = {.log_cache_bytes = BUDGET, .workers = 2}};
    slot_no before;

    (void)state;
    stepped_open(&s);
    before = all_slots(&s);
    for (group_id id = 1; id <= STEPPED_GROUPS; id++)
        stepped_propose(&s, id, ROW, 'x');
    for (int i = 0; i < 50; i++)
        stepped_round(&s);
    assert_int_equal(all_slots(&s) - before, BUDGET / ROW);
    stepped_finish(&s);
    assert_int_equal(all_slots(&s) - before, STEPPED_GROUPS);
    assert_int_equal(atomic_load(&s.store->payloads.pending), 0);
    stepped_free(&s);
}

/* A round applies only one large slot of a group. */
static void leaders_unapplied_payloads_count_like_unsynced_ones(void **state)
{
    enum { LARGE = GROUP_BATCH_BYTES / 2 + 1 };
    struct stepped_store s = {0};

    (void)state;
    stepped_open(&s);
    stepped_propose(&s, 2, LARGE, 'x');
    stepped_propose(&s, 2, LARGE, 'x');
    for (int i = 0; i < 50; i++)
        stepped_round(&s);
    assert_int_equal(atomic_load(&s.store->payloads.pending) / LARGE, 2);
    stepped_sync(&s);
    stepped_round(&s);
    assert_int_equal(atomic_load(&s.store->payloads.pending) / LARGE, 1);
    stepped_finish(&s);
    assert_int_equal(atomic_load(&s.store->payloads.pending), 0);
    stepped_free(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(oldest_payloads_of_all_groups_are_evicted_first),
        cmocka_unit_test(payload_larger_than_the_budget_is_applied_from_the_log),
        cmocka_unit_test(quiescent_group_keeps_no_payloads),
        cmocka_unit_test(unsynced_payloads_hold_back_proposals),
        cmocka_unit_test(leaders_unapplied_payloads_count_like_unsynced_ones),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
