/* The versions in a handshake: what each side announces, and whether the two can work together. */
#include <stdio.h>

#include "base/rpc_int.h"
#include "base/version.h"

static uint32_t own_minimum(const struct rpc *r)
{
    return r->admission.version == NULL
               ? 0
               : atomic_load_explicit(&r->admission.version->minimum, memory_order_relaxed);
}

uint16_t rpc_wire_min(const struct rpc *r)
{
    uint32_t minimum = own_minimum(r);

    if (minimum == 0)
        return RPC_WIRE_MIN;
    return minimum >= feature_version(FEATURE_VERSIONED_PEERS) ? RPC_WIRE_VERSIONS : RPC_WIRE_REST;
}

/* u32 each: the oldest and the latest version of the binary, the one in force, the minimum and the
 * bootstrap version. Then the cluster's id and the name of the release. */
void rpc_put_versions(const struct rpc *r, const struct rpc_versions *own, struct buf *out)
{
    /* In this order the version in force cannot exceed the minimum. */
    uint32_t in_force =
        r->admission.version == NULL ? 0 : atomic_load(&r->admission.version->in_force);
    uint32_t minimum =
        r->admission.version == NULL ? 0 : atomic_load(&r->admission.version->minimum);

    buf_put_u32(out, VERSION_OLDEST);
    buf_put_u32(out, VERSION_LATEST);
    buf_put_u32(out, in_force);
    buf_put_u32(out, minimum);
    buf_put_u32(out, own->bootstrap);
    buf_put(out, own->cluster_id.bytes, sizeof own->cluster_id.bytes);
    buf_put_bytes(out, bytes_str(version_release()));
}

static void get_release(struct rd *rd, struct rpc_versions *out)
{
    struct bytes name = rd_bytes(rd);

    for (size_t i = 0; i < name.len && i < sizeof out->release - 1; i++) {
        bool printable = name.ptr[i] > ' ' && name.ptr[i] <= '~' && name.ptr[i] != '"';

        out->release[i] = printable ? (char)name.ptr[i] : '?';
    }
}

void rpc_get_versions(struct rd *rd, uint16_t wire, struct rpc_versions *out)
{
    struct bytes id;

    if (wire < RPC_WIRE_REST) {
        *out = (struct rpc_versions){.release = "older than 0.1.0"};
        return;
    }
    if (wire < RPC_WIRE_VERSIONS) {
        *out = (struct rpc_versions){
            .oldest = 1, .latest = 1, .in_force = 1, .minimum = 1, .release = "0.1.0"};
        return;
    }
    *out = (struct rpc_versions){.oldest = rd_u32(rd)};
    out->latest = rd_u32(rd);
    out->in_force = rd_u32(rd);
    out->minimum = rd_u32(rd);
    out->bootstrap = rd_u32(rd);
    id = rd_raw(rd, sizeof out->cluster_id.bytes);
    get_release(rd, out);
    if (out->in_force > out->minimum)
        rd->bad = true;
    if (!rd->bad)
        memcpy(out->cluster_id.bytes, id.ptr, id.len);
}

bool rpc_versions_conflict(const struct rpc *r, node_id peer, const struct rpc_versions *its,
                           char why[static RPC_REFUSAL_MAX])
{
    uint32_t minimum = own_minimum(r);

    if (its->latest < minimum) {
        (void)snprintf(why, RPC_REFUSAL_MAX,
                       "node %u requires cluster version %u, which node %u (release %s) does not "
                       "support",
                       r->node, minimum, peer, its->release);
        return true;
    }
    if (its->minimum > VERSION_LATEST) {
        (void)snprintf(why, RPC_REFUSAL_MAX,
                       "node %u requires cluster version %u, which node %u (release %s) does not "
                       "support",
                       peer, its->minimum, r->node, version_release());
        return true;
    }
    return false;
}

void rpc_describe_older_peer(const struct rpc *r, node_id peer, char why[static RPC_REFUSAL_MAX])
{
    (void)snprintf(why, RPC_REFUSAL_MAX,
                   "node %u requires cluster version %u, which node %u (an older release) does not "
                   "support",
                   r->node, own_minimum(r), peer);
}

bool conn_is_outdated(const struct conn *c)
{
    return c->peer_latest < own_minimum(c->rpc);
}
