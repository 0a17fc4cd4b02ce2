/*
 * The barriers that are posted at a gateway, and the messages about them.
 *
 * All messages are one-way, and may be lost, repeated or reordered. The owner's gateway repeats
 * POST for as long as the barrier stands. Each POST is answered with a REPORT, and a REPORT on a
 * barrier that is gone with a LIFT. So a late POST is undone, and a lost LIFT is asked for again.
 */
#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"
#include "txn/core/idmap.h"
#include "txn/rpc/wire.h"
#include "txn/space_int.h"

enum {
    REFRESH_MS = 500,
    EXPIRY_MS = 5000,          /* without a POST */
    EXPIRY_UNLINKED_MS = 1000, /* ... and without a connection to the owner's gateway */
    LOCK_BYTES = 5             /* in a message */
};

/* After the version, a message has its kind and the barrier's id. */
enum message_kind {
    BARRIER_POST,   /* owner, passive, and the table and mode of each lock */
    BARRIER_REPORT, /* the table and mode of a lock that is in demand, and the blockers' ids */
    BARRIER_LIFT
};

/* Messages are composed under the mutex, and sent after it. */
struct outbox {
    struct outgoing {
        node_id to; /* 0: all other nodes */
        struct buf message;
    } * items;
    size_t n, cap;
};

static struct buf *compose(struct outbox *box, node_id to, enum message_kind kind, struct txn_id id)
{
    struct outgoing *out = ARRAY_PUSH(box);

    *out = (struct outgoing){.to = to};
    wire_put_ids_begin(&out->message);
    buf_put_u8(&out->message, (uint8_t)kind);
    wire_put_id(&out->message, id);
    return &out->message;
}

static void send_to_others(struct txn_space *s, struct bytes message)
{
    node_id nodes[STORE_NODES_MAX];
    size_t n = store_node_ids(s->o.store, nodes);

    for (size_t i = 0; i < n; i++)
        if (nodes[i] != s->o.node && space_peer_up(s, nodes[i]))
            space_send(s, nodes[i], WIRE_BARRIER, message);
}

static void unlock_and_send(struct txn_space *s, struct outbox *box)
{
    pthread_mutex_unlock(&s->tables.mu);
    for (size_t i = 0; i < box->n; i++) {
        struct outgoing *out = &box->items[i];

        if (out->to == 0)
            send_to_others(s, buf_bytes(&out->message));
        else if (out->to == s->o.node)
            barriers_receive(s, out->to, buf_bytes(&out->message));
        else
            space_send(s, out->to, WIRE_BARRIER, buf_bytes(&out->message));
        buf_fini(&out->message);
    }
    free(box->items);
}

static void put_lock(struct buf *b, struct table_lock lock)
{
    buf_put_u32(b, lock.table);
    buf_put_u8(b, (uint8_t)lock.mode);
}

static struct table_lock get_lock(struct rd *rd)
{
    uint32_t table = rd_u32(rd);
    uint8_t mode = rd_u8(rd);

    rd->bad |= mode >= TABLE_MODE_END;
    return (struct table_lock){table, rd->bad ? TABLE_ROW_SHARE : (enum table_mode)mode};
}

void barriers_init(struct gateway_tables *g)
{
    *g = (struct gateway_tables){0};
    pthread_mutex_init(&g->mu, NULL);
}

static void remove_locked(struct gateway_tables *g, struct barrier **at)
{
    struct barrier *b = *at;

    *at = b->next;
    atomic_fetch_sub(&g->n_barriers, 1);
    free(b->locks);
    free(b);
    table_waits_wake_locked(g);
}

void barriers_fini(struct gateway_tables *g)
{
    ASSERT(g->waits == NULL);
    while (g->barriers != NULL)
        remove_locked(g, &g->barriers);
    pthread_mutex_destroy(&g->mu);
}

static int by_table(const void *a, const void *b)
{
    uint32_t x = ((const struct table_lock *)a)->table, y = ((const struct table_lock *)b)->table;

    return (x > y) - (x < y);
}

const struct table_lock *barrier_conflict(const struct barrier *b, struct table_lock lock)
{
    const struct table_lock *at = bsearch(&lock, b->locks, b->n, sizeof lock, by_table);

    while (at != NULL && at > b->locks && at[-1].table == lock.table)
        at--;
    for (; at != NULL && at < b->locks + b->n && at->table == lock.table; at++)
        if (table_locks_conflict(*at, lock))
            return at;
    return NULL;
}

static struct barrier **find_locked(struct gateway_tables *g, struct txn_id id)
{
    struct barrier **at = &g->barriers;

    while (*at != NULL && !txn_id_eq((*at)->id, id))
        at = &(*at)->next;
    return at;
}

static struct barrier *insert_locked(struct gateway_tables *g, const struct barrier *posted)
{
    struct barrier *b = xmalloc(sizeof *b);

    ASSERT(posted->n > 0);
    *b = *posted;
    qsort(b->locks, b->n, sizeof *b->locks, by_table);
    for (const struct barrier *other = g->barriers; other != NULL; other = other->next)
        b->overtakes |= !other->is_passive && txn_id_eq(other->owner, b->owner) &&
                        !MUTATED(table_upgrade_queues);
    b->serial = ++g->serial;
    b->next = g->barriers;
    g->barriers = b;
    atomic_fetch_add(&g->n_barriers, 1);
    return b;
}

static void find_blockers_locked(struct txn_space *s, const struct barrier *b, struct blockers *out)
{
    for (size_t i = 0; i < SPACE_OPEN_LISTS && !MUTATED(table_holders_not_awaited); i++) {
        pthread_mutex_lock(&s->open[i].mu);
        for (struct txn *t = s->open[i].table_holders; t != NULL; t = t->tables.next) {
            struct table_lock wanted;

            if (!tables_block(t, b, &wanted))
                continue;
            t->tables.is_awaited = true;
            if (out->n < TABLE_BLOCKERS_SENT)
                blockers_add(out, t->ref.id, wanted);
        }
        pthread_mutex_unlock(&s->open[i].mu);
    }
}

bool barriers_await(struct txn_space *s, struct txn_id holder)
{
    struct space_open *list = &s->open[holder.counter % SPACE_OPEN_LISTS];
    const struct txn *t;
    bool blocks = false;

    pthread_mutex_lock(&s->tables.mu);
    pthread_mutex_lock(&list->mu);
    for (t = list->table_holders; t != NULL && !txn_id_eq(t->ref.id, holder);)
        t = t->tables.next;
    for (const struct barrier *b = s->tables.barriers; t != NULL && b != NULL; b = b->next)
        blocks |= tables_block(t, b, NULL);
    pthread_mutex_unlock(&list->mu);
    pthread_mutex_unlock(&s->tables.mu);
    return blocks;
}

static void report_locked(struct txn_space *s, struct barrier *b, struct outbox *box)
{
    struct buf *message = compose(box, b->id.gateway, BARRIER_REPORT, b->id);
    struct blockers found = {0};

    if (!b->is_clear)
        find_blockers_locked(s, b, &found);
    b->is_clear = found.n == 0;
    put_lock(message, found.wanted);
    for (size_t i = 0; i < found.n; i++)
        wire_put_id(message, found.ids[i]);
}

static void post_locked(const struct barrier *b, node_id to, struct outbox *box)
{
    struct buf *message = compose(box, to, BARRIER_POST, b->id);

    wire_put_id(message, b->owner);
    buf_put_u8(message, b->is_passive);
    for (size_t i = 0; i < b->n; i++)
        put_lock(message, b->locks[i]);
}

void barrier_raise(struct txn_space *s, const struct barrier *b)
{
    ASSERT(b->id.gateway == s->o.node);
    pthread_mutex_lock(&s->tables.mu);
    (void)insert_locked(&s->tables, b); /* found by its id from now on */
    pthread_mutex_unlock(&s->tables.mu);
    space_rouse(s);
}

void barrier_post(struct txn_space *s, struct txn_id id, node_id node)
{
    struct outbox box = {0};
    struct barrier *b;

    pthread_mutex_lock(&s->tables.mu);
    b = *find_locked(&s->tables, id);
    ASSERT(b != NULL);
    if (node == s->o.node)
        report_locked(s, b, &box);
    else
        post_locked(b, node, &box);
    unlock_and_send(s, &box);
}

void barriers_lift(struct txn *t, size_t mark)
{
    struct gateway_tables *g = &t->s->tables;
    struct outbox box = {0};

    pthread_mutex_lock(&g->mu);
    for (struct barrier **at = &g->barriers; *at != NULL;) {
        if (txn_id_eq((*at)->owner, t->ref.id) && (*at)->mark >= mark) {
            (void)compose(&box, 0, BARRIER_LIFT, (*at)->id); /* the id is all of it */
            remove_locked(g, at);
        } else {
            at = &(*at)->next;
        }
    }
    unlock_and_send(t->s, &box);
}

void barriers_report(struct txn_space *s)
{
    struct outbox box = {0};

    pthread_mutex_lock(&s->tables.mu);
    for (struct barrier *b = s->tables.barriers; b != NULL; b = b->next)
        if (!b->is_clear)
            report_locked(s, b, &box);
    unlock_and_send(s, &box);
}

void barriers_confirm(struct txn_space *s, const struct blockers *owners)
{
    struct outbox box = {0};

    pthread_mutex_lock(&s->tables.mu);
    for (struct barrier *b = s->tables.barriers; b != NULL; b = b->next) {
        /* One question serves all who wait here. */
        if (b->id.gateway == s->o.node ||
            space_mono(s) - b->asked_mono < BARRIER_ASK_MS * (int64_t)NS_PER_MS)
            continue;
        for (size_t i = 0; i < owners->n; i++) {
            if (txn_id_eq(b->owner, owners->ids[i])) {
                b->asked_mono = space_mono(s);
                report_locked(s, b, &box);
            }
        }
    }
    unlock_and_send(s, &box);
}

/* Returns false if the message is malformed. Otherwise out->locks is the caller's. */
static bool get_post(struct rd *rd, struct barrier *out)
{
    out->owner = wire_get_id(rd);
    out->is_passive = rd_u8(rd) != 0;
    out->n = rd_left(rd) / LOCK_BYTES;
    if (rd->bad || out->n == 0 || out->owner.gateway != out->id.gateway)
        return false;
    out->locks = xmalloc(out->n * sizeof *out->locks);
    for (size_t i = 0; i < out->n; i++)
        out->locks[i] = get_lock(rd);
    if (rd->bad)
        free(out->locks);
    return !rd->bad;
}

static void on_post_locked(struct txn_space *s, struct txn_id id, struct rd *rd, struct outbox *box)
{
    struct barrier *b = *find_locked(&s->tables, id), posted = {.id = id};

    if (b == NULL && !get_post(rd, &posted))
        return;
    if (b == NULL)
        b = insert_locked(&s->tables, &posted);
    b->heard_mono = b->asked_mono = space_mono(s);
    report_locked(s, b, box);
}

/* A gateway that was clear stays so, whatever a report that was overtaken says. */
static void note_report(struct table_wait *w, struct polled_node *from, struct rd *rd)
{
    struct table_lock wanted = get_lock(rd);
    struct blockers all = {.wanted = w->blockers.wanted};

    if (rd->bad || from->is_clear)
        return;
    from->is_clear = rd_left(rd) == 0;
    for (size_t i = 0; i < w->blockers.n; i++)
        if (w->blockers.ids[i].gateway != from->node)
            blockers_add(&all, w->blockers.ids[i], all.wanted);
    while (rd_left(rd) > 0 && !rd->bad)
        blockers_add(&all, wire_get_id(rd), wanted);
    w->blockers = all;
    from->heard_mono = space_mono(w->txn->s);
    waker_call(&w->waker);
}

static void on_report_locked(struct txn_space *s, node_id from, struct txn_id id, struct rd *rd,
                             struct outbox *box)
{
    if (*find_locked(&s->tables, id) == NULL && !MUTATED(table_lift_not_repeated))
        (void)compose(box, from, BARRIER_LIFT, id); /* the id is all of it */
    for (struct table_wait *w = s->tables.waits; w != NULL; w = w->next)
        for (size_t i = 0; i < w->n_nodes && txn_id_eq(w->barrier, id); i++)
            if (w->nodes[i].node == from)
                note_report(w, &w->nodes[i], rd);
}

void barriers_receive(struct txn_space *s, node_id from, struct bytes message)
{
    struct rd rd = rd_of(message);
    struct outbox box = {0};
    struct barrier **at;
    struct txn_id id;
    uint8_t kind;

    if (wire_get_version(&rd, NULL) != ST_OK)
        return;
    kind = rd_u8(&rd);
    id = wire_get_id(&rd);
    if (rd.bad || id.gateway != (kind == BARRIER_REPORT ? s->o.node : from))
        return;
    pthread_mutex_lock(&s->tables.mu);
    if (kind == BARRIER_POST)
        on_post_locked(s, id, &rd, &box);
    else if (kind == BARRIER_REPORT)
        on_report_locked(s, from, id, &rd, &box);
    else if (kind == BARRIER_LIFT && *(at = find_locked(&s->tables, id)) != NULL)
        remove_locked(&s->tables, at);
    unlock_and_send(s, &box);
}

static bool has_expired(struct txn_space *s, const struct barrier *b, int64_t mono_ns)
{
    int64_t silent_ms = (mono_ns - b->heard_mono) / NS_PER_MS;

    if (b->id.gateway == s->o.node || MUTATED(table_barrier_never_expires))
        return false;
    return silent_ms > EXPIRY_MS ||
           (silent_ms > EXPIRY_UNLINKED_MS && !space_peer_up(s, b->id.gateway));
}

void barriers_tick(struct txn_space *s, int64_t mono_ns)
{
    struct gateway_tables *g = &s->tables;
    bool refreshes = mono_ns - g->refreshed_mono >= REFRESH_MS * (int64_t)NS_PER_MS;
    struct outbox box = {0};

    if (atomic_load(&g->n_barriers) == 0)
        return;
    if (refreshes)
        g->refreshed_mono = mono_ns;
    pthread_mutex_lock(&g->mu);
    for (struct barrier **at = &g->barriers; *at != NULL;) {
        if (has_expired(s, *at, mono_ns)) {
            remove_locked(g, at);
            continue;
        }
        if (refreshes && (*at)->id.gateway == s->o.node && !MUTATED(table_barrier_not_refreshed))
            post_locked(*at, 0, &box);
        at = &(*at)->next;
    }
    unlock_and_send(s, &box);
}
