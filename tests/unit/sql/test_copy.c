/* COPY: forms of rows, good and bad; and a session that reads and writes them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/check.h"
#include "base/rng.h"
#include "sql/copy/copy.h"
#include "sql/types/utf8.h"
#include "tests/unit/sql/sqltest.h"

/* Data that come in pieces. */
struct pieces {
    struct bytes data;
    size_t at;
    struct rng *rng; /* NULL: all at once */
};

static enum status next_piece(void *arg, struct bytes *out, struct err *err)
{
    struct pieces *p = arg;
    size_t left = p->data.len - p->at, n = left;

    (void)err;
    if (left == 0)
        return ST_NOTFOUND;
    if (p->rng != NULL)
        n = rng_next(p->rng) % 4; /* an empty one is no end */
    n = n < left ? n : left;
    *out = bytes_of(p->data.ptr + p->at, n);
    p->at += n;
    return ST_OK;
}

static struct copy_format format_of(enum copy_form form)
{
    return (struct copy_format){.form = form,
                                .delimiter = form == COPY_CSV ? ',' : '\t',
                                .quote = '"',
                                .escape = '"',
                                .null = bytes_str(form == COPY_CSV ? "" : "\\N")};
}

static void show_row(const struct copy_reader *r, size_t n, struct buf *out)
{
    char line[32];

    (void)snprintf(line, sizeof line, "%d:", (int)r->line);
    buf_put(out, line, strlen(line));
    for (size_t i = 0; i < r->n_fields && i <= n; i++) {
        if (i > 0)
            buf_put_u8(out, '|');
        if (r->fields[i].null)
            buf_put_u8(out, '~');
        else
            buf_put(out, r->fields[i].value.ptr, r->fields[i].value.len);
    }
    buf_put_u8(out, ';');
}

/* "1:a|b;2:c|~;", and the error if there is one. */
static void show(const struct copy_format *f, struct bytes data, size_t n, struct rng *rng,
                 struct buf *out)
{
    static const char *const names[] = {"a", "b", "c", "d"};
    struct pieces p = {data, 0, rng};
    struct copy_source source = {next_piece, &p};
    struct copy_reader r;
    struct err err;
    enum status st;

    buf_reset(out);
    copy_reader_init(&r, f, &source);
    while ((st = copy_read(&r, names, n, &err)) == ST_OK)
        show_row(&r, n, out);
    if (st != ST_NOTFOUND) {
        buf_put(out, err.sqlstate, 5);
        buf_put_u8(out, ' ');
        buf_put(out, err.msg, strlen(err.msg));
    } else {
        assert_int_equal(p.at, data.len); /* all of it has been taken */
    }
    copy_reader_fini(&r);
}

struct form_case {
    const char *data, *want;
};

static void expect_forms(const struct copy_format *f, const struct form_case *cases, size_t n)
{
    struct buf got = {0};

    for (size_t i = 0; i < n; i++) {
        show(f, bytes_str(cases[i].data), 2, NULL, &got);
        buf_put_u8(&got, 0);
        assert_string_equal((const char *)got.ptr, cases[i].want);
    }
    buf_fini(&got);
}

#define COUNT(a) (sizeof(a) / sizeof *(a))

static void text_is_read_as_written(void **state)
{
    static const struct form_case cases[] = {
        {"", ""},
        {"a\tb\nc\t\\N\n", "1:a|b;2:c|~;"},
        {"a\tb", "1:a|b;"},
        {"\n", "1:;"},
        {"\\tx\\\\\\q\t\\101\\x42\\x\\7z\n", "1:\tx\\q|ABx\az;"},
        {"a\\\tb\tc\\\nd\n", "1:a\tb|c\nd;"},
        {"a\\N\t\\\\N\n", "1:aN|\\N;"},
        {"a\\", "1:a;"},
        {"a\tb\tc\n", "1:a|b|c;"},
        {"a\r\nb\r\n", "1:a;2:b;"},
        {"a\rb\r", "1:a;2:b;"},
        {"a\n\\.\nrest", "1:a;"},
        {"a\\.\nrest", "1:a;"},
        {"a\r\n\\.\r\nrest", "1:a;"},
        {"a\nb\r\n", "1:a;22P04 literal carriage return found in data"},
        {"a\r\nb\n", "1:a;22P04 literal newline found in data"},
        {"a\n\\.b\n", "1:a;22P04 end-of-copy marker corrupt"},
        {"a\n\\.", "1:a;22P04 end-of-copy marker corrupt"},
        {"a\n\\.\r\n", "1:a;22P04 end-of-copy marker does not match previous newline style"},
        {"a\xff\n", "22021 invalid byte sequence for encoding \"UTF8\": 0xff"},
        {"\\377\n", "22021 invalid byte sequence for encoding \"UTF8\": 0xff"},
        {"a\\0\n", "22021 invalid byte sequence for encoding \"UTF8\": 0x00"},
    };
    struct copy_format f = format_of(COPY_TEXT);

    (void)state;
    expect_forms(&f, cases, COUNT(cases));
}

static void csv_is_read_as_written(void **state)
{
    static const struct form_case cases[] = {
        {"a,b\n", "1:a|b;"},
        {",\"\"\n", "1:~|;"},
        {"\"a,\"\"b\"\"\",x\"y\"z\n", "1:a,\"b\"|xyz;"},
        {"\"a\nb\",c\nd\n", "1:a\nb|c;2:d;"},
        {"a\n\"b\nc\"\nd\n", "1:a;3:b\nc;4:d;"},
        {"\\.\nrest", ""},
        {"x\n\\.\nrest", "1:x;"},
        {"\\.x\n", "1:\\.x;"},
        {"x\\.\n", "1:x\\.;"},
        {"\\.", "1:\\.;"},
        {"\"a\n", "22P04 unterminated CSV quoted field"},
        {"a\nb\r\n", "1:a;22P04 unquoted carriage return found in data"},
    };
    struct copy_format f = format_of(COPY_CSV);

    (void)state;
    expect_forms(&f, cases, COUNT(cases));
}

static void csv_escape_may_differ_from_quote(void **state)
{
    static const struct form_case cases[] = {
        {"'a\\'b\\\\',c\\d\n", "1:a'b\\|c\\d;"},
        {"'a\\\\','b\n'\n", "1:a\\|b\n;"},
        {"'a\\\n", "22P04 unterminated CSV quoted field"},
    };
    struct copy_format f = format_of(COPY_CSV);

    (void)state;
    f.quote = '\'';
    f.escape = '\\';
    expect_forms(&f, cases, COUNT(cases));
}

static void header_names_the_columns(void **state)
{
    static const struct form_case cases[] = {
        {"a,b\n1,2\n", "2:1|2;"},
        {"a,x\n", "22P04 column name mismatch in header line field 2: got \"x\", expected \"b\""},
        {"a,\n",
         "22P04 column name mismatch in header line field 2: got null value (\"\"), expected "
         "\"b\""},
        {"a\n", "22P04 wrong number of fields in header line: got 1, expected 2"},
        {"a,b,c,d\n", "22P04 wrong number of fields in header line: got 4, expected 2"},
        {"", "22P04 wrong number of fields in header line: got 1, expected 2"},
    };
    struct copy_format f = format_of(COPY_CSV);

    (void)state;
    f.header = COPY_HEADER_MATCH;
    expect_forms(&f, cases, COUNT(cases));
}

#define SIGNATURE "PGCOPY\n\377\r\n\0"
#define HEADER    SIGNATURE "\0\0\0\0\0\0\0\0"

static void binary_is_measured_before_it_is_read(void **state)
{
    static const struct {
        const char *data;
        size_t len;
        const char *want;
    } cases[] = {
#define CASE(data, want) {data, sizeof(data) - 1, want}
        CASE(HEADER "\0\2\0\0\0\1x\377\377\377\377\377\377", "1:x|~;"),
        CASE(HEADER "\0\2\0\0\0\1x\0\0\0\0", "1:x|;"),
        CASE(HEADER "\377", ""),
        CASE(HEADER "\377\377more", "22P04 received copy data after EOF marker"),
        CASE(HEADER "\0\3", "22P04 row field count is 3, expected 2"),
        CASE(HEADER "\0\2\0\0\0\5x", "22P04 unexpected EOF in COPY data"),
        CASE(HEADER "\0\2\377\377\377\376", "22P04 invalid field size"),
        CASE(HEADER "\0\2\177\377\377\377", "54000 row longer than 167772160 bytes in COPY data"),
        CASE("PGCOPY", "22P04 COPY file signature not recognized"),
        CASE("PGCOPY\n\377\r\nx", "22P04 COPY file signature not recognized"),
        CASE(SIGNATURE "\0\0", "22P04 invalid COPY file header (missing flags)"),
        CASE(SIGNATURE "\0\1\0\0", "22P04 invalid COPY file header (WITH OIDS)"),
        CASE(SIGNATURE "\0\2\0\0", "22P04 unrecognized critical flags in COPY file header"),
        CASE(SIGNATURE "\0\0\0\0\0\0\0\3x", "22P04 invalid COPY file header (wrong length)"),
        CASE(SIGNATURE "\0\0\0\0\0\0\0\1x\377\377", ""),
#undef CASE
    };
    struct copy_format f = format_of(COPY_BINARY);
    struct buf got = {0};

    (void)state;
    for (size_t i = 0; i < COUNT(cases); i++) {
        show(&f, bytes_of(cases[i].data, cases[i].len), 2, NULL, &got);
        buf_put_u8(&got, 0);
        assert_string_equal((const char *)got.ptr, cases[i].want);
    }
    buf_fini(&got);
}

/* Bytes that mean something to one of the forms, mostly. */
static void put_noise(struct rng *rng, struct buf *out)
{
    static const char *const words[] = {"\\", "\"",    "\n",       "\r",  "\r\n", "\t",
                                        ",",  "\\.",   "\\N",      "a",   "'",    "\\x",
                                        "7",  "\\.\n", "\303\244", "\n\n"};
    uint64_t n = rng_next(rng) % 12;

    for (uint64_t i = 0; i < n; i++) {
        const char *word = words[rng_next(rng) % COUNT(words)];

        if (rng_next(rng) % 32 == 0)
            buf_put_u8(out, (uint8_t)rng_next(rng));
        else
            buf_put(out, word, strlen(word));
    }
}

static struct copy_format any_format(struct rng *rng)
{
    struct copy_format f = format_of((enum copy_form)(rng_next(rng) % 3));

    if (f.form == COPY_CSV && rng_next(rng) % 2 == 0)
        f.escape = '\\';
    if (f.form == COPY_CSV && rng_next(rng) % 4 == 0)
        f.quote = '\'';
    if (f.form != COPY_BINARY)
        f.header = (enum copy_header)(rng_next(rng) % 3);
    return f;
}

static void noise_reads_the_same_in_any_pieces(void **state)
{
    const char *text = getenv("COPY_NOISE"); /* how many; a minute's worth by hand */
    long n = text != NULL ? strtol(text, NULL, 10) : 20000;
    struct buf data = {0}, whole = {0}, pieces = {0};
    struct rng rng;

    (void)state;
    rng_seed(&rng, 7);
    for (long i = 0; i < n; i++) {
        struct copy_format f = any_format(&rng);
        uint8_t *exact;

        buf_reset(&data);
        if (f.form == COPY_BINARY)
            buf_put(&data, HEADER "\0\1\0\0\0\1x\0\1\0\0\0", 31);
        put_noise(&rng, &data);
        exact = xmalloc(data.len + 1); /* so that a sanitizer sees a byte too far */
        if (data.len > 0)
            memcpy(exact, data.ptr, data.len);
        show(&f, bytes_of(exact, data.len), 1 + (size_t)i % 3, NULL, &whole);
        show(&f, bytes_of(exact, data.len), 1 + (size_t)i % 3, &rng, &pieces);
        assert_int_equal(whole.len, pieces.len);
        assert_true(bytes_eq(buf_bytes(&whole), buf_bytes(&pieces)));
        free(exact);
    }
    buf_fini(&data);
    buf_fini(&whole);
    buf_fini(&pieces);
}

static void what_is_written_reads_the_same(void **state)
{
    struct buf data = {0}, values = {0};
    struct rng rng;

    (void)state;
    rng_seed(&rng, 8);
    for (int i = 0; i < 20000; i++) {
        struct copy_format f = any_format(&rng);
        struct copy_field fields[2];
        struct pieces p = {.rng = &rng};
        struct copy_source source = {next_piece, &p};
        struct copy_reader r;
        size_t cut, n = 1 + rng_next(&rng) % 2;

        f.header = COPY_HEADER_NONE;
        buf_reset(&values);
        do {
            buf_reset(&values);
            put_noise(&rng, &values);
        } while (utf8_check(buf_bytes(&values), NULL) != ST_OK);
        cut = n == 1 ? values.len : utf8_clip(buf_bytes(&values), values.len / 2);
        fields[0] = (struct copy_field){.value = bytes_of(values.ptr, cut)};
        fields[1] = (struct copy_field){.value = bytes_of(values.ptr + cut, values.len - cut),
                                        .null = rng_next(&rng) % 4 == 0};
        buf_reset(&data);
        copy_write_begin(&data, &f);
        copy_write(&data, &f, fields, n);
        copy_write_end(&data, &f);
        p.data = buf_bytes(&data);
        copy_reader_init(&r, &f, &source);
        assert_int_equal(copy_read(&r, NULL, n, NULL), ST_OK);
        assert_int_equal(r.n_fields, n);
        for (size_t k = 0; k < n; k++) {
            assert_int_equal(r.fields[k].null, fields[k].null);
            assert_true(fields[k].null || bytes_eq(r.fields[k].value, fields[k].value));
        }
        assert_int_equal(copy_read(&r, NULL, n, NULL), ST_NOTFOUND);
        copy_reader_fini(&r);
    }
    buf_fini(&data);
    buf_fini(&values);
}

static void reader_goes_back_to_its_mark(void **state)
{
    struct copy_format f = format_of(COPY_TEXT);
    struct buf data = {0}, first = {0}, again = {0};
    struct pieces p;
    struct copy_source source = {next_piece, &p};
    struct copy_reader r;
    char line[16];

    (void)state;
    f.header = COPY_HEADER_SKIP;
    for (int i = 0; i < 50000; i++) {
        (void)snprintf(line, sizeof line, "%d\n", i);
        buf_put(&data, line, strlen(line));
    }
    p = (struct pieces){.data = buf_bytes(&data)};
    copy_reader_init(&r, &f, &source);
    copy_reader_mark(&r);
    for (int i = 0; i < 30000; i++) {
        assert_int_equal(copy_read(&r, NULL, 1, NULL), ST_OK);
        if (i == 9999)
            copy_reader_mark(&r);
        if (i > 9999)
            show_row(&r, 1, &first);
    }
    assert_true(copy_reader_back(&r));
    for (int i = 10000; i < 30000; i++) {
        assert_int_equal(copy_read(&r, NULL, 1, NULL), ST_OK);
        show_row(&r, 1, &again);
    }
    assert_true(bytes_eq(buf_bytes(&first), buf_bytes(&again)));
    copy_reader_fini(&r);
    buf_fini(&data);
    buf_fini(&first);
    buf_fini(&again);
}

/* A session */

static struct pieces sent; /* by the client */
static struct session *other;
static const char *meanwhile; /* what the other session runs once the first data have come */

static void on_in(void *arg, bool binary, size_t n_columns)
{
    (void)arg;
    (void)binary;
    (void)n_columns;
}

static enum status on_read(void *arg, struct bytes *out, struct err *err)
{
    struct sql_sink sink = {.arg = arg};

    if (sent.at > 0 && meanwhile != NULL) {
        assert_int_equal(session_run(other, meanwhile, &sink, err), ST_OK);
        meanwhile = NULL;
    }
    return next_piece(&sent, out, err);
}

static const struct sql_copy copy = {.in = on_in, .read = on_read};

/* What it answers, with the hint and the context of an error. */
static void expect_copy(struct sqltest *t, const char *sql, const char *data, const char *want)
{
    struct sql_sink sink;
    struct err err;

    err_clear(&err);
    buf_reset(&t->out);
    sent = (struct pieces){.data = bytes_str(data)};
    (void)sqltest_sink(t, &sink);
    sink.copy = &copy;
    if (session_run(t->s, sql, &sink, &err) != ST_OK) {
        const char *const parts[] = {err.sqlstate, err.context, err.hint};

        for (size_t i = 0; i < COUNT(parts); i++) {
            buf_put(&t->out, parts[i], strlen(parts[i]));
            buf_put_u8(&t->out, '\n');
        }
    }
    buf_put_u8(&t->out, 0);
    assert_string_equal((const char *)t->out.ptr, want);
}

static void copy_in_batches_keeps_those_before_an_error(void **state)
{
    struct sqltest *t = *state;

    expect(t, "CREATE TABLE b (a int PRIMARY KEY)", "CREATE TABLE");
    expect_copy(t, "COPY b FROM stdin (BATCH 2)", "1\n2\n3\n4\n", "COPY 4\n");
    expect_rows(t, "SELECT count(*) FROM b", "4");
    expect_copy(
        t, "COPY b FROM stdin (BATCH 2)", "5\n6\n7\nx\n",
        "22P02\nCOPY b, line 4, column a: \"x\"\n2 rows were committed: all rows before line 3.\n");
    expect_rows(t, "SELECT count(*) FROM b", "6");
    expect_copy(t, "COPY b FROM stdin", "7\n8\nx\n", "22P02\nCOPY b, line 3, column a: \"x\"\n\n");
    expect_rows(t, "SELECT count(*) FROM b", "6");
    expect_copy(t, "BEGIN; COPY b FROM stdin (BATCH 2)", "9\n", "BEGIN\n25001\n\n\n");
    expect(t, "ROLLBACK", "ROLLBACK");
}

static void copy_that_gave_way_is_run_again(void **state)
{
    struct sqltest *t = *state;

    expect(t, "CREATE TABLE w (a int PRIMARY KEY)", "CREATE TABLE");
    memspace_wound(t->space, 3);
    expect_copy(t, "COPY w FROM stdin", "1\n2\n3\n", "COPY 3\n");
    memspace_wound(t->space, 2);
    expect_copy(t, "COPY w FROM stdin (HEADER, BATCH 2)", "a\n4\n5\n6\n", "COPY 3\n");
    expect_rows(t, "SELECT count(*), sum(a) FROM w", "6|21");
}

static void copy_of_more_than_memory_keeps_is_run_again(void **state)
{
    enum { ROWS = 40, PADDING = COPY_KEEP_MAX / 32 };
    struct sqltest *t = *state;
    struct sql_database_options opts = {.space = t->space, .spill_dir = "."};
    struct session *usual = t->s;
    struct sql_database *db;
    struct buf data = {0};

    assert_int_equal(sql_database_open(&opts, &db, NULL), ST_OK);
    assert_int_equal(session_open(db, &(struct session_options){.user = "u"}, &t->s, NULL), ST_OK);
    for (int i = 1; i <= ROWS; i++)
        buf_printf(&data, "%d\t%*s\n", i, PADDING, "x");
    buf_put_u8(&data, 0);
    expect(t, "CREATE TABLE long (a int PRIMARY KEY, b text)", "CREATE TABLE");
    memspace_wound(t->space, 2);
    expect_copy(t, "COPY long FROM stdin", (const char *)data.ptr, "COPY 40\n");
    expect_rows(t, "SELECT count(*), sum(a), min(length(b)) FROM long", "40|820|524288");
    session_close(t->s);
    sql_database_close(db);
    t->s = usual;
    buf_fini(&data);
}

static enum status next_long_row(void *row, struct bytes *out, struct err *err)
{
    (void)err;
    *out = buf_bytes(row);
    return ST_OK;
}

static void reader_keeps_little_of_a_source_that_replays(void **state)
{
    enum { ROW_BYTES = 16 * 1024, ROWS = COPY_KEEP_MAX / 4 / ROW_BYTES };
    const struct copy_format format = format_of(COPY_TEXT);
    struct copy_reader r;
    struct buf row = {0};

    (void)state;
    buf_printf(&row, "%*s\n", ROW_BYTES, "x");
    copy_reader_init(&r, &format, &(struct copy_source){next_long_row, &row});
    copy_reader_mark(&r);
    for (int i = 0; i < ROWS; i++)
        assert_int_equal(copy_read(&r, NULL, 1, NULL), ST_OK);
    assert_true(r.charge.bytes >= COPY_KEEP_MAX / 4);
    r.source_replays = true;
    assert_int_equal(copy_read(&r, NULL, 1, NULL), ST_OK);
    assert_true(r.charge.bytes < COPY_KEEP_MIN);
    copy_reader_fini(&r);
    buf_fini(&row);
}

static void copy_keeps_its_columns_when_the_table_changes(void **state)
{
    struct sqltest *t = *state;

    expect(t, "CREATE TABLE c (a int PRIMARY KEY, b int)", "CREATE TABLE");
    other = sqltest_session(t);
    meanwhile = "ALTER TABLE c ADD COLUMN d int DEFAULT 9";
    expect_copy(t, "COPY c FROM stdin", "1\t2\n3\t4\n", "COPY 2\n");
    assert_null(meanwhile);
    session_close(other);
    expect_rows(t, "SELECT * FROM c ORDER BY a", "1|2|9\n3|4|9");
}

static void copy_without_a_way_for_bytes_is_refused(void **state)
{
    struct sqltest *t = *state;

    expect(t, "CREATE TABLE f (a int)", "CREATE TABLE");
    expect(t, "COPY f FROM stdin", "ERROR 0A000 this client cannot send or receive COPY data");
    expect(t, "COPY f FROM '/etc/passwd'",
           "ERROR 42501 COPY from a file on the server is not allowed");
    expect(t, "COPY f TO PROGRAM 'cat'",
           "ERROR 42501 COPY to or from a program on the server is not allowed");
    expect(t, "COPY f FROM stdin COLOUR", "ERROR 42601 syntax error at or near \"COLOUR\" [19]");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reader_keeps_little_of_a_source_that_replays),
        cmocka_unit_test(text_is_read_as_written),
        cmocka_unit_test(csv_is_read_as_written),
        cmocka_unit_test(csv_escape_may_differ_from_quote),
        cmocka_unit_test(header_names_the_columns),
        cmocka_unit_test(binary_is_measured_before_it_is_read),
        cmocka_unit_test(noise_reads_the_same_in_any_pieces),
        cmocka_unit_test(what_is_written_reads_the_same),
        cmocka_unit_test(reader_goes_back_to_its_mark),
        cmocka_unit_test_setup_teardown(copy_in_batches_keeps_those_before_an_error, sqltest_set_up,
                                        sqltest_tear_down),
        cmocka_unit_test_setup_teardown(copy_that_gave_way_is_run_again, sqltest_set_up,
                                        sqltest_tear_down),
        cmocka_unit_test_setup_teardown(copy_of_more_than_memory_keeps_is_run_again, sqltest_set_up,
                                        sqltest_tear_down),
        cmocka_unit_test_setup_teardown(copy_keeps_its_columns_when_the_table_changes,
                                        sqltest_set_up, sqltest_tear_down),
        cmocka_unit_test_setup_teardown(copy_without_a_way_for_bytes_is_refused, sqltest_set_up,
                                        sqltest_tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
