/* Configuration of destinations, listings, retention and the fence. */
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "recovery/destination/s3_credentials.h"
#include "recovery/format/fence.h"
#include "recovery/format/retention.h"
#include "recovery/format/stored_file.h"
#include "recovery/format/verify.h"
#include "tests/unit/recovery/backup_asserts.h"

static void bad_lines_are_refused_without_echoing_secrets(void **state)
{
    static const char *const cases[][2] = {
        {"", "must begin with a name"},
        {"/backups", "must begin with a name"},
        {"main", "must be an absolute path"},
        {"main backups", "must be an absolute path"},
        {"main gs://SECRET", "must be an absolute path"},
        {"main \"/a b", "quote is not closed"},
        {"main /a b", "OPTION=VALUE"},
        {"main /a key = SECRET", "OPTION=VALUE"},
        {"main /a password=SECRET", "unknown option \"password\""},
        {"main /a SECRET==", "unknown option"},
        {"main /a key=", "key= requires a value"},
        {"main /a key=a key=SECRET", "key= is given twice"},
        {"main /a region=EU,US", "region= must be"},
        {"main /a endpoint=SECRET", "applies only to S3"},
        {"main s3://b endpoint=http://h credentials=c addressing=SECRET", "path or virtual-host"},
        {"main s3://b endpoint=http://127.0.0.1:1 credentials=c addressing=virtual-host",
         "host name"},
        {"main s3://b endpoint=http://[::1] credentials=c addressing=virtual-host", "host name"},
        {"main s3://B_ endpoint=http://h credentials=c addressing=virtual-host", "lower-case"},
        {"main s3://b", "requires endpoint=URL and credentials=FILE"},
        {"main s3://id:SECRET@b", "the bucket's name"},
        {"main s3://b/../c", "path in the bucket"},
        {"main s3://b credentials=c endpoint=http://id:SECRET@127.0.0.1", "endpoint= must be"},
        {"main s3://b credentials=c endpoint=file:///SECRET", "endpoint= must be"},
        {"main s3://b credentials=c endpoint=http://127.0.0.1 timeout=30", "timeout= must be"},
        {"main s3://b credentials=c endpoint=http://127.0.0.1 attempts=0", "attempts= must be"},
        {"Taken file:///b", "\"taken\" is given twice"},
    };
    struct destinations *set = destinations_new();
    struct destination *d;
    struct err err;

    (void)state;
    assert_ok(destinations_add(set, " taken\t'/a b/'  region=eu ", &err));
    assert_ok(destinations_add(set, "taken /a region=us", &err));
    assert_refused(destinations_check(set, &err), "22023", "none without a region");
    assert_ok(destinations_add(set, "taken /home key=SECRETSECRETSECRETSECRET", &err));
    assert_refused(destinations_check(set, &err), "F0000", "cannot read the key file:");
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_refused(destinations_add(set, cases[i][0], &err), "22023", cases[i][1]);
        assert_null(strstr(err.msg, "SECRET"));
    }
    assert_refused(destinations_find(set, "main", &d, &err), "42704", "\"main\" is not configured");
    assert_contains(err.hint, "are: taken.");
    assert_ok(destinations_find(set, "taken", &d, &err));
    assert_string_equal(destination_location(d, 0), "file:///home");
    assert_string_equal(destination_location(d, 2), "file:///a b");
    destinations_free(set);
}

static void credentials_are_read_as_aws_tools_write_them(void **state)
{
    static const char *const cases[][2] = {
        {"[default]\r\naws_access_key_id = a:b\r\naws_secret_access_key=c/+=\r\nregion=x", NULL},
        {"export AWS_SECRET_ACCESS_KEY='c/+='\nexport AWS_ACCESS_KEY_ID=\"a:b\" # id\n", NULL},
        {"aws_access_key_id = a", "does not set aws_secret_access_key"},
        {"a:SECRET", "line 1: expected aws_access_key_id"},
        {"[a]\naws_access_key_id=a\n[b]\naws_access_key_id=SECRET", "only one profile"},
        {"aws_secret_access_key = SECRET x", "contains a blank"},
    };
    struct s3_credentials c;
    struct model m;
    struct err err;

    (void)state;
    model_init(&m, 1, false);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const char *path = model_path(&m, "credentials");

        model_write_file(path, bytes_str(cases[i][0]));
        if (cases[i][1] != NULL) {
            assert_refused(s3_credentials_load(path, &c, &err), "F0000", cases[i][1]);
            assert_null(strstr(err.msg, "SECRET"));
            continue;
        }
        assert_ok(s3_credentials_load(path, &c, &err));
        assert_string_equal(c.access_key, "a:b");
        assert_string_equal(c.secret_key, "c/+=");
        s3_credentials_fini(&c);
    }
    model_fini(&m);
}

static void missing_directory_is_an_error_and_is_not_created(void **state)
{
    struct backup_fence fence = {0};
    struct backup_listing l;
    struct model m;
    struct err err;

    (void)state;
    model_init(&m, 1, false);
    assert_int_equal(rmdir(model_path(&m, "home")), 0);
    assert_refused(backup_list(&m.folder, &m.mem, &l, &err), "58030", "does not exist");
    assert_refused(backup_fence_read(&m.folder, &m.mem, &fence, &err), "58030", "does not exist");
    assert_refused(destination_put((struct destination_ref){m.folder.destination, "", NULL}, "a/b",
                                   bytes_str("x"), &err),
                   "58030", "does not exist");
    assert_int_not_equal(access(model_path(&m, "home"), F_OK), 0);
    model_fini(&m);
}

static const char *intervals_of(struct model *m)
{
    const char *text = "";
    struct backup_listing l;
    struct err err;

    assert_ok(backup_list(&m->folder, &m->mem, &l, &err));
    for (size_t i = 0; i < l.n_intervals; i++)
        text = arena_printf(&m->mem, "%s[%d,%d]", text, (int)l.intervals[i].from,
                            (int)l.intervals[i].to);
    return text;
}

static void time_outside_the_backups_gets_the_intervals(void **state)
{
    struct backup_reader *r;
    struct model m;
    struct err err;

    (void)state;
    model_init(&m, 2, false);
    assert_refused(model_restore(&m, BACKUP_NEWEST, &err), "22023", "no restorable backup");
    model_backup(&m, 0, 100, false);
    model_backup(&m, 100, 200, false);
    model_backup(&m, 300, 400, false);
    model_backup(&m, 0, 500, false);
    model_write_file(model_path(&m, "home/c1/manifests/notes.txt"), bytes_str("not ours"));
    assert_string_equal(intervals_of(&m), "[100,200][500,500]");
    for (tstamp t = 99; t <= 501; t += 134) {
        assert_refused(model_restore(&m, t, &err), "22023", "no backup in destination \"main\"");
        assert_contains(err.detail, "00.000000100+00 to 1970-01-01 00:00:00.000000200+00; 1970");
    }
    assert_refused(backup_reader_open_changes(&m.folder, 150, 400, &r, &err), "22023", "0200+00");
    model_backup(&m, 0, 350, false);
    assert_string_equal(intervals_of(&m), "[100,200][350,400][500,500]");
    model_backup(&m, 150, 320, false);
    assert_string_equal(intervals_of(&m), "[100,400][500,500]");
    assert_ok(model_restore(&m, 330, &err));
    model_fini(&m);
}

static void cluster_is_chosen_by_prefix_or_by_being_the_only_one(void **state)
{
    struct destination *d;
    const char *id;
    struct model m;
    struct err err;

    (void)state;
    model_init(&m, 3, false);
    d = m.folder.destination;
    assert_refused(backup_choose_cluster(d, NULL, NULL, NULL, &m.mem, &id, &err), "42704", "no b");
    model_backup(&m, 0, 10, false);
    m.folder.cluster_id = "d2";
    model_backup(&m, 0, 10, false);
    assert_int_equal(mkdir(model_path(&m, "home/lost+found"), 0), 0);
    assert_refused(backup_choose_cluster(d, NULL, NULL, NULL, &m.mem, &id, &err), "22023", "2 cl");
    assert_contains(err.detail, "c1, d2");
    assert_ok(backup_choose_cluster(d, NULL, "c1", NULL, &m.mem, &id, &err));
    assert_string_equal(id, "d2");
    assert_ok(backup_choose_cluster(d, "c", NULL, NULL, &m.mem, &id, &err));
    assert_string_equal(id, "c1");
    model_fini(&m);
}

static void verify_at(struct model *m, tstamp t, tstamp now)
{
    struct backup_verification result;
    struct err err;

    assert_ok(backup_verify(&m->folder, &(struct backup_verify_options){.t = t}, &result, &err));
    assert_ok(backup_record_verification(&m->folder, &result, now, &err));
}

static const char *expire_before(struct model *m, tstamp cutoff)
{
    struct backup_expire_result result;
    struct err err;

    assert_ok(backup_expire(&m->folder, MODEL_END, MODEL_END - cutoff, &result, &err));
    return intervals_of(m);
}

static void retention_keeps_the_newest_verified_full_backup(void **state)
{
    struct backup_verification failure = {0};
    struct backup_manifest last;
    struct model m;
    struct err err;

    (void)state;
    model_init(&m, 4, true);
    for (tstamp t = 100; t < 900; t += 100) {
        if (t % 200 != 0)
            last = model_backup(&m, 0, t, true);
        model_backup(&m, t, t + 100, false);
    }
    assert_string_equal(expire_before(&m, MODEL_END), "[100,900]");
    verify_at(&m, 300, 1);
    assert_string_equal(expire_before(&m, 299), "[100,900]");
    assert_string_equal(expire_before(&m, MODEL_END), "[300,900]");
    verify_at(&m, 700, 2);
    (void)snprintf(failure.damaged, sizeof failure.damaged, "%s", last.name);
    assert_ok(backup_record_verification(&m.folder, &failure, 3, &err));
    assert_string_equal(expire_before(&m, MODEL_END), "[300,900]");
    verify_at(&m, 700, 4);
    assert_string_equal(expire_before(&m, 650), "[500,900]");
    for (tstamp t = 500; t <= 900; t += 50)
        assert_ok(model_restore(&m, t, &err));
    model_fini(&m);
}

static void only_old_files_that_no_manifest_names_are_deleted(void **state)
{
    static const char *const strays[] = {"eu/c1/data/0123456789abcdef0123456789abcdef",
                                         "home/c1/manifests/1-0-full.0a0a0a0a.tmp",
                                         "home/c1/data/readme"};
    tstamp now = time(NULL) * (tstamp)NS_PER_S, hour = 3600 * (tstamp)NS_PER_S;
    struct backup_expire_result result;
    struct backup_manifest b;
    struct bytes original;
    const char *path;
    struct model m;
    struct err err;

    (void)state;
    model_init(&m, 5, false);
    model_backup(&m, 0, 100, false);
    b = model_backup(&m, 100, 200, false);
    path = model_path(&m, "home/c1/manifests/%s", b.name);
    original = model_read_file(&m, path);
    for (int i = 0; i < 3; i++)
        model_write_file(model_path(&m, "%s", strays[i]), bytes_str("x"));
    model_write_file(path, bytes_str("damaged"));
    assert_refused(backup_expire(&m.folder, now + 49 * hour, hour, &result, &err), "XX001", b.name);
    model_write_file(path, original);

    assert_ok(backup_manifest_write(&m.folder, &b, &m.mem, &err)); /* shares the files */
    assert_ok(backup_expire(&m.folder, now, hour, &result, &err));
    assert_int_equal(result.n_backups, 0);
    assert_ok(backup_expire(&m.folder, now + 47 * hour, hour, &result, &err));
    assert_true(result.n_backups == 1 && result.n_files == 0);
    assert_ok(backup_expire(&m.folder, now + 49 * hour, hour, &result, &err));
    for (int i = 0; i < 3; i++)
        assert_int_equal(access(model_path(&m, "%s", strays[i]), F_OK) == 0, i == 2);
    assert_ok(model_restore(&m, 200, &err));
    model_fini(&m);
}

static void first_fence_stays_until_it_is_removed(void **state)
{
    struct backup_fence fence;
    struct model m;
    struct err err;

    (void)state;
    model_init(&m, 6, true);
    assert_int_equal(backup_fence_read(&m.folder, &m.mem, &fence, &err), ST_NOTFOUND);
    assert_ok(
        backup_fence_write(&m.folder, &(struct backup_fence){2, 1, "promote", NULL, false}, &err));
    assert_ok(
        backup_fence_write(&m.folder, &(struct backup_fence){4, 3, "recover", "x", false}, &err));
    assert_ok(backup_fence_read(&m.folder, &m.mem, &fence, &err));
    assert_true(fence.at == 2 && fence.restored_to == 1 && fence.successor[0] == '\0');
    assert_string_equal(fence.reason, "promote");
    model_write_file(model_path(&m, "home/c1/fence"), bytes_str(""));
    assert_ok(backup_fence_read(&m.folder, &m.mem, &fence, &err));
    assert_int_equal(remove(model_path(&m, "home/c1/fence")), 0);
    assert_int_equal(backup_fence_read(&m.folder, &m.mem, &fence, &err), ST_NOTFOUND);
    model_fini(&m);
}

static bool fence_lacks_signature(struct model *m)
{
    struct backup_fence fence;
    struct err err;

    assert_ok(backup_fence_read(&m->folder, &m->mem, &fence, &err));
    return fence.lacks_signature;
}

/* Configures a key file with this text. */
static void use_keys(struct model *m, const char *text)
{
    model_write_file(model_path(m, "ring"), bytes_str(text));
    assert_int_equal(chmod(model_path(m, "ring"), 0600), 0);
    model_configure(m, "ring");
}

#define KEY_A "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\n"
#define KEY_B "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb\n"

static void fence_is_signed_for_its_cluster_and_contents(void **state)
{
    const struct backup_fence real = {.at = 2, .reason = "promote", .successor = "next"};
    const char *path;
    struct bytes text;
    struct model m;
    struct err err;

    (void)state;
    model_init(&m, 7, false);
    path = model_path(&m, "home/c1/fence");
    assert_ok(backup_fence_write(&m.folder, &real, &err));
    assert_false(fence_lacks_signature(&m));
    use_keys(&m, KEY_A "unencrypted\n");
    assert_false(fence_lacks_signature(&m));
    use_keys(&m, KEY_B KEY_A);
    assert_true(fence_lacks_signature(&m));
    assert_ok(backup_fence_write(&m.folder, &real, &err));
    use_keys(&m, KEY_A);
    assert_false(fence_lacks_signature(&m));

    text = model_read_file(&m, path);
    *(char *)memmem(text.ptr, text.len, "next", 4) = 't';
    model_write_file(path, text);
    assert_true(fence_lacks_signature(&m));
    assert_ok(backup_fence_write(&m.folder, &real, &err));
    assert_int_equal(rename(model_path(&m, "home/c1"), model_path(&m, "home/d2")), 0);
    m.folder.cluster_id = "d2";
    assert_true(fence_lacks_signature(&m));
    model_fini(&m);
}

static struct backup_entry entry_of(struct model *m, const char *name)
{
    struct backup_listing l;
    struct err err;

    assert_ok(backup_list(&m->folder, &m->mem, &l, &err));
    return *backup_listing_find(&l, name);
}

static void marks_made_without_the_key_are_ignored(void **state)
{
    struct destination_object *marks;
    struct backup_manifest old, new;
    const char *signature;
    struct model m;
    struct err err;
    size_t n;

    (void)state;
    model_init(&m, 8, false);
    use_keys(&m, KEY_A);
    m.cluster_version = 3;
    old = model_backup(&m, 0, 100, true);
    new = model_backup(&m, 0, 300, true);
    verify_at(&m, 100, 1);
    assert_ok(stored_file_list(&m.folder, NULL, BACKUP_VERIFIED, &m.mem, &marks, &n, &err));
    assert_int_equal(n, 2);
    assert_string_equal(marks[0].name, arena_printf(&m.mem, "%s.1.ok", old.name)); /* for 0.2.0 */
    signature = strrchr(marks[1].name, '.');
    for (int i = 0; i < 2; i++, signature = "") {
        model_write_file(model_path(&m, "home/c1/verified/%s.1.ok%s", new.name, signature),
                         bytes_str(""));
        model_write_file(model_path(&m, "home/c1/verified/%s.1.failed%s", old.name, signature),
                         bytes_str(""));
    }
    use_keys(&m, KEY_B KEY_A);
    assert_int_equal(entry_of(&m, old.name).verified, 1);
    assert_string_equal(expire_before(&m, MODEL_END), "[100,100][300,300]");
    use_keys(&m, KEY_A "unencrypted\n");
    assert_string_equal(expire_before(&m, MODEL_END), "[300,300]");
    assert_ok(stored_file_list(&m.folder, NULL, BACKUP_VERIFIED, &m.mem, &marks, &n, &err));
    assert_int_equal(n, 2);
    model_fini(&m);
}

static void backups_before_version_3_need_no_signed_mark(void **state)
{
    const char *names[4];
    struct model m;

    (void)state;
    model_init(&m, 9, true);
    for (int i = 0; i < 4; i++) {
        m.cluster_version = i < 2 ? 2 : 3;
        names[i] = model_backup(&m, 0, 100 * (tstamp)(i + 1), true).name;
        verify_at(&m, 100 * (tstamp)(i + 1), 1);
        model_write_file(model_path(&m, "home/c1/verified/%s.2.ok", names[i]), bytes_str(""));
    }
    for (int i = 0; i < 4; i++)
        assert_int_equal(entry_of(&m, names[i]).verified, i < 2 ? 2 : 1);
    model_fini(&m);
}

static void times_are_read_as_they_are_printed(void **state)
{
    static const char *const same[] = {"2026-01-31 12:00:00.5", "2026-01-31T12:00:00.500Z",
                                       "2026-01-31 06:30:00.5-05:30", "1769860800500000000"};
    static const char *const bad[] = {
        "",           "yesterday",           "2026-02-30 12:00:00",
        "2026-01-31", "9999-01-31 12:00:00", "2026-01-31 12:00:00 CET"};
    char text[BACKUP_TIME_TEXT];
    struct err err;
    tstamp t;

    (void)state;
    for (size_t i = 0; i < sizeof same / sizeof same[0]; i++) {
        assert_ok(backup_time_parse(same[i], &t, &err));
        assert_string_equal(backup_time_text(t, text), "2026-01-31 12:00:00.500000+00");
    }
    assert_ok(backup_time_parse(backup_time_text(1769860800123456789, text), &t, &err));
    assert_int_equal(t, 1769860800123456789);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        assert_refused(backup_time_parse(bad[i], &t, &err), "22007", "is not a timestamp");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(bad_lines_are_refused_without_echoing_secrets),
        cmocka_unit_test(credentials_are_read_as_aws_tools_write_them),
        cmocka_unit_test(missing_directory_is_an_error_and_is_not_created),
        cmocka_unit_test(time_outside_the_backups_gets_the_intervals),
        cmocka_unit_test(cluster_is_chosen_by_prefix_or_by_being_the_only_one),
        cmocka_unit_test(retention_keeps_the_newest_verified_full_backup),
        cmocka_unit_test(only_old_files_that_no_manifest_names_are_deleted),
        cmocka_unit_test(first_fence_stays_until_it_is_removed),
        cmocka_unit_test(fence_is_signed_for_its_cluster_and_contents),
        cmocka_unit_test(marks_made_without_the_key_are_ignored),
        cmocka_unit_test(backups_before_version_3_need_no_signed_mark),
        cmocka_unit_test(times_are_read_as_they_are_printed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
