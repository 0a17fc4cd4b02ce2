/*
 * login_proof.h - the result of checking a secret with an identity provider.
 */
#ifndef MRD_TOOLS_MERIDIAND_LOGIN_LOGIN_PROOF_H
#define MRD_TOOLS_MERIDIAND_LOGIN_LOGIN_PROOF_H

#include "tools/meridiand/login/ident_map.h"

struct login_proof {
    const char *identity; /* the name that the provider confirms; NULL if it does not */
    struct name_list groups;
    const char *fault; /* without an identity: the reason, as one word for the log */
};

#endif
