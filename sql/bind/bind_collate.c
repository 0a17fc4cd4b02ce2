/* COLLATE and COLLATION FOR. All collations order by bytes, so no bound expression keeps one. */
#include "sql/bind/bind_int.h"
#include "sql/parse/collation.h"
#include "sql/parse/deparse.h"
#include "sql/reject.h"

enum status bind_collate(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                         struct err *err)
{
    const char *name = e->collate.collation.name;

    if (!collation_exists(name))
        return reject_at(err, e->pos, SQLSTATE_UNDEFINED_OBJECT, COLLATION_MISSING, name);
    return bind_expr(b, k, e->collate.arg, out, err);
}

static const char *written_collation(const struct expr *e);

static const char *first_written(struct expr *const *items, size_t n)
{
    const char *name = NULL;

    for (size_t i = 0; name == NULL && i < n; i++)
        name = written_collation(items[i]);
    return name;
}

/* That of a COLLATE which the value has passed through; NULL: there is none. */
static const char *written_collation(const struct expr *e)
{
    const char *name = NULL;

    switch (e == NULL ? -1 : (int)e->kind) {
    case EXPR_COLLATE:
        return e->collate.collation.name;
    case EXPR_CAST:
        return written_collation(e->cast.arg);
    case EXPR_SUBSCRIPT:
        return written_collation(e->subscript.arg);
    case EXPR_OP:
        return first_written((struct expr *[]){e->op.left, e->op.right}, 2);
    case EXPR_FUNC:
        return first_written(e->func.args.items, e->func.args.n);
    case EXPR_COALESCE:
    case EXPR_NULLIF:
    case EXPR_GREATEST:
    case EXPR_LEAST:
    case EXPR_ARRAY:
        return first_written(e->list.items, e->list.n);
    case EXPR_CASE:
        for (size_t i = 0; name == NULL && i < e->kase.n_whens; i++)
            name = written_collation(e->kase.whens[i].then);
        return name != NULL ? name : written_collation(e->kase.otherwise);
    default:
        return NULL;
    }
}

void bind_written_collation(struct binder *b, const struct expr *call, struct bx **io)
{
    const struct func *f = (*io)->func.func;
    const char *name = NULL;
    struct buf text = {0};
    struct datum by_type;

    if (strcmp(f->name, "pg_collation_for") == 0 && !b->opts->as_written)
        name = written_collation(call->func.args.items[0]);
    if (name == NULL || f->call(b->opts->env, &(struct datum){.type = (*io)->func.args[0]->type}, 1,
                                b->mem, &by_type, NULL) != ST_OK)
        return; /* else the type has none, and the call says so */
    deparse_ident(&text, name);
    *io = bx_const(b, (struct datum){.type = TYPE_TEXT, .s = arena_copy(b->mem, buf_bytes(&text))},
                   call->pos);
    buf_fini(&text);
}
