/*
 * backup_assign.h - chooses the replica that exports or digests each span.
 *
 * Pure: it works from a survey and from the failures of earlier rounds.
 */
#ifndef MRD_RECOVERY_BACKUP_BACKUP_ASSIGN_H
#define MRD_RECOVERY_BACKUP_BACKUP_ASSIGN_H

#include "recovery/backup/backup_scope.h"
#include "recovery/backup/backup_survey.h"

/* A node could not do a span. */
struct export_failure {
    node_id node;
    struct key_span span;
    bool permanent; /* its history is gone, or it cannot write to the destination */
    const struct err *err;
};

struct export_failures {
    ARRAY_OF(struct export_failure)
};

struct exported_span {
    struct key_span span;
    node_id node;
};

struct backup_assignment {
    const struct backup_survey *survey;
    const struct export_failures *failures;
    /* An incremental backup reads little, and a leader closes its timestamp without a round trip.
     * Everything else is read from followers. */
    bool prefer_leaders;
    /* For digests: the nodes that exported the spans, by start. An exporter is chosen only if its
     * tablet has no other replica, or if no other answers and `allow_exporter` is set. */
    const struct exported_span *exported;
    size_t n_exported;
    bool allow_exporter;
};

/* Cuts `work` at tablet boundaries, and appends each part to queues[i] for node i of the survey.
 * ST_RETRY: some keys have no usable replica now; all others were assigned. ST_REJECT: every
 * usable replica of some key has failed permanently; err is the error of one of them. */
enum status backup_assign(const struct backup_assignment *a, const struct work_spans *work,
                          struct work_spans *queues, struct err *err) MRD_CHECKED;

#endif
