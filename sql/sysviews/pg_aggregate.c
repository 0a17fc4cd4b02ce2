#include "sql/sysviews/pg_aggregate.h"

#include "sql/func/agg.h"
#include "sql/func/func_poly.h"
#include "sql/sysviews/builtin_oids.h"
#include "sql/types/multirange.h"

#define ORDERED(fname, r, direct, n, ...)                                                   \
    {                                                                                       \
        {.name = (fname), .n_args = (n), .args = {__VA_ARGS__}, .result = (r)}, 'o', direct \
    }
#define HYPOTHETICAL(fname, r)                                                                    \
    {                                                                                             \
        {.name = (fname), .n_args = 1, .args = {FUNC_ANY}, .result = (r), .variadic = true}, 'h', \
            1                                                                                     \
    }
#define FRACTIONS TYPE_ARRAY_OF(FLOAT8)

/* The binder resolves these by rules of its own, so agg_at() does not have them. */
static const struct aggregate_signature ordered[] = {
    ORDERED("mode", FUNC_ELEMENT, 0, 1, FUNC_ELEMENT),
    ORDERED("percentile_disc", FUNC_ELEMENT, 1, 2, TYPE_FLOAT8, FUNC_ELEMENT),
    ORDERED("percentile_disc", FUNC_ARRAY, 1, 2, FRACTIONS, FUNC_ELEMENT),
    ORDERED("percentile_cont", TYPE_FLOAT8, 1, 2, TYPE_FLOAT8, TYPE_FLOAT8),
    ORDERED("percentile_cont", TYPE_INTERVAL, 1, 2, TYPE_FLOAT8, TYPE_INTERVAL),
    ORDERED("percentile_cont", FRACTIONS, 1, 2, FRACTIONS, TYPE_FLOAT8),
    ORDERED("percentile_cont", TYPE_ARRAY_OF(INTERVAL), 1, 2, FRACTIONS, TYPE_INTERVAL),
    HYPOTHETICAL("rank", TYPE_INT8),
    HYPOTHETICAL("dense_rank", TYPE_INT8),
    HYPOTHETICAL("percent_rank", TYPE_FLOAT8),
    HYPOTHETICAL("cume_dist", TYPE_FLOAT8),
};
enum { N_ORDERED = sizeof ordered / sizeof ordered[0] };

static enum sql_type generalized(enum sql_type t)
{
    return type_is_array(t)        ? FUNC_ARRAY
           : type_is_range(t)      ? FUNC_RANGE
           : type_is_multirange(t) ? FUNC_MULTIRANGE
           : t == TYPE_BOOL        ? FUNC_NONARRAY
                                   : t;
}

/* An aggregate with an overload for each type of a kind is listed once, by the first of them. */
static bool describe(const struct agg *a, struct func *out)
{
    enum sql_type t = a->args[0];
    bool is_generic = type_is_array(a->result) || type_is_range(t) || type_is_multirange(t);
    bool is_first = type_is_array(a->result) ? t == TYPE_BOOL || t == TYPE_ARRAY_OF(BOOL)
                                             : t == TYPE_INT4RANGE || t == TYPE_INT4MULTIRANGE;

    if (is_generic ? !is_first : t == TYPE_CITEXT)
        return false;
    *out = (struct func){.name = a->name, .n_args = a->n_args, .result = a->result};
    for (int i = 0; i < a->n_args; i++)
        out->args[i] = a->args[i];
    if (is_generic) {
        out->args[0] = generalized(t);
        out->result = generalized(a->result);
    }
    return true;
}

bool aggregate_next_signature(size_t *io_at, struct aggregate_signature *out)
{
    const struct agg *a;

    if (*io_at < N_ORDERED) {
        *out = ordered[(*io_at)++];
        return true;
    }
    *out = (struct aggregate_signature){.kind = 'n'};
    while ((a = agg_at((*io_at)++ - N_ORDERED)) != NULL) {
        if (describe(a, &out->func))
            return true;
    }
    return false;
}

const struct func *aggregate_of_oid(int64_t oid, struct aggregate_signature *room)
{
    for (size_t at = 0; aggregate_next_signature(&at, room);) {
        if (builtin_oid(&room->func, false) == oid)
            return &room->func;
    }
    return NULL;
}
