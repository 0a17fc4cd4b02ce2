/*
 * scram_password.h - checks a clear-text password against a SCRAM verifier. A pure function.
 */
#ifndef MRD_BASE_SCRAM_PASSWORD_H
#define MRD_BASE_SCRAM_PASSWORD_H

#include "base/scram.h"

/* Takes as long as the verifier's iterations, whether or not the password matches. */
bool scram_password_matches(const struct scram_verifier *v, struct bytes password);

#endif
