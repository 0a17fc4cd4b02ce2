/*
 * wspill_blocks.h - rows of a spilled write buffer that are stored many to one engine row.
 *
 * A sorted load never reads what it has spilled, so an engine row for each write is wasted. A block
 * holds consecutive rows, and is unpacked into these rows before anything reads or writes between
 * its first and last key. The key ranges of blocks therefore never overlap.
 *
 * Key in ENGINE_DATA: the prefix, and the block's number (8 bytes, big-endian). Value: the engine
 * key and value of each row, both with a varint length. Thread: the transaction's, which must not
 * hold a cursor during calls that return a status.
 */
#ifndef MRD_TXN_WSPILL_BLOCKS_H
#define MRD_TXN_WSPILL_BLOCKS_H

#include "storage/engine/engine.h"
#include "txn/core/keytree.h"

enum { WSPILL_PREFIX = 10 };

/* Called with the engine key of each row that is about to get an engine row of its own. */
struct wspill_unpacked {
    void (*fn)(void *arg, struct bytes row_key);
    void *arg;
};

struct wspill_blocks {
    struct wspill_unpacked unpacked;
    struct engine *engine; /* borrowed */
    uint8_t prefix[WSPILL_PREFIX];
    struct keytree by_last_key; /* owned: the stored blocks */
    uint64_t n_stored, n_unpacked;
    /* The block that is being filled, and its first and last user key. */
    struct buf rows, first, last;
    const struct wspill_block *next; /* the stored block that follows it, or NULL */
};

void wspill_blocks_init(struct wspill_blocks *b, struct engine *e, const uint8_t *prefix,
                        struct wspill_unpacked unpacked);
void wspill_blocks_fini(struct wspill_blocks *b); /* the caller removes the engine's rows */

/* Returns false once so many blocks had to be unpacked that further ones would not pay. */
bool wspill_blocks_pay(const struct wspill_blocks *b);

/* Returns true if rows of `key`, which is above all keys added so far, can join the open block. */
bool wspill_blocks_take(const struct wspill_blocks *b, struct bytes key);
/* Flushes the open block if it must end, and unpacks any block around `key`. Afterwards the open
 * block takes the key's rows. */
enum status wspill_blocks_make_room(struct wspill_blocks *b, struct bytes key,
                                    struct err *err) MRD_CHECKED;
void wspill_blocks_add(struct wspill_blocks *b, struct bytes key, struct bytes row_key,
                       struct bytes row_value);
/* Commits the open block, or its single rows if it is small. It is empty afterwards. */
enum status wspill_blocks_flush(struct wspill_blocks *b, struct err *err) MRD_CHECKED;
void wspill_blocks_discard(struct wspill_blocks *b); /* empties the open block */

/* Unpacks the blocks that overlap [first, last]. An empty `last` is above all keys. */
enum status wspill_blocks_unpack(struct wspill_blocks *b, struct bytes first, struct bytes last,
                                 struct err *err) MRD_CHECKED;

#endif
