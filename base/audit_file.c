#include "base/audit_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/log_json.h"
#include "base/metrics.h"
#include "base/text.h"

struct audit_file {
    char *path;
    uint32_t node;
    int64_t run; /* when it was opened, in milliseconds since the epoch */
    struct logger *log;

    pthread_mutex_t mu; /* guards what follows */
    int fd;
    int64_t n_records, n_lost;
    bool is_torn;    /* the file ends in the middle of a line */
    bool is_failing; /* the last record was lost */
    bool is_stale;   /* the last attempt to reopen the file has failed */
};

/* A crash or a full disk may have cut the last line. */
static bool ends_within_line(const char *path)
{
    struct stat info;
    char last = '\n';
    int fd;

    if (stat(path, &info) != 0 || !S_ISREG(info.st_mode) || info.st_size == 0)
        return false;
    fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    if (pread(fd, &last, 1, info.st_size - 1) != 1)
        last = '\n';
    (void)close(fd); /* it was only read */
    return last != '\n';
}

/* O_NONBLOCK keeps a pipe whose reader hangs from stopping every login. */
static enum status open_path(const char *path, int *out_fd, struct err *err)
{
    int fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NONBLOCK | O_NOCTTY, 0640);

    if (fd < 0)
        return err_set(err, ST_REJECT, SQLSTATE_IO_ERROR, "could not open audit file \"%s\": %s",
                       path, strerror(errno));
    *out_fd = fd;
    return ST_OK;
}

static void write_own_event(struct audit_file *f, const char *event)
{
    (void)audit_file_write(f, &(struct audit_record){.event = event}); /* nothing refers to it */
}

enum status audit_file_open(const char *path, uint32_t node, struct logger *log,
                            struct audit_file **out, struct err *err)
{
    struct audit_file *f;
    struct timespec now;
    int fd = -1;
    enum status st = open_path(path, &fd, err);

    if (st != ST_OK)
        return st;
    f = xcalloc(1, sizeof *f);
    f->path = xstrdup(path);
    f->node = node;
    (void)clock_gettime(CLOCK_REALTIME, &now); /* cannot fail for this clock */
    f->run = now.tv_sec * INT64_C(1000) + now.tv_nsec / NS_PER_MS;
    f->log = log;
    f->fd = fd;
    f->is_torn = ends_within_line(path);
    pthread_mutex_init(&f->mu, NULL);
    write_own_event(f, "audit.start");
    *out = f;
    return ST_OK;
}

void audit_file_reopen(struct audit_file *f)
{
    struct err err;
    int fd = -1;

    if (f == NULL)
        return;
    if (open_path(f->path, &fd, &err) != ST_OK)
        log_err(f->log, LOG_ERROR, "audit.reopen_failed", &err);
    pthread_mutex_lock(&f->mu);
    f->is_stale = fd < 0;
    if (fd >= 0) {
        (void)close(f->fd); /* every write has been checked */
        f->fd = fd;
        f->is_torn = ends_within_line(f->path);
    }
    pthread_mutex_unlock(&f->mu);
    if (fd >= 0)
        write_own_event(f, "audit.reopen");
}

void audit_file_close(struct audit_file *f)
{
    if (f == NULL)
        return;
    write_own_event(f, "audit.stop");
    (void)close(f->fd); /* every write has been checked */
    pthread_mutex_destroy(&f->mu);
    free(f->path);
    free(f);
}

/* Returns 0, or the error number. */
static int write_line_locked(struct audit_file *f, struct bytes line)
{
    while (line.len > 0) {
        ssize_t n = write(f->fd, line.ptr, line.len);

        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            return n < 0 ? errno : EIO;
        f->is_torn = line.ptr[n - 1] != '\n';
        line = bytes_of(line.ptr + n, line.len - (size_t)n);
    }
    return 0;
}

static void format_line_locked(const struct audit_file *f, const struct audit_record *r,
                               struct buf *out)
{
    char time[LOG_TIME_MAX];

    log_format_time(time);
    buf_printf(out,
               "%s{\"time\":\"%s\",\"node\":%" PRIu32 ",\"run\":%" PRId64 ",\"seq\":%" PRId64
               ",\"event\":\"%s\"",
               f->is_torn ? "\n" : "", time, f->node, f->run, f->n_records, r->event);
    if (r->fields.len > 0)
        buf_put(out, r->fields.ptr, r->fields.len);
    buf_put_str(out, "}\n");
}

int64_t audit_file_write(struct audit_file *f, struct audit_record *r_take)
{
    struct buf line = {0};
    int64_t seq, n_lost;
    bool was_failing;
    int error;

    pthread_mutex_lock(&f->mu);
    seq = ++f->n_records;
    format_line_locked(f, r_take, &line);
    error = write_line_locked(f, buf_bytes(&line));
    was_failing = f->is_failing;
    f->is_failing = error != 0;
    n_lost = f->n_lost += f->is_failing;
    pthread_mutex_unlock(&f->mu);

    if (error != 0 && !was_failing)
        log_event(f->log, LOG_ERROR, "audit.write_failed", "seq=%" PRId64 " error=\"%s\"", seq,
                  strerror(error));
    if (error == 0 && was_failing)
        log_event(f->log, LOG_WARN, "audit.resumed", "seq=%" PRId64 " lost=%" PRId64, seq, n_lost);
    buf_fini(&line);
    buf_fini(&r_take->fields);
    return seq;
}

void audit_file_publish(struct audit_file *f, struct metrics *m)
{
    int64_t n_records = 0, n_lost = 0;
    bool is_failing = false;

    if (f != NULL) {
        pthread_mutex_lock(&f->mu);
        n_records = f->n_records;
        n_lost = f->n_lost;
        is_failing = f->is_failing || f->is_stale;
        pthread_mutex_unlock(&f->mu);
    }
    metric_set(metrics_counter(m, "meridian_audit_records_total",
                               "Records of the audit stream, including lost ones."),
               n_records);
    metric_set(metrics_counter(m, "meridian_audit_records_lost_total",
                               "Records that could not be written to the audit file."),
               n_lost);
    metric_set(metrics_gauge(m, "meridian_audit_failing",
                             "1 if the last write to the audit file or its reopening has failed."),
               is_failing);
}
