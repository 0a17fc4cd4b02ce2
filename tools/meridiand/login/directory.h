/*
 * directory.h - checks a password with an LDAP server: the wrapper around libldap.
 *
 * The library is loaded when the first rule needs it. Each check has a connection of its own and
 * holds no lock. Thread: any.
 */
#ifndef MRD_TOOLS_MERIDIAND_LOGIN_DIRECTORY_H
#define MRD_TOOLS_MERIDIAND_LOGIN_DIRECTORY_H

#include "tools/meridiand/login/hba.h"
#include "tools/meridiand/login/login_proof.h"
#include "tools/meridiand/login/login_wait.h"

enum {
    DIRECTORY_TIMEOUT_MS = 5000, /* of one check, which the rule's servers share */
    DIRECTORY_CHECKS_MAX = 16    /* at once, for one rule */
};

struct directory;

/* Validates the rule's LDAP options. The result lives in `mem` and points into the rule. */
enum status directory_of_rule(const struct hba_rule *rule, struct arena *mem,
                              struct directory **out, struct err *err) MRD_CHECKED;

/* Sets *out, in `mem`. ST_RETRY: no server gave a verdict; err says why, for the log. */
enum status directory_check(struct directory *d, const char *user, const char *password,
                            struct login_wait wait, struct arena *mem, struct login_proof *out,
                            struct err *err) MRD_CHECKED;

#endif
