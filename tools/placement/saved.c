#include "tools/placement/saved.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "meridian.h"
#include "tools/placement/tablets.h"

static const char *const kinds[] = {"voter", "witness", "read"}; /* as enum replica_kind */

struct bytes saved_text(struct world *w, const struct plan_tablet *tablets, size_t n)
{
    const struct topology *t = &w->topology;
    struct buf out = {0};

    for (size_t i = 0; i < n; i++) {
        const struct layout *l = &tablets[i].is.now;

        buf_printf(&out, "tablet %" PRIu64, tablets[i].group);
        for (size_t k = 0; k < l->n; k++)
            buf_printf(&out, " %s %" PRIu32, kinds[l->at[k].kind], t->nodes[l->at[k].node].node);
        if (tablets[i].preferred < t->n)
            buf_printf(&out, " prefers %" PRIu32, t->nodes[tablets[i].preferred].node);
        buf_printf(&out, "\n");
    }
    buf_printf(&out, "end of %zu\n", n);
    return buf_finish_bytes(&out, &w->mem);
}

/* Reading */

struct saved {
    struct layout l;
    size_t preferred;
    bool known;
};

static enum placement_exit bad_line(const struct world *w, const char *line, const char *why)
{
    (void)fprintf(stderr, "%s: %s: %.*s\n", w->file_path, why, (int)strcspn(line, "\n"), line);
    return PLACEMENT_BAD_FILE;
}

/* A word and a number, which say a replica or who is preferred. */
static bool take(const char *word, size_t node, struct saved *out)
{
    struct layout *l = &out->l;

    if (strcmp(word, "prefers") == 0) {
        out->preferred = node;
        return true;
    }
    for (int k = REPLICA_VOTER; k <= REPLICA_READ; k++) {
        if (strcmp(word, kinds[k]) != 0)
            continue;
        if (l->n == sizeof l->at / sizeof *l->at || layout_find(l, node) != NULL)
            return false;
        l->at[l->n++] = (struct replica){(uint32_t)node, (enum replica_kind)k};
        if (k != REPLICA_READ)
            l->n_votes = l->n;
        return true;
    }
    return false;
}

static enum placement_exit read_line(const struct world *w, const char *line, group_id *out_tablet,
                                     struct saved *out)
{
    const char *at = line, *end = line + strcspn(line, "\n");
    char word[16];
    node_id node;
    int len;

    *out = (struct saved){.preferred = w->topology.n, .known = true};
    if (sscanf(at, "tablet %" SCNu64 "%n", out_tablet, &len) != 1)
        return bad_line(w, line, "invalid tablet");
    for (at += len; at < end; at += len) {
        size_t i;

        if (sscanf(at, " %15s %" SCNu32 "%n", word, &node, &len) != 2)
            return bad_line(w, line, "invalid replica");
        i = topology_find(&w->topology, node);
        if (i == w->topology.n || w->topology.nodes[i].state != NODE_UP)
            return bad_line(w, line, "one of its nodes is not up");
        if (!take(word, i, out))
            return bad_line(w, line, "invalid replica");
    }
    return out->l.n_votes > 0 ? PLACEMENT_OK : bad_line(w, line, "the tablet has no voter");
}

/* A tablet that was split off since goes where the one is that had its keys: its neighbour, as tablets come in the order of their keys. */
static enum placement_exit place_new(struct world *w, struct plan_tablet *tablets, size_t n,
                                     struct saved *saved)
{
    const struct saved *left = NULL;
    struct mrd_rows *r;

    if (mrd_query(w->conn, "SELECT tablet_id FROM meridian.tablets", &r) != MRD_OK)
        return world_no_answer(mrd_error(w->conn)->message);
    while (mrd_next(r) == MRD_OK) {
        const struct plan_tablet *tb = tablets_find(tablets, n, (group_id)mrd_get_int64(r, 0));

        if (tb == NULL)
            continue;
        if (!saved[tb - tablets].known && left != NULL)
            saved[tb - tablets] = *left;
        left = &saved[tb - tablets];
    }
    mrd_rows_close(r);
    return PLACEMENT_OK;
}

static enum placement_exit read_all(struct world *w, struct plan_tablet *tablets, size_t n,
                                    struct saved *saved)
{
    const char *line = (const char *)w->text.ptr;
    size_t n_read = 0, n_written = 0;

    for (size_t i = 0; i < n; i++) {
        saved[i] = (struct saved){tablets[i].is.now, tablets[i].preferred, false};
        tablets[i].back = &saved[i].l;
    }
    while (*line != '\0') {
        struct plan_tablet *tb;
        enum placement_exit rc;
        struct saved s;
        group_id group;

        if (*line != '#' && *line != '\n' && sscanf(line, "end of %zu", &n_written) != 1) {
            n_read++;
            rc = read_line(w, line, &group, &s);
            if (rc != PLACEMENT_OK)
                return rc;
            tb = tablets_find(tablets, n, group);
            if (tb != NULL)
                saved[tb - tablets] = s;
        }
        line += strcspn(line, "\n");
        line += *line == '\n';
    }
    if (n_read > 0 && n_read == n_written)
        return place_new(w, tablets, n, saved);
    (void)fprintf(stderr,
                  "%s: tablets are missing: the file has %zu, which does not match its last line\n",
                  w->file_path, n_read);
    return PLACEMENT_BAD_FILE;
}

enum placement_exit saved_steps(struct world *w, struct steps *out)
{
    struct plan_tablet *tablets;
    struct saved *saved;
    enum placement_exit rc;
    struct plan p;
    size_t n;

    *out = (struct steps){0};
    rc = world_read_file(w);
    if (rc == PLACEMENT_OK)
        rc = world_find_tablets(w, &tablets, &n);
    if (rc != PLACEMENT_OK)
        return rc;
    saved = arena_alloc(&w->mem, n * sizeof *saved);
    out->before = saved_text(w, tablets, n);
    rc = read_all(w, tablets, n, saved);
    if (rc != PLACEMENT_OK)
        return rc;
    plan_make(&w->topology, tablets, n, &p);
    for (size_t i = 0; i < p.n; i++)
        steps_add(w, out, tablets[p.steps[i].tablet].group, &p.steps[i]);
    for (size_t i = 0; i < n; i++)
        if (tablets[i].preferred != saved[i].preferred)
            steps_add(w, out, tablets[i].group,
                      &(struct plan_step){
                          .kind = STEP_PREFER, .reason = REASON_POLICY, .in = saved[i].preferred});
    plan_fini(&p);
    return PLACEMENT_OK;
}
