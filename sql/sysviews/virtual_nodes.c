/* meridian.nodes, .regions, .latencies, .replicas: the nodes of the cluster as they report themselves. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "placement/core/topology.h"
#include "sql/catalog/wanted.h"
#include "sql/sysviews/virtual.h"

enum { LEFT_PATIENCE_MS = 1000 };

const struct virtual_column virtual_nodes_columns[VIRTUAL_NODES_COLUMNS] = {
    {"node", TYPE_INT8},           {"address", TYPE_TEXT}, /* for the other nodes */
    {"region", TYPE_TEXT}, /* this and the next two: of --locality; NULL if it has none */
    {"zone", TYPE_TEXT},           {"rack", TYPE_TEXT},
    {"state", TYPE_TEXT},                                /* up, draining, stuck, down, refused */
    {"replicas", TYPE_INT8},                             /* of tablets */
    {"leaders", TYPE_INT8},        {"bytes", TYPE_INT8}, /* of its replicas, about */
    {"clock_bound_us", TYPE_INT8}, /* how wrong its clock may be; NULL: nobody knows */
    {"round_trip_us", TYPE_INT8},  /* from the node that is asked; 0 to itself */
    {"problem", TYPE_TEXT},        /* NULL: nothing is wrong with it */
    {"capacity", TYPE_INT8},       /* bytes, of --capacity; NULL: any */
    {"encryption", TYPE_TEXT}, /* of all its files: aes-256-gcm or none; NULL: it does not answer */
    {"store_key", TYPE_TEXT},  /* the key's id; NULL: it has none, or does not answer */
};

const struct virtual_column virtual_regions_columns[VIRTUAL_REGIONS_COLUMNS] = {
    {"region", TYPE_TEXT}, /* NULL: of nodes without a locality */
    {"zones", TYPE_TEXT},       {"nodes", TYPE_INT8},   {"nodes_up", TYPE_INT8},
    {"replicas", TYPE_INT8},    {"leaders", TYPE_INT8}, {"bytes", TYPE_INT8},
    {"round_trips", TYPE_TEXT}, /* to the other regions */
};

const struct virtual_column virtual_latencies_columns[VIRTUAL_LATENCIES_COLUMNS] = {
    {"node", TYPE_INT8},   {"what", TYPE_TEXT},   /* "round trip" to the peer, "log sync" */
    {"peer", TYPE_INT8},   {"p50_us", TYPE_INT8}, /* of the last minute or two */
    {"p99_us", TYPE_INT8},
};

const struct virtual_column virtual_replicas_columns[VIRTUAL_REPLICAS_COLUMNS] = {
    {"tablet_id", TYPE_INT8}, {"node", TYPE_INT8},
    {"kind", TYPE_TEXT},                                /* voter, witness, read replica */
    {"leads", TYPE_BOOL},     {"preferred", TYPE_BOOL}, /* to lead, whenever it can */
    {"problem", TYPE_TEXT},                             /* NULL: it keeps up */
    {"residency", TYPE_TEXT}, /* "eu, uk": of the tablet's first key, or of its log; NULL: it has none; "?": not known */
};

static void look(const struct virtual_source *from, struct arena *mem, struct topology *out)
{
    *out = (struct topology){0};
    if (from->env->topology != NULL)
        from->env->topology->look(from->env->topology->arg, mem, out);
    topology_note_drained(out);
}

static struct datum text(const char *s)
{
    return virtual_text(*s == '\0' ? NULL : s);
}

static struct datum number(int64_t v)
{
    return v < 0 ? datum_null(TYPE_INT8) : virtual_number(v);
}

static struct datum micros(int64_t ns)
{
    return number(ns < 0 ? -1 : (ns + 999) / 1000);
}

static void put_node(const struct topology *t, size_t i, struct datum *row)
{
    const struct topology_node *n = &t->nodes[i];
    size_t self = topology_find(t, t->self);

    *row++ = virtual_number(n->node);
    *row++ = text(n->address);
    *row++ = text(n->at.region);
    *row++ = text(n->at.zone);
    *row++ = text(n->at.rack);
    *row++ = text(node_state_name(n->state));
    *row++ = number(n->replicas);
    *row++ = number(n->leaders);
    *row++ = number(n->bytes);
    *row++ = micros(n->clock_ns);
    *row++ = self == t->n ? datum_null(TYPE_INT8) : micros(topology_rtt(t, self, i)->p50_ns);
    *row++ = virtual_text(n->problem);
    *row++ = number(n->capacity == 0 ? -1 : n->capacity);
    *row++ = text(n->store_key == NULL ? "" : n->store_key[0] != '\0' ? "aes-256-gcm" : "none");
    *row = text(n->store_key == NULL ? "" : n->store_key);
}

enum status virtual_fill_nodes(const struct virtual_source *from, struct virtual_rows *out,
                               struct err *err)
{
    struct topology t;

    (void)err;
    look(from, out->mem, &t);
    for (size_t i = 0; i < t.n; i++)
        put_node(&t, i, virtual_row(out));
    return ST_OK;
}

/* Regions */

static bool same_region(const struct topology *t, size_t a, size_t b)
{
    return locality_same(&t->nodes[a].at, &t->nodes[b].at, DOMAIN_REGION);
}

/* No node before it is of its region, or zone. */
static bool is_first(const struct topology *t, size_t node, enum failure_domain d)
{
    for (size_t i = 0; i < node; i++)
        if (locality_same(&t->nodes[i].at, &t->nodes[node].at, d))
            return false;
    return true;
}

static const char *zones_text(const struct topology *t, size_t region, struct arena *mem)
{
    const char *all = "";

    for (size_t i = region; i < t->n; i++)
        if (same_region(t, region, i) && is_first(t, i, DOMAIN_ZONE))
            all = arena_printf(mem, "%s%s%s", all, *all == '\0' ? "" : ", ", t->nodes[i].at.zone);
    return all;
}

/* The shortest between two of their nodes: as far as light has to go. -1: not known. */
static int64_t distance(const struct topology *t, size_t a, size_t b)
{
    int64_t least = -1;

    for (size_t i = 0; i < t->n; i++)
        for (size_t k = 0; k < t->n; k++) {
            int64_t ns = topology_rtt(t, i, k)->p50_ns;
            bool there = same_region(t, a, i) && same_region(t, b, k);
            bool back = same_region(t, b, i) && same_region(t, a, k);

            if ((there || back) && ns >= 0 && (least < 0 || ns < least))
                least = ns;
        }
    return least;
}

/* "us 80.1 ms, asia 150.3 ms" */
static const char *distances_text(const struct topology *t, size_t region, struct arena *mem)
{
    const char *all = "";

    for (size_t i = 0; i < t->n; i++) {
        int64_t ns;

        if (same_region(t, region, i) || !is_first(t, i, DOMAIN_REGION) ||
            *t->nodes[i].at.region == '\0' || (ns = distance(t, region, i)) < 0)
            continue;
        all = arena_printf(mem, "%s%s%s %.1f ms", all, *all == '\0' ? "" : ", ",
                           t->nodes[i].at.region, (double)ns / 1e6);
    }
    return all;
}

/* -1: of none it is known. */
static void add(int64_t *sum, int64_t v)
{
    if (v >= 0)
        *sum = *sum < 0 ? v : *sum + v;
}

static void put_region(const struct topology *t, size_t region, struct datum *row,
                       struct arena *mem)
{
    int64_t nodes = 0, up = 0, replicas = -1, leaders = -1, bytes = -1;

    for (size_t i = region; i < t->n; i++) {
        if (!same_region(t, region, i))
            continue;
        nodes++;
        up += t->nodes[i].state == NODE_UP;
        add(&replicas, t->nodes[i].replicas);
        add(&leaders, t->nodes[i].leaders);
        add(&bytes, t->nodes[i].bytes);
    }
    *row++ = text(t->nodes[region].at.region);
    *row++ = text(zones_text(t, region, mem));
    *row++ = virtual_number(nodes);
    *row++ = virtual_number(up);
    *row++ = number(replicas);
    *row++ = number(leaders);
    *row++ = number(bytes);
    *row = text(distances_text(t, region, mem));
}

enum status virtual_fill_regions(const struct virtual_source *from, struct virtual_rows *out,
                                 struct err *err)
{
    struct topology t;

    (void)err;
    look(from, out->mem, &t);
    for (size_t i = 0; i < t.n; i++)
        if (is_first(&t, i, DOMAIN_REGION))
            put_region(&t, i, virtual_row(out), out->mem);
    return ST_OK;
}

/* Latencies */

static void put_latency(node_id node, const char *what, node_id peer, const struct delay *d,
                        struct virtual_rows *out)
{
    struct datum *row;

    if (d->p50_ns < 0)
        return;
    row = virtual_row(out);
    *row++ = virtual_number(node);
    *row++ = text(what);
    *row++ = peer == 0 ? datum_null(TYPE_INT8) : virtual_number(peer);
    *row++ = micros(d->p50_ns);
    *row = micros(d->p99_ns);
}

enum status virtual_fill_latencies(const struct virtual_source *from, struct virtual_rows *out,
                                   struct err *err)
{
    struct topology t;

    (void)err;
    look(from, out->mem, &t);
    for (size_t i = 0; i < t.n; i++) {
        put_latency(t.nodes[i].node, "log sync", 0, &t.nodes[i].sync, out);
        for (size_t k = 0; k < t.n; k++)
            if (k != i)
                put_latency(t.nodes[i].node, "round trip", t.nodes[k].node, topology_rtt(&t, i, k),
                            out);
    }
    return ST_OK;
}

/* What keeps tablets in their regions. */
struct residencies {
    bool known;
    struct wanted_range *wanted;
    size_t n;
};

/* The table is wanted most where the catalog's tablet cannot be read in time. Nothing can be moved then. */
static enum status find_residencies(const struct virtual_source *from, struct arena *mem,
                                    struct residencies *out, struct err *err)
{
    const struct txn_options opts = {.mode = TXN_READ_ONLY,
                                     .deadline_mono_ns =
                                         mono_now() + LEFT_PATIENCE_MS * (int64_t)NS_PER_MS};
    struct txn *t = NULL;
    enum status st = from->catalog == NULL ? ST_RETRY : txn_begin(from->space, &opts, &t, err);

    if (st == ST_OK)
        st = catalog_ranges(from->catalog, t, mem, &out->wanted, &out->n, err);
    txn_free(t);
    out->known = st == ST_OK;
    return st == ST_RETRY || (st != ST_OK && mono_now() >= opts.deadline_mono_ns) ? ST_OK : st;
}

/* t->tablets are by group. */
static const char *residency_of(const struct topology *t, group_id group,
                                const struct residencies *all, struct arena *mem)
{
    const struct topology_tablet key = {.group = group};
    const struct topology_tablet *tb =
        bsearch(&key, t->tablets, t->n_tablets, sizeof key, topology_tablet_by_group);
    const struct policy_list *regions;
    const char *text = NULL;

    if (!all->known)
        return "?";
    regions = tb == NULL ? NULL : wanted_residency(t, tb, all->wanted, all->n);
    for (size_t i = 0; regions != NULL && i < regions->n; i++)
        text =
            arena_printf(mem, "%s%s%s", i > 0 ? text : "", i > 0 ? ", " : "", regions->at[i].name);
    return text;
}

/* The kind and the preference of a replica are reported by its leader, so they are NULL here. */
static void put_leaderless(const struct topology_replica *r, struct datum *row)
{
    *row++ = virtual_number((int64_t)r->group);
    *row++ = virtual_number(r->node);
    *row++ = datum_null(TYPE_TEXT);
    *row++ = virtual_flag(false);
    *row++ = datum_null(TYPE_BOOL);
    *row++ = virtual_text("no leader, or no majority");
    *row = virtual_text("?");
}

enum status virtual_fill_replicas(const struct virtual_source *from, struct virtual_rows *out,
                                  struct err *err)
{
    struct residencies all;
    struct topology t;
    enum status st;

    TRY(find_residencies(from, out->mem, &all, err));
    look(from, out->mem, &t);
    if (t.n_tablets > 0)
        qsort(t.tablets, t.n_tablets, sizeof *t.tablets, topology_tablet_by_group);
    for (size_t i = 0; i < t.n_replicas; i++) {
        const struct topology_replica *r = &t.replicas[i];
        struct datum *row = virtual_row(out);

        *row++ = virtual_number((int64_t)r->group);
        *row++ = virtual_number(r->node);
        *row++ = virtual_text(replica_kind_name(r->kind));
        *row++ = virtual_flag(r->leads);
        *row++ = virtual_flag(r->preferred);
        *row++ = virtual_text(r->problem);
        *row = virtual_text(t.n_tablets == 0 ? NULL : residency_of(&t, r->group, &all, out->mem));
    }
    for (size_t i = 0; i < t.n_leaderless; i++)
        put_leaderless(&t.leaderless[i], virtual_row(out));
out:
    return st;
}
