/*
 * world.h - what a command of `meridian placement` works on: a policy from a file, the topology of a cluster or of another file.
 */
#ifndef MRD_TOOLS_PLACEMENT_WORLD_H
#define MRD_TOOLS_PLACEMENT_WORLD_H

#include "placement/core/predict.h"
#include "tools/meridian/where.h"

struct mrd_conn;

enum placement_exit {
    PLACEMENT_OK = 0,
    PLACEMENT_BROKEN = 1,    /* the policy cannot be kept */
    PLACEMENT_NO_ANSWER = 2, /* of a cluster */
    PLACEMENT_CHANGED = 3,   /* the plan is not the one that was agreed to */
    PLACEMENT_UNDONE = 4,    /* steps are left: it was stopped, or one cannot be done */
    PLACEMENT_ABORTED = 5,   /* a drill */
    PLACEMENT_USAGE = 64,
    PLACEMENT_BAD_FILE = 65 /* there is none, or it makes no sense */
};

struct world {
    struct where where;
    const char *topology_path, *file_path; /* NULL: the cluster; none */
    const char *hash;                      /* of the plan that is to be carried out */
    size_t moves;                          /* at once */
    struct {
        const char *kill, *length, *abort_if; /* NULL: not given */
    } drill;
    bool json;

    struct arena mem;      /* of all below */
    struct mrd_conn *conn; /* NULL: none is needed */
    struct topology topology;
    struct bytes text; /* of the file, zero-terminated */
    struct policy policy;
};

/* Each says on standard error what went wrong. */
enum placement_exit world_read_file(struct world *w);
enum placement_exit world_read_policy(struct world *w);
enum placement_exit world_find_topology(struct world *w);
enum placement_exit world_ask_topology(struct world *w); /* of w->conn */
void world_close(struct world *w);

/* An error, and the line of the policy that it points at. */
void world_complain(const struct world *w, const struct err *err);
/* Why the cluster gave none; PLACEMENT_NO_ANSWER. */
enum placement_exit world_no_answer(const char *why);

#endif
