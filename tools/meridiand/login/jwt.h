/*
 * jwt.h - checks a signed JSON Web Token (RFC 7519).
 *
 * Only public-key algorithms are accepted, and keys come only from the configured key set, whatever
 * the token's header names. Thread: any.
 */
#ifndef MRD_TOOLS_MERIDIAND_LOGIN_JWT_H
#define MRD_TOOLS_MERIDIAND_LOGIN_JWT_H

#include "tools/meridiand/login/jwks.h"
#include "tools/meridiand/login/login_proof.h"

/* The issuer's clock may be so far ahead. An expired token gets no such allowance. */
enum { JWT_CLOCK_SKEW_S = 60 };

struct jwt_policy {
    const char *issuer, *audience;
    const char *name_claim, *groups_claim;
    struct jwks *keys;
};

/* Sets *out, in `mem`. ST_RETRY: the keys are not available, so there is no verdict. */
enum status jwt_check(const struct jwt_policy *policy, const char *token, struct login_wait wait,
                      struct arena *mem, struct login_proof *out, struct err *err) MRD_CHECKED;

/* Returns the name in a token that claims to be from the policy's issuer, or NULL. Nothing is
 * verified. */
const char *jwt_claimed_name(const struct jwt_policy *policy, const char *token, struct arena *mem,
                             bool *out_has_audience);

#endif
