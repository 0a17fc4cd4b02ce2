#include "sql/catalog/last_names.h"

#include "base/arena_array.h"
#include "sql/catalog/catalog_int.h"

/* The row: u8 format; then for each name a varint id, its schema and itself. */
enum { LAST_NAMES_FORMAT = 1 };
enum { LAST_NAMES_INDEX = 3 }; /* in CATALOG_TABLE_META */
enum { ROW_ID = 0 };           /* a note has the id of its object in this place of the key */

static void put_key(struct buf *out, uint32_t id)
{
    key_put_id(out, CATALOG_DATABASE);
    key_put_id(out, CATALOG_TABLE_META);
    key_put_id(out, LAST_NAMES_INDEX);
    key_put_id(out, id);
}

static const char *schema_of(const struct catalog *c, const struct object *o)
{
    return o->table != NULL ? catalog_schema_name(c, o->schema) : "";
}

enum status last_names_note(struct txn *t, const struct catalog *own,
                            const struct catalog *committed, const struct object *o,
                            struct err *err)
{
    const struct object *was = catalog_object_by_id(committed, o->id);
    struct buf key = {0}, value = {0};
    enum status st;

    if (was == NULL || (strcmp(was->name, o->name) == 0 &&
                        strcmp(schema_of(committed, was), schema_of(own, o)) == 0))
        return ST_OK;
    put_key(&key, o->id);
    buf_put_varint(&value, o->id);
    put_string(&value, schema_of(own, o));
    put_string(&value, o->name);
    st = txn_put(t, buf_bytes(&key), buf_bytes(&value), err);
    buf_fini(&key);
    buf_fini(&value);
    return st;
}

enum status last_names_seal(struct txn *t, struct arena *mem, struct err *err)
{
    struct buf key = {0}, first = {0}, end = {0}, row = {0};
    struct txn_write *notes;
    size_t n;
    enum status st;

    put_key(&key, ROW_ID);
    put_key(&first, ROW_ID + 1);
    put_key(&end, UINT32_MAX);
    TRY(txn_written(t, buf_bytes(&first), buf_bytes(&end), mem, &notes, &n, err));
    buf_put_u8(&row, LAST_NAMES_FORMAT);
    for (size_t i = 0; i < n; i++) {
        if (notes[i].deletes)
            continue;
        buf_put(&row, notes[i].value.ptr, notes[i].value.len);
        TRY(txn_delete(t, notes[i].key, err));
    }
    if (row.len > 1)
        st = txn_put(t, buf_bytes(&key), buf_bytes(&row), err);
out:
    buf_fini(&key);
    buf_fini(&first);
    buf_fini(&end);
    buf_fini(&row);
    return st;
}

static const char *get_name(struct rd *r, struct arena *mem)
{
    const struct bytes name = rd_bytes(r);

    return r->bad ? "" : arena_strndup(mem, (const char *)name.ptr, name.len);
}

enum status last_names_read(struct txn *t, struct arena *mem, struct last_names *out,
                            struct err *err)
{
    struct last_names all = {0};
    struct buf key = {0};
    struct bytes row;
    struct rd r;
    enum status st;

    put_key(&key, ROW_ID);
    st = txn_get(t, buf_bytes(&key), TXN_LOCK_NONE, mem, &row, NULL, err);
    buf_fini(&key);
    if (st == ST_NOTFOUND)
        *out = all;
    if (st != ST_OK)
        return st == ST_NOTFOUND ? ST_OK : st;
    r = rd_of(row);
    if (rd_u8(&r) != LAST_NAMES_FORMAT)
        r.bad = true;
    while (!r.bad && rd_left(&r) > 0) {
        ARENA_EXTEND(mem, all.items, all.n);
        all.items[all.n].id = (uint32_t)rd_varint(&r);
        all.items[all.n].schema = get_name(&r, mem);
        all.items[all.n++].name = get_name(&r, mem);
    }
    if (r.bad)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                       "the record of a schema change is damaged or has an unknown format");
    *out = all;
    return ST_OK;
}
