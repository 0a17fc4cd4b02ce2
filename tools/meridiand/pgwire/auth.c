/* The SQL port's side of a login: the protocol's exchanges, and --auth where there are no rules. */
#include "base/clock.h"
#include "base/scram_password.h"
#include "sql/func/func.h"
#include "tools/meridiand/pgwire/frontend_int.h"

enum { AUTH_CLEAR_TEXT = 3, AUTH_SASL = 10, AUTH_SASL_CONTINUE = 11, AUTH_SASL_FINAL = 12 };

/* The argument of the port's exchanges. */
struct dialogue {
    struct conn *c;
    struct buf signature; /* SCRAM's last message, which would reveal that the password is right */
    struct bytes secret;  /* in the read buffer, until it is erased */
};

static void ask(struct conn *c, uint32_t what, struct bytes data)
{
    size_t m = wire_begin(&c->w, 'R');

    wire_put_u32(&c->w, what);
    buf_put(&c->w.out, data.ptr, data.len);
    wire_end(&c->w, m);
}

/* The client's next word in the exchange. ST_NOTFOUND: it has left, to ask its user for a password perhaps. */
static enum status take(struct conn *c, struct bytes *out, struct err *err)
{
    struct wire_msg msg;
    enum wire_result r = conn_flush(c) ? wire_read(&c->w, &msg) : WIRE_EOF;

    if (r == WIRE_EOF)
        return ST_NOTFOUND;
    /* A reset, for the unread rest of a token, could keep the client from seeing the error. */
    if (r == WIRE_TOO_BIG && c->w.message_max > WIRE_STARTUP_MAX && wire_drop(&c->w) == WIRE_OK)
        return err_set(err, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION,
                       "the password or token is too long");
    if (r == WIRE_OK && msg.type == 'p') {
        *out = msg.body;
        return ST_OK;
    }
    return err_set(err, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION,
                   r == WIRE_TIMEOUT ? "timed out waiting for the password"
                                     : "a password was expected");
}

static enum status malformed(struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION, "malformed SCRAM message");
}

/* SASLInitialResponse: the mechanism, and the first message. */
static enum status take_first(struct conn *c, struct scram *s, struct bytes *out, struct err *err)
{
    struct bytes body;
    struct wire_rd r;
    const char *mechanism;
    uint32_t len;
    enum status st = ST_OK;

    TRY(take(c, &body, err));
    r = wire_rd_of(body);
    mechanism = wire_get_str(&r);
    len = wire_get_u32(&r);
    *out = wire_get_raw(&r, len);
    if (!wire_rd_done(&r))
        return malformed(err);
    s->plus = s->binding.len > 0 && strcmp(mechanism, SCRAM_MECHANISM_PLUS) == 0;
    if (!s->plus && strcmp(mechanism, SCRAM_MECHANISM) != 0)
        return err_set(err, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION,
                       "client selected an invalid SASL authentication mechanism");
out:
    return st;
}

static enum status exchange(struct conn *c, struct scram *s, enum scram_result *out,
                            struct buf *out_signature, struct err *err)
{
    /* Lists: an empty name ends them. */
    static const char plain[] = SCRAM_MECHANISM "\0";
    static const char bound[] = SCRAM_MECHANISM_PLUS "\0" SCRAM_MECHANISM "\0";
    struct buf reply = {0};
    struct bytes message;
    enum status st = ST_OK;

    ask(c, AUTH_SASL,
        s->binding.len > 0 ? bytes_of(bound, sizeof bound) : bytes_of(plain, sizeof plain));
    TRY(take_first(c, s, &message, err));
    if (scram_begin(s, message, &reply) != SCRAM_GOES_ON) {
        st = malformed(err);
        goto out;
    }
    ask(c, AUTH_SASL_CONTINUE, buf_bytes(&reply));
    TRY(take(c, &message, err));
    *out = scram_finish(s, message, out_signature);
    if (*out == SCRAM_MALFORMED)
        st = malformed(err);
out:
    buf_fini(&reply);
    return st;
}

static enum status exchange_scram(void *arg, const struct scram_verifier *verifier,
                                  bool *out_matches, struct err *err)
{
    struct dialogue *d = arg;
    struct scram s = {.verifier = *verifier};
    enum scram_result result = SCRAM_WRONG;
    enum status st;

    if (d->c->w.tls != NULL)
        s.binding = tls_binding(d->c->w.tls);
    st = exchange(d->c, &s, &result, &d->signature, err);
    *out_matches = result == SCRAM_PROVEN;
    return st;
}

static enum status get_secret(void *arg, const char **out, struct err *err)
{
    struct dialogue *d = arg;
    struct wire_rd r;
    enum status st;

    d->c->w.message_max = LOGIN_SECRET_BYTES_MAX + sizeof(uint32_t) + 1;
    ask(d->c, AUTH_CLEAR_TEXT, bytes_str(""));
    TRY(take(d->c, &d->secret, err));
    r = wire_rd_of(d->secret);
    *out = wire_get_str(&r);
    if (!wire_rd_done(&r))
        st = err_set(err, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION, "invalid password packet size");
out:
    return st;
}

static bool password_matches(void *arg, const struct scram_verifier *verifier, const char *password)
{
    (void)arg;
    return scram_password_matches(verifier, bytes_str(password));
}

static enum status find_role(void *arg, const char *name, int64_t deadline_mono_ns,
                             struct sql_login *out, struct err *err)
{
    const struct frontend_options *o = &((struct dialogue *)arg)->c->f->opts;

    return o->backend->login(o->db, name, &(struct txn_patience){deadline_mono_ns, NULL}, out, err);
}

static const struct login_port sql_port = {.name = "pg",
                                           .event = "pg.login",
                                           .find_role = find_role,
                                           .exchange_scram = exchange_scram,
                                           .get_secret = get_secret,
                                           .password_matches = password_matches};

static enum status check_without_rules(struct conn *c, struct login_attempt *a, struct err *err)
{
    enum frontend_auth auth = c->f->opts.auth;
    bool trusted = auth == AUTH_TRUST || (auth == AUTH_AUTO && c->f->shut_in);
    struct login_wait wait = trusted ? login_wait_within(a->wait, LOGIN_TRUSTED_WAIT_MS) : a->wait;
    enum status st = ST_OK;

    if (auth != AUTH_TRUST)
        TRY(login_require_tls(c->f->logins, a, err));
    st = find_role(a->port_arg, a->user, wait.deadline_mono_ns, &a->login, err);
    if (st != ST_OK && !trusted) {
        login_log_refused(c->f->logins, a, "no_catalog", NULL);
        return st;
    }
    if (st != ST_OK) /* the session learns later who it is */
        a->login = (struct sql_login){.may_be_anybody = true};
    a->login.stale &= !trusted; /* a trusted client may be any role anyway */
    a->method = "trust";
    if (!trusted && !(auth == AUTH_AUTO && c->local && !a->login.guarded))
        TRY(login_check_password(c->f->logins, a, err));
    st = login_check_role(c->f->logins, a, err);
out:
    return st;
}

enum status auth_check(struct conn *c, const char *user, const char *database,
                       struct login_attempt *out, struct err *err)
{
    struct login_attempt a = {.port = &sql_port,
                              .client = c->peer,
                              .address = c->address,
                              .fd = c->w.fd,
                              .uses_tls = c->w.tls != NULL,
                              .user = user,
                              .database = database,
                              .wait = {c->w.deadline_mono_ns, &c->gone},
                              .mem = &c->msg_mem,
                              .role = user};
    struct tls_identity certificate;
    struct dialogue d = {.c = c};
    enum status st;

    a.port_arg = &d;
    if (a.uses_tls && tls_peer_identity(c->w.tls, &certificate))
        a.certificate = &certificate;
    st = logins_have_rules(c->f->logins) ? login_by_rules(c->f->logins, &a, err)
                                         : check_without_rules(c, &a, err);
    if (st == ST_OK && d.signature.len > 0)
        ask(c, AUTH_SASL_FINAL, buf_bytes(&d.signature));
    buf_fini(&d.signature);
    if (d.secret.len > 0)
        explicit_bzero(c->w.in + (d.secret.ptr - c->w.in), d.secret.len);
    a.port_arg = NULL;
    a.certificate = NULL;
    *out = a;
    return st;
}

/* F16: a database that is named like its user may have been created or dropped meanwhile. */
enum status auth_check_session(struct conn *c, const struct login_attempt *a,
                               const struct session *s, struct err *err)
{
    if (a->ruled_database == NULL ||
        strcmp(c->f->opts.backend->env(s)->database, a->ruled_database) == 0)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_CATALOG_NAME,
                   "database \"%s\" has been created or dropped during the login", a->database);
}

void auth_log_outcome(struct conn *c, const struct login_attempt *a, const struct err *failure)
{
    if (failure == NULL) {
        login_log_accepted(c->f->logins, a);
        log_event(c->f->opts.log, LOG_DEBUG, "pg.start", "pid=%u client=%s", c->pid, c->peer);
    } else if (logins_are_audited(c->f->logins)) {
        login_log_refused(c->f->logins, a, "no_session", failure->sqlstate);
    }
}

/* The handshake precedes the names of the user and the database, so they are empty. */
void auth_log_certificate(struct conn *c)
{
    const struct tls_refusal *refusal = tls_refusal(c->w.tls);
    struct login_attempt a = {
        .port = &sql_port, .client = c->peer, .uses_tls = true, .user = "", .database = ""};

    if (refusal == NULL)
        return;
    a.identity = refusal->claimed.distinguished_name;
    login_log_refused(c->f->logins, &a,
                      refusal->is_revoked ? "revoked_certificate" : "invalid_certificate", NULL);
}
