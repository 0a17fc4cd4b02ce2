#include "tools/placement/show.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "tools/placement/check.h"
#include "tools/placement/json.h"
#include "tools/placement/tablets.h"

/* Tablets that are on the same nodes, and led from the same region. */
struct share {
    const struct plan_tablet *like;
    int64_t tablets, bytes;
};

static const char *leader_region(const struct world *w, const struct plan_tablet *tb)
{
    return tb->leader < w->topology.n ? w->topology.nodes[tb->leader].at.region : "";
}

/* "1, 2, 5 witness" */
static void put_nodes(const struct world *w, const struct layout *l, struct buf *out)
{
    for (size_t i = 0; i < l->n; i++) {
        enum replica_kind kind = l->at[i].kind;

        buf_printf(out, "%s%" PRIu32 "%s%s", i > 0 ? ", " : "",
                   w->topology.nodes[l->at[i].node].node, kind == REPLICA_VOTER ? "" : " ",
                   kind == REPLICA_VOTER ? "" : replica_kind_name(kind));
    }
    buf_put_u8(out, 0);
}

/* "eu 2, us 1" */
static void put_regions(const struct world *w, const struct layout *l, struct buf *out)
{
    for (size_t i = 0; i < l->n; i++) {
        const struct locality *at = &w->topology.nodes[l->at[i].node].at;
        size_t n = 0, first = l->n;

        for (size_t k = l->n; k-- > 0;)
            if (locality_same(at, &w->topology.nodes[l->at[k].node].at, DOMAIN_REGION)) {
                first = k;
                n++;
            }
        if (first == i)
            buf_printf(out, "%s%s %zu", i > 0 ? ", " : "", *at->region == '\0' ? "?" : at->region,
                       n);
    }
    buf_put_u8(out, 0);
}

/* Of the columns whose texts grow with the cluster. */
struct widths {
    int nodes, regions, leaders;
};

static void widen(int *io_width, size_t len)
{
    if ((int)len > *io_width)
        *io_width = (int)len;
}

static void fit_share(const struct world *w, const struct share *s, struct widths *io)
{
    struct buf nodes = {0}, regions = {0};

    put_nodes(w, &s->like->is.now, &nodes);
    put_regions(w, &s->like->is.now, &regions);
    widen(&io->nodes, nodes.len - 1);
    widen(&io->regions, regions.len - 1);
    widen(&io->leaders, strlen(leader_region(w, s->like)));
    buf_fini(&nodes);
    buf_fini(&regions);
}

static void show_share(const struct world *w, const struct share *s, const struct widths *widths,
                       struct json *j)
{
    const struct layout *l = &s->like->is.now;
    const char *leaders = leader_region(w, s->like);
    struct buf nodes = {0}, regions = {0}, survived = {0};

    put_nodes(w, l, &nodes);
    put_regions(w, l, &regions);
    put_survived(&w->topology, &w->policy, l, &survived);
    buf_put_u8(&survived, 0);
    if (w->json) {
        json_open(j, NULL, '{');
        json_number(j, "tablets", s->tablets);
        json_number(j, "bytes", s->bytes);
        json_text(j, "nodes", (const char *)nodes.ptr);
        json_text(j, "regions", (const char *)regions.ptr);
        json_text(j, "leaders_in", leaders);
        json_text(j, "may_be_lost", (const char *)survived.ptr);
        json_close(j, '}');
    } else {
        (void)printf("%7" PRId64 "  %12" PRId64 "  %-*s  %-*s  %-*s  %s\n", s->tablets, s->bytes,
                     widths->nodes, (const char *)nodes.ptr, widths->regions,
                     (const char *)regions.ptr, widths->leaders, leaders,
                     (const char *)survived.ptr);
    }
    buf_fini(&nodes);
    buf_fini(&regions);
    buf_fini(&survived);
}

static struct share *share_of(const struct world *w, struct share *all, size_t *n,
                              const struct plan_tablet *tb)
{
    for (size_t i = 0; i < *n; i++)
        if (layout_same(&all[i].like->is.now, &tb->is.now) &&
            strcmp(leader_region(w, all[i].like), leader_region(w, tb)) == 0)
            return &all[i];
    all[*n] = (struct share){.like = tb};
    return &all[(*n)++];
}

enum placement_exit placement_show(struct world *w)
{
    struct plan_tablet *tablets;
    struct share *all;
    struct widths widths = {.nodes = 24, .regions = 22, .leaders = 14};
    struct json j = {0};
    size_t n, n_shares = 0;
    enum placement_exit rc = world_find_tablets(w, &tablets, &n);

    if (rc != PLACEMENT_OK)
        return rc;
    all = arena_alloc(&w->mem, n * sizeof *all);
    for (size_t i = 0; i < n; i++) {
        struct share *s = share_of(w, all, &n_shares, &tablets[i]);

        s->tablets++;
        s->bytes += tablets[i].bytes;
    }
    for (size_t i = 0; i < n_shares; i++)
        fit_share(w, &all[i], &widths);
    if (w->json)
        json_open(&j, NULL, '[');
    else
        (void)printf("%7s  %12s  %-*s  %-*s  %-*s  %s\n", "tablets", "bytes", widths.nodes,
                     "on nodes", widths.regions, "in regions", widths.leaders, "leaders in",
                     "may be lost at once");
    for (size_t i = 0; i < n_shares; i++)
        if (all[i].like->is.now.n_votes > 0) /* else it has no leader now, who would know */
            show_share(w, &all[i], &widths, &j);
    if (w->json)
        json_close(&j, ']');
    return PLACEMENT_OK;
}
