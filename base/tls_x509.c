#include "base/tls_x509.h"

#include <openssl/err.h>
#include <openssl/pem.h>

#include "base/array.h"
#include "base/check.h"

struct tls_revocations {
    ARRAY_OF(X509_CRL *)
};

static enum status refuse(const char *path, const char *problem, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR,
                   "revocation list \"%s\" cannot be used: %s", path, problem);
}

static bool read_der(struct bytes content, struct tls_revocations *r)
{
    const unsigned char *at = content.ptr, *end = at + content.len;
    X509_CRL *list;

    while (at < end && (list = d2i_X509_CRL(NULL, &at, end - at)) != NULL)
        *ARRAY_PUSH(r) = list;
    return at == end;
}

/* OpenSSL skips what it does not recognize, such as an indented list, so the lists are counted. */
static bool read_pem(struct bytes content, struct tls_revocations *r)
{
    static const char label[] = "X509 CRL-----"; /* of a list's first line and of its last */
    BIO *text = BIO_new_mem_buf(content.ptr, (int)content.len);
    char no_passphrase[] = "";
    size_t n_labels = 0;
    X509_CRL *list;

    while (text != NULL && (list = PEM_read_bio_X509_CRL(text, NULL, NULL, no_passphrase)) != NULL)
        *ARRAY_PUSH(r) = list;
    BIO_free(text);
    for (size_t i = 0; i < content.len; i++)
        n_labels += bytes_starts(bytes_of(content.ptr + i, content.len - i), bytes_str(label));
    return n_labels == 2 * r->n;
}

/* Returns false if the file has no list, or one that cannot be read. */
static bool read_lists(BIO *file, struct tls_revocations *r)
{
    enum { CHUNK_BYTES = 4096, FILE_BYTES_MAX = 256 * 1024 * 1024 };
    struct buf content = {0};
    bool is_whole = false;
    int n = 0;

    while (content.len < FILE_BYTES_MAX &&
           (n = BIO_read(file, buf_reserve(&content, CHUNK_BYTES), CHUNK_BYTES)) > 0)
        content.len += (size_t)n;
    if (n == 0 && content.len > 0) /* every list in DER form has a zero byte */
        is_whole = memchr(content.ptr, 0, content.len) != NULL ? read_der(buf_bytes(&content), r)
                                                               : read_pem(buf_bytes(&content), r);
    buf_fini(&content);
    return is_whole && r->n > 0;
}

/* The list of another CA would revoke nothing, without a word. */
static bool is_signed_by_any(X509_CRL *list, STACK_OF(X509) * cas)
{
    for (int i = 0; i < sk_X509_num(cas); i++) {
        const X509 *ca = sk_X509_value(cas, i);

        if (X509_NAME_cmp(X509_CRL_get_issuer(list), X509_get_subject_name(ca)) == 0 &&
            X509_CRL_verify(list, X509_get0_pubkey(ca)) == 1)
            return true;
    }
    return false;
}

enum status tls_revocations_read(const char *path, X509_STORE *cas, struct tls_revocations **out,
                                 struct err *err)
{
    struct tls_revocations *r = xcalloc(1, sizeof *r);
    STACK_OF(X509) *certs = X509_STORE_get1_all_certs(cas);
    BIO *file = BIO_new_file(path, "rb");
    enum status st = ST_OK;

    if (file == NULL)
        TRY(refuse(path, "the file cannot be opened", err));
    if (!read_lists(file, r))
        TRY(refuse(path, "it is damaged, or not a CRL in PEM or DER form", err));
    for (size_t i = 0; i < r->n; i++)
        if (!is_signed_by_any(r->items[i], certs))
            TRY(refuse(path, "no certificate in the file of CAs has signed it", err));
    *out = r;
    r = NULL;
out:
    tls_revocations_free(r);
    BIO_free(file);
    sk_X509_pop_free(certs, X509_free);
    ERR_clear_error();
    return st;
}

void tls_revocations_free(struct tls_revocations *r)
{
    if (r == NULL)
        return;
    for (size_t i = 0; i < r->n; i++)
        X509_CRL_free(r->items[i]);
    ARRAY_FINI(r);
    free(r);
}

bool tls_revocations_cover(const struct tls_revocations *r, STACK_OF(X509) * chain)
{
    for (size_t i = 0; r != NULL && i < r->n; i++)
        for (int k = 0; k < sk_X509_num(chain); k++)
            if (X509_CRL_get0_by_cert(r->items[i], NULL, sk_X509_value(chain, k)) == 1)
                return true;
    return false;
}

STACK_OF(X509) * tls_chain_parse(const struct bytes *der, size_t n)
{
    STACK_OF(X509) *chain = n > 0 ? sk_X509_new_null() : NULL;

    for (size_t i = 0; chain != NULL && i < n; i++) {
        const unsigned char *at = der[i].ptr;
        X509 *cert = d2i_X509(NULL, &at, (long)der[i].len);

        if (cert == NULL || sk_X509_push(chain, cert) <= 0) {
            X509_free(cert);
            sk_X509_pop_free(chain, X509_free);
            chain = NULL;
        }
    }
    return chain;
}

/* A name that was cut, at its limit or at a zero byte, would be the name of somebody else. */
static void copy_name(const void *name, long len, char *out, size_t size)
{
    out[0] = '\0';
    if (len <= 0 || (size_t)len >= size || memchr(name, 0, (size_t)len) != NULL)
        return;
    memcpy(out, name, (size_t)len);
    out[len] = '\0';
}

void tls_identity_of(const X509 *cert, struct tls_identity *out)
{
    const X509_NAME *subject = X509_get_subject_name(cert);
    int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
    BIO *printed = BIO_new(BIO_s_mem());
    unsigned char *common_name = NULL;
    char *text = NULL;
    long len = 0;

    if (at >= 0)
        len = ASN1_STRING_to_UTF8(&common_name,
                                  X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
    copy_name(common_name, len, out->common_name, sizeof out->common_name);
    OPENSSL_free(common_name);
    len = 0;
    if (printed != NULL && X509_NAME_print_ex(printed, subject, 0, XN_FLAG_RFC2253) > 0)
        len = BIO_get_mem_data(printed, &text);
    copy_name(text, len, out->distinguished_name, sizeof out->distinguished_name);
    BIO_free(printed);
    ERR_clear_error();
}
