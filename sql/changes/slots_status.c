/* The state of all replication slots, for the system views and the metrics. */
#include <string.h>
#include <xxhash.h>

#include "sql/catalog/placement.h"
#include "sql/changes/slots.h"
#include "txn/admin/shown.h"

struct func_lock slot_lock(const char *name)
{
    return (struct func_lock){.key = (int64_t)XXH3_64bits(name, strlen(name)), .of_slot = true};
}

bool slot_has_database(const struct catalog *all, const struct slot_row *row)
{
    return row->publications.database == CATALOG_THE_DATABASE ||
           catalog_object_by_id(all, row->publications.database) != NULL;
}

enum status slot_is_abandoned(struct sql_database *db, const struct catalog *all,
                              const struct slot_row *row, struct txn_patience how, bool *out,
                              struct err *err)
{
    struct func_lock lock = slot_lock(row->name);

    *out = !slot_has_database(all, row);
    return *out || !row->temporary ? ST_OK : advisory_is_free(db->advisory, &lock, &how, out, err);
}

/* Returns the shortest history among the tables that the slot has streamed last. Before its first
 * stream it may be meant for any table with changes on, so the longest of those counts. */
static int64_t history_of(const struct sql_database *db, struct catalog *all,
                          const struct slot_row *row)
{
    struct catalog *c = catalog_of_database(all, row->publications.database);
    int64_t shortest = INT64_MAX, of_any = 0, longest = db->opts.history_ns;

    for (size_t i = 0; i < c->n_tables; i++) {
        const struct table *t = c->tables[i];
        int64_t ns = place_table_history_ns(c, t, db->opts.history_ns);

        longest = ns > longest ? ns : longest;
        if (ns > of_any && t->changes)
            of_any = ns;
        if (ns < shortest && t->changes && row->publications.n > 0 &&
            publications_actions(all, &row->publications, t) != 0)
            shortest = ns;
    }
    catalog_unref(c);
    if (row->publications.n == 0 && of_any > 0)
        return of_any;
    return shortest < longest ? shortest : longest; /* the catalog keeps the longest */
}

static struct func_slot describe(const struct sql_database *db, struct catalog *all,
                                 const struct slot_row *row, struct arena *mem)
{
    uint32_t database = row->publications.database;
    int64_t lag_ns = txn_now(db->opts.space) - slot_restart_lsn(row);
    int64_t kept_ns = history_of(db, all, row);

    kept_ns = kept_ns > db->opts.slot_history_ns ? kept_ns : db->opts.slot_history_ns;
    return (struct func_slot){
        .name = row->name,
        .database_name = database == CATALOG_THE_DATABASE
                             ? CATALOG_DATABASE_NAME
                             : arena_strdup(mem, catalog_object_by_id(all, database)->name),
        .database = database,
        .temporary = row->temporary,
        .streaming = row->streaming,
        .pid = row->pid,
        .restart_lsn = (uint64_t)slot_restart_lsn(row),
        .confirmed_lsn = (uint64_t)row->confirmed,
        .sent_lsn = (uint64_t)row->sent,
        .lag_ns = lag_ns > 0 ? lag_ns : 0,
        .remaining_ns = kept_ns - lag_ns};
}

static enum status list(struct sql_database *db, struct txn_patience how, struct arena *mem,
                        struct func_slot **out, size_t *out_n, struct err *err)
{
    struct txn_schema_lease lease;
    struct catalog *all = NULL;
    struct slot_row *rows;
    bool abandoned;
    size_t n;
    enum status st;

    TRY(slot_rows_list((struct slot_table){db->opts.space, how}, mem, &rows, &n, err));
    *out = arena_alloc(mem, (n + 1) * sizeof **out);
    *out_n = 0;
    if (n > 0)
        TRY(catalog_cache_current(db->cache, &how, &lease, &all, err));
    for (size_t i = 0; i < n; i++) {
        TRY(slot_is_abandoned(db, all, &rows[i], how, &abandoned, err));
        if (!abandoned)
            (*out)[(*out_n)++] = describe(db, all, &rows[i], mem);
    }
out:
    catalog_unref(all);
    return st;
}

enum status slots_list(void *session, struct arena *mem, struct func_slot **out, size_t *out_n,
                       struct err *err)
{
    struct session *s = session;
    struct txn_patience how = session_patience(s);
    enum status st;

    TRY(list(s->db, how, mem, out, out_n, err));
    for (struct func_slot *slot = *out; slot < *out + *out_n; slot++) {
        struct func_lock lock = slot_lock(slot->name);
        bool is_free = false;

        if (slot->pid != 0) /* a session whose node has failed has not cleared it */
            TRY(advisory_is_free(s->db->advisory, &lock, &how, &is_free, err));
        slot->pid = is_free ? 0 : slot->pid;
    }
out:
    return st;
}

void replication_metrics_init(struct replication_metrics *m, struct metrics *registry)
{
    m->slots =
        metrics_gauge(registry, "meridian_replication_slots", "Replication slots of the cluster.");
    m->lost = metrics_gauge(registry, "meridian_replication_slots_lost",
                            "Replication slots of the cluster that have left the history.");
    m->lag = metrics_gauge(registry, "meridian_replication_slot_lag_ns",
                           "Age of the oldest position among the cluster's replication slots.");
    m->senders = metrics_gauge(registry, "meridian_replication_senders",
                               "Replication streams that this node is sending.");
    m->bytes = metrics_counter(registry, "meridian_replication_sent_bytes_total",
                               "Bytes of logical replication messages that this node has sent.");
}

void slots_update_metrics(struct sql_database *db, const struct txn_patience *how)
{
    int64_t n_lost = 0, lag_ns = 0;
    struct func_slot *slots;
    struct arena mem;
    size_t n;

    arena_init(&mem, 0);
    if (db->opts.metrics != NULL && list(db, *how, &mem, &slots, &n, NULL) == ST_OK) {
        for (size_t i = 0; i < n; i++) {
            n_lost += slots[i].remaining_ns < 0;
            lag_ns = slots[i].lag_ns > lag_ns ? slots[i].lag_ns : lag_ns;
        }
        metric_set(db->replication.slots, (int64_t)n);
        metric_set(db->replication.lost, n_lost);
        metric_set(db->replication.lag, lag_ns);
    }
    arena_fini(&mem);
}
