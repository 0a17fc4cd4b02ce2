#include "recovery/format/data_block.h"

#include "recovery/format/manifest_int.h"

enum { KIND_VALUE = 0, KIND_TOMBSTONE = 1 };

void data_block_put(struct buf *out, const struct backup_record *record)
{
    buf_put_bytes(out, record->key);
    buf_put_u64(out, (uint64_t)record->ts);
    buf_put_u8(out, record->tombstone ? KIND_TOMBSTONE : KIND_VALUE);
    if (!record->tombstone)
        buf_put_bytes(out, record->value);
}

void data_block_get(struct rd *in, struct backup_record *out)
{
    uint8_t kind;

    out->key = rd_bytes(in);
    out->ts = (tstamp)rd_u64(in);
    kind = rd_u8(in);
    out->tombstone = kind == KIND_TOMBSTONE;
    out->value = out->tombstone ? bytes_of(NULL, 0) : rd_bytes(in);
    if (kind > KIND_TOMBSTONE || out->key.len == 0)
        in->bad = true;
}

int data_block_compare(const struct backup_record *a, const struct backup_record *b)
{
    int order = bytes_cmp(a->key, b->key);

    return order != 0 ? order : (a->ts < b->ts) - (a->ts > b->ts);
}

static bool is_well_formed(const struct container_block *block, struct bytes records)
{
    struct backup_record previous, record;
    struct rd in = rd_of(records);

    data_block_get(&in, &record);
    if (!bytes_eq(record.key, block->first))
        return false;
    while (!in.bad && rd_left(&in) > 0) {
        previous = record;
        data_block_get(&in, &record);
        if (data_block_compare(&previous, &record) >= 0)
            return false;
    }
    return !in.bad && bytes_eq(record.key, block->last);
}

enum status data_block_read(const struct stored_file *f, const struct backup_manifest *m,
                            const struct container *c, size_t i, struct bytes stored,
                            struct buf *out, struct err *err)
{
    struct buf end = {0};
    enum status st;

    buf_reset(out);
    st = container_read(f, c, i, stored, out, err);
    if (st == ST_OK && !is_well_formed(&c->blocks[i], buf_bytes(out)))
        st = stored_file_damaged(f, err, "block %zu has malformed records", i);
    if (st != ST_OK) {
        buf_assign(&end, c->blocks[i].last);
        buf_put_u8(&end, 0);
        manifest_name_objects(m, &(struct key_span){c->blocks[i].first, buf_bytes(&end)}, 1, err);
        buf_fini(&end);
    }
    return st;
}
