#include "tools/meridiand/login/jwks.h"

#include <jansson.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/arena_array.h"
#include "base/check.h"
#include "base/text.h"
#include "base/text_file.h"
#include "recovery/destination/http.h"
#include "tools/meridiand/login/base64url.h"

/* The number of waiting logins whose threads their port cannot take back. */
enum { PINNED_WAITERS_MAX = 16, HTTP_STATUS_OK = 200 };

struct jwks {
    const char *source, *ca_file;
    struct logger *log;
    struct http_client *http; /* NULL for a file */

    pthread_mutex_t mu; /* guards the rest */
    struct buf text;    /* the last valid key set; empty before the first */
    int64_t read_mono;  /* when the read of `text` began */
    int64_t tried_mono; /* when the last read began; 0 before the first */
    bool is_reading;
    int n_pinned_waiters;
};

static const char *text_member(const json_t *object, const char *name)
{
    return json_string_value(json_object_get(object, name));
}

/* Some issuers pad their numbers, against the standard. */
static bool bytes_member(const json_t *object, const char *name, struct arena *mem,
                         struct bytes *out)
{
    const char *text = text_member(object, name);

    return text != NULL && base64url_decode(bytes_of(text, strcspn(text, "=")), mem, out);
}

static bool parse_public_key(const json_t *object, struct arena *mem, struct public_key *out)
{
    static const struct {
        const char *type, *curve, *first, *second;
        enum public_key_kind kind;
    } kinds[] = {{"RSA", NULL, "n", "e", PUBLIC_KEY_RSA},
                 {"EC", "P-256", "x", "y", PUBLIC_KEY_P256},
                 {"EC", "P-384", "x", "y", PUBLIC_KEY_P384},
                 {"EC", "P-521", "x", "y", PUBLIC_KEY_P521},
                 {"OKP", "Ed25519", "x", NULL, PUBLIC_KEY_ED25519}};

    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        if (!same_text(text_member(object, "kty"), kinds[i].type) ||
            !same_text(text_member(object, "crv"), kinds[i].curve))
            continue;
        *out = (struct public_key){.kind = kinds[i].kind};
        return bytes_member(object, kinds[i].first, mem, &out->first) &&
               (kinds[i].second == NULL ||
                bytes_member(object, kinds[i].second, mem, &out->second));
    }
    return false;
}

static bool may_verify(const json_t *object)
{
    const json_t *operations = json_object_get(object, "key_ops");
    const char *use = text_member(object, "use");
    bool is_listed = operations == NULL;

    for (size_t i = 0; i < json_array_size(operations); i++)
        is_listed |= same_text(json_string_value(json_array_get(operations, i)), "verify");
    return is_listed && (use == NULL || strcmp(use, "sig") == 0);
}

/* Keys of other kinds and for other uses are skipped, as the standard demands. */
static void add_key(const json_t *object, struct arena *mem, struct jwk_set *set)
{
    const char *id = text_member(object, "kid"), *algorithm = text_member(object, "alg");
    struct jwk key = {.id = id != NULL ? arena_strdup(mem, id) : NULL,
                      .algorithm = algorithm != NULL ? arena_strdup(mem, algorithm) : NULL};

    if (!may_verify(object) || !parse_public_key(object, mem, &key.key))
        return;
    ARENA_EXTEND(mem, set->keys, set->n);
    set->keys[set->n++] = key;
}

/* Jansson's message is left out, because it quotes the text, which may be a private key. */
static enum status parse_set(struct bytes text, struct arena *mem, struct jwk_set *out,
                             struct err *err)
{
    json_t *root = text.len > 0 ? json_loadb((const char *)text.ptr, text.len, 0, NULL) : NULL;
    const json_t *keys = json_object_get(root, "keys");
    enum status st = ST_OK;

    *out = (struct jwk_set){0};
    if (!json_is_array(keys) || json_array_size(keys) > JWKS_KEYS_MAX)
        st = err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                     "the key set is not a JSON object with an array \"keys\" of at most %d keys",
                     JWKS_KEYS_MAX);
    for (size_t i = 0; st == ST_OK && i < json_array_size(keys); i++)
        add_key(json_array_get(keys, i), mem, out);
    json_decref(root);
    return st;
}

static enum status download(const struct jwks *j, struct buf *out, struct err *err)
{
    const struct http_request request = {.method = "GET",
                                         .url = j->source,
                                         .response_max = JWKS_BYTES_MAX,
                                         .ca_file = j->ca_file,
                                         .timeout_ns = JWKS_TIMEOUT_MS * (int64_t)NS_PER_MS,
                                         .total_ms = JWKS_TIMEOUT_MS};
    struct http_response response = {.body = out};

    if (http_send(j->http, &request, &response) != HTTP_ANSWERED)
        return err_set(err, ST_RETRY, SQLSTATE_CONNECTION_FAILURE, "%s", response.problem);
    if (response.status != HTTP_STATUS_OK)
        return err_set(err, ST_RETRY, SQLSTATE_CONNECTION_FAILURE,
                       "the server answered with status %ld", response.status);
    return ST_OK;
}

static enum status read_file(const char *path, struct buf *out, struct err *err)
{
    struct stat info;

    if (stat(path, &info) != 0 || !S_ISREG(info.st_mode))
        return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                       "the key set \"%s\" is missing or not a regular file", path);
    return text_file_read(path, JWKS_BYTES_MAX, out, err);
}

/* Reads the key set and validates it. */
static enum status read_set(const struct jwks *j, struct buf *out, size_t *out_n_keys,
                            struct err *err)
{
    struct jwk_set set;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(j->http != NULL ? download(j, out, err) : read_file(j->source, out, err));
    TRY(parse_set(buf_bytes(out), &mem, &set, err));
    *out_n_keys = set.n;
out:
    arena_fini(&mem);
    return st;
}

bool jwks_is_url(const char *source)
{
    return strstr(source, "://") != NULL;
}

/* Anyone on the path of a plain connection could substitute keys. */
static bool is_safe_url(const char *url)
{
    static const char *const local[] = {"http://127.0.0.1", "http://[::1]", "http://localhost"};

    for (size_t i = 0; i < sizeof local / sizeof *local; i++) {
        const char *rest;

        if (!bytes_starts(bytes_str(url), bytes_str(local[i])))
            continue;
        rest = url + strlen(local[i]);
        if (*rest == ':')
            rest += 1 + strspn(rest + 1, "0123456789");
        return *rest == '/' || *rest == '\0';
    }
    return bytes_starts(bytes_str(url), bytes_str("https://"));
}

static enum status open_source(struct jwks *j, struct err *err)
{
    size_t n_keys = 0;
    enum status st;

    if (jwks_is_url(j->source))
        return is_safe_url(j->source)
                   ? http_client_new(&j->http, err)
                   : err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                             "the address of jwks must begin with https://, unless it is loopback");
    j->read_mono = mono_now();
    st = read_set(j, &j->text, &n_keys, err);
    if (st == ST_OK && n_keys == 0)
        return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                       "the key set \"%s\" has no RSA, EC or Ed25519 key for signatures",
                       j->source);
    return st;
}

enum status jwks_open(const char *source, const char *ca_file, struct logger *log,
                      struct jwks **out, struct err *err)
{
    struct jwks *j = xcalloc(1, sizeof *j);
    enum status st;

    j->source = source;
    j->ca_file = ca_file;
    j->log = log;
    pthread_mutex_init(&j->mu, NULL);
    st = open_source(j, err);
    if (st == ST_OK)
        *out = j;
    else
        jwks_close(j);
    return st;
}

void jwks_close(struct jwks *j)
{
    if (j == NULL)
        return;
    http_client_free(j->http);
    buf_fini(&j->text);
    pthread_mutex_destroy(&j->mu);
    free(j);
}

/* Releases the lock while it reads. An empty set counts: the issuer has withdrawn all keys. */
static void refresh_locked(struct jwks *j)
{
    int64_t began = mono_now();
    struct buf text = {0};
    size_t n_keys;
    struct err err;
    enum status st;

    j->is_reading = true;
    j->tried_mono = began;
    pthread_mutex_unlock(&j->mu);
    st = read_set(j, &text, &n_keys, &err);
    if (st != ST_OK)
        log_event(j->log, LOG_WARN, "login.jwks_failed", "reason=\"%s\"", err.msg);
    pthread_mutex_lock(&j->mu);
    if (st == ST_OK) {
        buf_assign(&j->text, buf_bytes(&text));
        j->read_mono = began;
    }
    j->is_reading = false;
    buf_fini(&text);
}

static bool was_read_since(const struct jwks *j, int64_t mono_ns)
{
    return j->text.len > 0 && j->read_mono >= mono_ns;
}

static bool was_tried_since(const struct jwks *j, int64_t mono_ns)
{
    return j->tried_mono != 0 && j->tried_mono >= mono_ns;
}

/* Releases the lock while it sleeps. Returns false if the login must not wait any longer. */
static bool pause_locked(struct jwks *j, struct login_wait wait)
{
    int is_pinned = wait.evicted == NULL;
    bool may_go_on;

    if (is_pinned && j->n_pinned_waiters == PINNED_WAITERS_MAX)
        return false;
    j->n_pinned_waiters += is_pinned;
    pthread_mutex_unlock(&j->mu);
    may_go_on = login_wait_pause(wait);
    pthread_mutex_lock(&j->mu);
    j->n_pinned_waiters -= is_pinned;
    return may_go_on;
}

/* Waits for a read that begins after `began`, or does it. Returns whether keys that were read
 * since `since` are there. */
static bool await_read_locked(struct jwks *j, int64_t began, int64_t since, struct login_wait wait)
{
    while (!was_read_since(j, since)) {
        if (!j->is_reading && was_tried_since(j, began))
            return false;
        if (!j->is_reading && !was_tried_since(j, mono_now() - JWKS_PAUSE_MS * (int64_t)NS_PER_MS))
            refresh_locked(j);
        else if (!pause_locked(j, wait))
            return false;
    }
    return true;
}

bool jwks_get(struct jwks *j, enum jwks_age age, struct login_wait wait, struct arena *mem,
              struct jwk_set *out)
{
    int64_t now = mono_now();
    int64_t since = age == JWKS_FRESH ? now : now - JWKS_MAX_AGE_S * (int64_t)NS_PER_S;
    struct bytes text = {0};
    bool has_keys;

    pthread_mutex_lock(&j->mu);
    if (!j->is_reading && !was_read_since(j, now - JWKS_REFRESH_S * (int64_t)NS_PER_S) &&
        !was_tried_since(j, now - JWKS_RETRY_S * (int64_t)NS_PER_S))
        refresh_locked(j);
    has_keys = await_read_locked(j, now, since, wait);
    if (has_keys)
        text = arena_copy(mem, buf_bytes(&j->text));
    pthread_mutex_unlock(&j->mu);
    return has_keys && parse_set(text, mem, out, NULL) == ST_OK;
}
