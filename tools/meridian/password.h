/*
 * password.h - asks for a password at the terminal.
 */
#ifndef MRD_TOOLS_MERIDIAN_PASSWORD_H
#define MRD_TOOLS_MERIDIAN_PASSWORD_H

#include <stdbool.h>

#include "base/scram.h"

/* Without showing it, for the connections that this process makes from now on (PGPASSWORD). False: there is no terminal, or nothing was said. */
bool password_ask(void);
/* Asks twice for a new password and makes its SCRAM verifier, so that the password itself never
 * reaches the server. Returns NULL, or the reason for failure. */
const char *password_ask_new(char out_verifier[SCRAM_VERIFIER_MAX]);

#endif
