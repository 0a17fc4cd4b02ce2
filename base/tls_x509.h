/*
 * tls_x509.h - revocation lists and the names in certificates, for tls.c.
 * Thread: any, but one at a time for a set of lists, because OpenSSL sorts a list when it is used.
 */
#ifndef MRD_BASE_TLS_X509_H
#define MRD_BASE_TLS_X509_H

#include <openssl/x509.h>

#include "base/tls.h"

struct tls_revocations;

/* Reads the lists in a file. Each must be signed by a certificate in `cas`. F0000 */
enum status tls_revocations_read(const char *path, X509_STORE *cas, struct tls_revocations **out,
                                 struct err *err) MRD_CHECKED;
void tls_revocations_free(struct tls_revocations *r); /* NULL is fine */
/* Returns whether any certificate of the chain is revoked. Both arguments may be NULL. */
bool tls_revocations_cover(const struct tls_revocations *r, STACK_OF(X509) * chain);

/* Returns NULL if there is no certificate or one is malformed. The caller frees the result. */
STACK_OF(X509) * tls_chain_parse(const struct bytes *der, size_t n);
void tls_identity_of(const X509 *cert, struct tls_identity *out);

#endif
