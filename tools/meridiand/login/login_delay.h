/*
 * login_delay.h - slows down the guessing of passwords (--login-delay).
 *
 * Delaying only the answer to a failure would not help: a guesser can work in parallel, or take a
 * short silence for a refusal. So a failure also starts a penalty for its address and user name,
 * and during it no verdict is revealed for them, right or wrong. Penalties add up.
 * Thread: any. The lock is a leaf.
 */
#ifndef MRD_TOOLS_MERIDIAND_LOGIN_LOGIN_DELAY_H
#define MRD_TOOLS_MERIDIAND_LOGIN_LOGIN_DELAY_H

#include "tools/meridiand/login/hba.h"

enum {
    LOGIN_DELAY_MAX_S = 5,     /* of one delay, and of the wait for earlier ones */
    LOGIN_PENALTIES_MAX = 1024 /* at a time; a further one replaces the one that ends first */
};

struct login_delay;

struct login_delay *login_delay_new(int64_t delay_ns);
void login_delay_free(struct login_delay *d);

struct login_verdict {
    struct ip_address address;
    const char *user;
    bool has_failed;
    int64_t now_mono_ns;
    int64_t max_wait_ns; /* for the penalties of earlier failures */
};

/* Records a verdict and sets when it may be revealed. Returns false, and records nothing, if the
 * earlier penalties are too long: the login must then be refused whatever the verdict. */
bool login_delay_admit(struct login_delay *d, const struct login_verdict *verdict,
                       int64_t *out_mono_ns);

#endif
