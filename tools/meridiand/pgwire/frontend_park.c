/*
 * Parked connections (F15). A connection that stays idle outside a transaction gives up its thread
 * and its buffers. One thread waits for all of them, and starts a new thread for a connection whose
 * socket becomes readable. Whoever ends a session shuts its socket down, which has the same effect.
 */
#include <errno.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/meridiand/pgwire/frontend_int.h"

enum { EVENTS_MAX = 64, THREAD_RETRY_MS = 100 };

static void resume(struct frontend *f, struct conn *c)
{
    int rc;

    pthread_mutex_lock(&f->mu); /* park_conn() has returned */
    rc = epoll_ctl(f->parking.epoll_fd, EPOLL_CTL_DEL, c->w.fd, NULL);
    metric_add(f->parking.m_parked, -1);
    pthread_mutex_unlock(&f->mu);
    ASSERT(rc == 0);
    while (!frontend_spawn(c->f, conn_resume, c))
        mono_sleep_until(mono_now() + THREAD_RETRY_MS * (int64_t)NS_PER_MS);
}

static void *wait_for_clients(void *arg)
{
    struct frontend *f = arg;
    struct epoll_event events[EVENTS_MAX];

    (void)pthread_setname_np(pthread_self(), "pg-parked");
    for (;;) {
        int n = epoll_wait(f->parking.epoll_fd, events, EVENTS_MAX, -1);

        ASSERT(n >= 0 || errno == EINTR);
        for (int i = 0; i < n; i++) {
            if (events[i].data.ptr == NULL)
                return NULL;
            resume(f, events[i].data.ptr);
        }
    }
}

enum status park_start(struct frontend *f, struct err *err)
{
    struct parking *p = &f->parking;
    struct epoll_event stop = {.events = EPOLLIN};
    int rc;

    p->m_parked = metrics_gauge(f->opts.metrics, "meridian_pg_sessions_parked",
                                "Open client sessions that are idle and have no thread.");
    if ((p->epoll_fd = epoll_create1(EPOLL_CLOEXEC)) < 0 ||
        (p->stop_fd = eventfd(0, EFD_CLOEXEC)) < 0 ||
        epoll_ctl(p->epoll_fd, EPOLL_CTL_ADD, p->stop_fd, &stop) != 0)
        rc = errno;
    else
        rc = pthread_create(&p->thread, NULL, wait_for_clients, f);
    p->is_running = rc == 0;
    if (rc != 0)
        return err_set(err, ST_FATAL, SQLSTATE_INTERNAL_ERROR,
                       "cannot start the thread that waits for idle clients: %s", strerror(rc));
    return ST_OK;
}

void park_stop(struct frontend *f)
{
    struct parking *p = &f->parking;

    if (p->is_running) {
        int rc = eventfd_write(p->stop_fd, 1);

        ASSERT(rc == 0);
        pthread_join(p->thread, NULL);
    }
    if (p->stop_fd >= 0)
        (void)close(p->stop_fd);
    if (p->epoll_fd >= 0)
        (void)close(p->epoll_fd);
}

bool park_conn(struct conn *c)
{
    struct frontend *f = c->f;
    struct epoll_event readable = {.events = EPOLLIN, .data.ptr = c};
    bool is_parked;

    pthread_mutex_lock(&f->mu);
    is_parked = epoll_ctl(f->parking.epoll_fd, EPOLL_CTL_ADD, c->w.fd, &readable) == 0;
    if (is_parked) {
        metric_add(f->parking.m_parked, 1);
        tls_leave_thread();
    }
    pthread_mutex_unlock(&f->mu);
    return is_parked;
}
