#include "tools/placement/world.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text_file.h"
#include "meridian.h"

enum { FILE_MAX = 64 * 1024 * 1024 }; /* a hundred bytes for each tablet, at most */

static enum placement_exit read_file(struct world *w, const char *path, struct bytes *out)
{
    struct buf text = {0};
    struct err err;
    enum status st = text_file_read(path, FILE_MAX, &text, &err);

    if (st == ST_OK)
        *out = bytes_of(arena_strndup(&w->mem, (const char *)text.ptr, text.len), text.len);
    else
        world_complain(w, &err);
    buf_fini(&text);
    return st == ST_OK ? PLACEMENT_OK : PLACEMENT_BAD_FILE;
}

/* "FILE:3:14: message", the line, and a mark under the place. */
static void show_place(const struct world *w, const struct err *err)
{
    const char *text = (const char *)w->text.ptr;
    size_t at = (size_t)err->position - 1, begin = at, end = at, line = 1;

    while (begin > 0 && text[begin - 1] != '\n')
        begin--;
    while (end < w->text.len && text[end] != '\n')
        end++;
    for (size_t i = 0; i < begin; i++)
        line += text[i] == '\n';
    (void)fprintf(stderr, "%s:%zu:%zu: %s\n%.*s\n%*s^\n", w->file_path, line, at - begin + 1,
                  err->msg, (int)(end - begin), text + begin, (int)(at - begin), "");
}

void world_complain(const struct world *w, const struct err *err)
{
    if (err->position > 0)
        show_place(w, err);
    else
        (void)fprintf(stderr, "meridian placement: %s%s%s\n", err->msg,
                      *err->context != '\0' ? ", " : "", err->context);
    if (*err->detail != '\0')
        (void)fprintf(stderr, "%s\n", err->detail);
    if (*err->hint != '\0')
        (void)fprintf(stderr, "%s\n", err->hint);
}

enum placement_exit world_read_file(struct world *w)
{
    return read_file(w, w->file_path, &w->text);
}

enum placement_exit world_read_policy(struct world *w)
{
    enum placement_exit rc = world_read_file(w);
    struct err err;

    if (rc != PLACEMENT_OK || policy_parse(w->text, &w->policy, &err) == ST_OK)
        return rc;
    world_complain(w, &err);
    return PLACEMENT_BAD_FILE;
}

/* The topology of a cluster: SHOW NODES, and meridian.latencies. */

static void get_name(struct mrd_rows *r, size_t column, char out[static LOCALITY_NAME_MAX + 1])
{
    (void)snprintf(out, LOCALITY_NAME_MAX + 1, "%s", mrd_get_text(r, column)); /* it was checked */
}

static int64_t get_number(struct mrd_rows *r, size_t column, int64_t factor)
{
    return mrd_is_null(r, column) ? -1 : mrd_get_int64(r, column) * factor;
}

static void get_node(struct world *w, struct mrd_rows *r, struct topology_node *n)
{
    const char *state = mrd_get_text(r, 4);

    n->node = (node_id)mrd_get_int64(r, 0);
    get_name(r, 1, n->at.region);
    get_name(r, 2, n->at.zone);
    get_name(r, 3, n->at.rack);
    n->state = NODE_DOWN;
    for (int s = NODE_UP; s <= NODE_REFUSED; s++)
        if (strcmp(state, node_state_name((enum node_state)s)) == 0)
            n->state = (enum node_state)s;
    n->replicas = get_number(r, 5, 1);
    n->leaders = get_number(r, 6, 1);
    n->bytes = get_number(r, 7, 1);
    n->clock_ns = get_number(r, 8, 1000);
    n->problem = mrd_is_null(r, 9) ? NULL : arena_strdup(&w->mem, mrd_get_text(r, 9));
    n->capacity = mrd_get_int64(r, 10);
}

static void get_latency(struct mrd_rows *r, const struct topology *t)
{
    size_t node = topology_find(t, (node_id)mrd_get_int64(r, 0));
    size_t peer = topology_find(t, (node_id)mrd_get_int64(r, 1));
    struct delay d = {get_number(r, 2, 1000), get_number(r, 3, 1000)};

    if (node < t->n && mrd_is_null(r, 1))
        t->nodes[node].sync = d;
    else if (node < t->n && peer < t->n)
        *topology_rtt(t, node, peer) = d;
}

enum placement_exit world_no_answer(const char *why)
{
    (void)fprintf(stderr, "meridian placement: %s\n", *why != '\0' ? why : "no answer");
    return PLACEMENT_NO_ANSWER;
}

enum placement_exit world_ask_topology(struct world *w)
{
    struct mrd_rows *r;
    size_t n = 0;

    if (mrd_query(w->conn,
                  "SELECT node, region, zone, rack, state, replicas, leaders, bytes, "
                  "clock_bound_us, problem, coalesce(capacity, 0) "
                  "FROM meridian.nodes ORDER BY node",
                  &r) != MRD_OK)
        return world_no_answer(mrd_error(w->conn)->message);
    while (mrd_next(r) == MRD_OK)
        n++;
    topology_init(&w->topology, n, &w->mem);
    mrd_rewind(r);
    for (size_t i = 0; i < n && mrd_next(r) == MRD_OK; i++)
        get_node(w, r, &w->topology.nodes[i]);
    mrd_rows_close(r);
    if (mrd_query(w->conn, "SELECT node, peer, p50_us, p99_us FROM meridian.latencies", &r) !=
        MRD_OK)
        return world_no_answer(mrd_error(w->conn)->message);
    while (mrd_next(r) == MRD_OK)
        get_latency(r, &w->topology);
    mrd_rows_close(r);
    return PLACEMENT_OK;
}

enum placement_exit world_find_topology(struct world *w)
{
    struct mrd_error error;
    struct buf where = {0};
    struct bytes text;
    struct err err;
    enum placement_exit rc;

    if (w->topology_path != NULL) {
        rc = read_file(w, w->topology_path, &text);
        if (rc != PLACEMENT_OK || topology_parse(text, &w->mem, &w->topology, &err) == ST_OK)
            return rc;
        world_complain(w, &err);
        return PLACEMENT_BAD_FILE;
    }
    where_put(&w->where, &where);
    rc = mrd_connect((const char *)where.ptr, &w->conn, &error) == MRD_OK
             ? world_ask_topology(w)
             : world_no_answer(error.message);
    buf_fini(&where);
    return rc;
}

void world_close(struct world *w)
{
    mrd_close(w->conn);
    arena_fini(&w->mem);
}
