/* A look into a session, apart from world.h because both define a `struct batch`. */
#ifndef MRD_TESTS_SQLSIM_SLOT_CLAIM_H
#define MRD_TESTS_SQLSIM_SLOT_CLAIM_H

#include "base/ids.h"

struct session;

/* Returns the claim with which the session holds that slot, or -1 if it does not hold it. */
tstamp session_slot_claim(const struct session *s, const char *name);

#endif
