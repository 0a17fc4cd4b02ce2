#include "sql/catalog/change.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "placement/upgrade/cluster_rows.h"
#include "sql/catalog/cache_stamps.h"
#include "sql/catalog/cluster_mode.h"
#include "sql/catalog/definition_size.h"
#include "sql/catalog/last_names.h"
#include "sql/catalog/object_kinds.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/published_tables.h"
#include "sql/catalog/role_cycles.h"
#include "sql/catalog/snapshot.h"
#include "storage/cluster/store_version.h"
#include "txn/admin/version.h"
#include "txn/jobs/counter.h"

/*
 * The version's row: u8 format; varint, the first id that is free unless the counter's row says otherwise. From format 2 on the journal: u64 since
 * which version it is complete; varint n; n times u64 the version that was changed, varint the id of an object that this wrote. Oldest first.
 * Format 3 has the text rules, as a u8, behind the format; it is not written for the original ones.
 * Unless the cluster accepts writes, its mode follows: u8 kind, u64 read timestamp.
 */
enum {
    MARK_FORMAT = 2,
    MARK_RULES_FORMAT = 3,
    KEY_MARK = 1,
    KEY_COUNTER = 2,
    JOURNAL_MAX = 256 /* who is further behind reads everything */
};

struct journal {
    uint32_t first_id;
    tstamp since;
    struct cluster_mode mode;
    enum text_rules rules;
    size_t n;
    struct catalog_journal_entry items[JOURNAL_MAX];
};

static void meta_key(struct buf *key, int which)
{
    catalog_system_prefix(key, CATALOG_TABLE_META);
    key_put_int(key, which, KEY_ASC);
}

static enum status damaged(const char *what, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                   "the catalog's %s is damaged or has an unknown format", what);
}

enum text_rules version_row_text_rules(struct bytes row)
{
    struct rd r = rd_of(row);
    uint8_t format = rd_u8(&r);

    if (format == MARK_RULES_FORMAT) {
        uint8_t rules = rd_u8(&r);

        return rules >= TEXT_RULES_CORRECTED && rules <= TEXT_RULES_LATEST ? (enum text_rules)rules
                                                                           : TEXT_RULES_NONE;
    }
    return format > 0 && format <= MARK_FORMAT ? TEXT_RULES_ORIGINAL : TEXT_RULES_NONE;
}

/* A cluster that is being bootstrapped is about to have the version at which it does so. */
enum text_rules catalog_expected_text_rules(const struct catalog *c, struct txn_space *space)
{
    enum text_rules rules = catalog_text_rules(c);

    if (rules != TEXT_RULES_NONE)
        return rules;
    if (version_allows(txn_cluster_version(space), FEATURE_TEXT_RULES) ||
        store_version_state(txn_store_version(space)).bootstrap >=
            feature_version(FEATURE_TEXT_RULES))
        return TEXT_RULES_LATEST;
    /* The bootstrap may have ended between the two questions. */
    return version_allows(txn_cluster_version(space), FEATURE_TEXT_RULES) ? TEXT_RULES_LATEST
                                                                          : TEXT_RULES_ORIGINAL;
}

static enum status journal_decode(const struct catalog_mark *mark, struct journal *out,
                                  struct err *err)
{
    struct rd r = rd_of(mark->row);
    uint8_t format;

    out->first_id = CATALOG_FIRST_ID;
    out->since = mark->version;
    out->mode = (struct cluster_mode){.kind = CLUSTER_MODE_READ_WRITE};
    out->rules = version_row_text_rules(mark->row);
    out->n = 0;
    if (mark->row.len == 0)
        return ST_OK;
    format = rd_u8(&r);
    if (format == MARK_RULES_FORMAT)
        (void)rd_u8(&r); /* the rules */
    out->first_id = (uint32_t)rd_varint(&r);
    if (format >= MARK_FORMAT) {
        out->since = (tstamp)rd_u64(&r);
        out->n = rd_varint(&r);
    }
    if (out->rules == TEXT_RULES_NONE || out->n > JOURNAL_MAX)
        return damaged("version", err);
    for (size_t i = 0; i < out->n; i++) {
        out->items[i].changed = (tstamp)rd_u64(&r);
        out->items[i].id = (uint32_t)rd_varint(&r);
    }
    if (rd_left(&r) > 0) {
        out->mode.kind = (enum cluster_mode_kind)rd_u8(&r);
        out->mode.read_ts = (tstamp)rd_u64(&r);
    }
    if (out->mode.kind == CLUSTER_MODE_STANDBY && out->mode.read_ts == 0)
        out->mode.read_ts = mark->version;
    return r.bad || out->mode.kind > CLUSTER_MODE_STANDBY ? damaged("version", err) : ST_OK;
}

struct cluster_mode catalog_mark_mode(const struct catalog_mark *mark)
{
    struct journal j;

    if (journal_decode(mark, &j, NULL) != ST_OK)
        return (struct cluster_mode){.kind = CLUSTER_MODE_READ_ONLY};
    return j.mode;
}

void catalog_version_key(struct buf *key)
{
    meta_key(key, KEY_MARK);
}

bool catalog_is_version_key(struct bytes key)
{
    struct buf mark = {0};
    bool is;

    meta_key(&mark, KEY_MARK);
    is = bytes_eq(key, buf_bytes(&mark));
    buf_fini(&mark);
    return is;
}

static enum status journal_of(const struct catalog *c, struct journal *out, struct err *err)
{
    return journal_decode(&(struct catalog_mark){c->version, catalog_mark_row(c)}, out, err);
}

static void journal_encode(struct buf *b, const struct journal *j)
{
    buf_put_u8(b, j->rules == TEXT_RULES_ORIGINAL ? MARK_FORMAT : MARK_RULES_FORMAT);
    if (j->rules != TEXT_RULES_ORIGINAL)
        buf_put_u8(b, (uint8_t)j->rules);
    buf_put_varint(b, j->first_id);
    buf_put_u64(b, (uint64_t)j->since);
    buf_put_varint(b, j->n);
    for (size_t i = 0; i < j->n; i++) {
        buf_put_u64(b, (uint64_t)j->items[i].changed);
        buf_put_varint(b, j->items[i].id);
    }
    if (j->mode.kind != CLUSTER_MODE_READ_WRITE) {
        buf_put_u8(b, (uint8_t)j->mode.kind);
        buf_put_u64(b, (uint64_t)j->mode.read_ts);
    }
}

static void journal_add(struct journal *j, tstamp changed, uint32_t id)
{
    if (j->n == JOURNAL_MAX) {
        j->since = j->items[0].changed + 1;
        memmove(j->items, j->items + 1, --j->n * sizeof *j->items);
    }
    j->items[j->n++] = (struct catalog_journal_entry){changed, id};
}

static enum status read_mark(struct txn *t, enum txn_lock lock, struct arena *mem,
                             struct catalog_mark *out, struct err *err)
{
    struct buf key = {0};
    enum status st;

    meta_key(&key, KEY_MARK);
    st = txn_get(t, buf_bytes(&key), lock, mem, &out->row, &out->version, err);
    buf_fini(&key);
    if (st != ST_NOTFOUND)
        return st;
    *out = (struct catalog_mark){0};
    return ST_OK;
}

/* Reading */

enum status catalog_version(struct txn *t, tstamp *out_from, struct err *err)
{
    struct catalog_mark mark = {0};
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    st = read_mark(t, TXN_LOCK_NONE, &mem, &mark, err);
    *out_from = mark.version;
    arena_fini(&mem);
    return st;
}

enum status catalog_load(struct txn *t, enum txn_lock lock, const struct system_views *views,
                         struct catalog **out, struct err *err)
{
    struct catalog_mark mark;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(read_mark(t, lock, &mem, &mark, err));
    TRY(catalog_scan(t, lock, &mark, views, out, err));
out:
    arena_fini(&mem);
    return st;
}

static enum status get_all(struct txn *t, struct mvcc_item *items, size_t n, enum txn_lock lock,
                           struct arena *mem, struct err *err)
{
    enum status st = ST_OK;

    for (size_t at = 0, got = 0; st == ST_OK && at < n; at += got)
        st = txn_get_many(t, items + at, n - at < TXN_GETS_MAX ? n - at : TXN_GETS_MAX, lock, mem,
                          &got, err);
    return st;
}

static int by_number(const void *a, const void *b)
{
    catalog_row x = *(const catalog_row *)a, y = *(const catalog_row *)b;

    return (x > y) - (x < y);
}

static enum status read_edits(struct txn *t, const struct journal *j, tstamp since,
                              struct arena *mem, struct catalog_writes *out, struct err *err)
{
    struct mvcc_item *items = arena_zalloc(mem, (j->n + 1) * sizeof *items);
    struct uses ids = {.lists = true};
    struct buf key = {0};
    enum status st;

    for (size_t i = 0; i < j->n; i++)
        if (j->items[i].changed >= since)
            uses_add(&ids, j->items[i].id);
    if (ids.n > 1)
        qsort(ids.rows, ids.n, sizeof *ids.rows, by_number);
    for (size_t i = 0; i < ids.n; i++) {
        key.len = 0;
        catalog_object_key(&key, (uint32_t)ids.rows[i]);
        items[i].key = arena_copy(mem, buf_bytes(&key));
    }
    TRY(get_all(t, items, ids.n, TXN_LOCK_NONE, mem, err));
    *out = (struct catalog_writes){arena_alloc(mem, (ids.n + 1) * sizeof *out->items), ids.n};
    for (size_t i = 0; i < ids.n; i++)
        out->items[i] =
            (struct catalog_edit){(uint32_t)ids.rows[i], !items[i].found, items[i].value};
out:
    buf_fini(&key);
    uses_fini(&ids);
    return st;
}

/* Makes the marked version from a known one and the edits between them, or scans it if there are
 * none to go by. */
static enum status edit_or_scan(struct txn *t, struct catalog *known,
                                const struct catalog_writes *edits, const struct catalog_mark *mark,
                                const struct system_views *views, struct catalog **out,
                                struct err *err)
{
    struct catalog *edited = NULL;
    enum status st = ST_OK;

    if (edits != NULL)
        TRY(catalog_edited(known, edits->items, edits->n, mark, &edited, err));
    if (edited != NULL && !catalog_is_worn(edited))
        *out = catalog_ref(edited);
    else
        TRY(catalog_scan(t, TXN_LOCK_NONE, mark, views, out, err));
out:
    catalog_unref(edited);
    return st;
}

enum status catalog_read(struct txn *t, struct catalog *known, const struct system_views *views,
                         struct catalog **out, struct err *err)
{
    struct catalog_writes edits;
    struct catalog_mark mark;
    struct journal j;
    struct arena mem;
    enum status st;
    bool is_listed;

    arena_init(&mem, 0);
    TRY(read_mark(t, TXN_LOCK_NONE, &mem, &mark, err));
    TRY(journal_decode(&mark, &j, err));
    is_listed = known != NULL && known->version >= j.since && known->version <= mark.version;
    if (is_listed)
        TRY(read_edits(t, &j, known->version, &mem, &edits, err));
    st = edit_or_scan(t, known, is_listed ? &edits : NULL, &mark, views, out, err);
out:
    arena_fini(&mem);
    return st;
}

/* A built-in object such as the schema public gets a row when it is first changed. Edits cannot
 * take that back, because tables have cached the schema's name. */
static bool removes_built_in(const struct catalog_writes *edits)
{
    for (size_t i = 0; i < edits->n && edits->items[i].id < CATALOG_FIRST_ID; i++) {
        if (edits->items[i].gone)
            return true;
    }
    return false;
}

enum status catalog_read_earlier(struct txn *t, struct catalog *later, struct catalog **out,
                                 struct err *err)
{
    struct catalog_writes edits;
    struct catalog_mark mark;
    struct journal j;
    struct arena mem;
    enum status st;
    bool is_listed;

    arena_init(&mem, 0);
    TRY(read_mark(t, TXN_LOCK_NONE, &mem, &mark, err));
    TRY(journal_of(later, &j, err));
    /* A cluster restore writes objects without listing them. */
    is_listed = mark.version >= j.since && mark.version <= later->version &&
                j.rules == version_row_text_rules(mark.row) &&
                !cluster_mode_is_loading(j.mode.kind) &&
                !cluster_mode_is_loading(catalog_mark_mode(&mark).kind);
    if (is_listed) {
        TRY(read_edits(t, &j, mark.version, &mem, &edits, err));
        is_listed = !removes_built_in(&edits);
    }
    st = edit_or_scan(t, later, is_listed ? &edits : NULL, &mark, later->views, out, err);
out:
    arena_fini(&mem);
    return st;
}

enum status catalog_journal_read(struct txn *t, struct arena *mem, struct catalog_journal *out,
                                 struct err *err)
{
    struct journal *j = arena_alloc(mem, sizeof *j);
    struct catalog_mark mark;
    enum status st;

    TRY(read_mark(t, TXN_LOCK_NONE, mem, &mark, err));
    TRY(journal_decode(&mark, j, err));
    *out = (struct catalog_journal){j->items, j->n};
    while (out->n > 0 && out->items[0].changed < j->since) {
        out->items++;
        out->n--;
    }
out:
    return st;
}

/* Ids */

enum status catalog_take_id(struct txn_space *space, const struct catalog *version,
                            const struct txn_patience *how, uint32_t *out_id, struct err *err)
{
    struct buf key = {0};
    struct journal j;
    uint64_t id;
    enum status st;

    meta_key(&key, KEY_COUNTER);
    TRY(journal_of(version, &j, err));
    TRY(counter_take(space, buf_bytes(&key), j.first_id, how, &id, err));
    if (id >= CATALOG_TEMP)
        TRY(err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                    "cannot create more than %d objects in the lifetime of a cluster",
                    CATALOG_TEMP - CATALOG_FIRST_ID));
    *out_id = (uint32_t)id;
out:
    buf_fini(&key);
    return st;
}

enum status catalog_is_unused(struct txn *t, const struct catalog *c, bool *out, struct err *err)
{
    struct buf key = {0};
    struct bytes counter;
    struct journal j;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    meta_key(&key, KEY_COUNTER);
    TRY(journal_of(c, &j, err));
    st = txn_get(t, buf_bytes(&key), TXN_LOCK_EXCLUSIVE, &mem, &counter, NULL, err);
    *out = st == ST_NOTFOUND && j.first_id == CATALOG_FIRST_ID;
    st = st == ST_NOTFOUND ? ST_OK : st;
out:
    arena_fini(&mem);
    buf_fini(&key);
    return st;
}

/* Writing */

enum status catalog_written(struct txn *t, struct arena *mem, struct catalog_writes *out,
                            struct err *err)
{
    struct buf start = {0}, end = {0};
    struct txn_write *writes;
    enum status st;

    catalog_system_prefix(&start, CATALOG_TABLE_OBJECTS);
    catalog_system_prefix(&end, CATALOG_TABLE_OBJECTS);
    ASSERT(key_prefix_end(&end));
    TRY(txn_written(t, buf_bytes(&start), buf_bytes(&end), mem, &writes, &out->n, err));
    out->items = arena_alloc(mem, (out->n + 1) * sizeof *out->items);
    for (size_t i = 0; i < out->n; i++) {
        struct rd r = rd_of(bytes_of(writes[i].key.ptr + start.len, writes[i].key.len - start.len));

        out->items[i] = (struct catalog_edit){(uint32_t)key_get_int(&r, KEY_ASC), writes[i].deletes,
                                              writes[i].value};
    }
out:
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

void catalog_writes_since(struct catalog_writes *io, const struct catalog_writes *earlier)
{
    size_t n = 0, k = 0;

    for (size_t i = 0; i < io->n; i++) {
        const struct catalog_edit *e = &io->items[i];

        while (k < earlier->n && earlier->items[k].id < e->id)
            k++;
        if (k == earlier->n || earlier->items[k].id != e->id || earlier->items[k].gone != e->gone ||
            !bytes_eq(earlier->items[k].row, e->row))
            io->items[n++] = *e;
    }
    io->n = n;
}

enum status catalog_with_writes(struct catalog *base, const struct catalog_writes *w,
                                struct catalog **out, struct err *err)
{
    return catalog_edited(base, w->items, w->n, NULL, out, err);
}

/* Whoever goes by such an object has looked it up, or its name. Those that are there from the start have no row, and are not new. */
static bool is_looked_up(const struct object *o, bool is_new)
{
    return object_has(o, OBJECT_LOOKED_UP) ||
           (object_has(o, OBJECT_LOOKED_UP_IF_NEW) && is_new && o->id >= CATALOG_FIRST_ID);
}

static void note_new_names(const struct object *was, const struct object *o, struct uses *u)
{
    bool moved = was == NULL || was->schema != o->schema;

    /* Sessions see the schemas of their database as standing in none. */
    if (moved || strcmp(was->name, o->name) != 0 || o->function != NULL)
        uses_add(u, row_of_name(o->kind == OBJECT_SCHEMA ? 0 : o->schema, o->name));
    for (size_t i = 0; o->table != NULL && i < o->table->n_indexes; i++) {
        const char *name = o->table->indexes[i].name;

        if (moved || was->table == NULL || table_index(was->table, name) == NULL)
            uses_add(u, row_of_name(o->schema, name));
    }
}

/* Nobody has looked for its name, whose row stands for that name in the session's database. */
static bool is_schema_of_new_database(const struct catalog *base, const struct object *o)
{
    return o->kind == OBJECT_SCHEMA && o->schema >= CATALOG_FIRST_ID &&
           catalog_object_by_id(base, o->schema) == NULL;
}

enum status catalog_writes_mean(const struct catalog *base, const struct catalog_writes *w,
                                struct uses *changed, struct uses *around, struct err *err)
{
    enum status st = ST_OK;
    struct arena mem;

    arena_init(&mem, 0);
    for (size_t i = 0; i < w->n; i++) {
        const struct object *was = catalog_object_by_id(base, w->items[i].id);
        struct object o;

        uses_add(changed, w->items[i].id);
        changed->all |= was != NULL && !is_looked_up(was, false);
        if (w->items[i].gone)
            continue;
        arena_reset(&mem);
        TRY(object_decode(w->items[i].row, &mem, &o, err));
        changed->all |= !is_looked_up(&o, was == NULL);
        if (!is_schema_of_new_database(base, &o))
            note_new_names(was, &o, changed);
        if (around != NULL) {
            uses_add(around, o.schema);
            uses_add(around, o.owner);
        }
    }
out:
    arena_fini(&mem);
    return st;
}

static bool note_if_seen(const struct catalog *all, uint32_t id, uint32_t database, bool is_new,
                         struct uses *changed)
{
    const struct object *o = catalog_object_by_id(all, id);

    if (o == NULL || (catalog_home(all, o) != 0 && catalog_home(all, o) != database))
        return false;
    uses_add(changed, id);
    note_new_names(NULL, o, changed);
    changed->all |= !is_looked_up(o, is_new);
    return true;
}

/* Returns false unless the journal of `is` lists all that has changed since `was`. */
static bool journal_since(const struct catalog *was, const struct catalog *is, struct journal *out)
{
    return journal_of(is, out, NULL) == ST_OK && was->version >= out->since &&
           out->mode.kind == CLUSTER_MODE_READ_WRITE && catalog_text_rules(was) == out->rules;
}

static bool concerns(const struct catalog *was, const struct catalog *is, uint32_t id,
                     uint32_t database)
{
    const struct catalog *all = catalog_object_by_id(was, id) != NULL ? was : is;
    const struct object *o = catalog_object_by_id(all, id);
    uint32_t home;

    if (o == NULL || (all == is && o->role != NULL)) /* nothing names a new role yet */
        return false;
    home = o->kind == OBJECT_DATABASE ? id : catalog_home(all, o);
    return home == 0 || home == database;
}

bool catalog_differs_only_elsewhere(const struct catalog *was, const struct catalog *is,
                                    uint32_t database)
{
    struct journal j;

    if (!journal_since(was, is, &j))
        return false;
    for (size_t i = 0; i < j.n; i++) {
        if (j.items[i].changed >= was->version && concerns(was, is, j.items[i].id, database))
            return false;
    }
    return true;
}

bool catalog_changed_for(const struct catalog *was, const struct catalog *is, uint32_t database,
                         struct uses *changed)
{
    struct journal j;
    bool any = false;

    if (!journal_since(was, is, &j)) {
        changed->all = true;
        return true;
    }
    for (size_t i = 0; i < j.n; i++) {
        if (j.items[i].changed >= was->version) {
            any |= note_if_seen(was, j.items[i].id, database, false, changed);
            any |= note_if_seen(is, j.items[i].id, database, true, changed);
        }
    }
    return any;
}

enum status catalog_lock(struct txn *t, const catalog_row *rows, size_t n, enum txn_lock lock,
                         struct err *err)
{
    struct buf key = {0};
    struct mvcc_item *items;
    catalog_row *sorted;
    struct arena mem;
    enum status st;

    if (n == 0)
        return ST_OK;
    arena_init(&mem, 0);
    items = arena_zalloc(&mem, n * sizeof *items);
    sorted = memcpy(arena_alloc(&mem, n * sizeof *rows), rows, n * sizeof *rows);
    qsort(sorted, n, sizeof *sorted, by_number);
    for (size_t i = 0; i < n; i++) {
        key.len = 0;
        catalog_system_prefix(&key, CATALOG_TABLE_CLAIMS);
        key_put_int(&key, (int64_t)sorted[i], KEY_ASC);
        items[i].key = arena_copy(&mem, buf_bytes(&key));
    }
    st = get_all(t, items, n, lock, &mem, err);
    buf_fini(&key);
    arena_fini(&mem);
    return st;
}

/* change: NULL for an ordinary schema change, which only a writable cluster admits. */
static enum status change_mode(struct journal *j, const struct mode_change *change, struct err *err)
{
    struct journal source;
    enum status st;

    if (change == NULL && j->mode.kind != CLUSTER_MODE_READ_WRITE) {
        (void)err_set(err, ST_REJECT, SQLSTATE_READ_ONLY_SQL_TRANSACTION,
                      "cannot change the schema of a cluster that accepts no writes");
        return cluster_mode_explain(j->mode.kind, err);
    }
    if (change == NULL)
        return ST_OK;
    j->mode = change->mode;
    TRY(journal_decode(&(struct catalog_mark){.row = change->source_version_row}, &source, err));
    if (cluster_mode_is_loading(source.mode.kind)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "the source cluster was itself being restored at that time");
        return err_hint(err, "Restore to a later time.");
    }
    if (source.first_id > j->first_id)
        j->first_id = source.first_id;
out:
    return st;
}

/* What a change does to the version row, beside noting its objects. */
struct seal {
    struct catalog_cache *cache;
    struct txn_space *space;
    const struct txn_patience *how;
    const struct mode_change *mode; /* or NULL */
    const tstamp *rebuilt;          /* see catalog_seal_text_rules(); or NULL */
    size_t definitions_max;
};

static enum status choose_first_rules(const struct seal *s, struct journal *j, struct err *err)
{
    struct err why;
    enum status st = cluster_require(s->space, FEATURE_TEXT_RULES, s->how, &why);

    j->rules = st == ST_OK ? TEXT_RULES_LATEST : TEXT_RULES_ORIGINAL;
    if (st == ST_OK || strcmp(why.sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED) == 0)
        return ST_OK;
    if (err != NULL)
        *err = why;
    return st;
}

static enum status change_rules(const struct seal *s, const struct catalog *last, struct journal *j,
                                struct err *err)
{
    enum status st = ST_OK;

    if (s->rebuilt != NULL)
        j->rules = TEXT_RULES_LATEST;
    else if (s->mode != NULL && s->mode->text_rules != TEXT_RULES_NONE)
        j->rules = s->mode->text_rules;
    else if (j->rules == TEXT_RULES_NONE)
        TRY(choose_first_rules(s, j, err));
    if (s->rebuilt != NULL ? *s->rebuilt != last->version
                           : s->mode == NULL && j->rules != text_rules_now())
        st = err_set(
            err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
            "could not serialize access: the schema has changed since the transaction began");
out:
    return st;
}

static enum status put_mark(struct txn *t, const struct catalog *last,
                            const struct catalog_writes *w, const struct seal *s, struct err *err)
{
    struct buf key = {0}, value = {0};
    struct journal j;
    enum status st;

    TRY(journal_of(last, &j, err));
    TRY(change_mode(&j, s->mode, err));
    TRY(change_rules(s, last, &j, err));
    for (size_t i = 0; i < w->n; i++)
        journal_add(&j, last->version, w->items[i].id);
    meta_key(&key, KEY_MARK);
    journal_encode(&value, &j);
    TRY(txn_put(t, buf_bytes(&key), buf_bytes(&value), err));
out:
    buf_fini(&key);
    buf_fini(&value);
    return st;
}

/* Writers obey a residency, but do not list policies among the rows that they use. So a new one
 * revokes whole leases: no gateway may go on with the part of its lease that seems unaffected. */
static enum status note_residency(const struct catalog_writes *w, struct arena *mem,
                                  struct uses *changed, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < w->n && !changed->all; i++) {
        struct object o;

        if (w->items[i].gone)
            continue;
        TRY(object_decode(w->items[i].row, mem, &o, err));
        changed->all = place_sets_residency(&o);
    }
out:
    return st;
}

static enum status seal(const struct seal *s, struct txn *t, struct err *err)
{
    bool is_ordinary = s->mode == NULL && s->rebuilt == NULL;
    struct catalog *base = is_ordinary ? catalog_cache_last(s->cache) : NULL, *last = NULL;
    struct txn_schema_lease lease;
    struct uses changed = {.all = base == NULL};
    struct catalog_writes w;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(catalog_written(t, &mem, &w, err));
    if (base != NULL) /* what is locked is the same in all versions since */
        TRY(catalog_writes_mean(base, &w, &changed, NULL, err));
    TRY(note_residency(&w, &mem, &changed, err));
    TRY(txn_schema_change(t, uses_scope(&changed), err));
    TRY(txn_schema_latest(s->space, s->how, &lease, err));
    TRY(catalog_cache_current(s->cache, s->how, &lease, &last, err));
    TRY(definitions_check_writes(last, &w, s->definitions_max, err));
    if (is_ordinary) {
        TRY(published_tables_check(txn_cluster_version(s->space), last, &w, &mem, err));
        TRY(role_cycles_check(last, &w, &mem, err));
    }
    TRY(put_mark(t, last, &w, s, err));
    TRY(last_names_seal(t, &mem, err));
    TRY(cache_stamps_write(s->space, t, &(struct stamped_change){last, &w, !is_ordinary}, s->how,
                           err));
out:
    catalog_unref(base);
    catalog_unref(last);
    arena_fini(&mem);
    return st;
}

enum status catalog_seal_mode(struct catalog_cache *cache, struct txn_space *space, struct txn *t,
                              const struct txn_patience *how, const struct mode_change *change,
                              struct err *err)
{
    return seal(&(struct seal){cache, space, how, .mode = change}, t, err);
}

enum status catalog_seal_text_rules(struct catalog_cache *cache, struct txn_space *space,
                                    struct txn *t, const struct txn_patience *how, tstamp rebuilt,
                                    struct err *err)
{
    return seal(&(struct seal){cache, space, how, .rebuilt = &rebuilt}, t, err);
}

enum status catalog_seal_within(struct catalog_cache *cache, struct txn_space *space, struct txn *t,
                                const struct txn_patience *how, size_t definitions_max,
                                struct err *err)
{
    return seal(&(struct seal){cache, space, how, .definitions_max = definitions_max}, t, err);
}

enum status catalog_seal(struct catalog_cache *cache, struct txn_space *space, struct txn *t,
                         const struct txn_patience *how, struct err *err)
{
    return catalog_seal_mode(cache, space, t, how, NULL, err);
}
