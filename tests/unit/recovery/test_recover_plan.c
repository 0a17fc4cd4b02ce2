/* The recovery plan, from reports that are made up. Table a has the keys "a...", and so on. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "recovery/salvage/plan.h"

enum { REPORTS = 3 };

static struct recover_report reports[REPORTS];
static struct paxos_config five_voters;
static struct recover_plan plan;
static struct recover_input input;

static struct key_span span_of(const char *start, const char *end)
{
    return (struct key_span){bytes_str(start), bytes_str(end)};
}

static struct recover_holding *hold(size_t report, const char *start, const char *end,
                                    tstamp horizon, tstamp safe)
{
    struct recover_report *r = &reports[report];
    group_id tablet = r->holdings.n + 1;

    if (report >= input.n_reports)
        input.n_reports = report + 1;
    *ARRAY_PUSH(&r->holdings) =
        (struct recover_holding){tablet, span_of(start, end), horizon, safe, safe, &five_voters};
    return &r->holdings.items[r->holdings.n - 1];
}

/* The first report holds the catalog. */
static struct recover_table *add_table(char name, tstamp from, tstamp until)
{
    struct recover_report *r = &reports[0];

    *ARRAY_PUSH(&r->tables) = (struct recover_table){
        .id = (uint32_t)name,
        .root = (uint32_t)name,
        .name = arena_printf(&r->mem, "db.public.%c", name),
        .span = span_of(arena_printf(&r->mem, "%c", name), arena_printf(&r->mem, "%c", name + 1)),
        .from = from,
        .until = until};
    return &r->tables.items[r->tables.n - 1];
}

static int set_up(void **state)
{
    (void)state;
    paxos_config_of(&five_voters, (const node_id[]){1, 2, 3, 4, 5}, 5);
    for (size_t i = 0; i < REPORTS; i++) {
        recover_report_init(&reports[i]);
        reports[i].node = (node_id)i + 1;
        reports[i].cluster_id = "1";
    }
    input = (struct recover_input){.reports = reports};
    plan = (struct recover_plan){0};
    add_table('a', 10, TSTAMP_MAX);
    add_table('b', 10, TSTAMP_MAX);
    hold(0, "", "a", 0, 1000);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    recover_plan_fini(&plan);
    for (size_t i = 0; i < REPORTS; i++)
        recover_report_fini(&reports[i]);
    return 0;
}

static void lose(const char *name)
{
    static const char *names[1];

    names[0] = name;
    input.lose = names;
    input.n_lose = 1;
}

static void assert_plan(enum recover_method method, tstamp cut)
{
    struct err err;

    recover_plan_fini(&plan);
    if (recover_plan(&input, &plan, &err) != ST_OK)
        fail_msg("%s", err.msg);
    assert_int_equal(plan.method, method);
    assert_int_equal(plan.cut, cut);
}

static void assert_refused(const char *words)
{
    struct err err;

    recover_plan_fini(&plan);
    assert_int_equal(recover_plan(&input, &plan, &err), ST_REJECT);
    if (strstr(err.msg, words) == NULL)
        fail_msg("%s", err.msg);
}

/* "NODE:START-END@FROM-TO ...", for the pieces that lie in tables. */
static void assert_pieces(const struct recover_pieces *pieces, const char *expected)
{
    struct buf text = {0};

    for (size_t i = 0; i < pieces->n; i++) {
        const struct recover_piece *p = &pieces->items[i];

        if (bytes_cmp(p->span.start, bytes_str("a")) >= 0)
            buf_printf(&text, "%s%u:%.*s-%.*s@%lld-%lld", text.len > 0 ? " " : "", p->node,
                       (int)p->span.start.len, (const char *)p->span.start.ptr,
                       (int)p->span.end.len, (const char *)p->span.end.ptr, (long long)p->from,
                       (long long)p->to);
    }
    buf_put_u8(&text, 0);
    assert_string_equal((const char *)text.ptr, expected);
    buf_fini(&text);
}

static void an_idle_tablet_does_not_hide_the_later_rows_of_a_busy_one(void **state)
{
    (void)state;
    hold(0, "a", "am", 0, 800);
    hold(0, "am", "b", 0, 900);
    hold(0, "b", "", 0, 800);
    assert_plan(RECOVER_FULL, 800);
    assert_pieces(&plan.later, "1:am-b@800-900");
    assert_int_equal(plan.tables.items[0].latest, 0);
    assert_int_equal(plan.tables.items[0].newest, 900);
}

static void all_tablets_are_cut_at_the_oldest_safe_time(void **state)
{
    (void)state;
    hold(0, "a", "b", 0, 900);
    hold(0, "b", "", 0, 800)->applied = 950;
    assert_plan(RECOVER_FULL, 800);
    assert_int_equal(plan.limit.holding->tablet, 3);
    assert_string_equal(plan.limit.table->name, "db.public.b");
    assert_pieces(&plan.pieces, "1:a-c@0-800");
    assert_pieces(&plan.later, "1:a-b@800-900");
    assert_int_equal(plan.tables.items[0].latest, 900);
    assert_int_equal(plan.tables.items[1].latest, 0);
}

static void survivors_with_other_boundaries_complement_each_other(void **state)
{
    struct recover_report swapped[2];
    char hash[RECOVER_HASH_TEXT];

    (void)state;
    hold(0, "a", "", 0, 500); /* it has missed two splits */
    hold(1, "a", "am", 0, 900);
    hold(1, "am", "b", 0, 700);
    assert_plan(RECOVER_FULL, 500);
    hold(1, "b", "", 0, 950);
    assert_plan(RECOVER_FULL, 700);
    assert_pieces(&plan.pieces, "2:a-c@0-700");
    memcpy(hash, plan.hash, sizeof hash);
    swapped[0] = reports[1];
    swapped[1] = reports[0];
    input.reports = swapped;
    assert_plan(RECOVER_FULL, 700);
    assert_string_equal(plan.hash, hash);
    lose("a");
    assert_plan(RECOVER_FULL, 950);
    assert_string_not_equal(plan.hash, hash);
}

static void an_older_replica_serves_where_the_newer_has_no_history(void **state)
{
    (void)state;
    hold(0, "a", "b", 850, 990);
    hold(0, "b", "", 0, 800);
    assert_plan(RECOVER_IMPOSSIBLE, 0);
    assert_int_equal(plan.tables.items[0].fate, RECOVER_NO_HISTORY);
    assert_int_equal(plan.survivors_cut, 800);
    hold(1, "a", "b", 0, 780);
    assert_plan(RECOVER_FULL, 780);
    assert_pieces(&plan.pieces, "2:a-b@0-780 1:b-c@0-780");
}

static void a_table_without_history_is_given_up_and_saved_whole(void **state)
{
    (void)state;
    hold(0, "a", "b", 850, 990);
    hold(0, "b", "", 0, 800);
    lose("public.a");
    assert_plan(RECOVER_FULL, 800);
    assert_pieces(&plan.pieces, "1:b-c@0-800");
    assert_pieces(&plan.later, "1:a-b@0-990");
    assert_false(plan.tables.items[0].partial);
}

static void missing_keys_need_a_backup_or_consent(void **state)
{
    (void)state;
    hold(0, "a", "bm", 0, 900);
    assert_plan(RECOVER_IMPOSSIBLE, 0);
    assert_int_equal(plan.tables.items[1].fate, RECOVER_MISSING);
    assert_int_equal(plan.survivors_cut, 900);
    reports[0].holdings.items[0].horizon = 200;
    hold(1, "bm", "", 0, 5); /* a replica that was removed long ago */
    assert_plan(RECOVER_IMPOSSIBLE, 0);
    assert_int_equal(plan.tables.items[1].fate, RECOVER_MISSING);
    input.backed_up_to = 300;
    assert_plan(RECOVER_BACKUP, 300);
    assert_pieces(&plan.later, "1:a-b@300-900");
    lose("b");
    assert_plan(RECOVER_FULL, 900);
    assert_pieces(&plan.pieces, "1:a-b@0-900");
    assert_pieces(&plan.later, "1:b-bm@0-900");
    assert_true(plan.tables.items[1].partial);
}

static void dropped_keys_need_no_survivor_unless_the_cut_revives_them(void **state)
{
    (void)state;
    hold(0, "a", "b", 0, 900);
    hold(0, "b", "bm", 0, 900);
    *ARRAY_PUSH(&reports[0].dead) = (struct backup_dead_span){span_of("bm", "c"), 850};
    assert_plan(RECOVER_FULL, 900);
    assert_pieces(&plan.pieces, "1:a-bm@0-900");
    reports[0].holdings.items[1].safe = 840;
    assert_plan(RECOVER_IMPOSSIBLE, 0);
}

static void the_tables_are_those_of_the_cut(void **state)
{
    (void)state;
    add_table('c', 10, 850);
    add_table('d', 850, TSTAMP_MAX);
    add_table('e', 10, 20);
    hold(0, "a", "b", 0, 800);
    hold(0, "b", "", 0, 990);
    assert_plan(RECOVER_FULL, 800);
    assert_pieces(&plan.pieces, "1:a-d@0-800");
    assert_int_equal(plan.tables.n, 4);
    assert_int_equal(plan.tables.items[2].latest, 849);
    assert_int_equal(plan.tables.items[3].fate, RECOVER_TOO_NEW);
}

static void a_stale_replica_does_not_limit_the_times_before_its_table_existed(void **state)
{
    (void)state;
    add_table('c', 950, TSTAMP_MAX); /* an ALTER TABLE */
    add_table('c', 900, 950);
    hold(0, "a", "c", 0, 990);
    hold(1, "a", "", 0, 400); /* it has missed the split, and nothing else has table c */
    assert_plan(RECOVER_FULL, 899);
    assert_pieces(&plan.pieces, "1:a-c@0-899");
    assert_int_equal(plan.limit.node, 2);
    assert_int_equal(plan.tables.items[2].fate, RECOVER_TOO_NEW);
    lose("c");
    assert_plan(RECOVER_FULL, 990);
}

static void interleaved_tables_are_given_up_together(void **state)
{
    (void)state;
    add_table('c', 10, TSTAMP_MAX)->root = 'b';
    hold(0, "a", "", 0, 900);
    lose("c");
    assert_plan(RECOVER_FULL, 900);
    assert_pieces(&plan.pieces, "1:a-b@0-900");
    assert_int_equal(plan.tables.items[1].fate, RECOVER_GIVEN_UP);
}

/* Table a has the partition b, which has c. Table d was detached before the cut, and e after it. */
static void add_partitions(void)
{
    reports[0].tables.items[0].is_partitioned = true;
    reports[0].tables.items[1].is_partitioned = true;
    reports[0].tables.items[1].partition_of = 'a';
    add_table('c', 10, TSTAMP_MAX)->partition_of = 'b';
    add_table('d', 500, TSTAMP_MAX);
    add_table('d', 10, 500)->partition_of = 'a';
    add_table('e', 950, TSTAMP_MAX);
    add_table('e', 10, 950)->partition_of = 'a';
}

static void a_table_is_given_up_with_its_partitions_at_the_cut(void **state)
{
    (void)state;
    add_partitions();
    hold(0, "a", "d", 0, 700);
    hold(0, "d", "", 0, 900);
    lose("a");
    assert_plan(RECOVER_FULL, 900);
    assert_pieces(&plan.pieces, "1:d-e@0-900");
    for (size_t i = 0; i < plan.tables.n; i++)
        assert_int_equal(plan.tables.items[i].fate, i == 3 ? RECOVER_KEPT : RECOVER_GIVEN_UP);
}

static void a_partitioned_table_needs_no_survivor(void **state)
{
    (void)state;
    add_partitions();
    hold(0, "c", "", 0, 900);
    assert_plan(RECOVER_FULL, 900);
    for (size_t i = 0; i < plan.tables.n; i++)
        assert_int_equal(plan.tables.items[i].fate, RECOVER_KEPT);
}

static void a_backup_is_continued_while_the_history_reaches_it(void **state)
{
    (void)state;
    hold(0, "a", "", 400, 900);
    input.backed_up_to = 400;
    assert_plan(RECOVER_INCREMENTAL, 900);
    assert_pieces(&plan.pieces, "");
    assert_int_equal(plan.pieces.n, 1);
    assert_int_equal(plan.pieces.items[0].from, 400);
    assert_int_equal(plan.pieces.items[0].span.end.len, 0);
    input.backed_up_to = 399;
    assert_plan(RECOVER_FULL, 900);
    input.backed_up_to = 950;
    assert_plan(RECOVER_BACKUP, 950);
}

static void needless_and_hopeless_recoveries_are_refused(void **state)
{
    (void)state;
    for (size_t i = 0; i < REPORTS; i++)
        hold(i, i == 0 ? "a" : "", "", 0, 900);
    assert_refused("no majority is lost");
    reports[2].barred = true;
    assert_plan(RECOVER_FULL, 900);
    lose("nothing");
    assert_refused("is not in the survivors' catalog");
    reports[2].node = 2;
    assert_refused("given twice");
    reports[1].cluster_id = "2";
    assert_refused("different clusters");
    input = (struct recover_input){.reports = reports, .n_reports = 1};
    ARRAY_REMOVE(&reports[0].holdings, 0);
    assert_refused("no survivor has a replica of the catalog");
    reports[0].holdings.n = 0;
    assert_refused("they are witnesses");
}

static void a_report_names_no_partitions_before_version_3(void **state)
{
    struct buf file = {0};

    (void)state;
    add_partitions();
    reports[0].cluster_version = 2;
    recover_report_encode(&file, &reports[0]);
    assert_int_equal(recover_report_decode(&reports[1], buf_bytes(&file), NULL), ST_OK);
    assert_int_equal(reports[1].tables.items[1].partition_of, 0);
    buf_fini(&file);
}

static void a_report_file_is_read_back_whole_or_refused(void **state)
{
    struct buf file = {0}, again = {0};
    struct err err;

    (void)state;
    *ARRAY_PUSH(&reports[0].dead) = (struct backup_dead_span){span_of("x", "y"), 850};
    *ARRAY_PUSH(&reports[0].residencies) = (struct recover_residency){span_of("a", ""), "a", "eu"};
    add_partitions();
    reports[0].cluster_version = 3;
    recover_report_encode(&file, &reports[0]);
    assert_int_equal(recover_report_decode(&reports[1], buf_bytes(&file), &err), ST_OK);
    assert_int_equal(reports[1].tables.items[1].partition_of, 'a');
    recover_report_encode(&again, &reports[1]);
    assert_true(bytes_eq(buf_bytes(&file), buf_bytes(&again)));
    for (size_t i = 0; i < file.len; i++) {
        assert_int_equal(recover_report_decode(&reports[2], bytes_of(file.ptr, i), &err),
                         ST_REJECT);
        file.ptr[i] ^= 1;
        assert_int_equal(recover_report_decode(&reports[2], buf_bytes(&file), &err), ST_REJECT);
        file.ptr[i] ^= 1;
    }
    buf_fini(&file);
    buf_fini(&again);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(all_tablets_are_cut_at_the_oldest_safe_time),
        TEST(an_idle_tablet_does_not_hide_the_later_rows_of_a_busy_one),
        TEST(survivors_with_other_boundaries_complement_each_other),
        TEST(an_older_replica_serves_where_the_newer_has_no_history),
        TEST(a_table_without_history_is_given_up_and_saved_whole),
        TEST(missing_keys_need_a_backup_or_consent),
        TEST(dropped_keys_need_no_survivor_unless_the_cut_revives_them),
        TEST(the_tables_are_those_of_the_cut),
        TEST(a_stale_replica_does_not_limit_the_times_before_its_table_existed),
        TEST(interleaved_tables_are_given_up_together),
        TEST(a_table_is_given_up_with_its_partitions_at_the_cut),
        TEST(a_partitioned_table_needs_no_survivor),
        TEST(a_backup_is_continued_while_the_history_reaches_it),
        TEST(needless_and_hopeless_recoveries_are_refused),
        TEST(a_report_names_no_partitions_before_version_3),
        TEST(a_report_file_is_read_back_whole_or_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
