/* Long lists of constants in IN and = ANY, sorted for a binary search. */
#include <stdlib.h>

#include "sql/expr/expr.h"
#include "sql/types/array.h"
#include "sql/types/type_ops.h"

enum { SET_VALUES_MIN = 16 };

struct bx_set {
    size_t n;
    bool has_null;
    struct datum values[];
};

static int by_value(const void *a, const void *b)
{
    return datum_cmp(a, b);
}

static struct bx_set *set_new(const struct func *op, enum sql_type left, enum sql_type item,
                              size_t n, struct arena *mem)
{
    if (n < SET_VALUES_MIN || op->routine != NULL || left != item || type_is_array(item) ||
        type_ops(item)->key_class == TYPE_UNKNOWN)
        return NULL;
    return arena_zalloc(mem, sizeof(struct bx_set) + n * sizeof(struct datum));
}

static void set_add(struct bx_set *set, const struct datum *value)
{
    set->has_null |= value->null;
    if (!value->null)
        set->values[set->n++] = *value;
}

static struct bx_set *set_of_list(const struct bx *e, struct arena *mem)
{
    struct bx_set *set;

    for (size_t i = 0; i < e->in.n; i++)
        if (e->in.items[i]->kind != BX_CONST || e->in.items[i]->type != e->in.arg->type)
            return NULL;
    set = set_new(e->in.eq, e->in.arg->type, e->in.arg->type, e->in.n, mem);
    for (size_t i = 0; set != NULL && i < e->in.n; i++)
        set_add(set, &e->in.items[i]->konst);
    return set;
}

static struct bx_set *set_of_array(const struct bx *e, struct arena *mem)
{
    const struct bx *array = e->any.array;
    struct array_iter it;
    struct bx_set *set;
    struct datum value;

    if (array->kind != BX_CONST || array->konst.null ||
        e->any.op->cmp != (e->any.all ? CMP_NE : CMP_EQ))
        return NULL;
    array_open(&array->konst, &it);
    if (mem->budget != 0 && it.n * sizeof value > mem->budget / 8)
        return NULL;
    set = set_new(e->any.op, e->any.arg->type, type_item_of(array->type), it.n, mem);
    while (set != NULL && array_next(&it, mem, &value))
        set_add(set, &value);
    return set;
}

void bx_prepare_set(struct bx *e, struct arena *mem)
{
    const struct bx_set **at = e->kind == BX_IN ? &e->in.set : &e->any.set;
    struct bx_set *set;

    if (*at != NULL)
        return;
    set = e->kind == BX_IN ? set_of_list(e, mem) : set_of_array(e, mem);
    if (set != NULL)
        qsort(set->values, set->n, sizeof *set->values, by_value);
    *at = set;
}

struct datum bx_set_has(const struct bx_set *set, const struct datum *value, bool negated)
{
    if (value->null)
        return datum_null(TYPE_BOOL);
    if (bsearch(value, set->values, set->n, sizeof *value, by_value) != NULL)
        return datum_bool(!negated);
    return set->has_null ? datum_null(TYPE_BOOL) : datum_bool(negated);
}
