/* Idle connections give up their thread, and get a new one when they need it. */
#include "tests/frontend/tls_world.h"

#include <poll.h>
#include <sys/socket.h>

enum { PARK_MS = 5, AWAIT_S = 30 };

static int plain_setup(void **state)
{
    return open_world_with(state, (struct frontend_options){.park_ms = PARK_MS});
}

static int encrypted_setup(void **state)
{
    return tls_setup_with(state, (struct frontend_options){.park_ms = PARK_MS});
}

static int64_t n_parked(const struct world *w)
{
    return metric_get(metrics_gauge(w->metrics, "meridian_pg_sessions_parked", ""));
}

static void await_parked(const struct world *w, int64_t n)
{
    int64_t until = mono_now() + AWAIT_S * (int64_t)NS_PER_S;

    while (n_parked(w) != n) {
        assert_true(mono_now() < until);
        mono_sleep_until(mono_now() + NS_PER_MS);
    }
}

/* Lets the socket's receive timeout expire several times. */
static void outwait_parking(void)
{
    mono_sleep_until(mono_now() + 20 * PARK_MS * NS_PER_MS);
}

static void expect_tag(PGresult *r, const char *want)
{
    assert_string_equal(PQresultErrorMessage(r), "");
    assert_string_equal(PQcmdStatus(r), want);
    PQclear(r);
}

static void session_survives_parking(void **state)
{
    const struct world *w = *state;
    PGconn *c = good_client(w);

    PQclear(PQprepare(c, "many", "rows 20000", 0, NULL));
    for (int i = 0; i < 3; i++) {
        await_parked(w, 1);
        expect_tag(PQexecPrepared(c, "many", 0, NULL, NULL, NULL, 0), "SELECT 20000");
        await_parked(w, 1);
        expect_tag(PQexec(c, "later 1 ok 1"), "LEFT");
    }
    await_parked(w, 1);
    finish(w, c);
    assert_int_equal(n_parked(w), 0);
}

static void transaction_and_copy_keep_their_thread(void **state)
{
    const struct world *w = *state;
    PGconn *c = good_client(w);

    PQclear(PQexec(c, "begin"));
    outwait_parking();
    assert_int_equal(n_parked(w), 0);
    expect_tag(PQexec(c, "commit"), "COMMIT");
    PQclear(PQexec(c, "copyin"));
    outwait_parking();
    assert_int_equal(n_parked(w), 0);
    assert_int_equal(PQputCopyData(c, "abc", 3), 1);
    assert_int_equal(PQputCopyEnd(c, NULL), 1);
    expect_tag(PQgetResult(c), "COPY 3");
    finish(w, c);
}

static void partial_message_is_kept(void **state)
{
    static const char query[] = "Q\0\0\0\13rows 1";
    const struct world *w = *state;
    PGconn *c = good_client(w);
    struct pollfd reply = {.fd = PQsocket(c), .events = POLLIN};
    char type = 0;

    await_parked(w, 1);
    assert_int_equal(send(reply.fd, query, 3, 0), 3);
    await_parked(w, 0);
    outwait_parking();
    assert_int_equal(send(reply.fd, query + 3, sizeof query - 3, 0), sizeof query - 3);
    assert_int_equal(poll(&reply, 1, AWAIT_S * 1000), 1);
    assert_int_equal(recv(reply.fd, &type, 1, 0), 1);
    assert_int_equal(type, 'T');
    finish(w, c);
}

/* Returns once the server has closed the connection. */
static void expect_fatal(PGconn *c, const char *text)
{
    struct pollfd closed = {.fd = PQsocket(c), .events = POLLRDHUP};

    assert_int_equal(poll(&closed, 1, AWAIT_S * 1000), 1);
    PQclear(PQexec(c, "rows 1"));
    assert_non_null(strstr(PQerrorMessage(c), text));
    PQfinish(c);
}

static void stop_ends_a_parked_session(void **state)
{
    const struct world *w = *state;
    PGconn *c = good_client(w);

    await_parked(w, 1);
    frontend_stop(w->f);
    expect_fatal(c, "administrator command");
}

static void idle_session_timeout_still_applies(void **state)
{
    PGconn *c = client(*state, "options='-c idle_session_timeout=100ms'");

    assert_int_equal(PQstatus(c), CONNECTION_OK);
    expect_fatal(c, "idle-session timeout");
}

#define PLAIN_TEST(fn)     cmocka_unit_test_setup_teardown(fn, plain_setup, world_teardown)
#define ENCRYPTED_TEST(fn) cmocka_unit_test_setup_teardown(fn, encrypted_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        PLAIN_TEST(session_survives_parking),
        PLAIN_TEST(transaction_and_copy_keep_their_thread),
        PLAIN_TEST(partial_message_is_kept),
        PLAIN_TEST(stop_ends_a_parked_session),
        PLAIN_TEST(idle_session_timeout_still_applies),
        ENCRYPTED_TEST(session_survives_parking),
        ENCRYPTED_TEST(stop_ends_a_parked_session),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
