/*
 * world.h - a cluster in which replicas move while everything goes wrong.
 *
 * Nodes in regions and zones, tablets with members and leaders, copies that take time, jobs in a catalog that is not always there. What decides is the server's:
 * placement/core, placement/driver_moves.c and storage/group/members.c, on virtual time, from one seed. world.c: time, faults, people; groups.c: the tablets, in place of
 * consensus; shell.c: a node's runner of jobs and its driver; check.c: what must hold.
 */
#ifndef MRD_TESTS_PLACEMENT_WORLD_H
#define MRD_TESTS_PLACEMENT_WORLD_H

#include "base/clock.h"
#include "base/rng.h"
#include "placement/core/course.h"
#include "placement/driver_int.h"
#include "storage/paxos/config.h"
#include "storage/store_int.h"

enum { NODES = 14, GROUPS = 9, JOBS = 24, DRIVES = 6, CATALOG = 0 };

#define MS         (int64_t) NS_PER_MS
#define SECOND     (int64_t) NS_PER_S
#define T_START    (1000 * SECOND)
#define T_HEAL     (T_START + 150 * SECOND)
#define T_END      (T_HEAL + 400 * SECOND)
#define T_QUIET    (15 * SECOND) /* nothing to do for so long: it has ended */
#define LOST_AFTER (20 * SECOND)
#define GRACE      (4 * SECOND) /* a change of policies or nodes is seen within a look and a few steps */
#define MEASURED   (5 * SECOND)
#define MIB        (1 << 20)

/* What a node does for a job. */
struct sdrive {
    uint64_t job; /* 0: none */
    int64_t until;
    struct course course;
};

struct snode {
    node_id id; /* 0: there is none */
    struct locality at;
    bool up, lost,
        left;           /* lost: it never comes back; left: the cluster does not know it any more */
    bool ended;         /* its process was told to end */
    int64_t up_at;      /* then it starts again; 0: not by itself */
    int64_t changed_at; /* when it last went or came */
    int side;           /* of a partition */
    uint64_t life;
    int64_t round_at, jobs_at, need_at;
    bool wanted;
    int64_t seen[NODES + 1],
        back[NODES +
             1]; /* of each other one: when it was last reached for long; since when it is reached again */
    struct absences absences;
    struct sdrive drives[DRIVES];
    struct driver driver; /* for driver_push: its store, and `stop` */
    struct store store;   /* its number */
};

struct sgroup {
    struct paxos_config config;
    uint64_t config_slot;
    int64_t settled_at; /* then it is chosen; a joint one is left */
    node_id leader;
    int64_t elect_at, prefer_at;
    int64_t bytes;
    int64_t load, led_at;      /* keys a second; its leader knows that after MEASURED */
    bool pinned;               /* people have placed it by hand */
    struct paxos_config first; /* as it was made */
    struct {
        enum group_holds holds; /* for as long as the store lives */
        int64_t has;            /* bytes, of a member */
        int n_votes, n_gone;    /* given and taken since the last cause */
    } on[NODES + 1];
};

struct sjob {
    uint64_t id; /* 0: none */
    node_id drains;
    bool paused, over;
    int64_t came_at;
    node_id owner;
    uint64_t life;
    int64_t lease;
    struct course_progress progress;
    uint64_t seen, planned; /* what there was at its last look, and when its last plan was made */
};

/* A policy for the tablets [first, end). */
struct srange {
    size_t first, end;
    struct policy policy, before;
    int64_t changed_at;
};

struct world {
    uint64_t seed;
    bool trace, failed, healed;
    char why[256];
    struct rng rng;
    int64_t now;
    struct snode nodes[NODES + 1]; /* by number */
    size_t n_nodes, n_regions;
    struct sgroup groups[GROUPS];
    size_t n_groups;
    struct srange ranges[GROUPS];
    size_t n_ranges;
    struct sjob jobs[JOBS];
    uint64_t n_jobs;
    int64_t fault_at, cause_at, heal_side_at, quiet_since, tick;
    int64_t copy_rate; /* bytes a second */
    node_id empties;   /* the job that changes members now; 0: it keeps the policies */
    uint64_t hash, n_changes, n_plans, n_crashes, n_takeovers, n_drained, n_policies;
};

/* world.c */
void world_run(struct world *w);
void world_fail(struct world *w, const char *fmt, ...) MRD_PRINTF(2, 3);
void world_trace(struct world *w, const char *fmt, ...) MRD_PRINTF(2, 3);
void world_cause(struct world *w); /* something has happened for which replicas may move again */
bool world_reaches(const struct world *w, node_id from, node_id to);
const struct srange *world_range(const struct world *w, size_t group); /* NULL: it has no policy */

/* groups.c */
extern struct world *the_world; /* for what storage/group/members.c calls */
void groups_make(struct world *w);
void groups_step(struct world *w, int64_t ns);
/* Members as people read them. */
const char *config_text(const struct paxos_config *c, char out[static 256]);

/* shell.c */
void shell_crash(struct world *w, struct snode *n);
void shell_step(struct world *w, struct snode *n);
enum status shell_view(struct world *w, struct snode *n, node_id drains, struct view *out,
                       struct err *err) MRD_CHECKED;
struct sjob *shell_job(struct world *w, node_id drains); /* that has not ended; NULL */
struct sjob *shell_new_job(struct world *w, node_id drains);

/* check.c */
void check_step(struct world *w); /* each tick: who reaches whom */
void check_change(struct world *w, size_t group, const struct paxos_config *was);
/* A job lets another node lead it. */
void check_transfer(struct world *w, size_t group, node_id to);
void check_leaves(struct world *w, node_id node, const char *what);
/* Whoever is lost for good leaves every tablet with a quorum that has all data. */
bool check_can_lose(const struct world *w, const size_t *lost, size_t n);
/* Nothing is left to do: so all must be as the policies want it. */
void check_end(struct world *w);

#endif
