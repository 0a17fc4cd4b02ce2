/*
 * store_keys.h - lets a test of the engine run on encrypted stores, if ENCRYPTED is set.
 */
#ifndef MRD_TESTS_HARNESS_STORE_KEYS_H
#define MRD_TESTS_HARNESS_STORE_KEYS_H

#include <stdlib.h>

#include "base/keyring.h"

/* Returns the value for engine_options.store_keys. */
static inline const struct keyring *test_store_keys(void)
{
    static const struct keyring ring = {.keys = {{.id = "testing", .secret = "not a secret"}},
                                        .n_keys = 1};

    return getenv("ENCRYPTED") != NULL ? &ring : NULL;
}

#endif
