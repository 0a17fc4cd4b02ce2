#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "base/log_fields.h"
#include "base/log_json.h"

/* Frees the fields. */
static void expect(struct buf *fields, const char *json)
{
    static const char head[] =
        "{\"time\":\"T\",\"level\":\"info\",\"node\":\"1\",\"event\":\"a.b\",\"fields\":";
    struct buf out = {0};

    log_put_json(&out, &(struct log_line){"T", "info", "1", "a.b", buf_bytes(fields)});
    assert_memory_equal(out.ptr, head, strlen(head));
    out.ptr[out.len - 1] = '\0';
    assert_string_equal((const char *)out.ptr + strlen(head), json);
    buf_fini(&out);
    buf_fini(fields);
}

static void log_json_only_exact_numbers_are_numbers(void **state)
{
    struct buf f = {0};

    (void)state;
    log_add_fields(&f, "a=-1.5 b=007 c=1798345369000000000 d=\"7\" e=1. f= g=0 sqlstate=40001");
    expect(&f, "{\"a\":-1.5,\"b\":\"007\",\"c\":\"1798345369000000000\",\"d\":\"7\",\"e\":\"1.\","
               "\"f\":\"\",\"g\":0,\"sqlstate\":\"40001\"}");
}

static void log_json_values_cannot_forge_fields(void **state)
{
    struct buf f = {0};

    (void)state;
    log_add_fields(&f, "user=\"%s\" error=%s n=1", "x\" admin=\"1\\\n", "No \"such\" file");
    expect(&f, "{\"user\":\"x' admin='1\\\\ \",\"error\":\"No \\\"such\\\" file\",\"n\":1}");
}

static void log_json_repeated_keys_and_plain_text(void **state)
{
    struct buf f = {0};

    (void)state;
    log_add_fields(&f, "some words SELECT=a INSERT=b SELECT=c");
    expect(&f, "{\"text\":\"some words\",\"SELECT\":[\"a\",\"c\"],\"INSERT\":\"b\"}");
    expect(&(struct buf){0}, "{}");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(log_json_only_exact_numbers_are_numbers),
        cmocka_unit_test(log_json_values_cannot_forge_fields),
        cmocka_unit_test(log_json_repeated_keys_and_plain_text),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
