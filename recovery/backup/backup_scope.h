/*
 * backup_scope.h - which keys a backup must cover, and where each of them may be read and stored.
 *
 * Work is defined by keys, never by objects: the whole key space, less the spans that were already
 * dropped, cut where the residency changes. Only the backup of a single database leaves more out.
 * Thread: any; the functions that take a folder block.
 */
#ifndef MRD_RECOVERY_BACKUP_BACKUP_SCOPE_H
#define MRD_RECOVERY_BACKUP_BACKUP_SCOPE_H

#include "base/array.h"
#include "recovery/backup/backups.h"

/* In place of a region: the keys have a residency in which the destination has no entry. A backup
 * can cover them only if it needs none of their versions. */
#define BACKUP_NO_ENTRY "no entry"

struct work_span {
    struct key_span span;
    const char *region;                /* of the destination's entry; "" is the home entry */
    const struct policy_list *readers; /* the regions of the nodes that may read it; NULL: any */
    const char *object;                /* that has the residency */
    const char *missing_region;        /* with BACKUP_NO_ENTRY: one that would do */
};

/* Ascending and disjoint. */
struct work_spans {
    ARRAY_OF(struct work_span)
};

struct backup_scope {
    struct work_spans all; /* the whole key space */
    struct {
        ARRAY_OF(struct backup_dead_span)
    } dead;                   /* all that have a record at `from` or at `to` */
    struct key_spans outside; /* for a single database: all keys that are not its own, ascending */
    struct backup_catalog catalog;
    uint32_t cluster_version;
};

/* Reads the scope of a backup of (from, to]; `from` is 0 for a full one. Keys and texts go into
 * mem. 72000: the history is gone. */
enum status backup_scope_read(struct backups *b, const struct backup_folder *folder, tstamp from,
                              tstamp to, struct arena *mem, struct backup_scope *out,
                              struct err *err) MRD_CHECKED;
/* BK12: sets *io_from to 0 if a backup of the folder's database up to `to` cannot continue it. */
enum status backup_scope_check_base(struct backups *b, const struct backup_folder *folder,
                                    tstamp to, tstamp *io_from, struct err *err) MRD_CHECKED;
/* Also after a failure. */
void backup_scope_fini(struct backup_scope *scope);

/* Returns the keys that were not dropped at or before `live_at` and are not in `done`, whose spans
 * may be in any order and may overlap. */
struct work_spans backup_scope_remaining(const struct backup_scope *scope, tstamp live_at,
                                         const struct key_spans *done);

/* The error for a span with BACKUP_NO_ENTRY that has versions: 55000, or 72000 if it has been
 * dropped, because a full backup then succeeds. */
enum status backup_scope_refuse(const struct backup_scope *scope, const struct destination *d,
                                const struct work_span *work, struct err *err);
/* 55000 if keys that were not dropped by `at` have no entry. */
enum status backup_scope_require_entries(const struct backup_scope *scope,
                                         const struct destination *d, tstamp at,
                                         struct err *err) MRD_CHECKED;

#endif
