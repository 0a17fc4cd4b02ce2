/*
 * login_int.h - what login.c, which has the state and the steps, shares with login_by_rules.c.
 */
#ifndef MRD_TOOLS_MERIDIAND_LOGIN_LOGIN_INT_H
#define MRD_TOOLS_MERIDIAND_LOGIN_LOGIN_INT_H

#include <pthread.h>

#include "tools/meridiand/login/login.h"
#include "tools/meridiand/login/login_rules.h"

struct logins {
    struct login_options opts; /* `files` is zeroed; the rules have them */
    struct login_delay *delay; /* NULL without one */
    bool has_rules;
    pthread_mutex_t mu;        /* a leaf */
    struct login_rules *rules; /* guarded by mu */
};

/* Returns a reference to the rules in force. */
struct login_rules *logins_rules(struct logins *l);

/* Like login_check_password(), but has the client send the password in clear text. */
enum status login_check_clear_password(struct logins *l, struct login_attempt *a,
                                       struct err *err) MRD_CHECKED;

/* Ends the check of a secret: logs `fault` unless it is NULL, and applies the login delay. ST_OK
 * means that the verdict may be revealed now, not that it is good. */
enum status login_await_verdict(struct logins *l, struct login_attempt *a, const char *fault,
                                struct err *err) MRD_CHECKED;

#endif
