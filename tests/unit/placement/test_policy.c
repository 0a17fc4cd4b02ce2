/* Policies as text, both ways. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/rng.h"
#include "placement/core/policy.h"

static void policy_is_printed_in_one_order(void **state)
{
    static const char text[] = "SURVIVE Region, -- a whole one\n"
                               "residency(eu,us,/* and ) */asia,uk),Leaders ( US, eu ),\n"
                               "read  replicas (uk 1), voters (eu 2, us 2), witnesses (asia 1)";
    struct buf out = {0};
    struct policy p;
    struct err err;

    (void)state;
    assert_int_equal(policy_parse(bytes_str(text), &p, &err), ST_OK);
    policy_print(&p, &out);
    buf_put_u8(&out, 0);
    assert_string_equal(
        out.ptr,
        "voters (eu 2, us 2),\nwitnesses (asia 1),\nread replicas (uk 1),\nleaders (us, eu),\n"
        "survive region,\nresidency (eu, us, asia, uk)\n");
    buf_fini(&out);
}

static void policy_that_is_wrong_is_refused_at_its_place(void **state)
{
    static const struct {
        const char *text, *msg;
        int position;
        const char *sqlstate;
    } bad[] = {
        {"", "expected at the end", 1, "42601"},
        {"-- nothing", "expected at the end", 11, "42601"},
        {"voters", "\"(\" expected at the end", 7, "42601"},
        {"voters ()", "a region name expected at \")\"", 9, "42601"},
        {"voters (eu)", "a number expected at \")\"", 11, "42601"},
        {"voters (eu 3", "\",\" or \")\" expected at the end", 13, "42601"},
        {"voters (eu 3) leaders (eu)", "\",\" or the end expected at \"leaders\"", 15, "42601"},
        {"voters (eu 3),", "expected at the end", 15, "42601"},
        {"voters (eu 0)", "from 1 to 9", 12, "22023"},
        {"voters (eu 99999999999999999999999)", "from 1 to 9", 12, "22023"},
        {"voters (eu 3, eu 1)", "\"eu\" is specified more than once", 15, "22023"},
        {"voters (eu 5, us 5)", "more than 9 voters", 15, "22023"},
        {"voters (eu 3), voters (us 1)", "voters is specified more than once", 16, "22023"},
        {"voters (eu- 3)", "a region name", 9, "42601"},
        {"voters (eu 3), survive node, survive node", "survive is specified more than once", 30,
         "22023"},
        {"voters (eu 3), history 8 days", "cannot exceed 7 days", 24, "22023"},
        {"voters (eu 3), history 1 week", "seconds, minutes, hours or days", 26, "42601"},
        {"history 1 day, history 1 day", "history is specified more than once", 16, "22023"},
        {"\xef\xbb\xbfvoters (eu 3)", "at \"\xef\xbb\xbf\"", 1, "42601"},
        {"voters (eu 3), survive 2", "nodes, zones or regions expected", 25, "42601"},
        {"voters (eu 3), survive planet", "node, zone, region or a number", 24, "42601"},
        {"voters (eu 3), survive 2 node", "nodes, zones or regions", 26, "42601"},
        {"voters (eu 3), read eu", "replicas expected at \"eu\"", 21, "42601"},
        {"survive node", "specifies no voters", 13, "22023"},
        {"voters (eu 8), witnesses (us 2)", "10 voters and witnesses exceed the limit of 9", 27,
         "22023"},
        {"voters (eu 3), witnesses (us 1), leaders (eu, us)", "leader region \"us\" has no voter",
         47, "22023"},
        {"residency (eu), voters (eu 2, us 1)", "\"us\" is outside the residency", 31, "22023"},
        {"residency (eu), voters (eu 2), witnesses (us 1)", "\"us\" is outside the residency", 43,
         "22023"},
        {"residency (eu), voters (eu 2), read replicas (us 1)", "\"us\" is outside", 47, "22023"},
        {"voters (eu 3);", "expected at \";\"", 14, "42601"},
        {"voters (eu 3) /* /* x */", "expected at \"/\"", 15, "42601"},
        {"voters (eu 3), color (eu)", "expected at \"color\"", 16, "42601"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        struct policy p;
        struct err err;

        assert_int_equal(policy_parse(bytes_str(bad[i].text), &p, &err), ST_REJECT);
        if (strstr(err.msg, bad[i].msg) == NULL || err.position != bad[i].position ||
            strcmp(err.sqlstate, bad[i].sqlstate) != 0)
            fail_msg("%s: %s: %s at %d", bad[i].text, err.sqlstate, err.msg, err.position);
    }
}

/* Words in any order, most of which make no sense. */
static size_t make_soup(struct rng *r, char *out, size_t size)
{
    static const char *const words[] = {
        "voters",    "witnesses", "read",   "replicas", "leaders", "survive", "residency",
        "node",      "zones",     "region", "(",        ")",       ",",       "eu",
        "us-east-1", "a_2",       "1",      "2",        "3",       "10",      "--x\n",
        "/*",        "*/",        "'",      "\xff",     "EU",      "-"};
    size_t len = 0, n = rng_below(r, 30);

    for (size_t i = 0; i < n; i++)
        len += (size_t)snprintf(out + len, size - len, "%s%s",
                                words[rng_below(r, sizeof words / sizeof *words)],
                                rng_chance(r, 0.8) ? " " : "");
    return len;
}

/* A clause with so many regions, sometimes too many. */
static size_t make_clause(struct rng *r, const char *word, bool counts, char *out, size_t size)
{
    size_t n = rng_below(r, 4) + 1, len = (size_t)snprintf(out, size, "%s (", word);

    for (size_t i = 0; i < n; i++) {
        len += (size_t)snprintf(out + len, size - len, "%sr%d", i > 0 ? "," : "",
                                (int)rng_below(r, 9));
        if (counts)
            len += (size_t)snprintf(out + len, size - len, " %d", (int)rng_below(r, 3) + 1);
    }
    return len + (size_t)snprintf(out + len, size - len, ")");
}

static size_t make_policy(struct rng *r, char *out, size_t size)
{
    size_t len = make_clause(r, "voters", true, out, size);
    static const char *const survive[] = {"node",    "zone",    "region",
                                          "2 nodes", "3 zones", "2 regions"};

    if (rng_chance(r, 0.3))
        len += make_clause(r, ", witnesses", true, out + len, size - len);
    if (rng_chance(r, 0.3))
        len += make_clause(r, ", read replicas", true, out + len, size - len);
    if (rng_chance(r, 0.7))
        len += (size_t)snprintf(out + len, size - len, ", survive %s", survive[rng_below(r, 6)]);
    if (rng_chance(r, 0.3))
        len += make_clause(r, ", leaders", false, out + len, size - len);
    if (rng_chance(r, 0.2))
        len += make_clause(r, ", residency", false, out + len, size - len);
    return len;
}

static void any_text_is_refused_at_a_place_or_comes_back(void **state)
{
    enum { TEXTS = 200000 };
    struct buf out = {0};
    struct rng r;
    int n_taken = 0;

    (void)state;
    rng_seed(&r, 13);
    for (int i = 0; i < TEXTS; i++) {
        char text[1024];
        size_t len =
            i % 2 == 0 ? make_soup(&r, text, sizeof text) : make_policy(&r, text, sizeof text);
        struct policy p, again;
        struct err err;

        if (policy_parse(bytes_of(text, len), &p, &err) != ST_OK) {
            assert_in_range(err.position, 1, len + 1);
            continue;
        }
        n_taken++;
        buf_reset(&out);
        policy_print(&p, &out);
        if (policy_parse(buf_bytes(&out), &again, &err) != ST_OK || !policy_same(&p, &again))
            fail_msg("%.*s became %.*s", (int)len, text, (int)out.len, (const char *)out.ptr);
    }
    assert_true(n_taken > TEXTS / 20);
    buf_fini(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(policy_is_printed_in_one_order),
        cmocka_unit_test(policy_that_is_wrong_is_refused_at_its_place),
        cmocka_unit_test(any_text_is_refused_at_a_place_or_comes_back),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
