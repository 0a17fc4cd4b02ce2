/*
 * A node is its code, its type, flags, the function that it calls if it calls one, and its children in the order of bx_each().
 * The same check says what may leave and what may come in: it keeps a function from values of another form than it takes.
 */
#include "sql/expr/expr_wire.h"

#include "base/check.h"
#include "sql/types/collator.h"
#include "sql/types/type_ops.h"

/* On the wire, as all numbers below. */
enum code {
    CODE_VALUE = 1,
    CODE_VARIABLE = 2,
    CODE_FUNC = 3,
    CODE_AND = 4,
    CODE_OR = 5,
    CODE_NOT = 6,
    CODE_TEST = 7,
    CODE_DISTINCT = 8,
    CODE_NULLIF = 9,
    CODE_IN = 10,
    CODE_ANY = 11,
    CODE_CASE = 12,
    CODE_CAST = 13,
    CODE_COALESCE = 14,
    CODE_MINMAX = 15,
    CODE_TESTED = 16
};
enum { FLAG_NEGATED = 1, FLAG_ALL = 1, FLAG_RELABEL = 1, FLAG_ARG = 1, FLAG_OTHERWISE = 2 };
enum { TEST_SHIFT = 1 }; /* above FLAG_NEGATED */
_Static_assert(TEST_NULL == 0 && TEST_TRUE == 1 && TEST_FALSE == 2 && TEST_UNKNOWN == 3,
               "other builds read them");
enum { UNKNOWN_OID = 705 };

static const uint8_t codes[] = {
    [BX_FUNC] = CODE_FUNC,     [BX_AND] = CODE_AND,           [BX_OR] = CODE_OR,
    [BX_NOT] = CODE_NOT,       [BX_TEST] = CODE_TEST,         [BX_DISTINCT] = CODE_DISTINCT,
    [BX_IN] = CODE_IN,         [BX_ANY] = CODE_ANY,           [BX_CASE] = CODE_CASE,
    [BX_CAST] = CODE_CAST,     [BX_COALESCE] = CODE_COALESCE, [BX_NULLIF] = CODE_NULLIF,
    [BX_MINMAX] = CODE_MINMAX, [BX_TESTED] = CODE_TESTED,     [BX_AGG] = 0 /* the last kind */};

/* Types and values. */

void expr_put_type(struct buf *out, enum sql_type t)
{
    buf_put_varint(out, t == TYPE_UNKNOWN ? UNKNOWN_OID : type_oid(t));
}

bool expr_get_type(struct rd *in, enum sql_type *out)
{
    uint64_t oid = rd_varint(in);

    *out = oid > UINT32_MAX ? TYPE_UNKNOWN : type_by_oid((uint32_t)oid);
    return !in->bad && (*out != TYPE_UNKNOWN || oid == UNKNOWN_OID);
}

/* The type whose binary form carries the value: labels of enums stand in the catalog, their codes do not. */
static enum sql_type carrier(enum sql_type t)
{
    if (t == TYPE_UNKNOWN)
        return TYPE_TEXT;
    if (!type_has_labels(t))
        return t;
    return type_is_array(t) ? type_array_of(TYPE_INT8) : TYPE_INT8;
}

void expr_put_value(struct buf *out, const struct datum *v)
{
    struct datum carried = *v;
    struct buf wire = {0};

    expr_put_type(out, v->type);
    buf_put_u8(out, v->null);
    if (v->null)
        return;
    carried.type = carrier(v->type);
    datum_to_binary(&carried, &wire);
    buf_put_bytes(out, buf_bytes(&wire));
    buf_fini(&wire);
}

bool expr_get_value(struct rd *in, struct arena *mem, struct datum *out)
{
    enum sql_type type;
    struct bytes wire;
    uint8_t null;

    if (!expr_get_type(in, &type))
        return false;
    null = rd_u8(in);
    *out = datum_null(type);
    if (in->bad || null != 0)
        return !in->bad && null == 1;
    wire = rd_bytes(in);
    if (in->bad || datum_from_binary(carrier(type), wire, mem, out, NULL) != ST_OK)
        return false;
    out->type = type;
    return true;
}

/* What may be called with what. */

static bool is_text(enum sql_type t)
{
    return t == TYPE_TEXT || t == TYPE_VARCHAR || t == TYPE_BPCHAR || t == TYPE_NAME ||
           t == TYPE_CHAR || t == TYPE_UNKNOWN;
}

/* One of the types whose values are kept in the same way. */
static enum sql_type form_of(enum sql_type t)
{
    t = type_kind(t);
    if (type_is_array(t))
        return is_text(type_item_of(t)) ? type_array_of(TYPE_TEXT) : t;
    if (is_text(t))
        return TYPE_TEXT;
    if (t == TYPE_CIDR)
        return TYPE_INET;
    return type_ops(t)->form == FORM_INT      ? TYPE_INT8
           : type_ops(t)->form == FORM_DOUBLE ? TYPE_FLOAT8
                                              : t;
}

bool expr_alike(enum sql_type a, enum sql_type b)
{
    return form_of(a) == form_of(b);
}

/* A function that takes anything may look at its text. */
static bool has_steady_text(enum sql_type t)
{
    const struct cast *c = cast_find(t, TYPE_TEXT, CAST_EXPLICIT);

    return is_text(t) || (c != NULL && c->immutable);
}

/* Does it give the same on every node? Zones by name come from files of the node. */
static bool is_steady(const struct func *f)
{
    return f != NULL && f->call != NULL && f->volatility == FUNC_IMMUTABLE &&
           strcmp(f->name, "timezone") != 0;
}

static bool fits(const struct func *f, const enum sql_type *types, size_t n, enum sql_type result)
{
    struct func_types settled;

    if (!is_steady(f) || (f->variadic ? (int)n < f->n_args - 1 : (int)n != f->n_args) ||
        !func_settle(f, types, n, &settled))
        return false;
    for (size_t i = 0; i < n; i++) {
        enum sql_type want = func_type_in(&settled, func_arg_type(f, i));

        if (want == FUNC_ANY ? !has_steady_text(types[i]) : !expr_alike(types[i], want))
            return false;
    }
    return expr_alike(func_type_in(&settled, f->result), result);
}

static bool compares(const struct func *f, enum sql_type left, enum sql_type right)
{
    return fits(f, (enum sql_type[]){left, right}, 2, TYPE_BOOL);
}

static bool call_is_sound(const struct bx *e)
{
    enum sql_type types[FUNC_ARGS_MAX * 4];

    if (e->func.spread || e->func.n > sizeof types / sizeof types[0])
        return false;
    for (size_t i = 0; i < e->func.n; i++)
        types[i] = e->func.args[i]->type;
    return fits(e->func.func, types, e->func.n, e->type);
}

static bool all_alike(struct bx *const *items, size_t n, enum sql_type type)
{
    for (size_t i = 0; i < n; i++) {
        if (!expr_alike(items[i]->type, type))
            return false;
    }
    return true;
}

static bool in_is_sound(const struct bx *e)
{
    for (size_t i = 0; i < e->in.n; i++) {
        if (!compares(e->in.eq, e->in.arg->type, e->in.items[i]->type))
            return false;
    }
    return true;
}

static bool case_is_sound(const struct bx *e)
{
    for (size_t i = 0; i < e->kase.n; i++) {
        if (!expr_alike(e->kase.whens[i].when->type, TYPE_BOOL) ||
            !expr_alike(e->kase.whens[i].then->type, e->type))
            return false;
    }
    return e->kase.otherwise == NULL || expr_alike(e->kase.otherwise->type, e->type);
}

/* char(n) is also taken as text with its blanks, which no cast does. */
static bool cast_is_sound(const struct bx *e)
{
    const struct cast *c = e->cast.cast;
    const struct cast *known = cast_find(e->cast.arg->type, e->type, CAST_EXPLICIT);

    if (c->relabel)
        return (known != NULL && known->relabel) || expr_alike(e->cast.arg->type, e->type);
    /* Where the plain cast fails on the other side, the row passes, and is asked again here. */
    return (c == known || c == cast_for_comparison(c->from, c->to)) && c->immutable;
}

/* Of a node whose children are. */
static bool is_sound(const struct bx *e)
{
    switch (e->kind) {
    case BX_FUNC:
        return call_is_sound(e);
    case BX_AND:
    case BX_OR:
        return expr_alike(e->type, TYPE_BOOL) && all_alike(e->list.items, e->list.n, TYPE_BOOL);
    case BX_NOT:
        return expr_alike(e->type, TYPE_BOOL) && expr_alike(e->unary->type, TYPE_BOOL);
    case BX_TEST:
        return expr_alike(e->type, TYPE_BOOL) &&
               (e->test.test == TEST_NULL || expr_alike(e->test.arg->type, TYPE_BOOL));
    case BX_DISTINCT:
    case BX_NULLIF:
        return expr_alike(e->type, e->kind == BX_NULLIF ? e->distinct.left->type : TYPE_BOOL) &&
               compares(e->distinct.eq, e->distinct.left->type, e->distinct.right->type);
    case BX_IN:
        return expr_alike(e->type, TYPE_BOOL) && in_is_sound(e);
    case BX_ANY:
        return expr_alike(e->type, TYPE_BOOL) && type_is_array(e->any.array->type) &&
               compares(e->any.op, e->any.arg->type, type_item_of(e->any.array->type));
    case BX_CASE:
        return case_is_sound(e);
    case BX_CAST:
        return cast_is_sound(e);
    case BX_COALESCE:
        return all_alike(e->list.items, e->list.n, e->type);
    case BX_MINMAX:
        return all_alike(e->minmax.items, e->minmax.n, e->type) &&
               compares(e->minmax.before, e->type, e->type);
    case BX_TESTED:
        return true;
    case BX_CONST:
    case BX_PARAM:
    case BX_VAR:
    case BX_TYPMOD:
    case BX_SUBQUERY:
    case BX_AGG:
        break;
    }
    return false;
}

/* Writing. */

struct shape {
    uint8_t flags;
    const struct func *func;
    size_t n; /* children */
};

static void describe(const struct bx *e, struct shape *out)
{
    *out = (struct shape){0};
    if (e->kind == BX_FUNC) {
        out->func = e->func.func;
    } else if (e->kind == BX_TEST) {
        out->flags = (uint8_t)(e->test.test << TEST_SHIFT | (e->test.negated ? FLAG_NEGATED : 0));
    } else if (e->kind == BX_DISTINCT || e->kind == BX_NULLIF) {
        out->flags = e->distinct.negated ? FLAG_NEGATED : 0;
        out->func = e->distinct.eq;
    } else if (e->kind == BX_IN) {
        out->flags = e->in.negated ? FLAG_NEGATED : 0;
        out->func = e->in.eq;
    } else if (e->kind == BX_ANY) {
        out->flags = e->any.all ? FLAG_ALL : 0;
        out->func = e->any.op;
    } else if (e->kind == BX_CASE) {
        out->flags = (uint8_t)((e->kase.arg != NULL ? FLAG_ARG : 0) |
                               (e->kase.otherwise != NULL ? FLAG_OTHERWISE : 0));
    } else if (e->kind == BX_CAST) {
        out->flags = e->cast.cast->relabel ? FLAG_RELABEL : 0;
    } else if (e->kind == BX_MINMAX) {
        out->func = e->minmax.before;
    }
}

static bool is_own(const struct expr_writer *w, const struct bx *e)
{
    return e->kind == BX_VAR && e->var.level == 0 && e->var.slot >= w->slot &&
           e->var.slot < w->slot + w->n;
}

static bool stands_still(const struct expr_writer *w, const struct bx *e);

static bool child_stands_still(void *arg, struct bx **child)
{
    return stands_still(arg, *child);
}

/* Has it one value for all rows? */
static bool stands_still(const struct expr_writer *w, const struct bx *e)
{
    if (is_own(w, e) || e->kind == BX_TESTED || e->kind == BX_AGG ||
        bx_has(e, BX_VOLATILE | BX_RUNS))
        return false;
    return bx_each(e, child_stands_still, (void *)(uintptr_t)w);
}

static bool put_child(void *arg, struct bx **child)
{
    return expr_put(arg, *child);
}

static bool count_child(void *arg, struct bx **child)
{
    size_t *n = arg;

    (void)child;
    ++*n;
    return true;
}

static bool put_call(struct expr_writer *w, const struct bx *e)
{
    struct shape s;
    bool good;

    if (codes[e->kind] == 0 || !is_sound(e) || w->depth == EXPR_WIRE_DEPTH_MAX)
        return false;
    describe(e, &s);
    (void)bx_each(e, count_child, &s.n);
    buf_put_u8(w->out, codes[e->kind]);
    expr_put_type(w->out, e->type);
    buf_put_u8(w->out, s.flags);
    if (s.func != NULL && !func_put(w->out, s.func))
        return false;
    buf_put_varint(w->out, s.n);
    w->depth++;
    good = bx_each(e, put_child, w);
    w->depth--;
    return good;
}

bool expr_put(struct expr_writer *w, const struct bx *e)
{
    struct datum v;

    if (w->out->len > EXPR_WIRE_BYTES_MAX || type_is_record(e->type))
        return false;
    if (type_collator(e->type) != 0) /* L1: the other node may have another version of ICU */
        return false;
    if (is_own(w, e)) {
        buf_put_u8(w->out, CODE_VARIABLE);
        buf_put_varint(w->out, w->names[e->var.slot - w->slot]);
        return true;
    }
    if (!stands_still(w, e))
        return put_call(w, e);
    if (bx_eval_typed(e, w->ev, &v, NULL) != ST_OK || !expr_alike(v.type, e->type))
        return false; /* an error is for whoever comes to the row */
    buf_put_u8(w->out, CODE_VALUE);
    expr_put_type(w->out, e->type);
    expr_put_value(w->out, &v);
    return w->out->len <= EXPR_WIRE_BYTES_MAX;
}

/* Reading. */

static enum bx_kind kind_of(uint8_t code)
{
    for (size_t k = 0; k < sizeof codes; k++) {
        if (codes[k] == code && code != 0)
            return (enum bx_kind)k;
    }
    return BX_AGG;
}

static bool has_func(enum bx_kind kind)
{
    return kind == BX_FUNC || kind == BX_DISTINCT || kind == BX_NULLIF || kind == BX_IN ||
           kind == BX_ANY || kind == BX_MINMAX;
}

static struct bx *get_leaf(struct expr_reader *r, uint8_t code)
{
    struct bx *e = arena_zalloc(r->mem, sizeof *e);
    uint64_t i;

    e->typmod = -1;
    if (code == CODE_VALUE) {
        e->kind = BX_CONST;
        return expr_get_type(r->in, &e->type) && expr_get_value(r->in, r->mem, &e->konst) &&
                       expr_alike(e->konst.type, e->type)
                   ? e
                   : NULL;
    }
    i = rd_varint(r->in);
    if (r->in->bad || i >= r->n)
        return NULL;
    e->kind = BX_VAR;
    e->type = r->types[i];
    e->var.slot = (unsigned)i;
    return e;
}

/* Only conditions behind WHEN see the tested value. */
static bool get_children(struct expr_reader *r, const struct bx *e, uint8_t flags, struct bx **kids,
                         size_t n)
{
    const enum sql_type *outer = r->tested;
    bool tests = e->kind == BX_CASE && (flags & FLAG_ARG) != 0, good = true;
    size_t n_pairs = n - ((flags & FLAG_OTHERWISE) != 0 && n > 0); /* what lies behind is ELSE */

    r->depth++;
    for (size_t i = 0; i < n && good; i++) {
        r->tested = tests && i % 2 == 1 && i < n_pairs ? &kids[0]->type : outer;
        kids[i] = expr_get(r);
        good = kids[i] != NULL;
    }
    r->tested = outer;
    r->depth--;
    return good;
}

static bool make_case(struct arena *mem, struct bx *e, uint8_t flags, struct bx **kids, size_t n)
{
    size_t at = 0;

    if ((flags & FLAG_ARG) != 0 && n > 0)
        e->kase.arg = kids[at++];
    if ((flags & FLAG_OTHERWISE) != 0 && n > at)
        e->kase.otherwise = kids[--n];
    if ((n - at) % 2 != 0 || n == at)
        return false;
    e->kase.n = (n - at) / 2;
    e->kase.whens = arena_alloc(mem, e->kase.n * sizeof *e->kase.whens);
    for (size_t i = 0; i < e->kase.n; i++)
        e->kase.whens[i] = (struct bx_when){kids[at + 2 * i], kids[at + 2 * i + 1]};
    return true;
}

static bool make_cast(struct arena *mem, struct bx *e, uint8_t flags, struct bx *arg)
{
    struct cast *label = arena_zalloc(mem, sizeof *label);

    *label = (struct cast){.from = arg->type, .to = e->type, .relabel = true, .immutable = true};
    e->cast.arg = arg;
    e->cast.cast =
        (flags & FLAG_RELABEL) != 0 ? label : cast_find(arg->type, e->type, CAST_EXPLICIT);
    return e->cast.cast != NULL;
}

/* The children take their places. */
static bool make(struct arena *mem, struct bx *e, const struct shape *s, struct bx **kids)
{
    bool negated = (s->flags & FLAG_NEGATED) != 0;
    size_t n = s->n;

    switch (e->kind) {
    case BX_FUNC:
        e->func.func = s->func;
        e->func.args = kids;
        e->func.n = n;
        return true;
    case BX_AND:
    case BX_OR:
    case BX_COALESCE:
        e->list.items = kids;
        e->list.n = n;
        return n > 0;
    case BX_NOT:
        e->unary = kids[0];
        return n == 1;
    case BX_TEST:
        e->test.arg = kids[0];
        e->test.test = (enum test_kind)(s->flags >> TEST_SHIFT);
        e->test.negated = negated;
        return n == 1 && e->test.test <= TEST_UNKNOWN;
    case BX_DISTINCT:
    case BX_NULLIF:
        e->distinct.eq = s->func;
        e->distinct.left = kids[0];
        e->distinct.right = kids[1];
        e->distinct.negated = negated;
        return n == 2;
    case BX_IN:
        e->in.arg = kids[0];
        e->in.eq = s->func;
        e->in.items = kids + 1;
        e->in.n = n - 1;
        e->in.negated = negated;
        return n > 0;
    case BX_ANY:
        e->any.arg = kids[0];
        e->any.op = s->func;
        e->any.array = kids[1];
        e->any.all = (s->flags & FLAG_ALL) != 0;
        return n == 2;
    case BX_CASE:
        return make_case(mem, e, s->flags, kids, n);
    case BX_CAST:
        return n == 1 && make_cast(mem, e, s->flags, kids[0]);
    case BX_MINMAX:
        e->minmax.items = kids;
        e->minmax.n = n;
        e->minmax.before = s->func;
        return n > 0;
    case BX_TESTED:
        return n == 0;
    case BX_CONST:
    case BX_PARAM:
    case BX_VAR:
    case BX_TYPMOD:
    case BX_SUBQUERY:
    case BX_AGG:
        break;
    }
    return false;
}

static struct bx *get_call(struct expr_reader *r, uint8_t code)
{
    enum { KIDS_MIN = 2 }; /* so many may be looked at before they are counted */
    struct bx *e = arena_zalloc(r->mem, sizeof *e), **kids;
    struct shape s = {0};
    uint64_t n;

    e->kind = kind_of(code);
    e->typmod = -1;
    if (e->kind == BX_AGG || !expr_get_type(r->in, &e->type))
        return NULL;
    s.flags = rd_u8(r->in);
    if (has_func(e->kind) && (s.func = func_get(r->in)) == NULL)
        return NULL;
    n = rd_varint(r->in);
    if (r->in->bad || n > rd_left(r->in)) /* each takes more than a byte */
        return NULL;
    s.n = (size_t)n;
    kids = arena_zalloc(r->mem, (s.n + KIDS_MIN) * sizeof *kids);
    if (!get_children(r, e, s.flags, kids, s.n) || !make(r->mem, e, &s, kids) || !is_sound(e))
        return NULL;
    if (e->kind == BX_IN || e->kind == BX_ANY)
        bx_prepare_set(e, r->mem);
    return e->kind != BX_TESTED || (r->tested != NULL && expr_alike(*r->tested, e->type)) ? e
                                                                                          : NULL;
}

struct bx *expr_get(struct expr_reader *r)
{
    uint8_t code = rd_u8(r->in);

    if (r->in->bad || r->depth > EXPR_WIRE_DEPTH_MAX)
        return NULL;
    return code == CODE_VALUE || code == CODE_VARIABLE ? get_leaf(r, code) : get_call(r, code);
}
