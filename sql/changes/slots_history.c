/* The history that replication slots hold (LR9). */
#include "base/array.h"
#include "base/clock.h"
#include "base/keycodec.h"
#include "sql/catalog/catalog_int.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/row.h"
#include "sql/changes/slots.h"
#include "txn/admin/dropped_spans.h"
#include "txn/admin/erase.h"

struct live_slots {
    struct slot_row *items;
    size_t n;
    struct catalog *all; /* a reference; NULL without slots */
};

struct found_holds {
    ARRAY_OF(struct history_hold)
};

/* Reads the slots whose positions are at most limit_ns old. */
static enum status read_slots(struct sql_database *db, struct txn *t, int64_t limit_ns,
                              const struct txn_patience *how, struct arena *mem,
                              struct live_slots *out, struct err *err)
{
    tstamp now = txn_read_ts(t);
    bool abandoned;
    enum status st;
    size_t n;

    TRY(slot_rows_read(t, mem, &out->items, &n, err));
    for (size_t i = 0; i < n; i++) {
        if (now - slot_restart_lsn(&out->items[i]) > limit_ns)
            continue;
        if (out->all == NULL)
            TRY(catalog_cache_as_of(db->cache, now, how, &out->all, err));
        TRY(slot_is_abandoned(db, out->all, &out->items[i], *how, &abandoned, err));
        if (!abandoned)
            out->items[out->n++] = out->items[i];
    }
out:
    return st;
}

/* Returns the slot with the oldest position in a database, or with 0 in any; or NULL. */
static const struct slot_row *oldest_slot(const struct live_slots *slots, uint32_t database)
{
    const struct slot_row *oldest = NULL;

    for (const struct slot_row *s = slots->items; s < slots->items + slots->n; s++)
        if ((database == 0 || s->publications.database == database) &&
            (oldest == NULL || slot_restart_lsn(s) < slot_restart_lsn(oldest)))
            oldest = s;
    return oldest;
}

/* Returns the database that publishes the table, or 0. */
static uint32_t publisher_of(const struct catalog *all, const struct table *t)
{
    const struct object table = object_of_table(t);
    uint32_t database = t->changes ? catalog_home(all, &table) : 0;

    return database != 0 && table_is_published(all, t, database) ? database : 0;
}

/* Returns 0 unless the key is in a user's table. */
static uint32_t table_of_key(struct bytes key)
{
    struct rd r = rd_of(key);

    return key_get_id(&r) == CATALOG_USER_DATABASE ? (uint32_t)key_get_id(&r) : 0;
}

/* Holds. */

struct id_range {
    uint32_t database, first, last; /* as keys have them */
};

static void add_hold(struct found_holds *out, const struct slot_row *slot, struct id_range ids,
                     int64_t history_ns, struct arena *mem)
{
    struct buf start = {0}, end = {0};

    key_put_id(&start, ids.database);
    key_put_id(&start, ids.first);
    key_put_id(&end, ids.database);
    key_put_id(&end, ids.last);
    (void)key_prefix_end(&end); /* it begins with an id, so it has an end */
    *ARRAY_PUSH(out) =
        (struct history_hold){slot->name, arena_copy(mem, buf_bytes(&start)),
                              arena_copy(mem, buf_bytes(&end)), history_ns, slot_restart_lsn(slot)};
    buf_fini(&start);
    buf_fini(&end);
}

static void hold_published(const struct sql_database *db, const struct live_slots *slots,
                           struct arena *mem, struct found_holds *out)
{
    for (size_t i = 0; i < slots->all->n_tables; i++) {
        const struct table *t = slots->all->tables[i];
        uint32_t database = publisher_of(slots->all, t), id = place_root(slots->all, t)->id;
        const struct slot_row *slot = database == 0 ? NULL : oldest_slot(slots, database);

        if (slot != NULL)
            add_hold(out, slot, (struct id_range){CATALOG_USER_DATABASE, id, id},
                     place_table_history_ns(slots->all, t, db->opts.history_ns), mem);
    }
}

/* Holds the tables that were published at the slot's position, and are not any more. */
static enum status hold_unpublished(const struct sql_database *db, const struct live_slots *slots,
                                    const struct slot_row *slot, const struct txn_patience *how,
                                    struct arena *mem, struct found_holds *out, struct err *err)
{
    struct catalog *then = NULL;
    struct err why;
    enum status st = catalog_cache_as_of(db->cache, slot_restart_lsn(slot), how, &then, &why);

    if (st == ST_REJECT && strcmp(why.sqlstate, SQLSTATE_SNAPSHOT_TOO_OLD) == 0)
        return ST_OK; /* the slot is lost already */
    if (st != ST_OK && err != NULL)
        *err = why;
    for (size_t i = 0; st == ST_OK && i < then->n_tables; i++) {
        const struct table *t = catalog_table_by_id(slots->all, then->tables[i]->id);
        uint32_t id;

        if (t == NULL || publisher_of(then, then->tables[i]) != slot->publications.database ||
            publisher_of(slots->all, t) != 0)
            continue;
        id = place_root(slots->all, t)->id;
        add_hold(out, slot, (struct id_range){CATALOG_USER_DATABASE, id, id},
                 place_table_history_ns(slots->all, t, db->opts.history_ns), mem);
    }
    catalog_unref(then);
    return st;
}

/* The catalog no longer says whether a dropped table was published, or where. But then it had a
 * history setting, unless the nodes keep as much as publishing would have set. */
static void hold_dropped(const struct sql_database *db, const struct live_slots *slots,
                         const struct dropped_spans *dropped, struct arena *mem,
                         struct found_holds *out)
{
    bool needs_setting = db->opts.history_ns < CHANGES_HISTORY_S * (int64_t)NS_PER_S;

    for (size_t i = 0; i < dropped->n; i++) {
        int64_t history_ns = dropped->items[i].history_ns;
        uint32_t id = table_of_key(dropped->items[i].start);

        if (id != 0 && catalog_table_by_id(slots->all, id) == NULL &&
            (history_ns != 0 || !needs_setting))
            add_hold(out, oldest_slot(slots, 0), (struct id_range){CATALOG_USER_DATABASE, id, id},
                     history_ns != 0 ? history_ns : db->opts.history_ns, mem);
    }
}

static enum status read_holds(void *arg, struct txn *t, const struct txn_patience *how,
                              struct arena *mem, struct history_holds *out, struct err *err)
{
    struct sql_database *db = arg;
    struct found_holds found = {0};
    struct live_slots slots = {0};
    struct dropped_spans dropped;
    enum status st;

    TRY(read_slots(db, t, db->opts.slot_history_ns, how, mem, &slots, err));
    if (slots.n == 0)
        goto out;
    TRY(dropped_spans_read(t, mem, &dropped, err));
    add_hold(&found, oldest_slot(&slots, 0),
             (struct id_range){CATALOG_DATABASE, CATALOG_TABLE_OBJECTS, CATALOG_TABLE_META},
             db->opts.history_ns, mem);
    hold_published(db, &slots, mem, &found);
    for (const struct slot_row *s = slots.items; s < slots.items + slots.n; s++)
        if (slot_restart_lsn(s) < slots.all->from &&
            s == oldest_slot(&slots, s->publications.database))
            TRY(hold_unpublished(db, &slots, s, how, mem, &found, err));
    hold_dropped(db, &slots, &dropped, mem, &found);
    out->items = arena_alloc(mem, found.n * sizeof *out->items);
    for (out->n = 0; out->n < found.n; out->n++)
        out->items[out->n] = found.items[out->n];
out:
    catalog_unref(slots.all);
    ARRAY_FINI(&found);
    return st;
}

struct hold_source slots_hold_source(struct sql_database *db)
{
    return (struct hold_source){db->opts.slot_history_ns > 0 ? read_holds : NULL, db};
}

/* PURGE DROPPED. */

static bool held_rows(const struct table *t, const struct txn_erasure *span)
{
    struct buf rows = {0};
    bool held;

    row_put_start(&rows, t, &t->indexes[0]);
    held = bytes_starts(buf_bytes(&rows), span->start);
    buf_fini(&rows);
    return held;
}

static enum status warn_of_span(struct session *s, const struct live_slots *slots,
                                const struct txn_erasure *span, struct err *err)
{
    struct txn_patience how = session_patience(s);
    struct catalog *then = NULL;
    const struct table *t;
    uint32_t database;
    struct err why;
    enum status st = catalog_cache_as_of(s->db->cache, span->died - 1, &how, &then, &why);

    if (st == ST_REJECT && strcmp(why.sqlstate, SQLSTATE_SNAPSHOT_TOO_OLD) == 0)
        return ST_OK; /* the slots before it are lost already */
    if (st != ST_OK && err != NULL)
        *err = why;
    TRY(st);
    t = catalog_table_by_id(then, table_of_key(span->start));
    database = t != NULL && held_rows(t, span) ? publisher_of(then, t) : 0;
    for (const struct slot_row *slot = slots->items; slot < slots->items + slots->n; slot++)
        if (database != 0 && slot->publications.database == database &&
            slot_restart_lsn(slot) < span->died)
            session_notice(s, SQLSTATE_WARNING, "WARNING",
                           "replication slot \"%s\" is lost if it has yet to read changes of the "
                           "purged rows of table \"%s\"",
                           slot->name, t->name);
out:
    catalog_unref(then);
    return st;
}

enum status slots_warn_of_purge(struct session *s, struct err *err)
{
    struct txn_patience how = session_patience(s);
    const struct txn_options o = {
        .mode = TXN_READ_ONLY, .deadline_mono_ns = how.deadline_mono_ns, .cancel = how.cancel};
    struct live_slots slots = {0};
    struct txn_erasure *spans = NULL;
    struct txn *t = NULL;
    struct arena mem;
    size_t n = 0;
    enum status st;

    arena_init(&mem, 0);
    TRY(txn_begin(s->db->opts.space, &o, &t, err));
    TRY(read_slots(s->db, t, INT64_MAX, &how, &mem, &slots, err));
    if (slots.n > 0)
        TRY(txn_dropped_spans(t, &mem, &spans, &n, err));
    for (size_t i = 0; i < n; i++)
        if (slot_restart_lsn(oldest_slot(&slots, 0)) < spans[i].died)
            TRY(warn_of_span(s, &slots, &spans[i], err));
out:
    txn_free(t);
    catalog_unref(slots.all);
    arena_fini(&mem);
    return st;
}
