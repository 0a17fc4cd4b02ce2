/* A node that stops while one of its pool's threads is sending a request. */
#include "tests/unit/txn/txn_fixture.h"
#include "txn/space_int.h"

struct sender {
    struct task task;
    struct txn_space *space;
    atomic_bool started, sent;
};

/* Like an operation that is preempted between its look at `stopped` and its call. */
static bool send_late(struct task *task)
{
    struct sender *s = (struct sender *)task;

    atomic_store(&s->started, true);
    while (!atomic_load(&s->space->stopped))
        mono_sleep_until(mono_now() + NS_PER_MS);
    mono_sleep_until(mono_now() + NS_PER_S);
    atomic_store(&s->sent, true);
    return true;
}

static void stop_waits_for_a_running_task(void **state)
{
    struct sender s = {0};
    bool sent;

    (void)state;
    world_open_calm(&w);
    s.space = w.node[0].space;
    task_init(&s.task, s.space->pool, send_late);
    task_kick(&s.task);
    while (!atomic_load(&s.started))
        mono_sleep_until(mono_now() + NS_PER_MS);
    txn_space_stop(s.space);
    sent = atomic_load(&s.sent);
    world_close(&w);
    assert_true(sent);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(stop_waits_for_a_running_task)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
