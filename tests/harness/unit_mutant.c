/*
 * Linked into a unit test of txn, this enables the mutant that the variable MUTANT names, if any,
 * and runs only the case that CASE names. tests/sim/unit_mutants.sh sets both.
 */
#ifndef MRD_MUTANTS
#define MRD_MUTANTS 1 /* as in the library that it is linked with */
#endif

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "txn/txn.h"

static const char *const names[] = {
    "none",
#define MUTANT(name, what) #name,
#include "txn/mutant.def"
#undef MUTANT
};

static enum txn_mutant chosen;

__attribute__((constructor)) static void choose(void)
{
    const char *name = getenv("MUTANT");

    cmocka_set_test_filter(getenv("CASE"));
    while (name != NULL && chosen < TXN_MUTANT_COUNT && strcmp(names[chosen], name) != 0)
        chosen++;
    if (chosen == TXN_MUTANT_COUNT) {
        (void)fprintf(stderr, "no mutant is named %s\n", name);
        exit(2);
    }
}

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names */
__typeof__(txn_space_open) __real_txn_space_open, __wrap_txn_space_open;

enum status __wrap_txn_space_open(const struct txn_space_options *opts, struct txn_space **out,
                                  struct err *err)
{
    struct txn_space_options mutated = *opts;

    mutated.mutant = chosen;
    return __real_txn_space_open(&mutated, out, err);
}
/* NOLINTEND(bugprone-reserved-identifier) */
