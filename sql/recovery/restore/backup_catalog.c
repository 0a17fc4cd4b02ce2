#include "sql/recovery/restore/backup_catalog.h"

#include "base/array.h"
#include "base/check.h"
#include "sql/catalog/snapshot.h"
#include "sql/sysviews/virtual_pg.h"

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

static enum status read_text_rules(struct backup_reader *r, enum text_rules *out, struct err *err)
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
    *out = st == ST_OK ? version_row_text_rules(record.value) : TEXT_RULES_NONE;
    backup_scan_close(scan);
    buf_fini(&start);
    buf_fini(&end);
    return st == ST_NOTFOUND ? ST_OK : st;
}

enum status backup_catalog_load(struct backup_reader *r, struct catalog **out, struct err *err)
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
