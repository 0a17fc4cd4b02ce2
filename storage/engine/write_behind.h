/*
 * write_behind.h - rows of DATA that stay in memory until a checkpoint needs them (A1, A2).
 *
 * An owner commits transactions whose meaning depends on rows that it holds back. The engine has
 * those rows stored before anything makes DATA durable, and until that has ended the owner must put
 * them into each of its transactions. So every checkpoint looks as if nothing was ever held back.
 *
 * Threads: an owner's rows are guarded by write_behind_enter(). Different owners may be inside at
 * once, each on one thread. The engine stores their rows while no thread is inside.
 */
#ifndef MRD_STORAGE_WRITE_BEHIND_H
#define MRD_STORAGE_WRITE_BEHIND_H

#include <pthread.h>
#include <stdatomic.h>

#include "storage/engine/engine.h"

enum { WRITE_BEHIND_BYTES_MAX = 16 * 1024 * 1024 }; /* of all owners together */

struct behind_owner {
    /* Adds the rows to x. They stay held back until `stored` is called. */
    enum status (*put)(void *arg, struct engine_txn *x, struct err *err);
    void (*stored)(void *arg); /* x has committed */
    void *arg;
    /* The engine's; zero at first. */
    size_t bytes; /* 0: it holds nothing back, and is not in the list */
    struct behind_owner *prev, *next;
};

/* Brackets an owner's commit, and any other use of its rows. The calls do not nest. */
void write_behind_enter(struct engine *e);
void write_behind_leave(struct engine *e);
/* Returns whether a commit may leave rows in memory. Only inside. */
bool write_behind_is_allowed(struct engine *e);
/* Records how many bytes the owner holds back after its commit. Only inside. */
void write_behind_note(struct engine *e, struct behind_owner *o, size_t bytes);

/* Stores the owner's rows in a transaction of their own, so that cursors opened later see them.
 * Errors are those of engine_commit(); the fault point is "engine.write_behind". Not inside. */
enum status write_behind_store(struct engine *e, struct behind_owner *o,
                               struct err *err) MRD_CHECKED;
/* Does the same for an owner that is about to be freed. If its rows cannot be stored, the engine
 * fails (E4) and is closed without a checkpoint. */
void write_behind_detach(struct engine *e, struct behind_owner *o);

/* The rest is for storage/engine only. */

struct write_behind {
    pthread_rwlock_t gate; /* owners share it; it is held exclusively to store their rows */
    unsigned n_exact;      /* checkpoints in progress; guarded by gate */
    _Atomic size_t bytes;
    pthread_mutex_t list_mu; /* guards the list while the gate is shared */
    struct behind_owner *first;
    bool is_incomplete; /* rows were lost, so DATA must never be checkpointed again */
};

void write_behind_init(struct write_behind *w);
void write_behind_fini(struct write_behind *w);
/* Stores all rows, and lets none be held back until write_behind_resume(), which must follow
 * whatever this returns. */
enum status write_behind_suspend(struct engine *e, struct err *err) MRD_CHECKED;
void write_behind_resume(struct engine *e);

#endif
