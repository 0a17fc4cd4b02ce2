/*
 * mutant.h - deliberate bugs, which show that the tests can fail.
 *
 * MUTATED(name) is true where the code is to break one rule. It is the constant false unless the
 * file is compiled with MRD_MUTANTS, which tests/mutants does for test programs alone. Each use
 * then has a switch of its own in one linker section, so no header or struct depends on the set of
 * mutants. A program sets the switches before it starts a thread.
 */
#ifndef MRD_BASE_MUTANT_H
#define MRD_BASE_MUTANT_H

#include <stdbool.h>

struct mutant_site {
    const char *name;
    volatile bool is_on; /* the compiler cannot see who sets it */
};

#ifdef MRD_MUTANTS
#define MUTATED(name)                                                                          \
    ({                                                                                         \
        static struct mutant_site site __attribute__((section("mutants"), used)) = {#name, 0}; \
        site.is_on;                                                                            \
    })
#else
#define MUTATED(name) false
#endif

#endif
