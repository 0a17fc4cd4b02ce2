#include "tools/meridiand/commit_file.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "storage/waker.h"

#define WRITE_EVERY_NS (100 * (int64_t)NS_PER_MS)

enum { WATCH_MAX = 64 };

struct commit_file {
    int fd;
    struct logger *log;
    struct proof_taker taker;
    pthread_t thread;
    struct waker waker;
    atomic_bool stop;
    char watch[WATCH_MAX];
    pthread_mutex_t mu; /* nothing is called under it; guards what follows */
    struct buf lines;
    uint64_t n_lines, n_dropped;
};

/* -------- whoever commits -------- */

static int64_t read_watch(void *arg)
{
    (void)arg;
    return mono_now();
}

static void take(void *arg, const struct commit_proof *p)
{
    struct commit_file *f = arg;
    struct buf line = {0};

    proof_write(&line, p);
    pthread_mutex_lock(&f->mu);
    if (f->lines.len + line.len <= COMMIT_FILE_BYTES) {
        buf_put(&f->lines, line.ptr, line.len);
        f->n_lines++;
    } else {
        f->n_dropped++;
    }
    pthread_mutex_unlock(&f->mu);
    buf_fini(&line);
}

/* -------- its own thread -------- */

static bool append(int fd, struct bytes b)
{
    while (b.len > 0) {
        ssize_t n = write(fd, b.ptr, b.len);

        if (n < 0 && errno != EINTR)
            return false;
        if (n > 0)
            b = bytes_of(b.ptr + n, b.len - (size_t)n);
    }
    return true;
}

/* Where a line may have been cut the next begins as after a start. */
static void begin_anew(struct commit_file *f, uint64_t lost)
{
    struct buf head = {0};

    proof_write_head(&head, f->watch);
    pthread_mutex_lock(&f->mu);
    f->n_dropped += lost;
    buf_put(&head, f->lines.ptr, f->lines.len);
    buf_fini(&f->lines);
    f->lines = head;
    pthread_mutex_unlock(&f->mu);
}

static void write_lines(struct commit_file *f)
{
    struct buf lines;
    uint64_t n_lines, n_dropped;
    char text[40];

    pthread_mutex_lock(&f->mu);
    lines = f->lines;
    n_lines = f->n_lines;
    n_dropped = f->n_dropped;
    f->lines = (struct buf){0};
    f->n_lines = f->n_dropped = 0;
    pthread_mutex_unlock(&f->mu);
    if (n_dropped > 0)
        buf_put(
            &lines, text,
            (size_t)snprintf(text, sizeof text, "dropped %llu\n", (unsigned long long)n_dropped));
    if (!append(f->fd, buf_bytes(&lines))) {
        log_event(f->log, LOG_WARN, "commits.dropped", "lines=%llu error=\"%s\"",
                  (unsigned long long)(n_lines + n_dropped), strerror(errno));
        begin_anew(f, n_lines + n_dropped);
    }
    buf_fini(&lines);
}

static void *run(void *arg)
{
    struct commit_file *f = arg;

    (void)pthread_setname_np(pthread_self(), "mrd-commits");
    while (!atomic_load(&f->stop)) {
        write_lines(f);
        waker_wait(&f->waker, WRITE_EVERY_NS);
    }
    write_lines(f);
    return NULL;
}

/* -------- life -------- */

/* mono_now() is one clock for all processes between two starts of the machine. */
static enum status name_watch(char out[WATCH_MAX], struct err *err)
{
    static const char path[] = "/proc/sys/kernel/random/boot_id";
    FILE *from = fopen(path, "re");
    bool ok = from != NULL && fscanf(from, "%63s", out) == 1;

    if (from != NULL)
        (void)fclose(from); /* read only */
    return ok ? ST_OK : err_set(err, ST_REJECT, SQLSTATE_IO_ERROR, "cannot read \"%s\"", path);
}

enum status commit_file_open(const char *path, struct logger *log, struct commit_file **out,
                             struct err *err)
{
    struct commit_file *f = xcalloc(1, sizeof *f);
    enum status st;
    int rc;

    f->log = log;
    f->taker = (struct proof_taker){read_watch, take, f};
    pthread_mutex_init(&f->mu, NULL);
    f->fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    st = f->fd >= 0 ? ST_OK
                    : err_set(err, ST_REJECT, SQLSTATE_IO_ERROR, "cannot write to \"%s\": %s", path,
                              strerror(errno));
    if (st != ST_OK)
        goto out;
    TRY(name_watch(f->watch, err));
    proof_write_head(&f->lines, f->watch);
    rc = pthread_create(&f->thread, NULL, run, f);
    if (rc != 0)
        st = err_set(err, ST_REJECT, SQLSTATE_INTERNAL_ERROR,
                     "cannot start the thread that records commits: %s", strerror(rc));
out:
    if (st == ST_OK) {
        *out = f;
        return ST_OK;
    }
    if (f->fd >= 0)
        (void)close(f->fd); /* nothing was written */
    buf_fini(&f->lines);
    pthread_mutex_destroy(&f->mu);
    free(f);
    return st;
}

const struct proof_taker *commit_file_taker(const struct commit_file *f)
{
    return f == NULL ? NULL : &f->taker;
}

void commit_file_close(struct commit_file *f)
{
    if (f == NULL)
        return;
    atomic_store(&f->stop, true);
    waker_call(&f->waker);
    pthread_join(f->thread, NULL);
    (void)close(f->fd); /* a record that is lost here is one of the last, as after a kill */
    buf_fini(&f->lines);
    pthread_mutex_destroy(&f->mu);
    free(f);
}
