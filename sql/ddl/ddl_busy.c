#include "sql/ddl/ddl_busy.h"

#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "sql/catalog/table_job.h"
#include "sql/ddl/ddl_int.h"
#include "txn/run.h"

void ddl_note_busy(const struct ddl_env *env, uint32_t table)
{
    if (env->busy_table != NULL)
        *env->busy_table = table;
}

bool ddl_is_busy(const struct ddl_env *env)
{
    return env->busy_table != NULL && *env->busy_table != 0;
}

struct job_search {
    uint32_t table;
    uint64_t found; /* 0: none */
    bool is_paused;
};

static enum status find_job(struct txn *t, void *arg, struct err *err)
{
    struct job_search *s = arg;
    struct arena mem;
    struct job *jobs;
    size_t n;
    enum status st;

    *s = (struct job_search){.table = s->table};
    arena_init(&mem, 0);
    TRY(jobs_list(t, TXN_LOCK_NONE, &mem, &jobs, &n, err));
    for (const struct job *job = jobs; job < jobs + n; job++) {
        if (job_ended(job) || table_job_table(job) != s->table ||
            (strcmp(job->kind, TABLE_JOB_BUILD) != 0 && strcmp(job->kind, TABLE_JOB_REWRITE) != 0))
            continue;
        s->found = job->id;
        s->is_paused |= job->state == JOB_PAUSED;
    }
out:
    arena_fini(&mem);
    return st;
}

static bool has_passed(int64_t deadline_mono_ns)
{
    return deadline_mono_ns != 0 && mono_now() >= deadline_mono_ns;
}

/* It makes no difference how the job ends. */
static enum status await_end(const struct ddl_env *env, uint64_t job, struct err *err)
{
    int64_t limit = env->lock_timeout_ns != 0 ? mono_now() + env->lock_timeout_ns : 0;
    struct ddl_env limited = *env;
    enum status st;

    if (limit != 0 && (env->deadline_mono_ns == 0 || limit < env->deadline_mono_ns))
        limited.deadline_mono_ns = limit;
    st = ddl_watch(&limited, job, err);
    if (st != ST_REJECT || strcmp(err->sqlstate, SQLSTATE_ADMIN_SHUTDOWN) == 0 ||
        has_passed(env->deadline_mono_ns) ||
        (env->cancel != NULL && __atomic_load_n(env->cancel, __ATOMIC_RELAXED)))
        return st;
    if (!has_passed(limit))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_LOCK_NOT_AVAILABLE,
                  "canceling statement due to lock timeout");
    return err_detail(err, "The statement waited for job %llu.", (unsigned long long)job);
}

enum status ddl_await_job(const struct ddl_env *env, int attempt, struct err *err)
{
    const struct txn_patience how = ddl_patience(env);
    struct job_search search = {.table = *env->busy_table};
    const struct txn_work work = {find_job, &search, .mode = TXN_READ_ONLY};
    struct err why;
    enum status st;

    *env->busy_table = 0;
    st = txn_run(env->space, work, &how, &why);
    /* A job may have ended since the first refusal. After a second one, the index has none. */
    if (st == ST_OK && (search.is_paused || (search.found == 0 && attempt > 0)))
        return ST_REJECT;
    if (st == ST_OK && search.found != 0)
        st = await_end(env, search.found, &why);
    if (err != NULL && st == ST_OK)
        err_clear(err);
    else if (err != NULL)
        *err = why;
    return st;
}
