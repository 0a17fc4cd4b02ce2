/* Expressions: from the tree as written to functions over slots. */
#include <stdio.h>

#include "base/arena_array.h"
#include "base/check.h"
#include "sql/bind/bind_hstore.h"
#include "sql/bind/bind_in.h"
#include "sql/bind/bind_int.h"
#include "sql/bind/bind_size.h"
#include "sql/bind/citext_operators.h"
#include "sql/bind/collated.h"
#include "sql/bind/portable.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/names.h"
#include "sql/limits.h"
#include "sql/parse/parse.h"
#include "sql/reject.h"
#include "sql/types/text_rules.h"
#include "sql/types/type_name.h"

enum status bind_unsupported(struct err *err, int pos, const char *what)
{
    return reject_at(err, pos, SQLSTATE_FEATURE_NOT_SUPPORTED, "%s is not supported", what);
}

struct bx *bx_const(struct binder *b, struct datum v, int pos)
{
    struct bx *e = bx_new(b, BX_CONST, v.type, pos);

    e->konst = v;
    return e;
}

struct bx *bx_list(struct binder *b, enum bx_kind kind, struct bx **all, size_t n_all, int pos)
{
    struct bx **items = arena_alloc(b->mem, (n_all + 1) * sizeof *items);
    struct bx *e = bx_new(b, kind, TYPE_BOOL, pos), *folded;
    size_t n = 0;

    for (size_t i = 0; i < n_all; i++) {
        bool known = all[i]->kind == BX_CONST && !all[i]->konst.null;

        if (known && all[i]->konst.b == (kind == BX_OR)) {
            memcpy(items, all, n_all * sizeof *items);
            e->list.items = items;
            e->list.n = n_all;
            if (b->opts->as_written) /* an aggregate among the others still groups the rows */
                return e;
            folded = bx_const(b, all[i]->konst, pos);
            bx_stand_for(folded, e);
            return folded;
        }
        if (!known || all[i]->stands_for != NULL)
            items[n++] = all[i];
    }
    if (n == 0)
        return all[0];
    if (n == 1)
        return items[0];
    e->list.items = items;
    e->list.n = n;
    return bx_fold(b, e, &folded, NULL) == ST_OK ? folded : e;
}

struct bx *bx_not(struct binder *b, struct bx *arg, int pos)
{
    struct bx *e = bx_new(b, BX_NOT, TYPE_BOOL, pos), *folded;

    e->unary = arg;
    return bx_fold(b, e, &folded, NULL) == ST_OK ? folded : e;
}

enum status bind_func_call(struct binder *b, const struct func *f, struct bx **args, size_t n,
                           int pos, struct bx **out, struct err *err)
{
    struct bx *e = bx_new(b, BX_FUNC, f->result, pos);
    enum sql_type *types = arena_alloc(b->mem, (n + 1) * sizeof *types);
    struct func_types settled;
    bool null = false;
    enum status st = ST_OK;

    b->impure |= f->volatility == FUNC_VOLATILE;
    if (f->volatility == FUNC_VOLATILE)
        bind_note_volatile(b, f, args);
    portable_note_call(f);
    e->func.func = f;
    e->func.n = n;
    e->func.args = arena_alloc(b->mem, (n + 1) * sizeof *e->func.args);
    for (size_t i = 0; i < n; i++)
        types[i] = args[i]->type;
    (void)func_settle(f, types, n, &settled); /* the function was chosen because it does */
    TRY(func_check_types(f, &settled, err));
    TRY(bind_check_row_operands(b, f, args, n, err));
    for (size_t i = 0; i < n; i++) {
        enum sql_type want = func_type_in(&settled, func_arg_type(f, i));

        if (f->cmp != CMP_NONE)
            TRY(coerce_compared(b, args[i], want, &e->func.args[i], err));
        else if (f->result == TYPE_HSTORE && type_is_composite(args[i]->type) && f->routine == NULL)
            e->func.args[i] = args[i]; /* even a NULL has the fields of its type */
        else if (want != FUNC_ANY)
            TRY(coerce(b, args[i], want, CAST_IMPLICIT, &e->func.args[i], err));
        else if (f->sees_unknown && args[i]->kind == BX_CONST)
            e->func.args[i] = args[i];
        else
            TRY(settle_unknown(b, args[i], &e->func.args[i], err));
        null |= e->func.args[i]->kind == BX_CONST && e->func.args[i]->konst.null;
    }
    e->type = func_type_in(&settled, f->result);
    TRY(bind_untyped_as_domain(b, types, e, err));
    /* Never called, whatever the other arguments are: x / 0 = NULL is no error. */
    if (null && !f->lax && !f->gives_rows && !b->opts->as_written) {
        *out = bx_const(b, datum_null(e->type), pos);
        bx_declare(b, e);
        bx_stand_for(*out, e);
        return ST_OK;
    }
    st = bx_fold(b, e, out, err);
out:
    return st;
}

/* A parameter without a type takes that of the other side before the operator is chosen. */
static enum status settle_pair(struct binder *b, struct bx **left, struct bx **right,
                               struct err *err)
{
    enum status st = ST_OK;

    if ((*left)->kind == BX_PARAM && (*left)->type == TYPE_UNKNOWN)
        st = coerce(b, *left, b->opts->params->types[(*left)->param], CAST_IMPLICIT, left, err);
    if (st == ST_OK && (*right)->kind == BX_PARAM && (*right)->type == TYPE_UNKNOWN)
        st = coerce(b, *right, b->opts->params->types[(*right)->param], CAST_IMPLICIT, right, err);
    return st;
}

static enum status resolve_operator(const char *schema, const char *op, struct bx *const sides[2],
                                    int pos, const struct func **out, struct err *err)
{
    enum sql_type types[] = {sides[0]->type, sides[1]->type};
    enum status st = oper_resolve(schema, op, types[0], types[1], pos, out, err);

    if (st != ST_OK && retype_addresses(sides, 2, types))
        st = oper_resolve(schema, op, types[0], types[1], pos, out, err);
    return st;
}

/* ~<~ and its siblings compare citext in lower case and by bytes, as the plain operators do here. */
static const char *citext_operator(struct binder *b, const char *op, enum sql_type left,
                                   enum sql_type right)
{
    size_t len = strlen(op);

    if (len < 3 || op[0] != '~' || op[len - 1] != '~' || (op[1] != '<' && op[1] != '>') ||
        (left != right && left != TYPE_UNKNOWN && right != TYPE_UNKNOWN) ||
        !text_rules_are_collated())
        return op;
    return arena_strndup(b->mem, op + 1, len - 2);
}

enum status bind_operator(struct binder *b, const char *schema, const char *op, struct bx *left,
                          struct bx *right, int pos, struct bx **out, struct err *err)
{
    const struct func *f;
    enum status st = ST_OK;

    if (means_hstore_operator(op, left, right))
        return bind_hstore_operator(b, op, left, right, pos, out, err);
    if (left == NULL) {
        TRY(oper_prefix_resolve(schema, op, right->type, pos, &f, err));
        return bind_func_call(b, f, &right, 1, pos, out, err);
    }
    if (left->type == TYPE_UNKNOWN || right->type == TYPE_UNKNOWN)
        compare_as_addresses(b, op, &left, &right);
    TRY(settle_pair(b, &left, &right, err));
    if (left->type == TYPE_UNKNOWN && right->type == TYPE_UNKNOWN && strcmp(op, "%") == 0 &&
        b->opts->catalog != NULL &&
        extension_installed(b->opts->catalog, extension_by_id(TRGM_MARK_ID)) != NULL)
        TRY(coerce(b, left, TYPE_TEXT, CAST_IMPLICIT, &left, err)); /* else it is ambiguous */
    /* Dumps name these by the extension's schema, which may be renamed after the text is stored. */
    if (left->type == TYPE_CITEXT || right->type == TYPE_CITEXT) {
        schema = NULL;
        op = citext_operator(b, op, left->type, right->type);
    }
    if (schema == NULL || oper_resolve(NULL, op, left->type, right->type, pos, &f, NULL) != ST_OK ||
        !oper_is_trigram(f))
        TRY(resolve_operator(schema, op, (struct bx *[]){left, right}, pos, &f, err));
    if (f->args[0] == TYPE_RECORD)
        TRY(check_records_compare(b, left, right, err));
    return bind_func_call(b, f, (struct bx *[]){left, right}, 2, pos, out, err);
out:
    return st;
}

static enum status need_bool(struct binder *b, struct bx *e, const char *what, struct bx **out,
                             struct err *err)
{
    if (e->type == TYPE_BOOL || e->type == TYPE_UNKNOWN)
        return coerce(b, e, TYPE_BOOL, CAST_IMPLICIT, out, err);
    return reject_at(err, e->pos, SQLSTATE_DATATYPE_MISMATCH,
                     "argument of %s must be type boolean, not type %s", what,
                     type_called(e->type).s);
}

enum status bind_condition(struct binder *b, struct block *k, const struct expr *e,
                           const char *what, struct bx **out, struct err *err)
{
    struct bx *bound;
    enum status st = bind_expr(b, k, e, &bound, err);

    if (st == ST_OK && k->clause == CLAUSE_WHERE && k->query != NULL)
        bind_ctid_note(k->query, bound);
    return st == ST_OK ? need_bool(b, bound, what, out, err) : st;
}

enum status bind_items(struct binder *b, struct block *k, const struct expr_list *list,
                       struct bx ***out, struct err *err)
{
    struct bx **items = arena_alloc(b->mem, (list->n + 1) * sizeof *items);

    for (size_t i = 0; i < list->n; i++) {
        enum status st = bind_expr(b, k, list->items[i], &items[i], err);

        if (st != ST_OK)
            return st;
    }
    *out = items;
    return ST_OK;
}

static enum status bind_logic(struct binder *b, struct block *k, const struct expr *e,
                              struct bx **out, struct err *err)
{
    const char *what = e->kind == EXPR_AND ? "AND" : "OR";
    struct bx **items = arena_alloc(b->mem, (e->list.n + 1) * sizeof *items);

    for (size_t i = 0; i < e->list.n; i++) {
        enum status st = bind_condition(b, k, e->list.items[i], what, &items[i], err);

        if (st != ST_OK)
            return st;
    }
    *out = bx_list(b, e->kind == EXPR_AND ? BX_AND : BX_OR, items, e->list.n, e->pos);
    return ST_OK;
}

struct bx *bx_param(struct binder *b, unsigned i, int pos)
{
    const struct bind_params *p = b->opts->params;
    struct bx *x = bx_new(b, BX_PARAM, p->types[i], pos);

    x->param = i;
    x->typmod = p->typmods != NULL ? p->typmods[i] : -1;
    if (b->arguments != NULL)
        *x = *b->arguments[i];
    if (p->decls != NULL)
        x->decl = p->decls[i];
    if (x->kind == BX_CAST)
        x->cast.arg = memcpy(arena_alloc(b->mem, sizeof *x), x->cast.arg, sizeof *x);
    return x;
}

static enum status bind_param(struct binder *b, const struct expr *e, struct bx **out,
                              struct err *err)
{
    struct bind_params *p = b->opts->params;

    if (bind_variable(b, e, out, err) != ST_OK)
        return ST_REJECT;
    if (*out != NULL)
        return ST_OK;
    if (p == NULL || e->param < 1 || (size_t)e->param > p->n)
        return reject_at(err, e->pos, SQLSTATE_UNDEFINED_PARAMETER, "there is no parameter $%d",
                         e->param);
    *out = bx_param(b, (unsigned)(e->param - 1), e->pos);
    if (p->declared != NULL && p->declared[e->param - 1] != (*out)->type &&
        type_user_id(p->declared[e->param - 1]) != 0)
        return bind_param_domain(b, p->declared[e->param - 1], out, err);
    return ST_OK;
}

static enum status bind_op(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                           struct err *err)
{
    struct bx *left = NULL, *right;
    enum status st = ST_OK;

    if (e->op.left != NULL)
        TRY(bind_expr(b, k, e->op.left, &left, err));
    TRY(bind_expr(b, k, e->op.right, &right, err));
    if (left != NULL && strcmp(e->op.name, "||") == 0 && !type_is_array(left->type) &&
        !type_is_array(right->type)) {
        TRY(bind_address_as_inet(b, e->op.left, &left, err));
        if (left->type != TYPE_INET) /* one side must be a text */
            TRY(bind_address_as_inet(b, e->op.right, &right, err));
    }
    TRY(bind_operator(b, e->op.schema, e->op.name, left, right, e->pos, out, err));
    TRY(bind_ctid_lookup(b, out, err));
out:
    return st;
}

/* a SIMILAR TO b is a ~ similar_to_escape(b). */
static enum status bind_similar(struct binder *b, struct bx **args, size_t n, int pos,
                                struct bx **out, struct err *err)
{
    static const enum sql_type texts[] = {TYPE_TEXT, TYPE_TEXT};
    const struct func *f;
    struct bx *pattern;
    enum status st = ST_OK;

    TRY(func_resolve(NULL, "similar_to_escape", texts, n - 1, pos, &f, err));
    TRY(bind_func_call(b, f, args + 1, n - 1, pos, &pattern, err));
    TRY(bind_operator(b, NULL, "~", args[0], pattern, pos, out, err));
out:
    return st;
}

/* a LIKE b ESCAPE c is printed as a ~~ like_escape(b, c), and an index must match both. A pattern
 * that is given later stays as it is, for the planner to find its prefix. Only the operators
 * keep the padding of char(n). */
static enum status apply_escape(struct binder *b, struct bx **args, size_t *io_n, int pos,
                                struct err *err)
{
    static const enum sql_type texts[] = {TYPE_TEXT, TYPE_TEXT};
    const struct func *f;
    struct bx *pattern;
    enum status st;

    if (args[0]->type != TYPE_BPCHAR && (args[1]->kind != BX_CONST || args[2]->kind != BX_CONST))
        return ST_OK;
    TRY(func_resolve(NULL, "like_escape", texts, 2, pos, &f, err));
    TRY(bind_func_call(b, f, args + 1, 2, pos, &pattern, err));
    args[1] = pattern;
    *io_n = 2;
out:
    return st;
}

static enum status bind_like(struct binder *b, struct block *k, const struct expr *e,
                             struct bx **out, struct err *err)
{
    struct bx *args[3];
    enum sql_type left_type;
    size_t n = 2;
    bool bytes;
    enum status st = ST_OK;

    TRY(bind_expr(b, k, e->like.arg, &args[0], err));
    TRY(bind_expr(b, k, e->like.pattern, &args[1], err));
    if (e->like.escape != NULL)
        TRY(bind_expr(b, k, e->like.escape, &args[n++], err));
    left_type =
        args[0]->type == TYPE_UNKNOWN && e->like.escape == NULL ? args[1]->type : args[0]->type;
    bytes =
        e->like.like == LIKE_LIKE && (args[0]->type == TYPE_BYTEA || args[1]->type == TYPE_BYTEA);
    for (size_t i = 0; i < n; i++) {
        if (args[i]->type != TYPE_UNKNOWN &&
            (bytes ? args[i]->type != TYPE_BYTEA : type_info(args[i]->type)->category != 'S')) {
            (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_FUNCTION,
                          "operator does not exist: %s %s %s", type_called(args[0]->type).s,
                          e->like.like == LIKE_ILIKE ? "~~*" : "~~", type_called(args[1]->type).s);
            (void)err_hint(err, "No operator matches the given name and argument types. You might "
                                "need to add explicit type casts.");
            return err_position(err, e->pos);
        }
    }
    if (n == 3 && e->like.like != LIKE_SIMILAR && !bytes)
        TRY(apply_escape(b, args, &n, e->pos, err));
    if (e->like.like == LIKE_SIMILAR)
        TRY(bind_similar(b, args, n, e->pos, out, err));
    else if (bytes)
        TRY(n == 3 ? bind_func_call(b, &func_bytes_like_escaped, args, n, e->pos, out, err)
                   : bind_operator(b, NULL, "~~", args[0], args[1], e->pos, out, err));
    else if ((left_type == TYPE_CITEXT && e->like.escape == NULL) || args[0]->type == TYPE_BPCHAR)
        TRY(bind_operator(b, NULL, e->like.like == LIKE_ILIKE ? "~~*" : "~~", args[0], args[1],
                          e->pos, out, err));
    else
        TRY(bind_func_call(
            b, func_like(e->like.like == LIKE_ILIKE || args[0]->type == TYPE_CITEXT, n == 3), args,
            n, e->pos, out, err));
    if (e->like.negated)
        *out = bx_not(b, *out, e->pos);
out:
    return st;
}

static enum status bind_test(struct binder *b, struct block *k, const struct expr *e,
                             struct bx **out, struct err *err)
{
    static const char *const names[] = {"IS NULL", "IS TRUE", "IS FALSE", "IS UNKNOWN"};
    struct bx *x = bx_new(b, BX_TEST, TYPE_BOOL, e->pos), *arg;
    enum status st = ST_OK;

    TRY(bind_expr(b, k, e->test.arg, &arg, err));
    if (e->test.test == TEST_NULL && type_is_row(arg->type)) {
        *out = bx_record_test(b, arg, e->test.negated, e->pos);
        return ST_OK;
    }
    if (e->test.test == TEST_NULL && arg->kind == BX_PARAM && arg->type == TYPE_UNKNOWN)
        bx_append(b, &b->loose, &b->n_loose, arg);
    else if (e->test.test == TEST_NULL)
        TRY(settle_unknown(b, arg, &arg, err));
    else
        TRY(need_bool(b, arg, names[e->test.test], &arg, err));
    x->test.arg = arg;
    x->test.test = e->test.test;
    x->test.negated = e->test.negated;
    TRY(bx_fold(b, x, out, err));
out:
    return st;
}

/* IS DISTINCT FROM and NULLIF: an equality whose NULLs are the node's own matter. */
static enum status bind_equality(struct binder *b, enum bx_kind kind, struct bx *l, struct bx *r,
                                 bool negated, int pos, struct bx **out, struct err *err)
{
    struct bx *x;
    const struct func *eq;
    enum sql_type want[2];
    enum status st = ST_OK;

    TRY(settle_pair(b, &l, &r, err));
    TRY(oper_resolve(NULL, "=", l->type, r->type, pos, &eq, err));
    TRY(bind_check_row_operands(b, eq, (struct bx *[]){l, r}, 2, err));
    oper_sides(eq, l->type, r->type, want);
    TRY(coerce(b, l, want[0], CAST_IMPLICIT, &l, err));
    TRY(coerce(b, r, want[1], CAST_IMPLICIT, &r, err));
    x = bx_new(b, kind, kind == BX_DISTINCT ? TYPE_BOOL : l->type, pos);
    x->distinct.left = l;
    x->distinct.right = r;
    x->distinct.eq = eq;
    x->distinct.negated = negated;
    TRY(bx_fold(b, x, out, err));
out:
    return st;
}

static enum status bind_case(struct binder *b, struct block *k, const struct expr *e,
                             struct bx **out, struct err *err)
{
    size_t n = e->kase.n_whens;
    struct bx **thens = arena_alloc(b->mem, (n + 1) * sizeof *thens);
    struct bx *x = bx_new(b, BX_CASE, TYPE_TEXT, e->pos), *arg = NULL, *when, *tested = NULL;
    enum status st = ST_OK;

    x->kase.whens = arena_alloc(b->mem, (n + 1) * sizeof *x->kase.whens);
    x->kase.n = n;
    if (e->kase.arg != NULL) {
        TRY(bind_expr(b, k, e->kase.arg, &arg, err));
        TRY(settle_unknown(b, arg, &arg, err));
        x->kase.arg = arg;
        tested = bx_new(b, BX_TESTED, arg->type, arg->pos);
        if (!collation_is_basic(arg->decl.collation) || arg->decl.is_explicit)
            tested->decl = (struct type_decl){.collation = arg->decl.collation};
    }
    for (size_t i = 0; i < n; i++) {
        if (arg != NULL) {
            TRY(bind_expr(b, k, e->kase.whens[i].when, &when, err));
            TRY(bind_operator(b, NULL, "=", tested, when, e->kase.whens[i].when->pos,
                              &x->kase.whens[i].when, err));
        } else {
            TRY(bind_condition(b, k, e->kase.whens[i].when, "CASE/WHEN", &x->kase.whens[i].when,
                               err));
        }
        TRY(bind_expr(b, k, e->kase.whens[i].then, &thens[i + 1], err));
    }
    /* The ELSE arm comes first, as PostgreSQL looks for the common type. */
    if (e->kase.otherwise != NULL) {
        TRY(bind_expr(b, k, e->kase.otherwise, &thens[0], err));
    } else {
        thens[0] = bx_const(b, datum_null(TYPE_UNKNOWN), e->pos);
    }
    TRY(coerce_common(b, thens, n + 1, "CASE", e->pos, &x->type, err));
    for (size_t i = 0; i < n; i++)
        x->kase.whens[i].then = thens[i + 1];
    x->kase.otherwise = thens[0];
    shape_keep_partition(b, x, thens, n + 1);
    bx_declare(b, x);
    *out = x;
out:
    return st;
}

/* Pairs that PostgreSQL compares without a cast; NULLIF of them keeps the type of the first. */
static bool compares_across(enum sql_type a, enum sql_type b)
{
    static const uint8_t family[TYPE_COUNT] = {
        [TYPE_INT2] = 1, [TYPE_INT4] = 1, [TYPE_INT8] = 1, [TYPE_FLOAT4] = 2, [TYPE_FLOAT8] = 2};

    a = type_kind(a);
    b = type_kind(b);
    return a != b && family[a] != 0 && family[a] == family[b];
}

const struct expr *call_as_keyword_form(struct binder *b, const struct expr *e)
{
    const struct expr_func *f = &e->func;
    struct expr form = {.pos = e->pos, .depth = e->depth, .list = f->args};

    if (f->schema != NULL || !sql_is_conditional_form(f->name, &form.kind) || f->args.n == 0 ||
        (form.kind == EXPR_NULLIF && f->args.n != 2))
        return NULL;
    /* A definition that is to be stored is rewritten in place, so that it has the keyword. */
    return b->opts->uses != NULL ? memcpy((struct expr *)(uintptr_t)e, &form, sizeof form)
                                 : ARENA_COPY(b->mem, &form, 1, 0);
}

static enum status bind_form(struct binder *b, struct block *k, const struct expr *e,
                             struct bx **out, struct err *err)
{
    const char *what = e->kind == EXPR_COALESCE   ? "COALESCE"
                       : e->kind == EXPR_GREATEST ? "GREATEST"
                                                  : "LEAST";
    struct bx *x, **items;
    enum sql_type type;
    enum status st = ST_OK;

    TRY(bind_items(b, k, &e->list, &items, err));
    if (e->kind == EXPR_NULLIF) {
        type = items[0]->type;
        TRY(bind_equality(b, BX_NULLIF, items[0], items[1], false, e->pos, out, err));
        if (compares_across(type, items[1]->type))
            TRY(coerce(b, *out, type, CAST_EXPLICIT, out, err));
        return ST_OK;
    }
    TRY(coerce_common(b, items, e->list.n, what, e->pos, &type, err));
    if (e->kind == EXPR_COALESCE) {
        x = bx_new(b, BX_COALESCE, type, e->pos);
        x->list.items = items;
        x->list.n = e->list.n;
        shape_keep_partition(b, x, items, e->list.n);
    } else {
        TRY(need_order(type, err));
        TRY(bind_check_fields(b, FOR_ORDER, items[0], err));
        x = bx_new(b, BX_MINMAX, type, e->pos);
        x->minmax.items = items;
        x->minmax.n = e->list.n;
        x->minmax.before = oper_same_type(e->kind == EXPR_GREATEST ? CMP_GT : CMP_LT, type);
    }
    TRY(bx_fold(b, x, out, err));
out:
    return st;
}

static enum status bind_simple(struct binder *b, struct block *k, const struct expr *e,
                               struct bx **out, struct err *err)
{
    struct bx *l, *r;
    enum status st = ST_OK;

    if (e->kind == EXPR_CONST) {
        *out = bx_const(b, e->konst.value, e->pos);
        (*out)->literal = e;
    } else if (e->kind == EXPR_NOT) {
        TRY(bind_condition(b, k, e->unary, "NOT", &l, err));
        *out = bx_not(b, l, e->pos);
    } else {
        TRY(bind_expr(b, k, e->binary.left, &l, err));
        TRY(bind_expr(b, k, e->binary.right, &r, err));
        TRY(bind_equality(b, BX_DISTINCT, l, r, e->binary.negated, e->pos, out, err));
    }
out:
    return st;
}

/* t.* as an argument or an operand. */
static enum status bind_star_value(struct binder *b, struct block *k, const struct expr *e,
                                   struct bx **out, struct err *err)
{
    if (e->column.n_names == 0)
        return reject_at(err, e->pos, SQLSTATE_SYNTAX_ERROR, "\"*\" is not allowed here");
    if (bind_whole_row(b, k, e, out, err) != ST_OK)
        return ST_REJECT;
    if (*out == NULL && bind_param_name(b, e, out, err) != ST_OK)
        return ST_REJECT;
    if (*out != NULL)
        return ST_OK;
    return reject_at(err, e->pos, SQLSTATE_UNDEFINED_TABLE,
                     "missing FROM-clause entry for table \"%s\"",
                     e->column.names[e->column.n_names - 1]);
}

static enum status bind_node(struct binder *b, struct block *k, const struct expr *e,
                             struct bx **out, struct err *err)
{
    switch (e->kind) {
    case EXPR_CONST:
    case EXPR_NOT:
    case EXPR_DISTINCT:
        return bind_simple(b, k, e, out, err);
    case EXPR_PARAM:
        return bind_param(b, e, out, err);
    case EXPR_COLUMN:
        return bind_column(b, k, e, out, err);
    case EXPR_OP:
        return bind_op(b, k, e, out, err);
    case EXPR_AND:
    case EXPR_OR:
        return bind_logic(b, k, e, out, err);
    case EXPR_TEST:
        return bind_test(b, k, e, out, err);
    case EXPR_BETWEEN:
        return bind_between(b, k, e, out, err);
    case EXPR_IN:
        return bind_in(b, k, e, out, err);
    case EXPR_LIKE:
        return bind_like(b, k, e, out, err);
    case EXPR_SUBQUERY:
        return bind_subquery(b, k, e, out, err);
    case EXPR_ANY_ARRAY:
        return bind_any_array(b, k, e, out, err);
    case EXPR_CASE:
        return bind_case(b, k, e, out, err);
    case EXPR_CAST:
        return bind_cast(b, k, e, out, err);
    case EXPR_FUNC:
        return bind_func(b, k, e, out, err);
    case EXPR_COALESCE:
    case EXPR_NULLIF:
    case EXPR_GREATEST:
    case EXPR_LEAST:
        return bind_form(b, k, e, out, err);
    case EXPR_COLLATE:
        return bind_collate(b, k, e, out, err);
    case EXPR_STAR:
        return bind_star_value(b, k, e, out, err);
    case EXPR_DEFAULT:
        return reject_at(err, e->pos, SQLSTATE_SYNTAX_ERROR,
                         "DEFAULT is not allowed in this context");
    case EXPR_ROW:
        return bind_row_value(b, k, e, out, err);
    case EXPR_ARRAY:
        return bind_array(b, k, e, TYPE_UNKNOWN, out, err);
    case EXPR_SUBSCRIPT:
        return bind_subscript(b, k, e, out, err);
    case EXPR_FIELD:
        return bind_field(b, k, e, out, err);
    }
    return bind_unsupported(err, e->pos, "this expression");
}

enum status bind_expr(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                      struct err *err)
{
    size_t beside = b->n_nodes;
    enum status st = ST_OK;

    TRY(limit_binding(b->mem, err));
    TRY(limit_stack(err));
    TRY(limit_time(b->opts->env,
                   err)); /* each time: callers compare it with all that came before */
    b->n_nodes = 0;
    TRY(compares_rows(e) ? bind_row(b, k, e, out, err) : bind_node(b, k, e, out, err));
    if ((*out)->decl.collation == COLLATION_CONFLICT && (*out)->decl.is_explicit &&
        !b->opts->as_written)
        TRY(bind_refuse_conflict((*out)->decl, e->pos, err));
    if ((*out)->kind == BX_SUBQUERY)
        (*out)->subquery->n_nodes = b->n_nodes;
    if (b->opts->uses != NULL && b->opts->uses->citext != NULL)
        citext_note(b->opts->uses->citext, e, *out);
    b->n_nodes = beside > b->n_nodes ? beside : b->n_nodes;
    TRY(bind_limit_nodes(b, e, *out, err));
out:
    return st != ST_OK && b->opts->lenient ? bind_as_null(b, e, out) : st;
}
