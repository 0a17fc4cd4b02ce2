#include "tools/meridiand/login/login.h"

#include <stdlib.h>

#include "base/audit_file.h"
#include "base/check.h"
#include "base/log_fields.h"
#include "base/scram_password.h"
#include "tools/meridiand/login/login_delay.h"
#include "tools/meridiand/login/login_int.h"
#include "tools/meridiand/pgwire/listen.h"

static enum status load_rules(const struct login_files *files, struct logger *log,
                              struct login_rules **out, struct err *err)
{
    struct login_rules *r = NULL;
    enum status st;

    TRY(login_rules_read(files, log, &r, err));
    TRY(login_rules_validate(r, err));
    for (size_t i = 0; i < r->n; i++)
        if (r->rules[i].warning != NULL)
            log_event(log, LOG_WARN, "config.rule_ineffective",
                      "file=\"%s\" line=%zu message=\"%s\"", files->hba, r->rules[i].hba.line,
                      r->rules[i].warning);
    log_event(log, LOG_INFO, "config.rules_loaded", "file=\"%s\" rules=%zu mappings=%zu",
              files->hba, r->n, r->maps.n);
    *out = login_rules_ref(r);
out:
    login_rules_unref(r);
    return st;
}

enum status logins_open(const struct login_options *opts, struct logins **out, struct err *err)
{
    struct login_rules *rules = NULL;
    struct logins *l;
    enum status st = ST_OK;

    if (opts->files.hba != NULL)
        TRY(load_rules(&opts->files, opts->log, &rules, err));
    l = xcalloc(1, sizeof *l);
    l->opts = *opts;
    l->opts.files = (struct login_files){0};
    l->delay = opts->delay_ns > 0 ? login_delay_new(opts->delay_ns) : NULL;
    l->has_rules = rules != NULL;
    l->rules = rules;
    pthread_mutex_init(&l->mu, NULL);
    *out = l;
out:
    return st;
}

void logins_close(struct logins *l)
{
    if (l == NULL)
        return;
    login_rules_unref(l->rules);
    login_delay_free(l->delay);
    pthread_mutex_destroy(&l->mu);
    free(l);
}

bool logins_have_rules(const struct logins *l)
{
    return l->has_rules;
}

enum status logins_reload(struct logins *l, const struct login_files *files, struct err *err)
{
    struct login_rules *fresh, *old;
    enum status st;

    ASSERT(l->has_rules);
    TRY(load_rules(files, l->opts.log, &fresh, err));
    pthread_mutex_lock(&l->mu);
    old = l->rules;
    l->rules = fresh;
    pthread_mutex_unlock(&l->mu);
    login_rules_unref(old);
out:
    return st;
}

struct login_rules *logins_rules(struct logins *l)
{
    struct login_rules *r;

    ASSERT(l->has_rules);
    pthread_mutex_lock(&l->mu);
    r = login_rules_ref(l->rules);
    pthread_mutex_unlock(&l->mu);
    return r;
}

enum status logins_view(struct logins *l, enum login_view view, status_row_fn row, void *row_arg,
                        struct err *err)
{
    struct login_rules *in_force, *on_disk = NULL;
    enum status st;

    if (!l->has_rules)
        return ST_OK;
    in_force = logins_rules(l);
    TRY(login_rules_read(&in_force->files, NULL, &on_disk, err));
    if (view == LOGIN_VIEW_RULES)
        login_rules_hba_rows(on_disk, row, row_arg);
    else
        login_rules_ident_rows(on_disk, row, row_arg);
out:
    login_rules_unref(on_disk);
    login_rules_unref(in_force);
    return st;
}

/* The log */

bool logins_are_audited(const struct logins *l)
{
    return l->opts.audits || log_audit_file(l->opts.log) != NULL;
}

/* `reason` is NULL if the login was accepted. */
static void audit_attempt(const struct logins *l, const struct login_attempt *a, const char *reason)
{
    struct audit_file *file = log_audit_file(l->opts.log);
    struct audit_record r = {.event = reason == NULL ? "login.accepted" : "login.refused"};

    if (file == NULL)
        return;
    audit_put_text(&r, "client", a->client);
    audit_put_clipped(&r, "database", a->database, 63);
    audit_put_clipped(&r, "user", a->user, 63);
    audit_put_clipped(&r, "role", reason == NULL ? a->role : NULL, 63);
    audit_put_text(&r, "port", a->port->name);
    audit_put_bool(&r, "tls", a->uses_tls);
    audit_put_text(&r, "method", a->method);
    if (a->line != 0)
        audit_put_number(&r, "line", (int64_t)a->line);
    audit_put_clipped(&r, "identity", a->identity, 255);
    audit_put_text(&r, "reason", reason);
    (void)audit_file_write(file, &r); /* nothing refers to it */
}

/* Completes the fields with what is known of the attempt, writes them, and frees them. */
static void log_attempt(const struct logins *l, const struct login_attempt *a, enum log_level level,
                        const char *event, struct buf *fields)
{
    if (a->method != NULL)
        log_add_fields(fields, " method=%s", a->method);
    if (a->line != 0)
        log_add_fields(fields, " line=%zu", a->line);
    if (a->identity != NULL)
        log_add_fields(fields, " identity=\"%.255s\"", a->identity);
    buf_put_u8(fields, 0);
    (l->opts.audits ? log_audit : log_event)(l->opts.log, level, event, "%s",
                                             (const char *)fields->ptr);
    buf_fini(fields);
}

void login_log_refused(const struct logins *l, const struct login_attempt *a, const char *reason,
                       const char *detail)
{
    struct buf fields = {0};

    if (a->is_anonymous)
        return;
    audit_attempt(l, a, reason);
    log_add_fields(&fields, "client=%s user=\"%.63s\" refused=%s database=\"%.63s\"", a->client,
                   a->user, reason, a->database);
    if (detail != NULL)
        log_add_fields(&fields, " error=\"%s\"", detail);
    log_attempt(l, a, LOG_WARN, a->port->event, &fields);
}

void login_log_accepted(const struct logins *l, const struct login_attempt *a)
{
    struct buf fields = {0};

    audit_attempt(l, a, NULL);
    if (!l->opts.audits)
        return;
    log_add_fields(&fields, "client=%s user=\"%.63s\" role=\"%.63s\" database=\"%.63s\" port=%s",
                   a->client, a->user, a->role, a->database, a->port->name);
    log_attempt(l, a, LOG_INFO, "login.accepted", &fields);
}

/* The steps */

enum status login_require_tls(struct logins *l, struct login_attempt *a, struct err *err)
{
    if (a->uses_tls || listen_is_local(&a->address))
        return ST_OK;
    login_log_refused(l, a, "not_encrypted", NULL);
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_AUTHORIZATION_SPECIFICATION,
                  "connections from other machines must be encrypted");
    return err_hint(err, "Connect with sslmode=verify-full (recommended) or sslmode=require.");
}

/* A thread that its port cannot take back never sleeps. Its client is told to come again. */
enum status login_await_verdict(struct logins *l, struct login_attempt *a, const char *fault,
                                struct err *err)
{
    bool may_sleep = a->wait.evicted != NULL, may_reveal = true;
    const struct login_verdict verdict = {
        .address = ip_address_of((const struct sockaddr *)&a->address),
        .user = a->user,
        .has_failed = fault != NULL,
        .now_mono_ns = mono_now(),
        .max_wait_ns = may_sleep ? LOGIN_DELAY_MAX_S * (int64_t)NS_PER_S : 0};
    struct login_wait wait = a->wait;

    if (fault != NULL)
        login_log_refused(l, a, fault, NULL);
    if (l->delay == NULL)
        return ST_OK;
    may_reveal = login_delay_admit(l->delay, &verdict, &wait.deadline_mono_ns);
    while (may_reveal && may_sleep && !login_wait_is_over(wait))
        (void)login_wait_pause(wait); /* the loop's condition tells the same */
    if (may_reveal && !(may_sleep && *wait.evicted))
        return ST_OK;
    if (fault == NULL)
        login_log_refused(l, a, "too_many_failures", NULL);
    (void)err_set(err, ST_RETRY, SQLSTATE_TOO_MANY_CONNECTIONS,
                  "too many failed logins for user \"%.63s\" from this address", a->user);
    return err_hint(err, "Try again in a few seconds.");
}

static bool is_expired(const struct sql_login *login)
{
    struct timespec now;

    (void)clock_gettime(CLOCK_REALTIME, &now); /* cannot fail for this clock */
    return login->valid_until_us <= now.tv_sec * INT64_C(1000000) + now.tv_nsec / NS_PER_US;
}

/* F11: an unknown role has a mock verifier, so every fault costs the same work and gets the same
 * answer. `mismatch` is NULL if the password was right. */
static enum status judge_password(struct logins *l, struct login_attempt *a, const char *mismatch,
                                  struct err *err)
{
    const char *fault = a->login.role == 0       ? "unknown_role"
                        : !a->login.has_password ? "no_password"
                        : mismatch != NULL       ? mismatch
                        : is_expired(&a->login)  ? "expired_password"
                                                 : NULL;
    enum status st = login_await_verdict(l, a, fault, err);

    if (st != ST_OK || fault == NULL)
        return st;
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PASSWORD,
                   "password authentication failed for user \"%.63s\"", a->user);
}

enum status login_check_clear_password(struct logins *l, struct login_attempt *a, struct err *err)
{
    const struct scram_verifier *verifier = &a->login.verifier;
    const char *password, *mismatch = NULL;
    enum status st;

    a->method = "password";
    TRY(a->port->get_secret(a->port_arg, &password, err));
    if (!a->port->password_matches(a->port_arg, verifier, password))
        mismatch = verifier->iterations > SCRAM_PASSWORD_ITERATIONS_MAX ? "too_many_iterations"
                                                                        : "wrong_password";
    st = judge_password(l, a, mismatch, err);
out:
    return st;
}

enum status login_check_password(struct logins *l, struct login_attempt *a, struct err *err)
{
    bool matches = false;
    enum status st;

    if (a->port->exchange_scram == NULL)
        return login_check_clear_password(l, a, err);
    a->method = "scram-sha-256";
    TRY(a->port->exchange_scram(a->port_arg, &a->login.verifier, &matches, err));
    st = judge_password(l, a, matches ? NULL : "wrong_password", err);
out:
    return st;
}

enum status login_check_role(struct logins *l, struct login_attempt *a, struct err *err)
{
    if (a->login.role == 0 || a->login.may_login)
        return ST_OK;
    login_log_refused(l, a, "no_login", NULL);
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_AUTHORIZATION_SPECIFICATION,
                   "role \"%.63s\" is not permitted to log in", a->role);
}
