/*
 * source.h - where a restore reads from: the cluster's own history, or a chain of backups.
 *
 * Both show the whole key space at one timestamp. A source has one cursor.
 *
 * Thread: one at a time. All calls may block.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_SOURCE_H
#define MRD_SQL_RECOVERY_RESTORE_SOURCE_H

#include "base/key_span.h"
#include "recovery/format/salvaged.h"
#include "sql/catalog/catalog.h"

struct restore_source;

struct restore_cuts {
    struct bytes *keys; /* ascending */
    size_t n;
};

struct restore_source_ops {
    /* Puts the cursor before the keys in [start, end). They are rows of t, unless that is NULL. */
    enum status (*seek)(struct restore_source *s, const struct table *t, struct bytes start,
                        struct bytes end, struct err *err);
    /* Returns the next key and value, valid until the next call. ST_NOTFOUND at the end. */
    enum status (*next)(struct restore_source *s, struct bytes *out_key, struct bytes *out_value,
                        struct err *err);
    /* Optional. Returns the row of a sequence by its key, or ST_NOTFOUND. */
    enum status (*sequence)(struct restore_source *s, struct bytes key, struct bytes *out_value,
                            struct err *err);
    void (*close)(struct restore_source *s);
    /* Finds at most n_max keys inside the span that divide its rows about evenly, in mem. */
    enum status (*cut)(struct restore_source *s, struct key_span span, size_t n_max,
                       struct arena *mem, struct restore_cuts *out, struct err *err);
};

struct restore_source {
    const struct restore_source_ops *ops;
    tstamp ts;
    struct catalog *all; /* the catalog of all databases at ts; a reference */
};

/* The history at ts. This call and the cursor fail with 72000 if it is no longer retained; the hint
 * names the oldest time that is. `how` is copied; its cancel flag must outlive the source. A
 * `later` catalog of all databases, which may be NULL, saves reading what has not changed. */
enum status restore_source_history(struct txn_space *space, tstamp ts,
                                   const struct txn_patience *how, struct catalog *later,
                                   struct restore_source **out, struct err *err) MRD_CHECKED;

/* The same, as AS OF SYSTEM TIME reads it (R5): on a standby, the last complete state before ts,
 * and 72000 while the cluster was being restored. */
enum status restore_source_consistent(struct txn_space *space, tstamp ts,
                                      const struct txn_patience *how, struct restore_source **out,
                                      struct err *err) MRD_CHECKED;

static inline bool restore_is_too_old(enum status st, const struct err *err)
{
    return st == ST_REJECT && strcmp(err->sqlstate, SQLSTATE_SNAPSHOT_TOO_OLD) == 0;
}

/* Begins a read-only transaction at ts; 0 is the present. */
enum status restore_begin_at(struct txn_space *space, tstamp ts, const struct txn_patience *how,
                             struct txn **out, struct err *err) MRD_CHECKED;
/* Replaces *io with the catalog of all databases at ts; 0 is the present. A step back from
 * *io reads only what has changed. */
enum status restore_load_catalog(struct txn_space *space, tstamp ts, const struct txn_patience *how,
                                 struct catalog **io, struct err *err) MRD_CHECKED;

/* The backups at ts, or at BACKUP_NEWEST. The folder is copied; what it points to is borrowed. */
enum status restore_source_backup(const struct backup_folder *folder, tstamp ts,
                                  int64_t deadline_mono_ns, struct restore_source **out,
                                  struct err *err) MRD_CHECKED;
/* For such a source, whose catalog has no version: a time from which on that has not changed. */
enum status restore_source_schema_since(const struct restore_source *s, tstamp *out,
                                        struct err *err) MRD_CHECKED;
/* The newest backups, with the later rows that `meridian recover export` has salvaged. */
enum salvaged_rows {
    SALVAGED_CONSISTENT, /* each table at the newest time that all of its tablets have */
    SALVAGED_ALL         /* each tablet at its own */
};
enum status restore_source_latest(const struct backup_folder *folder, enum salvaged_rows rows,
                                  struct restore_source **out, struct err *err) MRD_CHECKED;
/* For such a source: how far it reaches for the table. */
struct salvaged_table restore_source_salvaged(const struct restore_source *s,
                                              const struct table *t);

static inline void restore_source_close(struct restore_source *s)
{
    if (s != NULL)
        s->ops->close(s);
}

#endif
