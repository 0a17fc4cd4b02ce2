#include "base/tls.h"

#include <limits.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>

#include "base/check.h"
#include "base/tls_x509.h"

/* libpq makes room for only so much before a read. The rest of a longer record would stay in its
 * TLS library, where a client that waits with poll() does not see it. PostgreSQL sends no more. */
enum { CLIENT_RECORD_BYTES = 8192 };

struct binding {
    uint8_t hash[EVP_MAX_MD_SIZE];
    size_t len;
};

struct tls_context {
    pthread_mutex_t mu; /* a leaf; guards the fields once the context is shared */
    SSL_CTX *ctx;
    struct binding binding;
    struct tls_revocations *revocations; /* NULL without a list */
    _Atomic uint32_t generation;         /* counts the replacements; read without the lock */
};

struct tls {
    SSL *ssl;
    BIO *in, *out; /* the SSL's own */
    struct binding binding;
    struct tls_context *context;
    uint32_t generation; /* of the context, when the peer was last found not to be revoked */
    struct tls_refusal *refusal; /* owned; NULL unless the peer's certificate was refused */
};

/* The oldest complaint is the cause; the queue is the thread's, and empty afterwards. */
static const char *why_not(char *room, size_t size)
{
    unsigned long e = ERR_get_error();

    if (e == 0)
        return "no reason given";
    ERR_error_string_n(e, room, size);
    ERR_clear_error();
    return room;
}

static enum status refuse(const char *what, const char *path, struct err *err)
{
    char room[160];

    (void)err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR, "%s \"%s\" cannot be used: %s", what,
                  path, why_not(room, sizeof room));
    return err_hint(err, "Certificates and keys must be PEM files, not DER. A key must belong to "
                         "its certificate and have no passphrase.");
}

/* A key with a passphrase is refused, rather than asked for at a terminal that a server has not got. */
static int no_passphrase(char *buf, int size, int rwflag, void *arg)
{
    (void)buf;
    (void)size;
    (void)rwflag;
    (void)arg;
    return 0;
}

static enum status check_secret(const char *key, struct err *err)
{
    struct stat s;

    if (stat(key, &s) == 0 && (s.st_mode & (S_IROTH | S_IWOTH)) != 0)
        return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                       "private key \"%s\" is readable by all users of this machine", key);
    return ST_OK;
}

/* RFC 5929, 4.1: the certificate's own hash, but none that is weaker than SHA-256. */
static void find_binding(struct tls_context *x)
{
    X509 *cert = SSL_CTX_get0_certificate(x->ctx);
    const EVP_MD *md;
    unsigned len = 0;
    int hash = NID_undef;

    if (cert == NULL || X509_get_signature_info(cert, &hash, NULL, NULL, NULL) != 1 ||
        hash == NID_undef)
        return;
    md = hash == NID_md5 || hash == NID_sha1 ? EVP_sha256() : EVP_get_digestbynid(hash);
    if (md != NULL && X509_digest(cert, md, x->binding.hash, &len) == 1)
        x->binding.len = len;
}

static bool is_revoked(struct tls_context *x, STACK_OF(X509) * chain)
{
    bool revoked;

    pthread_mutex_lock(&x->mu);
    revoked = tls_revocations_cover(x->revocations, chain);
    pthread_mutex_unlock(&x->mu);
    return revoked;
}

static void note_refusal(struct tls *t, const X509 *cert, bool is_revoked)
{
    if (t->refusal == NULL)
        t->refusal = xcalloc(1, sizeof *t->refusal);
    tls_identity_of(cert, &t->refusal->claimed);
    t->refusal->is_revoked = is_revoked;
}

/* OpenSSL calls this for each certificate of a peer's chain, last for the peer's own. */
static int verify_peer(int is_valid, X509_STORE_CTX *check)
{
    const SSL *ssl = X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx());
    struct tls *t = SSL_get_app_data(ssl);

    if (is_valid && (X509_STORE_CTX_get_error_depth(check) > 0 ||
                     !is_revoked(t->context, X509_STORE_CTX_get0_chain(check))))
        return is_valid;
    if (is_valid)
        X509_STORE_CTX_set_error(check, X509_V_ERR_CERT_REVOKED);
    note_refusal(t, X509_STORE_CTX_get0_cert(check), is_valid);
    return 0;
}

enum status tls_context_open(const char *cert, const char *key, const char *ca,
                             struct tls_context **out, struct err *err)
{
    struct tls_context *x = xcalloc(1, sizeof *x);
    enum status st = ST_OK;

    pthread_mutex_init(&x->mu, NULL);
    x->ctx = SSL_CTX_new(TLS_method());
    ASSERT(x->ctx != NULL); /* it fails for want of memory alone */
    (void)SSL_CTX_set_min_proto_version(x->ctx, TLS1_2_VERSION); /* both are known */
    (void)SSL_CTX_set_options(x->ctx, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION |
                                          SSL_OP_NO_TICKET | SSL_OP_CIPHER_SERVER_PREFERENCE);
    (void)SSL_CTX_set_session_cache_mode(x->ctx, SSL_SESS_CACHE_OFF);
    (void)SSL_CTX_set_mode(x->ctx, SSL_MODE_RELEASE_BUFFERS);         /* most connections rest */
    (void)SSL_CTX_set_max_send_fragment(x->ctx, CLIENT_RECORD_BYTES); /* it is in range */
    SSL_CTX_set_default_passwd_cb(x->ctx, no_passphrase);
    TRY(check_secret(key, err));
    if (SSL_CTX_use_certificate_chain_file(x->ctx, cert) != 1)
        TRY(refuse("certificate", cert, err));
    if (SSL_CTX_use_PrivateKey_file(x->ctx, key, SSL_FILETYPE_PEM) != 1)
        TRY(refuse("private key", key, err));
    if (SSL_CTX_check_private_key(x->ctx) != 1) /* it may be of another kind than the certificate */
        TRY(refuse("certificate's private key", key, err));
    if (ca != NULL && SSL_CTX_load_verify_locations(x->ctx, ca, NULL) != 1)
        TRY(refuse("certificate authority", ca, err));
    if (ca != NULL)
        SSL_CTX_set_verify(x->ctx, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, verify_peer);
    find_binding(x);
out:
    if (st == ST_OK)
        *out = x;
    else
        tls_context_close(x);
    return st;
}

enum status tls_context_open_peers(const char *cert, const char *key, const char *ca,
                                   struct tls_context **out, struct err *err)
{
    enum status st = tls_context_open(cert, key, ca, out, err);

    if (st != ST_OK)
        return st;
    (void)SSL_CTX_set_min_proto_version((*out)->ctx, TLS1_3_VERSION); /* all three are known */
    (void)SSL_CTX_set_purpose((*out)->ctx, X509_PURPOSE_SSL_SERVER);
    (void)SSL_CTX_set_num_tickets((*out)->ctx, 0);
    (void)SSL_CTX_clear_mode((*out)->ctx, SSL_MODE_RELEASE_BUFFERS); /* these are never idle */
    (void)SSL_CTX_set_max_send_fragment((*out)->ctx, SSL3_RT_MAX_PLAIN_LENGTH);
    return ST_OK;
}

enum status tls_context_read_revocations(struct tls_context *x, const char *path, struct err *err)
{
    if (path == NULL)
        return ST_OK;
    return tls_revocations_read(path, SSL_CTX_get_cert_store(x->ctx), &x->revocations, err);
}

void tls_context_make_certificate_optional(struct tls_context *x)
{
    SSL_CTX_set_verify(x->ctx, SSL_VERIFY_PEER, verify_peer);
}

const char *tls_context_verify_own(const struct tls_context *x)
{
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    STACK_OF(X509) *chain = NULL;
    const char *problem = NULL;

    ASSERT(check != NULL);                          /* only fails for lack of memory */
    (void)SSL_CTX_get0_chain_certs(x->ctx, &chain); /* it may be empty */
    if (X509_STORE_CTX_init(check, SSL_CTX_get_cert_store(x->ctx), SSL_CTX_get0_certificate(x->ctx),
                            chain) == 1 &&
        X509_STORE_CTX_set_purpose(check, X509_PURPOSE_SSL_SERVER) == 1) {
        X509_STORE_CTX_set_flags(check, X509_V_FLAG_NO_CHECK_TIME);
        if (X509_verify_cert(check) != 1)
            problem = X509_verify_cert_error_string(X509_STORE_CTX_get_error(check));
        else if (tls_revocations_cover(x->revocations, X509_STORE_CTX_get0_chain(check)))
            problem = X509_verify_cert_error_string(X509_V_ERR_CERT_REVOKED);
    }
    X509_STORE_CTX_free(check);
    ERR_clear_error();
    return problem;
}

static int64_t unix_seconds(const ASN1_TIME *time)
{
    struct tm parts = {0};

    return ASN1_TIME_to_tm(time, &parts) == 1 ? timegm(&parts) : 0;
}

bool tls_file_validity(const char *path, enum tls_file kind, struct tls_validity *out)
{
    BIO *file = BIO_new_file(path, "r");
    bool found = false;
    X509 *cert;

    while (file != NULL &&
           (cert = PEM_read_bio_X509_AUX(file, NULL, no_passphrase, NULL)) != NULL) {
        struct tls_validity v = {unix_seconds(X509_get0_notBefore(cert)),
                                 unix_seconds(X509_get0_notAfter(cert))};

        if (!found ||
            (kind == TLS_FILE_CHAIN ? v.until_s < out->until_s : v.until_s > out->until_s))
            *out = v;
        found = true;
        X509_free(cert);
    }
    BIO_free(file);
    ERR_clear_error(); /* the end of the file counts as one */
    return found;
}

void tls_context_close(struct tls_context *x)
{
    if (x == NULL)
        return;
    SSL_CTX_free(x->ctx);
    tls_revocations_free(x->revocations);
    pthread_mutex_destroy(&x->mu);
    free(x);
}

void tls_context_replace(struct tls_context *x, struct tls_context *fresh_take)
{
    struct tls_revocations *old_revocations;
    SSL_CTX *old;

    pthread_mutex_lock(&x->mu);
    old = x->ctx;
    x->ctx = fresh_take->ctx;
    x->binding = fresh_take->binding;
    old_revocations = x->revocations;
    x->revocations = fresh_take->revocations;
    x->generation++;
    pthread_mutex_unlock(&x->mu);
    fresh_take->revocations = old_revocations;
    fresh_take->ctx = old; /* each of its connections holds a reference */
    tls_context_close(fresh_take);
}

struct bytes tls_binding(const struct tls *t)
{
    return bytes_of(t->binding.hash, t->binding.len);
}

bool tls_peer_identity(const struct tls *t, struct tls_identity *out)
{
    const X509 *cert = SSL_get0_peer_certificate(t->ssl);

    if (cert == NULL || SSL_get_verify_result(t->ssl) != X509_V_OK)
        return false;
    tls_identity_of(cert, out);
    return true;
}

bool tls_context_identify(struct tls_context *x, const struct bytes *chain, size_t n,
                          struct tls_identity *out)
{
    STACK_OF(X509) *certs = tls_chain_parse(chain, n);
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    SSL_CTX *ctx;
    bool is_valid;

    pthread_mutex_lock(&x->mu);
    ctx = x->ctx;
    is_valid = SSL_CTX_up_ref(ctx) == 1;
    pthread_mutex_unlock(&x->mu);
    ASSERT(is_valid && check != NULL); /* they fail only for lack of memory */
    is_valid = certs != NULL &&
               X509_STORE_CTX_init(check, SSL_CTX_get_cert_store(ctx), sk_X509_value(certs, 0),
                                   certs) == 1 &&
               X509_STORE_CTX_set_purpose(check, X509_PURPOSE_SSL_CLIENT) == 1 &&
               X509_verify_cert(check) == 1 && !is_revoked(x, X509_STORE_CTX_get0_chain(check));
    if (is_valid)
        tls_identity_of(sk_X509_value(certs, 0), out);
    X509_STORE_CTX_free(check);
    sk_X509_pop_free(certs, X509_free);
    SSL_CTX_free(ctx);
    ERR_clear_error();
    return is_valid;
}

void tls_leave_thread(void)
{
    OPENSSL_thread_stop();
}

struct tls *tls_new(struct tls_context *x)
{
    struct tls *t = xcalloc(1, sizeof *t);

    pthread_mutex_lock(&x->mu);
    t->ssl = SSL_new(x->ctx);
    t->binding = x->binding;
    t->generation = x->generation;
    pthread_mutex_unlock(&x->mu);
    t->in = BIO_new(BIO_s_mem());
    t->out = BIO_new(BIO_s_mem());
    ASSERT(t->ssl != NULL && t->in != NULL && t->out != NULL); /* memory */
    t->context = x;
    ASSERT(SSL_set_app_data(t->ssl, t) == 1); /* memory */
    SSL_set_bio(t->ssl, t->in, t->out);
    SSL_set_accept_state(t->ssl);
    return t;
}

struct tls *tls_new_dialled(struct tls_context *x)
{
    struct tls *t = tls_new(x);

    SSL_set_connect_state(t->ssl);
    return t;
}

void tls_free(struct tls *t)
{
    if (t == NULL)
        return;
    SSL_free(t->ssl);
    free(t->refusal);
    free(t);
}

const struct tls_refusal *tls_refusal(const struct tls *t)
{
    return t != NULL ? t->refusal : NULL;
}

void tls_put(struct tls *t, struct bytes received)
{
    bool done = BIO_write(t->in, received.ptr, (int)received.len) == (int)received.len;

    ASSERT(done); /* it grows */
}

size_t tls_waiting(const struct tls *t)
{
    return BIO_ctrl_pending(t->in) + (size_t)SSL_pending(t->ssl);
}

static void take_out(struct tls *t, struct buf *out)
{
    size_t n = BIO_ctrl_pending(t->out);

    if (n > 0)
        out->len += (size_t)BIO_read(t->out, buf_reserve(out, n), (int)n);
}

static enum tls_result result_of(struct tls *t, int rc)
{
    int e = SSL_get_error(t->ssl, rc);

    return e == SSL_ERROR_WANT_READ || e == SSL_ERROR_WANT_WRITE ? TLS_WANTS_MORE : TLS_OVER;
}

enum tls_result tls_greet(struct tls *t, struct buf *out, char *why, size_t size)
{
    enum tls_result r = TLS_DONE;
    int rc;

    ERR_clear_error();
    rc = SSL_do_handshake(t->ssl);
    if (rc != 1)
        r = result_of(t, rc);
    if (r == TLS_OVER) {
        long verified = SSL_get_verify_result(t->ssl);

        (void)snprintf(why, size, "%s%s%s", why_not((char[160]){0}, 160), /* cut if longer */
                       verified != X509_V_OK ? ": " : "",
                       verified != X509_V_OK ? X509_verify_cert_error_string(verified) : "");
    }
    take_out(t, out);
    return r;
}

/* A connection may live for months, so a new revocation list also applies to the open ones. */
static bool has_been_revoked(struct tls *t)
{
    uint32_t generation = t->context->generation;

    if (generation == t->generation)
        return false;
    if (is_revoked(t->context, SSL_get0_verified_chain(t->ssl))) {
        note_refusal(t, SSL_get0_peer_certificate(t->ssl), true);
        return true;
    }
    t->generation = generation;
    return false;
}

enum tls_result tls_read(struct tls *t, uint8_t *to, size_t *io_len)
{
    enum tls_result r;
    int n;

    if (*io_len == 0)
        return TLS_WANTS_MORE;
    if (has_been_revoked(t))
        return TLS_OVER;
    ERR_clear_error();
    n = SSL_read(t->ssl, to, *io_len > INT_MAX ? INT_MAX : (int)*io_len);
    if (n > 0) {
        *io_len = (size_t)n;
        return TLS_DONE;
    }
    r = result_of(t, n);
    ERR_clear_error();
    return r;
}

bool tls_seal(struct tls *t, struct bytes data, struct buf *out)
{
    bool good = true;

    while (good && data.len > 0) {
        int n = SSL_write(t->ssl, data.ptr, data.len > INT_MAX ? INT_MAX : (int)data.len);

        good = n > 0;
        data = bytes_of(data.ptr + (good ? n : 0), data.len - (size_t)(good ? n : 0));
    }
    ERR_clear_error();
    take_out(t, out);
    return good;
}

void tls_end(struct tls *t, struct buf *out)
{
    if (SSL_is_init_finished(t->ssl))
        (void)SSL_shutdown(t->ssl); /* the peer's own farewell is not waited for */
    ERR_clear_error();
    take_out(t, out);
}
