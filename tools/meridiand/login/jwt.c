#include "tools/meridiand/login/jwt.h"

#include <jansson.h>

#include "base/text.h"
#include "tools/meridiand/login/base64url.h"

struct algorithm {
    const char *name;
    enum public_key_kind key;
    struct signature_scheme scheme;
};

static const struct algorithm algorithms[] = {
    {"RS256", PUBLIC_KEY_RSA, {SHA2_256, false}},  {"RS384", PUBLIC_KEY_RSA, {SHA2_384, false}},
    {"RS512", PUBLIC_KEY_RSA, {SHA2_512, false}},  {"PS256", PUBLIC_KEY_RSA, {SHA2_256, true}},
    {"PS384", PUBLIC_KEY_RSA, {SHA2_384, true}},   {"PS512", PUBLIC_KEY_RSA, {SHA2_512, true}},
    {"ES256", PUBLIC_KEY_P256, {SHA2_256, false}}, {"ES384", PUBLIC_KEY_P384, {SHA2_384, false}},
    {"ES512", PUBLIC_KEY_P521, {SHA2_512, false}}, {"EdDSA", PUBLIC_KEY_ED25519, {SHA2_512, false}},
};

struct token {
    json_t *header, *claims; /* owned; both are objects if the token is well-formed */
    struct bytes signed_text, signature_text;
};

static json_t *parse_part(const char *from, const char *to, struct arena *mem)
{
    struct bytes json;

    if (!base64url_decode(bytes_of(from, (size_t)(to - from)), mem, &json))
        return NULL;
    return json_loadb((const char *)json.ptr, json.len, JSON_REJECT_DUPLICATES, NULL);
}

/* token_fini() must follow in any case. */
static bool token_parse(const char *text, struct arena *mem, struct token *out)
{
    const char *first_dot = strchr(text, '.');
    const char *second_dot = first_dot != NULL ? strchr(first_dot + 1, '.') : NULL;

    *out = (struct token){0};
    if (second_dot == NULL)
        return false;
    out->header = parse_part(text, first_dot, mem);
    out->claims = parse_part(first_dot + 1, second_dot, mem);
    out->signed_text = bytes_of(text, (size_t)(second_dot - text));
    out->signature_text = bytes_str(second_dot + 1);
    return json_is_object(out->header) && json_is_object(out->claims);
}

static void token_fini(struct token *t)
{
    json_decref(t->header);
    json_decref(t->claims);
}

static const char *text_member(const json_t *object, const char *name)
{
    return json_string_value(json_object_get(object, name));
}

static const struct algorithm *algorithm_of(const struct token *t)
{
    for (size_t i = 0; i < sizeof algorithms / sizeof *algorithms; i++)
        if (same_text(algorithms[i].name, text_member(t->header, "alg")))
            return &algorithms[i];
    return NULL;
}

/* Reads a claim that is a string or an array of strings. */
static struct name_list list_claim(const struct token *t, const char *name, struct arena *mem)
{
    const json_t *claim = json_object_get(t->claims, name);
    struct name_list list = {0};

    for (size_t i = 0; i < (json_is_array(claim) ? json_array_size(claim) : 1); i++) {
        const char *text =
            json_string_value(json_is_array(claim) ? json_array_get(claim, i) : claim);

        if (text != NULL)
            name_list_add(&list, arena_strdup(mem, text), mem);
    }
    return list;
}

static const char *name_of(const struct jwt_policy *policy, const struct token *t,
                           struct arena *mem)
{
    const char *name = text_member(t->claims, policy->name_claim);

    return name != NULL && *name != '\0' ? arena_strdup(mem, name) : NULL;
}

static const char *time_fault(const struct token *t)
{
    const json_t *expiry = json_object_get(t->claims, "exp");
    const json_t *start = json_object_get(t->claims, "nbf");
    double now_s = (double)time(NULL);

    if (!json_is_number(expiry))
        return "no_expiry";
    if (json_number_value(expiry) <= now_s)
        return "expired_token";
    if (start != NULL &&
        (!json_is_number(start) || json_number_value(start) > now_s + JWT_CLOCK_SKEW_S))
        return "token_not_yet_valid";
    return NULL;
}

/* Some issuers let their users enter any address. */
static bool has_unverified_email(const struct jwt_policy *policy, const struct token *t)
{
    const json_t *verified = json_object_get(t->claims, "email_verified");

    return strcmp(policy->name_claim, "email") == 0 && verified != NULL &&
           !json_is_true(verified) && !same_text(json_string_value(verified), "true");
}

static bool has_audience(const struct jwt_policy *policy, const struct token *t, struct arena *mem)
{
    struct name_list audiences = list_claim(t, "aud", mem);

    for (size_t i = 0; i < audiences.n; i++)
        if (strcmp(audiences.names[i], policy->audience) == 0)
            return true;
    return false;
}

/* Checks all but the signature, so that a token that is useless anyway causes no read of keys. */
static const char *content_fault(const struct jwt_policy *policy, const struct token *t,
                                 struct arena *mem)
{
    return algorithm_of(t) == NULL                                     ? "unsupported_algorithm"
           : json_object_get(t->header, "crit") != NULL                ? "unsupported_extension"
           : !same_text(text_member(t->claims, "iss"), policy->issuer) ? "wrong_issuer"
           : !has_audience(policy, t, mem)                             ? "wrong_audience"
           : name_of(policy, t, mem) == NULL                           ? "no_name"
           : has_unverified_email(policy, t)                           ? "unverified_email"
                                                                       : time_fault(t);
}

enum signature_verdict { SIGNATURE_VALID, SIGNATURE_WRONG, SIGNATURE_KEY_UNKNOWN };

/* Without an id in the token, a signature that fits no key may be that of a new one. */
static enum signature_verdict verify(const struct token *t, struct jwk_set set, struct arena *mem)
{
    const struct algorithm *algorithm = algorithm_of(t);
    const char *id = text_member(t->header, "kid");
    enum signature_verdict verdict = SIGNATURE_KEY_UNKNOWN;
    struct bytes signature;

    if (!base64url_decode(t->signature_text, mem, &signature))
        return SIGNATURE_WRONG;
    for (size_t i = 0; i < set.n; i++) {
        const struct jwk *k = &set.keys[i];

        if (id != NULL && !same_text(k->id, id))
            continue;
        if (id != NULL)
            verdict = SIGNATURE_WRONG;
        if (k->key.kind == algorithm->key &&
            (k->algorithm == NULL || strcmp(k->algorithm, algorithm->name) == 0) &&
            signature_verify(&k->key, algorithm->scheme, t->signed_text, signature))
            return SIGNATURE_VALID;
    }
    return verdict;
}

enum status jwt_check(const struct jwt_policy *policy, const char *token, struct login_wait wait,
                      struct arena *mem, struct login_proof *out, struct err *err)
{
    enum signature_verdict verdict = SIGNATURE_KEY_UNKNOWN;
    struct jwk_set set;
    struct token t;
    enum status st = ST_OK;

    *out = (struct login_proof){.fault = "malformed_token"};
    if (!token_parse(token, mem, &t))
        goto out;
    out->fault = content_fault(policy, &t, mem);
    if (out->fault != NULL)
        goto out;
    for (int i = 0; i < 2 && verdict == SIGNATURE_KEY_UNKNOWN; i++) {
        if (!jwks_get(policy->keys, i == 0 ? JWKS_CACHED : JWKS_FRESH, wait, mem, &set))
            TRY(err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                        "the issuer's keys cannot be read"));
        verdict = verify(&t, set, mem);
    }
    if (verdict != SIGNATURE_VALID) {
        out->fault = verdict == SIGNATURE_WRONG ? "wrong_signature" : "unknown_key";
        goto out;
    }
    out->identity = name_of(policy, &t, mem);
    out->groups = list_claim(&t, policy->groups_claim, mem);
out:
    token_fini(&t);
    return st;
}

const char *jwt_claimed_name(const struct jwt_policy *policy, const char *token, struct arena *mem,
                             bool *out_has_audience)
{
    const char *name = NULL;
    struct token t;

    if (token_parse(token, mem, &t) && same_text(text_member(t.claims, "iss"), policy->issuer))
        name = name_of(policy, &t, mem);
    *out_has_audience = name != NULL && has_audience(policy, &t, mem);
    token_fini(&t);
    return name;
}
