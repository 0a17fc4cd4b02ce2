/* What sessions do, as other sessions and other nodes see it. With locks that are real it is in tests/cluster/monitoring/activity.test. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>
#include <pthread.h>

#include "sql/catalog/row.h"
#include "sql/services/activity/activity_int.h"
#include "tests/unit/sql/sqltest.h"

/* Another node, which has a database of its own; and a third one that says nothing. */
struct world {
    struct sqltest here;
    struct txn_space *space;
    struct sql_database *other;
    struct activity_peers peers;
    struct session *s; /* on the other node */
    int n_ended;
};

static size_t nodes(void *arg, node_id *out, size_t n_max)
{
    (void)arg;
    assert_true(n_max >= 2);
    out[0] = 2;
    out[1] = 3;
    return 2;
}

static void ask(void *arg, const node_id *asked, size_t n, struct bytes question,
                int64_t timeout_ns, void (*told)(void *told_arg, node_id node, struct bytes answer),
                void *told_arg)
{
    struct world *w = arg;

    (void)timeout_ns;
    for (size_t i = 0; i < n; i++) {
        struct buf answer = {0};

        if (asked[i] == 2)
            sql_database_answer(w->other, question, &answer);
        told(told_arg, asked[i], buf_bytes(&answer));
        buf_fini(&answer);
    }
}

static void end_session(void *arg)
{
    ++*(int *)arg;
}

static struct session *open_session(struct sql_database *db, const char *user, uint32_t pid,
                                    int *n_ended)
{
    struct session_options opts = {.user = user,
                                   .database = "meridian",
                                   .application_name = "tests",
                                   .client_name = "10.0.0.7:4321",
                                   .pid = pid,
                                   .secret = 77,
                                   .end = end_session,
                                   .end_arg = n_ended};
    struct session *s;
    struct err err;

    assert_int_equal(session_open(db, &opts, &s, &err), ST_OK);
    return s;
}

static void begin(struct world *w)
{
    struct sql_database_options opts;
    struct err err;

    *w = (struct world){.peers = {.arg = w, .nodes = nodes, .ask = ask}};
    sqltest_open(&w->here);
    w->space = memspace_new();
    memspace_show(w->space, &(struct memspace_shown){.node = 2});
    opts = (struct sql_database_options){.space = w->space};
    assert_int_equal(sql_database_open(&opts, &w->other, &err), ST_OK);
    w->s = open_session(w->other, "far", activity_id(2, 4), &w->n_ended);
    /* This node's own, which can ask. */
    session_close(w->here.s);
    sql_database_close(w->here.db);
    opts = (struct sql_database_options){.space = w->here.space, .peers = &w->peers};
    assert_int_equal(sql_database_open(&opts, &w->here.db, &err), ST_OK);
    w->here.s = open_session(w->here.db, "near", activity_id(1, 0), NULL);
}

static void end(struct world *w)
{
    session_close(w->s);
    sql_database_close(w->other);
    memspace_free(w->space);
    sqltest_close(&w->here);
}

static void sessions_of_all_nodes_are_shown(void **state)
{
    struct world w;

    (void)state;
    begin(&w);
    expect_in(&w.here, w.s, "BEGIN; CREATE TEMP TABLE a (k INT); INSERT INTO a VALUES (1), (2)",
              "BEGIN\nCREATE TABLE\nINSERT 0 2");
    expect_rows(&w.here,
                "SELECT session_id, node, user_name, application_name, client_address, state, "
                "statement, transaction_since IS NULL FROM meridian.sessions ORDER BY 1",
                "1000001|1|near|tests|10.0.0.7:4321|active|SELECT session_id, node, user_name, "
                "application_name, client_address, state, statement, transaction_since IS NULL "
                "FROM meridian.sessions ORDER BY 1|f\n"
                "2000005|2|far|tests|10.0.0.7:4321|idle in transaction|BEGIN; CREATE TEMP TABLE a "
                "(k INT); INSERT INTO a VALUES (1), (2)|f\n"
                "~|3|~|~|~|node does not answer|~|t");
    expect_rows(
        &w.here,
        "SELECT pid, usename, state, client_addr, client_port, wait_event, datname FROM "
        "pg_stat_activity ORDER BY 1",
        "WARNING: node 3 does not answer: its sessions and locks are missing from the result\n"
        "1000001|near|active|10.0.0.7|4321|~|meridian\n"
        "2000005|far|idle in transaction|10.0.0.7|4321|ClientRead|meridian");
    expect_in(&w.here, w.s, "SELECT 1 / 0", "ERROR 22012 division by zero");
    expect_rows(&w.here, "SELECT state FROM meridian.sessions WHERE node = 2",
                "idle in transaction (aborted)");
    end(&w);
}

static void long_statement_is_cut_between_characters(void **state)
{
    char sql[3 * ACTIVITY_STATEMENT_MAX], want[64];
    struct world w;
    size_t len;

    (void)state;
    begin(&w);
    len = (size_t)snprintf(sql, sizeof sql, "SELECT '");
    while (len < 2 * ACTIVITY_STATEMENT_MAX)
        len += (size_t)snprintf(sql + len, sizeof sql - len, "\xc3\xa4");
    (void)snprintf(sql + len, sizeof sql - len, "' IS NULL");
    expect_in(&w.here, w.s, sql, "f\nSELECT 1");
    (void)snprintf(want, sizeof want, "%d", 8 + (ACTIVITY_STATEMENT_MAX - 8) / 2 * 2);
    expect_rows(&w.here, "SELECT octet_length(statement) FROM meridian.sessions WHERE node = 2",
                want);
    end(&w);
}

static void session_is_ended_from_another_node(void **state)
{
    struct world w;

    (void)state;
    begin(&w);
    expect(&w.here, "SELECT pg_backend_pid(), pg_cancel_backend(2000005)", "1000001|t\nSELECT 1");
    expect(&w.here, "CANCEL QUERY 2000005", "CANCEL QUERY");
    assert_int_equal(w.n_ended, 0);
    expect(&w.here, "SELECT pg_terminate_backend(2000005)", "t\nSELECT 1");
    expect(&w.here, "CANCEL SESSION 2000005", "CANCEL SESSION");
    assert_int_equal(w.n_ended, 2);
    expect(&w.here, "SELECT pg_terminate_backend(2000005, 40)",
           "WARNING: backend with PID 2000005 did not terminate within 40 milliseconds\nf\n"
           "SELECT 1");
    expect(&w.here, "SELECT pg_terminate_backend(2000005, -1)",
           "ERROR 22003 \"timeout\" must not be negative");
    expect(&w.here, "SELECT pg_cancel_backend(2000006)",
           "WARNING: PID 2000006 is not a PostgreSQL backend process\nf\nSELECT 1");
    expect(&w.here, "CANCEL SESSION 2000006", "ERROR 42704 session 2000006 does not exist");
    expect(&w.here, "CANCEL SESSION 3000001", "ERROR 57P03 node 3 does not answer");
    expect(&w.here, "PAUSE SESSION 3", "ERROR 42601 syntax error at or near \"SESSION\" [7]");
    end(&w);
}

/* As in PostgreSQL: a superuser's sessions are for superusers, one's own for everybody. */
static void rights_say_what_is_seen_and_ended(void **state)
{
    static const char seen[] = "SELECT statement FROM meridian.sessions WHERE session_id = 1000001";
    struct sqltest t;
    struct session *one, *two;
    int n_ended = 0;

    (void)state;
    sqltest_open(&t);
    expect(&t, "CREATE ROLE a; CREATE ROLE b; CREATE ROLE c IN ROLE pg_monitor",
           "CREATE ROLE\nCREATE ROLE\nCREATE ROLE");
    expect(&t, "GRANT pg_signal_backend TO b", "GRANT ROLE");
    one = open_session(t.db, "a", 1000001, &n_ended);
    two = open_session(t.db, "b", 1000002, &n_ended);
    expect_in(&t, one, "SELECT 17", "17\nSELECT 1");
    expect_in(&t, two, seen, "<insufficient privilege>\nSELECT 1");
    expect_in(&t, two, "SET statement_timeout = 0", "SET");
    expect(&t, seen, "SELECT 17\nSELECT 1");
    expect_in(&t, two, "CANCEL SESSION 1000001", "CANCEL SESSION");
    expect_in(&t, one, "CANCEL SESSION 1000002",
              "ERROR 42501 must be a member of the role whose process is being terminated or "
              "member of pg_signal_backend");
    assert_int_equal(n_ended, 1);
    session_close(two);
    two = open_session(t.db, "c", 1000002, &n_ended);
    expect_in(&t, two, seen, "CANCEL SESSION 1000002\nSELECT 1");
    session_close(two);
    session_close(one);
    sqltest_close(&t);
}

/* A key of table t: its parts, or none. */
static struct bytes key_of(struct arena *mem, uint32_t table, const char *first, int64_t second)
{
    struct datum text = {.type = TYPE_TEXT, .s = bytes_str(first == NULL ? "" : first)};
    struct datum number = {.type = TYPE_INT8, .i = second};
    struct buf b = {0};
    struct bytes copy;

    row_put_prefix(&b, table, 1);
    if (first != NULL)
        row_put_part(&b, &text, KEY_ASC);
    if (second != 0)
        row_put_part(&b, &number, KEY_ASC);
    copy = arena_copy(mem, buf_bytes(&b));
    buf_fini(&b);
    return copy;
}

static struct bytes behind(struct arena *mem, struct bytes key)
{
    uint8_t *p = arena_zalloc(mem, key.len + 1);

    memcpy(p, key.ptr, key.len);
    return bytes_of(p, key.len + 1);
}

static void locks_are_shown_by_table_and_key(void **state)
{
    struct sqltest t;
    struct session *reader;
    struct arena mem;
    struct txn_id mine = {17, 1, 2}, other = {18, 9, 3};
    struct txn_shown_lock locks[5];
    unsigned id;

    (void)state;
    sqltest_open(&t);
    arena_init(&mem, 0);
    expect(&t, "CREATE TABLE t (a TEXT, b BIGINT, PRIMARY KEY (a, b)); CREATE ROLE r",
           "CREATE TABLE\nCREATE ROLE");
    t.tags = false;
    assert_int_equal(
        sscanf(sqltest_run(&t, t.s, "SELECT table_id FROM meridian.tables"), "%u", &id), 1);
    t.tags = true;
    for (size_t i = 0; i < 5; i++)
        locks[i] = (struct txn_shown_lock){.by = mine, .start = key_of(&mem, id, "x", 5)};
    locks[0].end = behind(&mem, locks[0].start);
    locks[0].waits = locks[0].exclusive = true;
    locks[0].blockers[0] = other;
    locks[0].n_blockers = 1;
    locks[1].end = key_of(&mem, id, "y", 0);
    locks[2].end = key_of(&mem, id + 1, NULL, 0);
    locks[3].start = key_of(&mem, id, NULL, 0);
    locks[3].end = key_of(&mem, id, "y", 0);
    locks[4].start = key_of(&mem, id, NULL, 0);
    locks[4].end = key_of(&mem, id + 1, NULL, 0);
    memspace_show(t.space, &(struct memspace_shown){.locks = locks, .n_locks = 5});
    expect_rows(&t,
                "SELECT table_name, key, mode, state, session_id, node, transaction_id, waits_for "
                "FROM meridian.locks",
                "t|t(x,5)|exclusive|waits|~|1|17.1.2|18.9.3\n"
                "t|t(x,5)..(y)|shared|held|~|1|17.1.2|~\n"
                "t|t(x,5)..|shared|held|~|1|17.1.2|~\n"
                "t|t..(y)|shared|held|~|1|17.1.2|~\n"
                "t|t|shared|held|~|1|17.1.2|~");
    expect_rows(&t,
                "SELECT relation::regclass::text, mode, granted, locktype FROM pg_locks LIMIT 1",
                "t|ExclusiveLock|f|tuple");
    /* Locks of one key meet where the table is joined with itself; so do ranges, which have no place. */
    expect_rows(&t,
                "SELECT locktype, count(DISTINCT page), count(tuple) FROM pg_locks GROUP "
                "BY 1 ORDER BY 1",
                "relation|0|0\ntuple|1|1");
    reader = sqltest_session_of(&t, "r");
    expect_in(&t, reader, "SELECT DISTINCT key FROM meridian.locks", "t\nSELECT 1");
    session_close(reader);
    arena_fini(&mem);
    sqltest_close(&t);
}

static void locks_of_a_transaction_are_added_up(void **state)
{
    struct txn_shown_holder holders[] = {{.id = {18, 9, 3}, .n_locks = 3, .ends = true},
                                         {.id = {17, 1, 2}, .n_locks = 1},
                                         {.id = {18, 9, 3}, .n_locks = 4}};
    struct sqltest t;

    (void)state;
    sqltest_open(&t);
    memspace_show(t.space, &(struct memspace_shown){.holders = holders, .n_holders = 3});
    expect_rows(&t,
                "SELECT transaction_id, session_id, node, state, locks, writes FROM "
                "meridian.transactions WHERE session_id IS NULL",
                "17.1.2|~|1|open|1|~\n18.9.3|~|9|commits|7|~");
    sqltest_close(&t);
}

enum { N_PUBLISHED = 2000000 };

static void *publish_transactions(void *activity)
{
    for (uint32_t i = 1; i <= N_PUBLISHED; i++) {
        activity_end_txn(activity);
        activity_begin_txn(activity, (struct txn_id){i, i, i}, true, i);
    }
    return NULL;
}

static void transaction_is_never_seen_half_published(void **state)
{
    struct activity a = {0};
    struct activity_txn seen;
    pthread_t session;
    size_t n_torn = 0;

    (void)state;
    assert_int_equal(pthread_create(&session, NULL, publish_transactions, &a), 0);
    do {
        seen = activity_txn_of(&a);
        n_torn += seen.id.counter != seen.id.start || seen.start_us != seen.id.start ||
                  seen.reads != (seen.id.start != 0);
    } while (seen.id.start != N_PUBLISHED);
    assert_int_equal(pthread_join(session, NULL), 0);
    assert_int_equal(n_torn, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sessions_of_all_nodes_are_shown),
        cmocka_unit_test(long_statement_is_cut_between_characters),
        cmocka_unit_test(session_is_ended_from_another_node),
        cmocka_unit_test(rights_say_what_is_seen_and_ended),
        cmocka_unit_test(locks_are_shown_by_table_and_key),
        cmocka_unit_test(locks_of_a_transaction_are_added_up),
        cmocka_unit_test(transaction_is_never_seen_half_published),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
