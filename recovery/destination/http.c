#include "recovery/destination/http.h"

#include <curl/curl.h>
#include <dlfcn.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/hex.h"
#include "base/sha2.h"

enum { IDLE_HANDLES_MAX = 8 };

struct libcurl {
    __typeof__(curl_global_init) *global_init;
    __typeof__(curl_easy_init) *init;
    __typeof__(curl_easy_cleanup) *cleanup;
    __typeof__(curl_easy_reset) *reset;
    __typeof__(curl_easy_setopt) *set;
    __typeof__(curl_easy_perform) *perform;
    __typeof__(curl_easy_getinfo) *info;
    __typeof__(curl_easy_strerror) *strerror;
    __typeof__(curl_slist_append) *append;
    __typeof__(curl_slist_free_all) *free_list;
};

struct http_client {
    struct libcurl curl;
    pthread_mutex_t mu;           /* a leaf lock */
    CURL *idle[IDLE_HANDLES_MAX]; /* guarded by mu; each keeps its connection open */
    size_t n_idle;
};

/* The state of one request, for libcurl's callbacks. */
struct transfer {
    const struct http_request *request;
    struct http_response *response;
    curl_off_t bytes_moved;
    int64_t moved_at_ns;
    bool timed_out;
};

static void *find(void *library, const char *name, bool *io_complete)
{
    void *function = dlsym(library, name);

    *io_complete = *io_complete && function != NULL;
    return function;
}

/* The library stays loaded and initialized until the process ends. */
static bool load(struct libcurl *curl)
{
    void *library = dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
    bool complete = true;

    if (library == NULL)
        return false;
    curl->global_init = find(library, "curl_global_init", &complete);
    curl->init = find(library, "curl_easy_init", &complete);
    curl->cleanup = find(library, "curl_easy_cleanup", &complete);
    curl->reset = find(library, "curl_easy_reset", &complete);
    curl->set = find(library, "curl_easy_setopt", &complete);
    curl->perform = find(library, "curl_easy_perform", &complete);
    curl->info = find(library, "curl_easy_getinfo", &complete);
    curl->strerror = find(library, "curl_easy_strerror", &complete);
    curl->append = find(library, "curl_slist_append", &complete);
    curl->free_list = find(library, "curl_slist_free_all", &complete);
    return complete && curl->global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
}

enum status http_client_new(struct http_client **out, struct err *err)
{
    struct libcurl curl;

    if (!load(&curl)) {
        const char *reason = dlerror();

        (void)err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                      "S3, JWKS and OTLP addresses require libcurl, which cannot be loaded: %s",
                      reason != NULL ? reason : "its initialization failed");
        return err_hint(err, "Install the package libcurl4.");
    }
    *out = xcalloc(1, sizeof **out);
    (*out)->curl = curl;
    pthread_mutex_init(&(*out)->mu, NULL);
    return ST_OK;
}

void http_client_free(struct http_client *client)
{
    if (client == NULL)
        return;
    for (size_t i = 0; i < client->n_idle; i++)
        client->curl.cleanup(client->idle[i]);
    pthread_mutex_destroy(&client->mu);
    free(client);
}

static CURL *take_handle(struct http_client *client)
{
    CURL *handle;

    pthread_mutex_lock(&client->mu);
    handle = client->n_idle > 0 ? client->idle[--client->n_idle] : NULL;
    pthread_mutex_unlock(&client->mu);
    if (handle == NULL)
        handle = client->curl.init();
    ASSERT(handle != NULL); /* out of memory */
    return handle;
}

static void return_handle(struct http_client *client, CURL *handle)
{
    bool kept;

    client->curl.reset(handle);
    pthread_mutex_lock(&client->mu);
    kept = client->n_idle < IDLE_HANDLES_MAX;
    if (kept)
        client->idle[client->n_idle++] = handle;
    pthread_mutex_unlock(&client->mu);
    if (!kept)
        client->curl.cleanup(handle);
}

static size_t on_data(char *data, size_t one, size_t len, void *arg)
{
    struct transfer *t = arg;

    (void)one;
    if (t->response->body->len + len > t->request->response_max)
        return 0;
    buf_put(t->response->body, data, len);
    return len;
}

/* Called at least once a second. A result other than 0 ends the transfer. */
static int on_progress(void *arg, curl_off_t to_receive, curl_off_t received, curl_off_t to_send,
                       curl_off_t sent)
{
    struct transfer *t = arg;
    int64_t now = mono_now();

    (void)to_receive;
    (void)to_send;
    if (received + sent != t->bytes_moved) {
        t->bytes_moved = received + sent;
        t->moved_at_ns = now;
    }
    t->timed_out = now - t->moved_at_ns >= t->request->timeout_ns;
    return t->timed_out ||
           (t->request->cancel != NULL && __atomic_load_n(t->request->cancel, __ATOMIC_RELAXED));
}

static struct curl_slist *add_header(const struct libcurl *curl, struct curl_slist *headers,
                                     const char *name, const char *value)
{
    struct buf line = {0};

    buf_printf(&line, "%s: %s", name, value);
    buf_put_u8(&line, 0);
    headers = curl->append(headers, (const char *)line.ptr);
    ASSERT(headers != NULL); /* out of memory */
    buf_fini(&line);
    return headers;
}

static struct curl_slist *copy_headers(const struct libcurl *curl, const char *const *lines)
{
    struct curl_slist *headers = NULL;

    for (; lines != NULL && *lines != NULL; lines++) {
        headers = curl->append(headers, *lines);
        ASSERT(headers != NULL); /* out of memory */
    }
    return headers;
}

static struct curl_slist *make_headers(const struct libcurl *curl, const struct http_request *rq)
{
    char digits[2 * SHA2_256 + 1];
    uint8_t hash[SHA2_256];
    struct curl_slist *headers;

    if (rq->credentials == NULL)
        return copy_headers(curl, rq->headers);
    /* S3 checks the body against this header, which libcurl 7.88 does not add. */
    sha2(SHA2_256, rq->body.len > 0 ? rq->body : bytes_str(""), hash);
    headers = add_header(curl, NULL, "x-amz-content-sha256",
                         hex_encode(bytes_of(hash, sizeof hash), digits));
    if (rq->credentials->session_token != NULL)
        headers = add_header(curl, headers, "x-amz-security-token", rq->credentials->session_token);
    if (strcmp(rq->method, "PUT") == 0)
        headers = add_header(curl, headers, "Content-Type", "application/octet-stream");
    if (rq->body_md5 != NULL)
        headers = add_header(curl, headers, "Content-MD5", rq->body_md5);
    return headers;
}

/* Returns false if this libcurl lacks an option that security depends on. */
static bool set_route(const struct libcurl *curl, CURL *h, const struct http_request *rq)
{
    char provider[128];

    if (rq->ca_file != NULL && (curl->set(h, CURLOPT_CAINFO, rq->ca_file) != CURLE_OK ||
                                curl->set(h, CURLOPT_CAPATH, NULL) != CURLE_OK))
        return false;
    if (curl->set(h, CURLOPT_URL, rq->url) != CURLE_OK ||
        curl->set(h, CURLOPT_PROXY, "") != CURLE_OK ||
        curl->set(h, CURLOPT_FOLLOWLOCATION, 0L) != CURLE_OK ||
        curl->set(h, CURLOPT_NETRC, (long)CURL_NETRC_IGNORED) != CURLE_OK)
        return false;
    if (rq->credentials == NULL)
        return true;
    (void)snprintf(provider, sizeof provider, "aws:amz:%s:s3", rq->signing_region);
    return curl->set(h, CURLOPT_AWS_SIGV4, provider) == CURLE_OK &&
           curl->set(h, CURLOPT_USERNAME, rq->credentials->access_key) == CURLE_OK &&
           curl->set(h, CURLOPT_PASSWORD, rq->credentials->secret_key) == CURLE_OK;
}

/* Every libcurl that can sign has these options, so the results are ignored. */
static void set_transfer(const struct libcurl *curl, CURL *h, struct transfer *t)
{
    const struct http_request *rq = t->request;

    (void)curl->set(h, CURLOPT_NOSIGNAL, 1L);
    (void)curl->set(h, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    (void)curl->set(h, CURLOPT_USERAGENT, "meridian");
    (void)curl->set(h, CURLOPT_ERRORBUFFER, t->response->problem);
    (void)curl->set(h, CURLOPT_WRITEFUNCTION, on_data);
    (void)curl->set(h, CURLOPT_WRITEDATA, t);
    (void)curl->set(h, CURLOPT_XFERINFOFUNCTION, on_progress);
    (void)curl->set(h, CURLOPT_XFERINFODATA, t);
    (void)curl->set(h, CURLOPT_NOPROGRESS, 0L);
    (void)curl->set(h, CURLOPT_TIMEOUT_MS, rq->total_ms);
    (void)curl->set(h, CURLOPT_RANGE, rq->range);
    if (strcmp(rq->method, "PUT") == 0 || strcmp(rq->method, "POST") == 0) {
        (void)curl->set(h, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)rq->body.len);
        (void)curl->set(h, CURLOPT_POSTFIELDS, rq->body.len > 0 ? (const char *)rq->body.ptr : "");
    }
    if (strcmp(rq->method, "HEAD") == 0)
        (void)curl->set(h, CURLOPT_NOBODY, 1L);
    else
        (void)curl->set(h, CURLOPT_CUSTOMREQUEST, rq->method);
}

static enum http_outcome classify(const struct libcurl *curl, CURLcode code, struct transfer *t)
{
    char *problem = t->response->problem;

    if (code == CURLE_OK)
        return HTTP_ANSWERED;
    if (t->timed_out)
        (void)snprintf(problem, HTTP_PROBLEM_MAX, "no response for %g s",
                       (double)t->request->timeout_ns / NS_PER_S);
    else if (code == CURLE_WRITE_ERROR)
        (void)snprintf(problem, HTTP_PROBLEM_MAX, "the response is larger than requested");
    else if (problem[0] == '\0')
        (void)snprintf(problem, HTTP_PROBLEM_MAX, "%s", curl->strerror(code));
    return code == CURLE_WRITE_ERROR || code == CURLE_PEER_FAILED_VERIFICATION ||
                   code == CURLE_SSL_CACERT_BADFILE || code == CURLE_URL_MALFORMAT ||
                   code == CURLE_UNSUPPORTED_PROTOCOL || code == CURLE_NOT_BUILT_IN
               ? HTTP_FAILED
               : HTTP_INTERRUPTED;
}

enum http_outcome http_send(struct http_client *client, const struct http_request *request,
                            struct http_response *response)
{
    _Static_assert(HTTP_PROBLEM_MAX >= CURL_ERROR_SIZE, "libcurl writes its message there");
    const struct libcurl *curl = &client->curl;
    struct transfer t = {.request = request, .response = response};
    struct curl_slist *headers = make_headers(curl, request);
    CURL *h = take_handle(client);
    CURLcode code = CURLE_NOT_BUILT_IN;
    curl_off_t length = -1;

    *response = (struct http_response){.body = response->body};
    buf_reset(response->body);
    set_transfer(curl, h, &t);
    t.moved_at_ns = mono_now();
    if (set_route(curl, h, request) && curl->set(h, CURLOPT_HTTPHEADER, headers) == CURLE_OK)
        code = curl->perform(h);
    /* Both keep their initial values if there was no answer. */
    (void)curl->info(h, CURLINFO_RESPONSE_CODE, &response->status);
    (void)curl->info(h, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &length);
    response->content_length = length;
    return_handle(client, h);
    curl->free_list(headers);
    return classify(curl, code, &t);
}
