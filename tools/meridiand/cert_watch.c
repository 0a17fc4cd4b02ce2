#include "tools/meridiand/cert_watch.h"

#include <stdlib.h>
#include <time.h>

#include "base/check.h"
#include "base/tls.h"

enum { FILES_MAX = 4, DAY_S = 24 * 3600 };

struct watched_file {
    const char *flag, *path;
    struct tls_validity valid;
    enum cert_state logged; /* owner of these two: the caller of cert_watch_round */
    int64_t logged_s;
};

struct cert_watch {
    struct logger *log;
    struct metric *seconds_left; /* NULL if there are no files */
    struct watched_file files[FILES_MAX];
    size_t n_files;
};

/* Uses the system's wall clock, because OpenSSL judges certificates by it. */
static struct cert_problem judge(const struct watched_file *f, int64_t now_s)
{
    int64_t left_s = f->valid.until_s - now_s;
    bool early = now_s < f->valid.from_s;
    time_t when = early ? f->valid.from_s : f->valid.until_s;
    struct cert_problem problem = {.state = early || left_s < 0 ? CERT_INVALID : CERT_EXPIRING};
    struct tm parts = {0};
    char date[32] = "";

    if (!early && (left_s > (int64_t)CERT_WARNING_DAYS * DAY_S ||
                   left_s > (f->valid.until_s - f->valid.from_s) / 3))
        return (struct cert_problem){.state = CERT_VALID};
    if (gmtime_r(&when, &parts) != NULL)
        (void)strftime(date, sizeof date, "%Y-%m-%d %H:%M:%S UTC", &parts); /* it fits */
    (void)snprintf(problem.text, sizeof problem.text, "the certificate of --%s %s %s", f->flag,
                   early        ? "is not valid before"
                   : left_s < 0 ? "expired on"
                                : "expires on",
                   date);
    return problem;
}

static void watch(struct cert_watch *w, const char *flag, const char *path, enum tls_file kind)
{
    struct watched_file f = {.flag = flag, .path = path};

    ASSERT(w->n_files < FILES_MAX);
    if (path != NULL && tls_file_validity(path, kind, &f.valid))
        w->files[w->n_files++] = f;
}

struct cert_watch *cert_watch_new(const struct options *o, struct logger *log,
                                  struct metrics *metrics)
{
    struct cert_watch *w = xcalloc(1, sizeof *w);

    w->log = log;
    watch(w, "rpc-cert", o->rpc_cert, TLS_FILE_CHAIN);
    watch(w, "rpc-ca", o->rpc_ca, TLS_FILE_CAS);
    watch(w, "tls-cert", o->tls_cert, TLS_FILE_CHAIN);
    watch(w, "tls-ca", o->tls_ca, TLS_FILE_CAS);
    if (w->n_files > 0)
        w->seconds_left = metrics_gauge(metrics, "meridian_certificate_expiry_seconds",
                                        "Time until the first certificate of this node expires.");
    cert_watch_round(w);
    return w;
}

void cert_watch_free(struct cert_watch *w)
{
    free(w);
}

void cert_watch_round(struct cert_watch *w)
{
    int64_t now_s = time(NULL), first_expiry_s = INT64_MAX;

    for (size_t i = 0; i < w->n_files; i++) {
        struct watched_file *f = &w->files[i];
        struct cert_problem problem = judge(f, now_s);
        bool invalid = problem.state == CERT_INVALID;

        if (f->valid.until_s < first_expiry_s)
            first_expiry_s = f->valid.until_s;
        if (problem.state == f->logged && now_s - f->logged_s < DAY_S)
            continue;
        f->logged = problem.state;
        f->logged_s = now_s;
        if (problem.state != CERT_VALID)
            log_event(w->log, invalid ? LOG_ERROR : LOG_WARN,
                      invalid ? "tls.certificate_invalid" : "tls.certificate_expiring",
                      "file=\"%s\" message=\"%s\" hint=\"Replace it and restart the node.\"",
                      f->path, problem.text);
    }
    if (w->seconds_left != NULL)
        metric_set(w->seconds_left, first_expiry_s - now_s);
}

struct cert_problem cert_watch_worst(const struct cert_watch *w)
{
    struct cert_problem worst = {.state = CERT_VALID};
    int64_t now_s = time(NULL);

    for (size_t i = 0; i < w->n_files; i++) {
        struct cert_problem problem = judge(&w->files[i], now_s);

        if (problem.state > worst.state)
            worst = problem;
    }
    return worst;
}
