/*
 * author.h - runs an ordinary role's code as that role where a superuser would run it unasked.
 *
 * A superuser's table can come to use another role's function or domain, as a copy or a detached
 * partition does. Its author can change that code at any time. So wherever the server evaluates
 * such a table's expressions for the superuser, the code gets only its author's privileges.
 * Thread: the statement's.
 */
#ifndef MRD_SQL_EXPR_AUTHOR_H
#define MRD_SQL_EXPR_AUTHOR_H

#include "sql/types/env.h"

struct catalog;

struct author {
    uint32_t role; /* 0: the code runs as its caller */
    const char *name;
};

/* Returns the role that the code of `o` runs as when `caller` comes to evaluate it. */
struct author author_of(const struct catalog *c, const struct object *o,
                        const struct func_user *caller, struct arena *mem);

/* A change of the session's user. The user of an environment need not be the session's, so only
 * this knows whom to go back to. A zeroed one stands for no change. */
struct acting {
    const struct func_catalog *session;
    const struct func_user *outer;
};

/* Makes `user`, which is borrowed, the user of the session behind `env` until acting_end(). */
struct acting acting_begin(const struct func_env *env, const struct func_user *user);
void acting_end(struct acting a);

/* Returns the role that is loading a dump or a backup, whoever acts for it in `env`; or 0. It lends
 * its schemas to them (sql/bind/load_usage.h). */
uint32_t acting_lender(const struct func_env *env);

struct author_scope {
    struct func_env env;
    struct func_user user;
    struct acting acting;
};

/* Makes scope->env a copy of `env` with the author as its user, and the session's user too. */
void author_enter(struct author_scope *scope, const struct func_env *env, struct author who);
void author_leave(const struct author_scope *scope);

#endif
