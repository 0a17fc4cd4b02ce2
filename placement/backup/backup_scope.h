/*
 * backup_scope.h - which keys a backup must cover, and where each of them may be read and stored.
 *
 * Work is defined by keys, never by objects: the whole key space, less the spans that were already
 * dropped, cut where the residency changes. Thread: any; backup_scope_read() blocks.
 */
#ifndef MRD_PLACEMENT_BACKUP_BACKUP_SCOPE_H
#define MRD_PLACEMENT_BACKUP_BACKUP_SCOPE_H

#include "base/array.h"
#include "placement/backup/backups.h"

struct work_span {
    struct backup_span span;
    const char *region;                /* of the destination's entry; "" is the home entry */
    const struct policy_list *readers; /* the regions of the nodes that may read it; NULL: any */
    const char *object;                /* that has the residency */
};

/* Ascending and disjoint. */
struct work_spans {
    ARRAY_OF(struct work_span)
};

struct backup_spans {
    ARRAY_OF(struct backup_span)
};

struct backup_scope {
    struct work_spans all; /* the whole key space */
    struct {
        ARRAY_OF(struct backup_dead_span)
    } dead; /* all that have a record at `from` or at `to` */
    struct backup_catalog catalog;
    uint32_t cluster_version;
};

/* Reads the scope of a backup of (from, to]; `from` is 0 for a full one. Keys and texts go into
 * mem. 55000: the destination has no entry inside some residency. 72000: the history is gone. */
enum status backup_scope_read(struct backups *b, const struct backup_folder *folder, tstamp from,
                              tstamp to, struct arena *mem, struct backup_scope *out,
                              struct err *err) MRD_CHECKED;
/* Also after a failure. */
void backup_scope_fini(struct backup_scope *scope);

/* Returns the keys that were not dropped at or before `live_at` and are not in `done`, whose spans
 * may be in any order and may overlap. */
struct work_spans backup_scope_remaining(const struct backup_scope *scope, tstamp live_at,
                                         const struct backup_spans *done);

/* The lower of two ends of spans. */
static inline struct bytes backup_lower_end(struct bytes a, struct bytes b)
{
    return a.len != 0 && backup_before_end(a, b) ? a : b;
}

#endif
