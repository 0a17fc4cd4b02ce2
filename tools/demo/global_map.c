/* Which node leads what:
 *
 *               eu         us         asia
 *     tablet    1  2  3    4  5  6    7  8  9
 *          1    L  o  .    o  o  .    o  .  .
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "tools/demo/global_int.h"

enum { TABLETS_MAX = 64 };

struct map {
    size_t n;
    int64_t tablets[TABLETS_MAX];
    char at[TABLETS_MAX][GLOBAL_NODES]; /* L leads, o replica, x on a node that is down, . none */
    bool down[GLOBAL_NODES];
};

static bool find_down(struct mrd_conn *c, struct map *m)
{
    struct mrd_rows *r = NULL;

    if (mrd_query(c, "SELECT node FROM meridian.nodes WHERE state <> 'up'", &r) != MRD_OK)
        return demo_failed(c, "querying the nodes");
    while (mrd_next(r) == MRD_OK)
        m->down[(mrd_get_int64(r, 0) - 1) % GLOBAL_NODES] = true;
    mrd_rows_close(r);
    return true;
}

static bool find_replicas(struct mrd_conn *c, struct map *m)
{
    struct mrd_rows *r = NULL;

    if (mrd_query(c,
                  "SELECT tablet_id, node, leads FROM meridian.replicas WHERE kind IS NOT NULL "
                  "ORDER BY 1, 2",
                  &r) != MRD_OK)
        return demo_failed(c, "querying the replicas");
    while (mrd_next(r) == MRD_OK) {
        int64_t tablet = mrd_get_int64(r, 0);
        size_t node = (size_t)(mrd_get_int64(r, 1) - 1) % GLOBAL_NODES;

        if (m->n == 0 || m->tablets[m->n - 1] != tablet) {
            if (m->n == TABLETS_MAX)
                break;
            memset(m->at[m->n], '.', GLOBAL_NODES);
            m->tablets[m->n++] = tablet;
        }
        m->at[m->n - 1][node] = m->down[node] ? 'x' : mrd_get_bool(r, 2) ? 'L' : 'o';
    }
    mrd_rows_close(r);
    return true;
}

static void print_mark(char mark, bool colour)
{
    const char *as = mark == 'L'   ? "\033[1;32m"
                     : mark == 'x' ? "\033[31m"
                     : mark == '.' ? "\033[2m"
                                   : "";

    (void)printf("  %s%c%s", colour ? as : "", mark, colour ? "\033[0m" : "");
}

static void print_map(const struct map *m, bool colour)
{
    (void)printf("\n            ");
    for (size_t i = 0; i < GLOBAL_REGIONS; i++)
        (void)printf("  %-*s", 3 * GLOBAL_ZONES, global_regions[i]);
    (void)printf("\n    tablet  ");
    for (size_t i = 0; i < GLOBAL_NODES; i++)
        (void)printf("%s  %zu", i > 0 && i % GLOBAL_ZONES == 0 ? "  " : "", i + 1);
    for (size_t t = 0; t < m->n; t++) {
        (void)printf("\n    %6" PRId64 "  ", m->tablets[t]);
        for (size_t i = 0; i < GLOBAL_NODES; i++) {
            (void)printf("%s", i > 0 && i % GLOBAL_ZONES == 0 ? "  " : "");
            print_mark(m->at[t][i], colour);
        }
    }
    (void)printf("\n\n");
    (void)fflush(stdout);
}

bool global_map(struct mrd_conn *c)
{
    struct map m = {0};

    if (!find_down(c, &m) || !find_replicas(c, &m))
        return false;
    print_map(&m, isatty(STDOUT_FILENO) == 1);
    return true;
}
