/*
 * workload.h - clients that do what a kind of history is made of (tests/check), and write down what they did and were told.
 *
 * A kind has an operation, which says each step that it takes; the frame (workload.c) gives it a connection, commits, and judges how it
 * ended. Values are given out once, also where the try before failed.
 * Thread: a client belongs to its thread; what clients share is atomic.
 */
#ifndef MRD_TESTS_CHAOS_WORKLOAD_H
#define MRD_TESTS_CHAOS_WORKLOAD_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>

#include "base/rng.h"
#include "tests/harness/link.h"

enum { STEPS_MAX = 65536 };

struct client;

struct kind {
    const char *name;
    const char *tables[4]; /* statements that make them anew; the last ones may be NULL */
    enum mrd_status (*open)(struct client *c); /* the first operation of the history; may be NULL */
    enum mrd_status (*operate)(struct client *c);
    /* Reads what has the number `i`, from 0 on; the last reads of the history. MRD_DONE: there is no such. */
    enum mrd_status (*look)(struct client *c, int64_t i);
    /* With load.cascades this table of theirs has a copy that a foreign key to a unique index keeps up to date; reads go to the copy. May be NULL. */
    const char *copied;
    bool timestamps; /* of its commits are wanted */
};

/* The last one has no name. */
extern const struct kind kinds[];

struct load {
    const struct kind *kind;
    struct hosts hosts;
    int64_t pause_ns;
    bool cascades;
    int64_t begun_ns;           /* the tables are there since then */
    int64_t looked_at;          /* how much has been read at the end */
    _Atomic int64_t next_value; /* for whoever writes */
    _Atomic int64_t next_key;   /* for kinds that go on to new keys */
    _Atomic bool stop;
};

struct client {
    struct load *load;
    int id;
    struct link link;
    struct rng rng;
    pthread_t thread;
    /* The operation that is under way. */
    char steps[STEPS_MAX];
    size_t len;
    bool writes, in_transaction;
};

/* For operations: each statement is a step of the history, said before or after it as that must be. */
enum mrd_status begin(struct client *c);
void say(struct client *c, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
int64_t fresh_value(struct client *c);

#endif
