#include "tools/meridiand/tracing/otlp_export.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/cond.h"
#include "base/secret_file.h"
#include "recovery/destination/http.h"
#include "tools/meridiand/tracing/otlp_encode.h"

enum {
    BATCH_BYTES = 64 * 1024, /* of encoded traces; a request is up to ten times as large */
    BATCH_DELAY_MS = 1000,   /* for which a trace waits for others */
    REQUEST_MS = 10000,
    RESPONSE_BYTES_MAX = 64 * 1024,
    PAUSE_MIN_MS = 250,
    PAUSE_MAX_MS = 8000,
    STOP_MS = 1000
};

static const char traces_path[] = "/v1/traces";

struct batch {
    struct batch *next;
    struct buf traces;
    int64_t n_traces;
};

struct otlp_export {
    struct otlp_options o;
    struct buf url;
    char *headers[1 + OTLP_HEADERS_MAX + 1]; /* owned; ends with NULL */
    size_t n_headers;
    struct http_client *client;
    struct metric *m_exported, *m_dropped, *m_queued;
    pthread_t thread;
    enum status last_result; /* the thread's: of the last request */
    bool cancel;             /* by __atomic: ends a request */

    pthread_mutex_t mu; /* a leaf; guards what follows */
    pthread_cond_t wake;
    struct batch *first, *last;
    size_t bytes; /* of the queue and of the batch that is being sent */
    bool is_stopping, has_stopped;
};

void otlp_export_add(void *exporter, struct bytes trace)
{
    struct otlp_export *x = exporter;

    pthread_mutex_lock(&x->mu);
    if (x->bytes + trace.len > OTLP_QUEUE_BYTES_MAX) {
        pthread_mutex_unlock(&x->mu);
        metric_add(x->m_dropped, 1);
        return;
    }
    if (x->first == NULL || x->last->traces.len + trace.len > BATCH_BYTES) {
        struct batch *b = xcalloc(1, sizeof *b);

        *(x->first == NULL ? &x->first : &x->last->next) = b;
        x->last = b;
        pthread_cond_broadcast(&x->wake);
    }
    buf_put(&x->last->traces, trace.ptr, trace.len);
    x->last->n_traces++;
    x->bytes += trace.len;
    metric_set(x->m_queued, (int64_t)x->bytes);
    pthread_mutex_unlock(&x->mu);
}

/* Returns the next batch once it is full or old enough; NULL when the exporter has stopped. */
static struct batch *take_batch(struct otlp_export *x)
{
    struct timespec until;
    struct batch *b;

    pthread_mutex_lock(&x->mu);
    while (x->first == NULL && !x->is_stopping)
        pthread_cond_wait(&x->wake, &x->mu);
    until = cond_deadline(BATCH_DELAY_MS * (int64_t)NS_PER_MS);
    while (x->first == x->last && !x->is_stopping &&
           pthread_cond_timedwait(&x->wake, &x->mu, &until) == 0)
        continue;
    b = x->first;
    if (b != NULL)
        x->first = b->next;
    pthread_mutex_unlock(&x->mu);
    return b;
}

static void end_batch(struct otlp_export *x, struct batch *b, struct metric *counter)
{
    pthread_mutex_lock(&x->mu);
    x->bytes -= b->traces.len;
    metric_set(x->m_queued, (int64_t)x->bytes);
    pthread_mutex_unlock(&x->mu);
    metric_add(counter, b->n_traces);
    buf_fini(&b->traces);
    free(b);
}

/* Returns false if the exporter is stopping. */
static bool pause_for(struct otlp_export *x, int64_t ms)
{
    struct timespec until = cond_deadline(ms * NS_PER_MS);
    bool goes_on;

    pthread_mutex_lock(&x->mu);
    while (!x->is_stopping && pthread_cond_timedwait(&x->wake, &x->mu, &until) == 0)
        continue;
    goes_on = !x->is_stopping;
    pthread_mutex_unlock(&x->mu);
    return goes_on;
}

/* Only changes are logged, such as that from an outage to a refusal, which loses traces. */
static void note_result(struct otlp_export *x, enum status st, const char *problem)
{
    if (st != x->last_result && st != ST_OK)
        log_event(x->o.log, LOG_WARN, "trace.export_failed", "message=\"%s\"", problem);
    else if (st != x->last_result)
        log_event(x->o.log, LOG_INFO, "trace.export_resumed", "dropped=%lld",
                  (long long)metric_get(x->m_dropped));
    x->last_result = st;
}

/* Returns ST_RETRY where the protocol allows another attempt, and ST_REJECT where it does not. */
static enum status result_of(enum http_outcome outcome, long status)
{
    if (outcome != HTTP_ANSWERED)
        return outcome == HTTP_INTERRUPTED ? ST_RETRY : ST_REJECT;
    if (status / 100 == 2)
        return ST_OK;
    return status == 429 || (status >= 502 && status <= 504) ? ST_RETRY : ST_REJECT;
}

static enum status post(struct otlp_export *x, struct bytes body)
{
    const struct http_request request = {.method = "POST",
                                         .url = (const char *)x->url.ptr,
                                         .body = body,
                                         .headers = (const char *const *)x->headers,
                                         .response_max = RESPONSE_BYTES_MAX,
                                         .ca_file = x->o.ca_file,
                                         .timeout_ns = REQUEST_MS * (int64_t)NS_PER_MS,
                                         .total_ms = REQUEST_MS,
                                         .cancel = &x->cancel};
    struct buf answer = {0};
    struct http_response response = {.body = &answer};
    enum http_outcome outcome = http_send(x->client, &request, &response);
    long status = response.status;
    enum status st = result_of(outcome, status);

    buf_fini(&answer);
    if (outcome == HTTP_ANSWERED)
        (void)snprintf(response.problem, sizeof response.problem,
                       "the receiver answered with HTTP status %ld", status); /* it fits */
    note_result(x, st, response.problem);
    return st;
}

static void encode_batch(const struct otlp_export *x, const struct batch *b, struct buf *out)
{
    struct trace_list traces = {0};
    struct arena mem;

    arena_init(&mem, 0);
    (void)trace_decode_all(buf_bytes(&b->traces), &mem, &traces); /* this node has encoded them */
    otlp_encode(&traces, x->o.cluster, out);
    ARRAY_FINI(&traces);
    arena_fini(&mem);
}

static bool send_batch(struct otlp_export *x, const struct batch *b)
{
    int64_t pause_ms = PAUSE_MIN_MS;
    struct buf body = {0};
    enum status st;

    if (__atomic_load_n(&x->cancel, __ATOMIC_RELAXED))
        return false;
    encode_batch(x, b, &body);
    while ((st = post(x, buf_bytes(&body))) == ST_RETRY && pause_for(x, pause_ms))
        pause_ms = pause_ms < PAUSE_MAX_MS ? 2 * pause_ms : pause_ms;
    buf_fini(&body);
    return st == ST_OK;
}

static void *run(void *arg)
{
    struct otlp_export *x = arg;

    (void)pthread_setname_np(pthread_self(), "mrd-otlp");
    for (struct batch *b; (b = take_batch(x)) != NULL;)
        end_batch(x, b, send_batch(x, b) ? x->m_exported : x->m_dropped);
    pthread_mutex_lock(&x->mu);
    x->has_stopped = true;
    pthread_cond_broadcast(&x->wake);
    pthread_mutex_unlock(&x->mu);
    return NULL;
}

/* Errors do not quote the endpoint, which may contain a password. */
static enum status make_url(const char *endpoint, struct buf *out, struct err *err)
{
    const char *host = strncmp(endpoint, "http://", 7) == 0    ? endpoint + 7
                       : strncmp(endpoint, "https://", 8) == 0 ? endpoint + 8
                                                               : "";
    size_t len = strlen(endpoint), path_len = strlen(traces_path);

    if (*host == '\0' || *host == '/' || strpbrk(host, " \t?#") != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "otlp-endpoint must be of the form http[s]://HOST[:PORT][/PATH]");
    len -= endpoint[len - 1] == '/';
    if (len > path_len && memcmp(endpoint + len - path_len, traces_path, path_len) == 0)
        len -= path_len;
    buf_printf(out, "%.*s%s", (int)len, endpoint, traces_path);
    buf_put_u8(out, 0);
    return ST_OK;
}

static const char *add_header(void *arg, char *line)
{
    static const char name_characters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
    struct otlp_export *x = arg;
    size_t name_len = strspn(line, name_characters);

    if (name_len == 0 || line[name_len] != ':' || line[name_len + 1] == '\0')
        return "a header must be of the form NAME: VALUE";
    if (x->n_headers > OTLP_HEADERS_MAX)
        return "there are more than 16 headers";
    x->headers[x->n_headers++] = xstrdup(line);
    return NULL;
}

static enum status configure(struct otlp_export *x, struct err *err)
{
    enum status st;

    TRY(make_url(x->o.endpoint, &x->url, err));
    x->headers[x->n_headers++] = xstrdup("Content-Type: application/x-protobuf");
    if (x->o.headers_file != NULL)
        TRY(secret_file_read("header file", x->o.headers_file, add_header, x, err));
    if (x->o.ca_file != NULL && access(x->o.ca_file, R_OK) != 0)
        return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                       "cannot read the CA file \"%s\" of otlp-ca", x->o.ca_file);
    st = http_client_new(&x->client, err);
out:
    return st;
}

static void export_free(struct otlp_export *x)
{
    for (size_t i = 0; i < x->n_headers; i++)
        free(x->headers[i]);
    buf_fini(&x->url);
    http_client_free(x->client);
    pthread_cond_destroy(&x->wake);
    pthread_mutex_destroy(&x->mu);
    free(x);
}

static struct otlp_export *export_new(const struct otlp_options *opts)
{
    struct otlp_export *x = xcalloc(1, sizeof *x);

    x->o = *opts;
    x->m_exported = metrics_counter(opts->metrics, "meridian_traces_exported_total",
                                    "Traces that the OTLP receiver has accepted.");
    x->m_dropped = metrics_counter(
        opts->metrics, "meridian_traces_dropped_total",
        "Traces that were not exported, because the queue was full or the receiver refused them.");
    x->m_queued = metrics_gauge(opts->metrics, "meridian_traces_queued_bytes",
                                "Size of the traces that wait for the OTLP receiver.");
    pthread_mutex_init(&x->mu, NULL);
    cond_init_monotonic(&x->wake);
    return x;
}

enum status otlp_export_start(const struct otlp_options *opts, struct otlp_export **out,
                              struct err *err)
{
    struct otlp_export *x = export_new(opts);
    enum status st = ST_OK;
    int rc;

    *out = NULL;
    if (opts->endpoint == NULL)
        goto out;
    TRY(configure(x, err));
    rc = pthread_create(&x->thread, NULL, run, x);
    if (rc != 0)
        TRY(err_set(err, ST_REJECT, SQLSTATE_INTERNAL_ERROR, "cannot start the thread mrd-otlp: %s",
                    strerror(rc)));
    *out = x;
    return ST_OK;
out:
    export_free(x);
    return st;
}

void otlp_export_stop(struct otlp_export *x)
{
    struct timespec until = cond_deadline(STOP_MS * (int64_t)NS_PER_MS);

    if (x == NULL)
        return;
    pthread_mutex_lock(&x->mu);
    x->is_stopping = true;
    pthread_cond_broadcast(&x->wake);
    while (!x->has_stopped && pthread_cond_timedwait(&x->wake, &x->mu, &until) == 0)
        continue;
    pthread_mutex_unlock(&x->mu);
    __atomic_store_n(&x->cancel, true, __ATOMIC_RELAXED);
    pthread_join(x->thread, NULL);
    export_free(x);
}
