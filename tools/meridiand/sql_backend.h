/*
 * sql_backend.h - SQL sessions as the backend of the PostgreSQL frontend.
 */
#ifndef MRD_TOOLS_MERIDIAND_SQL_BACKEND_H
#define MRD_TOOLS_MERIDIAND_SQL_BACKEND_H

#include "tools/meridiand/pgwire/frontend.h"

extern const struct frontend_backend sql_backend;

#endif
