#include "sql/session/password_policy.h"

#include <stdlib.h>

#include "sql/session/session_int.h"

static const char setting[] = "passwordcheck.min_password_length";

enum status password_policy_check(struct session *s, const struct role_stmt *stmt, struct err *err)
{
    struct scram_verifier verifier;
    long long min_length;
    enum status st;

    /* An empty password removes the password. */
    if (!stmt->has_password || stmt->password == NULL || stmt->password[0] == '\0')
        return ST_OK;
    min_length = strtoll(settings_get(s->settings, setting, NULL), NULL, 10);
    if (min_length <= 0)
        return ST_OK;
    if (!scram_verifier_parse(stmt->password, &verifier)) {
        if (strlen(stmt->password) >= (size_t)min_length)
            return ST_OK;
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "password is too short");
        return err_detail(err, "%s requires at least %lld characters.", setting, min_length);
    }
    st = session_refresh_roles(s, err);
    if (st != ST_OK || s->env.user->superuser)
        return st;
    (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                  "must be superuser to set a password as a verifier while %s is set", setting);
    return err_hint(err, "Send the password itself, with ALTER ROLE ... PASSWORD over TLS.");
}
