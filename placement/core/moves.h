/*
 * moves.h - schedules the steps of a plan (J9).
 *
 * A step is *open* from its admission until it is done. Steps of one tablet open one after the
 * other. Otherwise only the nodes limit them: an open step uses units of the inbound capacity of
 * each node that it copies to, and of the outbound capacity of one node that it can copy from.
 * Earlier steps of the plan go first. Pure; one thread.
 */
#ifndef MRD_PLACEMENT_MOVES_H
#define MRD_PLACEMENT_MOVES_H

#include "base/array.h"
#include "base/status.h"
#include "placement/core/view.h"

enum {
    /* A node has room for two large copies in each direction. Small ones take their time with round
     * trips and the receiver's checkpoint, which they can share, so more of them fit. */
    MOVES_NODE_UNITS = 32,
    MOVE_UNITS_MAX = MOVES_NODE_UNITS / 2,
    MOVE_UNIT_BYTES = 2 << 20,
    MOVE_PLACES_MAX = POLICY_VOTERS_MAX + POLICY_REPLICAS_MAX,
    MOVES_TEXT_MAX = 160
};

struct move_place {
    node_id node;
    enum replica_kind kind;
};

/* What an open move uses. Nodes are given by their index in the topology. */
struct move_load {
    uint16_t units;
    /* The nodes that get rows. For a move that copies nothing, the node that it concerns most. */
    uint16_t targets[MOVE_PLACES_MAX];
    /* The voters that can send, of which the first n_near are in the first target's region. */
    uint16_t sources[POLICY_VOTERS_MAX];
    uint16_t n_targets, n_sources, n_near;
    uint16_t source; /* the one that is charged while the move is open */
};

struct move {
    group_id group;
    node_id leader; /* as of the plan, or of the last push */
    bool drops;     /* `in` was begun in vain, and is no member any more; the kind does not count */
    enum step_kind kind;
    node_id out, in; /* 0: nobody */
    struct move_place to[MOVE_PLACES_MAX];
    size_t n_to;
    int64_t copied; /* bytes, once it is done */

    struct move_load load;
    bool evacuates;         /* it takes a leadership off a draining node */
    struct move *successor; /* the next move of the tablet; NULL: none */
    int64_t first_mono;     /* the end of its first push; 0: it has had none */
    int64_t due_mono;       /* the time of its next push */
};

struct moves {
    struct move *all; /* owned */
    size_t n;
    size_t n_done;
    bool stale; /* one was refused: a new plan is needed */
    struct {
        ARRAY_OF(struct move *)
    } open;                   /* in the order of their admission */
    struct moves_node *nodes; /* owned; by index in the topology */
    size_t n_nodes;
    bool may_admit; /* capacity was freed since the last admission */
};

void moves_make(const struct view *v, struct moves *out);
void moves_fini(struct moves *m); /* zeroed memory is fine */
bool moves_over(const struct moves *m);

/* Opens the moves for which there is capacity. Its cost does not grow with the plan. */
void moves_admit(struct moves *m);
/* Lists up to n_max open moves that are due at that time, the longest overdue first. */
size_t moves_due(const struct moves *m, int64_t mono, struct move **out, size_t n_max);
/* Records a push. ST_OK: the move is done; ST_RETRY: it is in progress; else it is refused. */
void moves_result(struct moves *m, struct move *move, enum status st, int64_t now_mono);
/* "tablet 7 gets node 4 for node 2: ...", and the reason without the words around it. */
void move_explain(const struct move *m, const struct err *err, char out[static MOVES_TEXT_MAX]);

#endif
