#include "sql/session/plan_choice.h"

#include <strings.h>

enum {
    ALIKE_PLANS = 5,
    /* Planning again costs about as much as examining a fifth of this many rows. */
    WASTED_ROWS = 500,
    STEPS_PER_RESULT_ROW = 8
};

bool plan_choice_wants_custom(const struct plan_choice *c, struct settings *settings)
{
    const char *mode;

    if (!c->candidate)
        return false;
    mode = settings_get(settings, "plan_cache_mode", NULL);
    if (strcasecmp(mode, "force_generic_plan") == 0)
        return false;
    return c->always || c->n_alike < ALIKE_PLANS || strcasecmp(mode, "force_custom_plan") == 0;
}

void plan_choice_planned(struct plan_choice *c, const struct statement_plan *plan, bool is_custom)
{
    c->is_custom = is_custom;
    if (is_custom) {
        c->n_alike = plan->shape != c->generic_shape ? 0 : c->n_alike + (c->n_alike < ALIKE_PLANS);
        return;
    }
    if (plan->shape != c->generic_shape)
        c->n_alike = 0;
    c->candidate = plan->values_matter;
    c->always = plan->reads_large_table;
    c->generic_shape = plan->shape;
}

void plan_choice_executed(struct plan_choice *c, uint64_t rows_examined, uint64_t rows_returned)
{
    if (rows_examined > WASTED_ROWS + STEPS_PER_RESULT_ROW * rows_returned)
        c->n_alike = 0;
}
