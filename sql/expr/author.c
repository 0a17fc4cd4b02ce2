#include "sql/expr/author.h"

#include <string.h>

#include "sql/catalog/roles.h"

struct author author_of(const struct catalog *c, const struct object *o,
                        const struct func_user *caller, struct arena *mem)
{
    const char *name;

    if (caller == NULL || !caller->superuser || (caller->stored_author == 0 && !caller->is_job) ||
        o->owner == 0 || roles_is_superuser(c, o->owner))
        return (struct author){0};
    name = roles_name(c, caller, o->owner);
    return (struct author){o->owner, arena_strdup(mem, name != NULL ? name : "")};
}

struct acting acting_begin(const struct func_env *env, const struct func_user *user)
{
    const struct func_catalog *session = env->catalog;

    return (struct acting){session, session != NULL ? session->act_as(session->arg, user) : NULL};
}

void acting_end(struct acting a)
{
    if (a.session != NULL)
        (void)a.session->act_as(a.session->arg, a.outer);
}

uint32_t acting_lender(const struct func_env *env)
{
    const struct func_user *user = env != NULL ? env->user : NULL;
    const struct func_catalog *session;

    if (user == NULL)
        return 0;
    while (user->lender == 0 && user->on_behalf != NULL)
        user = user->on_behalf;
    session = env->catalog;
    if (user->lender != 0 || session == NULL)
        return user->lender;
    return strcmp(session->setting(session->arg, "check_function_bodies"), "on") != 0 ? user->role
                                                                                      : 0;
}

void author_enter(struct author_scope *scope, const struct func_env *env, struct author who)
{
    scope->user = env->user != NULL ? *env->user : (struct func_user){0};
    scope->user.role = who.role;
    scope->user.current = scope->user.session = who.name;
    scope->user.superuser = false;
    scope->user.lender = acting_lender(env);
    scope->env = *env;
    scope->env.user = &scope->user;
    scope->acting = acting_begin(env, &scope->user);
}

void author_leave(const struct author_scope *scope)
{
    acting_end(scope->acting);
}
