/*
 * upgrade.h - finalizes an upgrade, and keeps this node's cluster version and id current.
 *
 * docs/internals/upgrade.md describes the protocol and its invariants U1 to U7. Thread: any, except
 * that one thread runs upgrade_round(). Calls may block.
 */
#ifndef MRD_PLACEMENT_UPGRADE_UPGRADE_H
#define MRD_PLACEMENT_UPGRADE_UPGRADE_H

#include "base/fault.h"
#include "base/version.h"
#include "txn/jobs/jobs.h"

struct store;
struct upgrade;

/* The first byte of this module's requests. Release 0.1.0 gives them an empty answer. */
enum { UPGRADE_QUESTION = 0x56 };
enum { UPGRADE_COMMIT_MAX = 47 }; /* bytes in the name of a commit */

/* `answer` is valid if `st` is ST_OK. ST_RETRY: the request did not reach the node. */
struct upgrade_listener {
    void (*fn)(void *arg, node_id node, enum status st, struct bytes answer);
    void *arg;
};

struct upgrade_transport {
    /* Has upgrade_answer() run on the other nodes, and reports on each before it returns. */
    void (*ask)(void *arg, const node_id *nodes, size_t n, struct bytes question,
                int64_t deadline_mono_ns, struct upgrade_listener listener);
    /* Returns true if the node is connected, so that a request to it is worth repeating. */
    bool (*is_up)(void *arg, node_id node);
    void *arg;
};

/* The fault points "version.check", "version.raise", "version.commit", "version.activate" and
 * "version.finish" hold a finalization before steps (a) to (e). */
struct upgrade_options {
    node_id node;
    const char *commit; /* of this binary; borrowed, as are all below */
    struct store *store;
    struct txn_space *space;
    struct jobs *jobs;
    struct upgrade_transport transport;
    struct faults *faults;
    struct logger *log;
};

/* Registers the job kind, so call it before jobs run. */
struct upgrade *upgrade_new(const struct upgrade_options *opts);
/* Learns the cluster's id and version. Returns the time until the next round, in nanoseconds. */
int64_t upgrade_round(struct upgrade *u);
void upgrade_stop(struct upgrade *u); /* interrupts a round; accepts NULL */
void upgrade_free(struct upgrade *u); /* accepts NULL */

/* Serves a request of another node. Returns false if it is not one of this module's. */
bool upgrade_answer(struct upgrade *u, struct bytes question, struct buf *out);

struct upgrade_wait {
    int64_t deadline_mono_ns; /* 0: none */
    const bool *cancel;       /* ends the wait, and resets a finalization that has not committed */
    const bool *leave;        /* ends the wait only */
    void (*notice)(void *arg, const char *text);
    void *notice_arg;
};
/* ALTER CLUSTER SET VERSION: returns when the version is in force on every node. */
enum status upgrade_finalize(struct upgrade *u, uint32_t version, const struct upgrade_wait *how,
                             struct err *err) MRD_CHECKED;
/* ALTER CLUSTER RESET VERSION: returns when every node accepts the previous release again. */
enum status upgrade_reset(struct upgrade *u, const struct upgrade_wait *how,
                          struct err *err) MRD_CHECKED;

struct node_version {
    node_id node;
    bool answers; /* if not, the other fields are zero */
    /* It has just restarted, and does not vote or support a lease yet. */
    bool is_starting;
    uint32_t oldest, latest;    /* the versions that its binary supports */
    uint32_t in_force, minimum; /* as in struct cluster_version */
    char release[VERSION_RELEASE_MAX + 1];
    char commit[UPGRADE_COMMIT_MAX + 1]; /* empty: not known */
};
/* Asks every node that has not left, and needs no quorum. *out is in `mem`, ordered by node. */
size_t upgrade_survey(struct upgrade *u, struct arena *mem, const struct node_version **out);

#endif
