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
#include "tools/meridiand/login/login.h"
#include "tools/meridiand/pgwire/listen.h"

enum { RECENT_DIGESTS = 32, RECENT_S = 60 };

struct recent_digests {
    struct {
        uint8_t digest[SHA2_256];
        int64_t expires_mono;
    } items[RECENT_DIGESTS];
    size_t n; /* that were ever added */
};

struct http_auth {
    const struct http_node *node;
    struct logins *logins;
    enum http_reach reach;
    bool sql_is_local; /* the SQL port listens on loopback only */
    struct metric *refusals;
    pthread_mutex_t verify_mu; /* a leaf; limits the hashing of passwords to one CPU */
    pthread_mutex_t mu;        /* a leaf; guards what follows */
    /* Passwords that have matched a verifier. A new verifier gives another digest. */
    struct recent_digests passwords;
    struct recent_digests logged; /* logins that the audit log has */
};

struct http_auth *http_auth_new(const struct http_node *node, enum http_reach reach)
{
    struct http_auth *a = xcalloc(1, sizeof *a);
    struct err why;

    a->node = node;
    a->logins = frontend_logins(node->frontend);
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
    if (!listen_is_local(request->address) || !is_address_or_localhost(request->host))
        return false;
    return (a->reach == HTTP_LOOPBACK && a->sql_is_local) ||
           (superuser != NULL && !superuser->guarded);
}

static bool is_remembered(struct http_auth *a, const struct recent_digests *recent,
                          const uint8_t digest[static SHA2_256])
{
    int64_t now = mono_now();
    bool found = false;

    pthread_mutex_lock(&a->mu);
    for (size_t i = 0; i < RECENT_DIGESTS; i++)
        found |= recent->items[i].expires_mono > now &&
                 memcmp(recent->items[i].digest, digest, SHA2_256) == 0;
    pthread_mutex_unlock(&a->mu);
    return found;
}

static void remember(struct http_auth *a, struct recent_digests *recent,
                     const uint8_t digest[static SHA2_256])
{
    size_t i;

    pthread_mutex_lock(&a->mu);
    i = recent->n++ % RECENT_DIGESTS;
    memcpy(recent->items[i].digest, digest, SHA2_256);
    recent->items[i].expires_mono = mono_now() + RECENT_S * (int64_t)NS_PER_S;
    pthread_mutex_unlock(&a->mu);
}

/* The argument of the port's exchanges. */
struct dialogue {
    struct http_auth *auth;
    const char *secret; /* NULL if the request has none */
};

static bool password_matches(void *arg, const struct scram_verifier *verifier, const char *password)
{
    struct http_auth *a = ((struct dialogue *)arg)->auth;
    uint8_t salted[SCRAM_KEY + SHA2_256], digest[SHA2_256];
    bool matches;

    memcpy(salted, verifier->stored_key, SCRAM_KEY);
    sha2(SHA2_256, bytes_str(password), salted + SCRAM_KEY);
    sha2(SHA2_256, bytes_of(salted, sizeof salted), digest);
    explicit_bzero(salted, sizeof salted);
    if (is_remembered(a, &a->passwords, digest))
        return true;
    pthread_mutex_lock(&a->verify_mu);
    matches = scram_password_matches(verifier, bytes_str(password));
    pthread_mutex_unlock(&a->verify_mu);
    if (matches)
        remember(a, &a->passwords, digest);
    return matches;
}

static enum status get_secret(void *arg, const char **out, struct err *err)
{
    (void)err;
    *out = ((struct dialogue *)arg)->secret;
    return *out != NULL ? ST_OK : ST_NOTFOUND;
}

static enum status find_role(void *arg, const char *name, int64_t deadline_mono_ns,
                             struct sql_login *out, struct err *err)
{
    bool may_monitor;

    (void)deadline_mono_ns;
    if (sql_login_cached(((struct dialogue *)arg)->auth->node->db, name, out, &may_monitor))
        return ST_OK;
    return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                   "cannot check the login: this node has not reached the catalog's leader since "
                   "it started");
}

static const struct login_port http_port = {.name = "http",
                                            .event = "http.login",
                                            .find_role = find_role,
                                            .get_secret = get_secret,
                                            .password_matches = password_matches};

static enum status check_without_rules(struct http_auth *a, const struct http_request *request,
                                       struct login_attempt *attempt, struct err *err)
{
    bool has_catalog =
        find_role(attempt->port_arg, ROLES_SUPERUSER, 0, &attempt->login, err) == ST_OK;
    enum status st;

    if (needs_no_password(a, request, has_catalog ? &attempt->login : NULL)) {
        attempt->user = attempt->role = ROLES_SUPERUSER;
        attempt->method = "trust";
        return ST_OK;
    }
    if (request->user == NULL || request->password == NULL)
        return ST_NOTFOUND;
    attempt->user = attempt->role = request->user;
    TRY(find_role(attempt->port_arg, attempt->user, 0, &attempt->login, err));
    TRY(login_check_password(a->logins, attempt, err));
    st = login_check_role(a->logins, attempt, err);
out:
    return st;
}

/* A request without a user name is from the subject of its token or certificate, or else from the
 * first superuser, whom a rule may trust. */
static enum status check_by_rules(struct http_auth *a, const struct http_request *request,
                                  struct login_attempt *attempt, struct err *err)
{
    if (request->user != NULL) {
        attempt->user = request->user;
    } else if (request->token != NULL) {
        attempt->user = login_name_in_token(a->logins, attempt, request->token);
    } else if (request->certificate != NULL) {
        attempt->user = request->certificate->common_name;
    } else {
        attempt->user = ROLES_SUPERUSER;
        attempt->is_anonymous = true;
    }
    if (attempt->user != NULL)
        return login_by_rules(a->logins, attempt, err);
    attempt->user = "";
    login_log_refused(a->logins, attempt, "foreign_token", NULL);
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_AUTHORIZATION_SPECIFICATION,
                   "the token is not valid");
}

/* A refusal is 401 whatever its reason, so that a browser asks for other credentials. */
static void answer_refusal(struct http_auth *a, const struct login_attempt *attempt, enum status st,
                           const struct err *err, struct http_response *out)
{
    if (st == ST_NOTFOUND || (st == ST_REJECT && attempt->is_anonymous)) {
        http_reply_text(out, HTTP_UNAUTHORIZED, "log in as a role that is a member of pg_monitor");
    } else if (strcmp(err->sqlstate, SQLSTATE_CANNOT_CONNECT_NOW) == 0) {
        http_reply_text(out, HTTP_UNAVAILABLE, err->msg);
    } else {
        metric_add(a->refusals, 1);
        if (strcmp(err->sqlstate, SQLSTATE_TOO_MANY_CONNECTIONS) == 0)
            http_reply_text(out, HTTP_TOO_MANY_REQUESTS, "too many failed logins; try again later");
        else
            http_reply_text(out, HTTP_UNAUTHORIZED,
                            logins_have_rules(a->logins) ? "authentication failed"
                                                         : "password authentication failed");
    }
}

/* A client that is trusted before the node has a catalog has no role yet. */
static bool may_monitor(const struct http_auth *a, const struct login_attempt *attempt)
{
    struct sql_login now;
    bool is_monitor = false;

    return attempt->login.role == 0 ||
           (sql_login_cached(a->node->db, attempt->role, &now, &is_monitor) &&
            now.role == attempt->login.role && is_monitor && now.may_connect);
}

/* Every request logs in, and the console sends several a second. So one line a minute stands for
 * all that are alike. */
static void log_accepted(struct http_auth *a, const struct login_attempt *attempt)
{
    const char *port = strrchr(attempt->client, ':');
    uint8_t digest[SHA2_256];
    struct buf key = {0};

    if (!logins_are_audited(a->logins))
        return;
    buf_put_bytes(&key,
                  bytes_of(attempt->client, port != NULL ? (size_t)(port - attempt->client) : 0));
    buf_put_bytes(&key, bytes_str(attempt->role));
    buf_put_bytes(&key, bytes_str(attempt->method));
    buf_put_bytes(&key, bytes_str(attempt->identity != NULL ? attempt->identity : ""));
    sha2(SHA2_256, buf_bytes(&key), digest);
    buf_fini(&key);
    if (is_remembered(a, &a->logged, digest))
        return;
    remember(a, &a->logged, digest);
    login_log_accepted(a->logins, attempt);
}

static bool admit(struct http_auth *a, const struct http_request *request,
                  struct login_attempt *attempt, struct http_response *refusal)
{
    const struct options *o = a->node->info->options;
    struct err err;
    enum status st;

    if (o->tls_ca != NULL && !o->tls_ca_optional && request->certificate == NULL) {
        login_log_refused(a->logins, attempt, "no_certificate", NULL);
        http_reply_text(refusal, HTTP_FORBIDDEN, "a client certificate of --tls-ca is required");
        return false;
    }
    st = logins_have_rules(a->logins) ? check_by_rules(a, request, attempt, &err)
                                      : check_without_rules(a, request, attempt, &err);
    if (st != ST_OK) {
        answer_refusal(a, attempt, st, &err, refusal);
        return false;
    }
    if (!may_monitor(a, attempt)) {
        metric_add(a->refusals, 1);
        login_log_refused(a->logins, attempt, "no_privilege", NULL);
        http_reply_text(
            refusal, HTTP_FORBIDDEN,
            "permission denied: the role needs pg_monitor, and CONNECT on the database");
        return false;
    }
    log_accepted(a, attempt);
    return true;
}

bool http_authenticate(struct http_auth *a, const struct http_request *request,
                       struct http_caller *out, struct http_response *refusal)
{
    const char *secret = request->token != NULL ? request->token : request->password;
    struct dialogue dialogue = {a, secret};
    struct arena mem;
    struct login_attempt attempt = {.port = &http_port,
                                    .port_arg = &dialogue,
                                    .client = request->client,
                                    .address = *request->address,
                                    .fd = -1,
                                    .uses_tls = a->node->info->options->tls_cert != NULL,
                                    .certificate = request->certificate,
                                    .may_be_web_page = !is_address_or_localhost(request->host),
                                    .user = request->user != NULL ? request->user : "",
                                    .database = CATALOG_DATABASE_NAME,
                                    .wait.deadline_mono_ns =
                                        mono_now() + FRONTEND_STARTUP_MS * (int64_t)NS_PER_MS,
                                    .mem = &mem};
    bool is_admitted;

    if (secret != NULL && strlen(secret) > LOGIN_SECRET_BYTES_MAX) {
        http_reply_text(refusal, HTTP_BAD_REQUEST, "the password or token is too long");
        return false;
    }
    arena_init(&mem, 0);
    is_admitted = admit(a, request, &attempt, refusal);
    if (is_admitted) {
        (void)snprintf(out->user, sizeof out->user, "%s", attempt.role); /* a role's name fits */
        out->login = attempt.login;
    }
    arena_fini(&mem);
    return is_admitted;
}
