/*
 * sequences.h - the positions of restored sequences.
 *
 * Thread: the source's.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_SEQUENCES_H
#define MRD_SQL_RECOVERY_RESTORE_SEQUENCES_H

#include "sql/catalog/sequence.h"
#include "sql/recovery/restore/source.h"

/* Reads the sequence's position at the source. 72000 if it is no longer retained: positions have
 * the cluster's default history, which may be shorter than that of a table. */
enum status restore_sequence_read(struct restore_source *s, const struct object *sequence,
                                  struct sequence_state *out, struct err *err) MRD_CHECKED;
/* The same, but a position that is no longer retained is derived from the source's rows: it is the
 * furthest value in any column whose default uses the sequence. `c` is its database's catalog. */
enum status restore_sequence_position(struct restore_source *s, const struct catalog *c,
                                      const struct object *sequence, struct sequence_state *out,
                                      struct err *err) MRD_CHECKED;

/* Moves the position past the values in a column of the source's table, if those are numbers. */
enum status restore_sequence_pass_column(struct restore_source *s, const struct table *t,
                                         size_t column, const struct sequence *sequence,
                                         struct sequence_state *io, struct err *err) MRD_CHECKED;

/* Reads the committed position of a sequence of this cluster. It takes no lock, so its owner's open
 * transaction cannot hold a restore up. */
enum status restore_sequence_today(struct txn_space *space, uint32_t id, const bool *cancel,
                                   struct sequence_state *out, struct err *err) MRD_CHECKED;
/* Is a sequence of this cluster behind the position? False if it cannot be read, or if the role
 * may not read it, so that no warning shows it. Role 0 is a superuser. */
bool restore_sequence_is_behind(struct txn_space *space, const struct catalog *now, uint32_t role,
                                const struct object *today, const struct sequence_state *position);

#endif
