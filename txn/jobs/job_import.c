#include "txn/jobs/job_import.h"

#include "txn/jobs/counter.h"
#include "txn/jobs/jobs_int.h"

/* The table also holds the counter of ids, and the rows of tasks. */
static bool is_job_key(struct bytes key)
{
    struct buf first = {0}, last = {0};
    bool is;

    job_key(&first, 1);
    job_key(&last, INT64_MAX);
    is = bytes_cmp(buf_bytes(&first), key) <= 0 && bytes_cmp(key, buf_bytes(&last)) < 0;
    buf_fini(&first);
    buf_fini(&last);
    return is;
}

/* NULL unless the row is a job that has not ended. */
static const struct job_kind *unfinished_kind(const struct jobs *j, struct bytes key,
                                              struct bytes row)
{
    const struct job_kind *kind = NULL;
    struct arena mem;
    struct job job;

    arena_init(&mem, 0);
    if (is_job_key(key) && job_decode(row, &mem, &job, NULL) == ST_OK && !job_ended(&job))
        kind = jobs_kind(j, job.kind);
    arena_fini(&mem);
    return kind;
}

bool job_is_importable(const struct jobs *j, struct bytes key, struct bytes row)
{
    const struct job_kind *kind = unfinished_kind(j, key, row);

    return kind != NULL && kind->restored;
}

bool job_is_unfinished_change(const struct jobs *j, struct bytes key, struct bytes row)
{
    const struct job_kind *kind = unfinished_kind(j, key, row);

    return kind != NULL && (kind->restored || (kind->changes_data && kind->wanted == NULL));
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

enum status job_skip_ids(struct txn_space *space, uint64_t id, struct err *err)
{
    struct buf key = {0};
    enum status st;

    job_key(&key, 0);
    st = counter_take_many(space, buf_bytes(&key), id, 1, NULL, &id, err);
    buf_fini(&key);
    return st;
}
