/* How many rows a comparison lets through. */
#include "sql/services/stats/stats.h"

/* Of the values that are not common. */
static double rest_share(const struct column_stats *c)
{
    double share = 1 - c->null_share;

    for (size_t i = 0; i < c->n_common; i++)
        share -= c->common[i].share;
    return share > 0 ? share : 0;
}

double stats_share_equal(const struct column_stats *c, double rows, struct bytes key)
{
    double distinct = stats_distinct(c, rows), share;

    for (size_t i = 0; i < c->n_common; i++) {
        if (bytes_eq(c->common[i].key, key))
            return c->common[i].share;
    }
    distinct -= (double)c->n_common;
    share = rest_share(c) / (distinct < 1 ? 1 : distinct);
    /* A value that is not among the common ones is not more common than the least of them. */
    if (c->n_common > 0 && share > c->common[c->n_common - 1].share)
        share = c->common[c->n_common - 1].share;
    return share;
}

/* The first bytes behind what two bounds have in common, as a number. */
static double leading(struct bytes key, size_t from)
{
    double v = 0, unit = 1;

    for (size_t i = from; i < from + 7; i++) {
        unit /= 256;
        v += unit * (i < key.len ? key.ptr[i] : 0);
    }
    return v;
}

/* Where between two bounds the key stands, from 0 to 1. */
static double place_between(struct bytes low, struct bytes high, struct bytes key)
{
    size_t same = 0;
    double l, h;

    while (same < low.len && same < high.len && low.ptr[same] == high.ptr[same])
        same++;
    l = leading(low, same);
    h = leading(high, same);
    return h > l ? (leading(key, same) - l) / (h - l) : 0.5;
}

static double histogram_below(const struct column_stats *c, struct bytes key)
{
    size_t lo = 0, hi = c->n_bounds - 1;

    if (bytes_cmp(key, c->bounds[lo].key) <= 0)
        return 0;
    if (bytes_cmp(key, c->bounds[hi].key) > 0)
        return 1;
    while (hi - lo > 1) {
        size_t mid = (lo + hi) / 2;

        if (bytes_cmp(key, c->bounds[mid].key) > 0)
            lo = mid;
        else
            hi = mid;
    }
    return ((double)lo + place_between(c->bounds[lo].key, c->bounds[hi].key, key)) /
           (double)(c->n_bounds - 1);
}

double stats_share_below(const struct column_stats *c, struct bytes key)
{
    double share = 0, rest = rest_share(c);

    for (size_t i = 0; i < c->n_common; i++)
        share += bytes_cmp(c->common[i].key, key) < 0 ? c->common[i].share : 0;
    return share + rest * (c->n_bounds > 1 ? histogram_below(c, key) : 0.5);
}
