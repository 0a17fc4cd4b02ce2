/* How many tablets share an engine transaction, and how many of their locks it holds. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "storage/engine/engine_int.h"
#include "storage/group/group_int.h"
#include "storage/tablet/tablet_int.h"
#include "tests/unit/storage/stepped_store.h"

enum { GROUPS = 80 };

static struct watch {
    struct engine_ops ops;
    const struct engine_ops *real;
    struct store *store;
    int n_commits, most_locks;
} watch;

static enum status watch_commit(struct engine *e, const struct engine_batch *batch,
                                enum engine_sync sync, struct err *err)
{
    int n_locks = 0;

    for (struct group *g = NULL; (g = store_next_group(watch.store, g)) != NULL;) {
        if (pthread_mutex_trylock(&g->tablet->write_mu) == 0)
            pthread_mutex_unlock(&g->tablet->write_mu);
        else
            n_locks++;
    }
    watch.n_commits += batch->touches[ENGINE_DATA];
    watch.most_locks = n_locks > watch.most_locks ? n_locks : watch.most_locks;
    return watch.real->apply(e, batch, sync, err);
}

static void watch_a_write_in_each_group(struct stepped_store *s)
{
    struct engine *e = store_engine(s->store);
    uint32_t first = s->n_proposed;

    watch = (struct watch){.ops = *e->ops, .real = e->ops, .store = s->store};
    watch.ops.apply = watch_commit;
    e->ops = &watch.ops;
    for (group_id id = 1; id <= GROUPS; id++)
        stepped_propose(s, id, 10, 'x');
    stepped_finish(s);
    e->ops = watch.real;
    for (group_id id = 1; id <= GROUPS; id++)
        assert_true(stepped_has_row(s, id, first++));
}

static void commit_locks_a_bounded_number_of_tablets(void **state)
{
    struct stepped_store s = {.n_groups = GROUPS};

    (void)state;
    stepped_open(&s);
    watch_a_write_in_each_group(&s);
    assert_int_equal(watch.n_commits, 1);
    assert_int_equal(watch.most_locks, 0);

    for (group_id id = 1; id <= GROUPS; id++)
        stepped_propose_intent(&s, id);
    stepped_finish(&s);
    watch_a_write_in_each_group(&s);
    assert_int_equal(watch.most_locks, 32);
    assert_int_equal(watch.n_commits, 3);
    stepped_free(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(commit_locks_a_bounded_number_of_tablets),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
