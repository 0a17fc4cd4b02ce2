/*
 * scram_password.h - checks a clear-text password against a SCRAM verifier. A pure function.
 */
#ifndef MRD_BASE_SCRAM_PASSWORD_H
#define MRD_BASE_SCRAM_PASSWORD_H

#include "base/scram.h"

/* Whoever sets a verifier chooses its iteration count, and hashing cannot be interrupted. */
enum { SCRAM_PASSWORD_ITERATIONS_MAX = 100000 };

/* Takes as long as the verifier's iterations, whether or not the password matches. No password
 * matches a verifier with more than SCRAM_PASSWORD_ITERATIONS_MAX. */
bool scram_password_matches(const struct scram_verifier *v, struct bytes password);

#endif
