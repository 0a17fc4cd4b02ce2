/* The skewed choices of bench tpcc. */
#include "tools/bench/tpcc_int.h"

/* Clause 2.1.6.1 wants the constants for names 65 to 119 apart, but neither 96 nor 112. */
enum { C_NAME_LOADED = 157, C_NAME_ASKED = 223, C_CUSTOMER = 259, C_ITEM = 7911 };

static int64_t non_uniform(struct rng *rng, int64_t a, int64_t c, int64_t low, int64_t high)
{
    int64_t bits = rng_between(rng, 0, a);

    return ((bits | rng_between(rng, low, high)) + c) % (high - low + 1) + low;
}

int64_t tpcc_pick_item(const struct tpcc_bench *b, struct rng *rng)
{
    return non_uniform(rng, 8191, C_ITEM, 1, b->n_items);
}

int64_t tpcc_pick_customer(const struct tpcc_bench *b, struct rng *rng)
{
    return non_uniform(rng, 1023, C_CUSTOMER, 1, b->n_customers);
}

int64_t tpcc_pick_name(const struct tpcc_bench *b, struct rng *rng, bool is_loading)
{
    int64_t n_names = b->n_customers < TPCC_LAST_NAMES ? b->n_customers : TPCC_LAST_NAMES;

    return non_uniform(rng, 255, is_loading ? C_NAME_LOADED : C_NAME_ASKED, 0, n_names - 1);
}

void tpcc_spell_name(int64_t number, char out[static TPCC_NAME_SIZE])
{
    static const char syllables[][6] = {"BAR", "OUGHT", "ABLE",  "PRI",   "PRES",
                                        "ESE", "ANTI",  "CALLY", "ATION", "EING"};

    (void)snprintf(out, TPCC_NAME_SIZE, "%.5s%.5s%.5s", syllables[number / 100],
                   syllables[number / 10 % 10], syllables[number % 10]);
}
