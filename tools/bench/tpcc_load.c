/* The initial rows of bench tpcc (clause 4.3.3.1), which COPY loads in batches. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/text.h"
#include "tools/bench/tpcc_int.h"

enum { BATCH_ROWS = 10000, INITIAL_PAYMENT = 10, COPY_TRIES = 5 };

#define LOAD_TIME "2020-01-01 00:00:00"

struct loader {
    const struct tpcc_bench *b;
    struct mrd_conn *c;
    struct rng rng;
    struct buf rows; /* each field is followed by a tab, until end_row() */
    size_t n_sent;
    int64_t w, d;
    int64_t customer_of[TPCC_CUSTOMERS], n_lines_of[TPCC_CUSTOMERS]; /* by the district's order */
};

/* Fields */

static void put_number(struct loader *l, int64_t n)
{
    buf_printf(&l->rows, "%" PRId64 "\t", n);
}

static void put_decimal(struct loader *l, int64_t low, int64_t high, int digits)
{
    buf_printf(&l->rows, "%" PRId64 "e-%d\t", rng_between(&l->rng, low, high), digits);
}

static void put_drawn(struct loader *l, const char *alphabet, int64_t n)
{
    const size_t n_letters = strlen(alphabet);

    for (int64_t i = 0; i < n; i++)
        buf_put_u8(&l->rows, (uint8_t)alphabet[rng_below(&l->rng, n_letters)]);
}

/* Returns the length. */
static int64_t put_text(struct loader *l, int64_t shortest, int64_t longest)
{
    const int64_t n = rng_between(&l->rng, shortest, longest);

    put_drawn(l, "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ", n);
    buf_put_u8(&l->rows, '\t');
    return n;
}

static void put_brand(struct loader *l)
{
    const struct bytes mark = bytes_str("ORIGINAL");
    const size_t start = l->rows.len;
    const int64_t n = put_text(l, 26, 50);

    if (rng_chance(&l->rng, 0.1))
        memcpy(l->rows.ptr + start + rng_between(&l->rng, 0, n - (int64_t)mark.len), mark.ptr,
               mark.len);
}

static void put_address(struct loader *l)
{
    for (int i = 0; i < 3; i++)
        put_text(l, 10, 20);
    put_drawn(l, "ABCDEFGHIJKLMNOPQRSTUVWXYZ", 2);
    buf_put_u8(&l->rows, '\t');
    put_drawn(l, "0123456789", 4);
    buf_put_str(&l->rows, "11111\t");
}

static void put_key(struct loader *l, int64_t id)
{
    buf_printf(&l->rows, "%" PRId64 "\t%" PRId64 "\t%" PRId64 "\t", l->w, l->d, id);
}

static void end_row(struct loader *l)
{
    l->rows.ptr[l->rows.len - 1] = '\n';
}

/* Rows */

static void put_item(struct loader *l, int64_t id)
{
    put_number(l, id);
    put_number(l, rng_between(&l->rng, 1, 10000));
    put_text(l, 14, 24);
    put_decimal(l, 100, 10000, 2);
    put_brand(l);
}

static void put_warehouse(struct loader *l, int64_t id)
{
    put_number(l, id);
    put_text(l, 6, 10);
    put_address(l);
    put_decimal(l, 0, 2000, 4);
    put_number(l, l->b->n_customers * TPCC_DISTRICTS * INITIAL_PAYMENT);
}

static void put_district(struct loader *l, int64_t id)
{
    put_number(l, l->w);
    put_number(l, id);
    put_text(l, 6, 10);
    put_address(l);
    put_decimal(l, 0, 2000, 4);
    put_number(l, l->b->n_customers * INITIAL_PAYMENT);
    put_number(l, l->b->n_customers + 1);
}

static void put_stock(struct loader *l, int64_t id)
{
    put_number(l, l->w);
    put_number(l, id);
    put_number(l, rng_between(&l->rng, 10, 100));
    for (int i = 0; i < TPCC_DISTRICTS; i++)
        put_text(l, 24, 24);
    buf_put_str(&l->rows, "0\t0\t0\t");
    put_brand(l);
}

static void put_customer(struct loader *l, int64_t id)
{
    char name[TPCC_NAME_SIZE];

    tpcc_spell_name(id <= TPCC_LAST_NAMES ? id - 1 : tpcc_pick_name(l->b, &l->rng, true), name);
    put_key(l, id);
    put_text(l, 8, 16);
    buf_printf(&l->rows, "OE\t%s\t", name);
    put_address(l);
    put_drawn(l, "0123456789", 16);
    buf_printf(&l->rows, "\t" LOAD_TIME "\t%s\t50000\t", rng_chance(&l->rng, 0.1) ? "BC" : "GC");
    put_decimal(l, 0, 5000, 4);
    buf_printf(&l->rows, "-%d\t%d\t1\t0\t", INITIAL_PAYMENT, INITIAL_PAYMENT);
    put_text(l, 300, 500);
}

static void put_history(struct loader *l, int64_t customer)
{
    put_key(l, customer);
    buf_printf(&l->rows, "%" PRId64 "\t%" PRId64 "\t" LOAD_TIME "\t%d\t", l->w, l->d,
               INITIAL_PAYMENT);
    put_text(l, 12, 24);
}

static void put_order(struct loader *l, int64_t id)
{
    put_key(l, id);
    buf_printf(&l->rows, "%" PRId64 "\t" LOAD_TIME "\t", l->customer_of[id - 1]);
    if (id <= tpcc_delivered(l->b))
        put_number(l, rng_between(&l->rng, 1, 10));
    else
        buf_put_str(&l->rows, "\\N\t");
    put_number(l, l->n_lines_of[id - 1]);
    put_number(l, 1);
}

static void put_new_order(struct loader *l, int64_t nth)
{
    put_key(l, tpcc_delivered(l->b) + nth);
}

static void put_lines(struct loader *l, int64_t order)
{
    const bool is_delivered = order <= tpcc_delivered(l->b);

    for (int64_t n = 1; n <= l->n_lines_of[order - 1]; n++) {
        put_key(l, order);
        put_number(l, n);
        put_number(l, rng_between(&l->rng, 1, l->b->n_items));
        put_number(l, l->w);
        buf_put_str(&l->rows, is_delivered ? LOAD_TIME "\t5\t" : "\\N\t5\t");
        put_decimal(l, is_delivered ? 0 : 1, is_delivered ? 0 : 999999, 2);
        put_text(l, 24, 24);
        end_row(l);
    }
}

/* Tables */

static long read_rows(void *arg, char *into, size_t size)
{
    struct loader *l = arg;
    const size_t left = l->rows.len - l->n_sent, n = left < size ? left : size;

    memcpy(into, l->rows.ptr + l->n_sent, n);
    l->n_sent += n;
    return (long)n;
}

static bool send_rows(struct loader *l, const char *table)
{
    enum mrd_status st = MRD_RETRY;
    char sql[64];

    (void)snprintf(sql, sizeof sql, "COPY tpcc_%s FROM STDIN", table);
    for (int i = 0; st == MRD_RETRY && i < COPY_TRIES; i++) {
        l->n_sent = 0;
        st = mrd_copy(l->c, sql, &(struct mrd_copy){.read = read_rows, .arg = l}, NULL);
    }
    buf_reset(&l->rows);
    return st == MRD_OK || bench_sql_failed(l->c);
}

static bool load(struct loader *l, const char *table, int64_t n,
                 void (*put)(struct loader *l, int64_t id))
{
    for (int64_t id = 1; id <= n; id++) {
        put(l, id);
        end_row(l);
        if ((id % BATCH_ROWS == 0 || id == n) && !send_rows(l, table))
            return false;
    }
    return true;
}

/* Each customer has one order, at a random position. */
static bool load_district(struct loader *l)
{
    const int64_t n = l->b->n_customers;

    for (int64_t i = 0; i < n; i++) {
        const int64_t other = rng_between(&l->rng, 0, i);

        l->customer_of[i] = l->customer_of[other];
        l->customer_of[other] = i + 1;
        l->n_lines_of[i] = rng_between(&l->rng, TPCC_LINES_MIN, TPCC_LINES_MAX);
    }
    return load(l, "customer", n, put_customer) && load(l, "history", n, put_history) &&
           load(l, "order", n, put_order) && load(l, "order_line", n, put_lines) &&
           load(l, "new_order", n - tpcc_delivered(l->b), put_new_order);
}

bool tpcc_load(const struct tpcc_bench *b, struct mrd_conn *c)
{
    struct loader *l = xcalloc(1, sizeof *l);
    bool ok;

    l->b = b;
    l->c = c;
    rng_seed(&l->rng, 1);
    ok = load(l, "item", b->n_items, put_item) &&
         load(l, "warehouse", b->n_warehouses, put_warehouse);
    for (l->w = 1; ok && l->w <= b->n_warehouses; l->w++) {
        ok = load(l, "district", TPCC_DISTRICTS, put_district) &&
             load(l, "stock", b->n_items, put_stock);
        for (l->d = 1; ok && l->d <= TPCC_DISTRICTS; l->d++)
            ok = load_district(l);
    }
    buf_fini(&l->rows);
    free(l);
    return ok && bench_sql(c, "ANALYZE tpcc_item, tpcc_warehouse, tpcc_district, tpcc_stock, "
                              "tpcc_customer, tpcc_history, tpcc_order, tpcc_new_order, "
                              "tpcc_order_line");
}
