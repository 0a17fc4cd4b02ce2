#include "sql/ddl/ddl_job_share.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/check.h"
#include "base/clock.h"
#include "sql/catalog/table_job.h"
#include "txn/jobs/job_pieces.h"

enum {
    /* A job keeps its thread between slices, and nothing tells of its cancellation. */
    KEEP_MS = 2000,
    /* A job that is put off waits for a part of its age, so that a long queue costs little. */
    DELAY_PART = 8,
    DELAY_MIN_MS = 200,
    DELAY_MAX_MS = 30000,
    /* The other threads are kept for databases that have none. */
    SHARED_TASKS = JOB_SHARE_ALL_TASKS / 2
};

struct share {
    uint64_t job;
    uint32_t database;
    enum status (*step)(void *env, struct job_slice *s, struct err *err); /* stands for the kind */
    int64_t until_mono;
};

struct job_shares {
    pthread_mutex_t mu; /* a leaf lock; guards the list */
    struct {
        ARRAY_OF(struct share)
    } held;
};

struct job_shares *job_shares_new(void)
{
    struct job_shares *shares = xcalloc(1, sizeof *shares);

    pthread_mutex_init(&shares->mu, NULL);
    return shares;
}

void job_shares_free(struct job_shares *shares)
{
    ARRAY_FINI(&shares->held);
    pthread_mutex_destroy(&shares->mu);
    free(shares);
}

/* Returns 0 if the job has no table, or the node does not know it. */
static uint32_t database_of(const struct ddl_env *env, const struct job *job)
{
    struct catalog *all = catalog_cache_last(env->cache);
    const struct object *o = all != NULL ? catalog_object_by_id(all, table_job_table(job)) : NULL;
    uint32_t database = o != NULL ? catalog_home(all, o) : 0;

    catalog_unref(all);
    return database;
}

bool job_has_lost_table(void *env, const struct job *job)
{
    return database_of(env, job) == 0;
}

/* Replaces the job's entry. Returns false if the job had none and there is no room for one. */
static bool hold(struct job_shares *shares, struct share wanted)
{
    int64_t now = mono_now();
    size_t n_own = 0, n_all = 0;
    bool had = false, fits;

    pthread_mutex_lock(&shares->mu);
    for (size_t i = shares->held.n; i-- > 0;) {
        const struct share *x = &shares->held.items[i];

        had |= x->job == wanted.job;
        if (x->job == wanted.job || x->until_mono < now) {
            ARRAY_REMOVE(&shares->held, i);
        } else if (x->step == wanted.step) {
            n_own += x->database == wanted.database;
            n_all++;
        }
    }
    fits = had || n_own < (n_all < SHARED_TASKS ? JOB_SHARE_TASKS : 1);
    if (fits)
        *ARRAY_PUSH(&shares->held) = wanted;
    pthread_mutex_unlock(&shares->mu);
    return fits;
}

static enum status put_off(struct job_slice *s, struct err *err)
{
    int64_t ms = (s->now - s->job.created) / NS_PER_MS / DELAY_PART;

    ms = ms < DELAY_MIN_MS ? DELAY_MIN_MS : ms > DELAY_MAX_MS ? DELAY_MAX_MS : ms;
    s->job.not_before = s->now + ms * NS_PER_MS;
    s->job.waits_for = "other jobs of its database";
    return job_save_alone(s, err);
}

enum status job_share_step(struct ddl_env *env,
                           enum status (*step)(void *env, struct job_slice *s, struct err *err),
                           struct job_slice *s, struct err *err)
{
    struct share share = {s->job.id, database_of(env, &s->job), step, INT64_MAX};
    enum status st;

    if (job_piece_span(s) != NULL) /* the job's own task holds the share */
        return step(env, s, err);
    if (!hold(env->shares, share))
        return put_off(s, err);
    st = step(env, s, err);
    share.until_mono = job_ended(&s->job) ? 0 : mono_now() + KEEP_MS * (int64_t)NS_PER_MS;
    (void)hold(env->shares, share); /* an entry is only replaced */
    return st;
}
