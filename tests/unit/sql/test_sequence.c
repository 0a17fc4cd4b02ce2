/* Sequences: no value twice, whatever fails and whoever asks; what a node has taken, and when that is void. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <pthread.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "sql/catalog/sequence_blocks.h"
#include "tests/unit/sql/sqltest.h"

/* Another node: other blocks, the same rows. */
struct node {
    struct sql_database *db;
    struct session *s;
};

static void node_open(struct sqltest *t, struct node *n)
{
    struct sql_database_options opts = {.space = t->space};
    struct session_options who = {.user = "tester", .database = "meridian"};

    ASSERT(sql_database_open(&opts, &n->db, NULL) == ST_OK);
    ASSERT(session_open(n->db, &who, &n->s, NULL) == ST_OK);
}

static void node_close(struct node *n)
{
    session_close(n->s);
    sql_database_close(n->db);
}

static void sequence_object_round_trip_and_damage(void **state)
{
    struct sequence s = {.type = TYPE_INT4,
                         .start = -7,
                         .increment = -3,
                         .min = INT32_MIN,
                         .max = INT32_MAX,
                         .cache = 20,
                         .cycle = true,
                         .owner = 300,
                         .owner_column = 2};
    struct object o = {.kind = OBJECT_SEQUENCE,
                       .id = 301,
                       .version = 4,
                       .schema = CATALOG_PUBLIC,
                       .name = "s",
                       .sequence = &s},
                  out;
    struct arena mem;
    struct buf bytes = {0};

    (void)state;
    arena_init(&mem, 0);
    object_encode(&bytes, &o);
    assert_int_equal(object_decode(buf_bytes(&bytes), &mem, &out, NULL), ST_OK);
    assert_null(out.table);
    assert_string_equal(out.name, "s");
    assert_memory_equal(out.sequence, &s, sizeof s);
    for (size_t cut = 0; cut < bytes.len; cut++)
        assert_int_equal(object_decode(bytes_of(bytes.ptr, cut), &mem, &out, NULL), ST_REJECT);
    buf_fini(&bytes);
    arena_fini(&mem);
}

static void what_was_given_survives_rollback_and_restart(void **state)
{
    struct sqltest *t = *state;

    expect(t, "CREATE SEQUENCE s", "CREATE SEQUENCE");
    expect(t, "CREATE SEQUENCE c CACHE 10", "CREATE SEQUENCE");
    expect(t, "BEGIN; SELECT nextval('s'), nextval('c'); ROLLBACK",
           "BEGIN\n1|1\nSELECT 1\nROLLBACK");
    expect_rows(t, "SELECT nextval('s'), nextval('c')", "2|2");
    /* What is left of a block is lost with its node. */
    sqltest_restart(t);
    expect_rows(t, "SELECT nextval('c') AS c", "11");
    expect_rows(t, "SELECT nextval('s') > 2", "t");
}

struct taker {
    struct node node;
    struct sqltest *t;
    unsigned char *seen; /* one byte a value */
    int n;
};

static bool mark(void *arg, const struct datum *values, size_t n)
{
    struct taker *k = arg;

    (void)n;
    ASSERT(values[0].i > 0 && values[0].i < 100000);
    /* Another one has it: 2 or more. */
    (void)__atomic_add_fetch(&k->seen[values[0].i], 1, __ATOMIC_RELAXED);
    k->n++;
    return true;
}

static void *take(void *arg)
{
    struct taker *k = arg;
    struct sql_sink sink = {.arg = k, .row = mark};

    for (int i = 0; i < 40; i++)
        ASSERT(session_run(k->node.s,
                           i % 4 == 0 ? "SELECT nextval('s') FROM generate_series(1, 50)"
                                      : "SELECT nextval('s')",
                           &sink, NULL) == ST_OK);
    return NULL;
}

static void nodes_never_get_the_same_value(void **state)
{
    struct sqltest *t = *state;
    enum { NODES = 3, THREADS = 2 };
    struct taker takers[NODES * THREADS];
    pthread_t threads[NODES * THREADS];
    unsigned char *seen = calloc(100000, 1);
    int given = 0, doubled = 0;

    expect(t, "CREATE SEQUENCE s", "CREATE SEQUENCE");
    for (int i = 0; i < NODES * THREADS; i++) {
        takers[i] = (struct taker){.t = t, .seen = seen};
        if (i < NODES) {
            node_open(t, &takers[i].node);
        } else { /* a second session of the same node */
            takers[i].node.db = takers[i - NODES].node.db;
            ASSERT(session_open(takers[i].node.db, &(struct session_options){.user = "tester"},
                                &takers[i].node.s, NULL) == ST_OK);
        }
    }
    for (int i = 0; i < NODES * THREADS; i++)
        ASSERT(pthread_create(&threads[i], NULL, take, &takers[i]) == 0);
    for (int i = 0; i < NODES * THREADS; i++) {
        pthread_join(threads[i], NULL);
        given += takers[i].n;
    }
    for (int i = 0; i < 100000; i++)
        doubled += seen[i] > 1;
    assert_int_equal(given, NODES * THREADS * 530);
    assert_int_equal(doubled, 0);
    for (int i = NODES * THREADS; i-- > 0;) {
        session_close(takers[i].node.s);
        if (i < NODES)
            sql_database_close(takers[i].node.db);
    }
    free(seen);
}

static void setval_reaches_other_nodes(void **state)
{
    struct sqltest *t = *state;
    struct node other;

    node_open(t, &other);
    expect(t, "CREATE SEQUENCE s CACHE 100", "CREATE SEQUENCE");
    t->tags = false;
    expect_in(t, other.s, "SELECT nextval('s')", "1");
    expect(t, "SELECT setval('s', 5000)", "5000");
    expect(t, "SELECT nextval('s')", "5001");
    expect_in(t, other.s, "SELECT nextval('s')", "5101");
    /* A change of the schema is seen at once. */
    expect(t, "ALTER SEQUENCE s RESTART 9000", "");
    expect_in(t, other.s, "SELECT nextval('s')", "9000");
    expect(t, "SELECT last_value, is_called FROM s", "9099|t");
    expect_in(t, other.s, "SELECT last_value, is_called FROM s", "9099|t");
    t->tags = true;
    node_close(&other);
}

static void reversed_values_stand_far_apart(void **state)
{
    struct sqltest *t = *state;

    expect(t,
           "CREATE TABLE r (id bigint GENERATED ALWAYS AS IDENTITY (BIT_REVERSED_POSITIVE) "
           "PRIMARY KEY, n int)",
           "CREATE TABLE");
    expect(t, "INSERT INTO r (n) SELECT g FROM generate_series(1, 5) g RETURNING id",
           "4611686018427387904\n2305843009213693952\n6917529027641081856\n1152921504606846976\n"
           "5764607523034234880\nINSERT 0 5");
    expect(t, "CREATE SEQUENCE q AS int BIT_REVERSED_POSITIVE",
           "ERROR 22023 a BIT_REVERSED_POSITIVE sequence must be a bigint and count upwards from a "
           "positive value");
}

static void defaults_follow_a_sequence_by_its_id(void **state)
{
    struct sqltest *t = *state;

    expect(t,
           "CREATE SEQUENCE \"My s\"; CREATE TABLE d (a int DEFAULT nextval('\"My s\"') + 1, b "
           "serial)",
           "CREATE SEQUENCE\nCREATE TABLE");
    expect_rows(t,
                "SELECT column_name, column_default FROM meridian.columns WHERE table_name = 'd'",
                "a|(nextval('\"My s\"'::regclass) + 1)\nb|nextval('d_b_seq'::regclass)");
    expect_rows(t, "SELECT sequence_name, data_type, owned_by FROM meridian.sequences",
                "My s|bigint|~\nd_b_seq|integer|d.b");
    expect(t, "DROP TABLE d", "DROP TABLE");
    expect_rows(t, "SELECT sequence_name FROM meridian.sequences", "My s");
}

static void a_dropped_sequence_is_a_conflict(void **state)
{
    struct sqltest *t = *state;
    struct sequence s = {.type = TYPE_INT8, .start = 1, .increment = 1, .min = 1, .max = 9};
    struct object gone = {.kind = OBJECT_SEQUENCE, .id = 4711, .name = "q", .sequence = &s};
    struct sequence_blocks *b = sequence_blocks_new(t->space, (struct sequence_peers){0});
    struct sequence_call call = {.demand = &(struct sequence_demand){0}};
    struct err err;
    int64_t v;

    ASSERT(sequence_next(b, &gone, &call, &v, &err) == ST_ABORT);
    assert_string_equal(err.sqlstate, "40001");
    sequence_blocks_free(b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sequence_object_round_trip_and_damage),
        cmocka_unit_test_setup_teardown(what_was_given_survives_rollback_and_restart,
                                        sqltest_set_up, sqltest_tear_down),
        cmocka_unit_test_setup_teardown(nodes_never_get_the_same_value, sqltest_set_up,
                                        sqltest_tear_down),
        cmocka_unit_test_setup_teardown(setval_reaches_other_nodes, sqltest_set_up,
                                        sqltest_tear_down),
        cmocka_unit_test_setup_teardown(reversed_values_stand_far_apart, sqltest_set_up,
                                        sqltest_tear_down),
        cmocka_unit_test_setup_teardown(defaults_follow_a_sequence_by_its_id, sqltest_set_up,
                                        sqltest_tear_down),
        cmocka_unit_test_setup_teardown(a_dropped_sequence_is_a_conflict, sqltest_set_up,
                                        sqltest_tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
