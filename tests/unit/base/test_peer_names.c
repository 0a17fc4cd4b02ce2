/* Links to peers that are known by name. The name servers are replaced by the getaddrinfo below,
 * and all addresses are loopback. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <arpa/inet.h>
#include <dlfcn.h>
#include <netdb.h>
#include <stdatomic.h>
#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/rpc.h"

enum { WAIT_S = 60, POLL_MS = 10 };

static atomic_bool late_name_exists;

/* "slow.test" takes longer than a dial may. Nothing listens at the first two addresses of
 * "many.test". "late.test" exists only once the test says so. */
int getaddrinfo(const char *restrict name, const char *restrict service,
                const struct addrinfo *restrict req, struct addrinfo **restrict pai)
{
    static const char *const many[] = {"127.0.0.2", "127.0.0.3", "127.0.0.1"};
    int (*real)(const char *, const char *, const struct addrinfo *, struct addrinfo **);
    int error = 0;

    *(void **)&real = dlsym(RTLD_NEXT, "getaddrinfo");
    if (name == NULL || strstr(name, ".test") == NULL || (req->ai_flags & AI_NUMERICHOST) != 0)
        return real(name, service, req, pai);
    if (strcmp(name, "late.test") == 0 && !late_name_exists)
        return EAI_NONAME;
    if (strcmp(name, "slow.test") == 0)
        mono_sleep_until(mono_now() + (RPC_DEAD_MS + 200) * (int64_t)NS_PER_MS);
    for (size_t i = strcmp(name, "many.test") == 0 ? 0 : 2; i < 3 && error == 0; i++) {
        error = real(many[i], service, req, pai);
        if (error == 0)
            pai = &(*pai)->ai_next;
    }
    return error;
}

static struct rpc *open_node(node_id node, const char *listen, const struct rpc_peer_addr *peer)
{
    struct rpc_options opts = {.cluster = "names",
                               .node = node,
                               .incarnation = 1,
                               .listen_addr = listen,
                               .peers = peer,
                               .n_peers = 1};
    struct rpc *r = NULL;

    if (rpc_open(&opts, &r, NULL) != ST_OK)
        return NULL;
    rpc_start(r);
    return r;
}

static int unused_port(void)
{
    struct sockaddr_in sa = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof sa;
    int fd = socket(AF_INET, SOCK_STREAM, 0);

    assert_int_equal(bind(fd, (struct sockaddr *)&sa, len), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&sa, &len), 0);
    (void)close(fd);
    return ntohs(sa.sin_port);
}

/* Node 1 knows node 2 by `host`. */
static void open_pair(const char *host, struct rpc *out[2])
{
    char listen[32], name[64];

    out[1] = NULL;
    for (int tries = 0; tries < 10 && out[1] == NULL; tries++) { /* another process may take it */
        int port = unused_port();

        (void)snprintf(listen, sizeof listen, "127.0.0.1:%d", port);
        (void)snprintf(name, sizeof name, "%s:%d", host, port);
        out[1] = open_node(2, listen, &(struct rpc_peer_addr){1, "late.test:0"});
    }
    assert_non_null(out[1]);
    out[0] = open_node(1, "127.0.0.1:0", &(struct rpc_peer_addr){2, name});
    assert_non_null(out[0]);
}

static bool is_up(struct rpc *r)
{
    return rpc_peer_up(r, 2);
}

static bool names_the_host(struct rpc *r)
{
    char why[RPC_FAILURE_MAX];

    return rpc_peer_failure(r, 2, why) && strstr(why, "cannot resolve host late.test") != NULL;
}

static bool eventually(bool (*condition)(struct rpc *r), struct rpc *r)
{
    int64_t deadline = mono_now() + WAIT_S * (int64_t)NS_PER_S;

    while (!condition(r)) {
        if (mono_now() > deadline)
            return false;
        mono_sleep_until(mono_now() + POLL_MS * (int64_t)NS_PER_MS);
    }
    return true;
}

static void link_comes_up(void **state)
{
    struct rpc *nodes[2];

    open_pair(*state, nodes);
    assert_true(eventually(is_up, nodes[0]));
    rpc_close(nodes[0]);
    rpc_close(nodes[1]);
}

static void unknown_name_is_reported_and_tried_again(void **state)
{
    struct rpc *nodes[2];

    (void)state;
    open_pair("late.test", nodes);
    assert_true(eventually(names_the_host, nodes[0]));
    late_name_exists = true;
    assert_true(eventually(is_up, nodes[0]));
    assert_false(names_the_host(nodes[0]));
    rpc_close(nodes[0]);
    rpc_close(nodes[1]);
}

int main(void)
{
    static char slow[] = "slow.test", many[] = "many.test";
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_prestate(link_comes_up, slow),
        cmocka_unit_test_prestate(link_comes_up, many),
        cmocka_unit_test(unknown_name_is_reported_and_tried_again),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
