/*
 * role_chain.h - how a session has come by its current role. Pure functions; no threads.
 */
#ifndef MRD_SQL_CATALOG_ROLE_CHAIN_H
#define MRD_SQL_CATALOG_ROLE_CHAIN_H

#include "sql/catalog/catalog.h"

struct role_chain {
    uint32_t login;
    uint32_t session; /* after SET SESSION AUTHORIZATION */
    uint32_t current; /* after SET ROLE */
};

/* Returns whether the catalog allows each step from the login to the current role. */
bool role_chain_holds(const struct catalog *c, struct role_chain chain);

#endif
