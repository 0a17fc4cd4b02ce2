/* The reason of an error between nodes of this and of earlier releases. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/err_wire.h"
#include "txn/rpc/wire.h"

#define ABORT(text) ST_ABORT, "40001", "could not serialize access: " text
#define MERGE(text) ST_REJECT, "55006", "cannot merge the tablets now: " text

/* Copied from the released sources. These must not follow later changes of the messages. */
static const struct released {
    enum reason reason;
    enum status st;
    const char *sqlstate, *msg;
} released[] = {
    /* 0.1.0 */
    {REASON_SCHEMA_CHANGED, ABORT("the schema has changed")},
    {REASON_BOUNDARY_CHANGED, ABORT("a tablet where it had locks was split or joined")},
    {REASON_BOUNDARY_CHANGED, ABORT("a tablet was split under it")},
    {REASON_BOUNDARY_CHANGED, ABORT("a tablet was split or merged under it")},
    /* 0.2.0 */
    {REASON_COMMIT_TOO_LATE, ABORT("the commit waited too long for a lock or for another node")},
    {REASON_LOCKS_CARRIED,
     ABORT("a tablet in which the transaction held locks was split meanwhile")},
    {REASON_BOUNDARY_CHANGED,
     ABORT("a tablet in which the transaction held locks was split or merged")},
    {REASON_BOUNDARY_CHANGED, ABORT("a tablet was split during the transaction")},
    {REASON_BOUNDARY_CHANGED, ABORT("a tablet was split or merged during the transaction")},
    {REASON_ATTEMPT_ABORTED, ABORT("the transaction was aborted")},
    {REASON_ATTEMPT_ABORTED, ABORT("the transaction was aborted by a query for its outcome")},
    {REASON_ID_ABORTED, ABORT("the transaction was aborted before it committed")},
    {REASON_LEADER_CHANGED, ABORT("the transaction lost its locks in a leader change")},
    {REASON_NONE,
     ABORT("the transaction was aborted by a lock conflict with an older transaction")},
    {REASON_NONE, ABORT("the transaction's write intents were aborted")},
    {REASON_NONE, ABORT("the transaction's locks expired because its gateway stopped responding")},
    {REASON_NONE, ST_ABORT, "40P01", "deadlock detected"},
    {REASON_NONE, ST_RETRY, "55006", "the tablet was split or merged"},
    {REASON_MERGE_BLOCKED, MERGE("open transactions hold locks in tablet 7")},
    {REASON_MERGE_BLOCKED, MERGE("client caches hold read leases on one of them")},
    {REASON_MERGE_BLOCKED, MERGE("their nodes did not persist the merge in time")},
    {REASON_PARKED_AT_DEADLINE, ST_RETRY, "57P03",
     "another transaction holds a lock that the job needs"},
    /* 0.3.0 before finalization */
    {REASON_PARKED_AT_DEADLINE, ST_RETRY, "57P03",
     "the deadline passed during a wait for a lock, a lease or a commit"},
};

/* An answer as both releases write it. */
static void put_released_answer(struct buf *b, enum request_kind kind, const struct released *r)
{
    buf_put_u8(b, WIRE_VERSION);
    buf_put_u8(b, WIRE_ENDED);
    buf_put_u8(b, (uint8_t)r->st);
    for (int i = 0; i < 3; i++) /* the tablet, term and lock epoch */
        buf_put_u64(b, 0);
    buf_put(b, r->sqlstate, 5);
    buf_put_bytes(b, bytes_str(r->msg));
    buf_put(b, "\0\0", 2);                               /* no detail and no hint */
    buf_put(b, "\0\0", kind == REQUEST_OUTCOME ? 2 : 0); /* not done, and no key to resume at */
}

static enum reason reason_in(const struct buf *answer, enum request_kind kind)
{
    struct request rq = {.kind = kind};
    struct answer a = {0};
    enum wire_what what;
    struct err err;

    assert_int_not_equal(wire_get_answer(buf_bytes(answer), &rq, &what, &a, &err), ST_OK);
    assert_int_equal(what, WIRE_ENDED);
    return err.reason;
}

static void check_released(enum request_kind kind, const struct released *r)
{
    const struct cluster_version unfinalized = {.in_force = 2};
    struct buf theirs = {0}, ours = {0};
    struct err err;

    put_released_answer(&theirs, kind, r);
    assert_int_equal(reason_in(&theirs, kind), r->reason);
    (void)err_set_for(&err, r->reason, r->st, r->sqlstate, "%s", r->msg);
    wire_put_answer(&ours, &(struct request){.kind = kind}, WIRE_ENDED, r->st, &(struct answer){0},
                    &err, &unfinalized);
    assert_true(bytes_eq(buf_bytes(&ours), buf_bytes(&theirs)));
    buf_fini(&theirs);
    buf_fini(&ours);
}

static void released_answers_are_understood_and_reproduced(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof released / sizeof released[0]; i++) {
        check_released(REQUEST_COMMIT, &released[i]);
        check_released(REQUEST_OUTCOME, &released[i]);
    }
}

static void check_sent(enum reason reason, const char *text)
{
    const struct cluster_version finalized = {.in_force = 3};
    struct buf b = {0};
    struct err err, got;
    struct txn_id id;

    (void)err_abort_for(&err, reason, text);
    wire_put_answer(&b, &(struct request){.kind = REQUEST_OUTCOME}, WIRE_ENDED, ST_ABORT,
                    &(struct answer){0}, &err, &finalized);
    assert_int_equal(reason_in(&b, REQUEST_OUTCOME), reason);
    wire_put_wounded(&b, (struct txn_id){0}, &err);
    assert_true(wire_get_wounded(buf_bytes(&b), &id, &got));
    assert_int_equal(got.reason, reason);
    buf_fini(&b);
}

static void a_reason_that_is_sent_overrides_the_text(void **state)
{
    (void)state;
    check_sent(REASON_LOCKS_CARRIED, "in other words");
    check_sent(REASON_NONE, "a tablet was split");
}

static void a_new_error_has_no_reason(void **state)
{
    struct err err;

    (void)state;
    (void)err_abort_for(&err, REASON_SCHEMA_CHANGED, "the schema has changed");
    (void)err_set(&err, ST_ABORT, SQLSTATE_DEADLOCK_DETECTED, "deadlock detected");
    assert_int_equal(err.reason, REASON_NONE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(released_answers_are_understood_and_reproduced),
        cmocka_unit_test(a_reason_that_is_sent_overrides_the_text),
        cmocka_unit_test(a_new_error_has_no_reason),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
