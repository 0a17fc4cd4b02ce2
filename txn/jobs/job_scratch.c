#include "txn/jobs/job_scratch.h"

#include "base/check.h"
#include "txn/jobs/jobs_int.h"

void jobs_set_spill_dir(struct jobs *j, const char *dir)
{
    j->spill_dir = dir;
}

const char *job_spill_dir(const struct job_slice *s)
{
    return s->task->jobs->spill_dir;
}

void job_set_scratch(struct job_slice *s, void *scratch, void (*release)(void *scratch))
{
    ASSERT(s->task->scratch == NULL);
    s->task->scratch = scratch;
    s->task->release_scratch = release;
}

void *job_scratch(const struct job_slice *s)
{
    return s->task->scratch;
}
