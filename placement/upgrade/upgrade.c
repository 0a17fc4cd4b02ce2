/* The background task of each node: it bootstraps the version, and follows the cluster's rows. */
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "placement/upgrade/cluster_rows.h"
#include "placement/upgrade/upgrade_int.h"
#include "txn/run.h"

enum {
    RETRY_MS = 100,
    FOLLOW_MS = 3000,     /* while a later version may be finalized */
    IDLE_MS = 3600 * 1000 /* when there is nothing left to learn */
};

struct upgrade *upgrade_new(const struct upgrade_options *opts)
{
    struct upgrade *u = xcalloc(1, sizeof *u);

    u->o = *opts;
    u->local = store_version_of(opts->store);
    finalize_register(u);
    return u;
}

void upgrade_stop(struct upgrade *u)
{
    if (u != NULL)
        __atomic_store_n(&u->stop, true, __ATOMIC_RELAXED);
}

void upgrade_free(struct upgrade *u)
{
    free(u);
}

/* Raises the minimum of the nodes that are connected. ST_REJECT: one of them refuses. */
static enum status raise_connected(struct upgrade *u, uint32_t version, struct err *err)
{
    const struct upgrade_transport *transport = &u->o.transport;
    struct version_poll poll;
    struct arena mem;
    size_t n = 0;
    enum status st;

    arena_init(&mem, 0);
    poll = upgrade_poll(u, (struct version_request){VERSION_OP_RAISE, 0, version}, &mem);
    for (size_t i = 0; i < poll.n; i++) {
        const struct node_version *is = &poll.replies[i].is;

        if (is->answers || transport->is_up(transport->arg, is->node))
            poll.replies[n++] = poll.replies[i];
    }
    poll.n = n;
    poll.unasked = 0;
    st = version_poll_check(&poll, version, err);
    arena_fini(&mem);
    return st;
}

static enum status commit_version(struct txn *t, void *arg, struct err *err)
{
    const uint32_t *version = arg;
    uint32_t committed;
    enum status st;

    TRY(cluster_version_read(t, TXN_LOCK_EXCLUSIVE, &committed, err));
    if (committed < *version)
        TRY(cluster_version_write(t, *version, err));
out:
    return st;
}

static void announce(struct upgrade *u, uint32_t version)
{
    struct arena mem;

    arena_init(&mem, 0);
    /* A node that misses this reads the row. */
    (void)upgrade_poll(u, (struct version_request){VERSION_OP_ACTIVATE, 0, version}, &mem);
    arena_fini(&mem);
}

/* U6: a new cluster needs no job, and does not wait for initial members that have yet to start. */
static enum status bootstrap(struct upgrade *u, uint32_t version, const struct txn_patience *how,
                             struct err *err)
{
    enum status st = raise_connected(u, version, err);

    if (st == ST_REJECT) {
        log_err(u->o.log, LOG_INFO, "version.bootstrap_declined", err);
        return store_version_lower(u->local, 0, err);
    }
    TRY(st);
    TRY(txn_run(u->o.space, (struct txn_work){commit_version, &version, .idempotent = true}, how,
                err));
    announce(u, version);
    TRY(store_version_activate(u->local, version, err));
out:
    return st;
}

/* Catches what the job's requests have missed: a committed version, or the end of an attempt. */
static enum status follow(struct upgrade *u, const struct txn_patience *how, struct err *err)
{
    /* Taken before the read, which therefore sees the job that has raised this minimum. */
    struct version_state before = store_version_state(u->local);
    struct finalize_state cluster;
    enum status st;

    TRY(finalize_look(u, how, &cluster, err));
    TRY(store_version_activate(u->local, cluster.version, err));
    if (before.minimum > cluster.version && before.bootstrap == 0 &&
        (!cluster.is_active || cluster.is_cancelling || cluster.job != before.attempt))
        TRY(store_version_lower(u->local, before.attempt, err));
out:
    return st;
}

static enum status learn(struct upgrade *u, struct err *err)
{
    const struct txn_patience how = {.cancel = &u->stop};
    struct cluster_id id;
    uint32_t version;
    enum status st;

    /* This waits for a quorum, whose nodes have then announced their bootstrap versions. */
    TRY(cluster_id_get(u->o.space, &how, &id, err));
    TRY(store_version_catch_up(u->local, err));
    if (store_version_state(u->local).in_force < VERSION_LATEST)
        TRY(follow(u, &how, err));
    version = store_version_state(u->local).bootstrap;
    if (version != 0)
        TRY(bootstrap(u, version, &how, err));
out:
    return st;
}

int64_t upgrade_round(struct upgrade *u)
{
    struct err err;

    if (learn(u, &err) != ST_OK) {
        log_err(u->o.log, LOG_DEBUG, "version.refresh_failed", &err);
        return RETRY_MS * (int64_t)NS_PER_MS;
    }
    return (store_version_state(u->local).in_force < VERSION_LATEST ? FOLLOW_MS : IDLE_MS) *
           (int64_t)NS_PER_MS;
}
