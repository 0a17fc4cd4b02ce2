#include "tools/meridian/readiness.h"

#include <inttypes.h>
#include <string.h>

#include "base/status.h"

/* Columns of the SHOW statements. Their positions are part of the released interface. */
enum { NODES_NODE = 0, NODES_STATE = 5, NODES_CLOCK_BOUND = 9 };
enum { REPLICAS_TABLET, REPLICAS_NODE, REPLICAS_KIND, REPLICAS_PROBLEM = 5 };
enum { TABLETS_TABLET = 0, TABLETS_LAG = 10 };
enum { VERSION_NODE, VERSION_STATE, VERSION_LATEST_SUPPORTED = 6 };

static bool text_is(struct mrd_rows *rows, size_t column, const char *text)
{
    return !mrd_is_null(rows, column) && strcmp(mrd_get_text(rows, column), text) == 0;
}

/* The topics of SHOW CLUSTER have only text columns. NULL is 0. */
static int64_t number(struct mrd_rows *rows, size_t column)
{
    return mrd_is_null(rows, column) ? 0 : strtoll(mrd_get_text(rows, column), NULL, 10);
}

static void take_node(struct mrd_rows *rows, struct cluster_status *s)
{
    *ARRAY_PUSH(&s->nodes) = (struct node_status){
        .node = number(rows, NODES_NODE),
        .is_up = text_is(rows, NODES_STATE, "up") || text_is(rows, NODES_STATE, "draining"),
        .has_clock = !mrd_is_null(rows, NODES_CLOCK_BOUND)};
}

static void take_version(struct mrd_rows *rows, struct cluster_status *s)
{
    for (struct node_status *n = s->nodes.items; n < s->nodes.items + s->nodes.n; n++) {
        if (n->node != number(rows, VERSION_NODE))
            continue;
        n->is_starting = text_is(rows, VERSION_STATE, "starting");
        n->reports_starts = number(rows, VERSION_LATEST_SUPPORTED) > 1;
    }
}

static void take_replica(struct mrd_rows *rows, struct cluster_status *s)
{
    bool is_witness = text_is(rows, REPLICAS_KIND, "witness");

    *ARRAY_PUSH(&s->replicas) =
        (struct replica_status){.tablet = number(rows, REPLICAS_TABLET),
                                .node = number(rows, REPLICAS_NODE),
                                .votes = is_witness || text_is(rows, REPLICAS_KIND, "voter"),
                                .has_data = !is_witness,
                                .has_leader = !mrd_is_null(rows, REPLICAS_KIND),
                                .has_problem = !mrd_is_null(rows, REPLICAS_PROBLEM)};
}

static void take_tablet(struct mrd_rows *rows, struct cluster_status *s)
{
    *ARRAY_PUSH(&s->tablets) =
        (struct tablet_status){number(rows, TABLETS_TABLET), number(rows, TABLETS_LAG)};
}

static enum mrd_status read_rows(struct mrd_conn *conn, const char *statement,
                                 void (*take)(struct mrd_rows *rows, struct cluster_status *s),
                                 struct cluster_status *s)
{
    struct mrd_rows *rows = NULL;
    enum mrd_status st = mrd_query(conn, statement, &rows);

    if (st != MRD_OK)
        return st;
    while ((st = mrd_next(rows)) == MRD_OK)
        take(rows, s);
    mrd_rows_close(rows);
    return st == MRD_DONE ? MRD_OK : st;
}

static int by_tablet(const void *a, const void *b)
{
    const struct replica_status *x = a, *y = b;

    return (x->tablet > y->tablet) - (x->tablet < y->tablet);
}

static bool all_have_leaders(const struct cluster_status *s)
{
    for (size_t i = 0; i < s->replicas.n; i++)
        if (!s->replicas.items[i].has_leader)
            return false;
    return s->replicas.n > 0;
}

enum mrd_status cluster_status_read(struct mrd_conn *conn, struct cluster_status *out)
{
    enum mrd_status st = read_rows(conn, "SHOW NODES", take_node, out);

    if (st == MRD_OK)
        st = read_rows(conn, "SHOW CLUSTER version", take_version, out);
    if (st == MRD_ERROR && out->nodes.n > 0 &&
        strcmp(mrd_error(conn)->sqlstate, SQLSTATE_INVALID_PARAMETER_VALUE) == 0)
        st = MRD_OK; /* release 0.1.0 has no such topic */
    if (st == MRD_OK)
        st = read_rows(conn, "SHOW REPLICAS", take_replica, out);
    if (st != MRD_OK || out->replicas.n == 0)
        return st;
    qsort(out->replicas.items, out->replicas.n, sizeof *out->replicas.items, by_tablet);
    /* This statement would wait for a tablet that has no leader. */
    return all_have_leaders(out) ? read_rows(conn, "SHOW TABLETS", take_tablet, out) : MRD_OK;
}

void cluster_status_fini(struct cluster_status *s)
{
    ARRAY_FINI(&s->nodes);
    ARRAY_FINI(&s->replicas);
    ARRAY_FINI(&s->tablets);
}

const struct node_status *cluster_status_node(const struct cluster_status *s, int64_t node)
{
    for (size_t i = 0; i < s->nodes.n; i++)
        if (s->nodes.items[i].node == node)
            return &s->nodes.items[i];
    return NULL;
}

/* Returns why a node cannot be counted on, or NULL. */
static const char *node_obstacle(const struct node_status *n)
{
    if (n == NULL)
        return "is not a member of the cluster";
    if (!n->is_up)
        return "does not answer";
    if (n->is_starting)
        return "has just started and does not vote yet";
    return n->has_clock ? NULL : "has an unbounded clock";
}

static const char *replica_obstacle(const struct cluster_status *s, const struct replica_status *r)
{
    const char *obstacle = node_obstacle(cluster_status_node(s, r->node));

    return obstacle == NULL && r->has_problem ? "has not caught up" : obstacle;
}

static int64_t lag_of(const struct cluster_status *s, int64_t tablet)
{
    for (size_t i = 0; i < s->tablets.n; i++)
        if (s->tablets.items[i].tablet == tablet)
            return s->tablets.items[i].lag;
    return 0;
}

/* One tablet, from the point of view of the node in question. */
struct tally {
    int64_t tablet, lag;
    bool has_leader;
    const struct replica_status *own; /* NULL: the node has no replica of it */
    size_t voters;
    size_t others_ready, others_ready_with_data; /* voters on other nodes */
    const struct replica_status *other_unready;  /* one of the rest, or NULL */
};

/* Tallies the tablet whose replicas start at *io_at, and moves *io_at to the next tablet. */
static struct tally next_tally(const struct cluster_status *s, int64_t node, size_t *io_at)
{
    const struct replica_status *all = s->replicas.items;
    struct tally t = {.tablet = all[*io_at].tablet};

    t.lag = lag_of(s, t.tablet);
    for (; *io_at < s->replicas.n && all[*io_at].tablet == t.tablet; ++*io_at) {
        const struct replica_status *r = &all[*io_at];

        t.has_leader |= r->has_leader;
        t.voters += r->votes;
        if (r->node == node) {
            t.own = r;
        } else if (r->votes && replica_obstacle(s, r) != NULL) {
            t.other_unready = r;
        } else if (r->votes) {
            t.others_ready++;
            t.others_ready_with_data += r->has_data;
        }
    }
    return t;
}

static void report_lag(const struct tally *t, struct buf *reasons)
{
    if (t->lag > READINESS_LAG_MAX)
        buf_printf(reasons, "tablet %" PRId64 " has a voter that lags by %" PRId64 " log entries\n",
                   t->tablet, t->lag);
}

static void check_stop(const struct cluster_status *s, const struct tally *t, struct buf *reasons)
{
    if (t->others_ready > t->voters / 2 && t->others_ready_with_data > 0) {
        /* Only the largest lag is known. It may be that of a replica that is not counted on. */
        if (replica_obstacle(s, t->own) == NULL)
            report_lag(t, reasons);
        return;
    }
    buf_printf(reasons, "tablet %" PRId64 " would have %zu of its %zu voters%s", t->tablet,
               t->others_ready, t->voters,
               t->others_ready > t->voters / 2 ? ", all of them witnesses" : "");
    if (t->other_unready != NULL)
        buf_printf(reasons, ": node %" PRId64 " %s", t->other_unready->node,
                   replica_obstacle(s, t->other_unready));
    buf_put_u8(reasons, '\n');
}

static void check_ready(const struct cluster_status *s, const struct tally *t, struct buf *reasons)
{
    if (replica_obstacle(s, t->own) != NULL)
        buf_printf(reasons, "its replica of tablet %" PRId64 " has not caught up\n", t->tablet);
    else if (t->own->votes && t->other_unready == NULL)
        report_lag(t, reasons);
}

static bool check_tablets(const struct cluster_status *s, int64_t node, bool stopping,
                          struct buf *reasons)
{
    size_t before = reasons->len;

    if (s->replicas.n == 0)
        buf_printf(reasons, "no tablet has a leader\n");
    for (size_t at = 0; at < s->replicas.n;) {
        struct tally t = next_tally(s, node, &at);

        if (!t.has_leader)
            buf_printf(reasons, "tablet %" PRId64 " has no leader\n", t.tablet);
        else if (t.own != NULL && !stopping)
            check_ready(s, &t, reasons);
        else if (t.own != NULL && t.own->votes)
            check_stop(s, &t, reasons);
    }
    return reasons->len == before;
}

bool readiness_can_stop(const struct cluster_status *s, int64_t node, struct buf *reasons)
{
    if (cluster_status_node(s, node) != NULL)
        return check_tablets(s, node, true, reasons);
    buf_printf(reasons, "it %s\n", node_obstacle(NULL));
    return false;
}

bool readiness_is_ready(const struct cluster_status *s, int64_t node, struct buf *reasons)
{
    const char *obstacle = node_obstacle(cluster_status_node(s, node));

    if (obstacle == NULL)
        return check_tablets(s, node, false, reasons);
    buf_printf(reasons, "it %s\n", obstacle);
    return false;
}
