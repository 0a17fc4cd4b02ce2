/* The invariants of docs/internals/backup.md, one scenario each, on three nodes. */
#include <glob.h>

#include "tests/unit/recovery/backup_world.h"
#include "tests/unit/txn/txn_world.h"
#include "txn/admin/replica_export.h"

enum { TABLE = 1, OTHER_TABLE = 2, SEVERAL_HISTORIES_MS = 6000 };

/* Writes rows [first, first + n) with values of `len` bytes, or deletes them if that is 0. */
static tstamp write_rows(uint64_t table, int64_t first, int64_t n, size_t len)
{
    static struct rng rng = {{1, 2, 3, 4}};
    uint8_t *value = arena_alloc(&test_mem, len + 1);
    struct txn *t = begin_rw(world_space(&w, world_leader(&w)));
    struct err err;
    tstamp ts;

    for (int64_t row = first; row < first + n; row++) {
        for (size_t i = 0; i < len && i < 100; i++)
            value[i] = (uint8_t)rng_next(&rng);
        if (len > 100)
            memset(value + 100, 0, len - 100);
        must(len == 0 ? txn_delete(t, key_of(table, row), &err)
                      : txn_put(t, key_of(table, row), bytes_of(value, len), &err),
             &err);
    }
    must(commit(t, &ts, &err), &err);
    return ts;
}

static void split_at(uint64_t table, int64_t row)
{
    struct err err;

    must(txn_split(world_space(&w, 0), key_of(table, row), false, NULL, &err), &err);
}

/* The present rows from the table on. */
static struct mvcc_digest source_from(uint64_t table)
{
    struct txn *t = begin_ro(world_space(&w, world_leader(&w)), 0);
    struct mvcc_digest digest = {0};
    struct err err;

    must(digest_source(t, (struct key_span){.start = key_of(table, -1)}, &digest, &err), &err);
    txn_free(t);
    return digest;
}

static uint64_t start_backup(size_t i)
{
    struct err err;
    uint64_t job;

    must(backup_start(nodes[i].backups, &(struct backup_order){.destination = "main"},
                      &(struct txn_patience){0}, &job, &err),
         &err);
    return job;
}

static struct job read_job(size_t i, uint64_t id)
{
    struct job job;
    struct err err;

    must(job_get(nodes[i].jobs, id, NULL, &test_mem, &job, &err), &err);
    return job;
}

static struct backup_result await_backup(size_t i, uint64_t id)
{
    struct job job;
    struct err err;

    must(job_wait(nodes[i].jobs, id, &(struct job_wait){0}, &err), &err);
    job = read_job(i, id);
    return backup_result_of(&job);
}

static struct backup_result take_backup(void)
{
    return await_backup(0, start_backup(0));
}

static int64_t metric_of(size_t i, const char *name)
{
    bool counter = strstr(name, "_total") != NULL;

    return metric_get((counter ? metrics_counter : metrics_gauge)(w.node[i].metrics, name, ""));
}

static int64_t metric_sum(const char *name)
{
    int64_t sum = 0;

    for (size_t i = 0; i < WORLD_NODES; i++)
        sum += w.node[i].up ? metric_of(i, name) : 0;
    return sum;
}

static size_t count_files(const char *pattern)
{
    glob_t found = {0};
    size_t n = 0;

    if (glob(arena_printf(&test_mem, "%s/%s", backup_dir, pattern), 0, NULL, &found) == 0)
        n = found.gl_pathc;
    globfree(&found);
    return n;
}

static void await_files(size_t n)
{
    for (int i = 0; count_files("home/*/data/*") < n; i++) {
        assert_true(i < 3000);
        pass_ms(20);
    }
}

static bool node_keeps(size_t i, tstamp ts)
{
    struct group *g = store_group_at(w.node[i].store, key_of(TABLE, 0));

    return group_keeps(g, ts, key_of(TABLE, -1), key_of(TABLE + 1, -1));
}

static size_t count_protections(void)
{
    struct txn *t = begin_ro(world_space(&w, 0), 0);
    struct protection *all;
    struct err err;
    size_t n;

    must(protections_list(t, &test_mem, &all, &n, &err), &err);
    txn_free(t);
    return n;
}

static void set_protection(const char *owner, tstamp ts, int64_t for_ms)
{
    const struct protection p = {owner, ts, tt_now(w.tt).latest + for_ms * NS_PER_MS};
    struct txn *t = begin_rw(world_space(&w, 0));
    struct err err;

    must(protection_set(t, &p, &err), &err);
    must(commit(t, NULL, &err), &err);
}

/* Protected timestamps */

static void a_backup_protects_the_tombstones_that_the_next_one_needs(void **state)
{
    struct backup_result full, next;

    (void)state;
    backup_world_open();
    write_rows(TABLE, 0, 100, 8);
    full = take_backup();
    write_rows(TABLE, 0, 50, 0);
    pass_ms(SEVERAL_HISTORIES_MS);
    next = take_backup();
    assert_int_equal(next.kind, BACKUP_INCREMENTAL);
    assert_int_equal(next.from, full.to);
    assert_same_rows(digest_backup(0, next.to), source_from(TABLE));
    assert_int_equal(count_protections(), 1);
}

static void after_the_protection_has_expired_the_next_backup_is_full(void **state)
{
    struct backup_result next;

    (void)state;
    backup_world_open();
    write_rows(TABLE, 0, 100, 8);
    set_protection("next backup to main", take_backup().to, 1000);
    write_rows(TABLE, 0, 50, 0);
    pass_ms(SEVERAL_HISTORIES_MS);
    assert_int_equal(count_protections(), 0);
    next = take_backup();
    assert_int_equal(next.kind, BACKUP_FULL);
    assert_same_rows(digest_backup(0, next.to), source_from(TABLE));
}

static void a_store_collects_only_as_far_as_its_last_read_allows(void **state)
{
    tstamp ts;

    (void)state;
    backup_world_open();
    pass_ms(1000);
    atomic_store(&nodes[1].skips_history, true);
    atomic_store(&nodes[2].skips_history, true);
    crash_node(2); /* it has never read them since its restart */
    restart_node(2);
    pass_ms(4000);
    ts = write_rows(TABLE, 0, 10, 8);
    write_rows(TABLE, 0, 10, 0);
    pass_ms(SEVERAL_HISTORIES_MS);
    assert_false(node_keeps(0, ts));
    assert_true(node_keeps(1, ts) && node_keeps(2, ts));
    atomic_store(&nodes[1].skips_history, false);
    pass_ms(SEVERAL_HISTORIES_MS);
    assert_false(node_keeps(1, ts));
}

static void a_low_disk_overrides_the_protections_of_its_node(void **state)
{
    struct err err;
    tstamp ts;

    (void)state;
    backup_world_open();
    ts = write_rows(TABLE, 0, 10, 8);
    set_protection("test", ts, 100000);
    write_rows(TABLE, 0, 10, 0);
    pass_ms(SEVERAL_HISTORIES_MS);
    write_rows(OTHER_TABLE, 0, 1, 8); /* horizons follow the log */
    assert_true(node_keeps(1, ts) && node_keeps(2, ts));
    must(faults_arm(w.node[2].faults, "engine.low=1+", &err), &err);
    pass_ms(SEVERAL_HISTORIES_MS);
    assert_true(node_keeps(1, ts));
    assert_false(node_keeps(2, ts));
}

/* Exports */

static void count_version(void *arg, const struct mvcc_exported *v)
{
    (void)v;
    ++*(size_t *)arg;
}

struct table_export {
    size_t node;
    tstamp from, to;
    size_t n_versions;
    enum status st;
    struct err err;
};

static void *export_table(void *arg)
{
    struct table_export *e = arg;
    struct arena mem;
    struct replica_export *x;

    arena_init(&mem, 0);
    x = replica_export_open(world_space(&w, e->node),
                            &(struct mvcc_export){.from = e->from,
                                                  .to = e->to,
                                                  .end = row_key(&mem, TABLE + 1, -1),
                                                  .version = count_version,
                                                  .arg = &e->n_versions},
                            row_key(&mem, TABLE, -1), NULL);
    while (e->st == ST_OK && !replica_export_done(x))
        e->st = replica_export_next(x, &e->err);
    replica_export_close(x);
    arena_fini(&mem);
    return NULL;
}

static void an_export_sees_a_large_transaction_that_is_still_staged(void **state)
{
    struct table_export e = {0};

    (void)state;
    backup_world_open();
    split_at(TABLE, -1); /* so that nothing else is written in its tablet after `from` */
    e.node = world_leader(&w);
    e.from = write_rows(OTHER_TABLE, 0, 1, 8);
    set_protection("test", e.from, 100000);
    e.to = write_rows(TABLE, 0, 1200, 10000);
    assert_true(
        tablet_has_intents(group_tablet(store_group_at(w.node[e.node].store, key_of(TABLE, 0)))));
    export_table(&e);
    must(e.st, &e.err);
    assert_int_equal(e.n_versions, 1200);
}

/* Runs `meanwhile` after the export has checked its replica, and before it reads a slice. */
static struct table_export export_after(void (*meanwhile)(void))
{
    struct table_export e = {.node = 1};
    pthread_t thread;
    struct err err;

    backup_world_open();
    split_at(TABLE, -1);
    e.to = write_rows(TABLE, 0, 100, 8);
    must(faults_arm(w.node[e.node].faults, "export.stall=1:10000", &err), &err);
    assert_int_equal(pthread_create(&thread, NULL, export_table, &e), 0);
    while (faults_hits(w.node[e.node].faults, "export.stall") == 0)
        pass_ms(1);
    meanwhile();
    pthread_join(thread, NULL);
    assert_true(e.n_versions < 100); /* so only the check after the slice prevents a loss */
    return e;
}

static void delete_the_upper_half(void)
{
    write_rows(TABLE, 50, 50, 0);
}

static void split_and_delete_the_upper_half(void)
{
    split_at(TABLE, 50);
    delete_the_upper_half();
}

static void an_export_notices_history_that_was_collected_under_it(void **state)
{
    struct table_export e = export_after(delete_the_upper_half);

    (void)state;
    assert_int_equal(e.st, ST_REJECT);
    assert_string_equal(e.err.sqlstate, SQLSTATE_SNAPSHOT_TOO_OLD);
}

static void an_export_notices_a_split_under_it(void **state)
{
    (void)state;
    assert_int_equal(export_after(split_and_delete_the_upper_half).st, ST_RETRY);
}

/* Scope */

static void a_dropped_table_stays_dropped_and_its_last_rows_are_kept(void **state)
{
    struct mvcc_digest before_drop;
    struct txn *t;
    struct err err;
    tstamp last_write;

    (void)state;
    backup_world_open();
    write_rows(TABLE, 0, 100, 8);
    write_rows(OTHER_TABLE, 0, 10, 8);
    take_backup();
    last_write = write_rows(TABLE, 100, 100, 8);
    before_drop = source_from(TABLE);
    t = begin_rw(world_space(&w, 0));
    must(txn_forget_range(t, key_of(TABLE, -1), key_of(TABLE + 1, -1), &err), &err);
    must(commit(t, NULL, &err), &err);
    pass_ms(SEVERAL_HISTORIES_MS);
    assert_same_rows(digest_backup(0, take_backup().to), source_from(OTHER_TABLE));
    assert_same_rows(digest_backup(0, last_write), before_drop);
    pass_ms(SEVERAL_HISTORIES_MS); /* the rows are swept, and the next backup leaves them out */
    assert_int_equal(take_backup().kind, BACKUP_INCREMENTAL);
    must(verify_newest(0, &err), &err);
}

static enum status table_stays_in_eu(void *arg, const struct backup_catalog_query *query,
                                     struct arena *mem, struct backup_catalog *out, struct err *err)
{
    struct policy *policy = arena_zalloc(mem, sizeof *policy);

    (void)arg;
    (void)query;
    *out = (struct backup_catalog){.ranges = arena_alloc(mem, sizeof *out->ranges), .n_ranges = 1};
    out->ranges[0] = (struct wanted_range){row_key(mem, TABLE, -1), row_key(mem, TABLE + 1, -1),
                                           policy, "table t"};
    return policy_parse(bytes_str("voters (eu 2), residency (eu)"), policy, err);
}

static void a_replica_outside_the_residency_is_never_read(void **state)
{
    struct backup_folder folder;
    struct backup_manifest m;
    uint64_t in_eu = 0;
    struct err err;

    (void)state;
    settings.regions[0] = "us";
    settings.regions[1] = settings.regions[2] = "eu";
    settings.catalog.read = table_stays_in_eu;
    backup_world_open();
    write_rows(TABLE, 0, 1000, 8);
    write_rows(OTHER_TABLE, 0, 10, 8);
    for (int64_t row = 200; row < 1000; row += 200)
        split_at(TABLE, row);
    take_backup();
    assert_true(metric_of(0, "meridian_backup_versions_exported_total") < 200);
    folder = own_folder(0);
    must(backup_manifest_load(&folder, list_backups(0).entries[0].name, &test_mem, &m, &err), &err);
    for (size_t i = 0; i < m.n_files; i++)
        in_eu += strcmp(m.files[i].region, "eu") == 0 ? m.files[i].n_records : 0;
    assert_int_equal(in_eu, 1000);
    for (size_t i = 0; i < m.n_digests; i++)
        assert_true(m.digests[i].region[0] == '\0' || m.digests[i].node != w.node[0].id);
    must(verify_newest(0, &err), &err);
}

/* The job */

static void a_crash_repeats_only_the_files_in_flight(void **state)
{
    struct backup_result result;
    int64_t exported;
    uint64_t job;

    (void)state;
    settings.bytes_per_s = 20000;
    backup_world_open();
    write_rows(TABLE, 0, 2000, 50);
    job = start_backup(0);
    await_files(8);
    exported = metric_of(0, "meridian_backup_versions_exported_total");
    crash_node(0);
    result = await_backup(1, job);
    exported += metric_sum("meridian_backup_versions_exported_total");
    assert_in_range(exported, result.totals.n_records, result.totals.n_records + 300);
    assert_same_rows(digest_backup(1, result.to), source_from(TABLE));
}

static void a_cancelled_backup_leaves_no_manifest_and_no_protection(void **state)
{
    struct err err;
    uint64_t job;

    (void)state;
    settings.bytes_per_s = 20000;
    backup_world_open();
    write_rows(TABLE, 0, 4000, 50);
    job = start_backup(0);
    await_files(8);
    pass_ms(1000);
    assert_true(read_job(1, job).n_done > 0);
    assert_non_null(strstr(read_job(1, job).waits_for, "key range"));
    must(job_ask(nodes[1].jobs, job, JOB_CANCEL, NULL, &err), &err);
    assert_int_equal(job_wait(nodes[1].jobs, job, &(struct job_wait){0}, &err), ST_REJECT);
    must(job_wait(nodes[1].jobs, job + 1, &(struct job_wait){0}, &err), &err);
    assert_in_range(count_files("home/*/data/*"), 0, 2); /* those that were in flight */
    assert_int_equal(list_backups(0).n_entries, 0);
    assert_int_equal(count_protections(), 0);
}

static void no_manifest_names_a_file_that_only_its_writer_sees(void **state)
{
    struct err err;

    (void)state;
    settings.separate_directories = true;
    backup_world_open();
    write_rows(TABLE, 0, 10, 8);
    /* The job runs on the leader, and a follower exports. */
    assert_int_equal(
        job_wait(nodes[0].jobs, start_backup(world_leader(&w)), &(struct job_wait){0}, &err),
        ST_REJECT);
    assert_int_equal(count_files("*/*/manifests/*"), 0);
}

static void a_damaged_replica_cannot_vouch_for_its_own_export(void **state)
{
    tstamp ts;
    struct err err;

    (void)state;
    backup_world_open();
    ts = write_rows(TABLE, 0, 10, 8);
    for (size_t i = 0; i < WORLD_NODES; i++) { /* whichever exports, it differs from the others */
        struct engine_txn *x;

        must(engine_begin(store_engine(w.node[i].store), &x, &err), &err);
        must(mvcc_put(x, key_of(TABLE, 100 + (int64_t)i), ts, bytes_str("stray"), &err), &err);
        must(engine_commit(x, ENGINE_NOSYNC, &err), &err);
    }
    take_backup();
    assert_int_equal(verify_newest(0, &err), ST_REJECT);
    assert_string_equal(err.sqlstate, SQLSTATE_DATA_CORRUPTED);
    assert_true(list_backups(0).entries[0].failed != 0);
}

/* Schedules */

/* Changes every hundredth of 10,000 rows, and returns the versions that the schedule then read. */
static int64_t examined_after_changes(void)
{
    int64_t before;

    await_schedule(0);
    await_schedule(0);
    before = metric_sum("meridian_backup_versions_examined_total");
    for (int64_t row = 0; row < 10000; row += 100)
        write_rows(TABLE, row, 1, row % 200 == 0 ? 8 : 0);
    await_schedule(0);
    assert_same_rows(digest_backup(0, BACKUP_NEWEST), source_from(TABLE));
    return metric_sum("meridian_backup_versions_examined_total") - before;
}

static void a_schedule_reads_only_the_keys_that_changed(void **state)
{
    struct err err;

    (void)state;
    backup_world_open();
    write_rows(TABLE, 0, 10000, 8);
    assert_int_equal(metric_sum("meridian_backup_changed_keys_bytes"), 0);
    create_schedule(0, 3600, 3600);
    assert_in_range(examined_after_changes(), 100, 500);
    assert_true(metric_sum("meridian_backup_changed_keys_bytes") > 0);
    must(backup_schedule_drop(nodes[0].backups, "main", &(struct txn_patience){0}, &err), &err);
    assert_int_equal(count_protections(), 0);
    pass_ms(20000);
    assert_int_equal(metric_sum("meridian_backup_changed_keys_bytes"), 0);
}

static void without_room_for_changed_keys_a_schedule_scans(void **state)
{
    (void)state;
    settings.changed_keys_bytes = 1;
    backup_world_open();
    write_rows(TABLE, 0, 10000, 8);
    create_schedule(0, 3600, 3600);
    assert_true(examined_after_changes() >= 10000);
}

static void a_schedule_verifies_its_full_backups_and_expires_old_ones(void **state)
{
    struct backup_listing listing;
    size_t n_verified = 0;
    tstamp first;

    (void)state;
    backup_world_open();
    create_schedule(0, 4, 5);
    await_schedule(0);
    first = list_backups(0).intervals[0].from;
    for (int i = 0; i < 20; i++) {
        write_rows(TABLE, i, 1, 8);
        await_schedule(0);
    }
    listing = list_backups(0);
    for (size_t i = 0; i < listing.n_entries; i++)
        n_verified += listing.entries[i].kind == BACKUP_FULL && listing.entries[i].verified != 0;
    assert_true(n_verified > 0);
    assert_int_equal(listing.n_intervals, 1);
    assert_true(listing.intervals[0].from > first);
    assert_true(listing.intervals[0].to - listing.intervals[0].from >= 5 * (int64_t)NS_PER_S);
    assert_same_rows(digest_backup(0, BACKUP_NEWEST), source_from(TABLE));
}

/* Starts a schedule whose first retention is due after 12 s. */
static void damage_a_scheduled_incremental_backup(void)
{
    struct backup_listing listing;
    struct backup_folder folder;
    struct backup_manifest m;
    struct err err;

    backup_world_open();
    create_schedule(0, 3600, 12);
    for (int i = 0; i < 4; i++)
        await_schedule(0);
    folder = own_folder(0);
    listing = list_backups(0);
    must(backup_manifest_load(&folder, listing.entries[listing.n_entries - 1].name, &test_mem, &m,
                              &err),
         &err);
    for (size_t i = 0; i < m.n_files; i++)
        if (m.files[i].size > 0)
            assert_int_equal(truncate(arena_printf(&test_mem, "%s/home/%s/data/%s", backup_dir,
                                                   folder.cluster_id, m.files[i].name),
                                      10),
                             0);
}

static void damage_that_a_merge_finds_leads_to_a_full_backup(void **state)
{
    struct err err;

    (void)state;
    damage_a_scheduled_incremental_backup();
    pass_ms(15000);
    await_schedule(0);
    assert_int_equal(metric_sum("meridian_backup_verify_failures_total"), 1);
    must(verify_newest(0, &err), &err);
}

static void damage_that_a_merge_finds_is_reported_before_a_full_backup_too(void **state)
{
    const struct backup_order full = {.destination = "main", .full = true};
    uint64_t job;
    struct err err;

    (void)state;
    damage_a_scheduled_incremental_backup();
    must(backup_start(nodes[0].backups, &full, &(struct txn_patience){0}, &job, &err), &err);
    (void)await_backup(0, job);
    pass_ms(15000);
    await_schedule(0);
    assert_int_equal(metric_sum("meridian_backup_verify_failures_total"), 1);
}

static void a_schedule_reports_an_outage_and_leaves_no_gap(void **state)
{
    struct backup_schedule_status *all;
    const char *home, *away;
    struct err err;
    size_t n;

    (void)state;
    backup_world_open();
    home = arena_printf(&test_mem, "%s/home", backup_dir);
    away = arena_printf(&test_mem, "%s/away", backup_dir);
    write_rows(TABLE, 0, 100, 8);
    create_schedule(0, 3600, 3600);
    await_schedule(0);
    assert_int_equal(rename(home, away), 0);
    write_rows(TABLE, 0, 50, 0);
    pass_ms(SEVERAL_HISTORIES_MS);
    must(backup_schedules_list(nodes[1].backups, &(struct txn_patience){0}, &test_mem, &all, &n,
                               &err),
         &err);
    assert_non_null(strstr(all[0].last_error, home));
    assert_true(metric_of(2, "meridian_backup_lag_seconds") >= 5);
    assert_true(metric_sum("meridian_backup_failures_total") > 0);
    assert_int_equal(rename(away, home), 0);
    await_schedule(0);
    assert_int_equal(list_backups(0).n_intervals, 1);
    assert_same_rows(digest_backup(0, BACKUP_NEWEST), source_from(TABLE));
}

static void a_schedule_that_lost_its_history_starts_with_a_full_backup(void **state)
{
    struct backup_schedule_status *all;
    struct err err;
    size_t n;

    (void)state;
    backup_world_open();
    write_rows(TABLE, 0, 100, 8);
    create_schedule(0, 3600, 3600);
    await_schedule(0);
    must(backup_schedules_list(nodes[0].backups, &(struct txn_patience){0}, &test_mem, &all, &n,
                               &err),
         &err);
    must(job_ask(nodes[0].jobs, all[0].job, JOB_PAUSE, NULL, &err), &err);
    pass_ms(2000);
    set_protection("backup schedule to main", all[0].backed_up_to, 1);
    write_rows(TABLE, 0, 50, 0);
    pass_ms(SEVERAL_HISTORIES_MS);
    must(job_ask(nodes[0].jobs, all[0].job, JOB_RESUME, NULL, &err), &err);
    await_schedule(0);
    await_schedule(0);
    assert_int_equal(list_backups(0).n_intervals, 2);
    assert_same_rows(digest_backup(0, BACKUP_NEWEST), source_from(TABLE));
}

#define CASE(name) cmocka_unit_test_teardown(name, backup_world_down)

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        CASE(a_backup_protects_the_tombstones_that_the_next_one_needs),
        CASE(after_the_protection_has_expired_the_next_backup_is_full),
        CASE(a_store_collects_only_as_far_as_its_last_read_allows),
        CASE(a_low_disk_overrides_the_protections_of_its_node),
        CASE(an_export_sees_a_large_transaction_that_is_still_staged),
        CASE(an_export_notices_history_that_was_collected_under_it),
        CASE(an_export_notices_a_split_under_it),
        CASE(a_dropped_table_stays_dropped_and_its_last_rows_are_kept),
        CASE(a_replica_outside_the_residency_is_never_read),
        CASE(a_crash_repeats_only_the_files_in_flight),
        CASE(a_cancelled_backup_leaves_no_manifest_and_no_protection),
        CASE(no_manifest_names_a_file_that_only_its_writer_sees),
        CASE(a_damaged_replica_cannot_vouch_for_its_own_export),
        CASE(a_schedule_reads_only_the_keys_that_changed),
        CASE(without_room_for_changed_keys_a_schedule_scans),
        CASE(a_schedule_verifies_its_full_backups_and_expires_old_ones),
        CASE(damage_that_a_merge_finds_leads_to_a_full_backup),
        CASE(damage_that_a_merge_finds_is_reported_before_a_full_backup_too),
        CASE(a_schedule_reports_an_outage_and_leaves_no_gap),
        CASE(a_schedule_that_lost_its_history_starts_with_a_full_backup),
    };

    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
