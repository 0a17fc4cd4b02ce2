#include "sql/expr/expr_shape.h"

#include <string.h>

#include "sql/expr/expr_match.h"
#include "sql/func/func_array.h"
#include "sql/func/func_extension.h"
#include "sql/func/func_record.h"
#include "sql/types/type_name.h"

const struct func func_named_argument = {.name = "=>", .n_args = 2};

bool name_is_sign(const char *name)
{
    return strchr("+-*/%<=>!~|&#^@?", name[0]) != NULL;
}

bool bx_is_subscript(const struct bx *e)
{
    return e->func.func == &func_array_item || e->func.func == &func_array_slice ||
           e->func.func == &func_name_item;
}

enum shape bx_shape(const struct bx *e)
{
    switch (e->kind) {
    case BX_AND:
    case BX_OR:
    case BX_NOT:
        return SHAPE_LOGIC;
    case BX_TEST:
    case BX_DISTINCT:
    case BX_SUBQUERY:
        return SHAPE_TEST;
    case BX_IN:
        return e->in.n == 1 ? SHAPE_OPERATOR : SHAPE_ARRAY;
    case BX_ANY:
        return SHAPE_ARRAY;
    case BX_CAST:
    case BX_TYPMOD:
        return SHAPE_CAST;
    case BX_FUNC:
        if (e->func.func->id == 0 && e->typmod >= 0 && strcmp(e->func.func->name, "bit") == 0)
            return SHAPE_CAST; /* of a number */
        return name_is_sign(e->func.func->name) && e->func.func != &func_array_of &&
                       !bx_is_subscript(e)
                   ? SHAPE_OPERATOR
                   : SHAPE_CLOSED;
    case BX_CONST:
    case BX_PARAM:
    case BX_VAR:
    case BX_CASE:
    case BX_COALESCE:
    case BX_NULLIF:
    case BX_MINMAX:
    case BX_TESTED:
    case BX_AGG:
        break;
    }
    return SHAPE_CLOSED;
}

bool rule_is_call(const struct bx *e)
{
    const struct func *f = e->kind == BX_FUNC ? e->func.func : NULL;

    return e->kind == BX_AGG ||
           (f != NULL && bx_shape(e) == SHAPE_CLOSED && f != &func_array_of && f != &func_field &&
            !func_makes_row(f) && f != &func_record_is_null && f != &func_record_is_not_null &&
            !bx_is_subscript(e));
}

/* 2: * / %, 1: + -, 0: another one. */
static int rank(const struct bx *e)
{
    const char *name = e->kind == BX_FUNC && e->func.n == 2 ? e->func.func->name : "";

    if (strlen(name) != 1)
        return 0;
    return strchr("*/%", name[0]) != NULL ? 2 : strchr("+-", name[0]) != NULL ? 1 : 0;
}

bool bx_stands_alone(const struct bx *e, const struct bx *around)
{
    enum shape outer = bx_shape(around);

    switch (bx_shape(e)) {
    case SHAPE_CLOSED:
        return true;
    case SHAPE_CAST:
        return bx_stands_alone(e->kind == BX_CAST ? e->cast.arg : e->typmodded.arg, e);
    case SHAPE_OPERATOR:
        if (outer == SHAPE_OPERATOR && rank(e) > 0 && rank(around) > 0)
            return rank(e) > rank(around) || (rank(e) == rank(around) && e == around->func.args[0]);
        return outer == SHAPE_LOGIC || outer == SHAPE_CLOSED;
    case SHAPE_TEST:
        return outer == SHAPE_LOGIC || outer == SHAPE_CLOSED;
    case SHAPE_ARRAY:
        return false;
    case SHAPE_LOGIC:
        return outer == SHAPE_CLOSED || (outer == SHAPE_LOGIC && around->kind != BX_NOT &&
                                         (e->kind != BX_OR || around->kind == BX_OR));
    }
    return false;
}

static bool is_fixed(void *arg, struct bx **e)
{
    return (*e)->kind != BX_VAR && !bx_has(*e, BX_ROUTINE) && bx_each(*e, is_fixed, arg);
}

/* An array would compute the items after the first match too, and those may fail for that row. Nor
 * would a query's IN match it. If the argument is an array itself, ANY would compare it with the
 * items of the items. */
bool in_list_is_like_array(const struct bx *e)
{
    for (size_t i = 0; i < e->in.n; i++) {
        if (!is_fixed(NULL, &e->in.items[i]))
            return false;
    }
    return !type_is_array(e->in.arg->type);
}

bool in_list_is_cast_whole(const struct bx *e)
{
    const struct bx *arg = e->in.arg;
    bool is_cast = arg->kind == BX_CAST;

    for (size_t i = 0; is_cast && i < e->in.n; i++) {
        const struct bx *item = e->in.items[i];

        is_cast = item->kind == BX_CAST ? item->cast.arg->type == arg->cast.arg->type
                                        : i > 0 && item->kind == BX_CONST && item->konst.null;
    }
    return is_cast;
}

/* Types whose values PostgreSQL compares and adds as they are, where we cast one to the other. */
static bool of_one_family(enum sql_type a, enum sql_type b)
{
    static const uint8_t family[TYPE_COUNT] = {
        [TYPE_INT2] = 1,   [TYPE_INT4] = 1, [TYPE_INT8] = 1,      [TYPE_FLOAT4] = 2,
        [TYPE_FLOAT8] = 2, [TYPE_DATE] = 3, [TYPE_TIMESTAMP] = 3, [TYPE_TIMESTAMPTZ] = 3,
        [TYPE_NAME] = 4,   [TYPE_TEXT] = 4};

    a = type_kind(a);
    b = type_kind(b);
    return family[a] != 0 && family[a] == family[b];
}

const struct bx *bx_shown_operand(const struct bx *e)
{
    return e->kind == BX_CAST && e->cast.context != CAST_EXPLICIT &&
                   of_one_family(e->type, e->cast.arg->type)
               ? e->cast.arg
               : e;
}

bool bx_is_keyword_call(const struct bx *e)
{
    static const char *const words[] = {"current_date", "current_time",   "current_timestamp",
                                        "localtime",    "localtimestamp", "current_user",
                                        "session_user", "current_role",   "current_catalog",
                                        "user",         "grouping"};

    for (size_t i = 0; e->func.func->id == 0 && i < sizeof words / sizeof words[0]; i++)
        if (strcmp(e->func.func->name, words[i]) == 0)
            return true;
    return false;
}

bool bx_is_meridians_call(const struct bx *e, struct arena *mem)
{
    enum sql_type *types = arena_alloc(mem, (e->func.n + 1) * sizeof *types);
    const struct func *f = e->func.func, *found;

    for (size_t i = 0; i < e->func.n; i++)
        types[i] = e->func.args[i]->type;
    return f->id == 0 &&
           func_resolve("meridian", f->name, types, e->func.n, 0, &found, NULL) == ST_OK &&
           found == f;
}

const struct bx *agg_shown_key(const struct bx_agg *a, size_t i)
{
    for (size_t k = 0; a->distinct && k < a->n_args; k++) {
        const struct bx *arg = a->args[k];

        if (arg->kind == BX_CAST && arg->cast.context != CAST_EXPLICIT &&
            bx_matches(a->order[i].key, arg->cast.arg))
            return arg;
    }
    return a->order[i].key;
}

bool bx_is_cast_to_record(const struct bx *e)
{
    return e->kind == BX_CAST && type_is_record(e->type) && type_user_id(e->type) == 0;
}

const struct bx *bx_without_record_casts(const struct bx *e)
{
    while (bx_is_cast_to_record(e))
        e = e->cast.arg;
    return e;
}

bool bx_is_bare_row(const struct bx *e)
{
    e = bx_without_record_casts(e);
    return e->kind == BX_FUNC && func_makes_row(e->func.func) && e->func.args[1]->konst.null &&
           !(type_is_composite(e->type) && e->func.worded);
}

static bool find_domain_array(void *arg, struct bx **child)
{
    const struct bx *e = *child;

    if (e->decl.domain != 0 && e->decl.domain_items)
        *(enum sql_type *)arg = e->type;
    return true;
}

/* An array of a row type takes a literal as record[], and one of a domain as an array of the base
 * type. PostgreSQL has no operators for those pairs. */
enum sql_type bx_untyped_operand(const struct bx *e)
{
    const struct func *f = e->kind == BX_FUNC ? e->func.func : NULL;
    const bool equates = e->kind == BX_DISTINCT || e->kind == BX_NULLIF;
    enum sql_type type = equates || e->kind == BX_CASE || (f != NULL && f->cmp != CMP_NONE)
                             ? type_array_of(TYPE_RECORD)
                             : TYPE_UNKNOWN;

    if (equates || (f != NULL && f->id == 0 && e->type == TYPE_BOOL && name_is_sign(f->name)))
        (void)bx_each(e, find_domain_array, &type); /* it never stops */
    return type;
}

bool bx_is_whole_row(const struct bx *e)
{
    return e->kind == BX_FUNC && func_makes_row(e->func.func) && !e->func.args[1]->konst.null;
}

uint32_t extension_of_sign(enum sql_type left, const char *sign)
{
    if (!name_is_sign(sign))
        return 0;
    if (left == TYPE_HSTORE || strcmp(sign, "#=") == 0)
        return HSTORE_MARK_ID;
    if (left == TYPE_TEXT && (strcmp(sign, "%") == 0 || strcmp(sign, "<->") == 0))
        return TRGM_MARK_ID;
    return left == TYPE_CITEXT ? CITEXT_MARK_ID : 0;
}
