/*
 * tls.h - TLS as bytes in and bytes out: the door to OpenSSL's libssl.
 *
 * Knows no socket. What the peer has sent is put in, what it said comes out; what is to be said is sealed into a buffer that somebody else
 * sends. Thread: a context is shared by all, a connection belongs to one thread at a time.
 */
#ifndef MRD_BASE_TLS_H
#define MRD_BASE_TLS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"

enum { TLS_RECORD_MAX = 16 * 1024 + 256 + 5 }; /* a whole one as it comes */

/* The server's certificate, and whose clients it takes. */
struct tls_context;
/* Files in PEM form. cert: with those that lead to its authority behind it. ca: clients must have a certificate of these; NULL: they need none. F0000 */
enum status tls_context_open(const char *cert, const char *key, const char *ca,
                             struct tls_context **out, struct err *err) MRD_CHECKED;
/*
 * Between nodes: either side may begin, by TLS 1.3, and each must have a certificate for a server (serverAuth) of the authority. So one
 * that it gave to a SQL client lets nobody in. Names are not compared: nodes move, and all of them are trusted alike. F0000
 */
enum status tls_context_open_peers(const char *cert, const char *key, const char *ca,
                                   struct tls_context **out, struct err *err) MRD_CHECKED;
/* The next two must precede the first connection. This one reads certificate revocation lists, in
 * PEM or DER form, which CAs of the context must have signed; `path` may be NULL. The dates of a
 * list are ignored, so that a late renewal does not lock out every peer. F0000 */
enum status tls_context_read_revocations(struct tls_context *x, const char *path,
                                         struct err *err) MRD_CHECKED;
/* Accepts clients without a certificate. One that is presented must still be valid. */
void tls_context_make_certificate_optional(struct tls_context *x);
/* Why a node with the same CAs would refuse this context's certificate, or NULL. Dates are not
 * checked. */
const char *tls_context_verify_own(const struct tls_context *x);
void tls_context_close(struct tls_context *x); /* NULL is fine */
/* Gives back what OpenSSL keeps for the calling thread, which it does by itself when a thread is gone. */
void tls_leave_thread(void);
/* Makes new connections of `x` use the certificates of `fresh_take`. Open ones keep theirs,
 * but end at their next read if the peer's certificate is now revoked. */
void tls_context_replace(struct tls_context *x, struct tls_context *fresh_take);

/* A chain needs all of its certificates; of a list of CAs any one is enough. */
enum tls_file { TLS_FILE_CHAIN, TLS_FILE_CAS };
struct tls_validity {
    int64_t from_s, until_s; /* Unix time */
};
/* The validity of the certificate in a PEM file whose expiry makes the file useless. False: the
 * file has none. */
bool tls_file_validity(const char *path, enum tls_file kind, struct tls_validity *out);

struct tls;
struct tls *tls_new(struct tls_context *x);         /* for a connection that was accepted */
struct tls *tls_new_dialled(struct tls_context *x); /* this side begins */
void tls_free(struct tls *t);                       /* NULL is fine */

/* The channel binding tls-server-end-point of this connection. Empty: its certificate has none. */
struct bytes tls_binding(const struct tls *t);

/* The subject of a verified certificate. A name that is missing or too long is empty. */
struct tls_identity {
    char common_name[256];
    char distinguished_name[1024]; /* as in RFC 2253 */
};
/* Returns false if the peer has presented no certificate. */
bool tls_peer_identity(const struct tls *t, struct tls_identity *out);
/* The same for a client of another TLS library, which has proved that it has the key. `chain` is in
 * DER form and begins with the client's certificate. Returns false unless `x` would accept it. */
bool tls_context_identify(struct tls_context *x, const struct bytes *chain, size_t n,
                          struct tls_identity *out);

struct tls_refusal {
    struct tls_identity claimed; /* which the peer has not proved */
    bool is_revoked;             /* otherwise it is invalid */
};
/* Returns NULL unless the peer's certificate has ended the connection. `t` may be NULL. */
const struct tls_refusal *tls_refusal(const struct tls *t);

/* What came from the peer. */
void tls_put(struct tls *t, struct bytes received);
size_t tls_waiting(const struct tls *t); /* bytes of it that have not been read */

enum tls_result { TLS_DONE, TLS_WANTS_MORE, TLS_OVER };
/* The greeting, as often as it wants more. What is to be sent is appended to `out`, also before TLS_OVER. */
enum tls_result tls_greet(struct tls *t, struct buf *out, char *why, size_t size);
/* TLS_DONE: *io_len bytes are at `to`. TLS_OVER: the peer has closed, or broken the rules. */
enum tls_result tls_read(struct tls *t, uint8_t *to, size_t *io_len);
/* Appends the data as it leaves, behind what TLS has to say itself. False: it is over. */
bool tls_seal(struct tls *t, struct bytes data, struct buf *out);
/* A farewell, so that nobody takes the end for a cut. */
void tls_end(struct tls *t, struct buf *out);

#endif
