/* COLLATE in an expression. */
#include "sql/bind/bind_int.h"
#include "sql/bind/routine.h"
#include "sql/parse/collation.h"
#include "sql/reject.h"
#include "sql/types/type_name.h"

enum status bind_collate(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                         struct err *err)
{
    const char *name = e->collate.collation.name;
    enum status st = ST_OK;

    if (!collation_exists(name))
        return reject_at(err, e->pos, SQLSTATE_UNDEFINED_OBJECT, COLLATION_MISSING, name);
    TRY(bind_expr(b, k, e->collate.arg, out, err));
    if ((*out)->type == TYPE_UNKNOWN || type_is_collatable((*out)->type)) {
        (*out)->decl.collation = collation_called(name);
        (*out)->decl.is_explicit = (*out)->decl.is_written = true;
    } else if (!e->collate.stored && !b->opts->by_names &&
               routine_bodies_are_checked(b->opts->env)) {
        /* Release 0.2.0 has stored such texts, so they must also pass in dumps and restores. */
        st = reject_at(err, e->pos, SQLSTATE_DATATYPE_MISMATCH,
                       "collations are not supported by type %s", type_called((*out)->type).s);
    }
out:
    return st;
}
