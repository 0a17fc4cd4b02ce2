/*
 * The parsers that a move from PostgreSQL uses: its URL, its dump and its replication stream.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/check.h"
#include "tools/import/postgres/pg_dump.h"
#include "tools/import/postgres/pgoutput.h"
#include "tools/import/text.h"

#define ZEROS "\0\0\0\0\0\0\0\0"
#define DATA(payload)                                                        \
    {                                                                        \
        (const uint8_t *)"w" ZEROS ZEROS ZEROS payload, 24 + sizeof(payload) \
    }

enum { UPDATE, RELATION, TRUNCATE, COMMIT, N_MESSAGES };

static const struct bytes messages[N_MESSAGES] = {
    [UPDATE] = DATA("U\0\0\1\2K\0\2t\0\0\0\1xnN\0\2t\0\0\0\0u"),
    [RELATION] = DATA("R\0\0\1\2s\0t\0d\0\1\1id\0\0\0\0\27\377\377\377\377"),
    [TRUNCATE] = DATA("T\0\0\0\2\0\0\0\0\7\0\0\0\10"),
    [COMMIT] = DATA("C\0" ZEROS "\0\0\0\1\0\0\0\2" ZEROS),
};

static void messages_are_decoded(void **state)
{
    struct pgoutput_message m;
    struct arena mem;
    struct err err;

    (void)state;
    arena_init(&mem, 0);
    assert_int_equal(pgoutput_parse(messages[UPDATE], &mem, &m, &err), ST_OK);
    assert_int_equal(m.relation, 258);
    assert_string_equal(m.old.values[0], "x");
    assert_null(m.old.values[1]);
    assert_string_equal(m.new.values[0], "");
    assert_ptr_equal(m.new.values[1], pgoutput_unchanged);
    assert_int_equal(pgoutput_parse(messages[RELATION], &mem, &m, &err), ST_OK);
    assert_string_equal(m.columns[0].name, "id");
    assert_true(m.columns[0].is_identity);
    assert_int_equal(m.columns[0].type, 23);
    assert_int_equal(pgoutput_parse(messages[TRUNCATE], &mem, &m, &err), ST_OK);
    assert_int_equal(m.n_relations, 2);
    assert_int_equal(m.relations[1], 8);
    assert_int_equal(pgoutput_parse(messages[COMMIT], &mem, &m, &err), ST_OK);
    assert_int_equal(m.lsn, UINT64_C(0x100000002));
    arena_fini(&mem);
}

/* The copy has the exact length, so that a sanitizer sees a read beyond it. */
static enum status parse_changed(struct bytes message, size_t len, size_t at, uint8_t value)
{
    uint8_t *copy = xcalloc(1, len);
    struct pgoutput_message m;
    struct arena mem;
    struct err err;
    enum status st;

    memcpy(copy, message.ptr, len);
    copy[at] = value;
    arena_init(&mem, 0);
    st = pgoutput_parse(bytes_of(copy, len), &mem, &m, &err);
    assert_true(mem.used < 4096);
    arena_fini(&mem);
    free(copy);
    return st;
}

static void damaged_messages_are_refused(void **state)
{
    (void)state;
    for (const struct bytes *m = messages; m < messages + N_MESSAGES; m++) {
        size_t n_refused = 0;

        for (size_t len = 1; len < m->len; len++)
            assert_int_equal(parse_changed(*m, len, 0, 'w'), ST_REJECT);
        for (size_t at = 0; at < m->len; at++)
            for (unsigned value = 0; value <= UINT8_MAX; value++)
                n_refused += parse_changed(*m, m->len, at, (uint8_t)value) != ST_OK;
        assert_true(n_refused > UINT8_MAX);
    }
}

static void a_dump_has_an_entry_for_each_column(void **state)
{
    static const char script[] =
        "\\restrict key\n-- it's a comment\nSET a = 1;\n"
        "SELECT pg_catalog.set_config('search_path', '', false);\n"
        "CREATE FUNCTION f() RETURNS int AS $$\n-- kept;\n\nSELECT 1;$$;\n"
        "CREATE TABLE s.\"a (b\" (\n    \"x, y\" numeric(5,2) DEFAULT ')''',\n"
        "    CONSTRAINT c CHECK ((f(1, 2)))\n)\nPARTITION BY LIST (z);\n"
        "CREATE TABLE s.\"a (b\" (\n)\nPARTITION BY LIST (z);\n";
    struct dump dump = {0};
    struct arena mem;

    (void)state;
    arena_init(&mem, 0);
    pg_dump_parse(script, &mem, &dump);
    assert_int_equal(dump.n, 5);
    assert_string_equal(dump.items[0].sql,
                        "CREATE FUNCTION f() RETURNS int AS $$\n-- kept;\n\nSELECT 1;$$");
    assert_string_equal(dump.items[2].sql,
                        "ALTER TABLE s.\"a (b\" ADD \"x, y\" numeric(5,2) DEFAULT ')'''");
    assert_string_equal(dump.items[2].column, "\"x, y\"");
    assert_string_equal(dump.items[3].sql,
                        "ALTER TABLE s.\"a (b\" ADD CONSTRAINT c CHECK ((f(1, 2)))");
    assert_null(dump.items[3].column);
    assert_int_equal(dump.items[1].hash, dump.items[4].hash);
    ARRAY_FINI(&dump);
    arena_fini(&mem);
}

static void an_address_keeps_its_password_apart(void **state)
{
    static const char *const malformed[] = {
        "postgresql://u:a@secret@h/d", "postgresql://u:a/secret@h/d", "postgresql://u:secret/d",
        "postgresql://h", "postgresql://h/d?sslpassword=secret"};
    struct pg_address a;
    struct arena mem;

    (void)state;
    arena_init(&mem, 0);
    assert_null(pg_address_parse(&a, "postgres://u:se%40cret@[::1]:7/d?sslmode=require", &mem));
    assert_string_equal(a.name, "postgresql://[::1]:7/d");
    assert_string_equal(a.password, "se@cret");
    assert_null(strstr(a.conninfo, "cret"));
    assert_non_null(strstr(a.conninfo, "sslmode='require'"));
    for (size_t i = 0; i < sizeof malformed / sizeof malformed[0]; i++)
        assert_non_null(pg_address_parse(&a, malformed[i], &mem));
    arena_fini(&mem);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(messages_are_decoded),
        cmocka_unit_test(damaged_messages_are_refused),
        cmocka_unit_test(a_dump_has_an_entry_for_each_column),
        cmocka_unit_test(an_address_keeps_its_password_apart),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
