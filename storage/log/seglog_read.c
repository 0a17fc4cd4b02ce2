/* Reads the log: the segments first, then the rows of LOG that they have not cut. */
#include "storage/log/seglog_int.h"

enum status seglog_get(struct seglog *l, enum row_kind kind, group_id group, struct buf *out,
                       struct err *err)
{
    struct row_key key = group_key(kind, group);
    bool is_found;

    pthread_mutex_lock(&l->mu);
    is_found = log_index_get(&l->index, kind, group, out);
    pthread_mutex_unlock(&l->mu);
    return is_found ? ST_OK : log_table_get(l->engine, &key, out, err);
}

void seglog_forget(struct seglog *l, group_id group)
{
    pthread_mutex_lock(&l->mu);
    log_index_forget(&l->index, group);
    pthread_mutex_unlock(&l->mu);
}

void seglog_reader_init(struct seglog_reader *r, struct seglog *l)
{
    *r = (struct seglog_reader){.log = l};
    pthread_rwlock_rdlock(&l->retire_lock);
}

void seglog_reader_fini(struct seglog_reader *r)
{
    engine_cursor_close(r->table);
    buf_fini(&r->scratch);
    pthread_rwlock_unlock(&r->log->retire_lock);
}

static enum status load_block(struct seglog_reader *r, struct block_place block, struct err *err)
{
    struct segment s;
    enum status st;

    if (block.segment == r->cached.segment && block.sector == r->cached.sector &&
        block.offset == r->cached.offset)
        return ST_OK;
    pthread_mutex_lock(&r->log->mu);
    s = seglog_segment_locked(r->log, block.segment);
    pthread_mutex_unlock(&r->log->mu);
    st = segment_read(&s, block, &r->scratch, &r->rows, err);
    r->cached = st == ST_OK ? block : (struct block_place){0};
    return st;
}

enum status seglog_read_at(struct seglog_reader *r, struct entry_place place, struct row_write *out,
                           struct err *err)
{
    struct rd rows;
    enum status st;

    TRY(load_block(r, (struct block_place){place.segment, place.sector, place.len, place.offset},
                   err));
    rows = rd_of(r->rows);
    (void)rd_take(&rows, place.row); /* the next read reports a failure */
    if (!log_rows_next(&rows, out) || out->key.len != ENTRY_KEY_LEN || out->from != place.slot)
        st = log_files_damaged(r->log->files, place.segment, "an entry has left its place", err);
out:
    return st;
}

/* Moves the cursor to the first row of LOG at or above the entry's key. */
static enum status move_table(struct seglog_reader *r, group_id group, slot_no from,
                              struct err *err)
{
    struct row_key key = entry_key(group, from), before = entry_key(group, from - 1);
    enum status st;

    if (r->table == NULL)
        TRY(engine_cursor_open(r->log->engine, ENGINE_LOG, &r->table, err));
    if (from > 0 && bytes_eq(key_bytes(&r->table_key), key_bytes(&before)))
        st = engine_next(r->table, err);
    else
        st = engine_seek(r->table, key_bytes(&key), err);
    r->table_key.len = 0;
out:
    return st;
}

static enum status seek_table(struct seglog_reader *r, group_id group, slot_no from,
                              struct row_write *out, struct err *err)
{
    struct row_key prefix = group_key(ROW_ENTRY, group);
    enum status st;
    slot_no slot;

    do {
        struct bytes key;

        TRY(move_table(r, group, from, err));
        key = engine_key(r->table);
        if (key.len != ENTRY_KEY_LEN || !bytes_starts(key, key_bytes(&prefix)))
            return ST_NOTFOUND;
        slot = be64_get(key.ptr + GROUP_KEY_LEN);
        r->table_key = entry_key(group, slot);
        pthread_mutex_lock(&r->log->mu);
        from = log_index_skip_cuts(&r->log->index, group, slot);
        pthread_mutex_unlock(&r->log->mu);
    } while (from != slot);
    *out = (struct row_write){engine_key(r->table), engine_value(r->table), group, slot, slot};
out:
    return st;
}

enum status seglog_seek(struct seglog_reader *r, group_id group, slot_no from,
                        struct row_write *out, struct err *err)
{
    struct entry_place place;
    bool is_indexed;
    enum status st;

    pthread_mutex_lock(&r->log->mu);
    is_indexed = log_index_seek(&r->log->index, group, from, &place);
    pthread_mutex_unlock(&r->log->mu);
    if (!is_indexed || place.slot != from) {
        st = seek_table(r, group, from, out, err);
        if (!is_indexed || (st == ST_OK ? out->from < place.slot : st != ST_NOTFOUND))
            return st;
    }
    return seglog_read_at(r, place, out, err);
}
