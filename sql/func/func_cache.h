/*
 * func_cache.h - the functions through which libmeridian's cache talks to its sessions.
 */
#ifndef MRD_SQL_FUNC_FUNC_CACHE_H
#define MRD_SQL_FUNC_FUNC_CACHE_H

#include "sql/func/func.h"

/* A call of a function in the schema meridian. No argument is NULL. */
struct func_cache_call {
    enum {
        FUNC_CACHE_LISTEN,  /* cache_listen(cache bytea): the node's id */
        FUNC_CACHE_SEND,    /* cache_send(node bigint, message text): true */
        FUNC_CACHE_ATTACH,  /* cache_attach(cache bytea, first_lease bigint, node bigint): true */
        FUNC_CACHE_CATALOG, /* cache_lease_catalog(): the grant */
    } kind;
    const struct datum *args;
};

#endif
