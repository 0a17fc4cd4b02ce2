/*
 * The rules of time, as README.md numbers them. Each is judged by what the nodes' clocks could know, and exactly where the
 * watch is true time.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "tests/check/commits.h"

/* No clock may be less sure of itself and still choose a timestamp. */
#define BOUND_MAX_NS INT64_C(10000000000)

enum { NOBODY = UINT32_MAX };

struct rules {
    const struct commits *c;
    struct report *r;
    size_t utc; /* the watch that is true time; n_watches: none is */
};

static void tell(const struct rules *u, const char *name, const struct commit *x)
{
    report_line(u->r,
                "%s: file %u line %u, node %" PRId64 ", transaction %" PRId64 ".%" PRId64
                ".%" PRId64 " at %" PRId64,
                name, x->file + 1, x->line, x->gateway, x->id[0], x->id[1], x->id[2], x->s);
}

static void tell_part(const struct rules *u, const struct commit_part *p)
{
    report_line(u->r,
                "group %" PRId64 ", ballot %" PRId64 ".%" PRId64 ", slot %" PRId64 ": %" PRId64
                " chosen at [%" PRId64 ", %" PRId64 "], lease to %" PRId64,
                p->group, p->ballot[0], p->ballot[1], p->slot, p->ts, p->now[NOW_EARLIEST],
                p->now[NOW_LATEST], p->lease);
    tell(u, "in", &u->c->all[p->commit]);
}

static void part_breaks(const struct rules *u, const struct commit_part *p, const char *rule)
{
    report_anomaly(u->r, "%s", rule);
    tell_part(u, p);
}

static void commit_breaks(const struct rules *u, const struct commit *x, const char *rule)
{
    report_anomaly(u->r, "%s", rule);
    tell(u, "commit", x);
}

static bool is_void(const int64_t now[2])
{
    return now[NOW_EARLIEST] > now[NOW_LATEST];
}

static bool is_committed(const struct commit *x)
{
    return x->outcome == COMMIT_COMMITTED || x->outcome == COMMIT_REPEATED;
}

/* -------- one part: C1 to C4 -------- */

static void check_part(const struct rules *u, const struct commit_part *p)
{
    if (is_void(p->now) || p->now[NOW_LATEST] - p->now[NOW_EARLIEST] > 2 * BOUND_MAX_NS) {
        part_breaks(u, p, "C1 clock: a leader without a bounded clock has chosen");
        return;
    }
    if (p->ts == 0) {
        if (p->until > p->lease)
            part_breaks(u, p, "C4 lease: a leader vouches for locks beyond its lease");
        return;
    }
    if (p->ts < p->now[NOW_LATEST])
        part_breaks(u, p, "C2 start: a timestamp that may have passed when it was chosen");
    if (p->passed <= p->ts)
        part_breaks(u, p, "C3 commit wait: done before a majority of clocks had passed it");
    if (p->ts > p->lease)
        part_breaks(u, p, "C4 lease: a timestamp beyond the leader's lease");
}

/* -------- one commit: C1 to C3 by the gateway's clock, C5 -------- */

/* All its writers' timestamps are known, and none is above s, which one of them has. */
static void check_agreement(const struct rules *u, const struct commit *x)
{
    const struct commit_part *parts = &u->c->parts[x->first];
    bool known = x->writes;
    int64_t highest = 0;

    for (uint32_t i = 0; i < x->n; i++) {
        known &= !parts[i].writes || parts[i].ballot[0] != 0;
        highest = parts[i].ts > highest ? parts[i].ts : highest;
        /* The bounds of a repeated attempt do not bind the attempt that committed. */
        if (x->s >= parts[i].until && x->outcome != COMMIT_REPEATED)
            commit_breaks(u, x, "C5 agreement: committed above what a part allows");
    }
    if (known && x->s != highest)
        commit_breaks(u, x, "C5 agreement: the timestamp is not the highest of the parts'");
}

static void check_stamp(const struct rules *u, const struct commit *x, const struct commit_stamp *t)
{
    if (x->watch == u->utc && !is_void(t->now) &&
        (t->watch < t->now[NOW_EARLIEST] || t->watch > t->now[NOW_LATEST]))
        commit_breaks(u, x, "C1 clock: true time is not in a gateway's interval");
}

static void check_commit(const struct rules *u, const struct commit *x)
{
    const struct commit_stamp *came = &x->arrived, *went = &x->answered;

    check_stamp(u, x, came);
    check_stamp(u, x, went);
    if (!is_committed(x))
        return;
    if (x->outcome == COMMIT_COMMITTED &&
        ((!is_void(came->now) && x->s < came->now[NOW_EARLIEST]) ||
         (x->watch == u->utc && x->s < came->watch)))
        commit_breaks(u, x, "C2 start: the timestamp had passed when the commit came");
    if (x->writes && ((!is_void(went->now) && x->s >= went->now[NOW_LATEST]) ||
                      (x->watch == u->utc && x->s >= went->watch)))
        commit_breaks(u, x, "C3 commit wait: answered before the timestamp had passed");
    check_agreement(u, x);
}

/* -------- one id, several records: C5 -------- */

static int by_id(const void *a, const void *b, void *arg)
{
    const struct commit *all = arg;

    return memcmp(all[*(const uint32_t *)a].id, all[*(const uint32_t *)b].id, sizeof all->id);
}

static void check_ids(const struct rules *u, uint32_t *order)
{
    const struct commit *all = u->c->all;
    size_t n = 0;

    for (uint32_t i = 0; i < u->c->n; i++)
        if (is_committed(&all[i]))
            order[n++] = i;
    qsort_r(order, n, sizeof *order, by_id, u->c->all);
    for (size_t i = 1; i < n; i++) {
        const struct commit *x = &all[order[i - 1]], *y = &all[order[i]];

        if (memcmp(x->id, y->id, sizeof x->id) != 0 || x->s == y->s)
            continue;
        report_anomaly(u->r, "C5 agreement: one transaction has two timestamps");
        tell(u, "one", x);
        tell(u, "other", y);
    }
}

/* -------- one group: C6, C7 -------- */

static int by_place(const void *a, const void *b, void *arg)
{
    const struct commit_part *parts = arg;
    const struct commit_part *x = &parts[*(const uint32_t *)a], *y = &parts[*(const uint32_t *)b];

    if (x->group != y->group)
        return x->group < y->group ? -1 : 1;
    if (x->slot != y->slot)
        return x->slot < y->slot ? -1 : 1;
    return (x->ts > y->ts) - (x->ts < y->ts);
}

static int ballot_cmp(const struct commit_part *x, const struct commit_part *y)
{
    if (x->ballot[0] != y->ballot[0])
        return x->ballot[0] < y->ballot[0] ? -1 : 1;
    return (x->ballot[1] > y->ballot[1]) - (x->ballot[1] < y->ballot[1]);
}

static int by_ballot(const void *a, const void *b, void *arg)
{
    const struct commit_part *parts = arg;
    const struct commit_part *x = &parts[*(const uint32_t *)a], *y = &parts[*(const uint32_t *)b];

    if (x->group != y->group)
        return x->group < y->group ? -1 : 1;
    return ballot_cmp(x, y);
}

static void two_parts(const struct rules *u, const char *rule, const struct commit_part *x,
                      const struct commit_part *y)
{
    report_anomaly(u->r, "%s", rule);
    tell_part(u, x);
    tell_part(u, y);
}

static void check_logs(const struct rules *u, uint32_t *order)
{
    const struct commit_part *parts = u->c->parts;
    size_t n = 0;

    for (uint32_t i = 0; i < u->c->n_parts; i++)
        if (parts[i].slot != 0)
            order[n++] = i;
    qsort_r(order, n, sizeof *order, by_place, u->c->parts);
    for (size_t i = 1; i < n; i++) {
        const struct commit_part *x = &parts[order[i - 1]], *y = &parts[order[i]];

        if (x->group != y->group)
            continue;
        if (x->ts >= y->ts)
            two_parts(u, "C6 log: timestamps do not rise along a group's log", x, y);
        if (ballot_cmp(x, y) > 0)
            two_parts(u, "C7 ballots: a lower ballot stands behind a higher one in the log", x, y);
    }
}

/* From the highest ballot down: nothing was surely chosen after something under a higher ballot surely was. */
static void check_ballots(const struct rules *u, uint32_t *order)
{
    const struct commit_part *parts = u->c->parts;
    uint32_t first = NOBODY, first_here = NOBODY; /* of all higher ballots; of this one too */
    size_t n = 0;

    for (uint32_t i = 0; i < u->c->n_parts; i++)
        if (parts[i].ballot[0] != 0)
            order[n++] = i;
    qsort_r(order, n, sizeof *order, by_ballot, u->c->parts);
    for (size_t i = n; i-- > 0;) {
        const struct commit_part *x = &parts[order[i]];

        if (i + 1 == n || parts[order[i + 1]].group != x->group)
            first = first_here = NOBODY;
        else if (ballot_cmp(x, &parts[order[i + 1]]) != 0)
            first = first_here;
        if (first != NOBODY && x->now[NOW_EARLIEST] > parts[first].now[NOW_LATEST])
            two_parts(u, "C7 ballots: a lower ballot has chosen after a higher one had", x,
                      &parts[first]);
        if (first_here == NOBODY || x->now[NOW_LATEST] < parts[first_here].now[NOW_LATEST])
            first_here = order[i];
    }
}

/* -------- real time: C8 -------- */

static int by_arrival(const void *a, const void *b, void *arg)
{
    const struct commit *all = arg;
    const struct commit *x = &all[*(const uint32_t *)a], *y = &all[*(const uint32_t *)b];

    if (x->watch != y->watch)
        return x->watch < y->watch ? -1 : 1;
    return (x->arrived.watch > y->arrived.watch) - (x->arrived.watch < y->arrived.watch);
}

static int by_answer(const void *a, const void *b, void *arg)
{
    const struct commit *all = arg;
    const struct commit *x = &all[*(const uint32_t *)a], *y = &all[*(const uint32_t *)b];

    if (x->watch != y->watch)
        return x->watch < y->watch ? -1 : 1;
    return (x->answered.watch > y->answered.watch) - (x->answered.watch < y->answered.watch);
}

/* Whoever has come, by time; what has ended before is added as time goes on. Where there is no common watch it follows from C2 and C3:
 * the timestamp of one lies below the time of its answer, that of the other above the time of its arrival. */
static void check_real_time(const struct rules *u, uint32_t *came)
{
    const struct commit *all = u->c->all;
    uint32_t *ended = xcalloc(u->c->n + 1, sizeof *ended), last = NOBODY;
    size_t n = 0, e = 0;

    for (uint32_t i = 0; i < u->c->n; i++)
        if (is_committed(&all[i]))
            came[n] = ended[n] = i, n++;
    qsort_r(came, n, sizeof *came, by_arrival, u->c->all);
    qsort_r(ended, n, sizeof *ended, by_answer, u->c->all);
    for (size_t i = 0; i < n; i++) {
        const struct commit *x = &all[came[i]];

        if (i > 0 && all[came[i - 1]].watch != x->watch) {
            last = NOBODY;
            e = i; /* both are in order of watches */
        }
        for (; e < n && all[ended[e]].watch == x->watch &&
               all[ended[e]].answered.watch < x->arrived.watch;
             e++)
            if (all[ended[e]].writes && (last == NOBODY || all[ended[e]].s > all[last].s))
                last = ended[e];
        if (last == NOBODY || x->outcome == COMMIT_REPEATED || x->s > all[last].s)
            continue;
        report_anomaly(u->r, "C8 real time: answered before another came, and not below it");
        tell(u, "earlier", &all[last]);
        tell(u, "later", x);
    }
    free(ended);
}

void commits_check(const struct commits *c, struct report *r)
{
    struct rules u = {.c = c, .r = r};
    uint32_t *order = xcalloc(c->n_parts + c->n + 1, sizeof *order);

    while (u.utc < c->n_watches && strcmp(c->watches[u.utc], "utc") != 0)
        u.utc++;
    for (size_t i = 0; i < c->n_parts; i++)
        if (c->parts[i].ballot[0] != 0)
            check_part(&u, &c->parts[i]);
    for (size_t i = 0; i < c->n; i++)
        check_commit(&u, &c->all[i]);
    check_ids(&u, order);
    check_logs(&u, order);
    check_ballots(&u, order);
    check_real_time(&u, order);
    free(order);
}
