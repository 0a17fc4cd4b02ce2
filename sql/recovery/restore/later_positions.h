/*
 * later_positions.h - how far the restored sequences have advanced after the time of the restore.
 *
 * Clients may hold those values, so a restored sequence continues behind them (RT6). Thread: any;
 * the calls block.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_LATER_POSITIONS_H
#define MRD_SQL_RECOVERY_RESTORE_LATER_POSITIONS_H

#include "sql/catalog/sequence.h"
#include "sql/recovery/restore/heirs.h"
#include "sql/recovery/restore/source.h"
#include "sql/recovery/restore/spec.h"

struct later_position {
    struct feeding of;
    bool is_restored;  /* otherwise restored tables share it with others */
    const char *doubt; /* why it may have gone further; or NULL */
    struct sequence_state furthest;
    bool is_known;    /* `furthest` is set */
    bool is_seen;     /* today, or just before it was dropped */
    tstamp seen_at;   /* that time, or 0 for today */
    bool is_complete; /* it was also seen before each later change of it */
};

struct later_positions {
    const struct catalog *all; /* the source's catalog of all databases */
    struct later_position *items;
    size_t n;
};

/* Lists the sequences of feedings_of(), in mem. */
struct later_positions later_positions_of(const struct restore_spec *r, const struct catalog *all,
                                          const struct catalog *then, struct arena *mem);
/* Adds what the retained history knows of them and their heirs. The source may be another
 * cluster, such as the one that this has replaced. */
enum status later_positions_from_history(struct later_positions *p, const struct restore_spec *r,
                                         struct restore_source *source, struct txn_space *space,
                                         const struct txn_patience *how,
                                         struct err *err) MRD_CHECKED;
/* Adds the furthest values in the restored columns that use them. Salvaged rows may be newer than
 * the source's positions. `then` is the catalog of the source's database. */
enum status later_positions_from_rows(struct later_positions *p, const struct restore_spec *r,
                                      struct restore_source *source, const struct catalog *then,
                                      struct err *err) MRD_CHECKED;
/* Adds their positions in a later state of the source's cluster. */
enum status later_positions_from(struct later_positions *p, struct restore_source *later,
                                 struct err *err) MRD_CHECKED;
/* Adds the last positions that the folder has of those which were dropped between `from` and
 * `newest`, a state of its backups, unless the history has shown them. */
enum status later_positions_before_drops(struct later_positions *all,
                                         const struct backup_folder *folder, tstamp from,
                                         const struct restore_source *newest,
                                         struct err *err) MRD_CHECKED;
/* Doubts the restored sequences that `later`, a catalog of the source's cluster, lacks or has in
 * another version. Their last positions before that are unknown. */
void later_positions_doubt_changed(struct later_positions *all, const struct catalog *later);
/* Moves the position of a listed sequence forward to the furthest one that is known. Returns true
 * if `target`, which gets that position, then has no values left. */
bool later_positions_apply(const struct later_positions *p, uint32_t sequence,
                           const struct sequence *target, struct sequence_state *io);

#endif
