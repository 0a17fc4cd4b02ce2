/*
 * choose.h - turns a mutant on. A program that links this also obeys the variable MUTANT.
 */
#ifndef MRD_TESTS_MUTANTS_CHOOSE_H
#define MRD_TESTS_MUTANTS_CHOOSE_H

/* Ends the process with exit code 2 if the program has no such mutant. */
void mutant_choose(const char *name);
/* Returns " --mutant NAME", or "" if none is on, for a command that replays the run. */
const char *mutant_option(void);

#endif
