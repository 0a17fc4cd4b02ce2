/*
 * A destination in an S3 bucket: HOST/BUCKET/PREFIX/PATH or BUCKET.HOST/PREFIX/PATH. It uses only
 * PUT, ranged GET, HEAD, DELETE and ListObjectsV2. Every request is idempotent, so all are repeated
 * after a timeout, a broken connection, a conflict or a 5xx status.
 */
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/cipher.h"
#include "base/clock.h"
#include "recovery/destination/destination_int.h"
#include "recovery/destination/http.h"
#include "recovery/destination/s3_xml.h"

enum {
    BACKOFF_FIRST_MS = 100,
    BACKOFF_MAX_MS = 10000,
    CANCEL_POLL_MS = 50,
    ERROR_BYTES_MAX = 64 * 1024,
    PAGE_BYTES_MAX = 16 << 20,
    CODE_MAX = 48
};

/* One request with its retries. */
struct exchange {
    const struct destination_call *call;
    const char *verb; /* for messages */
    struct http_request request;
    struct http_response response;
    struct buf url;
    struct buf body;     /* receives the response unless the caller supplies a buffer */
    char code[CODE_MAX]; /* S3's name of the error: "NoSuchKey"; may be empty */
};

static void exchange_init(struct exchange *x, const struct destination_call *c, const char *method,
                          const char *verb)
{
    const struct destination_entry *e = c->entry;

    *x = (struct exchange){.call = c,
                           .verb = verb,
                           .request = {.method = method,
                                       .response_max = ERROR_BYTES_MAX,
                                       .signing_region = e->s3_region,
                                       .ca_file = e->ca_file,
                                       .timeout_ns = e->timeout_ns,
                                       .cancel = c->cancel},
                           .response = {.body = &x->body}};
    buf_printf(&x->url, "%s/%s%s", e->bucket_url, e->prefix, c->path);
}

static void exchange_fini(struct exchange *x)
{
    buf_fini(&x->url);
    buf_fini(&x->body);
}

/* Only the code is taken from an error document: the rest may echo the access key or the token. */
static void read_error_code(struct exchange *x)
{
    struct bytes rest = buf_bytes(x->response.body), code = {0};
    size_t len = 0;

    if (x->response.status >= 300 && s3_xml_next(&rest, "Code", &code))
        for (; len < code.len && len < CODE_MAX - 1 && isalnum(code.ptr[len]); len++)
            x->code[len] = (char)code.ptr[len];
    x->code[len] = '\0';
}

static bool has_code(const struct exchange *x, const char *part)
{
    return strstr(x->code, part) != NULL;
}

static bool is_full(const struct exchange *x)
{
    return x->response.status == 507 || has_code(x, "Quota") || has_code(x, "StorageFull");
}

static bool is_transient(const struct exchange *x)
{
    long status = x->response.status;

    return !is_full(x) &&
           ((status >= 500 && status != 501) || status == 408 || status == 409 || status == 429 ||
            has_code(x, "RequestTimeout") || has_code(x, "BadDigest") ||
            has_code(x, "ExpiredToken") || has_code(x, "TokenRefreshRequired"));
}

/* Whether the server may have refused credentials that the file no longer holds. The answer to a
 * HEAD request has no code that would tell. */
static bool used_old_credentials(const struct exchange *x)
{
    long status = x->response.status;

    return (status == 400 || status == 401 || status == 403) &&
           s3_credentials_replaced(x->call->entry->credentials_file, x->request.credentials);
}

static const char *hint_for(const struct exchange *x)
{
    long status = x->response.status;

    if (is_full(x))
        return "Free space in the destination. Earlier backups are intact.";
    if (has_code(x, "NoSuchBucket"))
        return "Create the bucket, or correct its name.";
    if (has_code(x, "TooSkewed"))
        return "The clocks of this node and of the server differ too much.";
    if ((status >= 300 && status < 400) || has_code(x, "AuthorizationHeaderMalformed"))
        return "Set endpoint= and s3-region= to those of the bucket. Redirects are not followed.";
    if (status == 401 || status == 403 || has_code(x, "Token"))
        return "Check the credentials file, s3-region= and the key's permissions on the bucket.";
    return "";
}

static enum status fail(const struct exchange *x, enum status st, enum http_outcome outcome,
                        struct err *err)
{
    char reason[HTTP_PROBLEM_MAX];

    if (outcome != HTTP_ANSWERED) {
        (void)destination_fail(x->call, st, x->verb, x->response.problem, err);
        (void)err_hint(err, "Check the server at %s%s.", x->call->entry->endpoint,
                       outcome == HTTP_FAILED ? ", and ca= if it has a private CA" : "");
        return st;
    }
    (void)snprintf(reason, sizeof reason, "the server answered HTTP %ld%s%s", x->response.status,
                   x->code[0] != '\0' ? " " : "", x->code);
    (void)destination_fail(x->call, st, x->verb, reason, err);
    (void)err_hint(err, "%s", hint_for(x));
    return st;
}

/* Exponential backoff with jitter, so that the nodes do not retry in step. */
static enum status back_off(const bool *cancel, int64_t attempt, struct err *err)
{
    int64_t ms = attempt > 8 ? BACKOFF_MAX_MS : BACKOFF_FIRST_MS << (attempt - 1), until;
    uint8_t jitter;
    enum status st;

    cipher_random(&jitter, 1);
    ms = ms > BACKOFF_MAX_MS ? BACKOFF_MAX_MS : ms;
    until = mono_now() + (ms / 2 + ms * jitter / 512) * NS_PER_MS;
    while ((st = destination_check_cancel(cancel, err)) == ST_OK && mono_now() < until) {
        int64_t next = mono_now() + CANCEL_POLL_MS * NS_PER_MS;

        mono_sleep_until(next < until ? next : until);
    }
    return st;
}

/* Sends until there is a final answer. ST_OK for a 2xx status, ST_NOTFOUND for a missing object. */
static enum status perform(struct exchange *x, struct err *err)
{
    const struct destination_entry *e = x->call->entry;
    struct s3_credentials credentials = {0};
    enum http_outcome outcome;
    enum status st;

    buf_put_u8(&x->url, 0);
    x->request.url = (const char *)x->url.ptr;
    x->request.credentials = &credentials;
    for (int64_t attempt = 1;; attempt++) {
        s3_credentials_fini(&credentials);
        TRY(s3_credentials_load(e->credentials_file, &credentials, err));
        outcome = http_send(e->http, &x->request, &x->response);
        read_error_code(x);
        if (outcome == HTTP_FAILED ||
            (outcome == HTTP_ANSWERED && !is_transient(x) && !used_old_credentials(x)))
            break;
        TRY(destination_check_cancel(x->call->cancel, err));
        if (attempt == e->attempts)
            TRY(fail(x, ST_RETRY, outcome, err));
        TRY(back_off(x->call->cancel, attempt, err));
    }
    if (outcome == HTTP_ANSWERED && x->response.status == 404 && !has_code(x, "NoSuchBucket"))
        st = fail(x, ST_NOTFOUND, outcome, err);
    else if (outcome != HTTP_ANSWERED || x->response.status / 100 != 2)
        st = fail(x, ST_REJECT, outcome, err);
out:
    x->request.credentials = NULL;
    s3_credentials_fini(&credentials);
    return st;
}

/* For requests to which "no such object" is no valid answer. */
static enum status perform_strictly(struct exchange *x, struct err *err)
{
    enum status st = perform(x, err);

    return st == ST_NOTFOUND ? fail(x, ST_REJECT, HTTP_ANSWERED, err) : st;
}

static enum status put(const struct destination_call *c, struct bytes data, struct err *err)
{
    char md5[CIPHER_MD5_TEXT];
    struct exchange x;
    enum status st;

    exchange_init(&x, c, "PUT", "write");
    /* A bucket with Object Lock demands a checksum, and this is the one that every server knows. */
    x.request.body_md5 = cipher_md5_text(data, md5) ? md5 : NULL;
    x.request.body = data;
    st = perform_strictly(&x, err);
    exchange_fini(&x);
    return st;
}

static enum status get(const struct destination_call *c, uint64_t offset, size_t len,
                       struct buf *out, struct err *err)
{
    struct exchange x;
    char range[48];
    enum status st;

    exchange_init(&x, c, "GET", "read");
    (void)snprintf(range, sizeof range, "%" PRIu64 "-%" PRIu64, offset, offset + len - 1);
    x.request.range = range;
    x.request.response_max += len;
    x.response.body = out;
    st = perform(&x, err);
    if (st == ST_REJECT && x.response.status == 416) { /* the object ends before the offset */
        buf_reset(out);
        st = ST_OK;
    } else if (st == ST_OK && (out->len > len || (x.response.status != 206 && offset > 0))) {
        st = destination_fail(c, ST_REJECT, "read", "the server ignores Range headers", err);
    }
    exchange_fini(&x);
    return st;
}

static enum status size(const struct destination_call *c, uint64_t *out, struct err *err)
{
    struct exchange x;
    enum status st;

    exchange_init(&x, c, "HEAD", "find");
    TRY(perform(&x, err));
    if (x.response.content_length < 0)
        TRY(destination_fail(c, ST_REJECT, "find", "the server sent no Content-Length", err));
    *out = (uint64_t)x.response.content_length;
out:
    exchange_fini(&x);
    return st;
}

static enum status remove_object(const struct destination_call *c, struct err *err)
{
    struct exchange x;
    enum status st;

    exchange_init(&x, c, "DELETE", "delete");
    st = perform(&x, err);
    exchange_fini(&x);
    return st == ST_NOTFOUND ? ST_OK : st;
}

static void put_encoded(struct buf *url, struct bytes value)
{
    for (size_t i = 0; i < value.len; i++) {
        uint8_t c = value.ptr[i];

        if ((c < 0x80 && isalnum(c)) || c == '-' || c == '.' || c == '_' || c == '~')
            buf_put_u8(url, c);
        else
            buf_printf(url, "%%%02X", c);
    }
}

/* Requests the page at *io_token, and replaces the token with the next one, or empties it. */
static enum status list_page(const struct destination_call *c, struct bytes prefix,
                             struct buf *io_token, struct destination_found *found, struct err *err)
{
    struct buf next = {0};
    struct exchange x;
    enum status st;

    exchange_init(&x, c, "GET", "list");
    x.request.response_max = PAGE_BYTES_MAX;
    buf_reset(&x.url);
    buf_printf(&x.url, "%s%s?", c->entry->bucket_url, c->entry->is_virtual_host ? "/" : "");
    if (io_token->len > 0) {
        buf_printf(&x.url, "continuation-token=");
        put_encoded(&x.url, buf_bytes(io_token));
        buf_put_u8(&x.url, '&');
    }
    buf_printf(&x.url, "delimiter=%%2F&list-type=2&prefix=");
    put_encoded(&x.url, prefix);
    TRY(perform_strictly(&x, err));
    if (!s3_xml_read_page(buf_bytes(&x.body), prefix, found, &next) ||
        (next.len > 0 && bytes_eq(buf_bytes(&next), buf_bytes(io_token))))
        TRY(destination_fail(c, ST_REJECT, "list", "the response is not an S3 listing", err));
    buf_assign(io_token, buf_bytes(&next));
out:
    buf_fini(&next);
    exchange_fini(&x);
    return st;
}

static enum status list(const struct destination_call *c, struct destination_found *found,
                        struct err *err)
{
    struct buf prefix = {0}, token = {0};
    enum status st;

    buf_printf(&prefix, "%s%s%s", c->entry->prefix, c->path, c->path[0] != '\0' ? "/" : "");
    do
        st = list_page(c, buf_bytes(&prefix), &token, found, err);
    while (st == ST_OK && token.len > 0);
    buf_fini(&prefix);
    buf_fini(&token);
    return st;
}

const struct destination_ops destination_s3_ops = {put, get, size, remove_object, list};
