/* Damaged, missing and forged files, wrong keys, and a full destination. */
#include <signal.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "recovery/destination/s3_xml.h"
#include "recovery/format/data_block.h"
#include "recovery/format/manifest_int.h"
#include "recovery/format/verify.h"
#include "tests/unit/recovery/backup_asserts.h"

struct victim {
    const char *path, *name, *manifest;
};

struct victims {
    ARRAY_OF(struct victim)
};

static enum status verify(struct model *m, struct backup_verification *out, struct err *err)
{
    return backup_verify(&m->folder, &(struct backup_verify_options){0}, out, err);
}

static void add_victims(struct model *m, struct backup_manifest b, struct victims *all)
{
    *ARRAY_PUSH(all) =
        (struct victim){model_path(m, "home/c1/manifests/%s", b.name), b.name, b.name};
    for (const struct backup_file *f = b.files; f < b.files + b.n_files; f++)
        if (backup_file_is_stored(f))
            *ARRAY_PUSH(all) = (struct victim){
                model_path(m, "%s/c1/data/%s", f->region[0] != '\0' ? "eu" : "home", f->name),
                f->name, b.name};
}

static void damage(struct model *m, const struct victim *v, struct bytes original,
                   const struct victim *other)
{
    uint8_t *copy = memcpy(arena_zalloc(&m->mem, original.len + 1), original.ptr, original.len);
    uint64_t how = rng_below(&m->rng, 20);
    size_t at = rng_below(&m->rng, original.len);

    if (how == 0 && v->name != v->manifest) { /* without its manifest there is no backup */
        assert_int_equal(remove(v->path), 0);
    } else if (how == 1 && other != v) {
        model_write_file(v->path, model_read_file(m, other->path));
    } else if (how <= 5) {
        model_write_file(v->path, bytes_of(copy, how == 2 ? original.len + 1 : how == 3 ? 0 : at));
    } else {
        copy[at] = (uint8_t)(copy[at] ^ 1U << rng_below(&m->rng, 8));
        model_write_file(v->path, bytes_of(copy, original.len));
    }
}

static void thousand_damaged_files_are_refused_and_named(void **state)
{
    (void)state;
    for (int encrypted = 0; encrypted < 2; encrypted++) {
        struct backup_verification result;
        struct victims all = {0};
        struct model m;
        struct err err;

        model_init(&m, 7, encrypted);
        add_victims(&m, model_backup(&m, 0, 500, true), &all);
        add_victims(&m, model_backup(&m, 500, 600, false), &all);
        for (int i = 0; i < 500; i++) {
            const struct victim *v = &all.items[rng_below(&m.rng, all.n)];
            struct bytes original = model_read_file(&m, v->path);
            enum status st;

            damage(&m, v, original, &all.items[rng_below(&m.rng, all.n)]);
            assert_refused(verify(&m, &result, &err), "XX001", v->name);
            assert_string_equal(result.damaged, v->manifest);
            if (v->name != v->manifest)
                assert_contains(err.detail, "This affects table t.");
            /* A restore may not need the damaged bytes, but must never return a wrong row. */
            st = model_restore(&m, BACKUP_NEWEST, &err);
            if (st != ST_OK)
                assert_refused(st, "XX001", v->name);
            model_write_file(v->path, original);
        }
        assert_ok(verify(&m, &result, &err));
        assert_int_equal(result.n_files + result.n_backups, all.n);
        assert_int_equal(result.n_digests, 3);
        ARRAY_FINI(&all);
        model_fini(&m);
    }
}

static void export_that_differs_from_the_digest_fails_verification(void **state)
{
    struct backup_verification result;
    struct backup_manifest b;
    struct backup_listing l;
    struct model m;
    struct err err;

    (void)state;
    model_init(&m, 8, false);
    model_backup(&m, 0, 500, true);
    for (size_t i = 0; i < m.n; i++) /* the full backup holds other values than the history now */
        if (!m.items[i].tombstone && m.items[i].ts <= 500 && i > m.n / 2)
            m.items[i].value = bytes_str("other");
    b = model_backup(&m, 500, 501, true);
    assert_refused(verify(&m, &result, &err), "XX001", "its digest");
    assert_contains(err.detail, "with other contents");
    assert_ok(backup_record_verification(&m.folder, &result, 1, &err));
    assert_ok(backup_list(&m.folder, &m.mem, &l, &err));
    assert_int_equal(backup_listing_find(&l, b.name)->failed, 1);
    model_fini(&m);
}

static void intact_file_in_another_place_is_refused(void **state)
{
    struct backup_manifest b;
    struct model m;
    struct err err;
    char *other;

    (void)state;
    model_init(&m, 8, false);
    b = model_backup(&m, 0, 500, false);
    assert_int_equal(rename(model_path(&m, "home/c1"), model_path(&m, "home/c2")), 0);
    m.folder.cluster_id = "c2";
    assert_refused(model_restore(&m, 500, &err), "XX001", "belongs to cluster c1");
    other = arena_strdup(&m.mem, b.name);
    other[strlen(other) - 1] = 'z';
    assert_int_equal(rename(model_path(&m, "home/c2/manifests/%s", b.name),
                            model_path(&m, "home/c2/manifests/%s", other)),
                     0);
    assert_refused(model_restore(&m, 500, &err), "XX001", "written under another name");
    model_fini(&m);
}

static void incomplete_backup_gets_no_manifest(void **state)
{
    struct backup_manifest b, partial;
    struct backup_listing l;
    struct model m;
    struct err err;

    (void)state;
    model_init(&m, 9, false);
    partial = b = model_backup(&m, 0, 500, false);
    partial.n_files = 1;
    assert_refused(backup_manifest_write(&m.folder, &partial, &m.mem, &err), "55000", "cover");
    assert_int_equal(rename(model_path(&m, "eu/c1"), model_path(&m, "eu/elsewhere")), 0);
    assert_refused(backup_manifest_write(&m.folder, &b, &m.mem, &err), "55000", "does not see it");
    assert_ok(backup_list(&m.folder, &m.mem, &l, &err));
    assert_int_equal(l.n_entries, 1);
    model_fini(&m);
}

static void full_destination_fails_the_write_and_leaves_nothing_behind(void **state)
{
    static const uint8_t data[4096];
    struct backup_verification result;
    struct destination_object *objects;
    struct destination_ref home;
    struct rlimit before;
    size_t n_before, n;
    struct model m;
    struct err err;
    enum status st;

    (void)state;
    model_init(&m, 10, false);
    model_backup(&m, 0, 500, true);
    home = (struct destination_ref){.destination = m.folder.destination};
    assert_ok(destination_list(home, "c1/data", &m.mem, &objects, &n_before, &err));
    (void)signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &(struct rlimit){100, before.rlim_max}), 0);
    st = destination_put(home, "c1/data/new", bytes_of(data, sizeof data), &err);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
    assert_refused(st, "58030", "cannot write \"new\" in backup destination \"main\"");
    assert_ok(destination_list(home, "c1/data", &m.mem, &objects, &n, &err));
    assert_int_equal(n, n_before);
    assert_ok(verify(&m, &result, &err));
    model_fini(&m);
}

static void write_text(struct model *m, const char *name, const char *first, const char *second)
{
    model_write_file(model_path(m, "%s", name),
                     bytes_str(arena_printf(&m->mem, "%s%s", first, second)));
}

static void keys_rotate_and_wrong_ones_are_named(void **state)
{
    const char *next = "\xef\xbb\xbf  00112233445566778899AABBCCDDEEFF"
                       "00112233445566778899aabbccddeeff # new\r\n\r\n";
    struct backup_verification result;
    struct backup_manifest b;
    const char *first;
    struct model m;
    struct err err;

    (void)state;
    model_init(&m, 11, false);
    first = (const char *)model_read_file(&m, model_path(&m, "key")).ptr;
    model_backup(&m, 0, 100, true);
    model_configure(&m, "key");
    assert_refused(verify(&m, &result, &err), "F0000", "is not encrypted");
    assert_string_equal(result.damaged, "");
    write_text(&m, "key", first, "unencrypted\n");
    model_backup(&m, 100, 200, false);
    write_text(&m, "key", next, "unencrypted");
    b = model_backup(&m, 200, 300, false);
    assert_refused(model_restore(&m, 300, &err), "F0000", "not in the key file");
    write_text(&m, "key", next, arena_printf(&m.mem, "%sunencrypted", first));
    assert_ok(model_restore(&m, 300, &err));
    model_configure(&m, NULL);
    assert_refused(backup_manifest_load(&m.folder, b.name, &m.mem, &b, &err), "F0000",
                   "has no key file");

    model_configure(&m, "key");
    assert_int_equal(chmod(model_path(&m, "key"), 0644), 0);
    assert_refused(destinations_check(m.destinations, &err), "F0000", "other users (mode 0644)");
    model_configure(&m, "short");
    assert_refused(destinations_check(m.destinations, &err), "F0000", "No such file");
    write_text(&m, "short", "# nothing\n", "");
    assert_refused(destinations_check(m.destinations, &err), "F0000", "holds no key");
    write_text(&m, "short", "# a typo\n", "00112233445566778899");
    assert_refused(destinations_check(m.destinations, &err), "F0000", "line 2: a key must be 64");
    assert_null(strstr(err.msg, "00112233"));
    model_fini(&m);
}

static void mutate(struct rng *rng, struct buf *b)
{
    for (uint64_t n = rng_below(rng, 4); n > 0 && b->len > 1; n--) {
        size_t at = rng_below(rng, b->len);
        uint64_t how = rng_below(rng, 8);

        if (how == 0)
            b->len = at + 1;
        else if (how == 1)
            memmove(b->ptr + at, b->ptr + at + 1, --b->len - at);
        else
            b->ptr[at] = how == 2 ? 0xff : how == 3 ? '9' : (uint8_t)rng_next(rng);
    }
}

/* Writes a file whose checksums are right, around blocks and an index that are not. */
static uint64_t write_forged_file(struct model *m, const char *name)
{
    struct container_writer w = {0};
    struct buf block = {0};
    uint64_t size;

    container_begin(&w, &(struct keyring){0});
    for (size_t first = 0; first < 30; first += 10) {
        buf_reset(&block);
        for (size_t i = first; i < first + 10; i++)
            data_block_put(&block, &m->items[i]);
        if (rng_chance(&m->rng, 0.3))
            mutate(&m->rng, &block);
        container_add(&w, buf_bytes(&block), m->items[first].key, m->items[first + 9].key);
    }
    if (rng_chance(&m->rng, 0.3))
        mutate(&m->rng, &w.index);
    size = container_end(&w, name).len;
    model_write_file(model_path(m, "home/c1/data/%s", name), buf_bytes(&w.file));
    container_writer_fini(&w);
    buf_fini(&block);
    return size;
}

static void forged_files_with_valid_checksums_never_crash_the_reader(void **state)
{
    struct key_span all_keys = {0};
    struct backup_file file = {.name = "forged", .spans = &all_keys, .n_spans = 1};
    int n_refused = 0;
    struct model m;
    struct err err;

    (void)state;
    model_init(&m, 12, false);
    model_backup(&m, 0, 500, false);
    for (int i = 0; i < 1500; i++) {
        struct backup_manifest b = {.to = MODEL_END, .files = &file, .n_files = 1};
        struct backup_record record;
        struct backup_reader *r;
        struct backup_scan *scan;
        enum status st;

        file.size = write_forged_file(&m, file.name);
        assert_ok(backup_manifest_write(&m.folder, &b, &m.mem, &err));
        assert_ok(backup_reader_open(&m.folder, MODEL_END, &r, &err));
        scan = backup_scan_open(r, (struct key_span){0}, BACKUP_SCAN_ALL);
        do
            st = backup_scan_next(scan, &record, &err);
        while (st == ST_OK);
        if (st != ST_NOTFOUND)
            assert_refused(st, "XX001", "forged");
        n_refused += st != ST_NOTFOUND;
        backup_scan_close(scan);
        backup_reader_close(r);
        assert_int_equal(remove(model_path(&m, "home/c1/manifests/%s", b.name)), 0);
    }
    assert_in_range(n_refused, 300, 1200);
    model_fini(&m);
}

static const char listing_page[] =
    "<ListBucketResult xmlns=\"x\"><Prefix>p/</Prefix><IsTruncated>true</IsTruncated>"
    "<NextContinuationToken>a&amp;b=</NextContinuationToken><Contents><Key>p/file</Key>"
    "<LastModified>1970-01-02T00:00:00.000Z</LastModified><Size>12</Size></Contents>"
    "<CommonPrefixes><Prefix>p/folder/</Prefix></CommonPrefixes></ListBucketResult>";

static void mutated_documents_never_crash_their_parsers(void **state)
{
    struct buf json = {0}, encoded = {0}, input = {0}, token = {0};
    struct destination_found found = {0};
    struct backup_manifest b, parsed;
    int n_parsed[3] = {0};
    struct stored_file f;
    struct model m;

    (void)state;
    model_init(&m, 13, false);
    found.mem = &m.mem;
    b = model_backup(&m, 0, 20, true);
    f = stored_file_of(&m.folder, NULL, BACKUP_MANIFESTS, b.name);
    manifest_to_json(&b, &json);
    backup_file_encode(&encoded, b.files);
    assert_true(s3_xml_read_page(bytes_str(listing_page), bytes_str("p/"), &found, &token));
    assert_true(found.n == 2 && found.items[0].size == 12 && found.items[1].is_folder);
    assert_int_equal(found.items[0].modified, 86400000000000);
    assert_true(bytes_eq(buf_bytes(&token), bytes_str("a&b=")));
    for (int i = 0; i < 3000; i++) {
        struct backup_file file;
        struct rd in;

        buf_assign(&input, buf_bytes(&json));
        mutate(&m.rng, &input);
        n_parsed[0] += manifest_from_json(&f, buf_bytes(&input), &m.mem, &parsed, NULL) == ST_OK &&
                       manifest_covers_all_keys(&parsed);
        buf_assign(&input, buf_bytes(&encoded));
        mutate(&m.rng, &input);
        in = rd_of(buf_bytes(&input));
        n_parsed[1] += backup_file_decode(&in, &m.mem, &file);
        buf_assign(&input, bytes_str(listing_page));
        mutate(&m.rng, &input);
        n_parsed[2] += s3_xml_read_page(buf_bytes(&input), bytes_str("p/"), &found, &token);
    }
    for (int i = 0; i < 3; i++)
        assert_in_range(n_parsed[i], 500, 2800);
    ARRAY_FINI(&found);
    buf_fini(&json);
    buf_fini(&encoded);
    buf_fini(&input);
    buf_fini(&token);
    model_fini(&m);
}

static void unknown_fields_are_ignored_unless_required(void **state)
{
    struct backup_manifest b;
    struct buf json = {0};
    struct stored_file f;
    struct model m;
    struct err err;

    (void)state;
    model_init(&m, 14, false);
    b = model_backup(&m, 0, 20, false);
    f = stored_file_of(&m.folder, NULL, BACKUP_MANIFESTS, b.name);
    manifest_to_json(&b, &json);
    json.len--;
    buf_printf(&json, ", \"future\": [{}]}");
    assert_ok(manifest_from_json(&f, buf_bytes(&json), &m.mem, &b, &err));
    assert_refused(manifest_from_json(&f, bytes_str("{\"requires\": [\"x\"]}"), &m.mem, &b, &err),
                   "0A000", "requires x");
    buf_fini(&json);
    model_fini(&m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(thousand_damaged_files_are_refused_and_named),
        cmocka_unit_test(export_that_differs_from_the_digest_fails_verification),
        cmocka_unit_test(intact_file_in_another_place_is_refused),
        cmocka_unit_test(incomplete_backup_gets_no_manifest),
        cmocka_unit_test(full_destination_fails_the_write_and_leaves_nothing_behind),
        cmocka_unit_test(keys_rotate_and_wrong_ones_are_named),
        cmocka_unit_test(forged_files_with_valid_checksums_never_crash_the_reader),
        cmocka_unit_test(mutated_documents_never_crash_their_parsers),
        cmocka_unit_test(unknown_fields_are_ignored_unless_required),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
