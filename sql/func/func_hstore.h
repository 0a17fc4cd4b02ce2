/*
 * func_hstore.h - what the binder needs of the extension hstore. Constant; any thread.
 */
#ifndef MRD_SQL_FUNC_FUNC_HSTORE_H
#define MRD_SQL_FUNC_FUNC_HSTORE_H

#include "sql/func/func.h"

/* h[key] = value as a function of (h, key, value). */
extern const struct func func_hstore_assign;

#endif
