#include "txn/core/probe_marks.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"

enum { SWEEP_S = 10 };

struct mark {
    struct idnode origin; /* first, so that a node can be cast to its mark */
    struct txn_id waiter;
    uint32_t search;
    int64_t set_mono;
};

static void drop_if_unused_since_sweep(void *arg, struct idnode *node)
{
    struct probe_marks *m = arg;

    if (((struct mark *)node)->set_mono >= m->swept_mono)
        return;
    idmap_remove(&m->by_origin, node);
    free(node);
}

bool probe_marks_add(struct probe_marks *m, struct txn_id origin, uint32_t search,
                     struct txn_id waiter, int64_t mono_ns)
{
    struct mark *mark;

    if (mono_ns - m->swept_mono >= SWEEP_S * (int64_t)NS_PER_S) {
        idmap_each(&m->by_origin, drop_if_unused_since_sweep, m);
        m->swept_mono = mono_ns;
    }
    mark = (struct mark *)idmap_get(&m->by_origin, origin);
    while (mark != NULL && !txn_id_eq(mark->waiter, waiter))
        mark = (struct mark *)idmap_same(&mark->origin);
    if (mark == NULL) {
        mark = xmalloc(sizeof *mark);
        *mark = (struct mark){.origin.id = origin, .waiter = waiter};
        idmap_put(&m->by_origin, &mark->origin);
    }
    if (search <= mark->search)
        return false;
    mark->search = search;
    mark->set_mono = mono_ns;
    return true;
}

void probe_marks_fini(struct probe_marks *m)
{
    m->swept_mono = INT64_MAX;
    idmap_each(&m->by_origin, drop_if_unused_since_sweep, m);
    idmap_fini(&m->by_origin);
}
