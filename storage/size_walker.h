/*
 * size_walker.h - walks the tablets whose size must be measured again (H10), a slice per round.
 *
 * Thread: the maintenance thread. Zeroed memory is the initial state.
 */
#ifndef MRD_STORAGE_SIZE_WALKER_H
#define MRD_STORAGE_SIZE_WALKER_H

#include <stdbool.h>

#include "base/status.h"

struct group;
struct store;

struct size_walker {
    struct group *at; /* where the next round begins */
    bool is_due;      /* some tablet needs a walk */
};

/* Checks whether the group's tablet needs a walk. */
void size_walker_visit(struct size_walker *w, struct store *s, struct group *g);
/* Does one round. After an error, the next visit of that tablet makes its walk due again. */
enum status size_walker_run(struct size_walker *w, struct store *s, struct err *err) MRD_CHECKED;

#endif
