/*
 * item_offsets.h - where the items of large arrays begin.
 *
 * Arrays and JSON store their items one after the other, so finding one takes linear time. That
 * would make a routine's loop over a variable quadratic. For values in the routine's append-only
 * arena, the offset of every 16th item is remembered. No threads.
 */
#ifndef MRD_SQL_ITEM_OFFSETS_H
#define MRD_SQL_ITEM_OFFSETS_H

#include "base/arena.h"
#include "base/bytes.h"

enum { ITEM_OFFSETS_VALUES_MAX = 8 };

struct item_offsets {
    struct arena *mem; /* holds the values and their offsets; reset `n` when it is replaced */
    size_t n;
    struct indexed_items {
        struct bytes items;
        uint32_t *offsets;
        size_t n_offsets;
    } values[ITEM_OFFSETS_VALUES_MAX];
};

/* Removes the first item from *io_items. Returns false if there is none. */
typedef bool item_skipper(struct bytes *io_items);

/* Returns `items` without the first `n` of them; nothing if there are fewer. `o` may be NULL. */
struct bytes item_offsets_skip(struct item_offsets *o, struct bytes items, size_t n,
                               item_skipper *skip);

#endif
