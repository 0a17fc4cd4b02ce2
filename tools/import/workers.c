#include "tools/import/workers.h"

#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/import/error.h"

enum { TERMINAL_INTERVAL_S = 1, LOG_INTERVAL_S = 5 };

struct worker {
    struct workers *all;
    struct mrd_conn *conn;
    pthread_t thread;
    bool failed_first;
    struct err err;
};

struct progress {
    bool on_terminal, shown;
    int64_t start_ns, start_rows; /* when the last check found no new row yet */
    int64_t due_ns;
};

static void *run_worker(void *arg)
{
    struct worker *w = arg;

    if (w->all->work(w->conn, w->all->arg, &w->err) != ST_OK)
        w->failed_first = !atomic_exchange(&w->all->stop, true);
    return NULL;
}

static void show_progress(const struct workers *w, struct progress *p)
{
    int64_t done = w->n_rows_done, now_ns = mono_now();
    int64_t total = w->n_rows_expected > done ? w->n_rows_expected : done;
    double rate = (double)(done - p->start_rows) * NS_PER_S / (double)(now_ns - p->start_ns);
    struct buf line = {0};

    if (done == p->start_rows)
        p->start_ns = now_ns;
    if (now_ns < p->due_ns)
        return;
    p->due_ns =
        now_ns + (int64_t)(p->on_terminal ? TERMINAL_INTERVAL_S : LOG_INTERVAL_S) * NS_PER_S;
    buf_printf(&line, "%s: %" PRId64 " of %" PRId64 " rows (%" PRId64 "%%)", w->activity, done,
               total, total > 0 ? done * 100 / total : 0);
    if (rate > 0) {
        int64_t left_s = (int64_t)((double)(total - done) / rate + 0.5);

        buf_printf(&line, ", %.0f rows/s, %" PRId64 ":%02d:%02d left", rate, left_s / 3600,
                   (int)(left_s / 60 % 60), (int)(left_s % 60));
    }
    (void)fprintf(stderr, p->on_terminal ? "\r%.*s\033[K" : "%.*s\n", (int)line.len, line.ptr);
    p->shown = true;
    buf_fini(&line);
}

static void await_workers(const struct workers *w, struct worker *workers, size_t n)
{
    struct progress p = {.on_terminal = isatty(STDERR_FILENO),
                         .start_ns = mono_now(),
                         .start_rows = w->n_rows_done,
                         .due_ns = mono_now() + NS_PER_S};

    for (size_t i = 0; i < n;) {
        struct timespec until;

        (void)clock_gettime(CLOCK_REALTIME, &until);
        until.tv_sec++;
        if (pthread_timedjoin_np(workers[i].thread, NULL, &until) == ETIMEDOUT)
            show_progress(w, &p);
        else
            i++;
    }
    if (p.shown && p.on_terminal)
        (void)fputs("\r\033[K", stderr);
}

enum status workers_run(struct workers *w, const struct import_options *options, struct err *err)
{
    size_t n = (size_t)options->jobs, n_started = 0;
    struct worker *workers = xcalloc(n, sizeof *workers);
    enum status st = ST_OK;

    for (size_t i = 0; i < n; i++) {
        workers[i].all = w;
        TRY(destination_connect(options->to, &workers[i].conn, err));
    }
    while (n_started < n && st == ST_OK) {
        int code =
            pthread_create(&workers[n_started].thread, NULL, run_worker, &workers[n_started]);

        if (code == 0) {
            n_started++;
        } else {
            w->stop = true;
            st = import_error(err, "could not start a thread: %s", strerror(code));
        }
    }
    await_workers(w, workers, n_started);
out:
    for (size_t i = 0; i < n; i++) {
        if (workers[i].failed_first) {
            *err = workers[i].err;
            st = ST_REJECT;
        }
        mrd_close(workers[i].conn);
    }
    free(workers);
    return st;
}
