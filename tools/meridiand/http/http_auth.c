#include "tools/meridiand/http/http_auth.h"

#include <arpa/inet.h>
#include <pthread.h>
#include <stdio.h>
#include <strings.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/scram_password.h"
#include "base/sha2.h"
#include "sql/catalog/roles.h"
#include "sql/services/monitoring.h"
#include "tools/meridiand/pgwire/listen.h"

enum { CACHED_PASSWORDS = 32, CACHE_S = 60 };

/* A password that has matched a verifier. A new verifier gives another digest. */
struct cached_password {
    uint8_t digest[SHA2_256];
    int64_t expires_mono;
};

struct http_auth {
    const struct http_node *node;
    enum http_reach reach;
    bool sql_is_local; /* the SQL port listens on loopback only */
    struct metric *refusals;
    pthread_mutex_t verify_mu; /* a leaf; limits the hashing of passwords to one CPU */
    pthread_mutex_t mu;        /* a leaf; guards what follows */
    struct cached_password cache[CACHED_PASSWORDS];
    size_t n_cached;
};

struct http_auth *http_auth_new(const struct http_node *node, enum http_reach reach)
{
    struct http_auth *a = xcalloc(1, sizeof *a);
    struct err why;

    a->node = node;
    a->reach = reach;
    a->sql_is_local = listen_check_local(frontend_addr(node->frontend), &why) == ST_OK;
    a->refusals = metrics_counter(node->info->metrics, "meridian_http_login_failures_total",
                                  "Logins that the HTTP port refused.");
    pthread_mutex_init(&a->verify_mu, NULL);
    pthread_mutex_init(&a->mu, NULL);
    return a;
}

void http_auth_free(struct http_auth *a)
{
    pthread_mutex_destroy(&a->verify_mu);
    pthread_mutex_destroy(&a->mu);
    free(a);
}

/* A web page can point a name of its own at this port (DNS rebinding), but the browser then sends
 * that name. It cannot do so with an address or with "localhost". */
static bool is_address_or_localhost(const char *host)
{
    char name[INET6_ADDRSTRLEN];
    struct in6_addr address;
    bool bracketed;
    size_t len;

    if (host == NULL)
        return true; /* not a browser */
    bracketed = host[0] == '[';
    host += bracketed;
    len = strcspn(host, bracketed ? "]" : ":");
    if (len >= sizeof name)
        return false;
    (void)snprintf(name, sizeof name, "%.*s", (int)len, host);
    return strcasecmp(name, "localhost") == 0 ||
           inet_pton(bracketed ? AF_INET6 : AF_INET, name, &address) == 1;
}

/* `superuser` is NULL if the node has no catalog yet. */
static bool needs_no_password(const struct http_auth *a, const struct http_request *request,
                              const struct sql_login *superuser)
{
    switch (a->node->info->options->auth) {
    case AUTH_PASSWORD:
        return false;
    case AUTH_TRUST:
        return a->reach == HTTP_NETWORK || is_address_or_localhost(request->host);
    case AUTH_AUTO:
        break;
    }
    if (!request->from_loopback || !is_address_or_localhost(request->host))
        return false;
    return (a->reach == HTTP_LOOPBACK && a->sql_is_local) ||
           (superuser != NULL && !superuser->guarded);
}

static bool is_cached(struct http_auth *a, const struct cached_password *p)
{
    int64_t now = mono_now();
    bool found = false;

    pthread_mutex_lock(&a->mu);
    for (size_t i = 0; i < CACHED_PASSWORDS; i++)
        found |= a->cache[i].expires_mono > now &&
                 memcmp(a->cache[i].digest, p->digest, sizeof p->digest) == 0;
    pthread_mutex_unlock(&a->mu);
    return found;
}

static bool password_matches(struct http_auth *a, const struct scram_verifier *verifier,
                             const char *password)
{
    struct cached_password p = {.expires_mono = mono_now() + CACHE_S * (int64_t)NS_PER_S};
    uint8_t salted[SCRAM_KEY + SHA2_256];
    bool matches;

    memcpy(salted, verifier->stored_key, SCRAM_KEY);
    sha2(SHA2_256, bytes_str(password), salted + SCRAM_KEY);
    sha2(SHA2_256, bytes_of(salted, sizeof salted), p.digest);
    explicit_bzero(salted, sizeof salted);
    if (is_cached(a, &p))
        return true;
    pthread_mutex_lock(&a->verify_mu);
    matches = scram_password_matches(verifier, bytes_str(password));
    pthread_mutex_unlock(&a->verify_mu);
    if (matches) {
        pthread_mutex_lock(&a->mu);
        a->cache[a->n_cached++ % CACHED_PASSWORDS] = p;
        pthread_mutex_unlock(&a->mu);
    }
    return matches;
}

/* Returns the reason for the log, or NULL. An unknown role has a mock verifier, so its refusal
 * takes as long as that of a wrong password. */
static const char *login_fault(struct http_auth *a, const struct sql_login *login,
                               const char *password)
{
    bool matches = password_matches(a, &login->verifier, password);

    if (login->verifier.iterations > SCRAM_PASSWORD_ITERATIONS_MAX)
        return "too_many_iterations";
    return login->role == 0                           ? "unknown_role"
           : !login->has_password                     ? "no_password"
           : !matches                                 ? "wrong_password"
           : login->valid_until_us <= wall_clock_us() ? "expired_password"
           : !login->may_login                        ? "no_login"
                                                      : NULL;
}

static void log_refusal(struct http_auth *a, const struct http_request *request, const char *reason)
{
    metric_add(a->refusals, 1);
    log_event(a->node->log, LOG_WARN, "http.login", "client=%s user=\"%.63s\" refused=%s",
              request->client, request->user, reason);
}

static bool check_login(struct http_auth *a, const struct http_request *request,
                        struct http_caller *out, struct http_response *refusal)
{
    const char *fault;
    bool may_monitor;

    out->user = request->user;
    if (!sql_login_cached(a->node->db, request->user, &out->login, &may_monitor)) {
        http_reply_text(refusal, HTTP_UNAVAILABLE,
                        "cannot check the login: this node has not reached the catalog's leader "
                        "since it started");
        return false;
    }
    fault = login_fault(a, &out->login, request->password);
    if (fault != NULL) {
        log_refusal(a, request, fault);
        http_reply_text(refusal, HTTP_UNAUTHORIZED, "password authentication failed");
        return false;
    }
    if (!may_monitor || !out->login.may_connect) {
        log_refusal(a, request, "no_privilege");
        http_reply_text(
            refusal, HTTP_FORBIDDEN,
            "permission denied: the role needs pg_monitor, and CONNECT on the database");
        return false;
    }
    return true;
}

bool http_authenticate(struct http_auth *a, const struct http_request *request,
                       struct http_caller *out, struct http_response *refusal)
{
    bool may_monitor, has_catalog;

    if (a->node->info->options->tls_ca != NULL && !request->certified) {
        http_reply_text(refusal, HTTP_FORBIDDEN, "a client certificate of --tls-ca is required");
        return false;
    }
    *out = (struct http_caller){.user = ROLES_SUPERUSER};
    has_catalog = sql_login_cached(a->node->db, out->user, &out->login, &may_monitor);
    if (needs_no_password(a, request, has_catalog ? &out->login : NULL))
        return true;
    if (request->user != NULL && request->password != NULL)
        return check_login(a, request, out, refusal);
    http_reply_text(refusal, HTTP_UNAUTHORIZED, "log in as a role that is a member of pg_monitor");
    return false;
}
