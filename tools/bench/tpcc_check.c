/* The consistency conditions of bench tpcc (clause 3.3.2). */
#include <inttypes.h>

#include "tools/bench/tpcc_int.h"

#define ORDERS_BY_DISTRICT                                                                \
    "(SELECT o_w_id AS d_w_id, o_d_id AS d_id, count(*) AS n_orders, max(o_id) AS last, " \
    "sum(o_ol_cnt) AS n_listed FROM tpcc_order GROUP BY 1, 2) o USING (d_w_id, d_id) "
#define NEW_BY_DISTRICT                                                                       \
    "(SELECT no_w_id AS d_w_id, no_d_id AS d_id, count(*) AS n_new, min(no_o_id) AS oldest, " \
    "max(no_o_id) AS newest FROM tpcc_new_order GROUP BY 1, 2) n USING (d_w_id, d_id) "
#define LINES_BY_ORDER                                                                        \
    "(SELECT ol_w_id AS o_w_id, ol_d_id AS o_d_id, ol_o_id AS o_id, count(*) AS n_lines, "    \
    "count(ol_delivery_d) AS n_delivered, "                                                   \
    "sum(ol_amount) FILTER (WHERE ol_delivery_d IS NOT NULL) AS amount FROM tpcc_order_line " \
    "GROUP BY 1, 2, 3) l USING (o_w_id, o_d_id, o_id) "
#define DELIVERED_BY_CUSTOMER                                                               \
    "(SELECT o_w_id AS c_w_id, o_d_id AS c_d_id, o_c_id AS c_id, sum(amount) AS delivered " \
    "FROM tpcc_order JOIN " LINES_BY_ORDER "GROUP BY 1, 2, 3) o USING (c_w_id, c_d_id, c_id) "

/* Each is the FROM and WHERE of the rows that violate it. initial.n is tpcc_delivered(). The
 * specification's condition 11 holds only before the first delivery, so it counts those. */
static const char *const violations[] = {
    "tpcc_warehouse WHERE w_ytd IS DISTINCT FROM "
    "(SELECT sum(d_ytd) FROM tpcc_district WHERE d_w_id = w_id)",

    "tpcc_district LEFT JOIN " ORDERS_BY_DISTRICT "LEFT JOIN " NEW_BY_DISTRICT
    "WHERE d_next_o_id - 1 IS DISTINCT FROM last OR last <> newest",

    "tpcc_district JOIN " NEW_BY_DISTRICT "WHERE newest - oldest + 1 <> n_new",

    "(SELECT ol_w_id AS d_w_id, ol_d_id AS d_id, count(*) AS n_lines FROM tpcc_order_line "
    "GROUP BY 1, 2) l FULL JOIN " ORDERS_BY_DISTRICT "WHERE n_lines IS DISTINCT FROM n_listed",

    "tpcc_order FULL JOIN tpcc_new_order "
    "ON no_w_id = o_w_id AND no_d_id = o_d_id AND no_o_id = o_id "
    "WHERE o_id IS NULL OR (o_carrier_id IS NULL) <> (no_o_id IS NOT NULL)",

    "tpcc_order FULL JOIN " LINES_BY_ORDER "WHERE o_ol_cnt IS DISTINCT FROM n_lines",

    "tpcc_order JOIN " LINES_BY_ORDER
    "WHERE n_delivered <> CASE WHEN o_carrier_id IS NULL THEN 0 ELSE n_lines END",

    "tpcc_warehouse LEFT JOIN (SELECT h_w_id AS w_id, sum(h_amount) AS paid FROM tpcc_history "
    "GROUP BY 1) h USING (w_id) WHERE w_ytd IS DISTINCT FROM paid",

    "tpcc_district LEFT JOIN (SELECT h_w_id AS d_w_id, h_d_id AS d_id, sum(h_amount) AS paid "
    "FROM tpcc_history GROUP BY 1, 2) h USING (d_w_id, d_id) WHERE d_ytd IS DISTINCT FROM paid",

    "tpcc_customer LEFT JOIN " DELIVERED_BY_CUSTOMER
    "LEFT JOIN (SELECT h_c_w_id AS c_w_id, h_c_d_id AS c_d_id, h_c_id AS c_id, "
    "sum(h_amount) AS paid FROM tpcc_history GROUP BY 1, 2, 3) h USING (c_w_id, c_d_id, c_id) "
    "WHERE c_balance IS DISTINCT FROM coalesce(delivered, 0) - paid",

    "(SELECT c_w_id AS d_w_id, c_d_id AS d_id, sum(c_delivery_cnt) AS n_deliveries "
    "FROM tpcc_customer GROUP BY 1, 2) c LEFT JOIN " ORDERS_BY_DISTRICT "LEFT JOIN " NEW_BY_DISTRICT
    "WHERE n_orders - coalesce(n_new, 0) IS DISTINCT FROM initial.n + n_deliveries",

    "tpcc_customer LEFT JOIN " DELIVERED_BY_CUSTOMER
    "WHERE c_balance + c_ytd_payment <> coalesce(delivered, 0)",
};

static bool ask(struct mrd_conn *c, const char *sql, int64_t *out)
{
    struct mrd_rows *rows = NULL;

    if (mrd_query(c, sql, &rows) != MRD_OK)
        return bench_sql_failed(c);
    (void)mrd_next(rows); /* each query has one row */
    *out = mrd_get_int64(rows, 0);
    mrd_rows_close(rows);
    return true;
}

bool tpcc_count_orders(struct mrd_conn *c, int64_t *out)
{
    return ask(c, "SELECT count(*) FROM tpcc_order", out);
}

bool tpcc_check_size(const struct tpcc_bench *b, struct mrd_conn *c)
{
    int64_t n_warehouses = 0, n_items = 0;

    if (!ask(c, "SELECT count(*) FROM tpcc_warehouse", &n_warehouses) ||
        !ask(c, "SELECT count(*) FROM tpcc_item", &n_items))
        return false;
    return (n_warehouses == b->n_warehouses && n_items == b->n_items) ||
           bench_failed("the tables have %" PRId64 " warehouses and %" PRId64 " items; give the "
                        "--warehouses and --shrink of their load",
                        n_warehouses, n_items);
}

bool tpcc_check(const struct tpcc_bench *b, struct mrd_conn *c)
{
    const size_t n = sizeof violations / sizeof *violations;
    bool ok = true;

    for (size_t i = 0; i < n; i++) {
        int64_t n_wrong = 0;
        char sql[2048];

        (void)snprintf(sql, sizeof sql,
                       "SELECT count(*) FROM (SELECT %" PRId64 " AS n) initial, %s",
                       tpcc_delivered(b), violations[i]);
        if (!ask(c, sql, &n_wrong))
            return false;
        if (n_wrong > 0)
            ok = bench_failed("%" PRId64 " rows violate consistency condition %zu", n_wrong, i + 1);
    }
    if (ok)
        (void)printf("all %zu consistency conditions hold\n", n);
    return ok;
}
