/* The table of a client cache, with messages written out. The simulator runs it against leaders. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "cache_table.h"

#define MS(n) ((n) * (int64_t)1000000)

static struct cache_table *table;
static int64_t now;
static int result, n_held;

static void release(void *r)
{
    assert_ptr_equal(r, &result);
    n_held--;
}

static struct cache_key key_of(const char *text)
{
    return (struct cache_key){text, strlen(text)};
}

static void begin(struct cache_fill *f, uint64_t id)
{
    *f = (struct cache_fill){.first_id = id, .end_id = id + 1};
    cache_table_begin(table, f, now);
}

/* Holder 5 of tablet 2 on node 1 grants it for a second. */
static bool finish(struct cache_fill *f, const char *key)
{
    char grants[64];
    bool kept;

    (void)snprintf(grants, sizeof grants, "F %d 9;G 1 2 5 1000000000;K;", (int)f->first_id);
    kept = cache_table_finish(table, f, &(struct cache_answer){grants, key_of(key), &result, 100},
                              now);
    n_held += kept;
    return kept;
}

static bool fill(const char *key, uint64_t id)
{
    struct cache_fill f;

    begin(&f, id);
    return finish(&f, key);
}

static bool hits(const char *key)
{
    bool wants_lease;

    return cache_table_get(table, key_of(key), now, &wants_lease) != NULL;
}

static bool wants_lease(const char *key)
{
    bool wants = false;

    assert_null(cache_table_get(table, key_of(key), now, &wants));
    return wants;
}

/* Returns the next message for node 1, without its counts; "" if none is due. */
static const char *next_message(void)
{
    static char text[CACHE_MESSAGE_MAX];
    uint64_t node;

    while (cache_table_next_message(table, now, &node, text)) {
        *strrchr(text, CACHE_COUNTS) = '\0';
        if (node == 1)
            return text;
    }
    return "";
}

/* The catalog's lease, from node 3, lasts for the whole test. */
static int set_up(void **state)
{
    struct cache_fill f;

    (void)state;
    now = MS(1000);
    table =
        cache_table_new(&(struct cache_table_options){.bytes_max = 1 << 20, .release = release});
    begin(&f, 1);
    cache_table_finish_catalog(table, &f, "F 1 9;G 3 1 1 60000000000;K;", now);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    cache_table_free(table);
    return n_held;
}

static void lease_counts_from_the_request_less_drift(void **state)
{
    struct cache_fill f;

    (void)state;
    begin(&f, 2);
    now += MS(900);
    assert_true(finish(&f, "a"));
    now += MS(98);
    assert_true(hits("a"));
    now += MS(1);
    assert_false(hits("a"));
}

static void renewal_extends_all_but_the_revoked(void **state)
{
    (void)state;
    assert_true(fill("a", 2) && fill("b", 3));
    assert_string_equal(next_message(), "");
    now += MS(400);
    assert_string_equal(next_message(), "R 2 5 1400000000;");
    cache_table_receive(table, "E 1 2 5 1400000000 1000000000 3;", now);
    assert_string_equal(next_message(), "D 2 5 3;");
    now += MS(900);
    assert_true(hits("a"));
    assert_false(hits("b"));
}

static void damaged_messages_extend_nothing(void **state)
{
    static const char *const messages[] = {
        "E 1 2 5 1400000000 1000000000",  "E 1 2 5 1400000000 1000000000 x;",
        "E 1 2 5 9400000000 1000000000;", "E 1 2 5 1400000000 99999999999999999999;",
        "E 1 2 6 1400000000 1000000000;", "E;;V 1;X"};

    (void)state;
    assert_true(fill("a", 2));
    now += MS(1100);
    for (size_t i = 0; i < sizeof messages / sizeof messages[0]; i++)
        cache_table_receive(table, messages[i], now);
    assert_false(hits("a"));
}

static void revocation_overtakes_the_grant(void **state)
{
    struct cache_fill revoked, other;

    (void)state;
    begin(&revoked, 2);
    begin(&other, 3);
    cache_table_receive(table, "V 1 2 5 2;", now);
    assert_string_equal(next_message(), "D 2 5 2;");
    assert_false(finish(&revoked, "a"));
    assert_true(finish(&other, "b"));
    begin(&revoked, 4);
    cache_table_receive(table, "X 1 2 5;", now);
    assert_string_equal(next_message(), "A 2 5;");
    assert_false(finish(&revoked, "a"));
    assert_false(hits("b"));
}

static void hot_key_backs_off_until_it_has_a_hit(void **state)
{
    char revocation[32];

    (void)state;
    for (int id = 2, pause_ms = 1000; id < 5; id++, pause_ms *= 2) {
        assert_true(fill("a", (uint64_t)id));
        (void)snprintf(revocation, sizeof revocation, "V 1 2 5 %d;", id);
        cache_table_receive(table, revocation, now);
        now += MS(pause_ms - 1);
        assert_false(wants_lease("a"));
        now += MS(1);
        assert_true(wants_lease("a"));
    }
    assert_true(fill("a", 9) && hits("a"));
    cache_table_receive(table, "V 1 2 5 9;", now);
    assert_true(wants_lease("a"));
}

static void eviction_spares_entries_with_hits(void **state)
{
    char key[16];

    (void)state;
    cache_table_limit(table, 50000);
    for (int i = 0; i < 2000; i++) {
        (void)snprintf(key, sizeof key, "%d", i);
        assert_true(fill(key, (uint64_t)i + 2) && hits("0"));
        assert_in_range(cache_table_counts(table)->bytes, 1, 50000);
    }
    assert_true(hits("1999") && !hits("1"));
    assert_int_equal(cache_table_counts(table)->entries, n_held);
    assert_int_equal(cache_table_counts(table)->evictions, 2000 - n_held);
    assert_memory_equal(next_message(), "D 2 5 ", 6);
}

static void idle_holder_is_not_renewed(void **state)
{
    char answer[64];
    int n_renewals = 0;

    (void)state;
    assert_true(fill("a", 2));
    for (int i = 0; i < 40; i++) {
        now += MS(500);
        if (*next_message() != CACHE_RENEW)
            continue;
        n_renewals++;
        (void)snprintf(answer, sizeof answer, "E 1 2 5 %lld 1000000000;", (long long)now);
        cache_table_receive(table, answer, now);
    }
    assert_int_equal(n_renewals, 19);
    assert_false(hits("a"));
}

static void closing_returns_every_holder(void **state)
{
    (void)state;
    assert_true(fill("a", 2));
    cache_table_close(table);
    assert_string_equal(next_message(), "C 2 5;");
    assert_string_equal(next_message(), "");
}

int main(void)
{
#define TABLE_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TABLE_TEST(lease_counts_from_the_request_less_drift),
        TABLE_TEST(renewal_extends_all_but_the_revoked),
        TABLE_TEST(damaged_messages_extend_nothing),
        TABLE_TEST(revocation_overtakes_the_grant),
        TABLE_TEST(hot_key_backs_off_until_it_has_a_hit),
        TABLE_TEST(eviction_spares_entries_with_hits),
        TABLE_TEST(idle_holder_is_not_renewed),
        TABLE_TEST(closing_returns_every_holder),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
