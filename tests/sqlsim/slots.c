/*
 * Consumers of replication slots. The first two compete for one slot. The others have one each,
 * which they replace now and then; that of the last follows the table with the short history.
 */
#include <inttypes.h>

#include "sql/changes/copy_both.h"
#include "sql/services/locks/advisory.h"
#include "sql/types/type_ops.h"
#include "tests/sqlsim/pgoutput_reader.h"
#include "tests/sqlsim/slot_claim.h"

enum { SHARING_CONSUMERS = 2, BRIEF_CONSUMER = 3, STATUS_BYTES = 34 };

struct slot {
    const char *name;
    tstamp confirmed; /* the most that a consumer has confirmed, or else the slot's first LSN */
    tstamp stored;    /* the most that pg_replication_slots has shown */
    tstamp claim;     /* the highest with which a stream has begun */
};

struct slots {
    struct slot shared;
    struct sent_ticks ticks;
    unsigned n_created;
};

struct consumer {
    struct world *world;
    const char *name, *publication;
    unsigned tables;
    struct slot *slot; /* NULL until it has made one */
    tstamp applied;
    /* The current START_REPLICATION. */
    struct connection *connection;
    tstamp claim, asked_at, ends_at, requested, at_least;
    bool confirms, is_slow, has_left;
    tstamp confirmed;
    struct pgoutput_reader reader; /* its batch is NULL before the first keepalive */
    struct buf unread;             /* messages, each after its length */
    uint8_t status[STATUS_BYTES];
};

static struct consumer *consumer_of(void *connection)
{
    return ((struct connection *)connection)->copy_arg;
}

static tstamp parse_lsn(const char *text)
{
    char *low;
    uint64_t high = strtoull(text, &low, 16);

    return (tstamp)(high << 32 | strtoull(low + 1, NULL, 16));
}

/* The stream. */

/* Claims give the order of admission. Streams may begin in another order, if a node freezes. */
static void on_begin(void *connection)
{
    struct consumer *me = consumer_of(connection);

    me->claim = session_slot_claim(me->connection->session, me->slot->name);
    if (me->claim < 0)
        world_fail("%s: streams without holding its slot", me->name);
    if (me->claim == me->slot->claim)
        world_fail("%s: has the claim of an earlier stream", me->name);
    if (me->claim > me->slot->claim)
        me->slot->claim = me->claim;
}

/* LR6: only an expired lock admits a second consumer. It is renewed after a third of its time. */
static void check_alone(const struct consumer *me)
{
    if (me->claim < me->slot->claim && me->connection->node->up &&
        fibers_now() < me->asked_at + MS(1000) * ADVISORY_LEASE_S / 2)
        world_fail("%s: goes on while another consumer has the slot", me->name);
}

static size_t on_write(void *connection, struct bytes head, struct bytes body)
{
    struct consumer *me = consumer_of(connection);

    check_alone(me);
    buf_put_varint(&me->unread, head.len + body.len);
    buf_put(&me->unread, head.ptr, head.len);
    buf_put(&me->unread, body.ptr, body.len);
    return me->unread.len;
}

/* The slot may skip a time without changes (LR7), so the batch includes what it skips. */
static void take_first_message(struct consumer *me, struct bytes m)
{
    tstamp known = me->requested > me->slot->confirmed ? me->requested : me->slot->confirmed, start;

    if (m.len == 0 || m.ptr[0] != 'k')
        world_fail("%s: no keepalive leaves with CopyBothResponse", me->name);
    start = (tstamp)get_be(bytes_of(m.ptr + 1, 8));
    if (start + 1 < me->at_least)
        world_fail("%s: starts at %" PRId64 ", before %" PRId64, me->name, start, me->at_least);
    me->reader = (struct pgoutput_reader){
        .batch = batch_begin(me->world, me->name, me->tables, known < start ? known : start),
        .ticks = &me->world->slots->ticks};
    me->reader.batch->from_slot = true;
}

static bool on_send(void *connection, int wait_ms)
{
    struct consumer *me = consumer_of(connection);
    struct rd r = rd_of(buf_bytes(&me->unread));

    if (me->reader.batch == NULL) {
        struct rd first = r;

        take_first_message(me, rd_bytes(&first));
    }
    if (me->is_slow && me->unread.len > 0 && world_pick(me->world, 2) == 0) {
        mono_sleep_until(mono_now() + MS(wait_ms));
        return false;
    }
    while (me->connection->node->up && rd_left(&r) > 0)
        pgoutput_read(&me->reader, rd_bytes(&r));
    buf_reset(&me->unread);
    return true;
}

/* Some consumers confirm the LSN after the one that they have (LR2). */
static struct bytes make_status(struct consumer *me)
{
    uint64_t lsn = (uint64_t)me->confirmed + (uint64_t)world_pick(me->world, 2);

    if (me->confirmed > me->slot->confirmed)
        me->slot->confirmed = me->confirmed;
    me->status[0] = 'r';
    be64_put(me->status + 9, lsn);
    me->status[STATUS_BYTES - 1] = world_pick(me->world, 4) == 0; /* asks for a keepalive */
    return bytes_of(me->status, STATUS_BYTES);
}

static enum status on_read(void *connection, struct bytes *out, struct err *err)
{
    struct consumer *me = consumer_of(connection);
    struct world *w = me->world;
    tstamp through = me->reader.batch->through;
    bool ends = w->goal == 0 ? fibers_now() > me->ends_at : !world_wants_more(w, me->name, through);

    if (!me->connection->node->up || me->has_left || (ends && world_pick(w, 3) == 0))
        return err_set(err, ST_REJECT, SQLSTATE_CONNECTION_FAILURE, "the client is gone");
    if (ends && world_pick(w, 2) == 0) { /* the port notices the closed socket before the sender */
        me->has_left = true;
        session_leave(me->connection->session);
        return ST_RETRY;
    }
    if (ends)
        return ST_NOTFOUND;
    if (!me->confirms || through == me->confirmed || world_pick(w, 3) != 0)
        return ST_RETRY;
    me->confirmed = through;
    *out = make_status(me);
    return ST_OK;
}

static void on_end(void *connection)
{
    (void)connection;
}

static const struct sql_copy_both copy_both = {on_begin, on_write, on_send,
                                               on_read,  on_end,   on_end};

/* Commands. */

/* LR8: the new slot's LSN has passed, and no earlier commit is above it. */
static bool create_slot(struct world *w, struct connection *c, struct slot *out)
{
    const char *name = arena_printf(&w->mem, "slot%u", w->slots->n_created++);
    tstamp asked_at = fibers_now(), lsn;

    if (!connection_run(c, "CREATE_REPLICATION_SLOT %s LOGICAL pgoutput", name))
        return false;
    lsn = parse_lsn(c->items[1]);
    if (lsn < asked_at || lsn >= fibers_now())
        world_fail("the LSN %" PRId64 " of %s is outside its creation", lsn, name);
    *out = (struct slot){.name = name, .confirmed = lsn, .stored = lsn};
    return true;
}

void slots_create_shared(struct world *w)
{
    struct connection *c = connection_open(w);

    w->slots = xcalloc(1, sizeof *w->slots);
    if (!create_slot(w, c, &w->slots->shared))
        world_fail("the first slot is not created: %s", c->err.msg);
    connection_close(c);
}

/* LR6: the stored position only rises, and only as far as was confirmed. */
static bool read_stored(struct consumer *me, struct connection *c)
{
    struct slot *slot = me->slot;
    tstamp before = slot->stored, stored;

    if (!connection_run(
            c, "SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = '%s'",
            slot->name))
        return false;
    if (c->n_rows != 1)
        world_fail("%s: its slot is missing", me->name);
    stored = parse_lsn(c->items[0]);
    if (stored < before || stored > slot->confirmed + 1)
        world_fail("%s: the slot is at %" PRId64 ", after %" PRId64 " and with %" PRId64
                   " confirmed",
                   me->name, stored, before, slot->confirmed);
    if (stored > slot->stored)
        slot->stored = stored;
    return true;
}

static bool stream_slot(struct consumer *me, struct connection *c)
{
    struct world *w = me->world;
    bool ok;

    me->connection = c;
    me->requested = world_pick(w, 2) == 0 ? me->applied : 0;
    me->at_least = me->requested > me->slot->stored ? me->requested : me->slot->stored;
    me->asked_at = fibers_now();
    me->ends_at = me->asked_at + MS(world_pick(w, 2500));
    me->confirms = world_pick(w, 4) != 0;
    me->is_slow = world_pick(w, 4) == 0;
    me->has_left = false;
    me->confirmed = 0;
    me->reader.batch = NULL;
    buf_reset(&me->unread);
    c->copy_both = &copy_both;
    c->copy_arg = me;
    failed_reads_plan_any(w);
    ok = connection_run(c,
                        "START_REPLICATION SLOT %s LOGICAL %X/%X "
                        "(proto_version '1', publication_names '%s')",
                        me->slot->name, (unsigned)(me->requested >> 32), (unsigned)me->requested,
                        me->publication);
    failed_reads_expect_hidden(c);
    if (me->reader.batch != NULL && me->reader.batch->through > me->applied)
        me->applied = me->reader.batch->through;
    return ok;
}

/* Returns true if the slot is lost. */
static bool judge_error(struct consumer *me, const struct connection *c)
{
    struct world *w = me->world;

    if (connection_failed_with(c, SQLSTATE_SNAPSHOT_TOO_OLD)) {
        const struct batch none = {.consumer = me->name, .tables = me->tables};

        batch_expect_too_old(w, &none,
                             me->reader.batch != NULL ? me->reader.batch->through : me->at_least);
        return true;
    }
    if (connection_failed_with(c, SQLSTATE_OBJECT_IN_USE))
        w->counts.slots_busy++;
    else
        connection_expect_fault(c);
    return false;
}

static void consume_once(struct consumer *me, struct slot *own)
{
    struct world *w = me->world;
    struct connection *c = connection_open(w);
    bool replaces = me->slot == own && w->goal == 0 && world_pick(w, 4) == 0;

    if (me->slot == NULL && create_slot(w, c, own)) {
        me->slot = own;
        me->applied = own->confirmed;
    }
    if (me->slot == NULL || !read_stored(me, c) || !stream_slot(me, c))
        replaces |= judge_error(me, c);
    if (replaces) {
        (void)connection_run(c, "DROP_REPLICATION_SLOT %s", own->name); /* or it stays unused */
        me->slot = NULL;
    }
    connection_close(c);
}

void *slots_consume(void *client)
{
    int number = ((struct client *)client)->number;
    struct world *w = ((struct client *)client)->world;
    bool is_brief = number == BRIEF_CONSUMER;
    struct consumer me = {.world = w,
                          .name = arena_printf(&w->mem, "subscriber %d", number),
                          .publication = is_brief ? "fleeting" : "lasting",
                          .tables = is_brief ? 1U << TABLE_BRIEF
                                             : 1U << TABLE_STEADY | 1U << TABLE_TOGGLED,
                          .slot = number < SHARING_CONSUMERS ? &w->slots->shared : NULL};
    struct slot own;

    while (world_wants_more(w, me.name, me.applied)) {
        consume_once(&me, &own);
        world_pause(w, is_brief && w->goal == 0 && world_pick(w, 3) == 0 ? MS(4000) : MS(600));
    }
    return NULL;
}
