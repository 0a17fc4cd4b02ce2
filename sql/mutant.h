/*
 * mutant.h - the deliberate bugs of this layer, which only tests/sqlsim is compiled with. In every
 * other program SQL_MUTATED() is the constant false. See also storage/mutant.h.
 */
#ifndef MRD_SQL_MUTANT_H
#define MRD_SQL_MUTANT_H

#include <stdbool.h>

#ifdef MRD_SQL_MUTANTS

enum sql_mutant {
    SQL_MUTANT_NONE,
#define MUTANT(name, what) SQL_MUTANT_##name,
#include "sql/mutant.def"
#undef MUTANT
    SQL_MUTANT_COUNT
};
/* The bug of this process. An option would change structs that unmutated files share. */
extern enum sql_mutant sql_mutant;

#define SQL_MUTATED(name) (sql_mutant == SQL_MUTANT_##name)

#else

#define SQL_MUTATED(name) false

#endif

#endif
