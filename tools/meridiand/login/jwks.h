/*
 * jwks.h - the signing keys of a token issuer: a JSON Web Key Set (RFC 7517) in a file or at a URL.
 *
 * The keys are cached. The login that finds them old, or lacks a key, reads them again on its own
 * thread and without a lock. Meanwhile only the logins that lack a key wait.
 * Thread: any. The lock is a leaf.
 */
#ifndef MRD_TOOLS_MERIDIAND_LOGIN_JWKS_H
#define MRD_TOOLS_MERIDIAND_LOGIN_JWKS_H

#include "base/arena.h"
#include "base/log.h"
#include "base/signature.h"
#include "tools/meridiand/login/login_wait.h"

enum {
    JWKS_REFRESH_S = 300,  /* age at which keys are read again */
    JWKS_RETRY_S = 30,     /* pause after a failure, while the old keys are used */
    JWKS_MAX_AGE_S = 3600, /* age at which they are no longer used */
    JWKS_PAUSE_MS = 1000,  /* least time between two reads, which any client can cause */
    JWKS_TIMEOUT_MS = 3000,
    JWKS_BYTES_MAX = 1024 * 1024,
    JWKS_KEYS_MAX = 100
};

struct jwk {
    const char *id, *algorithm; /* NULL if the key names none */
    struct public_key key;
};

struct jwk_set {
    struct jwk *keys;
    size_t n;
};

struct jwks;

bool jwks_is_url(const char *source);
/* A file is read at once, and a URL by the first login. A URL must be https, unless its host is
 * loopback. `ca_file` is NULL for the system's CAs. The strings and `log` are borrowed. */
enum status jwks_open(const char *source, const char *ca_file, struct logger *log,
                      struct jwks **out, struct err *err) MRD_CHECKED;
void jwks_close(struct jwks *j); /* NULL is fine */

enum jwks_age { JWKS_CACHED, JWKS_FRESH };
/* Copies the keys into `mem`. Fresh keys are read after this call began. Returns false if there are
 * none; the log then says why. */
bool jwks_get(struct jwks *j, enum jwks_age age, struct login_wait wait, struct arena *mem,
              struct jwk_set *out);

#endif
