/* What no client on loopback can show of logins: other addresses, a stale catalog, and delays. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "tools/meridiand/login/login.h"
#include "tools/meridiand/login/login_delay.h"

/* The catalog: every role exists, and is a member of every other. */
enum catalog_state { CATALOG_CURRENT, CATALOG_STALE, CATALOG_NONE };

struct client {
    const char *address, *user, *password;
    bool uses_tls;
    enum catalog_state catalog;
    _Atomic bool evicted;
    struct sql_login login; /* the result */
};

static enum status find_role(void *arg, const char *name, int64_t deadline_mono_ns,
                             struct sql_login *out, struct err *err)
{
    const struct client *c = arg;

    (void)name, (void)deadline_mono_ns;
    if (c->catalog == CATALOG_NONE)
        return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW, "no catalog");
    *out = (struct sql_login){.role = 100,
                              .may_login = true,
                              .has_password = true,
                              .valid_until_us = INT64_MAX,
                              .stale = c->catalog == CATALOG_STALE};
    return ST_OK;
}

static enum status exchange_scram(void *arg, const struct scram_verifier *verifier,
                                  bool *out_matches, struct err *err)
{
    (void)verifier, (void)err;
    *out_matches = strcmp(((const struct client *)arg)->password, "right") == 0;
    return ST_OK;
}

static bool is_member(struct sql_database *db, const char *user, const char *role)
{
    (void)db, (void)user, (void)role;
    return true;
}

static struct logins *open_rules(const char *text, int64_t delay_ns)
{
    char path[] = "/tmp/mrd-hba-XXXXXX";
    const struct login_options opts = {
        .files = {.hba = path, .has_tls = true}, .delay_ns = delay_ns, .is_member = is_member};
    int fd = mkstemp(path);
    struct logins *l = NULL;
    struct err err;

    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    assert_int_equal(close(fd), 0);
    assert_int_equal(logins_open(&opts, &l, &err), ST_OK);
    assert_int_equal(unlink(path), 0);
    return l;
}

static struct sockaddr_storage address_of(const char *text)
{
    struct sockaddr_storage address = {0};
    struct addrinfo *found;

    assert_int_equal(
        getaddrinfo(text, NULL, &(struct addrinfo){.ai_flags = AI_NUMERICHOST}, &found), 0);
    memcpy(&address, found->ai_addr, found->ai_addrlen);
    freeaddrinfo(found);
    return address;
}

/* `refusal` is a part of the error, or NULL if the login must succeed. */
static void expect(struct logins *l, struct client *c, const char *refusal)
{
    static const struct login_port port = {
        .name = "test", .event = "test", .find_role = find_role, .exchange_scram = exchange_scram};
    struct arena mem;
    struct login_attempt a = {.port = &port,
                              .port_arg = c,
                              .client = c->address,
                              .address = address_of(c->address),
                              .uses_tls = c->uses_tls,
                              .user = c->user != NULL ? c->user : "ann",
                              .database = "d",
                              .wait = {INT64_MAX, &c->evicted},
                              .mem = &mem};
    struct err err;
    bool is_accepted;

    arena_init(&mem, 0);
    is_accepted = login_by_rules(l, &a, &err) == ST_OK;
    arena_fini(&mem);
    if (is_accepted ? refusal != NULL : refusal == NULL || strstr(err.msg, refusal) == NULL)
        fail_msg("%s: %s", c->address, is_accepted ? "accepted" : err.msg);
    c->login = a.login;
}

static void networks_match_by_mask_and_family(void **state)
{
    static const char *const cases[][2] = {{"192.0.2.127", "rejects"},
                                           {"192.0.2.128", NULL},
                                           {"::ffff:192.0.2.1", "rejects"},
                                           {"198.51.100.7", NULL},
                                           {"198.51.100.8", "no pg_hba.conf entry"},
                                           {"2001:db8:7fff::1", NULL},
                                           {"2001:db8:8000::1", "rejects"}};
    struct logins *l = open_rules("host all all 192.0.2.0/25 reject\n"
                                  "host all all 192.0.2.9/24 trust\n"
                                  "host all all 198.0.0.7 255.0.0.255 trust\n"
                                  "host all all 2001:db8::/33 trust\n"
                                  "host all all ::/0 reject\n",
                                  0);

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        expect(l, &(struct client){.address = cases[i][0], .uses_tls = true}, cases[i][1]);
    logins_close(l);
}

static void remote_plain_text_needs_hostnossl(void **state)
{
    struct logins *l = open_rules("hostnossl all bob all trust\nhost all all all trust\n", 0);

    (void)state;
    expect(l, &(struct client){.address = "192.0.2.1"}, "must be encrypted");
    expect(l, &(struct client){.address = "192.0.2.1", .user = "bob"}, NULL);
    expect(l, &(struct client){.address = "127.0.0.1"}, NULL);
    logins_close(l);
}

static void without_catalog_only_first_superuser_is_trusted(void **state)
{
    struct logins *l = open_rules("host all +gone ::1/128 reject\nhost all all all trust\n", 0);
    struct client c = {.address = "127.0.0.1", .catalog = CATALOG_NONE};

    (void)state;
    expect(l, &c, "no catalog");
    c.user = "postgres";
    expect(l, &c, NULL);
    c.address = "::1";
    expect(l, &c, "no catalog");
    logins_close(l);
}

static void stale_membership_is_never_confirmed(void **state)
{
    struct logins *l = open_rules("host all bob all trust\nhost all +staff all trust\n", 0);
    struct client c = {.address = "127.0.0.1"};

    (void)state;
    expect(l, &c, NULL);
    assert_true(c.login.may_login);
    c.catalog = CATALOG_STALE;
    expect(l, &c, NULL);
    assert_false(c.login.may_login);
    c.user = "bob";
    expect(l, &c, NULL);
    assert_true(c.login.may_login);
    logins_close(l);
}

static void failure_is_answered_after_the_delay(void **state)
{
    const int64_t delay_ns = 30 * (int64_t)NS_PER_MS;
    struct logins *l = open_rules("host all all all scram-sha-256\n", delay_ns);
    struct client c = {.address = "127.0.0.1", .password = "wrong"};
    int64_t began = mono_now();

    (void)state;
    expect(l, &c, "password authentication failed");
    assert_true(mono_now() - began >= delay_ns);
    c.password = "right";
    expect(l, &c, NULL);
    c.evicted = true; /* an eviction cuts the wait short, so it must not reveal the verdict */
    expect(l, &c, "too many failed logins");
    logins_close(l);
}

/* Returns when the verdict may be revealed, or -1. The longest wait is 25. */
static int64_t turn(struct login_delay *d, const char *address, const char *user, bool has_failed,
                    int64_t now)
{
    struct sockaddr_storage from = address_of(address);
    const struct login_verdict verdict = {ip_address_of((struct sockaddr *)&from), user, has_failed,
                                          now, 25};
    int64_t at;

    return login_delay_admit(d, &verdict, &at) ? at : -1;
}

static void parallel_guesses_take_turns(void **state)
{
    struct login_delay *d = login_delay_new(10);

    (void)state;
    assert_int_equal(turn(d, "2001:db8::1", "ann", false, 100), 100);
    assert_int_equal(turn(d, "2001:db8::1", "ann", true, 100), 110);
    assert_int_equal(turn(d, "2001:db8::2", "ANN", true, 100), 120);
    assert_int_equal(turn(d, "2001:db8::1", "ann", false, 100), 120);
    assert_int_equal(turn(d, "2001:db8::1", "ann", true, 100), 130);
    assert_int_equal(turn(d, "2001:db8::1", "ann", true, 100), -1);
    assert_int_equal(turn(d, "2001:db8::1", "ann", false, 100), -1);
    assert_int_equal(turn(d, "2001:db8::1", "bob", false, 100), 100);
    assert_int_equal(turn(d, "2001:db8:1::1", "ann", false, 100), 100);
    assert_int_equal(turn(d, "2001:db8::1", "ann", false, 131), 131);
    login_delay_free(d);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(networks_match_by_mask_and_family),
        cmocka_unit_test(remote_plain_text_needs_hostnossl),
        cmocka_unit_test(without_catalog_only_first_superuser_is_trusted),
        cmocka_unit_test(stale_membership_is_never_confirmed),
        cmocka_unit_test(failure_is_answered_after_the_delay),
        cmocka_unit_test(parallel_guesses_take_turns),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
