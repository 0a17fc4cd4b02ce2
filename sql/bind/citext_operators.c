#include "sql/bind/citext_operators.h"

#include "base/arena_array.h"
#include "base/check.h"
#include "base/text.h"
#include "sql/bind/bind_int.h"
#include "sql/bind/citext_limits.h"
#include "sql/bind/merged.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/names.h"
#include "sql/parse/deparse.h"
#include "sql/parse/parse.h"
#include "sql/types/type_name.h"
#include "sql/types/type_spelling.h"

/* The tree that is bound with these notes is our own, so they point into it without const. */
struct citext_notes {
    const char *schema, *hstore_schema,
        *trgm_schema; /* NULL: it is on the path, or not installed */
    struct arena *mem;
    bool for_dump, changed;
    struct note {
        struct expr *e;
        const struct bx *bound;
        enum sql_type type; /* before it is coerced */
    } * items;              /* an expression comes after its operands */
    size_t n;
    struct join_note {
        struct from_item *item;
        struct bx **conds;
        size_t n_conds;
    } * joins;
    size_t n_joins;
    struct alias_note {
        struct from_item *join;
        const char *table, *name;
        const struct bx *value;
        bool of_using;
    } * aliases; /* those of one alias are adjacent, and follow those inside its join */
    size_t n_aliases;
    struct target_note {
        struct target *target;
        const char *name;
    } * targets;
    size_t n_targets;
};

static struct citext_notes *notes_new(const struct catalog *c, const struct search_path *path,
                                      bool for_dump, struct arena *mem)
{
    struct citext_notes q = {.schema = extension_hidden_schema(c, path, CITEXT_MARK_ID),
                             .hstore_schema = extension_hidden_schema(c, path, HSTORE_MARK_ID),
                             .trgm_schema = extension_hidden_schema(c, path, TRGM_MARK_ID),
                             .mem = mem};

    q.for_dump = for_dump;
    if (q.schema == NULL && q.hstore_schema == NULL && q.trgm_schema == NULL)
        return NULL;
    return ARENA_COPY(mem, &q, 1, 0);
}

struct citext_notes *citext_notes_for_dump(const struct bind_options *opts,
                                           const struct search_path *path)
{
    return dump_is_reading(opts->env) ? notes_new(opts->catalog, path, true, opts->mem) : NULL;
}

static const struct note *note_of(const struct citext_notes *q, const struct expr *e)
{
    for (size_t i = q->n; i-- > 0;) {
        if (q->items[i].e == e)
            return &q->items[i];
    }
    return NULL;
}

void citext_note(struct citext_notes *q, const struct expr *e, const struct bx *bound)
{
    /* The binder makes operators of its own on the stack for the BETWEEN of rows. */
    if (e->depth == 0 && e->kind == EXPR_OP)
        return;
    if (note_of(q, e) != NULL) /* it is bound twice */
        return;
    ARENA_EXTEND(q->mem, q->items, q->n);
    q->items[q->n++] = (struct note){(struct expr *)(uintptr_t)e, bound, bound->type};
}

void citext_note_join(struct citext_notes *q, const struct from_item *item, const struct jtree *j)
{
    if (item->join.on != NULL || j->n_conds == 0)
        return;
    ARENA_EXTEND(q->mem, q->joins, q->n_joins);
    q->joins[q->n_joins++] =
        (struct join_note){(struct from_item *)(uintptr_t)item,
                           ARENA_COPY(q->mem, j->conds, j->n_conds, 0), j->n_conds};
}

/* Returns where a merged column keeps its first operand, or NULL if it is a plain one. */
static struct bx **first_operand(struct bx *v)
{
    return v->kind == BX_COALESCE ? &v->list.items[0] : v->kind == BX_CAST ? &v->cast.arg : NULL;
}

/* A merged column has no room for a name, and each use copies it. So the position of its first
 * operand, which nothing reads while a text is printed, numbers its note from -1 downwards. */
void citext_note_alias(struct citext_notes *q, const struct from_item *join, bool of_using,
                       const char *name, const struct bx *value, struct bx *shown)
{
    const char *table = of_using ? join->join.using_alias : join->alias.name;
    struct bx **operand;

    if (shown->kind == BX_COALESCE)
        shown->list.items = ARENA_COPY(q->mem, shown->list.items, shown->list.n, 0);
    if ((operand = first_operand(shown)) != NULL) {
        *operand = ARENA_COPY(q->mem, *operand, 1, 0);
        (*operand)->pos = -1 - (int)q->n_aliases;
    }
    ARENA_EXTEND(q->mem, q->aliases, q->n_aliases);
    q->aliases[q->n_aliases++] =
        (struct alias_note){(struct from_item *)(uintptr_t)join, table, name, value, of_using};
}

void citext_note_targets(struct citext_notes *q, const struct target_list *targets)
{
    for (struct target *t = targets->items; t < targets->items + targets->n; t++) {
        if (t->alias != NULL || t->expr->kind == EXPR_STAR)
            continue;
        ARENA_EXTEND(q->mem, q->targets, q->n_targets);
        q->targets[q->n_targets++] = (struct target_note){t, target_name(t)};
    }
}

/* Building blocks */

static struct expr *node(struct citext_notes *q, struct expr e)
{
    q->changed = true;
    return ARENA_COPY(q->mem, &e, 1, 0);
}

static const char *schema_of(const struct citext_notes *q, enum sql_type type)
{
    return type == TYPE_CITEXT ? q->schema : type == TYPE_HSTORE ? q->hstore_schema : NULL;
}

static struct expr *operation(struct citext_notes *q, struct expr *left, const char *sign,
                              struct expr *right)
{
    return node(q, (struct expr){.kind = EXPR_OP, .op = {q->schema, sign, left, right}});
}

static struct expr *pair(struct citext_notes *q, enum expr_kind kind, struct expr *a,
                         struct expr *b)
{
    struct expr *both[] = {a, b};

    return node(q, (struct expr){.kind = kind, .list = {ARENA_COPY(q->mem, both, 2, 0), 2}});
}

/* `sql` is a constant of this file, or has only a type's name filled in. */
static struct expr *parsed(struct citext_notes *q, const char *sql)
{
    struct expr *e = NULL;
    enum status st = sql_parse_kept_expr(sql, q->mem, &e, NULL);

    ASSERT(st == ST_OK);
    q->changed = true;
    return e;
}

static struct expr *sized_cast(struct citext_notes *q, struct expr *arg, enum sql_type type,
                               int32_t typmod)
{
    struct expr *e =
        parsed(q, arena_printf(q->mem, "NULL::%s", type_spelling(type, typmod, q->mem)));

    e->cast.arg = arg;
    return e;
}

static struct expr *cast(struct citext_notes *q, struct expr *arg, enum sql_type type)
{
    return sized_cast(q, arg, type, -1);
}

/* Unlike cast(), it names the type as it is printed, so it also serves citext_qualify(). */
static struct expr *as_type(struct citext_notes *q, struct expr *arg, enum sql_type type,
                            bool is_array)
{
    const struct type_name name = {
        .schema = schema_of(q, type), .name = type_info(type)->name, .array_dims = is_array};

    return node(q, (struct expr){.kind = EXPR_CAST, .cast = {arg, name}});
}

static enum sql_type type_of(const struct citext_notes *q, const struct expr *e)
{
    const struct note *n = note_of(q, e);

    return n != NULL ? n->type : TYPE_UNKNOWN;
}

/* Returns the extension's type whose equality compares these, unless that is found without its
 * schema; otherwise TYPE_UNKNOWN. A missing one of hstore is an error, and only in PostgreSQL. */
static enum sql_type hidden_equality(const struct citext_notes *q, enum sql_type left,
                                     enum sql_type right)
{
    const struct func *eq;

    if (left == TYPE_HSTORE || right == TYPE_HSTORE)
        return q->for_dump && q->hstore_schema != NULL ? TYPE_HSTORE : TYPE_UNKNOWN;
    return q->schema != NULL && (left == TYPE_CITEXT || right == TYPE_CITEXT) &&
                   oper_resolve(NULL, "=", left, right, 0, &eq, NULL) == ST_OK &&
                   eq->args[0] == TYPE_CITEXT
               ? TYPE_CITEXT
               : TYPE_UNKNOWN;
}

static enum sql_type compared_as(const struct citext_notes *q, const struct expr *left,
                                 const struct expr *right)
{
    return hidden_equality(q, type_of(q, left), type_of(q, right));
}

/* Values of citext or hstore compare as these texts do. A literal of hstore is normalized first. */
static struct expr *folded(struct citext_notes *q, struct expr *e, enum sql_type type)
{
    const struct note *n = note_of(q, e);
    struct expr *call, literal = {.kind = EXPR_CONST};

    if (type == TYPE_HSTORE)
        return cast(q, type_of(q, e) == type ? e : as_type(q, e, type, false), TYPE_TEXT);
    /* PostgreSQL 15 refuses lower() of a constant in a generated column. */
    if (n != NULL && citext_folds_ahead(n->bound, q->mem, &literal.konst.value))
        return cast(q, node(q, literal), TYPE_TEXT);
    call = parsed(q, "pg_catalog.lower(NULL)");
    call->func.args.items[0] = cast(q, e, TYPE_TEXT);
    return call;
}

/* Returns false if nothing changes. */
static bool fold_both(struct citext_notes *q, struct expr **left, struct expr **right)
{
    const enum sql_type type = compared_as(q, *left, *right);

    if (type == TYPE_UNKNOWN)
        return false;
    *left = folded(q, *left, type);
    *right = folded(q, *right, type);
    return true;
}

static struct expr *copy_row(struct citext_notes *q, const struct expr *row)
{
    struct expr *copy = ARENA_COPY(q->mem, row, 1, 0);

    copy->list.items = ARENA_COPY(q->mem, row->list.items, row->list.n, 0);
    return copy;
}

/* Returns false if nothing changes. The rows are copied, since one may be compared twice. */
static bool fold_rows(struct citext_notes *q, struct expr **left, struct expr **right)
{
    bool found = false;

    if ((*right)->kind != EXPR_ROW || (*left)->list.n != (*right)->list.n)
        return false;
    *left = copy_row(q, *left);
    *right = copy_row(q, *right);
    for (size_t i = 0; i < (*left)->list.n; i++)
        found |= fold_both(q, &(*left)->list.items[i], &(*right)->list.items[i]);
    return found;
}

/* Operators */

/* Returns the operator that a comparison has become, or NULL. Of several, one of citext. */
static const struct func *operator_of(const struct bx *e)
{
    if (e->kind == BX_NOT)
        return operator_of(e->unary);
    for (size_t i = 0; (e->kind == BX_AND || e->kind == BX_OR) && i < e->list.n; i++) {
        const struct func *op = operator_of(e->list.items[i]);

        if (op != NULL && op->args[0] == TYPE_CITEXT)
            return op;
    }
    if (e->kind == BX_SUBQUERY)
        return e->subquery->n_left == 1 ? e->subquery->cmp[0] : NULL;
    return e->kind == BX_FUNC  ? e->func.func
           : e->kind == BX_IN  ? e->in.eq
           : e->kind == BX_ANY ? e->any.op
                               : NULL;
}

static bool has_citext_operator(const struct note *n)
{
    const struct expr *e = n->e;
    bool compares =
        e->kind == EXPR_OP || e->kind == EXPR_IN || e->kind == EXPR_ANY_ARRAY ||
        e->kind == EXPR_BETWEEN || (e->kind == EXPR_SUBQUERY && e->subquery.left != NULL) ||
        (e->kind == EXPR_LIKE && e->like.like != LIKE_SIMILAR && e->like.escape == NULL);
    const struct func *op = compares ? operator_of(n->bound) : NULL;

    return op != NULL && op->args[0] == TYPE_CITEXT && n->type == TYPE_BOOL;
}

static const char *spelled(struct citext_notes *q, const char *schema, const char *sign)
{
    struct buf out = {0};

    buf_printf(&out, "OPERATOR(");
    deparse_ident(&out, schema);
    buf_printf(&out, ".%s)", sign);
    return buf_finish(&out, q->mem);
}

/* One of the comparisons that IN or BETWEEN stands for. Sets *io_found if it is one of citext. */
static struct expr *comparison(struct citext_notes *q, struct expr *left, const char *sign,
                               struct expr *right, bool *io_found)
{
    struct expr e = {.kind = EXPR_OP, .op = {NULL, sign, left, right}};

    if (left->kind == EXPR_ROW) {
        *io_found |= fold_rows(q, &e.op.left, &e.op.right);
    } else if (compared_as(q, left, right) != TYPE_UNKNOWN) {
        e.op.schema = schema_of(q, compared_as(q, left, right));
        *io_found = true;
    }
    return ARENA_COPY(q->mem, &e, 1, 0);
}

/* IN evaluates its operand once. Returns false if that is harmless to repeat, or if an item is
 * compared as text. */
static bool in_as_array(struct citext_notes *q, struct expr *e)
{
    struct expr *arg = e->in.arg, *array;
    struct expr_list items = e->in.list;

    if (arg->kind == EXPR_ROW || arg->kind == EXPR_COLUMN || arg->kind == EXPR_CONST)
        return false;
    for (size_t i = 0; i < items.n; i++) {
        if (type_of(q, items.items[i]) == TYPE_TEXT)
            return false;
    }
    array = node(q, (struct expr){.kind = EXPR_ARRAY, .list = items});
    *e = (struct expr){.kind = EXPR_ANY_ARRAY,
                       .any_array = {arg, spelled(q, q->schema, e->in.negated ? "<>" : "="),
                                     e->in.negated, as_type(q, array, TYPE_CITEXT, true)}};
    return true;
}

static void qualify_in(struct citext_notes *q, struct expr *e)
{
    struct expr_list all = {ARENA_COPY(q->mem, e->in.list.items, e->in.list.n, 0), e->in.list.n};
    const char *sign = e->in.negated ? "<>" : "=";
    bool found = e->in.arg->kind != EXPR_ROW; /* values are cast to one type */

    for (size_t i = 0; i < all.n; i++) {
        const enum sql_type type = type_of(q, all.items[i]);

        if (e->in.arg->kind == EXPR_ROW || type == TYPE_TEXT)
            all.items[i] = comparison(q, e->in.arg, sign, all.items[i], &found);
        else if (type == TYPE_UNKNOWN && type_of(q, e->in.arg) == TYPE_UNKNOWN)
            all.items[i] =
                operation(q, e->in.arg, sign, as_type(q, all.items[i], TYPE_CITEXT, false));
        else
            all.items[i] = operation(q, e->in.arg, sign, all.items[i]);
    }
    if (found)
        *e = (struct expr){.kind = e->in.negated ? EXPR_AND : EXPR_OR, .list = all};
}

static struct expr *within(struct citext_notes *q, const struct expr *e, struct expr *low,
                           struct expr *high, bool *io_found)
{
    bool negated = e->between.negated;

    return pair(q, negated ? EXPR_OR : EXPR_AND,
                comparison(q, e->between.arg, negated ? "<" : ">=", low, io_found),
                comparison(q, e->between.arg, negated ? ">" : "<=", high, io_found));
}

static void qualify_between(struct citext_notes *q, struct expr *e)
{
    bool found = false, changed = q->changed;
    struct expr *all = within(q, e, e->between.low, e->between.high, &found);

    if (e->between.symmetric)
        all = pair(q, e->between.negated ? EXPR_AND : EXPR_OR, all,
                   within(q, e, e->between.high, e->between.low, &found));
    if (found)
        *e = *all;
    q->changed = changed || found;
}

static void qualify_rows(struct citext_notes *q, struct expr *e)
{
    if (e->kind == EXPR_OP)
        (void)fold_rows(q, &e->op.left, &e->op.right); /* it is printed either way */
    else if (e->kind == EXPR_DISTINCT)
        (void)fold_rows(q, &e->binary.left, &e->binary.right); /* likewise */
    else if (e->kind == EXPR_IN)
        qualify_in(q, e);
    else if (e->kind == EXPR_BETWEEN)
        qualify_between(q, e);
}

/* Only an operator can have a schema, so the words of the grammar become operators. */
static void qualify_operator(struct citext_notes *q, struct expr *e, const char *schema)
{
    static const char *const likes[2][2] = {{"~~", "!~~"}, {"~~*", "!~~*"}};

    q->changed = true;
    if (e->kind == EXPR_SUBQUERY && e->subquery.sub == SUBQUERY_IN) {
        e->subquery.sub = e->subquery.negated ? SUBQUERY_ALL : SUBQUERY_ANY;
        e->subquery.op = e->subquery.negated ? "<>" : "=";
    }
    if (e->kind == EXPR_OP)
        e->op.schema = schema;
    else if (e->kind == EXPR_ANY_ARRAY)
        e->any_array.op = spelled(q, schema, e->any_array.op);
    else if (e->kind == EXPR_SUBQUERY)
        e->subquery.op = spelled(q, schema, e->subquery.op);
    else if (e->kind == EXPR_LIKE)
        *e = *operation(q, e->like.arg, likes[e->like.like == LIKE_ILIKE][e->like.negated],
                        e->like.pattern);
    else if (!q->for_dump || !in_as_array(q, e))
        qualify_in(q, e);
}

static void qualify_similar(struct citext_notes *q, struct expr *e)
{
    struct expr *regex = parsed(q, "pg_catalog.similar_to_escape(NULL, NULL)");

    regex->func.args.items[0] = e->like.pattern;
    regex->func.args.items[1] = e->like.escape;
    regex->func.args.n = e->like.escape != NULL ? 2 : 1;
    *e = *operation(q, e->like.arg, e->like.negated ? "!~" : "~", regex);
}

static bool has_hstore_operator(const struct citext_notes *q, const struct expr *e)
{
    enum sql_type left = e->op.left != NULL ? type_of(q, e->op.left) : TYPE_UNKNOWN;

    return left == TYPE_HSTORE || strcmp(e->op.name, "#=") == 0 ||
           (left == TYPE_UNKNOWN && type_of(q, e->op.right) == TYPE_HSTORE);
}

/* The extension has its own min() and max(). */
static bool is_citext_extreme(const struct note *n)
{
    const struct expr_func *f = &n->e->func;

    return n->e->kind == EXPR_FUNC && n->type == TYPE_CITEXT && f->schema == NULL &&
           (strcmp(f->name, "min") == 0 || strcmp(f->name, "max") == 0);
}

static void qualify(struct citext_notes *q, const struct note *n)
{
    struct expr *e = n->e;
    const bool has_sign =
        e->kind == EXPR_OP || e->kind == EXPR_ANY_ARRAY || e->kind == EXPR_SUBQUERY;
    const struct func *op = has_sign ? operator_of(n->bound) : NULL;

    if (q->trgm_schema != NULL && op != NULL && oper_is_trigram(op)) {
        qualify_operator(q, e, q->trgm_schema);
    } else if (q->hstore_schema != NULL && ((e->kind == EXPR_OP && has_hstore_operator(q, e)) ||
                                            (e->kind == EXPR_ANY_ARRAY && q->for_dump &&
                                             op != NULL && op->args[0] == TYPE_HSTORE))) {
        qualify_operator(q, e, q->hstore_schema);
    } else if (compares_rows(e)) {
        if (q->for_dump)
            qualify_rows(q, e);
    } else if (q->schema == NULL) {
        return;
    } else if (e->kind == EXPR_BETWEEN) {
        qualify_between(q, e);
    } else if (has_citext_operator(n)) {
        qualify_operator(q, e, q->schema);
    } else if (e->kind == EXPR_LIKE && e->like.like == LIKE_SIMILAR &&
               type_of(q, e->like.arg) == TYPE_CITEXT) {
        qualify_similar(q, e);
    } else if (q->for_dump && is_citext_extreme(n)) {
        e->func.schema = q->schema;
        q->changed = true;
    } else if (q->for_dump && e->kind == EXPR_LIKE && e->like.like == LIKE_LIKE &&
               e->like.escape != NULL && type_of(q, e->like.arg) == TYPE_CITEXT) {
        e->like.like = LIKE_ILIKE;
        q->changed = true;
    }
}

bool citext_qualify(const struct catalog *c, const struct func_env *env, struct stmt *query,
                    struct arena *mem)
{
    struct citext_notes *q = notes_new(c, env->path, dump_is_reading(env), mem);
    struct bind_uses uses = {.of_query = true, .citext = q};
    const struct bind_options opts = {
        .catalog = c, .env = env, .mem = mem, .uses = &uses, .as_written = true};
    struct bound bound;

    if (q == NULL || bind_stmt(&opts, query, &bound, NULL) != ST_OK)
        return false;
    for (size_t i = 0; i < q->n; i++)
        qualify(q, &q->items[i]);
    return q->changed;
}

/* Forms without an operator */

static void respell_case(struct citext_notes *q, struct expr *e)
{
    const enum sql_type type = type_of(q, e->kase.arg);
    struct case_when *whens = e->kase.whens;
    size_t n_hidden = 0;
    bool found = false;

    for (size_t i = 0; i < e->kase.n_whens; i++)
        n_hidden += compared_as(q, e->kase.arg, whens[i].when) != TYPE_UNKNOWN;
    if (n_hidden == 0 || schema_of(q, type) == NULL ||
        (n_hidden < e->kase.n_whens &&
         !citext_may_repeat(note_of(q, e->kase.arg)->bound, e->kase.n_whens)))
        return;
    for (size_t i = 0; i < e->kase.n_whens; i++)
        whens[i].when = n_hidden == e->kase.n_whens
                            ? folded(q, whens[i].when, type)
                            : comparison(q, e->kase.arg, "=", whens[i].when, &found);
    e->kase.arg = found ? NULL : folded(q, e->kase.arg, type);
    q->changed = true;
}

static void respell_hstore_in(struct citext_notes *q, struct expr *e)
{
    bool found = false;

    for (size_t i = 0; i < e->in.list.n; i++)
        found |= compared_as(q, e->in.arg, e->in.list.items[i]) == TYPE_HSTORE;
    for (size_t i = 0; found && i < e->in.list.n; i++)
        e->in.list.items[i] = folded(q, e->in.list.items[i], TYPE_HSTORE);
    if (found)
        e->in.arg = folded(q, e->in.arg, TYPE_HSTORE);
}

/* array_remove() compares by the type's own equality, whatever the path. */
static void respell_nullif(struct citext_notes *q, struct expr *e, enum sql_type type)
{
    struct expr *item = parsed(q, "(pg_catalog.array_remove(ARRAY[NULL], NULL))[1]");
    struct expr **args = item->subscript.arg->func.args.items;

    args[0]->list.items[0] = cast(q, e->list.items[0], type);
    args[1] = cast(q, e->list.items[1], type);
    *e = *item;
}

struct subquery_search {
    const struct expr *ast;
    const struct query *found;
};

static void find_subquery(void *arg, const struct bx *e, unsigned level)
{
    struct subquery_search *s = arg;

    (void)level;
    if (e->kind == BX_SUBQUERY && e->subquery->ast == s->ast)
        s->found = e->subquery->query;
}

/* Folds the items of a row, and the columns of the subquery that it is compared with. */
static void respell_row_query(struct citext_notes *q, const struct note *n, struct expr_list row,
                              struct expr *subquery)
{
    struct subquery_search s = {.ast = subquery};
    const char *targets = "", *names = "";
    struct select_stmt *around;
    bool found = false;

    bx_walk(n->bound, find_subquery, &s);
    if (s.found == NULL || s.found->n_visible != row.n)
        return;
    for (size_t i = 0; i < row.n; i++) {
        const enum sql_type type =
            hidden_equality(q, type_of(q, row.items[i]), s.found->out_vars[i]->type);
        const bool folds = type != TYPE_UNKNOWN;
        const char *name = arena_printf(q->mem, "c%zu", i + 1), *comma = i > 0 ? ", " : "";

        names = arena_printf(q->mem, "%s%s%s", names, comma, name);
        targets = arena_printf(q->mem,
                               !folds                ? "%s%s%s"
                               : type == TYPE_HSTORE ? "%s%s%s::text"
                                                     : "%s%spg_catalog.lower(%s::text)",
                               targets, comma, name);
        if (folds)
            row.items[i] = folded(q, row.items[i], type);
        found |= folds;
    }
    if (!found)
        return;
    around = parsed(q, arena_printf(q->mem, "(SELECT %s FROM (SELECT) AS q(%s))", targets, names))
                 ->subquery.select;
    around->from.items[0]->subquery.select = subquery->subquery.select;
    subquery->subquery.select = around;
}

/* Returns whether it compares with = or <> of hstore. */
static bool compares_hstore(const struct note *n)
{
    const struct func *op = operator_of(n->bound);

    return op != NULL && op->args[0] == TYPE_HSTORE &&
           (strcmp(op->name, "=") == 0 || strcmp(op->name, "<>") == 0);
}

static void respell(struct citext_notes *q, const struct note *n)
{
    struct expr *e = n->e;

    if (e->kind == EXPR_DISTINCT && !compares_rows(e))
        (void)fold_both(q, &e->binary.left, &e->binary.right); /* it is printed either way */
    else if (e->kind == EXPR_DISTINCT)
        qualify_rows(q, e);
    else if (e->kind == EXPR_CASE && e->kase.arg != NULL)
        respell_case(q, e);
    else if (e->kind == EXPR_NULLIF &&
             compared_as(q, e->list.items[0], e->list.items[1]) != TYPE_UNKNOWN)
        respell_nullif(q, e, compared_as(q, e->list.items[0], e->list.items[1]));
    else if (e->kind == EXPR_IN)
        respell_hstore_in(q, e);
    else if (e->kind == EXPR_OP && compares_rows(e) && e->op.right->kind == EXPR_SUBQUERY)
        respell_row_query(q, n, e->op.left->list, e->op.right);
    else if (e->kind == EXPR_SUBQUERY && e->subquery.left != NULL &&
             e->subquery.left->kind == EXPR_ROW && e->subquery.left->list.n > 1)
        respell_row_query(q, n, e->subquery.left->list, e);
    else if (e->kind == EXPR_SUBQUERY && e->subquery.left != NULL && compares_hstore(n))
        respell_row_query(q, n, (struct expr_list){&e->subquery.left, 1}, e);
}

static struct expr *column_of(struct citext_notes *q, const char *table, const char *name)
{
    return node(q,
                (struct expr){.kind = EXPR_COLUMN, .column = {2, {table, name}, .stored = true}});
}

/* Spells out a column that a join compares or has merged. Returns NULL for anything else. */
static struct expr *join_column(struct citext_notes *q, const struct bx *v)
{
    const struct bx *operand = v->kind == BX_COALESCE ? v->list.items[0]
                               : v->kind == BX_CAST   ? v->cast.arg
                                                      : NULL;
    struct expr *a, *b;

    if (merged_lacks_domain(v))
        return (a = join_column(q, v->stands_for)) != NULL ? sized_cast(q, a, v->type, v->typmod)
                                                           : NULL;
    if (v->kind == BX_VAR && v->var.table != NULL && v->var.name != NULL)
        return column_of(q, v->var.table, v->var.name);
    if (operand != NULL && operand->pos < 0 && (size_t)-operand->pos <= q->n_aliases)
        return column_of(q, q->aliases[-1 - operand->pos].table,
                         q->aliases[-1 - operand->pos].name);
    if (v->kind == BX_CAST)
        return (a = join_column(q, v->cast.arg)) != NULL ? cast(q, a, v->type) : NULL;
    if (v->kind != BX_COALESCE || (a = join_column(q, v->list.items[0])) == NULL ||
        (b = join_column(q, v->list.items[1])) == NULL)
        return NULL;
    return pair(q, EXPR_COALESCE, a, b);
}

static struct expr *join_condition(struct citext_notes *q, const struct join_note *j,
                                   bool *io_found)
{
    struct expr *all = NULL;

    for (size_t i = 0; i < j->n_conds; i++) {
        const struct bx *eq = j->conds[i];
        struct expr *left = eq->kind == BX_FUNC ? join_column(q, eq->func.args[0]) : NULL;
        struct expr *right = left != NULL ? join_column(q, eq->func.args[1]) : NULL, *one;

        if (right == NULL)
            return NULL;
        one = operation(q, left, "=", right);
        one->op.schema = schema_of(q, eq->func.func->args[0]);
        *io_found |= one->op.schema != NULL;
        all = all != NULL ? pair(q, EXPR_AND, all, one) : one;
    }
    return all;
}

/* Returns a lateral subquery with the columns of the n notes of one alias. */
static struct from_item alias_query(struct citext_notes *q, const struct alias_note *first,
                                    size_t n)
{
    struct select_stmt *s = parsed(q, "(SELECT)")->subquery.select;

    s->targets.items = arena_alloc(q->mem, n * sizeof *s->targets.items);
    s->targets.n = n;
    for (size_t i = 0; i < n; i++)
        s->targets.items[i] =
            (struct target){.expr = join_column(q, first[i].value), .alias = first[i].name};
    return (struct from_item){
        .kind = FROM_SUBQUERY, .alias.name = first->table, .subquery = {s, true}};
}

/* ON merges no columns, so a subquery takes over the alias. That of USING is joined to the join,
 * and that of the whole join wraps it. */
static void respell_alias(struct citext_notes *q, const struct alias_note *first, size_t n)
{
    struct from_item query = alias_query(q, first, n), *item = first->join;
    struct from_item *inner = ARENA_COPY(q->mem, item, 1, 0);

    inner->alias = (struct alias){0};
    inner->join.using_alias = NULL;
    if (first->of_using) {
        *item = (struct from_item){
            .kind = FROM_JOIN,
            .alias = item->alias,
            .join = {.join = JOIN_CROSS, .left = inner, .right = ARENA_COPY(q->mem, &query, 1, 0)}};
    } else {
        query.subquery.select->from = (struct from_list){ARENA_COPY(q->mem, &inner, 1, 0), 1};
        *item = query;
    }
}

static bool has_notes_before(const struct citext_notes *q, const struct alias_note *first)
{
    for (const struct alias_note *n = q->aliases; n < first; n++)
        if (n->join == first->join && n->of_using == first->of_using)
            return true;
    return false;
}

static void respell_aliases(struct citext_notes *q)
{
    const struct alias_note *end = q->aliases + q->n_aliases;

    for (const struct alias_note *first = q->aliases, *next; first < end; first = next) {
        next = first + 1;
        while (next < end && next->join == first->join && next->of_using == first->of_using)
            next++;
        if (!has_notes_before(q, first)) /* a join may be bound twice */
            respell_alias(q, first, (size_t)(next - first));
    }
}

/* USING becomes ON in all joins, and the bare names that it has merged get their tables. */
static void respell_joins(struct citext_notes *q)
{
    struct expr **on = arena_alloc(q->mem, (q->n_joins + 1) * sizeof *on);
    bool found = false;

    for (size_t i = 0; i < q->n_joins; i++) {
        on[i] = join_condition(q, &q->joins[i], &found);
        if (on[i] == NULL)
            return;
    }
    for (size_t i = 0; i < q->n_aliases; i++)
        if (join_column(q, q->aliases[i].value) == NULL)
            return;
    for (size_t i = 0; found && i < q->n_joins; i++) {
        q->joins[i].item->join.on = on[i];
        q->joins[i].item->join.natural = false;
        q->joins[i].item->join.using.n = 0;
    }
    if (found && q->n_aliases > 0)
        respell_aliases(q);
    for (const struct note *n = q->items; found && n < q->items + q->n; n++) {
        bool is_bare = n->e->kind == EXPR_COLUMN && n->e->column.n_names == 1;
        struct expr *column = is_bare ? join_column(q, n->bound) : NULL;

        if (column != NULL)
            *n->e = *column;
    }
}

void citext_respell(struct citext_notes *q, bool operators)
{
    if (q == NULL)
        return;
    respell_joins(q);
    for (size_t i = 0; i < q->n; i++) {
        respell(q, &q->items[i]);
        if (operators)
            qualify(q, &q->items[i]);
    }
    for (size_t i = 0; i < q->n_targets; i++) {
        if (strcmp(target_name(q->targets[i].target), q->targets[i].name) != 0)
            q->targets[i].target->alias = q->targets[i].name;
    }
}

const char *citext_respell_expr(struct citext_notes *q)
{
    citext_respell(q, false);
    return q != NULL && q->changed ? deparse_expr(q->items[q->n - 1].e, q->mem) : NULL;
}
