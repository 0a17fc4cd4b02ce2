/*
 * agg_int.h - what the files of aggregates share, for agg.c's table.
 */
#ifndef MRD_SQL_AGG_INT_H
#define MRD_SQL_AGG_INT_H

#include "sql/func/agg.h"
#include "sql/types/array.h"
#include "sql/types/numeric.h"

#define AGG_STEP                                                                          \
    const struct func_env *env, void *state, const struct datum *args, struct arena *mem, \
        struct err *err
#define AGG_FINAL                                                                        \
    const struct func_env *env, const void *state, struct arena *mem, struct datum *out, \
        struct err *err
#define STEP_UNUSED  ((void)env, (void)state, (void)args, (void)mem, (void)err)
#define FINAL_UNUSED ((void)env, (void)state, (void)mem, (void)out, (void)err)

/* A text that grows in the group's arena, by doubling. */
struct text_state {
    uint8_t *ptr;
    size_t len, cap;
    bool any;
};
/* 54000, 53200 */
enum status text_append(struct text_state *s, struct bytes b, struct arena *mem,
                        const struct func_env *env, struct err *err) MRD_CHECKED;

/* agg_array.c: what array_agg() keeps. Zeroed memory is the state of no rows. */
struct array_state {
    struct text_state items; /* as array_put() has them */
    int64_t n;               /* rows */
    enum sql_type type;      /* of the argument */
    struct array_shape each; /* of arrays: what they all have */
};
enum status array_agg_step(AGG_STEP) MRD_CHECKED;
enum status array_agg_final(AGG_FINAL) MRD_CHECKED;

/* agg_range.c: these keep an array_state too. */
enum status range_agg_step(AGG_STEP) MRD_CHECKED;
enum status range_agg_final(AGG_FINAL) MRD_CHECKED;
enum status range_intersect_step(AGG_STEP) MRD_CHECKED;
enum status range_intersect_final(AGG_FINAL) MRD_CHECKED;

/* agg_fold.c. Zeroed memory is the state of no rows. */
struct value_state {
    struct datum value;
    void *room; /* what value points to, in the group's arena; grows by doubling */
    size_t cap;
    bool any;
};
enum status min_step(AGG_STEP) MRD_CHECKED;
enum status max_step(AGG_STEP) MRD_CHECKED;
enum status value_final(AGG_FINAL) MRD_CHECKED;
enum status and_step(AGG_STEP) MRD_CHECKED;
enum status or_step(AGG_STEP) MRD_CHECKED;
enum status bit_and_step(AGG_STEP) MRD_CHECKED;
enum status bit_or_step(AGG_STEP) MRD_CHECKED;
enum status bit_xor_step(AGG_STEP) MRD_CHECKED;
enum status bool_final(AGG_FINAL) MRD_CHECKED;

struct float_state {
    double sum;
    double
        squares; /* sum of squares of distances from the mean (Youngs, Cramer): avg() overflows with it */
    int64_t n;
};

/* agg_spread.c: variance and standard deviation. Zeroed memory is the state of no rows. */
struct int_spread {
    __int128 sum;
    unsigned __int128 squares; /* the sum of them */
    uint64_t carry;            /* above these 128 bits */
    int64_t n;
};
struct numeric_spread {
    struct numeric_sum sum, squares;
    int64_t n;
};
enum status int_spread_step(AGG_STEP) MRD_CHECKED;
enum status numeric_spread_step(AGG_STEP) MRD_CHECKED;
bool int_spread_undo(void *state, const struct datum *args, struct arena *mem);
bool numeric_spread_undo(void *state, const struct datum *args, struct arena *mem);
enum status var_samp_int_final(AGG_FINAL) MRD_CHECKED;
enum status var_samp_numeric_final(AGG_FINAL) MRD_CHECKED;
enum status var_samp_float_final(AGG_FINAL) MRD_CHECKED;
enum status var_pop_int_final(AGG_FINAL) MRD_CHECKED;
enum status var_pop_numeric_final(AGG_FINAL) MRD_CHECKED;
enum status var_pop_float_final(AGG_FINAL) MRD_CHECKED;
enum status stddev_samp_int_final(AGG_FINAL) MRD_CHECKED;
enum status stddev_samp_numeric_final(AGG_FINAL) MRD_CHECKED;
enum status stddev_samp_float_final(AGG_FINAL) MRD_CHECKED;
enum status stddev_pop_int_final(AGG_FINAL) MRD_CHECKED;
enum status stddev_pop_numeric_final(AGG_FINAL) MRD_CHECKED;
enum status stddev_pop_float_final(AGG_FINAL) MRD_CHECKED;

/* agg_pairs.c: covariance and regression, by sums of distances from the means. Zeroed memory is the state of no rows. */
struct pairs_state {
    struct pair_side {
        double sum, squares;
    } y, x;
    double products;
    int64_t n;
};
enum status pairs_step(AGG_STEP) MRD_CHECKED;
enum status regr_count_final(AGG_FINAL) MRD_CHECKED;
enum status regr_avgx_final(AGG_FINAL) MRD_CHECKED;
enum status regr_avgy_final(AGG_FINAL) MRD_CHECKED;
enum status regr_sxx_final(AGG_FINAL) MRD_CHECKED;
enum status regr_syy_final(AGG_FINAL) MRD_CHECKED;
enum status regr_sxy_final(AGG_FINAL) MRD_CHECKED;
enum status covar_pop_final(AGG_FINAL) MRD_CHECKED;
enum status covar_samp_final(AGG_FINAL) MRD_CHECKED;
enum status corr_final(AGG_FINAL) MRD_CHECKED;
enum status regr_slope_final(AGG_FINAL) MRD_CHECKED;
enum status regr_intercept_final(AGG_FINAL) MRD_CHECKED;
enum status regr_r2_final(AGG_FINAL) MRD_CHECKED;

/* agg_json.c */
enum status json_array_step(AGG_STEP) MRD_CHECKED;
enum status json_array_final(AGG_FINAL) MRD_CHECKED;
enum status jsonb_array_final(AGG_FINAL) MRD_CHECKED;
enum status json_object_step(AGG_STEP) MRD_CHECKED;
enum status json_object_final(AGG_FINAL) MRD_CHECKED;
enum status jsonb_object_final(AGG_FINAL) MRD_CHECKED;

#endif
