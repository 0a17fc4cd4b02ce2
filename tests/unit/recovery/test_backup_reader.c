/* The reader and merging, against a model of the history. */
#include <malloc.h>
#include <stdio.h>

#include "recovery/format/reader_int.h"
#include "recovery/format/retention.h"
#include "recovery/format/verify.h"
#include "storage/mvcc/mvcc_export.h"
#include "tests/unit/recovery/backup_asserts.h"
#include "tests/unit/recovery/backup_lookup.h"

enum { FIRST_FULL = 100, SEEDS = 4, TIMESTAMPS = 25 };

/* Two full backups, and incremental ones that overlap them and each other. */
static void write_chain(struct model *m)
{
    model_backup(m, 0, FIRST_FULL, true);
    model_backup(m, 0, rng_between(&m->rng, 400, 700), true);
    for (tstamp from = FIRST_FULL, to; from < MODEL_END; from = to) {
        to = from + rng_between(&m->rng, 1, 100);
        to = to < MODEL_END ? to : MODEL_END;
        if (rng_chance(&m->rng, 0.3))
            from -= rng_between(&m->rng, 0, 50);
        do
            model_backup(m, from, to, rng_chance(&m->rng, 0.15));
        while (rng_chance(&m->rng, 0.1));
    }
}

static void assert_scan(struct model *m, struct backup_reader *r, tstamp from, struct key_span span,
                        enum backup_scan_mode mode)
{
    const char *difference = model_compare(m, r, from, span, mode);

    if (difference != NULL)
        fail_msg("%s", difference);
}

static void assert_point_reads(struct model *m, struct backup_reader *r)
{
    struct backup_scan *scan = backup_scan_open(r, (struct key_span){0}, BACKUP_SCAN_LIVE);
    struct backup_record live, got;
    struct err err;
    enum status st = backup_scan_next(scan, &live, &err);

    for (size_t i = 0; i < MODEL_KEYS; i++) {
        struct bytes key = model_key(m, i);
        bool exists = st == ST_OK && bytes_eq(key, live.key);

        assert_int_equal(backup_reader_get(r, key, &m->mem, &got, &err),
                         exists ? ST_OK : ST_NOTFOUND);
        if (exists) {
            assert_true(got.ts == live.ts && bytes_eq(got.value, live.value));
            st = backup_scan_next(scan, &live, &err);
        }
    }
    backup_scan_close(scan);
}

static void assert_random_reads(struct model *m)
{
    for (int i = 0; i < TIMESTAMPS; i++) {
        tstamp t = rng_between(&m->rng, FIRST_FULL, MODEL_END);
        tstamp from = rng_between(&m->rng, FIRST_FULL, t);
        size_t first = rng_below(&m->rng, MODEL_KEYS);
        struct key_span span = {model_key(m, first),
                                model_key(m, first + 1 + rng_below(&m->rng, 150))};
        struct backup_reader *r;
        struct err err;

        assert_ok(backup_reader_open(&m->folder, t, &r, &err));
        if (i % 3 == 1) { /* so small that blocks are evicted and read again */
            reader_cache_free(r->cache);
            r->cache = reader_cache_new(&r->folder, 20000);
            r->scan_buffers = 2000;
        }
        assert_scan(m, r, 0, (struct key_span){0}, BACKUP_SCAN_LIVE);
        assert_scan(m, r, 0, span, BACKUP_SCAN_LIVE);
        if (i == 0)
            assert_point_reads(m, r);
        backup_reader_close(r);
        assert_ok(backup_reader_open_changes(&m->folder, from, t, &r, &err));
        assert_scan(m, r, from, span, BACKUP_SCAN_NEWEST);
        assert_scan(m, r, from, (struct key_span){0}, BACKUP_SCAN_ALL);
        backup_reader_close(r);
    }
}

static void reader_at_random_timestamps_equals_the_model(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct model m;

        model_init(&m, seed, seed % 2 == 0);
        write_chain(&m);
        assert_random_reads(&m);
        model_fini(&m);
    }
}

static bool allow_region(void *arg, const char *region)
{
    (void)arg, (void)region;
    return true;
}

static size_t count_regional_files(struct model *m)
{
    struct destination_ref eu = {.destination = m->folder.destination, .region = "eu"};
    struct destination_object *objects;
    struct err err;
    size_t n;

    assert_ok(destination_list(eu, "c1/data", &m->mem, &objects, &n, &err));
    return n;
}

static void merged_backups_restore_every_timestamp(void **state)
{
    (void)state;
    for (uint64_t seed = 11; seed <= 14; seed++) {
        struct backup_merge_options options = {.may_read = seed % 2 == 0 ? allow_region : NULL};
        struct backup_verification verified;
        struct backup_expire_result expired;
        struct backup_merge_result merged;
        size_t n_regional;
        struct model m;
        struct err err;

        model_init(&m, seed, seed > 12);
        write_chain(&m);
        n_regional = count_regional_files(&m);
        assert_ok(backup_merge(&m.folder, &options, &merged, &err));
        assert_int_equal(count_regional_files(&m) > n_regional, options.may_read != NULL);
        assert_true(merged.n_written > 0 && merged.n_merged >= 2 * merged.n_written);
        assert_ok(backup_expire(&m.folder, TSTAMP_MAX, TSTAMP_MAX, &expired, &err));
        assert_true(expired.n_backups >= merged.n_merged);
        assert_random_reads(&m);
        assert_ok(backup_verify(&m.folder, &(struct backup_verify_options){0}, &verified, &err));
        assert_ok(backup_merge(&m.folder, &options, &merged, &err));
        assert_int_equal(merged.n_written, 0);
        model_fini(&m);
    }
}

static void reader_of_a_deleted_backup_is_told_to_retry(void **state)
{
    struct backup_expire_result expired;
    struct backup_merge_result merged;
    struct backup_record record;
    struct backup_reader *r;
    struct model m;
    struct err err;

    (void)state;
    model_init(&m, 1, false);
    model_backup(&m, 0, 100, false);
    model_backup(&m, 100, 200, false);
    model_backup(&m, 200, 300, false);
    assert_ok(backup_reader_open(&m.folder, BACKUP_NEWEST, &r, &err));
    assert_ok(backup_merge(&m.folder, &(struct backup_merge_options){0}, &merged, &err));
    assert_ok(backup_expire(&m.folder, TSTAMP_MAX, TSTAMP_MAX, &expired, &err));
    assert_int_equal(backup_reader_get(r, model_key(&m, 42), &m.mem, &record, &err), ST_RETRY);
    backup_reader_close(r);
    assert_ok(model_restore(&m, BACKUP_NEWEST, &err));
    model_fini(&m);
}

static void a_scan_stops_at_the_deadline(void **state)
{
    struct backup_record record;
    struct backup_reader *r;
    struct backup_scan *scan;
    struct model m;
    struct err err;

    (void)state;
    model_init(&m, 1, false);
    model_backup(&m, 0, 100, false);
    assert_ok(backup_reader_open(&m.folder, BACKUP_NEWEST, &r, &err));
    backup_reader_set_deadline(r, 1);
    scan = backup_scan_open(r, (struct key_span){0}, BACKUP_SCAN_LIVE);
    assert_int_equal(backup_scan_next(scan, &record, &err), ST_REJECT);
    assert_string_equal(err.sqlstate, SQLSTATE_QUERY_CANCELED);
    backup_scan_close(scan);
    backup_reader_close(r);
    model_fini(&m);
}

static void parts_cover_the_span_and_need_only_their_region(void **state)
{
    struct backup_reader *r;
    struct backup_part *parts;
    struct model m;
    struct err err;
    size_t n;

    (void)state;
    model_init(&m, 3, false);
    write_chain(&m);
    assert_ok(backup_reader_open(&m.folder, BACKUP_NEWEST, &r, &err));
    assert_ok(backup_reader_split(r, (struct key_span){0}, 3000, &m.mem, &parts, &n, &err));
    backup_reader_close(r);
    assert_true(n > 5 && parts[0].span.start.len == 0 && parts[n - 1].span.end.len == 0);
    assert_int_equal(rename(model_path(&m, "eu"), model_path(&m, "away")), 0);
    assert_ok(backup_reader_open(&m.folder, BACKUP_NEWEST, &r, &err));
    for (size_t i = 0; i < n; i++) {
        struct key_span eu = {model_key(&m, 100), model_key(&m, 150)};

        assert_true(i == 0 || bytes_eq(parts[i - 1].span.end, parts[i].span.start));
        assert_string_equal(parts[i].region, key_span_overlaps(eu, parts[i].span) ? "eu" : "");
        if (parts[i].region[0] == '\0')
            assert_scan(&m, r, 0, parts[i].span, BACKUP_SCAN_LIVE);
    }
    backup_reader_close(r);
    model_fini(&m);
}

static void salvaged_versions_are_read_only_on_request(void **state)
{
    struct backup_manifest latest;
    struct backup_reader *r;
    struct model m;
    struct err err;

    (void)state;
    model_init(&m, 4, false);
    model_backup(&m, 0, 100, false);
    assert_refused(backup_reader_open_latest(&m.folder, &r, &err), "42704", "no salvaged");
    latest = model_backup(&m, 100, 300, false);
    assert_int_equal(remove(model_path(&m, "home/c1/manifests/%s", latest.name)), 0);
    latest.kind = BACKUP_LATEST;
    assert_ok(backup_manifest_write(&m.folder, &latest, &m.mem, &err));
    assert_refused(backup_reader_open(&m.folder, 101, &r, &err), "22023", "no backup");
    assert_ok(backup_reader_open_latest(&m.folder, &r, &err));
    assert_int_equal(backup_reader_time(r), 300);
    assert_scan(&m, r, 0, (struct key_span){0}, BACKUP_SCAN_LIVE);
    backup_reader_close(r);
    model_fini(&m);
}

/* Writes `mib` MiB of versions at `to`, spread over all keys. */
static void write_bulk(struct model *m, tstamp from, tstamp to, uint64_t mib)
{
    struct backup_manifest b = {
        .kind = from == 0 ? BACKUP_FULL : BACKUP_INCREMENTAL, .from = from, .to = to, .n_files = 1};
    uint8_t key[9] = {1}, value[1000] = {0};
    struct backup_writer *w;
    struct backup_file file;
    struct err err;

    assert_ok(backup_writer_open(&m->folder, NULL, &w, &err));
    for (uint64_t i = 0; i < mib * 1024; i++) {
        be64_put(key + 1, UINT64_MAX / 1024 / mib * i + (uint64_t)to);
        for (size_t at = 0; at < 80; at += 8)
            be64_put(value + at, rng_next(&m->rng));
        backup_writer_add(w, &(struct backup_record){bytes_of(key, sizeof key), to, false,
                                                     bytes_of(value, sizeof value)});
    }
    backup_writer_cover(w, (struct key_span){0});
    assert_ok(backup_writer_finish(w, &m->mem, &file, &err));
    backup_writer_close(w);
    b.files = &file;
    assert_ok(backup_manifest_write(&m->folder, &b, &m->mem, &err));
}

/* The longest keys and the largest value, which make the index longer than the first request for
 * a file, and make the merged backup need several files. */
static void write_extremes(struct model *m, tstamp to, struct mvcc_digest *io_sum)
{
    enum { KEY_LEN = ENGINE_KEY_MAX - MVCC_SUFFIX, N = 600 };
    struct backup_manifest b = {.kind = BACKUP_INCREMENTAL, .from = to - 1, .to = to, .n_files = 1};
    uint8_t *key = arena_zalloc(&m->mem, KEY_LEN), *value = arena_zalloc(&m->mem, ENGINE_VALUE_MAX);
    struct backup_writer *w;
    struct backup_file file;
    struct err err;

    assert_ok(backup_writer_open(&m->folder, NULL, &w, &err));
    key[0] = 'z';
    for (uint64_t i = 0; i < N; i++) {
        struct backup_record r = {bytes_of(key, KEY_LEN), to, false,
                                  bytes_of(value, i == N / 2 ? ENGINE_VALUE_MAX : 0)};

        be64_put(key + 1, 2 * i + to % 2);
        for (size_t at = 9; at + 8 <= KEY_LEN; at += 8)
            be64_put(key + at, rng_next(&m->rng));
        backup_writer_add(w, &r);
        mvcc_digest_add_row(io_sum, r.key, r.ts, r.value);
    }
    backup_writer_cover(w, (struct key_span){0});
    assert_ok(backup_writer_finish(w, &m->mem, &file, &err));
    backup_writer_close(w);
    b.files = &file;
    b.digests = &(struct backup_digest){.span.start = bytes_str("z"), .digest = *io_sum};
    b.n_digests = io_sum->n_rows > N;
    assert_ok(backup_manifest_write(&m->folder, &b, &m->mem, &err));
}

static void longest_keys_and_values_survive_a_merge(void **state)
{
    struct backup_verification verified;
    struct backup_merge_result merged;
    struct mvcc_digest sum = {0};
    struct model m;
    struct err err;

    (void)state;
    model_init(&m, 6, true);
    write_bulk(&m, 0, 1, 1);
    write_extremes(&m, 2, &sum);
    write_extremes(&m, 3, &sum);
    assert_ok(backup_merge(&m.folder, &(struct backup_merge_options){0}, &merged, &err));
    assert_ok(backup_verify(&m.folder, &(struct backup_verify_options){0}, &verified, &err));
    assert_true(verified.n_backups == 2 && verified.n_files > 2);
    assert_int_equal(verified.n_rows, sum.n_rows);
    model_fini(&m);
}

static size_t heap_in_use(void)
{
    struct mallinfo2 info = mallinfo2();

    return info.uordblks + info.hblkhd;
}

static size_t peak_of_scan(struct model *m, tstamp t, uint64_t mib)
{
    size_t before = heap_in_use(), peak = before;
    struct backup_record record;
    struct backup_reader *r;
    struct backup_scan *scan;
    struct err err;
    uint64_t n = 0;

    assert_ok(backup_reader_open(&m->folder, t, &r, &err));
    scan = backup_scan_open(r, (struct key_span){0}, BACKUP_SCAN_LIVE);
    while (backup_scan_next(scan, &record, &err) == ST_OK)
        if (n++ % 256 == 0 && heap_in_use() > peak)
            peak = heap_in_use();
    assert_int_equal(n, mib * 1024);
    backup_scan_close(scan);
    backup_reader_close(r);
    return peak - before;
}

static void memory_grows_neither_with_the_backup_nor_with_the_chain(void **state)
{
    enum { MIB = 1 << 20, CHAIN = 70 };
    size_t small, large, chained;
    struct model m;

    (void)state;
    model_init(&m, 5, true);
    write_bulk(&m, 0, 1, 30);
    for (tstamp t = 1; t <= CHAIN; t++)
        write_bulk(&m, t, t + 1, 1);
    write_bulk(&m, 0, 1000, 120);
    small = peak_of_scan(&m, 1, 30);
    large = peak_of_scan(&m, 1000, 120);
    chained = peak_of_scan(&m, 1 + CHAIN, 30 + CHAIN);
    print_message("peak in MiB: %zu, %zu and %zu\n", small / MIB, large / MIB, chained / MIB);
#ifndef MRD_SANITIZED /* a sanitizer's allocator does not report to mallinfo2() */
    assert_in_range(large, MIB, small + MIB);
    assert_in_range(chained, MIB, BACKUP_READER_CACHE + BACKUP_SCAN_BUFFERS + 8 * MIB);
#endif
    model_fini(&m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reader_at_random_timestamps_equals_the_model),
        cmocka_unit_test(merged_backups_restore_every_timestamp),
        cmocka_unit_test(reader_of_a_deleted_backup_is_told_to_retry),
        cmocka_unit_test(a_scan_stops_at_the_deadline),
        cmocka_unit_test(parts_cover_the_span_and_need_only_their_region),
        cmocka_unit_test(salvaged_versions_are_read_only_on_request),
        cmocka_unit_test(longest_keys_and_values_survive_a_merge),
        cmocka_unit_test(memory_grows_neither_with_the_backup_nor_with_the_chain),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
