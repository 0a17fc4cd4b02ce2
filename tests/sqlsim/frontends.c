/* The PostgreSQL port of a node, on a Unix socket that has no file. */
#include <sys/socket.h>
#include <sys/un.h>

#include "tests/sqlsim/world.h"
#include "tools/meridiand/pgwire/delegations_int.h"
#include "tools/meridiand/sql_backend.h"

/* Without a name, the kernel chooses an abstract one. */
static int listen_unnamed(void)
{
    const struct sockaddr unnamed = {.sa_family = AF_UNIX};
    const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);

    if (fd < 0 || bind(fd, &unnamed, sizeof unnamed.sa_family) != 0 || listen(fd, SOMAXCONN) != 0)
        abort();
    return fd;
}

void frontends_start(struct node *n)
{
    struct frontend_options o = {.node = n->id,
                                 .socket_port = "0",
                                 .backend = &sql_backend,
                                 .db = n->db,
                                 .auth = AUTH_TRUST,
                                 .log = n->log,
                                 .metrics = n->metrics};
    struct err err;

    o.delegations = n->delegations = delegations_new(n->rpc, n->space, NULL, "sim");
    if (frontend_open(&o, &n->frontend, &err) != ST_OK)
        world_fail("a frontend does not open: %s", err.msg);
    n->frontend->local_fd = listen_unnamed();
    if (frontend_start(n->frontend, &err) != ST_OK)
        world_fail("a frontend does not start: %s", err.msg);
}

void frontends_count(struct node *n)
{
    if (n->frontend == NULL)
        return;
    n->world->counts.delegated += metric_get(n->delegations->m_batches);
    n->world->counts.lost_batches += metric_get(n->delegations->m_lost);
}

int frontends_connect(const struct node *n)
{
    struct sockaddr_un address;
    socklen_t len = sizeof address;
    const int fd = socket(AF_UNIX, SOCK_STREAM, 0);

    if (fd < 0 || getsockname(n->frontend->local_fd, (struct sockaddr *)&address, &len) != 0 ||
        connect(fd, (struct sockaddr *)&address, len) != 0)
        abort();
    return fd;
}
