#include "tools/meridiand/cert_watch.h"

#include <pthread.h>
#include <stdlib.h>
#include <time.h>

#include "base/check.h"
#include "base/tls.h"

enum { FILES_MAX = 4, DAY_S = 24 * 3600 };

struct watched_file {
    const char *flag;
    char *path; /* owned */
    struct tls_validity valid;
    enum cert_state logged;
    int64_t logged_s;
};

struct cert_watch {
    struct logger *log;
    struct metric *seconds_left; /* NULL if there are no files */
    pthread_mutex_t mu;          /* guards the files; only the logger's lock is taken under it */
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
    struct watched_file f = {.flag = flag};

    ASSERT(w->n_files < FILES_MAX);
    if (path != NULL && tls_file_validity(path, kind, &f.valid)) {
        f.path = xstrdup(path);
        w->files[w->n_files++] = f;
    }
}

static void forget_files(struct cert_watch *w)
{
    while (w->n_files > 0)
        free(w->files[--w->n_files].path);
}

void cert_watch_reload(struct cert_watch *w, const struct options *o)
{
    pthread_mutex_lock(&w->mu);
    forget_files(w);
    watch(w, "rpc-cert", o->rpc_cert, TLS_FILE_CHAIN);
    watch(w, "rpc-ca", o->rpc_ca, TLS_FILE_CAS);
    watch(w, "tls-cert", o->tls_cert, TLS_FILE_CHAIN);
    watch(w, "tls-ca", o->tls_ca, TLS_FILE_CAS);
    pthread_mutex_unlock(&w->mu);
    cert_watch_round(w);
}

struct cert_watch *cert_watch_new(const struct options *o, struct logger *log,
                                  struct metrics *metrics)
{
    struct cert_watch *w = xcalloc(1, sizeof *w);

    w->log = log;
    pthread_mutex_init(&w->mu, NULL);
    if (o->rpc_cert != NULL || o->tls_cert != NULL)
        w->seconds_left = metrics_gauge(metrics, "meridian_certificate_expiry_seconds",
                                        "Time until the first certificate of this node expires.");
    cert_watch_reload(w, o);
    return w;
}

void cert_watch_free(struct cert_watch *w)
{
    if (w == NULL)
        return;
    forget_files(w);
    pthread_mutex_destroy(&w->mu);
    free(w);
}

void cert_watch_round(struct cert_watch *w)
{
    int64_t now_s = time(NULL), first_expiry_s = INT64_MAX;

    pthread_mutex_lock(&w->mu);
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
                      "file=\"%s\" message=\"%s\" hint=\"Replace it and send SIGHUP.\"", f->path,
                      problem.text);
    }
    if (w->seconds_left != NULL)
        metric_set(w->seconds_left, first_expiry_s - now_s);
    pthread_mutex_unlock(&w->mu);
}

struct cert_problem cert_watch_worst(struct cert_watch *w)
{
    struct cert_problem worst = {.state = CERT_VALID};
    int64_t now_s = time(NULL);

    pthread_mutex_lock(&w->mu);
    for (size_t i = 0; i < w->n_files; i++) {
        struct cert_problem problem = judge(&w->files[i], now_s);

        if (problem.state > worst.state)
            worst = problem;
    }
    pthread_mutex_unlock(&w->mu);
    return worst;
}
