/*
 * objectives.h - the latency and availability objectives of roles and databases, and the counts of
 * the whole cluster against them.
 *
 * A statement only adds to atomic counters. Rounds collect these, and fetch the counts of the other
 * nodes. So each node has a copy of all counts, and a report sends no message.
 *
 * Threads: any, except where a function says otherwise. The one lock is a leaf.
 */
#ifndef MRD_SQL_OBJECTIVES_H
#define MRD_SQL_OBJECTIVES_H

#include "base/rpc.h"
#include "sql/services/objectives/error_budget.h"
#include "sql/services/objectives/objective_setting.h"

struct activity_peers; /* sql/services/activity/activity.h */
struct func_user;      /* sql/types/env.h */
struct objectives;

/* Both are borrowed, and peers may be NULL. */
struct objectives *objectives_new(struct catalog_cache *cache, const struct activity_peers *peers);
void objectives_free(struct objectives *o); /* no session is left; NULL is fine */
/* Takes the objectives from the node's newest catalog, if `seen` suggests that it has changed. */
void objectives_follow(struct objectives *o, const struct catalog *seen);
/* Answers another node. Returns false if the question is of another kind. */
bool objectives_serve(struct objectives *o, struct bytes question, struct buf *out);

/* One thread at a time calls the next four. now_ms is a Unix time. */

/* Takes this node's id and its state of objectives_save(), if any, before other threads begin.
 * Returns false, and keeps what it could read, if the state is malformed. */
bool objectives_start(struct objectives *o, node_id self, struct bytes saved, int64_t now_ms);
/* Follows the catalog, and fetches the counts that other nodes have. It may wait for those. */
void objectives_exchange(struct objectives *o);
/* Adds what this node's sessions have counted, and judges each objective. */
void objectives_collect(struct objectives *o, int64_t now_ms);
/* Returns false, and encodes nothing, if the state is still that of *io_revision. Start with 0. */
bool objectives_save(struct objectives *o, uint64_t *io_revision, struct buf *out);

struct objective_status {
    struct objective_spec spec;
    struct tally windows[WINDOWS];
    enum budget_state state;
    int64_t since_ms; /* when this node found it in that state */
};

struct objective_report {
    ARRAY_OF(struct objective_status)
    node_id silent[RPC_PEERS_MAX]; /* nodes whose latest counts may be missing */
    size_t n_silent;
};

/* Reports the objectives that the user may see, by the node's newest catalog; all if user is NULL.
 * They are ordered by tenant. The caller frees the report with ARRAY_FINI. */
void objectives_report(struct objectives *o, const struct func_user *user,
                       struct objective_report *out);

/* The alerts of objectives, and no others, begin with this. */
#define OBJECTIVE_ALERT_PREFIX "MeridianObjective"
/* Appends the words with which the summary of its problem begins. No objective's words are a prefix
 * of another's. */
void objective_put_subject(const struct objective_spec *spec, struct buf *out);

#endif
