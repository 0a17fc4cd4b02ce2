#include "base/digest.h"

#include <openssl/err.h>
#include <openssl/evp.h>

_Static_assert(DIGEST_BYTES_MAX >= EVP_MAX_MD_SIZE, "every digest fits");

/* TLS reads the thread's queue of errors, so a failure must not stay in it. */
static bool succeeded(bool ok)
{
    if (!ok)
        ERR_clear_error();
    return ok;
}

bool digest_of(const char *algorithm, struct bytes data, struct digest *out)
{
    return succeeded(
        EVP_Q_digest(NULL, algorithm, NULL, data.ptr, data.len, out->bytes, &out->len) == 1);
}

bool digest_hmac(const char *algorithm, struct bytes key, struct bytes data, struct digest *out)
{
    const void *secret = key.len > 0 ? (const void *)key.ptr : ""; /* NULL would mean "no key" */

    return succeeded(EVP_Q_mac(NULL, "HMAC", NULL, algorithm, NULL, secret, key.len, data.ptr,
                               data.len, out->bytes, sizeof out->bytes, &out->len) != NULL);
}
