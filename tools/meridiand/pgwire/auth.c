/* Who comes in: whom the server trusts, and SCRAM-SHA-256 for all others. */
#include <stdio.h>
#include <time.h>

#include "base/clock.h"
#include "tools/meridiand/pgwire/frontend_int.h"

enum {
    AUTH_SASL = 10,
    AUTH_SASL_CONTINUE = 11,
    AUTH_SASL_FINAL = 12,
    TRUSTED_MS =
        200 /* whom the server trusts does not wait longer for the catalog: an operator may come because there is none */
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
                            struct err *err)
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
    buf_reset(&reply);
    TRY(take(c, &message, err));
    *out = scram_finish(s, message, &reply);
    if (*out == SCRAM_MALFORMED)
        st = malformed(err);
    else if (*out == SCRAM_PROVEN)
        ask(c, AUTH_SASL_FINAL, buf_bytes(&reply));
out:
    buf_fini(&reply);
    return st;
}

static bool is_expired(const struct sql_login *l)
{
    struct timespec now;

    (void)clock_gettime(CLOCK_REALTIME, &now); /* cannot fail for this clock */
    return l->valid_until_us != INT64_MAX &&
           l->valid_until_us <= now.tv_sec * INT64_C(1000000) + now.tv_nsec / 1000;
}

static void log_refused(struct conn *c, const char *user, const char *why)
{
    log_event(c->f->opts.log, LOG_WARN, "pg.login", "client=%s user=\"%.63s\" refused=%s", c->peer,
              user, why);
}

/* One answer for all that is wrong, after the same work; the log says which it was. */
static enum status check_password(struct conn *c, const char *user, const struct sql_login *l,
                                  struct err *err)
{
    struct scram s = {.verifier = l->verifier};
    enum scram_result result = SCRAM_WRONG;
    const char *why;
    enum status st = ST_OK;

    if (c->w.tls != NULL)
        s.binding = tls_binding(c->w.tls);
    TRY(exchange(c, &s, &result, err));
    why = l->role == 0             ? "unknown_role"
          : !l->has_password       ? "no_password"
          : result != SCRAM_PROVEN ? "wrong_password"
          : is_expired(l)          ? "expired_password"
                                   : NULL;
    if (why == NULL)
        return ST_OK;
    log_refused(c, user, why);
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PASSWORD,
                   "password authentication failed for user \"%s\"", user);
out:
    return st;
}

/* From another machine in plain text: refused before anything is said that others could read. */
static enum status check_sealed(struct conn *c, const char *user, struct err *err)
{
    if (c->local || c->w.tls != NULL || c->f->opts.auth == AUTH_TRUST)
        return ST_OK;
    log_refused(c, user, "not_encrypted");
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_AUTHORIZATION_SPECIFICATION,
                  "connections from other machines must be encrypted");
    return err_hint(err, "Connect with sslmode=verify-full (recommended) or sslmode=require.");
}

enum status auth_check(struct conn *c, const char *user, struct sql_login *out, bool *out_known,
                       struct err *err)
{
    enum frontend_auth auth = c->f->opts.auth;
    bool trusted = auth == AUTH_TRUST || (auth == AUTH_AUTO && c->f->shut_in);
    int64_t soon = mono_now() + TRUSTED_MS * (int64_t)NS_PER_MS;
    struct txn_patience how = {.deadline_mono_ns = trusted ? soon : c->w.deadline_mono_ns};
    enum status st = ST_OK;

    *out_known = false;
    TRY(check_sealed(c, user, err));
    st = c->f->opts.backend->login(c->f->opts.db, user, &how, out, err);
    if (trusted && st != ST_OK)
        return ST_OK; /* the session learns later who it is */
    TRY(st);
    *out_known = out->role != 0;
    out->stale &= !trusted; /* a trusted client may be any role anyway */
    trusted |= auth == AUTH_AUTO && c->local && !out->guarded;
    if (!trusted)
        TRY(check_password(c, user, out, err));
    if (*out_known && !out->may_login) {
        log_refused(c, user, "no_login");
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_AUTHORIZATION_SPECIFICATION,
                       "role \"%s\" is not permitted to log in", user);
    }
out:
    return st;
}
