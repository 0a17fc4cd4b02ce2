/*
 * database_alias.h - other names by which clients may connect to a database (--database-alias).
 *
 * An alias takes precedence over a database of the same name, so that CREATE DATABASE cannot
 * redirect its clients to an empty database.
 * Thread: any, once all aliases have been added.
 */
#ifndef MRD_TOOLS_MERIDIAND_DATABASE_ALIAS_H
#define MRD_TOOLS_MERIDIAND_DATABASE_ALIAS_H

#include <stddef.h>

#include "base/status.h"

enum { DATABASE_ALIASES_MAX = 64, DATABASE_ALIAS_BYTES_MAX = 63 };

struct database_alias {
    char name[DATABASE_ALIAS_BYTES_MAX + 1];
    char database[DATABASE_ALIAS_BYTES_MAX + 1];
};

/* Zeroed memory is an empty set. */
struct database_aliases {
    struct database_alias items[DATABASE_ALIASES_MAX];
    size_t n;
};

/* Adds "NAME=DATABASE", or "NAME" for the initial database. */
enum status database_aliases_add(struct database_aliases *set, const char *text,
                                 struct err *err) MRD_CHECKED;

/* Returns the database that `name` stands for, or `name` if it is no alias. `set` may be NULL. */
const char *database_aliases_resolve(const struct database_aliases *set, const char *name);

#endif
