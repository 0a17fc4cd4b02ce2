/*
 * backup_schedule_row.h - a schedule as the arguments and the checkpoint of its job. Pure.
 */
#ifndef MRD_RECOVERY_BACKUP_BACKUP_SCHEDULE_ROW_H
#define MRD_RECOVERY_BACKUP_BACKUP_SCHEDULE_ROW_H

#include "recovery/backup/backups.h"

#define BACKUP_SCHEDULE_KIND "backup schedule"

enum { SCHEDULE_ERROR_MAX = 256 };

/* A job that the schedule has started, and when. */
struct schedule_child {
    uint64_t job; /* 0 once its end was noticed */
    tstamp started;
};

struct schedule_state {
    uint64_t sequence;   /* counts the saves */
    tstamp backed_up_to; /* the end of its last backup, which it protects */
    bool needs_full;     /* the history after that is gone */
    tstamp digested;     /* when an incremental backup with digests was last started */
    struct schedule_child backup, retention;
    /* Each is empty once the next attempt of its kind has succeeded. */
    char error[SCHEDULE_ERROR_MAX], backup_error[SCHEDULE_ERROR_MAX];
    char retention_error[SCHEDULE_ERROR_MAX];
};

void backup_schedule_encode(struct buf *out, const struct backup_schedule *schedule);
enum status backup_schedule_decode(struct bytes args, struct arena *mem,
                                   struct backup_schedule *out, struct err *err) MRD_CHECKED;
void schedule_state_encode(struct buf *out, const struct schedule_state *state);
/* An empty checkpoint is the state of a new schedule. */
enum status schedule_state_decode(struct bytes checkpoint, struct schedule_state *out,
                                  struct err *err) MRD_CHECKED;
/* The most urgent of its errors, or "". */
const char *schedule_state_error(const struct schedule_state *state);

#endif
