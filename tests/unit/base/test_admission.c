/* The order in which waiters get the only slot. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <sched.h>

#include "base/admission.h"
#include "base/clock.h"
#include "base/memory_pool.h"
#include "base/metrics.h"

enum { WORKERS_MAX = 4, PATIENCE_S = 60 };

struct world {
    struct metrics *metrics;
    struct admission *admission;
    struct admission_ticket holder; /* the test's own */
    struct worker {
        struct world *world;
        struct admission_claim claim;
        char name;
        int64_t granted_mono;
        pthread_t thread;
    } workers[WORKERS_MAX];
    size_t n_workers;
    _Atomic size_t n_done;
    char order[WORKERS_MAX + 1]; /* in which the workers were granted the slot */
};

static int64_t gauge(struct world *w, const char *name)
{
    return metric_get(metrics_gauge(w->metrics, name, ""));
}

static int set_up(void **state)
{
    struct world *w = *state = test_calloc(1, sizeof *w);

    w->metrics = metrics_new();
    w->admission = admission_new(w->metrics);
    admission_set_slots(w->admission, 1);
    return 0;
}

static int tear_down(void **state)
{
    struct world *w = *state;

    admission_free(w->admission);
    metrics_free(w->metrics);
    test_free(w);
    return 0;
}

/* Takes the slot. Unless it is to go stale, its lease is dated ahead: then the holder is not
 * charged either, and no order below depends on the speed of the machine. */
static void hold(struct world *w, bool goes_stale)
{
    admission_enter(&w->holder, w->admission,
                    (struct admission_claim){.tenant = 99, .is_helper = true});
    assert_int_equal(gauge(w, "meridian_admission_running"), 1);
    if (!goes_stale)
        w->holder.granted_mono += (int64_t)PATIENCE_S * NS_PER_S;
}

static void *work(void *arg)
{
    struct worker *me = arg;
    struct admission_ticket ticket;

    admission_enter(&ticket, me->world->admission, me->claim);
    admission_end(&ticket);
    me->granted_mono = ticket.granted_mono;
    me->world->n_done++;
    return NULL;
}

/* Starts a worker, and waits until it is in the queue or done. */
static void enqueue(struct world *w, char name, struct admission_claim claim)
{
    struct worker *worker = &w->workers[w->n_workers++];
    int64_t deadline = mono_now() + (int64_t)PATIENCE_S * NS_PER_S;

    claim.is_helper = true;
    *worker = (struct worker){.world = w, .claim = claim, .name = name};
    assert_int_equal(pthread_create(&worker->thread, NULL, work, worker), 0);
    while ((size_t)gauge(w, "meridian_admission_waiting") + w->n_done < w->n_workers) {
        assert_true(mono_now() < deadline);
        (void)sched_yield(); /* a sleep would release the slot */
    }
}

static void join_all(struct world *w)
{
    for (size_t i = 0; i < w->n_workers; i++)
        pthread_join(w->workers[i].thread, NULL);
    for (size_t i = 0; i < w->n_workers; i++) {
        size_t rank = 0;

        for (size_t k = 0; k < w->n_workers; k++)
            rank += w->workers[k].granted_mono < w->workers[i].granted_mono;
        w->order[rank] = w->workers[i].name;
    }
}

static void admission_lock_holder_goes_first(void **state)
{
    struct world *w = *state;

    hold(w, false);
    enqueue(w, 'a', (struct admission_claim){.tenant = 1});
    enqueue(w, 'L', (struct admission_claim){.tenant = 1, .holds_locks = true});
    enqueue(w, 'b', (struct admission_claim){.tenant = 1});
    admission_end(&w->holder);
    join_all(w);
    assert_int_equal(w->order[0], 'L');
}

static void admission_other_tenant_passes_a_backlog(void **state)
{
    struct world *w = *state;

    hold(w, false);
    enqueue(w, 'a', (struct admission_claim){.tenant = 1});
    enqueue(w, 'b', (struct admission_claim){.tenant = 1});
    enqueue(w, 'c', (struct admission_claim){.tenant = 1});
    enqueue(w, 'X', (struct admission_claim){.tenant = ADMISSION_BACKGROUND});
    admission_end(&w->holder);
    join_all(w);
    assert_string_equal(w->order, "aXbc");
}

static void admission_sleep_releases_the_slot(void **state)
{
    struct world *w = *state;

    hold(w, false);
    mono_sleep_until(mono_now() + 1);
    assert_int_equal(gauge(w, "meridian_admission_running"), 0);
    admission_pin();
    admission_check();
    assert_int_equal(gauge(w, "meridian_admission_running"), 0);
    admission_unpin();
    admission_check();
    assert_int_equal(gauge(w, "meridian_admission_running"), 1);
    admission_end(&w->holder);
}

static void admission_cancel_and_deadline_end_the_wait(void **state)
{
    struct world *w = *state;
    bool cancel = false;

    hold(w, false);
    enqueue(w, 'c', (struct admission_claim){.tenant = 1, .cancel = &cancel});
    enqueue(w, 'd', (struct admission_claim){.deadline_mono_ns = mono_now() + NS_PER_MS});
    pthread_join(w->workers[1].thread, NULL);
    __atomic_store_n(&cancel, true, __ATOMIC_RELAXED);
    pthread_join(w->workers[0].thread, NULL);
    assert_int_equal(w->workers[0].granted_mono + w->workers[1].granted_mono, 0);
    assert_int_equal(gauge(w, "meridian_admission_running"), 1);
    admission_end(&w->holder);
}

static void admission_blocked_holder_loses_the_slot(void **state)
{
    struct world *w = *state;

    hold(w, true);
    enqueue(w, 'a', (struct admission_claim){.tenant = 1});
    join_all(w);
    assert_int_equal(gauge(w, "meridian_admission_running"), 0);
    admission_end(&w->holder);
}

/* The holder takes most of the pool, and pauses, as it does to wait for another node. Its start is
 * recent, so unless this thread stalls for a second, a new statement has to wait. */
static bool waits_for_memory(struct world *w, struct admission_claim claim)
{
    struct memory_pool pool = {.limit = 2 * MEMORY_POOL_EXEMPT,
                               .used = metrics_gauge(w->metrics, "used", "")};
    struct metric *waits = metrics_counter(w->metrics, "meridian_admission_memory_waits_total", "");
    int64_t before = metric_get(waits);
    struct admission_ticket later;

    admission_set_memory(w->admission, &pool);
    memory_pool_attach(&pool);
    admission_enter(&w->holder, w->admission, (struct admission_claim){.tenant = 1});
    while (w->holder.state != TICKET_RUNNING)
        admission_check();
    (void)memory_pool_charge(pool.limit);
    admission_release();
    admission_end(&w->holder);
    admission_enter(&later, w->admission, claim);
    while (later.state == TICKET_FREE)
        admission_check();
    admission_end(&later);
    memory_pool_release(&pool, pool.limit);
    memory_pool_attach(NULL);
    admission_set_memory(w->admission, NULL);
    return metric_get(waits) > before;
}

static void admission_short_memory_defers_new_work_without_locks(void **state)
{
    enum { ATTEMPTS = 30 };
    struct world *w = *state;
    bool waited = false;

    assert_false(waits_for_memory(w, (struct admission_claim){.holds_locks = true}));
    assert_false(waits_for_memory(w, (struct admission_claim){.is_helper = true}));
    for (int i = 0; i < ATTEMPTS && !waited; i++)
        waited = waits_for_memory(w, (struct admission_claim){.tenant = 2});
    assert_true(waited);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(admission_lock_holder_goes_first, set_up, tear_down),
        cmocka_unit_test_setup_teardown(admission_other_tenant_passes_a_backlog, set_up, tear_down),
        cmocka_unit_test_setup_teardown(admission_sleep_releases_the_slot, set_up, tear_down),
        cmocka_unit_test_setup_teardown(admission_cancel_and_deadline_end_the_wait, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(admission_blocked_holder_loses_the_slot, set_up, tear_down),
        cmocka_unit_test_setup_teardown(admission_short_memory_defers_new_work_without_locks,
                                        set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
