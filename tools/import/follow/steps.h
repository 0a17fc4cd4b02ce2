/*
 * steps.h - the steps of a move, for one source. Each is a shard_work, and can be repeated.
 */
#ifndef MRD_TOOLS_IMPORT_FOLLOW_STEPS_H
#define MRD_TOOLS_IMPORT_FOLLOW_STEPS_H

#include "tools/import/follow/shard.h"

/* The argument of all steps, which lasts across their attempts. */
struct step_result {
    bool is_incomplete; /* rows differ */
    bool has_started;   /* the flags that apply once have been applied */
};

/* These two return only after a failure, or with ST_NOTFOUND when the move is finished. */
enum status step_follow(struct shard *s, void *arg, struct err *err);
enum status step_reverse(struct shard *s, void *arg, struct err *err);

enum status step_compare(struct shard *s, void *arg, struct err *err);
enum status step_cutover(struct shard *s, void *arg, struct err *err);
enum status step_revert(struct shard *s, void *arg, struct err *err);

#endif
