/*
 * saved.h - where the replicas of each tablet are, as a text that brings them back there:
 *
 *     tablet 3 voter 1 voter 2 witness 5 read 4 prefers 2      the last one leads whenever it can
 *     end of 1                                                 so many tablets: one that is missing would pass for a new one
 */
#ifndef MRD_TOOLS_PLACEMENT_SAVED_H
#define MRD_TOOLS_PLACEMENT_SAVED_H

#include "tools/placement/steps.h"

/* In w->mem. */
struct bytes saved_text(struct world *w, const struct plan_tablet *tablets, size_t n);
/* From where they are now to where the file w->file_path has them; a tablet that was split off since goes with the one that it was part of. Says itself what is wrong. */
enum placement_exit saved_steps(struct world *w, struct steps *out);

#endif
