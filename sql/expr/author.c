#include "sql/expr/author.h"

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

void author_enter(struct author_scope *scope, const struct func_env *env, struct author who)
{
    scope->user = env->user != NULL ? *env->user : (struct func_user){0};
    scope->user.role = who.role;
    scope->user.current = scope->user.session = who.name;
    scope->user.superuser = false;
    scope->env = *env;
    scope->env.user = &scope->user;
    if (env->catalog != NULL)
        scope->outer = env->catalog->act_as(env->catalog->arg, &scope->user);
}

void author_leave(const struct author_scope *scope)
{
    if (scope->env.catalog != NULL)
        (void)scope->env.catalog->act_as(scope->env.catalog->arg, scope->outer);
}
