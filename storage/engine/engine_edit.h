/*
 * engine_edit.h - writes that depend on what is stored, and reads at two places of one snapshot.
 *
 * An edit is a write to DATA that calls a function inside the engine transaction, in place of
 * storing a row. The function reads and writes through a cursor that sees the earlier writes of its
 * transaction. If another transaction writes one of the rows that it writes, the engine runs the
 * whole transaction again. Rows that it only reads are not protected.
 *
 * For storage/mvcc. Thread: as engine.h.
 */
#ifndef MRD_STORAGE_ENGINE_EDIT_H
#define MRD_STORAGE_ENGINE_EDIT_H

#include <pthread.h>
#include <stdatomic.h>

#include "storage/engine/engine.h"

/* The state that the edits of one attempt at a transaction share. It starts zeroed. */
struct engine_editor {
    struct engine_cursor *c;
    struct buf old_value, new_value; /* scratch space */
    /* A run of new keys in ascending order, which needs no lookups (mvcc_write.c). */
    struct {
        struct buf last, end;
        bool knows_end;
    } run;
    /* The pack in which a row was last replaced, and the new row's timestamp (mvcc_pack.c). */
    struct {
        struct buf key;
        int64_t ts;
    } replaced;
    size_t copied_bytes; /* of stored values that the edits have written to another key */
    bool has_conflicted; /* set by the engine: an earlier attempt met another writer */
};

typedef enum status engine_edit_fn(struct engine_editor *ed, struct bytes key, struct bytes value,
                                   struct err *err);

struct engine_edit {
    engine_edit_fn *fn;
    bool removes; /* it only removes rows, so the tombstone-span cache ignores it */
    /* It writes several rows. Its key is the last, and its value begins with the first user key, as
     * buf_put_bytes() encodes it. */
    bool spans;
    size_t key_len, value_len;
};

/* Adds an edit to the transaction, and returns where the arguments of its function go. The key is
 * that of a row version (mvcc_encode). The engine may reorder edits with different keys. The
 * pointers are valid until the next call on x. */
enum status engine_edit_room(struct engine_txn *x, const struct engine_edit *edit,
                             uint8_t **out_key, uint8_t **out_value, struct err *err) MRD_CHECKED;

/* Writes through the cursor of an edit. Afterwards the cursor is not positioned. The arguments must
 * not point into the cursor's row, except for the key of engine_edit_replace(), which replaces the
 * value of that row. */
enum status engine_edit_put(struct engine_cursor *c, struct bytes key, struct bytes value,
                            struct err *err) MRD_CHECKED;
enum status engine_edit_replace(struct engine_cursor *c, struct bytes value,
                                struct err *err) MRD_CHECKED;
enum status engine_edit_delete(struct engine_cursor *c, struct bytes key,
                               struct err *err) MRD_CHECKED;

/* Positions any cursor on exactly this key, or returns ST_NOTFOUND. Unlike a seek, it never steps
 * over recently deleted rows. */
enum status engine_find(struct engine_cursor *c, struct bytes key, struct err *err) MRD_CHECKED;

/* Opens a cursor on DATA that moves only once, which costs less. Its snapshot is taken by that
 * move, and its twin may be used if the move has found a row. */
enum status engine_cursor_open_once(struct engine *e, struct engine_cursor **out,
                                    struct err *err) MRD_CHECKED;

/* Returns a second position in the snapshot of a cursor that is not an edit's. It takes no
 * further session, is the same on every call, and is closed with c. */
enum status engine_cursor_twin(struct engine_cursor *c, struct engine_cursor **out,
                               struct err *err) MRD_CHECKED;

enum { ENGINE_UNPACKED_KEY_MAX = 255 };

/* A cursor's place within an engine row that holds several user rows (storage/mvcc/mvcc_pack.c). */
struct engine_unpacked {
    uint8_t n; /* rows; every move of the cursor clears it */
    uint8_t at, key_len, flags;
    int64_t ts;
    struct bytes value;
    uint8_t key[ENGINE_UNPACKED_KEY_MAX];
};

/* Which forms of row versions DATA has. storage/mvcc/mvcc_layout.c sets it, once. */
struct engine_layout {
    /* Held shared by commits with edits until has_heads is set, and exclusively to set it. */
    pthread_rwlock_t lock;
    atomic_bool has_heads;
    struct buf old_end; /* with has_heads: no user key from here on has an old-form version */
};

#endif
