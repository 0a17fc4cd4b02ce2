#include "sql/recovery/dump/dump_protection.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/check.h"
#include "base/clock.h"
#include "txn/admin/protection.h"
#include "txn/admin/shown.h"
#include "txn/run.h"

enum { LEASE_S = 600, PATIENCE_S = 2, OWNER_MAX = 40 };

struct dump_protection {
    struct txn_space *space;
    struct logger *log;
    pthread_mutex_t mu; /* guards `dumps` */
    struct {
        ARRAY_OF(tstamp)
    } dumps;
    pthread_mutex_t writing;  /* taken before `mu`, and held across a commit; guards the rest */
    struct protection stored; /* its ts is TSTAMP_MAX if there is none, and 0 if that is unknown */
    char owner[OWNER_MAX];
};

struct dump_protection *dump_protection_new(struct txn_space *space, struct logger *log)
{
    struct dump_protection *p = xcalloc(1, sizeof *p);

    p->space = space;
    p->log = log;
    pthread_mutex_init(&p->mu, NULL);
    pthread_mutex_init(&p->writing, NULL);
    p->stored = (struct protection){.owner = p->owner, .ts = TSTAMP_MAX};
    return p;
}

void dump_protection_free(struct dump_protection *p)
{
    pthread_mutex_destroy(&p->mu);
    pthread_mutex_destroy(&p->writing);
    ARRAY_FINI(&p->dumps);
    free(p);
}

/* A session that is left open does not keep the history for ever. */
static tstamp oldest_dump(struct dump_protection *p)
{
    tstamp oldest = TSTAMP_MAX;

    pthread_mutex_lock(&p->mu);
    for (size_t i = 0; i < p->dumps.n; i++) {
        tstamp ts = p->dumps.items[i];

        if (ts < oldest && txn_now(p->space) - ts < PROTECTION_LIFETIME_S * (tstamp)NS_PER_S)
            oldest = ts;
    }
    pthread_mutex_unlock(&p->mu);
    return oldest;
}

static enum status store(struct txn *t, void *arg, struct err *err)
{
    const struct protection *wanted = arg;

    return wanted->ts == TSTAMP_MAX ? protection_release(t, wanted->owner, err)
                                    : protection_set(t, wanted, err);
}

static bool is_due(const struct dump_protection *p, tstamp ts)
{
    return ts != p->stored.ts || (ts != TSTAMP_MAX && p->stored.expires - txn_now(p->space) <
                                                          LEASE_S / 2 * (tstamp)NS_PER_S);
}

void dump_protection_round(struct dump_protection *p, const bool *stop)
{
    const struct txn_patience how = {mono_now() + PATIENCE_S * (int64_t)NS_PER_S, stop};
    tstamp ts;
    struct err err;

    pthread_mutex_lock(&p->writing);
    ts = oldest_dump(p);
    if (is_due(p, ts)) {
        bool has_failed = p->stored.ts == 0;

        (void)snprintf(p->owner, sizeof p->owner, "pg_dump on node %u", txn_node(p->space));
        p->stored.ts = ts;
        p->stored.expires = txn_now(p->space) + LEASE_S * (tstamp)NS_PER_S;
        if (txn_run(p->space, (struct txn_work){store, &p->stored, .idempotent = true}, &how,
                    &err) != ST_OK)
            p->stored.ts = 0;
        if (p->stored.ts == 0 && !has_failed && ts != TSTAMP_MAX && p->log != NULL)
            log_err(p->log, LOG_WARN, "dump.protection_failed", &err);
    }
    pthread_mutex_unlock(&p->writing);
}

void dump_protection_begin(struct dump_protection *p, tstamp ts)
{
    pthread_mutex_lock(&p->mu);
    *ARRAY_PUSH(&p->dumps) = ts;
    pthread_mutex_unlock(&p->mu);
    dump_protection_round(p, NULL);
}

void dump_protection_end(struct dump_protection *p, tstamp ts)
{
    pthread_mutex_lock(&p->mu);
    for (size_t i = 0; i < p->dumps.n; i++) {
        if (p->dumps.items[i] == ts) {
            p->dumps.items[i] = p->dumps.items[--p->dumps.n];
            break;
        }
    }
    pthread_mutex_unlock(&p->mu);
}
