#include "sql/expr/expr_rule.h"

#include <ctype.h>
#include <stdio.h>
#include <strings.h>

#include "sql/catalog/collations.h"
#include "sql/catalog/names.h"
#include "sql/expr/constant_text.h"
#include "sql/expr/expr_shape.h"
#include "sql/func/agg_within.h"
#include "sql/func/func_array.h"
#include "sql/func/func_extension.h"
#include "sql/func/func_record.h"
#include "sql/parse/deparse.h"
#include "sql/types/type_spelling.h"

/* Comparisons of rows are spelled out, which repeats their operands. Nested, the text grows
 * exponentially, so beyond this size the caller shows the definition as it was written. */
enum { RULE_TEXT_MAX = 256 * 1024 };

/* A print under way. */
struct printer {
    struct rule_text text;
    struct arena *mem;
    int depth; /* of CASE */
    bool in_nested_between;
    enum sql_type untyped; /* bx_untyped_operand() of the node's parent */
};

static void print(struct printer *p, const struct bx *e, bool implicit);

static void put(struct printer *p, const char *s)
{
    buf_put(p->text.buf, s, strlen(s));
}

static void print_inside(struct printer *p, const struct bx *e, const struct bx *around,
                         bool implicit)
{
    bool closed = !p->text.pretty || bx_stands_alone(e, around);

    put(p, closed ? "" : "(");
    print(p, e, implicit);
    put(p, closed ? "" : ")");
}

static void open(struct printer *p)
{
    put(p, p->text.pretty ? "" : "(");
}

static void close(struct printer *p)
{
    put(p, p->text.pretty ? "" : ")");
}

static void print_list(struct printer *p, struct bx *const *items, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        put(p, i > 0 ? ", " : "");
        print(p, items[i], true);
    }
}

static void put_type(struct printer *p, enum sql_type t, int32_t typmod)
{
    put(p, "::");
    put(p, type_spelling(t, typmod, p->mem));
}

static void put_quoted(struct printer *p, struct bytes s)
{
    put(p, "'");
    for (size_t i = 0; i < s.len; i++) {
        if (s.ptr[i] == '\'')
            buf_put_u8(p->text.buf, s.ptr[i]);
        buf_put_u8(p->text.buf, s.ptr[i]);
    }
    put(p, "'");
}

static void fail(struct printer *p)
{
    if (p->text.failed != NULL)
        *p->text.failed = true;
}

/* bare: somebody else names the type. */
static void print_const(struct printer *p, const struct bx *e, bool bare)
{
    struct bytes text;
    bool named;

    bare |= e->type == p->untyped;
    if (e->konst.null) {
        put(p, "NULL");
        if (e->type == TYPE_RECORD && e->typmod >= 0) /* a shape does not say whose it is */
            fail(p);
        if (!bare && e->type != TYPE_UNKNOWN)
            put_type(p, e->type, -1);
        return;
    }
    if (e->type == TYPE_BOOL) {
        put(p, e->konst.b ? "true" : "false");
        return;
    }
    if (!constant_text(&e->konst, p->text.env, p->mem, &text)) {
        fail(p);
        text = datum_text(&e->konst, p->mem);
    }
    /* What reads as a number of this type needs no more. */
    named = !(e->type == TYPE_INT4 && isdigit(text.ptr[0])) &&
            !(e->type == TYPE_NUMERIC && isdigit(text.ptr[0]) &&
              memchr(text.ptr, '.', text.len) != NULL);
    if (named)
        put_quoted(p, text);
    else
        buf_put(p->text.buf, text.ptr, text.len);
    if (named && !bare && e->type != TYPE_UNKNOWN)
        put_type(p, e->type, -1);
}

static void print_cast_to(struct printer *p, const struct bx *e, const struct bx *arg,
                          enum sql_type type, int32_t typmod)
{
    if (arg->kind == BX_CONST && arg->type == type && !arg->decl.is_written) {
        print_const(p, arg, true);
    } else {
        open(p);
        print_inside(p, arg, e, false);
        close(p);
    }
    put_type(p, type, typmod);
}

static void print_cast(struct printer *p, const struct bx *e, bool implicit)
{
    if (!bx_is_cast_to_record(e) && (e->cast.context == CAST_EXPLICIT || implicit))
        print_cast_to(p, e, e->cast.arg, e->type, e->cast.arg->type == e->type ? e->typmod : -1);
    else
        print_inside(p, e->cast.arg, e, false);
}

/* A cast to a domain applies the modifier of its base type, which its printed text has already. */
static bool repeats_cast(const struct bx *e)
{
    const struct bx *arg = e->typmodded.arg;

    return arg->kind == BX_TYPMOD && arg->typmodded.domain == NULL &&
           arg->typmodded.context == CAST_EXPLICIT && arg->type == e->type &&
           arg->typmod == e->typmod;
}

/* A cast to a domain implies that of a string to its base type. In a copy of a schema, the name of a user's type
 * would mean the type's copy, which a domain of another schema does not accept. */
static const struct bx *without_base_cast(const struct bx *arg)
{
    if (arg->kind != BX_CAST || type_user_id(arg->type) == 0)
        return arg;
    return type_info(arg->cast.arg->type)->category == 'S' ? arg->cast.arg : arg;
}

static bool changes_type(const struct bx *e)
{
    return e->kind == BX_CAST && e->cast.arg->type != e->type;
}

/* With a cast just below it is one cast to a type with a modifier. */
static void print_typmod(struct printer *p, const struct bx *e, bool implicit)
{
    const struct bx *arg = e->typmodded.arg;
    const struct domain_rules *domain = e->typmodded.domain;

    if (domain != NULL && arg->kind == BX_TYPMOD && arg->typmodded.domain != NULL &&
        arg->typmodded.domain->id == domain->id) {
        print(p, arg, false); /* or the text would gain a cast each time that it is loaded */
    } else if (domain != NULL) {
        enum sql_type type = type_user(TYPE_ENUM, domain->id);

        open(p);
        print_inside(p, without_base_cast(arg), e, false);
        close(p);
        put_type(p, domain->of_items ? type_array_of(type) : type, -1);
    } else if (e->typmodded.context != CAST_EXPLICIT && !implicit)
        print_inside(p, arg, e, false);
    else if (repeats_cast(e))
        print(p, arg, false);
    else
        print_cast_to(p, e, changes_type(arg) ? arg->cast.arg : arg, e->type, e->typmod);
}

/* An extension's operator may need its schema. Without it, PostgreSQL would not find it. */
static void put_sign(struct printer *p, enum sql_type left, const char *sign)
{
    const uint32_t extension = extension_of_sign(left, sign);

    if (extension != 0)
        names_put_function(p->text.buf, extension);
    buf_printf(p->text.buf, extension != 0 ? "\"%s\"" : "%s", sign);
}

/* Ends the left operand of a comparison. Without a cast, ROW(...) would be compared field by field,
 * which treats NULL differently than the comparison of records does. */
static void keep_whole(struct printer *p, const struct bx *left)
{
    put(p, bx_is_bare_row(left) ? "::record" : "");
}

static void print_binary(struct printer *p, const struct bx *e, const struct bx *left,
                         const char *sign, const struct bx *right)
{
    open(p);
    print_inside(p, bx_shown_operand(left), e, true);
    if (bx_is_bare_row(right) || bx_without_record_casts(right)->kind == BX_SUBQUERY)
        keep_whole(p, left);
    put(p, " ");
    put_sign(p, left->type, sign);
    put(p, " ");
    print_inside(p, bx_shown_operand(right), e, true);
    close(p);
}

static void print_call(struct printer *p, const struct bx *e)
{
    const char *name = e->func.func->name;

    if (strncmp(name, "_pg_", 4) == 0 && e->func.func->id == 0)
        put(p, "information_schema.");
    else if (bx_is_meridians_call(e, p->mem))
        put(p, "meridian.");
    if (bx_is_keyword_call(e)) {
        for (; *name != '\0'; name++)
            buf_put_u8(p->text.buf, (uint8_t)toupper(*name));
        if (e->func.n == 0)
            return;
    } else {
        if (e->func.func->id != 0) /* gets its name of today together with the types */
            names_put_function(p->text.buf, e->func.func->id);
        else if (extension_of_function(e->func.func) != NULL)
            names_put_function(p->text.buf, extension_of_function(e->func.func)->id);
        deparse_ident(p->text.buf, name);
    }
    put(p, "(");
    print_list(p, e->func.args, e->func.n - e->func.spread);
    if (e->func.spread) {
        put(p, e->func.n > 1 ? ", VARIADIC " : "VARIADIC ");
        print(p, e->func.args[e->func.n - 1], true);
    }
    put(p, ")");
}

static void print_part(struct printer *p, const char *word, const struct bx *arg)
{
    put(p, word);
    print(p, arg, false);
}

/* EXTRACT(year FROM d) and the like. False: the call is written as any other. */
static bool print_worded(struct printer *p, const struct bx *e)
{
    struct bx *const *args = e->func.args;
    const char *name = e->func.func->name;
    size_t n = e->func.n;

    if (strcmp(name, "timezone") == 0 && n == 2) {
        put(p, "(");
        print_inside(p, args[1], e, false);
        print_part(p, " AT TIME ZONE ", args[0]);
    } else if (!e->func.worded) {
        return false;
    } else if (strcmp(name, "extract") == 0 && args[0]->kind == BX_CONST) {
        put(p, "EXTRACT(");
        buf_put(p->text.buf, args[0]->konst.s.ptr, args[0]->konst.s.len);
        print_part(p, " FROM ", args[1]);
    } else if (strcmp(name, "position") == 0) {
        print_part(p, "POSITION((", args[1]);
        print_part(p, ") IN (", args[0]);
        put(p, ")");
    } else if (strcmp(name, "substring") == 0 && args[1]->type == TYPE_INT4) {
        print_part(p, "SUBSTRING(", args[0]);
        print_part(p, " FROM ", args[1]);
        if (n == 3)
            print_part(p, " FOR ", args[2]);
    } else if (strcmp(name + 1, "trim") == 0) {
        put(p, name[0] == 'b' ? "TRIM(BOTH" : name[0] == 'l' ? "TRIM(LEADING" : "TRIM(TRAILING");
        if (n == 2)
            print_part(p, " ", args[1]);
        print_part(p, " FROM ", args[0]);
    } else {
        return false;
    }
    put(p, ")");
    return true;
}

static void print_subscripts(struct printer *p, const struct bx *e)
{
    bool slice = e->func.func == &func_array_slice;
    const struct bx *array = e->func.args[0];
    bool closed = array->kind == BX_VAR || array->kind == BX_PARAM;

    put(p, closed ? "" : "(");
    print(p, array, true);
    put(p, closed ? "" : ")");
    for (size_t i = 1; i < e->func.n; i += slice ? 2 : 1) {
        put(p, "[");
        print(p, e->func.args[i], false);
        if (slice) {
            put(p, ":");
            print(p, e->func.args[i + 1], false);
        }
        put(p, "]");
    }
}

static void put_name(struct printer *p, struct bytes name)
{
    char text[CATALOG_NAME_MAX + 1];

    (void)snprintf(text, sizeof text, "%.*s", (int)name.len, (const char *)name.ptr);
    deparse_ident(p->text.buf, text);
}

/* The relation may be printed under another name than it was written with. Its columns tell. */
static void print_whole_row(struct printer *p, const struct bx *e)
{
    const char *table = NULL;

    for (size_t i = ROW_FIRST_VALUE; p->text.table != NULL && table == NULL && i < e->func.n; i++)
        if (e->func.args[i]->kind == BX_VAR)
            table = p->text.table(p->text.arg, e->func.args[i]);
    put_name(p, table != NULL ? bytes_str(table) : e->func.args[1]->konst.s);
    put(p, ".*");
}

/* What the binder has made of row values. False: it is none of that. */
static bool print_record(struct printer *p, const struct bx *e)
{
    const struct func *f = e->func.func;
    struct bx *const *args = e->func.args;

    if (bx_is_whole_row(e)) {
        print_whole_row(p, e);
    } else if (func_makes_row(f)) {
        put(p, "ROW(");
        for (size_t i = ROW_FIRST_VALUE; i < e->func.n; i++) {
            put(p, i > ROW_FIRST_VALUE ? ", " : "");
            print(p, args[i], true);
            if (bx_is_whole_row(args[i])) /* a bare t.* would stand for its columns */
                put_type(p, args[i]->type, -1);
        }
        put(p, ")");
        if (type_is_composite(e->type) && e->func.worded)
            put_type(p, e->type, -1);
    } else if (f == &func_field) {
        print_part(p, "(", args[0]);
        put(p, ").");
        put_name(p, args[2]->konst.s);
    } else if (f == &func_record_is_null || f == &func_record_is_not_null) {
        print_part(p, "(", args[0]);
        buf_printf(p->text.buf, " %s)", f->name);
    } else {
        return false;
    }
    return true;
}

static void print_operator(struct printer *p, const struct bx *e, const char *sign)
{
    if (e->func.n == 2) { /* Only LIKE with ESCAPE has a third operand. */
        print_binary(p, e, e->func.args[0], sign, e->func.args[1]);
        return;
    }
    open(p);
    print_inside(p, e->func.args[0], e, true);
    if (e->func.args[0]->type == TYPE_BYTEA) { /* there is no like_escape() for it */
        put(p, sign[0] == '!' ? " NOT LIKE (" : " LIKE (");
        print(p, e->func.args[1], true);
        put(p, ") ESCAPE (");
        print(p, e->func.args[2], true);
    } else {
        buf_printf(p->text.buf, " %s like_escape(", sign);
        print_list(p, e->func.args + 1, 2);
    }
    put(p, ")");
    close(p);
}

static void print_func(struct printer *p, const struct bx *e)
{
    const char *name = e->func.func->name;

    if (e->func.func == &func_array_of) {
        put(p, "ARRAY[");
        print_list(p, e->func.args, e->func.n);
        put(p, "]");
    } else if (bx_is_subscript(e)) {
        print_subscripts(p, e);
    } else if (e->func.func == &func_named_argument) {
        put_name(p, e->func.args[0]->konst.s);
        put(p, " => ");
        print(p, e->func.args[1], true);
    } else if (bx_shape(e) == SHAPE_CAST) {
        open(p);
        print_inside(p, e->func.args[0], e, true);
        close(p);
        put_type(p, e->type, e->typmod);
    } else if (e->func.func->id != 0) {
        print_call(p, e);
    } else if (print_record(p, e) || print_worded(p, e)) {
        return;
    } else if (!name_is_sign(name)) {
        print_call(p, e);
    } else if (e->func.n >= 2) {
        print_operator(p, e, name);
    } else {
        open(p);
        put_sign(p, e->func.args[0]->type, name);
        put(p, " ");
        print_inside(p, e->func.args[0], e, true);
        close(p);
    }
}

static bool lacks_between(void *arg, struct bx **child)
{
    const struct bx *e = *child;

    return ((e->kind != BX_AND && e->kind != BX_OR) || e->list.between == NULL) &&
           bx_each(e, lacks_between, arg);
}

static void print_operand(struct printer *p, const char *before, const struct bx *e)
{
    put(p, before);
    put(p, "(");
    print(p, e, false);
    put(p, ")");
}

/* PostgreSQL spells BETWEEN out, which repeats its operands. If it is nested, the text would grow
 * exponentially and could not be read back. */
static bool print_nested_between(struct printer *p, struct bx_between b)
{
    const bool is_inner = p->in_nested_between;

    if (!is_inner && lacks_between(NULL, &b.arg) && lacks_between(NULL, &b.low) &&
        lacks_between(NULL, &b.high))
        return false;
    p->in_nested_between = true;
    print_operand(p, "(", b.arg);
    put(p, b.negated ? " NOT BETWEEN " : " BETWEEN ");
    print_operand(p, b.symmetric ? "SYMMETRIC " : "", b.low);
    print_operand(p, " AND ", b.high);
    put(p, ")");
    p->in_nested_between = is_inner;
    return true;
}

static void print_logic(struct printer *p, const struct bx *e)
{
    if (e->list.between != NULL && print_nested_between(p, *e->list.between))
        return;
    open(p);
    for (size_t i = 0; i < e->list.n; i++) {
        put(p, i == 0 ? "" : e->kind == BX_AND ? " AND " : " OR ");
        print_inside(p, e->list.items[i], e, false);
    }
    close(p);
}

/* NOT (a ~~ b) is a !~~ b, as NOT LIKE is. */
static void print_not(struct printer *p, const struct bx *e)
{
    const struct bx *arg = e->unary;

    if (arg->kind == BX_FUNC && arg->func.n >= 2 && arg->func.func->id == 0 &&
        strncmp(arg->func.func->name, "~~", 2) == 0) {
        print_operator(p, arg, arg->func.func->name[2] == '*' ? "!~~*" : "!~~");
        return;
    }
    open(p);
    put(p, "NOT ");
    print_inside(p, arg, e, false);
    close(p);
}

static void print_test(struct printer *p, const struct bx *e)
{
    static const char *const words[] = {"NULL", "TRUE", "FALSE", "UNKNOWN"};

    open(p);
    print_inside(p, e->test.arg, e, e->test.test == TEST_NULL);
    put(p, e->test.negated ? " IS NOT " : " IS ");
    put(p, words[e->test.test]);
    close(p);
}

/* a IN (b, c) is a = ANY (ARRAY[b, c]). */
static void print_in(struct printer *p, const struct bx *e)
{
    const struct bx *arg = e->in.arg, *first = e->in.items[0];
    bool cast = in_list_is_cast_whole(e);
    bool casts_array = cast && arg->type != TYPE_RECORD;

    if (e->in.n == 1) {
        print_binary(p, e, arg, e->in.negated ? "<>" : "=", first);
        return;
    }
    open(p);
    print_inside(p, arg, e, true);
    /* IN cannot name the schema of an extension's operator. */
    if (!in_list_is_like_array(e) && arg->type != TYPE_CITEXT) {
        keep_whole(p, arg);
        put(p, e->in.negated ? " NOT IN (" : " IN (");
        print_list(p, e->in.items, e->in.n);
        put(p, ")");
        close(p);
        return;
    }
    put(p, " ");
    put_sign(p, arg->type, e->in.negated ? "<>" : "=");
    put(p, e->in.negated ? " ALL (" : " ANY (");
    put(p, casts_array && !p->text.pretty ? "(" : "");
    put(p, "ARRAY[");
    for (size_t i = 0; i < e->in.n; i++) {
        const struct bx *item = e->in.items[i];

        put(p, i > 0 ? ", " : "");
        print(p, cast && item->kind == BX_CAST ? item->cast.arg : item, true);
    }
    put(p, "]");
    if (casts_array) {
        put(p, p->text.pretty ? "" : ")");
        put_type(p, type_array_of(arg->type), -1);
    }
    put(p, ")");
    close(p);
}

static void print_any(struct printer *p, const struct bx *e)
{
    open(p);
    print_inside(p, e->any.arg, e, true);
    put(p, " ");
    put_sign(p, e->any.arg->type, e->any.op->name);
    put(p, e->any.all ? " ALL (" : " ANY (");
    print_inside(p, e->any.array, e, true);
    /* Without a cast, the text would compare with the rows of the subquery. */
    if (e->any.array->kind == BX_SUBQUERY && e->any.array->subquery->kind == SUBQUERY_SCALAR)
        put_type(p, e->any.array->type, -1);
    put(p, ")");
    close(p);
}

static void new_line(struct printer *p, int indent)
{
    rule_trim(p->text.buf);
    put(p, "\n");
    for (int i = 0; i < p->text.indent + indent * 4; i++)
        put(p, " ");
}

static void print_case(struct printer *p, const struct bx *e)
{
    new_line(p, p->depth);
    put(p, "CASE");
    if (e->kase.arg != NULL) {
        put(p, " ");
        print(p, e->kase.arg, true);
    }
    p->depth++;
    for (size_t i = 0; i < e->kase.n; i++) {
        const struct bx *when = e->kase.whens[i].when;

        /* What is compared with the argument, not the comparison. */
        if (e->kase.arg != NULL && when->kind == BX_FUNC && when->func.n == 2)
            when = when->func.args[1];
        new_line(p, p->depth);
        put(p, "WHEN ");
        print(p, when, false);
        put(p, " THEN ");
        print(p, e->kase.whens[i].then, true);
    }
    new_line(p, p->depth);
    put(p, "ELSE ");
    if (e->kase.otherwise != NULL) {
        print(p, e->kase.otherwise, true);
    } else {
        put(p, "NULL");
        put_type(p, e->type, -1);
    }
    new_line(p, --p->depth);
    put(p, "END");
}

static void print_form(struct printer *p, const char *name, struct bx *const *items, size_t n)
{
    put(p, name);
    put(p, "(");
    print_list(p, items, n);
    put(p, ")");
}

static void print_var(struct printer *p, const struct bx *e)
{
    const char *table = p->text.table == NULL ? NULL : p->text.table(p->text.arg, e);

    if (table != NULL) {
        deparse_ident(p->text.buf, table);
        put(p, ".");
    }
    if (p->text.word != NULL)
        put(p, p->text.word);
    else if (e->var.name != NULL)
        deparse_ident(p->text.buf, e->var.name);
    else
        fail(p);
}

static void print_subquery(struct printer *p, const struct bx *e)
{
    const struct subquery *s = e->subquery;
    bool row = s->n_left > 1;

    if (p->text.subquery == NULL || (s->kind == SUBQUERY_SCALAR && s->row)) {
        fail(p);
        return;
    }
    if (s->kind == SUBQUERY_SCALAR || s->kind == SUBQUERY_ARRAY) {
        put(p, s->kind == SUBQUERY_ARRAY ? "ARRAY(" : "(");
        p->text.subquery(p->text.arg, e);
        put(p, ")");
        return;
    }
    if (s->negated)
        put(p, p->text.pretty ? "NOT " : "(NOT ");
    put(p, s->kind == SUBQUERY_EXISTS ? "(EXISTS (" : row ? "((" : "(");
    for (size_t i = 0; i < s->n_left; i++) {
        put(p, i > 0 ? ", " : "");
        print(p, bx_shown_operand(s->left[i]), true);
        if (!row)
            keep_whole(p, s->left[i]);
    }
    put(p, row ? ")" : "");
    if (s->n_left > 0 && strcmp(s->cmp[0]->name, "=") == 0 && s->kind != SUBQUERY_ALL &&
        (row || s->cmp[0]->args[0] != TYPE_CITEXT)) {
        put(p, " IN (");
    } else if (s->n_left > 0) {
        put(p, " ");
        put_sign(p, s->cmp[0]->args[0], s->cmp[0]->name);
        put(p, s->kind == SUBQUERY_ALL ? " ALL (" : " ANY (");
    }
    p->text.subquery(p->text.arg, e);
    put(p, "))");
    if (s->negated)
        close(p);
}

/* The rest of an aggregate's call. DISTINCT may have put an order there that nobody wrote. */
static void print_agg_order(struct printer *p, const struct bx_agg *a, const char *before)
{
    for (size_t i = 0; i < a->ast->func.order_by.n; i++) {
        put(p, i == 0 ? before : ", ");
        print(p, agg_shown_key(a, i), true);
        put(p, a->order[i].desc ? " DESC" : "");
        if (a->order[i].nulls_first != a->order[i].desc)
            put(p, a->order[i].nulls_first ? " NULLS FIRST" : " NULLS LAST");
    }
    put(p, ")");
    if (a->filter == NULL)
        return;
    put(p, " FILTER (WHERE ");
    print(p, a->filter, false);
    put(p, ")");
}

static void print_agg(struct printer *p, const struct bx *e)
{
    const struct bx_agg *a = e->agg;

    if (a->agg->id != 0)
        names_put_function(p->text.buf, a->agg->id);
    else if (a->agg->result == TYPE_CITEXT) /* min or max */
        names_put_function(p->text.buf, CITEXT_MARK_ID);
    deparse_ident(p->text.buf, a->agg->name);
    put(p, a->distinct ? "(DISTINCT " : "(");
    put(p, a->n_args == 0 && !agg_is_within(a->agg) ? "*" : "");
    print_list(p, a->args, a->n_args);
    print_agg_order(p, a, agg_is_within(a->agg) ? ") WITHIN GROUP (ORDER BY " : " ORDER BY ");
}

/* implicit: casts that nobody has written are shown. */
static void print_node(struct printer *p, const struct bx *e, bool implicit)
{
    switch (e->kind) {
    case BX_CONST:
        print_const(p, e, false);
        return;
    case BX_VAR:
        print_var(p, e);
        return;
    case BX_FUNC:
        print_func(p, e);
        return;
    case BX_AND:
    case BX_OR:
        print_logic(p, e);
        return;
    case BX_NOT:
        print_not(p, e);
        return;
    case BX_TEST:
        print_test(p, e);
        return;
    case BX_DISTINCT:
        if (e->distinct.negated)
            put(p, p->text.pretty ? "NOT " : "(NOT ");
        print_binary(p, e, e->distinct.left, "IS DISTINCT FROM", e->distinct.right);
        if (e->distinct.negated)
            close(p);
        return;
    case BX_IN:
        print_in(p, e);
        return;
    case BX_ANY:
        print_any(p, e);
        return;
    case BX_CASE:
        print_case(p, e);
        return;
    case BX_CAST:
        print_cast(p, e, implicit);
        return;
    case BX_TYPMOD:
        print_typmod(p, e, implicit);
        return;
    case BX_COALESCE:
        print_form(p, "COALESCE", e->list.items, e->list.n);
        return;
    case BX_NULLIF:
        print_form(p, "NULLIF", (struct bx *const[]){e->distinct.left, e->distinct.right}, 2);
        return;
    case BX_MINMAX:
        print_form(p, e->minmax.before->cmp == CMP_LT ? "LEAST" : "GREATEST", e->minmax.items,
                   e->minmax.n);
        return;
    case BX_SUBQUERY:
        print_subquery(p, e);
        return;
    case BX_AGG:
        print_agg(p, e);
        return;
    case BX_PARAM: /* nothing that is kept has one */
    case BX_TESTED:
        fail(p);
        return;
    }
}

static void print(struct printer *p, const struct bx *e, bool implicit)
{
    bool bare = !p->text.pretty || bx_shape(e) == SHAPE_CLOSED || bx_shape(e) == SHAPE_CAST;
    const enum sql_type untyped = p->untyped;

    if (p->text.failed != NULL && p->text.buf->len > RULE_TEXT_MAX) {
        *p->text.failed = true;
        return;
    }
    if (e->kind != BX_CONST)
        p->untyped = bx_untyped_operand(e);
    put(p, !e->decl.is_written ? "" : bare ? "(" : "((");
    print_node(p, e, implicit);
    p->untyped = untyped;
    if (!e->decl.is_written)
        return;
    put(p, bare ? " COLLATE " : ") COLLATE ");
    collation_put_name(p->text.buf, e->decl.collation);
    put(p, ")");
}

void rule_trim(struct buf *out)
{
    while (out->len > 0 && out->ptr[out->len - 1] == ' ')
        out->len--;
}

void rule_print(const struct bx *e, const struct rule_text *out)
{
    struct arena mem;
    struct printer p = {.text = *out, .mem = &mem};

    arena_init(&mem, 0);
    print(&p, e, out->implicit);
    arena_fini(&mem);
}
