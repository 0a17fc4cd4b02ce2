/*
 * password.h - asks for a password at the terminal.
 */
#ifndef MRD_TOOLS_MERIDIAN_PASSWORD_H
#define MRD_TOOLS_MERIDIAN_PASSWORD_H

#include <stdbool.h>

#include "base/scram.h"
#include "tools/client/connect_failure.h"

/* Without showing it, for the connections that this process makes from now on (PGPASSWORD). False: there is no terminal, or nothing was said. */
bool password_ask(void);
/* Connects, and asks for a password if the server needs one and *io_asked is not yet set. */
enum connect_failure password_connect(const char *where, bool *io_asked, struct mrd_conn **out,
                                      struct mrd_error *err);
/* Asks twice for a new password and makes its SCRAM verifier, so that the password itself never
 * reaches the server. Returns NULL, or the reason for failure. */
const char *password_ask_new(char out_verifier[SCRAM_VERIFIER_MAX]);

#endif
