#include "tools/meridiand/cluster_change.h"

#include <stdio.h>

#include "placement/manual.h"
#include "placement/upgrade/upgrade.h"
#include "sql/parse/ast.h"
#include "sql/session/session.h"
#include "tools/meridiand/drill/drill.h"
#include "tools/meridiand/status/cluster_info.h"
#include "txn/admin/erase.h"

_Static_assert((int)CLUSTER_NODES_MAX <= (int)PAXOS_MEMBERS_MAX,
               "a change has room for all that a statement names");

static struct manual_patience patience_of(const struct cluster_patience *how)
{
    return (struct manual_patience){how->deadline_mono_ns, how->cancel, how->leave, how->say,
                                    how->say_arg};
}

static enum status by_hand(struct driver *d, enum manual_kind kind,
                           const struct alter_cluster_stmt *what, const struct manual_patience *how,
                           struct err *err)
{
    struct manual_change change = {.kind = kind, .group = what->group, .n_nodes = what->n_nodes};

    for (size_t i = 0; i < what->n_nodes; i++)
        change.nodes[i] = (struct members_place){
            .node = what->nodes[i],
            .part = what->parts[i] == CLUSTER_LEARNER ? PAXOS_PART_LEARNER : PAXOS_PART_VOTER,
            .witness = what->parts[i] == CLUSTER_WITNESS};
    return manual_change(d, &change, how, err);
}

static enum status purge_dropped(struct txn_space *space, const struct cluster_patience *how,
                                 struct err *err)
{
    const struct txn_patience limits = {how->deadline_mono_ns, how->cancel};
    char text[128];
    node_id down = 0;
    enum status st = txn_purge_dropped(space, &limits, &down, err);

    if (down != 0) {
        (void)snprintf(text, sizeof text,
                       "node %u is down and keeps its dropped rows until it is back", down);
        how->say(how->say_arg, text);
    }
    return st;
}

enum status cluster_change(void *arg, const struct alter_cluster_stmt *what,
                           const struct cluster_patience *how, struct err *err)
{
    const struct cluster_info *info = arg;
    const struct manual_patience patience = patience_of(how);
    const struct upgrade_wait upgrade_wait = {how->deadline_mono_ns, how->cancel, how->leave,
                                              how->say, how->say_arg};

    switch (what->change) {
    case CLUSTER_ADD:
        return by_hand(info->driver, MANUAL_ADD, what, &patience, err);
    case CLUSTER_REMOVE:
        return by_hand(info->driver, MANUAL_REMOVE, what, &patience, err);
    case CLUSTER_REPLACE:
        return by_hand(info->driver, MANUAL_REPLACE, what, &patience, err);
    case CLUSTER_MOVE:
        return by_hand(info->driver, MANUAL_MOVE, what, &patience, err);
    case CLUSTER_PREFER:
        return by_hand(info->driver, MANUAL_PREFER, what, &patience, err);
    case CLUSTER_LEADER:
        return by_hand(info->driver, MANUAL_LEADER, what, &patience, err);
    case CLUSTER_DRAIN:
        return manual_drain(info->driver, what->nodes[0], &patience, err);
    case CLUSTER_DRILL:
        return drills_run(info->drills, what->drill.kill, what->drill.length, what->drill.abort_if,
                          how, err);
    case CLUSTER_PAUSE:
        return driver_ask(info->driver, DRIVER_PAUSE, err);
    case CLUSTER_RESUME:
        return driver_ask(info->driver, DRIVER_RESUME, err);
    case CLUSTER_RESET:
        return driver_unpin_all(info->driver, err);
    case CLUSTER_PURGE:
        return purge_dropped(info->space, how, err);
    case CLUSTER_SET_VERSION:
        return upgrade_finalize(info->upgrade, what->version, &upgrade_wait, err);
    case CLUSTER_RESET_VERSION:
        return upgrade_reset(info->upgrade, &upgrade_wait, err);
    }
    return ST_OK;
}
