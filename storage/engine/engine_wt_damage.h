/*
 * engine_wt_damage.h - reports a damaged file of the store by name, with the remedy.
 *
 * WiredTiger names a damaged file in a message to its event handler and then fails every call with
 * a bare error code, so the name is remembered here. Thread: any.
 */
#ifndef MRD_STORAGE_ENGINE_WT_DAMAGE_H
#define MRD_STORAGE_ENGINE_WT_DAMAGE_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"

enum { DAMAGE_NAME_MAX = 32 };

struct damage {
    char *dir;                  /* owned */
    uint32_t node;              /* for the hint; 0: unknown */
    pthread_mutex_t mu;         /* a leaf; guards the fields below */
    char file[DAMAGE_NAME_MAX]; /* the first file that was found damaged, or empty */
    const char *reason;         /* static */
};

void damage_init(struct damage *d, const char *dir, uint32_t node);
void damage_fini(struct damage *d);

/* Remembers the store file that `text` names, unless one is known already. `reason` is static. */
void damage_note(struct damage *d, const char *text, const char *reason);

/* Raises ST_FATAL for the remembered file. Returns ST_OK if there is none. */
enum status damage_raise_noted(struct damage *d, struct err *err) MRD_CHECKED;

/* Raises ST_FATAL for `file`, a name in the store's directory. The format gives the reason. */
enum status damage_raise(const struct damage *d, const char *file, struct err *err, const char *fmt,
                         ...) MRD_PRINTF(4, 5) MRD_CHECKED;

#endif
