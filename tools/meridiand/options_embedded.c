#include "tools/meridiand/options_embedded.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"

enum { CACHE_MIB = 64 };

static const char *flag_of_a_cluster(const struct options *o)
{
    return o->n_peers > 0                                 ? "peer"
           : o->join                                      ? "join"
           : o->node > 1                                  ? "node"
           : o->advertise_rpc != NULL                     ? "advertise-rpc"
           : strcmp(o->listen_rpc, OPTIONS_RPC_ADDR) != 0 ? "listen-rpc"
           : strcmp(o->time, "auto") != 0                 ? "time"
           : o->socket_dir != NULL                        ? "socket-dir"
                                                          : NULL;
}

enum status embedded_check_options(struct options *o, struct err *err)
{
    const char *flag = flag_of_a_cluster(o);

    if (!o->embedded && o->stop_when_unused)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "--stop-when-unused requires --embedded");
    if (!o->embedded)
        return ST_OK;
    if (flag != NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                      "--%s does not apply to an embedded database", flag);
        return err_hint(err, "To make it the first node of a cluster, run meridiand --node 1 "
                             "--data DIR with a real clock source, such as --time chrony.");
    }
    o->node = 1;
    free(o->listen_rpc);
    o->listen_rpc = xstrdup("none");
    if (o->cache_bytes == 0)
        o->cache_bytes = (int64_t)CACHE_MIB << 20;
    return ST_OK;
}
