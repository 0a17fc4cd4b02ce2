/*
 * mysql_address.h - the URL of a MySQL or MariaDB database. Pure functions.
 */
#ifndef MRD_TOOLS_IMPORT_MYSQL_ADDRESS_H
#define MRD_TOOLS_IMPORT_MYSQL_ADDRESS_H

#include "base/arena.h"

struct mysql_address {
    const char *host, *database;
    const char *user, *password, *socket; /* NULL if absent */
    unsigned port;                        /* 0 if absent */
};

/* Returns NULL, or what is wrong as the rest of a sentence that quotes nothing of the URL. */
const char *mysql_address_parse(struct mysql_address *out, const char *url, struct arena *mem);
/* Returns the URL without user and password. */
const char *mysql_address_name(const struct mysql_address *a, struct arena *mem);

#endif
