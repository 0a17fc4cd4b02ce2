/*
 * spill_space.h - where the temporary files of a session or a job go, and how large they may get.
 *
 * It must outlive its files. Thread: its owner's.
 */
#ifndef MRD_SQL_EXEC_SPILL_SPACE_H
#define MRD_SQL_EXEC_SPILL_SPACE_H

#include <stddef.h>
#include <stdint.h>

struct spill_space {
    const char *dir;
    const int64_t *limit_kb; /* temp_file_limit, borrowed; NULL or negative: there is none */
    uint64_t bytes;          /* of its open files */
};

/* Returns NULL if the space has no directory, so that nothing can spill. */
static inline struct spill_space *spill_space_usable(struct spill_space *space)
{
    return space->dir != NULL ? space : NULL;
}

#endif
