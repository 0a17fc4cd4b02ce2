#include "placement/jobs/job_import.h"

#include "placement/jobs/jobs_int.h"

bool job_is_importable(const struct jobs *j, struct bytes row)
{
    const struct job_kind *kind = NULL;
    struct arena mem;
    struct job job;

    arena_init(&mem, 0);
    if (job_decode(row, &mem, &job, NULL) == ST_OK && !job_ended(&job)) /* the counter is none */
        kind = jobs_kind(j, job.kind);
    arena_fini(&mem);
    return kind != NULL && kind->restored;
}

enum status job_import(struct jobs *j, struct txn *t, struct bytes row, struct err *err)
{
    struct arena mem;
    struct job job;
    enum status st;

    arena_init(&mem, 0);
    TRY(job_decode(row, &mem, &job, err));
    TRY(job_take_id(j->o.space, &job.id, err));
    job.node = 0;
    job.incarnation = 0;
    job.lease = 0;
    job.not_before = 0;
    job.waits_for = "";
    TRY(job_write(t, &job, err));
out:
    arena_fini(&mem);
    return st;
}
