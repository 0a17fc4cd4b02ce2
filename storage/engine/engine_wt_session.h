/*
 * engine_wt_session.h - the reads and writes of one WiredTiger session.
 *
 * engine_wt.c opens the sessions and lends them from its pools. Thread: the one that has borrowed
 * the session.
 */
#ifndef MRD_STORAGE_ENGINE_WT_SESSION_H
#define MRD_STORAGE_ENGINE_WT_SESSION_H

#include <wiredtiger.h>

#include "storage/engine/engine_int.h"
#include "storage/engine/engine_wt_damage.h"

/* An engine cursor, and the library's cursor that it moves. */
struct wt_position {
    struct engine_cursor cursor;
    WT_CURSOR *at;
    struct wt_session *session;
};

/* Outside a transaction the library keeps a snapshot for as long as a cursor stays on its row, and
 * takes a new one for each search. That suffices for one move, and saves two calls. */
enum wt_reading { WT_READS_IN_TRANSACTION, WT_READS_ONCE };

/* A session with its cursors, which are opened at first use and kept. */
struct wt_session {
    struct engine *engine;
    struct damage *damage; /* of the engine */
    struct wt_position main, twin;
    enum engine_table table; /* of both positions */
    enum wt_reading reading;
    /* A row of the snapshot was returned, so it cannot be exchanged for a later one unnoticed. */
    bool has_delivered;
    _Atomic uint64_t n_turns; /* odd: holds a snapshot */
    WT_SESSION *session;
    WT_CURSOR *tables[ENGINE_TABLES];
    WT_CURSOR *seconds[ENGINE_TABLES]; /* a reader's twin; a writer pins a page with it */
};

extern const char *const wt_table_uris[ENGINE_TABLES];

static inline WT_ITEM wt_item(struct bytes b)
{
    WT_ITEM it;

    memset(&it, 0, sizeof it);
    it.data = b.ptr;
    it.size = b.len;
    return it;
}

/* Raises the error for a nonzero result of the library. */
enum status wt_error(struct damage *damage, int ret, const char *what, struct err *err) MRD_CHECKED;

/* What a commit needs to know of its engine. */
struct wt_shared {
    size_t cache_bytes;
    const atomic_bool *in_checkpoint;
    pthread_mutex_t *checkpoint_mu; /* no checkpoint runs while it is held */
};

/* Runs the batch as one transaction, and repeats it after a rollback. A repetition may exceed the
 * cache, and so may the first attempt at a large batch. */
enum status wt_session_commit(struct wt_session *s, const struct wt_shared *shared,
                              const struct engine_batch *batch, bool syncs,
                              struct err *err) MRD_CHECKED;
enum status wt_session_truncate(struct wt_session *s, enum engine_table t, struct bytes from,
                                struct bytes to, struct err *err) MRD_CHECKED;

/* Returns the session's engine cursor, which is not positioned. */
enum status wt_session_begin_read(struct wt_session *s, enum engine_table t, enum wt_reading how,
                                  struct engine_cursor **out, struct err *err) MRD_CHECKED;
void wt_session_end_read(struct wt_session *s);
struct wt_session *wt_session_of(struct engine_cursor *c);

/* The members of struct engine_ops. */
enum status wt_move(struct engine_cursor *c, enum engine_move how, struct bytes key,
                    struct err *err) MRD_CHECKED;
enum status wt_open_twin(struct engine_cursor *c, struct err *err) MRD_CHECKED;
enum status wt_write(struct engine_cursor *c, enum engine_write how, struct bytes key,
                     struct bytes value, struct err *err) MRD_CHECKED;

#endif
