/*
 * course.h - what is to be done next for a job of placement: look, plan, go on with a step, wait; and, for one that drains, let the node end.
 *
 * A shell asks for tasks until the answer is COURSE_REST, does each, and says how it went. Nothing else decides: the server and the simulator
 * (tests/placement) run the same course. Whoever takes a job over begins a new course: all that it needs to know is seen in the cluster. Pure; one thread.
 */
#ifndef MRD_PLACEMENT_COURSE_H
#define MRD_PLACEMENT_COURSE_H

#include "placement/core/moves.h"
#include "placement/core/progress.h"

enum {
    COURSE_AGAIN_MS = 1000, /* after an error, and while something is waited for ... */
    COURSE_SOON_MS = 200,   /* ... and while a node leaves */
    COURSE_LOOK_MS = 2000,  /* at nodes that come and go, and at policies */
    COURSE_BATCH_MAX = 32,  /* moves that a shell may push concurrently */
    COURSE_LOOK_SHARE = 100 /* looking takes one part of a processor in so many, at most */
};

enum course_task {
    COURSE_REST,
    COURSE_PLAN, /* a view with its plan: course_planned */
    COURSE_LOOK, /* a view without: course_looked */
    COURSE_PUSH, /* each move of the batch goes as far as it can without a long wait: course_pushed */
    COURSE_CONFIRM, /* the leader of every tablet is asked whether the node that is drained has no replica: course_confirmed */
    COURSE_STOP_NODE,  /* its process is told to end */
    COURSE_REMOVE_NODE /* it has ended, and leaves the cluster */
};

/* A move of the batch. The shell sets its result, and may correct the move's leader. */
struct course_push {
    struct move *move;
    enum status st; /* ST_OK: it is done; ST_RETRY: it is in progress; else it is refused */
    struct err err;
};

struct course {
    node_id drains;     /* 0: the policies are kept */
    struct moves moves; /* owned */
    struct course_progress progress;
    bool over;
    char waits_for[MOVES_TEXT_MAX];
    struct course_push *batch; /* owned; of COURSE_PUSH, for different tablets */
    size_t n_batch;

    /* The course's own. */
    enum course_task next; /* REST: it is found out */
    enum course_task leave;
    bool planned, in_round;
    bool settled;      /* the cluster was, when the moves were made */
    uint64_t hash;     /* of the view that the moves were made for */
    int64_t next_mono; /* not before that is there a new plan */
    int64_t look_mono, until_mono;
    int64_t round_mono; /* when this round began */
    bool has_explained; /* this round has set waits_for */
};

/* was: by those who had the job before. */
void course_init(struct course *c, node_id drains, const struct course_progress *was);
void course_fini(struct course *c);
/* True while there is a plan to be carried out: then another round is due soon. */
bool course_is_busy(const struct course *c);

/* REST ends a round. */
enum course_task course_next(struct course *c, int64_t now_mono);

/* used_ns: the processor's time that it took. */
void course_planned(struct course *c, int64_t now_mono, const struct view *v, int64_t used_ns);
/* There is no view: why. */
void course_blind(struct course *c, const struct err *err);
void course_looked(struct course *c, const struct view *v);
void course_pushed(struct course *c, int64_t now_mono);
void course_confirmed(struct course *c, enum status st, const struct err *err);

#endif
