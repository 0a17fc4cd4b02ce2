#include "sql/recovery/restore/backup_catalog.h"

#include "base/array.h"
#include "base/check.h"
#include "base/hex.h"
#include "recovery/format/database_folder.h"
#include "sql/catalog/cluster_mode.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/role_setting.h"
#include "sql/catalog/snapshot.h"
#include "sql/recovery/dump/dump.h"
#include "sql/sysviews/virtual_pg.h"

enum { DATABASE_CATALOG_FORMAT = 1 };

/* A single database */

struct selection {
    const struct catalog *all;
    bool *roles; /* for each of its objects */
};

/* A predefined role has no descriptor, unless it was altered. */
static void select_role(void *arg, const struct object *role)
{
    const struct selection *s = arg;
    const struct object *stored = catalog_object_by_id(s->all, role->id);

    if (stored != NULL)
        s->roles[stored - s->all->objects] = true;
}

static bool belongs_to(const struct catalog *all, const struct object *o, uint32_t database)
{
    if (o->kind == OBJECT_DATABASE)
        return o->id == database;
    if (o->kind == OBJECT_SETTING)
        return role_setting_database(o->name) == database ||
               (o->schema == database &&
                strncmp(o->name, SETTING_PLAIN, strlen(SETTING_PLAIN)) == 0);
    if (o->kind == OBJECT_PLACEMENT && o->schema == CATALOG_THE_DATABASE)
        return true; /* tables may have their residency from it */
    return o->schema == database || catalog_home(all, o) == database;
}

/* Its rows may then name any role. */
static bool has_role_column(const struct object *o)
{
    size_t n;
    const struct column *columns = object_columns(o, &n);

    for (size_t i = 0; o->view == NULL && i < n; i++) {
        if (columns[i].type == TYPE_REGROLE || columns[i].type == type_array_of(TYPE_REGROLE))
            return true;
    }
    return false;
}

const char *backup_catalog_encode(struct catalog *all, uint32_t database, struct arena *mem)
{
    static const struct role only_a_name = {.connections = -1};
    struct selection s = {all, arena_zalloc(mem, (all->n_objects + 1) * sizeof *s.roles)};
    struct buf out = {0}, row = {0};
    bool needs_all_roles = false;
    const char *text;

    for (const struct object *o = all->objects; o < all->objects + all->n_objects; o++) {
        if (!belongs_to(all, o, database))
            continue;
        dump_each_role(all, o, select_role, &s);
        needs_all_roles |= has_role_column(o);
        if (o->kind == OBJECT_SETTING && o->schema != database)
            select_role(&s, &(struct object){.id = o->schema});
    }
    buf_put_u8(&out, DATABASE_CATALOG_FORMAT);
    buf_put_u8(&out, (uint8_t)catalog_text_rules(all));
    for (size_t i = 0; i < all->n_objects; i++) {
        struct object o = all->objects[i];

        if (!s.roles[i] && !(needs_all_roles && o.role != NULL) && !belongs_to(all, &o, database))
            continue;
        if (o.role != NULL)
            o.role = &only_a_name;
        buf_reset(&row);
        object_encode(&row, &o);
        buf_put_varint(&out, o.id);
        buf_put_bytes(&out, buf_bytes(&row));
    }
    text = hex_encode(buf_bytes(&out), arena_alloc(mem, 2 * out.len + 1));
    buf_fini(&row);
    buf_fini(&out);
    return text;
}

enum status backup_catalog_decode(const char *property, struct catalog **out, struct err *err)
{
    struct {
        ARRAY_OF(struct catalog_edit)
    } edits = {0};
    size_t len = strlen(property) / 2;
    uint8_t *bytes = xcalloc(len + 1, 1);
    bool sound = hex_decode(property, bytes, len);
    struct rd in = rd_of(bytes_of(bytes, len));
    uint8_t format = rd_u8(&in), rules = rd_u8(&in);
    struct catalog *empty = NULL;
    enum status st;

    for (uint64_t previous = 0; sound && !in.bad && rd_left(&in) > 0;) {
        uint64_t id = rd_varint(&in);

        sound = id > previous && id < CATALOG_TEMP;
        previous = id;
        *ARRAY_PUSH(&edits) = (struct catalog_edit){.id = (uint32_t)id, .row = rd_bytes(&in)};
    }
    if (!sound || in.bad || format != DATABASE_CATALOG_FORMAT || rules > TEXT_RULES_LATEST)
        TRY(err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                    "the catalog in the backup is damaged or has an unknown format"));
    empty = catalog_empty(&system_views, (enum text_rules)rules);
    st = catalog_edited(empty, edits.items, edits.n, NULL, out, err);
out:
    catalog_unref(empty);
    ARRAY_FINI(&edits);
    free(bytes);
    return st;
}

/* A whole cluster */

static enum status edit_of(const struct backup_record *record, size_t prefix_len, struct arena *mem,
                           struct catalog_edit *out, struct err *err)
{
    struct rd key = rd_of(bytes_of(record->key.ptr + prefix_len, record->key.len - prefix_len));
    int64_t id = key_get_int(&key, KEY_ASC);

    if (key.bad || id <= 0 || id >= CATALOG_TEMP)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                       "the catalog in the backup has a malformed key");
    *out = (struct catalog_edit){.id = (uint32_t)id, .row = arena_copy(mem, record->value)};
    return ST_OK;
}

/* If the backup has none, the row is empty and *out_ts is the reader's time. */
static enum status read_version_row(struct backup_reader *r, struct buf *out, tstamp *out_ts,
                                    struct err *err)
{
    struct buf start = {0}, end = {0};
    struct backup_record record;
    struct backup_scan *scan;
    enum status st;

    catalog_version_key(&start);
    catalog_version_key(&end);
    buf_put_u8(&end, 0);
    scan = backup_scan_open(r, (struct key_span){buf_bytes(&start), buf_bytes(&end)},
                            BACKUP_SCAN_LIVE);
    st = backup_scan_next(scan, &record, err);
    if (st == ST_OK)
        buf_assign(out, record.value);
    if (out_ts != NULL)
        *out_ts = st == ST_OK ? record.ts : backup_reader_time(r);
    backup_scan_close(scan);
    buf_fini(&start);
    buf_fini(&end);
    return st == ST_NOTFOUND ? ST_OK : st;
}

static enum status read_text_rules(struct backup_reader *r, enum text_rules *out, struct err *err)
{
    struct buf row = {0};
    enum status st = read_version_row(r, &row, NULL, err);

    *out = version_row_text_rules(buf_bytes(&row));
    buf_fini(&row);
    return st;
}

enum status backup_catalog_since(struct backup_reader *r, tstamp *out, struct err *err)
{
    struct buf row = {0};
    enum status st = read_version_row(r, &row, out, err);

    buf_fini(&row);
    return st;
}

enum status backup_check_consistent(struct backup_reader *r, struct err *err)
{
    size_t n;
    const struct backup_manifest *all = backup_reader_manifests(r, &n);
    char time[BACKUP_TIME_TEXT];
    struct buf row = {0};
    enum status st;

    if (n == 0 || backup_reader_time(r) >= all[n - 1].to)
        return ST_OK;
    TRY(read_version_row(r, &row, NULL, err));
    if (!cluster_mode_is_loading(
            catalog_mark_mode(&(struct catalog_mark){.row = buf_bytes(&row)}).kind))
        goto out;
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                  "at %s the source was being restored or was a standby",
                  backup_time_text(backup_reader_time(r), time));
    st = err_hint(err, "Use the backups of the cluster that was the primary then, with the option "
                       "cluster.");
out:
    buf_fini(&row);
    return st;
}

static enum status load_rows(struct backup_reader *r, struct catalog **out, struct err *err)
{
    struct {
        ARRAY_OF(struct catalog_edit)
    } edits = {0};
    struct catalog *empty;
    struct buf start = {0}, end = {0};
    struct backup_record record;
    struct backup_scan *scan;
    struct arena mem;
    enum text_rules rules;
    enum status st = read_text_rules(r, &rules, err);

    if (st != ST_OK)
        return st;
    empty = catalog_empty(&system_views, rules);
    arena_init(&mem, 0);
    catalog_system_prefix(&start, CATALOG_TABLE_OBJECTS);
    catalog_system_prefix(&end, CATALOG_TABLE_OBJECTS);
    ASSERT(key_prefix_end(&end));
    scan = backup_scan_open(r, (struct key_span){buf_bytes(&start), buf_bytes(&end)},
                            BACKUP_SCAN_LIVE);
    while ((st = backup_scan_next(scan, &record, err)) == ST_OK)
        TRY(edit_of(&record, start.len, &mem, ARRAY_PUSH(&edits), err));
    if (st == ST_NOTFOUND)
        st = catalog_edited(empty, edits.items, edits.n, NULL, out, err);
out:
    backup_scan_close(scan);
    catalog_unref(empty);
    ARRAY_FINI(&edits);
    arena_fini(&mem);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

enum status backup_catalog_load(struct backup_reader *r, struct catalog **out, struct err *err)
{
    size_t n;
    const struct backup_manifest *all = backup_reader_manifests(r, &n);
    const char *property;

    if (n == 0 || database_folder_id(all[n - 1].cluster_id) == 0)
        return load_rows(r, out, err);
    property = backup_manifest_property(&all[n - 1], BACKUP_PROPERTY_CATALOG);
    return backup_catalog_decode(property != NULL ? property : "", out, err);
}
