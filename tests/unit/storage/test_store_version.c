/* A store's record of the cluster version, on the real engine: each case reopens its directory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/rpc.h"
#include "storage/cluster/store_version.h"
#include "storage/engine/engine.h"

#define OK(call) assert_int_equal((call), ST_OK)

struct node {
    char dir[256];
    struct engine *engine;
    struct store_version *version;
    uint64_t starts;
    struct err err;
};

static void close_node(struct node *n)
{
    store_version_close(n->version);
    if (n->engine != NULL)
        engine_close(n->engine);
    n->version = NULL;
    n->engine = NULL;
}

static void open_engine(struct node *n)
{
    struct engine_options opts = {.dir = n->dir, .log_file_bytes = 1 << 20};

    close_node(n);
    OK(engine_wt_open(&opts, &n->engine, &n->err));
}

static enum status open_version(struct node *n, uint32_t bootstrap)
{
    open_engine(n);
    return store_version_open(
        &(struct store_version_options){.engine = n->engine, .bootstrap = bootstrap}, &n->version,
        &n->err);
}

static void start(struct node *n, uint32_t bootstrap)
{
    OK(open_version(n, bootstrap));
    n->starts++;
    OK(store_version_start(n->version, n->starts, n->starts == 1, &n->err));
}

static uint32_t format_of(struct node *n)
{
    struct buf row = {0};
    uint32_t format;

    OK(engine_meta_read(n->engine, &format, &row, &n->err));
    buf_fini(&row);
    return format;
}

static struct version_state state_of(struct node *n)
{
    return store_version_state(n->version);
}

static void opening_keeps_the_format(void **state)
{
    struct node *n = *state;

    start(n, VERSION_OLDEST);
    start(n, VERSION_LATEST);
    assert_int_equal(format_of(n), ENGINE_FORMAT_BASE);
    assert_int_equal(state_of(n).bootstrap, 0);
    assert_int_equal(
        version_require(store_version_current(n->version), FEATURE_VERSIONED_STORE, &n->err),
        ST_REJECT);
    assert_string_equal(n->err.sqlstate, "0A000");
    assert_non_null(strstr(n->err.hint, "ALTER CLUSTER SET VERSION 2"));
}

static void oldest_format_is_converted_only_by_a_start(void **state)
{
    struct node *n = *state;

    start(n, VERSION_OLDEST);
    OK(engine_meta_write(n->engine, ENGINE_FORMAT_OLDEST, bytes_of(NULL, 0), &n->err));
    OK(open_version(n, VERSION_LATEST));
    assert_int_equal(format_of(n), ENGINE_FORMAT_OLDEST);
    start(n, VERSION_LATEST);
    assert_int_equal(format_of(n), ENGINE_FORMAT_BASE);
    assert_int_equal(state_of(n).in_force, 1);
}

static void minimum_is_durable_and_opens_no_gate(void **state)
{
    struct node *n = *state;

    start(n, VERSION_OLDEST);
    OK(store_version_raise(n->version, 7, 2, &n->err));
    start(n, VERSION_OLDEST);
    assert_int_equal(format_of(n), ENGINE_FORMAT_VERSIONED);
    assert_false(version_allows(store_version_current(n->version), FEATURE_VERSIONED_STORE));
    OK(store_version_activate(n->version, 2, &n->err));
    OK(store_version_lower(n->version, 7, &n->err));
    start(n, VERSION_OLDEST);
    assert_int_equal(format_of(n), ENGINE_FORMAT_VERSIONED);
    assert_true(version_allows(store_version_current(n->version), FEATURE_VERSIONED_STORE));
}

static void format_4_comes_with_the_gates_of_version_3(void **state)
{
    struct node *n = *state;

    start(n, VERSION_OLDEST);
    OK(store_version_raise(n->version, 7, 3, &n->err));
    assert_int_equal(format_of(n), ENGINE_FORMAT_VERSIONED);
    OK(store_version_activate(n->version, 3, &n->err));
    assert_int_equal(format_of(n), ENGINE_FORMAT_HEADS);
}

static void late_requests_of_an_attempt_are_ignored(void **state)
{
    struct node *n = *state;

    start(n, VERSION_OLDEST);
    OK(store_version_raise(n->version, 7, 2, &n->err));
    OK(store_version_lower(n->version, 7, &n->err));
    start(n, VERSION_OLDEST);
    assert_int_equal(store_version_raise(n->version, 7, 2, &n->err), ST_REJECT);
    assert_int_equal(store_version_raise(n->version, 6, 2, &n->err), ST_REJECT);
    assert_int_equal(format_of(n), ENGINE_FORMAT_BASE);
    OK(store_version_raise(n->version, 8, 2, &n->err));
    OK(store_version_lower(n->version, 7, &n->err));
    assert_int_equal(state_of(n).minimum, 2);
    assert_int_equal(format_of(n), ENGINE_FORMAT_VERSIONED);
}

static void bootstrap_survives_restarts_but_not_an_older_binary(void **state)
{
    struct node *n = *state;

    start(n, VERSION_LATEST);
    start(n, VERSION_LATEST);
    assert_int_equal(state_of(n).bootstrap, VERSION_LATEST);
    assert_int_equal(format_of(n), ENGINE_FORMAT_BASE);
    n->starts++; /* a start that does not know the row */
    start(n, VERSION_LATEST);
    assert_int_equal(state_of(n).bootstrap, 0);
    assert_int_equal(store_version_raise(n->version, 0, 2, &n->err), ST_REJECT);
}

static void peers_end_the_bootstrap_and_spread_the_version(void **state)
{
    struct node *n = *state;

    start(n, VERSION_LATEST);
    store_version_note_peer(n->version, &(struct rpc_versions){.in_force = 1});
    assert_int_equal(store_version_raise(n->version, 0, 2, &n->err), ST_REJECT);
    start(n, VERSION_LATEST);
    assert_int_equal(state_of(n).bootstrap, 0);
    store_version_note_peer(n->version, &(struct rpc_versions){.in_force = 2});
    OK(store_version_catch_up(n->version, &n->err));
    start(n, VERSION_LATEST);
    assert_int_equal(state_of(n).in_force, 2);
    assert_int_equal(format_of(n), ENGINE_FORMAT_VERSIONED);
}

static void store_of_a_later_version_is_refused(void **state)
{
    enum { MINIMUM_AT = 5 };
    struct node *n = *state;
    struct buf row = {0};
    uint32_t format;

    start(n, VERSION_LATEST);
    assert_int_equal(store_version_raise(n->version, 1, VERSION_LATEST + 1, &n->err), ST_REJECT);
    OK(engine_meta_read(n->engine, &format, &row, &n->err));
    buf_set_u32(&row, MINIMUM_AT, 99);
    OK(engine_meta_write(n->engine, ENGINE_FORMAT_VERSIONED, buf_bytes(&row), &n->err));
    buf_fini(&row);
    assert_int_equal(open_version(n, VERSION_LATEST), ST_REJECT);
    assert_non_null(strstr(n->err.msg, "requires cluster version 99"));
    assert_non_null(strstr(n->err.msg, version_release()));
}

static int set_up(void **state)
{
    struct node *n = xcalloc(1, sizeof *n);
    const char *tmp = getenv("TEST_TMP");

    (void)snprintf(n->dir, sizeof n->dir, "%s/mrd-version-XXXXXX", tmp != NULL ? tmp : "/var/tmp");
    *state = n;
    return mkdtemp(n->dir) == NULL;
}

static int remove_one(const char *path, const struct stat *sb, int type, struct FTW *at)
{
    (void)sb;
    (void)type;
    (void)at;
    return remove(path);
}

static int tear_down(void **state)
{
    struct node *n = *state;
    int rc;

    close_node(n);
    rc = nftw(n->dir, remove_one, 4, FTW_DEPTH | FTW_PHYS);
    free(n);
    return rc;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(opening_keeps_the_format),
        TEST(oldest_format_is_converted_only_by_a_start),
        TEST(minimum_is_durable_and_opens_no_gate),
        TEST(format_4_comes_with_the_gates_of_version_3),
        TEST(late_requests_of_an_attempt_are_ignored),
        TEST(bootstrap_survives_restarts_but_not_an_older_binary),
        TEST(peers_end_the_bootstrap_and_spread_the_version),
        TEST(store_of_a_later_version_is_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
