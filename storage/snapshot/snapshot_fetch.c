/* The receiver of snapshots. */
#include "base/check.h"
#include "base/mutant.h"
#include "storage/cluster/store_version.h"
#include "storage/group/group_int.h"
#include "storage/snapshot/snapshot_shell_int.h"
#include "storage/upkeep.h"

enum {
    FETCH_AGAIN_NS = 1 * NS_PER_S,
    QUIET_NS = 2 * NS_PER_S, /* so long without an answer: whoever offers another stream is heard */
    RETRY_NS = 200 * NS_PER_MS, /* a full disk, a checkpoint that failed */
    ASK_NS = 1 * NS_PER_S,
    INVITE_NS = 20 * NS_PER_MS,
    LINGER_MIN_NS = 10 * NS_PER_MS,
    SHARE_NS =
        1 * NS_PER_S /* an install waits at most so long for others to share its checkpoint */
};

static const int64_t silence_max_ns = 30LL * NS_PER_S;

static void answer(struct snapshots *sh, const struct snapshot_source *s, enum snapshot_end why)
{
    snapshot_send_end(sh, s->from, s->group->number, s->stream, why);
}

/* One step of installing; tests stop the node at each. */
static bool freezes(struct snapshots *sh)
{
    if (!sh->frozen && FAULT(sh->store->o.faults, "snapshot.step"))
        sh->frozen = true;
    return sh->frozen;
}

static struct snapshot_fetch *find_in_state(struct snapshots *sh, enum fetch_state state)
{
    for (size_t i = 0; i < SNAPSHOT_FETCHES; i++)
        if (sh->fetches[i].state == state)
            return &sh->fetches[i];
    return NULL;
}

/* Returns the stream that is being installed in the group, or waits for its checkpoint; or NULL. */
static const struct snapshot_source *source_of(const struct snapshots *sh, const struct group *g)
{
    for (size_t i = 0; i < SNAPSHOT_FETCHES; i++)
        if (sh->fetches[i].state != FETCH_NONE && sh->fetches[i].source.group == g)
            return &sh->fetches[i].source;
    for (size_t i = 0; i < sh->installed.n; i++)
        if (sh->installed.at[i].group == g)
            return &sh->installed.at[i];
    return NULL;
}

static size_t count_fetches(const struct snapshots *sh)
{
    size_t n = 0;

    for (size_t i = 0; i < SNAPSHOT_FETCHES; i++)
        n += sh->fetches[i].state != FETCH_NONE;
    return n;
}

static bool has_room(const struct snapshots *sh)
{
    size_t n = count_fetches(sh);

    return n < SNAPSHOT_FETCHES && n + sh->installed.n < SNAPSHOT_INSTALLED_MAX;
}

/* The stream is over. If the tablet was touched it stays with this thread, which asks for another. */
static void forget(struct snapshots *sh, struct snapshot_fetch *f)
{
    snapshot_install_free(f->install);
    f->install = NULL;
    f->state = FETCH_NONE;
    sh->invite_mono = 0;
}

void fetch_stop(struct snapshots *sh)
{
    for (size_t i = 0; i < SNAPSHOT_FETCHES; i++) {
        forget(sh, &sh->fetches[i]);
        buf_fini(&sh->fetches[i].head);
        buf_fini(&sh->fetches[i].chunk);
    }
    ARRAY_FINI(&sh->refused);
}

static void give_up(struct snapshots *sh, struct snapshot_fetch *f, enum snapshot_end why,
                    const char *event, const struct err *err)
{
    log_event(sh->store->o.log, LOG_WARN, event, "group=%llu from=%u %s",
              (unsigned long long)f->source.group->number, f->source.from,
              err != NULL ? err->msg : "");
    answer(sh, &f->source, why);
    forget(sh, f);
}

static void fetch(struct snapshots *sh, struct snapshot_fetch *f, uint64_t seq)
{
    struct snapshot_msg m = {.kind = SNAPSHOT_FETCH,
                             .group = f->source.group->number,
                             .stream = f->source.stream,
                             .seq = seq};

    f->sent_mono = store_mono(sh->store);
    snapshot_send_msg(sh, f->source.from, &m);
}

/* Handles an error of the engine. Returns whether the step is repeated, at *out_retry_mono. */
static bool waits(struct snapshots *sh, enum status st, const struct err *err,
                  int64_t *out_retry_mono)
{
    if (st == ST_FATAL)
        store_fatal(sh->store, err);
    else if (store_is_disk_full(st, err))
        store_set_full(sh->store, STORE_FULL_APPLY, err);
    else if (st != ST_RETRY)
        return false;
    *out_retry_mono = store_mono(sh->store) + RETRY_NS;
    return true;
}

/* Steps. */

static struct snapshot_head head_of(const struct snapshot_fetch *f)
{
    struct rd r = rd_of(buf_bytes(&f->head));
    struct snapshot_head head;
    bool good = snapshot_head_decode(&r, &head);

    ASSERT(good); /* it was when it came */
    return head;
}

/* Each key has one owner here. Who still holds some of these has not applied a split yet, and will; or was merged, and gives way. */
static bool is_taken(struct snapshots *sh, const struct snapshot_head *head)
{
    for (struct group *g = NULL; (g = registry_next(sh->store->groups, g)) != NULL;) {
        struct bytes start = head->range.start, end = head->range.end;

        if (g->number == head->group || head->range.none ||
            !range_cut(tablet_range(g->tablet), &start, &end))
            continue;
        if (source_of(sh, g) != NULL) /* N9: it cannot release its keys during its own install */
            return true;
        if (!group_may_give_way(g, head->group, &head->range)) {
            atomic_store(&g->in_the_way, true); /* for good, if this node has no part in it */
            group_mark(g);
            return true;
        }
    }
    return false;
}

/* N9: keys change their owner for one snapshot at a time, from this request until its mark. */
static void ask_for_tablet(struct snapshots *sh, struct snapshot_fetch *f)
{
    struct snapshot_head head = head_of(f);

    if (find_in_state(sh, FETCH_ASKED) != NULL)
        return;
    if (is_taken(sh, &head) || !group_install_ask(f->source.group, f->decided, &head.range)) {
        answer(sh, &f->source, SNAPSHOT_REFUSED);
        forget(sh, f);
        return;
    }
    f->state = FETCH_ASKED;
}

static void begin(struct snapshots *sh, struct snapshot_fetch *f)
{
    struct snapshot_head head = head_of(f);
    struct group *g = f->source.group;
    enum status st;
    struct err err;

    if (freezes(sh))
        return;
    snapshots_note_clear(sh);
    st = snapshot_begin(g->tablet, &head, &f->install, &err);
    if (st == ST_OK) {
        f->state = FETCH_GOING;
        f->heard_mono = store_mono(sh->store);
        fetch(sh, f, 1);
    } else if (!waits(sh, st, &err, &f->retry_mono)) {
        if (tablet_usable(g->tablet)) /* nothing was touched */
            group_install_end(g, false);
        give_up(sh, f, SNAPSHOT_REFUSED, "snapshot.refused", &err);
    }
}

static void look_for_tablet(struct snapshots *sh, struct snapshot_fetch *f)
{
    struct group *g = f->source.group;

    switch (group_install_state(g)) {
    case GROUP_INSTALL_GRANTED:
        if (g->claimed != NULL)
            begin(sh, f);
        else
            give_up(sh, f, SNAPSHOT_REFUSED, "snapshot.refused", NULL);
        break;
    case GROUP_INSTALL_REFUSED:
        group_install_end(g, false);
        give_up(sh, f, SNAPSHOT_REFUSED, "snapshot.refused", NULL);
        break;
    case GROUP_INSTALL_ASKED: /* the worker wakes this thread */
    case GROUP_INSTALL_CLEARING:
        break;
    case GROUP_INSTALL_NONE:
    case GROUP_INSTALL_READY:
        ASSERT(false);
    }
}

static void await_checkpoint(struct snapshots *sh, struct snapshot_fetch *f)
{
    struct snapshot_installed *in = &sh->installed;

    ASSERT(in->n < SNAPSHOT_INSTALLED_MAX);
    in->last_mono = store_mono(sh->store);
    if (in->n == 0)
        in->first_mono = in->last_mono;
    in->at[in->n++] = f->source;
    forget(sh, f);
}

static void put(struct snapshots *sh, struct snapshot_fetch *f, const struct snapshot_chunk *c)
{
    bool finished = false;
    enum status st;
    struct err err;

    if (freezes(sh))
        return;
    st = snapshot_put(f->install, c, &finished, &err);
    f->state = FETCH_GOING;
    if (st == ST_OK) {
        store_set_full(sh->store, STORE_FULL_APPLY, NULL);
        if (finished)
            await_checkpoint(sh, f);
    } else if (waits(sh, st, &err, &f->retry_mono)) {
        f->state = FETCH_PUTTING;
    } else {
        give_up(sh, f, SNAPSHOT_FAILED, "snapshot.failed", &err);
    }
}

static void put_again(struct snapshots *sh, struct snapshot_fetch *f)
{
    struct rd r = rd_of(buf_bytes(&f->chunk));
    struct snapshot_chunk c;
    bool good = snapshot_chunk_decode(&r, &c);

    ASSERT(good); /* it was when it came */
    put(sh, f, &c);
}

static int64_t step(struct snapshots *sh, struct snapshot_fetch *f, int64_t mono)
{
    if (f->state == FETCH_NONE)
        return INT64_MAX;
    if (f->retry_mono > mono)
        return f->retry_mono;
    f->retry_mono = 0;
    if (f->state == FETCH_ASKED)
        look_for_tablet(sh, f);
    if (f->state == FETCH_PUTTING)
        put_again(sh, f);
    if (f->state == FETCH_GOING && mono - f->heard_mono > silence_max_ns)
        give_up(sh, f, SNAPSHOT_FAILED, "snapshot.silence", NULL);
    else if (f->state == FETCH_GOING && mono - f->sent_mono >= FETCH_AGAIN_NS)
        fetch(sh, f, snapshot_next(f->install));
    if (f->retry_mono != 0)
        return f->retry_mono;
    return f->state == FETCH_GOING ? f->sent_mono + FETCH_AGAIN_NS : INT64_MAX;
}

/* Checkpoints. */

/* While other snapshots arrive, the first install waits for them up to SHARE_NS. Otherwise the last
 * one waits as long as a checkpoint takes, which at worst doubles its delay. */
static int64_t checkpoint_at(const struct snapshots *sh)
{
    const struct snapshot_installed *in = &sh->installed;
    int64_t at = in->first_mono + SHARE_NS;

    if (in->n == SNAPSHOT_INSTALLED_MAX)
        at = in->last_mono;
    else if (count_fetches(sh) == 0 && sh->refused.n == 0)
        at = snapshot_earlier(at, in->last_mono + LINGER_MIN_NS + in->checkpoint_ns);
    return at > in->retry_mono ? at : in->retry_mono;
}

static void return_tablet(struct snapshots *sh, const struct snapshot_source *s)
{
    log_event(sh->store->o.log, LOG_INFO, "snapshot.installed", "group=%llu from=%u slot=%llu",
              (unsigned long long)s->group->number, s->from,
              (unsigned long long)tablet_applied(s->group->tablet));
    metric_add(sh->store->m.snapshots_installed, 1);
    answer(sh, s, SNAPSHOT_DONE);
    group_install_end(s->group, true);
}

/* N7: the data is durable before the log may lose what led there. */
static void make_durable(struct snapshots *sh)
{
    struct snapshot_installed *in = &sh->installed;
    int64_t began = store_mono(sh->store);
    struct err err;
    enum status st;

    if (freezes(sh))
        return;
    st = MUTATED(install_without_checkpoint) ? ST_OK : upkeep_checkpoint(sh->store->upkeep, &err);
    in->checkpoint_ns = store_mono(sh->store) - began;
    for (size_t i = 0; i < SNAPSHOT_FETCHES; i++) { /* their senders were not silent meanwhile */
        sh->fetches[i].heard_mono += in->checkpoint_ns;
        sh->fetches[i].sent_mono += in->checkpoint_ns;
    }
    if (st != ST_OK) {
        if (!waits(sh, st, &err, &in->retry_mono))
            in->retry_mono = store_mono(sh->store) + RETRY_NS;
        return;
    }
    if (freezes(sh))
        return;
    for (size_t i = 0; i < in->n; i++)
        return_tablet(sh, &in->at[i]);
    in->n = 0;
    sh->asked_mono = 0; /* the next one is asked for at once */
}

/* Rounds. */

/* Tablets that a crash, or a stream that broke off, has left without state. */
static void ask(struct snapshots *sh, int64_t mono)
{
    struct store *s = sh->store;

    if (mono - sh->asked_mono < ASK_NS)
        return;
    sh->asked_mono = mono;
    group_scan_begin(&sh->ask_scan, s, 0); /* a group without state stays awake */
    for (struct group *g; (g = group_scan_next(&sh->ask_scan)) != NULL;) {
        struct snapshot_msg m = {.kind = SNAPSHOT_ASK, .group = g->number};
        node_id leader = group_leader(g);

        if (group_install_state(g) != GROUP_INSTALL_GRANTED || leader == 0 || leader == s->o.node ||
            atomic_load(&g->left) || source_of(sh, g) != NULL)
            continue;
        snapshot_send_msg(sh, leader, &m);
        return; /* one at a time */
    }
}

/* Ends the pause of the sender that has waited longest. It may have nothing left to send, so the
 * next one follows soon. */
static int64_t invite(struct snapshots *sh, int64_t mono)
{
    if (sh->refused.n > 0 && mono >= sh->invite_mono) {
        snapshot_send_msg(sh, sh->refused.items[0], &(struct snapshot_msg){.kind = SNAPSHOT_READY});
        ARRAY_REMOVE(&sh->refused, 0);
        sh->invite_mono = mono + INVITE_NS;
    }
    return sh->refused.n > 0 ? sh->invite_mono : INT64_MAX;
}

int64_t fetch_round(struct snapshots *sh, int64_t mono)
{
    int64_t wake = INT64_MAX;

    for (size_t i = 0; i < SNAPSHOT_FETCHES; i++)
        wake = snapshot_earlier(wake, step(sh, &sh->fetches[i], mono));
    for (size_t i = 0; i < SNAPSHOT_FETCHES && !sh->frozen; i++)
        if (sh->fetches[i].state == FETCH_QUEUED)
            ask_for_tablet(sh, &sh->fetches[i]);
    if (sh->installed.n > 0 && mono >= checkpoint_at(sh))
        make_durable(sh);
    if (has_room(sh) && !sh->frozen) {
        ask(sh, mono);
        wake = snapshot_earlier(wake, invite(sh, mono));
    }
    return sh->installed.n > 0 ? snapshot_earlier(wake, checkpoint_at(sh)) : wake;
}

/* Messages. */

static bool is_source(const struct snapshot_source *s, node_id from, const struct snapshot_msg *m)
{
    return s->from == from && s->stream == m->stream && s->group->number == m->group;
}

/* A sender may be gone for good, and the group without a leader until this replica has caught up. */
static void drop_quiet_streams(struct snapshots *sh, node_id from, const struct snapshot_msg *offer)
{
    for (size_t i = 0; i < SNAPSHOT_FETCHES; i++) {
        struct snapshot_fetch *f = &sh->fetches[i];

        if (f->state == FETCH_GOING && !is_source(&f->source, from, offer) &&
            (f->source.group->number == offer->group || !has_room(sh)) &&
            store_mono(sh->store) - f->heard_mono > QUIET_NS)
            give_up(sh, f, SNAPSHOT_FAILED, "snapshot.silence", NULL);
    }
}

static void refuse_as_busy(struct snapshots *sh, const struct snapshot_source *s)
{
    answer(sh, s, SNAPSHOT_BUSY);
    for (size_t i = 0; i < sh->refused.n; i++)
        if (sh->refused.items[i] == s->from)
            return;
    if (version_allows(store_cluster_version(sh->store), FEATURE_VOTER_SENDERS))
        *ARRAY_PUSH(&sh->refused) = s->from;
}

static void on_offer(struct snapshots *sh, node_id from, const struct snapshot_msg *m)
{
    const struct snapshot_source source = {store_group(sh->store, m->group), from, m->stream};
    const struct snapshot_source *current = source_of(sh, source.group);
    struct snapshot_fetch *f;

    if (current != NULL && is_source(current, from, m))
        return; /* the same once more: the first FETCH is lost, and is said again */
    drop_quiet_streams(sh, from, m);
    if (source.group == NULL || source_of(sh, source.group) != NULL) {
        snapshot_send_end(sh, from, m->group, m->stream, SNAPSHOT_REFUSED);
        return;
    }
    if (!has_room(sh)) {
        refuse_as_busy(sh, &source);
        return;
    }
    f = find_in_state(sh, FETCH_NONE);
    f->state = FETCH_QUEUED;
    f->source = source;
    f->decided = m->kind == SNAPSHOT_DELEGATED_OFFER && !MUTATED(late_delegation_installed)
                     ? m->decided
                     : m->head.slot;
    f->retry_mono = 0;
    buf_reset(&f->head);
    snapshot_head_encode(&f->head, &m->head);
    ask_for_tablet(sh, f);
}

/* The next one is under way while this one is written. */
static void on_chunk(struct snapshots *sh, struct snapshot_fetch *f, const struct snapshot_msg *m)
{
    if (m->chunk.seq != snapshot_next(f->install))
        return; /* late, early, or twice */
    f->heard_mono = store_mono(sh->store);
    if (!m->chunk.last)
        fetch(sh, f, m->chunk.seq + 1);
    put(sh, f, &m->chunk);
    if (f->state == FETCH_PUTTING) { /* its bytes go with the message */
        buf_reset(&f->chunk);
        snapshot_chunk_encode(&f->chunk, &m->chunk);
    }
}

void fetch_on_msg(struct snapshots *sh, node_id from, const struct snapshot_msg *m)
{
    if (m->kind == SNAPSHOT_OFFER || m->kind == SNAPSHOT_DELEGATED_OFFER) {
        on_offer(sh, from, m);
        return;
    }
    for (size_t i = 0; i < SNAPSHOT_FETCHES; i++) {
        struct snapshot_fetch *f = &sh->fetches[i];

        if (f->state != FETCH_GOING || !is_source(&f->source, from, m))
            continue;
        if (m->kind == SNAPSHOT_CHUNK)
            on_chunk(sh, f, m);
        else
            give_up(sh, f, SNAPSHOT_FAILED, "snapshot.gone", NULL);
    }
}
