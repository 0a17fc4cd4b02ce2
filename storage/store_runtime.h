/*
 * store_runtime.h - what every thread of a store needs: the time, fatal errors and the state of the
 * disk. It calls no other part of the store. For storage/ only. Threads: any.
 */
#ifndef MRD_STORAGE_STORE_RUNTIME_H
#define MRD_STORAGE_STORE_RUNTIME_H

#include <pthread.h>

#include "base/status.h"
#include "storage/engine/engine.h"
#include "timesvc/tt.h"

struct store;

/* The node's interval, void if it is wider than the cap allows or distrusted, and the monotonic
 * time it was read at. */
struct tt_interval store_now(const struct store *s, int64_t *out_mono_ns);
/* The same as the source says it, whatever we think of it: for judging clocks. */
struct tt_interval store_now_unjudged(const struct store *s, int64_t *out_mono_ns);
/* The node's monotonic clock: every timer of the store. */
int64_t store_mono(const struct store *s);
/* Calls on_fatal, the first time. Every thread of the store ends soon. */
void store_fatal(struct store *s, const struct err *err);
bool store_failed(const struct store *s);
bool store_is_disk_full(enum status st, const struct err *err);
/* What has met a full disk. The node takes no writes until each has had room again. */
enum store_full {
    STORE_FULL_LOG = 1,
    STORE_FULL_APPLY = 2,
    STORE_FULL_CHECKPOINT = 4,
    STORE_FULL_SOON = 8 /* nothing has: little is free, or the reserve is in use */
};
void store_set_full(struct store *s, enum store_full what, const struct err *why); /* NULL: room */
bool store_has_reserve(const struct store *s);    /* no write has failed for want of room */
enum disk_room store_room(const struct store *s); /* what other replicas are told */
/* Starts a thread, or ends the process. */
void store_thread(pthread_t *out, void *(*run)(void *), void *arg);

#endif
