#include "sql/limits.h"

#include <pthread.h>

#include "base/admission.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/memory_guard.h"
#include "sql/limits_work.h"

_Thread_local uint64_t limit_work_since_look;

enum status limit_memory(const struct arena *mem, struct err *err)
{
    return arena_over_budget(mem) ? arena_refuse(mem, 0, err) : ST_OK;
}

enum status limit_binding(const struct arena *mem, struct err *err)
{
    static const size_t unbudgeted_max = (size_t)512 << 20;

    if (mem->budget == 0 && mem->used > unbudgeted_max && mem->used > memory_statement_limit())
        return arena_refuse_budget(memory_statement_limit(), err);
    return limit_memory(mem, err);
}

enum status limit_room(const struct arena *mem, size_t bytes, struct err *err)
{
    return arena_has_room(mem, bytes) ? ST_OK : arena_refuse(mem, bytes, err);
}

/* The lowest address that is fine. */
static uintptr_t find_half_of_stack(void)
{
    pthread_attr_t attr;
    void *low;
    size_t size;
    int rc = pthread_getattr_np(pthread_self(), &attr);

    ASSERT(rc == 0);
    pthread_attr_getstack(&attr, &low, &size);
    pthread_attr_destroy(&attr);
    return (uintptr_t)low + size / 2;
}

enum status limit_stack(struct err *err)
{
    static _Thread_local uintptr_t half;

    if (half == 0)
        half = find_half_of_stack();
    if ((uintptr_t)__builtin_frame_address(0) > half)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_STATEMENT_TOO_COMPLEX, "stack depth limit exceeded");
    return err == NULL ? ST_REJECT
                       : err_hint(err, "Views, WITH queries and domains are nested too deeply.");
}

enum status limit_length(const struct func_env *env, uint64_t bytes, struct err *err)
{
    size_t max = env->result_max != 0 ? env->result_max : LIMIT_VALUE_BYTES;

    if (bytes > max)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "result of %llu bytes is larger than the limit of %zu",
                       (unsigned long long)bytes, max);
    return ST_OK;
}

enum status limit_value(const struct func_env *env, const struct arena *mem, uint64_t bytes,
                        struct err *err)
{
    enum status st = limit_length(env, bytes, err);

    return st == ST_OK ? limit_room(mem, (size_t)bytes, err) : st;
}

enum status limit_time(const struct func_env *env, struct err *err)
{
    if (env->cancel != NULL && __atomic_load_n(env->cancel, __ATOMIC_RELAXED))
        return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED,
                       "canceling statement due to user request");
    if (env->deadline_mono_ns != 0 && mono_now() > env->deadline_mono_ns)
        return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED,
                       "canceling statement due to statement timeout");
    return ST_OK;
}

enum status limit_progress(const struct func_env *env, struct err *err)
{
    admission_check();
    return limit_time(env, err);
}

enum status limit_count(const struct func_env *env, uint64_t work, struct err *err)
{
    enum status st;

    limit_note_work(work);
    if (!limit_look_is_due())
        return ST_OK;
    st = limit_progress(env, err);
    if (st == ST_OK) /* else the next call says so again: not every caller can pass an error on */
        limit_work_since_look = 0;
    return st;
}

void limit_count_guarded(const struct func_env *env, uint64_t work)
{
    struct memory_guard *guard = memory_guard_active();
    struct err why;

    if (env == NULL || guard == NULL)
        limit_note_work(work);
    else if (limit_count(env, work, &why) != ST_OK)
        memory_guard_abandon(guard, &why);
}
