/* Sessions that listen, and the check of what they heard. */
#include <inttypes.h>

#include "sql/changes/stream/outbox.h"
#include "sql/func/func.h"
#include "tests/sqlsim/world.h"

enum { FLUSH_MS = 900 }; /* a statement that is quicker did not give up its flush (WA8) */

struct session_of_listener {
    struct world *world;
    struct connection *connection;
    struct listener *record;
    struct listening *channels[CHANNELS]; /* NULL while it does not listen */
    tstamp flushed;
};

static void take_notification(void *arg, const struct notification *n)
{
    struct session_of_listener *me = arg;
    struct heard h = {.on = me->channels[n->channel[strlen("channel")] - '0']};
    char *rest;

    h.commit = strtoul((const char *)n->payload.ptr, &rest, 10);
    h.note = (int)strtol(rest, NULL, 10);
    world_trace(me->world, "%x: hears %zu %d", session_env(me->connection->session)->pid, h.commit,
                h.note);
    if (h.on == NULL)
        world_fail("a session hears %s without listening", n->channel);
    *ARRAY_PUSH(me->record) = h;
}

static void drain(struct session_of_listener *me)
{
    struct connection *c = me->connection;

    if (c->outbox != NULL && outbox_drain(c->outbox, take_notification, me, &c->err) != ST_OK)
        world_fail("a listener's connection ends: %s", c->err.msg);
}

static bool switch_channel(struct session_of_listener *me, int channel)
{
    struct listening *period = me->channels[channel];

    if (period != NULL) {
        me->channels[channel] = NULL;
        return connection_run(me->connection, "UNLISTEN channel%d", channel);
    }
    period = xcalloc(1, sizeof *period);
    *period = (struct listening){.channel = channel, .asked = fibers_now()};
    if (!connection_run(me->connection, "LISTEN channel%d", channel)) {
        free(period);
        return false;
    }
    period->begun = fibers_now();
    me->channels[channel] = *ARRAY_PUSH(&me->record->periods) = period;
    return true;
}

static bool flush(struct session_of_listener *me)
{
    tstamp began = fibers_now();

    if (!connection_run(me->connection, "SELECT 1"))
        return false;
    if (fibers_now() - began > MS(FLUSH_MS))
        return true;
    me->flushed = began;
    for (size_t i = 0; i < CHANNELS; i++)
        if (me->channels[i] != NULL)
            me->channels[i]->through = began;
    return true;
}

static bool take_step(struct session_of_listener *me)
{
    struct world *w = me->world;
    int channel = world_pick(w, CHANNELS), action = world_pick(w, 12);

    if (w->goal != 0 || action == 0)
        return flush(me);
    if (me->channels[channel] == NULL && action == 1)
        return connection_run(me->connection, "BEGIN; LISTEN channel%d; ROLLBACK", channel);
    if (me->channels[channel] == NULL || action == 2)
        return switch_channel(me, channel);
    return me->connection->node->up;
}

void *listeners_listen(void *client)
{
    struct world *w = ((struct client *)client)->world;
    tstamp flushed = 0;

    while (world_wants_more(w, "a listener", flushed)) {
        struct session_of_listener me = {
            .world = w, .connection = connection_open(w), .record = xcalloc(1, sizeof *me.record)};
        bool ok;

        *ARRAY_PUSH(&w->listeners) = me.record;
        while ((ok = take_step(&me))) {
            drain(&me);
            if (!world_wants_more(w, "a listener", me.flushed) || world_pick(w, 100) == 0)
                break;
            world_pause(w, MS(100));
        }
        if (!ok)
            connection_expect_fault(me.connection);
        flushed = me.flushed;
        connection_close(me.connection);
    }
    return NULL;
}

/* The check. */

static bool has_heard(const struct listener *l, size_t n_first, size_t commit, int note)
{
    for (size_t i = 0; i < n_first; i++)
        if (l->items[i].commit == commit && l->items[i].note == note)
            return true;
    return false;
}

/* A notification also shows that those before it on its channel were delivered. */
static void check_heard(const struct world *w, const struct listener *l)
{
    tstamp newest = 0;

    for (size_t i = 0; i < l->n; i++) {
        const struct heard *h = &l->items[i];
        const struct commit *x = w->commits.items[h->commit];
        bool continues = i > 0 && h[-1].commit == h->commit;

        if (x->outcome == OUTCOME_ROLLED_BACK || h->note >= x->n_notes)
            world_fail("notification %zu %d was rolled back", h->commit, h->note);
        if (x->channels[h->note] != h->on->channel)
            world_fail("notification %zu %d is on the wrong channel", h->commit, h->note);
        if (has_heard(l, i, h->commit, h->note))
            world_fail("notification %zu %d is repeated", h->commit, h->note);
        if (x->outcome == OUTCOME_UNKNOWN)
            continue;
        if (x->ts < newest || (continues && h[-1].note > h->note))
            world_fail("notification %zu %d is out of order", h->commit, h->note);
        if (x->ts < h->on->asked)
            world_fail("notification %zu %d precedes the LISTEN", h->commit, h->note);
        newest = x->ts;
        if (x->ts > h->on->through)
            h->on->through = x->ts - 1;
    }
}

static void check_complete(const struct world *w, const struct listener *l,
                           const struct listening *period)
{
    for (size_t i = 0; i < w->commits.n; i++) {
        const struct commit *x = w->commits.items[i];

        if (x->outcome != OUTCOME_COMMITTED || x->ts < period->begun || x->ts > period->through)
            continue;
        for (int note = 0; note < x->n_notes; note++)
            if (x->channels[note] == period->channel && !has_heard(l, l->n, i, note))
                world_fail("notification %zu %d at %" PRId64 " is missing", i, note, x->ts);
    }
}

void listeners_check(const struct world *w)
{
    for (size_t i = 0; i < w->listeners.n; i++) {
        const struct listener *l = w->listeners.items[i];

        check_heard(w, l);
        for (size_t k = 0; k < l->periods.n; k++)
            check_complete(w, l, l->periods.items[k]);
    }
}
