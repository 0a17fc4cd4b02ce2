/* Filters and partial aggregates that go to other nodes as bytes. memspace asks each filter beside the one that stays, and compares. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/clock.h"
#include "base/rng.h"
#include "sql/catalog/row.h"
#include "sql/exec/exec_partial.h"
#include "sql/exec/exec_push.h"
#include "sql/func/func_array.h"
#include "sql/func/func_int.h"
#include "tests/unit/sql/sqltest.h"

static void make_rows(struct sqltest *t)
{
    expect(t, "CREATE TYPE mood AS ENUM ('low', 'mid', 'high')", "CREATE TYPE");
    expect(t,
           "CREATE TABLE p (k int, a int, b bigint, f float8, n numeric(12,3), s text, v "
           "varchar(20), c char(8), y bytea, d date, "
           "ts timestamp, tz timestamptz, iv interval, u uuid, j jsonb, xs int[], ss text[], m "
           "mood, o bool, "
           "PRIMARY KEY (y, k))",
           "CREATE TABLE");
    expect(t,
           "INSERT INTO p SELECT g, g % 7, CASE WHEN g % 5 > 0 THEN g::bigint * 1000000000 END, g "
           "/ 8.0, g / 3.0, 's' || g % 10, "
           "'v' || g % 4, 'c' || g % 3, decode(lpad(to_hex(g), 4, '0'), 'hex'), date '2024-01-01' "
           "+ g, "
           "timestamp '2024-01-01' + g * interval '1 hour', timestamptz '2024-01-01 00:00:00Z' + g "
           "* interval '1 hour', "
           "g * interval '1 minute', lpad(to_hex(g), 32, '0')::uuid, ('{\"a\": ' || g % 6 || ', "
           "\"t\": \"x' || g || '\"}')::jsonb, "
           "ARRAY[g, g % 4], ARRAY['x' || g % 4], (ARRAY['low', 'mid', 'high'])[g % 3 + 1]::mood, "
           "g % 2 = 0 "
           "FROM generate_series(1, 200) g",
           "INSERT 0 200");
    expect(t, "ALTER TABLE p ADD COLUMN late int DEFAULT 42, ADD COLUMN later mood DEFAULT 'mid'",
           "ALTER TABLE");
    expect(t, "INSERT INTO p (k, y, s, a, late) VALUES (201, '', 's1', 3, 43)", "INSERT 0 1");
}

enum verdict { STRICT, LAX, WRONG };

static enum verdict judge_once(struct sqltest *t, const char *condition, bool goes,
                               const char **out_why)
{
    struct memspace_stats before = memspace_stats(t->space), after;
    char sql[512];

    (void)snprintf(sql, sizeof sql, "SELECT count(*) FROM p WHERE %s", condition);
    *out_why = sqltest_run(t, t->s, sql);
    if (strstr(*out_why, "ERROR") != NULL)
        return WRONG;
    after = memspace_stats(t->space);
    *out_why = "filters nothing";
    if (after.filters - before.filters != 1 || after.dropped == before.dropped)
        return WRONG;
    *out_why = goes ? "stays" : "goes";
    if ((after.packed - before.packed == 1) != goes)
        return WRONG;
    *out_why = "loses rows";
    if (after.lost != 0)
        return WRONG;
    *out_why = "is not as strict there";
    return goes && after.dropped - before.dropped != after.kept_back - before.kept_back ? LAX
                                                                                        : STRICT;
}

/* NULL: what can leave keeps back there what it keeps back here, and what cannot, stays. A filter has only so much time: on a busy machine
 * it may have to be asked again. */
static const char *judge(struct sqltest *t, const char *condition, bool goes)
{
    int64_t until = mono_now() + 60 * (int64_t)NS_PER_S;
    enum verdict v;
    const char *why;

    do
        v = judge_once(t, condition, goes, &why);
    while (v == LAX && mono_now() < until);
    return v == STRICT ? NULL : why;
}

static void assert_all(struct sqltest *t, const char *const *conditions, size_t n, bool go)
{
    int n_wrong = 0;

    for (size_t i = 0; i < n; i++) {
        const char *wrong = judge(t, conditions[i], go);

        if (wrong != NULL)
            print_error("%s: %s\n", conditions[i], wrong);
        n_wrong += wrong != NULL;
    }
    assert_int_equal(n_wrong, 0);
}

static const char *const going[] = {
    "a = 3",
    "a IN (1, 3, 5) AND b IS NOT NULL",
    "a NOT IN (1, 3) OR b IS NULL",
    "NOT o",
    "o IS NOT TRUE",
    "b % 3 = 1 AND f > 3.5",
    "n > 20.5 AND n < 30",
    "n::int = 7",
    "k + a * 2 > 150",
    "-a < -3",
    "s LIKE '%3'",
    "v ILIKE 'V1%'",
    "v LIKE 'v!1' ESCAPE '!'",
    "v ~ '^v[12]$'",
    "v = 'v2'",
    "v IN ('v1', 'v2')",
    "c = 'c1'",
    "c LIKE 'c1 %'",
    "upper(v) = 'V3'",
    "length(s || v) = 4 AND substr(s, 2) = '7'",
    "concat_ws('-', 'a', 'b') = s OR a = 1",
    "encode(y, 'hex') LIKE '%7'",
    "d > date '2024-03-01'",
    "d BETWEEN '2024-02-01' AND '2024-02-10'",
    "ts < '2024-01-03 12:00'",
    "extract(hour FROM ts) = 5",
    "date_trunc('day', ts) = '2024-01-02'",
    "tz > '2024-01-05 00:00:00+03'",
    "tz > now() - interval '1 day'",
    "tz < '2024-01-03'::date",
    "iv > interval '1 hour'",
    "u < '00000000-0000-0000-0000-000000000033'",
    "(j->>'a')::int = 4",
    "j @> '{\"a\": 2}'",
    "xs @> ARRAY[3]",
    "xs = ARRAY[5, 1]",
    "a = ANY (xs)",
    "s = ANY (ARRAY['s1', 's2'])",
    "s <> ALL ('{s1,s2}')",
    "'x2' = ANY (ss)",
    "m = 'high'",
    "m > 'low' AND m IN ('mid', 'high')",
    "late = 43",
    "late <> 42",
    "later IS NULL",
    "CASE a WHEN 1 THEN o WHEN 2 THEN NOT o ELSE false END",
    "CASE WHEN a = 1 THEN 'x' WHEN o THEN v ELSE s END = 'v2'",
    "CASE a WHEN 1 THEN CASE b WHEN 1 THEN 5 ELSE 6 END ELSE 7 END = 6",
    "coalesce(b, a, 0) < 7",
    "nullif(a, 3) IS NULL",
    "greatest(a, 3) = 3",
    "least(n, 10) < 10",
    "a IS DISTINCT FROM 3",
    "a::text = '3'",
    "(a = 3) IS NOT UNKNOWN AND a < 5",
    "k::numeric / 3 > 50",
};

/* They depend on the session, on the catalog, or on files of the node. */
static const char *const staying[] = {
    "tz::date = '2024-01-03'",
    "date_trunc('day', tz) = '2024-01-02'",
    "tz::text LIKE '2024-01-03%'",
    "m::text = 'high'",
    "s || m = 's1low'",
    "ts AT TIME ZONE 'Europe/Berlin' > '2024-01-03 00:00:00Z'",
    "xs[1] = 17",
    "v::varchar(1) = 'v' AND a = 1",
};

static void filters_go_if_they_mean_the_same_elsewhere(void **state)
{
    static const char *const by_style = "f::text = '0.125'";
    struct sqltest *t = *state;

    make_rows(t);
    assert_all(t, going, sizeof going / sizeof going[0], true);
    assert_all(t, staying, sizeof staying / sizeof staying[0], false);
    expect(t, "SET extra_float_digits = 0", "SET");
    assert_all(t, &by_style, 1, false);
    expect(t, "RESET extra_float_digits", "RESET");
    assert_all(t, &by_style, 1, true);
}

/* Where it stood, and, as in another build, somewhere else. */
static void assert_names(const struct func_table *table)
{
    struct buf b = {0};

    for (size_t i = 0; i < table->n; i++) {
        const struct func *f = &table->items[i];

        buf_reset(&b);
        assert_true(func_put(&b, f));
        for (int moved = 0; moved < 2; moved++) {
            struct rd in = rd_of(buf_bytes(&b));

            if (func_get(&in) != f || in.bad || rd_left(&in) != 0)
                fail_msg("%s of %d is not found by its name", f->name, f->n_args);
            b.ptr[0] = UINT8_MAX;
        }
    }
    buf_fini(&b);
}

static void functions_have_names_of_their_own(void **state)
{
    struct buf b = {0};
    const struct func *f;

    (void)state;
    for (size_t i = 0; (f = func_at(i)) != NULL; i++)
        assert_names(&(struct func_table){f, 1});
    assert_names(&oper_cmp_table);
    assert_names(&oper_arith_table);
    assert_names(&oper_time_table);
    assert_names(&oper_like_table);
    assert_names(&oper_array_table);
    assert_names(&oper_prefix_table);
    assert_names(&(struct func_table){func_like(true, true), 1});
    assert_names(&(struct func_table){oper_same_type(CMP_LE, type_array_of(TYPE_DATE)), 1});
    assert_false(func_put(&b, &func_array_item));
    buf_fini(&b);
}

/* Keys and values as they are stored. */
enum { ROWS = 12 };
struct stored {
    struct arena mem;
    struct bytes key[ROWS], value[ROWS];
};

static void read_rows(struct sqltest *t, struct stored *out)
{
    struct txn_scan_options o = {0};
    struct buf start = {0}, end = {0};
    struct txn_scan *sc;
    struct txn *x;
    struct bytes key, value;

    arena_init(&out->mem, 0);
    key_put_id(&start, CATALOG_USER_DATABASE);
    key_put_id(&end, CATALOG_USER_DATABASE + 1);
    o.start = buf_bytes(&start);
    o.end = buf_bytes(&end);
    assert_int_equal(txn_begin(t->space, &(struct txn_options){.mode = TXN_READ_ONLY}, &x, NULL),
                     ST_OK);
    assert_int_equal(txn_scan_open(x, &o, &sc, NULL), ST_OK);
    for (size_t i = 0; i < ROWS; i++) {
        assert_int_equal(txn_scan_next(sc, &key, &value, NULL), ST_OK);
        out->key[i] = arena_copy(&out->mem, key);
        out->value[i] = arena_copy(&out->mem, value);
    }
    txn_scan_close(sc);
    txn_free(x);
    buf_fini(&start);
    buf_fini(&end);
}

/* A few bytes are others, are missing, or come twice. */
static void damage(struct rng *r, struct bytes good, struct buf *out)
{
    size_t at = (size_t)rng_below(r, good.len), n = (size_t)rng_below(r, good.len - at);

    buf_assign(out, good);
    switch (rng_below(r, 4)) {
    case 0:
        out->len = at;
        break;
    case 1:
        buf_put(out, good.ptr + at, n);
        break;
    case 2:
        memmove(out->ptr + at, out->ptr + at + n, good.len - at - n);
        out->len -= n;
        break;
    default:
        for (uint64_t i = 1 + rng_below(r, 3); i > 0; i--)
            out->ptr[rng_below(r, good.len)] = (uint8_t)rng_below(r, 256);
        break;
    }
}

static void damaged_filters_do_no_harm(void **state)
{
    enum { TRIES = 1500 };
    struct sqltest *t = *state;
    size_t n_opened = 0, n_refused = 0;
    struct buf good = {0}, bad = {0};
    struct stored rows;
    struct rng r;

    make_rows(t);
    read_rows(t, &rows);
    rng_seed(&r, 11);
    for (size_t i = 0; i < sizeof going / sizeof going[0]; i++) {
        assert_null(judge(t, going[i], true));
        buf_assign(&good, memspace_packed(t->space));
        for (int k = 0; k < TRIES; k++) {
            void *filter;

            damage(&r, buf_bytes(&good), &bad);
            filter = push_filters()->open(buf_bytes(&bad));
            n_refused += filter == NULL;
            n_opened += filter != NULL;
            for (size_t n = 0; filter != NULL && n < ROWS; n++)
                (void)push_filters()->wants(filter, rows.key[n], rows.value[n]);
            if (filter != NULL)
                push_filters()->close(filter);
        }
    }
    assert_true(n_opened > 1000 && n_refused > 1000);
    arena_fini(&rows.mem);
    buf_fini(&good);
    buf_fini(&bad);
}

/* Partial aggregates. */

static const char *const reducing[] = {
    "SELECT count(*), count(b), count(j), count(xs) FROM p",
    "SELECT sum(a), sum(-b), sum(a::smallint), sum(n), avg(a), avg(b), avg(n) FROM p WHERE o",
    "SELECT sum(b * 40000000), var_pop(b * 40000000), stddev(-b), variance(a) FROM p",
    "SELECT min(f), max(f::real), min(n), max(s), min(v), max(c), min(d), max(ts), min(tz), "
    "max(iv), min(m), max(ts::time) FROM p",
    "SELECT min(round(1, k % 4)), max(round(1, k % 3)), sum(round(n, k % 5)) FROM p",
    "SELECT sum(CASE k WHEN 50 THEN 'Infinity' ELSE n END), sum(CASE k WHEN 50 THEN 'Infinity' "
    "WHEN 90 THEN '-Infinity' ELSE n END) FROM p",
    "SELECT bool_and(o), bool_or(o), every(k > 0), bit_and(k), bit_or(b), bit_xor(a) FROM p",
    "SELECT count(*) FILTER (WHERE o), sum(100 / a) FILTER (WHERE a > 0), max(s) FILTER (WHERE k < "
    "0) FROM p",
    "SELECT a, count(*), sum(b) FROM p WHERE s <> 's3' GROUP BY a HAVING count(b) > 20",
    "SELECT b IS NULL, m, c, v, count(*), max(late) FROM p GROUP BY 1, 2, 3, 4",
    "SELECT round(a, k % 3), later, d - k, min(k) FROM p GROUP BY 1, 2, 3",
    "SELECT u, y, iv, f FROM p GROUP BY u, y, iv, f",
    "SELECT g, (SELECT sum(a + g) FROM p WHERE k % 4 > g) FROM generate_series(0, 1) g",
    "SELECT sum(100 / (k - 150)) FROM p",
    "SELECT count(*) FROM p WHERE 100 / (k - 150) < 0",
    "SELECT length(max(repeat(s, k * 200))), count(*) FROM p",
};

/* They round, keep all rows, or ask the session. */
static const char *const not_reducing[] = {
    "SELECT sum(f) FROM p",
    "SELECT count(DISTINCT a) FROM p",
    "SELECT count(*), string_agg(s, '') FROM p",
    "SELECT a, count(*) FROM p GROUP BY ROLLUP (a)",
    "SELECT count(*) FROM p GROUP BY j -> 'a'",
    "SELECT max(tz::date) FROM p",
    "SELECT count(*) FROM p WHERE o AND m::text = 'high'",
    "SELECT count(*) FROM p WHERE random() < 2",
    "SELECT sum(a + (SELECT 1)) FROM p",
};

/* Its answer is that of rows that come one by one, in the same order. Returns how many came in summaries. */
static uint64_t compare_reduced(struct sqltest *t, const char *sql, size_t slice_rows)
{
    uint64_t before = memspace_stats(t->space).reduced;
    char *plain;

    memspace_reduce_by(t->space, 0);
    plain = strdup(sqltest_run(t, t->s, sql));
    if (strstr(plain, "ERROR") != NULL && strstr(plain, "22012") == NULL)
        fail_msg("%s: %s", sql, plain);
    memspace_reduce_by(t->space, slice_rows);
    expect(t, sql, plain);
    free(plain);
    return memspace_stats(t->space).reduced - before;
}

static void summaries_give_what_rows_give(void **state)
{
    struct sqltest *t = *state;

    make_rows(t);
    for (size_t i = 0; i < sizeof reducing / sizeof reducing[0]; i++)
        for (size_t rows = 1; rows < 1000; rows *= 7)
            if (compare_reduced(t, reducing[i], rows) == 0)
                fail_msg("no summary for %s", reducing[i]);
    for (size_t i = 0; i < sizeof not_reducing / sizeof not_reducing[0]; i++)
        if (compare_reduced(t, not_reducing[i], 7) != 0)
            fail_msg("a summary for %s", not_reducing[i]);
}

static void summaries_end_where_they_save_nothing(void **state)
{
    struct sqltest *t = *state;

    expect(t, "CREATE TABLE w AS SELECT g FROM generate_series(1, 3000) g", "SELECT 3000");
    assert_int_equal(
        compare_reduced(t, "SELECT sum(n) FROM (SELECT count(*) n FROM w GROUP BY g) x", 1000),
        1000);
    assert_int_equal(
        compare_reduced(t, "SELECT sum(n) FROM (SELECT count(*) n FROM w GROUP BY g / 3) x", 1800),
        2999);
}

static void damaged_reducers_do_no_harm(void **state)
{
    enum { TRIES = 1000 };
    const struct txn_reducers *known = partial_reducers();
    struct sqltest *t = *state;
    size_t n_opened = 0, n_refused = 0;
    struct buf bad = {0};
    struct stored rows;
    struct rng r;

    make_rows(t);
    read_rows(t, &rows);
    rng_seed(&r, 12);
    for (size_t i = 0; i < sizeof reducing / sizeof reducing[0]; i++) {
        (void)sqltest_run(t, t->s, reducing[i]);
        for (int k = 0; k < TRIES; k++) {
            void *reducer;

            damage(&r, memspace_reducer(t->space), &bad);
            reducer = known->open(buf_bytes(&bad));
            n_refused += reducer == NULL;
            if (reducer == NULL)
                continue;
            n_opened++;
            for (size_t n = 0; n < ROWS; n++)
                (void)known->add(reducer, rows.key[n], rows.value[n]);
            assert_true(known->summary(reducer).len > 0);
            known->close(reducer);
        }
    }
    assert_true(n_opened > 100 && n_refused > 1000);
    arena_fini(&rows.mem);
    buf_fini(&bad);
}

int main(void)
{
#define CASE(fn) cmocka_unit_test_setup_teardown(fn, sqltest_set_up, sqltest_tear_down)
    const struct CMUnitTest tests[] = {
        CASE(filters_go_if_they_mean_the_same_elsewhere),
        CASE(functions_have_names_of_their_own),
        CASE(damaged_filters_do_no_harm),
        CASE(summaries_give_what_rows_give),
        CASE(summaries_end_where_they_save_nothing),
        CASE(damaged_reducers_do_no_harm),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
