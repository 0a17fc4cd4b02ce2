/*
 * Reads binary logs of real servers, and mutations of them. FUZZ_ROUNDS sets how many. It
 * runs in the directory of this file.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/check.h"
#include "tools/import/ddl.h"
#include "tools/import/follow/binlog.h"
#include "tools/import/text.h"

enum { MAGIC_BYTES = 4, LENGTH_OFFSET = 9, HEADER_BYTES = 19, CHECKSUM_BYTES = 4, ROUNDS = 1000 };

struct log_file {
    bool is_mariadb;
    struct buf data;
    struct {
        ARRAY_OF(struct bytes)
    } events;
    struct schema schema; /* from the log's CREATE TABLE */
};

static uint64_t next_random(uint64_t *state)
{
    *state = *state * 6364136223846793005u + 1442695040888963407u;
    return *state >> 33;
}

static void log_file_open(struct log_file *f, const char *path)
{
    FILE *in = fopen(path, "rb");

    assert_non_null(in);
    *f = (struct log_file){.is_mariadb = strstr(path, "mariadb.binlog") != NULL};
    schema_init(&f->schema);
    f->data.len = fread(buf_reserve(&f->data, 1 << 16), 1, 1 << 16, in);
    assert_int_equal(fclose(in), 0);
    for (size_t at = MAGIC_BYTES, len; at < f->data.len; at += len) {
        struct rd header = rd_of(bytes_of(f->data.ptr + at + LENGTH_OFFSET, 4));

        len = rd_u32(&header);
        *ARRAY_PUSH(&f->events) = bytes_of(f->data.ptr + at, len);
    }
}

static void log_file_close(struct log_file *f)
{
    buf_fini(&f->data);
    ARRAY_FINI(&f->events);
    schema_fini(&f->schema);
}

/* Appends "name=value" for each value, on a line of its own. */
static enum status read_event(struct log_file *f, struct binlog *log, struct bytes data,
                              struct buf *out, struct err *err)
{
    struct source_table *t = schema_table(&f->schema, "kinds");
    struct binlog_event e;
    struct row row = {0};
    enum status st;

    TRY(binlog_parse(log, data, &e, err));
    if (t->columns.n == 0 && bytes_starts(e.sql, bytes_str("CREATE TABLE"))) {
        char *sql = arena_strndup(&f->schema.mem, (const char *)e.sql.ptr, e.sql.len);

        if (!f->is_mariadb) /* The lexer would read MariaDB's columns. */
            strstr(sql, "/*M!")[2] = ' ';
        t->sql = bytes_str(sql);
        TRY(ddl_parse_definition(&f->schema, t, err));
    }
    while (e.kind >= BINLOG_INSERT && e.kind <= BINLOG_DELETE &&
           (e.obstacle != NULL || rd_left(&e.rows) > 0)) {
        TRY(binlog_read_row(log, &e, t, &row, err));
        assert_int_equal(row.fields.n, t->columns.n);
        for (size_t i = 0; i < row.fields.n; i++) {
            struct bytes value = row_value(&row, i);

            buf_printf(out, "\n%s=%.*s\n", t->columns.items[i].name, (int)value.len, value.ptr);
        }
    }
out:
    row_fini(&row);
    return st;
}

static void read_whole(struct log_file *f, struct buf *out)
{
    struct binlog log = {0};
    struct err err;

    arena_init(&log.mem, 0);
    for (size_t i = 0; i < f->events.n; i++)
        if (read_event(f, &log, f->events.items[i], out, &err) != ST_OK)
            fail_msg("event %zu: %s", i, err.msg);
    binlog_fini(&log);
}

static void expect_values(const char *path, const char *const *values)
{
    struct buf text = {0}, line = {0};
    struct log_file f;

    log_file_open(&f, path);
    read_whole(&f, &text);
    for (; *values != NULL; values++) {
        buf_reset(&line);
        buf_printf(&line, "\n%s\n", *values);
        if (memmem(text.ptr, text.len, line.ptr, line.len) == NULL)
            fail_msg("%s lacks %s", path, *values);
    }
    buf_fini(&line);
    buf_fini(&text);
    log_file_close(&f);
}

static void values_are_those_that_were_written(void **state)
{
    static const char *const common[] = {"i3=-8388608",
                                         "i8=-9223372036854775808",
                                         "u8=18446744073709551615",
                                         "n2=-0.0001",
                                         "n3=-1.000000001",
                                         "n1=1000000000.000000000000000000000000000000",
                                         "d2=-12345678.1234",
                                         "y=2155",
                                         "t0=-838:59:59",
                                         "t1=-00:00:00.1",
                                         "t3=-12:34:56.789",
                                         "t6=-00:00:01.000001",
                                         "dt5=2024-02-29 12:00:00.00001",
                                         "ts4=1970-01-01 00:00:01.0001",
                                         "zero=0000-00-00",
                                         "s=p,r",
                                         NULL};
    static const char *const mariadb[] = {"uu=123e4567-e89b-12d3-a456-426655440000", "in4=1.2.0.0",
                                          "in6=1::2:3:4:5:6:0", "in6=::1.2.3.4", NULL};

    (void)state;
    expect_values("mariadb.binlog", common);
    expect_values("mariadb.binlog", mariadb);
    expect_values("mysql.binlog", common);
    expect_values("mysql.binlog", (const char *const[]){"j=\"s\"", NULL});
}

static void a_flipped_bit_fails_the_checksum(void **state)
{
    struct binlog log = {.has_checksums = true};
    struct binlog_event e;
    struct log_file f;
    struct bytes last;
    struct err err;

    (void)state;
    arena_init(&log.mem, 0);
    log_file_open(&f, "mysql.binlog");
    last = f.events.items[f.events.n - 1];
    assert_int_equal(binlog_parse(&log, last, &e, &err), ST_OK);
    f.data.ptr[f.data.len - CHECKSUM_BYTES - 1] ^= 1;
    assert_int_equal(binlog_parse(&log, last, &e, &err), ST_REJECT);
    binlog_fini(&log);
    log_file_close(&f);
}

/* Returns a copy of exactly its size and without a checksum, so that a sanitizer sees a read past
 * its end, and the parser does not stop at the checksum. */
static uint8_t *mutate(struct bytes event, size_t *out_len, uint64_t *random)
{
    static const uint8_t extremes[] = {0, 1, 0x7f, 0x80, 0xfb, 0xfc, 0xfe, 0xff};
    bool changes = next_random(random) % 3 == 0;
    size_t len = event.len - CHECKSUM_BYTES;
    uint32_t stored_len;
    uint8_t *copy;

    if (changes && next_random(random) % 8 == 0)
        len = HEADER_BYTES + next_random(random) % (len - HEADER_BYTES + 1);
    copy = memcpy(xmalloc(len), event.ptr, len);
    for (uint64_t n = changes ? 1 + next_random(random) % 3 : 0; n > 0; n--) {
        uint64_t value = next_random(random);

        copy[next_random(random) % len] = value & 256 ? (uint8_t)value : extremes[value % 8];
    }
    stored_len = htole32((uint32_t)len);
    memcpy(copy + LENGTH_OFFSET, &stored_len, sizeof stored_len);
    *out_len = len;
    return copy;
}

static void fuzz(const char *path)
{
    const char *rounds = getenv("FUZZ_ROUNDS");
    size_t n_refused = 0, n_with_rows = 0;
    struct buf text = {0};
    struct log_file f;

    log_file_open(&f, path);
    read_whole(&f, &text);
    for (uint64_t seed = rounds != NULL ? strtoull(rounds, NULL, 10) : ROUNDS; seed > 0; seed--) {
        struct binlog log = {0};
        uint64_t random = seed;
        struct err err;

        arena_init(&log.mem, 0);
        buf_reset(&text);
        for (size_t i = 1, len; i < f.events.n; i++) {
            uint8_t *event = mutate(f.events.items[i], &len, &random);

            n_refused += read_event(&f, &log, bytes_of(event, len), &text, &err) != ST_OK;
            free(event);
        }
        n_with_rows += text.len > 0;
        binlog_fini(&log);
    }
    assert_true(n_refused > 0);
    assert_true(n_with_rows > 0);
    buf_fini(&text);
    log_file_close(&f);
}

static void mutated_events_are_read_or_refused(void **state)
{
    (void)state;
    fuzz("mariadb.binlog");
    fuzz("mysql.binlog");
}

static void gtid_sets_merge_and_compare(void **state)
{
#define UUID "3e11fa47-71ca-11e1-9e33-c80aa9429562"
    struct gtid_set set = {0}, other = {0};
    struct arena mem;
    struct err err;

    (void)state;
    arena_init(&mem, 0);
    assert_int_equal(gtid_set_parse(&set, UUID ":7-9:1-3,\n" UUID ":5", &err), ST_OK);
    assert_string_equal(gtid_set_text(&set, &mem), UUID ":1-3:5:7-9");
    assert_int_equal(gtid_set_parse(&other, UUID ":4", &err), ST_OK);
    assert_false(gtid_set_includes(&set, &other));
    gtid_set_add(&set, other.items[0]);
    assert_true(gtid_set_includes(&set, &other));
    assert_string_equal(gtid_set_text(&set, &mem), UUID ":1-5:7-9");
    assert_int_equal(gtid_set_parse(&set, UUID ":1:tag:1", &err), ST_REJECT);

    assert_int_equal(gtid_set_parse(&set, "2-1-5,0-1-9", &err), ST_OK);
    assert_int_equal(gtid_set_parse(&other, "0-7-10", &err), ST_OK);
    assert_false(gtid_set_includes(&set, &other));
    gtid_set_add(&set, other.items[0]);
    assert_string_equal(gtid_set_text(&set, &mem), "0-7-10,2-1-5");
    ARRAY_FINI(&set);
    ARRAY_FINI(&other);
    arena_fini(&mem);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_are_those_that_were_written),
        cmocka_unit_test(a_flipped_bit_fails_the_checksum),
        cmocka_unit_test(mutated_events_are_read_or_refused),
        cmocka_unit_test(gtid_sets_merge_and_compare),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
