#include "base/log.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/audit_file.h"
#include "base/check.h"
#include "base/log_fields.h"
#include "base/log_json.h"
#include "base/log_level.h"
#include "base/log_tap.h"

enum { HEAD_MAX = 192 };

struct logger {
    int fd; /* borrowed */
    _Atomic int level;
    char node[32];
    bool is_json;
    struct audit_file *audit; /* borrowed; may be NULL */
    struct log_tap tap;       /* guarded by mu */
    pthread_mutex_t mu;       /* held while a line is written; only the tap takes a lock under it */
};

struct logger *log_new(int fd, enum log_level level, const char *node)
{
    struct logger *log = xcalloc(1, sizeof *log);

    pthread_mutex_init(&log->mu, NULL);
    log->fd = fd;
    log->level = (int)level;
    if (node != NULL)
        (void)snprintf(log->node, sizeof log->node, "%s", node); /* a long name is cut */
    return log;
}

void log_set_level(struct logger *log, enum log_level level)
{
    log->level = (int)level;
}

void log_use_json(struct logger *log)
{
    log->is_json = true;
}

void log_set_audit_file(struct logger *log, struct audit_file *f)
{
    log->audit = f;
}

struct audit_file *log_audit_file(const struct logger *log)
{
    return log != NULL ? log->audit : NULL;
}

void log_free(struct logger *log)
{
    if (log != NULL)
        pthread_mutex_destroy(&log->mu);
    free(log);
}

static const char *level_name(enum log_level level)
{
    switch (level) {
    case LOG_ERROR:
        return "error";
    case LOG_WARN:
        return "warn";
    case LOG_INFO:
        return "info";
    case LOG_DEBUG:
        return "debug";
    }
    return "invalid";
}

void log_format_time(char out[static LOG_TIME_MAX])
{
    struct timespec ts;
    struct tm tm;

    clock_gettime(CLOCK_REALTIME, &ts);
    gmtime_r(&ts.tv_sec, &tm);
    (void)snprintf(out, LOG_TIME_MAX, "%04d-%02d-%02dT%02d:%02d:%02d.%06ldZ", tm.tm_year + 1900,
                   tm.tm_mon + 1, tm.tm_mday, tm.tm_hour, tm.tm_min, tm.tm_sec, ts.tv_nsec / 1000);
}

/* A pipe keeps only short writes whole, hence the mutex. */
static void write_all(struct logger *log, struct bytes line)
{
    pthread_mutex_lock(&log->mu);
    while (line.len > 0) {
        ssize_t n = write(log->fd, line.ptr, line.len);

        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            break; /* a log that cannot be written has nowhere to say so */
        line = bytes_of(line.ptr + n, line.len - (size_t)n);
    }
    pthread_mutex_unlock(&log->mu);
}

MRD_PRINTF(5, 0)
static void write_line(struct logger *log, enum log_level level, const char *event,
                       size_t fields_max, const char *fmt, va_list ap)
{
    char time[LOG_TIME_MAX], head[HEAD_MAX];
    struct buf line = {0};

    log_format_time(time);
    (void)snprintf(head, sizeof head, "%s %s %s%s%s ", time, level_name(level), log->node,
                   log->node[0] != '\0' ? " " : "", event); /* it fits */
    buf_put(&line, head, strlen(head));
    log_put_fields(&line, fields_max, fmt, ap);
    if (log->is_json) {
        struct buf text = line;
        struct bytes fields = bytes_of(text.ptr + strlen(head), text.len - strlen(head));

        line = (struct buf){0};
        log_put_json(&line, &(struct log_line){time, level_name(level), log->node, event, fields});
        buf_fini(&text);
    }
    buf_put_u8(&line, '\n');
    write_all(log, buf_bytes(&line));
    buf_fini(&line);
}

void log_set_tap(struct logger *log, struct log_tap tap)
{
    pthread_mutex_lock(&log->mu);
    log->tap = tap;
    pthread_mutex_unlock(&log->mu);
}

MRD_PRINTF(4, 0)
static void feed_tap(struct logger *log, enum log_level level, const char *event, const char *fmt,
                     va_list ap)
{
    struct buf fields = {0};

    log_put_fields(&fields, LOG_FIELDS_MAX, fmt, ap);
    pthread_mutex_lock(&log->mu);
    if (log->tap.fn != NULL)
        log->tap.fn(log->tap.arg, level, event, buf_bytes(&fields));
    pthread_mutex_unlock(&log->mu);
    buf_fini(&fields);
}

void log_event(struct logger *log, enum log_level level, const char *event, const char *fmt, ...)
{
    va_list ap;

    if (log != NULL && level <= LOG_INFO) {
        va_start(ap, fmt);
        feed_tap(log, level, event, fmt, ap);
        va_end(ap);
    }
    if (log == NULL || log->fd < 0 ||
        (int)level > atomic_load_explicit(&log->level, memory_order_relaxed))
        return;
    va_start(ap, fmt);
    write_line(log, level, event, LOG_FIELDS_MAX, fmt, ap);
    va_end(ap);
}

void log_audit(struct logger *log, enum log_level level, const char *event, const char *fmt, ...)
{
    va_list ap;

    if (log == NULL || log->fd < 0)
        return;
    va_start(ap, fmt);
    write_line(log, level, event, SIZE_MAX, fmt, ap);
    va_end(ap);
}

void log_err(struct logger *log, enum log_level level, const char *event, const struct err *err)
{
    const char *file = err->file == NULL ? "?" : err->file;
    const char *base = strrchr(file, '/');
    struct buf fields = {0};

    log_add_fields(&fields, "status=%s sqlstate=%s at=%s:%d what=\"%s\"", status_name(err->st),
                   err->sqlstate, base == NULL ? file : base + 1, err->line, err->msg);
    if (err->detail[0] != '\0')
        log_add_fields(&fields, " detail=\"%s\"", err->detail);
    if (err->hint[0] != '\0')
        log_add_fields(&fields, " hint=\"%s\"", err->hint);
    log_event(log, level, event, "%.*s", (int)fields.len, (const char *)fields.ptr);
    buf_fini(&fields);
}
