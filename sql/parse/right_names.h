/* right_names.h - the names and letters of the privileges in `enum right`. */
#ifndef MRD_SQL_PARSE_RIGHT_NAMES_H
#define MRD_SQL_PARSE_RIGHT_NAMES_H

#include "sql/parse/ast.h"

/* "SELECT", from bit 0 on; NULL behind the last. */
const char *rights_name(unsigned i);
/* 0: there is no such right. */
unsigned rights_named(const char *name, size_t len);
/* The same with the letters that lists of rights have. */
char rights_letter(unsigned i);
unsigned rights_lettered(char letter);

#endif
