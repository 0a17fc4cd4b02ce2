#include "base/sha2.h"

#include <openssl/evp.h>

#include "base/check.h"

void sha2(enum sha2_kind kind, struct bytes data, uint8_t *out)
{
    const EVP_MD *md = kind == SHA2_224   ? EVP_sha224()
                       : kind == SHA2_256 ? EVP_sha256()
                       : kind == SHA2_384 ? EVP_sha384()
                                          : EVP_sha512();
    bool done = EVP_Digest(data.ptr, data.len, out, NULL, md, NULL) == 1;

    ASSERT(done); /* it fails for want of memory alone */
}
