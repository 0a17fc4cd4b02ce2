#include "sql/services/activity/wait_graph.h"

#include "base/clock.h"
#include "txn/core/idmap.h"

enum {
    PAUSE_MAX_S = 8,
    CONFIRM_MS = 200 /* long enough for the other waiters to have looked at their locks again */
};

static bool owns(const struct activity_session *s, struct txn_id id)
{
    return txn_id_eq(s->txn, id) || txn_id_eq(s->advisory.requester, id) ||
           txn_id_eq(s->advisory.beside, id);
}

static const struct activity_session *owner_of(const struct activity_view *v, struct txn_id id)
{
    for (size_t i = 0; i < v->n_sessions; i++)
        if (owns(&v->sessions[i], id))
            return &v->sessions[i];
    return NULL;
}

void wait_graph_each_blocker(const struct activity_view *v, const struct activity_session *waiter,
                             void (*fn)(void *arg, const struct activity_session *blocker),
                             void *arg)
{
    const struct activity_session *holder = activity_of_id(v, waiter->advisory.holder);

    if (holder != NULL)
        fn(arg, holder);
    for (size_t i = 0; i < v->n_locks; i++) {
        const struct txn_shown_lock *l = &v->locks[i];

        for (size_t k = 0; k < l->n_blockers && owns(waiter, l->by); k++)
            fn(arg, owner_of(v, l->blockers[k]));
    }
}

struct search {
    const struct activity_view *view;
    const struct activity_session *origin, **queue;
    size_t n;
    bool *is_reached; /* by position in the view */
};

/* Of the members of a cycle that search, only the one with the highest id finds it. */
static void reach(void *arg, const struct activity_session *blocker)
{
    struct search *s = arg;

    if (blocker == NULL || s->is_reached[blocker - s->view->sessions] ||
        (blocker->advisory.holder != 0 && blocker->id > s->origin->id))
        return;
    s->is_reached[blocker - s->view->sessions] = true;
    s->queue[s->n++] = blocker;
}

static bool is_in_cycle(struct activities *as, uint32_t id, uint32_t holder, struct arena *mem)
{
    struct activity_view v;
    struct search s = {.view = &v};

    activities_ask_of(as, &(struct activity_question){.what = ACTIVITY_SESSIONS, .id = holder}, mem,
                      &v);
    if (v.n_sessions == 0 || v.sessions[0].state != ACTIVITY_ACTIVE)
        return false;
    activities_ask(as, 0, &(struct activity_question){.what = ACTIVITY_SESSIONS | ACTIVITY_LOCKS},
                   mem, &v);
    s.origin = activity_of_id(&v, id);
    if (s.origin == NULL)
        return false;
    s.queue = arena_alloc(mem, v.n_sessions * sizeof *s.queue);
    s.is_reached = arena_zalloc(mem, v.n_sessions * sizeof *s.is_reached);
    wait_graph_each_blocker(&v, s.origin, reach, &s);
    for (size_t i = 0; i < s.n; i++)
        wait_graph_each_blocker(&v, s.queue[i], reach, &s);
    return s.is_reached[s.origin - v.sessions];
}

bool wait_graph_is_victim(struct activities *as, struct deadlock_watch *w, uint32_t id,
                          uint32_t holder)
{
    bool had_seen_cycle = w->has_seen_cycle;
    struct arena mem;

    if (w->due_mono == 0)
        *w = (struct deadlock_watch){.pause_ns = NS_PER_S, .due_mono = mono_now() + NS_PER_S};
    if (mono_now() < w->due_mono)
        return false;
    arena_init(&mem, 0);
    w->has_seen_cycle = is_in_cycle(as, id, holder, &mem);
    arena_fini(&mem);
    w->due_mono = mono_now() + (w->has_seen_cycle ? CONFIRM_MS * (int64_t)NS_PER_MS : w->pause_ns);
    if (w->pause_ns < PAUSE_MAX_S * (int64_t)NS_PER_S)
        w->pause_ns *= 2;
    return had_seen_cycle && w->has_seen_cycle;
}
