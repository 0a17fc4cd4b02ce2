/*
 * apply_round.h - applies the chosen slots of many groups in shared engine transactions.
 *
 * Ordinary slots of different tablets commute (M19). Thread: that of the groups' shard.
 */
#ifndef MRD_STORAGE_APPLY_ROUND_H
#define MRD_STORAGE_APPLY_ROUND_H

#include <stddef.h>

struct apply_round;
struct group;
struct store;

struct apply_round *apply_round_new(struct store *s);
void apply_round_free(struct apply_round *r); /* NULL is fine */

/* Applies a batch of chosen slots for each of the groups that has any. */
void apply_round_run(struct apply_round *r, struct group *const *groups, size_t n);

#endif
