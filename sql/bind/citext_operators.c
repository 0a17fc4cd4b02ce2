#include "sql/bind/citext_operators.h"

#include "base/arena_array.h"
#include "base/text.h"
#include "sql/bind/bind_int.h"
#include "sql/catalog/extension.h"
#include "sql/parse/deparse.h"
#include "sql/types/type_name.h"

/* Returns the first operator that a comparison has become, or NULL. */
static const struct func *operator_of(const struct bx *e)
{
    if (e->kind == BX_NOT)
        return operator_of(e->unary);
    if (e->kind == BX_AND || e->kind == BX_OR)
        return operator_of(e->list.items[0]);
    if (e->kind == BX_SUBQUERY)
        return e->subquery->n_left == 1 ? e->subquery->cmp[0] : NULL;
    return e->kind == BX_FUNC  ? e->func.func
           : e->kind == BX_IN  ? e->in.eq
           : e->kind == BX_ANY ? e->any.op
                               : NULL;
}

static bool is_comparison(const struct expr *e)
{
    return e->kind == EXPR_OP || e->kind == EXPR_IN || e->kind == EXPR_ANY_ARRAY ||
           (e->kind == EXPR_BETWEEN && !e->between.symmetric) ||
           (e->kind == EXPR_LIKE && e->like.like != LIKE_SIMILAR && e->like.escape == NULL) ||
           (e->kind == EXPR_SUBQUERY && e->subquery.left != NULL);
}

void citext_note(struct bind_uses *uses, const struct expr *e, const struct bx *bound,
                 struct arena *mem)
{
    const struct func *op = is_comparison(e) && !compares_rows(e) ? operator_of(bound) : NULL;

    if (op == NULL || op->args[0] != TYPE_CITEXT || bound->type != TYPE_BOOL)
        return;
    for (size_t i = 0; i < uses->n_citext; i++) {
        if (uses->citext[i] == e) /* it is bound twice */
            return;
    }
    ARENA_EXTEND(mem, uses->citext, uses->n_citext);
    uses->citext[uses->n_citext++] = e;
}

struct qualifier {
    const char *schema;
    struct arena *mem;
};

static struct expr *node(struct qualifier q, struct expr e)
{
    return ARENA_COPY(q.mem, &e, 1, 0);
}

static struct expr *operation(struct qualifier q, struct expr *left, const char *sign,
                              struct expr *right)
{
    return node(q, (struct expr){.kind = EXPR_OP, .op = {q.schema, sign, left, right}});
}

static const char *spelled(struct qualifier q, const char *sign)
{
    struct buf out = {0};

    buf_printf(&out, "OPERATOR(");
    deparse_ident(&out, q.schema);
    buf_printf(&out, ".%s)", sign);
    return buf_finish(&out, q.mem);
}

static struct expr in_as_list(struct qualifier q, const struct expr *e)
{
    struct expr_list all = {ARENA_COPY(q.mem, e->in.list.items, e->in.list.n, 0), e->in.list.n};

    for (size_t i = 0; i < all.n; i++)
        all.items[i] = operation(q, e->in.arg, e->in.negated ? "<>" : "=", all.items[i]);
    return (struct expr){.kind = e->in.negated ? EXPR_AND : EXPR_OR, .list = all};
}

static struct expr between_as_list(struct qualifier q, const struct expr *e)
{
    bool negated = e->between.negated;
    struct expr *both[] = {operation(q, e->between.arg, negated ? "<" : ">=", e->between.low),
                           operation(q, e->between.arg, negated ? ">" : "<=", e->between.high)};

    return (struct expr){.kind = negated ? EXPR_OR : EXPR_AND,
                         .list = {ARENA_COPY(q.mem, both, 2, 0), 2}};
}

/* Only an operator can have a schema, so the words of the grammar become operators. */
static void qualify(struct qualifier q, struct expr *e)
{
    static const char *const likes[2][2] = {{"~~", "!~~"}, {"~~*", "!~~*"}};

    if (e->kind == EXPR_SUBQUERY && e->subquery.sub == SUBQUERY_IN) {
        e->subquery.sub = e->subquery.negated ? SUBQUERY_ALL : SUBQUERY_ANY;
        e->subquery.op = e->subquery.negated ? "<>" : "=";
    }
    if (e->kind == EXPR_OP)
        e->op.schema = q.schema;
    else if (e->kind == EXPR_ANY_ARRAY)
        e->any_array.op = spelled(q, e->any_array.op);
    else if (e->kind == EXPR_SUBQUERY)
        e->subquery.op = spelled(q, e->subquery.op);
    else if (e->kind == EXPR_LIKE)
        *e = *operation(q, e->like.arg, likes[e->like.like == LIKE_ILIKE][e->like.negated],
                        e->like.pattern);
    else
        *e = e->kind == EXPR_IN ? in_as_list(q, e) : between_as_list(q, e);
}

bool citext_qualify(const struct catalog *c, const struct func_env *env, struct stmt *query,
                    struct arena *mem)
{
    const struct extension *citext = extension_by_id(CITEXT_MARK_ID);
    const struct object *installed = extension_installed(c, citext);
    struct bind_uses uses = {.of_query = true};
    const struct bind_options opts = {
        .catalog = c, .env = env, .mem = mem, .uses = &uses, .as_written = true};
    struct bound bound;

    if (installed == NULL || extension_is_visible(c, env->path, citext, NULL) ||
        bind_stmt(&opts, query, &bound, NULL) != ST_OK)
        return false;
    for (size_t i = 0; i < uses.n_citext; i++) /* the tree is our own */
        qualify((struct qualifier){extension_schema_name(c, installed), mem},
                (struct expr *)(uintptr_t)uses.citext[i]);
    return uses.n_citext > 0;
}
