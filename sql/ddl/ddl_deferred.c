/* Which schema changes may run while the transaction has deferred checks or triggers. A check keeps
 * the definitions that its tables had when the row was written. */
#include "sql/catalog/compatible.h"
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

static bool keeps_foreign_keys(const struct table *was, const struct table *is)
{
    for (const struct constraint *k = was->constraints; k < was->constraints + was->n_constraints;
         k++) {
        bool is_kept = k->foreign == NULL;

        for (size_t i = 0; i < is->n_constraints; i++)
            is_kept |= is->constraints[i].id == k->id;
        if (!is_kept)
            return false;
    }
    return true;
}

enum status ddl_check_deferred_can_read(const struct change *c, const struct table *was,
                                        const struct table *is, struct err *err)
{
    if (c->env->deferred == NULL || !deferred_looks_at(c->env->deferred, was->id) ||
        (table_is_compatible(was, is) && keeps_foreign_keys(was, is)))
        return ST_OK;
    (void)refuse(was, "ALTER TABLE", err);
    return err_hint(err, "Run SET CONSTRAINTS ALL IMMEDIATE first.");
}
