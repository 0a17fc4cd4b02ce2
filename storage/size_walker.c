#include "storage/size_walker.h"

#include "base/clock.h"
#include "storage/group/group_int.h"
#include "storage/store_int.h"
#include "storage/tablet/size_estimate.h"

enum {
    WALK_VERSIONS = 8192, /* looked at in a round */
    ELECTION_S = 5        /* an election that can succeed takes less */
};

/* Leaders report the sizes of tablets. Without a leader each replica reports its own. */
static bool reports_size(struct store *s, struct group *g)
{
    struct group_report r;

    if (atomic_load(&g->term) != 0)
        return true;
    /* group_leader() may name a node that only announced itself and then died. */
    group_describe(g, &r);
    return r.leader == 0 && r.is_listed && !atomic_load(&g->over) &&
           store_mono(s) - r.led_mono > ELECTION_S * (int64_t)NS_PER_S;
}

void size_walker_visit(struct size_walker *w, struct store *s, struct group *g)
{
    if (!reports_size(s, g))
        return;
    if (tablet_watch_writes(g->tablet, store_mono(s)))
        group_mark(g);
    w->is_due = w->is_due || tablet_needs_walk(g->tablet);
}

static enum status walk(struct group *g, size_t *io_versions, bool *out_more, struct err *err)
{
    size_t before = *io_versions;
    enum status st = tablet_walk(g->tablet, io_versions, out_more, err);

    if (*out_more || *io_versions < before) /* a new size may call for a split */
        group_mark(g);
    return st;
}

enum status size_walker_run(struct size_walker *w, struct store *s, struct err *err)
{
    size_t n = registry_count(s->groups), left = WALK_VERSIONS;
    enum status st = ST_OK;

    if (!w->is_due)
        return ST_OK;
    w->is_due = false;
    for (size_t i = 0; i <= n && st == ST_OK && !w->is_due; i++) {
        if (w->at == NULL)
            w->at = registry_next(s->groups, NULL);
        if (reports_size(s, w->at))
            st = walk(w->at, &left, &w->is_due, err);
        if (!w->is_due)
            w->at = registry_next(s->groups, w->at);
    }
    return st;
}
