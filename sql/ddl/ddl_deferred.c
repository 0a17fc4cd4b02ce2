/* Which schema changes may run while the transaction has deferred checks or triggers. */
#include "sql/ddl/ddl_int.h"
#include "sql/exec/exec_foreign.h"

static enum status refuse(const struct table *t, const char *what, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_OBJECT_IN_USE,
                   "cannot %s \"%s\" because it has pending trigger events", what, t->name);
}

enum status ddl_check_unused(const struct change *c, const struct table *t, const char *what,
                             struct err *err)
{
    if (c->env->deferred != NULL && deferred_looks_at(c->env->deferred, t->id))
        return refuse(t, what, err);
    return ST_OK;
}

enum status ddl_check_no_events(const struct change *c, const struct table *t, const char *what,
                                struct err *err)
{
    if (c->env->deferred != NULL && deferred_has_events(c->env->deferred, t->id))
        return refuse(t, what, err);
    return ST_OK;
}
