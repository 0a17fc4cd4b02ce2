/* What is noted of a commit: as text, and between nodes only where it is wanted. */
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "base/check.h"
#include "txn/rpc/wire.h"

static const struct part_proof known = {.group = 1,
                                        .writes = true,
                                        .node = 3,
                                        .term = 5,
                                        .slot = 81,
                                        .ts = 1047,
                                        .until = TSTAMP_MAX,
                                        .now = {1027, 1047},
                                        .lease_end = 2900,
                                        .passed = 1052,
                                        .clock = "page of a file"};

static void text_names_all_that_is_known(void **state)
{
    struct part_proof parts[] = {
        known,
        {.group = 2, .node = 1, .term = 9, .until = 1500, .now = {1020, 1040}, .lease_end = 2000},
        {.group = 3, .writes = true}};
    struct commit_proof p = {.gateway = 2,
                             .id = {1003, 2, 77},
                             .s = 1047,
                             .arrived = {{1010, 1030}, 50},
                             .answered = {TT_VOID, 60},
                             .parts = parts,
                             .n_parts = 3};
    static const char want[] =
        "2 1003.2.77 committed 1047 1010:1030@50 void@60 w:1 ballot=5.3 now=1027:1047 lease=2900 "
        "ts=1047 slot=81 passed=1052 clock=page_of_a_file r:2 ballot=9.1 now=1020:1040 lease=2000 "
        "until=1500 clock= w:3 .\n";
    struct buf text = {0};

    (void)state;
    proof_write(&text, &p);
    buf_put_u8(&text, 0);
    assert_string_equal((const char *)text.ptr, want);
    buf_fini(&text);
}

static void nothing_is_sent_that_nobody_wants(void **state)
{
    struct part_proof at_leader = known, at_gateway = {0};
    struct request rq = {.kind = REQUEST_VOTE, .ref.id = {7, 1, 1}}, got;
    struct answer a = {.ts = 9};
    struct buf plain = {0}, asking = {0}, short_answer = {0}, answer = {0};
    enum wire_what what;
    struct arena mem;
    uint32_t wait_ms;
    struct err err;

    (void)state;
    arena_init(&mem, 0);
    wire_put_request(&plain, &rq, 5);
    wire_put_answer(&short_answer, &rq, WIRE_ENDED, ST_OK, &a, NULL, NULL);
    assert_int_equal(wire_get_request(buf_bytes(&plain), &mem, &got, &wait_ms, &err), ST_OK);
    assert_null(got.proof);
    rq.proof = &at_gateway;
    wire_put_request(&asking, &rq, 5);
    assert_int_equal(asking.len, plain.len);
    assert_int_equal(wire_get_request(buf_bytes(&asking), &mem, &got, &wait_ms, &err), ST_OK);
    assert_non_null(got.proof);
    *got.proof = at_leader;
    wire_put_answer(&answer, &got, WIRE_ENDED, ST_OK, &a, NULL, NULL);
    assert_true(answer.len > short_answer.len);

    /* A node that knows nothing of proofs answers as ever. */
    assert_int_equal(wire_get_answer(buf_bytes(&short_answer), &rq, &what, &a, &err), ST_OK);
    assert_int_equal(at_gateway.term, 0);
    assert_int_equal(wire_get_answer(buf_bytes(&answer), &rq, &what, &a, &err), ST_OK);
    assert_int_equal(at_gateway.slot, known.slot);
    assert_int_equal(at_gateway.now.latest, known.now.latest);
    assert_int_equal(at_gateway.passed, known.passed);
    assert_string_equal(at_gateway.clock, known.clock);
    answer.len--;
    assert_int_not_equal(wire_get_answer(buf_bytes(&answer), &rq, &what, &a, &err), ST_OK);

    buf_fini(&plain);
    buf_fini(&asking);
    buf_fini(&short_answer);
    buf_fini(&answer);
    arena_fini(&mem);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(text_names_all_that_is_known),
        cmocka_unit_test(nothing_is_sent_that_nobody_wants),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
