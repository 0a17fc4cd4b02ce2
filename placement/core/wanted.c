#include "placement/core/wanted.h"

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

    if (k == 0 || (all[k - 1].end.len > 0 && bytes_cmp(key, all[k - 1].end) >= 0))
        return NULL;
    return all[k - 1].policy;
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
