/*
 * login_files.h - where a node's host rules are, and what they can rely on.
 */
#ifndef MRD_TOOLS_MERIDIAND_LOGIN_LOGIN_FILES_H
#define MRD_TOOLS_MERIDIAND_LOGIN_LOGIN_FILES_H

#include <stdbool.h>

struct login_files {
    const char *hba;   /* NULL: there are no rules */
    const char *ident; /* NULL: there are no maps */
    bool has_tls;
    bool has_client_ca;
};

#endif
