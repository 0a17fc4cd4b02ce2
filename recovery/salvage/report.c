#include "recovery/salvage/report.h"

#include "base/check.h"
#include "base/keycodec.h"
#include "base/system_tables.h"
#include "base/text.h"
#include "storage/cluster/store_version.h"
#include "storage/mvcc/mvcc_dead.h"
#include "storage/mvcc/mvcc_export.h"

void recover_report_init(struct recover_report *r)
{
    *r = (struct recover_report){.cluster_name = "", .cluster_id = ""};
    arena_init(&r->mem, 0);
}

void recover_report_fini(struct recover_report *r)
{
    ARRAY_FINI(&r->holdings);
    ARRAY_FINI(&r->dead);
    ARRAY_FINI(&r->tables);
    ARRAY_FINI(&r->residencies);
    arena_fini(&r->mem);
}

static struct bytes system_key(uint32_t table, struct arena *mem)
{
    struct buf key = {0};

    key_put_id(&key, SYSTEM_DATABASE);
    key_put_id(&key, table);
    return buf_finish_bytes(&key, mem);
}

struct key_span recover_system_table_span(uint32_t table, struct arena *mem)
{
    return (struct key_span){system_key(table, mem), system_key(table + 1, mem)};
}

struct key_span recover_system_span(struct arena *mem)
{
    struct buf key = {0};

    key_put_id(&key, SYSTEM_DATABASE + 1);
    return (struct key_span){.end = buf_finish_bytes(&key, mem)};
}

tstamp recover_report_catalog_ts(const struct recover_report *r)
{
    return r->holdings.n > 0 && r->holdings.items[0].span.start.len == 0 ? r->holdings.items[0].safe
                                                                         : 0;
}

static void add_holdings(struct recover_report *r, struct group *g)
{
    struct tablet *t = group_tablet(g);
    struct horizons *h = tablet_horizons(t);
    struct paxos_config *members = arena_alloc(&r->mem, sizeof *members);

    *members = survivor_members(g);
    for (size_t i = 0; i < h->n; i++) {
        struct bytes start = h->at[i].start;
        struct bytes end = i + 1 < h->n ? h->at[i + 1].start : bytes_of(NULL, 0);

        if (!range_cut(tablet_range(t), &start, &end))
            continue;
        *ARRAY_PUSH(&r->holdings) =
            (struct recover_holding){.tablet = group_number(g),
                                     .span = {arena_copy(&r->mem, start), arena_copy(&r->mem, end)},
                                     .horizon = h->at[i].ts,
                                     .safe = tablet_safe_ts(t), /* G3 */
                                     .applied = tablet_applied_ts(t),
                                     .members = members};
    }
    free(h);
}

static void add_replica(struct recover_report *r, struct group *g)
{
    struct tablet *t = group_tablet(g);

    if (group_is_over(g) || tablet_range(t)->none)
        return;
    if (!tablet_usable(t))
        r->n_incomplete++;
    else if (tablet_is_witness(t))
        r->n_witnesses++;
    else if (tablet_applied_ts(t) > 0)
        add_holdings(r, g);
}

static int by_start(const void *a, const void *b)
{
    const struct recover_holding *x = a, *y = b;

    return bytes_cmp(x->span.start, y->span.start);
}

struct dead_scan {
    struct recover_report *report;
    bool malformed;
};

/* A span stays dead when its row is deleted, so tombstones say nothing. */
static void take_dead(void *arg, const struct mvcc_exported *v)
{
    struct dead_scan *scan = arg;
    struct key_span range;
    tstamp about;

    if (v->tombstone)
        return;
    if (dead_parse(v->key, v->value, &scan->report->mem, &range, &about))
        *ARRAY_PUSH(&scan->report->dead) =
            (struct backup_dead_span){{range.start, range.end}, v->ts};
    else
        scan->malformed = true;
}

static enum status add_dead(struct recover_report *r, struct engine *e, struct err *err)
{
    struct key_span rows = recover_system_table_span(TABLE_DEAD, &r->mem);
    struct dead_scan scan = {.report = r};
    struct mvcc_export x = {.from = 1, /* every version that is left */
                            .to = recover_report_catalog_ts(r),
                            .end = rows.end,
                            .version = take_dead,
                            .arg = &scan};
    struct mvcc_export_position at = {0};
    enum status st = ST_OK;

    for (mvcc_export_seek(&at, &x, rows.start); !at.done;)
        TRY(mvcc_export_slice(e, &x, &at, err));
    if (scan.malformed)
        st = err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED, "malformed record of a dropped span");
out:
    mvcc_export_position_fini(&at);
    return st;
}

enum status recover_report_describe(struct recover_report *r, struct survivor *s, struct err *err)
{
    struct store *store = survivor_store(s);
    struct version_state version = store_version_state(store_version_of(store));
    char id[CLUSTER_ID_TEXT];

    if (cluster_id_is_known(&version.id))
        r->cluster_id = arena_strdup(&r->mem, cluster_id_format(&version.id, id));
    r->cluster_version = version.in_force;
    r->node = survivor_node(s);
    r->cluster_name = arena_strdup(&r->mem, survivor_cluster_name(s));
    r->barred = survivor_is_barred(s);
    for (struct group *g = NULL; (g = store_next_group(store, g)) != NULL;)
        add_replica(r, g);
    if (r->holdings.n > 1)
        qsort(r->holdings.items, r->holdings.n, sizeof *r->holdings.items, by_start);
    return recover_report_catalog_ts(r) != 0 ? add_dead(r, store_engine(store), err) : ST_OK;
}
