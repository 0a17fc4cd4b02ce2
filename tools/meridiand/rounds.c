#include "tools/meridiand/rounds.h"

#include <string.h>

#include "base/clock.h"
#include "base/cond.h"

static bool pause_for(struct rounds *r, int64_t ns)
{
    struct timespec until = cond_deadline(ns);
    bool go;

    pthread_mutex_lock(&r->mu);
    while (!r->stop && pthread_cond_timedwait(&r->wake, &r->mu, &until) == 0)
        continue;
    go = !r->stop;
    pthread_mutex_unlock(&r->mu);
    return go;
}

static void *run(void *arg)
{
    struct rounds *r = arg;

    (void)pthread_setname_np(pthread_self(), r->name);
    while (pause_for(r, r->fn(r->arg)))
        continue;
    return NULL;
}

enum status rounds_start(struct rounds *r, const char *name, int64_t (*fn)(void *arg), void *arg,
                         struct err *err)
{
    int rc;

    *r = (struct rounds){.name = name, .fn = fn, .arg = arg};
    pthread_mutex_init(&r->mu, NULL);
    cond_init_monotonic(&r->wake);
    rc = pthread_create(&r->thread, NULL, run, r);
    r->running = rc == 0;
    if (rc != 0)
        return err_set(err, ST_REJECT, SQLSTATE_INTERNAL_ERROR, "cannot start the thread %s: %s",
                       name, strerror(rc));
    return ST_OK;
}

void rounds_stop(struct rounds *r)
{
    if (!r->running)
        return;
    pthread_mutex_lock(&r->mu);
    r->stop = true;
    pthread_cond_signal(&r->wake);
    pthread_mutex_unlock(&r->mu);
    pthread_join(r->thread, NULL);
    pthread_cond_destroy(&r->wake);
    pthread_mutex_destroy(&r->mu);
    r->running = false;
}
