/* Links over [::1], in a network namespace that has only a loopback interface. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <arpa/inet.h>
#include <net/if.h>
#include <sched.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/rpc.h"

enum { WAIT_S = 60, POLL_MS = 10 };

/* The C library takes any address but 127.0.0.1 for proof that a host has IPv4. Returns false
 * without the privilege, or without IPv6 in the kernel. */
static bool become_ipv4_host(void)
{
    struct sockaddr_in second = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK + 1)}};
    struct ifreq up = {.ifr_name = "lo", .ifr_flags = IFF_UP}, alias = {.ifr_name = "lo:1"};
    int fd;

    if (access("/proc/net/if_inet6", F_OK) != 0 || unshare(CLONE_NEWNET) != 0)
        return false;
    fd = socket(AF_INET, SOCK_DGRAM, 0);
    memcpy(&alias.ifr_addr, &second, sizeof second);
    assert_int_equal(ioctl(fd, SIOCSIFFLAGS, &up), 0);
    assert_int_equal(ioctl(fd, SIOCSIFADDR, &alias), 0);
    (void)close(fd);
    return true;
}

static void ipv6_loopback_works_without_another_ipv6_address(void **state)
{
    static const struct rpc_peer_addr addrs[] = {{1, "[::1]:7001"}, {2, "[::1]:7002"}};
    int64_t deadline = mono_now() + WAIT_S * (int64_t)NS_PER_S;
    struct rpc *nodes[2];

    (void)state;
    if (!become_ipv4_host())
        skip();
    for (size_t i = 0; i < 2; i++) {
        struct rpc_options opts = {.cluster = "ipv6",
                                   .node = addrs[i].node,
                                   .incarnation = 1,
                                   .listen_addr = addrs[i].addr,
                                   .peers = &addrs[1 - i],
                                   .n_peers = 1};

        assert_int_equal(rpc_open(&opts, &nodes[i], NULL), ST_OK);
        rpc_start(nodes[i]);
    }
    while (!rpc_peer_up(nodes[0], 2)) {
        assert_true(mono_now() < deadline);
        mono_sleep_until(mono_now() + POLL_MS * (int64_t)NS_PER_MS);
    }
    rpc_close(nodes[0]);
    rpc_close(nodes[1]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ipv6_loopback_works_without_another_ipv6_address),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
