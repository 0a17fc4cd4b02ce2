#include "tools/meridiand/recover/catalog_report.h"

#include "base/system_tables.h"
#include "base/text.h"
#include "sql/catalog/object_kinds.h"
#include "sql/catalog/row.h"
#include "sql/catalog/snapshot.h"
#include "sql/catalog/wanted.h"
#include "sql/sysviews/virtual_pg.h"
#include "storage/mvcc/mvcc_export.h"

/* One version of an object, in force during [from, until). */
struct object_version {
    struct object object;
    struct bytes row;
    tstamp from, until;
};

struct history {
    struct arena mem;
    struct {
        ARRAY_OF(struct object_version)
    } versions;        /* by id, the newest first */
    bool has_policies; /* at any time */

    /* While the rows are read. */
    struct buf key;
    tstamp previous_ts;
    enum status st;
    struct err *err;
};

static void take_version(void *arg, const struct mvcc_exported *v)
{
    struct history *h = arg;
    struct object_version version = {.from = v->ts, .until = TSTAMP_MAX};

    if (bytes_eq(v->key, buf_bytes(&h->key)))
        version.until = h->previous_ts;
    buf_assign(&h->key, v->key);
    h->previous_ts = v->ts;
    if (v->tombstone || h->st != ST_OK)
        return;
    version.row = arena_copy(&h->mem, v->value);
    h->st = object_decode(version.row, &h->mem, &version.object, h->err);
    if (h->st != ST_OK)
        return;
    *ARRAY_PUSH(&h->versions) = version;
    h->has_policies |= object_has(&version.object, OBJECT_IS_PLACEMENT);
}

static enum status read_history(struct history *h, struct engine *e, tstamp to, struct err *err)
{
    struct key_span rows = recover_system_table_span(CATALOG_TABLE_OBJECTS, &h->mem);
    struct mvcc_export x = {
        .from = 1, .to = to, .end = rows.end, .version = take_version, .arg = h};
    struct mvcc_export_position at = {0};
    enum status st = ST_OK;

    h->err = err;
    for (mvcc_export_seek(&at, &x, rows.start); !at.done;) {
        TRY(mvcc_export_slice(e, &x, &at, err));
        TRY(h->st);
    }
out:
    mvcc_export_position_fini(&at);
    return st;
}

/* NULL for the schema public and the first database, which need no row. */
static const struct object *newest_version(const struct history *h, uint32_t id)
{
    size_t lo = 0, hi = h->versions.n;

    while (lo < hi) {
        size_t mid = lo + (hi - lo) / 2;

        if (h->versions.items[mid].object.id < id)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo < h->versions.n && h->versions.items[lo].object.id == id
               ? &h->versions.items[lo].object
               : NULL;
}

static const char *full_name(const struct history *h, uint32_t id, struct arena *mem)
{
    const struct object *table = newest_version(h, id);
    const struct object *schema = newest_version(h, table->schema);
    const struct object *database = newest_version(
        h, schema != NULL && schema->schema != 0 ? schema->schema : CATALOG_THE_DATABASE);

    return arena_printf(mem, "%s.%s.%s", database != NULL ? database->name : CATALOG_DATABASE_NAME,
                        schema != NULL ? schema->name : CATALOG_SCHEMA, table->name);
}

static struct bytes table_key(uint32_t id, struct arena *mem)
{
    struct buf key = {0};

    row_put_table(&key, id);
    return buf_finish_bytes(&key, mem);
}

static void add_tables(struct recover_report *r, const struct history *h)
{
    for (size_t i = 0; i < h->versions.n; i++) {
        const struct object_version *v = &h->versions.items[i];
        const struct table *t = v->object.table;

        if (t != NULL)
            *ARRAY_PUSH(&r->tables) = (struct recover_table){
                .id = t->id,
                .root = t->n_levels > 0 ? t->levels[0].table : t->id,
                .name = full_name(h, t->id, &r->mem),
                .span = {table_key(t->id, &r->mem), table_key(t->id + 1, &r->mem)},
                .from = v->from,
                .until = v->until,
                .partition_of = t->partition_of,
                .is_partitioned = t->partitioning != NULL};
    }
}

static enum status catalog_at(const struct history *h, tstamp ts, struct catalog **out,
                              struct err *err)
{
    struct {
        ARRAY_OF(struct catalog_edit)
    } edits = {0};
    struct catalog *empty = catalog_empty(&system_views, TEXT_RULES_NONE);
    enum status st;

    for (size_t i = 0; i < h->versions.n; i++) {
        const struct object_version *v = &h->versions.items[i];

        if (v->from <= ts && ts < v->until)
            *ARRAY_PUSH(&edits) = (struct catalog_edit){.id = v->object.id, .row = v->row};
    }
    st = catalog_edited(empty, edits.items, edits.n, NULL, out, err);
    catalog_unref(empty);
    ARRAY_FINI(&edits);
    return st;
}

static void add_residency(struct recover_report *r, const struct wanted_range *w)
{
    const struct policy_list *list = &w->policy->residency;
    const char *regions = list->at[0].name;

    for (size_t i = 1; i < list->n; i++)
        regions = arena_printf(&r->mem, "%s,%s", regions, list->at[i].name);
    *ARRAY_PUSH(&r->residencies) =
        (struct recover_residency){.span = key_span_copy(&r->mem, KEY_SPAN_OF(w)),
                                   .object = arena_strdup(&r->mem, w->object),
                                   .regions = arena_strdup(&r->mem, regions)};
}

/* Adds those in force at `ts`: of one table, or of all keys if `table` is 0. */
static enum status add_residencies_at(struct recover_report *r, struct history *h, tstamp ts,
                                      uint32_t table, struct err *err)
{
    struct catalog *c = NULL;
    struct wanted_range *ranges;
    size_t n;
    enum status st;

    TRY(catalog_at(h, ts, &c, err));
    if (table != 0)
        TRY(catalog_resident_keys(c, catalog_table_by_id(c, table), &h->mem, &ranges, &n, err));
    else
        TRY(catalog_policy_ranges(c, &h->mem, &ranges, &n, err));
    for (size_t i = 0; i < n; i++)
        if (ranges[i].policy->residency.n > 0)
            add_residency(r, &ranges[i]);
out:
    catalog_unref(c);
    return st;
}

/* The cut may lie before a DROP, so dropped tables keep the residency that they had last. */
static enum status add_residencies(struct recover_report *r, struct history *h, struct err *err)
{
    enum status st;

    for (size_t i = 0; i < r->tables.n; i++) {
        const struct recover_table *t = &r->tables.items[i];

        if (t->until != TSTAMP_MAX && (i == 0 || r->tables.items[i - 1].id != t->id))
            TRY(add_residencies_at(r, h, t->until - 1, t->id, err));
    }
    st = add_residencies_at(r, h, recover_report_catalog_ts(r), 0, err);
out:
    return st;
}

enum status catalog_report_add(struct recover_report *r, struct survivor *s, struct err *err)
{
    tstamp ts = recover_report_catalog_ts(r);
    struct history h = {0};
    enum status st;

    if (ts == 0)
        return ST_OK;
    arena_init(&h.mem, 0);
    TRY(read_history(&h, store_engine(survivor_store(s)), ts, err));
    add_tables(r, &h);
    if (h.has_policies)
        st = add_residencies(r, &h, err);
out:
    ARRAY_FINI(&h.versions);
    buf_fini(&h.key);
    arena_fini(&h.mem);
    return st;
}

struct newest_mode {
    tstamp ts;
    enum cluster_mode_kind kind;
};

static void take_mode(void *arg, const struct mvcc_exported *v)
{
    struct newest_mode *mode = arg;

    if (catalog_is_version_key(v->key) && v->ts > mode->ts)
        *mode = (struct newest_mode){
            v->ts, catalog_mark_mode(&(struct catalog_mark){.row = v->value}).kind};
}

enum status catalog_report_check_mode(const struct recover_report *r, struct survivor *s,
                                      tstamp cut, struct err *err)
{
    struct newest_mode mode = {.kind = CLUSTER_MODE_READ_WRITE};
    struct mvcc_export x = {.from = 1, .to = cut, .version = take_mode, .arg = &mode};
    struct mvcc_export_position at = {0};
    struct key_span rows;
    struct arena mem;
    enum status st = ST_OK;

    if (recover_report_catalog_ts(r) < cut)
        return ST_OK;
    arena_init(&mem, 0);
    rows = recover_system_table_span(CATALOG_TABLE_META, &mem);
    x.end = rows.end;
    for (mvcc_export_seek(&at, &x, rows.start); !at.done;)
        TRY(mvcc_export_slice(store_engine(survivor_store(s)), &x, &at, err));
    if (cluster_mode_is_loading(mode.kind)) {
        (void)err_set(
            err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
            "the cluster was in mode \"%s\" at the cut, so its export could not be restored",
            cluster_mode_name(mode.kind));
        st = err_hint(err, "Restore the backups of its source into a new cluster instead.");
    }
out:
    mvcc_export_position_fini(&at);
    arena_fini(&mem);
    return st;
}
