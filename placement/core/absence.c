#include "placement/core/absence.h"

#include "base/mutant.h"

static int64_t since(struct absences *a, node_id node, bool away, int64_t now)
{
    int64_t since_mono = now;
    size_t i = 0;

    while (i < a->n && a->of[i].node != node)
        i++;
    if (i < a->n && away) {
        since_mono = a->of[i].since_mono;
    } else if (i < a->n) {
        a->of[i] = a->of[--a->n];
    } else if (away && a->n < TOPOLOGY_NODES_MAX) {
        a->of[a->n++] = (struct absence){node, now};
    }
    return since_mono;
}

void absences_judge(struct absences *a, int64_t now_mono, int64_t lost_after_ns,
                    struct topology *io)
{
    if (now_mono - a->looked_mono > a->gap_ns)
        a->n = 0;
    a->looked_mono = now_mono;
    for (size_t i = 0; i < io->n; i++) {
        struct topology_node *n = &io->nodes[i];
        bool gone = n->state != NODE_UP;

        if (now_mono - since(a, n->node, gone, now_mono) < lost_after_ns && gone &&
            n->state != NODE_REFUSED && !MUTATED(lost_at_once))
            n->state = NODE_AWAY;
    }
}
