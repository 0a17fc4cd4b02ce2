#include "storage/survivor.h"

#include <stdlib.h>

#include "base/check.h"
#include "storage/engine/engine_overlay.h"
#include "storage/group/group_int.h"
#include "storage/store_int.h"

struct survivor {
    struct engine *disk; /* borrowed */
    struct store *store; /* owned; it owns the overlay */
    struct store_hand env;
    struct plog_identity identity;
    node_id barred_by;
    struct err fatal;
};

/* The clock is unbounded and stands still, and nothing is sent or synced: no group can elect. */
static struct tt_interval no_time(void *arg, int64_t *out_mono_ns)
{
    (void)arg;
    *out_mono_ns = 1;
    return TT_VOID;
}

static void drop_message(void *arg, node_id to, enum rpc_channel ch, uint16_t type,
                         struct bytes payload)
{
    (void)arg;
    (void)to;
    (void)ch;
    (void)type;
    (void)payload;
}

static void ignore_step(void *arg, group_id group, const struct paxos_out *out)
{
    (void)arg;
    (void)group;
    (void)out;
}

static void ignore_trace(void *arg, group_id group, const char *line)
{
    (void)arg;
    (void)group;
    (void)line;
}

static void keep_fatal(void *arg, const struct err *err)
{
    struct survivor *s = arg;

    s->fatal = *err;
}

/* Ends with all committed intents resolved, so that the rows can be read from the engine. */
static enum status replay_group(struct group *g, bool *io_progress, struct err *err)
{
    enum status st = ST_OK;
    slot_no before;
    bool more;

    group_tick(g, true);
    do {
        before = tablet_applied(g->tablet);
        TRY(tablet_move(g->tablet, SIZE_MAX, &more, err));
        group_apply(g);
        *io_progress |= tablet_applied(g->tablet) > before;
    } while (more || tablet_applied(g->tablet) > before);
out:
    return st;
}

/* A split gives state to another group, which may have had its turn already. */
static enum status replay(struct survivor *s, struct err *err)
{
    enum status st = ST_OK;
    bool progress;

    do {
        progress = false;
        for (struct group *g = NULL; (g = store_next_group(s->store, g)) != NULL;)
            if (!group_is_over(g))
                TRY(replay_group(g, &progress, err));
    } while (progress && !store_failed(s->store));
    if (store_failed(s->store)) {
        *err = s->fatal;
        st = ST_FATAL;
    }
out:
    return st;
}

enum status survivor_open(struct engine *disk, struct survivor **out, struct err *err)
{
    struct survivor *s = xcalloc(1, sizeof *s);
    struct store_options opts = {.hand = &s->env, .on_fatal = keep_fatal, .on_fatal_arg = s};
    enum status st;

    s->disk = disk;
    s->env = (struct store_hand){
        .now = no_time, .send = drop_message, .stepped = ignore_step, .line = ignore_trace};
    st = plog_read_identity(disk, &s->identity, err);
    if (st == ST_NOTFOUND)
        st = err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                     "the store is empty: no node has run on it");
    TRY(st);
    TRY(plog_refused(disk, &s->barred_by, err));
    opts.cluster = s->identity.cluster;
    opts.node = s->identity.node;
    opts.overlay = engine_overlay_open(disk);
    TRY(store_open(&opts, &s->store, err));
    TRY(replay(s, err));
    *out = s;
    s = NULL;
out:
    survivor_close(s);
    return st;
}

void survivor_close(struct survivor *s)
{
    if (s == NULL)
        return;
    store_close(s->store);
    free(s);
}

node_id survivor_node(const struct survivor *s)
{
    return s->identity.node;
}

const char *survivor_cluster_name(const struct survivor *s)
{
    return s->identity.cluster;
}

struct store *survivor_store(struct survivor *s)
{
    return s->store;
}

struct paxos_config survivor_members(struct group *g)
{
    slot_no at;
    const struct paxos_config *c =
        group_is_over(g) ? NULL : paxos_config_at(g->paxos, g->view.last, &at);

    return c != NULL ? *c : (struct paxos_config){.n = 0};
}

/* A refusal in the store's own name. Earlier releases obey it too. */
enum status survivor_bar(struct survivor *s, struct err *err)
{
    enum status st = plog_note_refused(s->disk, s->identity.node, err);

    if (st == ST_OK)
        s->barred_by = s->identity.node;
    return st;
}

bool survivor_is_barred(const struct survivor *s)
{
    return s->barred_by != 0;
}
