/* The terminals of bench tpcc: a connection each, and the inputs of clauses 2.4.1 to 2.8.1. */
#include <inttypes.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/check.h"
#include "tools/bench/tpcc_int.h"

enum op { NEW_ORDER, PAYMENT, ORDER_STATUS, DELIVERY, STOCK_LEVEL, OPS };

static const struct mix_op ops[OPS] = {[NEW_ORDER] = {"new-order", 45},
                                       [PAYMENT] = {"payment", 43},
                                       [ORDER_STATUS] = {"order-status", 4},
                                       [DELIVERY] = {"delivery", 4},
                                       [STOCK_LEVEL] = {"stock-level", 4}};

static const char *const texts[OPS] = {
    [NEW_ORDER] = "SELECT tpcc_new_order($1, $2, $3, $4, $5, $6)",
    [PAYMENT] = "SELECT tpcc_payment($1, $2, $3, $4, $5, $6, $7)",
    [ORDER_STATUS] = "SELECT tpcc_order_status($1, $2, $3, $4)",
    [DELIVERY] = "SELECT tpcc_delivery($1, $2)",
    [STOCK_LEVEL] = "SELECT tpcc_stock_level($1, $2, $3)",
};

struct terminal {
    const struct tpcc_bench *b;
    struct mrd_conn *c;
    struct mrd_stmt *stmts[OPS];
    struct rng *rng;
    int64_t w, own_district;
    struct tpcc_orders orders;
    struct buf arrays[3];
};

struct line {
    int64_t fields[3]; /* the item, its supplier and the quantity */
};

static enum mrd_status call(struct terminal *t, enum op op, const struct mrd_value *values,
                            size_t n)
{
    return mrd_stmt_run(t->stmts[op], values, n, NULL);
}

static int64_t pick_district(struct terminal *t)
{
    return rng_between(t->rng, 1, TPCC_DISTRICTS);
}

static int64_t pick_other_warehouse(struct terminal *t)
{
    const int64_t n = t->b->n_warehouses;

    return n == 1 ? t->w : (t->w - 1 + rng_between(t->rng, 1, n - 1)) % n + 1;
}

/* Sets either the customer's id or the last name, which then lies in `name`. */
static void pick_customer(struct terminal *t, char name[static TPCC_NAME_SIZE],
                          struct mrd_value out[static 2])
{
    const bool by_name = rng_chance(t->rng, 0.6);

    tpcc_spell_name(tpcc_pick_name(t->b, t->rng, false), name);
    out[0] = by_name ? mrd_null() : mrd_int64(tpcc_pick_customer(t->b, t->rng));
    out[1] = by_name ? mrd_text(name) : mrd_null();
}

static int by_item_and_supplier(const void *a, const void *b)
{
    const int64_t *x = ((const struct line *)a)->fields, *y = ((const struct line *)b)->fields;
    const int64_t order = x[0] != y[0] ? x[0] - y[0] : x[1] - y[1];

    return (order > 0) - (order < 0);
}

static struct mrd_value array_of(struct terminal *t, const struct line *lines, size_t n,
                                 size_t field)
{
    struct buf *text = &t->arrays[field];

    buf_reset(text);
    for (size_t i = 0; i < n; i++)
        buf_printf(text, "%c%" PRId64, i == 0 ? '{' : ',', lines[i].fields[field]);
    buf_put(text, "}", sizeof "}");
    return mrd_text((const char *)text->ptr);
}

/* The lines are sorted, so that orders do not deadlock. An unused item thus comes last. */
static enum mrd_status new_order(struct terminal *t, struct mix_client *client)
{
    const size_t n = (size_t)rng_between(t->rng, TPCC_LINES_MIN, TPCC_LINES_MAX);
    const bool rolls_back = rng_chance(t->rng, 0.01);
    struct mrd_value values[6] = {mrd_int64(t->w), mrd_int64(pick_district(t))};
    struct line lines[TPCC_LINES_MAX];
    enum mrd_status st;

    values[2] = mrd_int64(tpcc_pick_customer(t->b, t->rng));
    for (size_t i = 0; i < n; i++) {
        lines[i].fields[0] =
            rolls_back && i == 0 ? t->b->n_items + 1 : tpcc_pick_item(t->b, t->rng);
        lines[i].fields[1] = rng_chance(t->rng, 0.01) ? pick_other_warehouse(t) : t->w;
        lines[i].fields[2] = rng_between(t->rng, 1, 10);
    }
    qsort(lines, n, sizeof *lines, by_item_and_supplier);
    for (size_t i = 0; i < 3; i++)
        values[3 + i] = array_of(t, lines, n, i);
    st = call(t, NEW_ORDER, values, 6);
    t->orders.n_acknowledged += st == MRD_OK;
    t->orders.n_in_doubt += st == MRD_UNKNOWN;
    if (rolls_back && st == MRD_OK) {
        client->flaw = "an order with an unused item was committed";
        return MRD_ERROR;
    }
    return rolls_back && st == MRD_ERROR && strcmp(mrd_error(t->c)->sqlstate, "P0002") == 0 ? MRD_OK
                                                                                            : st;
}

static enum mrd_status payment(struct terminal *t)
{
    struct mrd_value values[7] = {mrd_int64(t->w), mrd_int64(pick_district(t))};
    const bool is_remote = rng_chance(t->rng, 0.15);
    char name[TPCC_NAME_SIZE];

    values[2] = is_remote ? mrd_int64(pick_other_warehouse(t)) : values[0];
    values[3] = is_remote ? mrd_int64(pick_district(t)) : values[1];
    pick_customer(t, name, &values[4]);
    values[6] = mrd_int64(rng_between(t->rng, 100, 500000));
    return call(t, PAYMENT, values, 7);
}

static enum mrd_status order_status(struct terminal *t)
{
    struct mrd_value values[4] = {mrd_int64(t->w), mrd_int64(pick_district(t))};
    char name[TPCC_NAME_SIZE];

    pick_customer(t, name, &values[2]);
    return call(t, ORDER_STATUS, values, 4);
}

static enum mrd_status delivery(struct terminal *t)
{
    const struct mrd_value values[] = {mrd_int64(t->w), mrd_int64(rng_between(t->rng, 1, 10))};

    return call(t, DELIVERY, values, 2);
}

static enum mrd_status stock_level(struct terminal *t)
{
    const struct mrd_value values[] = {mrd_int64(t->w), mrd_int64(t->own_district),
                                       mrd_int64(rng_between(t->rng, 10, 20))};

    return call(t, STOCK_LEVEL, values, 3);
}

static enum mrd_status operate(void *arg, struct mix_client *client, unsigned op)
{
    struct terminal *t = (struct terminal *)arg + client->number;
    enum mrd_status st;

    t->rng = &client->rng;
    st = op == NEW_ORDER      ? new_order(t, client)
         : op == PAYMENT      ? payment(t)
         : op == ORDER_STATUS ? order_status(t)
         : op == DELIVERY     ? delivery(t)
                              : stock_level(t);
    if (st != MRD_OK)
        client->error = *mrd_error(t->c);
    return st;
}

static bool open_terminal(const struct tpcc_bench *b, int64_t number, struct terminal *t)
{
    struct mrd_error err = {0};
    bool ok;

    t->b = b;
    t->w = 1 + number % b->n_warehouses;
    t->own_district = 1 + number / b->n_warehouses % TPCC_DISTRICTS;
    if (mrd_connect(b->where, &t->c, &err) != MRD_OK)
        return bench_failed("%s", err.message);
    ok = bench_sql(t->c, "SET default_transaction_isolation = '%s'", b->isolation);
    for (int op = 0; ok && op < OPS; op++)
        ok = mrd_prepare(t->c, texts[op], &t->stmts[op]) == MRD_OK || bench_sql_failed(t->c);
    return ok;
}

static void close_terminal(struct terminal *t)
{
    for (int op = 0; op < OPS; op++)
        mrd_stmt_close(t->stmts[op]);
    for (size_t i = 0; i < 3; i++)
        buf_fini(&t->arrays[i]);
    mrd_close(t->c);
}

static bool run_and_report(const struct tpcc_bench *b, struct terminal *terminals)
{
    const struct mix m = {.ops = ops,
                          .n_ops = OPS,
                          .n_clients = b->n_clients,
                          .run_ns = b->run_ns,
                          .warmup_ns = b->warmup_ns,
                          .pids = b->pids,
                          .n_pids = b->n_pids,
                          .operate = operate,
                          .arg = terminals};
    struct mix_result *r = xcalloc(1, sizeof *r);
    bool ok = mix_run(&m, r);

    if (ok) {
        ok = mix_print_latencies(&m, r) && r->n_errors == 0;
        (void)printf("\n%.0f new orders a minute, %" PRId64 " retries, %" PRId64 " errors\n",
                     (double)r->n_ops[NEW_ORDER] * 60 / r->elapsed_s, r->n_retries, r->n_errors);
        mix_print_costs(&m, r);
    }
    free(r);
    return ok;
}

bool tpcc_run(const struct tpcc_bench *b, struct tpcc_orders *out)
{
    struct terminal *terminals = xcalloc((size_t)b->n_clients, sizeof *terminals);
    bool ok = true;

    for (int64_t i = 0; ok && i < b->n_clients; i++)
        ok = open_terminal(b, i, &terminals[i]);
    ok = ok && run_and_report(b, terminals);
    *out = (struct tpcc_orders){0};
    for (int64_t i = 0; i < b->n_clients; i++) {
        out->n_acknowledged += terminals[i].orders.n_acknowledged;
        out->n_in_doubt += terminals[i].orders.n_in_doubt;
        close_terminal(&terminals[i]);
    }
    free(terminals);
    return ok;
}
