#include "sql/func/agg_within.h"

#include <string.h>

#include "base/check.h"

static void no_state(void *state)
{
    (void)state;
}

static const struct agg table[] = {
    [WITHIN_PERCENTILE_DISC] = {.name = "percentile_disc", .result = FUNC_ANY, .init = no_state},
    [WITHIN_PERCENTILE_CONT] = {.name = "percentile_cont", .result = FUNC_ANY, .init = no_state},
    [WITHIN_MODE] = {.name = "mode", .result = FUNC_ANY, .init = no_state},
    [WITHIN_RANK] = {.name = "rank", .result = TYPE_INT8, .lax = true, .init = no_state},
    [WITHIN_DENSE_RANK] = {.name = "dense_rank",
                           .result = TYPE_INT8,
                           .lax = true,
                           .init = no_state},
    [WITHIN_PERCENT_RANK] = {.name = "percent_rank",
                             .result = TYPE_FLOAT8,
                             .lax = true,
                             .init = no_state},
    [WITHIN_CUME_DIST] = {.name = "cume_dist",
                          .result = TYPE_FLOAT8,
                          .lax = true,
                          .init = no_state},
};

const struct agg *agg_within(const char *name)
{
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++)
        if (strcmp(table[i].name, name) == 0)
            return &table[i];
    return NULL;
}

enum within_kind agg_within_kind(const struct agg *a)
{
    ASSERT(agg_is_within(a));
    return (enum within_kind)(a - table);
}
