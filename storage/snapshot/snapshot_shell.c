#include "storage/snapshot/snapshot_shell.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/rpc_types.h"
#include "storage/group/group_int.h"
#include "storage/snapshot/snapshot_shell_int.h"

enum {
    INBOX_MAX = 32 * 1024 * 1024, /* bytes */
    IDLE_NS = 1 * NS_PER_S
};

struct snapshots *snapshots_new(struct store *s)
{
    struct snapshots *sh = xcalloc(1, sizeof *sh);

    sh->store = s;
    sh->n_streams = s->identity.incarnation << 32; /* numbers of other starts are never met again */
    inbox_init(&sh->inbox, INBOX_MAX, &sh->waker);
    snapshot_claims_init(&sh->claims);
    return sh;
}

void snapshots_wake(struct snapshots *sh)
{
    waker_call(&sh->waker);
}

/* Messages. */

void snapshot_send_encoded(struct snapshots *sh, node_id to, struct bytes message)
{
    const struct store_hand *hand = sh->store->o.hand;

    if (hand != NULL)
        hand->send(hand->arg, to, RPC_BULK, STORE_RPC_SNAPSHOT, message);
    else if (sh->store->rpc != NULL)
        rpc_send(sh->store->rpc, to, RPC_BULK, STORE_RPC_SNAPSHOT, message);
}

void snapshot_send_msg(struct snapshots *sh, node_id to, const struct snapshot_msg *m)
{
    buf_reset(&sh->out);
    snapshot_msg_encode(&sh->out, m);
    snapshot_send_encoded(sh, to, buf_bytes(&sh->out));
}

void snapshot_send_end(struct snapshots *sh, node_id to, group_id group, uint64_t stream,
                       enum snapshot_end why)
{
    struct snapshot_msg m = {.kind = SNAPSHOT_END, .group = group, .stream = stream, .why = why};

    snapshot_send_msg(sh, to, &m);
}

void snapshots_deliver(void *arg, const struct rpc_msg *msg)
{
    struct snapshots *sh = arg;
    struct arrival a = {.from = msg->from, .payload = msg->payload};

    if (msg->type == STORE_RPC_SNAPSHOT && !msg->wants_reply)
        (void)inbox_put(&sh->inbox, &a); /* full: the receiver asks again */
}

static void on_message(struct snapshots *sh, node_id from, struct bytes payload)
{
    struct snapshot_msg m;

    if (!snapshot_msg_decode(payload, &m)) {
        log_event(sh->store->o.log, LOG_WARN, "snapshot.malformed", "from=%u bytes=%zu", from,
                  payload.len);
        return;
    }
    switch (m.kind) {
    case SNAPSHOT_ASK:
    case SNAPSHOT_FETCH:
        send_on_msg(sh, from, &m);
        break;
    case SNAPSHOT_DELEGATE:
    case SNAPSHOT_PROGRESS:
    case SNAPSHOT_RESULT:
        delegate_on_msg(sh, from, &m);
        break;
    case SNAPSHOT_READY:
        claims_resume(sh, from);
        break;
    case SNAPSHOT_OFFER:
    case SNAPSHOT_DELEGATED_OFFER:
    case SNAPSHOT_CHUNK:
        fetch_on_msg(sh, from, &m);
        break;
    case SNAPSHOT_END:
        if (m.why == SNAPSHOT_GONE)
            fetch_on_msg(sh, from, &m);
        else
            send_on_msg(sh, from, &m);
        break;
    }
}

static void take_inbox(struct snapshots *sh)
{
    struct arrival a;

    inbox_take(&sh->inbox);
    while (!sh->frozen && inbox_next(&sh->inbox, &a))
        on_message(sh, a.from, a.payload);
}

/* Rounds. */

int64_t snapshots_round(struct snapshots *sh)
{
    int64_t mono, wake, other;

    take_inbox(sh);
    mono = store_mono(sh->store);
    if (sh->frozen)
        return mono + IDLE_NS;
    wake = send_round(sh, mono);
    other = fetch_round(sh, mono);
    wake = other < wake ? other : wake;
    return wake < mono + IDLE_NS ? wake : mono + IDLE_NS;
}

static void *run(void *arg)
{
    struct snapshots *sh = arg;

    pthread_setname_np(pthread_self(), "mrd-snapshot");
    while (!atomic_load(&sh->stop) && !store_failed(sh->store)) {
        int64_t wake = snapshots_round(sh), mono = mono_now();

        if (wake > mono)
            waker_wait(&sh->waker, wake - mono);
    }
    return NULL;
}

void snapshots_start(struct snapshots *sh)
{
    store_thread(&sh->thread, run, sh);
    sh->started = true;
}

void snapshots_stop(struct snapshots *sh)
{
    atomic_store(&sh->stop, true);
    snapshots_wake(sh);
    if (sh->started)
        pthread_join(sh->thread, NULL);
    sh->started = false;
}

void snapshots_free(struct snapshots *sh)
{
    if (sh == NULL)
        return;
    ASSERT(!sh->started);
    send_stop(sh);
    fetch_stop(sh);
    inbox_fini(&sh->inbox);
    buf_fini(&sh->out);
    snapshot_claims_fini(&sh->claims);
    free(sh);
}
