/*
 * engine_int.h - what the engines share: the table of calls behind struct engine, and how a transaction
 * gathers its writes.
 *
 * For storage/ only. A transaction is a buffer of encoded writes; an engine first sees it whole, in
 * apply(). So no engine transaction is open while its owner thinks, and a conflict is retried inside.
 */
#ifndef MRD_STORAGE_ENGINE_INT_H
#define MRD_STORAGE_ENGINE_INT_H

#include <stdatomic.h>

#include "storage/engine/engine.h"
#include "storage/engine/engine_compact.h"
#include "storage/engine/engine_edit.h"
#include "storage/engine/log_files_int.h"
#include "storage/engine/page_codec.h"
#include "storage/engine/voids.h"
#include "storage/engine/write_behind.h"

enum engine_move { ENGINE_SEEK, ENGINE_SEEK_BEFORE, ENGINE_NEXT, ENGINE_PREV, ENGINE_FIND };
enum engine_write { ENGINE_PUT, ENGINE_REPLACE, ENGINE_DELETE };

/* One write as apply() meets it. */
struct engine_op {
    enum engine_table table;
    bool removes, spans; /* as in struct engine_edit */
    struct bytes key, value;
    engine_edit_fn *edit; /* if not NULL, apply() calls it in place of the write */
};

struct engine_batch {
    struct buf ops; /* op_next() reads it */
    bool touches[ENGINE_TABLES];
    bool has_edits;
    bool edits_may_lead; /* see engine_let_edits_lead() */
};

/* Reads the next write from ops. False at the end. The content is this process's own, so it is asserted. */
bool engine_op_next(struct rd *ops, struct engine_op *out);

void engine_editor_fini(struct engine_editor *ed);

struct cache_use {
    uint64_t bytes;
    uint64_t capacity;   /* the bytes at which eviction begins if there is no goal */
    uint64_t n_rows;     /* read or written since the engine was opened */
    uint64_t read_bytes; /* of the pages that were read from the files since then */
};

struct engine_ops {
    void (*close)(struct engine *e);
    enum status (*apply)(struct engine *e, const struct engine_batch *batch, enum engine_sync sync,
                         struct err *err);
    enum status (*truncate)(struct engine *e, enum engine_table t, struct bytes from,
                            struct bytes to, struct err *err);
    enum status (*cursor_open)(struct engine *e, enum engine_table t, struct engine_cursor **out,
                               struct err *err);
    /* NULL if cursor_open() costs no more. */
    enum status (*cursor_open_once)(struct engine *e, struct engine_cursor **out, struct err *err);
    void (*cursor_close)(struct engine_cursor *c);
    /* Sets c->key and c->value on ST_OK. An empty key: begin of the table (SEEK), its end (SEEK_BEFORE). */
    enum status (*move)(struct engine_cursor *c, enum engine_move how, struct bytes key,
                        struct err *err);
    /* Sets c->twin, which cursor_close(c) releases. */
    enum status (*open_twin)(struct engine_cursor *c, struct err *err);
    /* Writes through the cursor of an edit. */
    enum status (*write)(struct engine_cursor *c, enum engine_write how, struct bytes key,
                         struct bytes value, struct err *err);
    enum status (*checkpoint)(struct engine *e, struct err *err);
    void (*sync_log_mark)(struct engine *e); /* NULL if the engine has no mark */
    /* Both are NULL if the engine has no meta table. */
    enum status (*meta_read)(struct engine *e, uint32_t *out_format, struct buf *out_row,
                             struct err *err);
    enum status (*meta_write)(struct engine *e, uint32_t format, struct bytes row, struct err *err);
    void (*stats)(struct engine *e, struct engine_stats *out);
    /* Bytes of DATA's file that can be used again. Asked only where there is a reserve. */
    uint64_t (*reusable)(struct engine *e);
    /* Both are NULL if the engine has no files. */
    struct engine_file (*file_size)(struct engine *e, enum engine_table t);
    enum status (*compact)(struct engine *e, enum engine_table t, struct err *err);
    /* NULL if the engine has no files. */
    enum status (*start_compressing)(struct engine *e, enum page_codec codec, struct err *err);
    /* Both are NULL if the engine has no cache. A goal makes background threads evict down to so
     * many bytes, and holds no caller back; 0 lifts it. Returns false if it was not set. */
    struct cache_use (*cache_use)(struct engine *e);
    bool (*set_cache_goal)(struct engine *e, uint64_t bytes);
    bool (*is_warm)(struct engine *e); /* NULL if reads never block */
};

/* Transactions that ended, kept with their buffers for the next ones: one for each thread that usually commits. */
enum { ENGINE_SPARES = 4, ENGINE_SPARE_BYTES_MAX = 1024 * 1024 };

struct engine {
    const struct engine_ops *ops;
    struct faults *faults;        /* borrowed, may be NULL */
    struct reserve *reserve;      /* owned; NULL: the disk is never full */
    struct data_keys *keys;       /* owned, except by an overlay; NULL: not encrypted */
    atomic_bool failed;           /* a write returned ST_FATAL: no later one may seem to succeed */
    struct voids voids;           /* of DATA */
    struct log_files *log_files;  /* owned, except by an overlay */
    atomic_bool has_unsynced_log; /* a commit to LOG may not be durable yet */
    struct write_behind behind;
    struct engine_layout layout;
    struct engine_txn *_Atomic spares[ENGINE_SPARES]; /* owned */
};

struct engine_cursor {
    struct engine *e;
    struct bytes key, value; /* of the engine; good until the next move */
    bool placed;             /* stands on a row */
    struct engine_unpacked pack;
    struct engine_cursor *twin; /* NULL until engine_cursor_twin() */
};

void engine_init(struct engine *e); /* the shared part of an implementation, zeroed before */
const struct engine_batch *engine_batch_of(const struct engine_txn *x);

/* Makes room for one put in the transaction and says where key and value go: for callers that build
 * both in place. The pointers are good until the next call on x. */
enum status engine_put_room(struct engine_txn *x, enum engine_table t, size_t key_len,
                            size_t value_len, uint8_t **out_key, uint8_t **out_value,
                            struct err *err) MRD_CHECKED;

/* If the fault point fires: raises what an engine that met `errno_default`, or the point's ARG, would. */
enum status engine_fault(struct engine *e, const char *point, int errno_default,
                         struct err *err) MRD_CHECKED;
/* Raises the error of a system call that failed: a full disk is ST_REJECT 53100, the rest ST_FATAL 58030. */
enum status engine_errno(int error, const char *what, struct err *err) MRD_CHECKED;

#endif
