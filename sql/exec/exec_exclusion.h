/*
 * exec_exclusion.h - checks of exclusion constraints (Q15).
 *
 * Rows come with their computed columns. Thread: the run's.
 */
#ifndef MRD_SQL_EXEC_EXCLUSION_H
#define MRD_SQL_EXEC_EXCLUSION_H

#include "sql/exec/exec_write.h"

/* Returns whether writing `fresh` over `old`, which is NULL for an insert, needs a check. */
bool exclusion_is_due(const struct index *ix, const struct datum *old, const struct datum *fresh);

/* Returns false for a row that conflicts with no other, as when a part is NULL. */
bool exclusion_can_conflict(const struct index *ix, const struct datum *row, struct arena *mem);
/* Compares two rows that have the same values in the = parts. */
bool exclusion_rows_conflict(const struct index *ix, const struct datum *a, const struct datum *b,
                             struct arena *mem);
/* Returns whether any conflict in the index implies one between adjacent entries. */
bool exclusion_is_sorted(const struct index *ix);

enum exclusion_cause { EXCLUSION_WRITE, EXCLUSION_BUILD }; /* chooses the error's text */
/* Checks a row whose entry has been written, of which only the index's parts are needed. Waits for
 * the writers of conflicting rows, and makes later ones wait. 23P01. */
enum status exclusion_check(struct write_env *w, const struct index *ix, const struct datum *row,
                            enum exclusion_cause cause, struct err *err) MRD_CHECKED;

/* For ON CONFLICT: finds an entry that conflicts with a row that has none yet. If there is none,
 * *out stays as it is, and none can appear until the transaction ends. */
enum status exclusion_find_conflict(struct write_env *w, const struct index *ix,
                                    const struct datum *row, struct write_conflict *out,
                                    struct err *err) MRD_CHECKED;

#endif
