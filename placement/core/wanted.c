#include "placement/core/wanted.h"

#include "base/key_span.h"
#include "placement/core/view.h"

size_t wanted_begun(const struct wanted_range *all, size_t n, struct bytes key)
{
    size_t lo = 0, hi = n;

    while (lo < hi) {
        size_t mid = (lo + hi) / 2;

        if (bytes_cmp(all[mid].start, key) <= 0)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo;
}

const struct policy *wanted_at(const struct wanted_range *all, size_t n, struct bytes key)
{
    size_t k = wanted_begun(all, n, key);

    if (k == 0 || !key_before_end(key, all[k - 1].end))
        return NULL;
    return all[k - 1].policy;
}

bool wanted_allows(const struct topology *t, const struct wanted_range *w, node_id node)
{
    const struct policy_list *regions = &w->policy->residency;
    size_t at = topology_find(t, node);

    return regions->n == 0 || at == t->n || policy_find(regions, t->nodes[at].at.region) != NULL;
}

bool wanted_is_logged(const struct topology *t, const struct topology_tablet *tb,
                      const struct wanted_range *w)
{
    bool is = tb->old_log && w->policy->residency.n > 0 && bytes_cmp(tb->start, w->start) < 0;

    for (size_t i = 0; is && i < t->n_replicas; i++)
        is = t->replicas[i].group != tb->group || wanted_allows(t, w, t->replicas[i].node);
    return is;
}

const struct policy_list *wanted_residency(const struct topology *t,
                                           const struct topology_tablet *tb,
                                           const struct wanted_range *all, size_t n)
{
    const struct policy *own = wanted_at(all, n, tb->start);

    if (own != NULL && own->residency.n > 0)
        return &own->residency;
    for (size_t k = wanted_begun(all, n, tb->start); tb->old_log && k < n; k++)
        if (wanted_is_logged(t, tb, &all[k]))
            return &all[k].policy->residency;
    return NULL;
}

enum status wanted_check_reachable(const struct topology *t, struct wanted_range *keys, size_t n,
                                   const struct policy *p, struct err *err)
{
    struct view v;
    enum status st;

    view_init(&v);
    v.t = *t;
    v.wanted = keys;
    v.n_wanted = n;
    st = view_check_reachable(&v, p, err);
    view_fini(&v);
    return st;
}
