/*
 * tpcc_int.h - the parts of `bench tpcc`. Clause numbers refer to revision 5.11 of the TPC-C
 * specification.
 */
#ifndef MRD_TOOLS_BENCH_TPCC_INT_H
#define MRD_TOOLS_BENCH_TPCC_INT_H

#include "tools/bench/mix.h"

enum {
    TPCC_DISTRICTS = 10,
    TPCC_ITEMS = 100000,
    TPCC_CUSTOMERS = 3000, /* of a district, and its initial orders */
    TPCC_LAST_NAMES = 1000,
    TPCC_LINES_MIN = 5,
    TPCC_LINES_MAX = 15,
    TPCC_NAME_SIZE = 16
};

struct tpcc_bench {
    char where[BENCH_WHERE_MAX];
    int64_t n_warehouses, n_items, n_customers, n_clients;
    int64_t run_ns, warmup_ns;
    const char *isolation; /* as SQL spells it */
    pid_t pids[BENCH_PIDS_MAX];
    size_t n_pids;
};

/* The new orders of a run, with those of its warm-up. */
struct tpcc_orders {
    int64_t n_acknowledged, n_in_doubt;
};

/* The initial orders of a district that are delivered: 2,100 of 3,000. */
static inline int64_t tpcc_delivered(const struct tpcc_bench *b)
{
    return b->n_customers * 7 / 10;
}

/* tpcc_random.c: the non-uniform choices of clause 2.1.6. */
int64_t tpcc_pick_item(const struct tpcc_bench *b, struct rng *rng);
int64_t tpcc_pick_customer(const struct tpcc_bench *b, struct rng *rng);
int64_t tpcc_pick_name(const struct tpcc_bench *b, struct rng *rng, bool is_loading);
/* Spells the last name with this number, from 0 to 999 (clause 4.3.2.3). */
void tpcc_spell_name(int64_t number, char out[static TPCC_NAME_SIZE]);

/* Each of these returns false after it has printed why. */
bool tpcc_create(struct mrd_conn *c);
bool tpcc_load(const struct tpcc_bench *b, struct mrd_conn *c);
/* Runs the clients and prints their figures. It counts the orders even if it fails. */
bool tpcc_run(const struct tpcc_bench *b, struct tpcc_orders *out);
bool tpcc_count_orders(struct mrd_conn *c, int64_t *out);
/* Fails if the tables have another size than b says. */
bool tpcc_check_size(const struct tpcc_bench *b, struct mrd_conn *c);
/* Checks the twelve consistency conditions of clause 3.3.2. */
bool tpcc_check(const struct tpcc_bench *b, struct mrd_conn *c);

#endif
