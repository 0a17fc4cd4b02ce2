/*
 * backup_survey.h - asks every node, in one round trip, which replicas it can export.
 *
 * The answers are only a guide for assigning work: nodes may disagree about tablet boundaries, and
 * each export checks its replica again. Thread: any; backup_survey() blocks.
 */
#ifndef MRD_RECOVERY_BACKUP_BACKUP_SURVEY_H
#define MRD_RECOVERY_BACKUP_BACKUP_SURVEY_H

#include "recovery/backup/backups.h"

struct surveyed_replica {
    struct key_span span;
    bool leads;
    bool alone; /* its tablet has no other replica */
};

struct surveyed_node {
    node_id node;
    bool answered;
    enum status st; /* anything but ST_OK: the node cannot export, and has no replicas listed */
    struct err err;
    const char *region;
    struct surveyed_replica *replicas; /* by start */
    size_t n_replicas;
};

struct backup_survey {
    struct surveyed_node *nodes; /* by id */
    size_t n_nodes;
};

struct backup_survey_options {
    const char *destination; /* a node that lacks it answers with an error */
    /* For this long the nodes list changed keys; 0 leaves that as it is. They may free the entries
     * at or below trim_ts. */
    int64_t track_ns;
    tstamp trim_ts;
    const bool *cancel;
};

/* Fails only if it is cancelled. The result is in mem. */
enum status backup_survey(struct backups *b, const struct backup_survey_options *options,
                          struct arena *mem, struct backup_survey *out,
                          struct err *err) MRD_CHECKED;
/* The node's replica that holds the key, or NULL. */
const struct surveyed_replica *surveyed_replica_at(const struct surveyed_node *node,
                                                   struct bytes key);

#endif
