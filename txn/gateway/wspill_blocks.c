#include "txn/gateway/wspill_blocks.h"

#include <stdlib.h>

#include "base/check.h"

enum {
    BLOCK_BYTES = 32 * 1024,
    BYTES_PER_MEMORY = 64, /* a block holds at least so many times what it takes in memory */
    UNPACKED_FREE = 16     /* blocks that may be unpacked before their share counts */
};

struct wspill_block {
    struct keynode node; /* its last key */
    struct bytes first;
    uint8_t engine_key[WSPILL_PREFIX + sizeof(uint64_t)];
    uint8_t keys[];
};

static struct wspill_block *block_of(struct keynode *n)
{
    return n == NULL ? NULL : KEYTREE_OWNER(n, struct wspill_block, node);
}

/* Returns the first block that ends at or above the key. */
static struct wspill_block *block_from(const struct wspill_blocks *b, struct bytes key)
{
    return block_of(keytree_at_least(&b->by_last_key, key));
}

static struct bytes engine_key_of(const struct wspill_block *block)
{
    return bytes_of(block->engine_key, sizeof block->engine_key);
}

static void remove_block(struct wspill_blocks *b, struct wspill_block *block)
{
    keytree_remove(&b->by_last_key, &block->node);
    free(block);
}

void wspill_blocks_init(struct wspill_blocks *b, struct engine *e, const uint8_t *prefix,
                        struct wspill_unpacked unpacked)
{
    *b = (struct wspill_blocks){.unpacked = unpacked, .engine = e};
    memcpy(b->prefix, prefix, WSPILL_PREFIX);
    keytree_init(&b->by_last_key, NULL);
}

void wspill_blocks_fini(struct wspill_blocks *b)
{
    while (b->by_last_key.root != NULL)
        remove_block(b, block_of(b->by_last_key.root));
    buf_fini(&b->rows);
    buf_fini(&b->first);
    buf_fini(&b->last);
}

bool wspill_blocks_pay(const struct wspill_blocks *b)
{
    return b->n_unpacked <= UNPACKED_FREE + b->n_stored / 2;
}

/* Unpacking. */

static enum status damaged(struct err *err)
{
    return err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
                   "missing or malformed block in a write buffer");
}

static enum status put_rows(const struct wspill_blocks *b, struct engine_txn *x, struct bytes rows,
                            struct err *err)
{
    struct rd rd = rd_of(rows);
    enum status st = ST_OK;

    while (st == ST_OK && rd_left(&rd) > 0) {
        struct bytes key = rd_bytes(&rd), value = rd_bytes(&rd);

        if (rd.bad || key.len <= WSPILL_PREFIX + ENGINE_VERSION)
            return damaged(err);
        b->unpacked.fn(b->unpacked.arg, key);
        st = engine_put(x, ENGINE_DATA, key, value, err);
    }
    return st;
}

static enum status put_stored_rows(const struct wspill_blocks *b, struct engine_txn *x,
                                   struct bytes key, struct err *err)
{
    struct engine_cursor *c = NULL;
    enum status st;

    do { /* again, if the engine takes its snapshot back */
        engine_cursor_close(c);
        c = NULL;
        TRY(engine_cursor_open(b->engine, ENGINE_DATA, &c, err));
        st = engine_seek(c, key, err);
    } while (st == ST_RETRY);
    if (st == ST_NOTFOUND || (st == ST_OK && !bytes_eq(engine_key(c), key)))
        st = damaged(err);
    if (st == ST_OK)
        st = put_rows(b, x, engine_value(c), err);
out:
    engine_cursor_close(c);
    return st;
}

static enum status unpack(struct wspill_blocks *b, struct wspill_block *block, struct err *err)
{
    struct engine_txn *x = NULL;
    enum status st;

    TRY(engine_begin(b->engine, &x, err));
    TRY(put_stored_rows(b, x, engine_key_of(block), err));
    TRY(engine_delete(x, ENGINE_DATA, engine_key_of(block), err));
    st = engine_commit(x, ENGINE_NOSYNC, err);
    x = NULL;
    TRY(st);
    remove_block(b, block);
    b->n_unpacked++;
out:
    engine_abort(x);
    return st;
}

enum status wspill_blocks_unpack(struct wspill_blocks *b, struct bytes first, struct bytes last,
                                 struct err *err)
{
    struct wspill_block *block;
    enum status st = ST_OK;

    while (st == ST_OK && (block = block_from(b, first)) != NULL &&
           (last.len == 0 || bytes_cmp(block->first, last) <= 0))
        st = unpack(b, block, err);
    return st;
}

/* Packing. */

bool wspill_blocks_take(const struct wspill_blocks *b, struct bytes key)
{
    return b->rows.len > 0 && b->rows.len < BLOCK_BYTES &&
           (b->next == NULL || bytes_cmp(key, b->next->first) < 0);
}

enum status wspill_blocks_make_room(struct wspill_blocks *b, struct bytes key, struct err *err)
{
    enum status st = ST_OK;

    TRY(wspill_blocks_unpack(b, key, key, err));
    b->next = block_from(b, b->rows.len > 0 ? buf_bytes(&b->last) : key);
    if (b->rows.len > 0 && !wspill_blocks_take(b, key)) {
        TRY(wspill_blocks_flush(b, err));
        b->next = block_from(b, key);
    }
out:
    return st;
}

void wspill_blocks_add(struct wspill_blocks *b, struct bytes key, struct bytes row_key,
                       struct bytes row_value)
{
    if (b->rows.len == 0)
        buf_assign(&b->first, key);
    buf_assign(&b->last, key);
    buf_put_bytes(&b->rows, row_key);
    buf_put_bytes(&b->rows, row_value);
}

/* Describes the open block. Returns NULL if its rows should be stored singly. */
static struct wspill_block *block_new(const struct wspill_blocks *b)
{
    size_t size = sizeof(struct wspill_block) + b->first.len + b->last.len;
    struct wspill_block *block;

    if (b->rows.len < BYTES_PER_MEMORY * size || b->rows.len > 2 * BLOCK_BYTES)
        return NULL;
    block = xcalloc(1, size);
    memcpy(block->keys, b->first.ptr, b->first.len);
    memcpy(block->keys + b->first.len, b->last.ptr, b->last.len);
    block->first = bytes_of(block->keys, b->first.len);
    block->node.key = bytes_of(block->keys + b->first.len, b->last.len);
    memcpy(block->engine_key, b->prefix, WSPILL_PREFIX);
    be64_put(block->engine_key + WSPILL_PREFIX, b->n_stored);
    return block;
}

enum status wspill_blocks_flush(struct wspill_blocks *b, struct err *err)
{
    struct wspill_block *block = block_new(b);
    struct engine_txn *x = NULL;
    enum status st;

    if (b->rows.len == 0)
        return ST_OK;
    TRY(engine_begin(b->engine, &x, err));
    TRY(block != NULL ? engine_put(x, ENGINE_DATA, engine_key_of(block), buf_bytes(&b->rows), err)
                      : put_rows(b, x, buf_bytes(&b->rows), err));
    st = engine_commit(x, ENGINE_NOSYNC, err);
    x = NULL;
    if (st == ST_OK && block != NULL) {
        keytree_insert(&b->by_last_key, &block->node);
        b->n_stored++;
        block = NULL;
    }
out:
    engine_abort(x);
    free(block);
    wspill_blocks_discard(b);
    return st;
}

void wspill_blocks_discard(struct wspill_blocks *b)
{
    if (b->rows.cap > 4 * BLOCK_BYTES)
        buf_fini(&b->rows); /* it held a large value */
    buf_reset(&b->rows);
}
